/* SPDX-License-Identifier: MPL-2.0 */
/* Examines and changes single entries of the local tree. Root may sync into a tree that
 * other users can write, so a change never follows a symlink below the top. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "client/cli/sync/sync.h"
#include "client/tool/paths.h"
#include "common/filetime.h"
#include "common/memory.h"
#include "common/rng.h"
#include "msgs/local_xattrs.h"

static enum dfs_type type_of (mode_t mode)
{
    if (S_ISREG (mode))
        return DFS_FILE;
    if (S_ISDIR (mode))
        return DFS_DIRECTORY;
    return S_ISLNK (mode) ? DFS_SYMLINK : DFS_SPECIAL;
}

int sync_local_stat (const sync_t *self, int dir, const char *name, const char *path,
                     tree_entry_t *entry)
{
    char target[PATH_MAX_LEN];
    struct stat st;

    if (fstatat (dir, name, &st, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH) < 0)
        return errno;
    if (S_ISLNK (st.st_mode)) {
        const ssize_t len = readlinkat (dir, name, target, sizeof target);
        if (len < 0)
            return errno;
        entry->target = memory_printf ("%.*s", (int)len, target);
    }
    const int error =
        local_xattrs_read (dir, path, sync_listed_xattr (self), &entry->xattrs);
    if (error && error != EACCES)
        return error;
    if (error && self->dest.in_cluster) {
        entry->state = ENTRY_UNREADABLE;
        entry->error = error;
    }
    entry->type = type_of (st.st_mode);
    entry->mode = st.st_mode & 07777;
    entry->uid = st.st_uid;
    entry->gid = st.st_gid;
    entry->nlink = (uint32_t)st.st_nlink;
    entry->special = entry->type == DFS_SPECIAL ? st.st_mode & S_IFMT : 0;
    entry->rdev = S_ISCHR (st.st_mode) || S_ISBLK (st.st_mode) ? st.st_rdev : 0;
    entry->size = (uint64_t)st.st_size;
    entry->mtime_ns = filetime_pack (st.st_mtim);
    entry->device = st.st_dev;
    entry->inode = st.st_ino;
    return 0;
}

/* --- finding an entry --- */

typedef struct place {
    int dir;
    const char *name;
} place_t;

static void close_place (const place_t *place)
{
    if (place->dir >= 0)
        close (place->dir);
}

/* Opens the directory of the destination's entry REL. */
static int open_place (const sync_t *self, const char *rel, place_t *place,
                       dfs_error_t *err)
{
    const int flags = O_PATH | O_DIRECTORY | O_CLOEXEC;

    if (!*rel) {
        *place = (place_t){AT_FDCWD, self->dest.top};
        return 0;
    }
    *place = (place_t){
        open (self->dest.top, flags | (self->dest.keeps_attributes ? 0 : O_NOFOLLOW)),
        rel};
    int error = errno;
    for (const char *slash; place->dir >= 0 && (slash = strchr (place->name, '/'));) {
        char *name = memory_printf ("%.*s", (int)(slash - place->name), place->name);
        const int next = openat (place->dir, name, flags | O_NOFOLLOW);
        error = errno;
        free (name);
        close_place (place);
        *place = (place_t){next, slash + 1};
    }
    errno = error;
    return place->dir < 0 ? fail_errno (err, "cannot open its directory") : 0;
}

const char *sync_dest_relative (const sync_t *self, const char *path)
{
    path += strlen (self->dest.top);
    return path + (*path == '/');
}

/* --- attributes --- */

/* An open file. With O_PATH, most calls need its name in /proc. */
typedef struct opened {
    int fd;
    char proc[32]; /* "" for an ordinary descriptor */
} opened_t;

/* Returns true if errno means that the file system or the user cannot store a property.
 */
static bool is_refusal (void)
{
    return errno == EPERM || errno == EACCES || errno == ENOTSUP || errno == ENOSYS ||
           errno == EINVAL || errno == E2BIG || errno == ERANGE ||
           errno == ENOSPC; /* also for a value that exceeds a block */
}

/* A needless chmod would clear the set-group-ID bit if the user is not in the group. */
static int set_mode (const opened_t *file, uint32_t mode)
{
    struct stat st;

    if (fstat (file->fd, &st) == 0 &&
        (S_ISLNK (st.st_mode) || (st.st_mode & 07777) == mode))
        return 0;
    return *file->proc ? chmod (file->proc, mode) : fchmod (file->fd, mode);
}

static int remove_xattr (const opened_t *file, const char *name)
{
    const int rc =
        *file->proc ? removexattr (file->proc, name) : fremovexattr (file->fd, name);

    return rc < 0 && (errno == ENODATA || errno == ENOTSUP) ? 0 : rc;
}

