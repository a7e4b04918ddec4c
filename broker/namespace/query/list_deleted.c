/* SPDX-License-Identifier: MPL-2.0 */
/* Walks the current and former names of a directory in byte order. A recursive listing
 * enters only the directories that still exist, unless it has List.restorable.
 *
 * The tables of the history also hold the records that snapshots retain, so one walk
 * finds both. Once the history has expired, the last record of a name may have ended
 * with a replacement or a move, and not with the removal.
 *
 * Several directories can have had one path. With List.restorable, the walk merges
 * their names, so each path appears once, with its latest deleted entry. */
#include "broker/namespace/query/list_deleted.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/time_index.h"
#include "broker/namespace/query/attributes.h"
#include "broker/namespace/query/list_deleted_private.h"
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
    HOLDERS_MAX = 32, /* records examined for one path */
};

static path_level_t *current_level (deleted_lister_t *r)
{
    return &r->levels[r->depth - 1];
}

/* Adds DIR, which log index END has removed, to the next level, unless it has nothing
 * for the user. Returns 1, 0 or a negative code. */
static int add_directory (deleted_lister_t *r, uint64_t dir, uint64_t end)
{
    const lister_t *l = r->lister;
    const bool exists = end == UINT64_MAX;

    for (size_t i = r->depth ? current_level (r)->end : 0; i < r->n_dirs; i++)
        if (get_be64 (r->dirs[i].names.key) == dir) /* it was restored in between */
            return 0;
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
    if (r->n_dirs == r->max_dirs) {
        r->max_dirs = 2 * r->max_dirs + 8;
        r->dirs = memory_realloc (r->dirs, r->max_dirs * sizeof *r->dirs);
    }
    dir_cursor_t *added = &r->dirs[r->n_dirs++];
    *added = (dir_cursor_t){.end = end, .hidden = rc == 0, .state = AT_NAME};
    history_names_init (&added->names, dir, "", 0);
    return 1;
}

