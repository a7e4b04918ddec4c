/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/transfer/get_batch.h"
#include "client/cli/util/error_path.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "client/tool/tool.h"

void get_batch_init (get_batch_t *self, dfs_t *dfs, bool sync)
{
    memset (self, 0, sizeof *self);
    self->dfs = dfs;
    self->losses.local = true;
    self->options.sync = sync;
    self->options.progress = progress_update;
    self->items = calloc (GET_BATCH, sizeof *self->items);
    assert (self->items);
}

void get_batch_clear (get_batch_t *self)
{
    free (self->items);
    self->items = NULL;
    claims_clear (&self->claims);
    name_case_clear (&self->cases);
}

bool get_batch_claims (get_batch_t *self, const char *source, const char *dest,
                       bool follow)
{
    dfs_error_t err;

    if (!self->claims.many)
        return true;
    if (name_case_claim (&self->cases, dest, &err) < 0) {
        tool_worst (&self->status, tool_fail (dest, &err));
        return false;
    }
    if (!source)
        return true;
    char *real = path_real (dest, follow);
    bool taken = claims_taken (&self->claims, source, real, &self->status);
    if (!taken)
        claims_take (&self->claims, real);
    free (real);
    return !taken;
}

void get_batch_add (get_batch_t *self, const char *source, const char *dest, int fd,
                    uint64_t offset, uint64_t length)
{
    if (!dest)
        get_batch_flush (self);
    else if (!get_batch_claims (self, source, dest, true))
        return;
    dfs_get_item_t *item = &self->items[self->n++];
    *item = (dfs_get_item_t){
        .source = strdup (source),
        .dest = dest ? strdup (dest) : NULL,
        .fd = fd,
        .offset = offset,
        .length = length,
        .keep_attributes = dest != NULL,
    };
    assert (item->source && (item->dest || !dest));
    if (!dest || self->n == GET_BATCH)
        get_batch_flush (self);
}

void get_batch_report (get_batch_t *self, const dfs_get_item_t *item)
{
    if (item->code == DFS_ECANCELED ||
        (item->code < 0 && !item->dest && progress_unread (item->fd)))
        self->canceled = true;
    else if (tool_names (&item->error, item->dest))
        tool_worst (&self->status,
                    error_path_report (NULL, NULL, item->dest, &item->error));
    else if (item->code == DFS_EISDIR && item->dest) {
        tool_error (item->source, "is a directory; use -r to download directories");
        tool_worst (&self->status, dfs_error_status (item->code));
    } else if (item->code < 0) {
        tool_worst (&self->status, tool_fail (item->source, &item->error));
    } else {
        self->files++;
        self->bytes += item->size;
        if (self->silent)
            return;
        if (tool_common.verbose && item->dest) {
            char *from = tool_shown (item->source), *to = tool_shown (item->dest);
            progress_clear ();
            printf ("%s -> %s: version %" PRIu64 ", %" PRIu64 " bytes\n", from, to,
                    item->version, item->size);
            free (from);
            free (to);
        }
    }
}

/* Nobody answered for any of them, as long as the library is patient: nobody will for
 * those that follow. */
static bool nobody_answers (const get_batch_t *self)
{
    for (size_t i = 0; i < self->n; i++)
        if (self->items[i].code >= 0 ||
            dfs_error_status (self->items[i].code) != dfs_error_status (DFS_EUNAVAIL))
            return false;
    return self->n > 1;
}

void get_batch_flush (get_batch_t *self)
{
    dfs_error_t err = {0};
    if (self->n == 0)
        return;
    dfs_progress_t done = {.bytes = self->bytes, .files = self->files};
    progress_base (&done, self->bytes_total, self->files_total);
    int rc = self->canceled
                 ? DFS_ECANCELED
                 : dfs_get (self->dfs, self->items, self->n, &self->options, &err);
    bool told = false, nobody = nobody_answers (self);
    for (size_t i = 0; i < self->n; i++) {
        dfs_get_item_t *item = &self->items[i];
        told = told || item->code < 0;
        if (item->code < 0)
            item->error.code = item->code;
        if (!self->canceled && !(nobody && i > 0))
            get_batch_report (self, item);
        free ((char *)(uintptr_t)item->source);
        free ((char *)(uintptr_t)item->dest);
    }
    if (rc < 0 && !told && rc != DFS_ECANCELED) {
        err.code = rc;
        tool_worst (&self->status, tool_fail (NULL, &err));
    }
    if (nobody && !self->canceled)
        tool_error (
            NULL,
            "stopping the download, because %zu more files failed for the same reason",
            self->n - 1);
    if (nobody || rc == DFS_ECANCELED || progress_interrupted ())
        self->canceled = true;
    self->n = 0;
}
