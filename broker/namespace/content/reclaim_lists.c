/* SPDX-License-Identifier: MPL-2.0 */
/* Chunks, and what waits to be reclaimed, read by the owner's thread. */
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "broker/namespace/content/chunk.h"
#include "broker/namespace/content/reclaim.h"
#include "broker/namespace/db/stored_reason.h"
#include "broker/namespace/db/tables.h"

static int ready (namespace_t *ns, dfs_error_t *err)
{
    if (ns->view.broken)
        return fail (err, DFS_EINTERNAL,
                     "the metadata database is unusable after an earlier error");
    return state_begin (ns, err);
}

uint64_t namespace_drop_limit (namespace_t *self, const copykey_t *key, uint32_t worker)
{
    uint8_t row[KEY_MAX];
    const void *value;
    size_t len;
    uint64_t limit = 0;

    if (self->counters[C_DROPS] == 0 || ready (self, NULL) < 0 ||
        table_fetch (&self->view, T_DROP, row, reclaim_drop_key (row, key, worker),
                     &value, &len, NULL) <= 0)
        return 0;
    Dfs__RecDrop *rec = dfs__rec_drop__unpack (NULL, len, value);
    if (rec)
        limit = rec->birth_limit;
    dfs__rec_drop__free_unpacked (rec, NULL);
    return limit;
}

/* Returns the log time that gives REC its age in running time, so that no leap changes
 * a grace period. A row without a running time counts from the upgrade at the latest.
 */
static uint64_t row_time (const namespace_t *self, const Dfs__RecFree *rec)
{
    const log_clock_t clock = namespace_clock (self);

    if (rec->has_running_ns)
        return clock.time - MIN (clock.running - rec->running_ns, clock.time);
    return clock.measured
               ? MIN (rec->time_ns, self->seed->raised_ns) + clock.unconfirmed
               : rec->time_ns;
}

uint64_t namespace_chunk_since (namespace_t *self, const copykey_t *key,
                                const chunk_facts_t *facts)
{
    uint64_t index = facts->condemned ? facts->condemned : facts->freed, time = 0;
    uint8_t row[KEY_MAX];
    const void *value;
    size_t len;

    if (index == 0 || ready (self, NULL) < 0 ||
        table_fetch (&self->view, facts->condemned ? T_CONDEMNED : T_FREE, row,
                     reclaim_key (row, index, key), &value, &len, NULL) <= 0)
        return 0;
    Dfs__RecFree *rec = dfs__rec_free__unpack (NULL, len, value);
    if (rec)
        time = row_time (self, rec);
    dfs__rec_free__free_unpacked (rec, NULL);
    return time;
}

int namespace_chunks_between (namespace_t *self, const uint8_t from[32],
                              const uint8_t to[32], copykey_t *out, size_t max,
                              dfs_error_t *err)
{
    copykey_t first = {0}, last = {0};
    uint8_t key[COPYKEY_LEN], end[COPYKEY_LEN];
    size_t n = 0;
    int rc = ready (self, err);

    if (rc < 0)
        return rc;
    memcpy (first.digest, from, 32);
    memcpy (last.digest, to, 32);
    last.part = UINT16_MAX;
    copykey_pack (&first, key);
    copykey_pack (&last, end);
    kv_cursor_t *cursor = table_cursor (&self->view, T_CHUNK, err);
    if (!cursor)
        return err ? err->code : DFS_EINTERNAL;
    MDB_val k = {.mv_size = sizeof key, .mv_data = key}, v;
    rc = kv_cursor_get (cursor, &k, &v, MDB_SET_RANGE);
    while (rc == 0 && n < max && k.mv_size == COPYKEY_LEN &&
           memcmp (k.mv_data, end, sizeof end) <= 0) {
        copykey_unpack (k.mv_data, &out[n++]);
        rc = kv_cursor_get (cursor, &k, &v, MDB_NEXT);
    }
    rc = table_end_scan (&self->view, T_CHUNK, cursor, rc, err);
    if (rc < 0)
        return rc;
    return (int)n;
}

