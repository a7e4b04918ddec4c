/* SPDX-License-Identifier: MPL-2.0 */
/* Moves the nodes of a host from the cluster's directory to the service directory. The
 * host counts as moved only after the last step, and each earlier step can be repeated.
 * Nothing is deleted, except for an incomplete copy. */
#include <stdlib.h>
#include <string.h>

#include "client/cluster/hosts.h"
#include "client/cluster/membership/host_files.h"
#include "client/cluster/service/apply.h"
#include "client/cluster/service/host_mode.h"
#include "client/tool/tool.h"
#include "common/config/zpl.h"
#include "common/memory.h"

enum { FIND_MS = 120000 };

/* In both scripts, the arguments are the data directories inside $dir. */
static const char find_script[] =
    "to=$want need=0; until test -e \"$to\"; do to=$(dirname \"$to\"); done; "
    "for data; do test \"$dir\" -ef \"$want\" || test ! -e \"$data\" || test -e "
    "\"$want/$data\" || "
    "same_mount \"$data\" \"$to\" || need=$((need + $(du -skD \"$data\" | cut -f 1))); "
    "done; "
    "test $need = 0 || test $((need + need / 10)) -lt $(df -k --output=avail \"$to\" | "
    "tail -n 1) || "
    "{ echo \"$want has no space for the $((need / 1024)) MiB in $dir: set "
    "'service-directory' to "
    "a path on the disk with the data\" >&2; exit 1; }; printf '\\0'";

static const char move_script[] =
    "umask 022; mkdir -p \"$want/run\"; exec 9>\"$want/run/move.lock\"; flock 9; "
    "test \"$dir\" -ef \"$want\" || { "
    "for data; do to=$want/$data; "
    "test -e \"$data/dfs-mark\" || continue; mkdir -p \"${to%/*}\"; "
    "if test -e \"$to/dfs-mark\"; then diff -rq \"$data\" \"$to\" >&2 || "
    "{ echo \"$to already holds other data: move it away\" >&2; exit 4; }; "
    "elif same_mount \"$data\" \"${to%/*}\"; then mv -T \"$data\" \"$to\"; continue; "
    "else rm -rf \"$to.incomplete\"; cp -aT \"$data/\" \"$to.incomplete\"; sync -f "
    "\"$to.incomplete\"; "
    "mv -T \"$to.incomplete\" \"$to\"; sync -f \"$to\"; fi; "
    "mv \"$data/dfs-mark\" \"$data/dfs-mark.copied\"; "
    "echo \"copied $dir/$data to $to; you can delete the original\"; done; "
    /* A disk that is missing now must not get a new label later. */
    "for marks in run/*.marks; do while IFS= read -r data; do case $data in "
    "\"$dir\"/*) data=$want/${data#\"$dir\"/} ;; esac; printf '%s\\n' \"$data\"; "
    "done <\"$marks\" >\"$want/$marks\"; done; copy_files; "
    /* Directories of removed nodes may remain, and must not look like a cluster. */
    "ln -sfT \"$dir\" run/moved; sync -f . \"$want\"; "
    "}; " HOST_CLAIM;

static bool shares_host (const node_t *node, const char *host)
{
    return strcmp (node->config->host, host) == 0 ||
           (node->local && node_is_local (host));
}

static void print_inside (FILE *file, const cluster_t *cluster, const char *path)
{
    const char *name = node_path_below (cluster->dir, path);
    char *quoted = name ? tool_quoted (name) : NULL;

    if (quoted)
        fprintf (file, " %s", quoted);
    free (quoted);
}

