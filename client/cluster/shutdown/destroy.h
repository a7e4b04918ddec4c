/* SPDX-License-Identifier: MPL-2.0 */
/* The command "destroy", and its part on each host. Both run on the main thread. */
#ifndef CLIENT_CLUSTER_SHUTDOWN_DESTROY_H
#define CLIENT_CLUSTER_SHUTDOWN_DESTROY_H

#include "client/cluster/exchange/exchange.h"

#define DESTROY_LOG "destroy.log"

extern const tool_option_t destroy_options[];
tool_run_f verb_destroy;

/* The request has a "step" (plan, stop or delete), the cluster's "id" and "brokers",
 * its "service" directory or "", the paths of the "disks" and "indexes", and the inode
 * number of the "log". The reply has the lists of texts "deletes", "keeps" and
 * "obstacles", and says whether a node is "running". */
exchange_handler_f destroy_host;
/* Returns true if SYSCONFDIR/dfs leads to DIR, which may be missing. */
bool destroy_is_linked (const char *dir);

#endif
