/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "admin limit", which sets, removes and lists rate limits and priorities.
 * The command runs on the main thread. */
#ifndef CLIENT_CLI_ACCESS_RATE_LIMIT_H
#define CLIENT_CLI_ACCESS_RATE_LIMIT_H

/* These are option keys. --read and --write have the keys in users.h. */
enum { RATE_LIMIT_OPS = 480, RATE_LIMIT_PRIORITY };

/* The values of the options. NULL means that an option was not given. */
typedef struct rate_limit_options {
    const char *read, *write, *ops, *priority;
} rate_limit_options_t;

/* Runs "admin limit" with the N OPERANDS that follow "limit". Returns the exit
 * status. */
int rate_limit_run (const rate_limit_options_t *options, char **operands, int n);

#endif
