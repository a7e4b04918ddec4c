/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the table `held`. A row exists for as long as the
 * session has a lock on the inode, or owns the inode as an orphan or as a draft. */
#include "broker/namespace/records/open_files.h"

#include <string.h>

#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/file_locks.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/inode.h"
#include "msgs/auth/key_grant.h"
#include "msgs/features.h"
#include "msgs/path.h"

enum {
    RELEASE_MAX = 1024,         /* inodes in one entry */
    RELEASE_BUDGET = 256 << 20, /* bytes for one inode */
    DROP_RECORDS = 8, /* records written to release one inode, apart from its pages */
};

static int exists (op_t *op, enum table table, uint64_t a, uint64_t b, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const void *value;
    size_t len;
    return table_fetch (op->view, table, key, key_pair (key, a, b), &value, &len, err);
}

int open_files_hold (op_t *op, uint64_t session, uint64_t id, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    int rc = exists (op, T_HELD, session, id, err);
    if (rc != 0)
        return rc < 0 ? rc : 0;
    return table_store (op, T_HELD, key, key_pair (key, session, id), "", 0, PUT_NEW,
                        err);
}

int open_files_end_draft (op_t *op, uint64_t session, uint64_t id, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    int rc = exists (op, T_LOCK, id, session, err);
    if (rc != 0)
        return rc < 0 ? rc : 0;
    return table_del (op, T_HELD, key, key_pair (key, session, id), err);
}

/* --- orphans --- */

/* Records the directory of REC, and its scope: the nearest directory from there upward
 * that has permissions of its own, or to which the key of OP is restricted. */
static int remember_parent (op_t *op, Dfs__RecInode *rec, dfs_error_t *err)
{
    const Dfs__User *key = principal_program_key (&op->ns->catalog, op->user);
    uint64_t dir = rec->parent;

    if (namespace_level (op->ns) < FEATURE_ORPHAN_PARENT)
        return 0;
    for (unsigned depth = 0;
         dir > ROOT_INODE && !(key && key_grant_names (key, dir)) && depth < DEPTH_MAX;
         depth++) {
        Dfs__RecAcl acl;
        int rc = acl_read (op, dir, &acl, err);
        if (rc > 0)
            break;
        if (rc < 0 ||
            (rc = inode_to_parent (op->view, op->scratch, INODE_READ, &dir, err)) < 0)
            return rc;
    }
    set_field (rec, last_parent, rec->parent);
    set_field (rec, last_scope, dir);
    return 0;
}

int open_files_orphan_dir (view_t *view, arena_t *arena, const Dfs__RecInode *orphan,
                           uint64_t *out, dfs_error_t *err)
{
    uint64_t dir = orphan->last_parent;

    for (unsigned depth = 0; dir > ROOT_INODE && depth < DEPTH_MAX; depth++) {
        int rc = inode_to_parent (view, arena, INODE_LATEST, &dir, err);
        if (rc < 0)
            return rc;
    }
    *out = dir ? orphan->last_parent : orphan->last_scope;
    return 0;
}

int open_files_orphan (op_t *op, uint64_t id, Dfs__RecInode *rec, dfs_error_t *err)
{
    int rc = remember_parent (op, rec, err);
    if (rc == 0)
        rc = hardlinks_remove (op, id, rec, 0, err);
    if (rc < 0)
        return rc;
    rec->nlink = 0;
    inode_clear_version (rec);
    rec->has_bucket = rec->has_name = false;
    inode_stamp (op, rec, false);
    set_field (rec, orphan, true);
    set_field (rec, orphan_owner, op->session);
    set_field (op->result, kept, id);
    rc = open_files_hold (op, op->session, id, err);
    return rc < 0 ? rc : inode_amend (op, id, rec, err);
}

int open_files_adopt (op_t *op, uint64_t id, Dfs__RecInode *rec, dfs_error_t *err)
{
    uint64_t session = rec->orphan_owner;
    if (!rec->orphan)
        return 0;
    rec->has_orphan = rec->has_orphan_owner = 0;
    rec->has_last_parent = rec->has_last_scope = rec->has_last_name = false;
    rec->orphan = false;
    rec->orphan_owner = 0;
    return open_files_end_draft (op, session, id, err);
}

/* Releases the locks of SESSION on inode ID. If the inode is an orphan of SESSION, also
 * deletes the inode, and if it is a draft, calls FINISH. Without FINISH, the function
 * releases only the locks. */
