/* SPDX-License-Identifier: MPL-2.0 */
/* The phase of link_apply that copies regular files, in parallel batches. */
#include "client/link/apply_private.h"

#include <stdlib.h>

#include "client/link/planner/list_stream.h"
#include "client/link/precondition.h"
#include "common/error.h"
#include "common/memory.h"
#include "common/units.h"

#define BATCHES_MAX 8          /* concurrent batches of files */
#define BATCH_BYTES (64 * MIB) /* a batch is sent at this size */

typedef struct batch {
    apply_t *apply;
    remote_copy_options_t options;
    remote_copy_item_t items[REMOTE_COPY_MAX_FILES];
    size_t n;
    uint64_t bytes;
    bool started; /* the copy has started, so each item has its own result */
} batch_t;

void apply_on_fetch (uint64_t bytes, const atomic_bool *cancel, void *arg)
{
    apply_t *self = arg;

    if (self->options->throttle)
        self->options->throttle (bytes, cancel, self->options->arg);
    atomic_fetch_add (&self->fetched, bytes);
}

static int batch_run (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    batch_t *self = arg;
    dfs_t *planned = self->apply->options->planned;
    int rc =
        planned ? precondition_guard_uploads (planned, self->items, self->n, err) : 0;

    self->started = rc == 0;
    return rc < 0 ? rc
                  : remote_copy_files (self->apply->from->dfs, dfs, self->items,
                                       self->n, &self->options, err);
}

static void batch_done (void *arg, int code, const dfs_error_t *err)
{
    batch_t *self = arg;
    apply_t *apply = self->apply;

    apply->running--;
    for (size_t i = 0; i < self->n; i++) {
        remote_copy_item_t *item = &self->items[i];
        if (code < 0 && !self->started)
            item->code = fail (&item->error, code, "%s", err->text);
        if (item->code < 0)
            apply_record_failure (apply, item->dest, &item->error);
        else if (item->same) {
            apply->done->files_total--;
            apply->done->bytes_total -= item->size;
        } else {
            apply->done->files++;
            apply->done->bytes += item->size;
        }
        free ((char *)(uintptr_t)item->source);
        free ((char *)(uintptr_t)item->dest);
    }
    free (self);
}

static void batch_send (batch_t **self_p)
{
    batch_t *self = *self_p;

    *self_p = NULL;
    if (!self)
        return;
    apply_wait_for_calls (self->apply, BATCHES_MAX);
    apply_start (self->apply, batch_run, self, batch_done);
}

static void batch_add (batch_t **self_p, apply_t *apply, const link_change_t *change)
{
    if (!*self_p) {
        *self_p = memory_zalloc (sizeof **self_p);
        (*self_p)->apply = apply;
        (*self_p)->options = (remote_copy_options_t){
            .flags = DFS_PUT_CREATE |
                     (apply->options->no_clobber ? 0 : DFS_PUT_REPLACE) |
                     (apply->options->parents ? DFS_PUT_PARENTS : 0),
            .allow_plaintext = apply->options->allow_plaintext,
            .cancel = &apply->canceled,
            .pace = apply_on_fetch,
            .arg = apply,
            .base = apply->options->base ? apply->options->base->dfs : NULL,
            .window = &apply->window};
    }
    batch_t *self = *self_p;
    self->items[self->n++] = (remote_copy_item_t){
        .source = link_path_join (apply->from->path, change->path),
        .dest = link_path_join (apply->to->path, apply_dest_of (change)),
        .maybe_same = change->maybe_same || change->other_key,
        .exists = change->exists && !apply->options->planned};
    self->bytes += change->size;
    if (self->n == REMOTE_COPY_MAX_FILES || self->bytes >= BATCH_BYTES)
        batch_send (self_p);
}

void apply_copy_files (apply_t *self, const link_plan_t *plan)
{
    batch_t *batch = NULL;

    for (size_t i = 0; i < plan->n_changes && !self->canceled; i++)
        if (plan->changes[i].action == LINK_FILE &&
            apply_is_wanted (self, &plan->changes[i]))
            batch_add (&batch, self, &plan->changes[i]);
    if (batch)
        batch_send (&batch);
    apply_wait_for_calls (self, 1);
}
