/* SPDX-License-Identifier: MPL-2.0 */
/* The immutable attribute is stored on the disk, so it also protects a mount point
 * early in the next boot, before any program of dfs has run. */
#include "client/mount/system/mount_point.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "client/mount/system/service_manager.h"
#include "common/io.h"
#include "common/process.h"

/* <linux/fs.h> defines these, but conflicts with <sys/mount.h> in some versions of
 * glibc. */
#define GET_FLAGS _IOR ('f', 1, long)
#define SET_FLAGS _IOW ('f', 2, long)
#define IMMUTABLE 0x10

bool mount_point_find (const char *dir, fstab_entry_t *entry)
{
    struct statx st;

    /* The table also lists mounts that a later mount on a parent directory hides. */
    if (statx (AT_FDCWD, dir, AT_STATX_DONT_SYNC | AT_NO_AUTOMOUNT, 0, &st) == 0 &&
        st.stx_attributes_mask & ~st.stx_attributes & STATX_ATTR_MOUNT_ROOT)
        return false;
    return fstab_find (MOUNTS, dir, entry);
}

int mount_point_check (const char *dir, dfs_error_t *err)
{
    fstab_entry_t entry;
    struct statfs st;

    while (mount_point_find (dir, &entry) && fstab_is_dfs (&entry.fields)) {
        if (statfs (dir, &st) == 0 || (errno != ENOTCONN && errno != ECONNABORTED))
            return fail (err, DFS_EEXIST, "%s is already mounted on %s",
                         entry.fields.mnt_fsname, dir);
        if (umount2 (dir, MNT_DETACH | UMOUNT_NOFOLLOW) < 0)
            return fail (err, DFS_ESYS,
                         "the process of the mount on %s has died: unmount it with "
                         "'fusermount3 -uz'",
                         dir);
    }
    return 0;
}

void mount_point_unmount (const char *dir, int device, unsigned major, unsigned minor)
{
    struct statx st;
    const bool mounted =
        poll (&(struct pollfd){.fd = device}, 1, 0) <= 0 &&
        statx (AT_FDCWD, dir, AT_STATX_DONT_SYNC | AT_NO_AUTOMOUNT, 0, &st) == 0 &&
        st.stx_dev_major == major && st.stx_dev_minor == minor;
    const int null = open ("/dev/null", O_RDWR | O_CLOEXEC);

    dup2 (null, device); /* no request of the unmount may wait for a reply */
    close (null);
    if (mounted && umount2 (dir, MNT_DETACH | UMOUNT_NOFOLLOW) < 0)
        process_run (&(subprocess_t){.argv = WORDS ("fusermount3", "-uqz", "--", dir)},
                     NULL);
}

bool mount_point_has_files (const char *dir)
{
    DIR *stream = opendir (dir);
    bool found = false;

    if (!stream)
        return false;
    for (const struct dirent *entry; !found && (entry = readdir (stream));)
        found = strcmp (entry->d_name, ".") != 0 && strcmp (entry->d_name, "..") != 0;
    closedir (stream);
    return found;
}

/* --- protection --- */

static int set_immutable (const char *dir, bool wanted, dfs_error_t *err)
{
    int fd = open (dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC), flags = 0,
        rc = 0;

    if (fd < 0)
        return errno == ENOENT ? 0 : fail_errno (err, "cannot open %s", dir);
    bool immutable = ioctl (fd, GET_FLAGS, &flags) == 0 && flags & IMMUTABLE;
    flags ^= IMMUTABLE;
    if (immutable != wanted && (ioctl (fd, SET_FLAGS, &flags) < 0 || fsync (fd) < 0) &&
        errno != EROFS)
        rc = fail_errno (err, "cannot change the immutable attribute of %s", dir);
    close (fd);
    return rc;
}

