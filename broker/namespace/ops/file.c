/* SPDX-License-Identifier: MPL-2.0 */
/* OpCommit: makes, replaces or appends to a file. */
#include <string.h>

#include "broker/namespace/access/access.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/content/extent.h"
#include "broker/namespace/content/holes.h"
#include "broker/namespace/content/page.h"
#include "broker/namespace/content/tree.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/history/lock.h"
#include "broker/namespace/ops/inherit.h"
#include "broker/namespace/ops/ops.h"
#include "broker/namespace/ops/upload.h"
#include "broker/namespace/ops/version_ops.h"
#include "broker/namespace/quota/quota.h"
#include "broker/namespace/records/dirkey.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/recent_changes.h"
#include "broker/namespace/records/usage.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

#define REHASH_MAX 65536 /* extents read again for the tree hash of one commit */

typedef struct plan {
    const Dfs__OpCommit *commit;
    place_t at;
    version_change_t version;
    Dfs__RecInode *old; /* the file that is there, or NULL */
    bool append;        /* to OLD */
    bool new_inode;     /* there is no OLD, or OLD loses the name */
    uint32_t policy;
    uint64_t key_id;
    bool has_upload;
    bool remake; /* staged pages are under another policy */
    staged_t staged;
    Dfs__RecExtent **extents; /* of the entry */
    size_t n;
    Dfs__RecInode hashes; /* chain and tree of the outcome */
} plan_t;

