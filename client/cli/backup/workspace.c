/* SPDX-License-Identifier: MPL-2.0 */
/* The directory and the mounts of a backup or a restore. The mounts are in
 * a private namespace, and the children die with this process, so that the kernel
 * cleans up after any kind of exit. */
#include <errno.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "client/cli/backup/backup.h"
#include "common/io.h"
#include "common/memory.h"

enum { FILES_PER_TRIM = 50000, FUSE_MAGIC = 0x65735546 };

static char mount_point[PATH_MAX];
static subprocess_t server; /* of that mount */

static bool write_proc (const char *path, const char *text)
{
    FILE *file = fopen (path, "we");

    return file && (fputs (text, file), fclose (file) == 0);
}

/* An ordinary user can mount only in a user namespace. */
static bool enter_user_namespace (void)
{
    char uid[32], gid[32];

    snprintf (uid, sizeof uid, "0 %u 1", geteuid ());
    snprintf (gid, sizeof gid, "0 %u 1", getegid ());
    return unshare (CLONE_NEWUSER) == 0 && write_proc ("/proc/self/uid_map", uid) &&
           write_proc ("/proc/self/setgroups", "deny") &&
           write_proc ("/proc/self/gid_map", gid);
}

int workspace_enter (const char *name, dfs_error_t *err)
{
    const char *own = getenv ("DFS_BACKUP_DIR"), *home = getenv ("HOME");
    const char *const *path = own ? WORDS (own, name)
                              : geteuid () != 0 && home
                                  ? WORDS (home, ".cache", "dfs-backup", name)
                                  : WORDS (BACKUP_WORKSPACES, name);

    for (; *path; path++)
        if ((mkdir (*path, 0700) < 0 && errno != EEXIST) || chdir (*path) < 0)
            return fail_errno (err, "cannot use the working directory %s", *path);
    const int rc = io_lock ("lock", err);
    if (rc < 0)
        return rc == DFS_EINUSE ? wrap (err, "this command is already running") : rc;
    for (path = WORDS ("dfs", "dfs/lists", BACKUP_FILES, BACKUP_SECRETS); *path; path++)
        if (mkdir (*path, 0700) < 0 && errno != EEXIST)
            return fail_errno (err, "cannot create the working directory %s", *path);
    if (!realpath (BACKUP_FILES, mount_point))
        return fail_errno (err, "cannot find the working directory");
    if ((geteuid () != 0 && !enter_user_namespace ()) || unshare (CLONE_NEWNS) < 0 ||
        mount (NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) < 0 ||
        mount ("tmpfs", BACKUP_SECRETS, "tmpfs", 0, "mode=700") < 0)
        return fail_errno (err, "cannot create private mounts, which needs root with "
                                "CAP_SYS_ADMIN, or user namespaces");
    setenv ("RESTIC_CACHE_DIR", "cache", 1);
    unsetenv ("PWD");
    return 0;
}

static bool is_mounted (void)
{
    struct stat outer, inner;

    return stat (".", &outer) == 0 && stat (BACKUP_FILES, &inner) == 0 &&
           outer.st_dev != inner.st_dev;
}

int workspace_mount (const char *const *words, dfs_error_t *err)
{
    server = (subprocess_t){
        .argv = words, .out.fd = PROCESS_DISCARD, .dies_with_caller = true};
    const int rc = process_start (&server, err);

    server.name = "the mount"; /* the caller may free WORDS */
    for (; rc == DFS_OK && !is_mounted (); usleep (20000))
        if (process_has_ended (&server))
            return fail (err, DFS_ESYS, "%s could not mount the files", words[0]);
    return rc;
}

bool workspace_mount_is_alive (void)
{
    struct statfs st;

    return statfs (mount_point, &st) == 0 && st.f_type == FUSE_MAGIC;
}

/* A remount makes the kernel forget all files that are not in use. */
void workspace_trim_mount (uint64_t visited)
{
    static uint64_t trimmed_at;

    if (visited < trimmed_at + FILES_PER_TRIM)
        return;
    trimmed_at = visited;
    mount (NULL, mount_point, NULL, MS_REMOUNT | MS_RDONLY | MS_NOSUID | MS_NODEV,
           NULL);
}

bool workspace_unmount (void)
{
    const bool mounted = is_mounted ();

    kill (server.pid, SIGKILL); /* both mounts are read-only */
    process_wait (&server, 1, NULL);
    return server.signal == SIGKILL && mounted;
}
