/* SPDX-License-Identifier: MPL-2.0 */
/* Plans directories, and decides for each of their settings whether the copy keeps it,
 * loses it, or must be omitted. */
#include <stdio.h>

#include "client/lib/tree/job.h"

/* A new row of the table is a setting, unless another part of the planner handles
 * it. */
#define SETTINGS (KEEP_ALL & ~(KEEP_FOR_TRANSFER | KEEP_FOR_ARCHIVE))

bool plan_unlock (tree_job_t *self, const tree_entry_t *dir)
{
    if (self->options.to.dfs || dir->type == DFS_NONE || (dir->mode & 0700) == 0700)
        return false;
    plan_add (self, TREE_UNLOCK, NULL, dir, 0);
    return true;
}

static bool is_operand (const tree_job_t *self, const tree_entry_t *from)
{
    return self->options.sources ? self->depth == 2 : !*from->path;
}

static bool omit (tree_job_t *self, const tree_entry_t *from, unsigned property)
{
    char text[128];

    snprintf (text, sizeof text, "cannot keep %s, so its files are not copied",
              tree_properties[__builtin_ctz (property)].text);
    return job_refuse (self, from, property, DFS_EPERM, text);
}

/* --- protection from above --- */

/* Refuses FROM if its mode or its ACL hides it from any user. */
static bool check_unenforced (tree_job_t *self, const tree_entry_t *from)
{
    const uint32_t open = from->type == DFS_DIRECTORY ? 0055 : 0044;

    if (from->denied && *from->path) /* it has been reported */
        return false;
    return from->type == DFS_SYMLINK ||
           (xattr_set_mode_without_acl (&from->xattrs, from->mode) & open) == open ||
           job_refuse (
               self, from, KEEP_ENFORCED_MODES, DFS_EPERM,
               "not copied, because its mode hides it from other users, and only "
               "an administrator can enforce modes at the destination");
}

/* Checks an operand that leaves the key of its directory. Between clusters, the copy
 * gets a key or fails. */
static bool check_outer_key (tree_job_t *self, const tree_entry_t *from,
                             const tree_entry_t *to)
{
    const tree_options_t *options = &self->options;
    char *source = job_source_path (self, from->path),
         *dest = tree_join (options->to.path, to->path);
    dfs_key_info_t had = {0}, gets = {0};
    dfs_error_t err = {0};

    if (dfs_key_info (options->from.dfs, (dfs_at_t){0, source}, &had, &err) == 0 &&
        to->key_id)
        dfs_key_info (options->to.dfs, (dfs_at_t){0, dest}, &gets, &err);
    free (source);
    free (dest);
    if (tree_is_outage (err.code))
        self->fatal = err;
    const unsigned lost = had.kind == DFS_KEY_END_TO_END && gets.kind != had.kind
                              ? KEEP_VAULT
                          : to->key_id ? 0
                                       : KEEP_KEY;
    if (err.code && options->required & KEEP_KEYS)
        return job_refuse (self, from, 0, err.code, err.text);
    if (lost & options->required)
        return omit (self, from, lost);
    job_lose (self, from, lost);
    return true;
}

bool plan_is_protected (tree_job_t *self, const tree_entry_t *from,
                        const tree_entry_t *to)
{
    if (self->dirs[self->depth - 1].unenforced)
        return check_unenforced (self, from);
    return !is_operand (self, from) || !from->key_id || from->own_key ||
           from->key_id == to->key_id || from->type == DFS_SYMLINK ||
           (self->between && !self->options.same_cluster) || self->options.after ||
           check_outer_key (self, from, to);
}

/* --- the settings of a directory --- */

static int count_grant (const dfs_grant_t *grant, void *count)
{
    (void)grant;
    ++*(uint64_t *)count;
    return 0;
}

/* Reads the settings that a listing does not distinguish. Permissions have no history,
 * so they are unknown for a directory that no longer exists. */
