/* SPDX-License-Identifier: MPL-2.0 */
/* Calls that a program has started and not waited for yet: they run in threads that the
 * handle has for them, made as they are needed. Any thread. */
#ifndef CLIENT_LIB_SESSION_ASYNC_H
#define CLIENT_LIB_SESSION_ASYNC_H

#include "client/lib/dfs.h"

typedef struct async async_t;

/* Waits for all that were started; nobody hears of their ends. */
void async_destroy (async_t **self_p);
/* Has CALL made in a thread of the library; nobody hears how it ends. False: there is
 * none. */
bool async_run (dfs_t *dfs, dfs_call_f *call, void *arg);

#endif
