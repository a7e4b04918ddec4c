/* SPDX-License-Identifier: MPL-2.0 */
/* The units read SYSCONFDIR/dfs/cluster.cfg. A directory is therefore the service
 * directory if SYSCONFDIR/dfs leads to it and it belongs to the user dfs. */
#include "client/cluster/service/host_mode.h"

#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cluster/node.h"
#include "client/cluster/program.h"
#include "client/cluster/remote.h"
#include "common/hash/digest.h"
#include "common/memory.h"

#define SYSTEMD_RUNS "/run/systemd/system"
#define LOCAL_MS     60000

/* Returns a command that calls FUNCTION with the arguments of decide_mode. */
static char *with_cluster (const cluster_t *cluster, const char *const *function)
{
    char id[2 * sizeof cluster->id + 1], *programs = program_directory ();

    digest_hex (cluster->id, sizeof cluster->id, id);
    char *command =
        remote_words (remote_words (NULL, function),
                      WORDS (programs, cluster->dir,
                             cluster->service_dir ? cluster->service_dir : "", id));
    free (programs);
    return command;
}

static int run_here (const cluster_t *cluster, const char *const *function, char **out,
                     dfs_error_t *err)
{
    char *command = with_cluster (cluster, function);
    const int rc = remote_here (WORDS ("/bin/sh", "-c", command), LOCAL_MS, out, err);

    free (command);
    return rc;
}

char *host_mode_command (const cluster_t *cluster, bool moving)
{
    return remote_words (
        with_cluster (cluster, WORDS (SH (switch_account))),
        WORDS (strrchr (cluster->path, '/') + 1, SH_FLAG (moving), SH (in_account)));
}

bool host_mode_has_systemd (void)
{
    return access (SYSTEMD_RUNS, F_OK) == 0;
}

bool host_mode_is_own_directory (const cluster_t *cluster)
{
    char *dir = NULL;

    if (!host_mode_has_systemd ())
        return true;
    run_here (cluster, WORDS (SH (print_directory)), &dir, NULL);
    const bool own = !*dir || strcmp (dir, cluster->dir) == 0;
    free (dir);
    return own;
}

int host_mode_claim (const cluster_t *cluster, dfs_error_t *err)
{
    if (!host_mode_has_systemd () || !cluster->service_dir || geteuid () != 0 ||
        host_mode_is_service (cluster) || !host_mode_is_own_directory (cluster))
        return DFS_OK;
    return run_here (cluster, WORDS (SH (claim_if_new)), NULL, err);
}

bool host_mode_is_service (const cluster_t *cluster)
{
    struct stat link, dir;

    if (!host_mode_has_systemd () || stat (SYSCONFDIR "/dfs", &link) < 0 ||
        stat (cluster->dir, &dir) < 0 || link.st_dev != dir.st_dev ||
        link.st_ino != dir.st_ino)
        return false;
    const struct passwd *user = getpwnam ("dfs");
    return user && user->pw_uid == dir.st_uid && user->pw_uid != geteuid ();
}

bool host_mode_is_hidden (const char *path)
{
    static const char *const hidden[] = {"/home",    "/root", "/tmp",
                                         "/var/tmp", "/run",  "/dev"};

    for (size_t i = 0; i < sizeof hidden / sizeof *hidden; i++)
        if (strcmp (path, hidden[i]) == 0 || node_path_below (hidden[i], path))
            return true;
    return false;
}
