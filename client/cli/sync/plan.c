/* SPDX-License-Identifier: MPL-2.0 */
/* The rules of the planner (client/link/planner/planner.h) for a sync. They read the
 * lists of both trees, and write the steps to the plan. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/cli/sync/sync.h"
#include "client/cli/transfer/name_case.h"
#include "client/link/planner/planner.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"

typedef struct planning {
    sync_t *sync;
    planner_t planner;
    const tree_entry_t *dest; /* its next entry; NULL at the end */
    bool complete;            /* both trees were read without an error */
    name_case_t new_names;
} planning_t;

static const tree_entry_t *peek_dest (void *arg)
{
    return ((planning_t *)arg)->dest;
}

static void next_dest (void *arg)
{
    planning_t *self = arg;

    do
        self->dest = spool_next (&self->sync->dest.entries);
    while (self->dest && self->dest->state == ENTRY_VANISHED);
}

static void add (sync_t *sync, enum sync_phase phase, const tree_entry_t *step)
{
    spool_add (&sync->plan[phase], step);
}

/* Adds a step that gives ENTRY its time and MODE, and nothing else. */
static void add_mode (sync_t *sync, enum sync_phase phase, const tree_entry_t *entry,
                      uint32_t mode)
{
    add (sync, phase,
         &(tree_entry_t){.type = entry->type,
                         .mode = mode,
                         .uid = ID_NONE,
                         .gid = ID_NONE,
                         .mtime_ns = entry->mtime_ns,
                         .path = entry->path});
}

/* Makes the destination's directory DIR writable. Returns false if it already is. */
static bool unlock (sync_t *sync, const tree_entry_t *dir)
{
    if (sync->dest.in_cluster || (dir->mode & 0700) == 0700)
        return false;
    add_mode (sync, SYNC_UNLOCK, dir, dir->mode | 0700);
    return true;
}

/* --- deletions --- */

/* Plans to delete the next entry of the destination, and its contents with --delete.
 * Returns false if the entry must stay. REPLACED says that the source needs the name.
 */
static bool delete_tree (planning_t *self, bool replaced)
{
    sync_t *sync = self->sync;

    if (self->dest->state != ENTRY_NORMAL || !self->complete) {
        planner_skip_dest (&self->planner);
        return false;
    }
    if (self->dest->type != DFS_DIRECTORY) {
        add (sync, replaced ? SYNC_REPLACE : SYNC_DELETE, self->dest);
        next_dest (self);
        return true;
    }
    tree_entry_t dir = tree_entry_copy (self->dest);
    bool empty = true, unlocked = unlock (sync, &dir);
    next_dest (self);
    while (self->dest && path_is_within (self->dest->path, dir.path))
        if (sync->delete_extra)
            empty = delete_tree (self, replaced) && empty;
        else {
            empty = false;
            next_dest (self);
        }
    if (empty)
        add (sync, replaced ? SYNC_REPLACE : SYNC_RMDIR, &dir);
    else if (unlocked)
        add_mode (sync, SYNC_FINISH, &dir, dir.mode);
    tree_entry_clear (&dir);
    return empty;
}

static bool remove_next (const tree_entry_t *by, void *arg)
{
    planning_t *self = arg;
    const bool removed = delete_tree (self, by != NULL);

    if (by && !removed)
        sync_report_error (
            self->sync, &self->sync->dest, by->path,
            self->complete ? "cannot replace a directory that is not empty; --delete "
                             "removes its contents unless they are excluded"
                           : "not replaced, because parts of the trees are unreadable");
    return removed;
}

/* --- files --- */

/* Reports that the source's entry REL is unreadable for the reason TEXT. */
static void report_source (sync_t *sync, const char *rel, const char *text)
{
    char *path = sync_path (sync, &sync->source, rel);

    if (!sync_skip_vanished (path, sync))
        sync_report_error (sync, &sync->source, rel, text);
    free (path);
}

/* Returns 1 if FROM and TO have the same content, 0 if not, and a negative code after
 * reporting an error. */
static int same_content (sync_t *sync, const tree_entry_t *from, const tree_entry_t *to)
{
    dfs_error_t err = {0};

    if (to->type == DFS_NONE)
        return 0;
    if (from->type != DFS_FILE)
        return from->type == DFS_SPECIAL || strcmp (from->target, to->target) == 0;
    if (from->size != to->size || sync->ignore_times)
        return 0;
    if (!sync->checksum)
        return sync->size_only ||
               !(tree_entry_difference (from, to, sync->modify_window_ns) &
                 DFS_ATTR_MTIME);
    int rc = sync_same_content (sync, sync->dest.in_cluster ? to : from, &err);
    if (rc < 0 && dfs_error_status (rc) == dfs_error_status (DFS_EUNAVAIL))
        exit (tool_fail (from->path, &err)); /* each further file would time out too */
    if (rc < 0)
        report_source (sync, from->path, err.text);
    return rc;
}

