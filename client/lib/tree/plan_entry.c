/* SPDX-License-Identifier: MPL-2.0 */
/* Pairs each entry of the source with that of the destination, and decides whether it
 * is copied. The source drives the planner, which consumes the destination up to the
 * same path, and plans the deletion of its extra entries. */
#include "client/lib/tree/job.h"

void plan_add (tree_job_t *self, enum tree_phase phase, const tree_entry_t *from,
               const tree_entry_t *to, unsigned set)
{
    tree_add (self, &(tree_step_t){phase, set, .from = from ? *from : (tree_entry_t){0},
                                   .to = *to});
}

static void modify_parent (tree_job_t *self)
{
    tree_dir_t *parent = &self->dirs[self->depth - 1];

    if (!parent->modified && self->depth > 1 && (*parent->to.path || !self->keeps_top))
        plan_unlock (self, &parent->to);
    parent->modified = true;
}

/* --- the entries of the destination --- */

static void next_dest (tree_job_t *self)
{
    const tree_entry_t *entry = cursor_peek (self->dest);

    if (!entry)
        return;
    if ((entry->error || entry->denied) && !entry->excluded && !self->between)
        job_unreadable (self, entry, false, NULL);
    cursor_next (self->dest, false);
    if (++self->result.dest_entries % 256 == 0)
        job_progress (NULL, self);
}

static const tree_entry_t *dest_within (const tree_job_t *self, const char *dir)
{
    const tree_entry_t *next = cursor_peek (self->dest);

    return next && path_is_within (next->path, dir) ? next : NULL;
}

/* Consumes the entries at and below PATH, and returns their number. */
static uint64_t skip_dest (tree_job_t *self, const char *path)
{
    char *top = memory_strdup (path);
    uint64_t count = 0;

    for (; dest_within (self, top); count++)
        next_dest (self);
    free (top);
    return count;
}

/* Consumes NEXT with its contents, and plans their deletion. BY is the entry that needs
 * the name, or NULL. Returns false if NEXT must stay. Between clusters, one step
 * deletes a whole tree. */
static bool plan_deletion (tree_job_t *self, enum tree_phase phase,
                           const tree_entry_t *next, const tree_entry_t *by)
{
    tree_entry_t entry = tree_entry_copy (next);
    const uint64_t steps = self->plan[phase].count;
    bool deleted =
        !entry.excluded && (self->between || !(entry.error || entry.denied ||
                                               entry.remote_link || entry.mount_point));

    if (deleted && entry.type == DFS_DIRECTORY && !self->between) {
        const bool unlocked = plan_unlock (self, &entry);
        next_dest (self);
        while (self->options.delete_extra && (next = dest_within (self, entry.path)))
            deleted = plan_deletion (self, phase, next, NULL) && deleted;
        deleted = deleted && !dest_within (self, entry.path);
        if (unlocked) /* for the case that it stays */
            plan_add (self, TREE_FINISH, NULL, &entry, 0);
    }
    if (deleted)
        plan_add (self, phase, by, &entry, 0);
    const uint64_t count = skip_dest (self, entry.path);
    if (deleted && self->plan[phase].count > steps)
        self->result.deletions += count ? count : 1;
    tree_entry_clear (&entry);
    return deleted;
}

static void leave_for (tree_job_t *self, const char *path)
{
    while (self->depth > 1 &&
           !(path && path_is_within (path, self->dirs[self->depth - 1].from.path)))
        plan_leave (self);
}

const tree_entry_t *plan_advance (tree_job_t *self, const char *path)
{
    const tree_entry_t *next;

    while ((next = cursor_peek (self->dest)) &&
           (!path || path_order (next->path, path) < 0)) {
        leave_for (self, next->path);
        if (self->depth == 1 || self->dirs[self->depth - 1].keeps_extra)
            next_dest (self);
        else if (plan_deletion (self, TREE_DELETE, next, NULL))
            modify_parent (self);
    }
    leave_for (self, path);
    return next && strcmp (next->path, path) == 0 ? next : NULL;
}

/* --- selecting entries --- */

/* Any user can store a device without an owner, so root must not create such a
 * device. */
static bool may_create_special (const tree_job_t *self, const tree_entry_t *entry)
{
    return self->kept & KEEP_SPECIALS &&
           (self->between || S_ISFIFO (entry->special) || S_ISSOCK (entry->special) ||
            (self->privileged && entry->uid != ID_NONE));
}

