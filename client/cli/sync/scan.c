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
#include "common/filetime.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/thread/thread.h"

#define ROOT_INODE 1

typedef struct scan {
    const sync_t *sync;
    sync_tree_t *tree;
    char *excluded; /* the last excluded directory, or NULL */
    bool has_unreadable;
    dfs_error_t err;
} scan_t;

static char *join_relative (const char *dir, const char *name)
{
    return *dir ? path_join (dir, name) : memory_strdup (name);
}

static bool is_excluded (const sync_t *sync, const sync_entry_t *entry)
{
    if ((sync->source.is_root || sync->dest.is_root) &&
        strcmp (entry->path, PATH_SYSTEM_NAME) == 0)
        return true;
    if (sync->filter.n == 0)
        return false;
    char *path = join_relative (sync->name, entry->path);
    bool excluded =
        *path && filter_excludes (&sync->filter, path, entry->type == DFS_DIRECTORY);
    free (path);
    return excluded;
}

static void add_entry (scan_t *self, const sync_entry_t *entry)
{
    self->has_unreadable |= entry->state == SYNC_UNREADABLE;
    spool_add (&self->tree->entries, entry);
}

/* --- the cluster --- */

static sync_entry_t cluster_entry (const char *path, const dfs_stat_t *st,
                                   const list_extra_t *extra)
{
    sync_entry_t entry = {.type = st->type,
                          .mode = st->mode & 07777,
                          .size = st->size,
                          .mtime_ns = st->mtime_ns,
                          .version = st->version,
                          .chunk_size =
                              st->has_tree && !extra->key_id ? st->chunk_size : 0,
                          .path = path,
                          .target = st->target};

    memcpy (entry.digest, st->sha256_tree, sizeof entry.digest);
    if (extra->remote_link)
        entry.state = SYNC_REMOTE_LINK;
    else if (extra->denied) {
        entry.state = SYNC_UNREADABLE;
        entry.error = EACCES;
    }
    return entry;
}

static void add_listed (scan_t *self, sync_entry_t *entry)
{
    if (is_excluded (self->sync, entry)) {
        entry->state = SYNC_EXCLUDED;
        free (self->excluded);
        self->excluded = memory_strdup (entry->path);
    }
    add_entry (self, entry);
}

static int on_listed (const char *path, const dfs_stat_t *st, const list_extra_t *extra,
                      void *arg)
{
    scan_t *self = arg;
    sync_entry_t entry = cluster_entry (path, st, extra);

    if (*path && !(self->excluded && path_is_within (path, self->excluded)))
        add_listed (self, &entry);
    return 0;
}

static void *scan_cluster (void *arg)
{
    const dfs_list_options_t options = {.recursive = true};
    scan_t *self = arg;
    sync_entry_t top = self->tree->top_entry;

    if (top.type != DFS_NONE)
        add_listed (self, &top);
    if (top.type == DFS_DIRECTORY && top.state != SYNC_EXCLUDED)
        self->err.code = list_with_extra (self->sync->dfs, self->tree->top, &options,
                                          on_listed, self, &self->err);
    free (self->excluded);
    return NULL;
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
    snprintf (tree->top_target, sizeof tree->top_target, "%s",
              st.target ? st.target : "");
    tree->top_entry = cluster_entry ("", &st, &extra);
    tree->top_entry.target = tree->top_target;
    tree->is_root = (st.inode & ~INODE_TAG_MASK) == ROOT_INODE;
    dfs_stat_clear (&st);
    return 0;
}

/* --- the local tree --- */

static enum dfs_type type_of (mode_t mode)
{
    if (S_ISREG (mode))
        return DFS_FILE;
    if (S_ISDIR (mode))
        return DFS_DIRECTORY;
    return S_ISLNK (mode) ? DFS_SYMLINK : DFS_SPECIAL;
}

/* Fills ENTRY except for its path. Returns false and sets errno on failure. */
static bool stat_local (int dir, const char *name, bool follow, sync_entry_t *entry,
                        char target[PATH_MAX_LEN + 1])
{
    struct stat st;

    if (fstatat (dir, name, &st, follow ? 0 : AT_SYMLINK_NOFOLLOW) < 0)
        return false;
    ssize_t len =
        S_ISLNK (st.st_mode) ? readlinkat (dir, name, target, PATH_MAX_LEN) : 0;
    if (len < 0)
        return false;
    target[len] = 0;
    entry->type = type_of (st.st_mode);
    entry->mode = st.st_mode & 07777;
    entry->size = (uint64_t)st.st_size;
    entry->mtime_ns = filetime_pack (st.st_mtim);
    entry->version = st.st_ino;
    entry->target = target;
    return true;
}

