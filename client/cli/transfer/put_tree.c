/* SPDX-License-Identifier: MPL-2.0 */
/* Directories are made while files are stored (which make what is missing
 * above them); symlinks follow when all directories are there, and directories get
 * their mode and time when everything in them is stored: what is put into one changes
 * its time. */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/transfer/change.h"
#include "client/cli/transfer/descend.h"
#include "client/cli/transfer/modes.h"
#include "client/cli/transfer/put_tree.h"
#include "client/cli/transfer/walk.h"
#include "client/cli/util/error_path.h"
#include "client/cli/util/preview.h"
#include "client/lib/dfs_people.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "client/tool/tool.h"
#include "common/filetime.h"
#include "common/memory.h"

/* What must wait for files and directories: a symlink, or the end of a directory. */
typedef struct later {
    char *path;
    char *target; /* NULL: a directory */
    uint32_t mode;
    uint64_t mtime_ns;
    struct later *next;
} later_t;

typedef struct tree {
    put_batch_t *batch;
    const char *dest;
    bool named; /* DEST, by the user */
    dfs_rights_t
        rights; /* at DEST; where modes are enforced, directories keep theirs */
    descend_t way;
    later_t *first, **last;
    size_t n_later;
    int status; /* of what was changed for entries below the source */
} tree_t;

static void trouble (void *arg, const char *path, int errnum)
{
    tree_t *tree = arg;
    tool_error (path, "%s", strerror (errnum));
    tool_worst (&tree->batch->status, TOOL_EXIT_FAILED);
}

static void add_later (tree_t *tree, later_t what)
{
    later_t *later = malloc (sizeof *later);
    assert (later);
    *later = what;
    later->next = NULL;
    *tree->last = later;
    tree->last = &later->next;
    tree->n_later++;
}

static void do_later (tree_t *tree, const later_t *later)
{
    int *status = &tree->status;
    if (later->target)
        change_symlink (tree->batch->dfs, status, later->target, later->path,
                        later->mtime_ns,
                        (tree->batch->options.flags & DFS_PUT_REPLACE) != 0);
    else
        change_attributes (tree->batch->dfs, status, later->path, later->mode,
                           later->mtime_ns);
}

/* Everything met so far is stored: what waited for it is done, symlinks first. */
static void settle (tree_t *tree)
{
    put_batch_flush (tree->batch);
    tool_finish (tree->batch->dfs);
    for (later_t *l = tree->first; l && !tree->batch->canceled; l = l->next)
        if (l->target)
            do_later (tree, l);
    tool_finish (tree->batch->dfs);
    for (later_t *l; (l = tree->first);) {
        tree->first = l->next;
        if (!l->target && !tree->batch->canceled) {
            /* What is below one that nobody may search must be done before. */
            if (!(l->mode & 0100))
                tool_finish (tree->batch->dfs);
            do_later (tree, l);
        }
        free (l->path);
        free (l->target);
        free (l);
    }
    tree->last = &tree->first;
    tree->n_later = 0;
}

static int go_on (tree_t *tree)
{
    if (tree->n_later >= PUT_BATCH)
        settle (tree);
    return tree->batch->canceled || progress_interrupted () ? -1 : 0;
}

/* The slash follows a symlink at the top of the tree. */
static uint32_t directory_mode (const char *path, const struct stat *st)
{
    char *dir = memory_printf ("%s/", path);
    const uint32_t mode = modes_drop_local_acl (dir, st->st_mode & 01777);

    free (dir);
    return mode;
}

static int enter (void *arg, const char *path, const char *rel, const struct stat *st)
{
    tree_t *tree = arg;
    dfs_t *dfs = tree->batch->dfs;
    dfs_error_t err = {0};
    const uint32_t mode = directory_mode (path, st);
    char *dest = path_join (tree->dest, rel);
    bool top = !*rel;
    int rc = 0;
    switch (strcmp (dest, "/") == 0
                ? DESCENT_THERE
                : descend (&tree->way, dfs, rel, dest, top && tree->named, &err)) {
    case DESCENT_REFUSED:
        rc = err.code;
        break;
    case DESCENT_FRESH:
        /* The top one at once: without it nothing has a place. */
        if (top)
            rc = path_make (dfs, dest, mode, &err);
        else
            change_mkdir (tree->batch->dfs, &tree->status, dest, mode);
        break;
    case DESCENT_THERE:
        break;
    }
    if (rc < 0)
        tool_worst (top ? &tree->batch->status : &tree->status,
                    error_path_report (dfs, NULL, dest, &err));
    if (rc == 0 && top)
        dfs_rights (dfs, dest, NULL, &tree->rights, NULL, NULL, NULL);
    free (dest);
    return rc < 0 ? WALK_SKIP : go_on (tree);
}

