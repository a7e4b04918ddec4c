/* SPDX-License-Identifier: MPL-2.0 */
/* Applies steps to a local file system. Root may copy into a tree that
 * other users can write, so a change never follows a symlink below the top. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "client/lib/tree/job.h"
#include "common/filetime.h"
#include "common/rng.h"

/* --- finding an entry --- */

typedef struct place {
    int dir;
    const char *name;
    bool follow; /* NAME may be a symlink to a directory */
} place_t;

static void close_place (const place_t *place)
{
    if (place->dir >= 0)
        close (place->dir);
}

/* Opens the directory of the destination's entry REL. */
static int open_place (const tree_job_t *self, const char *rel, place_t *place,
                       dfs_error_t *err)
{
    const int flags = O_PATH | O_DIRECTORY | O_CLOEXEC;

    if (!*rel) {
        *place = (place_t){AT_FDCWD, self->options.to.path, self->options.follow_to};
        return 0;
    }
    *place = (place_t){open (self->options.to.path,
                             flags | (self->options.follow_to ? 0 : O_NOFOLLOW)),
                       rel, false};
    int error = errno;
    for (const char *slash; place->dir >= 0 && (slash = strchr (place->name, '/'));) {
        char *name = memory_printf ("%.*s", (int)(slash - place->name), place->name);
        const int next = openat (place->dir, name, flags | O_NOFOLLOW);
        error = errno;
        free (name);
        close_place (place);
        *place = (place_t){next, slash + 1, false};
    }
    errno = error;
    return place->dir < 0 ? fail_errno (err, "cannot open its directory") : 0;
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
        *lost |= !acls                             ? KEEP_XATTRS
                 : strcmp (name, XATTR_ACL_ACCESS) ? KEEP_DEFAULT_ACL
                                                   : KEEP_ACL;
    }
    return 0;
}

/* Some FUSE drivers report success without storing an owner, so this checks the result.
 */
static int set_owner (const opened_t *file, const archive_attributes_t *set,
                      unsigned *lost, dfs_error_t *err)
{
    struct stat st;

    if (set->uid == ID_NONE && set->gid == ID_NONE)
        return 0;
    if ((fchownat (file->fd, "", set->uid, set->gid, AT_EMPTY_PATH) < 0 &&
         !is_refusal ()) ||
        fstat (file->fd, &st) < 0)
        return fail_errno (err, "cannot set the owner");
    *lost |= (set->uid != ID_NONE && st.st_uid != set->uid ? KEEP_OWNER : 0) |
             (set->gid != ID_NONE && st.st_gid != set->gid ? KEEP_GROUP : 0);
    return 0;
}

/* Returns the mode that the file ST has while SET is applied. The old permissions must
 * not apply to a new group, nor the mask of a removed ACL to the owning group. An
 * ordinary user needs the write permission to set extended attributes. */
static uint32_t interim_mode (const struct stat *st, const archive_attributes_t *set)
{
    uint32_t mode = st->st_mode & 07777;

    if ((set->gid != ID_NONE && set->gid != st->st_gid) ||
        xattr_set_find (&set->xattrs, XATTR_ACL_ACCESS))
        mode &= 07700;
    return set->xattrs.n > 0 ? mode | S_IWUSR : mode;
}

/* The owner comes first, because a change of it clears set-ID bits and capabilities. */
static int set_permissions (const opened_t *file, enum dfs_type type,
                            const archive_attributes_t *set, unsigned *lost,
                            dfs_error_t *err)
{
    uint32_t mode = set->mode;
    struct stat st;

    if (fstat (file->fd, &st) < 0 || local_type (st.st_mode) != type)
        return fail (err, DFS_ECONFLICT, "its type changed during the copy");
    if (set_mode (file, interim_mode (&st, set)) < 0 && !is_refusal ())
        return fail_errno (err, "cannot set the mode");
    if (set_owner (file, set, lost, err) < 0 ||
        set_xattrs (file, &set->xattrs, false, lost, err) < 0 ||
        set_xattrs (file, &set->xattrs, true, lost, err) < 0)
        return err->code;
    if (*lost & KEEP_ACL)
        mode = xattr_set_mode_without_acl (&set->xattrs, mode);
    if (*lost & KEEP_IDS && type != DFS_SYMLINK && mode & MODE_SET_ID) {
        mode &= ~MODE_SET_ID;
        *lost |= KEEP_SET_ID;
    }
    return set_mode (file, mode) < 0 ? fail_errno (err, "cannot set the mode") : 0;
}

