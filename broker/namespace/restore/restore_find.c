/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the find pass of a restore, which determines when the deletion of a tree
 * began. The pass runs on the storage thread and does not change the tree.
 *
 * Programs such as rm delete one name at a time. The last run of deletions reaches back
 * to the latest write in the tree, or to the latest pause of more than GAP. */
#include <string.h>

#include "broker/namespace/history/time_index.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/last_name.h"
#include "broker/namespace/restore/restore_private.h"
#include "common/units.h"

#define GAP (60 * SEC)
enum {
    RUNS_MAX = 256
}; /* the walk meets deletions in any order, and keeps the latest runs */

/* One run of deletions, stored as three numbers in state->runs. The runs are sorted,
 * and are more than GAP apart. */
typedef struct run {
    uint64_t index; /* log index of the first deletion */
    uint64_t first_ns, last_ns;
} deletion_run_t;

static void join (deletion_run_t *run, const deletion_run_t *other)
{
    run->index = other->index < run->index ? other->index : run->index;
    run->first_ns = other->first_ns < run->first_ns ? other->first_ns : run->first_ns;
    run->last_ns = other->last_ns > run->last_ns ? other->last_ns : run->last_ns;
}

static void note_deletion (restore_t *r, uint64_t index)
{
    const uint64_t time = time_index_time (r->op->view, index);
    deletion_run_t new = {index, time, time}, *runs = (deletion_run_t *)r->state->runs;
    size_t n = r->state->n_runs / 3, to = n;

    while (to > 0 && runs[to - 1].first_ns > time + GAP)
        to--;
    size_t from = to;
    while (from > 0 && runs[from - 1].last_ns + GAP >= time)
        join (&new, &runs[--from]);
    memmove (&runs[from + 1], &runs[to], (n - to) * sizeof *runs);
    runs[from] = new;
    n = n + 1 - (to - from);
    if (n > RUNS_MAX)
        memmove (runs, runs + 1, --n * sizeof *runs);
    r->state->n_runs = 3 * n;
}

static void note_write (restore_t *r, uint64_t index)
{
    if (index > r->state->written)
        set_field (r->state, written, index);
}

uint64_t restore_find_result (const restore_t *r)
{
    const Dfs__RecRestore *state = r->state;

    if (state->n_runs == 0)
        return 0;
    const uint64_t before = state->runs[state->n_runs - 3] - 1;
    const uint64_t at = before > state->written ? before : state->written;
    return state->deleted && at >= state->deleted ? state->deleted - 1 : at;
}

/* Ends the pass after a recursive removal that deleted files, because such a removal is
 * a complete run. An S3 delete removes one file and the implicit directories above it,
 * so it does not end the pass. */
static int stop_at_recursive_removal (restore_t *r, dfs_error_t *err)
{
    Dfs__RecInode *top;
    uint64_t end;
    int rc = inode_latest (r->op->view, r->arena, r->state->source, &top, &end, err);

    if (rc > 0 && !inode_is_implicit (top)) {
        note_write (r, r->state->deleted - 1);
        r->job->n_made = 0;
    }
    return rc < 0 ? rc : 0;
}

static int visit (restore_t *r, pair_t *pair, dfs_error_t *err)
{
    const uint64_t deleted = r->state->deleted;
    Dfs__RecInode *rec;
    last_name_t last;

    if (pair->top) {
        if (deleted)
            note_deletion (r, deleted);
        return restore_descend (r, pair, pair->want.id, 0, 0, err);
    }
    int rc = last_name_in_dir (r->op->view, r->arena, 0, pair->source_dir, pair->name,
                               pair->len, &last, err);
    if (rc <= 0)
        return rc;
    const bool with_top = deleted && last.end >= deleted;
    note_write (r, last.dentry->since);
    if (last.end && !with_top)
        note_deletion (r, last.end);
    if (last.dentry->has_to_name)
        return 0;
    if (last.dentry->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        return restore_descend (r, pair, last.dentry->inode, 0, 0, err);
    view_t view = *r->op->view;
    view.at = last.at;
    rc = inode_read (&view, r->arena, last.dentry->inode, &rec, err);
    if (rc > 0)
        note_write (r, rec->version);
    return rc < 0 ? rc : with_top ? stop_at_recursive_removal (r, err) : 0;
}

const pass_t restore_find_pass = {visit, NULL};
