/* SPDX-License-Identifier: MPL-2.0 */
/* Reports the history of a path. The reply has the versions of the path's file,
 * including those under the file's earlier names, and the versions of the files that
 * had the path before. The rows are sorted newest first.
 *
 * The query runs on the reader thread and sees committed data. A user who may not read
 * the whole namespace gets earlier names only while they are in readable directories.
 */
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/readers.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/history/time_index.h"
#include "broker/namespace/records/dir_path.h"
#include "broker/namespace/records/dirkey.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/last_name.h"
#include "msgs/path.h"

enum {
    ROWS_DEFAULT = 1000,
    ROWS_MAX = 10000,
};

/* The reply already covers the versions of inode ID that began at or after log index
 * LOW and before HIGH. */
typedef struct reported {
    uint64_t id, low, high;
} reported_t;

typedef struct gather {
    view_t *view;
    arena_t *scratch; /* holds one record at a time */
    arena_t *arena;   /* holds the reply */
    Dfs__HistoryReply *out;
    size_t cap;
    /* Prevents duplicate rows. The origin of a restored file and the earlier holders of
     * its name can lead to the same versions. */
    reported_t *reported;
    size_t n_reported, cap_reported;
    dfs_error_t *err;
    bool restricted; /* the user `asker` may not read the whole namespace */
    uint32_t asker;
} history_gather_t;

/* --- rows --- */

static Dfs__HistoryRow *add_row (history_gather_t *g, Dfs__HistoryWhat what,
                                 uint64_t index, uint32_t user)
{
    if (g->out->n_rows == g->cap)
        return NULL;
    Dfs__HistoryRow *row = arena_alloc (g->arena, sizeof *row);
    if (!row)
        return NULL;
    dfs__history_row__init (row);
    row->what = what;
    row->index = index;
    uint64_t time = time_index_time (g->view, index);
    row->has_time_ns = time != 0;
    row->time_ns = time;
    const Dfs__User *found = catalog_user (g->view->catalog, user);
    if (found)
        row->user = arena_dup (g->arena, found->name, strlen (found->name));
    return g->out->rows[g->out->n_rows++] = row;
}

/* Returns 1 if the user may read the directory DIR, else 0 or a negative code. */
static int may_read (history_gather_t *g, uint64_t dir)
{
    arena_reset (g->scratch);
    return g->restricted ? access_decide (g->view, g->scratch, SUBJECT (g->asker),
                                          INSIDE (dir), ACCESS_READ_IN, NULL, g->err)
                         : 1;
}

static int add_moved (history_gather_t *g, Dfs__HistoryWhat what, uint64_t index,
                      uint32_t user, uint64_t dir, const ProtobufCBinaryData *name)
{
    ProtobufCBinaryData path = {0};
    int rc = may_read (g, dir);
    if (rc == 0) { /* do not reveal the other name */
        if (what == DFS__HISTORY_WHAT__HISTORY_MOVED_TO)
            add_row (g, DFS__HISTORY_WHAT__HISTORY_REMOVED, index, user);
        return 0;
    }
    if (rc > 0)
        rc = dir_path_join (g->view, g->scratch, g->arena, dir, name, &path, g->err);
    Dfs__HistoryRow *row = rc < 0 ? NULL : add_row (g, what, index, user);
    if (row)
        set_field (row, path, path);
    return rc;
}

static bool is_merge (const Dfs__RecInode *rec)
{
    return rec->layout == rec->since;
}

/* Returns true if the version REC gets a row. A merge of extents gets none, unless the
 * record of the preceding write has been pruned. The merge then stands in for that
 * write. */
static bool is_event (history_gather_t *g, uint64_t id, const Dfs__RecInode *rec)
{
    uint8_t key[KEY_MAX];
    const void *value;
    size_t len;
    uint64_t end;
    return !is_merge (rec) ||
           past_last (g->view, T_PAST_INODE, key, key_id (key, id), rec->since, &value,
                      &len, &end, NULL) <= 0 ||
           end <= rec->version;
}

