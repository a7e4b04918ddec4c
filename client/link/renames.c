/* SPDX-License-Identifier: MPL-2.0 */
/* A pass applies the directory steps of a plan, so that each new parent exists and is
 * protected. A directory that cannot be renamed is left to the plan, which copies it.
 */
#include "client/link/renames.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_past.h"
#include "client/link/check.h"
#include "client/link/protection.h"
#include "common/memory.h"
#include "msgs/path.h"

#define KEY_OF(entry, key) (snprintf (key, sizeof key, "%" PRIx64, (entry)->inode), key)

static int note_origin (const tree_entry_t *from, const tree_entry_t *to, void *arg,
                        dfs_error_t *err)
{
    link_renames_t *self = arg;
    char key[17];

    (void)err;
    if (from->type != DFS_DIRECTORY || to->type == DFS_NONE ||
        link_bucket_set_find (self->round.set, to->path))
        return TREE_SKIP;
    spool_put (&self->origins, KEY_OF (from, key), &(tree_step_t){.to.path = to->path});
    return 0;
}

/* Walks the source as it was, in the scopes that have changed since. */
static int find_origins (link_renames_t *self, uint64_t version, dfs_error_t *err)
{
    tree_options_t options = link_comparison (self->round.from, self->round.to);

    options.scopes = self->scopes;
    options.n_scopes = self->n_scopes;
    options.visit = note_origin;
    options.progress = self->round.progress;
    options.arg = self;
    tree_job_t *job = tree_job_new (&options);
    dfs_read_at (options.from.dfs, version);
    const int rc = tree_plan (job, err);
    dfs_read_at (options.from.dfs, self->round.version);
    tree_job_destroy (&job);
    return rc == DFS_EPRUNED || rc == DFS_ENOENT || rc == DFS_ENOTDIR ? 0 : rc;
}

/* Returns the path that the renames so far have given to the former PATH. */
static char *locate (const link_renames_t *self, const char *path)
{
    tree_step_t moved = {0};

    if (!*path || spool_get (&self->moved, path, &moved))
        return *path ? (char *)(uintptr_t)moved.to.path : memory_strdup ("");
    char *parent = tree_parent (path), *dir = locate (self, parent);
    char *now = tree_join (dir, path + strlen (parent) + (*parent != 0));
    free (parent);
    free (dir);
    return now;
}

/* Refuses to move a directory out of a protection that it LACKS itself, because it may
 * still have files that the source has deleted. */
static int check_way (const tree_root_t *tree, const char *from, const char *to,
                      unsigned lacks, dfs_error_t *err)
{
    char *parent = tree_parent (from);
    tree_entry_t dir = {0};
    int rc = 0;

    if (!path_is_within (to, parent) &&
        (rc = tree_stat (tree, parent, 0, &dir, err)) == 0)
        rc = tree_properties_of (&dir) & lacks
                 ? DFS_EXDEV
                 : check_way (tree, parent, to, lacks, err);
    tree_entry_clear (&dir);
    free (parent);
    return rc;
}

/* Gives the PATH to the directory that was at FORMER when the trees matched. */
static int move (link_renames_t *self, const char *former, const char *path,
                 dfs_error_t *err)
{
    const tree_root_t *to = self->round.to;
    char *at = locate (self, former), *source = tree_join (to->path, at),
         *dest = tree_join (to->path, path);
    tree_entry_t then = {0}, now = {0};

    dfs_read_at (to->dfs, self->to_version);
    int rc = tree_stat (to, former, 0, &then, err);
    dfs_read_at (to->dfs, 0);
    if (rc == 0 && (rc = tree_stat (to, at, 0, &now, err)) == 0)
        rc = now.type == DFS_DIRECTORY && now.inode == then.inode
                 ? check_way (to, at, path,
                              KEEP_PROTECTION & ~tree_properties_of (&now), err)
                 : DFS_ENOENT;
    if (rc == 0 && self->demoted && /* it may enter a private directory */
        (rc = check_way (to, path, at, KEEP_PRIVATE, err)) == DFS_EXDEV)
        rc = link_end_unpaired (to, at, self->holders, self->rebuilt, err);
    if (rc == 0 && (rc = dfs_rename (to->dfs, source, dest, true, err)) == 0) {
        spool_put (&self->moved, former, &(tree_step_t){.to.path = path});
        spool_put (&self->tried, at, NULL); /* another directory may take that path */
    }
    tree_entry_clear (&then);
    tree_entry_clear (&now);
    free (at);
    free (source);
    free (dest);
    return rc;
}