static int set_xattr (const opened_t *file, const Dfs__Xattr *xattr)
{
    const char *name = (const char *)xattr->name.data;

    if (!xattr->has_value)
        return remove_xattr (file, name);
    return *file->proc
               ? setxattr (file->proc, name, xattr->value.data, xattr->value.len, 0)
               : fsetxattr (file->fd, name, xattr->value.data, xattr->value.len, 0);
}

/* Applies either the ACLs of CHANGES or the other attributes. */
static int set_xattrs (const opened_t *file, const xattr_set_t *changes, bool acls,
                       unsigned *lost, dfs_error_t *err)
{
    for (size_t i = 0; i < changes->n; i++) {
        const char *name = (const char *)changes->list[i]->name.data;
        if (xattr_is_acl (changes->list[i]) != acls ||
            set_xattr (file, changes->list[i]) == 0)
            continue;
        if (!is_refusal () || (acls && remove_xattr (file, name) < 0))
            return fail_errno (err, "cannot set %s",
                               acls ? "the ACL" : "an extended attribute");
        *lost |= acls ? KEEP_ACLS : KEEP_XATTRS;
    }
    return 0;
}

/* Some FUSE drivers report success without storing an owner, so this checks the result.
 */
static int set_owner (const opened_t *file, const tree_entry_t *step, unsigned *lost,
                      dfs_error_t *err)
{
    struct stat st;

    if (step->uid == ID_NONE && step->gid == ID_NONE)
        return 0;
    if ((fchownat (file->fd, "", step->uid, step->gid, AT_EMPTY_PATH) < 0 &&
         !is_refusal ()) ||
        fstat (file->fd, &st) < 0)
        return fail_errno (err, "cannot set the owner");
    *lost |= (step->uid != ID_NONE && st.st_uid != step->uid ? KEEP_OWNER : 0) |
             (step->gid != ID_NONE && st.st_gid != step->gid ? KEEP_GROUP : 0);
    return 0;
}

/* Returns the mode that the file ST has while STEP is applied. The old permissions must
 * not apply to a new group, nor the mask of a removed ACL to the owning group. An
 * ordinary user needs the write permission to set extended attributes. */
static uint32_t interim_mode (const struct stat *st, const tree_entry_t *step)
{
    uint32_t mode = st->st_mode & 07777;

    if ((step->gid != ID_NONE && step->gid != st->st_gid) ||
        xattr_set_find (&step->xattrs, XATTR_ACL_ACCESS))
        mode &= 07700;
    return step->xattrs.n > 0 ? mode | S_IWUSR : mode;
}

/* The owner comes first, because a change of it clears set-ID bits and capabilities. */
static int set_permissions (sync_t *self, const opened_t *file,
                            const tree_entry_t *step, dfs_error_t *err)
{
    uint32_t mode = step->mode;
    unsigned lost = 0;
    struct stat st;

    if (fstat (file->fd, &st) < 0 || type_of (st.st_mode) != step->type)
        return fail (err, DFS_ECONFLICT, "its type changed during the sync");
    if (set_mode (file, interim_mode (&st, step)) < 0 && !is_refusal ())
        return fail_errno (err, "cannot set the mode");
    if (set_owner (file, step, &lost, err) < 0 ||
        set_xattrs (file, &step->xattrs, false, &lost, err) < 0 ||
        set_xattrs (file, &step->xattrs, true, &lost, err) < 0)
        return err->code;
    if (lost & KEEP_ACLS)
        mode = xattr_set_mode_without_acl (&step->xattrs, mode);
    if (lost & (KEEP_OWNER | KEEP_GROUP) && step->type != DFS_SYMLINK &&
        mode & MODE_SET_ID) {
        mode &= ~MODE_SET_ID;
        lost |= KEEP_SET_ID;
    }
    sync_note_loss (self, step->path, lost);
    return set_mode (file, mode) < 0 ? fail_errno (err, "cannot set the mode") : 0;
}

static int set_attributes (sync_t *self, const place_t *at, const tree_entry_t *step,
                           dfs_error_t *err)
{
    const struct timespec times[] = {{.tv_nsec = UTIME_NOW},
                                     filetime_unpack (step->mtime_ns)};
    opened_t file = {.fd = openat (at->dir, at->name, O_PATH | O_NOFOLLOW | O_CLOEXEC)};

    if (file.fd < 0)
        return fail_errno (err, "cannot set the attributes");
    snprintf (file.proc, sizeof file.proc, "/proc/self/fd/%d", file.fd);
    int rc = set_permissions (self, &file, step, err);
    close (file.fd);
    if (rc == 0 && utimensat (at->dir, at->name, times, AT_SYMLINK_NOFOLLOW) < 0)
        rc = fail_errno (err, "cannot set the modification time");
    return rc;
}

