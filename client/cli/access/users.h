/* SPDX-License-Identifier: MPL-2.0 */
/* admin user: who may come in. Main thread. */
#ifndef CLIENT_CLI_ACCESS_USERS_H
#define CLIENT_CLI_ACCESS_USERS_H

#include <stdbool.h>
#include <stdint.h>

/* As typed; NULL: not said. */
typedef struct users_parse_option {
    const char *write, *read, *key, *since;
    uint64_t for_ns;
    bool admin, gateway, here, users;
} users_options_t;

/* Options, and taking them: ends the program with a message when VALUE is wrong. */
enum {
    USERS_WRITE = 320,
    USERS_READ,
    USERS_ADMIN,
    USERS_GATEWAY,
    USERS_FOR,
    USERS_KEY,
    USERS_SINCE,
    USERS_HERE,
    USERS_REMOTE
};
void users_parse_option (users_options_t *wish, int key, const char *value);
/* OPERANDS behind "user", N of them. Returns the exit status. */
int users_run (const users_options_t *wish, char **operands, int n);
/* The same behind "group". */
int users_run_group (char **operands, int n);

#endif
