/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the lookups in the table `snapshot`. The table has no index by name. */
#include "broker/namespace/history/snapshot_table.h"

#include <string.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "msgs/features.h"

enum { ROW_ARENA = 64 * 1024 };

int snapshot_unpack (view_t *view, arena_t *arena, const MDB_val *k, const MDB_val *v,
                     snapshot_row_t *out, dfs_error_t *err)
{
    size_t n = k->mv_size - 8;
    if (k->mv_size <= 8 || n > NAME_MAX_LEN)
        return broken (view, err, DFS_EDAMAGED, "a snapshot record is malformed", 0);
    out->index = get_be64 (k->mv_data);
    memcpy (out->name, (const char *)k->mv_data + 8, n);
    out->name[n] = 0;
    out->rec =
        dfs__rec_snapshot__unpack (arena_allocator (arena), v->mv_size, v->mv_data);
    return out->rec ? 1
                    : broken (view, err, DFS_EDAMAGED, "a snapshot record is malformed",
                              out->index);
}

size_t snapshot_key (uint8_t key[KEY_MAX], uint64_t index, const char *name)
{
    return key_dentry (key, index, name, strlen (name));
}

int snapshot_next (view_t *view, arena_t *arena, uint64_t index, const char *name,
                   snapshot_row_t *out, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    MDB_val k, v;
    size_t n = snapshot_key (key, index, name);
    key[n++] = 0;
    int rc = table_seek (view, T_SNAPSHOT, key, n, &k, &v, err);
    return rc <= 0 ? rc : snapshot_unpack (view, arena, &k, &v, out, err);
}

bool snapshot_has_policy (const Dfs__RecSnapshot *rec, uint32_t policy)
{
    for (size_t i = 0; i < rec->n_policies; i++)
        if (rec->policies[i] == policy)
            return true;
    return rec->n_policies == 0;
}

int snapshot_read (view_t *view, arena_t *arena, const char *name, snapshot_row_t *out,
                   dfs_error_t *err)
{
    int rc;
    out->index = 0;
    out->name[0] = 0;
    do {
        arena_reset (arena);
        rc = snapshot_next (view, arena, out->index, out->name, out, err);
    } while (rc > 0 && strcmp (out->name, name) != 0);
    return rc;
}

int snapshot_find (view_t *view, arena_t *arena, const char *name, uint64_t *index,
                   dfs_error_t *err)
{
    snapshot_row_t row;
    int rc = snapshot_read (view, arena, name, &row, err);
    *index = row.index;
    return rc;
}

bool snapshot_covers (view_t *view, arena_t *arena, uint64_t at, uint32_t policy)
{
    snapshot_row_t row = {.index = at};
    while (snapshot_next (view, arena, at, row.name, &row, NULL) > 0 && row.index == at)
        if (snapshot_has_policy (row.rec, catalog_base (view->catalog, policy)))
            return true;
    return false;
}

bool snapshot_was_exempt (view_t *view, arena_t *arena, uint64_t at, uint32_t policy,
                          uint64_t until)
{
    snapshot_row_t row = {.index = at};
    while (snapshot_next (view, arena, at, row.name, &row, NULL) > 0 && row.index == at)
        if (snapshot_has_policy (row.rec, catalog_base (view->catalog, policy)) &&
            row.rec->spared >= until)
            return true;
    return false;
}

void snapshot_nearest (view_t *view, uint64_t at, uint32_t policy, char name[256])
{
    uint64_t best = UINT64_MAX;
    arena_t *arena = arena_new (ROW_ARENA);
    snapshot_row_t row = {.index = 0};

    name[0] = 0;
    for (int i = 0; i < SNAPSHOTS_MAX + READERS_MAX; i++) {
        arena_reset (arena);
        if (snapshot_next (view, arena, row.index, row.name, &row, NULL) <= 0)
            break;
        uint64_t distance = row.index > at ? row.index - at : at - row.index;
        if (distance >= best && row.index >= at)
            break; /* the rows are sorted, so later ones are farther away */
        if (distance >= best)
            continue; /* another snapshot of the same index */
        if ((policy &&
             !snapshot_has_policy (row.rec, catalog_base (view->catalog, policy))) ||
            row.rec->reader || (distance == 0 && view->level >= FEATURE_ERASE_PARTS))
            continue;
        best = distance;
        memcpy (name, row.name, sizeof row.name);
    }
    arena_destroy (&arena);
}
