/* SPDX-License-Identifier: MPL-2.0 */
/* Chooses how to move, and performs the moves that must copy. A tree is copied as it
 * was at one point in time, to a temporary name next to the destination. The complete
 * copy is renamed, and only then is the source deleted. A bucket with settings allows
 * no such rename, so there the copy gets its final name while it is still empty.
 *
 * Until the source is gone, the copy has the attribute MOVE_XATTR. Its value is the
 * inode of the source, followed by the members of move_marker_t. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_people.h"
#include "client/lib/session/client.h"
#include "client/lib/tree/move_copy.h"
#include "common/memory.h"
#include "msgs/path.h"
#include "msgs/reason.h"

#define COPYING UINT64_MAX

typedef struct move_marker {
    uint64_t state; /* the version of the complete copy, COPYING, or 0: no marker */
    bool keeps_policies;
    uint64_t paused_at; /* the version of a paused copy, or 0 */
    char *after;        /* its position, which points into TEXT */
    char text[PATH_MAX_LEN + 80];
} move_marker_t;

static int read_marker (dfs_t *dfs, const char *from, const char *copy,
                        move_marker_t *out, dfs_error_t *err)
{
    dfs_attr_t attr;

    *out = (move_marker_t){0};
    ssize_t rc = dfs_xattr_get (dfs, (dfs_at_t){0, copy}, MOVE_XATTR, out->text,
                                sizeof out->text - 2, err);
    if (rc < 0 || (rc = dfs_at_stat (dfs, (dfs_at_t){0, from}, false, &attr, err)) < 0)
        return rc == DFS_ENOATTR || rc == DFS_ENOENT || rc == DFS_ENOTDIR ||
                       rc == DFS_ETOOBIG || rc == DFS_EVERSION || rc == DFS_EELSEWHERE
                   ? 0
                   : (int)rc;
    if (strtoull (out->text, &out->after, 10) == attr.inode) {
        out->state = strtoull (out->after, &out->after, 10);
        out->keeps_policies = strtoull (out->after, &out->after, 10);
        out->paused_at = strtoull (out->after, &out->after, 10);
        out->after++;
    }
    return 0;
}

/* Records that COPY has reached VERSION, up to the position AFTER unless that is NULL.
 */
static int write_marker (const mover_t *self, const char *copy, uint64_t version,
                         const char *after, dfs_error_t *err)
{
    char *text =
        memory_printf ("%" PRIu64 " %" PRIu64 " %d %" PRIu64 " %s", self->top.inode,
                       after ? COPYING : version, self->keeps_policies,
                       after ? version : 0, after ? after : "");
    const int rc = dfs_xattr_set (self->dfs, (dfs_at_t){0, copy}, MOVE_XATTR, text,
                                  strlen (text), 0, err);

    free (text);
    return rc;
}

int dfs_tree_is_moving (dfs_t *dfs, const char *from, const char *to, dfs_error_t *err)
{
    move_marker_t marker;
    const int rc = read_marker (dfs, from, to, &marker, err);

    return rc < 0 ? rc : marker.state != 0;
}

/* --- copying --- */

/* The files of a removed user pass to the user who moves them. */
static int accept_removed_owner (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    (void)step;
    (void)arg;
    return error_reason (err) == REASON_OWNER_NOT_USER ? 0 : err->code;
}

static int report_event (const tree_event_t *event, void *arg)
{
    if (event->kind == TREE_FAILED || event->kind == TREE_UNREADABLE)
        mover_report (arg, event->path, event->error);
    return 0;
}

static int forward_progress (const dfs_progress_t *progress, void *arg)
{
    const move_options_t *options = ((mover_t *)arg)->options;

    return options->progress ? options->progress (progress, options->arg) : 0;
}

static bool forward_pause (void *arg)
{
    const move_options_t *options = ((mover_t *)arg)->options;

    return options->pause (options->arg);
}

/* The brokers have checked that the user can keep each owner that matters. If the user
 * cannot enforce modes, the engine refuses the entries that would become more open. */
static tree_options_t copy_options (mover_t *self, const char *copy)
{
    const unsigned dropped = KEEP_KEYS | (self->into_bucket ? KEEP_LINKS : 0) |
                             (self->keeps_policies ? 0 : KEEP_POLICY) |
                             (self->admin ? 0 : KEEP_USER);
    const unsigned optional =
        KEEP_IDS | KEEP_SET_ID | KEEP_LINKS | (self->admin ? 0 : KEEP_ENFORCED_MODES);

    return (tree_options_t){.from = self->from,
                            .to = {self->dfs, copy},
                            .same_cluster = true,
                            .requested = KEEP_ALL & ~dropped,
                            .required = KEEP_ALL & ~(dropped | optional),
                            .exact = true,
                            .exclude = mover_renames,
                            .recover = accept_removed_owner,
                            .event = report_event,
                            .progress = forward_progress,
                            .arg = self};
}

