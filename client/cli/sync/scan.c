/* SPDX-License-Identifier: MPL-2.0 */
/* Lists the two trees of a sync. A helper thread lists the cluster while the main
 * thread reads the local tree. Each thread writes only the spool of its own tree. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/sync/sync.h"
#include "client/lib/internal.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/thread/thread.h"

#define ROOT_INODE 1

typedef struct scan {
    const sync_t *sync;
    sync_tree_t *tree;
    const char *prefix; /* the relative path of the directory that the cluster lists */
    uint64_t linked;    /* the entries whose files have several names */
    char *excluded; /* the last excluded directory, or NULL */
    bool has_unreadable;
    int code;
    dfs_error_t err;
} scan_t;

static char *join_relative (const char *dir, const char *name)
{
    return *dir ? path_join (dir, name) : memory_strdup (name);
}

static bool matches_filter (const sync_t *sync, const tree_entry_t *entry)
{
    if (sync->filter.n == 0)
        return false;
    char *path = join_relative (sync->name, entry->path);
    bool excluded =
        *path && filter_excludes (&sync->filter, path, entry->type == DFS_DIRECTORY);
    free (path);
    return excluded;
}

static bool is_excluded (const scan_t *self, const tree_entry_t *entry)
{
    const sync_t *sync = self->sync;

    if ((sync->source.is_root || sync->dest.is_root) &&
        strcmp (entry->path, PATH_SYSTEM_NAME) == 0)
        return true;
    if (sync->n_operands && *entry->path && !sync_operand_of (sync, entry->path))
        return true;
    return !(sync->delete_excluded && self->tree == &sync->dest) &&
           matches_filter (sync, entry);
}

static void add_entry (scan_t *self, const tree_entry_t *entry)
{
    const sync_t *sync = self->sync;

    if (entry->state == ENTRY_EXCLUDED && sync->delete_excluded &&
        self->tree == &sync->source)
        return;
    self->has_unreadable |= entry->state == ENTRY_UNREADABLE;
    self->linked += entry->type != DFS_DIRECTORY && entry->nlink > 1;
    spool_add (&self->tree->entries, entry);
}

/* --- the cluster --- */

static tree_entry_t cluster_entry (const char *path, const dfs_stat_t *st,
                                   const list_extra_t *extra)
{
    tree_entry_t entry = tree_entry_of (path, st, extra);

    entry.mode &= 07777;
    entry.uid = extra->lacks_uid ? ID_NONE : st->uid;
    entry.gid = extra->lacks_gid ? ID_NONE : st->gid;
    return entry;
}

static void add_listed (scan_t *self, tree_entry_t *entry)
{
    if (is_excluded (self, entry)) {
        entry->state = ENTRY_EXCLUDED;
        free (self->excluded);
        self->excluded = memory_strdup (entry->path);
    }
    add_entry (self, entry);
}

static int on_listed (const char *path, const dfs_stat_t *st, const list_extra_t *extra,
                      void *arg)
{
    scan_t *self = arg;
    char *rel = join_relative (self->prefix, path);
    tree_entry_t entry = cluster_entry (rel, st, extra);

    if (*path && !(self->excluded && path_is_within (rel, self->excluded)))
        add_listed (self, &entry);
    free (rel);
    return 0;
}

/* Adds the top of PART under the path REL, and everything below it. */
static void scan_cluster (scan_t *self, const sync_tree_t *part, const char *rel)
{
    const dfs_list_options_t options = {.recursive = true};
    tree_entry_t top = part->top_entry;

    top.path = self->prefix = rel;
    add_listed (self, &top);
    if (top.type == DFS_DIRECTORY && top.state != ENTRY_EXCLUDED &&
        list_with_xattrs (self->sync->dfs, part->top, &options,
                          sync_listed_xattr (self->sync), on_listed, self,
                          &self->err) < 0)
        self->code = wrap (&self->err, "cannot list %.200s", part->top);
}

static int stat_cluster_top (dfs_t *dfs, sync_tree_t *tree, bool follow,
                             dfs_error_t *err)
{
    dfs_stat_t st = {0};
    list_extra_t extra = {0};
    int code = 0, rc = stat_with_extra (dfs, &(const char *){tree->top}, 1, follow, &st,
                                        &extra, &code, err);

    if (rc < 0)
        return rc;
    const tree_entry_t top = cluster_entry ("", &st, &extra);
    tree->top_entry = tree_entry_copy (&top);
    tree->is_root = (st.inode & ~INODE_TAG_MASK) == ROOT_INODE;
    dfs_stat_clear (&st);
    return extra.xattrs ? archive_read_xattrs (dfs, tree->top, follow,
                                               &tree->top_entry.xattrs, err)
                        : 0;
}

