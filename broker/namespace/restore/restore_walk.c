/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the walk that all passes of a restore share, on the storage thread. Each
 * visited name counts as a record, so that an entry takes a bounded time even if it
 * changes nothing. */
#include <string.h>

#include "broker/namespace/records/history_names.h"
#include "broker/namespace/records/job.h"
#include "broker/namespace/restore/restore_private.h"
#include "msgs/path.h"

enum {
    NAME_RECORDS = 16, /* records written for one name, apart from a change of policy */
    NOTES_MAX = 32,    /* notes in the result of one entry */
    RUNS_CAPACITY = 3 * 257,
};

/* Moves the N items at *ARRAY to a new array for CAPACITY items. */
static bool reserve (arena_t *arena, uint64_t **array, size_t n, size_t capacity)
{
    uint64_t *grown =
        n <= capacity ? arena_zalloc (arena, capacity * sizeof *grown) : NULL;

    if (grown && n)
        memcpy (grown, *array, n * sizeof *grown);
    *array = grown;
    return grown != NULL;
}

int restore_reserve (restore_t *r, dfs_error_t *err)
{
    arena_t *arena = r->op->scratch;
    Dfs__RecJob *job = r->job;
    Dfs__RecRestore *state = r->state;
    const size_t depth = job->n_made, users = r->op->ns->catalog.n_users;
    uint8_t *after = arena_alloc (arena, PATH_MAX_LEN + 1);

    if (!after || job->after.len > PATH_MAX_LEN || job->n_sources != depth ||
        state->n_flags != depth || state->n_sums != 2 * (depth + 1) ||
        !reserve (arena, &job->sources, depth, JOB_DEPTH) ||
        !reserve (arena, &job->made, depth, JOB_DEPTH) ||
        !reserve (arena, &state->flags, depth, JOB_DEPTH) ||
        !reserve (arena, &state->sums, state->sums ? state->n_sums : 0,
                  2 * (JOB_DEPTH + 1ULL)) ||
        !reserve (arena, &state->owners, state->n_owners, 3 * users + 3) ||
        !reserve (arena, &state->runs, state->n_runs, RUNS_CAPACITY))
        return broken (r->op->view, err, DFS_EDAMAGED, "a job record is malformed",
                       job->index);
    if (job->after.len)
        memcpy (after, job->after.data, job->after.len);
    job->after.data = after;
    job->has_after = true;
    return 0;
}

static void set_depth (restore_t *r, size_t depth)
{
    r->job->n_sources = r->job->n_made = r->state->n_flags = depth;
    r->state->n_sums = 2 * (depth + 1);
}

/* Returns the offset of the last name in job->after. */
static size_t last_name_offset (const Dfs__RecJob *job)
{
    size_t n = job->after.len;

    while (n > 0 && job->after.data[n - 1] != '/')
        n--;
    return n;
}

void restore_position (const restore_t *r, pair_t *out)
{
    const Dfs__RecJob *job = r->job;
    const size_t depth = job->n_made, part = last_name_offset (job);

    out->top = depth == 0;
    out->renamed = out->top && !r->state->in_place;
    out->source_dir = depth ? job->sources[depth - 1] : r->state->source_parent;
    out->dir = depth ? job->made[depth - 1] : job->to_base;
    out->flags = depth ? (unsigned)r->state->flags[depth - 1] : r->top_flags;
    out->name = (const char *)(depth ? job->after.data + part : job->to.data);
    out->len = depth ? job->after.len - part : job->to.len;
}

int restore_descend (restore_t *r, const pair_t *pair, uint64_t source, uint64_t target,
                     unsigned flags, dfs_error_t *err)
{
    Dfs__RecJob *job = r->job;
    const size_t depth = job->n_made;

    if (depth == JOB_DEPTH || job->after.len == PATH_MAX_LEN)
        return refuse (err, DFS_ENAMETOOLONG);
    unsigned tracking;
    const int rc = restore_bucket_flags (r, pair, target, &tracking, err);
    if (rc < 0)
        return rc;
    if (!pair->top)
        job->after.data[job->after.len++] = '/';
    job->sources[depth] = source;
    job->made[depth] = target;
    r->state->flags[depth] =
        flags | tracking |
        (pair->private || pair->flags & DIR_PRIVATE ? DIR_PRIVATE : 0);
    r->state->sums[2 * depth + 2] = r->state->sums[2 * depth + 3] = 0;
    set_depth (r, depth + 1);
    return 0;
}