static int describe (const tree_job_t *self, tree_entry_t *from, dfs_error_t *err)
{
    char *path = job_source_path (self, from->path);
    dfs_t *dfs = self->options.from.dfs;
    dfs_key_info_t key = {0};
    dfs_rights_t rights = {0};
    uint64_t grants = 0;
    int rc = from->own_key ? remote_key_describe (dfs, path, &key, err) : 0;

    if (rc == 0 && from->shares &&
        (rc = dfs_rights (dfs, path, NULL, &rights, count_grant, &grants, err)) < 0 &&
        !(self->kept & KEEP_LATE) && !tree_is_outage (rc))
        rc = 0;
    from->is_vault = key.kind == DFS_KEY_END_TO_END;
    from->is_public = rights.is_public;
    if (rights.is_public && !grants)
        from->shares = 0;
    free (path);
    return rc;
}

/* Returns the settings of the source that the destination of DIR lacks. */
static unsigned missing_settings (tree_job_t *self, tree_dir_t *dir)
{
    const tree_entry_t *from = &dir->from, *to = &dir->to;
    unsigned missing = tree_properties_of (from) & SETTINGS;

    if (from->modes_apply && !to->modes_apply && is_operand (self, from))
        missing |= KEEP_ENFORCED_MODES;
    /* A local file system always enforces modes. */
    if (missing & KEEP_ENFORCED_MODES &&
        (!self->between ||
         (to->modes_apply && (to->type != DFS_NONE || !job_examine (self)))))
        missing &= ~(unsigned)KEEP_ENFORCED_MODES;
    if (to->is_private ||
        (!self->between && self->dest && to->type != DFS_NONE && !(to->mode & 0077)))
        missing &= ~(unsigned)KEEP_PRIVATE;
    if (self->between && !self->options.same_cluster && self->kept & KEEP_KEY &&
        !from->own_key &&
        (to->own_key || (!*from->path && (from->key_id || to->key_id))))
        missing |= KEEP_KEY;
    if (from->denied &&
        *from->path) /* it stays empty, unless a later run can read it */
        missing &= self->dest ? KEEP_PRIVATE : 0;
    if (!*from->path)
        missing &= ~self->options.top_ignored;
    return missing & (self->kept | ~(unsigned)KEEP_USER);
}

/* Returns the attributes that DIR gets before its entries. An existing directory is
 * narrowed first, and a new one may have inherited an ACL. */
static unsigned early_attributes (const tree_job_t *self, const tree_dir_t *dir)
{
    const tree_dir_t *parent = &self->dirs[self->depth - 1];
    const bool is_new = dir->to.type == DFS_NONE;

    if ((is_new && !self->between) || (self->keeps_top && !*dir->from.path) ||
        dir->from.error)
        return 0;
    tree_change_t change = tree_attributes (self, &dir->from, &dir->to, false);
    const bool acl =
        self->between || xattr_set_find (&change.set.xattrs, XATTR_ACL_ACCESS);
    const bool inherited =
        parent->from.xattrs_hash || parent->to.xattrs_hash || parent->to.denied;
    xattr_set_clear (&change.set.xattrs);
    if (!is_new)
        return (acl ? change.differs & KEEP_XATTRS : 0) |
               (dir->to.mode & ~change.set.mode & 0055 ? KEEP_MODE : 0);
    return (change.differs & (KEEP_XATTRS | KEEP_IDS)) |
           ((dir->from.exact || (inherited && !self->inherits)) && !dir->from.denied
                ? KEEP_XATTRS
                : 0);
}

static bool plan_settings (tree_job_t *self, tree_dir_t *dir)
{
    const tree_options_t *options = &self->options;
    const tree_dir_t *parent = &self->dirs[self->depth - 1];
    const bool is_new = dir->to.type == DFS_NONE;
    dfs_error_t err = {0};

    if (!options->mirror && !dir->from.denied && describe (self, &dir->from, &err) < 0)
        return job_refuse (self, &dir->from, 0, err.code, err.text);
    const unsigned missing = missing_settings (self, dir);
    unsigned set = missing & self->kept;
    if (set & KEEP_ENFORCED_MODES && !job_examine (self)) {
        set &= ~(unsigned)KEEP_ENFORCED_MODES;
        dir->unenforced = true;
    }
    const unsigned lost = missing & ~set;
    if (lost & options->required & KEEP_PROTECTION)
        return omit (self, &dir->from, lost & options->required & KEEP_PROTECTION);
    if (dir->unenforced && !parent->unenforced && !check_unenforced (self, &dir->from))
        return false;
    if (!dir->resumed) /* a repeated comparison does not repeat its warnings */
        job_lose (self, &dir->from,
                  is_new || !self->dest ? lost
                                        : lost & (options->required | KEEP_PRIVATE));
    if (set & KEEP_LATE)
        plan_add (self, TREE_SETTINGS, &dir->from, &dir->to, set & KEEP_LATE);
    set &= ~(unsigned)KEEP_LATE;
    set |= early_attributes (self, dir) | (self->between ? 0 : lost & KEEP_PRIVATE);
    if (set & KEEP_XATTRS && dir->governed) /* see copy_xattrs in sink_cluster.c */
        set |= KEEP_DEFAULT_ACL |
               (self->depth > 1 && (parent->to.type == DFS_NONE || parent->resumed)
                    ? KEEP_ACL
                    : 0);
    if (is_new || set)
        plan_add (self, TREE_DIRECTORY, &dir->from, &dir->to, set);
    dir->to.modes_apply |= (set & KEEP_ENFORCED_MODES) != 0;
    return true;
}

