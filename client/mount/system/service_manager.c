/* SPDX-License-Identifier: MPL-2.0 */
/* Runs systemd's command-line tools, so that dfs-mount does not depend on libsystemd.
 */
#include "client/mount/system/service_manager.h"

#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/memory.h"

/* systemd does not see the mounts of another mount namespace. */
static bool has_systemd (void)
{
    struct stat own, init;

    return access ("/run/systemd/system", F_OK) == 0 &&
           stat ("/proc/self/ns/mnt", &own) == 0 &&
           stat ("/proc/1/ns/mnt", &init) == 0 && own.st_ino == init.st_ino;
}

/* Runs the shell code SCRIPT with DIR as $1, and returns true if it succeeds. */
static bool run (const char *script, const char *dir)
{
    const char *const argv[] = {"sh", "-c", script, "dfs-mount", dir, NULL};
    pid_t pid;
    int status;

    return posix_spawn (&pid, "/bin/sh", NULL, NULL, (char *const *)(uintptr_t)argv,
                        environ) == 0 &&
           waitpid (pid, &status, 0) == pid && status == 0;
}

bool service_manager_in_mount_unit (void)
{
    FILE *file = fopen ("/proc/self/cgroup", "re");
    char line[4096];
    bool found = false;

    if (!file)
        return false;
    while (!found && fgets (line, sizeof line, file))
        found = strstr (line, ".mount\n") != NULL;
    fclose (file);
    return found;
}

int service_manager_detach (const char *dir, int supervisor, dfs_error_t *err)
{
    static const char script[] =
        "busctl --quiet call org.freedesktop.systemd1 /org/freedesktop/systemd1 "
        "org.freedesktop.systemd1.Manager StartTransientUnit 'ssa(sv)a(sa(sv))' "
        "dfs-mount-$1.scope fail 4 PIDs au 2 $1 $PPID Description s 'dfs mount' "
        "DefaultDependencies b false IgnoreOnIsolate b true 0";
    char pid[16];

    snprintf (pid, sizeof pid, "%d", supervisor);
    if (!has_systemd () || service_manager_in_mount_unit () || run (script, pid))
        return 0;
    return fail (
        err, DFS_ESYS,
        "cannot create a systemd scope, so the mount on %s may end with this login",
        dir);
}

int service_manager_reload (dfs_error_t *err)
{
    if (!has_systemd () || run ("systemctl daemon-reload", ""))
        return 0;
    return fail (err, DFS_ESYS, "cannot reload systemd");
}

int service_manager_mount (const char *dir, dfs_error_t *err)
{
    if (run (has_systemd () ? "systemctl start -- \"$(systemd-escape --path "
                              "--suffix=mount \"$1\")\""
                            : "mount \"$1\"",
             dir))
        return 0;
    return fail (err, DFS_ESYS, "cannot mount %s", dir);
}

int service_manager_unmount (const char *dir, dfs_error_t *err)
{
    if (run ("umount --no-canonicalize \"$1\"", dir))
        return 0;
    return fail (
        err, DFS_EINUSE,
        "cannot unmount %s: stop the programs that use it, and repeat this command",
        dir);
}
