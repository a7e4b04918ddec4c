/* SPDX-License-Identifier: MPL-2.0 */
/* A preview describes the cluster at the time of its queries, and reserves nothing. */
#include "client/cli/admin/preview.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/history/history_lock.h"
#include "msgs/features.h"
#include "client/tool/output.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/path.h"

static json_t *effects;

void preview_add (const char *format, ...)
{
    char text[PATH_MAX_LEN + 256];
    va_list args;

    va_start (args, format);
    vsnprintf (text, sizeof text, format, args);
    va_end (args);
    if (!effects)
        effects = json_array ();
    json_array_append_new (effects, out_text (text));
}

int preview_end (int status)
{
    if (!effects)
        effects = json_array ();
    if (status == 0 && tool_common.json)
        out_json (json_pack ("{s:O}", "effects", effects));
    else if (status == 0 && json_array_size (effects) == 0)
        puts ("would delete nothing");
    for (size_t i = 0;
         status == 0 && !tool_common.json && i < json_array_size (effects); i++) {
        char *shown = tool_shown (json_string_value (json_array_get (effects, i)));

        puts (shown);
        free (shown);
    }
    json_decref (effects);
    effects = NULL;
    return status;
}

/* --- policies --- */

void preview_storage (const dfs_policy_storage_t *before,
                      const dfs_policy_storage_t *after)
{
    if (after->data_shards == 0 && before->data_shards > 0)
        preview_add ("would replace shards with replicas");
    else if (after->data_shards > 0 && (after->data_shards != before->data_shards ||
                                        after->parity_shards != before->parity_shards ||
                                        after->code_after_ns < before->code_after_ns))
        preview_add ("would allow %u+%u shards to replace the replicas of cold chunks",
                     after->data_shards, after->parity_shards);
    if (after->bucket &&
        (!before->bucket || after->bucket_after_ns < before->bucket_after_ns))
        preview_add ("would move cold chunks from the disks to a bucket");
    else if (before->bucket && !after->bucket)
        preview_add ("would move chunks from the bucket to the disks");
}

static void add_replicas (uint32_t before, uint32_t after)
{
    if (after < before)
        preview_add ("would delete %u of the %u replicas of each chunk", before - after,
                     before);
}

static void add_shorter (const char *action, uint64_t before, uint64_t after)
{
    char old[32], next[32];

    if (after < before)
        preview_add ("would %s after %s instead of %s", action,
                     units_format_duration (next, sizeof next, after),
                     units_format_duration (old, sizeof old, before));
}

static void add_retention (const dfs_policy_past_t *old, const dfs_policy_past_t *next)
{
    add_shorter ("let old versions and deleted files expire", old->history_ns,
                 next->history_ns);
    if (old->history_max_ns > old->history_ns)
        add_shorter ("end the extended history", old->history_max_ns,
                     next->history_max_ns);
}

static void add_schedule (const char *period, uint64_t before, uint64_t after)
{
    if (after < before)
        preview_add ("would keep %" PRIu64 " instead of %" PRIu64
                     " %s snapshots, and delete the older ones",
                     after, before, period);
}

int preview_policy_set (dfs_t *dfs, const dfs_policy_t *before, uint32_t replicas,
                        const dfs_policy_past_t *next)
{
    dfs_policy_past_t old = {0};
    dfs_error_t err = {0};
    char lock[32];

    if (dfs_policy_past (dfs, before->id, &old, &err) < 0)
        return tool_fail (before->name, &err);
    add_replicas (before->replicas, replicas);
    add_retention (&old, next);
    if (next->keep) {
        add_schedule ("hourly", old.hourly, next->hourly);
        add_schedule ("daily", old.daily, next->daily);
        add_schedule ("weekly", old.weekly, next->weekly);
        add_schedule ("monthly", old.monthly, next->monthly);
        add_schedule ("yearly", old.yearly, next->yearly);
    }
    if (next->lock_ns < old.lock_ns && history_lock_level (dfs) >= FEATURE_LOCK_DELAY)
        preview_add ("would shorten the history lock, after a delay of %s",
                     units_format_duration (lock, sizeof lock, old.lock_ns));
    add_shorter ("allow history to be erased", old.lock_ns, next->lock_ns);
    if (next->lock_ns != UINT64_MAX && next->lock_ns > 0)
        preview_add ("would set a history lock that nobody can shorten for %s",
                     units_format_duration (lock, sizeof lock, next->lock_ns));
    return 0;
}

typedef struct policy_counts {
    dfs_policy_t *policies;
    uint64_t *paths; /* for each policy */
    size_t n;
} policy_counts_t;

static int count_path (const char *rel, const dfs_stat_t *st, void *arg)
{
    policy_counts_t *counts = arg;

    (void)rel;
    for (size_t i = 0; i < counts->n; i++)
        counts->paths[i] += counts->policies[i].id == st->policy &&
                            (st->type == DFS_FILE || st->type == DFS_DIRECTORY);
    return 0;
}

