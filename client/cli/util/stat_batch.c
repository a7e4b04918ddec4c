/* SPDX-License-Identifier: MPL-2.0 */
/* Caches the results of one stat_with_extra call at a time. */
#include "client/cli/util/stat_batch.h"

#include <stdlib.h>

#include "client/lib/tree/tree.h"
#include "client/tool/paths.h"
#include "common/memory.h"

#define BATCH_SIZE 1024

void stat_batch_clear (stat_batch_t *self)
{
    for (size_t i = self->first; i < self->end; i++)
        dfs_stat_clear (&self->st[i - self->first]);
    free (self->st);
    free (self->extra);
    free (self->codes);
    self->st = NULL;
    self->extra = NULL;
    self->codes = NULL;
    self->first = self->end = 0;
}

/* Fetches the batch that starts at operand I. */
static void fetch (stat_batch_t *self, size_t i)
{
    size_t n = self->n - i < BATCH_SIZE ? self->n - i : BATCH_SIZE;
    stat_batch_clear (self);
    self->st = memory_zalloc (n * sizeof *self->st);
    self->extra = memory_zalloc (n * sizeof *self->extra);
    self->codes = memory_zalloc (n * sizeof *self->codes);
    self->first = i;
    self->end = i + n;
    stat_with_extra (self->dfs, (const char *const *)self->paths + i, n, self->follow,
                     self->st, self->extra, self->codes, NULL);
}

int stat_batch_get (stat_batch_t *self, size_t i, dfs_stat_t *st, dfs_error_t *err)
{
    bool directory = path_means_directory (self->operands[i]);
    if (i >= self->end && self->n - i > 1)
        fetch (self, i);
    if (!directory && i < self->end && self->codes[i - self->first] == 0) {
        *st = self->st[i - self->first];
        self->key_id = self->extra[i - self->first].key_id;
        self->in_bucket = self->extra[i - self->first].in_bucket;
        self->st[i - self->first].target = NULL;
        return 0;
    }
    /* A trailing slash requires a different lookup, and a failure requires an error
     * text, so these operands are looked up individually. */
    int rc = path_check (self->dfs, self->operands[i], self->paths[i], true, err);
    tree_entry_t extra = {0};
    int code;
    if (rc >= 0)
        rc = stat_with_extra (self->dfs, (const char *const *)self->paths + i, 1,
                              self->follow || directory, st, &extra, &code, err);
    self->key_id = extra.key_id;
    self->in_bucket = extra.in_bucket;
    return rc;
}

int stat_batch_check_symlink (stat_batch_t *self, size_t i, const char *dest,
                              dfs_error_t *err)
{
    dfs_stat_t st = {0};
    int rc = stat_batch_get (self, i, &st, err);

    if (rc == 0 && st.type == DFS_SYMLINK)
        rc = tree_check_symlink (&(tree_root_t){self->dfs, self->paths[i]},
                                 &(tree_root_t){self->dfs, dest}, err);
    else if (dfs_error_status (rc) != dfs_error_status (DFS_EUNAVAIL))
        rc = 0;
    dfs_stat_clear (&st);
    return rc;
}
