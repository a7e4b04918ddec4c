/* SPDX-License-Identifier: MPL-2.0 */
/* Decides what follows the failure of a broker (doc/design/consensus.md). A broker with
 * peers renames a damaged namespace and restarts, and its journal then fetches a copy.
 * A single broker changes nothing. The main thread calls these functions, except where
 * noted, and all but heal_restart need the lock of the data directory. */
#ifndef BROKER_HEAL_H
#define BROKER_HEAL_H

#include <stdatomic.h>

#include "broker/state/storage.h"

typedef struct heal {
    const char *dir;         /* the data directory; borrowed */
    atomic_bool lists_peers; /* cluster.cfg has several brokers */
    enum storage_fault fault;
} heal_t;

/* Returns false if no other broker can supply a copy. It needs no lock, and any thread
 * may call it. */
bool heal_has_peers (const heal_t *self);
/* Acts on the fault, once the storage is closed. */
void heal_storage_closed (heal_t *self);
/* Restarts the broker that ERR has stopped. Returns if that would not help. */
void heal_restart (const heal_t *self, dfs_error_t *err);
/* Returns true if the open namespace, which is at the index APPLIED, only stands in for
 * a damaged one. Otherwise finishes an interrupted heal_finish. */
bool heal_resume (const heal_t *self, uint64_t applied);
/* Deletes the damaged namespace if the disk cannot hold a copy as well. Any thread. */
void heal_make_space (const heal_t *self);
/* Deletes the damaged namespace, after a copy was installed. Any thread. */
void heal_finish (const heal_t *self);
/* Repairs the disk label from its copy, or the copy from the label. It changes nothing
 * unless one of them names the broker NODE of this cluster. It needs no lock, and any
 * thread may call it. */
void heal_label (const heal_t *self, const uint8_t cluster_id[16], const char *node);

#endif
