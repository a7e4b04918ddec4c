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
#include "client/tool/tool.h"
#include "common/hash/digest.h"
#include "common/memory.h"

#define SYSTEMD_RUNS "/run/systemd/system"
#define LOCAL_MS     60000

/* `foreign DIR` succeeds if DIR holds the configuration of another cluster. */
#define FOREIGN                                                                        \
    "foreign () { test -r \"$1/cluster.cfg\" && "                                      \
    "! tr -d '\\0' <\"$1/cluster.cfg\" | grep -qi \"$id\"; }; "

#define REMOVE(dir)                                                                    \
    " (to remove that cluster, run 'sudo dfs-cluster destroy --here " dir "' there)"

static const char decide[] = FOREIGN
    "mode=plain why= link=; "
    "case $(command -v dfs-cluster) in "
    "/usr/bin/* | /bin/*) link=/etc/dfs ;; "
    "/usr/local/bin/*) link=/usr/local/etc/dfs ;; esac; "
    "if test ! -d " SYSTEMD_RUNS "; then :; "
    /* A copy of the cluster with its own data, as in a recovery drill, is no service.
     */
    "elif { test \"$link\" -ef \"$dir\" || { test -L \"$link\" && "
    "{ test \"$link\" -ef \"$want\" || test -r \"$link/cluster.cfg\"; } && "
    "{ test \"$dir/run/moved\" -ef \"$dir\" || "
    "! ls \"$dir\"/data/*/dfs-mark >/dev/null 2>&1; }; }; } && ! foreign \"$link\" && "
    "test \"$(stat -L -c %U \"$link\" 2>&1)\" = dfs && test \"$(id -un)\" != dfs; "
    "then mode=service dir=$(readlink -f \"$link\"); "
    "elif test -z \"$want\"; then :; "
    "elif test -z \"$link\" || test -e \"$dir/bin/dfs-cluster\" || "
    "! id dfs >/dev/null 2>&1; "
    "then why='dfs-server is not installed in /usr or /usr/local'; "
    "elif foreign \"$want\"; then why=\"$want holds another cluster" REMOVE ("$want") "\"; "
    "elif test -L \"$link\" && test ! -e \"$link\"; "
    "then why=\"$link leads to a missing directory, whose disk is not mounted or whose "
    "cluster was deleted" REMOVE ("$link") "\"; "
    "elif { test ! \"$link\" -ef \"$want\" || test ! \"$link\" -ef \"$dir\"; } && "
    "{ test -L \"$link\" || test -n \"$(ls -A \"$link\" 2>/dev/null)\"; }; "
    "then why=\"$link is in use for another directory" REMOVE ("$link") "\"; "
    "elif test $(id -u) != 0 && test -O \"$want/keys/user-admin_secret\"; "
    "then why=\"$want is the administration directory of $(id -un)\"; "
    "elif test $(id -u) != 0 && ! sudo -n true 2>/dev/null; "
    "then why=\"$(id -un) cannot use sudo without a password\"; "
    "elif ls \"$dir\"/run/*.marks >/dev/null 2>&1; then mode=move; "
    "else mode=new dir=$want; fi; ";

/* The PATH of sudo may lack /usr/local/bin. Only root may have been able to read the
 * configuration. */
static const char as_root[] =
    FOREIGN "case $link in /usr/local/*) PATH=/usr/local/bin:$PATH ;; esac; "
            "if foreign \"$dir\"; then "
            "echo \"$dir already holds another cluster" REMOVE ("$dir") "\" >&2; exit 4; fi; cd /; ";

static char *decide_and (const cluster_t *cluster, const char *script)
{
    char id[2 * sizeof cluster->id + 1], *own = program_directory ();
    char *programs = tool_quoted (own), *dir = tool_quoted (cluster->dir);
    char *want = tool_quoted (cluster->service_dir ? cluster->service_dir : "");

    digest_hex (cluster->id, sizeof cluster->id, id);
    char *text = memory_printf ("PATH=\"$PATH\":%s dir=%s want=%s id=%s; %s%s",
                                programs, dir, want, id, decide, script);
    free (want);
    free (dir);
    free (programs);
    free (own);
    return text;
}

char *host_mode_script (const cluster_t *cluster, const char *script, bool moving)
{
    char *quoted = tool_quoted (script), *check = tool_quoted (as_root);
    char *run = memory_printf (
        "%sscript=%s sudo=; case $mode in service | new%s) script=%s$script; "
        "test $(id -u) = 0 || sudo='sudo -n' ;; "
        "*) as_owner \"$dir\"; script='PATH=$dir/bin:$PATH; '$script ;; esac; "
        "exec $sudo env dir=\"$dir\" want=\"$want\" link=\"$link\" id=$id mode=$mode "
        "why=\"$why\" sh -c \"$script\"",
        HOST_AS_OWNER, quoted, moving ? " | move" : "", check);
    char *text = decide_and (cluster, run);

    free (run);
    free (check);
    free (quoted);
    return text;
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
    remote_here (decide_and (cluster, "readlink -mn \"$dir\""), LOCAL_MS, &dir, NULL);
    const bool own = !*dir || strcmp (dir, cluster->dir) == 0;
    free (dir);
    return own;
}

int host_mode_claim (const cluster_t *cluster, dfs_error_t *err)
{
    if (!host_mode_has_systemd () || !cluster->service_dir || geteuid () != 0 ||
        host_mode_is_service (cluster) || !host_mode_is_own_directory (cluster))
        return DFS_OK;
    return remote_here (decide_and (cluster, "test $mode = new || exit 0; " HOST_CLAIM),
                        LOCAL_MS, NULL, err);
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