static void mark_unreadable (sync_entry_t *entry, int error)
{
    entry->state = error == ENOENT && *entry->path ? SYNC_VANISHED : SYNC_UNREADABLE;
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

/* Opens the directory ENTRY and reads its sorted NAMES. Marks ENTRY on failure. */
static DIR *read_directory (const scan_t *self, sync_entry_t *entry, names_t *names)
{
    char *path = path_join (self->tree->top, entry->path);
    DIR *dir = opendir (path);
    const char *name;
    int rc = -1;

    while (dir && (rc = io_next_name (dir, &name, NULL)) > 0)
        if (strcmp (name, ".") != 0 && strcmp (name, "..") != 0)
            add_name (self, entry->path, name, names);
    if (rc < 0)
        mark_unreadable (entry, errno);
    free (path);
    if (names->n > 0)
        qsort (names->all, names->n, sizeof *names->all, by_name);
    return dir;
}

/* Adds ENTRY and everything below it. LISTED is its path before the planned renames.
 * TARGET is a buffer for symlinks. */
static void scan_local (scan_t *self, sync_entry_t *entry, const char *listed,
                        char target[PATH_MAX_LEN + 1])
{
    names_t names = {0};
    DIR *dir = NULL;

    if (is_excluded (self->sync, entry) ||
        (self->sync->renames &&
         is_excluded (self->sync,
                      &(sync_entry_t){.type = entry->type, .path = listed})))
        entry->state = SYNC_EXCLUDED;
    else if (entry->type == DFS_DIRECTORY)
        dir = read_directory (self, entry, &names);
    add_entry (self, entry);
    if (!dir)
        return;
    for (size_t i = 0; i < names.n; i++) {
        char *path = join_relative (listed, names.all[i].listed);
        sync_entry_t child = {.path = names.all[i].path};
        if (!stat_local (dirfd (dir), names.all[i].listed, false, &child, target))
            mark_unreadable (&child, errno);
        scan_local (self, &child, path, target);
        free (path);
        free (names.all[i].listed);
        free (names.all[i].path);
    }
    free (names.all);
    closedir (dir);
}

/* --- both trees --- */

static int stat_top (dfs_t *dfs, sync_tree_t *tree, bool follow, dfs_error_t *err)
{
    if (tree->in_cluster)
        return stat_cluster_top (dfs, tree, follow, err);
    return stat_local (AT_FDCWD, tree->top, follow, &tree->top_entry, tree->top_target)
               ? 0
               : fail_errno (err, "%s", tree->top);
}

int sync_set_top (sync_t *self, sync_tree_t *tree, const char *path, bool follow,
                  dfs_error_t *err)
{
    free (tree->top);
    tree->top = memory_strdup (path);
    tree->top_entry = (sync_entry_t){.path = ""};
    tree->is_root = tree->keeps_attributes = false;
    int rc = stat_top (self->dfs, tree, false, err);
    if (rc < 0)
        return rc == DFS_ENOENT ? 0 : rc;
    follow = tree->top_entry.state == SYNC_REMOTE_LINK ||
             (follow && tree->top_entry.type == DFS_SYMLINK);
    tree->keeps_attributes = follow || tree->is_root;
    return follow ? stat_top (self->dfs, tree, true, err) : 0;
}

static void report_unreadable (sync_t *sync, const scan_t *scan)
{
    spool_t *entries = &scan->tree->entries;

    if (!scan->has_unreadable)
        return;
    for (const sync_entry_t *entry = spool_first (entries); entry;
         entry = spool_next (entries))
        if (entry->state == SYNC_UNREADABLE)
            sync_report_error (sync, scan->tree, entry->path, strerror (entry->error));
}

int sync_scan (sync_t *self, dfs_error_t *err)
{
    bool upload = self->dest.in_cluster;
    scan_t cluster = {.sync = self, .tree = upload ? &self->dest : &self->source};
    scan_t local = {.sync = self, .tree = upload ? &self->source : &self->dest};
    sync_entry_t top = local.tree->top_entry;
    char target[PATH_MAX_LEN + 1];
    pthread_t thread;

    errno = thread_start (&thread, 0, scan_cluster, &cluster);
    if (errno)
        return fail_errno (err, "cannot start a thread");
    if (top.type != DFS_NONE)
        scan_local (&local, &top, "", target);
    pthread_join (thread, NULL);
    if (cluster.err.code < 0)
        return fail (err, cluster.err.code, "cannot list %.200s: %s", cluster.tree->top,
                     cluster.err.text);
    while (!upload && sync_find_renames (self)) {
        spool_clear (&self->dest.entries);
        scan_local (&local, &top, "", target);
    }
    report_unreadable (self, &local);
    report_unreadable (self, &cluster);
    return 0;
}

/* If the top is gone too, or its disk was unmounted, the source must not look empty. */
bool sync_skip_vanished (const char *path, void *arg)
{
    sync_t *self = arg;
    sync_tree_t now = {.in_cluster = self->source.in_cluster};
    const sync_entry_t *found = &now.top_entry;
    dfs_error_t err = {0};
    bool vanished =
        sync_set_top (self, &now, path, false, &err) == 0 && found->type == DFS_NONE &&
        sync_set_top (self, &now, self->source.top, true, &err) == 0 &&
        found->type == DFS_DIRECTORY &&
        (now.in_cluster || found->version == self->source.top_entry.version);

    free (now.top);
    if (vanished && !tool_common.quiet)
        tool_error (path, "warning: skipped, because it vanished during the sync");
    self->skipped += vanished;
    return vanished;
}
