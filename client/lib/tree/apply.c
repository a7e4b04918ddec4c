/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the phases of a plan in bounded batches. A batch runs in waves of independent
 * steps, and each wave ends before the next one begins. After a failure, the paths that
 * depend on the step are blocked, so no content arrives without its protection. */
#include <inttypes.h>

#include "client/lib/tree/job.h"
#include "common/units.h"

#define BATCH_BYTES (16 * MIB)
#define LOCAL_FILES 1024 /* in one upload or download */

/* --- results --- */

/* A user who may only add files cannot change the directory that receives them. */
static bool is_drop_directory (const tree_job_t *self, const tree_item_t *item)
{
    dfs_rights_t rights = {0};

    return self->options.to.dfs && item->step.to.type == DFS_DIRECTORY &&
           !*item->step.to.path &&
           dfs_rights (self->options.to.dfs, item->dest, NULL, &rights, NULL, NULL,
                       NULL) == 0 &&
           rights.right == DFS_RIGHT_ADD;
}

/* Returns true if the failure of ITEM is none of the job. */
static bool is_tolerated (tree_job_t *self, const tree_item_t *item)
{
    const tree_step_t *step = &item->step;
    const int code = item->error.code;

    if (step->phase == TREE_LINK && !tree_is_outage (code) &&
        (!self->between || code == DFS_EXDEV || code == DFS_EPERM ||
         code == DFS_ENOENT)) {
        job_lose (self, &step->from, KEEP_LINKS);
        plan_file (self, &step->from, &step->to);
        return true;
    }
    if (code == DFS_EPERM && step->phase == TREE_NODE && step->from.special &&
        !self->between) {
        job_lose (self, &step->from, KEEP_SPECIALS);
        self->result.skipped++;
        return true;
    }
    if (code == DFS_EPERM)
        return !item->event.properties && !(step->set & KEEP_PROTECTION) &&
               is_drop_directory (self, item);
    if (step->phase == TREE_FINISH && !step->from.path) /* the directory was deleted */
        return code == DFS_ENOENT || code == DFS_ENOTDIR || code == DFS_ECONFLICT;
    if (code == DFS_ENOENT && step->phase == TREE_FILE)
        return self->options.compare && !self->between &&
               job_vanished (self, &step->from);
    return code == DFS_ENOENT && tree_step_deletes (step);
}

/* Returns true if the cluster does not answer, or has pruned the version being read. */
static bool is_unavailable (const tree_root_t *tree)
{
    tree_entry_t top;
    const int rc = tree_stat (tree, "", 0, &top, NULL);

    tree_entry_clear (&top);
    return tree_is_outage (rc) || rc == DFS_EPRUNED;
}

static void report_failure (tree_job_t *self, tree_item_t *item)
{
    const tree_step_t *step = &item->step;

    if (item->error.code == DFS_ECANCELED)
        self->cancel = self->result.stopped = true;
    if (job_stopped (self))
        return;
    const bool tolerated = is_tolerated (self, item);
    if (step->phase == TREE_FILE || step->phase == TREE_NODE ||
        (step->phase < TREE_FILE && step->phase != TREE_UNLOCK && !tolerated))
        spool_put (&self->blocked, step->to.path, NULL);
    if (tolerated)
        return;
    if (!*item->error.text)
        fail (&item->error, item->error.code, "%s", dfs_error_text (item->error.code));
    item->event.kind = TREE_FAILED;
    item->event.error = &item->error;
    job_emit (self, item->event);
    if (tree_is_outage (item->error.code) &&
        (step->phase != TREE_FILE || item->event.cloned))
        self->result.stopped = true;
    /* One failed transfer may concern only its own chunks or history. */
    else if (self->between && self->result.failed % REMOTE_COPY_MAX_FILES == 0)
        self->result.stopped |=
            is_unavailable (&self->options.from) || is_unavailable (&self->options.to);
}

void tree_complete (tree_job_t *self, tree_item_t *item)
{
    const tree_options_t *options = &self->options;
    const tree_step_t *step = &item->step;
    dfs_progress_t *progress = &self->result.progress;

    if (item->error.code < 0 && options->recover && !job_stopped (self)) {
        const int rc = options->recover (step, options->arg, &item->error);
        item->error.code = rc == TREE_RETRY ? sink_cluster_step (self, item) : rc;
    }
    if (item->token)
        job_emit (self, (tree_event_t){TREE_NEW_VAULT, step, .token = item->token});
    if (item->error.code < 0)
        report_failure (self, item);
    else if (item->removed) {
        spool_put (&self->blocked, step->to.path, NULL);
        self->result.again = true;
    } else if (item->same) {
        progress->files_total--;
        progress->bytes_total -= step->from.size;
    } else {
        progress->files += step->phase == TREE_FILE;
        progress->bytes += item->event.size;
        job_lose (self, &step->from, item->lost);
        if (step->phase != TREE_DIRECTORY || step->to.type == DFS_NONE)
            job_emit (self, item->event);
    }
}

/* --- the limit on deletions --- */

typedef struct counter {
    tree_job_t *job;
    bool (*in_bucket) (const char *path, void *arg);
} counter_t;

