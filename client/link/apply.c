/* SPDX-License-Identifier: MPL-2.0 */
#include "client/link/apply.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/link/list_stream.h"
#include "client/link/precondition.h"
#include "common/error.h"
#include "common/units.h"

#define BATCHES     8          /* of files, at once */
#define BATCH_BYTES (64 * MIB) /* enough for one */
#define CALLS       256        /* under way or waiting */
#define REPORT_MS   100

typedef struct apply {
    const link_tree_t *from, *to;
    const link_apply_options_t *options;
    link_progress_t *done;
    atomic_ullong fetched;
    window_t window;
    size_t running;
    int code; /* the first failure */
    dfs_error_t error;
    atomic_bool canceled;
    link_paths_t
        exposed; /* directories that could not be made private; they get no content */
} apply_t;

static const char *dest_of (const link_change_t *change)
{
    return change->as ? change->as : change->path;
}

/* What is in the way was not there when that was planned. */
static bool is_new (const apply_t *self, int code)
{
    return self->options->then && (code == DFS_EEXIST || code == DFS_ENOTEMPTY ||
                                   code == DFS_EISDIR || code == DFS_ENOTDIR);
}

static void failed (apply_t *self, const char *path, const dfs_error_t *err)
{
    int code = is_new (self, err->code) ? DFS_ECONFLICT : err->code;

    self->done->failed++;
    if (self->code == 0)
        self->code = fail (&self->error, code, "%.100s: %.380s", path, err->text);
    if (self->options->failed && err->code != DFS_ECANCELED)
        self->options->failed (path, err, self->options->arg);
}

/* --- calls that are under way --- */

/* Tells how far it is; waits until fewer than MOST run. */
static void settle (apply_t *self, size_t most)
{
    do {
        dfs_poll (self->to->dfs, self->running >= most && most > 0 ? REPORT_MS : 0);
        self->done->fetched = atomic_load (&self->fetched);
        if (!self->canceled && self->options->progress &&
            self->options->progress (self->done, self->options->arg))
            self->canceled = true;
    } while (self->running >= most);
}

static void start (apply_t *self, dfs_call_f *call, void *arg, dfs_done_f *done)
{
    dfs_error_t err = {0};

    self->running++;
    if (!dfs_start (self->to->dfs, call, arg, done, &err))
        done (arg, err.code, &err);
}

/* One change of a name or of attributes. */
typedef struct touch {
    apply_t *apply;
    const link_change_t *change; /* NULL: PATH goes */
    char *path;
} touch_t;

/* Those of SET. */
static int set_some (dfs_t *dfs, const char *path, const link_change_t *change, int set,
                     dfs_error_t *err)
{
    const dfs_attr_t attr = {.mode = change->mode,
                             .uid = change->uid,
                             .gid = change->gid,
                             .mtime_ns = (int64_t)change->mtime_ns};

    if (set == (DFS_ATTR_MODE | DFS_ATTR_MTIME))
        return dfs_setattr (dfs, path, change->mode, change->mtime_ns, err);
    return set ? dfs_at_setattr (dfs, (dfs_at_t){0, path}, &attr, set, NULL, err) : 0;
}

/* As with cp -p, who may not give files away does not. */
static int set_attributes (dfs_t *dfs, const char *path, const link_change_t *change,
                           dfs_error_t *err)
{
    const int owner = DFS_ATTR_UID | DFS_ATTR_GID;
    int set = change->set & ~(change->type == DFS_SYMLINK ? DFS_ATTR_MODE : 0);
    int rc = set_some (dfs, path, change, set, err);

    return rc == DFS_EPERM && (set & owner)
               ? set_some (dfs, path, change, set & ~owner, err)
               : rc;
}

/* A device, pipe or socket: what it is only its attributes tell. */
static int make_special (const touch_t *self, dfs_error_t *err)
{
    const link_tree_t *from = self->apply->from;
    char *source = link_path_join (from->path, self->change->path);
    dfs_attr_t attr;
    int rc = dfs_at_stat (from->dfs, (dfs_at_t){0, source}, false, &attr, err);

    free (source);
    if (rc == 0)
        rc = dfs_at_make (self->apply->to->dfs, (dfs_at_t){0, self->path}, &attr, NULL,
                          NULL, err);
    /* by the run before this one */
    return rc == DFS_EEXIST && !self->apply->options->then ? 0 : rc;
}

static int make_above (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    char *above = strndup (path, (size_t)(strrchr (path, '/') - path));

    assert (above);
    int rc = *above ? dfs_mkdir (dfs, above, 0755, true, err) : 0;
    free (above);
    return rc;
}

