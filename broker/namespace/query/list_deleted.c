/* SPDX-License-Identifier: MPL-2.0 */
/* Walks the current and former names of a directory in byte order. A recursive listing
 * enters only the directories that still exist. */
#include "broker/namespace/query/list_deleted.h"

#include <stdlib.h>
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/past.h"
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
} dir_cursor_t;

typedef struct removed {
    const lister_t *lister;
    view_t *view;
    arena_t *scratch; /* holds the records of one name at a time */
    arena_t *arena;   /* holds the reply */
    const Dfs__List *asked;
    Dfs__Listing *out;
    dir_cursor_t *levels;
    size_t depth, bytes, scanned;
    char path[PATH_MAX_LEN + NAME_MAX_LEN + 2];
    dfs_error_t *err;
} deleted_lister_t;

static dir_cursor_t *current_level (deleted_lister_t *r)
{
    return &r->levels[r->depth - 1];
}

/* Enters DIR, unless it has nothing for the user. Returns 1, 0 or a negative code. */
static int descend (deleted_lister_t *r, uint64_t dir, size_t prefix)
{
    const lister_t *l = r->lister;

    arena_reset (r->scratch);
    const int rc = l->restricted
                       ? access_decide (r->view, r->scratch, SUBJECT (l->asker),
                                        INSIDE (dir), ACCESS_READ_IN, NULL, r->err)
                       : 1;
    if (rc < 0 ||
        (rc == 0 && !access_dirs_contain (l->visible_dirs, l->n_visible_dirs, dir)))
        return rc;
    dir_cursor_t *level = &r->levels[r->depth++];
    level->prefix = prefix;
    level->hidden = rc == 0;
    history_names_init (&level->names, dir, "", 0);
    return 1;
}

/* Adds an entry for the first LEN bytes of r->path. DENTRY is the name's last record,
 * which log index END deleted. */
static int add_entry (deleted_lister_t *r, size_t len, const Dfs__RecDentry *dentry,
                      uint64_t end)
{
    view_t then = *r->view;
    Dfs__RecInode *rec;
    Dfs__ListEntry *entry = arena_alloc (r->arena, sizeof *entry);
    if (!entry)
        return refuse (r->err, DFS_ENOMEM);
    dfs__list_entry__init (entry);
    then.at = end - 1;
    int rc = inode_read (&then, r->scratch, dentry->inode, &rec, r->err);
    if (rc <= 0) /* the inode was pruned, so the name cannot be restored */
        return rc;
    rc = attributes_new (&then, r->arena, dentry->inode, rec, false, &entry->attr,
                         r->err);
    if (rc == 0)
        rc = access_redact (&then, r->scratch, SUBJECT (r->lister->asker), entry->attr,
                            rec, false, r->err);
    if (rc < 0)
        return rc;
    set_field (entry, removed, end);
    set_field (entry, removed_ns, time_index_time (r->view, end));
    const Dfs__User *user = catalog_user (r->view->catalog, dentry->until_by);
    if (user)
        entry->removed_by = arena_dup (r->arena, user->name, strlen (user->name));
    entry->path.len = len;
    entry->path.data = arena_dup (r->arena, r->path, len);
    if (!entry->path.data)
        return refuse (r->err, DFS_ENOMEM);
    r->bytes += dfs__list_entry__get_packed_size (entry) + 4;
    r->out->entries[r->out->n_entries++] = entry;
    return 0;
}

/* Adds an entry for the name at the iterator, which no longer exists, unless the name
 * was moved. LEN is the length of its path. */
static int visit_deleted (deleted_lister_t *r, size_t len)
{
    const history_names_t *names = &current_level (r)->names;
    const void *value;
    size_t value_len;
    uint64_t end;
    int rc = past_last (r->view, T_PAST_DENTRY, names->key, names->len, UINT64_MAX,
                        &value, &value_len, &end, r->err);
    if (rc <= 0)
        return rc;
    Dfs__RecDentry *dentry =
        dfs__rec_dentry__unpack (arena_allocator (r->scratch), value_len, value);
    if (!dentry)
        return broken (r->view, r->err, DFS_EDAMAGED,
                       "a directory entry in the history is damaged", end);
    return dentry->has_to_name ? 0 : add_entry (r, len, dentry, end);
}

/* Visits the next name, or leaves a finished directory. Returns 1 if the page is full,
 * 0 to continue, or a negative code. */
static int step (deleted_lister_t *r)
{
    dir_cursor_t *level = current_level (r);
    Dfs__RecDentry *dentry;
    arena_reset (r->scratch);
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
    rc = dentry_read (r->view, r->scratch, get_be64 (level->names.key),
                      level->names.key + 8, n, &dentry, r->err);
    if (rc < 0)
        return rc;
    if (rc == 0)
        rc = level->hidden ? 0 : visit_deleted (r, len);
    else if (r->asked->recursive && dentry->type == DFS__FILE_TYPE__FILE_DIRECTORY &&
             r->depth < DEPTH && len < PATH_MAX_LEN) {
        r->path[len] = '/';
        rc = descend (r, dentry->inode, len + 1);
    }
    if (rc < 0 || (r->out->n_entries < REPLY_ENTRIES && r->bytes < REPLY_BYTES &&
                   r->scanned < SCAN_MAX))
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
    int rc = descend (r, dir, 0);
    while (rc > 0 && p < end) {
        const char *slash = memchr (p, '/', (size_t)(end - p));
        size_t n = slash ? (size_t)(slash - p) : (size_t)(end - p);
        dir_cursor_t *level = current_level (r);
        Dfs__RecDentry *dentry;
        if (n == 0 || n > NAME_MAX_LEN || level->prefix + n >= PATH_MAX_LEN ||
            r->depth == DEPTH)
            return fail (r->err, DFS_EINVAL, "invalid listing cursor");
        memcpy (r->path + level->prefix, p, n);
        history_names_init (&level->names, dir, p, n);
        if (!slash)
            return 0;
        rc = dentry_read (r->view, r->scratch, dir, p, n, &dentry, r->err);
        if (rc <= 0 || dentry->type != DFS__FILE_TYPE__FILE_DIRECTORY)
            return rc < 0 ? rc : 0;
        r->path[level->prefix + n] = '/';
        dir = dentry->inode;
        rc = descend (r, dir, level->prefix + n + 1);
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
    r->err = l->err;
    int rc = seek_cursor (r, dir);
    while (rc == 0 && r->depth > 0)
        rc = step (r);
    arena_destroy (&r->scratch);
    free (levels);
    return rc < 0 ? rc : 0;
}
