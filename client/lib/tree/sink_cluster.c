/* SPDX-License-Identifier: MPL-2.0 */
/* Applies steps to a cluster. Steps that are a single change travel in one batch. The
 * others, and the files that cannot be cloned, run in the threads of the handle. */
#include <inttypes.h>

#include "client/lib/session/async.h"
#include "client/lib/tree/job.h"
#include "common/thread/mailbox.h"
#include "common/units.h"
#include "msgs/features.h"

#define STEPS_MAX      128 /* that run at a time */
#define TRANSFERS_MAX  8
#define TRANSFER_BYTES (64 * MIB)
#define PROGRESS_MS    100

/* --- attributes --- */

static bool has_only_mode_and_time (const archive_attributes_t *set)
{
    return set->uid == ID_NONE && set->gid == ID_NONE && set->xattrs.n == 0;
}

/* A directory gets its default ACL after its entries, unless it must replace an
 * inherited one (KEEP_DEFAULT_ACL). An inherited ACL limits only the topmost new
 * directory, which guards the others (KEEP_ACL). */
static int copy_xattrs (const tree_job_t *self, tree_item_t *item)
{
    const tree_options_t *options = &self->options;
    const tree_step_t *step = &item->step;
    const bool exists = step->to.type != DFS_NONE,
               merges = options->base && exists && step->phase != TREE_NODE;
    char *base_path = merges ? tree_join (options->base->path, step->from.path) : NULL;
    const remote_xattrs_options_t how = {
        .base = merges ? options->base->dfs : NULL,
        .base_path = base_path,
        .follow = !*step->from.path && options->follow_from,
        .same_cluster = options->same_cluster,
        .inherit = job_inherits (self, &step->from),
        .no_default_acl = job_inherits (self, &step->from) &&
                          step->phase == TREE_DIRECTORY &&
                          !(step->set & KEEP_DEFAULT_ACL),
        .no_limit = step->set & KEEP_ACL};
    const int rc = remote_copy_xattrs (options->from.dfs, item->source, options->to.dfs,
                                       item->dest, &how, &item->error);

    free (base_path);
    return rc;
}

/* Limits *MODE to the permissions that an inherited or a merged ACL has left. */
static int keep_inherited_mode (const tree_job_t *self, tree_item_t *item,
                                uint32_t *mode)
{
    tree_entry_t now;
    const int rc =
        tree_stat (&self->options.to, item->step.to.path, 0, &now, &item->error);

    if (job_inherits (self, &item->step.from) || now.mode != item->step.to.mode)
        *mode &= now.mode | ~0077u;
    tree_entry_clear (&now);
    return rc;
}

static int set_attributes (const tree_job_t *self, tree_item_t *item)
{
    const tree_step_t *step = &item->step;
    archive_attributes_t set =
        tree_attributes (self, &step->from, &step->to, step->phase == TREE_NODE).set;
    const bool xattrs =
        step->phase == TREE_NODE
            ? step->from.xattrs_hash || step->from.special
            : (step->phase != TREE_FINISH || job_inherits (self, &step->from)) &&
                  step->set & KEEP_XATTRS;
    int rc = self->between && xattrs ? copy_xattrs (self, item) : 0;

    if (rc == 0 && set.mode != UINT32_MAX &&
        (job_inherits (self, &step->from) ||
         (self->options.base && step->to.type != DFS_NONE && step->phase != TREE_NODE)))
        rc = keep_inherited_mode (self, item, &set.mode);
    if (step->phase == TREE_DIRECTORY) /* the user must be able to fill it */
        set.mode |= S_IRWXU;
    if (rc == 0)
        rc = has_only_mode_and_time (&set)
                 ? dfs_setattr (self->options.to.dfs, item->dest, set.mode,
                                set.mtime_ns, &item->error)
                 : archive_set (self->options.to.dfs, item->dest, &set, &item->error);
    /* Setting the owner has cleared the capabilities. */
    if (rc == 0 && self->between && step->from.type == DFS_FILE &&
        step->from.xattrs_hash && !has_only_mode_and_time (&set))
        rc = copy_xattrs (self, item);
    xattr_set_clear (&set.xattrs);
    return rc;
}

