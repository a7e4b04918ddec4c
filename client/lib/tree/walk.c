/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the tops of both trees, and feeds the entries of the source to the planner. */
#include "client/lib/session/client.h"
#include "client/lib/tree/job.h"

#define ROOT_INODE     1
#define DEFAULT_POLICY 1
#define PAUSE_BATCH    256

/* --- the tops --- */

/* Reads the nearest existing directory above REL. The user needs no permission above
 * the top. Inside the tree, a denial is an error: without its parent, a directory would
 * seem to have its own key, and a mirror would replace it. */
static void stat_above (tree_job_t *self, const tree_root_t *tree, const char *rel,
                        tree_entry_t *dir)
{
    char *path = tree_join (tree->path, rel);
    dfs_error_t err = {0};

    while (dir->type == DFS_NONE && !err.code && *path && strcmp (path, "/") != 0) {
        char *parent = tree_parent (path);
        free (path);
        path = parent;
        tree_entry_clear (dir);
        tree_stat (&(tree_root_t){tree->dfs, *path ? path : "."}, "",
                   TREE_FOLLOW |
                       (self->between && !self->options.exact ? TREE_XATTRS : 0),
                   dir, &err);
    }
    if (err.code && (err.code != DFS_EPERM || *rel) && err.code != DFS_ENOTDIR)
        self->fatal = err;
    free (path);
}

/* Returns true if a symlink was followed. Below the top, a file may be in the way. */
static bool stat_top (tree_job_t *self, const tree_root_t *tree, const char *rel,
                      bool follow, tree_entry_t *top)
{
    const bool xattrs = tree->dfs ? !self->options.mirror : self->kept & KEEP_XATTRS;
    const int flags = xattrs ? TREE_XATTRS : 0;
    dfs_error_t err = {0};

    tree_stat (tree, rel, flags, top, &err);
    follow = !*rel && top->type == DFS_SYMLINK &&
             (follow || (top->remote_link && !self->between));
    if (follow) {
        tree_entry_clear (top);
        tree_stat (tree, rel, flags | TREE_FOLLOW, top, &err);
    }
    if (err.code && !(err.code == DFS_ENOTDIR && (*rel || tree == &self->options.to))) {
        self->fatal = err;
        if (tree->dfs)
            wrap (&self->fatal, "%.200s", tree->path);
    }
    return follow;
}

static bool is_root (const tree_root_t *tree, const tree_entry_t *top)
{
    return tree->dfs && (top->inode & ~INODE_TAG_MASK) == ROOT_INODE;
}

/* A default ACL that an earlier run has copied is not the destination's own. */
static bool has_own_default_acl (const tree_dir_t *above, const tree_dir_t *top)
{
    return (tree_properties_of (&above->to) |
            (tree_properties_of (&top->to) & ~tree_properties_of (&top->from))) &
           KEEP_DEFAULT_ACL;
}

static void note_top (tree_job_t *self, tree_dir_t *top, bool followed)
{
    const tree_options_t *options = &self->options;
    const bool to_root = is_root (&options->to, &top->to);

    if (top->from.type == DFS_NONE && !self->fatal.code)
        fail (&self->fatal, DFS_ENOENT, "%.400s: no such file or directory",
              options->from.path);
    top->from.is_private |= options->top_private;
    self->at_root = to_root || is_root (&options->from, &top->from);
    self->keeps_top = options->sources || (to_root && !options->exact) ||
                      (followed && (options->compare || options->to.dfs));
    self->enforces = self->dirs->to.modes_apply || top->to.modes_apply;
    self->inherits = self->between && !options->exact &&
                     (!options->compare || has_own_default_acl (self->dirs, top));
    self->dirs->governed = tree_properties_of (&self->dirs->to) & KEEP_DEFAULT_ACL;
    self->dest_inode = top->to.inode;
}

