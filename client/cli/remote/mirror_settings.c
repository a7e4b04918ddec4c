/* SPDX-License-Identifier: MPL-2.0 */
/* Iterates over the record of settings that dfs-link keeps for each mirror. */
#include "client/cli/remote/adoption.h"
#include "client/cli/remote/clusters.h"
#include "client/cli/remote/mirror_settings.h"
#include "client/cli/remote/clusters_users.h"
#include "client/lib/dfs_past.h"
#include "client/link/merge.h"
#include "client/tool/progress.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "msgs/auth/keys.h"
#include "msgs/path.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* --- a takeover --- */

static const char *const right_names[] = {"", "read", "add", "write", "manage"};

static int find_share (const dfs_grant_t *grant, void *arg)
{
    const link_share_t *share = arg;

    return strcmp (grant->who, share->who) == 0 && grant->right == share->right;
}

/* A local user or group of the same name is a different account, so only an
 * administrator can decide to share with it. */
static void adopt_share (adoption_t *self, const char *path, link_share_t share)
{
    const json_t *holder = credentials_find (self->theirs, share.id);

    if (holder) /* the record of a directory keeps the name from before a rename */
        share.who = credentials_text (holder, "name");
    char *name = adoption_name (self, share.who);
    dfs_rights_t rights;
    dfs_error_t err;

    if (adoption_provide (self, share.who, share.id)) {
        int rc = self->applies
                     ? dfs_rights (self->dfs, path, name, &rights, find_share,
                                   &(link_share_t){name, share.right, 0}, &err)
                     : 1;
        /* A key's inherited permission must not return as a separate one. */
        if (rc == 0 &&
            !(json_object_get (holder, "owns_our_key") && rights.right >= share.right))
            rc = adoption_share (self, path, name, share.right, &err);
        adoption_check (self, rc, path, "permission", &err);
    } else if (dfs_rights (self->dfs, path, NULL, &rights, find_share, &share, NULL) !=
               1)
        adoption_warn (self, path,
                       "permission not copied: %s had %s permission in cluster %s, but "
                       "%s in this cluster",
                       share.who, right_names[share.right], self->tree->cluster,
                       strcmp (share.who, KEYS_EVERYONE) ? "has no account"
                                                         : "means other users");
    free (name);
}

/* The author of the grants has no account here, so the administrator replaces them. */
static void adopt_public (adoption_t *self, const char *path,
                          const dfs_public_t *policy)
{
    dfs_error_t err = {0};
    char *shown = tool_shown (path);
    dfs_public_t now = {0};
    int rc = dfs_public_get (self->dfs, path, &now, &err);

    if (rc == 0 && (!now.document || strcmp (now.document, policy->document) != 0) &&
        (rc = dfs_public_set (self->dfs, path, policy, &err)) == 0) {
        adoption_record (self, LINK_PUBLIC, path);
        tool_say ("copied the bucket policy of %s; anonymous requests now run as %s\n",
                  shown, client_user (self->dfs));
    }
    adoption_check (self, rc, path, "bucket policy", &err);
    dfs_public_clear (&now);
    free (shown);
}

static void adopt (const link_setting_t *setting, void *arg)
{
    adoption_t *self = arg;
    char *path = tree_join (self->tree->path, setting->path);
    dfs_error_t err = {0};
    dfs_usage_t now = {0};

    if (setting->omitted && self->applies)
        tool_error (path,
                    "content is missing: the mirror had no permission to read this "
                    "directory in cluster %s",
                    self->tree->cluster);
    if (self->applies && !self->failure.code &&
        (setting->quota_bytes || setting->quota_files)) {
        int rc = dfs_usage (self->dfs, (dfs_at_t){0, path}, &now, &err);

        if (rc == 0 && !now.quota_bytes && !now.quota_files)
            adoption_record (self, LINK_QUOTA, path);
        if (rc == 0)
            rc = dfs_quota_set (self->dfs, (dfs_at_t){0, path}, setting->quota_bytes,
                                setting->quota_files, &err);
        self->quotas += adoption_check (self, rc, path, "quota", &err);
    }
    for (size_t i = 0; i < setting->n_shares && !self->failure.code; i++)
        adopt_share (self, path, setting->shares[i]);
    if (self->applies && !self->failure.code && setting->public_grants.document)
        adopt_public (self, path, &setting->public_grants);
    free (path);
}

