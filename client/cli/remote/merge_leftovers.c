/* SPDX-License-Identifier: MPL-2.0 */
/* Deletes or closes the entries of the new primary that a merge by name leaves behind,
 * because one side has renamed them, and those that would expose my private files. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/remote/merge_access_private.h"
#include "client/link/check.h"
#include "client/link/merge.h"
#include "client/link/principals.h"
#include "client/link/protection.h"
#include "client/tool/tool.h"
#include "common/memory.h"

int merge_protect (const tree_root_t *dir, const tree_entry_t *own,
                   const tree_entry_t *other, dfs_error_t *err)
{
    const int rc = other->is_private > own->is_private
                       ? dfs_share_private (dir->dfs, dir->path, true, err)
                       : 0;

    return rc == 0 && other->enforces_modes > own->enforces_modes
               ? dfs_enforce_modes (dir->dfs, dir->path, true, err)
               : rc;
}

/* Leaves THEIR directory only the permissions that MY directory also has. */
static int limit_all (merge_access_t *self, const tree_entry_t *my,
                      const tree_entry_t *their)
{
    if (!my->shares && !their->shares)
        return 0;
    char *mine = tree_join (self->mine.path, my->path),
         *theirs = tree_join (self->theirs.path, their->path),
         *shown = tool_shown (theirs);
    const int rc = link_settings_merge (NULL, "", &(tree_root_t){self->mine.dfs, mine},
                                        &(tree_root_t){self->theirs.dfs, theirs},
                                        self->dry_run ? NULL : self->holders, LINK_ALL,
                                        &self->err);

    if (rc > 0)
        tool_say ("%s/ is private here, so it keeps only the permissions that both "
                  "sides have given\n",
                  shown);
    free (shown);
    free (theirs);
    free (mine);
    return rc < 0 ? rc : 0;
}

/* Returns 1 if MY directory is private, and not because of an earlier attempt of this
 * merge. Records the directory if this attempt makes it as private as THEIR one. */
static int is_private_here (merge_access_t *self, const tree_entry_t *my,
                            const tree_entry_t *their)
{
    char key[KEY_SIZE];
    const bool copied = json_object_get (self->adopted, KEY_OF (my));

    if (self->adopted && !self->dry_run && !copied && their &&
        their->is_private > my->is_private) {
        json_object_set_new (self->adopted, key, json_true ());
        if (link_record_save (self->theirs.dfs, self->theirs.path, LINK_ADOPTED,
                              self->adopted, &self->err) < 0)
            return self->err.code;
    }
    if (my->is_private && !copied)
        return 1;
    return *my->path
               ? 0
               : link_has_private_parent (self->mine.dfs, self->mine.path, &self->err);
}

int merge_seal (merge_access_t *self, const tree_entry_t *my, const char *was,
                const tree_entry_t *their)
{
    const mirror_record_t *primary = self->primary;
    const bool created = !was && primary->max_inode && my->inode > primary->max_inode;
    tree_step_t then = {0}, namesake = {0};
    char key[KEY_SIZE];

    /* An older release has not recorded which directories were private. */
    if (primary->id && !json_object_get (self->adopted, LINK_HOLDERS))
        return 0;
    int rc = is_private_here (self, my, their);
    if (!created)
        spool_get (&self->my_paths, was ? was : my->path, &then);
    if (!created && their &&
        json_object_get (json_object_get (self->adopted, LINK_UNNOTED), KEY_OF (their)))
        then.to.is_private = true;
    if (rc > 0)
        spool_put (&self->guarded, my->path, NULL);
    if (rc > 0 && !(primary->id ? then.to.is_private : their && their->is_private))
        spool_put (&self->sealed, my->path, NULL);
    if (rc >= 0 && their &&
        spool_covers (created ? &self->guarded : &self->sealed, my->path))
        rc = limit_all (self, my, their);
    /* The merge works by name, so another directory of theirs may receive my files. */
    if (rc >= 0 && !(their && strcmp (their->path, my->path) == 0) &&
        spool_covers (&self->guarded, my->path) &&
        spool_get (&self->their_directories, my->path, &namesake))
        rc = limit_all (self, my, &namesake.from);
    tree_step_clear (&namesake);
    tree_step_clear (&then);
    return rc < 0 ? rc : 0;
}

/* The copy that an earlier attempt of the merge has made exposes nothing. Neither does
 * a directory that only I have replaced, because it gets the attributes of mine. */
