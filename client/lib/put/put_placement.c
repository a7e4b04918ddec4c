/* SPDX-License-Identifier: MPL-2.0 */
/* Resolves the policy and the directory key of each destination before an upload reads
 * its source, in the calling thread. One KeyLookup answers both for a batch of files.
 *
 * A file is not looked up if the cluster is known to have neither keys nor a second
 * policy, and the chunk size cannot affect the file. If that knowledge is outdated, the
 * commit is refused or reveals the policy, and the handle stops guessing. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/keys/key_lookup.h"
#include "client/lib/put/put.h"
#include "common/memory.h"

typedef struct lookup {
    dfs_t *dfs;
    put_task_t *const *tasks;
    put_task_t **unanswered; /* the tasks for which the broker has named no policy */
    size_t n_unanswered;
    bool one_policy; /* the cluster is believed to have only the default policy */
} lookup_t;

static void accept_key (dfs_t *dfs, put_task_t *task,
                        const Dfs__KeyLookupResult *result)
{
    write_key_t *key = &task->placement.key;
    dfs_error_t err = {0};

    if (key_lookup_accept (dfs, task->dest, result, key, &err) < 0) {
        task->refused = memory_zalloc (sizeof *task->refused);
        *task->refused = err;
        return;
    }
    /* A stream cannot be read again, so it finishes under its first generation. In a
     * vault, that generation may be on a lost machine, and the stream must fail. */
    key->any_generation =
        result->key && result->key->key->kind == DFS__DIR_KEY_KIND__DIR_KEY_MANAGED &&
        !put_source_is_repeatable (&task->source);
}

static void accept_result (size_t i, const Dfs__KeyLookupResult *result, void *arg)
{
    lookup_t *self = arg;
    put_task_t *task = self->tasks[i];

    if (!task->fixed_key)
        accept_key (self->dfs, task, result);
    if (result->has_policy)
        task->placement.policy =
            (put_policy_t){result->policy, result->replicas,
                           put_valid_chunk_size (result->chunk_size)};
    /* An older broker refuses too few replicas, and a repeatable upload then runs
     * again. */
    else if (!task->refused && *task->dest &&
             !(self->one_policy && task->item &&
               put_source_is_repeatable (&task->source)))
        self->unanswered[self->n_unanswered++] = task;
}

/* Looks up N tasks. Their destinations are relative to the inode BASE, unless it is 0.
 */
static int look_up (dfs_t *dfs, put_task_t *const *tasks, size_t n, uint64_t base,
                    const dfs_put_options_t *options, dfs_error_t *err)
{
    dfs_at_t *paths = memory_zalloc (n * sizeof *paths);
    lookup_t lookup = {dfs, tasks, memory_zalloc (n * sizeof *lookup.unanswered), 0,
                       !client_facts (dfs).policies};

    for (size_t i = 0; i < n; i++)
        paths[i] = (dfs_at_t){base, tasks[i]->dest};
    int rc = key_lookup_upload (dfs, paths, n, options, accept_result, &lookup, err);
    if (rc == 0 && lookup.n_unanswered > 0)
        rc = put_policies_by_stat (dfs, lookup.unanswered, lookup.n_unanswered, options,
                                   err);
    free (lookup.unanswered);
    free (paths);
    return rc;
}

/* Returns the policy that applies to a task until a lookup replaces it. */
static put_policy_t assumed_policy (const conn_facts_t *facts,
                                    const dfs_put_options_t *options)
{
    return (put_policy_t){options->policy,
                          options->policy ? options->replicas : facts->replicas,
                          put_valid_chunk_size (facts->chunk_size)};
}

static bool can_guess (dfs_t *dfs, const put_task_t *task,
                       const dfs_put_options_t *options)
{
    uint64_t size;

    if (!put_source_is_repeatable (&task->source) ||
        dirkeys_check_path (dfs->keys, task->dest, 0, NULL) < 0)
        return false;
    return options->chunk_size ||
           (put_source_size (&task->source, &size) != 0 && size <= CHUNK_SIZE_MIN);
}

int put_placements (dfs_t *dfs, put_task_t *const *tasks, size_t n,
                    const dfs_put_options_t *options, dfs_error_t *err)
{
    int rc = client_check (dfs, err);

    if (rc < 0 || (rc = dirkeys_refresh (dfs->keys, err)) < 0)
        return rc;
    const conn_facts_t facts = client_facts (dfs);
    const bool uniform = !facts.policies && !facts.encrypted && !options->policy &&
                         dirkeys_check_write (dfs->keys, 0, NULL) == 0;
    put_task_t **unknown = memory_zalloc ((n + 1) * sizeof *unknown);
    size_t n_unknown = 0;

    for (size_t i = 0; i < n; i++) {
        put_task_t *task = tasks[i];
        task->placement.policy = assumed_policy (&facts, options);
        task->placement.key = task->fixed_key ? *task->fixed_key : (write_key_t){0};
        task->guessed = uniform && can_guess (dfs, task, options);
        if (task->guessed)
            task->placement.policy.id = facts.policy;
        else if (!task->refused)
            unknown[n_unknown++] = task;
    }
    if (n_unknown > 0)
        rc = look_up (dfs, unknown, n_unknown, 0, options, err);
    for (size_t i = 0; !facts.policies && !options->policy && i < n_unknown; i++)
        if (unknown[i]->placement.policy.id &&
            unknown[i]->placement.policy.id != facts.policy)
            client_ask_policies (dfs);
    free (unknown);
    return rc;
}

/* Looks up the destination of TASK, which has no source. */
static int look_up_one (dfs_t *dfs, put_task_t *task, uint64_t base,
                        const dfs_put_options_t *options, dfs_error_t *err)
{
    const conn_facts_t facts = client_facts (dfs);

    task->placement.policy = assumed_policy (&facts, options);
    int rc = look_up (dfs, &task, 1, base, options, err);
    if (rc == 0 && task->refused)
        rc = fail_from (err, task->refused->code, task->refused);
    free (task->refused);
    return rc;
}

int put_find_placement (dfs_t *dfs, const char *dest, const dfs_put_options_t *options,
                        put_placement_t *placement, dfs_error_t *err)
{
    put_task_t task = {.source = put_source_memory (NULL, 0), .dest = dest};
    int rc = look_up_one (dfs, &task, 0, options, err);

    *placement = task.placement;
    explicit_bzero (&task, sizeof task);
    return rc;
}

int put_find_policy (dfs_t *dfs, dfs_at_t at, const dfs_put_options_t *options,
                     put_policy_t *policy, dfs_error_t *err)
{
    put_task_t task = {.dest = at.path, .fixed_key = &(write_key_t){0}};
    int rc = look_up_one (dfs, &task, at.inode, options, err);

    *policy = task.placement.policy;
    return rc;
}

int dfs_put_policy (dfs_t *dfs, const char *dest, const dfs_put_options_t *options,
                    uint32_t *policy, dfs_error_t *err)
{
    put_policy_t found = {0};
    int rc = client_check (dfs, err);

    if (rc == 0)
        rc = put_find_policy (dfs, (dfs_at_t){0, dest},
                              options ? options : &(dfs_put_options_t){0}, &found, err);
    if (rc == 0 && !found.id)
        rc = fail (err, DFS_ENOENT,
                   "cannot find the policy: the path is invalid, unreadable or in "
                   "another cluster");
    if (rc == 0)
        *policy = found.id;
    return rc;
}