static int leave (void *arg, const char *path, const char *rel, const struct stat *st)
{
    tree_t *tree = arg;
    char *dest = path_join (tree->dest, rel);
    if (strcmp (dest, "/") == 0)
        free (dest);
    else
        add_later (tree, (later_t){.path = dest,
                                   .mode = tree->rights.modes_apply
                                               ? UINT32_MAX
                                               : directory_mode (path, st),
                                   .mtime_ns = filetime_pack (st->st_mtim)});
    return go_on (tree);
}

static void put_symlink (tree_t *tree, const char *path, const char *dest,
                         const struct stat *st)
{
    char target[PATH_MAX];
    if (claims_taken (&tree->batch->claims, path, dest, &tree->batch->status))
        return;
    claims_take (&tree->batch->claims, dest);
    ssize_t n = readlink (path, target, sizeof target - 1);
    if (n < 0) {
        trouble (tree, path, errno);
        return;
    }
    target[n] = 0;
    later_t later = {.path = strdup (dest),
                     .target = strdup (target),
                     .mtime_ns = filetime_pack (st->st_mtim)};
    assert (later.path && later.target);
    add_later (tree, later);
}

static const char *kind_of (mode_t mode)
{
    return S_ISSOCK (mode)   ? "a socket"
           : S_ISFIFO (mode) ? "a FIFO"
           : S_ISCHR (mode)  ? "a character device"
           : S_ISBLK (mode)  ? "a block device"
                             : "a special file";
}

static int item (void *arg, const char *path, const char *rel, const struct stat *st)
{
    tree_t *tree = arg;
    char *dest = path_join (tree->dest, rel);
    if (S_ISLNK (st->st_mode))
        put_symlink (tree, path, dest, st);
    else if (!S_ISREG (st->st_mode)) {
        tool_error (path, "cannot upload %s", kind_of (st->st_mode));
        tool_worst (&tree->batch->status, TOOL_EXIT_FAILED);
    } else if (faccessat (AT_FDCWD, path, R_OK, AT_EACCESS) < 0)
        trouble (tree, path, errno);
    else {
        modes_drop_local_acl (path, 0); /* only warns; dfs_put limits the mode */
        put_batch_add (tree->batch, path, -1, dest, 0);
    }
    free (dest);
    return go_on (tree);
}

void put_tree (put_batch_t *batch, const char *source, const char *dest, bool named)
{
    tree_t tree = {.batch = batch, .dest = dest, .named = named};
    int flags = batch->options.flags;
    tree.last = &tree.first;
    /* The files before this tree keep their own way. */
    put_batch_flush (batch);
    batch->tree = true;
    batch->options.flags |= DFS_PUT_PARENTS;
    walk_visitor_t visitor = {enter, leave, item, trouble, &tree};
    walk_tree (source, &visitor);
    settle (&tree);
    tool_finish (batch->dfs);
    descend_clear (&tree.way);
    /* One of many: neither is the command wrong, nor its source missing. */
    if (tree.status == TOOL_EXIT_USAGE || tree.status == dfs_error_status (DFS_ENOENT))
        tree.status = TOOL_EXIT_FAILED;
    tool_worst (&batch->status, tree.status);
    batch->options.flags = flags;
    batch->tree = false;
}

/* --- measuring --- */

typedef struct sums {
    uint64_t bytes, files;
} sums_t;

static int pass (void *arg, const char *path, const char *rel, const struct stat *st)
{
    (void)arg;
    (void)path;
    (void)rel;
    (void)st;
    return progress_interrupted ();
}

static int count (void *arg, const char *path, const char *rel, const struct stat *st)
{
    sums_t *sums = arg;
    (void)path;
    (void)rel;
    if (S_ISREG (st->st_mode)) {
        sums->files++;
        sums->bytes += (uint64_t)st->st_size;
    }
    return progress_interrupted ();
}

static void ignore (void *arg, const char *path, int errnum)
{
    (void)arg;
    (void)path;
    (void)errnum;
}

void put_tree_measure (const char *source, uint64_t *bytes, uint64_t *files)
{
    sums_t sums = {0};
    walk_visitor_t visitor = {pass, pass, count, ignore, &sums};
    walk_tree (source, &visitor);
    *bytes += sums.bytes;
    *files += sums.files;
}

/* --- --dry-run --- */

static int preview_entry (void *arg, const char *path, const char *rel,
                          const struct stat *st)
{
    const tree_t *tree = arg;
    put_batch_t *batch = tree->batch;
    char *dest = path_join (tree->dest, rel);

    (void)path;
    if (S_ISDIR (st->st_mode) || S_ISREG (st->st_mode) || S_ISLNK (st->st_mode))
        preview_write (&(preview_t){batch->dfs, batch->options.flags, &batch->status},
                       dest, S_ISDIR (st->st_mode));
    free (dest);
    return progress_interrupted ();
}

void put_tree_preview (put_batch_t *batch, const char *source, const char *dest)
{
    tree_t tree = {.batch = batch, .dest = dest};

    walk_tree (source,
               &(walk_visitor_t){preview_entry, pass, preview_entry, trouble, &tree});
}