/* The keys follow with the next deployment, so the administrator's key stays behind. */
static char *command_for (const nodes_t *nodes, const char *host, const char *body)
{
    const cluster_t *cluster = nodes->cluster;
    const node_t *end = nodes->all + nodes->n;
    const char *files[NODE_FILES];
    char *script = NULL;
    size_t len;
    FILE *file = open_memstream (&script, &len);

    if (!file)
        abort ();
    fputs ("set -e; test $mode = move || exit 0; cd \"$dir\"; same_mount () { test ! "
           "-L \"$1\" && "
           "test \"$(stat -c %m \"$1\")\" = \"$(stat -L -c %m \"$2\")\"; }; copy_files "
           "() { for f in",
           file);
    print_inside (file, cluster, cluster->path);
    for (const node_t *node = nodes->all; node < end; node++) {
        if (!shares_host (node, host))
            continue;
        for (size_t i = node_files (cluster, node, files); i-- > 0;)
            print_inside (file, cluster, files[i]);
        if (strcmp (node->role, "broker") == 0)
            fputs (" keys/master-key", file);
        if (strcmp (node->role, "link") == 0 && !node->local)
            fputs (" " HOST_CLUSTERS, file);
    }
    fputs ("; do test ! -e \"$f\" || cp -a --parents \"$f\" \"$want\"; done; }; set --",
           file);
    for (const node_t *node = nodes->all; node < end; node++)
        for (size_t i = 0; shares_host (node, host) && i < node->config->n_data; i++)
            print_inside (file, cluster, node->config->data[i]);
    fprintf (file, "; %s", body);
    fclose (file);
    char *command = remote_sh (host_mode_script (cluster, script, true));
    free (script);
    return command;
}

/* An absolute path would still name the old place after its directory has moved. */
static int check_relative (const cluster_t *cluster)
{
    char *text = zpl_text (cluster->path, &(dfs_error_t){0}), *rest = text;
    char *prefix = memory_printf ("%s/", cluster->dir);
    int status = 0;

    for (const char *line; status == 0 && (line = strsep (&rest, "\n"));) {
        const char *path = strstr (line, prefix);
        if (path && strncmp (line + strspn (line, " "), "data", 4) == 0 &&
            strchr (" =,\"'", path[-1])) {
            tool_error (cluster->path,
                        "cannot move data directories with absolute paths: delete '%s' "
                        "from the 'data' lines",
                        prefix);
            status = TOOL_EXIT_USAGE;
        }
    }
    free (prefix);
    free (text);
    return status;
}

int move_find (const nodes_t *nodes, const node_view_t *views, size_t *moves)
{
    remote_t *hosts = memory_zalloc (nodes->n * sizeof *hosts);
    size_t n = 0;
    int status = 0;

    for (size_t i = 0; nodes->cluster->service_dir && i < nodes->n; i++) {
        const node_t *node = &nodes->all[i];
        size_t k = 0;
        while (k < n && !shares_host (node, hosts[k].host))
            k++;
        if (k == n && node->chosen && !views[i].systemd &&
            (views[i].labeled || views[i].pid || !views[i].differs))
            hosts[n++] = (remote_t){
                .host = node->config->host,
                .command = command_for (nodes, node->config->host, find_script)};
    }
    if (n > 0)
        remote_run (hosts, n, FIND_MS);
    for (const remote_t *host = hosts; host < hosts + n; host++) {
        if (host->status && host->answered && host->err)
            fprintf (stderr, "%s: %s", host->host, host->err);
        status |= host->status != 0;
        for (size_t i = 0;
             host->out && memchr (host->out, 0, host->out_len) && i < nodes->n; i++)
            if (shares_host (&nodes->all[i], host->host))
                moves[i] = (size_t)(host - hosts) + 1;
    }
    hosts_free (&hosts, n);
    for (size_t i = 0; status == 0 && nodes->cluster->service_dir && i < nodes->n; i++)
        if (moves[i] && strcmp (nodes->cluster->dir, nodes->cluster->service_dir) != 0)
            return check_relative (nodes->cluster);
    return status;
}

int move_host (const nodes_t *nodes, const char *host)
{
    remote_t remote = {.host = host, .command = command_for (nodes, host, move_script)};
    const int status = hosts_run (&remote, 1, 0); /* ssh notices a silent host */

    remote_clear (&remote);
    return status;
}
