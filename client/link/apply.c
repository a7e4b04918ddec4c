/* SPDX-License-Identifier: MPL-2.0 */
/* The plan is applied in phases. The operations of one phase run in parallel, and all
 * of them end before the next phase begins. Their completion callbacks run in the
 * calling thread. */
#include "client/link/apply_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/link/attributes.h"
#include "client/link/key_dirs.h"
#include "client/link/planner/list_stream.h"
#include "client/link/precondition.h"
#include "client/tool/bucket_remove.h"
#include "common/clock.h"
#include "common/error.h"
#include "common/memory.h"
#include "common/units.h"

#define REPORT_MS 100

const char *apply_dest_of (const link_change_t *change)
{
    return change->dest_path ? change->dest_path : change->path;
}

/* Returns true if CODE means that an obstacle has appeared since the plan was made. */
static bool is_conflict (const apply_t *self, int code)
{
    return self->options->planned && (code == DFS_EEXIST || code == DFS_ENOTEMPTY ||
                                      code == DFS_EISDIR || code == DFS_ENOTDIR);
}

void apply_record_failure (apply_t *self, const char *path, const dfs_error_t *err)
{
    int code = is_conflict (self, err->code) ? DFS_ECONFLICT : err->code;

    self->done->failed++;
    if (self->code == 0)
        self->code = fail (&self->error, code, "%.100s: %.380s", path, err->text);
    if (self->options->failed && err->code != DFS_ECANCELED)
        self->options->failed (path, err, self->options->arg);
}

/* --- calls in flight --- */

void apply_wait_for_calls (apply_t *self, size_t limit)
{
    do {
        dfs_poll (self->to->dfs, self->running >= limit && limit > 0 ? REPORT_MS : 0);
        self->done->fetched = atomic_load (&self->fetched);
        if (!self->canceled && self->options->progress &&
            self->options->progress (self->done, self->options->arg))
            self->canceled = true;
    } while (self->running >= limit);
}

void apply_start (apply_t *self, dfs_call_f *call, void *arg, dfs_done_f *done)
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
    const link_removal_t *removal;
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
    if (rc == 0 && self->change->has_xattrs)
        attr.mode &= ~0077u; /* until it has its ACL */
    if (rc == 0)
        rc = dfs_at_make (self->apply->to->dfs, (dfs_at_t){0, self->path}, &attr, NULL,
                          NULL, err);
    /* An existing file was created by the previous run. */
    return rc == DFS_EEXIST && !self->apply->options->planned ? 0 : rc;
}

static int make_parents (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    char *parent = memory_strndup (path, (size_t)(strrchr (path, '/') - path));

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
    if (rc == 0)
        rc =
            link_set_attributes (self->apply->from, dfs, self->path, self->change, err);
    /* Setting the owner, which set-ID bits also need, has cleared the capabilities. */
    if (rc == 0 && self->change->type == DFS_FILE && self->change->has_xattrs &&
        (self->change->set & DFS_ATTR_UID || self->change->mode & MODE_SET_ID))
        rc = change_xattrs (self, err);
    return rc;
}

/* In a bucket, the file of a key may have the name of the directory or of a parent. */
static int make_directory (const meta_op_t *self, dfs_error_t *err)
{
    const link_tree_t *to = self->apply->to;
    const link_buckets_t *buckets = self->apply->options->buckets;
    const char *path = apply_dest_of (self->change);
    const int rc = dfs_mkdir (to->dfs, self->path, self->change->mode, true, err);
    const link_bucket_t *bucket = buckets && (rc == DFS_EEXIST || rc == DFS_ENOTDIR)
                                      ? link_bucket_set_find (buckets->set, path)
                                      : NULL;

    if (!bucket)
        return rc;
    char *top = link_path_join (to->path, bucket->path);
    char *object = memory_printf ("%s//%s", top,
                                  path + strlen (bucket->path) + (*bucket->path != 0));
    int made = remote_bucket_make_directory (to->dfs, object, err);
    if (made == 0)
        made = dfs_setattr (to->dfs, self->path, self->change->mode, UINT64_MAX, err);
    free (object);
    free (top);
    return made;
}

/* The brokers remove an implicit directory with its last object, even if the source has
 * kept it. */
