/* SPDX-License-Identifier: MPL-2.0 */
/* Evaluates the modes of an inode and its ancestors. The walk goes upward, because a
 * request can address an inode by its number. */
#include "broker/namespace/access/modes.h"

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/dir_settings.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/open_files.h"
#include "broker/namespace/records/xattrs.h"
#include "broker/namespace/versions/version_key.h"

static int read_row (view_t *view, arena_t *arena, uint64_t dir, Dfs__RecAcl **out,
                     dfs_error_t *err)
{
    uint8_t key[KEY_MAX];

    return table_read (view, T_ACL, key, key_id (key, dir), &dfs__rec_acl__descriptor,
                       arena, out, err);
}

/* If the totals cannot be read, the next read reports that. */
static bool any_enforced (view_t *view, arena_t *arena)
{
    Dfs__RecAcl *totals;
    const int rc = read_row (view, arena, 0, &totals, NULL);

    return rc < 0 || (rc > 0 && totals->enforcing > 0);
}

/* --- one inode --- */

/* Returns the user whose IDs apply to USER, or NULL for anonymous requests. */
static const Dfs__User *person_of (const catalog_t *catalog, uint32_t user)
{
    return principal_is_anonymous (catalog, user)
               ? NULL
               : catalog_user (catalog, principal_owner (catalog, user));
}

bool modes_exempt (const catalog_t *catalog, uint32_t user)
{
    const Dfs__User *person = person_of (catalog, user);

    return principal_may_chown (catalog, user) ||
           (person && (principal_is_admin (catalog, person->id) ||
                       (person->has_uid && person->uid == 0)));
}

bool modes_restrict (view_t *view, arena_t *arena, uint32_t user)
{
    return !modes_exempt (view->catalog, user) && any_enforced (view, arena);
}

typedef struct member {
    const catalog_t *catalog;
    const Dfs__User *person;
} member_t;

static int in_group (const void *arg, uint32_t gid)
{
    const member_t *self = arg;
    const Dfs__User *group = catalog_by_posix_id (self->catalog, true, gid);

    return self->person &&
           ((self->person->has_gid && self->person->gid == gid) ||
            (group && principal_includes (self->catalog, group->id, self->person->id)));
}

bool modes_in_group (const catalog_t *catalog, uint32_t user, uint32_t gid)
{
    return in_group (&(member_t){catalog, person_of (catalog, user)}, gid);
}

bool modes_grant (const view_t *view, uint32_t user, const Dfs__RecInode *rec,
                  unsigned needed)
{
    const Dfs__User *person = person_of (view->catalog, user);
    const inode_ids_t ids = inode_ids (view->catalog, rec);
    const posix_user_t posix = {person && person->has_uid ? person->uid : UINT32_MAX,
                                in_group, &(member_t){view->catalog, person}};

    if (needed == 0 ||
        (person && (ids.uid == UINT32_MAX ? inode_owner (rec) == person->id
                                          : ids.uid == posix.uid)))
        return true;
    /* The directories that protected a noncurrent version may no longer exist. */
    return !rec->hidden && !(needed & MODE_OWNER) &&
           posix_acl_allows (xattrs_acl (view, rec, XATTR_ACL_ACCESS), rec->mode,
                             ids.gid, &posix, needed);
}

/* --- the ancestors --- */

/* Reads the latest record of *ID, or of its successor, whose number it stores. */
static int read_latest (view_t *view, arena_t *arena, uint64_t *id, Dfs__RecInode **rec,
                        dfs_error_t *err)
{
    uint64_t end;
    const int rc = dir_settings_resolve (view, id, err);

    return rc < 0 ? rc : inode_latest (view, arena, *id, rec, &end, err);
}

/* Works like modes_enforced, and returns IF_TOO_DEEP if the root is out of reach. */
static int is_enforced (view_t *view, arena_t *arena, uint64_t dir, bool if_too_deep,
                        dfs_error_t *err)
{
    if (!any_enforced (view, arena))
        return 0;
    const size_t mark = arena_mark (arena);
    for (unsigned depth = 0; dir > ROOT_INODE && depth < DEPTH_MAX; depth++) {
        Dfs__RecInode *rec;
        Dfs__RecAcl *row;
        int rc = read_latest (view, arena, &dir, &rec, err);

        if (rc <= 0 || (rc = read_row (view, arena, dir, &row, err)) < 0 ||
            (rc > 0 && row->enforce_modes))
            return rc;
        dir = rec->parent;
        arena_rewind (arena, mark);
    }
    return dir > ROOT_INODE && if_too_deep;
}

int modes_enforced (view_t *view, arena_t *arena, uint64_t dir, dfs_error_t *err)
{
    return is_enforced (view, arena, dir, true, err);
}

int modes_overlap (view_t *view, arena_t *arena, uint64_t dir, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    MDB_val k, v;
    int rc = modes_enforced (view, arena, dir, err);

    const size_t mark = arena_mark (arena);
    for (uint64_t at = 0; rc == 0; arena_rewind (arena, mark)) {
        Dfs__RecAcl *row;

        if ((rc = table_seek (view, T_ACL, key, key_id (key, at + 1), &k, &v, err)) <=
            0)
            break;
        at = get_be64 (k.mv_data);
        if ((rc = read_row (view, arena, at, &row, err)) > 0)
            rc = row->enforce_modes ? permissions_is_below (view, arena, at, dir, err)
                                    : 0;
    }
    return rc;
}

