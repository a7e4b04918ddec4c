/* SPDX-License-Identifier: MPL-2.0 */
/* Slows down the guessing of passwords, in a table of fixed size. An attempt waits only
 * after failures of the same client with the same name, so the failures of others never
 * lock a user out. The table does not know which names exist. Any thread may call these
 * functions. Times are monotonic. */
#ifndef CLIENT_GATEWAY_WEB_ATTEMPTS_H
#define CLIENT_GATEWAY_WEB_ATTEMPTS_H

#include <stdbool.h>
#include <stdint.h>

typedef struct attempt {
    const char *name;
    const char *client; /* its network, or its session or invitation */
    bool known;         /* it has proved earlier that it belongs to NAME */
} attempt_t;

enum attempt_result { ATTEMPT_RIGHT, ATTEMPT_WRONG, ATTEMPT_UNCHECKED };

/* Returns 0 if the attempt may run, and attempts_end must then follow. Otherwise
 * returns the seconds after which the client may try again. */
unsigned attempts_begin (const attempt_t *attempt, uint64_t now);
void attempts_end (const attempt_t *attempt, enum attempt_result result, uint64_t now);

#endif
