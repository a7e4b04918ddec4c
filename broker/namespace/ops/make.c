/* SPDX-License-Identifier: MPL-2.0 */
/* Implements OpMake, which creates an empty file, a directory, a symlink or a special
 * file. The operation runs on the storage thread, and does all checks before it changes
 * a record. */
#include <string.h>

#include "broker/namespace/access/mirror.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/content/tree.h"
#include "broker/namespace/ops/inherit.h"
#include "broker/namespace/ops/ops.h"
#include "broker/namespace/ops/version_ops.h"
#include "broker/namespace/quota/quota.h"
#include "broker/namespace/records/hardlinks.h"
#include "msgs/transport/envelope.h"

static int check_kind (const Dfs__OpMake *make, dfs_error_t *err)
{
    bool symlink = make->type == DFS__FILE_TYPE__FILE_SYMLINK;
    bool special = make->type == DFS__FILE_TYPE__FILE_SPECIAL;
    bool device = make->special == DFS__SPECIAL_KIND__SPECIAL_CHARACTER ||
                  make->special == DFS__SPECIAL_KIND__SPECIAL_BLOCK;
    if (make->type < DFS__FILE_TYPE__FILE_REGULAR ||
        make->type > DFS__FILE_TYPE__FILE_SPECIAL || special != make->has_special ||
        make->special > DFS__SPECIAL_KIND__SPECIAL_BLOCK ||
        (make->has_rdev && !(special && device)) || symlink != make->has_target)
        return fail_reason (err, DFS_EINVAL, REASON_FILE_TYPE_INVALID);
    return symlink ? check_symlink_target (&make->target, err) : 0;
}

/* Checks that the target of a remote link has the form "NAME:/PATH". */
static int check_remote_link (const Dfs__OpMake *make, dfs_error_t *err)
{
    const uint8_t *target = make->target.data;
    const uint8_t *colon = make->has_target && make->target.len
                               ? memchr (target, ':', make->target.len)
                               : NULL;

    if (!make->elsewhere)
        return 0;
    if (!colon || colon == target || memchr (target, '/', (size_t)(colon - target)) ||
        colon + 1 == target + make->target.len || colon[1] != '/')
        return fail_reason (err, DFS_EINVAL, REASON_REMOTE_TARGET_INVALID);
    return 0;
}

/* Handles a name AT that already exists. The operation succeeds with the existing inode
 * if that inode has the requested type and the request is not exclusive. */
static int open_existing (op_t *op, const Dfs__OpMake *make, const place_t *at,
                          dfs_error_t *err)
{
    Dfs__RecInode *rec;
    if (make->exclusive || at->type != make->type)
        return refuse (err,
                       at->type == DFS__FILE_TYPE__FILE_DIRECTORY && !make->exclusive
                           ? DFS_EISDIR
                           : DFS_EEXIST);
    int rc = inode_must (op->view, op->scratch, at->inode, &rec, err);
    if (rc == 0)
        answer (op, at->inode, rec);
    return rc;
}

int op_make (op_t *op, const Dfs__OpMake *make, dfs_error_t *err)
{
    static const uint32_t modes[] = {0, 0644, 0755, 0777, 0644};
    version_change_t change = {
        .hint = WHERE (make), .draft = make->draft, .type = make->type};
    place_t at;
    uint32_t policy;
    Dfs__RecInode rec;
    uint64_t id;
    int rc = check_kind (make, err);
    if (rc == 0)
        rc = check_remote_link (make, err);
    if (rc == 0)
        rc = walk (op->view, op->scratch, WHERE (make), 0, &at, err);
    if (rc == 0 && at.inode)
        return open_existing (op, make, &at, err);
    if (rc == 0)
        rc = version_prepare (op, &at, &change, err);
    if (rc == 0)
        rc = inherited_policy (op, &at, &policy, err);
    if (rc == 0)
        rc =
            check_attributes (op, make->set, &(Dfs__RecInode){.type = make->type}, err);
    const sums_t growth = sums_of (&(Dfs__RecInode){.type = make->type});
    if (rc == 0)
        rc = quota_check_new (op, &at, &growth, err);
    if (rc < 0)
        return rc;
    inode_init (op, &rec, make->type, modes[make->type], policy, &id);
    rec.has_special = make->has_special;
    rec.special = make->special;
    rec.has_rdev = make->has_rdev;
    rec.rdev = make->rdev;
    hardlinks_set_parent (op, &rec, at.parent);
    if (make->has_target) {
        set_field (&rec, target, make->target);
        set_field (&rec, size, make->target.len);
        rec.has_elsewhere = rec.elsewhere = make->elsewhere;
    } else if (make->type == DFS__FILE_TYPE__FILE_REGULAR) {
        tree_t tree; /* a later append continues this tree hash */
        tree_start (&tree, op->ns->digest, NULL, 0);
        set_field (&rec, chunks, 0);
        rc = tree_finish (&tree, op->scratch, &rec, err);
    }
    if (rc == 0)
        rc = renew_attributes (op, make->set, false, &rec, err);
    if (rc == 0)
        rc = inherit_acl (op, at.dir, make->masked_bits, &rec, err);
    inherit_group (op, at.dir, &rec);
    if (rc == 0)
        rc = inherit_group_of_name (op, &at, false, &rec, err);
    message_tell (&rec, key_id, at.dir->key_id);
    answer (op, id, &rec);
    if (rc == 0 && make->elsewhere)
        rc = mirror_enable_remote_links (op, err);
    return rc < 0 ? rc : version_place (op, &change, &at, id, &rec, err);
}
