/* SPDX-License-Identifier: MPL-2.0 */
/* Makes the settings of a mirror's directories follow the primary, in the mirror's
 * thread. A plan only adds protections. LINK_PROTECTED has those that came from the
 * primary, by the primary's inode, so that they can end with the primary's.
 *
 * Settings have no history, so a comparison can see the end of a protection together
 * with files that were deleted before. The protection therefore stays until a later
 * version has been copied. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/lib/dfs_past.h"
#include "client/link/check.h"
#include "client/link/mirror_sync_private.h"
#include "client/link/protection.h"
#include "client/tool/admin/credentials.h"
#include "common/log.h"
#include "common/memory.h"

#define KEY_OF(entry, key) (snprintf (key, sizeof key, "%" PRIx64, (entry)->inode), key)
#define COMPLETE           ":complete" /* the member that a full comparison adds */

/* --- the source --- */

int mirror_sync_check_parents (mirror_sync_t *self, dfs_error_t *err)
{
    const int rc = link_has_private_parent (self->remote, self->record.source, err);

    if (rc < 0)
        return rc;
    if ((rc > 0) != self->source_private)
        change_tracker_invalidate (self->tracker);
    self->source_private = rc > 0;
    return 0;
}

int mirror_sync_check_source (mirror_sync_t *self, dfs_error_t *err)
{
    dfs_stat_t st = {0};
    tree_entry_t extra = {0};
    dfs_error_t cause;
    int code, rc = stat_with_extra (self->remote, &(const char *){self->record.source},
                                    1, false, &st, &extra, &code, &cause);
    const unsigned protections = link_protections_of (&extra);

    self->source_encrypted = extra.key_id != 0;
    if (st.inode != self->source_inode ||
        (protections ^ self->source_protections) & LINK_MODES_ABOVE)
        change_tracker_invalidate (self->tracker);
    self->source_inode = st.inode;
    self->source_protections = protections;
    dfs_stat_clear (&st);
    return rc < 0 ? fail (err, rc, "%.64s:%.200s: %.200s", self->cluster,
                          self->record.source, cause.text)
                  : 0;
}

uint64_t mirror_sync_top (const mirror_sync_t *self)
{
    return self->source_protections | (self->source_private ? LINK_PRIVATE_ABOVE : 0);
}

/* --- the mirror's own directory --- */

static int fail_moved (dfs_error_t *err)
{
    return fail (err, DFS_ENOTDIR,
                 "the mirror's directory was moved or deleted; move it back, or run "
                 "'dfs-client mirror remove' and 'mirror create'");
}

int mirror_sync_check_top (const mirror_sync_t *self, uint64_t inode, dfs_error_t *err)
{
    const uint64_t known = self->record.inode;
    dfs_usage_t usage = {0};

    if (inode ? !known || known == inode : !known && !self->record.version)
        return 0;
    if (inode && dfs_usage (self->local, (dfs_at_t){0, self->path}, &usage, err) < 0)
        return err->code;
    if (usage.files + usage.directories + usage.others + usage.versions + usage.markers)
        return fail (err, DFS_ENOTEMPTY,
                     "the directory has entries that were not mirrored from the "
                     "primary; move it away, or run 'dfs-client mirror remove'");
    return known == MIRROR_NO_INODE ? 0 : fail_moved (err);
}

int mirror_sync_check_path (const mirror_sync_t *self, dfs_error_t *err)
{
    dfs_stat_t st = {0};
    const int rc = dfs_stat (self->local, self->path, false, &st, err);
    const bool moved =
        rc == 0 ? st.inode != self->inode : rc == DFS_ENOENT || rc == DFS_ENOTDIR;

    dfs_stat_clear (&st);
    return moved ? fail_moved (err) : rc;
}

/* --- the pairs of directories --- */

int mirror_sync_load_pairs (mirror_sync_t *self, const json_t *adopted,
                            dfs_error_t *err)
{
    json_t *copies = json_object_get (adopted, LINK_COPIES);
    json_auto_t *more = NULL;
    mirror_record_t primary = {0};

    if (!copies ||
        self->copies) /* the takeover is incomplete, or of an older release */
        return 0;
    int rc = mirror_record_load (self->remote, self->record.source, &primary, err);
    self->taken_version = primary.local_version;
    mirror_record_clear (&primary);
    if (rc == 0 || rc == DFS_ENOENT)
        rc = link_record_load (self->remote, self->record.source, LINK_MORE_COPIES,
                               &more, err);
    if (rc == 0 && json_object_update (more, copies) == 0)
        self->copies = json_incref (more);
    return rc;
}

/* Sets *INODE to the primary's directory at PLACE during its takeover, or to 0. Only
 * the history has a directory that was shared after the last round. */
