/* SPDX-License-Identifier: MPL-2.0 */
/* The parts of a worker put together: store, tables, flows, links, in the order in
 * which they start. Owned by the main thread. */
#ifndef WORKER_WORKER_H
#define WORKER_WORKER_H

#include "common/daemon/daemon.h"
#include "common/daemon/fatal.h"
#include "msgs/config/cluster.h"
#include "msgs/transport/sock.h"
#include "worker/links/broker_link.h"

typedef struct worker worker_t;

/* CLUSTER and NODE (one of its workers) are borrowed; CTX is the ZeroMQ context. LEVEL
 * (enum log_level) overrides what the config says of the log, -1: does not. */
worker_t *worker_new (void *ctx, const cluster_t *cluster, const cluster_node_t *node,
                      int level);
void worker_destroy (worker_t **self_p);

/* Replaces store_open, before the worker starts. */
void worker_set_store (worker_t *self, store_open_f *open);

/* Checks marks and loads keys: what must be right before anything is touched. */
int worker_check (worker_t *self, dfs_error_t *err);

/* Table for daemon_run; the context of its functions is the worker. */
extern const daemon_module_t worker_modules[];
/* Text of the ready file; a function for daemon_run. */
const char *worker_ready (void *self);

/* Reads the config again: log level, cache and scrub rate; a function for daemon_run. */
void worker_reload (void *self);

/* Where its threads say that they give up. */
fatal_t *worker_fatal (const worker_t *self);
/* Returns NULL unless the worker is running. */
store_t *worker_get_store (const worker_t *self);
uint16_t worker_port (const worker_t *self);
size_t worker_welcomed (worker_t *self);

#endif
