/* SPDX-License-Identifier: MPL-2.0 */
/* Checks that a running broker could start again, on the thread of recheck.h. */
#ifndef BROKER_RESTART_CHECK_H
#define BROKER_RESTART_CHECK_H

#include "broker/heal.h"
#include "broker/journal/journal.h"
#include "broker/state/master_keys.h"
#include "common/daemon/fatal.h"

/* All pointers and the descriptor are borrowed. */
typedef struct restart_check {
    const cluster_t *cluster;
    const cluster_node_t *node;
    fatal_t *fatal;
    master_keys_t *master_keys;
    const heal_t *heal;
    journal_t *journal;
    int lock_fd;
    uint64_t device;
    atomic_uint_fast64_t database; /* the namespace file's inode; 0 during a change */
} restart_check_t;

/* Records that the broker has opened the present namespace file. Any thread. */
void restart_check_note_database (restart_check_t *self);
void restart_check_start (restart_check_t *self, journal_t *journal);

#endif