/* Adds a row if REC is the first merge of a re-encryption. */
static int add_reencryption (history_gather_t *g, uint64_t id, const Dfs__RecInode *rec)
{
    view_t before = *g->view;
    Dfs__RecInode *old;
    int rc =
        is_merge (rec) ? dirkey_is_reencrypted (g->view, g->scratch, rec, g->err) : 0;

    before.at = rec->since - 1;
    if (rc <= 0 || (rc = inode_read (&before, g->scratch, id, &old, g->err)) < 0)
        return rc;
    if (rc > 0 && is_merge (old) && old->merged_generation == rec->merged_generation)
        return 0;
    Dfs__HistoryRow *row =
        add_row (g, DFS__HISTORY_WHAT__HISTORY_CHANGED, rec->since, rec->merged_by);
    if (row) {
        set_field (row, size, rec->size);
        set_field (row, reencrypted, true);
    }
    return 0;
}

static void add_version (history_gather_t *g, const Dfs__RecInode *rec)
{
    uint64_t index = is_merge (rec) ? rec->version : rec->since;
    Dfs__HistoryWhat what = rec->restored == index ? DFS__HISTORY_WHAT__HISTORY_RESTORED
                            : rec->version == index
                                ? DFS__HISTORY_WHAT__HISTORY_WRITTEN
                                : DFS__HISTORY_WHAT__HISTORY_CHANGED;
    Dfs__HistoryRow *row = add_row (g, what, index, rec->by);
    if (row && rec->type == DFS__FILE_TYPE__FILE_REGULAR)
        set_field (row, size, rec->size);
}

/* Reads the newest history record of inode ID that ended at or before *UNTIL, and moves
 * *UNTIL before that record's end. Returns 1, 0 if there is none, or a negative
 * code. */
static int read_older (history_gather_t *g, uint64_t id, uint64_t *until,
                       Dfs__RecInode **out)
{
    uint8_t key[KEY_MAX];
    const void *value;
    size_t len;
    uint64_t end = 0;
    int rc = past_last (g->view, T_PAST_INODE, key, key_id (key, id), *until, &value,
                        &len, &end, g->err);
    if (rc <= 0)
        return rc;
    arena_reset (g->scratch);
    *out = dfs__rec_inode__unpack (arena_allocator (g->scratch), len, value);
    *until = end - 1;
    return *out ? 1
                : broken (g->view, g->err, DFS_EDAMAGED,
                          "an inode in the history is damaged", id);
}

static const reported_t *find_reported (const history_gather_t *g, uint64_t id,
                                        uint64_t since)
{
    for (size_t i = 0; i < g->n_reported; i++)
        if (g->reported[i].id == id && since >= g->reported[i].low &&
            since < g->reported[i].high)
            return &g->reported[i];
    return NULL;
}

static int add_reported (history_gather_t *g, const reported_t *reported)
{
    if (g->n_reported == g->cap_reported) {
        size_t cap = g->cap_reported ? 2 * g->cap_reported : 16;
        reported_t *more = reallocarray (g->reported, cap, sizeof *more);
        if (!more)
            return refuse (g->err, DFS_ENOMEM);
        g->reported = more;
        g->cap_reported = cap;
    }
    g->reported[g->n_reported++] = *reported;
    return 0;
}

/* Adds rows for the versions of inode *ID that began at or after log index FROM and
 * before *TO (0: no limit). If the inode's first version was restored from another
 * inode, sets *ID to that inode and *TO to the index after the restore point. Otherwise
 * sets *ID to 0. */
static int add_inode_versions (history_gather_t *g, uint64_t *id, uint64_t from,
                               uint64_t *to)
{
    size_t before = g->out->n_rows;
    reported_t own = {*id, UINT64_MAX, *to ? *to : UINT64_MAX};
    view_t now = *g->view;
    Dfs__RecInode *rec;
    uint64_t until = UINT64_MAX, origin = 0, at = 0;
    now.at = 0;
    arena_reset (g->scratch);
    int rc = inode_read (&now, g->scratch, *id, &rec, g->err);
    if (rc == 0)
        rc = read_older (g, *id, &until, &rec);
    while (rc > 0 && rec->since >= from && g->out->n_rows < g->cap) {
        const reported_t *reported = find_reported (g, *id, rec->since);
        if (!reported && rec->since < own.high && add_reencryption (g, *id, rec) < 0)
            return g->err->code;
        if (!reported && rec->since < own.high && is_event (g, *id, rec))
            add_version (g, rec);
        own.low = reported ? reported->low : rec->since;
        origin = reported ? 0 : rec->origin; /* an earlier visit followed it */
        at = rec->origin_at;
        until = reported ? reported->low : until;
        if (rec->since == from && rec->restored == from)
            from = 0; /* a restore brought the deleted inode back under this name */
        rc = read_older (g, *id, &until, &rec);
    }
    if (rc >= 0 && own.low < own.high)
        rc = add_reported (g, &own) < 0 ? g->err->code : rc;
    if (rc < 0)
        return rc;
    if (rc > 0) /* the loop stopped before the inode's first version */
        origin = 0;
    if (origin && g->out->n_rows > before)
        g->out->rows[g->out->n_rows - 1]->what = DFS__HISTORY_WHAT__HISTORY_RESTORED;
    *id = origin;
    *to = at + 1;
    return 0;
}

