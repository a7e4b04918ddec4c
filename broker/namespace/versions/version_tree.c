/* SPDX-License-Identifier: MPL-2.0 */
/* Hidden directories have the default policy, so that they keep no other policy in use.
 * Their records never change, and do not count their subdirectories. */
#include "broker/namespace/versions/version_tree.h"

#include "broker/namespace/content/page.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/inode.h"
#include "msgs/path.h"
#include "msgs/transport/envelope.h"

enum { DEFAULT_POLICY = 1 };

/* Adds a hidden directory. AT has no name for the root. */
static int add_directory (op_t *op, const tracked_t *bucket, const place_t *at,
                          uint64_t *id, dfs_error_t *err)
{
    Dfs__RecInode rec;

    inode_init (op, &rec, DFS__FILE_TYPE__FILE_DIRECTORY, 0700, DEFAULT_POLICY, id);
    bucket_label (bucket, at, &rec);
    rec.has_name = at->name_len > 0;
    rec.has_subdirs = false;
    set_field (&rec, parent, at->parent);
    set_field (&rec, hidden, true);
    const int rc = inode_add (op, *id, &rec, err);
    return rc < 0 || !rec.has_name ? rc
                                   : dentry_add (op, at->parent, at->name, at->name_len,
                                                 *id, rec.type, err);
}

int version_tree_create (op_t *op, tracked_t *bucket, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    uint64_t root;
    int rc = add_directory (op, bucket, &(place_t){.parent = bucket->dir}, &root, err);

    if (rc == 0)
        rc = inode_must (op->view, op->scratch, bucket->dir, &rec, err);
    if (rc < 0)
        return rc;
    set_field (bucket->rec, version_tree, root);
    set_field (rec, version_tree, root);
    return inode_amend (op, bucket->dir, rec, err);
}

static int make_directories (op_t *op, const version_key_t *key, uint64_t *dir,
                             dfs_error_t *err)
{
    size_t position = 0;
    place_t at = {0};
    int rc = 0;

    *dir = key->bucket.rec->version_tree;
    while (rc >= 0 &&
           (at.name_len = path_next (key->path, key->len, &position, &at.name)) > 0) {
        Dfs__RecDentry *dentry;
        at.parent = *dir;
        rc = dentry_read (op->view, op->scratch, *dir, at.name, at.name_len, &dentry,
                          err);
        if (rc > 0)
            *dir = dentry->inode;
        else if (rc == 0)
            rc = add_directory (op, &key->bucket, &at, dir, err);
    }
    return rc < 0 ? rc : 0;
}

int version_tree_copy (op_t *op, const Dfs__RecInode *rec, Dfs__RecInode *out,
                       uint64_t *id, dfs_error_t *err)
{
    *id = op->ns->counters[C_NEXT_INODE]++;
    *out = *rec;
    out->nlink = 1;
    out->since = op->index;
    out->has_linked = out->has_origin = out->has_origin_at = out->has_restored = false;
    out->has_policy_since = out->has_name = false;
    message_tell (out, hidden, false);
    message_tell (out, noncurrent_ns, 0);
    out->alias = version_alias (rec);
    out->has_alias = out->alias.len > 0;
    set_field (out, number, version_number (rec));
    inode_part_owner (op, out);
    return rec->root ? page_share (op, rec->root, 1, err) : 0;
}

int version_tree_add (op_t *op, const version_key_t *key, uint64_t *dir, uint64_t id,
                      Dfs__RecInode *rec, dfs_error_t *err)
{
    uint8_t row[KEY_MAX], number[sizeof rec->number];
    char name[VERSION_NAME_LEN + 1];
    int rc = *dir ? 0 : make_directories (op, key, dir, err);

    if (rc < 0)
        return rc;
    set_field (rec, parent, *dir);
    set_field (rec, bucket, key->bucket.dir);
    set_field (rec, hidden, true);
    rec->has_name = false;
    version_name (rec->number, name);
    inode_touch (op, *dir);
    rc = inode_add (op, id, rec, err);
    if (rc == 0)
        rc = dentry_add (op, *dir, name, VERSION_NAME_LEN, id, rec->type, err);
    if (rc < 0 || !rec->has_alias)
        return rc;
    put64 (number, rec->number);
    return table_store (op, T_ALIAS, row,
                        key_dentry (row, *dir, rec->alias.data, rec->alias.len), number,
                        sizeof number, PUT_NEW, err);
}

int version_tree_remove (op_t *op, const version_t *version, dfs_error_t *err)
{
    const Dfs__RecInode *rec = version->rec;
    char name[VERSION_NAME_LEN + 1];
    uint8_t row[KEY_MAX];

    version_name (rec->number, name);
    int rc = dentry_remove (op, rec->parent, name, VERSION_NAME_LEN, err);
    if (rc == 0 && rec->has_alias)
        rc = table_del (op, T_ALIAS, row,
                        key_dentry (row, rec->parent, rec->alias.data, rec->alias.len),
                        err);
    return rc < 0 ? rc : inode_remove (op, version->inode, err);
}

int version_tree_prune (op_t *op, uint64_t dir, dfs_error_t *err)
{
    int rc;

    while ((rc = dentry_none (op->view, dir, err)) > 0) {
        Dfs__RecInode *rec;
        if ((rc = inode_must (op->view, op->scratch, dir, &rec, err)) < 0 ||
            !rec->has_name ||
            (rc = dentry_remove (op, rec->parent, rec->name.data, rec->name.len, err)) <
                0 ||
            (rc = inode_remove (op, dir, err)) < 0)
            return rc;
        dir = rec->parent;
    }
    return rc;
}