static int release_inode (op_t *op, uint64_t session, uint64_t id,
                          draft_finish_f *finish, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    Dfs__RecInode *rec;
    int rc = exists (op, T_HELD, session, id, err);
    if (rc <= 0 || (rc = file_locks_remove (op, session, id, err)) < 0 ||
        (rc = inode_read (op->view, op->scratch, id, &rec, err)) < 0)
        return rc;
    if (rc > 0 && (rec->orphan ? rec->orphan_owner : rec->draft) == session) {
        rc = !finish       ? 1
             : rec->orphan ? inode_remove (op, id, err)
                           : finish (op, id, rec, err);
        if (rc != 0)
            return rc < 0 ? rc : 0;
    }
    return table_del (op, T_HELD, key, key_pair (key, session, id), err);
}

int open_files_unlock (op_t *op, uint64_t session, uint64_t id, dfs_error_t *err)
{
    return release_inode (op, session, id, NULL, err);
}

static int release_draft (op_t *op, uint64_t id, draft_finish_f *finish,
                          dfs_error_t *err)
{
    Dfs__RecInode *rec;
    int rc = inode_read (op->view, op->scratch, id, &rec, err);
    if (rc <= 0 || !rec->draft || rec->draft != op->session)
        return rc < 0 ? rc : 0;
    rc = finish (op, id, rec, err);
    return rc < 0 ? rc : open_files_end_draft (op, op->session, id, err);
}

/* Releases the inode ID, or with DRAFT only ends its draft. One entry releases more
 * inodes than the scratch arena may hold, so each gets an arena of its own. */
static int release_one (op_t *op, uint64_t session, uint64_t id, bool draft,
                        draft_finish_f *finish, dfs_error_t *err)
{
    arena_t *const scratch = op->scratch;

    op->scratch = arena_new (RELEASE_BUDGET);
    const int rc = draft ? release_draft (op, id, finish, err)
                         : release_inode (op, session, id, finish, err);
    arena_destroy (&op->scratch);
    op->scratch = scratch;
    return rc;
}

int open_files_release (op_t *op, const Dfs__OpRelease *release, draft_finish_f *finish,
                        dfs_error_t *err)
{
    int rc = 0;
    if (release->n_inodes > RELEASE_MAX)
        return fail_reason (err, DFS_ETOOBIG, REASON_INODE_LIMIT);
    for (size_t i = 0; rc == 0 && i < release->n_inodes; i++)
        rc = release_one (op, op->session, release->inodes[i], release->drafts, finish,
                          err);
    return rc;
}

int open_files_drop_session (op_t *op, uint64_t session, draft_finish_f *finish,
                             dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t len = key_pair (key, session, 0);
    for (;;) {
        MDB_val k, v;
        int rc = table_seek (op->view, T_HELD, key, len, &k, &v, err);
        if (rc <= 0 || k.mv_size != len || memcmp (k.mv_data, key, 8) != 0)
            return rc < 0 ? rc : 0;
        uint64_t id = get_be64 ((const uint8_t *)k.mv_data + 8);
        if (op->records + DROP_RECORDS > op->limit)
            return 1;
        if ((rc = release_one (op, session, id, false, finish, err)) < 0)
            return rc;
        key_pair (key, session, id + 1);
    }
}

int open_files_drop_drafts (op_t *op, uint64_t bucket, dfs_error_t *err)
{
    arena_t *const scratch = op->scratch;
    uint64_t session = 0, id = 0;
    uint8_t key[KEY_MAX];
    MDB_val k, v;
    int rc = 0;

    op->scratch = arena_new (RELEASE_BUDGET);
    while (rc >= 0 &&
           (rc = table_seek (op->view, T_HELD, key, key_pair (key, session, id + 1), &k,
                             &v, err)) > 0) {
        Dfs__RecInode *rec;

        session = get_be64 (k.mv_data);
        id = get_be64 ((const uint8_t *)k.mv_data + 8);
        arena_reset (op->scratch);
        rc = inode_read (op->view, op->scratch, id, &rec, err);
        if (rc <= 0 || rec->draft != session || rec->bucket != bucket)
            continue;
        inode_clear_version (rec);
        if ((rc = inode_amend (op, id, rec, err)) == 0)
            rc = open_files_end_draft (op, session, id, err);
    }
    arena_destroy (&op->scratch);
    op->scratch = scratch;
    return rc;
}
