/* SPDX-License-Identifier: MPL-2.0 */
/* The entry points of the upload engine. They turn requests into tasks, and repeat a
 * task in another cluster if its destination turns out to be there. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/put/put.h"
#include "client/lib/put/store.h"
#include "client/lib/route/routes.h"
#include "common/memory.h"

/* --- chunks --- */

int put_store_chunks (dfs_t *dfs, put_content_t *contents, size_t n,
                      const put_placement_t *placement, dfs_error_t *err)
{
    const dfs_put_options_t options = {.chunk_size = CHUNK_SIZE_MAX};

    if (n == 0)
        return 0;
    put_task_t *tasks = memory_zalloc (n * sizeof *tasks);
    put_task_t **list = memory_zalloc (n * sizeof *list);
    dfs_error_t *errors = memory_zalloc (n * sizeof *errors);
    for (size_t i = 0; i < n; i++) {
        assert (contents[i].source.size > 0 &&
                contents[i].source.size <=
                    put_chunk_capacity (placement->key.id, CHUNK_SIZE_MAX));
        contents[i].stored = false;
        tasks[i] = (put_task_t){.source = contents[i].source,
                                .placement = *placement,
                                .content = &contents[i],
                                .error = &errors[i]};
        list[i] = &tasks[i];
    }
    int rc = put_run (dfs, list, n, &options, err);
    free (errors);
    free (list);
    explicit_bzero (tasks, n * sizeof *tasks);
    free (tasks);
    return rc;
}

/* --- files whose destination is in another cluster --- */

typedef struct forwarding {
    dfs_t *dfs;
    put_task_t *const *tasks;
    const dfs_put_options_t *options;
} forwarding_t;

static int commit_tasks (dfs_t *dfs, put_task_t *const *tasks, size_t n,
                         const dfs_put_options_t *options, dfs_error_t *err);

/* The source must still be readable from its start. A policy ID and a key are valid
 * only in this cluster. */
static bool can_forward (const put_task_t *task, const dfs_put_options_t *options)
{
    uint64_t size;

    return !options->policy && !task->fixed_key &&
           (task->unread || (put_source_is_repeatable (&task->source) &&
                             put_source_size (&task->source, &size) > 0));
}

static const char *remote_dest (size_t i, void *arg)
{
    const forwarding_t *self = arg;
    const put_task_t *task = self->tasks[i];

    return route_redirects_write (self->dfs, task->code, task->dest) &&
                   can_forward (task, self->options)
               ? task->dest
               : NULL;
}

static void remote_unreachable (size_t i, const dfs_error_t *err, void *arg)
{
    put_task_t *task = ((forwarding_t *)arg)->tasks[i];

    task->code = err->code;
    *task->error = *err;
}

static void commit_remotely (dfs_t *remote, const size_t *which,
                             const char *const *paths, size_t n, void *arg)
{
    const forwarding_t *self = arg;
    put_task_t **tasks = memory_zalloc (n * sizeof *tasks);
    const char **local_dests = memory_zalloc (n * sizeof *local_dests);

    for (size_t i = 0; i < n; i++) {
        tasks[i] = self->tasks[which[i]];
        local_dests[i] = tasks[i]->dest;
        tasks[i]->dest = paths[i];
        tasks[i]->placement = (put_placement_t){0};
    }
    commit_tasks (remote, tasks, n, self->options, NULL);
    for (size_t i = 0; i < n; i++) {
        if (tasks[i]->code < 0)
            route_prefix_error (remote, tasks[i]->error);
        tasks[i]->dest = local_dests[i];
    }
    free (local_dests);
    free (tasks);
}

/* --- files --- */

static int commit_tasks (dfs_t *dfs, put_task_t *const *tasks, size_t n,
                         const dfs_put_options_t *options, dfs_error_t *err)
{
    forwarding_t forwarding = {dfs, tasks, options};
    const route_items_t remote = {.n = n,
                                  .path = remote_dest,
                                  .failed = remote_unreachable,
                                  .run = commit_remotely,
                                  .arg = &forwarding};
    int rc = put_with_retries (dfs, tasks, n, options, err);

    if (rc == DFS_EELSEWHERE) /* the next upload finds this out before it reads */
        client_ask_leads (dfs);
    if (rc == 0 || client_check (dfs, NULL) < 0 || route_items (dfs, &remote) == 0)
        return rc;
    return put_first_failure (tasks, n, err);
}

int put_commit_files (dfs_t *dfs, const put_request_t *requests, size_t n,
                      const dfs_put_options_t *options, dfs_error_t *err)
{
    static const dfs_put_options_t defaults = {0};
    put_task_t *tasks = memory_zalloc (n * sizeof *tasks);
    put_task_t **list = memory_zalloc (n * sizeof *list);

    for (size_t i = 0; i < n; i++) {
        tasks[i] = (put_task_t){.source = requests[i].source,
                                .item = requests[i].item,
                                .dest = requests[i].item->dest,
                                .attributes = requests[i].attributes,
                                .plain_attributes = requests[i].plain_attributes,
                                .new_inode = requests[i].new_inode,
                                .fixed_key = requests[i].key,
                                .version = requests[i].version,
                                .error = &requests[i].item->error};
        list[i] = &tasks[i];
        requests[i].item->code = 0;
    }
    int rc = commit_tasks (dfs, list, n, options ? options : &defaults, err);
    for (size_t i = 0; i < n; i++) {
        requests[i].item->code = tasks[i].code;
        if (requests[i].key_id)
            *requests[i].key_id = tasks[i].placement.key.id;
    }
    free (list);
    explicit_bzero (tasks, n * sizeof *tasks);
    free (tasks);
    return rc;
}

int dfs_put (dfs_t *dfs, dfs_put_item_t *items, size_t n,
             const dfs_put_options_t *options, dfs_error_t *err)
{
    put_request_t *requests = memory_zalloc (n * sizeof *requests);

    for (size_t i = 0; i < n; i++)
        requests[i] = (put_request_t){
            .source = {.kind = PUT_SOURCE_FILE,
                       .file = {.path = items[i].source, .fd = items[i].fd}},
            .item = &items[i]};
    int rc = put_commit_files (dfs, requests, n, options, err);
    free (requests);
    return rc;
}

int dfs_put_memory (dfs_t *dfs, dfs_put_item_t *item, const void *data, size_t len,
                    const dfs_put_options_t *options, dfs_error_t *err)
{
    const put_request_t request = {.source = put_source_memory (data, len),
                                   .item = item};

    return put_commit_files (dfs, &request, 1, options, err);
}
