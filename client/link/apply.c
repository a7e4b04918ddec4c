/* SPDX-License-Identifier: MPL-2.0 */
/* The plan is applied in phases. The operations of one phase run in parallel, and all
 * of them end before the next phase begins. Their completion callbacks run in the
 * calling thread. */
#include "client/link/apply.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/link/attributes.h"
#include "client/link/key_dirs.h"
#include "client/link/list_stream.h"
#include "client/link/precondition.h"
#include "common/error.h"
#include "common/units.h"
#include "msgs/path.h"

#define BATCHES_MAX 8          /* concurrent batches of files */
#define BATCH_BYTES (64 * MIB) /* a batch is sent at this size */
#define CALLS_MAX   256        /* metadata calls that are running or queued */
#define REPORT_MS   100

typedef struct apply {
    const link_tree_t *from, *to;
    const link_apply_options_t *options;
    link_progress_t *done;
    atomic_ullong fetched;
    read_window_t window;
    size_t running;
    int code; /* the first failure */
    dfs_error_t error;
    atomic_bool canceled;
    link_paths_t
        /* Directories that could not be made private. Their content is not copied. */
        exposed;
    link_paths_t skipped; /* directories that lack their key, or whose name is taken */
} apply_t;

static const char *dest_of (const link_change_t *change)
{
    return change->dest_path ? change->dest_path : change->path;
}

/* Returns true if CODE means that an obstacle has appeared since the plan was made. */
static bool is_conflict (const apply_t *self, int code)
{
    return self->options->planned && (code == DFS_EEXIST || code == DFS_ENOTEMPTY ||
                                      code == DFS_EISDIR || code == DFS_ENOTDIR);
}

static void record_failure (apply_t *self, const char *path, const dfs_error_t *err)
{
    int code = is_conflict (self, err->code) ? DFS_ECONFLICT : err->code;

    self->done->failed++;
    if (self->code == 0)
        self->code = fail (&self->error, code, "%.100s: %.380s", path, err->text);
    if (self->options->failed && err->code != DFS_ECANCELED)
        self->options->failed (path, err, self->options->arg);
}

/* --- calls in flight --- */

/* Reports the progress, and waits until fewer than LIMIT calls are running. */
static void wait_for_calls (apply_t *self, size_t limit)
{
    do {
        dfs_poll (self->to->dfs, self->running >= limit && limit > 0 ? REPORT_MS : 0);
        self->done->fetched = atomic_load (&self->fetched);
        if (!self->canceled && self->options->progress &&
            self->options->progress (self->done, self->options->arg))
            self->canceled = true;
    } while (self->running >= limit);
}

static void start (apply_t *self, dfs_call_f *call, void *arg, dfs_done_f *done)
{
    dfs_error_t err = {0};

    self->running++;
    if (!dfs_start (self->to->dfs, call, arg, done, &err))
        done (arg, err.code, &err);
}

/* An operation that creates or removes one name, or changes its attributes. */
typedef struct meta_op {
    apply_t *apply;
    const link_change_t *change; /* NULL if PATH is to be removed */
    char *path;
} meta_op_t;

/* Creates a device, pipe or socket. The listing does not describe it fully, so its
 * attributes are read from the source. */
static int make_special (const meta_op_t *self, dfs_error_t *err)
{
    const link_tree_t *from = self->apply->from;
    char *source = link_path_join (from->path, self->change->path);
    dfs_attr_t attr;
    int rc = dfs_at_stat (from->dfs, (dfs_at_t){0, source}, false, &attr, err);

    free (source);
    if (rc == 0)
        rc = dfs_at_make (self->apply->to->dfs, (dfs_at_t){0, self->path}, &attr, NULL,
                          NULL, err);
    /* An existing file was created by the previous run. */
    return rc == DFS_EEXIST && !self->apply->options->planned ? 0 : rc;
}

static int make_parents (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    char *parent = strndup (path, (size_t)(strrchr (path, '/') - path));

    assert (parent);
    int rc = *parent ? dfs_mkdir (dfs, parent, 0755, true, err) : 0;
    free (parent);
    return rc;
}

/* Removes the operation's path. With options->planned, the path is removed only if it
 * is unchanged since the plan. */
static int remove_old (const meta_op_t *self, bool directory, dfs_error_t *err)
{
    dfs_t *dfs = self->apply->to->dfs, *planned = self->apply->options->planned;
    int rc = planned ? precondition_remove (planned, dfs, self->path, directory, err)
                     : dfs_unlink (dfs, self->path, directory, err);

    return rc == DFS_ENOENT ? 0 : rc;
}

static int change_xattrs (const meta_op_t *self, dfs_error_t *err)
{
    const link_tree_t *from = self->apply->from;
    const link_tree_t *base =
        self->change->action == LINK_MAKE ? NULL : self->apply->options->base;
    char *source = link_path_join (from->path, self->change->path);
    char *base_path = base ? link_path_join (base->path, self->change->path) : NULL;
    int rc = remote_copy_xattrs (from->dfs, source, self->apply->to->dfs, self->path,
                                 base ? base->dfs : NULL, base_path, err);

    free (source);
    free (base_path);
    return rc;
}

