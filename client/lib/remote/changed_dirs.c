/* SPDX-License-Identifier: MPL-2.0 */
/* Looks up the parent directories of files, and the names that have changed in
 * directories. Mirrors use this to avoid listing whole directories. Any thread may call
 * these functions, and their callbacks run in the I/O thread. */
#include "client/lib/internal.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/session/at.h"
#include "common/memory.h"

#define INODES_PER_REQUEST 512

/* Receives the result for the inode at position I. */
typedef void (result_f) (size_t i, const Dfs__StatResult *result, void *arg);

typedef struct query {
    const uint64_t *inodes;
    size_t n;
    size_t first; /* the position of the first inode of the current request */
    size_t batch_size;
    uint64_t changed_after; /* 0 if changed names are not wanted */
    result_f *on_result;
    void *arg;
} query_t;

static int on_reply (void *arg, const void *body, dfs_error_t *err)
{
    const query_t *self = arg;
    const Dfs__StatReply *reply = body;

    if (reply->n_results != self->batch_size)
        return fail_reply (err);
    for (size_t i = 0; i < self->batch_size; i++)
        self->on_result (self->first + i, reply->results[i], self->arg);
    return 0;
}

static int run_query (dfs_t *dfs, query_t *self, dfs_error_t *err)
{
    ProtobufCBinaryData paths[INODES_PER_REQUEST];
    int rc = 0;

    for (; rc == 0 && self->first < self->n; self->first += INODES_PER_REQUEST) {
        const size_t n = self->batch_size =
            MIN (self->n - self->first, INODES_PER_REQUEST);
        Dfs__Stat *request =
            MESSAGE (Stat, stat, .paths = paths, .n_paths = n,
                     .path_bases = (uint64_t *)(uintptr_t)(self->inodes + self->first),
                     .n_path_bases = n, NONZERO (changed_after, self->changed_after));

        for (size_t i = 0; i < n; i++)
            paths[i] = BYTES ("");
        if ((rc = at_check (dfs, err)) == 0)
            rc = client_ask_with (dfs, request, on_reply, self, err);
    }
    return rc;
}

/* --- parent directories --- */

static void save_parent (size_t i, const Dfs__StatResult *result, void *arg)
{
    uint64_t *parents = arg;
    bool file = result->attr && result->attr->type != DFS__FILE_TYPE__FILE_DIRECTORY;

    parents[i] = file ? result->attr->parent : 0;
}

int changed_dirs_find_parents (dfs_t *dfs, const uint64_t *inodes, size_t n,
                               uint64_t *parents, dfs_error_t *err)
{
    query_t query = {
        .inodes = inodes, .n = n, .on_result = save_parent, .arg = parents};

    return run_query (dfs, &query, err);
}

/* --- changed names --- */

static int by_name (const void *a, const void *b)
{
    return strcmp (*(char *const *)a, *(char *const *)b);
}

static void save_changed_names (size_t i, const Dfs__StatResult *result, void *arg)
{
    changed_dir_t *dir = &((changed_dir_t *)arg)[i];
    size_t n = result->n_changed;

    dir->complete = result->all_changed;
    dir->names = memory_calloc (n + 1, sizeof *dir->names);
    dir->inodes = memory_calloc (n + 1, sizeof *dir->inodes);
    for (; dir->n_inodes < n; dir->n_inodes++) {
        const Dfs__ChangedName *name = result->changed[dir->n_inodes];
        dir->inodes[dir->n_inodes] = name->inode;
        dir->names[dir->n_inodes] =
            memory_strndup ((const char *)name->name.data, name->name.len);
    }
    if (n > 1)
        qsort (dir->names, n, sizeof *dir->names, by_name);
    for (size_t k = 0; k < n; k++)
        if (dir->n > 0 && strcmp (dir->names[dir->n - 1], dir->names[k]) == 0)
            free (dir->names[k]);
        else
            dir->names[dir->n++] = dir->names[k];
}

int changed_dirs_query (dfs_t *dfs, changed_dir_t *dirs, size_t n, uint64_t version,
                        dfs_error_t *err)
{
    uint64_t *inodes = memory_calloc (n + 1, sizeof *inodes);
    query_t query = {.inodes = inodes,
                     .n = n,
                     .changed_after = version,
                     .on_result = save_changed_names,
                     .arg = dirs};

    for (size_t i = 0; i < n; i++)
        inodes[i] = dirs[i].inode;
    int rc = version ? run_query (dfs, &query, err) : 0;
    free (inodes);
    return rc;
}

void changed_dir_clear (changed_dir_t *dir)
{
    for (size_t i = 0; i < dir->n; i++)
        free (dir->names[i]);
    free (dir->names);
    free (dir->inodes);
    *dir = (changed_dir_t){0};
}
