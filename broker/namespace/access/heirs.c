/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the one rule by which shares and modes protect the history of a file: an
 * old version is readable only while the file's heirs are. The first heir is the file
 * itself, at its latest place. If it was deleted, the files that have since taken its
 * name are heirs too, because editors save by replacing a file. All of them count,
 * because any writer of the directory can add another one.
 *
 * From FEATURE_KEPT_HEIRS on, the table `heir` stands in for deleted history records.
 * If an heir is unknown all the same, only the owner and administrators may read. */
#include <string.h>

#include "broker/namespace/access/decision.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/heir_table.h"
#include "broker/namespace/history/history_view.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/history/planted.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/last_name.h"
#include "broker/namespace/records/open_files.h"
#include "broker/namespace/versions/version_key.h"
#include "msgs/path.h"

enum { HEIRS_MAX = 256 }; /* after these, only the last file of each name counts */
enum { ROWS_MAX = 1024 }; /* of HEIR_INODE, and copied trees, in one search */

/* A name whose later files are being visited. */
typedef struct heir_name {
    uint64_t dir;
    size_t len;
    char text[NAME_MAX_LEN];
    bool tree;      /* it is the destination of a directory that moved by a copy */
    bool tracked;   /* the table `heir` has its deleted records */
    uint64_t after; /* the log index at which its visit began */
    const struct heir_name *outer;
} heir_name_t;

typedef struct heir_search {
    view_t *view;
    arena_t *arena;
    size_t mark; /* each step rewinds the arena to this position */
    access_heir_f *visit;
    void *arg;
    dfs_error_t *err;
    const heir_name_t *names;
    uint64_t seen[HEIRS_MAX];
    size_t n_seen, n_rows;
    uint64_t parent; /* its deleted ancestors have been visited */
    bool kept;       /* FEATURE_KEPT_HEIRS is in force */
    bool lost;       /* an heir is unknown */
} heir_search_t;

static int visit_file (heir_search_t *s, const place_t *file);
static int visit_ancestors (heir_search_t *s, uint64_t dir);

/* --- missing records --- */

/* Notes that an heir is unknown, and continues the search. */
static int lose (heir_search_t *s)
{
    s->lost = s->kept;
    return 1;
}

/* Checks that no record of POLICY, or of any policy if that is 0, has expired that may
 * have followed the one that ended at END. */
static void check_last_record (heir_search_t *s, uint32_t policy, uint64_t end)
{
    const catalog_t *catalog = s->view->catalog;

    for (size_t i = 0; s->kept && i < (policy ? 1 : catalog->n_policies); i++)
        s->lost |= history_complete_from (
                       s->view, policy ? policy : catalog->policies[i]->id) > end;
}

/* Checks that all files are known that have had NAME. Returns 1 or a negative code. */
static int check_name (heir_search_t *s, const heir_name_t *name)
{
    heir_row_t gap = {
        .owner = name->dir, .kind = HEIR_GAP, .id = GAP_OF (name->text, name->len)};
    Dfs__RecInode *dir;
    uint64_t end;
    int rc = heir_table_get (s->view, &gap, s->err);

    gap.id = GAP_ERASED;
    if (rc == 0 && !name->tracked &&
        (rc = heir_table_get (s->view, &gap, s->err)) == 0 &&
        (rc = inode_latest (s->view, s->arena, name->dir, &dir, &end, s->err)) >= 0)
        rc = rc == 0 || dir->pruned > name->after || dir->policy_since > name->after ||
             history_complete_from (
                 s->view, past_policy (s->view->catalog, dir->policy)) > name->after;
    return rc < 0 ? rc : rc ? lose (s) : 1;
}

/* --- the search --- */

/* Visits the permissions REC of an heir that has no inode. */
static int visit_guard (heir_search_t *s, const Dfs__RecInode *rec)
{
    const place_t at = {.parent = rec->parent, .type = rec->type};
    const int rc = s->visit (s->arg, &at, rec);

    return rc <= 0 ? rc : visit_ancestors (s, at.parent);
}

