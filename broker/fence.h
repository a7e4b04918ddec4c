/* SPDX-License-Identifier: MPL-2.0 */
/* Stops a broker that a recovery has superseded, so that lost brokers that return form
 * no second cluster. The broker asks the others for their incarnation before it opens
 * any port, and every second while one of them is unreachable or has another log. A
 * higher incarnation is recorded next to the log, and the broker never starts with that
 * log again.
 *
 * The main thread calls the functions. The periodic check has its own thread. */
#ifndef BROKER_FENCE_H
#define BROKER_FENCE_H

#include <pthread.h>

#include "broker/links/links.h"
#include "common/daemon/fatal.h"

typedef struct fence {
    /* The caller sets these members, and owns what they point to. */
    void *zmq;
    const cluster_t *cluster;
    const cluster_node_t *node;
    sock_identity_t id; /* see fence_derive_key */
    /* Only fence_start needs the next three. */
    journal_t *journal;
    links_t *links;
    fatal_t *fatal;

    uint32_t incarnation;
    pthread_t thread;
    int stop_fd;
} fence_t;

/* All brokers ask with one key, because a lost broker's own key may have been replaced.
 */
void fence_derive_key (const uint8_t cluster_hmac[32], keypair_t *pair);
bool fence_is_superseded (const char *data_dir);
/* Fails if the broker, whose metadata has INCARNATION, must not start. */
int fence_check (fence_t *self, uint32_t incarnation, dfs_error_t *err);
/* Fails if another broker has a leader, which a restore would supersede. */
int fence_check_restore (fence_t *self, dfs_error_t *err);
int fence_start (fence_t *self, dfs_error_t *err);
void fence_stop (fence_t *self);

#endif
