/* SPDX-License-Identifier: MPL-2.0 */
/* Merges the sorted lists of both trees, and writes the differences to the plan. The
 * recursion follows the directories, and each step consumes a whole subtree. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/cli/sync/sync.h"
#include "client/cli/transfer/modes.h"
#include "client/cli/transfer/name_case.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/memory.h"

typedef struct cursor {
    spool_t *spool;
    const sync_entry_t *entry; /* NULL at the end */
} cursor_t;

typedef struct planner {
    sync_t *sync;
    cursor_t source, dest;
    bool complete; /* both trees were read without an error */
    bool parent_exists;   /* the destination has the directory of the current entry */
    uint32_t parent_mode; /* the mode that this directory will have */
    name_case_t new_names;
} planner_t;

static void advance (cursor_t *cursor)
{
    cursor->entry = spool_next (cursor->spool);
}

static bool is_within (const cursor_t *cursor, const char *dir)
{
    return cursor->entry && path_is_within (cursor->entry->path, dir);
}

static void skip_tree (cursor_t *cursor)
{
    char *path = memory_strdup (cursor->entry->path);

    while (is_within (cursor, path))
        advance (cursor);
    free (path);
}

/* Copies the current directory to *DIR, and moves to its first child. Returns the path
 * of *DIR, which the caller frees. */
static char *enter (cursor_t *cursor, sync_entry_t *dir)
{
    char *path = memory_strdup (cursor->entry->path);

    *dir = *cursor->entry;
    dir->path = path;
    dir->target = NULL;
    advance (cursor);
    return path;
}

static uint32_t file_mode (const planner_t *self, uint32_t mode)
{
    return mode & (self->sync->dest.in_cluster ? 01777 : 0777);
}

/* Returns the mode for the copy of FROM. TO is the existing copy, or NULL. Set-ID bits
 * are not copied, because owners are not. */
static uint32_t copied_mode (const planner_t *self, const sync_entry_t *from,
                             const sync_entry_t *to)
{
    if (from->type == DFS_SYMLINK)
        return UINT32_MAX;
    uint32_t mode = from->type == DFS_DIRECTORY
                        ? modes_for_directory (
                              from->mode, to ? to->mode : self->parent_mode & S_ISGID)
                        : file_mode (self, from->mode);
    if (to && mode != to->mode && !self->sync->dest.in_cluster) {
        char *path = path_join (self->sync->dest.top, to->path);
        mode = modes_keep_acl (path, mode, to->mode);
        free (path);
    }
    return mode;
}

static void add (planner_t *self, enum sync_phase phase, const sync_entry_t *entry)
{
    spool_add (&self->sync->plan[phase], entry);
}

static bool same_time (const planner_t *self, const sync_entry_t *a,
                       const sync_entry_t *b)
{
    uint64_t window = self->sync->modify_window_ns;

    return a->mtime_ns - b->mtime_ns <= window || b->mtime_ns - a->mtime_ns <= window;
}

/* WANTED has the result of copied_mode. */
static bool same_attributes (const planner_t *self, const sync_entry_t *wanted,
                             const sync_entry_t *to)
{
    const uint32_t mode = to->type == DFS_FILE ? file_mode (self, to->mode) : to->mode;

    return same_time (self, wanted, to) &&
           (to->type == DFS_SYMLINK || wanted->mode == mode);
}

/* Makes the destination's directory DIR writable. Returns false if it already is. */
static bool unlock (planner_t *self, sync_entry_t dir)
{
    if (self->sync->dest.in_cluster || (dir.mode & 0700) == 0700)
        return false;
    dir.mode |= 0700;
    add (self, SYNC_UNLOCK, &dir);
    return true;
}

/* --- deletions --- */

/* Plans to delete the current entry of the destination, and its contents with --delete.
 * Returns false if the entry must stay. REPLACED says that the source needs the name.
 */