/* Works like add_inode_versions, and continues with the inodes that ID was restored
 * from. */
static int add_versions (history_gather_t *g, uint64_t id, uint64_t from, uint64_t to)
{
    int rc = 0;
    while (rc == 0 && id && g->out->n_rows < g->cap) {
        rc = add_inode_versions (g, &id, from, &to);
        from = 0;
    }
    return rc;
}

/* Adds a row for the removal, replacement or move that ended the name LAST or one of
 * its ancestors. A name that still exists gets no row. */
static int add_end (history_gather_t *g, const last_name_t *last)
{
    const Dfs__RecDentry *d = last->ended;
    const ProtobufCBinaryData name = {last->name_len, (uint8_t *)(uintptr_t)last->name};
    if (last->end == 0)
        return 0;
    if (d->has_to_name && d != last->dentry) /* the name moved with an ancestor */
        return add_moved (g, DFS__HISTORY_WHAT__HISTORY_MOVED_TO, last->end,
                          d->until_by, last->dir, &name);
    if (d->has_to_name)
        return add_moved (g, DFS__HISTORY_WHAT__HISTORY_MOVED_TO, last->end,
                          d->until_by, d->to_dir, &d->to_name);
    add_row (g,
             d->replaced ? DFS__HISTORY_WHAT__HISTORY_REPLACED
                         : DFS__HISTORY_WHAT__HISTORY_REMOVED,
             last->end, d->until_by);
    return 0;
}

/* Removes the last row, which is a move, if the reply has it already. Several holders
 * of a name can be the same file, as after repeated exchanges. */
static bool drop_repeated_move (history_gather_t *g)
{
    const Dfs__HistoryRow *move = g->out->rows[g->out->n_rows - 1];

    for (size_t i = 0; i + 1 < g->out->n_rows; i++) {
        const Dfs__HistoryRow *row = g->out->rows[i];
        if (row->index == move->index && row->what == move->what &&
            row->path.len == move->path.len && row->path.len > 0 &&
            memcmp (row->path.data, move->path.data, row->path.len) == 0) {
            g->out->n_rows--;
            return true;
        }
    }
    return false;
}

/* Adds the versions of the file that LAST names, and follows the file's renames back to
 * its creation. With BY_NAME, the search stops at the move that gave the file this
 * name. */
static int follow_renames (history_gather_t *g, arena_t *names, last_name_t last,
                           bool by_name)
{
    for (;;) {
        const Dfs__RecDentry *d = last.dentry;
        int rc = add_versions (g, d->inode, d->since, last.end);
        if (rc < 0 || !d->has_from_name || g->out->n_rows == g->cap)
            return rc;
        rc = add_moved (g, DFS__HISTORY_WHAT__HISTORY_MOVED_FROM, d->since, d->by,
                        d->from_dir, &d->from_name);
        if (rc < 0 || by_name || (rc = may_read (g, d->from_dir)) <= 0)
            return rc;
        if (g->out->n_rows > 0 && drop_repeated_move (g))
            return 0;
        uint64_t since = d->since;
        rc = last_name_in_dir (g->view, names, since - 1, d->from_dir,
                               d->from_name.data, d->from_name.len, &last, g->err);
        if (rc <= 0 || last.end != since)
            return rc < 0 ? rc : 0;
    }
}

static int compare (const void *a, const void *b)
{
    const Dfs__HistoryRow *const *x = a, *const *y = b;
    if ((*x)->index != (*y)->index)
        return (*x)->index < (*y)->index ? 1 : -1;
    return (int)(*y)->what - (int)(*x)->what;
}

