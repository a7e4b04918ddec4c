/* SPDX-License-Identifier: MPL-2.0 */
/* The copy uses the code of dfs-link, so it also resumes like a mirror. Until the
 * source of a tree is deleted, the copy has the attribute MOVE_MARKER, which names the
 * inode and the version of the source. Key roots inside the tree keep their keys and
 * are renamed, unless the destination is a vault.
 *
 * A bucket with settings allows no rename of a tree, so a copy into it starts under its
 * final name. Its MOVE_MARKER has the version MOVE_COPYING until it is complete. */
#include "client/cli/namespace/move_across.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/namespace/move_marker.h"
#include "client/cli/remote/copy_remote.h"
#include "client/cli/util/error_path.h"
#include "client/lib/dfs_past.h"
#include "client/link/apply.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "client/tool/tool.h"
#include "common/error.h"
#include "common/memory.h"
#include "msgs/reason.h"

enum { BATCH = 128 };

/* An entry of the source as it was copied. It owns its paths. */
typedef struct copied {
    char *from, *to;
    dfs_stat_t st; /* without its strings */
    uint64_t xattrs;
} copied_t;

typedef struct move {
    dfs_t *now, *then;
    const char *from, *to;
    uint64_t key_id;  /* of FROM */
    bool keeps_roots; /* the destination can contain key roots */
    bool decrypt;
    char *temporary; /* a name next to TO */
    bool in_place; /* the copy has no temporary name */
    int status;
    char *root;        /* the last key root in the listing, relative to FROM */
    link_paths_t dirs; /* the directories to delete, parents first */
    copied_t batch[BATCH];
    size_t n;
} move_t;

static void report (const char *path, const dfs_error_t *err, void *arg)
{
    move_t *self = arg;

    tool_worst (&self->status, tool_fail (path, err));
}

static void report_changed (move_t *self, const char *path)
{
    dfs_error_t err;

    fail (&err, DFS_ECONFLICT,
          "was not deleted, because it or its copy changed during the move: compare it "
          "with the destination, and move the remaining files by name");
    report (path, &err, self);
}

/* --- copying --- */

static bool is_in_key_root (const link_plan_t *plan, const char *path)
{
    for (size_t i = 0; i < plan->n_key_dirs; i++)
        if (plan->key_dirs[i].is_root && *plan->key_dirs[i].path &&
            path_is_within (path, plan->key_dirs[i].path))
            return true;
    return false;
}

static bool is_change_in_key_root (const link_change_t *change, void *arg)
{
    return is_in_key_root (arg, change->path);
}

static int plan_tree (const move_t *self, const link_tree_t *from,
                      const link_tree_t *to, link_plan_t *plan, dfs_error_t *err)
{
    int rc = link_compare (from, to, plan, err);

    for (size_t i = 0; rc == 0 && i < plan->omitted.n; i++)
        if (!self->keeps_roots || !is_in_key_root (plan, plan->omitted.paths[i]))
            rc =
                fail (err, DFS_EPERM,
                      "the move must copy the data, but you may not read the directory "
                      "%.200s",
                      plan->omitted.paths[i]);
    if (self->keeps_roots)
        link_plan_drop (plan, is_change_in_key_root, plan);
    for (size_t i = 0; self->in_place && i < plan->n_changes; i++)
        plan->changes[i].xattrs &= *plan->changes[i].path != 0; /* keeps MOVE_MARKER */
    link_key_dirs_clear (plan);
    return rc;
}