static int drop_access (const tree_entry_t *entry, void *arg)
{
    adoption_t *self = arg;

    if (!entry->shares)
        return 0;
    const int rc = link_settings_limit (
        self->settings, self->dfs, self->tree, entry, NULL,
        LINK_RESET | (self->applies ? 0 : LINK_DRY_RUN), &self->failure);
    if (rc > 0)
        adoption_warn (self, self->tree->path,
                       "the permissions that this cluster gave on '%s' end",
                       *entry->path ? entry->path : ".");
    return rc < 0;
}

int mirror_settings_adopt (dfs_t *dfs, const mirror_record_t *tree, bool applies,
                           dfs_error_t *err)
{
    adoption_t self = {dfs, tree, applies, .own_name = clusters_own_name (),
                       .adopted = json_object ()};
    self.settings = link_settings_load (dfs, tree->path, err);
    int rc = self.settings ? link_record_load (dfs, tree->path, LINK_PRINCIPALS,
                                               &self.theirs, err)
                           : err->code;
    /* A takeover ends by removing that record, so that a repetition undoes no
     * revocation. A demoted directory keeps its own access until its first round. */
    const bool early = tree->demoted && !tree->local_version,
               pending =
                   !early && (!tree->is_primary || json_object_size (self.theirs) > 0);

    if (rc == 0 && pending && applies)
        rc = link_principals_withdraw (dfs, tree, err);
    if (rc == 0 && (pending || early) &&
        (rc = tree_each (&(tree_root_t){dfs, tree->path}, "", drop_access, &self,
                         err)) > 0)
        rc = fail_from (err, self.failure.code, &self.failure);
    if (rc == 0 && pending &&
        !(self.administrator = clusters_users_own_name (dfs, err)))
        rc = err->code;
    if (rc == 0 && pending &&
        (rc = link_principals_list (dfs, "/", &self.ours, err)) >= 0) {
        self.imports = rc == 0;
        adoption_provide_owners (&self);
        link_settings_each (self.settings, adopt, &self);
        adoption_import_keys (&self);
        *err = self.failure;
        rc = err->code;
    }
    if (rc == 0 && pending && applies) {
        tool_say ("copied %" PRIu64 " quota%s, %" PRIu64 " permission%s and %" PRIu64
                  " access key%s from %s\n",
                  self.quotas, self.quotas == 1 ? "" : "s", self.shares,
                  self.shares == 1 ? "" : "s", self.keys, self.keys == 1 ? "" : "s",
                  tree->cluster);
        if ((rc = adoption_save (&self, err)) == 0)
            rc = link_record_save (dfs, tree->path, LINK_PRINCIPALS, NULL, err);
    }
    if (rc == 0 && pending)
        tool_say ("a takeover copies no storage policies, passwords, UIDs, rate "
                  "limits, download links or settings of directories above the tree\n");
    link_settings_destroy (&self.settings);
    json_decref (self.theirs);
    json_decref (self.adopted);
    json_decref (self.ours);
    free (self.administrator);
    free (self.own_name);
    return rc;
}

/* --- a failback --- */

/* A table of paths maps "/INODE" to an entry at the takeover. Their table also maps the
 * path of that entry to both its current and its former state. DIRECTORIES has the same
 * by their current path, and FIRST names my counterpart. */
#define KEY_OF(entry) (snprintf (key, sizeof key, "/%" PRIx64, (entry)->inode), key)

static int note_former (const tree_entry_t *entry, void *paths)
{
    char key[18];

    spool_put (paths, KEY_OF (entry), &(tree_step_t){.to = *entry});
    return 0;
}

/* Their history may have expired, so an unknown entry takes its own path, as UNSURE. */
static int note_current (const tree_entry_t *entry, void *arg)
{
    settings_merge_t *self = arg;
    tree_step_t former = {0}, step = {.from = *entry};
    char key[18];

    step.unsure = !spool_get (&self->their_paths, KEY_OF (entry), &former);
    self->blind |= step.unsure && entry->version <= self->primary->local_version;
    step.to = step.unsure ? (tree_entry_t){.mode = 0777, .gid = entry->gid} : former.to;
    if (!step.unsure || !spool_get (&self->their_paths, entry->path, NULL))
        spool_put (&self->their_paths, step.unsure ? entry->path : step.to.path, &step);
    if (entry->type == DFS_DIRECTORY)
        spool_put (&self->directories, entry->path, &step);
    tree_step_clear (&former);
    return 0;
}

