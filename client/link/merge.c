/* SPDX-License-Identifier: MPL-2.0 */
/* The engine compares each side with the base. The merge visits the steps of my plan,
 * and looks up their changes to the same path in tables, whose memory is bounded. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/link/buckets/bucket_steps.h"
#include "client/link/check.h"
#include "client/link/merge_private.h"
#include "common/memory.h"
#include "msgs/path.h"

/* --- the changes of both sides --- */

/* Notes whether a key root is a vault, and its origin. */
static int note_key (merge_t *self, const tree_root_t *tree, const tree_entry_t *dir,
                     dfs_error_t *err)
{
    if (!dir->own_key || !*dir->path)
        return 0;
    const char side = tree == &self->trees->mine ? 'm' : 't';
    char *path = tree_join (tree->path, dir->path);
    dfs_key_info_t key = {0};
    uint64_t origin = 0;
    int rc = remote_key_describe (tree->dfs, path, &key, err);

    if (key.kind == DFS_KEY_END_TO_END)
        spool_put (&self->tables[VAULTS], dir->path, NULL);
    else if (rc == 0 && (rc = remote_key_origin (tree->dfs, path, &origin, err)) == 0) {
        char *by_path = memory_printf ("%c/%s", side, dir->path), by_origin[20];

        origin = origin ? origin : key.id;
        snprintf (by_origin, sizeof by_origin, "%c%" PRIx64, side, origin);
        spool_put (&self->tables[ORIGINS], by_path,
                   &(tree_step_t){.to.key_id = origin});
        spool_put (&self->tables[ORIGINS], by_origin, NULL);
        free (by_path);
    }
    free (path);
    return rc;
}

/* Returns true if the key root that one side has at PATH has another path on the other
 * side. A shred of that directory must spare its namesake. */
static bool has_moved_key (const merge_t *self, const char *path)
{
    uint64_t origins[2];
    bool moved = false;

    for (int i = 0; i < 2; i++) {
        char *by_path = memory_printf ("%c/%s", "mt"[i], path), by_origin[20];
        tree_step_t root = {0};

        spool_get (&self->tables[ORIGINS], by_path, &root);
        origins[i] = root.to.key_id;
        snprintf (by_origin, sizeof by_origin, "%c%" PRIx64, "tm"[i], origins[i]);
        moved |= spool_get (&self->tables[ORIGINS], by_origin, NULL);
        tree_step_clear (&root);
        free (by_path);
    }
    return moved && origins[0] != origins[1];
}

static int note_my_entry (const tree_entry_t *from, const tree_entry_t *to, void *arg,
                          dfs_error_t *err)
{
    merge_t *self = arg;

    if (self->trees->version && to->version > self->trees->version)
        return fail (err, DFS_EPRUNED, "the history of %.300s was erased", to->path);
    /* All files of a directory with a new key are new, even if their content is not. */
    if (self->trees->base.dfs && *from->path && from->own_key &&
        to->type == DFS_DIRECTORY && from->inode != to->inode &&
        from->key_id != to->key_id && !from->in_bucket && !from->is_bucket &&
        !to->is_bucket)
        return TREE_RENEW;
    if (from->type == DFS_DIRECTORY)
        spool_put (&self->tables[MY_DIRECTORIES], from->path,
                   &(tree_step_t){.from = *from, .to = *to});
    if (from->is_mirrored_bucket && self->trees->buckets->set)
        link_bucket_set_note (self->trees->buckets->set, from->path, UINT64_MAX, true);
    return note_key (self, &self->trees->mine, from, err);
}

static int note_their_entry (const tree_entry_t *from, const tree_entry_t *to,
                             void *arg, dfs_error_t *err)
{
    merge_t *self = arg;

    (void)to;
    spool_put (&self->tables[THEIR_ENTRIES], from->path, &(tree_step_t){.to = *from});
    return note_key (self, &self->trees->theirs, from, err);
}

static int note_my_change (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    (void)err;
    if (tree_step_deletes (step) || step->from.type != DFS_DIRECTORY)
        spool_put (&((merge_t *)arg)->tables[MY_CHANGES], step->to.path, NULL);
    return 0;
}

/* The content of their file need not be compared unless I have changed or deleted
 * it. */
