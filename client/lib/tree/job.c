/* SPDX-License-Identifier: MPL-2.0 */
/* Creates jobs, keeps their plans, and reports their events. */
#include <unistd.h>

#include "client/lib/session/client.h"
#include "client/lib/tree/job.h"

tree_job_t *tree_job_new (const tree_options_t *options)
{
    tree_job_t *self = memory_zalloc (sizeof *self);

    self->options = *options;
    self->options.same_cluster |= options->from.dfs == options->to.dfs;
    self->between = options->from.dfs && options->to.dfs;
    self->kept = options->requested & (self->between ? KEEP_ALL : KEEP_FOR_ARCHIVE);
    if (!self->options.same_cluster) /* these name users and policies of the source */
        self->kept &=
            ~(unsigned)(KEEP_POLICY | KEEP_PERMISSIONS | KEEP_USER | KEEP_REMOTE);
    self->uid = geteuid ();
    self->gid = getegid ();
    for (int i = 0; i < TREE_PHASES; i++)
        self->plan[i].failure = &self->fatal;
    self->links.failure = self->blocked.failure = &self->fatal;
    self->deferred.failure = self->operands.failure = &self->fatal;
    read_window_init (&self->window);
    if (self->kept & (self->between ? KEEP_IDS | KEEP_LINKS : KEEP_ALL))
        job_examine (self);
    return self;
}

void tree_job_destroy (tree_job_t **self_p)
{
    tree_job_t *self = *self_p;

    if (!self)
        return;
    for (int i = 0; i < TREE_PHASES; i++)
        spool_clear (&self->plan[i]);
    spool_clear (&self->links);
    spool_clear (&self->blocked);
    spool_clear (&self->deferred);
    spool_clear (&self->operands);
    name_case_clear (&self->new_names);
    read_window_destroy (&self->window);
    free (self->result.next);
    free (self->dirs);
    free (self);
    *self_p = NULL;
}

const tree_result_t *tree_result (const tree_job_t *self)
{
    return &self->result;
}

/* --- the plan --- */

void tree_add (tree_job_t *self, const tree_step_t *step)
{
    spool_t *steps = &self->plan[step->phase];
    const uint64_t before = steps->filed + steps->used;

    if (self->options.drop && self->options.drop (step, self->options.arg))
        return;
    spool_add (steps, step);
    if (self->shallow && step->phase == TREE_REPLACE && step->to.type == DFS_DIRECTORY)
        spool_put (&self->deferred, step->to.path,
                   step); /* hides the scopes below it */
    self->pending += 1 + (size_t)(steps->filed + steps->used - before) / 768;
    if (step->phase == TREE_FILE) {
        self->result.progress.files_total++;
        self->result.progress.bytes_total += step->from.size;
    }
}

int tree_steps (const tree_job_t *self, enum tree_phase first, enum tree_phase last,
                tree_step_f *each, void *arg, dfs_error_t *err)
{
    tree_step_t step = {0};
    int rc = 0;

    for (enum tree_phase phase = first; phase <= last; phase++)
        for (uint64_t at = 0; rc >= 0 && spool_read (&self->plan[phase], &at, &step);)
            rc = each (&step, arg, err);
    tree_step_clear (&step);
    return self->fatal.code ? fail_from (err, self->fatal.code, &self->fatal) : rc;
}

bool tree_is_blocked (const tree_job_t *self, const char *rel)
{
    return self && (spool_covers (&self->blocked, rel) || self->fatal.code);
}

static int by_first_name (const void *rel, const void *source)
{
    const char *name = tree_name (*(char *const *)source);
    const size_t len = strcspn (rel, "/");
    const int order = strncmp (rel, name, len);

    return order ? order : -(name[len] != 0);
}

char *job_source_path (const tree_job_t *self, const char *rel)
{
    const tree_options_t *options = &self->options;
    char *const *source = options->sources
                              ? bsearch (rel, options->sources, options->n_sources,
                                         sizeof *source, by_first_name)
                              : NULL;

    return source ? memory_printf ("%s%s", *source, rel + strcspn (rel, "/"))
                  : tree_join (options->from.path, rel);
}

/* --- events --- */

bool job_stopped (const tree_job_t *self)
{
    return self->result.stopped || self->fatal.code;
}

int job_progress (const dfs_progress_t *running, void *arg)
{
    tree_job_t *self = arg;

    cursor_keep_alive (self->source);
    cursor_keep_alive (self->dest);
    self->result.progress.bytes_sent = self->sent + (running ? running->bytes_sent : 0);
    dfs_progress_t now = self->result.progress;
    now.files += running ? running->files : 0;
    now.bytes += running ? running->bytes : 0;
    if ((self->options.progress && self->options.progress (&now, self->options.arg)) ||
        (self->interruptible && client_interrupted (self->interruptible)))
        self->cancel = self->result.stopped = true;
    return self->cancel;
}

