/* SPDX-License-Identifier: MPL-2.0 */
/* Searches the tables `dentry` and `past_dentry` for each component of a path. A deep
 * search backtracks through the directories that had the same name earlier. */
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/heir_table.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/last_name.h"
#include "msgs/features.h"
#include "msgs/path.h"

enum { OLD_DIRS_MAX = 1000 }; /* former directories that one deep search may examine */

int last_name_in_dir (const view_t *view, arena_t *arena, uint64_t at, uint64_t dir,
                      const void *name, size_t len, last_name_t *out, dfs_error_t *err)
{
    view_t then = *view;
    uint8_t key[KEY_MAX];
    const void *value;
    size_t value_len;
    then.at = at;
    *out = (last_name_t){.dir = dir, .at = at};
    size_t n = key_dentry (key, dir, name, len);
    int rc = dentry_read (&then, arena, dir, name, len, &out->dentry, err);
    if (rc > 0 && at)
        rc = past_end (&then, T_PAST_DENTRY, key, n, at, &out->end, err) < 0 ? err->code
                                                                             : 1;
    if (rc != 0)
        return rc;
    rc = past_last (&then, T_PAST_DENTRY, key, n, at ? at : UINT64_MAX, &value,
                    &value_len, &out->end, err);
    if (rc <= 0)
        return rc;
    out->dentry = dfs__rec_dentry__unpack (arena_allocator (arena), value_len, value);
    out->at = out->end - 1;
    return out->dentry ? 1
                       : broken (&then, err, DFS_EDAMAGED,
                                 "a directory entry in the history is damaged", dir);
}

typedef struct search {
    const view_t *view;
    arena_t *arena;
    const char *end;            /* the end of the path */
    unsigned budget;            /* former directories that may still be examined */
    last_name_filter_f *filter; /* may be NULL */
    uint32_t user;
    dfs_error_t *err;
    uint64_t inode; /* that the path must name; 0: any */
} path_search_t;

/* Resolves the rest of the path, which starts at P, below DIR as of log index AT.
 * Returns 1, 0 or a negative code. */
static int find_below (path_search_t *s, uint64_t at, uint64_t dir, const char *p,
                       last_name_t *out)
{
    const char *slash = memchr (p, '/', (size_t)(s->end - p));
    size_t len = slash ? (size_t)(slash - p) : (size_t)(s->end - p);
    if (len > NAME_MAX_LEN)
        return refuse (s->err, DFS_ENAMETOOLONG);
    for (;;) {
        last_name_t own;
        int rc = last_name_in_dir (s->view, s->arena, at, dir, p, len, &own, s->err);
        if (rc <= 0)
            return rc;
        own.name = p;
        own.name_len = len;
        own.ended = own.dentry;
        if (!slash && (!s->inode || own.dentry->inode == s->inode)) {
            *out = own;
            return s->filter ? s->filter (s->view, s->arena, s->user, dir, s->err) : 1;
        }
        rc = slash ? find_below (s, own.at, own.dentry->inode, slash + 1, out) : 0;
        if (rc > 0 && own.end && (out->end == 0 || out->end >= own.end)) {
            out->end = own.end;
            out->ended = own.dentry;
        }
        if (rc != 0 || s->budget == 0 || own.dentry->since <= 1)
            return rc;
        s->budget--;
        at = own.dentry->since - 1;
    }
}

static int search (path_search_t *s, const where_t *where, uint64_t at,
                   last_name_t *out)
{
    char *path = arena_alloc (s->arena, PATH_MAX_LEN + 1);
    if (!path)
        return refuse (s->err, DFS_ENOMEM);
    int n = where->base ? path_below (where->path, where->len, path, s->err)
                        : path_normalise (where->path, where->len, path, s->err);
    if (n < 0)
        return n;
    if (n <= 1)
        return fail_reason (s->err, DFS_EINVAL, REASON_ROOT_HISTORY);
    view_t view = *s->view;
    Dfs__RecInode *base;
    uint64_t end;
    int rc = where->base
                 ? inode_latest (&view, s->arena, where->base, &base, &end, s->err)
                 : 0;
    if (rc < 0 || (rc > 0 && base->hidden)) /* a version tree has no paths */
        return rc < 0 ? rc : refuse (s->err, DFS_ENOENT);
    s->end = path + n;
    rc = find_below (s, at, where->base ? where->base : ROOT_INODE, path + 1, out);
    return rc == 0 ? refuse (s->err, DFS_ENOENT) : rc < 0 ? rc : 0;
}