static int add_reassignment (dfs_t *dfs, const dfs_policy_t *from,
                             const dfs_policy_t *to, dfs_error_t *err)
{
    dfs_policy_past_t old = {0}, next = {0};
    dfs_policy_storage_t before, after;

    if (dfs_policy_past (dfs, from->id, &old, err) < 0 ||
        dfs_policy_past (dfs, to->id, &next, err) < 0 ||
        dfs_policy_storage (dfs, from->id, &before, err) < 0 ||
        dfs_policy_storage (dfs, to->id, &after, err) < 0)
        return err->code;
    add_replicas (from->replicas, to->replicas);
    preview_storage (&before, &after);
    add_retention (&old, &next);
    if ((old.hourly || old.daily || old.weekly || old.monthly || old.yearly) &&
        (old.variant_of ? old.variant_of : from->id) !=
            (next.variant_of ? next.variant_of : to->id))
        preview_add ("would leave them out of the future snapshots of %s", from->name);
    return 0;
}

int preview_assign (dfs_t *dfs, const char *path, const dfs_policy_t *policy,
                    bool recursive)
{
    policy_counts_t counts = {0};
    dfs_error_t err = {0};
    dfs_stat_t st = {0};
    int rc = dfs_policies (dfs, &counts.policies, &counts.n, &err);

    counts.paths = memory_zalloc ((counts.n + 1) * sizeof *counts.paths);
    if (rc == 0)
        rc = dfs_stat (dfs, path, true, &st, &err);
    if (rc == 0)
        count_path ("", &st, &counts);
    if (rc == 0 && recursive && st.type == DFS_DIRECTORY)
        rc = dfs_list (dfs, path, &(dfs_list_options_t){.recursive = true}, count_path,
                       &counts, &err);
    for (size_t i = 0; rc == 0 && i < counts.n; i++) {
        if (counts.paths[i] == 0 || counts.policies[i].id == policy->id)
            continue;
        preview_add ("%s: would move %" PRIu64 " path%s from policy %s to %s", path,
                     counts.paths[i], counts.paths[i] == 1 ? "" : "s",
                     counts.policies[i].name, policy->name);
        rc = add_reassignment (dfs, &counts.policies[i], policy, &err);
    }
    dfs_stat_clear (&st);
    free (counts.policies);
    free (counts.paths);
    return rc < 0 ? tool_fail (path, &err) : 0;
}

/* --- workers and reclaim --- */

static int add_removal (const dfs_status_t *status, const dfs_worker_info_t *worker,
                        bool force, dfs_error_t *err)
{
    bool dead = strcmp (worker->state, "dead") == 0;

    if (!dead && !worker->drained)
        return fail (err, DFS_EINUSE, "the worker is neither drained nor dead");
    if (!(dead && force) && status->chunks_lost + status->chunks_under_replicated > 0)
        return fail (
            err, DFS_EINUSE,
            "data may still depend on this worker: wait for the repair to finish");
    preview_add ("would remove worker %s permanently", worker->name);
    if (status->chunks_lost > 0)
        preview_add ("would give up its part of the unavailable chunks (%" PRIu64
                     " found so far, in %s%" PRIu64 " of the files)",
                     status->chunks_lost, status->files_lost_known ? "" : "at least ",
                     status->files_lost);
    else if (dead && force && strcmp (status->health, "ok") != 0)
        preview_add (
            "has found no unavailable chunk so far, but the cluster is still %s",
            status->health);
    for (size_t i = 0; i < status->n_lost_files; i++)
        preview_add ("may lose %s", status->lost_files[i]);
    return 0;
}

int preview_worker_remove (dfs_t *dfs, const char *name, bool force)
{
    dfs_error_t err = {0};
    dfs_status_t status;

    if (dfs_status (dfs, &status, &err) < 0)
        return tool_fail (name, &err);
    int rc = fail (&err, DFS_ENOENT, "no such worker");
    for (size_t i = 0; i < status.n_workers; i++)
        if (strcmp (status.workers[i].name, name) == 0 &&
            strcmp (status.workers[i].state, "removed") != 0)
            rc = add_removal (&status, &status.workers[i], force, &err);
    dfs_status_clear (&status);
    return rc < 0 ? tool_fail (name, &err) : 0;
}

int preview_reclaim_resume (dfs_t *dfs)
{
    dfs_error_t err = {0};
    dfs_status_t status;

    if (dfs_status (dfs, &status, &err) < 0)
        return tool_fail (NULL, &err);
    if (status.reclaim_held) {
        preview_add ("would end this pause: %s", status.reclaim_why);
        preview_add ("would delete %" PRIu64 " unused and %" PRIu64 " marked chunks",
                     status.chunks_free, status.chunks_condemned);
    }
    preview_add (
        "would delete every replica on the workers that is unknown to the metadata");
    dfs_status_clear (&status);
    return 0;
}