static int change_attributes (const meta_op_t *self, dfs_error_t *err)
{
    dfs_t *dfs = self->apply->to->dfs, *planned = self->apply->options->planned;
    int rc = planned ? precondition_check_attributes (planned, dfs, self->change,
                                                      self->path, err)
                     : 1;

    if (rc <= 0)
        return rc;
    rc = self->change->xattrs ? change_xattrs (self, err) : 0;
    return rc < 0 ? rc
                  : link_set_attributes (self->apply->from, dfs, self->path,
                                         self->change, err);
}

static int op_run (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    const meta_op_t *self = arg;
    const link_change_t *change = self->change;
    const link_apply_options_t *options = self->apply->options;
    int rc = 0;

    if (!change)
        return remove_old (self, true, err);
    if (change->action == LINK_ATTRIBUTES)
        return change_attributes (self, err);
    if (change->type == DFS_DIRECTORY)
        return dfs_mkdir (dfs, self->path, change->mode, true, err);
    if (options->parents && (rc = make_parents (dfs, self->path, err)) < 0)
        return rc;
    if (options->planned && (rc = remove_old (self, false, err)) < 0)
        return rc;
    if (change->type == DFS_SYMLINK)
        rc = dfs_symlink (dfs, change->target ? change->target : "", self->path,
                          !options->planned && !options->no_clobber, err);
    else
        rc = make_special (self, err);
    if (rc == 0 && change->xattrs)
        rc = change_xattrs (self, err);
    return rc == 0
               ? link_set_attributes (self->apply->from, dfs, self->path, change, err)
               : rc;
}

static void op_done (void *arg, int code, const dfs_error_t *err)
{
    meta_op_t *self = arg;

    self->apply->running--;
    if (code < 0)
        record_failure (self->apply, self->path, err);
    free (self->path);
    free (self);
}

/* Starts the operation for CHANGE, or the removal of PATH if CHANGE is NULL. PATH is
 * relative to the destination. */
static void start_op (apply_t *self, const link_change_t *change, const char *path)
{
    meta_op_t *op = calloc (1, sizeof *op);

    assert (op);
    *op = (meta_op_t){self, change, link_path_join (self->to->path, path)};
    wait_for_calls (self, CALLS_MAX);
    start (self, op_run, op, op_done);
}

/* --- files --- */

typedef struct batch {
    apply_t *apply;
    remote_copy_options_t options;
    remote_copy_item_t items[REMOTE_COPY_MAX_FILES];
    size_t n;
    uint64_t bytes;
    bool started; /* the copy has started, so each item has its own result */
} batch_t;

static void on_fetch (uint64_t bytes, const atomic_bool *cancel, void *arg)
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
            record_failure (apply, item->dest, &item->error);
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
    wait_for_calls (self->apply, BATCHES_MAX);
    start (self->apply, batch_run, self, batch_done);
}

static void batch_add (batch_t **self_p, apply_t *apply, const link_change_t *change)
{
    if (!*self_p) {
        *self_p = calloc (1, sizeof **self_p);
        assert (*self_p);
        (*self_p)->apply = apply;
        (*self_p)->options = (remote_copy_options_t){
            .flags = DFS_PUT_CREATE |
                     (apply->options->no_clobber ? 0 : DFS_PUT_REPLACE) |
                     (apply->options->parents ? DFS_PUT_PARENTS : 0),
            .allow_plaintext = apply->options->allow_plaintext,
            .cancel = &apply->canceled,
            .pace = on_fetch,
            .arg = apply,
            .base = apply->options->base ? apply->options->base->dfs : NULL,
            .window = &apply->window};
    }
    batch_t *self = *self_p;
    self->items[self->n++] =
        (remote_copy_item_t){.source = link_path_join (apply->from->path, change->path),
                             .dest = link_path_join (apply->to->path, dest_of (change)),
                             .maybe_same = change->maybe_same || change->other_key,
                             .exists = change->exists && !apply->options->planned};
    self->bytes += change->size;
    if (self->n == REMOTE_COPY_MAX_FILES || self->bytes >= BATCH_BYTES)
        batch_send (self_p);
}

static bool is_skipped (const apply_t *self, const char *path)
{
    for (size_t i = 0; i < self->skipped.n; i++)
        if (!*self->skipped.paths[i] || path_is_within (path, self->skipped.paths[i]))
            return true;
    return false;
}

static bool is_wanted (const apply_t *self, const link_change_t *change)
{
    for (size_t i = 0; i < self->exposed.n; i++) {
        const char *dir = self->exposed.paths[i];
        size_t len = strlen (dir);
        if (len == 0 ||
            (strncmp (change->path, dir, len) == 0 && change->path[len] == '/'))
            return false;
    }
    return !is_skipped (self, change->path) &&
           (!change->exists || !self->options->no_clobber);
}

