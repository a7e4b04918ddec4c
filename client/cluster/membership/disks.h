/* SPDX-License-Identifier: MPL-2.0 */
/* Inspects and changes the data directories of a node on its host, through the
 * exchange. The functions run on the main thread, and return an exit status. */
#ifndef CLIENT_CLUSTER_MEMBERSHIP_DISKS_H
#define CLIENT_CLUSTER_MEMBERSHIP_DISKS_H

#include "client/cluster/exchange/exchange.h"

#define DISKS_MS 60000

/* Prints the state of each data directory of the chosen nodes, and fails if one of them
 * can be neither kept nor labeled. Sets *HAS_NEW if one needs a label. */
int disks_show (const nodes_t *nodes, bool *has_new);

exchange_handler_f disks_show_handler, disks_drain_handler, disks_take_over_handler;

#endif