static int next_key (namespace_t *self, enum table table, const copykey_t *after,
                     copykey_t *out, dfs_error_t *err)
{
    uint8_t from[COPYKEY_LEN + 1] = {0};
    MDB_val key, value;
    int rc = ready (self, err);

    if (after) {
        copykey_pack (after, from);
        memset (from + COPYKEY_CHUNK_LEN, 0xff, sizeof from - COPYKEY_CHUNK_LEN);
    }
    if (rc == DFS_OK)
        rc = table_seek (&self->view, table, from, after ? sizeof from : 0, &key,
                         &value, err);
    if (rc <= 0)
        return rc;
    if (key.mv_size != COPYKEY_LEN || (after && memcmp (key.mv_data, from, COPYKEY_LEN) <= 0))
        return fail (err, DFS_EDAMAGED, "the key of a chunk record is malformed");
    copykey_unpack (key.mv_data, out);
    out->part = 0;
    return 1;
}

int namespace_next_chunk (namespace_t *self, const copykey_t *after, copykey_t *out,
                          dfs_error_t *err)
{
    return next_key (self, T_CHUNK, after, out, err);
}

int namespace_carried (namespace_t *self, const copykey_t *key, const void **data,
                       size_t *len, dfs_error_t *err)
{
    uint8_t row[COPYKEY_LEN];
    const int rc = ready (self, err);

    copykey_pack (key, row);
    return rc < 0 ? rc
                  : table_fetch (&self->view, T_CARRIED, row, sizeof row, data, len, err);
}

int namespace_carried_rows (namespace_t *self, const copykey_t *after,
                            reclaim_row_t *out, size_t max, dfs_error_t *err)
{
    size_t n = 0;
    int rc = 0;

    while (n < max && (rc = next_key (self, T_CARRIED, after, &out[n].key, err)) > 0)
        after = &out[n++].key;
    return rc < 0 ? rc : (int)n;
}

size_t namespace_changed_chunks (const namespace_t *self, const copykey_t **out)
{
    *out = self->changed_chunks;
    return self->n_changed_chunks;
}

int namespace_chunks (namespace_t *self, const copykey_t *after, chunk_row_t *out,
                      size_t max, dfs_error_t *err)
{
    uint8_t key[COPYKEY_LEN] = {0};
    size_t n = 0;
    int rc = ready (self, err);

    if (rc < 0)
        return rc;
    if (after)
        copykey_pack (after, key);
    kv_cursor_t *cursor = table_cursor (&self->view, T_CHUNK, err);
    if (!cursor)
        return err ? err->code : DFS_EINTERNAL;
    MDB_val k = {.mv_size = sizeof key, .mv_data = key}, v;
    rc = kv_cursor_get (cursor, &k, &v, MDB_SET_RANGE);
    while (rc == 0 && n < max) {
        Dfs__RecChunk *rec = k.mv_size == COPYKEY_LEN
                                 ? dfs__rec_chunk__unpack (NULL, v.mv_size, v.mv_data)
                                 : NULL;
        if (!rec)
            break;
        if (rec->n_refs && (!after || memcmp (k.mv_data, key, sizeof key) > 0)) {
            copykey_unpack (k.mv_data, &out[n].key);
            chunk_describe (&self->view, rec, &out[n++].facts);
        }
        dfs__rec_chunk__free_unpacked (rec, NULL);
        rc = kv_cursor_get (cursor, &k, &v, MDB_NEXT);
    }
    bool damaged = rc == 0 && n < max;
    rc = table_end_scan (&self->view, T_CHUNK, cursor, rc, err);
    if (rc < 0)
        return rc;
    return damaged ? fail (err, DFS_EDAMAGED, "cannot decode a chunk record") : (int)n;
}