static int count_below (const counter_t *self, const char *rel, uint64_t *count,
                        dfs_error_t *err)
{
    const tree_root_t *to = &self->job->options.to;
    char *path = tree_join (to->path, rel);
    dfs_usage_t usage = {0};
    const int rc = dfs_usage (to->dfs, (dfs_at_t){0, path}, &usage, err);

    *count += usage.files + usage.directories + usage.others +
              (self->in_bucket ? usage.versions + usage.markers : 0);
    free (path);
    return rc == DFS_ENOENT ? 0 : rc;
}

static int count_deletion (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    const counter_t *self = arg;
    const bool directory = step->to.type == DFS_DIRECTORY;
    uint64_t *count = &self->job->result.deletions;

    if (!tree_step_deletes (step) ||
        (directory && self->in_bucket &&
         self->in_bucket (step->to.path, self->job->options.arg)))
        return 0;
    ++*count;
    return directory ? count_below (self, step->to.path, count, err) : 0;
}

int tree_count_deletions (tree_job_t *self,
                          bool (*in_bucket) (const char *path, void *arg),
                          dfs_error_t *err)
{
    counter_t counter = {self, in_bucket};
    int rc = 0;

    if (!self->counted && self->between &&
        self->plan[TREE_REPLACE].count + self->plan[TREE_DELETE].count > 0 &&
        (in_bucket || self->options.scopes || !self->result.dest_entries)) {
        self->result.deletions = self->result.dest_entries = 0;
        if ((rc = count_below (&counter, "", &self->result.dest_entries, err)) == 0)
            rc = tree_steps (self, TREE_REPLACE, TREE_DELETE, count_deletion, &counter,
                             err);
    }
    self->counted = rc == 0;
    return rc;
}

void tree_confirm_deletions (tree_job_t *self, uint64_t n)
{
    self->confirmed = n;
}

/* tree_copy has no complete plan. It deletes only in the temporary copy of a move. A
 * comparison without DELETE_EXTRA only replaces entries. */
static void guard_deletions (tree_job_t *self)
{
    const tree_result_t *result = &self->result;
    dfs_error_t err = {0};

    if (self->options.dry_run || self->interruptible || self->fatal.code ||
        (!self->options.delete_extra && result->dest_entries))
        return;
    if (tree_count_deletions (self, NULL, &err) < 0)
        self->fatal = err;
    else if (result->deletions > self->confirmed &&
             result->deletions > tree_deletion_limit (result->dest_entries))
        fail (&self->fatal, DFS_ECONFLICT,
              "cannot delete %" PRIu64 " of %" PRIu64 " entries without a confirmation",
              result->deletions, result->dest_entries);
}

/* --- waves --- */

/* Transfers check for changes themselves. An old time would let the next run replace a
 * newer file, but the step of another name may have set that time already. */
static bool may_undo_change (const tree_step_t *step)
{
    return step->phase == TREE_NODE || step->phase == TREE_LINK ||
           (step->phase == TREE_ATTRIBUTES && step->to.type == DFS_FILE &&
            step->to.nlink <= 1);
}

/* Returns true if a sink must apply ITEM. */
static bool prepare (tree_job_t *self, tree_item_t *item)
{
    const tree_options_t *options = &self->options;
    const tree_step_t *step = &item->step;
    int rc = 0;

    if (job_stopped (self) || tree_is_blocked (self, step->to.path))
        return false;
    item->source = step->from.path ? job_source_path (self, step->from.path) : NULL;
    item->dest = tree_join (options->to.path, step->to.path);
    item->event =
        (tree_event_t){TREE_DONE, step, item->source, item->dest,
                       .size = step->phase == TREE_FILE ? step->from.size : 0};
    if (step->phase == TREE_REPLACE && self->result.unreadable && !self->between)
        rc = step->from.path ? fail (&item->error, DFS_ESYS, TREE_INCOMPLETE)
                             : TREE_SKIP;
    else if (step->phase == TREE_LINK && tree_is_blocked (self, step->first))
        rc = fail (&item->error, DFS_ENOENT,
                   "the first name of the file was not copied");
    else if (options->before && !options->dry_run)
        rc = options->before (step, options->arg, &item->error);
    else if (may_undo_change (step) && !options->dry_run)
        rc = job_check_replaced (self, &step->to, &item->error);
    item->error.code = rc < 0 ? rc : 0;
    if (rc < 0 || (rc == 0 && options->dry_run))
        tree_complete (self, item);
    return rc == 0 && !options->dry_run;
}