void mount_point_protect (const char *dir)
{
    fstab_entry_t entry;
    dfs_error_t err;

    /* The root of another file system, such as autofs, is not a bare directory. */
    if (mount_point_find (dir, &entry))
        return;
    /* fusermount3 needs a writable directory when an ordinary user mounts the entry. */
    if (fstab_find (FSTAB, dir, &entry) &&
        (fstab_has_option (entry.fields.mnt_opts, "user") ||
         fstab_has_option (entry.fields.mnt_opts, "users")))
        return;
    if (set_immutable (dir, true, &err) < 0)
        fprintf (stderr,
                 "dfs-mount: warning: %s; programs can write there while it is not "
                 "mounted\n",
                 err.text);
    if (mount_point_has_files (dir))
        fprintf (stderr,
                 "dfs-mount: warning: the mount hides local files in %s, which are not "
                 "in the cluster\n",
                 dir);
}

int mount_point_unprotect (const char *dir, dfs_error_t *err)
{
    return set_immutable (dir, false, err);
}

static int uncover (const char *dir, dfs_error_t *err)
{
    fstab_entry_t entry;

    while (mount_point_find (dir, &entry) && fstab_is_dfs (&entry.fields))
        if (unshare (CLONE_NEWNS) < 0 ||
            mount (NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0 ||
            umount2 (dir, MNT_DETACH) < 0)
            return fail_errno (err, "cannot reach the directory below the mount on %s",
                               dir);
    return 0;
}

int mount_point_protect_all (dfs_error_t *err)
{
    FILE *file = setmntent (FSTAB, "re");
    int rc = 0;

    if (!file)
        return errno == ENOENT ? 0 : fail_errno (err, "cannot read %s", FSTAB);
    /* The second pass leaves the mount namespace of systemd. */
    for (int pass = 0; pass < 2; pass++, rewind (file))
        for (const struct mntent *line; rc == 0 && (line = getmntent (file));) {
            char *dir = fstab_is_dfs (line) ? fstab_resolve (line->mnt_dir) : NULL;
            if (dir && pass == 0)
                service_manager_watch (dir, 0);
            else if (dir && (rc = uncover (dir, err)) == 0)
                mount_point_protect (dir);
            free (dir);
        }
    endmntent (file);
    return rc;
}

/* --- remounting --- */

static unsigned long flags_of (const char *list)
{
    static const struct {
        const char *name;
        unsigned long flag;
    } known[] = {{"ro", MS_RDONLY},
                 {"nosuid", MS_NOSUID},
                 {"nodev", MS_NODEV},
                 {"noexec", MS_NOEXEC},
                 {"sync", MS_SYNCHRONOUS},
                 {"noatime", MS_NOATIME},
                 {"nodiratime", MS_NODIRATIME}};
    unsigned long flags = 0;

    for (size_t i = 0; i < sizeof known / sizeof *known; i++)
        flags |= fstab_has_option (list, known[i].name) ? known[i].flag : 0;
    return flags;
}

int mount_point_remount (const options_t *options, dfs_error_t *err)
{
    const char *dir = options->target;
    fstab_entry_t entry;

    if (!mount_point_find (dir, &entry) || !fstab_is_dfs (&entry.fields))
        return fail (err, DFS_EUSAGE, "cannot remount %s: dfs is not mounted there",
                     dir);
    unsigned long flags = flags_of (options->list);
    unsigned long kept =
        flags_of (entry.fields.mnt_opts) & (MS_NOSUID | MS_NODEV) & ~flags;
    /* Only a new mount checks that the cluster's format level makes them safe. */
    if ((options->suid.own && kept & MS_NOSUID) ||
        (options->dev.own && kept & MS_NODEV))
        return fail (err, DFS_EUSAGE,
                     "a remount cannot add dfs-suid or dfs-dev: unmount %s first", dir);
    if (mount (NULL, dir, NULL, MS_REMOUNT | flags | kept, NULL) == 0)
        return 0;
    return errno == EBUSY ? fail (err, DFS_EINUSE,
                                  "cannot remount %s: a file is open for writing", dir)
                          : fail_errno (err, "cannot remount %s", dir);
}