static int copy_leaf (mover_t *self, const char *temporary, dfs_error_t *err)
{
    tree_options_t job = copy_options (self, self->into_bucket ? self->to : temporary);
    int rc = self->into_bucket ? 0 : dfs_unlink (self->dfs, temporary, false, err);

    job.no_replace = self->options->no_replace;
    if (rc == 0 || rc == DFS_ENOENT)
        rc = tree_copy (&job, NULL, err);
    if (!self->into_bucket &&
        (rc < 0 ||
         (rc = dfs_rename (self->dfs, temporary, self->to, job.no_replace, err)) < 0))
        dfs_unlink (self->dfs, temporary, false, NULL);
    return rc;
}

/* Creates the empty top of the copy. In a bucket, it gets its marker before its name,
 * so that a repetition always recognizes it. */
static int create_top (mover_t *self, const char *temporary, dfs_error_t *err)
{
    int rc = dfs_mkdir (self->dfs, temporary, 0700, true, err);

    if (rc == 0)
        rc = write_marker (self, temporary, COPYING, NULL, err);
    if (rc == 0 && self->into_bucket)
        rc =
            dfs_rename (self->dfs, temporary, self->to, self->options->no_replace, err);
    if (rc < 0)
        dfs_rmdir (self->dfs, temporary, NULL);
    return rc;
}

/* Copies the tree, and gives the copy its name. MARKER is that of the destination. */
static int copy_tree (mover_t *self, const char *temporary, move_marker_t *marker,
                      dfs_error_t *err)
{
    const bool in_place = self->into_bucket || marker->state;
    const char *copy = in_place ? self->to : temporary;
    tree_options_t job = copy_options (self, copy);
    tree_result_t result = {0};
    int rc = in_place ? 0 : read_marker (self->dfs, self->from.path, copy, marker, err);
    dfs_moment_t moment = {.version = marker->paused_at};

    if (rc == 0 && !marker->state)
        rc = create_top (self, temporary, err);
    if (rc == 0) /* after a failure, the next run compares both trees */
        rc = marker->paused_at ? write_marker (self, copy, COPYING, NULL, err)
                               : dfs_moment (self->dfs, "0s", &moment, err);
    if (rc < 0)
        return rc;
    dfs_read_at (self->from.dfs, moment.version);
    job.after = marker->paused_at ? marker->after : NULL;
    job.compare = !job.after && (marker->state || !self->options->pause);
    job.delete_extra = job.compare && !in_place;
    job.pause = self->options->pause && !job.compare ? forward_pause : NULL;
    if ((rc = tree_copy (&job, &result, err)) == 0 && (rc = self->first.code) == 0)
        rc = write_marker (self, copy, moment.version, result.next, err);
    if (rc == 0 && result.next)
        rc = MOVE_PAUSED;
    free (result.next);
    if (rc == 0 && !in_place)
        rc = dfs_rename (self->dfs, copy, self->to, self->options->no_replace, err);
    /* A partial tree is kept for the next attempt, unless that would fail too. */
    if (rc < 0 && !in_place && dfs_error_status (rc) == dfs_error_status (DFS_EPERM))
        dfs_unlink (self->dfs, copy, true, NULL);
    return rc;
}

/* Examines the source, and the directory PARENT of the destination. */
static int examine_places (mover_t *self, const char *parent, dfs_error_t *err)
{
    char *above = tree_parent (self->from.path);
    dfs_key_info_t old, new;
    dfs_bucket_t bucket = {0};
    dfs_rights_t rights = {0};
    int rc = dfs_key_info (self->dfs, (dfs_at_t){0, above}, &old, err);

    free (above);
    if (rc < 0 ||
        (rc = dfs_key_info (self->dfs, (dfs_at_t){0, parent}, &new, err)) < 0 ||
        (rc = dfs_rights (self->dfs, parent, NULL, &rights, NULL, NULL, err)) < 0 ||
        (rc = tree_stat (&self->from, "", 0, &self->top, err)) < 0 ||
        (rc = dfs_bucket_get (self->dfs, (dfs_at_t){0, parent}, &bucket, err)) < 0)
        return rc;
    self->into_vault = new.kind == DFS_KEY_END_TO_END;
    self->admin = rights.admin;
    self->dest_key = new.id;
    self->into_bucket = bucket.inode != 0;
    dfs_bucket_clear (&bucket);
    if (self->top.type == DFS_NONE)
        return fail (err, DFS_ENOENT, "%s", dfs_error_text (DFS_ENOENT));
    if (self->top.is_bucket) /* the brokers of dfs 0.4 do not refuse this */
        return fail (
            err, DFS_EXDEV,
            "cannot move a bucket with settings into another one, or to another "
            "encryption key: move its files instead");
    if (self->options->allow_plaintext || self->into_vault ||
        old.kind == DFS_KEY_NONE || old.kind == new.kind)
        return 0;
    return fail_reason (err, DFS_EPERM, REASON_MOVE_WEAKENS_KEY,
                        old.kind == DFS_KEY_END_TO_END);
}