bool merge_namesake_exposes (const merge_access_t *self, const tree_entry_t *my,
                             const tree_entry_t *their, bool moved,
                             const tree_step_t *need)
{
    tree_step_t found = {0}, then = {0};
    const tree_entry_t *namesake = &found.from;
    char key[KEY_SIZE];

    if ((their && strcmp (their->path, my->path) == 0) ||
        !spool_get (&self->their_directories, my->path, &found))
        return false;
    const uint64_t known_shares = their ? their->shares : 0;
    their = their ? their : my;
    const bool they_closed = need->set || need->to.mode || link_guards (their, my) ||
                             json_object_get (self->adopted, KEY_OF (my));
    const bool stayed = spool_get (&self->their_paths, KEY_OF (namesake), &then) &&
                        strcmp (then.to.path, my->path) == 0;
    const unsigned protections =
        (need->set | tree_properties_of (their)) & KEEP_PROTECTION & ~KEEP_KEYS;
    const unsigned denied =
        namesake->xattrs_hash != my->xattrs_hash || namesake->gid != my->gid
            ? 0055
            : (need->to.mode | ~my->mode) & 0055;
    const bool shared = (namesake->shares && namesake->shares != known_shares) ||
                        spool_get (&self->granted, my->path, NULL);
    const bool exposes =
        (they_closed || !stayed) &&
        (protections & ~tree_properties_of (namesake) || namesake->mode & denied ||
         (shared && (moved || protections)));

    tree_step_clear (&found);
    tree_step_clear (&then);
    return exposes;
}

static int note_deleted (const tree_step_t *step, void *settled, dfs_error_t *err)
{
    (void)err;
    if (tree_step_deletes (step))
        spool_put (settled, step->to.path, NULL);
    return 0;
}

/* Returns 1 if THEIR entry may be the counterpart of one that I may have closed. */
static int is_suspect (merge_access_t *self, const tree_entry_t *their,
                       dfs_error_t *err)
{
    tree_step_t known = {0}, same = {0};
    tree_entry_t my = {0};
    char key[KEY_SIZE];
    const bool sure = spool_get (&self->their_paths, KEY_OF (their), &known);
    int rc = 0;

    if (their->type == DFS_DIRECTORY)
        rc = self->lost_directory && (!sure || self->forgot) &&
             their->version <= self->primary->local_version &&
             spool_get (&self->their_directories, their->path, &known) && !known.first;
    else if (their->type == DFS_FILE &&
             spool_get (&self->exposed, CONTENT_OF (their), &same) &&
             (!same.unsure || their->version <= self->primary->local_version) &&
             (rc = tree_stat (&self->mine, sure ? known.to.path : their->path, 0, &my,
                              err)) == 0)
        rc = my.type != DFS_FILE || my.size != their->size ||
             my.mtime_ns != their->mtime_ns;
    tree_entry_clear (&my);
    tree_step_clear (&known);
    tree_step_clear (&same);
    return rc;
}

void merge_note_opened (merge_access_t *self, const char *path)
{
    if (strncmp (basename (path), BOX_PREFIX, strlen (BOX_PREFIX)) == 0)
        spool_put (&self->opened_boxes, basename (path), NULL);
}

/* A repeated merge finds the same number, so it does not send its files twice. */
int merge_choose_box (merge_access_t *self, dfs_error_t *err)
{
    json_t *keys, *key, *grant;
    const int rc =
        link_principals_list (self->theirs.dfs, self->theirs.path, &keys, err);
    char name[KEY_SIZE];
    const char *id;
    size_t i;

    json_object_foreach (keys, id, key)
    {
        json_array_foreach (json_object_get (key, "grants"), i, grant)
        {
            char *dir = codec_unescape (credentials_text (grant, "dir"), NULL);

            merge_note_opened (self, dir);
            spool_put (&self->granted, dir + (*dir == '/'), NULL);
            free (dir);
        }
    }
    json_decref (keys);
    for (self->box = self->primary->local_version;; self->box++) {
        snprintf (name, sizeof name, BOX, self->box);
        if (!spool_get (&self->opened_boxes, name, NULL))
            return rc < 0 && rc != DFS_EPERM ? rc : 0;
    }
}

/* Creates the private directory BOX. A user may have stored a symlink under its name.
 */
static int make_box (dfs_t *dfs, const char *box, dfs_error_t *err)
{
    dfs_stat_t st = {0};
    int rc = dfs_mkdir (dfs, box, 0700, false, err);

    if (rc == DFS_EEXIST && (rc = dfs_stat (dfs, box, false, &st, err)) == 0 &&
        st.type != DFS_DIRECTORY)
        rc = fail (
            err, DFS_EEXIST,
            "the merge needs the path %.300s; rename that entry in the new primary",
            box);
    dfs_stat_clear (&st);
    return rc < 0 ? rc : dfs_share_private (dfs, box, true, err);
}

/* A file cannot be private itself, so it moves into a private directory next to it. */
static int hide_file (merge_access_t *self, const char *path, uint64_t inode)
{
    char *parent = tree_parent (path), *shown = tool_shown (path),
         *box = memory_printf ("%s/" BOX, parent, self->box),
         *dest = memory_printf ("%s/%s", box, basename (path)),
         *other = memory_printf ("%s/%" PRIu64, box, inode);
    const bool done =
        strcmp (basename (parent), basename (box)) == 0; /* by an earlier merge */
    dfs_t *dfs = self->theirs.dfs;
    int rc = 0;

    if (!done && !self->dry_run && (rc = make_box (dfs, box, &self->err)) == 0 &&
        (rc = dfs_rename (dfs, path, dest, true, &self->err)) == DFS_EEXIST)
        rc = dfs_rename (dfs, path, other, true, &self->err);
    if (!done && rc == 0)
        tool_say ("%s moves into the private directory %s, because it may have been "
                  "closed here\n",
                  shown, basename (box));
    free (other);
    free (dest);
    free (box);
    free (shown);
    free (parent);
    return rc;
}