static int find_former (const tree_root_t *tree, uint64_t version, spool_t *paths,
                        dfs_error_t *err)
{
    dfs_read_at (tree->dfs, version);
    const int rc = tree_each (tree, "", note_former, paths, err);
    dfs_read_at (tree->dfs, 0);
    return rc == DFS_EPRUNED || rc == DFS_ENOENT ? 0 : rc;
}

/* Gives DIR, whose entry is OWN, the protections of OTHER. */
static int protect (const tree_root_t *dir, const tree_entry_t *own,
                    const tree_entry_t *other, dfs_error_t *err)
{
    const int rc = other->is_private > own->is_private
                       ? dfs_share_private (dir->dfs, dir->path, true, err)
                       : 0;

    return rc == 0 && other->enforces_modes > own->enforces_modes
               ? dfs_enforce_modes (dir->dfs, dir->path, true, err)
               : rc;
}

int mirror_settings_carry (const settings_merge_t *self, const tree_step_t *step,
                           dfs_error_t *err)
{
    const unsigned carried = KEEP_POLICY | KEEP_PERMISSIONS | KEEP_QUOTA | KEEP_USER;
    tree_step_t former = {0}, their = {0};
    tree_entry_t parent = {0};
    char key[18];
    int rc = 0;

    if (step->phase == TREE_DIRECTORY && step->to.type == DFS_NONE &&
        spool_get (&self->my_paths, KEY_OF (&step->from), &former) &&
        strcmp (former.to.path, step->from.path) != 0 &&
        spool_get (&self->their_paths, former.to.path, &their) && !their.unsure) {
        tree_job_t *job = tree_job_new (
            &(tree_options_t){self->theirs, self->theirs, .same_cluster = true});
        char *above = tree_parent (their.from.path);

        rc = tree_stat (&(tree_root_t){self->planned, self->theirs.path}, above, 0,
                        &parent, err);
        their.from.own_policy = their.from.policy != parent.policy;
        tree_add (job, &(tree_step_t){TREE_DIRECTORY,
                                      tree_properties_of (&their.from) & carried,
                                      .from = their.from, .to = step->to});
        rc = rc < 0 ? rc : tree_apply (job, TREE_DIRECTORY, TREE_DIRECTORY, err);
        tree_job_destroy (&job);
        free (above);
    }
    tree_entry_clear (&parent);
    tree_step_clear (&former);
    tree_step_clear (&their);
    return rc == DFS_ENOENT ? 0 : rc;
}

/* Returns the mode bits that one side has removed since the entry WAS. The ACL and the
 * group of a RENAMED entry are not merged, so only its owner is sure to have access. */
static unsigned closed_bits (const tree_entry_t *now, const tree_entry_t *was,
                             bool renamed)
{
    const bool unknown = now->xattrs_hash != was->xattrs_hash || now->gid != was->gid;

    return renamed && unknown ? 0077 : was->mode & ~now->mode & 0077;
}

/* Adds to NOTE the protections of their directories above PATH that MY entry is not in.
 * If they have MOVED the entry there, a mode counts even if it has not changed. */
static void add_guards (const settings_merge_t *self, const char *path,
                        const tree_entry_t *my, bool moved, tree_step_t *note)
{
    char *parent = tree_parent (path);
    tree_step_t dir = {0};

    if (*parent && !(path_is_within (my->path, parent) && strcmp (my->path, parent)) &&
        spool_get (&self->directories, parent, &dir) &&
        !(dir.first && path_is_within (my->path, dir.first))) {
        const tree_entry_t wide = {.mode = 0777, .gid = dir.from.gid};
        note->set |= link_guards (&dir.from, my);
        note->to.mode |= closed_bits (&dir.from, moved ? &wide : &dir.to, true) & 0055;
        add_guards (self, parent, my, moved, note);
    }
    tree_step_clear (&dir);
    free (parent);
}

