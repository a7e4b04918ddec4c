/* SPDX-License-Identifier: MPL-2.0 */
/* The leader lists the mounts, so those of other clusters are left alone. A mount that
 * systemd could not start again stays mounted, and is only flushed. */
#include "client/cluster/shutdown/mounts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/hosts.h"
#include "client/cluster/service/host_mode.h"
#include "client/lib/internal.h"
#include "client/tool/tool.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/flush.h"

#define STOPPED_UNITS "/run/dfs-stopped-units"

enum {
    POLL_US = 200000,
    SKEW_S = 3, /* between hosts that power off together */
    REQUEST_MS = 10000,
    RESUME_MS = 30000,
    COMMAND_MAX = 30000, /* fits into one argument after quoting */
};

/* A server has only the keys of its nodes, and a workstation may have none of them. */
dfs_t *mounts_connect (const cluster_t *cluster)
{
    dfs_options_t options = {
        .config = cluster->path, .user = FLUSH_NODE_USER, .timeout_ms = REQUEST_MS};
    dfs_error_t err;
    dfs_t *dfs = dfs_open (&options, &err);

    options.user = NULL;
    if (!dfs && (err.code == DFS_ECONFIG || err.code == DFS_EAUTH))
        dfs = dfs_open (&options, &err);
    if (!dfs)
        tool_error (NULL, "cannot reach the mounts: %s", err.text);
    return dfs;
}

remote_t *mounts_hosts (const nodes_t *nodes, char *command, size_t *n)
{
    remote_t *hosts = hosts_script (nodes, memory_strdup (command), n);

    for (size_t i = 0; i < nodes->n; i++)
        if (nodes->all[i].local) {
            hosts[(*n)++].command = memory_strdup (command);
            break;
        }
    free (command);
    return hosts;
}

/* Returns the owned result of ESCAPE for a text that a mount has sent. */
static char *escaped (ProtobufCBinaryData text, char *(*escape) (const char *))
{
    char *plain =
        memory_printf ("%.*s", (int)text.len, text.len ? (char *)text.data : "");
    char *result = escape (plain);

    free (plain);
    return result;
}

static char *describe (const Dfs__MountRow *row)
{
    if (!row->state)
        return memory_printf ("the client at %s", row->peer);
    char *host = escaped (row->state->host, tool_shown);
    char *path = escaped (row->state->path, tool_shown);
    char *text = memory_printf ("mount %s:%s", host, path);

    free (host);
    free (path);
    return text;
}

/* Polls until the round NUMBER ends, or until DEADLINE. Returns NULL after a failure.
 */
static Dfs__FlushReply *run_round (dfs_t *dfs, uint32_t number, uint64_t deadline)
{
    Dfs__FlushReply *reply;
    dfs_error_t err;

    while (flush_request (dfs, number, &reply, &err) == 0) {
        if (!reply->pending || clock_mono () >= deadline)
            return reply;
        dfs__flush_reply__free_unpacked (reply, NULL);
        usleep (POLL_US);
    }
    tool_error (NULL, "cannot reach the mounts: %s", err.text);
    return NULL;
}

int mounts_list (const cluster_t *cluster)
{
    dfs_t *dfs = mounts_connect (cluster);
    Dfs__FlushReply *list =
        dfs ? run_round (dfs, 0, clock_mono () + RESUME_MS * MS) : NULL;
    const int n = list && (list->total || !list->pending) ? (int)list->total : -1;

    for (size_t i = 0; list && i < list->n_mounts; i++) {
        char *name = describe (list->mounts[i]);
        tool_error (NULL, "%s still uses the cluster", name);
        free (name);
    }
    dfs__flush_reply__free_unpacked (list, NULL);
    dfs_close (&dfs);
    return n;
}

static char *stop_command (const cluster_t *cluster, const Dfs__FlushReply *list,
                           unsigned wait_s, bool dry_run)
{
    char seconds[16];

    snprintf (seconds, sizeof seconds, "%u", wait_s);
    char *command =
        remote_script (cluster, WORDS (SH (stop_mounts), STOPPED_UNITS, seconds,
                                       SH_FLAG (tool_common.quiet), SH_FLAG (dry_run)));
    for (size_t i = 0; i < list->n_mounts && strlen (command) < COMMAND_MAX; i++) {
        if (!list->mounts[i]->state)
            continue;
        char *host = escaped (list->mounts[i]->state->host, memory_strdup);
        char *path = escaped (list->mounts[i]->state->path, memory_strdup);
        command = remote_words (command, WORDS (host, path));
        free (host);
        free (path);
    }
    return command;
}

int mounts_stop (dfs_t *dfs, const nodes_t *nodes, unsigned wait_s, bool dry_run)
{
    Dfs__FlushReply *list = run_round (dfs, 0, clock_mono () + wait_s * SEC);
    size_t n;

    if (!list)
        return TOOL_EXIT_FAILED;
    remote_t *hosts =
        mounts_hosts (nodes, stop_command (nodes->cluster, list, wait_s, dry_run), &n);
    const int status = list->n_mounts ? hosts_run (hosts, n, wait_s * 1000) : 0;
    for (size_t i = 0; dry_run && i < list->n_mounts; i++) {
        char *name = describe (list->mounts[i]);
        printf ("%s: %s\n", name,
                list->mounts[i]->state ? "would commit its writes"
                                       : "is too old to commit its writes on request");
        free (name);
    }
    hosts_free (&hosts, n);
    dfs__flush_reply__free_unpacked (list, NULL);
    return status;
}

static int report (const Dfs__MountRow *row)
{
    char *name = describe (row);
    const char *why = !row->state                      ? "it runs an earlier release"
                      : !row->done && !row->responsive ? "it does not respond"
                      : !row->done                     ? "it did not finish in time"
                      : row->state->uncommitted
                          ? "a commit has failed, or a program is rewriting a file"
                          : NULL;

    if (why) {
        fputs (log_priority (LOG_WARN), stderr);
        tool_error (NULL, "%s may still hold writes, because %s", name, why);
    } else
        tool_say ("%s: committed its writes\n", name);
    free (name);
    return why ? TOOL_EXIT_FAILED : 0;
}

int mounts_flush (dfs_t *dfs, unsigned wait_s)
{
    const uint64_t deadline = clock_mono () + wait_s * SEC;
    Dfs__FlushReply *reply = run_round (dfs, 0, deadline);
    int status = 0;

    if (reply && reply->total > 0) {
        tool_say ("waiting up to %u s for the mounts to commit their writes\n", wait_s);
        fflush (stdout);
        dfs__flush_reply__free_unpacked (reply, NULL);
        sleep (SKEW_S);
        reply = run_round (dfs, 1, clock_mono () + wait_s * SEC);
    }
    if (!reply)
        return TOOL_EXIT_FAILED;
    for (size_t i = 0; i < reply->n_mounts; i++)
        tool_worst (&status, report (reply->mounts[i]));
    if (reply->total > reply->n_mounts)
        tool_say ("%zu more mounts are not shown\n", reply->total - reply->n_mounts);
    dfs__flush_reply__free_unpacked (reply, NULL);
    return status;
}

void mounts_resume (const cluster_t *cluster)
{
    dfs_error_t err;

    if (!host_mode_is_service (cluster) || access (STOPPED_UNITS, F_OK) < 0)
        return;
    tool_say ("starting the mounts and services that the shutdown has stopped\n");
    if (remote_here (WORDS (SH (resume_mounts), STOPPED_UNITS), RESUME_MS, NULL, &err) <
        0)
        tool_error (NULL, "warning: %s", err.text);
}