static bool delete_tree (planner_t *self, bool replaced)
{
    cursor_t *dest = &self->dest;
    sync_entry_t dir;

    if (dest->entry->state != SYNC_NORMAL) {
        skip_tree (dest);
        return false;
    }
    if (dest->entry->type != DFS_DIRECTORY) {
        add (self, replaced ? SYNC_REPLACE : SYNC_DELETE, dest->entry);
        advance (dest);
        return true;
    }
    char *path = enter (dest, &dir);
    bool empty = true, unlocked = unlock (self, dir);
    while (is_within (dest, path))
        if (self->sync->delete_extra)
            empty = delete_tree (self, replaced) && empty;
        else {
            empty = false;
            advance (dest);
        }
    if (empty)
        add (self, replaced ? SYNC_REPLACE : SYNC_RMDIR, &dir);
    else if (unlocked)
        add (self, SYNC_FINISH, &dir);
    free (path);
    return empty;
}

/* Frees the name of the current entry of the destination, or reports why it cannot. */
static bool free_name (planner_t *self)
{
    const char *why = "cannot replace a directory that is not empty; --delete removes "
                      "its contents unless they are excluded";

    if (self->dest.entry->state == SYNC_REMOTE_LINK)
        why = "is a remote link; run sync for this directory separately";
    else if (self->dest.entry->state == SYNC_EXCLUDED)
        why = "cannot replace an excluded entry";
    if (!self->complete) {
        why = "not replaced, because parts of the trees are unreadable";
        skip_tree (&self->dest);
    } else if (delete_tree (self, true))
        return true;
    sync_report_error (self->sync, &self->sync->dest, self->source.entry->path, why);
    return false;
}

/* --- copies --- */

/* Reports that the source's entry REL is unreadable for the reason TEXT. */
static void report_source (sync_t *sync, const char *rel, const char *text)
{
    char *path = path_join (sync->source.top, rel);

    if (!sync_skip_vanished (path, sync))
        sync_report_error (sync, &sync->source, rel, text);
    free (path);
}

/* Returns 1 if the current files or symlinks have the same content, 0 if not, and a
 * negative code after reporting an error. */
static int same_content (planner_t *self)
{
    const sync_entry_t *from = self->source.entry, *to = self->dest.entry;
    dfs_error_t err = {0};

    if (from->type == DFS_SYMLINK)
        return strcmp (from->target, to->target) == 0;
    if (from->size != to->size)
        return 0;
    if (!self->sync->checksum)
        return same_time (self, from, to);
    int rc =
        sync_same_content (self->sync, self->sync->dest.in_cluster ? to : from, &err);
    if (rc < 0 && dfs_error_status (rc) == dfs_error_status (DFS_EUNAVAIL))
        exit (tool_fail (from->path, &err)); /* each further file would time out too */
    if (rc < 0)
        report_source (self->sync, from->path, err.text);
    return rc;
}

/* The functions below return true if they plan to change the parent directory. EXISTS
 * says that the destination's current entry has the path of the source's. */

static bool plan_leaf (planner_t *self, bool exists)
{
    const sync_entry_t *to = exists ? self->dest.entry : NULL;
    sync_entry_t from = *self->source.entry;
    int same = to ? same_content (self) : 0;

    from.mode = copied_mode (self, &from, to);
    if (same == 0 && from.type == DFS_FILE) {
        add (self, SYNC_COPY, &from);
        if (to && !self->sync->dest.in_cluster && from.mode & ~to->mode & 0077)
            add (self, SYNC_WIDEN, &from);
    } else if (same == 0) {
        add (self, SYNC_SYMLINK, &from);
        add (self, SYNC_FINISH, &from);
    } else if (same > 0 && !same_attributes (self, &from, to))
        add (self, SYNC_ATTRIBUTES, &from);
    else if (same > 0)
        self->sync->unchanged++;
    advance (&self->source);
    if (exists)
        advance (&self->dest);
    return same == 0;
}

static bool plan_next (planner_t *self);