/* Copies the source, which is ST, to TEMPORARY. Returns false after a failure. */
static bool copy (move_t *self, const dfs_stat_t *st, const list_extra_t *extra,
                  const char *temporary)
{
    const link_tree_t from = {self->then, self->from}, to = {self->now, temporary};
    const link_apply_options_t options = {.remove = !self->in_place,
                                          .allow_plaintext = self->decrypt,
                                          .progress = copy_remote_progress,
                                          .failed = report,
                                          .arg = self};
    link_change_t leaf = {.action = st->type == DFS_FILE ? LINK_FILE : LINK_MAKE,
                          .type = st->type,
                          .mode = st->mode,
                          .uid = st->uid,
                          .gid = st->gid,
                          .mtime_ns = st->mtime_ns,
                          .set = DFS_ATTR_MODE | DFS_ATTR_MTIME |
                                 (st->uid || st->gid ? DFS_ATTR_UID | DFS_ATTR_GID : 0),
                          .xattrs = extra->xattrs != 0,
                          .size = st->size,
                          .path = (char[]){""},
                          .target = st->target};
    const link_plan_t single = {.changes = &leaf, .n_changes = 1};
    const bool is_tree = st->type == DFS_DIRECTORY;
    link_plan_t plan = {0};
    link_progress_t done;
    dfs_error_t err = {0};
    int rc = is_tree          ? plan_tree (self, &from, &to, &plan, &err)
             : self->in_place ? 0
                              : dfs_unlink (self->now, temporary, false, &err);

    progress_begin ("mv", tool_common.quiet);
    if (rc == 0 || (!is_tree && rc == DFS_ENOENT))
        rc = link_apply (&from, &to, is_tree ? &plan : &single, &options, &done, &err);
    progress_end ();
    progress_finish_signal ();
    link_plan_clear (&plan);
    if (rc < 0 && self->status == 0)
        report (self->from, &err, self);
    return rc == 0;
}

/* --- deleting the source --- */

static bool is_unchanged (const copied_t *copied, const dfs_stat_t *st, uint64_t xattrs)
{
    const dfs_stat_t *then = &copied->st;

    return st->inode == then->inode && st->version == then->version &&
           st->mode == then->mode && st->mtime_ns == then->mtime_ns &&
           st->uid == then->uid && st->gid == then->gid && xattrs == copied->xattrs;
}

/* Deletes the queued files that are unchanged, and whose copies exist. */
static void delete_batch (move_t *self)
{
    const char *paths[2 * BATCH] = {0};
    dfs_stat_t *st = memory_zalloc (sizeof *st * 2 * BATCH);
    list_extra_t extra[2 * BATCH] = {{0}};
    dfs_change_t *changes = memory_zalloc (BATCH * sizeof *changes);
    int codes[2 * BATCH];
    dfs_error_t err = {0};
    size_t n = 0;

    for (size_t i = 0; i < 2 * self->n; i++) {
        paths[i] = i % 2 ? self->batch[i / 2].to : self->batch[i / 2].from;
        codes[i] = DFS_EUNAVAIL;
    }
    if (self->n > 0)
        stat_with_extra (self->now, paths, 2 * self->n, false, st, extra, codes, &err);
    for (size_t i = 0; i < self->n; i++) {
        const copied_t *copied = &self->batch[i];
        const size_t source = 2 * i, dest = source + 1;
        const int code = codes[source] < 0 ? codes[source] : codes[dest];
        if (codes[source] == DFS_ENOENT)
            continue;
        if (code < 0 && code != DFS_ENOENT) {
            fail (&err, code, "was copied, but not deleted: %s", dfs_error_text (code));
            report (copied->from, &err, self);
        } else if (code < 0 || st[dest].type != copied->st.type ||
                   !is_unchanged (copied, &st[source], extra[source].xattrs))
            report_changed (self, copied->from);
        else
            changes[n++] = (dfs_change_t){.kind = DFS_CHANGE_UNLINK,
                                          .path = copied->from,
                                          .if_version = copied->st.version};
    }
    if (n > 0)
        dfs_change_many (self->now, changes, n, &err);
    for (size_t i = 0; i < n; i++)
        if (changes[i].err.code == DFS_ECONFLICT)
            report_changed (self, changes[i].path);
        else if (changes[i].err.code < 0 && changes[i].err.code != DFS_ENOENT)
            report (changes[i].path, &changes[i].err, self);
    for (size_t i = 0; i < 2 * self->n; i++) {
        dfs_stat_clear (&st[i]);
        free ((char *)(uintptr_t)paths[i]);
    }
    self->n = 0;
    free (changes);
    free (st);
}