static int before_step (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    link_renames_t *self = arg;
    tree_step_t origin = {0};
    char key[17];

    if (self->failure.code || spool_covers (&self->tried, step->to.path))
        return TREE_SKIP;
    if (step->to.type != DFS_NONE ||
        !spool_get (&self->origins, KEY_OF (&step->from, key), &origin)) {
        self->created += step->to.type == DFS_NONE;
        return 0;
    }
    const int rc = move (self, origin.to.path, step->to.path, err);
    if (dfs_error_status (rc) == dfs_error_status (DFS_EUNAVAIL))
        self->failure = *err;
    self->done &= rc < 0;
    spool_put (&self->tried, step->to.path, NULL);
    tree_step_clear (&origin);
    return TREE_SKIP;
}

static int add_step (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    link_renames_t *self = arg;

    (void)err;
    if (step->phase == TREE_REPLACE) /* a symlink there could lead out of the mirror */
        spool_put (&self->tried, step->to.path, NULL);
    else if (!link_bucket_set_find (self->round.set, step->to.path)) {
        tree_add (self->pass, step);
        self->wanted |=
            step->to.type == DFS_NONE && step->from.inode <= self->max_inode;
    }
    return 0;
}

/* Sets *INODE to the entry that had the name of PATH at VERSION, or to 0 if that is
 * unknown. The parent may have been renamed since, and the top replaced. NOW is the
 * version of the handle. */
static int find_former (const tree_root_t *tree, const char *path, uint64_t version,
                        uint64_t now, uint64_t *inode, dfs_error_t *err)
{
    char *parent = tree_parent (path), *full = tree_join (tree->path, path);
    tree_entry_t dir = {0};
    dfs_attr_t attr = {0};
    int rc = *parent ? tree_stat (tree, parent, 0, &dir, err) : 0;

    dfs_read_at (tree->dfs, version);
    if (rc == 0)
        rc = dfs_at_stat (tree->dfs,
                          (dfs_at_t){dir.inode, dir.inode ? basename (path) : full},
                          false, &attr, err);
    dfs_read_at (tree->dfs, now);
    *inode = rc == 0 ? attr.inode : 0;
    tree_entry_clear (&dir);
    free (parent);
    free (full);
    return rc == DFS_EPRUNED || rc == DFS_ENOENT || rc == DFS_ENOTDIR ||
                   rc == DFS_EPERM || rc == DFS_ESTALE || rc == DFS_EVERSION
               ? 0
               : rc;
}

static int is_replaced_since (const link_renames_t *self, const tree_entry_t *from,
                              const tree_entry_t *to, uint64_t from_version,
                              uint64_t to_version, dfs_error_t *err)
{
    const link_buckets_t *round = &self->round;
    uint64_t was = 0;

    if (!from_version || from_version == round->version)
        return 0;
    int rc = find_former (round->to, to->path, to_version, 0, &was, err);
    if (rc < 0 || was != to->inode) /* a round has put it there since */
        return rc;
    rc = find_former (round->from, from->path, from_version, round->version, &was, err);
    return rc < 0 ? rc : was && was != from->inode;
}

/* An equal time saves the requests, unless permissions are at stake. The directories of
 * a bucket follow its versions. */
int link_renames_is_replaced (const link_renames_t *self, const tree_entry_t *from,
                              const tree_entry_t *to, dfs_error_t *err)
{
    if (!*to->path || to->type != DFS_DIRECTORY ||
        link_bucket_set_find (self->round.set, to->path) ||
        (!to->shares && (from->mtime_ns == to->mtime_ns || to->is_mirrored_bucket ||
                         !self->to_version)))
        return 0;
    const int rc =
        is_replaced_since (self, from, to, self->from_version, self->to_version, err);
    return rc ? rc
              : is_replaced_since (self, from, to, self->to_earlier ? self->earlier : 0,
                                   self->to_earlier, err);
}

/* The pass is no mirror's job, which would delete a directory with the wrong key. */
int link_renames_apply (link_renames_t *self, const tree_job_t *plan, dfs_error_t *err)
{
    if (self->done || !self->from_version)
        return 0;
    self->origins.failure = self->moved.failure = self->tried.failure = &self->failure;
    self->pass = tree_job_new (&(tree_options_t){
        *self->round.from, *self->round.to, .requested = KEEP_FOR_MIRROR, .exact = true,
        .compare = true, .before = before_step, .progress = self->round.progress,
        .arg = self});
    self->wanted = false;
    self->done = true;
    int rc = tree_steps (plan, TREE_REPLACE, TREE_DIRECTORY, add_step, self, err);
    if (rc == 0 && self->wanted && !self->origins.count &&
        (!self->earlier || (rc = find_origins (self, self->earlier, err)) == 0))
        rc = find_origins (self, self->from_version, err);
    if (rc == 0 && self->wanted && self->origins.count) {
        rc = tree_apply (self->pass, TREE_DIRECTORY, TREE_DIRECTORY, err);
        rc = tree_result (self->pass)->stopped ? rc : 1; /* the plan meets the others */
    }
    tree_job_destroy (&self->pass);
    spool_clear (&self->tried);
    return self->failure.code ? fail_from (err, self->failure.code, &self->failure)
                              : rc;
}
