/* SPDX-License-Identifier: MPL-2.0 */
/* The histories of both sides map inodes to their paths at the takeover, and these
 * paths pair the entries. All tables are spools, whose memory is bounded. */
#include "client/cli/remote/merge_access_private.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_past.h"
#include "client/link/merge.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "msgs/path.h"

/* --- pairing --- */

static int note_former (const tree_entry_t *entry, void *paths)
{
    char key[KEY_SIZE];

    spool_put (paths, KEY_OF (entry), &(tree_step_t){.to = *entry});
    return 0;
}

/* Returns true if the entry at PATH still has the parent and the name of the path WAS.
 * DIRECTORIES is the table of its side. */
static bool is_in_place (const spool_t *directories, const char *path, const char *was)
{
    char *parent = tree_parent (path), *former = tree_parent (was);
    tree_step_t dir = {0};
    const bool same = strcmp (basename (path), basename (was)) == 0 &&
                      spool_get (directories, parent, &dir) && dir.to.path &&
                      strcmp (dir.to.path, former) == 0;

    tree_step_clear (&dir);
    free (former);
    free (parent);
    return same;
}

/* Returns true if nobody has changed ENTRY since VERSION, at which it was as WAS. */
static bool is_unchanged (const tree_entry_t *entry, const tree_entry_t *was,
                          uint64_t version)
{
    return was->path && !entry->in_bucket && entry->version <= version &&
           (entry->type == DFS_DIRECTORY ||
            (entry->mode == was->mode && entry->mtime_ns == was->mtime_ns &&
             entry->uid == was->uid && entry->gid == was->gid &&
             entry->xattrs_hash == was->xattrs_hash));
}

/* Keeps my deletions from following a rename to their PATH or a directory above it. */
static void pin (merge_access_t *self, const char *path)
{
    if (!*path || spool_get (&self->pinned, path, NULL))
        return;
    char *parent = tree_parent (path);
    spool_put (&self->pinned, path, NULL);
    pin (self, parent);
    free (parent);
}

