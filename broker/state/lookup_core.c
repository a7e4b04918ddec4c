/* SPDX-License-Identifier: MPL-2.0 */
/* What the core asks of the tables, and what it has changed in that of locations. */
#include <assert.h>
#include <string.h>

#include "broker/state/groups.h"
#include "common/log.h"
#include "msgs/test_chunk.h"

#define EXTENT_PAGE   64 /* read at once for pieces that follow each other */
#define EXTENTS_ARENA (64 * 1024 * 1024)
#define ROWS_MAX      256 /* of one question */

/* A fault of the location table says nothing about a chunk, and the table is about to
 * be replaced. Returns DFS_EAGAIN for such a fault, and otherwise CODE. */
static int table_code (const tables_t *tables, int code)
{
    return locations_failure (tables->locations, NULL) < 0 ? DFS_EAGAIN : code;
}

/* Returns whether FOUND is better than a copy on another disk of its worker. */
static bool supersedes (const location_t *found, uint64_t birth, bool damaged)
{
    return !found->damaged && (damaged || birth < found->birth);
}

/* Copies on two disks of one worker are one copy: they are lost together. */
static void add_copy (core_replica_t *copies, uint32_t *n, uint32_t most,
                      const location_t *found)
{
    uint32_t at = 0;

    while (at < *n && copies[at].worker != found->worker)
        at++;
    if (at == most)
        return;
    if (at == *n)
        ++*n;
    else if (!supersedes (found, copies[at].birth, copies[at].damaged))
        return;
    copies[at] = (core_replica_t){.worker = found->worker,
                                  .birth = found->birth,
                                  .damaged = found->damaged,
                                  .stored = (uint32_t)found->stored};
}

static void add_shard (core_shard_t *shards, uint32_t *n, uint32_t most,
                       const location_t *found)
{
    uint32_t at = 0;

    while (at < *n &&
           (shards[at].worker != found->worker || shards[at].part != found->part))
        at++;
    if (at == most)
        return;
    if (at == *n)
        ++*n;
    else if (!supersedes (found, shards[at].birth, shards[at].damaged))
        return;
    shards[at] = (core_shard_t){.worker = found->worker,
                                .part = found->part,
                                .damaged = found->damaged,
                                .birth = found->birth,
                                .stripe = found->stripe};
}

bool lookup_is_dropped (tables_t *tables, const copykey_t *chunk,
                        const location_t *found)
{
    copykey_t key = *chunk;

    key.part = found->part;
    return found->birth < namespace_drop_limit (tables->ns, &key, found->worker);
}

int lookup_chunk_facts (tables_t *tables, const copykey_t *key, core_chunk_t *out,
                        chunk_facts_t *facts, dfs_error_t *err)
{
    location_t found[LOCATIONS_MAX];

    tables_pause (tables);
    memset (out, 0, sizeof *out);
    out->key = *key;
    int rc = namespace_chunk (tables->ns, key, facts, err);
    if (rc < 0)
        return rc;
    if (rc == 1) {
        out->recorded = true;
        out->refs = facts->refs;
        out->length = facts->length;
        out->replicas = facts->replicas;
        out->code = facts->code;
        out->condemned = facts->condemned;
        out->carried = facts->carried;
        out->carried_replicas = facts->carried_replicas;
    } else {
        /* Copies of before may be of what was forgotten: their workers' word that they
         * are gone may be on its way. */
        out->condemned = namespace_forgotten (tables->ns);
    }
    int n = locations_find (tables->locations, key, found, err);
    if (n < 0)
        return fail (err, DFS_EAGAIN, "the location table is being rebuilt");
    int dropped = 0;
    for (int i = 0; i < n; i++) {
        if (lookup_is_dropped (tables, key, &found[i])) {
            found[dropped++] = found[i];
            continue;
        }
        if (found[i].part > 0) {
            add_shard (out->shards, &out->n_shards, CORE_SHARDS, &found[i]);
        } else {
            add_copy (out->copies, &out->n_copies, CORE_REPLICAS, &found[i]);
        }
        /* What is stored was hashed: it knows better than who committed first. */
        if (found[i].length > 0 && !found[i].damaged)
            out->length = found[i].length;
    }
    for (int i = 0; i < dropped; i++)
        if (found[i].part > 0)
            add_shard (out->shards + out->n_shards, &out->n_shards_dropped,
                       CORE_SHARDS - out->n_shards, &found[i]);
        else
            add_copy (out->copies + out->n_copies, &out->n_dropped,
                      CORE_REPLICAS - out->n_copies, &found[i]);
    return DFS_OK;
}

int lookup_chunk (tables_t *tables, const copykey_t *key, core_chunk_t *out,
                  dfs_error_t *err)
{
    chunk_facts_t facts;

    return lookup_chunk_facts (tables, key, out, &facts, err);
}

