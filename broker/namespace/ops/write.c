/* SPDX-License-Identifier: MPL-2.0 */
/* Implements OpWrite, which overwrites ranges of a file and changes its size
 * atomically, in one log entry. The operation runs on the storage thread. It first
 * plans and checks a list of edits without changing a record, and then splices the
 * edits into the file's extent pages. */
#include "broker/namespace/access/walk.h"
#include "broker/namespace/content/extent.h"
#include "broker/namespace/content/holes.h"
#include "broker/namespace/content/page_splice.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/history/object_lock.h"
#include "broker/namespace/ops/ops.h"
#include "broker/namespace/ops/version_ops.h"
#include "broker/namespace/quota/quota.h"
#include "broker/namespace/records/dirkey.h"
#include "broker/namespace/records/file_locks.h"
#include "broker/namespace/records/recent_changes.h"
#include "broker/namespace/records/usage.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

typedef struct plan {
    const Dfs__OpWrite *write;
    place_t at;
    Dfs__RecInode *rec;
    uint64_t end; /* size of the file after the edits planned so far */
    edit_t *edits;
    size_t n;
} write_plan_t;

static int plan_target (op_t *op, write_plan_t *plan, dfs_error_t *err)
{
    const Dfs__OpWrite *w = plan->write;
    place_t at;
    int rc = walk_existing (op->view, op->scratch, WHERE (w), WALK_FOLLOW, &at, err);
    if (rc < 0)
        return rc;
    if (at.type == DFS__FILE_TYPE__FILE_DIRECTORY)
        return refuse (err, DFS_EISDIR);
    if (at.type != DFS__FILE_TYPE__FILE_REGULAR)
        return fail_reason (err, DFS_EINVAL, REASON_NOT_REGULAR);
    plan->at = at;
    recent_changes_add (op, at.parent, at.name, at.name_len, at.inode);
    rc = inode_must (op->view, op->scratch, at.inode, &plan->rec, err);
    if (rc < 0)
        return rc;
    op->previous = plan->rec->version;
    if (w->has_expected_generation && namespace_level (op->ns) >= FEATURE_GENERATIONS &&
        w->expected_generation != plan->rec->generation)
        return fail_reason (err, DFS_ESTALE, REASON_FILE_REPLACED);
    if (w->merge && (!w->has_expected_version || w->append || w->has_size || w->set))
        return fail_reason (err, DFS_EINVAL, REASON_MERGE_INVALID);
    if (w->merge && object_lock_is_active (op, plan->rec))
        return fail_reason (err, DFS_EPERM, REASON_MERGE_LOCKED_VERSION);
    return check_stale (op, plan->rec, w->has_expected_version, w->expected_version,
                        err);
}

/* Validates the ranges, and converts their extents into *PACKED. The extents of all
 * ranges are checked as one contiguous list, so that each content counts only once. */
static int check_ranges (op_t *op, const Dfs__OpWrite *w, const Dfs__RecInode *rec,
                         Dfs__RecExtent ***packed, dfs_error_t *err)
{
    size_t n = 0;
    uint64_t previous_end = 0, end = 0;
    if (w->n_ranges > WRITE_RANGES)
        return fail_reason (err, DFS_ETOOBIG, REASON_RANGE_LIMIT);
    for (size_t i = 0; i < w->n_ranges; i++) {
        const Dfs__WriteRange *r = w->ranges[i];
        if (r->length == 0 || r->offset < previous_end ||
            r->length > INT64_MAX - r->offset)
            return fail_reason (err, DFS_EINVAL, REASON_RANGE_ORDER);
        previous_end = r->offset + r->length;
        n += r->n_extents;
    }
    Dfs__Extent *all = arena_alloc (op->scratch, n * sizeof *all + 1);
    Dfs__Extent **list = arena_alloc (op->scratch, n * sizeof *list + 1);
    if (!all || !list)
        return refuse (err, DFS_ENOMEM);
    n = 0;
    for (size_t i = 0; i < w->n_ranges; i++) {
        const Dfs__WriteRange *r = w->ranges[i];
        uint64_t at = r->offset;
        for (size_t k = 0; k < r->n_extents; k++, n++) {
            const Dfs__Extent *e = r->extents[k];
            if (e->offset != at || e->length > r->offset + r->length - at)
                return fail_reason (err, DFS_EINVAL, REASON_RANGE_NOT_COVERED);
            if (e->kind == DFS__EXTENT_KIND__EXTENT_HOLE)
                return fail_reason (err, DFS_EINVAL, REASON_RANGE_WITH_HOLE);
            at += e->length;
            all[n] = *e;
            all[n].offset = end;
            end += e->length;
            list[n] = &all[n];
        }
        if (r->n_extents && at != r->offset + r->length)
            return fail_reason (err, DFS_EINVAL, REASON_RANGE_NOT_COVERED);
    }
    end = 0;
    op->inl = w->inline_;
    op->n_inl = w->n_inline_;
    int rc = n ? check_placed (op, w->placed_policy, rec->policy, err) : 0;
    if (rc == 0 && n)
        rc = dirkey_check_use (op, rec->key_id, w->key, err);
    if (rc == 0)
        rc = extents_check (op, list, n, &end, w->placed_index, err);
    return rc < 0 ? rc : extents_pack (op, list, n, packed, err);
}