/* Renames a key root into the copy, whose directory keeps its time. */
static void move_key_root (move_t *self, const char *from, const char *to)
{
    char *parent = path_above (to);
    dfs_stat_t st = {0};
    dfs_error_t err = {0};
    int rc = dfs_stat (self->now, parent, false, &st, &err);

    if (rc == 0 && (rc = dfs_rename (self->now, from, to, true, &err)) == 0)
        rc = dfs_setattr (self->now, parent, UINT32_MAX, st.mtime_ns, &err);
    if (rc == DFS_ENOENT && st.inode) { /* an earlier run may have renamed it */
        dfs_stat_clear (&st);
        rc = dfs_stat (self->now, to, false, &st, &err);
    }
    if (rc == 0)
        rc = dfs_vault_move (self->now, from, to, &err);
    if (rc < 0)
        report (from, &err, self);
    dfs_stat_clear (&st);
    free (parent);
}

static int delete_entry (const char *rel, const dfs_stat_t *st,
                         const list_extra_t *extra, void *arg)
{
    move_t *self = arg;

    if (self->root && path_is_within (rel, self->root))
        return 0;
    char *from = path_join (self->from, rel), *to = path_join (self->to, rel);
    if (st->type != DFS_DIRECTORY && !extra->remote_link) {
        self->batch[self->n++] = (copied_t){from, to, *st, extra->xattrs};
        if (self->n == BATCH)
            delete_batch (self);
        return 0;
    }
    if (extra->remote_link) {
        dfs_error_t err;
        fail (&err, DFS_ECONFLICT,
              "was not deleted, because it is a remote link: create it at the "
              "destination with 'dfs-client remote link'");
        report (from, &err, self);
    } else if (self->keeps_roots && extra->key_id != self->key_id) {
        free (self->root);
        self->root = memory_strdup (rel);
        move_key_root (self, from, to);
    } else
        link_paths_add (&self->dirs, from);
    free (from);
    free (to);
    return 0;
}

static void delete_source (move_t *self, const dfs_stat_t *st,
                           const list_extra_t *extra)
{
    const dfs_list_options_t options = {.recursive = true};
    const bool is_tree = st->type == DFS_DIRECTORY;
    dfs_error_t err = {0};

    delete_entry ("", st, extra, self);
    if (is_tree && list_with_extra (self->then, self->from, &options, delete_entry,
                                    self, &err) < 0)
        report (self->from, &err, self);
    delete_batch (self);
    for (size_t i = self->dirs.n; i-- > 0;) {
        const int rc = dfs_rmdir (self->now, self->dirs.paths[i], &err);
        const bool has_entries =
            rc == DFS_ENOTEMPTY &&
            error_reason (&err) != REASON_DIRECTORY_GUARDS_VERSIONS;
        if (has_entries && self->status == 0)
            report_changed (self, self->dirs.paths[i]);
        else if (rc < 0 && !has_entries && rc != DFS_ENOENT)
            report (self->dirs.paths[i], &err, self);
    }
    if (is_tree && self->status == 0 &&
        dfs_xattr_set (self->now, (dfs_at_t){0, self->to}, MOVE_MARKER, NULL, 0, 0,
                       &err) < 0)
        report (self->to, &err, self);
    link_paths_clear (&self->dirs);
    free (self->root);
}

/* --- a move --- */

/* Applies the rules of a rename to the destination, and creates it for a tree. That
 * directory gets its marker before its name, so a repetition always recognizes it. */