/* --- single steps --- */

/* A sync has seen that the name is free, so another entry there is a conflict. */
static bool accepts_existing (const tree_job_t *self)
{
    return self->between || !self->options.compare;
}

/* The key comes first, because a user may create an encrypted directory where that user
 * may not encrypt an existing one. */
static int make_directory (const tree_job_t *self, tree_item_t *item)
{
    const tree_step_t *step = &item->step;
    const bool is_new = step->to.type == DFS_NONE;
    int rc = tree_set_properties (self, item, step->set & KEEP_KEYS);

    if (rc == 0 && is_new && !item->removed)
        rc =
            dfs_mkdir (self->options.to.dfs, item->dest, tree_initial_mode (self, step),
                       accepts_existing (self), &item->error);
    if (rc < 0 || item->removed)
        return rc;
    if (step->set & (KEEP_MODE | KEEP_ATTRIBUTES) || (is_new && step->set & KEEP_KEYS))
        rc = set_attributes (self, item);
    if (rc == 0)
        rc = tree_set_properties (self, item, step->set & ~(unsigned)KEEP_KEYS);
    /* A later copy must not take it for a complete directory. */
    if (rc < 0 && is_new && !item->token && !self->options.mirror)
        dfs_rmdir (self->options.to.dfs, item->dest, NULL);
    return rc;
}

/* Like cp(1), a copy within a cluster does not turn a file into a link to itself. */
static int make_symlink (const tree_job_t *self, tree_item_t *item, bool replace)
{
    const tree_root_t link = {self->options.from.dfs, item->source},
                      to = {self->options.to.dfs, item->dest};
    const char *target = item->step.from.target ? item->step.from.target : "";
    const bool checks = replace && self->options.same_cluster && !self->options.exact;
    int rc = dfs_symlink (to.dfs, target, to.path, replace && !checks, &item->error);

    if (rc == DFS_EEXIST && checks &&
        (rc = tree_check_symlink (&link, &to, &item->error)) == 0)
        rc = dfs_symlink (to.dfs, target, to.path, true, &item->error);
    return rc;
}

static int make_node (const tree_job_t *self, tree_item_t *item)
{
    const tree_entry_t *from = &item->step.from;
    const bool replace = !self->options.no_replace && !self->options.guarded;
    dfs_t *dfs = self->options.to.dfs;
    int rc;

    if (from->remote_link && self->kept & KEEP_REMOTE)
        return tree_set_properties (self, item, KEEP_REMOTE);
    if (from->type == DFS_SYMLINK)
        rc = make_symlink (self, item, replace);
    else { /* it stays closed until it has its owner and its ACL */
        const uint32_t mode =
            from->special |
            (job_inherits (self, from) && !from->xattrs_hash ? from->mode & 0777
                                                             : 0600);
        rc = archive_make_special (dfs, item->dest, mode, from->rdev, &item->error);
        if (rc == DFS_EEXIST && replace &&
            (!self->options.compare || item->step.to.special) &&
            (rc = dfs_unlink (dfs, item->dest, false, &item->error)) == 0)
            rc = archive_make_special (dfs, item->dest, mode, from->rdev, &item->error);
    }
    return rc < 0 ? rc : set_attributes (self, item);
}

/* An existing name is replaced by a rename, so that it survives a failure. The
 * temporary name is the same in each run, so the next run removes a leftover. */