/* What is there goes, if it is what the plan knew. */
static int remove_old (const touch_t *self, bool directory, dfs_error_t *err)
{
    dfs_t *dfs = self->apply->to->dfs, *then = self->apply->options->then;
    int rc = then ? precondition_remove (then, dfs, self->path, directory, err)
                  : dfs_unlink (dfs, self->path, directory, err);

    return rc == DFS_ENOENT ? 0 : rc;
}

static int change_xattrs (const touch_t *self, dfs_error_t *err)
{
    const link_tree_t *from = self->apply->from;
    const link_tree_t *base =
        self->change->act == LINK_MAKE ? NULL : self->apply->options->base;
    char *source = link_path_join (from->path, self->change->path);
    char *was = base ? link_path_join (base->path, self->change->path) : NULL;
    int rc = carry_xattrs (from->dfs, source, self->apply->to->dfs, self->path,
                           base ? base->dfs : NULL, was, err);

    free (source);
    free (was);
    return rc;
}

static int change_attributes (const touch_t *self, dfs_error_t *err)
{
    dfs_t *dfs = self->apply->to->dfs, *then = self->apply->options->then;
    int rc = then ? precondition_check_attributes (then, dfs, self->change, self->path, err) : 1;

    if (rc <= 0)
        return rc;
    rc = self->change->xattrs ? change_xattrs (self, err) : 0;
    return rc < 0 ? rc : set_attributes (dfs, self->path, self->change, err);
}

static int touch_run (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    const touch_t *self = arg;
    const link_change_t *change = self->change;
    const link_apply_options_t *options = self->apply->options;
    int rc = 0;

    if (!change)
        return remove_old (self, true, err);
    if (change->act == LINK_ATTRIBUTES)
        return change_attributes (self, err);
    if (change->type == DFS_DIRECTORY)
        return dfs_mkdir (dfs, self->path, change->mode, true, err);
    if (options->parents && (rc = make_above (dfs, self->path, err)) < 0)
        return rc;
    if (options->then && (rc = remove_old (self, false, err)) < 0)
        return rc;
    if (change->type == DFS_SYMLINK)
        rc = dfs_symlink (dfs, change->target ? change->target : "", self->path,
                          !options->then, err);
    else
        rc = make_special (self, err);
    if (rc == 0 && change->xattrs)
        rc = change_xattrs (self, err);
    return rc == 0 ? set_attributes (dfs, self->path, change, err) : rc;
}

static void touch_done (void *arg, int code, const dfs_error_t *err)
{
    touch_t *self = arg;

    self->apply->running--;
    if (code < 0)
        failed (self->apply, self->path, err);
    free (self->path);
    free (self);
}

/* CHANGE NULL: what is at PATH of the copy goes. */
static void touch (apply_t *self, const link_change_t *change, const char *path)
{
    touch_t *touched = calloc (1, sizeof *touched);

    assert (touched);
    *touched = (touch_t){self, change, link_path_join (self->to->path, path)};
    settle (self, CALLS);
    start (self, touch_run, touched, touch_done);
}

/* --- files --- */

typedef struct batch {
    apply_t *apply;
    carry_options_t options;
    carry_item_t items[CARRY_FILES];
    size_t n;
    uint64_t bytes;
    bool begun; /* each item has its own result */
} batch_t;

static void on_fetch (uint64_t bytes, const atomic_bool *cancel, void *arg)
{
    apply_t *self = arg;

    if (self->options->pace)
        self->options->pace (bytes, cancel, self->options->arg);
    atomic_fetch_add (&self->fetched, bytes);
}

static int batch_run (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    batch_t *self = arg;
    dfs_t *then = self->apply->options->then;
    int rc = then ? precondition_guard_uploads (then, self->items, self->n, err) : 0;

    self->begun = rc == 0;
    return rc < 0 ? rc
                  : carry_files (self->apply->from->dfs, dfs, self->items, self->n,
                                 &self->options, err);
}