/* Plans an edit that replaces the LENGTH bytes at FROM with the N EXTENTS, or with a
 * hole if N is 0. If FROM is beyond the planned end of the file, a hole fills the
 * gap. */
static int add_edit (op_t *op, write_plan_t *plan, uint64_t from, uint64_t length,
                     Dfs__RecExtent **extents, size_t n, dfs_error_t *err)
{
    uint64_t size = plan->rec->size;
    uint64_t gap = from > plan->end ? from - plan->end : 0;
    Dfs__RecExtent *holes = arena_alloc (op->scratch, 2 * sizeof *holes);
    edit_t *e = &plan->edits[plan->n++];
    e->extents = arena_alloc (op->scratch, (n + 2) * sizeof *e->extents);
    if (!holes || !e->extents)
        return refuse (err, DFS_ENOMEM);
    for (int i = 0; i < 2; i++) {
        dfs__rec_extent__init (&holes[i]);
        set_field (&holes[i], kind, DFS__EXTENT_KIND__EXTENT_HOLE);
    }
    holes[0].length = gap;
    holes[1].length = length;
    e->from = from < size ? from : size;
    e->to = from + length < size ? from + length : size;
    e->n = 0;
    if (gap)
        e->extents[e->n++] = &holes[0];
    for (size_t i = 0; i < n; i++)
        e->extents[e->n++] = extents[i];
    if (n == 0 && length)
        e->extents[e->n++] = &holes[1];
    if (from + length > plan->end)
        plan->end = from + length;
    return 0;
}

static int plan_edits (op_t *op, write_plan_t *plan, dfs_error_t *err)
{
    const Dfs__OpWrite *w = plan->write;
    Dfs__RecExtent **packed;
    int rc = check_ranges (op, w, plan->rec, &packed, err);
    uint64_t size = plan->rec->size, base = w->append ? size : 0;
    plan->end = size;
    plan->edits = arena_alloc (op->scratch, (w->n_ranges + 1) * sizeof *plan->edits);
    if (rc == 0 && !plan->edits)
        return refuse (err, DFS_ENOMEM);
    for (size_t i = 0; rc == 0 && i < w->n_ranges; i++) {
        const Dfs__WriteRange *r = w->ranges[i];
        if (r->offset + r->length > INT64_MAX - base)
            return refuse (err, DFS_ETOOBIG);
        rc =
            add_edit (op, plan, base + r->offset, r->length, packed, r->n_extents, err);
        packed += r->n_extents;
    }
    if (rc < 0)
        return rc;
    if (w->size > INT64_MAX || w->min_size > INT64_MAX)
        return refuse (err, DFS_ETOOBIG);
    if (!w->has_size)
        return w->min_size > plan->end
                   ? add_edit (op, plan, plan->end, w->min_size - plan->end, NULL, 0,
                               err)
                   : 0;
    if (w->n_ranges &&
        base + w->ranges[w->n_ranges - 1]->offset + w->ranges[w->n_ranges - 1]->length >
            w->size)
        return fail_reason (err, DFS_EINVAL, REASON_RANGE_BEYOND_END);
    if (w->size < size)
        plan->edits[plan->n++] = (edit_t){.from = w->size, .to = size};
    else if (w->size > plan->end)
        return add_edit (op, plan, plan->end, w->size - plan->end, NULL, 0, err);
    plan->end = w->size;
    return 0;
}

/* Gives the record the planned extents. The record that moves to the history keeps its
 * own reference to the old extents. */
