/* SPDX-License-Identifier: MPL-2.0 */
/* Walks the current and former names of a directory in byte order. A recursive listing
 * enters only the directories that still exist, unless it has List.restorable.
 *
 * The tables of the history also hold the records that snapshots retain, so one walk
 * finds both. Once the history has expired, the last record of a name may have ended
 * with a replacement or a move, and not with the removal. */
#include "broker/namespace/query/list_deleted.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/history/snapshot_table.h"
#include "broker/namespace/history/time_index.h"
#include "broker/namespace/query/attributes.h"
#include "broker/namespace/records/history_names.h"
#include "broker/namespace/records/inode.h"
#include "common/memory.h"
#include "msgs/path.h"

enum {
    REPLY_ENTRIES = 1000,
    REPLY_BYTES = 800 * 1024,
    SCAN_MAX = 50000, /* names examined for one page */
    SCRATCH = 1024 * 1024,
    DEPTH = PATH_MAX_LEN / 2 + 2,
};

typedef struct dir_cursor {
    history_names_t names;
    size_t prefix; /* length of the directory's path, including the final slash */
    bool hidden;   /* unreadable: it only leads to readable directories */
    uint64_t end;  /* the log index of its removal; UINT64_MAX if it exists */
} dir_cursor_t;

typedef struct removed {
    const lister_t *lister;
    view_t *view;
    arena_t *scratch; /* holds the records of one name at a time */
    arena_t *arena;   /* holds the reply */
    const Dfs__List *asked;
    Dfs__Listing *out;
    dir_cursor_t *levels;
    size_t depth, bytes, scanned, scan_max;
    char path[PATH_MAX_LEN + NAME_MAX_LEN + 2];
    dfs_error_t *err;
} deleted_lister_t;

static dir_cursor_t *current_level (deleted_lister_t *r)
{
    return &r->levels[r->depth - 1];
}

/* Enters DIR, which log index END has removed, unless it has nothing for the user.
 * Returns 1, 0 or a negative code. */
static int descend (deleted_lister_t *r, uint64_t dir, size_t prefix, uint64_t end)
{
    const lister_t *l = r->lister;
    const bool exists = end == UINT64_MAX;

    arena_reset (r->scratch);
    const int rc =
        !l->restricted ? 1
        : exists ? access_decide (r->view, r->scratch, SUBJECT (l->asker), INSIDE (dir),
                                  ACCESS_READ_IN, NULL, r->err)
                 : access_history_filter (r->view, r->scratch, l->asker, dir, r->err);
    if (rc == DFS_EPRUNED && !exists) /* its name has outlasted its permissions */
        return 0;
    if (rc < 0 ||
        (rc == 0 &&
         (!exists || !access_dirs_contain (l->visible_dirs, l->n_visible_dirs, dir))))
        return rc;
    dir_cursor_t *level = &r->levels[r->depth++];
    level->prefix = prefix;
    level->hidden = rc == 0;
    level->end = end;
    history_names_init (&level->names, dir, "", 0);
    return 1;
}

/* A name that no longer exists. */
typedef struct removal {
    Dfs__RecDentry *dentry; /* its last record */
    uint64_t end;           /* the log index at which its path ended */
    view_t then;            /* the point in time that has it */
    uint64_t snapshot_ns;   /* 0 unless THEN is that of a snapshot */
    Dfs__RecInode *rec;     /* as of THEN */
} removal_t;

/* Moves GONE to the latest snapshot that has it, if its history has expired. FOUND is 1
 * if gone->rec is valid, or 0. Returns the new value of FOUND, or a negative code. */
static int use_snapshot (deleted_lister_t *r, removal_t *gone, int found)
{
    const history_names_t *names = &current_level (r)->names;
    const bool complete =
        found && history_is_complete (&gone->then, r->scratch, gone->rec->policy);
    uint8_t key[KEY_MAX];
    size_t len = key_id (key, gone->end);

    for (const size_t mark = arena_mark (r->scratch);; r->scanned++) {
        view_t then = *r->view;
        snapshot_row_t row;
        Dfs__RecInode *rec;
        MDB_val k, v;

        arena_rewind (r->scratch, mark);
        int rc = table_before (r->view, T_SNAPSHOT, key, len, &k, &v, r->err);
        if (rc <= 0 || (then.at = get_be64 (k.mv_data)) < gone->dentry->since)
            return rc < 0 ? rc : found;
        if ((rc = snapshot_unpack (r->view, r->scratch, &k, &v, &row, r->err)) < 0 ||
            (rc = inode_read (&then, r->scratch, gone->dentry->inode, &rec, r->err)) <
                0)
            return rc;
        len = snapshot_key (key, row.index, row.name);
        if (rc == 0 || row.rec->reader ||
            !snapshot_has_policy (row.rec, past_policy (r->view->catalog, rec->policy)))
            continue;
        /* The history stays complete while snapshots keep all its expired records. */
        uint8_t *tail = put64 (put64 (key, row.index), gone->end);
        const void *value;
        *tail = T_PAST_DENTRY;
        memcpy (tail + 1, names->key, names->len);
        if (complete && (rc = table_fetch (r->view, T_KEPT, key, 17 + names->len,
                                           &value, &len, r->err)) <= 0)
            return rc < 0 ? rc : found;
        gone->then = then;
        gone->snapshot_ns = row.rec->time_ns;
        gone->rec = rec;
        return 1;
    }
}