/* Gives the entry AT the attributes SET, which the function clears. */
static int set_attributes (const place_t *at, enum dfs_type type,
                           archive_attributes_t set, tree_item_t *item)
{
    const struct timespec times[] = {{.tv_nsec = UTIME_NOW},
                                     filetime_unpack (set.mtime_ns)};
    const bool follow = at->follow && type == DFS_DIRECTORY;
    const int flags = O_CLOEXEC | (follow ? 0 : O_NOFOLLOW);
    opened_t file = {.fd = type == DFS_DIRECTORY
                               ? openat (at->dir, at->name, flags | O_DIRECTORY)
                               : -1};

    if (file.fd < 0 && (file.fd = openat (at->dir, at->name, flags | O_PATH)) >= 0)
        snprintf (file.proc, sizeof file.proc, "/proc/self/fd/%d", file.fd);
    int rc = file.fd < 0
                 ? fail_errno (&item->error, "cannot set the attributes")
                 : set_permissions (&file, type, &set, &item->lost, &item->error);
    if (file.fd >= 0)
        close (file.fd);
    if (rc == 0 &&
        utimensat (at->dir, at->name, times, follow ? 0 : AT_SYMLINK_NOFOLLOW) < 0)
        rc = fail_errno (&item->error, "cannot set the modification time");
    xattr_set_clear (&set.xattrs);
    return rc;
}

/* Changes only the mode of the existing directory of ITEM. */
static int set_directory_mode (const place_t *at, tree_item_t *item, uint32_t mode)
{
    return set_attributes (at, DFS_DIRECTORY,
                           (archive_attributes_t){mode, ID_NONE, ID_NONE,
                                                  .mtime_ns = item->step.to.mtime_ns},
                           item);
}

int sink_local_finish (const tree_job_t *self, tree_item_t *item, int fd,
                       const archive_attributes_t *stored, dfs_error_t *err)
{
    const tree_entry_t from = {DFS_FILE,
                               stored->mode,
                               stored->uid,
                               stored->gid,
                               .is_private = item->step.from.is_private,
                               .xattrs = stored->xattrs};
    tree_entry_t to = {0};
    place_t at;

    if (open_place (self, item->step.to.path, &at, err) < 0)
        return err->code;
    /* The file has received the ACL of the one that it replaces. */
    if (!(self->kept & KEEP_ACLS))
        local_stat (at.dir, at.name, item->dest, false, &to);
    close_place (&at);
    archive_attributes_t set = tree_attributes (self, &from, &to, true).set;
    const int rc =
        set_permissions (&(opened_t){.fd = fd}, DFS_FILE, &set, &item->lost, err);
    xattr_set_clear (&set.xattrs);
    tree_entry_clear (&to);
    return rc;
}

/* --- names --- */

static int delete_entry (const tree_job_t *self, const place_t *at,
                         const tree_entry_t *seen, dfs_error_t *err)
{
    const bool directory = seen->type == DFS_DIRECTORY;
    struct stat st;

    if (fstatat (at->dir, at->name, &st, AT_SYMLINK_NOFOLLOW) < 0)
        return fail_errno (err, "cannot delete");
    /* After a rename, a FUSE driver may show the same file under a new number. */
    if (!directory && ((!self->plan[TREE_RENAME].count && st.st_ino != seen->inode) ||
                       (uint64_t)st.st_size != seen->size ||
                       filetime_pack (st.st_mtim) != seen->mtime_ns))
        return fail (err, DFS_ECONFLICT,
                     "not deleted, because it changed during the sync");
    return unlinkat (at->dir, at->name, directory ? AT_REMOVEDIR : 0) < 0
               ? fail_errno (err, "cannot delete")
               : 0;
}