static int find_copy (const mirror_sync_t *self, const char *place, uint64_t *inode,
                      dfs_error_t *err)
{
    tree_entry_t then = {0};

    *inode = (uint64_t)credentials_number (self->copies, place);
    if (*inode || !self->taken_version)
        return 0;
    char *path = codec_unescape (place, NULL);
    dfs_read_at (self->remote, self->taken_version);
    const int rc = tree_stat (&(tree_root_t){self->remote, self->record.source},
                              path + (*path == '/'), 0, &then, err);
    dfs_read_at (self->remote, self->renames->round.version);
    *inode = then.inode;
    tree_entry_clear (&then);
    free (path);
    return dfs_error_status (rc) == dfs_error_status (DFS_EUNAVAIL) ? rc : 0;
}

/* Ends the access that only this cluster has given to TO, unless FROM is the directory
 * for which it was given. KNOWN says that the last comparison has seen that pair. */
static int check_pair (mirror_sync_t *self, const tree_entry_t *from,
                       const tree_entry_t *to, bool known, dfs_error_t *err)
{
    char key[17], quoted[300];
    const json_t *place = json_object_get (self->places, KEY_OF (to, key));
    uint64_t copy = (uint64_t)json_integer_value (place);
    int rc = 0;

    if ((!place && !to->shares) || !*to->path || copy == from->inode)
        return 0;
    if (json_is_string (place) && self->copies)
        rc = find_copy (self, json_string_value (place), &copy, err);
    else if (!copy && (known || (rc = link_renames_is_doubtful (self->renames, from, to,
                                                                err)) == 0))
        copy = from->inode;
    if (rc < 0)
        return rc;
    if (copy != from->inode) {
        if (link_end_place (&(tree_root_t){self->local, self->path}, to, self->holders,
                            self->record.rebuilt, err) < 0)
            return err->code;
        log_quote (quoted, sizeof quoted, to->path);
        log_warn ("directory_unpaired", "path=%s directory=%s", self->quoted_path,
                  quoted);
    }
    self->places_changed = true;
    return json_object_set_new (self->places, key,
                                json_integer ((json_int_t)from->inode));
}

/* --- a comparison --- */

/* Returns the protections that the copy of the source's directory FROM must keep. */
static unsigned needed (const mirror_sync_t *self, const tree_entry_t *from)
{
    return (from->is_private || (!*from->path && self->source_private) ? LINK_PRIVATE
                                                                       : 0) |
           (from->enforces_modes || from->modes_apply || from->denied ? LINK_MODES : 0);
}

/* A protection that the mirror had first is its own. That is unknown for a demoted
 * directory and for a mirror of an older release, where the primary's counts. */
static void note_protections (mirror_sync_t *self, const tree_entry_t *from,
                              const tree_entry_t *to)
{
    char key[17];
    const unsigned wanted = needed (self, from), has = link_protections_of (to),
                   given = *from->path && !from->enforces_modes ? wanted & LINK_PRIVATE
                                                                : wanted;
    const bool seeds =
        !self->record.local_version || !json_object_get (self->stored, COMPLETE);
    const unsigned was = (unsigned)json_integer_value (
                       json_object_get (self->stored, KEY_OF (from, key))),
                   now = (was & (has | wanted)) | (seeds ? given : given & ~has);

    if (now)
        json_object_set_new (self->noted, key, json_integer (now));
    else
        json_object_del (self->noted, key);
    if (now & has & ~wanted)
        spool_add (&self->opened, &(tree_step_t){.set = now, .from = *from, .to = *to});
}

/* A round adds files before it removes others, so even the primary's quota can be too
 * small. The next takeover sets the quotas from the record. */
static int follow_quota (const mirror_sync_t *self, const tree_entry_t *from,
                         const tree_entry_t *to, dfs_error_t *err)
{
    const uint64_t bytes = self->over_quota ? 0 : from->quota_bytes,
                   files = self->over_quota ? 0 : from->quota_files;

    if (!self->holders || (!to->quota_bytes && !to->quota_files) ||
        (to->quota_bytes == bytes && to->quota_files == files))
        return 0;
    return dfs_quota_set (self->local, (dfs_at_t){to->inode, ""}, bytes, files, err);
}

int mirror_sync_note_directory (mirror_sync_t *self, const tree_entry_t *from,
                                const tree_entry_t *to, bool known, dfs_error_t *err)
{
    const mirror_record_t *tree = &self->record;
    const unsigned ignored =
        link_protections_ignored (*to->path ? 0 : tree->closed, mirror_sync_top (self));

    note_protections (self, from, to);
    if (link_settings_note (self->settings, &(tree_root_t){self->remote, tree->source},
                            from->path, from, err) < 0 ||
        (tree->demoted && (to->shares || !*to->path) &&
         link_settings_limit (self->settings, self->local, tree, to, self->holders, 0,
                              err) < 0))
        return wrap (err,
                     "cannot read the permissions of the source directory '%.300s'",
                     *from->path ? from->path : ".");
    if (to->type != DFS_NONE && check_pair (self, from, to, known, err) < 0)
        return err->code;
    if (!tree->demoted || to->type == DFS_NONE)
        return 0;
    if (from->is_private && !to->is_private && !(ignored & KEEP_PRIVATE) &&
        link_end_unpaired (&(tree_root_t){self->local, self->path}, to->path,
                           self->holders, tree->rebuilt, err) < 0)
        return err->code;
    return follow_quota (self, from, to, err);
}