/* Their history may have expired, so an unknown entry takes its own path, as UNSURE. */
static int note_current (const tree_entry_t *entry, void *arg)
{
    merge_access_t *self = arg;
    const uint64_t version = self->primary->local_version;
    tree_step_t former = {0}, step = {.from = *entry};
    char key[KEY_SIZE];

    step.unsure = !spool_get (&self->their_paths, KEY_OF (entry), &former);
    self->blind |= step.unsure && entry->version <= version;
    /* Without a common state, any protected entry may be one of mine, or enclose it. */
    self->blind |= !self->primary->version && *entry->path &&
                   (entry->is_private || entry->enforces_modes || entry->shares ||
                    entry->xattrs_hash || ~entry->mode & 0044);
    step.to = step.unsure ? (tree_entry_t){.mode = 0777, .gid = entry->gid} : former.to;
    if (!step.unsure || !spool_get (&self->their_paths, entry->path, NULL))
        spool_put (&self->their_paths, step.unsure ? entry->path : step.to.path, &step);
    if (entry->type == DFS_DIRECTORY)
        spool_put (&self->their_directories, entry->path, &step);
    if (entry->type == DFS_DIRECTORY && (entry->shares || !entry->is_private))
        merge_note_opened (self, entry->path);
    if (is_unchanged (entry, &step.to, version) &&
        strcmp (entry->path, step.to.path) != 0 &&
        is_in_place (&self->their_directories, entry->path, step.to.path))
        spool_put (&self->carried, step.to.path,
                   &(tree_step_t){TREE_DELETE, .to = *entry});
    else if (self->carried.count) /* a carried directory precedes its entries */
        pin (self, entry->path);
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

int merge_access_carry (const merge_access_t *self, const tree_step_t *step,
                        dfs_error_t *err)
{
    const unsigned carried = KEEP_POLICY | KEEP_PERMISSIONS | KEEP_QUOTA | KEEP_USER;
    tree_step_t former = {0}, their = {0};
    tree_entry_t parent = {0};
    char key[KEY_SIZE];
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

/* --- my entries --- */

/* Returns the mode bits that one side has removed since the entry WAS. The ACL and the
 * group of a RENAMED entry are not merged, so only its owner is sure to have access. */
static unsigned closed_bits (const tree_entry_t *now, const tree_entry_t *was,
                             bool renamed)
{
    const bool unknown = now->xattrs_hash != was->xattrs_hash || now->gid != was->gid;

    return renamed && unknown ? 0077 : was->mode & ~now->mode & 0077;
}

/* Adds to NOTE the protections of the DIRECTORIES above PATH that the OTHER side's
 * entry is not in. If the entry was MOVED to PATH, a mode counts even if it has not
 * changed. NOTE becomes UNSURE if one of these directories is shared. */
static void add_guards (const spool_t *directories, const char *path,
                        const tree_entry_t *other, bool moved, tree_step_t *note)
{
    char *parent = tree_parent (path);
    tree_step_t dir = {0};

    if (*parent &&
        !(path_is_within (other->path, parent) && strcmp (other->path, parent)) &&
        spool_get (directories, parent, &dir) &&
        !(dir.first && path_is_within (other->path, dir.first))) {
        const tree_entry_t wide = {.mode = 0777, .gid = dir.from.gid};
        note->set |= link_guards (&dir.from, other);
        const unsigned bits =
            closed_bits (&dir.from, moved ? &wide : &dir.to, true) & 0055;
        /* An ACL or another group divides the users differently than this mode does. */
        note->to.mode |=
            bits && (other->xattrs_hash || other->gid != dir.from.gid) ? 0055 : bits;
        note->unsure |= dir.from.shares != 0;
        add_guards (directories, parent, other, moved, note);
    }
    tree_step_clear (&dir);
    free (parent);
}

/* Returns true if MY entry is older than the takeover, and nothing shows its protection
 * in their tree. WAS is its state in my history, and THEIR the entry for that path. */
static bool is_stray (const merge_access_t *self, const tree_entry_t *my,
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

/* One of my entries, with its counterpart. */
typedef struct pair {
    const tree_entry_t *my;
    tree_entry_t former; /* my entry at the takeover; its path is NULL if unknown */
    const char *was;     /* its path at that time, or else the current one */
    tree_step_t their;
    bool found, renamed, moved; /* I have renamed it, and they have moved it */
    tree_root_t mine, theirs;   /* the full paths */
    char *shown;
} pair_t;

/* Notes the protections that THEIR entry needs if it remains next to mine, and returns
 * the mode bits among them. With LEFT_SHARED, only their entry is in a shared
 * directory. */
static unsigned note_exposed (merge_access_t *self, const pair_t *pair,
                              const tree_entry_t *base, bool left_shared)
{
    const tree_entry_t *their = &pair->their.from;
    tree_step_t need = {0};

    spool_get (&self->exposed, their->path, &need);
    add_guards (&self->my_directories, pair->my->path, their, pair->renamed, &need);
    /* A move of theirs gives the permissions of the new place, as a later one would. */
    const bool hides =
        pair->renamed &&
        (need.set ||
         (left_shared && (!pair->moved || is_in_place (&self->their_directories,
                                                       their->path, pair->was))));
    const unsigned bits =
        their->mode & (need.to.mode | closed_bits (pair->my, base, true));

    if (hides || bits)
        spool_put (&self->exposed, their->path,
                   &(tree_step_t){.set = hides ? KEEP_PRIVATE | need.set : 0,
                                  .to.mode = bits});
    tree_step_clear (&need);
    return bits;
}

/* Returns 1 if I may have closed the entry of PAIR since the takeover. */
static int may_be_closed (merge_access_t *self, const pair_t *pair)
{
    const tree_entry_t *my = pair->my;
    tree_step_t then = {0};

    if (!pair->former.path || closed_bits (my, &pair->former, true) ||
        !is_in_place (&self->my_directories, my->path, pair->was))
        return 1;
    if (my->type != DFS_DIRECTORY)
        return 0;
    spool_get (&self->my_paths, pair->was, &then);
    const bool protected = my->is_private > then.to.is_private ||
                           my->enforces_modes > then.to.enforces_modes;
    tree_step_clear (&then);
    return protected ? 1
                     : link_settings_merge (self->base, pair->was, &pair->mine, NULL,
                                            NULL, 0, &self->err);
}

/* Notes my directory, and the entry that has no pair although I may have closed it. A
 * directory's SET says that this also applies to the entries below it. */
static int note_mine (merge_access_t *self, const pair_t *pair,
                      const tree_entry_t *base, bool lost)
{
    const tree_entry_t *my = pair->my;
    char *parent = tree_parent (my->path), key[KEY_SIZE];
    tree_step_t above = {0};
    int rc = 0;

    if (lost || my->type == DFS_DIRECTORY)
        spool_get (&self->my_directories, parent, &above);
    if (lost && (rc = above.set ? 1 : may_be_closed (self, pair)) > 0) {
        self->forgot |= !pair->former.path;
        self->lost_directory |= my->type == DFS_DIRECTORY;
        if (my->type == DFS_FILE)
            spool_put (&self->exposed, CONTENT_OF (my), NULL);
    }
    /* A move into an encrypted directory makes a new file, which no history pairs. */
    if (my->type == DFS_FILE && my->key_id && !pair->found && !pair->former.path &&
        !spool_get (&self->exposed, CONTENT_OF (my), NULL))
        spool_put (&self->exposed, CONTENT_OF (my), &(tree_step_t){.unsure = true});
    if (my->type == DFS_DIRECTORY)
        spool_put (&self->my_directories, my->path,
                   &(tree_step_t){.set = rc > 0 || above.set ||
                                         (*my->path && closed_bits (my, base, true)),
                                  .from = *my,
                                  .to = *base,
                                  .first = pair->found ? pair->their.from.path : NULL});
    tree_step_clear (&above);
    free (parent);
    return rc < 0 ? rc : 0;
}

/* Decides where and how closed the copy of my entry arrives. */
static int place (merge_access_t *self, const pair_t *pair)
{
    const tree_entry_t *my = pair->my, *former = &pair->former;
    const tree_step_t *their = &pair->their;
    const tree_entry_t wide = {.mode = 0777, .gid = my->gid};
    /* The copy of an encrypted file has a further extended attribute. */
    const bool comparable = !former->path || my->type != DFS_FILE || !my->key_id;
    const tree_entry_t *my_base = pair->found && !their->unsure && comparable
                                      ? &their->to
                                  : former->path ? former
                                                 : &wide,
                       *base = their->unsure && former->path ? former : &their->to;
    const char *dest = pair->found ? their->from.path : my->path,
               *name = basename (my->path);
    const bool apart = pair->renamed || pair->moved;
    unsigned closed =
        pair->found ? my->mode & closed_bits (&their->from, base, apart) : 0;
    const bool stray = is_stray (self, my, former, pair->found ? their : NULL);
    tree_step_t note = {0};
    char *enclosed = NULL;

    add_guards (&self->their_directories, dest, my, pair->moved, &note);
    const bool stays = my->type != DFS_DIRECTORY && (note.set || note.to.mode);
    if (pair->found && !my->target && apart) {
        const unsigned bits = note_exposed (self, pair, my_base, note.unsure && !stays);

        closed |= stays ? bits : 0;
    }
    if (pair->found && my->type == DFS_DIRECTORY)
        spool_put (&self->their_directories, dest,
                   &(tree_step_t){.from = their->from, .to = *base, .first = my->path});
    if (stays) {
        note = (tree_step_t){TREE_FILE, .to.path = dest};
        pin (self, dest);
    } else if (stray && !my->in_bucket && !spool_covers (&self->strays, my->path)) {
        enclosed = memory_printf ("%.*s" BOX "/%s", (int)(name - my->path), my->path,
                                  self->box, name);
        note = (tree_step_t){.set = KEEP_PRIVATE, .to.mode = 0077, .first = enclosed};
        spool_put (&self->strays, my->path, NULL);
    }
    /* They have deleted it, and I have only renamed a directory above it. */
    if (!pair->found && pair->renamed && !self->blind && !self->primary->omitted &&
        is_unchanged (my, former, self->primary->version) &&
        is_in_place (&self->my_directories, my->path, pair->was))
        spool_put (&self->gone, my->path, NULL);
    else
        self->unplaced |= note.first != NULL;
    note.to.mode |= closed;
    /* A complete history shows that they have deleted it, or moved it out of the tree.
     */
    const bool deleted = (!pair->found || their->unsure) && self->primary->id &&
                         !self->blind && former->path && *my->path;
    if ((pair->found || deleted) && my->type == DFS_DIRECTORY &&
        merge_namesake_exposes (self, my, deleted ? NULL : &their->from, pair->moved,
                                &note))
        note.from.path = my->path;
    if (note.to.mode || note.set || note.from.path || stays)
        spool_put (&self->closed, my->path, &note);
    if (stays && pair->renamed && my->nlink < 2)
        tool_say ("%s stays in its protected directory; move it again\n", pair->shown);
    else if (closed && pair->renamed)
        tool_say ("the renamed copy of %s gets the mode %04o, because its attributes "
                  "have changed\n",
                  pair->shown, my->mode & ~closed & 07777);
    free (enclosed);
    return note_mine (self, pair, my_base, stray);
}

/* Gives both directories the protections of both, and repeats my revocations. */
static int merge_directory (merge_access_t *self, const pair_t *pair)
{
    const bool applies = !self->dry_run && json_object_size (self->holders) > 0;
    int rc = 0;

    if (!self->dry_run && (rc = merge_protect (&pair->theirs, &pair->their.from,
                                               pair->my, &self->err)) == 0)
        rc = merge_protect_mine (self, &pair->mine, pair->my, &pair->their.from);
    if (rc == 0)
        rc = link_settings_merge (self->base, pair->was, &pair->mine, &pair->theirs,
                                  applies ? self->holders : NULL, 0, &self->err);
    if (rc > 0)
        tool_say ("%s the permissions of %s in the new primary to the local ones\n",
                  applies         ? "limited"
                  : self->dry_run ? "would limit"
                                  : "could not limit",
                  pair->shown);
    return rc < 0 ? rc : 0;
}

static int merge_entry (const tree_entry_t *my, void *arg)
{
    merge_access_t *self = arg;
    tree_step_t former = {0}, kept = {0};
    char key[KEY_SIZE];
    const bool known = spool_get (&self->my_paths, KEY_OF (my), &former);
    pair_t pair = {my, former.to, .was = known ? former.to.path : my->path};

    pair.found = spool_get (&self->their_paths, pair.was, &pair.their) &&
                 pair.their.from.type == my->type;
    const char *dest = pair.found ? pair.their.from.path : my->path;
    char *mine = tree_join (self->mine.path, my->path),
         *theirs = tree_join (self->theirs.path, dest);
    self->denied |= my->denied || my->error;
    pair.renamed = strcmp (pair.was, my->path) != 0;
    self->survivors +=
        known && (!pair.renamed || my->type == DFS_DIRECTORY ||
                  (my->nlink < 2 && my->version <= self->primary->version));
    pair.moved = pair.found && !my->target && strcmp (pair.was, dest) != 0;
    pair.mine = (tree_root_t){self->mine.dfs, mine};
    pair.theirs = (tree_root_t){self->theirs.dfs, theirs};
    pair.shown = tool_shown (theirs);
    if (self->carried.count) { /* I have deleted neither this path nor its new one */
        pin (self, my->path);
        if (spool_get (&self->carried, my->path, &kept))
            pin (self, kept.to.path);
    }
    int rc = place (self, &pair);
    if (rc == 0 && my->type == DFS_DIRECTORY)
        rc =
            merge_seal (self, my, former.to.path, pair.found ? &pair.their.from : NULL);
    if (rc == 0 && (rc = self->err.code) == 0 && pair.found &&
        my->type == DFS_DIRECTORY && self->primary->id)
        rc = merge_directory (self, &pair);
    if (rc == 0 && my->type == DFS_DIRECTORY)
        rc = merge_name_omissions (self, my, pair.was);
    self->err.code = rc;
    free (pair.shown);
    free (theirs);
    free (mine);
    tree_step_clear (&former);
    tree_step_clear (&kept);
    tree_step_clear (&pair.their);
    return rc < 0;
}

#define TABLES(self)                                                                   \
    {                                                                                  \
        &self->closed, &self->carried, &self->pinned, &self->my_paths,                 \
            &self->their_paths, &self->my_directories, &self->their_directories,       \
            &self->strays, &self->exposed, &self->settled, &self->hidden, &self->gone, \
            &self->guarded, &self->sealed, &self->opened_boxes, &self->granted, NULL   \
    }

int merge_access_prepare (merge_access_t *self, const mirror_record_t *primary,
                          dfs_error_t *err)
{
    spool_t *tables[] = TABLES (self);

    self->primary = primary;
    self->holders = json_object ();
    int rc = primary->id ? merge_load_base (self, err) : 0;
    for (spool_t **table = tables; *table; table++)
        (*table)->failure = &self->err;
    if (self->base)
        link_settings_each (self->base, merge_note_setting, &self->my_paths);
    if (rc == 0 &&
        (rc = find_former (&self->mine, primary->version, &self->my_paths, err)) == 0 &&
        (!primary->id || (rc = find_former (&self->theirs, primary->local_version,
                                            &self->their_paths, err)) == 0) &&
        (rc = tree_each (&self->theirs, "", note_current, self, err)) == 0 &&
        (rc = merge_choose_box (self, err)) == 0 &&
        (rc = tree_each (&self->mine, "", merge_entry, self, err)) > 0)
        rc = fail_from (err, self->err.code, &self->err);
    if (rc == 0 && !self->dry_run)
        rc = merge_revoke (self, err);
    self->denied |= rc == DFS_EPERM;
    if (rc == DFS_EPERM)
        tool_say ("only an administrator of the new primary can merge permissions; "
                  "repeat each 'unshare' there\n");
    link_settings_destroy (&self->base);
    json_decref (self->holders);
    json_decref (self->adopted);
    return rc == DFS_EPERM ? 0 : rc;
}

void merge_access_clear (merge_access_t *self)
{
    spool_t *tables[] = TABLES (self);

    for (spool_t **table = tables; *table; table++)
        spool_clear (*table);
}