static int make_link (const tree_job_t *self, const tree_item_t *item, dfs_error_t *err)
{
    dfs_t *dfs = self->options.to.dfs;
    const char *path = item->dest;
    char *first = tree_join (self->options.to.path, item->step.first);
    char *temp = memory_printf ("%.*s.dfs-%016" PRIx64, (int)(tree_name (path) - path),
                                path, map_hash_bytes (path, strlen (path)));
    int rc = item->step.to.type == DFS_NONE ? archive_link (dfs, first, path, err)
                                            : DFS_EEXIST;

    if (rc == DFS_EEXIST && !self->options.no_replace) {
        rc = archive_link (dfs, first, temp, err);
        if (rc == DFS_EEXIST && (rc = dfs_unlink (dfs, temp, false, err)) == 0)
            rc = archive_link (dfs, first, temp, err);
        if (rc == 0 && (rc = dfs_rename (dfs, temp, path, false, err)) < 0)
            dfs_unlink (dfs, temp, false, NULL);
    }
    free (first);
    free (temp);
    return rc;
}

int sink_cluster_step (const tree_job_t *self, tree_item_t *item)
{
    switch (item->step.phase) {
    case TREE_DIRECTORY:
        return make_directory (self, item);
    case TREE_NODE:
        return make_node (self, item);
    case TREE_LINK:
        return make_link (self, item, &item->error);
    case TREE_SETTINGS:
        return tree_set_properties (self, item, item->step.set);
    default:
        return set_attributes (self, item);
    }
}

/* --- tasks --- */

/* One step, or the transfer of several files. */
typedef struct task {
    tree_job_t *job;
    mailbox_t *ended;
    tree_item_t **items;
    size_t n;
} task_t;

static void pace (uint64_t bytes, const atomic_bool *cancel, void *arg)
{
    tree_job_t *self = arg;

    if (self->options.pace)
        self->options.pace (bytes, cancel, self->options.arg);
    self->sent += bytes;
}

static void transfer (tree_job_t *self, tree_item_t **items, size_t n, dfs_error_t *err)
{
    const tree_options_t *options = &self->options;
    const remote_copy_options_t how = {
        .allow_plaintext = options->same_cluster && !(options->required & KEEP_KEY),

        .cancel = &self->cancel,
        .pace = pace,
        .arg = self,
        .base = options->base ? options->base->dfs : NULL,
        .window = &self->window};
    remote_copy_item_t *files = memory_calloc (n, sizeof *files);
    bool renews = false;

    for (size_t i = 0; i < n; i++)
        renews |= items[i]->step.to.obsolete;
    renews = renews && client_has_level (options->to.dfs, FEATURE_NEW_INODE);
    for (size_t i = 0; i < n; i++) {
        const tree_step_t *step = &items[i]->step;
        const bool exists = step->to.type == DFS_FILE;
        files[i] = (remote_copy_item_t){
            .source = items[i]->source,
            .dest = items[i]->dest,
            .maybe_same = step->unsure,
            .new_inode = step->to.obsolete && renews,
            .inherit_acls = job_inherits (self, &step->from),
            .denied = options->guarded ? ~step->from.mode & 0077 : 0,
            .exists = exists || !options->compare,
            .if_version = options->guarded && exists ? step->to.version : 0,
            .no_replace = options->no_replace || (options->guarded && !exists)};
    }
    remote_copy_files (options->from.dfs, options->to.dfs, files, n, &how, err);
    for (size_t i = 0; i < n; i++) {
        items[i]->error = files[i].error;
        items[i]->error.code = files[i].code;
        items[i]->same = files[i].same;
    }
    free (files);
}

static int run_task (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    task_t *task = arg;
    tree_item_t *first = *task->items;

    (void)dfs;
    if (first->step.phase == TREE_FILE)
        transfer (task->job, task->items, task->n, err);
    else
        first->error.code = sink_cluster_step (task->job, first);
    mailbox_push (task->ended, task);
    return 0;
}

/* Starts a task for the first of the N ITEMS, and returns how many of them it
 * covers. */
static size_t start_task (tree_job_t *self, mailbox_t *ended, tree_item_t **items,
                          size_t n)
{
    const size_t most = (*items)->step.phase == TREE_FILE ? REMOTE_COPY_MAX_FILES : 1;
    task_t *task = memory_alloc (sizeof *task);
    size_t count = 0;

    for (uint64_t bytes = 0; count < n && count < most && bytes < TRANSFER_BYTES;
         count++)
        bytes += items[count]->step.from.size;
    *task = (task_t){self, ended, items, count};
    if (!async_run (self->options.to.dfs, run_task, task))
        run_task (NULL, task, &(dfs_error_t){0});
    return count;
}