int mirror_sync_begin_notes (mirror_sync_t *self, bool full, dfs_error_t *err)
{
    json_decref (self->noted);
    self->noted = full ? json_pack ("{s:b}", COMPLETE, true) : json_copy (self->stored);
    self->opened.failure = &self->opened_failure;
    return full ? link_places_add_keys (&(tree_root_t){self->local, self->path},
                                        self->places, false, err)
                : 0;
}

static int store_notes (mirror_sync_t *self, json_t *notes, dfs_error_t *err)
{
    if (json_equal (notes, self->stored))
        return 0;
    if (link_record_save (self->local, self->path, LINK_PROTECTED, notes, err) < 0)
        return err->code;
    json_decref (self->stored);
    self->stored = json_copy (notes);
    return 0;
}

int mirror_sync_save_notes (mirror_sync_t *self, dfs_error_t *err)
{
    if (self->places_changed &&
        link_record_save (self->local, self->path, LINK_PLACES, self->places, err) < 0)
        return err->code;
    self->places_changed = false;
    return store_notes (self, self->noted, err);
}

typedef struct pass_notes {
    const mirror_sync_t *mirror;
    json_t *notes;
    spool_t renamed;
    dfs_error_t failure;
} pass_notes_t;

/* The plan has not seen the protections of the directories that are yet to move. */
static int note_step (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    pass_notes_t *self = arg;
    char key[17];

    if (spool_get (&self->mirror->renames->origins, KEY_OF (&step->from, key), NULL) &&
        step->to.type == DFS_NONE)
        spool_put (&self->renamed, step->to.path, NULL);
    else if (!spool_covers (&self->renamed, step->to.path))
        json_object_set (self->notes, key, json_object_get (self->mirror->noted, key));
    return self->failure.code ? fail_from (err, self->failure.code, &self->failure) : 0;
}

int mirror_sync_note_pass (const link_renames_t *renames, dfs_error_t *err)
{
    mirror_sync_t *self = renames->round.arg;
    json_auto_t *notes = json_copy (self->stored);
    pass_notes_t pass = {self, notes, .renamed.failure = &pass.failure};
    const int rc = tree_steps (renames->pass, TREE_DIRECTORY, TREE_DIRECTORY, note_step,
                               &pass, err);

    spool_clear (&pass.renamed);
    return rc < 0 ? rc : store_notes (self, notes, err);
}

/* --- ending protections --- */

/* A directory that has moved since STEP has got another step. */
static int open_directory (mirror_sync_t *self, const tree_step_t *step,
                           dfs_error_t *err)
{
    char *path = tree_join (self->path, step->to.path), key[17];
    tree_entry_t from = {0}, to = {0};
    int rc = tree_stat (&(tree_root_t){self->remote, self->record.source},
                        step->from.path, 0, &from, err);

    if (rc == 0)
        rc = tree_stat (&(tree_root_t){self->local, self->path}, step->to.path, 0, &to,
                        err);
    if (rc == 0 && from.inode == step->from.inode && to.inode == step->to.inode) {
        const unsigned stays = step->set & needed (self, &from),
                       ends = step->set & ~stays & link_protections_of (&to);

        if (ends & LINK_PRIVATE)
            rc = dfs_share_private (self->local, path, false, err);
        if (rc == 0 && ends & LINK_MODES)
            rc = dfs_enforce_modes (self->local, path, false, err);
        if (rc == 0)
            json_object_set_new (self->noted, KEY_OF (&from, key),
                                 json_integer (stays));
    }
    tree_entry_clear (&from);
    tree_entry_clear (&to);
    free (path);
    return rc == DFS_ENOTDIR ? 0 : rc;
}

int mirror_sync_open (mirror_sync_t *self, const spool_t *opened, dfs_error_t *err)
{
    tree_step_t step = {0};
    int rc = 0;

    for (uint64_t at = 0; rc == 0 && spool_read (opened, &at, &step);)
        rc = open_directory (self, &step, err);
    tree_step_clear (&step);
    if (rc == 0 && self->opened_failure.code)
        rc = fail_from (err, self->opened_failure.code, &self->opened_failure);
    self->opened_failure.code = 0;
    return rc < 0 ? rc : mirror_sync_save_notes (self, err);
}