/* The copy DIR of a moved tree protects the old versions of all files in its source. */
static int visit_tree (heir_search_t *s, uint64_t dir)
{
    const Dfs__RecInode open = {
        .type = DFS__FILE_TYPE__FILE_REGULAR, .mode = 0777, .parent = dir};

    return ++s->n_rows > ROWS_MAX ? lose (s) : visit_guard (s, &open);
}

static heir_name_t copy_name (uint64_t dir, const void *text, size_t len)
{
    heir_name_t name = {.dir = dir, .len = len <= NAME_MAX_LEN ? len : 0};

    if (name.len)
        memcpy (name.text, text, name.len);
    return name;
}

/* Visits the files that have had NAME after the log index AFTER. */
static int visit_name (heir_search_t *s, heir_name_t name, uint64_t after)
{
    uint8_t key[KEY_MAX];
    const size_t len = key_dentry (key, name.dir, name.text, name.len);
    int rc = 1;

    for (const heir_name_t *at = s->names; at; at = at->outer)
        if (at->dir == name.dir && at->len == name.len &&
            (!s->kept || (at->tree == name.tree && at->after <= after)) &&
            memcmp (at->text, name.text, name.len) == 0)
            return 1;
    name.after = after;
    if (s->kept && name.len && (rc = check_name (s, &name)) < 0)
        return rc;
    name.outer = s->names;
    s->names = &name;
    for (int more = name.len > 0; more > 0 && rc > 0;) {
        last_name_t next;

        arena_rewind (s->arena, s->mark);
        more = s->n_seen < HEIRS_MAX
                   ? past_end (s->view, T_PAST_DENTRY, key, len, after, &after, s->err)
                   : 0;
        rc = more < 0 ? more
                      : last_name_in_dir (s->view, s->arena, more ? after - 1 : 0,
                                          name.dir, name.text, name.len, &next, s->err);
        if (rc <= 0 || (!more && next.end && next.end <= after))
            rc = rc < 0 ? rc : 1;
        else if (s->kept &&
                 (next.dentry->type == DFS__FILE_TYPE__FILE_DIRECTORY) != name.tree)
            continue;
        else if (name.tree)
            rc = visit_tree (s, next.dentry->inode);
        else
            rc = visit_file (s, &(place_t){.inode = next.dentry->inode});
    }
    s->names = name.outer;
    const uint64_t dir = name.dir;
    if (rc > 0 && dir_settings_resolve (s->view, &name.dir, s->err) < 0)
        return DFS_EDAMAGED;
    return rc > 0 && name.dir != dir
               ? visit_name (s, name, s->kept ? name.after : after)
               : rc;
}

/* Visits the rows of `heir` that protect the inode ID, apart from the names that it had
 * at a deletion before the log index DELETED. Sets *TRACKED if its deletion is there.
 */
static int visit_rows (heir_search_t *s, uint64_t id, bool tree, uint64_t deleted,
                       bool *tracked)
{
    const bool full = s->n_seen == HEIRS_MAX && !tree;
    heir_row_t row = {.owner = id};
    Dfs__RecInode *guard;
    int rc = 1, more;

    while (rc > 0 && (more = heir_table_next (s->view, &row, HEIR_LOST, s->err)) != 0) {
        if (more < 0)
            return more;
        arena_rewind (s->arena, s->mark);
        if (row.kind == HEIR_NAME) {
            heir_name_t name = copy_name (row.id, row.name, row.len);

            name.tree = tree;
            name.tracked = true;
            *tracked |= !tree || !row.len;
            if (!full && (!(row.flags & HEIR_OWN) || row.after >= deleted) &&
                (!(row.flags & HEIR_BACKUP) || id == s->seen[0]))
                rc = visit_name (s, name, row.after);
        } else if (row.kind == HEIR_GUARD) {
            if ((rc = heir_table_unpack (s->view, s->arena, &row, &guard, s->err)) > 0)
                rc = visit_guard (s, guard);
        } else if (row.kind == HEIR_LOST || ++s->n_rows > ROWS_MAX)
            rc = lose (s);
        else
            rc = tree ? visit_tree (s, row.id)
                      : visit_file (s, &(place_t){.inode = row.id});
    }
    return rc;
}