static int claim (const move_t *self, const dfs_stat_t *st, const list_extra_t *extra,
                  bool no_replace, dfs_error_t *err)
{
    dfs_attr_t attr;
    int rc;

    if (st->type != DFS_DIRECTORY) {
        rc = dfs_at_stat (self->now, (dfs_at_t){0, self->to}, false, &attr, err);
        if (rc == 0 && no_replace)
            return fail (err, DFS_EEXIST, "already exists");
        return rc == DFS_ENOENT ? 0 : rc;
    }
    rc = dfs_mkdir (self->now, self->temporary, st->mode, true, err);
    if (rc == 0 && extra->xattrs)
        rc = remote_copy_xattrs (self->then, self->from, self->now, self->temporary,
                                 NULL, NULL, err);
    if (rc == 0)
        rc = move_marker_set (self->now, self->temporary, st->inode, MOVE_COPYING, err);
    if (rc == 0)
        rc = dfs_rename (self->now, self->temporary, self->to, no_replace, err);
    if (rc < 0)
        dfs_rmdir (self->now, self->temporary, NULL);
    return rc;
}

/* Copies the source to its final name. Returns false after a failure. */
static bool publish_in_place (move_t *self, const dfs_stat_t *st,
                              const list_extra_t *extra, uint64_t version,
                              bool no_replace, bool resumes)
{
    dfs_error_t err = {0};
    int rc = resumes ? 0 : claim (self, st, extra, no_replace, &err);

    if (rc == 0 && !copy (self, st, extra, self->to))
        return false;
    if (rc == 0 && st->type == DFS_DIRECTORY)
        rc = move_marker_set (self->now, self->to, st->inode, version, &err);
    if (rc < 0)
        self->status = error_path_report (self->now, NULL, self->to, &err);
    return rc == 0;
}

/* Copies the source, and gives the copy its name. Returns false after a failure. */
static bool publish (move_t *self, const dfs_stat_t *st, const list_extra_t *extra,
                     uint64_t version, bool no_replace)
{
    const char *temporary = self->temporary;
    dfs_error_t err = {0};
    const bool is_tree = st->type == DFS_DIRECTORY;
    bool done = copy (self, st, extra, temporary);
    if (done && ((is_tree && move_marker_set (self->now, temporary, st->inode, version,
                                              &err) < 0) ||
                 dfs_rename (self->now, temporary, self->to, no_replace, &err) < 0)) {
        self->status = error_path_report (self->now, NULL, self->to, &err);
        done = false;
    }
    /* A partial tree is kept for the next attempt, unless that would fail too. */
    if (!done && (!is_tree || self->status == dfs_error_status (DFS_EPERM)))
        dfs_unlink (self->now, temporary, true, NULL);
    return done;
}

/* Refuses to copy FROM under a weaker KIND of key. */
static int check_protection (dfs_t *dfs, const char *from, enum dfs_key_kind kind,
                             dfs_error_t *err)
{
    char *parent = path_above (from);
    dfs_key_info_t source;
    int rc = dfs_key_info (dfs, (dfs_at_t){0, parent}, &source, err);

    free (parent);
    if (rc < 0 || source.kind == DFS_KEY_NONE || source.kind == kind)
        return rc;
    return fail (
        err, DFS_EPERM,
        "the source is %sencrypted, but the destination is not: add --allow-plaintext "
        "to move it anyway",
        source.kind == DFS_KEY_END_TO_END ? "end-to-end " : "");
}

/* Sets IN_PLACE for the destination's directory PARENT, and refuses to copy a bucket.
 */
static int check_buckets (move_t *self, const dfs_stat_t *st, const char *parent,
                          dfs_error_t *err)
{
    dfs_bucket_t source = {0}, dest = {0};
    int rc = dfs_bucket_get (self->now, (dfs_at_t){0, parent}, &dest, err);

    if (rc == 0 && st->type == DFS_DIRECTORY)
        rc = dfs_bucket_get (self->now, (dfs_at_t){0, self->from}, &source, err);
    if (rc == 0 && source.inode == st->inode)
        rc = fail (err, DFS_EXDEV,
                   "cannot move a bucket with settings into another one, or to another "
                   "encryption key: move its files instead");
    self->in_place |= dest.inode != 0;
    dfs_bucket_clear (&source);
    dfs_bucket_clear (&dest);
    return rc;
}