static int keep_stores (void *arg, uint32_t worker, const core_store_t *stores,
                        size_t n, core_mark_t *marks)
{
    tables_t *tables = arg;
    locations_store_t kept[CORE_STORES];
    dfs_error_t err;

    for (size_t i = 0; i < n; i++) {
        memcpy (kept[i].id, stores[i].id, sizeof kept[i].id);
        kept[i].incarnation = stores[i].incarnation;
    }
    groups_touch (tables);
    int code = locations_keep (tables->locations, worker, kept, n, &err);
    if (code < 0)
        return table_code (tables, code);
    for (size_t i = 0; i < n; i++) {
        marks[i] = (core_mark_t){.incarnation = kept[i].incarnation};
        memcpy (marks[i].id, kept[i].id, sizeof marks[i].id);
        if (locations_mark (tables->locations, worker, kept[i].id, kept[i].incarnation,
                            &marks[i].seq) != 1)
            marks[i].seq = 0;
    }
    return DFS_OK;
}

static location_report_t report_of (const core_change_t *change)
{
    return (location_report_t){.birth = change->birth,
                               .length = change->length,
                               .stored = change->stored,
                               .stripe = change->stripe};
}

static int apply_inventory (tables_t *tables, const event_changes_t *said,
                            dfs_error_t *err)
{
    int rc = DFS_OK;

    if (said->inventory_begin)
        rc = locations_inventory_begin (tables->locations, said->worker, said->store,
                                        said->incarnation, err);
    for (size_t i = 0; rc == DFS_OK && i < said->n; i++) {
        const core_change_t *c = &said->items[i];
        const location_report_t report = report_of (c);
        rc = locations_inventory_copy (tables->locations, said->worker, said->store,
                                       &c->key, &report, err);
        groups_refile (tables, &c->key);
    }
    if (rc == DFS_OK && said->inventory_end)
        rc = locations_inventory_end (tables->locations, said->worker, said->store,
                                      said->incarnation, said->first_seq, err);
    if (rc < 0)
        locations_inventory_abort (tables->locations, said->worker, said->store);
    return rc;
}

static int apply_changes (tables_t *tables, const event_changes_t *said,
                          dfs_error_t *err)
{
    uint64_t mark = 0;

    if (locations_mark (tables->locations, said->worker, said->store, said->incarnation,
                        &mark) != 1)
        mark = 0;
    for (size_t i = 0; i < said->n; i++) {
        const core_change_t *c = &said->items[i];
        const location_report_t report = report_of (c);
        if (said->first_seq + i <= mark)
            continue; /* sent again after a reconnect */
        int rc = locations_change (tables->locations, said->worker, said->store,
                                   said->incarnation, said->first_seq + i, c->kind,
                                   &c->key, &report, err);
        if (rc < 0)
            return rc;
        groups_refile (tables, &c->key);
    }
    return DFS_OK;
}

static int apply (void *arg, const event_changes_t *said, uint64_t *mark)
{
    tables_t *tables = arg;
    dfs_error_t err;

    groups_touch (tables);
    int code = said->inventory ? apply_inventory (tables, said, &err)
                               : apply_changes (tables, said, &err);
    code = table_code (tables, code);
    if (code < 0 && code != DFS_ESTALE && code != DFS_EAGAIN)
        log_error ("locations_broken", "worker=%u err=\"%s\"", said->worker, err.text);
    if (locations_mark (tables->locations, said->worker, said->store, said->incarnation,
                        mark) != 1)
        *mark = 0;
    return code < 0 ? code : DFS_OK;
}

/* --- facts --- */

static int find_chunk (void *arg, const copykey_t *key, core_chunk_t *out)
{
    dfs_error_t err;
    int code = lookup_chunk (arg, key, out, &err);

    if (code < 0 && code != DFS_EAGAIN)
        log_error ("lookup_failed", "err=\"%s\"", err.text);
    return code;
}

/* Extents of one file version around where the last piece was. */
typedef struct extents_window {
    uint64_t inode;
    uint64_t version;
    Dfs__Extent **extents;
    size_t n;
} extents_window_t;

static const Dfs__Extent *in_window (const extents_window_t *w,
                                     const event_piece_t *piece)
{
    if (w->inode != piece->inode || w->version != piece->version)
        return NULL;
    for (size_t i = 0; i < w->n; i++) {
        if (w->extents[i]->offset == piece->extent_offset)
            return w->extents[i];
    }
    return NULL;
}