static bool read_row (const namespace_t *self, enum chunk_list list, const MDB_val *k,
                      const MDB_val *v, reclaim_row_t *out)
{
    const uint8_t *key = k->mv_data;

    memset (out, 0, sizeof *out);
    if (list == LIST_DROPS) {
        Dfs__RecDrop *rec = k->mv_size == COPYKEY_LEN + 4
                                ? dfs__rec_drop__unpack (NULL, v->mv_size, v->mv_data)
                                : NULL;
        if (!rec)
            return false;
        copykey_unpack (key, &out->key);
        out->worker = get_be32 (key + COPYKEY_LEN);
        out->limit = rec->birth_limit;
        out->index = rec->index;
        out->trim = rec->why == DFS__DROP_WHY__DROP_TRIM;
        dfs__rec_drop__free_unpacked (rec, NULL);
        return true;
    }
    Dfs__RecFree *rec = k->mv_size == 8 + COPYKEY_LEN
                            ? dfs__rec_free__unpack (NULL, v->mv_size, v->mv_data)
                            : NULL;
    if (!rec)
        return false;
    out->index = get_be64 (key);
    copykey_unpack (key + 8, &out->key);
    out->time_ns = row_time (self, rec);
    dfs__rec_free__free_unpacked (rec, NULL);
    return true;
}

int namespace_reclaim_rows (namespace_t *self, enum chunk_list list,
                            const reclaim_row_t *after, reclaim_row_t *out, size_t max,
                            dfs_error_t *err)
{
    static const enum table tables[] = {T_FREE, T_CONDEMNED, T_DROP};
    uint8_t key[KEY_MAX];
    size_t len = 0, n = 0;
    int rc = ready (self, err);

    if (rc < 0)
        return rc;
    if (after && list == LIST_DROPS)
        len = reclaim_drop_key (key, &after->key, after->worker);
    else if (after)
        len = reclaim_key (key, after->index, &after->key);
    kv_cursor_t *cursor = table_cursor (&self->view, tables[list], err);
    if (!cursor)
        return err ? err->code : DFS_EINTERNAL;
    MDB_val k = {.mv_size = len, .mv_data = key}, v;
    rc = kv_cursor_get (cursor, &k, &v, after ? MDB_SET_RANGE : MDB_FIRST);
    if (rc == 0 && after && k.mv_size == len && memcmp (k.mv_data, key, len) == 0)
        rc = kv_cursor_get (cursor, &k, &v, MDB_NEXT);
    bool good = true;
    while (good && rc == 0 && n < max) {
        good = read_row (self, list, &k, &v, &out[n]);
        n += good;
        rc = kv_cursor_get (cursor, &k, &v, MDB_NEXT);
    }
    rc = table_end_scan (&self->view, tables[list], cursor, rc, err);
    if (rc < 0)
        return rc;
    return good ? (int)n : fail (err, DFS_EDAMAGED, "cannot decode a reclaim record");
}

uint64_t namespace_forgotten (const namespace_t *self)
{
    return self->counters[C_FORGOTTEN];
}

uint64_t namespace_free_chunks (namespace_t *self)
{
    return ready (self, NULL) < 0 ? 0 : table_size (&self->view, T_FREE);
}

void namespace_reclaim_hold (namespace_t *self, reclaim_hold_t *out)
{
    const void *value;
    size_t len;

    memset (out, 0, sizeof *out);
    if (ready (self, NULL) < 0 ||
        table_fetch (&self->view, T_META, "reclaim", 7, &value, &len, NULL) <= 0)
        return;
    Dfs__RecReclaim *rec = dfs__rec_reclaim__unpack (NULL, len, value);
    if (!rec)
        return;
    out->held = rec->held;
    out->index = rec->index;
    char why[REASON_TEXT_SIZE];
    out->reason = stored_reason_show (REASONS_PAUSE, rec->why, rec->reason, why);
    snprintf (out->why, sizeof out->why, "%.*s", (int)sizeof out->why - 1, why);
    dfs__rec_reclaim__free_unpacked (rec, NULL);
}