int last_name_of_path (const view_t *view, arena_t *arena, const where_t *where,
                       uint64_t at, bool deep, last_name_t *out, dfs_error_t *err)
{
    path_search_t s = {view, arena, .budget = deep ? OLD_DIRS_MAX : 0, .err = err};

    return search (&s, where, at, out);
}

int last_name_of_inode (const view_t *view, arena_t *arena, const where_t *where,
                        uint64_t inode, last_name_t *out, dfs_error_t *err)
{
    path_search_t s = {view, arena, .budget = OLD_DIRS_MAX, .err = err, .inode = inode};
    const int rc =
        view->level < FEATURE_COPIED_KEYS ? DFS_ENOENT : search (&s, where, 0, out);

    return rc == DFS_ENOENT ? last_name_of_path (view, arena, where, 0, true, out, err)
                            : rc;
}

int last_name_filtered (const view_t *view, arena_t *arena, const where_t *where,
                        uint64_t at, last_name_filter_f *filter, uint32_t user,
                        last_name_t *out, dfs_error_t *err)
{
    path_search_t s = {view, arena, NULL, OLD_DIRS_MAX, filter, user, err, 0};

    return search (&s, where, at, out);
}

/* Some editors rename a file, write a new one, and delete the old one. If another file
 * has the name that AT had before, this function records that name. It returns 1 if AT
 * is then only a backup name. Some editors invent one for each save. */
static int note_name_before (op_t *op, const place_t *at, dfs_error_t *err)
{
    view_t then = *op->view;
    Dfs__RecDentry *own, *next;

    then.at = op->index - 1;
    int rc =
        dentry_read (&then, op->scratch, at->parent, at->name, at->name_len, &own, err);
    op->view->broken |= then.broken;
    if (rc <= 0 || own->inode != at->inode || !own->has_from_name ||
        (rc = dentry_read (op->view, op->scratch, own->from_dir, own->from_name.data,
                           own->from_name.len, &next, err)) <= 0)
        return rc < 0 ? rc : 0;
    heir_row_t name = heir_table_name (at->inode, own->from_dir, own->from_name.data,
                                       own->from_name.len, op->index, HEIR_OWN);
    heir_row_t waiter = name;
    waiter.owner = own->from_dir;
    waiter.kind = HEIR_WAITER;
    if ((rc = heir_table_previous (op->view, &waiter, err)) < 0)
        return rc;
    name.flags |= rc == 0 || waiter.after < own->since ? HEIR_RELAYS : 0;
    rc = heir_table_protect (op, name, err);
    return rc < 0 ? rc : !own->replaced && own->from_dir == at->parent;
}

int last_name_note_deletion (op_t *op, const place_t *at, const Dfs__RecInode *rec,
                             dfs_error_t *err)
{
    if (namespace_level (op->ns) < FEATURE_KEPT_HEIRS)
        return 0;
    /* The empty name keeps the record of the parent, whose permissions it inherits. */
    if (rec->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        return heir_table_protect (op,
                                   heir_table_name (at->inode, rec->parent, "", 0,
                                                    op->index,
                                                    HEIR_OWN | HEIR_DIRECTORY),
                                   err);
    /* No editor saves by a restore, or by removing a tree. */
    const bool saves = op->view->changing &&
                       op->index != op->ns->counters[C_RESTORE_INDEX] && !op->detached;
    const int rc = saves ? note_name_before (op, at, err) : 0;
    const heir_row_t last =
        heir_table_name (at->inode, at->parent, at->name, at->name_len, op->index,
                         HEIR_OWN | HEIR_RELAYS | (rc ? HEIR_BACKUP : 0));

    return rc < 0 ? rc : heir_table_protect (op, last, err);
}