static int find_piece (tables_t *tables, arena_t *arena, extents_window_t *w,
                       const event_piece_t *piece, core_chunk_t *chunk,
                       dfs_error_t *err)
{
    if (piece->test) {
        copykey_t test = {.domain = TEST_CHUNK_DOMAIN};

        memcpy (test.digest, piece->digest, sizeof test.digest);
        return lookup_chunk (tables, &test, chunk, err);
    }
    const Dfs__Extent *e = in_window (w, piece);

    if (!e) {
        bool more;
        w->inode = piece->inode;
        w->version = piece->version;
        w->n = 0;
        int rc = namespace_extents (tables->ns, piece->inode, piece->version,
                                    piece->extent_offset, EXTENT_PAGE, arena,
                                    &w->extents, &w->n, &more, err);
        if (rc < 0)
            return rc == DFS_ENOENT ? DFS_ESTALE : rc;
        e = in_window (w, piece);
    }
    if (!e || e->kind != DFS__EXTENT_KIND__EXTENT_CHUNK || e->digest.len != 32)
        return fail (err, DFS_EINVAL,
                     "the requested piece does not refer to a chunk of the file");
    uint64_t whole = e->has_chunk_length ? e->chunk_length : e->length;
    if (piece->length == 0 || piece->offset > whole ||
        piece->length > whole - piece->offset)
        return fail (err, DFS_EINVAL,
                     "the requested piece is empty or extends beyond its chunk");
    copykey_t key = {.domain = e->domain};
    memcpy (key.digest, e->digest.data, sizeof key.digest);
    int rc = lookup_chunk (tables, &key, chunk, err);
    chunk->length = whole;
    return rc;
}

static void find_extents (void *arg, const event_piece_t *pieces, size_t n,
                          event_extent_t *out)
{
    arena_t *arena = arena_new (EXTENTS_ARENA);
    extents_window_t window = {0};
    dfs_error_t err;

    for (size_t i = 0; i < n; i++)
        out[i].code = find_piece (arg, arena, &window, &pieces[i], &out[i].chunk, &err);
    arena_destroy (&arena);
}

/* Lists the keys of the chunks that files refer to. */
static int find_keys (tables_t *tables, const copykey_t *after, reclaim_row_t *out,
                      size_t max, dfs_error_t *err)
{
    chunk_row_t chunks[ROWS_MAX];
    int n = namespace_chunks (tables->ns, after, chunks, max, err);

    for (int i = 0; i < n; i++)
        out[i] = (reclaim_row_t){.key = chunks[i].key};
    return n;
}

static int find_rows (void *arg, enum chunk_list list, uint32_t group,
                      const reclaim_row_t *after, reclaim_row_t *out, size_t max)
{
    tables_t *tables = arg;
    dfs_error_t err;
    int n;

    assert (max <= ROWS_MAX);
    tables_pause (tables);
    if (list == LIST_GROUP)
        n = locations_members (tables->locations, group, after, out, max, &err);
    else if (list == LIST_CARRIED)
        n = namespace_carried_rows (tables->ns, after ? &after->key : NULL, out, max,
                                    &err);
    else if (list < LIST_CHUNKS)
        n = namespace_reclaim_rows (tables->ns, list, after, out, max, &err);
    else
        n = find_keys (tables, after ? &after->key : NULL, out, max, &err);
    if (n < 0)
        log_error ("lookup_failed", "list=%d group=%u err=\"%s\"", (int)list, group,
                   err.text);
    return n;
}

static bool copy_carried (void *arg, const copykey_t *key, void *out, size_t length)
{
    const tables_t *tables = arg;
    const void *data;
    size_t len;

    if (namespace_carried (tables->ns, key, &data, &len, NULL) <= 0 || len != length)
        return false;
    memcpy (out, data, length);
    return true;
}

static uint64_t count_carried (void *arg)
{
    const tables_t *tables = arg;

    return namespace_carried_bytes (tables->ns);
}

static int find_group (void *arg, uint32_t from, core_group_t *out)
{
    dfs_error_t err;
    const int rc = groups_read (arg, from, out, &err);

    if (rc < 0)
        log_error ("lookup_failed", "group=%u err=\"%s\"", from, err.text);
    return rc;
}

static bool is_exact (void *arg)
{
    const tables_t *tables = arg;

    return locations_exact (tables->locations);
}

static bool is_held (void *arg, uint64_t *index)
{
    tables_t *tables = arg;
    reclaim_hold_t hold;

    namespace_reclaim_hold (tables->ns, &hold);
    *index = hold.index;
    return hold.held;
}

static uint64_t count_bytes (void *arg, uint32_t worker)
{
    tables_t *tables = arg;
    uint64_t copies, bytes;

    locations_count (tables->locations, worker, &copies, &bytes);
    return bytes;
}

static bool find_digest (void *arg, uint32_t worker, const uint8_t store[16],
                         uint64_t *digest)
{
    const tables_t *tables = arg;

    return locations_digest (tables->locations, worker, store, digest);
}

static uint64_t find_index (void *arg, uint64_t time_ns)
{
    tables_t *tables = arg;

    return namespace_index_at (tables->ns, time_ns);
}

core_facts_t lookup_facts (tables_t *tables)
{
    return (core_facts_t){.arg = tables,
                          .chunk = find_chunk,
                          .extents = find_extents,
                          .rows = find_rows,
                          .carried = copy_carried,
                          .carried_bytes = count_carried,
                          .group = find_group,
                          .exact = is_exact,
                          .held = is_held,
                          .bytes = count_bytes,
                          .index_at = find_index,
                          .digest = find_digest,
                          .keep = keep_stores,
                          .apply = apply};
}