static int change_directory (const meta_op_t *self, dfs_error_t *err)
{
    const link_apply_options_t *options = self->apply->options;
    int rc = change_attributes (self, err);

    if (rc == DFS_ENOENT && options->is_mirror && options->buckets &&
        link_bucket_set_find (options->buckets->set, self->change->path) &&
        (rc = make_directory (self, err)) == 0)
        rc = change_attributes (self, err);
    return rc;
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
        return change->type == DFS_DIRECTORY ? change_directory (self, err)
                                             : change_attributes (self, err);
    if (change->type == DFS_DIRECTORY)
        return make_directory (self, err);
    if (options->parents && (rc = make_parents (dfs, self->path, err)) < 0)
        return rc;
    if (options->planned && (rc = remove_old (self, false, err)) < 0)
        return rc;
    if (change->type == DFS_SYMLINK)
        rc = dfs_symlink (dfs, change->target ? change->target : "", self->path,
                          !options->planned && !options->no_clobber, err);
    else
        rc = make_special (self, err);
    if (rc == 0 &&
        (change->xattrs || change->type == DFS_SPECIAL)) /* it may inherit an ACL */
        rc = change_xattrs (self, err);
    return rc == 0
               ? link_set_attributes (self->apply->from, dfs, self->path, change, err)
               : rc;
}

static void defer_removal (apply_t *self, const link_removal_t *removal)
{
    ARRAY_GROW (self->by_name, self->by_name_cap, self->n_by_name);
    self->by_name[self->n_by_name++] = *removal;
}

static void op_done (void *arg, int code, const dfs_error_t *err)
{
    meta_op_t *self = arg;
    const link_change_t *change = self->change;

    self->apply->running--;
    if (code < 0 && self->removal && remover_is_needed (err))
        defer_removal (self->apply, self->removal);
    else if (code < 0)
        apply_record_failure (self->apply, self->path, err);
    /* A file below the directory could create it without its protection. */
    if (code < 0 && change && change->action == LINK_MAKE &&
        change->type == DFS_DIRECTORY)
        link_paths_add (&self->apply->skipped, change->path);
    free (self->path);
    free (self);
}

/* Starts the operation for CHANGE, or for REMOVAL if CHANGE is NULL. */
static void start_op (apply_t *self, const link_change_t *change,
                      const link_removal_t *removal)
{
    const char *path = change ? apply_dest_of (change) : removal->path;
    meta_op_t *op = memory_zalloc (sizeof *op);

    *op = (meta_op_t){self, change, removal, link_path_join (self->to->path, path)};
    apply_wait_for_calls (self, CALLS_MAX);
    apply_start (self, op_run, op, op_done);
}

/* --- the phases --- */

bool apply_is_wanted (const apply_t *self, const link_change_t *change)
{
    for (size_t i = 0; i < self->exposed.n; i++) {
        const char *dir = self->exposed.paths[i];
        size_t len = strlen (dir);
        if (len == 0 ||
            (strncmp (change->path, dir, len) == 0 && change->path[len] == '/'))
            return false;
    }
    return !link_paths_contain (&self->skipped, change->path) &&
           (!change->exists || !self->options->no_clobber);
}

/* Applies the changes of type ACT, either to directories or to all other files. */
static void apply_metadata (apply_t *self, const link_plan_t *plan,
                            enum link_action act, bool directories)
{
    for (size_t i = 0; i < plan->n_changes && !self->canceled; i++) {
        const link_change_t *change = &plan->changes[i];
        if (change->action == act && directories == (change->type == DFS_DIRECTORY) &&
            apply_is_wanted (self, change))
            start_op (self, change, NULL);
    }
    apply_wait_for_calls (self, 1);
}

static void prepare_keys (apply_t *self, const link_plan_t *plan)
{
    for (size_t i = 0; i < plan->n_key_dirs && !self->canceled; i++) {
        const link_key_dir_t *dir = &plan->key_dirs[i];
        if (link_paths_contain (&self->skipped, dir->path))
            continue;
        char *path = link_path_join (self->to->path,
                                     dir->dest_path ? dir->dest_path : dir->path);
        dfs_error_t err = {0};
        int rc = link_key_dir_prepare (self->from, dir, self->to->dfs, path,
                                       self->options->is_mirror, &err);
        if (rc < 0)
            apply_record_failure (self, path, &err);
        if (rc != 0)
            link_paths_add (&self->skipped, dir->path);
        self->done->again |= rc > 0;
        free (path);
        apply_wait_for_calls (self, 1);
    }
}

static void protect (apply_t *self, const link_paths_t *dirs, bool modes)
{
    for (size_t i = 0; i < dirs->n && !self->canceled; i++) {
        char *path = link_path_join (self->to->path, dirs->paths[i]);
        dfs_error_t cause, err;
        const int rc = (modes ? dfs_enforce_modes
                              : dfs_share_private) (self->to->dfs, path, true, &cause);
        /* An ordinary user copies only the files that this user can read. */
        const bool optional = modes && rc == DFS_EPERM && !self->options->is_mirror;
        if (rc < 0 && rc != DFS_ENOENT && !optional) {
            fail (&err, cause.code,
                  "cannot make the directory %s, so its files are not copied: %.300s",
                  modes ? "enforce modes" : "private", cause.text);
            apply_record_failure (self, path, &err);
            link_paths_add (&self->exposed, dirs->paths[i]);
        }
        free (path);
        apply_wait_for_calls (self, 1);
    }
}