static bool has_same_default_acl (const tree_entry_t *from, const tree_entry_t *to)
{
    const Dfs__Xattr *a = xattr_set_find (&from->xattrs, XATTR_ACL_DEFAULT);
    const Dfs__Xattr *b = xattr_set_find (&to->xattrs, XATTR_ACL_DEFAULT);

    if (!a || !b)
        return false;
    const posix_acl_t acl = {a->value.data, a->value.len};
    return !posix_acl_is_minimal (acl) &&
           posix_acl_equal (acl, (posix_acl_t){b->value.data, b->value.len});
}

bool plan_enter (tree_job_t *self, const tree_entry_t *from, const tree_entry_t *to)
{
    const tree_options_t *options = &self->options;
    const tree_dir_t *parent = &self->dirs[self->depth - 1];
    tree_dir_t dir = {
        *from, *to,
        .keeps_extra = !options->delete_extra || parent->keeps_extra || from->error ||
                       from->denied || from->mount_point || to->mount_point,
        .unenforced = parent->unenforced && !to->modes_apply,
        .resumed = options->after && path_is_within (options->after, from->path)};

    const bool is_new = to->type == DFS_NONE || dir.resumed;
    dir.governed = self->inherits &&
                   (is_new ? parent->governed
                           : self->dest || tree_properties_of (to) & KEEP_DEFAULT_ACL);
    dir.same_default =
        dir.governed &&
        (is_new ? parent->same_default || has_same_default_acl (from, from)
                : has_same_default_acl (from, self->dest ? from : to));
    dir.to.own_key = to->key_id != parent->to.key_id;
    if ((*from->path || !options->sources) && !plan_settings (self, &dir))
        return false;
    if (is_operand (self, from) && !options->from.dfs)
        spool_put (&self->operands, from->path, &(tree_step_t){.from = *from});
    dir.from = tree_entry_copy (&dir.from);
    dir.to = tree_entry_copy (&dir.to);
    ARRAY_GROW (self->dirs, self->cap, self->depth);
    self->dirs[self->depth++] = dir;
    return true;
}

void plan_leave (tree_job_t *self)
{
    tree_dir_t *dir = &self->dirs[--self->depth];

    /* The brokers list only the shared parts of such a top, or refuse the listing. */
    if (dir->from.denied && !*dir->from.path && !job_stopped (self))
        job_unreadable (self, &dir->from, true, NULL);
    if (dir->resumed)
        dir->to.type = DFS_NONE;
    if (!job_stopped (self) && (*dir->from.path || !self->keeps_top)) {
        tree_change_t change = tree_attributes (self, &dir->from, &dir->to, false);
        job_lose (self, &dir->from, change.lost);
        if (dir->governed) /* they were all set before the entries */
            change.differs &= ~(unsigned)KEEP_XATTRS;
        if (dir->modified || dir->to.type == DFS_NONE)
            plan_add (self, TREE_FINISH, &dir->from, &dir->to, change.differs);
        else if (change.differs &&
                 (self->between || !(dir->from.error || dir->from.denied)))
            plan_add (self, TREE_ATTRIBUTES, &dir->from, &dir->to, change.differs);
        xattr_set_clear (&change.set.xattrs);
    }
    tree_entry_clear (&dir->from);
    tree_entry_clear (&dir->to);
}