static bool is_irrelevant (const tree_step_t *step, void *arg)
{
    return step->unsure && !step->set &&
           !spool_covers (&((merge_t *)arg)->tables[MY_CHANGES], step->to.path);
}

static int note_their_change (const tree_step_t *step, void *arg, dfs_error_t *err)
{
    merge_t *self = arg;

    (void)err;
    spool_put (
        &self->tables[tree_step_deletes (step) ? THEIR_DELETIONS : THEIR_CHANGES],
        step->to.path, step);
    if (tree_step_deletes (step) || step->to.type == DFS_DIRECTORY)
        return 0;
    char *path = memory_strdup (step->to.path);
    while (!self->failure.code && !lookup (self, THEY_TOUCHED, path, NULL)) {
        char *slash = strrchr (path, '/');
        spool_put (&self->tables[THEY_TOUCHED], path, NULL);
        *(slash ? slash : path) = 0;
    }
    free (path);
    return 0;
}

/* --- the merged plan --- */

/* Plans the copy of the entry of MY step to DEST. */
static void add_copy (merge_t *self, const tree_step_t *my, const char *dest)
{
    tree_step_t their = {0}, step = {my->phase, .from = my->from, .to.path = dest};
    tree_step_t closed = {0};
    const bool exists =
        lookup (self, THEIR_ENTRIES, dest, &their) && their.to.type == my->from.type;

    spool_get (self->trees->closed, my->from.path, &closed);
    step.from.mode &= ~closed.to.mode;
    step.to = exists ? their.to : step.to;
    /* The content that I have replaced must not follow the renames of its successor. */
    step.to.obsolete = self->trees->base.dfs && my->to.type == DFS_FILE &&
                       my->to.inode != my->from.inode &&
                       strcmp (dest, my->to.path) == 0;
    self->trees->conflicts +=
        strcmp (basename (closed.to.path ? closed.to.path : my->from.path),
                basename (dest)) != 0;
    if (step.phase == TREE_DIRECTORY) {
        step.set = my->from.own_key || (!*dest && my->from.key_id) ? KEEP_KEY : 0;
        step.set |= link_guards (&step.from, &step.to) | closed.set;
        step.set |= exists ? 0 : KEEP_ATTRIBUTES;
    }
    if (step.phase != TREE_DIRECTORY || step.set)
        tree_add (self->out, &step);
    if (step.phase == TREE_DIRECTORY && !exists)
        tree_add (self->out,
                  &(tree_step_t){TREE_FINISH, .from = step.from, .to = step.to});
    tree_step_clear (&closed);
    tree_step_clear (&their);
}

static char *place_directory (merge_t *self, const char *path);

/* Plans the directories above PATH, and returns its destination, which the caller
 * frees. */
static char *place_entry (merge_t *self, const char *path)
{
    if (!*path)
        return memory_strdup ("");
    char *parent = tree_parent (path), *dir = place_directory (self, parent);
    char *dest = tree_join (dir, path + strlen (parent) + (*parent != 0));
    free (parent);
    free (dir);
    return dest;
}

/* Also plans the directory PATH itself. It returns if they have deleted it, and gets a
 * conflict name if their entry is in the way. */
static char *place_directory (merge_t *self, const char *path)
{
    tree_step_t my = {0}, their = {0};
    char *dest = lookup (self, PLACED, path, &my) ? memory_strdup (my.to.path) : NULL;

    if (!dest && lookup (self, MY_DIRECTORIES, path, &my)) {
        dest = place_entry (self, path);
        /* Their file gives way only if the merge deletes it, or if it is an object. */
        const bool stays =
            strcmp (dest, path) != 0 || my.from.own_key ||
            lookup (self, DISPLACED, path, NULL) ||
            (!in_bucket (self, path) &&
             (self->keeps || (lookup (self, THEIR_CHANGES, path, &their) &&
                              (their.phase == TREE_FILE || their.phase == TREE_NODE))));
        if (stays && link_is_in_the_way (self, &my, dest)) {
            char *taken = dest;

            dest = link_directory_name (self, &my, taken);
            free (taken);
        }
        my.phase = TREE_DIRECTORY;
        add_copy (self, &my, dest);
        spool_put (&self->tables[PLACED], path, &(tree_step_t){.to.path = dest});
    } else if (!dest) {
        const tree_entry_t made = {DFS_DIRECTORY, 0700, .path = path};
        dest = place_entry (self, path);
        tree_add (self->out, &(tree_step_t){TREE_DIRECTORY, KEEP_PRIVATE, .from = made,
                                            .to.path = dest});
        spool_put (&self->tables[PLACED], path, &(tree_step_t){.to.path = dest});
    }
    tree_step_clear (&my);
    tree_step_clear (&their);
    return dest;
}

