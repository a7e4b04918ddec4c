/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the position of the recount, and decides whether the groups are exact.
 *
 * The recount also adds up the hashes of the rows that it passes, and row_store adjusts
 * that sum for later changes to them. At the end it must equal the sum of all rows that
 * were written. This finds outdated pages, whose records have valid checksums. */
#include "broker/namespace/replicas/locations_private.h"
#include "common/log.h"

uint64_t locations_applied (const locations_t *self, uint64_t *highest)
{
    if (highest)
        *highest = self->state.highest;
    return self->state.applied;
}

void locations_set_applied (locations_t *self, uint64_t index)
{
    self->state.applied = index;
    if (index > self->state.highest)
        self->state.highest = index;
}

bool locations_exact (const locations_t *self)
{
    const table_state_t *state = &self->state;

    return !state->doubted && !state->migrating && state->dead_holders == 0 &&
           locations_failure (self, NULL) == DFS_OK;
}

static void rewind_position (table_state_t *state)
{
    state->position.set = false;
    state->passed_sum = 0;
}

void locations_doubt (locations_t *self)
{
    self->state.doubted = true;
    self->state.highest = self->state.applied;
    rewind_position (&self->state);
}

uint64_t locations_chunks (locations_t *self)
{
    return mapped_count (self->db, L_CHUNK);
}

bool locations_position (const locations_t *self, copykey_t *out)
{
    *out = row_key_unpack (self->state.position.key);
    return self->state.position.set;
}

int locations_pass (locations_t *self, const copykey_t *key, dfs_error_t *err)
{
    table_state_t *state = &self->state;
    const row_t *row = &self->row;
    const int rc = row_load (self, key, err);

    if (rc < 0)
        return rc;
    if (!state->position.set)
        disks_begin_recount (self);
    disks_pass_row (self);
    state->passed_sum += row->hash;
    state->position.set = true;
    memcpy (state->position.key, row->key, ROW_KEY);
    if (!state->migrating || bookmark_covers (&state->moved, row->key))
        return DFS_OK;
    state->moved = state->position;
    return row_store (self, err); /* deletes an empty row, which is no longer needed */
}

int locations_pass_end (locations_t *self, dfs_error_t *err)
{
    table_state_t *state = &self->state;

    if (state->migrating && state->unmoved_sum != 0)
        return mapped_damaged (self->db, "the table of release 3 had outdated pages",
                               err);
    if (state->passed_sum != state->sum || state->dead_holders != 0)
        return mapped_damaged (self->db, "its rows are not those that were written",
                               err);
    if (!state->position.set)
        disks_begin_recount (self);
    if (disks_end_recount (self, err) < 0)
        return locations_failure (self, err);
    if (state->migrating)
        log_info ("locations_migrated", "dir=%s", self->path);
    state->doubted = state->migrating = false;
    rewind_position (state);
    return DFS_OK;
}
