/* SPDX-License-Identifier: MPL-2.0 */
/* Runs systemd's command-line tools, so that dfs-mount does not depend on libsystemd.
 */
#include "client/mount/system/service_manager.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/memory.h"
#include "common/process.h"

/* systemd does not see the mounts of another mount namespace. */
static bool has_systemd (void)
{
    struct stat own, init;

    return access ("/run/systemd/system", F_OK) == 0 &&
           stat ("/proc/self/ns/mnt", &own) == 0 &&
           stat ("/proc/1/ns/mnt", &init) == 0 && own.st_ino == init.st_ino;
}

bool service_manager_run (const char *script, const char *argument)
{
    subprocess_t run = {.argv = WORDS ("/bin/sh", "-c", script, "dfs-mount", argument)};

    return process_run (&run, NULL) == DFS_OK;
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
    if (!has_systemd () || service_manager_in_mount_unit () ||
        service_manager_run (script, pid))
        return 0;
    return fail (
        err, DFS_ESYS,
        "cannot create a systemd scope, so the mount on %s may end with this login",
        dir);
}

void service_manager_watch (const char *dir, int supervisor)
{
    char *script = memory_printf (
        "name=$(systemd-escape --path \"$1\") && mkdir -p -m 755 /run/dfs-remount && "
        "umask 022 && echo %.0d >\"/run/dfs-remount/$name\" && "
        "systemctl --no-block %s \"dfs-remount@$name.service\"",
        supervisor, supervisor ? "restart" : "start");

    if (has_systemd () && !service_manager_run (script, dir))
        fprintf (stderr,
                 "dfs-mount: warning: the mount on %s will not return if its processes "
                 "are killed\n",
                 dir);
    free (script);
}

int service_manager_serve (const char *dir, const char *address, dfs_error_t *err)
{
    if (address && inet_pton (AF_INET, address, &(struct in_addr){0}) != 1)
        return fail (err, DFS_EUSAGE, "'%s' is not an IPv4 address such as 192.0.2.20",
                     address);
    if (!has_systemd ())
        return address ? fail (err, DFS_ESYS, "--serve needs systemd") : 0;
    char *script =
        memory_printf ("'" PKGDATADIR "/file-server' %s \"$1\" %s",
                       address ? "install" : "remove", address ? address : "");
    const bool done = service_manager_run (script, dir);
    free (script);
    return done ? 0 : fail (err, DFS_ESYS, "cannot configure the file server");
}

int service_manager_reload (dfs_error_t *err)
{
    if (!has_systemd () || service_manager_run ("systemctl daemon-reload", ""))
        return 0;
    return fail (err, DFS_ESYS, "cannot reload systemd");
}

int service_manager_mount (const char *dir, dfs_error_t *err)
{
    if (service_manager_run (has_systemd ()
                                 ? "systemctl start -- \"$(systemd-escape --path "
                                   "--suffix=mount \"$1\")\""
                                 : "mount \"$1\"",
                             dir))
        return 0;
    return fail (err, DFS_ESYS, "cannot mount %s", dir);
}

int service_manager_unmount (const char *dir, dfs_error_t *err)
{
    if (service_manager_run ("umount --no-canonicalize \"$1\"", dir))
        return 0;
    return fail (
        err, DFS_EINUSE,
        "cannot unmount %s: stop the programs that use it, and repeat this command",
        dir);
}