int sync_local_finish (int fd, const char *path, const archive_attributes_t *stored,
                       void *arg, dfs_error_t *err)
{
    sync_t *self = arg;
    tree_entry_t to = {0};
    place_t at;

    const tree_entry_t from = {.type = DFS_FILE,
                               .mode = stored->mode,
                               .uid = stored->uid,
                               .gid = stored->gid,
                               .path = sync_dest_relative (self, path),
                               .xattrs = stored->xattrs};
    if (open_place (self, from.path, &at, err) < 0)
        return wrap (err, "%s", path);
    if (!(self->kept &
          KEEP_ACLS)) /* the file has got the ACL of the one that it replaces */
        sync_local_stat (self, at.dir, at.name, path, &to);
    close_place (&at);
    sync_change_t change = sync_attributes (self, &from, &to, true);
    int rc = set_permissions (self, &(opened_t){.fd = fd}, &change.step, err);
    xattr_set_clear (&change.step.xattrs);
    tree_entry_clear (&to);
    return rc < 0 ? wrap (err, "%s", path) : 0;
}

/* --- names --- */

static int delete_entry (const sync_t *self, const place_t *at,
                         const tree_entry_t *seen, dfs_error_t *err)
{
    const bool directory = seen->type == DFS_DIRECTORY;
    struct stat st;

    if (fstatat (at->dir, at->name, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return fail_errno (err, "cannot delete");
    /* After a rename, a FUSE driver may show the same file under a new number. */
    if (!directory && ((!self->renames && st.st_ino != seen->inode) ||
                       (uint64_t)st.st_size != seen->size ||
                       filetime_pack (st.st_mtim) != seen->mtime_ns))
        return fail (err, DFS_ECONFLICT,
                     "not deleted, because it changed during the sync");
    return unlinkat (at->dir, at->name, directory ? AT_REMOVEDIR : 0) < 0
               ? fail_errno (err, "cannot delete")
               : 0;
}

static int make_link (const sync_t *self, const place_t *at, const char *first,
                      dfs_error_t *err)
{
    char temp[32];
    place_t from;

    if (open_place (self, first, &from, err) < 0)
        return err->code;
    snprintf (temp, sizeof temp, ".dfs-%016" PRIx64, rng_secret_u64 ());
    int rc = 0;
    if (linkat (from.dir, from.name, at->dir, at->name, 0) < 0) {
        if (errno != EEXIST || linkat (from.dir, from.name, at->dir, temp, 0) < 0 ||
            renameat (at->dir, temp, at->dir, at->name) < 0)
            rc = fail_errno (err, "cannot create the hard link");
        unlinkat (at->dir, temp, 0);
    }
    close_place (&from);
    return rc;
}

static int make_symlink (const sync_t *self, const tree_entry_t *step, dfs_error_t *err)
{
    char *path = path_join (self->dest.top, step->path);
    const int rc = path_symlink (step->target, path, step->mtime_ns, err);

    free (path);
    return rc;
}

static int change_at (sync_t *self, enum sync_phase phase, const place_t *at,
                      const tree_entry_t *step, dfs_error_t *err)
{
    switch (phase) {
    case SYNC_RENAME:
        return sync_rename (self, step, err);
    case SYNC_REPLACE:
    case SYNC_DELETE:
    case SYNC_RMDIR:
        return delete_entry (self, at, step, err);
    case SYNC_MKDIR:
        return mkdirat (at->dir, at->name, step->mode) < 0
                   ? fail_errno (err, "cannot create the directory")
                   : 0;
    case SYNC_SYMLINK:
        return make_symlink (self, step, err) < 0
                   ? err->code
                   : set_attributes (self, at, step, err);
    case SYNC_SPECIAL:
        if (mknodat (at->dir, at->name, step->special | 0600, step->rdev) == 0)
            return set_attributes (self, at, step, err);
        errno = errno == ENOSYS || errno == ENOTSUP ? EPERM : errno;
        return fail_errno (err, "cannot create the special file");
    case SYNC_LINK:
        return make_link (self, at, step->target, err);
    default:
        return set_attributes (self, at, step, err);
    }
}

int sync_local_change (sync_t *self, enum sync_phase phase, const tree_entry_t *step,
                       dfs_error_t *err)
{
    place_t at;

    if (open_place (self, step->path, &at, err) < 0)
        return err->code;
    const int rc = change_at (self, phase, &at, step, err);
    close_place (&at);
    return rc;
}