static void run_tasks (tree_job_t *self, tree_item_t **items, size_t n)
{
    const size_t most = (*items)->step.phase == TREE_FILE ? TRANSFERS_MAX : STEPS_MAX;
    mailbox_t *ended = mailbox_new ();

    for (size_t next = 0, running = 0;; job_progress (NULL, self)) {
        for (; next < n && running < most && !job_stopped (self); running++)
            next += start_task (self, ended, items + next, n - next);
        if (running == 0)
            break;
        task_t *task = mailbox_wait (ended, PROGRESS_MS);
        for (size_t i = 0; task && i < task->n; i++)
            tree_complete (self, task->items[i]);
        running -= task != NULL;
        free (task);
    }
    mailbox_destroy (&ended, NULL);
}

/* --- batches --- */

/* Returns true if ITEM is the single CHANGE. */
static bool is_change (const tree_job_t *self, const tree_item_t *item,
                       dfs_change_t *change)
{
    const tree_step_t *step = &item->step;
    const bool directory = step->to.type == DFS_DIRECTORY;

    switch (step->phase) {
    case TREE_REPLACE:
    case TREE_DELETE:
        *change = (dfs_change_t){
            directory && !self->between ? DFS_CHANGE_RMDIR : DFS_CHANGE_UNLINK,
            directory, item->dest, .if_version = directory ? 0 : step->to.version};
        return true;
    case TREE_DIRECTORY:
        *change = (dfs_change_t){DFS_CHANGE_MKDIR, accepts_existing (self), item->dest,
                                 .mode = tree_initial_mode (self, step)};
        return !step->set;
    case TREE_FILE:
        /* A clone inherits ACLs. It may keep the set-ID bits, but does not copy the
         * owner. */
        *change = (dfs_change_t){DFS_CHANGE_CLONE, self->options.no_replace,
                                 item->source, .other = item->dest};
        return self->options.same_cluster && job_inherits (self, &step->from) &&
               !(self->kept & KEEP_IDS) && !(step->from.mode & MODE_SET_ID);
    case TREE_ATTRIBUTES:
    case TREE_FINISH: {
        archive_attributes_t set =
            tree_attributes (self, &step->from, &step->to, false).set;
        const bool simple =
            has_only_mode_and_time (&set) && !(step->set & KEEP_XATTRS) &&
            (!job_inherits (self, &step->from) || set.mode == UINT32_MAX);
        *change = (dfs_change_t){DFS_CHANGE_SETATTR, .path = item->dest,
                                 .mode = set.mode, .mtime_ns = set.mtime_ns};
        xattr_set_clear (&set.xattrs);
        return simple;
    }
    default:
        return false;
    }
}

void sink_cluster (tree_job_t *self, tree_item_t **items, size_t n)
{
    const bool files = (*items)->step.phase == TREE_FILE;
    dfs_change_t *changes = memory_calloc (n, sizeof *changes);
    tree_item_t **batched = memory_calloc (n, sizeof (tree_item_t *));
    size_t n_changes = 0, n_tasks = 0;

    for (size_t i = 0; i < n; i++)
        if (is_change (self, items[i], &changes[n_changes]))
            batched[n_changes++] = items[i];
        else
            items[n_tasks++] = items[i];
    if (n_changes > 0) /* a clone reads the version of the source's handle */
        dfs_change_many (files ? self->options.from.dfs : self->options.to.dfs, changes,
                         n_changes, NULL);
    for (size_t i = 0; i < n_changes; i++)
        if (files && changes[i].err.code == DFS_EXDEV)
            items[n_tasks++] = batched[i];
        else {
            batched[i]->error = changes[i].err;
            batched[i]->event.cloned = files;
            tree_complete (self, batched[i]);
        }
    free (batched);
    free (changes);
    if (n_tasks > 0)
        run_tasks (self, items, n_tasks);
}