static void batch_done (void *arg, int code, const dfs_error_t *err)
{
    batch_t *self = arg;
    apply_t *apply = self->apply;

    apply->running--;
    for (size_t i = 0; i < self->n; i++) {
        carry_item_t *item = &self->items[i];
        if (code < 0 && !self->begun)
            item->code = fail (&item->error, code, "%s", err->text);
        if (item->code < 0)
            failed (apply, item->dest, &item->error);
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
    settle (self->apply, BATCHES);
    start (self->apply, batch_run, self, batch_done);
}

static void batch_add (batch_t **self_p, apply_t *apply, const link_change_t *change)
{
    if (!*self_p) {
        *self_p = calloc (1, sizeof **self_p);
        assert (*self_p);
        (*self_p)->apply = apply;
        (*self_p)->options = (carry_options_t){
            .flags = DFS_PUT_CREATE |
                     (apply->options->no_clobber ? 0 : DFS_PUT_REPLACE) |
                     (apply->options->parents ? DFS_PUT_PARENTS : 0),
            .cancel = &apply->canceled,
            .pace = on_fetch,
            .arg = apply,
            .base = apply->options->base ? apply->options->base->dfs : NULL,
            .window = &apply->window};
    }
    batch_t *self = *self_p;
    self->items[self->n++] =
        (carry_item_t){.source = link_path_join (apply->from->path, change->path),
                       .dest = link_path_join (apply->to->path, dest_of (change)),
                       .unsure = change->unsure,
                       .there = change->there && !apply->options->then};
    self->bytes += change->size;
    if (self->n == CARRY_FILES || self->bytes >= BATCH_BYTES)
        batch_send (self_p);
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
    return !change->there || !self->options->no_clobber;
}

static void copy_files (apply_t *self, const link_plan_t *plan)
{
    batch_t *batch = NULL;

    for (size_t i = 0; i < plan->n_changes && !self->canceled; i++)
        if (plan->changes[i].act == LINK_FILE && is_wanted (self, &plan->changes[i]))
            batch_add (&batch, self, &plan->changes[i]);
    if (batch)
        batch_send (&batch);
    settle (self, 1);
}

/* --- all of it --- */

/* Names and attributes of ACT: of directories, or of everything else. */
static void change_names (apply_t *self, const link_plan_t *plan, enum link_action act,
                          bool directories)
{
    for (size_t i = 0; i < plan->n_changes && !self->canceled; i++) {
        const link_change_t *change = &plan->changes[i];
        if (change->act == act && directories == (change->type == DFS_DIRECTORY) &&
            is_wanted (self, change))
            touch (self, change, dest_of (change));
    }
    settle (self, 1);
}

static void protect (apply_t *self, const link_plan_t *plan)
{
    for (size_t i = 0; i < plan->privates.n && !self->canceled; i++) {
        char *path = link_path_join (self->to->path, plan->privates.paths[i]);
        dfs_error_t why, err;
        if (dfs_share_private (self->to->dfs, path, true, &why) < 0 &&
            why.code != DFS_ENOENT) {
            fail (&err, why.code,
                  "cannot make the directory private, so its files are not copied: "
                  "%.300s",
                  why.text);
            failed (self, path, &err);
            link_paths_add (&self->exposed, plan->privates.paths[i]);
        }
        free (path);
        settle (self, 1);
    }
}

static void remove_gone (apply_t *self, const link_plan_t *plan, bool replaced)
{
    if (self->options->remove)
        for (size_t i = 0; i < plan->n_gone && !self->canceled; i++)
            if (plan->gone[i].replaced == replaced)
                touch (self, NULL, plan->gone[i].path);
    settle (self, 1);
}

static void count (const link_plan_t *plan, const apply_t *self)
{
    for (size_t i = 0; i < plan->n_changes; i++)
        if (plan->changes[i].act == LINK_FILE && is_wanted (self, &plan->changes[i])) {
            self->done->files_total++;
            self->done->bytes_total += plan->changes[i].size;
        }
}

int link_apply (const link_tree_t *from, const link_tree_t *to, const link_plan_t *plan,
                const link_apply_options_t *options, link_progress_t *done, dfs_error_t *err)
{
    apply_t self = {.from = from, .to = to, .options = options, .done = done};

    *done = (link_progress_t){0};
    window_init (&self.window);
    count (plan, &self);
    remove_gone (&self, plan, true);
    change_names (&self, plan, LINK_MAKE, true);
    protect (&self, plan);
    copy_files (&self, plan);
    change_names (&self, plan, LINK_MAKE, false);
    change_names (&self, plan, LINK_ATTRIBUTES, false);
    /* What could not be copied may be what was moved from there. */
    if (self.code == 0)
        remove_gone (&self, plan, false);
    change_names (&self, plan, LINK_ATTRIBUTES, true);
    window_destroy (&self.window);
    link_paths_clear (&self.exposed);
    if (self.code == 0 && options->remove)
        done->removed = plan->removed;
    if (self.canceled)
        return fail (err, DFS_ECANCELED, "canceled");
    return self.code < 0 ? fail (err, self.code, "%s", self.error.text) : 0;
}
