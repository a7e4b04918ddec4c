/* SPDX-License-Identifier: MPL-2.0 */
/* Makes the first connection to the cluster and looks up the mounted directory, in a
 * thread that retries until it succeeds. Only the main thread calls these functions.
 * dfs_open cannot be interrupted, so a process that gives up must end with _exit. */
#ifndef CLIENT_MOUNT_CONNECTOR_H
#define CLIENT_MOUNT_CONNECTOR_H

#include "client/lib/dfs.h"
#include "client/mount/options.h"

typedef struct connector connector_t;

/* Both arguments must outlive the connector. */
connector_t *connector_start (const options_t *options,
                              const dfs_options_t *dfs_options);
/* Waits at most NS for the end of the first attempt. Returns 1 if the connection is
 * ready, 0 if no attempt has ended, and otherwise the error of the last attempt. */
int connector_wait (connector_t *self, uint64_t ns, dfs_error_t *err);
/* Returns true if RESULT, from connector_wait, is an error other than an outage. */
bool connector_is_refusal (int result);
/* Frees a connector that is ready. Returns the owned handle, and sets *ROOT to the
 * attributes of the mounted directory. */
dfs_t *connector_finish (connector_t **self_p, dfs_attr_t *root);

#endif