/* Reads the entries REL of both trees, and the directories above them. */
static tree_dir_t find_top (tree_job_t *self, const char *rel, bool is_new)
{
    const tree_options_t *options = &self->options;
    tree_dir_t top = {0};
    bool followed = false;

    ARRAY_GROW (self->dirs, self->cap, 0);
    self->dirs[self->depth++] = (tree_dir_t){.from.policy = DEFAULT_POLICY};
    if (options->sources)
        top.from = (tree_entry_t){.type = DFS_DIRECTORY,
                                  .policy = DEFAULT_POLICY,
                                  .path = memory_strdup ("")};
    else
        stat_top (self, &options->from, rel, options->follow_from, &top.from);
    const bool directory = top.from.type == DFS_DIRECTORY;
    if (is_new || self->fatal.code || (!directory && !options->compare))
        top.to.path = memory_strdup (rel);
    else
        followed = stat_top (self, &options->to, rel, options->follow_to && directory,
                             &top.to);
    if (!self->fatal.code && self->between && directory && !options->sources &&
        (!*rel || top.from.key_id))
        stat_above (self, &options->from, rel, &self->dirs->from);
    if (!self->fatal.code &&
        (top.to.type != DFS_DIRECTORY || (self->between && (!*rel || top.to.key_id))))
        stat_above (self, &options->to, rel, &self->dirs->to);
    if (!*rel)
        note_top (self, &top, followed);
    return top;
}

/* --- the walk --- */

/* Enters the directories above PATH that an earlier job has passed. Returns false if
 * one of them is omitted. */
static bool resume_parents (tree_job_t *self, const char *path)
{
    const tree_options_t *options = &self->options;
    char *rel = tree_parent (path);
    tree_entry_t dir = {0};

    plan_advance (self, path);
    bool entered = strcmp (self->dirs[self->depth - 1].from.path, rel) == 0;
    if (!entered && !tree_is_blocked (self, rel) && resume_parents (self, rel) &&
        tree_stat (&options->from, rel, TREE_XATTRS, &dir, &self->fatal) == 0) {
        dir.excluded = options->exclude && options->exclude (&dir, options->arg);
        entered = dir.type == DFS_DIRECTORY && plan_entry (self, &dir, NULL);
        if (!entered)
            spool_put (&self->blocked, rel, NULL);
    }
    tree_entry_clear (&dir);
    free (rel);
    return entered;
}

static void apply_batch (tree_job_t *self)
{
    tree_apply (self, 0, TREE_PHASES - 1, NULL);
    for (int i = 0; i < TREE_PHASES; i++)
        spool_clear (&self->plan[i]);
    self->pending = 0;
}

static void plan_entries (tree_job_t *self, tree_cursor_t *source,
                          const tree_entry_t *top)
{
    const tree_options_t *options = &self->options;
    bool pausing = false;
    size_t count = 0;

    for (tree_entry_t *from; (from = cursor_peek (source)); top = NULL) {
        const bool blocked = tree_is_blocked (self, from->path);
        if (pausing && !blocked) {
            plan_advance (self, from->path);
            return;
        }
        const bool planned =
            !blocked && (top || !options->after || resume_parents (self, from->path)) &&
            plan_entry (self, from, top);
        if (options->pause) { /* it must know the last path of an omitted directory */
            free (self->result.next);
            self->result.next = memory_strdup (from->path);
            if (!planned && !blocked && from->type == DFS_DIRECTORY)
                spool_put (&self->blocked, from->path, NULL);
        }
        cursor_next (source, !planned && (top || !options->pause));
        if (++count % PAUSE_BATCH == 0)
            job_progress (NULL, self);
        if (self->interruptible &&
            self->pending >= (options->pause ? PAUSE_BATCH : TREE_BATCH)) {
            apply_batch (self);
            pausing = options->pause && options->pause (options->arg);
        }
    }
    free (self->result.next);
    self->result.next = NULL;
    plan_advance (self, NULL);
}

/* Plans the entry REL. A directory that no longer exists is skipped, because the
 * comparison of its parent finds the removal. */
static void plan_tree (tree_job_t *self, const char *rel, const tree_scope_t *scope,
                       bool is_new)
{
    tree_dir_t top = find_top (self, rel, is_new);
    const bool exists = top.to.type == DFS_DIRECTORY;
    const bool directories =
        top.from.type == DFS_DIRECTORY && (exists || top.to.type == DFS_NONE);

    if (!*rel && !directories && self->options.mirror && !self->fatal.code)
        fail (&self->fatal, DFS_ENOTDIR, "%.400s is not a directory",
              exists ? self->options.from.path : self->options.to.path);
    if (!job_stopped (self) && (!*rel || directories)) {
        self->shallow = scope && exists;
        self->source = cursor_open (self, true, &top.from, exists ? scope : NULL);
        if (self->options.compare)
            self->dest = cursor_open (self, false, &top.to, scope);
        plan_entries (self, self->source, &top.to);
        cursor_close (&self->dest);
        cursor_close (&self->source);
    }
    for (; self->depth > 0; self->depth--) {
        tree_entry_clear (&self->dirs[self->depth - 1].from);
        tree_entry_clear (&self->dirs[self->depth - 1].to);
    }
    tree_entry_clear (&top.from);
    tree_entry_clear (&top.to);
}

