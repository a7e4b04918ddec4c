/* SPDX-License-Identifier: MPL-2.0 */
/* A child process sends each request, because a mount may never reply, and because the
 * kernel denies root access to the private mount of another user. */
#include "client/mount/system/upgrade_command.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <poll.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/mount/system/mount_point.h"
#include "common/map.h"

enum { REPLY_SECONDS = 150 }; /* longer than the default of the option wait= */

static unsigned numeric_option (const struct mntent *mount, const char *name)
{
    const char *option = hasmntopt (mount, name);

    return option ? (unsigned)strtoul (option + strlen (name) + 1, NULL, 10) : 0;
}

static bool become_owner (const struct mntent *mount)
{
    const uid_t uid = numeric_option (mount, "user_id");
    const gid_t gid = numeric_option (mount, "group_id");

    if (geteuid () != 0 || uid == 0)
        return true;
    const struct passwd *user = getpwuid (uid);
    return (user ? initgroups (user->pw_name, gid) : setgroups (0, NULL)) == 0 &&
           setgid (gid) == 0 && setuid (uid) == 0;
}

static upgrade_reply_t failure (const char *text)
{
    upgrade_reply_t reply = {.failed = true};

    snprintf (reply.text, sizeof reply.text, "%s", text);
    return reply;
}

static upgrade_reply_t send_request (const struct mntent *mount)
{
    upgrade_reply_t reply = failure ("the reply is empty");
    int fd = open (mount->mnt_dir, O_PATH | O_NOFOLLOW);

    if (fd < 0 || !become_owner (mount) || (fd = openat (fd, ".", O_RDONLY)) < 0)
        return failure (errno == ENOTCONN ? "its process has died: mount it again"
                                          : strerror (errno));
    if (ioctl (fd, UPGRADE_IOCTL, &reply) == 0)
        return reply;
    return failure (errno == ENOTTY || errno == ENOSYS
                        ? "it runs dfs 0.4 or earlier: unmount it, and mount it again"
                    : errno == EIO ? "its process has crashed: see the log of the mount"
                                   : strerror (errno));
}

static upgrade_reply_t request_in_child (const struct mntent *mount)
{
    upgrade_reply_t reply;
    int ends[2];
    const pid_t child = pipe (ends) < 0 ? -1 : fork ();

    if (child < 0)
        return failure (strerror (errno));
    if (child == 0) {
        close_range (0, STDERR_FILENO, 0); /* a stuck child must not block a pipeline */
        reply = send_request (mount);
        close_range ((unsigned)ends[1] + 1, ~0U, 0); /* an unmount may follow at once */
        _exit (write (ends[1], &reply, sizeof reply) < 0);
    }
    close (ends[1]);
    if (poll (&(struct pollfd){ends[0], POLLIN, 0}, 1, REPLY_SECONDS * 1000) <= 0 ||
        read (ends[0], &reply, sizeof reply) != sizeof reply) {
        reply = failure ("the mount does not reply; it may still be upgraded later");
        kill (child, SIGKILL);
    }
    close (ends[0]);
    return reply;
}

/* Returns true after a failure. DEVICES has the file systems that were handled, because
 * bind mounts repeat them. */
static bool upgrade_mount (const struct mntent *mount, map_t *devices)
{
    upgrade_reply_t reply = failure ("another mount hides it");
    char line[PATH_MAX + sizeof reply + 32];
    fstab_entry_t top;
    struct statx st;

    if (mount_point_find (mount->mnt_dir, &top) && fstab_is_dfs (&top.fields)) {
        if (statx (AT_FDCWD, mount->mnt_dir, AT_STATX_DONT_SYNC, 0, &st) == 0) {
            if (map_get (devices, st.stx_dev_minor))
                return false;
            map_put (devices, st.stx_dev_minor, devices);
        }
        reply = request_in_child (mount);
    }
    snprintf (line, sizeof line, "%s: %s%.*s", mount->mnt_dir,
              reply.failed ? "not upgraded: " : "", (int)sizeof reply.text, reply.text);
    for (char *c = line; *c; c++) /* other users control this text */
        if ((unsigned char)*c < ' ')
            *c = '?';
    dprintf (reply.failed ? STDERR_FILENO : STDOUT_FILENO, "%s%s\n",
             reply.failed ? "dfs-mount: " : "", line);
    return reply.failed;
}

int upgrade_command_run (const char *dir)
{
    FILE *table = setmntent (MOUNTS, "re");
    bool found = false, failed = false;

    if (!table) {
        perror ("dfs-mount: cannot read " MOUNTS);
        return 1;
    }
    map_t *devices = map_new (0);
    for (const struct mntent *mount; (mount = getmntent (table));)
        if (fstab_is_dfs (mount) &&
            (dir ? strcmp (mount->mnt_dir, dir) == 0
                 : geteuid () == 0 ||
                       geteuid () == numeric_option (mount, "user_id"))) {
            found = true;
            failed |= upgrade_mount (mount, devices);
        }
    map_destroy (&devices, NULL);
    endmntent (table);
    if (!found && dir)
        fprintf (stderr, "dfs-mount: %s: dfs is not mounted there\n", dir);
    else if (!found)
        puts (geteuid () == 0 ? "This host has no dfs mounts."
                              : "You own no dfs mounts.");
    return failed || (dir && !found);
}