/* In a mirror's bucket, the versions decide what a removal leaves. */
static bool needs_versions (const apply_t *self, const link_removal_t *removal)
{
    const link_apply_options_t *options = self->options;

    return removal->is_object ||
           (removal->directory && options->is_mirror && options->buckets &&
            link_bucket_set_find (options->buckets->set, removal->path));
}

static void apply_removals (apply_t *self, const link_plan_t *plan, bool replaced)
{
    for (size_t i = 0; self->options->remove && i < plan->n_removals && !self->canceled;
         i++) {
        const link_removal_t *removal = &plan->removals[i];
        if (removal->replaced == replaced && needs_versions (self, removal))
            defer_removal (self, removal);
        else if (removal->replaced == replaced)
            start_op (self, NULL, removal);
    }
    apply_wait_for_calls (self, 1);
    for (size_t i = 0; i < self->n_by_name && !self->canceled; i++) {
        char *path = link_path_join (self->to->path, self->by_name[i].path);
        dfs_error_t err = {0};
        if (link_buckets_remove (self->options->buckets, self->to, &self->by_name[i],
                                 &err) < 0)
            apply_record_failure (self, path, &err);
        free (path);
    }
    self->n_by_name = 0;
}

/* Counts the versions as files. */
static void count_versions (apply_t *self)
{
    const version_totals_t *versions = &self->options->buckets->totals;

    self->done->files = self->plan_done.files + versions->copied;
    self->done->bytes = self->plan_done.bytes + versions->bytes;
    self->done->files_total =
        self->plan_done.files_total + versions->copied + versions->waiting;
    self->done->bytes_total =
        self->plan_done.bytes_total + versions->bytes + versions->waiting_bytes;
    self->done->fetched = atomic_load (&self->fetched);
}

static int on_version_progress (void *arg)
{
    apply_t *self = arg;

    if (!self->canceled && clock_mono () >= self->reported_at + REPORT_MS * MS) {
        self->reported_at = clock_mono ();
        count_versions (self);
        self->canceled = self->options->progress &&
                         self->options->progress (self->done, self->options->arg);
    }
    return self->canceled;
}

/* The versions wait until every directory has its key, and is private if it must be. */
static void copy_versions (apply_t *self, const link_plan_t *plan)
{
    link_buckets_t *buckets = self->options->buckets;
    dfs_error_t err = {0};

    if (!buckets || plan->partial || self->canceled)
        return;
    for (size_t i = 0; i < self->exposed.n; i++)
        link_paths_add (&self->skipped, self->exposed.paths[i]);
    self->plan_done = *self->done;
    const int rc = link_buckets_copy (buckets, &self->skipped,
                                      self->code == 0 && !self->done->again, &err);
    count_versions (self);
    self->done->again |= buckets->again;
    self->done->failed += rc < 0;
    if (rc < 0 && self->code == 0)
        self->code = fail_from (&self->error, rc, &err);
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
        apply_record_failure (self, path, &err);
        link_paths_add (&self->skipped, removal->path);
        free (path);
    }
}

static void count_totals (const link_plan_t *plan, const apply_t *self)
{
    for (size_t i = 0; i < plan->n_changes; i++)
        if (plan->changes[i].action == LINK_FILE &&
            apply_is_wanted (self, &plan->changes[i])) {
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
    if (options->buckets) {
        options->buckets->pace = apply_on_fetch;
        options->buckets->progress = on_version_progress;
        options->buckets->apply_arg = &self;
    }
    apply_removals (&self, plan, true);
    if (!options->remove || self.code < 0)
        skip_symlinks (&self, plan);
    prepare_keys (&self, plan);
    count_totals (plan, &self);
    apply_metadata (&self, plan, LINK_MAKE, true);
    apply_directory_acls (&self, plan);
    protect (&self, &plan->private_dirs, false);
    protect (&self, &plan->enforcing_dirs, true);
    apply_copy_files (&self, plan);
    apply_metadata (&self, plan, LINK_MAKE, false);
    copy_versions (&self, plan);
    apply_metadata (&self, plan, LINK_ATTRIBUTES, false);
    /* Remove nothing after a failure, because a file that seems deleted may have been
     * moved to the place that failed. */
    if (self.code == 0 && !done->again)
        apply_removals (&self, plan, false);
    apply_metadata (&self, plan, LINK_ATTRIBUTES, true);
    read_window_destroy (&self.window);
    free (self.by_name);
    link_paths_clear (&self.exposed);
    link_paths_clear (&self.skipped);
    if (self.code == 0 && !done->again && options->remove)
        done->removed = plan->removed;
    if (self.canceled)
        return fail (err, DFS_ECANCELED, "canceled");
    return self.code < 0 ? fail (err, self.code, "%s", self.error.text) : 0;
}