/* Returns 1 if GONE, which ended with a move, is the last trace of a deleted entry.
 * Only a reader of its later places may learn of that deletion. */
static int is_last_trace (deleted_lister_t *r, removal_t *gone)
{
    const Dfs__RecDentry *dentry = gone->dentry;
    const place_t at = {.parent = get_be64 (current_level (r)->names.key),
                        .inode = dentry->inode,
                        .type = dentry->type};
    view_t moved = *r->view;
    Dfs__RecDentry *next;
    Dfs__RecInode *rec;

    moved.at = gone->end;
    int rc = inode_read (r->view, r->scratch, dentry->inode, &rec, r->err);
    if (rc == 0)
        rc = dentry_read (&moved, r->scratch, dentry->to_dir, dentry->to_name.data,
                          dentry->to_name.len, &next, r->err);
    if (rc != 0)
        return MIN (rc, 0);
    rc = access_decide (&gone->then, r->scratch, SUBJECT (r->lister->asker), &at,
                        ACCESS_MODE_READ, NULL, r->err);
    return rc == DFS_EPRUNED ? 0 : rc;
}

/* Describes the name at the iterator, which has no current record. Returns 1, 0 if it
 * was moved or cannot be restored, or a negative code. */
static int find_removal (deleted_lister_t *r, removal_t *gone)
{
    const dir_cursor_t *level = current_level (r);
    const bool restorable = r->asked->restorable;
    const void *value;
    size_t len;

    *gone = (removal_t){.then = *r->view};
    int rc = past_last (r->view, T_PAST_DENTRY, level->names.key, level->names.len,
                        UINT64_MAX, &value, &len, &gone->end, r->err);
    if (rc <= 0)
        return rc;
    gone->dentry = dfs__rec_dentry__unpack (arena_allocator (r->scratch), len, value);
    if (!gone->dentry)
        return broken (r->view, r->err, DFS_EDAMAGED,
                       "a directory entry in the history is damaged", gone->end);
    /* The names in a removed tree end later than the path to them. */
    gone->end = MIN (gone->end, level->end);
    if (gone->dentry->since >= gone->end || (gone->dentry->has_to_name && !restorable))
        return 0;
    gone->then.at = gone->end - 1;
    rc = inode_read (&gone->then, r->scratch, gone->dentry->inode, &gone->rec, r->err);
    if (rc >= 0 && restorable)
        rc = use_snapshot (r, gone, rc);
    return rc <= 0 || !gone->dentry->has_to_name ? rc
           : gone->snapshot_ns                   ? is_last_trace (r, gone)
                                                 : 0;
}

/* Returns 1 if the user could list the deleted directory of GONE at that point in time.
 * The old modes count there too. */
static int was_listable (deleted_lister_t *r, removal_t *gone)
{
    const dir_cursor_t *level = current_level (r);

    if (level->end == UINT64_MAX || !r->lister->modes)
        return 1;
    const int rc = access_decide (&gone->then, r->scratch, SUBJECT (r->lister->asker),
                                  INSIDE (get_be64 (level->names.key)), ACCESS_READ_IN,
                                  NULL, r->err);
    return rc == DFS_EPRUNED ? 0 : rc;
}

/* Adds an entry for the first LEN bytes of r->path. */
static int add_entry (deleted_lister_t *r, size_t len, removal_t *gone)
{
    const Dfs__RecDentry *dentry = gone->dentry;
    Dfs__ListEntry *entry = arena_alloc (r->arena, sizeof *entry);
    if (!entry)
        return refuse (r->err, DFS_ENOMEM);
    dfs__list_entry__init (entry);
    int rc = attributes_new (&gone->then, r->arena, dentry->inode, gone->rec, false,
                             &entry->attr, r->err);
    if (rc == 0)
        rc = access_redact (&gone->then, r->scratch, SUBJECT (r->lister->asker),
                            entry->attr, gone->rec, false, r->err);
    if (rc < 0)
        return rc;
    set_field (entry, removed, gone->end);
    set_field (entry, removed_ns, time_index_time (r->view, gone->end));
    if (r->asked->restorable) {
        set_field (entry, at, gone->then.at);
        set_field (entry, snapshot_ns, gone->snapshot_ns);
        set_field (entry, removed_later, dentry->replaced || dentry->has_to_name);
    }
    const Dfs__User *user = catalog_user (r->view->catalog, dentry->until_by);
    if (user && !entry->removed_later)
        entry->removed_by = arena_dup (r->arena, user->name, strlen (user->name));
    entry->path.len = len;
    entry->path.data = arena_dup (r->arena, r->path, len);
    if (!entry->path.data)
        return refuse (r->err, DFS_ENOMEM);
    r->bytes += dfs__list_entry__get_packed_size (entry) + 4;
    r->out->entries[r->out->n_entries++] = entry;
    return 0;
}

