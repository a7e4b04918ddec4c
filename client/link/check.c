/* SPDX-License-Identifier: MPL-2.0 */
/* The check builds the plan that would update the mirror, and reports its entries. */
#include <stdlib.h>
#include <string.h>

#include "client/link/buckets/bucket_steps.h"
#include "client/link/check.h"
#include "common/memory.h"
#include "msgs/path.h"

#define LINKS_MAX 40 /* symbolic links in a path */

typedef struct checker {
    link_buckets_t buckets; /* must be the first member */
    bool has_versions;      /* the destination supports them */
    unsigned top_ignored;
    link_differs_f *on_difference;
    void *arg;
    link_check_result_t *result;
} checker_t;

static void on_version (const char *path, const char *id, void *arg)
{
    const checker_t *self = arg;

    self->result->differences++;
    if (self->on_difference)
        self->on_difference (path, id, self->arg);
}

tree_options_t link_comparison (const tree_root_t *from, const tree_root_t *to)
{
    return (tree_options_t){*from,
                            *to,
                            .requested = KEEP_FOR_MIRROR & ~KEEP_LINKS,
                            .exact = true,
                            .mirror = true,
                            .dry_run = true,
                            .compare = true,
                            .delete_extra = true};
}

static int visit (const tree_entry_t *from, const tree_entry_t *to, void *arg,
                  dfs_error_t *err)
{
    checker_t *self = arg;

    self->result->unsupported += from->is_mirrored_bucket && !self->has_versions;
    if (from->denied)
        link_paths_add (&self->result->omitted, from->path);
    return link_buckets_visit (from, to, &self->buckets, err);
}

static int report_step (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    (void)err;
    if (step->phase == TREE_DIRECTORY
            ? step->to.type == DFS_NONE ||
                  step->set & (KEEP_XATTRS | KEEP_PRIVATE | KEEP_ENFORCED_MODES)
            : tree_step_deletes (step) || step->from.type != DFS_DIRECTORY)
        on_version (step->to.path, NULL, arg);
    return 0;
}

/* Compares the versions in the buckets, and the other entries if they are reported. */
static int compare (const tree_root_t *from, const tree_root_t *to, checker_t *self,
                    version_counts_t *counts, dfs_error_t *err)
{
    tree_options_t options = link_comparison (from, to);
    link_bucket_set_t set = {0};

    self->has_versions = remote_buckets_supported (to->dfs);
    self->buckets = (link_buckets_t){
        .set = self->has_versions && remote_buckets_supported (from->dfs) ? &set : NULL,
        .from = from,
        .to = to,
        .omitted = &self->result->omitted};
    options.requested |= KEEP_LINKS;
    options.top_ignored = self->top_ignored;
    options.visit = visit;
    options.drop = link_buckets_drop;
    options.arg = self;
    tree_job_t *job = tree_job_new (&options);
    int rc = tree_plan (job, err);
    if (rc == 0 && set.n > 0)
        rc = link_buckets_check (&self->buckets, on_version, self, counts, err);
    if (rc == 0 && self->on_difference && (rc = tree_verify (job, err)) == 0)
        rc = tree_steps (job, 0, TREE_ATTRIBUTES, report_step, self, err);
    self->result->buckets = set.n;
    self->result->versions = counts->versions;
    self->result->names = tree_result (job)->dest_entries;
    tree_job_destroy (&job);
    link_bucket_set_clear (&set);
    return rc;
}

static int count_overwritten (const tree_step_t *step, void *count, dfs_error_t *err)
{
    (void)err;
    *(uint64_t *)count += step->phase != TREE_DELETE && step->to.type != DFS_NONE &&
                          step->to.type != DFS_DIRECTORY;
    return 0;
}

int link_count_losses (tree_job_t *job, uint64_t *count, dfs_error_t *err)
{
    *count = tree_result (job)->deletions;
    return tree_verify (job, err) < 0 ? err->code
                                      : tree_steps (job, TREE_FILE, TREE_ATTRIBUTES,
                                                    count_overwritten, count, err);
}

int link_count_extra_versions (const tree_root_t *from, const tree_root_t *to,
                               uint64_t *count, dfs_error_t *err)
{
    link_check_result_t result = {0};
    version_counts_t counts = {0};
    dfs_usage_t usage = {0};
    int rc = dfs_usage (to->dfs, (dfs_at_t){0, to->path}, &usage, err);

    if (rc == 0 && usage.versions > 0)
        rc = compare (from, to, &(checker_t){.result = &result}, &counts, err);
    *count = counts.extra;
    link_paths_clear (&result.omitted);
    return rc;
}

int link_check (const tree_root_t *from, const tree_root_t *to, unsigned top_ignored,
                link_differs_f *on_difference, void *arg, link_check_result_t *result,
                dfs_error_t *err)
{
    checker_t self = {.top_ignored = top_ignored,
                      .on_difference = on_difference,
                      .arg = arg,
                      .result = result};

    *result = (link_check_result_t){0};
    return compare (from, to, &self, &(version_counts_t){0}, err);
}

static void ignore_difference (const char *path, const char *id, void *arg)
{
    (void)path;
    (void)id;
    (void)arg;
}

int link_differs (const tree_root_t *from, const tree_root_t *to, dfs_error_t *err)
{
    link_check_result_t result;
    const int rc = link_check (from, to, 0, ignore_difference, NULL, &result, err);
    const bool differs = result.differences || result.omitted.n;

    link_paths_clear (&result.omitted);
    return rc < 0 ? rc : differs;
}

/* A symbolic link can hide the parents, so the path is resolved name by name. */
int link_has_private_parent (dfs_t *dfs, const char *top, dfs_error_t *err)
{
    char *path = memory_strdup (top);
    size_t done = 0, closed = 0; /* the lengths of a resolved and a private prefix */
    int code, rc = 0, links = 0;

    for (char *end; rc == 0 && path[done] && (end = strchr (path + done + 1, '/'));) {
        const char *name = path + done + 1;
        tree_entry_t extra = {0};
        dfs_stat_t st = {0};

        *end = 0;
        if (strcmp (name, "..") == 0 && done > 0)
            done = (size_t)((char *)memrchr (path, '/', done) - path);
        else if (path_check_name (name, strlen (name), NULL) == 0)
            rc = stat_with_extra (dfs, &(const char *){path}, 1, false, &st, &extra,
                                  &code, err);
        const char *target = st.target && !extra.remote_link ? st.target : NULL;
        if (target && ++links > LINKS_MAX)
            rc =
                fail (err, DFS_ELOOP, "the primary's path has too many symbolic links");
        if (target && *target == '/')
            done = 0;
        else if (!target && st.type != DFS_NONE)
            done = strlen (path);
        if (!closed || closed > done)
            closed = extra.is_private ? done : 0;
        char *next = memory_printf ("%.*s/%s%s%s", (int)done, path,
                                    target ? target : "", target ? "/" : "", end + 1);
        free (path);
        path = next;
        dfs_stat_clear (&st);
    }
    free (path);
    return rc < 0 ? rc : closed > 0;
}