void job_emit (tree_job_t *self, tree_event_t event)
{
    const tree_step_t *step = event.step;
    char *source = NULL, *dest = NULL;
    const bool fails = event.kind == TREE_FAILED ||
                       (event.kind == TREE_UNREADABLE &&
                        (!self->between || event.error->code == DFS_ENAMETOOLONG));

    if (!event.source)
        event.source = source =
            job_source_path (self, step->from.path ? step->from.path : step->to.path);
    if (!event.dest)
        event.dest = dest = tree_join (self->options.to.path, step->to.path);
    if (!event.path)
        event.path = event.kind == TREE_LOST || event.kind == TREE_VANISHED
                         ? event.source
                         : event.dest;
    self->result.changes += event.kind == TREE_DONE;
    self->result.unreadable += event.kind == TREE_UNREADABLE;
    self->result.lost |= event.kind == TREE_LOST ? event.properties : 0;
    if (fails && self->result.failed++ == 0) {
        self->failure = *event.error;
        if (strncmp (event.error->text, event.path, strlen (event.path)) != 0)
            wrap (&self->failure, "%.150s", event.path);
    }
    if (self->options.event && self->options.event (&event, self->options.arg))
        self->cancel = self->result.stopped = true;
    free (source);
    free (dest);
}

static void emit_for (tree_job_t *self, const tree_entry_t *from, tree_event_t event)
{
    event.step = &(tree_step_t){TREE_PHASES, .from = *from, .to.path = from->path};
    job_emit (self, event);
}

bool job_refuse (tree_job_t *self, const tree_entry_t *from, unsigned cause, int code,
                 const char *text)
{
    dfs_error_t err;

    fail (&err, code, "%s", text);
    emit_for (self, from,
              (tree_event_t){TREE_FAILED, .error = &err, .properties = cause});
    return false;
}

void job_lose (tree_job_t *self, const tree_entry_t *from, unsigned lost)
{
    if (lost)
        emit_for (self, from, (tree_event_t){TREE_LOST, .properties = lost});
}

void job_unreadable (tree_job_t *self, const tree_entry_t *entry, bool in_source,
                     const dfs_error_t *err)
{
    char *path = in_source ? job_source_path (self, entry->path) : NULL;
    dfs_error_t cause;

    if (entry->denied)
        fail (&cause, DFS_EPERM, "omitted: no permission to read this directory");
    else
        fail (&cause, error_from_errno (entry->error), "%s", strerror (entry->error));
    emit_for (
        self, entry,
        (tree_event_t){TREE_UNREADABLE, .path = path, .error = err ? err : &cause});
    free (path);
}

/* If the top is gone too, or its disk was unmounted, the source must not look empty. */
bool job_vanished (tree_job_t *self, const tree_entry_t *from)
{
    dfs_t *dfs = self->options.from.dfs;
    char *first = memory_strndup (
        from->path, self->options.sources ? strcspn (from->path, "/") : 0);
    char *path = job_source_path (self, from->path),
         *top = job_source_path (self, first);
    tree_entry_t entry = {0}, dir = {0};
    tree_step_t operand = {0};

    spool_get (&self->operands, first, &operand);
    const bool vanished =
        tree_stat (&(tree_root_t){dfs, path}, "", 0, &entry, NULL) == 0 &&
        entry.type == DFS_NONE &&
        tree_stat (&(tree_root_t){dfs, top}, "", TREE_FOLLOW, &dir, NULL) == 0 &&
        dir.type == DFS_DIRECTORY && (dfs || dir.inode == operand.from.inode);
    if (vanished)
        emit_for (self, from, (tree_event_t){.kind = TREE_VANISHED});
    self->result.skipped += vanished;
    tree_step_clear (&operand);
    tree_entry_clear (&entry);
    tree_entry_clear (&dir);
    free (first);
    free (path);
    free (top);
    return vanished;
}

int job_check_replaced (const tree_job_t *self, const tree_entry_t *seen,
                        dfs_error_t *err)
{
    tree_entry_t now = {0};
    int rc = job_spares_changes (self)
                 ? tree_stat (&self->options.to, seen->path, 0, &now, err)
                 : 0;

    if (now.type != DFS_NONE && (now.type != seen->type || now.size != seen->size ||
                                 now.mtime_ns != seen->mtime_ns))
        rc = fail (err, DFS_ECONFLICT,
                   "not replaced, because it changed during the sync");
    tree_entry_clear (&now);
    return rc;
}
