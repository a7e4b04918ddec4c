/* SPDX-License-Identifier: MPL-2.0 */
/* The listing runs on a connection of its own, so that its entries need not be kept
 * while the files are fetched. Directories are open to us while we write into them and
 * get their mode and time at the end, deepest first. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/transfer/get_tree.h"
#include "client/cli/transfer/modes.h"
#include "client/cli/util/error_path.h"
#include "client/cli/util/omitted.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "client/tool/tool.h"
#include "common/filetime.h"

/* A directory to be finished. */
typedef struct made {
    char *path;
    uint32_t mode;
    uint64_t mtime_ns;
    struct made *next; /* made before it */
} made_t;

typedef struct tree {
    get_batch_t *batch;
    const char *source, *dest;
    made_t *last;
    char *skip; /* below this (relative) nothing can be written */
} tree_t;

static void local_error (tree_t *tree, const char *path)
{
    dfs_error_t err = {0};
    fail_errno (&err, "%s", path);
    tool_worst (&tree->batch->status, error_path_report (NULL, NULL, path, &err));
}

static void times_of (uint64_t mtime_ns, struct timespec times[2])
{
    times[0] = (struct timespec){0, UTIME_NOW};
    times[1] = filetime_unpack (mtime_ns);
}

static void refuse_symlink (tree_t *tree, const char *path)
{
    tool_error (path, PATH_IS_SYMLINK);
    tool_worst (&tree->batch->status, TOOL_EXIT_FAILED);
}

/* A symlink in the way is not followed: the stored tree says what is a directory. What
 * the user NAMED may be one, though. */
static bool make_directory (tree_t *tree, const char *path, const dfs_stat_t *st,
                            uint32_t mode, bool named)
{
    struct stat there;
    if (!named && !name_case_claim (&tree->batch->cases, path, &tree->batch->status))
        return false;
    if (mkdir (path, 0700) < 0) {
        int saved = errno;
        if (saved == EEXIST && !named && lstat (path, &there) == 0 &&
            S_ISLNK (there.st_mode)) {
            refuse_symlink (tree, path);
            return false;
        }
        if (saved != EEXIST || (named ? stat : lstat) (path, &there) < 0 ||
            !S_ISDIR (there.st_mode)) {
            errno = saved == EEXIST ? ENOTDIR : saved;
            local_error (tree, path);
            return false;
        }
        mode = modes_keep_acl (path, mode, there.st_mode);
        if ((there.st_mode & 0700) != 0700)
            chmod (path, (there.st_mode | 0700) & 07777);
    }
    made_t *made = calloc (1, sizeof *made);
    assert (made);
    made->path = strdup (path);
    assert (made->path);
    made->mode = mode;
    made->mtime_ns = st->mtime_ns;
    made->next = tree->last;
    tree->last = made;
    return true;
}

static void make_symlink (tree_t *tree, const char *remote, const char *path,
                          const dfs_stat_t *st)
{
    dfs_error_t err;

    if (get_batch_claims (tree->batch, remote, path, false) &&
        path_symlink (st->target ? st->target : "", path, st->mtime_ns, &err) < 0)
        tool_worst (&tree->batch->status, tool_fail (NULL, &err));
}

/* dfs_get writes to what a symlink names, which may be anywhere. */
static void get_file (tree_t *tree, const char *remote, const char *local)
{
    struct stat there;
    if (lstat (local, &there) == 0 && S_ISLNK (there.st_mode))
        refuse_symlink (tree, local);
    else
        get_batch_add (tree->batch, remote, local, -1, 0, UINT64_MAX);
}

static int each (const char *rel, const dfs_stat_t *st, const list_extra_t *extra,
                 void *arg)
{
    tree_t *tree = arg;
    if (tree->skip && path_is_within (rel, tree->skip))
        return 0;
    char *local = path_join (tree->dest, rel);
    char *remote = path_join (tree->source, rel);
    const uint32_t mode = modes_drop_acl (remote, &extra->listed_xattrs, st->mode);
    switch (st->type) {
    case DFS_DIRECTORY:
        if (!make_directory (tree, local, st, mode, false)) {
            free (tree->skip);
            tree->skip = strdup (rel);
            assert (tree->skip);
        }
        break;
    case DFS_SYMLINK:
        make_symlink (tree, remote, local, st);
        break;
    case DFS_FILE:
        get_file (tree, remote, local);
        break;
    case DFS_SPECIAL:
    case DFS_NONE:
        tool_error (remote,
                    "cannot download: not a regular file, directory or symlink");
        tool_worst (&tree->batch->status, TOOL_EXIT_FAILED);
        break;
    }
    free (local);
    free (remote);
    return tree->batch->canceled || progress_interrupted () ? DFS_ECANCELED : 0;
}

static int measure (const char *rel, const dfs_stat_t *st, void *arg)
{
    get_batch_t *batch = arg;
    (void)rel;
    if (st->type == DFS_FILE) {
        batch->files_total++;
        batch->bytes_total += st->size;
    }
    return progress_interrupted () ? DFS_ECANCELED : 0;
}

/* A needless chmod would clear the set-group-ID bit if the user is not in the group. */
static int set_mode (const made_t *made)
{
    struct stat st;

    if (stat (made->path, &st) < 0)
        return -1;
    uint32_t mode = modes_for_directory (made->mode, st.st_mode);
    return mode == (st.st_mode & 07777) ? 0 : chmod (made->path, mode);
}

static void finish_directories (tree_t *tree)
{
    for (made_t *made; (made = tree->last);) {
        struct timespec times[2];
        tree->last = made->next;
        times_of (made->mtime_ns, times);
        if (set_mode (made) < 0 || utimensat (AT_FDCWD, made->path, times, 0) < 0)
            local_error (tree, made->path);
        free (made->path);
        free (made);
    }
}

void get_tree (get_batch_t *batch, const char *source, const dfs_stat_t *st,
               const char *dest, bool named)
{
    tree_t tree = {.batch = batch, .source = source, .dest = dest};
    dfs_list_options_t options = {.recursive = true};
    dfs_error_t err = {0};
    get_batch_flush (batch);
    xattr_set_t xattrs;
    if (archive_read_xattrs (batch->dfs, source, true, &xattrs, &err) < 0 &&
        err.code != DFS_EVERSION) {
        tool_worst (&batch->status, tool_fail (source, &err));
        return;
    }
    const uint32_t mode = modes_drop_acl (source, &xattrs, st->mode);
    xattr_set_clear (&xattrs);
    if (!make_directory (&tree, dest, st, mode, named))
        return;
    dfs_t *lister = tool_open ();
    int rc = 0;
    if (!tool_common.quiet && isatty (STDERR_FILENO))
        rc = dfs_list (lister, source, &options, measure, batch, &err);
    if (rc == 0)
        rc = omitted_list (lister, source, each, &tree, &batch->status, &err);
    get_batch_flush (batch);
    if (rc < 0 && !batch->canceled && !progress_interrupted ()) {
        err.code = rc;
        tool_worst (&batch->status, tool_fail (source, &err));
    }
    dfs_close (&lister);
    finish_directories (&tree);
    free (tree.skip);
}