/* --- the local tree --- */

static void mark_unreadable (tree_entry_t *entry, int error)
{
    entry->state = error == ENOENT && *entry->path ? ENTRY_VANISHED : ENTRY_UNREADABLE;
    entry->error = error;
}

typedef struct name {
    char *listed; /* as on the disk */
    char *path;   /* relative to the top, after the planned renames */
} name_t;

typedef struct names {
    name_t *all;
    size_t n, cap;
} names_t;

static int by_name (const void *a, const void *b)
{
    return strcmp (((const name_t *)a)->path, ((const name_t *)b)->path);
}

static void add_name (const scan_t *self, const char *dir, const char *name,
                      names_t *names)
{
    char *path = join_relative (dir, name);

    ARRAY_GROW (names->all, names->cap, names->n);
    names->all[names->n++] =
        (name_t){memory_strdup (name), memory_strdup (sync_renamed (self->sync, path))};
    free (path);
}

/* Opens the directory ENTRY at PATH, and reads its sorted NAMES. Marks ENTRY on
 * failure. */
static DIR *read_directory (const scan_t *self, const char *path, tree_entry_t *entry,
                            names_t *names)
{
    DIR *dir = opendir (path);
    const char *name;
    int rc = -1;

    while (dir && (rc = io_next_name (dir, &name, NULL)) > 0)
        if (strcmp (name, ".") != 0 && strcmp (name, "..") != 0)
            add_name (self, entry->path, name, names);
    if (rc < 0)
        mark_unreadable (entry, errno);
    if (names->n > 0)
        qsort (names->all, names->n, sizeof *names->all, by_name);
    return dir;
}

/* Adds ENTRY, which is at PATH, and everything below it. LISTED is its relative path
 * before the planned renames. */
static void scan_local (scan_t *self, const char *path, tree_entry_t *entry,
                        const char *listed)
{
    const sync_t *sync = self->sync;
    names_t names = {0};
    DIR *dir = NULL;

    if (is_excluded (self, entry) ||
        (sync->renames &&
         is_excluded (self, &(tree_entry_t){.type = entry->type, .path = listed})))
        entry->state = ENTRY_EXCLUDED;
    else if (entry->type == DFS_DIRECTORY &&
             (entry->state != ENTRY_MOUNT_POINT || self->tree == &sync->dest))
        dir = read_directory (self, path, entry, &names);
    add_entry (self, entry);
    if (!dir)
        return;
    for (size_t i = 0; i < names.n; i++) {
        char *name = names.all[i].listed;
        char *rel = join_relative (listed, name), *full = path_join (path, name);
        tree_entry_t child = {.path = names.all[i].path};
        const int error = sync_local_stat (sync, dirfd (dir), name, full, &child);
        if (error)
            mark_unreadable (&child, error);
        else if (sync->one_file_system && child.type == DFS_DIRECTORY &&
                 child.device != entry->device)
            child.state = ENTRY_MOUNT_POINT;
        scan_local (self, full, &child, rel);
        tree_entry_clear (&child);
        free (full);
        free (rel);
        free (name);
    }
    free (names.all);
    closedir (dir);
}

/* --- both trees --- */

static int stat_top (const sync_t *sync, sync_tree_t *tree, bool follow,
                     dfs_error_t *err)
{
    tree_entry_clear (&tree->top_entry);
    if (tree->in_cluster)
        return stat_cluster_top (sync->dfs, tree, follow, err);
    char *path = follow ? realpath (tree->top, NULL) : memory_strdup (tree->top);
    const int error =
        path ? sync_local_stat (sync, AT_FDCWD, path, path, &tree->top_entry) : errno;
    free (path);
    errno = error;
    return error ? fail_errno (err, "%s", tree->top) : 0;
}

int sync_set_top (const sync_t *self, sync_tree_t *tree, const char *path, bool follow,
                  dfs_error_t *err)
{
    free (tree->top);
    tree->top = memory_strdup (path);
    tree->is_root = tree->keeps_attributes = false;
    int rc = stat_top (self, tree, false, err);
    if (rc < 0)
        return rc == DFS_ENOENT ? 0 : rc;
    follow = tree->top_entry.state == ENTRY_REMOTE_LINK ||
             (follow && tree->top_entry.type == DFS_SYMLINK);
    tree->keeps_attributes = follow || tree->is_root;
    return follow ? stat_top (self, tree, true, err) : 0;
}