/* A deleted directory passes its last permissions on to its files. */
static int visit_ancestors (heir_search_t *s, uint64_t dir)
{
    if (!s->kept || dir == s->parent)
        return 1;
    s->parent = dir;
    for (unsigned depth = 0; dir > ROOT_INODE; depth++) {
        bool tracked = false;
        Dfs__RecInode *found;
        uint64_t end;

        arena_rewind (s->arena, s->mark);
        int rc = dir_settings_resolve (s->view, &dir, s->err);
        if (rc < 0 ||
            (rc = inode_latest (s->view, s->arena, dir, &found, &end, s->err)) < 0)
            return rc;
        if (rc == 0 || depth == DEPTH_MAX)
            return lose (s);
        if (!end)
            break;
        const uint64_t parent = found->parent;
        if ((rc = visit_rows (s, dir, true, UINT64_MAX, &tracked)) <= 0)
            return rc;
        if (!tracked)
            check_last_record (s, 0, end);
        dir = parent;
    }
    return 1;
}

/* Some editors rename a file to the name LAST, write a new file, and delete the old one
 * at the log index END. The heirs then have the name before LAST. */
static int visit_name_before (heir_search_t *s, const heir_name_t *last, uint64_t end)
{
    view_t then = *s->view;
    Dfs__RecDentry *own, *next;

    then.at = end - 1;
    int rc =
        dentry_read (&then, s->arena, last->dir, last->text, last->len, &own, s->err);
    if (rc <= 0 || !own->has_from_name)
        return rc < 0 ? rc : rc == 0 ? lose (s) : 1;
    heir_name_t name =
        copy_name (own->from_dir, own->from_name.data, own->from_name.len);
    then.at = end;
    rc = dentry_read (&then, s->arena, name.dir, name.text, name.len, &next, s->err);
    name.after = end;
    if (rc == 0) /* the name was free, unless its record is missing */
        return s->kept ? check_name (s, &name) : 1;
    return rc < 0 ? rc : visit_name (s, name, end);
}

/* One name of a hard-linked file is enough. */
static int visit_places (heir_search_t *s, place_t at, const Dfs__RecInode *rec)
{
    const size_t mark = arena_mark (s->arena);
    int rc = s->visit (s->arg, &at, rec);

    at.parent = 0;
    for (int i = 0; rc == 0 && rec->nlink > 1 && i < MODE_LINKS_MAX; i++) {
        arena_rewind (s->arena, mark);
        if ((rc = hardlinks_next (s->view, at.inode, &at.parent, s->err)) <= 0)
            break;
        rc = s->visit (s->arg, &at, rec);
    }
    return rc;
}

/* A noncurrent version never moves, but its key can get a deeper directory. Its only
 * heir is the version itself, now or at its deletion, which has the log index END. Only
 * old names lead to the places of a deleted version, so none may be missing. */
static int visit_version (heir_search_t *s, uint64_t inode, const Dfs__RecInode *rec,
                          uint64_t end)
{
    view_t last = *s->view;
    version_key_t key;
    place_t at;
    int rc = version_key_of_inode (s->view, s->arena, inode, &key, s->err);

    for (int i = s->kept && end ? 0 : 1; rc > 0 && i < 2; i++) {
        last.at = i == 0 ? s->view->at : end ? end - 1 : 0;
        if ((rc = version_key_place (&last, s->arena, &key, &at, s->err)) >= 0)
            rc = s->kept && end && !at.inode /* a file ends the path */
                     ? check_name (s, &(heir_name_t){at.parent, .after = last.at})
                     : 1;
    }
    s->view->broken |= last.broken;
    if (rc <= 0 || s->lost)
        return rc < 0 ? rc : 0;
    at = (place_t){.parent = at.parent, .inode = inode, .type = rec->type};
    return s->visit (s->arg, &at, rec);
}