/* Moves FROM to TO, and returns the exit status. If VERSION is not 0, TO already is the
 * copy of FROM at that version, or a partial copy for MOVE_COPYING. */
static int run (const move_across_t *handles, const char *from, const char *to,
                uint64_t version, bool no_replace)
{
    move_t *self = memory_zalloc (sizeof *self);
    const bool resumes = version == MOVE_COPYING, copied = version && !resumes;
    dfs_moment_t moment = {.version = version};
    char *parent = path_above (to);
    dfs_key_info_t key = {0};
    dfs_stat_t st = {0};
    list_extra_t extra = {0};
    dfs_error_t err = {0};
    int code, rc = copied ? 0 : dfs_moment (handles->now, "0s", &moment, &err);

    dfs_read_at (handles->then, moment.version);
    if (rc == 0)
        rc = stat_with_extra (handles->then, &from, 1, false, &st, &extra, &code, &err);
    if (rc == 0)
        rc = dfs_key_info (handles->now, (dfs_at_t){0, parent}, &key, &err);
    if (rc == 0 && !version && !handles->decrypt && key.kind != DFS_KEY_END_TO_END)
        rc = check_protection (handles->now, from, key.kind, &err);
    self->decrypt = handles->decrypt;
    self->in_place = resumes;
    self->now = handles->now;
    self->then = handles->then;
    self->from = from;
    self->to = to;
    self->temporary =
        memory_printf ("%s/.dfs-mv-%" PRIu64, parent[1] ? parent : "", st.inode);
    self->key_id = extra.key_id;
    self->keeps_roots = key.kind != DFS_KEY_END_TO_END;
    if (rc == 0)
        rc = check_buckets (self, &st, parent, &err);
    if (rc < 0)
        report (from, &err, self);
    else if (copied ||
             (self->in_place ? publish_in_place (self, &st, &extra, moment.version,
                                                 no_replace, resumes)
                             : publish (self, &st, &extra, moment.version, no_replace)))
        delete_source (self, &st, &extra);
    dfs_read_at (handles->then, 0);
    dfs_stat_clear (&st);
    free (parent);
    const int status = self->status;
    free (self->temporary);
    free (self);
    return status;
}

/* The handle has no routing, because the source must be deleted where it was read. */
static dfs_t *open_handle (void)
{
    dfs_t *dfs = tool_open_now ();

    route_set_mirror_hooks (dfs, &(route_mirror_hooks_t){0});
    return dfs;
}

/* Returns true if a copy keeps the settings that REFUSAL names, or may lose them. */
static bool may_copy (const move_across_t *self, const dfs_error_t *refusal)
{
    const uint32_t reason = error_reason (refusal);

    return refusal->code == DFS_EXDEV || reason == REASON_MOVE_HAS_KEY_ROOT ||
           reason == REASON_MOVE_NEEDS_CLIENT ||
           (reason == REASON_MOVE_DROPS_POLICY && self->inherit) ||
           (reason == REASON_MOVE_DROPS_KEY && self->decrypt) ||
           (reason == REASON_MOVE_DROPS_KEY_AND_POLICY && self->inherit &&
            self->decrypt);
}

bool move_across (move_across_t *self, dfs_t *dfs, const dfs_change_t *rename,
                  int *status)
{
    const int code = rename->err.code;
    const bool copies = code < 0 && may_copy (self, &rename->err);
    dfs_error_t err = {0};
    uint64_t version;

    if (!copies && code != DFS_ENOTEMPTY && code != DFS_EEXIST)
        return false;
    if (move_marker_find (dfs, rename->path, rename->other, &version, &err) < 0) {
        *status = tool_fail (rename->other, &err);
        return true;
    }
    if (!copies && !version)
        return false;
    if (!self->now) {
        self->now = open_handle ();
        self->then = open_handle ();
    }
    *status = run (self, rename->path, rename->other, version, rename->option);
    return true;
}

void move_across_clear (move_across_t *self)
{
    dfs_close (&self->now);
    dfs_close (&self->then);
}