static void plan_copy (sync_t *sync, const tree_entry_t *from, const tree_entry_t *to)
{
    sync_change_t change = sync_attributes (sync, from, to, true);

    sync_note_loss (sync, from->path, change.lost);
    if (from->type == DFS_FILE) {
        add (sync, SYNC_COPY,
             &(tree_entry_t){.type = to->type,
                             .mode = to->mode,
                             .size = from->size,
                             .version = to->version,
                             .path = from->path,
                             .xattrs = to->xattrs});
        if (to->type != DFS_NONE && !sync->dest.in_cluster &&
            !(sync->kept & KEEP_ATTRIBUTES) && change.step.mode & ~to->mode & 0077)
            add (sync, SYNC_WIDEN, &change.step);
    } else
        add (sync, from->type == DFS_SYMLINK ? SYNC_SYMLINK : SYNC_SPECIAL,
             &change.step);
    xattr_set_clear (&change.step.xattrs);
}

/* Plans the attributes of TO, which seems to have the content of FROM. Returns false if
 * the file must be copied instead. An equal size and time do not prove that a program
 * is the one that deserves set-ID bits or capabilities. */
static bool plan_attributes (sync_t *sync, const tree_entry_t *from,
                             const tree_entry_t *to)
{
    sync_change_t change = sync_attributes (sync, from, to, false);
    const bool copy =
        change.differs && from->type == DFS_FILE &&
        (change.step.mode & MODE_SET_ID ||
         (sync->stores_security && xattr_set_find (&from->xattrs, XATTR_CAPABILITY)));

    if (!copy)
        sync_note_loss (sync, from->path, change.lost);
    if (!copy && change.differs)
        add (sync, SYNC_ATTRIBUTES, &change.step);
    sync->unchanged += !change.differs;
    xattr_set_clear (&change.step.xattrs);
    return !copy;
}

/* Plans FROM without regard to its other names. The result is that of same_content. */
static int plan_file (sync_t *sync, const tree_entry_t *from, const tree_entry_t *to)
{
    int same = same_content (sync, from, to);

    /* Two files of the source must not remain one file in the destination. */
    if (same > 0 && sync->kept & KEEP_LINKS && to->nlink > 1 &&
        to->type != DFS_SPECIAL && !hard_links_reserve (&sync->links, to))
        same = 0;
    if (same > 0)
        same = plan_attributes (sync, from, to);
    if (same == 0)
        plan_copy (sync, from, to);
    return same;
}

void sync_plan_unlinked (sync_t *self, const tree_entry_t *from, const tree_entry_t *to)
{
    plan_file (self, from, to);
}

static bool plan_leaf (const tree_entry_t *from, const tree_entry_t *to, void *arg)
{
    sync_t *sync = ((planning_t *)arg)->sync;
    const tree_entry_t missing = {.path = from->path};
    const bool shared = sync->requested & KEEP_LINKS && from->nlink > 1;
    bool linked = false, modifies = true;
    char *first = shared ? hard_links_first (&sync->links, from, to, &linked) : NULL;

    to = to ? to : &missing;
    if (linked) {
        sync->unchanged++;
        modifies = false;
    } else if (first && sync->kept & KEEP_LINKS) {
        add (sync, SYNC_LINK,
             &(tree_entry_t){.type = to->type, .path = from->path, .target = first});
        add (sync, SYNC_LINK, from);
        add (sync, SYNC_LINK, to);
    } else {
        const int same = plan_file (sync, from, to);
        if (first)
            sync_note_loss (sync, from->path, KEEP_LINKS);
        else if (shared && same >= 0)
            hard_links_add (&sync->links, from, same ? to : NULL);
        modifies = same == 0;
    }
    free (first);
    return modifies;
}

/* --- directories --- */

static bool is_copy (const sync_t *sync, const planner_dir_t *dir)
{
    return *dir->from.path || !sync->dest.keeps_attributes;
}

static bool enter (planner_dir_t *dir, void *arg)
{
    planning_t *self = arg;
    sync_t *sync = self->sync;
    const planner_dir_t *parent = planner_parent (&self->planner);
    const tree_entry_t *from = &dir->from;

    dir->keeps_extra |= !sync->delete_extra || (parent && parent->keeps_extra) ||
                        from->state == ENTRY_MOUNT_POINT ||
                        dir->to.state == ENTRY_MOUNT_POINT;
    if (dir->to.type != DFS_NONE)
        return true;
    dir->to.mode = (parent ? parent->to.mode : sync->parent_mode) & S_ISGID;
    /* A directory stays private until it has its group and its ACL. */
    const uint32_t mode = sync->kept & (KEEP_GROUP | KEEP_ACLS)
                              ? 0
                              : xattr_set_mode_without_acl (&from->xattrs, from->mode);
    if (is_copy (sync, dir))
        add_mode (sync, SYNC_MKDIR, from, (mode & 01777) | dir->to.mode | 0700);
    return true;
}