/* Returns false, after any necessary event, if the source's entry FROM is omitted. */
static bool is_copied (tree_job_t *self, const tree_entry_t *from)
{
    const tree_options_t *options = &self->options;

    if (from->excluded || (from->error == ENOENT && job_vanished (self, from)))
        return false;
    if (from->error || (from->denied && *from->path))
        job_unreadable (self, from, true, NULL);
    if (from->error && (from->type != DFS_DIRECTORY || !options->compare))
        return false;
    if (options->same_cluster && from->type == DFS_DIRECTORY && !options->sources &&
        !options->dry_run) {
        if (!*from->path && path_is_within (options->to.path, options->from.path))
            return job_refuse (self, from, 0, DFS_EINVAL,
                               "cannot copy a directory into itself");
        if (*from->path &&
            from->inode == self->dest_inode) /* reached through a symlink */
            return false;
    }
    if (from->type == DFS_SPECIAL
            ? may_create_special (self, from)
            : !from->remote_link || self->between || !options->compare)
        return true;
    job_lose (self, from, from->remote_link ? KEEP_REMOTE : KEEP_SPECIALS);
    self->result.skipped++;
    return false;
}

static bool is_skipped (const tree_job_t *self, const tree_entry_t *from,
                        const tree_entry_t *to)
{
    if (to->type == DFS_NONE)
        return self->options.only_existing;
    if (from->type == DFS_DIRECTORY && (to->type == DFS_DIRECTORY || self->between))
        return false;
    return self->options.only_new ||
           (self->options.keep_newer && from->type == DFS_FILE &&
            to->type == DFS_FILE && (int64_t)to->mtime_ns > (int64_t)from->mtime_ns &&
            !tree_same_time (self, from, to));
}

/* Returns false after reporting that the local copy of FROM would overwrite another
 * entry. UNLISTED says that the listing of the destination lacks the name. */
static bool check_new_name (tree_job_t *self, const tree_entry_t *from, bool unlisted)
{
    const tree_entry_t *parent = &self->dirs[self->depth - 1].to;
    char *path = tree_join (self->options.to.path, from->path);
    dfs_error_t err = {0};
    int error = ENOENT;

    if (unlisted && parent->type != DFS_NONE)
        error = lstat (path, &(struct stat){0}) < 0 ? errno : 0;
    if (error == 0 || error == EACCES)
        fail (&err, DFS_ESYS,
              error || parent->error ? TREE_INCOMPLETE : NAME_CASE_COLLISION);
    else if (!self->options.dry_run) /* the check may create a temporary file */
        name_case_claim (&self->new_names, path, &err);
    free (path);
    return !err.code || job_refuse (self, from, 0, err.code, err.text);
}

static bool is_accepted (tree_job_t *self, const tree_entry_t *from,
                         const tree_entry_t *to)
{
    if (is_skipped (self, from, to)) {
        self->result.skipped++;
        return false;
    }
    if (to->excluded)
        return job_refuse (self, from, 0, DFS_ESYS, "cannot replace an excluded entry");
    if (to->remote_link && self->dest && !self->between)
        return job_refuse (self, from, 0, DFS_ESYS,
                           "is a remote link; run sync for this directory separately");
    /* Unlike a listing, a lookup also finds another spelling of the name. */
    const bool listed = self->dest && !(self->options.sources && self->depth == 2);
    if (!self->options.to.dfs && *from->path && (to->type == DFS_NONE || !listed) &&
        !check_new_name (self, from, listed))
        return false;
    return plan_is_protected (self, from, to);
}

/* Frees the name of TO, which has another type than FROM. */
static bool plan_replacement (tree_job_t *self, const tree_entry_t *from,
                              const tree_entry_t *to)
{
    const bool leaves = from->type != DFS_DIRECTORY && to->type != DFS_DIRECTORY;

    if (self->dest && !self->options.no_replace &&
        (!self->between || leaves || (self->options.delete_extra && *from->path)))
        return plan_deletion (self, TREE_REPLACE, to, from) ||
               job_refuse (
                   self, from, 0, DFS_ESYS,
                   self->result.unreadable
                       ? TREE_INCOMPLETE
                       : "cannot replace a directory that is not empty; --delete "
                         "removes its contents unless they are excluded");
    const int code = leaves                      ? DFS_EEXIST
                     : to->type == DFS_DIRECTORY ? DFS_EISDIR
                                                 : DFS_ENOTDIR;
    return job_refuse (self, from, 0, code,
                       to->type == DFS_SYMLINK && !leaves ? TREE_IS_SYMLINK
                                                          : dfs_error_text (code));
}

/* --- one entry --- */

/* Describes the missing entry PATH by the settings that it will inherit. */
static tree_entry_t missing_entry (const tree_entry_t *parent, const char *path)
{
    return (tree_entry_t){.mode = parent->mode & S_ISGID,
                          .key_id = parent->key_id,
                          .policy = parent->policy,
                          .modes_apply = parent->modes_apply,
                          .path = path};
}