/* Versions are united under their own paths, so a bucket cannot get another one. */
static void displace (merge_t *self, const char *path)
{
    const link_bucket_set_t *set = self->trees->buckets->set;

    for (size_t i = 0; set && i < set->n && !self->failure.code; i++)
        if (path_is_within (set->all[i].path, path) || in_bucket (self, path))
            fail (&self->failure, DFS_EEXIST,
                  "the versions in %.200s cannot join the other directory of that "
                  "name, which has other protections: rename that directory in the new "
                  "primary and try again, or run 'mirror remove' here, rename the "
                  "local one, and add --merge",
                  path);
    spool_put (&self->tables[DISPLACED], path, NULL);
}

static int protect_directories (merge_t *self)
{
    tree_step_t my = {0}, their = {0};

    for (uint64_t at = 0; spool_read (self->trees->closed, &at, &my);)
        if (my.to.path) /* a file that stays counts as their change */
            note_their_change (&my, self, NULL);
        else if (my.from.path)
            displace (self, my.from.path);
    for (uint64_t at = 0; spool_read (&self->tables[MY_DIRECTORIES], &at, &my);) {
        const char *path = my.from.path;

        if (!lookup (self, THEIR_ENTRIES, path, &their) ||
            their.to.type != DFS_DIRECTORY)
            continue;
        if (lookup (self, VAULTS, path, NULL) && their.to.key_id &&
            their.to.key_id != my.from.key_id)
            displace (self, path); /* no vault takes the files of another key */
        else if (has_moved_key (self, path))
            displace (self, path);
        if (link_guards (&my.from, &their.to) &&
            !spool_covers (&self->tables[DISPLACED], path) &&
            !spool_covers (&self->tables[MY_CHANGES], path))
            free (place_directory (self, path));
    }
    tree_step_clear (&their);
    return self->failure.code;
}

/* Plans to give TO the attributes SET of FROM. Set-ID bits stay with their owner. */
static void add_attributes (merge_t *self, const tree_entry_t *from,
                            const tree_entry_t *to, unsigned set, bool after_copy)
{
    tree_step_t step = {TREE_ATTRIBUTES, set, after_copy, .from = *to, .to = *to};

    if (set & KEEP_MODE) {
        step.from.mode = from->mode;
        step.from.implicit = from->implicit;
    }
    if (set & KEEP_IDS ||
        (set & KEEP_MODE && from->type == DFS_FILE && from->mode & MODE_SET_ID)) {
        step.from.uid = from->uid;
        step.from.gid = from->gid;
        step.from.mode &= from->type == DFS_FILE ? from->mode | ~MODE_SET_ID : ~0u;
    }
    step.from.mtime_ns = set & KEEP_TIME ? from->mtime_ns : UINT64_MAX;
    step.from.xattrs_hash |= from->xattrs_hash;
    if (!set || from->type != to->type)
        return;
    if (to->type == DFS_DIRECTORY) { /* its mode, owner and ACL protect the content */
        tree_add (self->out,
                  &(tree_step_t){TREE_DIRECTORY, set, .from = step.from, .to = *to});
        step.unsure = true;
    }
    tree_add (self->out, &step);
}

/* Returns the attributes that STEP changes, and that the other side must not overwrite.
 * Extended attributes are merged by name. */
static unsigned claimed (const tree_step_t *step)
{
    return (step->set & (KEEP_MODE | KEEP_TIME)) |
           (step->set & KEEP_IDS ? KEEP_IDS : 0);
}

/* Attributes do not justify a conflict copy, nor the return of a deleted entry. The
 * time of a directory only reflects the changes inside it. */