/* Returns true if MY entry is older than the takeover, and nothing shows its protection
 * in their tree. WAS is its state in my history, and THEIR the entry for that path. */
static bool is_stray (const settings_merge_t *self, const tree_entry_t *my,
                      const tree_entry_t *was, const tree_step_t *their)
{
    const bool old = my->version <= self->primary->version;

    if (was->path)
        return !their && (self->blind || strcmp (was->path, my->path) != 0);
    if (!their)
        return old || my->inode <= self->primary->max_inode;
    const tree_entry_t *other = their->unsure ? &their->from : &their->to;
    return old && my->type == DFS_FILE && /* it may have replaced another file */
           (my->size != other->size || my->mtime_ns != other->mtime_ns);
}

static int merge_entry (const tree_entry_t *my, void *arg)
{
    settings_merge_t *self = arg;
    tree_step_t former = {0}, their = {0}, note = {0};
    char key[18];
    const char *was =
        spool_get (&self->my_paths, KEY_OF (my), &former) ? former.to.path : my->path;
    const bool found = spool_get (&self->their_paths, was, &their) &&
                       their.from.type == my->type,
               renamed = strcmp (was, my->path) != 0,
               directory = my->type == DFS_DIRECTORY;
    const char *dest = found ? their.from.path : my->path, *name = basename (my->path);
    char *enclosed = NULL, *mine = tree_join (self->mine.path, my->path),
         *theirs = tree_join (self->theirs.path, dest), *shown = tool_shown (theirs);
    const tree_root_t a = {self->mine.dfs, mine}, b = {self->theirs.dfs, theirs};
    const tree_entry_t *base = their.unsure && former.to.path ? &former.to : &their.to;
    const unsigned closed =
        found ? my->mode & closed_bits (&their.from, base, renamed) : 0;
    const bool moved = found && !my->target && strcmp (was, dest);
    const unsigned mode = their.from.mode & ~closed_bits (my, &their.to, true);
    const bool applies = !self->dry_run && json_object_size (self->holders) > 0;

    add_guards (self, dest, my, moved, &note);
    if (found && directory)
        spool_put (&self->directories, dest,
                   &(tree_step_t){.from = their.from, .to = *base, .first = my->path});
    if (!directory && (note.set || note.to.mode))
        note = (tree_step_t){TREE_FILE, .to.path = dest};
    if (!note.to.path && !my->in_bucket && !spool_covers (&self->strays, my->path) &&
        is_stray (self, my, &former.to, found ? &their : NULL)) {
        enclosed = memory_printf ("%.*sunplaced-%" PRIu64 "/%s", (int)(name - my->path),
                                  my->path, self->primary->local_version, name);
        note = (tree_step_t){.set = KEEP_PRIVATE, .to.mode = 0077, .first = enclosed};
        spool_put (&self->strays, my->path, NULL);
    }
    if ((note.to.mode |= closed) || note.set || note.to.path)
        spool_put (&self->closed, my->path, &note);
    if (note.to.path && renamed && my->nlink < 2)
        tool_say ("%s stays in its protected directory; move it again\n", shown);
    else if (closed && renamed)
        tool_say ("the renamed copy of %s gets the mode %04o, because its attributes "
                  "have changed\n",
                  shown, my->mode & ~closed & 07777);
    int rc = self->err.code; /* of a table */
    if (moved && mode != their.from.mode)
        tool_say ("%s gets the mode %04o, because its attributes have changed here\n",
                  shown, mode);
    if (rc == 0 && moved && mode != their.from.mode && !self->dry_run)
        rc = dfs_setattr (b.dfs, theirs, mode, UINT64_MAX, &self->err);
    if (rc == 0 && directory && found && !self->dry_run &&
        (rc = protect (&b, &their.from, my, &self->err)) == 0)
        rc = protect (&a, my, &their.from, &self->err);
    if (rc == 0 && directory && found)
        rc = link_settings_merge (self->base, was, &a, &b,
                                  applies ? self->holders : NULL, &self->err);
    self->err.code = rc < 0 ? rc : 0;
    if (rc > 0)
        tool_say ("%s the permissions of %s in the new primary to the local ones\n",
                  applies         ? "limited"
                  : self->dry_run ? "would limit"
                                  : "could not limit",
                  shown);
    free (shown);
    free (theirs);
    free (mine);
    free (enclosed);
    tree_step_clear (&former);
    tree_step_clear (&their);
    return rc < 0;
}