/* Finds the directory that contains, or last contained, the inode ID. */
static int find_parent (view_t *view, arena_t *arena, uint64_t id,
                        const Dfs__RecInode *rec, uint64_t *dir, dfs_error_t *err)
{
    version_key_t key;
    place_t at = {.parent = rec->bucket};

    *dir = rec->parent;
    if (rec->orphan && rec->last_parent)
        return open_files_orphan_dir (view, arena, rec, dir, err);
    if (!rec->hidden)
        return 0;
    int rc = version_key_of_inode (view, arena, id, &key, err);
    if (rc > 0)
        rc = version_key_place (view, arena, &key, &at, err);
    *dir = at.parent;
    return rc < 0 ? rc : 0;
}

typedef struct access {
    uint32_t user;
    uint64_t dir, inode;
    unsigned needed;
} access_t;

/* Walks up to the first inode that denies the access. That denial counts if it lies in
 * an enforcing tree. OLD selects the records at view->at instead of the latest ones. */
static int check_upward (view_t *view, arena_t *arena, access_t at, bool old,
                         dfs_error_t *err)
{
    const size_t mark = arena_mark (arena);

    for (unsigned depth = 0; at.inode > ROOT_INODE && depth <= DEPTH_MAX; depth++) {
        Dfs__RecInode *rec;
        int rc = old ? inode_read (view, arena, at.inode, &rec, err) : 0;

        if (rc == 0 || rc == DFS_EPRUNED)
            rc = read_latest (view, arena, &at.inode, &rec, err);
        if (rc <= 0)
            return rc < 0 ? rc : 1;
        const bool directory = rec->type == DFS__FILE_TYPE__FILE_DIRECTORY;
        if (!at.dir &&
            (rc = find_parent (view, arena, at.inode, rec, &at.dir, err)) < 0)
            return rc;
        if (!modes_grant (view, at.user, rec, at.needed)) {
            rc = modes_enforced (view, arena, directory ? at.inode : at.dir, err);
            return rc < 0 ? rc : !rc;
        }
        at = (access_t){at.user, 0, at.dir, MODE_X};
        arena_rewind (arena, mark);
    }
    return at.inode <= ROOT_INODE;
}

int modes_allow (view_t *view, arena_t *arena, uint32_t user, uint64_t dir,
                 uint64_t inode, unsigned needed, dfs_error_t *err)
{
    const access_t access = {user, dir, inode, needed};

    if (!modes_restrict (view, arena, user))
        return 1;
    const int rc = check_upward (view, arena, access, false, err);
    return rc <= 0 || !view->at || view->at == INT64_MAX
               ? rc
               : check_upward (view, arena, access, true, err);
}

int modes_require (int allowed, dfs_error_t *err)
{
    return allowed > 0   ? 0
           : allowed < 0 ? allowed
                         : fail_reason (err, DFS_EPERM, REASON_MODE_DENIES);
}

int modes_check_move (op_t *op, const place_t *from, uint64_t to, dfs_error_t *err)
{
    uint64_t dir = from->parent;
    Dfs__RecInode *rec;
    Dfs__RecAcl *row;

    if (dir == to || !any_enforced (op->view, op->scratch))
        return 0;
    int rc = read_row (op->view, op->scratch, from->inode, &row, err);
    if (rc > 0 && row->enforce_modes)
        return 0;
    if (rc >= 0 && !dir &&
        (rc = inode_must (op->view, op->scratch, from->inode, &rec, err)) == 0)
        rc = find_parent (op->view, op->scratch, from->inode, rec, &dir, err);
    if (rc >= 0)
        rc = modes_enforced (op->view, op->scratch, dir, err);
    if (rc > 0 && (rc = is_enforced (op->view, op->scratch, to, false, err)) == 0)
        return fail_reason (err, DFS_EXDEV, REASON_LEAVES_MODES);
    return rc < 0 ? rc : 0;
}

int modes_redact (view_t *view, arena_t *arena, uint32_t user, Dfs__Attr *attr,
                  dfs_error_t *err)
{
    const int rc = attr->n_xattrs || attr->has_sha256_tree || attr->has_xattrs_hash
                       ? modes_allow (view, arena, user, 0, attr->inode, MODE_R, err)
                       : 1;
    size_t kept = 0;

    if (rc != 0)
        return rc < 0 ? rc : 0;
    attr->has_sha256_tree = false;
    attr->xattrs_hash = attr->ctime_ns; /* it still changes with the attributes */
    for (size_t i = 0; i < attr->n_xattrs; i++)
        if (posix_acl_is_name (attr->xattrs[i]->name.data, attr->xattrs[i]->name.len))
            attr->xattrs[kept++] = attr->xattrs[i];
    attr->n_xattrs = kept;
    return 0;
}
