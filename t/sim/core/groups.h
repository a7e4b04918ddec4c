/* SPDX-License-Identifier: MPL-2.0 */
/* The groups of chunks (broker/core/facts.h) for the tables of simulations and unit
 * tests, whose chunks are numbered from 0. A chunk that was touched is read again at
 * the next query. */
#ifndef T_SIM_CORE_GROUPS_H
#define T_SIM_CORE_GROUPS_H

#include "broker/core/core.h"

typedef struct sim_groups sim_groups_t;
typedef void (sim_groups_read_f) (void *arg, size_t number, core_chunk_t *out);

/* EXPECTED is roughly the number of groups. */
sim_groups_t *sim_groups_new (size_t expected, sim_groups_read_f *read, void *arg);
/* Limits the frequent recounts of DFS_LONG to every tenth seed, because they make a run
 * about fifteen times slower. */
void sim_groups_set_seed (sim_groups_t *self, uint64_t seed);
void sim_groups_destroy (sim_groups_t **self_p);
void sim_groups_touch (sim_groups_t *self, size_t number);
/* Touches the chunks from 0 to N - 1. */
void sim_groups_touch_all (sim_groups_t *self, size_t n);

/* These implement `group` and LIST_GROUP. */
int sim_groups_next (sim_groups_t *self, uint32_t from, core_group_t *out);
int sim_groups_rows (sim_groups_t *self, uint32_t group, const reclaim_row_t *after,
                     reclaim_row_t *out, size_t max);

/* Classifies every chunk without the groups. Returns the name of a count in the status
 * of CORE that differs from the result, or NULL. While the status says that its counts
 * are not current, nothing is compared. With DFS_LONG, every call compares if there
 * are at most 1,024 chunks. Otherwise some calls are skipped to save time. */
const char *sim_groups_recount (sim_groups_t *self, core_t *core);

#endif
