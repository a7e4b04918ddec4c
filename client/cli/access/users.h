/* SPDX-License-Identifier: MPL-2.0 */
/* admin user: who may come in. Main thread. */
#ifndef CLIENT_CLI_ACCESS_USERS_H
#define CLIENT_CLI_ACCESS_USERS_H

#include <stdbool.h>
#include <stdint.h>

/* As typed; NULL: not said. */
typedef struct people_wish {
    const char *write, *read, *key, *since;
    uint64_t for_ns;
    bool admin, gateway, here, users;
} people_wish_t;

/* Options, and taking them: ends the program with a message when VALUE is wrong. */
enum {
    PEOPLE_WRITE = 320,
    PEOPLE_READ,
    PEOPLE_ADMIN,
    PEOPLE_GATEWAY,
    PEOPLE_FOR,
    PEOPLE_KEY,
    PEOPLE_SINCE,
    PEOPLE_HERE,
    PEOPLE_USERS
};
void people_wish (people_wish_t *wish, int key, const char *value);
/* OPERANDS behind "user", N of them. Returns the exit status. */
int admin_user (const people_wish_t *wish, char **operands, int n);
/* What was changed since SINCE, a time as people write it; NULL: all that is known. */
int admin_audit (const char *since);
/* The same behind "group". */
int admin_group (char **operands, int n);

#endif