static int list_holder (const dfs_grant_t *grant, void *holders)
{
    return json_object_set_new (holders, grant->who, json_null ());
}

/* Names each permission that it removes, so that an administrator can give it again. */
static int unshare_all (merge_access_t *self, const tree_root_t *dir, const char *shown)
{
    json_t *holders = json_object (), *value;
    dfs_rights_t rights = {0};
    const char *who;
    int rc = dfs_rights (dir->dfs, dir->path, NULL, &rights, list_holder, holders,
                         &self->err);

    if (rights.is_public)
        json_object_set_new (holders, LINK_PUBLIC, json_null ());
    json_object_foreach (holders, who, value)
    {
        if (rc == 0 && !self->dry_run)
            rc = link_settings_lower (dir->dfs, dir->path, who, DFS_RIGHT_NONE,
                                      &self->err);
        if (rc == 0)
            tool_say ("%s/ is no longer shared with %s, because that access may have "
                      "been revoked here\n",
                      shown, strcmp (who, LINK_PUBLIC) ? who : "the public");
    }
    json_decref (holders);
    return rc;
}

static int close_entry (const tree_entry_t *their, void *arg)
{
    merge_access_t *self = arg;
    const bool directory = their->type == DFS_DIRECTORY;
    tree_step_t need = {0};

    if (!*their->path || spool_covers (&self->settled, their->path))
        return 0;
    spool_get (&self->exposed, their->path, &need);
    dfs_error_t why = {0};
    const int suspect = is_suspect (self, their, &why);
    const bool hidden = suspect > 0 && spool_covers (&self->hidden, their->path);
    char *path = tree_join (self->theirs.path, their->path), *shown = tool_shown (path);
    const tree_root_t at = {self->theirs.dfs, path};

    if (suspect > 0 && !hidden) {
        need = (tree_step_t){.set = KEEP_PRIVATE, .to.mode = directory ? 0077 : 0};
        spool_put (&self->hidden, their->path, NULL);
    }
    /* A table reports its failure in ERR. */
    int rc = suspect < 0 ? fail_from (&self->err, suspect, &why) : self->err.code;
    const unsigned mode = their->mode & ~need.to.mode & 07777;
    if (rc == 0 && their->mode & need.to.mode) {
        tool_say ("%s gets the mode %04o, because its attributes %s changed here\n",
                  shown, mode, suspect ? "may have" : "have");
        rc = self->dry_run ? 0
                           : dfs_setattr (at.dfs, path, mode, UINT64_MAX, &self->err);
    }
    if (rc == 0 && need.set && !directory && !their->in_bucket)
        rc = hide_file (self, path, their->inode);
    if (rc == 0 && need.set && directory && !their->is_private)
        tool_say ("%s/ becomes private in the new primary\n", shown);
    if (rc == 0 && need.set && directory && !self->dry_run)
        rc = merge_protect (
            &at, their,
            &(tree_entry_t){.is_private = true,
                            .enforces_modes = need.set & KEEP_ENFORCED_MODES},
            &self->err);
    if (rc == 0 && suspect && their->shares)
        rc = unshare_all (self, &at, shown);
    free (shown);
    free (path);
    if (rc == DFS_ENOENT || rc == DFS_ENOTDIR) /* a user has moved it since the plan */
        rc = DFS_ECONFLICT;
    self->err.code = rc;
    return rc < 0;
}

int merge_access_finish (merge_access_t *self, tree_job_t *plan, bool deletes,
                         dfs_error_t *err)
{
    tree_step_t step = {0};

    if (self->denied)
        return 0;
    int rc =
        tree_steps (plan, TREE_REPLACE, TREE_DELETE, note_deleted, &self->settled, err);
    for (uint64_t at = 0; deletes && spool_read (&self->carried, &at, &step);)
        if (!spool_get (&self->pinned, step.to.path, NULL) &&
            !spool_covers (&self->settled, step.to.path)) {
            tree_add (plan, &step);
            spool_put (&self->settled, step.to.path, NULL);
        }
    if (rc == 0 && !self->err.code && (self->exposed.count || self->lost_directory))
        rc = tree_each (&(tree_root_t){self->planned, self->theirs.path}, "",
                        close_entry, self, err);
    return self->err.code ? fail_from (err, self->err.code, &self->err) : rc;
}

/* The first round protects the top, because it knows which protections to ignore. */
int merge_protect_mine (merge_access_t *self, const tree_root_t *dir,
                        const tree_entry_t *my, const tree_entry_t *their)
{
    if (!*my->path)
        return 0;
    if (their->is_private && !my->is_private &&
        link_end_unpaired (&self->mine, my->path,
                           json_object_get (self->adopted, LINK_HOLDERS), false,
                           &self->err) < 0)
        return self->err.code;
    return merge_protect (dir, my, their, &self->err);
}