static int apply_edits (op_t *op, const write_plan_t *plan, dfs_error_t *err)
{
    Dfs__RecInode *rec = plan->rec;
    branch_t whole;
    uint64_t holes;

    if (plan->n == 0)
        return rec->root ? page_share (op, rec->root, 1, err) : 0;
    int rc = holes_after_edits (op, rec, plan->edits, plan->n, &holes, err);
    if (rc == 0)
        rc = page_splice (op, rec->policy, rec->root, rec->size, plan->edits, plan->n,
                          &whole, err);
    if (rc < 0)
        return rc;
    if (plan->write->merge)
        set_field (rec, layout, op->index);
    else
        rec->version = op->index;
    if (plan->write->merge && rec->key_id) {
        set_field (rec, merged_by, op->user);
        set_field (rec, merged_generation, op->generations);
    }
    rec->has_root = whole.page != 0;
    rec->root = whole.page;
    set_field (rec, size, plan->end);
    set_field (rec, extents, whole.count);
    message_tell (rec, hole_bytes, holes);
    rec->has_chunks = rec->has_chain = rec->has_tree = 0;
    rec->chunks = 0;
    return 0;
}

static int plan_attributes (op_t *op, const write_plan_t *plan, dfs_error_t *err)
{
    if (plan->write->merge)
        return plan->n > 0 && plan->end == plan->rec->size
                   ? 0
                   : fail_reason (err, DFS_EINVAL, REASON_MERGE_RANGES);
    if (plan->n > 0)
        plan->rec->mtime_ns = op->time;
    else if (namespace_level (op->ns) >= FEATURE_VERSIONS)
        return amend_attributes (op, plan->write->set, plan->rec, err);
    const bool appends = plan->n == 0 || plan->edits[0].from >= plan->rec->size;
    return renew_attributes (op, plan->write->set, appends, plan->rec, err);
}

/* Refuses to merge a retained draft, because the brokers cannot verify that a merge
 * stores the same bytes. */
static int check_draft_merge (op_t *op, const Dfs__RecInode *rec, dfs_error_t *err)
{
    tracked_t bucket;
    const int rc =
        rec->draft ? bucket_read (op->view, op->scratch, rec->bucket, &bucket, err) : 0;

    if (rc <= 0 || !version_draft_is_retained (op, &bucket, rec))
        return rc < 0 ? rc : 0;
    return fail_reason (err, DFS_EPERM, REASON_MERGE_LOCKED_VERSION);
}

static bool leaves_no_old_content (const Dfs__OpWrite *w)
{
    uint64_t end = 0;

    for (size_t i = 0; i < w->n_ranges && w->ranges[i]->offset == end; i++)
        end += w->ranges[i]->length;
    return w->has_size && !w->append && end >= w->size;
}

int op_write (op_t *op, const Dfs__OpWrite *write, dfs_error_t *err)
{
    write_plan_t plan = {.write = write};
    version_change_t change = {
        .hint = WHERE (write), .draft = write->draft, .in_place = true};
    int rc =
        write->lock_token ? file_locks_check_token (op, write->lock_token, err) : 0;
    if (rc == 0)
        rc = plan_target (op, &plan, err);
    if (rc == 0)
        rc = plan_edits (op, &plan, err);
    if (rc == 0 && write->merge)
        rc = check_draft_merge (op, plan.rec, err);
    change.edits = plan.edits;
    change.n_edits = plan.n;
    const bool new_content = plan.n > 0 && !write->merge;
    if (rc == 0 && new_content)
        rc = version_prepare (op, &plan.at, &change, err);
    if (rc == 0)
        rc = version_check_quota (op, &change, plan.end, usage_owner (plan.rec), err);
    if (rc == 0)
        rc = quota_check_size (op, plan.rec, plan.end, err);
    if (rc == 0)
        rc = plan_attributes (op, &plan, err);
    if (rc == 0)
        rc = apply_edits (op, &plan, err);
    if (rc < 0)
        return rc;
    if (leaves_no_old_content (write))
        set_field (plan.rec, saved_ns, SAVED_NS (op));
    answer (op, plan.at.inode, plan.rec);
    op->shares = true;
    if (new_content)
        return version_replace (op, &change, &plan.at, plan.rec, err);
    return write->merge ? inode_supersede (op, plan.at.inode, plan.rec, err)
                        : inode_replace (op, plan.at.inode, plan.rec, err);
}