static void merge_attributes (merge_t *self, const tree_step_t *my,
                              const tree_step_t *their)
{
    unsigned set =
        my->set & ~claimed (their) & ~(my->from.type == DFS_DIRECTORY ? KEEP_TIME : 0u);
    tree_entry_t from = my->from;
    tree_step_t now = {0};

    if (spool_covers (&self->tables[DISPLACED], from.path) ||
        !lookup (self, THEIR_ENTRIES, from.path, &now))
        return;
    if (my->phase == TREE_FILE && from.xattrs_hash != my->to.xattrs_hash)
        set |= KEEP_XATTRS;
    set &= self->trees->base.dfs ? KEEP_ALL : KEEP_XATTRS;
    if (my->set & their->set & KEEP_MODE) {
        from.mode = now.to.mode & (from.mode | ~0077u);
        set |= from.mode != now.to.mode ? KEEP_MODE : 0;
    }
    add_attributes (self, &from, &now.to, set, false);
    tree_step_clear (&now);
}

/* Plans the copy of MY file to DEST, without replacing other content. In the conflict
 * copy of a directory, a user may have stored DEST since an earlier merge. */
static void merge_displaced (merge_t *self, const tree_step_t *my, const char *dest)
{
    tree_step_t their = {0};
    char *other = NULL;

    if (!lookup (self, THEIR_ENTRIES, dest, &their) ||
        link_same_content (self, &my->from, &their.to))
        add_copy (self, my, dest);
    else if ((other = link_free_name (self, &my->from, dest)))
        add_copy (self, my, other);
    tree_step_clear (&their);
    free (other);
}

static void merge_content (merge_t *self, const tree_step_t *my,
                           const tree_step_t *their, const char *enclosed)
{
    const char *path = my->from.path;
    char *dest = place_entry (self, enclosed ? enclosed : path), *other = NULL;

    if (strcmp (dest, path) != 0 ||
        (self->keeps && (my->to.type == DFS_NONE || !self->trees->base.dfs)))
        merge_displaced (self, my, dest);
    else if (!lookup (self, THEY_TOUCHED, path, NULL))
        add_copy (self, my, dest);
    else if (their->phase == TREE_ATTRIBUTES && their->from.type != DFS_DIRECTORY) {
        add_copy (self, my, dest);
        add_attributes (self, &their->from, &my->from,
                        claimed (their) & ~(claimed (my) | KEEP_TIME), true);
    } else if (link_same_content (self, &my->from, &their->from))
        merge_attributes (self, my, their);
    else if ((other = link_free_name (self, &my->from, dest)))
        add_copy (self, my, other);
    free (other);
    free (dest);
}

/* Merges my deletion of the base's ENTRY. Only the paths that they have left unchanged
 * are deleted, and the directories above their changes are kept. New attributes do not
 * keep a file that I have replaced. In a bucket, the union of the versions decides. */
static int merge_deletion (const tree_entry_t *entry, void *arg)
{
    merge_t *self = arg;
    const tree_step_t *my = self->deletion;
    const bool replaced =
        my->phase == TREE_REPLACE && strcmp (entry->path, my->to.path) == 0;
    tree_step_t their = {0};

    if (self->deleted && path_is_within (entry->path, self->deleted))
        return 0;
    const bool overridden = replaced && entry->type != DFS_DIRECTORY &&
                            lookup (self, THEIR_CHANGES, entry->path, &their) &&
                            their.phase == TREE_ATTRIBUTES;
    tree_step_clear (&their);
    if (!overridden && lookup (self, THEY_TOUCHED, entry->path, NULL))
        return 0;
    if (!spool_covers (&self->tables[THEIR_DELETIONS], entry->path) &&
        (!in_bucket (self, entry->path) ||
         (replaced && my->from.type > DFS_DIRECTORY))) {
        tree_add (self->out, &(tree_step_t){my->phase, .to = *entry});
        if (my->phase == TREE_REPLACE)
            spool_put (&self->tables[VACATED], entry->path, NULL);
    }
    free (self->deleted);
    self->deleted = memory_strdup (entry->path);
    return 0;
}