/* A scope may have the former path of a moved directory. A symlink in that path could
 * lead out of the destination. */
static bool is_behind_symlink (tree_job_t *self, const char *rel)
{
    char *parent = tree_parent (rel);
    tree_entry_t entry = {0};
    dfs_error_t err = {0};
    bool behind = *parent && is_behind_symlink (self, parent);

    if (*parent && !behind &&
        tree_stat (&self->options.to, parent, 0, &entry, &err) < 0 &&
        err.code != DFS_ENOTDIR)
        self->fatal = err;
    behind |= entry.type == DFS_SYMLINK || self->fatal.code;
    tree_entry_clear (&entry);
    free (parent);
    return behind;
}

int tree_plan (tree_job_t *self, dfs_error_t *err)
{
    const tree_options_t *options = &self->options;
    tree_step_t step = {0};

    if (!options->scopes)
        plan_tree (self, "", NULL, false);
    for (size_t i = 0; options->scopes && i < options->n_scopes && !job_stopped (self);
         i++)
        if (!spool_covers (&self->deferred, options->scopes[i].path) &&
            !is_behind_symlink (self, options->scopes[i].path))
            plan_tree (self, options->scopes[i].path, &options->scopes[i], false);
    for (uint64_t at = 0; spool_read (&self->deferred, &at, &step);)
        plan_tree (self, step.to.path, NULL, step.to.type == DFS_NONE);
    if (self->result.unreadable && !self->between)
        self->result.deletions = 0;
    if (self->fatal.code)
        return fail_from (err, self->fatal.code, &self->fatal);
    return self->cancel ? fail (err, DFS_ECANCELED, "canceled") : 0;
}

static int final_result (tree_job_t *self, dfs_error_t *err)
{
    const unsigned lost = self->result.lost & self->options.required;
    const int rc = tree_apply (self, 0, TREE_PHASES - 1, err);
    const tree_step_t top = {TREE_PHASES, .from.path = "", .to.path = ""};

    if (self->fatal.code && self->fatal.code != DFS_ECANCELED)
        job_emit (self,
                  (tree_event_t){TREE_FAILED, &top, .path = self->options.from.path,
                                 .error = &self->fatal});
    if (rc == 0 && self->result.unreadable)
        return fail (err, DFS_EPERM,
                     "the copy omits directories that you may not read");
    return rc == 0 && lost ? fail (err, DFS_EPERM, "cannot keep %s",
                                   tree_properties[__builtin_ctz (lost)].text)
                           : rc;
}

int tree_copy (const tree_options_t *options, tree_result_t *result, dfs_error_t *err)
{
    dfs_t *dfs = options->to.dfs ? options->to.dfs : options->from.dfs;
    call_t call; /* keeps an interruption in effect between the requests */
    int rc = call_begin (&call, dfs, err);

    if (result)
        *result = (tree_result_t){0};
    if (rc < 0)
        return rc;
    tree_job_t *self = tree_job_new (options);
    self->interruptible = dfs;
    if (options->after && !*options->after)
        self->options.after = NULL;
    tree_plan (self, NULL);
    apply_batch (self);
    rc = final_result (self, err);
    if (result) {
        *result = self->result;
        self->result.next = NULL;
    }
    tree_job_destroy (&self);
    call_end (&call);
    return rc;
}

int tree_each (const tree_root_t *tree, const char *rel,
               int (*each) (const tree_entry_t *entry, void *arg), void *arg,
               dfs_error_t *err)
{
    tree_job_t job = {
        .options.from = *tree, .between = tree->dfs != NULL, .privileged = true};
    tree_entry_t top;
    int rc = 0;

    if (tree_stat (tree, rel, 0, &top, &job.fatal) == 0 && top.type == DFS_NONE)
        fail (&job.fatal, DFS_ENOENT, "no such file or directory");
    tree_cursor_t *cursor = cursor_open (&job, true, &top, NULL);
    for (const tree_entry_t *entry; rc == 0 && (entry = cursor_peek (cursor));
         cursor_next (cursor, false))
        rc = each (entry, arg);
    cursor_close (&cursor);
    tree_entry_clear (&top);
    return job.fatal.code ? fail_from (err, job.fatal.code, &job.fatal) : rc;
}