static void copy_files (apply_t *self, const link_plan_t *plan)
{
    batch_t *batch = NULL;

    for (size_t i = 0; i < plan->n_changes && !self->canceled; i++)
        if (plan->changes[i].action == LINK_FILE && is_wanted (self, &plan->changes[i]))
            batch_add (&batch, self, &plan->changes[i]);
    if (batch)
        batch_send (&batch);
    wait_for_calls (self, 1);
}

/* --- the phases --- */

/* Applies the changes of type ACT, either to directories or to all other files. */
static void apply_metadata (apply_t *self, const link_plan_t *plan,
                            enum link_action act, bool directories)
{
    for (size_t i = 0; i < plan->n_changes && !self->canceled; i++) {
        const link_change_t *change = &plan->changes[i];
        if (change->action == act && directories == (change->type == DFS_DIRECTORY) &&
            is_wanted (self, change))
            start_op (self, change, dest_of (change));
    }
    wait_for_calls (self, 1);
}

static void prepare_keys (apply_t *self, const link_plan_t *plan)
{
    for (size_t i = 0; i < plan->n_key_dirs && !self->canceled; i++) {
        const link_key_dir_t *dir = &plan->key_dirs[i];
        if (is_skipped (self, dir->path))
            continue;
        char *path = link_path_join (self->to->path,
                                     dir->dest_path ? dir->dest_path : dir->path);
        dfs_error_t err = {0};
        int rc = link_key_dir_prepare (self->from, dir, self->to->dfs, path,
                                       self->options->is_mirror, &err);
        if (rc < 0)
            record_failure (self, path, &err);
        if (rc != 0)
            link_paths_add (&self->skipped, dir->path);
        self->done->again |= rc > 0;
        free (path);
        wait_for_calls (self, 1);
    }
}

static void make_private (apply_t *self, const link_plan_t *plan)
{
    for (size_t i = 0; i < plan->private_dirs.n && !self->canceled; i++) {
        char *path = link_path_join (self->to->path, plan->private_dirs.paths[i]);
        dfs_error_t cause, err;
        if (dfs_share_private (self->to->dfs, path, true, &cause) < 0 &&
            cause.code != DFS_ENOENT) {
            fail (&err, cause.code,
                  "cannot make the directory private, so its files are not copied: "
                  "%.300s",
                  cause.text);
            record_failure (self, path, &err);
            link_paths_add (&self->exposed, plan->private_dirs.paths[i]);
        }
        free (path);
        wait_for_calls (self, 1);
    }
}

static void apply_removals (apply_t *self, const link_plan_t *plan, bool replaced)
{
    if (self->options->remove)
        for (size_t i = 0; i < plan->n_removals && !self->canceled; i++)
            if (plan->removals[i].replaced == replaced)
                start_op (self, NULL, plan->removals[i].path);
    wait_for_calls (self, 1);
}

/* Skips each directory whose name a symlink still has, because its files would be
 * written outside the destination. */
static void skip_symlinks (apply_t *self, const link_plan_t *plan)
{
    for (size_t i = 0; i < plan->n_removals; i++) {
        const link_removal_t *removal = &plan->removals[i];
        dfs_error_t err = {0};
        if (!removal->diverts)
            continue;
        char *path = link_path_join (self->to->path, removal->path);
        fail (&err, DFS_ENOTDIR,
              "is a symlink; a recursive copy does not write through symlinks");
        record_failure (self, path, &err);
        link_paths_add (&self->skipped, removal->path);
        free (path);
    }
}

static void count_totals (const link_plan_t *plan, const apply_t *self)
{
    for (size_t i = 0; i < plan->n_changes; i++)
        if (plan->changes[i].action == LINK_FILE &&
            is_wanted (self, &plan->changes[i])) {
            self->done->files_total++;
            self->done->bytes_total += plan->changes[i].size;
        }
}

int link_apply (const link_tree_t *from, const link_tree_t *to, const link_plan_t *plan,
                const link_apply_options_t *options, link_progress_t *done,
                dfs_error_t *err)
{
    apply_t self = {.from = from, .to = to, .options = options, .done = done};

    *done = (link_progress_t){0};
    read_window_init (&self.window);
    apply_removals (&self, plan, true);
    if (!options->remove || self.code < 0)
        skip_symlinks (&self, plan);
    prepare_keys (&self, plan);
    count_totals (plan, &self);
    apply_metadata (&self, plan, LINK_MAKE, true);
    make_private (&self, plan);
    copy_files (&self, plan);
    apply_metadata (&self, plan, LINK_MAKE, false);
    apply_metadata (&self, plan, LINK_ATTRIBUTES, false);
    /* Remove nothing after a failure, because a file that seems deleted may have been
     * moved to the place that failed. */
    if (self.code == 0 && !done->again)
        apply_removals (&self, plan, false);
    apply_metadata (&self, plan, LINK_ATTRIBUTES, true);
    read_window_destroy (&self.window);
    link_paths_clear (&self.exposed);
    link_paths_clear (&self.skipped);
    if (self.code == 0 && !done->again && options->remove)
        done->removed = plan->removed;
    if (self.canceled)
        return fail (err, DFS_ECANCELED, "canceled");
    return self.code < 0 ? fail (err, self.code, "%s", self.error.text) : 0;
}