static bool plan_directory (planner_t *self, bool exists)
{
    sync_entry_t from, to = {0};
    char *path = enter (&self->source, &from);
    char *dest_path = exists ? enter (&self->dest, &to) : NULL;
    bool changed = !exists;

    from.mode = copied_mode (self, &from, exists ? &to : NULL);
    if (!exists)
        add (self, SYNC_MKDIR, &from);
    while (is_within (&self->source, path) || is_within (&self->dest, path)) {
        self->parent_exists = exists;
        self->parent_mode = from.mode;
        changed = plan_next (self) || changed;
    }
    if (*path || !self->sync->dest.keeps_attributes) {
        if (changed && exists)
            unlock (self, to);
        if (changed)
            add (self, SYNC_FINISH, &from);
        else if (from.state == SYNC_NORMAL && !same_attributes (self, &from, &to))
            add (self, SYNC_ATTRIBUTES, &from);
    }
    free (path);
    free (dest_path);
    return !exists;
}

/* Returns false if sync omits the source's ENTRY. Warns about unsupported types. */
static bool is_copied (sync_t *sync, const sync_entry_t *entry)
{
    if (entry->state == SYNC_VANISHED) {
        report_source (sync, entry->path, "no such file or directory");
        return false;
    }
    if (entry->state == SYNC_EXCLUDED || entry->type == DFS_NONE)
        return false;
    if (entry->state != SYNC_REMOTE_LINK && entry->type != DFS_SPECIAL)
        return true;
    char *path = path_join (sync->source.top, entry->path);
    if (!tool_common.quiet)
        tool_error (path, "warning: skipping a %s",
                    entry->type == DFS_SPECIAL ? "socket, FIFO or device"
                                               : "remote link");
    free (path);
    sync->skipped++;
    return false;
}

/* Checks the name REL, which the listing of the destination lacks. Returns false after
 * reporting that it would overwrite another entry. */
static bool check_new_name (planner_t *self, const char *rel)
{
    sync_t *sync = self->sync;
    char *path = path_join (sync->dest.top, rel);
    bool usable = true;

    if (sync->dest.in_cluster) {
        if (strcmp (path_last (path), ".at") == 0 && !tool_common.quiet)
            tool_error (path, "warning: a mount shows the history under this name, and "
                              "hides this entry");
    } else if (self->parent_exists && sync_dest_resolves (sync, rel)) {
        sync_report_error (
            sync, &sync->dest, rel,
            self->complete ? NAME_CASE_COLLISION
                           : "not replaced, because parts of the trees are unreadable");
        usable = false;
    } else if (!sync->dry_run) /* the check may create a temporary file */
        usable = name_case_claim (&self->new_names, path, &sync->status);
    free (path);
    return usable;
}

static bool plan_source (planner_t *self, bool exists)
{
    const sync_entry_t *from = self->source.entry, *to = self->dest.entry;

    if (exists && to->state == SYNC_VANISHED) {
        skip_tree (&self->dest);
        exists = false;
    }
    if (!is_copied (self->sync, from) ||
        (!exists && !check_new_name (self, from->path))) {
        skip_tree (&self->source);
        if (exists)
            skip_tree (&self->dest);
        return false;
    }
    if (exists && (from->type != to->type || to->state == SYNC_REMOTE_LINK ||
                   to->state == SYNC_EXCLUDED)) {
        exists = false;
        if (!free_name (self)) {
            skip_tree (&self->source);
            return false;
        }
    }
    return from->type == DFS_DIRECTORY ? plan_directory (self, exists)
                                       : plan_leaf (self, exists);
}

static bool plan_next (planner_t *self)
{
    const sync_entry_t *from = self->source.entry, *to = self->dest.entry;

    if (from && (!to || path_order (from->path, to->path) <= 0))
        return plan_source (self, to && strcmp (from->path, to->path) == 0);
    if (to && self->sync->delete_extra && self->complete)
        return delete_tree (self, false);
    advance (&self->dest);
    return false;
}

void sync_plan (sync_t *self)
{
    spool_t *source = &self->source.entries, *dest = &self->dest.entries;
    planner_t planner = {.sync = self,
                         .source = {source, spool_first (source)},
                         .dest = {dest, spool_first (dest)},
                         .complete = self->status == 0,
                         .parent_mode = self->parent_mode};

    plan_next (&planner);
    name_case_clear (&planner.new_names);
}