static void leave (const planner_dir_t *dir, void *arg)
{
    sync_t *sync = ((planning_t *)arg)->sync;
    const bool exists = dir->to.type != DFS_NONE;

    if (!is_copy (sync, dir))
        return;
    sync_change_t change = sync_attributes (sync, &dir->from, &dir->to, false);
    sync_note_loss (sync, dir->from.path, change.lost);
    if (dir->modified && exists)
        unlock (sync, &dir->to);
    if (dir->modified || !exists)
        add (sync, SYNC_FINISH, &change.step);
    else if (change.differs && dir->from.state != ENTRY_UNREADABLE)
        add (sync, SYNC_ATTRIBUTES, &change.step);
    xattr_set_clear (&change.step.xattrs);
}

/* --- selecting entries --- */

/* Any user can store a device without an owner, so root must not create such a device.
 */
static bool may_create_special (const sync_t *sync, const tree_entry_t *entry)
{
    return sync->kept & KEEP_SPECIALS &&
           (S_ISFIFO (entry->special) || S_ISSOCK (entry->special) ||
            (sync->privileged && entry->uid != ID_NONE));
}

/* Returns false if sync omits the source's ENTRY. Warns about unsupported types. */
static bool is_copied (sync_t *sync, const tree_entry_t *entry)
{
    const bool special = entry->type == DFS_SPECIAL;

    if (entry->state == ENTRY_VANISHED) {
        report_source (sync, entry->path, "no such file or directory");
        return false;
    }
    if (entry->state == ENTRY_EXCLUDED || entry->type == DFS_NONE ||
        (entry->state == ENTRY_UNREADABLE && entry->type != DFS_DIRECTORY))
        return false;
    if (special ? may_create_special (sync, entry) : entry->state != ENTRY_REMOTE_LINK)
        return true;
    char *path = sync_path (sync, &sync->source, entry->path);
    if (special && sync->requested & KEEP_SPECIALS)
        sync_note_loss (sync, entry->path, KEEP_SPECIALS);
    else if (!tool_common.quiet)
        tool_error (path, "warning: skipping a %s",
                    special ? "socket, FIFO or device" : "remote link");
    free (path);
    sync->skipped++;
    return false;
}

/* Applies --existing, --ignore-existing and --update. */
static bool is_skipped (const sync_t *sync, const tree_entry_t *from,
                        const tree_entry_t *to)
{
    if (!to)
        return sync->only_existing;
    if (from->type == DFS_DIRECTORY && to->type == DFS_DIRECTORY)
        return false;
    return sync->only_new ||
           (sync->keep_newer && from->type == DFS_FILE && to->type == DFS_FILE &&
            (int64_t)to->mtime_ns > (int64_t)from->mtime_ns &&
            to->mtime_ns - from->mtime_ns > sync->modify_window_ns);
}

/* Checks the name REL, which the listing of the destination lacks. Returns false after
 * reporting that it would overwrite another entry. */
static bool check_new_name (planning_t *self, const char *rel)
{
    sync_t *sync = self->sync;
    char *path = path_join (sync->dest.top, rel);
    const planner_dir_t *parent = planner_parent (&self->planner);
    bool usable = true;

    if (sync->dest.in_cluster) {
        if (strcmp (path_last (path), ".at") == 0 && !tool_common.quiet)
            tool_error (path, "warning: a mount shows the history under this name, and "
                              "hides this entry");
    } else if (parent && parent->to.type != DFS_NONE &&
               sync_dest_resolves (sync, rel)) {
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

static bool accept_entry (const tree_entry_t *from, const tree_entry_t *to, void *arg)
{
    planning_t *self = arg;
    sync_t *sync = self->sync;

    if (!is_copied (sync, from))
        return false;
    if (is_skipped (sync, from, to)) {
        sync->skipped++;
        return false;
    }
    if (!to)
        return check_new_name (self, from->path);
    if (to->state != ENTRY_REMOTE_LINK && to->state != ENTRY_EXCLUDED)
        return true;
    sync_report_error (
        sync, &sync->dest, from->path,
        to->state == ENTRY_EXCLUDED
            ? "cannot replace an excluded entry"
            : "is a remote link; run sync for this directory separately");
    return false;
}

void sync_plan (sync_t *self)
{
    static const planner_rules_t rules = {.peek = peek_dest,
                                          .next = next_dest,
                                          .accept = accept_entry,
                                          .remove = remove_next,
                                          .leaf = plan_leaf,
                                          .enter = enter,
                                          .leave = leave};
    spool_t *source = &self->source.entries;
    planning_t planning = {.sync = self,
                           .planner = {.rules = &rules, .arg = &planning},
                           .dest = spool_first (&self->dest.entries),
                           .complete = self->status == 0};

    for (const tree_entry_t *entry = spool_first (source); entry;
         entry = spool_next (source))
        planner_visit (&planning.planner, entry);
    planner_finish (&planning.planner);
    planner_clear (&planning.planner);
    name_case_clear (&planning.new_names);
}