/* Where modes are enforced, the brokers may keep the wider mode of a replaced file. */
static void report_wider_modes (tree_job_t *self, const tree_item_t *items,
                                size_t count)
{
    const tree_entry_t **from = memory_calloc (count, sizeof (tree_entry_t *));
    const char **paths = memory_calloc (count, sizeof *paths);
    size_t n = 0;

    for (const tree_item_t *item = items; item < items + count; item++)
        if (item->dest && !item->error.code && item->step.to.modes_apply &&
            ~item->step.from.mode & 0044) {
            from[n] = &item->step.from;
            paths[n++] = item->dest;
        }
    dfs_stat_t *st = memory_calloc (n + 1, sizeof *st);
    int *codes = memory_calloc (n + 1, sizeof *codes);
    dfs_error_t err;
    if (n > 0 && tree_is_outage (dfs_stat_many (self->options.to.dfs, paths, n, false,
                                                st, codes, &err)))
        self->fatal = err;
    for (size_t i = 0; i < n; i++) {
        job_lose (self, from[i], st[i].mode & ~from[i]->mode & 0044 ? KEEP_MODE : 0);
        dfs_stat_clear (&st[i]);
    }
    free (codes);
    free (st);
    free (paths);
    free (from);
}

static void run_wave (tree_job_t *self, tree_item_t **items, size_t count)
{
    const bool files = (*items)->step.phase == TREE_FILE;
    size_t n = 0;

    for (size_t i = 0; i < count; i++)
        if (prepare (self, items[i]))
            items[n++] = items[i];
    if (n == 0 || job_stopped (self))
        return;
    if (files && !self->between)
        (self->options.to.dfs ? sink_upload : sink_download) (self, items, n);
    else if (self->options.to.dfs)
        sink_cluster (self, items, n);
    else {
        (*items)->error.code = sink_local_step (self, *items);
        tree_complete (self, *items);
    }
    job_progress (NULL, self);
}

/* A directory is created before its entries. It is deleted after them, and loses its
 * search permission after them. I is the position of STEP in its batch. */
static size_t wave_of (const tree_job_t *self, const tree_step_t *step, size_t i)
{
    size_t depth = *step->to.path != 0;

    /* One upload either may or may not replace its files. */
    if (step->phase == TREE_FILE)
        return self->between ? 0
                             : i / LOCAL_FILES * 2 + (job_spares_changes (self) &&
                                                      step->to.type != DFS_NONE);
    if (!self->options.to.dfs || self->options.dry_run)
        return i;
    for (const char *at = step->to.path; *at; at++)
        depth += *at == '/';
    if (step->phase == TREE_DIRECTORY)
        return depth;
    if (tree_step_deletes (step))
        return step->to.type == DFS_DIRECTORY ? SIZE_MAX - depth : 0;
    return step->from.type == DFS_DIRECTORY && !(step->from.mode & S_IXUSR)
               ? SIZE_MAX - depth
               : 0;
}

static int by_wave (const void *a, const void *b)
{
    const tree_item_t *x = *(tree_item_t *const *)a, *y = *(tree_item_t *const *)b;

    if (x->wave != y->wave)
        return x->wave < y->wave ? -1 : 1;
    return (x > y) - (x < y);
}

/* Applies one batch from the offset *AT of STEPS. Returns false at their end. */
static bool run_batch (tree_job_t *self, const spool_t *steps, uint64_t *at)
{
    const size_t cap = steps->count < TREE_BATCH ? (size_t)steps->count : TREE_BATCH;
    const uint64_t end = *at + BATCH_BYTES;
    size_t n = 0;

    if (job_stopped (self) || *at == steps->filed + steps->used)
        return false;
    tree_item_t *items = memory_calloc (cap, sizeof *items);
    tree_item_t **order = memory_calloc (cap, sizeof (tree_item_t *));
    for (; n < cap && *at < end && spool_read (steps, at, &items[n].step); n++) {
        items[n].wave = wave_of (self, &items[n].step, n);
        order[n] = &items[n];
    }
    qsort (order, n, sizeof (tree_item_t *), by_wave);
    for (size_t first = 0, i = 1; i <= n; i++)
        if (i == n || order[i]->wave != order[first]->wave) {
            run_wave (self, order + first, i - first);
            first = i;
        }
    if (self->between && items->step.phase == TREE_FILE && self->options.event &&
        !self->options.dry_run && !job_stopped (self))
        report_wider_modes (self, items, n);
    for (tree_item_t *item = items; item < items + n; item++) {
        tree_step_clear (&item->step);
        if (item->token)
            explicit_bzero (item->token, strlen (item->token));
        free (item->token);
        free (item->source);
        free (item->dest);
    }
    free (order);
    free (items);
    return true;
}

int tree_apply (tree_job_t *self, enum tree_phase first, enum tree_phase last,
                dfs_error_t *err)
{
    uint64_t at[TREE_PHASES] = {0};

    guard_deletions (self);
    for (enum tree_phase phase = first; phase <= last; phase++) {
        if (phase == TREE_DELETE && (self->result.failed || self->result.again))
            continue;
        while (run_batch (self, &self->plan[phase], &at[phase]))
            ;
        /* Copies replace the links that have failed. */
        while (phase == TREE_LINK &&
               (run_batch (self, &self->plan[TREE_FILE], &at[TREE_FILE]) ||
                run_batch (self, &self->plan[TREE_NODE], &at[TREE_NODE])))
            ;
    }
    if (self->cancel && !self->fatal.code)
        return fail (err, DFS_ECANCELED, "canceled");
    const dfs_error_t *failure = self->fatal.code ? &self->fatal : &self->failure;
    return failure->code ? fail_from (err, failure->code, failure) : 0;
}
