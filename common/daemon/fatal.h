/* SPDX-License-Identifier: MPL-2.0 */
/* The failure that ends a daemon: said by any thread, waited for by the main one. */
#ifndef COMMON_DAEMON_FATAL_H
#define COMMON_DAEMON_FATAL_H

#include "common/error.h"

typedef struct fatal fatal_t;

fatal_t *fatal_new (void);
void fatal_destroy (fatal_t **self_p);
/* An eventfd that becomes readable with the first failure (daemon_run). */
int fatal_fd (const fatal_t *self);
/* Logs ERR; the first one stays. */
void fatal_say (fatal_t *self, const dfs_error_t *err);
/* Puts the first one into ERR, if there is one: who only knows that the daemon ends
 * tells why. Returns its code, else that of ERR. */
int fatal_why (fatal_t *self, dfs_error_t *err);

#endif