/* Enters the added directories. Returns false if there are none. */
static bool descend (deleted_lister_t *r, size_t prefix)
{
    const size_t first = r->depth ? current_level (r)->end : 0;

    if (r->n_dirs > first)
        r->levels[r->depth++] = (path_level_t){first, r->n_dirs, prefix};
    return r->n_dirs > first;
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

/* The state of the visit of one path. */
typedef struct visit {
    size_t len;     /* of the path */
    size_t records; /* examined so far */
    bool lists;     /* the next deleted entry is listed */
    bool ended;     /* older entries are not examined */
} visit_t;

/* Calls add_directory if the listing includes the contents of DENTRY. */
static int take_entry (deleted_lister_t *r, const visit_t *path,
                       const Dfs__RecDentry *dentry, uint64_t end)
{
    if (dentry->type != DFS__FILE_TYPE__FILE_DIRECTORY || !r->asked->recursive ||
        r->depth >= DEPTH || path->len >= PATH_MAX_LEN)
        return 0;
    return end == UINT64_MAX || r->asked->restorable
               ? add_directory (r, dentry->inode, end)
               : 0;
}

/* Examines the entries that have had the name at the iterator of DIR. */
static int visit_in (deleted_lister_t *r, visit_t *path, const dir_cursor_t *dir)
{
    const uint8_t *name = dir->names.key + 8;
    const size_t n = dir->names.len - 8;
    removal_t gone = {.dir = dir, .until = UINT64_MAX};

    arena_reset (r->scratch);
    int rc = dentry_read (r->view, r->scratch, get_be64 (dir->names.key), name, n,
                          &gone.dentry, r->err);
    bool latest = rc == 0;
    if (rc > 0 && dir->end != UINT64_MAX) /* the removal of the tree is not complete */
        return 0;
    if (rc > 0) {
        const bool is_file = gone.dentry->type != DFS__FILE_TYPE__FILE_DIRECTORY;
        rc = take_entry (r, path, gone.dentry, UINT64_MAX);
        /* A name that the user may not see must not change the result. */
        if (!dir->hidden || rc > 0) {
            path->lists = false;
            path->ended = is_file || !r->asked->restorable;
        }
    }
    for (; rc >= 0 && !dir->hidden && !path->ended &&
           (rc = removal_read_older (r, &gone)) > 0;
         latest = false) {
        r->scanned += path->records > 0;
        path->ended = ++path->records == HOLDERS_MAX || !r->asked->restorable;
        if ((rc = removal_complete (r, &gone, latest)) <= 0 ||
            (rc = removal_was_listable (r, &gone)) <= 0)
            continue;
        if (path->lists && name_search_matches (&r->lister->search, name, n))
            rc = add_entry (r, path->len, &gone);
        path->lists = false;
        path->ended |= gone.dentry->type != DFS__FILE_TYPE__FILE_DIRECTORY;
        if (rc >= 0)
            rc = take_entry (r, path, gone.dentry, gone.end);
    }
    return MIN (rc, 0);
}

/* Enters the name that is being visited, if the listing includes its contents. LEN is
 * the length of its path. With LISTS, a deleted name gets an entry first. Returns 1 if
 * the name was entered, 0 or a negative code. */
static int visit (deleted_lister_t *r, size_t len, bool lists)
{
    visit_t path = {.len = len, .lists = lists};

    for (size_t i = current_level (r)->first; i < current_level (r)->end; i++) {
        const dir_cursor_t dir = r->dirs[i]; /* the array may move */
        const int rc =
            dir.state == AT_NAME && !path.ended ? visit_in (r, &path, &dir) : 0;
        if (rc < 0)
            return rc;
    }
    r->path[len] = '/';
    return descend (r, len + 1);
}

static int compare_names (const history_names_t *a, const history_names_t *b)
{
    const int order = memcmp (a->key + 8, b->key + 8, MIN (a->len, b->len) - 8);

    return order ? order : (a->len > b->len) - (a->len < b->len);
}

/* Sets *NEXT to an iterator with the level's next name, or to NULL at the end. */
static int next_name (deleted_lister_t *r, const history_names_t **next)
{
    dir_cursor_t *const first = r->dirs + current_level (r)->first,
                        *const end = r->dirs + current_level (r)->end;

    *next = NULL;
    for (dir_cursor_t *dir = first; dir < end; dir++) {
        if (dir->state == AT_NAME) {
            const int rc = history_names_step (r->view, &dir->names, r->err);
            if (rc < 0)
                return rc;
            r->scanned += rc > 0;
            dir->state = rc > 0 ? AHEAD : FINISHED;
        }
        if (dir->state == AHEAD && (!*next || compare_names (&dir->names, *next) < 0))
            *next = &dir->names;
    }
    for (dir_cursor_t *dir = first; dir < end; dir++)
        if (dir->state == AHEAD && compare_names (&dir->names, *next) == 0)
            dir->state = AT_NAME;
    return 0;
}

/* Returns 1 if a directory of LEVEL, or one that was just entered, makes the visited
 * name known to the user. Returns 0 or a negative code otherwise. */
static int may_be_cursor (deleted_lister_t *r, const path_level_t *level)
{
    int rc = 0;

    for (size_t i = level->first; rc == 0 && i < r->n_dirs; i++)
        rc = removal_name_is_known (r, &r->dirs[i]);
    return rc;
}

/* Visits the next name, or leaves a finished level. Returns 1 if the page is full, 0 to
 * continue, or a negative code. */
static int step (deleted_lister_t *r)
{
    const path_level_t *level = current_level (r);
    const history_names_t *names;
    int rc = next_name (r, &names);
    if (rc < 0 || !names) {
        r->n_dirs = level->first;
        r->depth--;
        return rc;
    }
    const size_t n = names->len - 8, len = level->prefix + n;
    if (len >= PATH_MAX_LEN && (rc = may_be_cursor (r, level)) > 0)
        rc = list_note_overlong (r->lister, r->path, level->prefix);
    if (len >= PATH_MAX_LEN) /* with its first slash, the path is longer */
        return rc;
    memcpy (r->path + level->prefix, names->key + 8, n);
    const size_t listed = r->out->n_entries;
    rc = visit (r, len, true);
    if (rc < 0 || (r->out->n_entries < REPLY_ENTRIES && r->bytes < REPLY_BYTES &&
                   r->scanned < r->scan_max))
        return rc < 0 ? rc : 0;
    /* A page must end at the entry that fills it. */
    const int known = r->out->n_entries > listed ? 1 : may_be_cursor (r, level);
    if (known <= 0)
        return known < 0 ? known : list_check_hidden (r->scanned, r->err);
    r->out->has_cursor = 1;
    r->out->cursor.len = rc > 0 ? len + 1 : len;
    r->out->cursor.data = arena_dup (r->arena, r->path, r->out->cursor.len);
    return r->out->cursor.data ? 1 : refuse (r->err, DFS_ENOMEM);
}

/* Moves the walk to the path from P to END: behind b for "a/b", and into b for "a/b/"
 * or with ENTERS. Returns 1 if it has entered that directory, 0, or a negative code. */
static int seek (deleted_lister_t *r, const char *p, const char *end, bool enters)
{
    int rc = r->depth > 0;
    for (size_t n; rc > 0 && p < end; p += n + 1) {
        const char *slash = memchr (p, '/', (size_t)(end - p));
        const path_level_t *level = current_level (r);
        n = (size_t)((slash ? slash : end) - p);
        if (n == 0 || n > NAME_MAX_LEN || level->prefix + n > PATH_MAX_LEN ||
            r->depth == DEPTH)
            return enters ? 0 : fail (r->err, DFS_EINVAL, "invalid listing cursor");
        memcpy (r->path + level->prefix, p, n);
        for (size_t i = level->first; i < level->end; i++)
            history_names_init (&r->dirs[i].names, get_be64 (r->dirs[i].names.key), p,
                                n);
        rc = slash || enters ? visit (r, level->prefix + n, false) : 0;
    }
    return rc;
}

/* Makes DIR the first level, with the deleted directories that had the listed path. */
static int enter_top (deleted_lister_t *r, uint64_t dir)
{
    const char *path = (const char *)r->asked->path.data;
    const size_t len = r->asked->restorable ? r->asked->path.len : 0;
    int rc = len > 1 ? add_directory (r, ROOT_INODE, UINT64_MAX) : 0;

    if (descend (r, 0))
        rc = seek (r, path + 1, path + len, true);
    const size_t first = rc > 0 ? current_level (r)->first : r->n_dirs;
    r->depth = 0;
    if (rc > 0 && get_be64 (r->dirs[first].names.key) == dir)
        memmove (r->dirs, r->dirs + first, (r->n_dirs -= first) * sizeof *r->dirs);
    else if (rc >= 0) { /* for example, the path has a symlink */
        r->n_dirs = 0;
        rc = add_directory (r, dir, UINT64_MAX);
    }
    return rc < 0 ? rc : descend (r, 0);
}

int list_deleted (const lister_t *l, uint64_t dir)
{
    Dfs__Listing *out = l->out;
    deleted_lister_t *r = arena_zalloc (l->arena, sizeof *r);
    out->entries = arena_alloc (l->arena, (REPLY_ENTRIES + 1) * sizeof *out->entries);
    if (!r || !out->entries)
        return refuse (l->err, DFS_ENOMEM);
    r->lister = l;
    r->view = l->view;
    r->scratch = arena_new (SCRATCH);
    r->arena = l->arena;
    r->asked = l->asked;
    r->out = out;
    r->levels = memory_alloc ((DEPTH + 1) * sizeof *r->levels);
    r->scan_max = SCAN_MAX / (l->asked->restorable ? 2 * LIST_SEARCH_COST : 1);
    r->err = l->err;
    const char *cursor = (const char *)l->asked->cursor.data;
    int rc = enter_top (r, dir);
    if (rc > 0 && l->asked->has_cursor && cursor)
        rc = seek (r, cursor, cursor + l->asked->cursor.len, false);
    for (rc = MIN (rc, 0); rc == 0 && r->depth > 0;)
        rc = step (r);
    arena_destroy (&r->scratch);
    free (r->levels);
    free (r->dirs);
    return rc < 0 ? rc : 0;
}