/* Finds the last entry of the path, up to log index AT, that the user may see. */
static int find_readable (history_gather_t *g, arena_t *names, const where_t *where,
                          uint64_t at, last_name_t *out)
{
    return last_name_filtered (g->view, names, where, at,
                               g->restricted ? access_history_filter : NULL, g->asker,
                               out, g->err);
}

/* Finds the entry at which the history begins. If the user may not see the path now,
 * and could not in any former directory, the error is that of the permission check. */
static int find_newest (history_gather_t *g, arena_t *names, const where_t *where,
                        last_name_t *out)
{
    dfs_error_t denial = {0};
    const int allowed = g->restricted
                            ? access_check (g->view, names, SUBJECT (g->asker), where,
                                            0, ACCESS_HISTORY, NULL, &denial)
                            : 0;
    int rc = allowed == 0 || allowed == DFS_EPERM
                 ? find_readable (g, names, where, 0, out)
                 : allowed;

    if (rc < 0 && allowed < 0 && g->err)
        *g->err = denial;
    if (rc < 0 && allowed < 0)
        return allowed;
    /* A user may see a shared directory without being able to read its parent. */
    return rc == DFS_ENOENT && g->restricted
               ? last_name_of_path (g->view, names, where, 0, false, out, g->err)
               : rc;
}

static int gather (history_gather_t *g, arena_t *names, const Dfs__History *asked)
{
    last_name_t last;
    int rc = find_newest (g, names, WHERE (asked), &last);
    if (rc < 0)
        return rc;
    for (;;) {
        uint64_t since = last.dentry->since;
        rc = add_end (g, &last);
        if (rc == 0)
            rc = follow_renames (g, names, last, asked->name);
        if (rc < 0 || g->out->n_rows == g->cap)
            return rc;
        /* Continue with the previous holder of the name. */
        uint8_t key[KEY_MAX];
        const void *value;
        size_t len;
        rc = past_last (g->view, T_PAST_DENTRY, key,
                        key_dentry (key, last.dir, last.name, last.name_len), since,
                        &value, &len, &last.end, g->err);
        if (rc == 0 && since > 1) { /* try earlier directories with the same path */
            rc = find_readable (g, names, WHERE (asked), since - 1, &last);
            if (rc == 0)
                continue;
        }
        if (rc <= 0)
            return rc == DFS_ENOENT ? 0 : rc;
        last.dentry = last.ended =
            dfs__rec_dentry__unpack (arena_allocator (names), len, value);
        if (!last.dentry)
            return broken (g->view, g->err, DFS_EDAMAGED,
                           "a directory entry in the history is damaged", last.dir);
    }
}

int namespace_history (namespace_reader_t *self, const Dfs__History *asked,
                       arena_t *arena, Dfs__HistoryReply **out, dfs_error_t *err)
{
    snapshot_t snapshot;
    int rc = reader_take (self, 0, &snapshot, err);
    if (rc < 0)
        return rc;
    history_gather_t g = {.view = &snapshot.view,
                          .scratch = arena_new (1024 * 1024),
                          .arena = arena,
                          .err = err};
    g.cap = asked->limit == 0         ? ROWS_DEFAULT
            : asked->limit > ROWS_MAX ? ROWS_MAX
                                      : asked->limit;
    g.out = *out = arena_alloc (arena, sizeof **out);
    /* The file's other names may be in directories that the user may not read. */
    g.asker = reader_asker (self);
    g.restricted = !access_everywhere (&snapshot.view, reader_scratch (self),
                                       SUBJECT (g.asker), ACCESS_READ_IN);
    if (g.out)
        dfs__history_reply__init (g.out);
    if (!g.out || !(g.out->rows = arena_alloc (arena, g.cap * sizeof *g.out->rows)))
        rc = refuse (err, DFS_ENOMEM);
    else
        rc = gather (&g, reader_scratch (self), asked);
    if (rc >= 0) {
        qsort (g.out->rows, g.out->n_rows, sizeof *g.out->rows, compare);
        g.out->has_more = g.out->more = g.out->n_rows == g.cap;
    }
    arena_destroy (&g.scratch);
    free (g.reported);
    reader_give (self, &snapshot, false);
    return rc < 0 ? rc : 0;
}