/* Enters the name at the iterator, if the listing includes its contents. LEN is the
 * length of its path. With LISTS, a deleted name gets an entry first. Returns 1 if the
 * name was entered, 0 or a negative code. */
static int visit (deleted_lister_t *r, size_t len, bool lists)
{
    const dir_cursor_t *level = current_level (r);
    const uint8_t *name = level->names.key + 8;
    const size_t n = level->names.len - 8;
    removal_t gone = {.end = UINT64_MAX};

    arena_reset (r->scratch);
    int rc = dentry_read (r->view, r->scratch, get_be64 (level->names.key), name, n,
                          &gone.dentry, r->err);
    if (rc > 0 &&
        level->end != UINT64_MAX) /* the removal of the tree is not complete */
        return 0;
    if (rc == 0 && !level->hidden && (rc = find_removal (r, &gone)) > 0 &&
        (rc = was_listable (r, &gone)) > 0) {
        if (lists && name_search_matches (&r->lister->search, name, n))
            rc = add_entry (r, len, &gone);
        rc = rc < 0 ? rc : r->asked->restorable;
    }
    if (rc <= 0 || !r->asked->recursive ||
        gone.dentry->type != DFS__FILE_TYPE__FILE_DIRECTORY || r->depth >= DEPTH ||
        len >= PATH_MAX_LEN)
        return MIN (rc, 0);
    r->path[len] = '/';
    return descend (r, gone.dentry->inode, len + 1, gone.end);
}

/* Visits the next name, or leaves a finished directory. Returns 1 if the page is full,
 * 0 to continue, or a negative code. */
static int step (deleted_lister_t *r)
{
    dir_cursor_t *level = current_level (r);
    int rc = history_names_step (r->view, &level->names, r->err);
    if (rc <= 0) {
        r->depth--;
        return rc;
    }
    size_t n = level->names.len - 8, len = level->prefix + n;
    r->scanned++;
    if (len > PATH_MAX_LEN)
        return 0;
    memcpy (r->path + level->prefix, level->names.key + 8, n);
    rc = visit (r, len, true);
    if (rc < 0 || (r->out->n_entries < REPLY_ENTRIES && r->bytes < REPLY_BYTES &&
                   r->scanned < r->scan_max))
        return rc < 0 ? rc : 0;
    if (current_level (r)->hidden)
        return list_check_hidden (r->scanned, r->err);
    r->out->has_cursor = 1;
    r->out->cursor.len = current_level (r)->prefix == len + 1 ? len + 1 : len;
    r->out->cursor.data = arena_dup (r->arena, r->path, r->out->cursor.len);
    return r->out->cursor.data ? 1 : refuse (r->err, DFS_ENOMEM);
}

/* Positions the walk at the request's cursor. The cursor "a/b" continues after the name
 * b, and "a/b/" continues with the first name in the directory b. */
static int seek_cursor (deleted_lister_t *r, uint64_t dir)
{
    const char *p = (const char *)r->asked->cursor.data;
    const char *end = p + (r->asked->has_cursor ? r->asked->cursor.len : 0);
    int rc = descend (r, dir, 0, UINT64_MAX);
    while (rc > 0 && p < end) {
        const char *slash = memchr (p, '/', (size_t)(end - p));
        size_t n = slash ? (size_t)(slash - p) : (size_t)(end - p);
        dir_cursor_t *level = current_level (r);
        if (n == 0 || n > NAME_MAX_LEN || level->prefix + n >= PATH_MAX_LEN ||
            r->depth == DEPTH)
            return fail (r->err, DFS_EINVAL, "invalid listing cursor");
        memcpy (r->path + level->prefix, p, n);
        history_names_init (&level->names, get_be64 (level->names.key), p, n);
        if (!slash)
            return 0;
        rc = visit (r, level->prefix + n, false);
        p = slash + 1;
    }
    return rc < 0 ? rc : 0;
}

int list_deleted (const lister_t *l, uint64_t dir)
{
    arena_t *arena = l->arena;
    Dfs__Listing *out = l->out;
    deleted_lister_t *r = arena_zalloc (arena, sizeof *r);
    out->entries = arena_alloc (arena, (REPLY_ENTRIES + 1) * sizeof *out->entries);
    if (!r || !out->entries)
        return refuse (l->err, DFS_ENOMEM);
    dir_cursor_t *levels = memory_alloc ((DEPTH + 1) * sizeof *levels);
    r->lister = l;
    r->view = l->view;
    r->scratch = arena_new (SCRATCH);
    r->arena = arena;
    r->asked = l->asked;
    r->out = out;
    r->levels = levels;
    r->scan_max = SCAN_MAX / (l->asked->restorable ? 2 * LIST_SEARCH_COST : 1);
    r->err = l->err;
    int rc = seek_cursor (r, dir);
    while (rc == 0 && r->depth > 0)
        rc = step (r);
    arena_destroy (&r->scratch);
    free (levels);
    return rc < 0 ? rc : 0;
}