static int copy_and_delete (mover_t *self, move_marker_t *marker, dfs_error_t *err)
{
    char *parent = tree_parent (self->to);
    int rc = examine_places (self, parent, err);
    char *temporary = memory_printf (
        "%s/.dfs-mv-%" PRIu64, strcmp (parent, "/") ? parent : "", self->top.inode);
    dfs_t *then = NULL;

    if (rc == 0)
        rc = move_announce_copy (self->dfs, (dfs_at_t){0, self->from.path},
                                 (dfs_at_t){0, self->to}, err);
    if (rc == 0 && self->top.type != DFS_DIRECTORY)
        rc = copy_leaf (self, temporary, err);
    else if (rc == 0 &&
             !(self->from.dfs = then = self->dfs->hooks->reopen (self->dfs, err)))
        rc = err->code;
    else if (rc == 0 && marker->state && marker->state != COPYING)
        dfs_read_at (then, marker->state);
    else if (rc == 0)
        rc = copy_tree (self, temporary, marker, err);
    if (rc == 0 && !self->first.code && (rc = mover_delete_source (self, err)) == 0 &&
        then)
        rc = dfs_xattr_set (self->dfs, (dfs_at_t){0, self->to}, MOVE_XATTR, NULL, 0, 0,
                            err);
    self->dfs->hooks->close (&then);
    tree_entry_clear (&self->top);
    free (temporary);
    free (parent);
    return self->first.code < 0 ? fail_from (err, self->first.code, &self->first) : rc;
}

/* --- choosing the method --- */

/* Returns true if a copy keeps the settings that REFUSAL names, or may lose them. */
static bool may_copy (const move_options_t *options, const dfs_error_t *refusal)
{
    const uint32_t reason = error_reason (refusal);

    if (reason == REASON_MOVE_DROPS_KEY || reason == REASON_MOVE_DROPS_KEY_AND_POLICY)
        return options->allow_plaintext;
    return refusal->code == DFS_EXDEV || reason == REASON_MOVE_HAS_KEY_ROOT ||
           reason == REASON_MOVE_NEEDS_CLIENT || reason == REASON_MOVE_SPLITS_LINKS ||
           reason == REASON_MOVE_DROPS_POLICY;
}

int move_after_rename (dfs_t *dfs, const char *from, const char *to,
                       const move_options_t *options, dfs_error_t *err)
{
    const uint32_t reason = err->code < 0 ? error_reason (err) : 0;
    char *dest =
        reason == REASON_MOVE_UNFINISHED_ABOVE ? tree_parent (to) : memory_strdup (to);
    int rc = err->code < 0 ? move_by_names (dfs, (dfs_at_t){0, from},
                                            (dfs_at_t){0, dest}, options, err)
                           : 0;
    const bool copies = rc < 0 && may_copy (options, err);

    if (rc == 0 && (rc = dfs_vault_move (dfs, from, dest, err)) > 0)
        rc = 0;
    free (dest);
    if (!copies && rc != DFS_ENOTEMPTY && rc != DFS_EEXIST)
        return rc;
    mover_t self = {.dfs = dfs, .options = options, .from = {dfs, from}, .to = to};
    move_marker_t marker;
    dfs_error_t why = {0};
    if (read_marker (dfs, from, to, &marker, &why) < 0)
        return fail_from (err, why.code, &why);
    self.keeps_policies =
        !options->inherit_policy &&
        (reason == REASON_MOVE_DROPS_POLICY ||
         reason == REASON_MOVE_DROPS_KEY_AND_POLICY || marker.keeps_policies);
    return copies || marker.state ? copy_and_delete (&self, &marker, err) : rc;
}

int move_path (dfs_t *dfs, const char *from, const char *to,
               const move_options_t *options, dfs_error_t *err)
{
    char source[PATH_MAX_LEN + 1], dest[PATH_MAX_LEN + 1];
    dfs_error_t why = {0};
    int rc = path_normalise (from, strlen (from), source, err);

    if (rc < 0 || (rc = path_normalise (to, strlen (to), dest, err)) < 0)
        return rc;
    why.code = dfs_rename (dfs, source, dest, options->no_replace, &why);
    rc = move_after_rename (dfs, source, dest, options, &why);
    return rc < 0 ? fail_from (err, rc, &why) : rc;
}