static int visit_file (heir_search_t *s, const place_t *file)
{
    const bool full = s->n_seen == HEIRS_MAX;
    bool seen = false;
    Dfs__RecInode *rec;
    uint64_t end;

    for (size_t i = 0; i < s->n_seen; i++)
        seen |= s->seen[i] == file->inode;
    if (!full)
        s->seen[s->n_seen++] = file->inode;
    if (seen)
        return 1;
    int rc = inode_latest (s->view, s->arena, file->inode, &rec, &end, s->err);
    if (rc <= 0 || rec->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        return rc < 0 ? rc : rc == 0 ? lose (s) : 1;
    if (rec->hidden)
        return visit_version (s, file->inode, rec, end);
    place_t at = {.parent = rec->parent, .inode = file->inode, .type = rec->type};
    if (rec->orphan &&
        (rc = open_files_orphan_dir (s->view, s->arena, rec, &at.parent, s->err)) < 0)
        return rc;
    /* The records of early format levels have no parent. */
    if (at.parent && (rc = visit_places (s, at, rec)) <= 0)
        return rc;
    const heir_name_t last =
        copy_name (at.parent, rec->last_name.data, rec->last_name.len);
    const bool orphan = rec->orphan, deleted = end || orphan;
    const uint64_t after = orphan ? rec->since : end;
    const uint32_t policy = last.len ? past_policy (s->view->catalog, rec->policy) : 0;
    bool tracked = false;

    rc = deleted ? visit_ancestors (s, orphan ? rec->last_parent : at.parent) : 1;
    /* A file that a restore has brought back still leads to the heirs of older ones. */
    if (rc > 0 && s->kept && (deleted || file->inode != s->seen[0]))
        rc = visit_rows (s, file->inode, false,
                         orphan ? 0
                         : end  ? end
                                : UINT64_MAX,
                         &tracked);
    if (rc <= 0 || !deleted || tracked)
        return rc;
    if (end)
        check_last_record (s, policy, end);
    if (full)
        return 1;
    if (!last.len) /* it was deleted below FEATURE_HISTORY_HEIRS */
        rc = visit_name (s, copy_name (file->parent, file->name, file->name_len),
                         s->view->at);
    if (rc > 0)
        rc = visit_name (s, last, after);
    return rc > 0 && end && last.len ? visit_name_before (s, &last, end) : rc;
}

int heirs_search (view_t *view, arena_t *arena, const place_t *file,
                  access_heir_f *visit, void *arg, dfs_error_t *err)
{
    heir_search_t s = {view, arena, arena_mark (arena), visit, arg, .err = err};
    uint64_t dir = file->parent ? file->parent : file->inode;

    s.kept = view->level >= FEATURE_KEPT_HEIRS;
    int rc = visit_file (&s, file);
    if (rc > 0 && s.kept && !place_is_directory (file)) { /* the old place */
        rc = file->parent ? 0 : inode_to_parent (view, arena, INODE_READ, &dir, err);
        rc = rc < 0 ? rc : visit_ancestors (&s, dir);
    }
    arena_rewind (arena, s.mark);
    return rc > 0 && s.lost && !PLANTED_HISTORY (ACCESS_BUG_TRUSTS_GAPS) ? HEIRS_UNKNOWN
                                                                         : rc;
}

int access_heirs (view_t *view, arena_t *arena, const place_t *file,
                  access_heir_f *visit, void *arg, dfs_error_t *err)
{
    const int rc = heirs_search (view, arena, file, visit, arg, err);

    return rc == HEIRS_UNKNOWN ? 0 : rc;
}