static int make_link (const tree_job_t *self, const place_t *at, const char *first,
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

/* An existing entry stays if the new symlink cannot be created. */
static int make_symlink (const tree_job_t *self, const place_t *at, const char *target,
                         dfs_error_t *err)
{
    if (symlinkat (target, at->dir, at->name) == 0)
        return 0;
    if (errno != EEXIST || self->options.no_replace)
        return fail_errno (err, "cannot create the symlink");
    char *temp =
        memory_printf ("%.*s.dfs-%016" PRIx64, (int)(tree_name (at->name) - at->name),
                       at->name, rng_secret_u64 ());
    int rc = 0;
    if (symlinkat (target, at->dir, temp) < 0 ||
        renameat (at->dir, temp, at->dir, at->name) < 0) {
        rc = fail_errno (err, "cannot create the symlink");
        unlinkat (at->dir, temp, 0);
    }
    free (temp);
    return rc;
}

static int make_special (const place_t *at, const tree_entry_t *from, dfs_error_t *err)
{
    if (mknodat (at->dir, at->name, from->special | 0600, from->rdev) == 0)
        return 0;
    errno = errno == ENOSYS || errno == ENOTSUP ? EPERM : errno;
    return fail_errno (err, "cannot create the special file");
}

/* A concurrent download may have created the directory. Some file systems ignore
 * modes. */
static int make_directory (const tree_job_t *self, const place_t *at, tree_item_t *item)
{
    const tree_step_t *step = &item->step;
    const int flags = at->follow ? 0 : AT_SYMLINK_NOFOLLOW;
    struct stat st;

    if (step->set & (KEEP_MODE | KEEP_XATTRS)) {
        archive_attributes_t set =
            tree_attributes (self, &step->from, &step->to, false).set;
        set.mode |= S_IRWXU;
        if (set_attributes (at, DFS_DIRECTORY, set, item) < 0)
            return item->error.code;
        item->lost = 0; /* a later step reports them */
    } else if (step->to.type != DFS_NONE)
        set_directory_mode (at, item, (step->to.mode & 07700) | S_IRWXU);
    else if (mkdirat (at->dir, at->name, tree_initial_mode (self, step)) < 0 &&
             (errno != EEXIST || self->options.compare ||
              fstatat (at->dir, at->name, &st, flags) < 0 || !S_ISDIR (st.st_mode)))
        return fail_errno (&item->error, "cannot create the directory");
    if (!(step->set & KEEP_PRIVATE) ||
        (fstatat (at->dir, at->name, &st, flags) == 0 && !(st.st_mode & 0077)))
        return 0;
    item->event.properties = KEEP_PRIVATE;
    return fail (
        &item->error, DFS_EPERM,
        "cannot give this private directory the mode 700, so its files are not "
        "copied; mount a file system without modes with umask=077");
}

/* The kernel ignores a rename between two names of one inode, so this takes two
 * steps. */
static int change_case (const place_t *at, const char *old, dfs_error_t *err)
{
    char temp[32];

    snprintf (temp, sizeof temp, "dfs-rename-%016" PRIx64, rng_secret_u64 ());
    if (renameat (at->dir, old, at->dir, temp) < 0)
        return fail_errno (err, "cannot rename");
    if (renameat (at->dir, temp, at->dir, at->name) == 0)
        return 0;
    fail_errno (err, "cannot rename");
    return renameat (at->dir, temp, at->dir, old) < 0
               ? fail_errno (err, "cannot rename it back from %s", temp)
               : err->code;
}

static int change_at (const tree_job_t *self, const place_t *at, tree_item_t *item,
                      dfs_error_t *err)
{
    const tree_step_t *step = &item->step;
    const tree_entry_t *from = &step->from;

    switch (step->phase) {
    case TREE_RENAME:
        return change_case (at, tree_name (step->first), err);
    case TREE_REPLACE:
    case TREE_DELETE:
        return delete_entry (self, at, &step->to, err);
    case TREE_DIRECTORY:
        return make_directory (self, at, item);
    case TREE_LINK:
        return make_link (self, at, step->first, err);
    case TREE_NODE:
        if (step->to.special && !self->options.no_replace) /* it is a hard link */
            unlinkat (at->dir, at->name, 0);
        if ((from->special
                 ? make_special (at, from, err)
                 : make_symlink (self, at, from->target ? from->target : "", err)) < 0)
            return err->code;
        break;
    default:
        if (!from->path)
            return set_directory_mode (
                at, item, step->to.mode | (step->phase == TREE_UNLOCK ? S_IRWXU : 0));
    }
    return set_attributes (
        at, from->type,
        tree_attributes (self, from, &step->to, step->phase <= TREE_WIDEN).set, item);
}

int sink_local_step (const tree_job_t *self, tree_item_t *item)
{
    place_t at;

    if (open_place (self, item->step.to.path, &at, &item->error) < 0)
        return item->error.code;
    const int rc = change_at (self, &at, item, &item->error);
    close_place (&at);
    return rc;
}
