/* SPDX-License-Identifier: MPL-2.0 */
/* Looks up the directory key of each destination before an upload reads its source, in
 * the calling thread. */
#include <stdlib.h>

#include "client/lib/keys/key_lookup.h"
#include "client/lib/put/put.h"
#include "common/memory.h"

typedef struct lookup {
    dfs_t *dfs;
    put_task_t *const *tasks;
} lookup_t;

static void set_key (size_t i, const Dfs__KeyLookupResult *result, void *arg)
{
    const lookup_t *self = arg;
    put_task_t *task = self->tasks[i];
    dfs_error_t err = {0};

    if (task->refused || task->fixed_key)
        return;
    if (key_lookup_accept (self->dfs, task->dest, result, &task->placement.key, &err) ==
        0) {
        /* A stream cannot be read again, so it finishes under its first generation. In
         * a vault, that generation may be on a lost machine, and the stream must fail.
         */
        task->placement.key.any_generation =
            result->key &&
            result->key->key->kind == DFS__DIR_KEY_KIND__DIR_KEY_MANAGED &&
            !put_source_is_repeatable (&task->source);
        return;
    }
    task->refused = memory_zalloc (sizeof *task->refused);
    *task->refused = err;
}

/* Returns 1 if a destination may be in a vault of this machine, 0 if not, or an error.
 */
static int any_in_vault (dfs_t *dfs, put_task_t *const *tasks, size_t n,
                         dfs_error_t *err)
{
    int rc = dirkeys_refresh (dfs->keys, err);

    for (size_t i = 0; rc == 0 && i < n; i++)
        rc = dirkeys_check_path (dfs->keys, tasks[i]->dest, 0, NULL) < 0 ||
             dirkeys_check_write (dfs->keys, 0, NULL) < 0;
    return rc;
}

int put_keys (dfs_t *dfs, put_task_t *const *tasks, size_t n, bool repeatable,
              const dfs_put_options_t *options, dfs_error_t *err)
{
    lookup_t lookup = {dfs, tasks};
    int rc = client_check (dfs, err);
    size_t fixed = 0;

    for (size_t i = 0; i < n; i++) {
        const write_key_t *key = tasks[i]->fixed_key;
        tasks[i]->placement.key = key ? *key : (write_key_t){0};
        fixed += key != NULL;
    }
    if (rc < 0 || fixed == n ||
        (repeatable && !client_facts (dfs).encrypted &&
         (rc = any_in_vault (dfs, tasks, n, err)) <= 0))
        return rc;
    dfs_at_t *paths = memory_zalloc ((n + 1) * sizeof *paths);
    for (size_t i = 0; i < n; i++)
        paths[i].path = tasks[i]->dest;
    rc = key_lookup (dfs, paths, n,
                     options->flags & DFS_PUT_OBJECT ? KEY_LOOKUP_OBJECT : 0, set_key,
                     &lookup, err);
    free (paths);
    return rc;
}