/* Whether the name may be committed to, by what is there. */
static int plan_target (op_t *op, plan_t *plan, dfs_error_t *err)
{
    const Dfs__OpCommit *c = plan->commit;
    if (!c->create && !c->replace && !c->append)
        return fail_reason (err, DFS_EINVAL, REASON_COMMIT_MODE);
    int rc = c->object ? object_walk (op, WHERE (c), true, &plan->at, err)
                       : walk (op->view, op->scratch, WHERE (c),
                               c->make_parents ? WALK_PARENTS : 0, &plan->at, err);
    if (rc < 0)
        return rc;
    const place_t *at = &plan->at;
    if (!at->inode) {
        if (!c->create)
            return refuse (err, DFS_ENOENT);
        return c->has_expected_version && c->expected_version
                   ? refuse (err, DFS_ECONFLICT)
                   : 0;
    }
    if (at->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        return refuse (err, DFS_EISDIR);
    rc = inode_must (op->view, op->scratch, at->inode, &plan->old, err);
    if (rc < 0)
        return rc;
    if (!c->replace && !c->append)
        return refuse (err, DFS_EEXIST);
    rc = check_stale (op, plan->old, c->has_expected_version, c->expected_version, err);
    if (rc < 0)
        return rc;
    if (at->type == DFS__FILE_TYPE__FILE_REGULAR) {
        plan->append = c->append;
        return 0;
    }
    if (c->append)
        return fail_reason (err, DFS_EINVAL, REASON_NOT_REGULAR);
    plan->old = NULL; /* a symlink is not written through: the file takes its name */
    return check_named (at, err);
}

static int plan_version (op_t *op, plan_t *plan, dfs_error_t *err)
{
    const Dfs__OpCommit *c = plan->commit;

    if (c->imported) /* it inherits nothing from the file that it displaces */
        plan->old = NULL;
    const bool asked = c->new_inode && plan->at.name_len > 0;
    plan->new_inode =
        !plan->old ||
        (!plan->append && (asked || inherit_breaks_link (op, &plan->at, plan->old)));
    plan->version.in_place = !plan->new_inode;
    return version_prepare (op, &plan->at, &plan->version, err);
}

int check_placed (const op_t *op, uint32_t placed, uint32_t policy, dfs_error_t *err)
{
    const Dfs__Policy *was = catalog_policy (&op->ns->catalog, placed ? placed : 1);
    const Dfs__Policy *is = catalog_policy (&op->ns->catalog, policy);
    if (!was || !is)
        return fail_reason (err, DFS_EINVAL, REASON_NO_POLICY, is ? placed : policy);
    if (is->replicas <= was->replicas && is->min_replicas <= was->min_replicas)
        return 0;
    return fail_reason (err, DFS_EPOLICY, REASON_PLACED_TOO_FEW, was->replicas,
                        is->replicas);
}

static int plan_policy (op_t *op, plan_t *plan, dfs_error_t *err)
{
    if (plan->append)
        plan->policy = plan->old->policy;
    else if (plan->commit->policy) {
        plan->policy = plan->commit->policy;
        int rc = catalog_assign (&op->ns->catalog, plan->policy, err);
        if (rc == 0 && plan->old && namespace_level (op->ns) >= FEATURE_LOCK_DELAY)
            rc = lock_check_reassign (op, plan->old->policy, plan->policy, err);
        if (rc < 0)
            return rc;
        if (plan->old && plan->old->policy != plan->policy)
            op->assigned = plan->policy;
    } else if (plan->old) /* replacing its content changes nothing else about a file */
        plan->policy = plan->old->policy;
    else {
        int rc = inherited_policy (op, &plan->at, &plan->policy, err);
        if (rc < 0)
            return rc;
    }
    const Dfs__OpCommit *c = plan->commit;
    bool content = c->n_extents > 0 || c->has_upload;
    uint32_t placed = c->placed_policy ? c->placed_policy : c->policy;
    return check_placed (op, content ? placed : plan->policy, plan->policy, err);
}

static int plan_key (op_t *op, plan_t *plan, dfs_error_t *err)
{
    const Dfs__OpCommit *c = plan->commit;
    int rc = dirkey_of_place (op->view, op->scratch, &plan->at, &plan->key_id, err);

    return rc < 0 ? rc : dirkey_check_use (op, plan->key_id, c->key, err);
}

static int plan_content (op_t *op, plan_t *plan, dfs_error_t *err)
{
    const Dfs__OpCommit *c = plan->commit;
    op->inl = c->inline_;
    op->n_inl = c->n_inline_;
    int rc;
    plan->has_upload = c->has_upload;
    if (c->has_upload) {
        rc = upload_load (op, c->upload, &plan->staged, err);
        if (rc < 0)
            return rc;
        if (plan->staged.rec->key_id != plan->key_id)
            return fail_reason (err, DFS_EPOLICY, REASON_STAGED_OTHER_KEY);
        plan->remake = plan->staged.n && plan->staged.rec->policy != plan->policy;
        if (plan->remake && plan->staged.extents + c->n_extents > REMAKE_EXTENTS)
            return fail_reason (err, DFS_EINVAL, REASON_STAGED_OTHER_POLICY,
                                plan->staged.rec->policy, plan->policy);
    }
    uint64_t end = plan->staged.length;
    rc = extents_check (op, c->extents, c->n_extents, &end, c->placed_index, err);
    if (rc < 0)
        return rc;
    if (end != c->size)
        return fail_reason (err, DFS_EINVAL, REASON_SIZE_MISMATCH, end, c->size);
    if (plan->append && end > INT64_MAX - plan->old->size)
        return refuse (err, DFS_ETOOBIG);
    plan->n = c->n_extents;
    return extents_pack (op, c->extents, c->n_extents, &plan->extents, err);
}

/* The tree hash needs the extents of the group that an append goes on with, and those
 * staged pages that are not groups of their own. */
static int plan_hash (op_t *op, plan_t *plan, dfs_error_t *err)
{
    tree_t tree;
    if (plan->append && !plan->old->has_tree)
        return 0; /* it was written in ranges */
    uint64_t before = plan->append ? plan->old->extents : 0;
    tree_start (&tree, op->ns->digest, plan->append ? &plan->old->chain : NULL,
                before / TREE_GROUP);
    Dfs__RecExtent **list;
    size_t n;
    uint64_t offset;
    int rc;
    if (before % TREE_GROUP) {
        rc = page_extents (op->view, op->scratch, plan->old->root, PAGE_BY_NUMBER,
                           before - before % TREE_GROUP, TREE_GROUP, &list, &n, &offset,
                           err);
        if (rc < 0)
            return rc;
        tree_add (&tree, list, n);
    }
    uint64_t again = 0;
    for (size_t i = 0; i < plan->staged.n; i++) {
        const Dfs__RecStaged *row = plan->staged.rows[i];
        if (tree.n == 0 && row->extents == TREE_GROUP) {
            tree_add_group (&tree, row->hash.data);
            continue;
        }
        again += row->extents;
        if (again > REHASH_MAX)
            return fail_reason (err, DFS_ETOOBIG, REASON_STAGED_PAGES_SPARSE);
        rc = page_extents (op->view, op->scratch, row->page, PAGE_BY_NUMBER, 0,
                           PAGE_EXTENTS, &list, &n, &offset, err);
        if (rc < 0)
            return rc;
        tree_add (&tree, list, n);
    }
    tree_add (&tree, plan->extents, plan->n);
    return tree_finish (&tree, op->scratch, &plan->hashes, err);
}

/* Staged pages of another policy are made anew, and the old ones let go. */
static int remake_staged (op_t *op, plan_t *plan, branch_t *leaves, size_t *n,
                          dfs_error_t *err)
{
    for (size_t i = 0; i < plan->staged.n; i++) {
        Dfs__RecExtent **list;
        size_t m;
        uint64_t offset, id = plan->staged.rows[i]->page;
        int rc = page_extents (op->view, op->scratch, id, PAGE_BY_NUMBER, 0,
                               PAGE_EXTENTS, &list, &m, &offset, err);
        if (rc == 0)
            rc = page_leaf (op, plan->policy, list, m, &leaves[(*n)++], err);
        if (rc == 0)
            rc = page_release (op, id, err);
        if (rc < 0)
            return rc;
    }
    return 0;
}

/* Room for every leaf of the outcome; those of an old file come first. */
static int plan_leaves (op_t *op, plan_t *plan, branch_t **leaves, size_t *n_old,
                        dfs_error_t *err)
{
    *n_old = 0;
    *leaves = arena_alloc (op->scratch, (UPLOAD_PAGES + 64) * sizeof **leaves);
    if (!*leaves)
        return refuse (err, DFS_ENOMEM);
    if (!plan->append || plan->staged.n == 0)
        return 0;
    int rc = page_leaf_branches (op->view, op->scratch, plan->old->root, *leaves,
                                 UPLOAD_PAGES / 2, n_old, err);
    if (rc == 0 && *n_old + plan->staged.n > UPLOAD_PAGES)
        return fail_reason (err, DFS_ETOOBIG, REASON_COMMIT_PAGE_LIMIT);
    return rc;
}

static int make_pages (op_t *op, plan_t *plan, branch_t *leaves, size_t n,
                       uint64_t *root, dfs_error_t *err)
{
    branch_t whole;
    int rc = 0;
    if (plan->append && plan->staged.n == 0) {
        if (plan->n == 0 && (*root = plan->old->root)) /* nothing to add */
            return page_share (op, *root, 1, err);
        rc = page_append (op, plan->policy, plan->old->root, plan->extents, plan->n,
                          &whole, err);
        *root = whole.page;
        return rc;
    }
    for (size_t i = 0; i < n; i++) /* leaves of the old file */
        if ((rc = page_share (op, leaves[i].page, 1, err)) < 0)
            return rc;
    if (plan->remake)
        rc = remake_staged (op, plan, leaves, &n, err);
    else
        for (size_t i = 0; i < plan->staged.n; i++) {
            const Dfs__RecStaged *row = plan->staged.rows[i];
            leaves[n++] = (branch_t){
                .page = row->page, .length = row->length, .count = row->extents};
        }
    if (rc == 0)
        rc = page_leaves (op, plan->policy, plan->extents, plan->n, leaves, &n, err);
    if (rc == 0)
        rc = page_build (op, leaves, n, &whole, err);
    if (rc == 0)
        *root = whole.page;
    return rc;
}

static void set_content (plan_t *plan, uint64_t root, Dfs__RecInode *rec)
{
    bool append = plan->append;
    uint64_t chunks = plan->staged.chunks + extents_chunks (plan->extents, plan->n);
    uint64_t extents = plan->staged.extents + plan->n;
    uint64_t holes = plan->staged.hole_bytes + holes_count (plan->extents, plan->n);
    set_field (rec, size, plan->commit->size + (append ? plan->old->size : 0));
    set_field (rec, extents, extents + (append ? plan->old->extents : 0));
    rec->has_chunks = !append || plan->old->has_chunks;
    rec->chunks = rec->has_chunks ? chunks + (append ? plan->old->chunks : 0) : 0;
    message_tell (rec, hole_bytes, holes + (append ? plan->old->hole_bytes : 0));
    rec->has_root = root != 0;
    rec->root = root;
    rec->has_recount_from &= append;
    rec->has_chain = plan->hashes.has_chain;
    rec->chain = plan->hashes.chain;
    rec->has_tree = plan->hashes.has_tree;
    rec->tree = plan->hashes.tree;
    set_field (rec, policy, plan->policy);
}

static int plan_quota (op_t *op, const plan_t *plan, dfs_error_t *err)
{
    uint64_t size = plan->commit->size + (plan->append ? plan->old->size : 0);
    const sums_t its = {.n[D_FILES] = 1, .n[D_BYTES] = size};
    const uint32_t owner = plan->old ? usage_owner (plan->old) : principal_creator (op);
    const int rc = version_check_quota (op, &plan->version, size, owner, err);

    if (rc < 0 || plan->version.older)
        return rc;
    if (!plan->new_inode)
        return quota_check_size (op, plan->old, size, err);
    return quota_check_new_for (op, &plan->at, &its, owner, err);
}

/* Sets the mode, owner and group of REC. */
static int set_ownership (op_t *op, plan_t *plan, Dfs__RecInode *rec, dfs_error_t *err)
{
    const Dfs__OpCommit *commit = plan->commit;
    const int keeps =
        plan->old ? inherit_keeps_mode (op, plan->old, commit->mode, err) : 0;

    if (keeps < 0)
        return keeps;
    if (commit->has_mode && !keeps &&
        (!plan->old || !commit->keep_mode ||
         namespace_level (op->ns) < FEATURE_MODE_RULES))
        rec->mode = commit->mode & 07777;
    if (!plan->old)
        return inherit_from_directory (
            op, &plan->at, commit->has_mode ? commit->masked_bits : DEFAULT_UMASK, rec,
            err);
    return inherit_from_replaced (
        op, plan->old, !commit->has_mode || commit->keep_mode || keeps, rec, err);
}

int op_commit (op_t *op, const Dfs__OpCommit *commit, dfs_error_t *err)
{
    const int admitted = access_admit_upload (op, &commit, err);
    if (admitted < 0)
        return admitted;
    plan_t plan = {.commit = commit,
                   .version = {.hint = WHERE (commit),
                               .lock = commit->lock,
                               .imported = commit->imported,
                               .event = commit->event,
                               .draft = commit->draft}};
    branch_t *leaves = NULL;
    size_t n_old = 0;
    Dfs__RecInode fresh;
    int rc = plan_target (op, &plan, err);
    if (rc == 0)
        rc = plan_version (op, &plan, err);
    if (rc == 0 && commit->imported && commit->imported->marker)
        return version_import_marker (op, &plan.at, &plan.version, err);
    if (rc == 0)
        rc = plan_policy (op, &plan, err);
    if (rc == 0)
        rc = plan_key (op, &plan, err);
    if (rc == 0)
        rc = plan_content (op, &plan, err);
    if (rc == 0)
        rc = plan_hash (op, &plan, err);
    if (rc == 0)
        rc = plan_leaves (op, &plan, &leaves, &n_old, err);
    if (rc == 0)
        rc = check_attributes (op, commit->set, plan.old, err);
    if (rc == 0)
        rc = plan_quota (op, &plan, err);
    if (rc < 0)
        return rc;

    uint64_t root = 0;
    rc = plan.version.older ? 0 : make_parents (op, &plan.at, err);
    if (rc == 0)
        rc = access_count_upload (op, commit->size, err);
    if (rc == 0)
        rc = make_pages (op, &plan, leaves, n_old, &root, err);
    if (rc == 0 && plan.has_upload)
        rc = upload_commit (op, &plan.staged, err);
    if (rc == 0 && commit->policy)
        rc = dirkey_add_policy (op, plan.key_id, plan.policy, err);
    if (rc < 0)
        return rc;
    Dfs__RecInode *rec = plan.new_inode ? &fresh : plan.old;
    uint64_t id = plan.at.inode;
    if (plan.new_inode) {
        inode_init (op, rec, DFS__FILE_TYPE__FILE_REGULAR, 0644, plan.policy, &id);
        hardlinks_set_parent (op, rec, plan.at.parent);
        rec->n_xattrs = plan.old ? plan.old->n_xattrs : 0;
        rec->xattrs = plan.old ? plan.old->xattrs : NULL;
    }
    set_content (&plan, root, rec);
    rec->version = op->index;
    if (!plan.new_inode && !plan.append)
        set_field (rec, generation, op->index);
    if (plan.new_inode ? op->late != NULL : !plan.append)
        set_field (rec, saved_ns, SAVED_NS (op));
    rec->mtime_ns = commit->has_mtime_ns ? commit->mtime_ns : op->time;
    rc = set_ownership (op, &plan, rec, err);
    if (rc == 0)
        rc = renew_attributes (op, commit->set, plan.append, rec, err);
    answer (op, id, rec);
    if (!plan.new_inode)
        recent_changes_add (op, plan.at.parent, plan.at.name, plan.at.name_len, id);
    op->shares = commit->append;
    if (rc < 0)
        return rc;
    return plan.new_inode ? version_place (op, &plan.version, &plan.at, id, rec, err)
                          : version_replace (op, &plan.version, &plan.at, rec, err);
}
