/* SPDX-License-Identifier: MPL-2.0 */
/* A pass applies the directory steps of a plan, so that each new parent exists and is
 * protected. The plan copies a directory that cannot be renamed. */
#include "client/link/renames.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_past.h"
#include "client/link/check.h"
#include "client/link/file_moves.h"
#include "client/link/protection.h"
#include "common/hash/digest.h"
#include "common/memory.h"
#include "msgs/path.h"

#define KEY_OF(entry, key) (snprintf (key, sizeof key, "%" PRIx64, (entry)->inode), key)
#define UNKNOWN            UINT64_MAX /* an inode that the history no longer has */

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

/* A directory may leave its protection if it has nothing that the source has deleted or
 * closed. Unlike a copy, it keeps its key, which a later shred must find. */
static int check_current (const link_renames_t *self, const char *source,
                          const char *path, dfs_error_t *err)
{
    char *original = tree_join (self->round.from->path, path);
    const int rc = link_differs (&(tree_root_t){self->round.from->dfs, original},
                                 &(tree_root_t){self->round.to->dfs, source}, err);

    free (original);
    return rc > 0 ? DFS_EXDEV : rc;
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
    if (rc == DFS_EXDEV)
        rc = check_current (self, source, path, err);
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

/* Sets *INODE to the entry AT in VERSION, to 0 if there was none, or to UNKNOWN. NOW is
 * the version of the handle. */
static int find_inode (dfs_t *dfs, dfs_at_t at, uint64_t version, uint64_t now,
                       uint64_t *inode, dfs_error_t *err)
{
    dfs_attr_t attr = {0};

    dfs_read_at (dfs, version);
    const int rc = dfs_at_stat (dfs, at, false, &attr, err);
    dfs_read_at (dfs, now);
    *inode = rc == 0 ? attr.inode : rc == DFS_EPRUNED ? UNKNOWN : 0;
    return rc == DFS_EPRUNED || rc == DFS_ENOENT || rc == DFS_ENOTDIR ||
                   rc == DFS_EPERM || rc == DFS_ESTALE || rc == DFS_EVERSION
               ? 0
               : rc;
}

int link_former_inode (const tree_root_t *tree, const char *path, uint64_t version,
                       uint64_t now, uint64_t *inode, dfs_error_t *err)
{
    char *parent = tree_parent (path), *full = tree_join (tree->path, path);
    tree_entry_t dir = {0};
    int rc = *parent ? tree_stat (tree, parent, 0, &dir, err) : 0;

    *inode = 0;
    if (rc == 0)
        rc = find_inode (tree->dfs,
                         (dfs_at_t){dir.inode, dir.inode ? basename (path) : full},
                         version, now, inode, err);
    else if (rc == DFS_ENOTDIR || rc == DFS_EPERM)
        rc = 0;
    tree_entry_clear (&dir);
    free (parent);
    free (full);
    return rc;
}

static int is_replaced_since (const link_renames_t *self, const tree_entry_t *from,
                              const tree_entry_t *to, uint64_t from_version,
                              uint64_t to_version, dfs_error_t *err)
{
    const link_buckets_t *round = &self->round;
    uint64_t was = 0;

    if (!from_version || from_version == round->version)
        return 0;
    int rc = link_former_inode (round->to, to->path, to_version, 0, &was, err);
    if (rc < 0 || was != to->inode) /* a round has put it there since */
        return rc;
    rc = link_former_inode (round->from, from->path, from_version, round->version, &was,
                            err);
    /* A missing file was erased, but before a first round its parent may be a copy. */
    const bool erased = from->type == DFS_FILE && self->last_inode;
    return rc < 0 ? rc : (was || erased) && was != UNKNOWN && was != from->inode;
}

int link_renames_took_name (const link_renames_t *self, const tree_entry_t *from,
                            const tree_entry_t *to, dfs_error_t *err)
{
    const int rc =
        is_replaced_since (self, from, to, self->from_version, self->to_version, err);
    return rc ? rc
              : is_replaced_since (self, from, to, self->to_earlier ? self->earlier : 0,
                                   self->to_earlier, err);
}

/* Returns 1 if the origins show that the key root TO is no copy of FROM. Two originals
 * may be one directory that cp has copied, unless FROM is newer than the last round. */
static int has_other_key (const link_renames_t *self, const tree_entry_t *from,
                          const tree_entry_t *to, dfs_error_t *err)
{
    const link_buckets_t *round = &self->round;
    char *source = tree_join (round->from->path, from->path),
         *dest = tree_join (round->to->path, to->path);
    uint64_t theirs = 0, ours = 0;
    int rc = from->denied ? 0 : remote_key_origin (round->to->dfs, dest, &ours, err);

    if (rc == 0 && ours && from->own_key)
        rc = remote_key_origin (round->from->dfs, source, &theirs, err);
    free (source);
    free (dest);
    if (rc < 0 || !ours || ours == theirs)
        return rc;
    const bool is_new = self->last_inode && from->inode > self->last_inode;
    return ours != to->key_id || is_new
               ? theirs || !from->own_key
               : self->demoted && theirs && theirs != from->key_id;
}

/* An equal time saves the requests, unless permissions are at stake, or a merge may
 * have created FROM with that time. The directories of a bucket follow its versions. */
int link_renames_is_replaced (const link_renames_t *self, const tree_entry_t *from,
                              const tree_entry_t *to, dfs_error_t *err)
{
    if (!*to->path || to->type != DFS_DIRECTORY ||
        link_bucket_set_find (self->round.set, to->path))
        return 0;
    const int unrelated = to->own_key ? has_other_key (self, from, to, err) : 0;
    if (unrelated)
        return unrelated;
    if (!to->shares &&
        ((from->mtime_ns == to->mtime_ns && from->version <= self->from_version) ||
         to->is_mirrored_bucket || !self->to_version))
        return 0;
    return link_renames_took_name (self, from, to, err);
}

/* The brokers find an unchanged name even in an expired version, unless the attributes
 * of its entry have been set since. */
int link_renames_is_doubtful (const link_renames_t *self, const tree_entry_t *from,
                              const tree_entry_t *to, dfs_error_t *err)
{
    const link_buckets_t *round = &self->round;

    if (!self->from_version)
        return 0;
    char *source = tree_join (round->from->path, from->path),
         *dest = tree_join (round->to->path, to->path);
    uint64_t theirs = 0, ours = 0;
    int rc = find_inode (round->from->dfs, (dfs_at_t){0, source}, self->from_version,
                         round->version, &theirs, err);

    if (rc == 0 && theirs && theirs != from->inode)
        rc = find_inode (round->to->dfs, (dfs_at_t){0, dest}, self->to_version, 0,
                         &ours, err);
    free (source);
    free (dest);
    return rc < 0 ? rc : ours == to->inode || ours == UNKNOWN;
}

/* Returns 1 unless the pass was stopped. The next plan meets its other failures. */
static int apply_pass (link_renames_t *self, dfs_error_t *err)
{
    if (self->before_pass (self, err) < 0)
        return err->code;
    const int rc = tree_apply (self->pass, TREE_DIRECTORY, TREE_DIRECTORY, err);
    return tree_result (self->pass)->stopped ? rc : 1;
}

static int move_directories (link_renames_t *self, dfs_error_t *err)
{
    int rc = 0;

    self->done = true;
    if (self->wanted && !self->origins.count &&
        (!self->earlier || (rc = find_origins (self, self->earlier, err)) == 0))
        rc = find_origins (self, self->from_version, err);
    return rc == 0 && self->wanted && self->origins.count ? apply_pass (self, err) : rc;
}

static int move_files (link_renames_t *self, const tree_job_t *plan, dfs_error_t *err)
{
    link_file_moves_t moves = {.renames = self};
    int rc = link_file_moves_find (&moves, plan, err);

    self->files_done = true;
    if (rc == 0 && moves.former.count && (rc = apply_pass (self, err)) > 0 &&
        !tree_result (self->pass)->failed && !self->failure.code &&
        link_file_moves_apply (&moves, err) < 0)
        rc = err->code;
    link_file_moves_clear (&moves);
    return rc;
}

/* The pass is no mirror's job, which would delete a directory with the wrong key. */
int link_renames_apply (link_renames_t *self, const tree_job_t *plan, dfs_error_t *err)
{
    if (self->files_done || !self->from_version)
        return 0;
    self->origins.failure = self->moved.failure = self->tried.failure = &self->failure;
    self->pass = tree_job_new (&(tree_options_t){
        *self->round.from, *self->round.to, .requested = KEEP_FOR_MIRROR, .exact = true,
        .compare = true, .key_tree = self->round.to->path, .before = before_step,
        .progress = self->round.progress, .arg = self});
    self->wanted = false;
    int rc = tree_steps (plan, TREE_REPLACE, TREE_DIRECTORY, add_step, self, err);
    if (rc == 0 && !self->done)
        rc = move_directories (self, err);
    if (rc == 0)
        rc = move_files (self, plan, err);
    tree_job_destroy (&self->pass);
    spool_clear (&self->tried);
    return self->failure.code ? fail_from (err, self->failure.code, &self->failure)
                              : rc;
}

/* --- the deletions that lose nothing --- */

typedef struct census {
    link_renames_t *renames;
    uint64_t added;
    spool_t kept;     /* the mirror's paths whose entries return */
    spool_t copies;   /* by the path of a copied directory, its path in the mirror */
    spool_t deleted;  /* the paths that the plan deletes */
    spool_t arrivals; /* the files that it creates, by the keys of file_key */
} census_t;

static int note_deleted (const tree_step_t *step, void *deleted, dfs_error_t *err)
{
    (void)err;
    if (tree_step_deletes (step))
        spool_put (deleted, step->to.path, NULL);
    return 0;
}

/* Notes the mirror's entry at PATH if STEP creates one of its type. */
static int keep (census_t *self, const tree_step_t *step, const char *path,
                 dfs_error_t *err)
{
    tree_entry_t old = {0};

    if (spool_get (&self->kept, path, NULL))
        return 0;
    if (link_check_canceled (self->renames, err) < 0)
        return err->code;
    const int rc = tree_stat (self->renames->round.to, path, 0, &old, err);
    if (rc == 0 && old.type == step->from.type)
        spool_put (&self->kept, path, NULL);
    tree_entry_clear (&old);
    return rc == DFS_ENOTDIR ? 0 : rc;
}

static int count_step (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    census_t *self = arg;
    const char *path = step->to.path;
    const bool directory = step->from.type == DFS_DIRECTORY;
    tree_step_t origin = {0};

    if (step->to.type != DFS_NONE)
        return step->phase == TREE_REPLACE && directory ? keep (self, step, path, err)
                                                        : 0;
    char *parent = tree_parent (path), *former = NULL, key[17];
    int rc = spool_get (&self->kept, parent, NULL) ? keep (self, step, path, err) : 0;

    self->added++;
    if (directory &&
        spool_get (&self->renames->origins, KEY_OF (&step->from, key), &origin))
        former = locate (self->renames, origin.to.path);
    else if (spool_get (&self->copies, parent, &origin))
        former = tree_join (origin.to.path, basename (path));
    else if (self->deleted.count) /* a rename may have taken this path's entry along */
        former = locate (self->renames, path);
    if (rc == 0 && former && (origin.to.path || spool_covers (&self->deleted, former)))
        rc = keep (self, step, former, err);
    if (former && directory && spool_get (&self->kept, former, NULL))
        spool_put (&self->copies, path, &(tree_step_t){.to.path = former});
    tree_step_clear (&origin);
    free (former);
    free (parent);
    return rc;
}

/* No history pairs a moved file, but it keeps its size, time and content. The digests
 * of encrypted files differ between clusters, so their names must do instead. */
static char *file_key (const tree_entry_t *file)
{
    char digest[2 * sizeof file->digest + 1];

    digest_hex (file->digest, sizeof file->digest, digest);
    return memory_printf ("%" PRIx64 "/%" PRIx64 "/%s", file->size, file->mtime_ns,
                          file->has_digest && !file->key_id ? digest
                                                            : basename (file->path));
}

static int note_arrival (const tree_step_t *step, void *arrivals, dfs_error_t *err)
{
    char *key = step->to.type == DFS_NONE ? file_key (&step->from) : NULL;

    (void)err;
    if (key)
        spool_put (arrivals, key, NULL);
    free (key);
    return 0;
}

static int keep_moved (const tree_entry_t *entry, void *arg)
{
    census_t *self = arg;
    char *key = file_key (entry);

    if (entry->type == DFS_FILE && !entry->in_bucket &&
        spool_get (&self->arrivals, key, NULL) &&
        !spool_get (&self->kept, entry->path, NULL))
        spool_put (&self->kept, entry->path, NULL);
    free (key);
    return 0;
}

static int find_moved (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    const census_t *self = arg;

    if (!tree_step_deletes (step))
        return 0;
    return step->to.type == DFS_DIRECTORY
               ? tree_each (self->renames->round.to, step->to.path, keep_moved, arg,
                            err)
               : keep_moved (&step->to, arg);
}

int link_renames_count (link_renames_t *self, const tree_job_t *plan, uint64_t *added,
                        uint64_t *kept, dfs_error_t *err)
{
    census_t census = {
        self, .kept.failure = &self->failure, .copies.failure = &self->failure,
        .deleted.failure = &self->failure, .arrivals.failure = &self->failure};
    const tree_result_t *result = tree_result (plan);
    int rc = self->moved.count ? tree_steps (plan, TREE_REPLACE, TREE_DELETE,
                                             note_deleted, &census.deleted, err)
                               : 0;

    if (rc == 0)
        rc = tree_steps (plan, TREE_REPLACE, TREE_LINK, count_step, &census, err);
    if (rc == 0 &&
        result->deletions >
            census.kept.count + tree_deletion_limit (result->dest_entries) &&
        (rc = tree_steps (plan, TREE_FILE, TREE_FILE, note_arrival, &census.arrivals,
                          err)) == 0 &&
        census.arrivals.count)
        rc = tree_steps (plan, TREE_REPLACE, TREE_DELETE, find_moved, &census, err);
    *added = census.added;
    *kept = census.kept.count;
    spool_clear (&census.kept);
    spool_clear (&census.copies);
    spool_clear (&census.deleted);
    spool_clear (&census.arrivals);
    return self->failure.code ? fail_from (err, self->failure.code, &self->failure)
                              : rc;
}