int mirror_settings_merge (settings_merge_t *self, const mirror_record_t *primary,
                           dfs_error_t *err)
{
    json_t *adopted, *id;
    const char *my;
    char their[24];
    int rc = link_record_load (self->theirs.dfs, self->theirs.path, LINK_ADOPTED,
                               &adopted, err);

    self->primary = primary;
    self->holders = json_object ();
    json_object_foreach (json_object_get (adopted, LINK_HOLDERS), my, id)
    {
        snprintf (their, sizeof their, "%lld", json_integer_value (id));
        json_object_set_new (self->holders, their,
                             json_is_integer (id) ? json_integer (atoll (my))
                                                  : json_false ());
    }
    if (rc == 0 &&
        !(self->base = link_settings_load (self->theirs.dfs, self->theirs.path, err)))
        rc = err->code;
    self->my_paths.failure = self->their_paths.failure = self->closed.failure =
        self->directories.failure = self->strays.failure = &self->err;
    if (rc == 0 && primary->id &&
        (rc = find_former (&self->mine, primary->version, &self->my_paths, err)) == 0 &&
        (rc = find_former (&self->theirs, primary->local_version, &self->their_paths,
                           err)) == 0 &&
        (rc = tree_each (&self->theirs, "", note_current, self, err)) == 0 &&
        (rc = tree_each (&self->mine, "", merge_entry, self, err)) > 0)
        rc = fail_from (err, self->err.code, &self->err);
    if (rc == DFS_EPERM)
        tool_say ("only an administrator of the new primary can merge permissions; "
                  "repeat each 'unshare' there\n");
    link_settings_destroy (&self->base);
    json_decref (self->holders);
    json_decref (adopted);
    return rc == DFS_EPERM ? 0 : rc;
}

/* --- omitted directories --- */

static void print_omitted (const link_setting_t *setting, void *top)
{
    char *path = tree_join (top, setting->path), *shown = tool_shown (path);

    if (setting->omitted)
        printf ("omitted: %s\n", shown);
    free (shown);
    free (path);
}

void mirror_settings_print_omitted (dfs_t *dfs, const mirror_record_t *tree)
{
    dfs_error_t err; /* only administrators may read the names */
    link_settings_t *settings = link_settings_load (dfs, tree->path, &err);

    if (settings)
        link_settings_each (settings, print_omitted, tree->path);
    link_settings_destroy (&settings);
}

typedef struct sender {
    const tree_root_t *mine, *theirs;
    int code;
    dfs_error_t *err;
} sender_t;

static void send_omitted (const link_setting_t *setting, void *arg)
{
    sender_t *self = arg;

    if (!setting->omitted || self->code < 0)
        return;
    char *source = tree_join (self->mine->path, setting->path);
    char *dest = tree_join (self->theirs->path, setting->path);
    const tree_root_t from = {self->mine->dfs, source}, to = {self->theirs->dfs, dest};
    tree_job_t *job = tree_job_new (&(tree_options_t){
        from, to, .requested = KEEP_FOR_MIRROR, .exact = true, .no_replace = true,
        .compare = true, .only_new = true, .progress = progress_update});
    self->code = tree_plan (job, self->err);
    if (self->code == 0)
        self->code = tree_apply (job, 0, TREE_FINISH, self->err);
    else if (self->code == DFS_ENOENT) /* the directory was deleted here since */
        self->code = 0;
    tree_job_destroy (&job);
    free (source);
    free (dest);
}

int mirror_settings_send_omitted (const tree_root_t *mine, const tree_root_t *theirs,
                                  dfs_error_t *err)
{
    link_settings_t *settings = link_settings_load (theirs->dfs, theirs->path, err);
    sender_t self = {mine, theirs, settings ? 0 : err->code, err};

    if (settings)
        link_settings_each (settings, send_omitted, &self);
    link_settings_destroy (&settings);
    if (self.code != DFS_EPERM)
        return self.code;
    return fail (
        err, DFS_EPERM,
        "the new primary lacks private directories of this tree; sending them requires "
        "an invitation that was created there with 'remote invite --admin'");
}