void sync_tree_clear (sync_tree_t *tree)
{
    free (tree->top);
    tree_entry_clear (&tree->top_entry);
    spool_clear (&tree->entries);
}

static void scan_part (scan_t *self, const sync_tree_t *part, const char *rel)
{
    tree_entry_t top = part->top_entry;

    top.path = rel;
    if (top.type != DFS_NONE && part->in_cluster)
        scan_cluster (self, part, rel);
    else if (top.type != DFS_NONE)
        scan_local (self, part->top, &top, rel);
}

/* Lists the entry NAME of a destination in the cluster. */
static void scan_dest_name (scan_t *self, const char *name)
{
    sync_tree_t part = {.in_cluster = true, .top = path_join (self->tree->top, name)};
    const int rc = stat_top (self->sync, &part, false, &self->err);

    if (rc == 0)
        scan_part (self, &part, name);
    else if (rc != DFS_ENOENT)
        self->code = rc;
    sync_tree_clear (&part);
}

/* With several SRC operands, the other entries of DEST are not listed. */
static void *scan_tree (void *arg)
{
    scan_t *self = arg;
    const sync_t *sync = self->sync;
    const bool is_dest = self->tree == &sync->dest;
    tree_entry_t top = self->tree->top_entry;

    top.path = "";
    if (!sync->n_operands || (is_dest && !self->tree->in_cluster))
        scan_part (self, self->tree, "");
    else if (top.type != DFS_NONE) {
        add_entry (self, &top);
        for (size_t i = 0; i < sync->n_operands && self->code == 0; i++)
            if (is_dest)
                scan_dest_name (self, path_last (sync->operands[i].top));
            else
                scan_part (self, &sync->operands[i], path_last (sync->operands[i].top));
    }
    return NULL;
}

static void report_unreadable (sync_t *sync, const scan_t *scan)
{
    spool_t *entries = &scan->tree->entries;

    if (!scan->has_unreadable)
        return;
    for (const tree_entry_t *entry = spool_first (entries); entry;
         entry = spool_next (entries))
        if (entry->state == ENTRY_UNREADABLE)
            sync_report_error (sync, scan->tree, entry->path, strerror (entry->error));
}

int sync_scan (sync_t *self, dfs_error_t *err)
{
    bool upload = self->dest.in_cluster;
    scan_t cluster = {.sync = self, .tree = upload ? &self->dest : &self->source};
    scan_t local = {.sync = self, .tree = upload ? &self->source : &self->dest};
    pthread_t thread;

    errno = thread_start (&thread, 0, scan_tree, &cluster);
    if (errno)
        return fail_errno (err, "cannot start a thread");
    scan_tree (&local);
    pthread_join (thread, NULL);
    free (cluster.excluded);
    if (cluster.code < 0)
        return fail_from (err, cluster.code, &cluster.err);
    while (!upload && sync_find_renames (self)) {
        spool_clear (&self->dest.entries);
        scan_tree (&local);
    }
    self->links.names = local.linked + cluster.linked;
    report_unreadable (self, &local);
    report_unreadable (self, &cluster);
    return 0;
}

/* If the top is gone too, or its disk was unmounted, the source must not look empty. */
bool sync_skip_vanished (const char *path, void *arg)
{
    sync_t *self = arg;
    sync_tree_t now = {.in_cluster = self->source.in_cluster};
    const tree_entry_t *found = &now.top_entry;
    dfs_error_t err = {0};
    const sync_tree_t *source = self->n_operands ? self->operands : &self->source;

    for (size_t i = 0; i < self->n_operands; i++)
        if (path_is_within (path, self->operands[i].top))
            source = &self->operands[i];
    bool vanished = sync_set_top (self, &now, path, false, &err) == 0 &&
                    found->type == DFS_NONE &&
                    sync_set_top (self, &now, source->top, true, &err) == 0 &&
                    found->type == DFS_DIRECTORY &&
                    (now.in_cluster || found->inode == source->top_entry.inode);

    sync_tree_clear (&now);
    if (vanished && !tool_common.quiet)
        tool_error (path, "warning: skipped, because it vanished during the sync");
    self->skipped += vanished;
    return vanished;
}