static int ascend (restore_t *r, const pass_t *pass, dfs_error_t *err)
{
    const size_t depth = r->job->n_made - 1, part = last_name_offset (r->job);

    r->job->after.len = part ? part - 1 : 0;
    set_depth (r, depth);
    return pass->leave ? pass->leave (r, r->job->made[depth],
                                      (unsigned)r->state->flags[depth], err)
                       : 0;
}

static int read_side (restore_t *r, view_t *view, uint64_t dir, const pair_t *pair,
                      side_t *out, dfs_error_t *err)
{
    Dfs__RecDentry *dentry;
    int rc =
        dir ? dentry_read (view, r->arena, dir, pair->name, pair->len, &dentry, err)
            : 0;

    *out = rc > 0 ? (side_t){dentry->inode, dentry->type, NULL} : (side_t){0};
    return rc < 0 ? rc : 0;
}

int restore_start (restore_t *r, const pass_t *pass, dfs_error_t *err)
{
    pair_t pair = {.want = {r->state->source, r->state->source_type, NULL}};
    int rc = 0;

    r->job->after.len = 0;
    set_depth (r, 0);
    arena_reset (r->arena);
    restore_position (r, &pair);
    if (pair.len == 0)
        pair.have = (side_t){r->state->target, DFS__FILE_TYPE__FILE_DIRECTORY, NULL};
    else
        rc = read_side (r, r->op->view, pair.dir, &pair, &pair.have, err);
    return rc < 0 ? rc : pass->visit (r, &pair, err);
}

/* Advances NAMES to the next current or former name of DIR. Returns 1, 0 at the end, or
 * a negative code. */
static int next_in (restore_t *r, uint64_t dir, const pair_t *last,
                    history_names_t *names, dfs_error_t *err)
{
    history_names_init (names, dir, last->name, last->len);
    return dir ? history_names_step (r->op->view, names, err) : 0;
}

static bool is_before (const history_names_t *a, const history_names_t *b)
{
    int order =
        memcmp (a->key + 8, b->key + 8, (a->len < b->len ? a->len : b->len) - 8);

    return order < 0 || (order == 0 && a->len < b->len);
}

/* Moves job->after to the next name of either directory. Returns 1, 0 or negative. */
static int next_name (restore_t *r, dfs_error_t *err)
{
    history_names_t source, target;
    pair_t last;

    restore_position (r, &last);
    int a = next_in (r, last.source_dir, &last, &source, err);
    int b = a < 0 || last.dir == last.source_dir
                ? 0
                : next_in (r, last.dir, &last, &target, err);
    if (a < 0 || b < 0 || (a == 0 && b == 0))
        return a < 0 ? a : b;
    const history_names_t *first =
        b == 0 || (a > 0 && is_before (&source, &target)) ? &source : &target;
    const size_t part = last_name_offset (r->job), len = first->len - 8;
    if (part + len > PATH_MAX_LEN)
        return refuse (err, DFS_ENAMETOOLONG);
    memcpy (r->job->after.data + part, first->key + 8, len);
    r->job->after.len = part + len;
    return 1;
}

/* The system directory holds access keys, mirror records and unfinished uploads. */
static bool is_system (const pair_t *pair)
{
    return (pair->dir == ROOT_INODE || pair->source_dir == ROOT_INODE) &&
           pair->len == strlen (PATH_SYSTEM_NAME) &&
           memcmp (pair->name, PATH_SYSTEM_NAME, pair->len) == 0;
}

static int visit (restore_t *r, const pass_t *pass, dfs_error_t *err)
{
    pair_t pair = {0};

    restore_position (r, &pair);
    if (is_system (&pair))
        return 0;
    int rc = read_side (r, &r->then, pair.source_dir, &pair, &pair.want, err);
    if (rc == 0)
        rc = read_side (r, r->op->view, pair.dir, &pair, &pair.have, err);
    return rc < 0 ? rc : pass->visit (r, &pair, err);
}

int restore_walk (restore_t *r, const pass_t *pass, dfs_error_t *err)
{
    op_t *op = r->op;

    while (r->job->n_made > 0) {
        if (op->records + NAME_RECORDS > op->limit || r->report->n_notes >= NOTES_MAX)
            return 0;
        op->records++;
        arena_reset (r->arena);
        int rc = next_name (r, err);
        if (rc >= 0)
            rc = rc > 0 ? visit (r, pass, err) : ascend (r, pass, err);
        if (rc < 0)
            return rc;
    }
    return 1;
}
