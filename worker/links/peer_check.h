/* SPDX-License-Identifier: MPL-2.0 */
/* Probes the paths from this worker to the other nodes, on its own thread. The
 * results travel in heartbeats, and the leader decides which host is at fault. Only the
 * link thread calls these functions. See doc/design/network.md. */
#ifndef WORKER_LINKS_PEER_CHECK_H
#define WORKER_LINKS_PEER_CHECK_H

#include "common/arena.h"
#include "msgs/control.pb-c.h"
#include "worker/links/peer_list.h"

typedef struct peer_check peer_check_t;

/* Borrows all arguments. Probes pause while *WELCOMED is 0, because the peers would log
 * each connection of a removed worker. */
peer_check_t *peer_check_new (peer_list_t *list, directory_t *directory,
                              const sock_identity_t *identity,
                              const atomic_size_t *welcomed, dfs_error_t *err);
void peer_check_destroy (peer_check_t **self_p);
/* Returns the latest results in ARENA, without the list of brokers. */
Dfs__NetworkReport *peer_check_report (peer_check_t *self, arena_t *arena,
                                       uint64_t now);

#endif