static int merge_step (const tree_step_t *my, void *arg, dfs_error_t *err)
{
    merge_t *self = arg;
    const char *path = my->to.path;
    tree_step_t their = {0}, kept = {0};

    if (tree_step_deletes (my) ? self->keeps
                               : spool_get (self->trees->gone, path, NULL))
        return 0;
    if (tree_step_deletes (my)) {
        self->deletion = my;
        return my->to.type == DFS_DIRECTORY && lookup (self, THEY_TOUCHED, path, NULL)
                   ? tree_each (&self->trees->base, path, merge_deletion, self, err)
                   : merge_deletion (&my->to, self);
    }
    lookup (self, THEIR_CHANGES, path, &their);
    their.set |= self->trees->base.dfs ? 0 : KEEP_ALL; /* any may have changed */
    if (my->phase == TREE_DIRECTORY) {
        if (my->to.type == DFS_NONE)
            free (place_directory (self, path));
    } else if (link_buckets_drop (my, self->trees->buckets)) {
        if (my->phase == TREE_FILE) /* its version needs its parents' protection */
            free (place_entry (self, path));
    } else if (my->phase >= TREE_ATTRIBUTES)
        merge_attributes (self, my, &their);
    else if (spool_get (self->trees->closed, path, &kept) && kept.to.path)
        merge_displaced (self, my, kept.to.path);
    else
        merge_content (self, my, &their, kept.first);
    tree_step_clear (&kept);
    tree_step_clear (&their);
    return 0;
}

/* Compares one side with the base, or else with their tree, and records its changes. */
static int plan_side (merge_t *self, bool mine, tree_job_t **job, dfs_error_t *err)
{
    const link_merge_t *trees = self->trees;
    tree_options_t options =
        link_comparison (mine ? &trees->mine : &trees->theirs,
                         trees->base.dfs ? &trees->base : &trees->theirs);

    const int closed =
        mine ? link_has_private_parent (options.from.dfs, options.from.path, err) : 0;
    options.top_private = closed > 0;
    options.same_cluster = mine && trees->base.dfs;
    options.visit = mine ? note_my_entry : note_their_entry;
    options.drop = mine ? NULL : is_irrelevant;
    options.arg = self;
    *job = tree_job_new (&options);
    if (closed < 0 || tree_plan (*job, err) < 0 || tree_verify (*job, err) < 0)
        return err->code;
    return tree_steps (*job, 0, TREE_FINISH, mine ? note_my_change : note_their_change,
                       self, err);
}

int link_merge (link_merge_t *merge, tree_job_t *out, dfs_error_t *err)
{
    merge_t self = {.trees = merge, .out = out};
    tree_job_t *mine = NULL, *theirs = NULL;

    for (int i = 0; i < TABLES; i++)
        self.tables[i].failure = &self.failure;
    int rc = plan_side (&self, true, &mine, err);
    const tree_result_t *changes = tree_result (mine);
    if (rc == 0 && changes->dest_entries == 0)
        rc = fail (err, merge->base.dfs ? DFS_EPRUNED : DFS_ENOENT,
                   "%.300s does not exist", merge->theirs.path);
    merge->withheld = merge->base.dfs ? link_merge_excess (merge, changes) : 0;
    self.keeps = !merge->base.dfs || merge->withheld;
    merge->buckets->send_all |= !merge->base.dfs;
    tree_confirm_deletions (out, self.keeps ? 0 : changes->deletions);
    if (rc == 0)
        rc = plan_side (&self, false, &theirs, err);
    tree_job_destroy (&theirs);
    if (rc == 0 && merge->buckets->set)
        rc = link_buckets_narrow_merge (merge->buckets, err);
    if (rc == 0 && (rc = protect_directories (&self)) == 0)
        rc = tree_steps (mine, 0, TREE_FINISH, merge_step, &self, err);
    tree_job_destroy (&mine);
    for (int i = 0; i < TABLES; i++)
        spool_clear (&self.tables[i]);
    free (self.deleted);
    if (self.failure.code)
        return fail_from (err, self.failure.code, &self.failure);
    if (rc != DFS_EPRUNED || !merge->base.dfs ||
        tree_result (out)->progress.files_total)
        return rc;
    merge->base.dfs = NULL;
    merge->version = 0;
    return link_merge (merge, out, err);
}