static bool plan_pair (tree_job_t *self, const tree_entry_t *from,
                       const tree_entry_t *to)
{
    const tree_options_t *options = &self->options;
    const tree_entry_t missing =
        missing_entry (&self->dirs[self->depth - 1].to, from->path);
    dfs_error_t err = {0};

    to = to && to->type != DFS_NONE ? to : &missing;
    if (!is_accepted (self, from, to))
        return false;
    if (to != &missing && (from->type != to->type || from->special != to->special ||
                           from->rdev != to->rdev)) {
        if (!plan_replacement (self, from, to))
            return false;
        to = &missing;
    }
    tree_entry_t seen = *to;
    seen.own_key = to->key_id && to->key_id != missing.key_id;
    const int verdict =
        options->visit ? options->visit (from, &seen, options->arg, &err) : 0;
    if (verdict < 0)
        fail_from (&self->fatal, verdict, &err);
    if (verdict < 0 || verdict == TREE_SKIP)
        return false;
    if (verdict == TREE_RENEW && from->type == DFS_FILE) {
        seen.obsolete = true;
        to = &seen;
    } else if (verdict == TREE_RENEW) {
        if (!plan_replacement (self, from, to))
            return false;
        if (self->depth > 1)
            return plan_pair (self, from, NULL);
        spool_put (&self->deferred, from->path, &(tree_step_t){.to = missing});
        return false; /* its scope may name only some of the entries */
    }
    if (from->type == DFS_DIRECTORY ? to == &missing : plan_leaf (self, from, to))
        modify_parent (self);
    if (from->type != DFS_DIRECTORY)
        return true;
    if (!self->shallow || self->depth == 1 ||
        (to != &missing && verdict != TREE_DESCEND))
        return plan_enter (self, from, to);
    if (!spool_get (&self->deferred, from->path, NULL))
        spool_put (&self->deferred, from->path, &(tree_step_t){.to = *to});
    return false;
}

/* Looks up PATH in the destination. A local parent may have to be unlocked first. */
static int stat_dest (tree_job_t *self, const char *path, tree_entry_t *found,
                      dfs_error_t *err)
{
    const tree_options_t *options = &self->options;
    const tree_entry_t *parent = &self->dirs[self->depth - 1].to;
    const int flags = options->to.dfs ? TREE_XATTRS : 0;
    const int rc = tree_stat (&options->to, path, flags, found, err);

    if (rc != DFS_EPERM || options->to.dfs || options->dry_run ||
        parent->mode & S_IXUSR)
        return rc;
    tree_entry_clear (found);
    modify_parent (self);
    sink_local_step (self, &(tree_item_t){.step = {TREE_UNLOCK, .to = *parent}});
    return tree_stat (&options->to, path, flags, found, err);
}

/* Without a listing of the destination, only its directories are looked up. */
bool plan_entry (tree_job_t *self, tree_entry_t *from, const tree_entry_t *top)
{
    if (from->excluded && self->options.delete_excluded)
        return false;
    const tree_entry_t *to = plan_advance (self, from->path);
    const tree_dir_t *parent = &self->dirs[self->depth - 1];
    const bool directory = from->type == DFS_DIRECTORY;
    bool planned = !job_stopped (self) && is_copied (self, from);
    tree_entry_t found = {0};
    dfs_error_t err = {0};

    from->own_key = directory && from->key_id && from->key_id != parent->from.key_id;
    from->own_policy = from->policy && from->policy != (top && self->kept & KEEP_POLICY
                                                            ? parent->to.policy
                                                            : parent->from.policy);
    if (planned && directory && !self->dest) {
        to = top ? top : &found;
        if (!top && parent->to.type != DFS_NONE &&
            stat_dest (self, from->path, &found, &err) < 0) {
            planned = job_refuse (self, from, 0, err.code, err.text);
            self->result.stopped |= tree_is_outage (err.code);
        }
    }
    for (size_t i = 0; planned && self->between && i < from->xattrs.n; i++)
        if (xattr_is_privileged (from->xattrs.list[i])) /* the user may lose it */
            job_examine (self);
    /* An entry that is older than the default ACL must not gain its readers. */
    from->exact = parent->same_default && (!to || to->type == DFS_NONE) &&
                  !xattr_set_find (&from->xattrs, XATTR_ACL_ACCESS);
    planned = planned && plan_pair (self, from, to);
    if (!planned)
        skip_dest (self, from->path);
    else if (dest_within (self, from->path))
        next_dest (self);
    tree_entry_clear (&found);
    return planned;
}
