/* SPDX-License-Identifier: MPL-2.0 */
/* Removes nodes, on the main thread. The cluster gives a node up before it is stopped,
 * and its key is deleted last. */
#include <dirent.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cluster/membership/brokers.h"
#include "client/cluster/membership/change.h"
#include "client/cluster/membership/reconfigure.h"
#include "client/cluster/process.h"
#include "client/tool/tool.h"
#include "common/clock.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/units.h"

#define REPORT_INTERVAL (5 * SEC)
#define STALL_TIME      (300 * SEC) /* longer than repair waits for a stopped worker */

static int remove_member (const change_t *self, const char *name, bool force,
                          dfs_error_t *err)
{
    const int rc = force ? dfs_worker_abandon (self->dfs, name, err)
                         : dfs_worker_remove (self->dfs, name, err);

    return rc == DFS_ENOENT ? 0 : rc;
}

/* The leader refuses the removal for as long as data depends on the worker. */
static int await_removal (change_t *self, const char *name)
{
    const dfs_status_t *status = &self->status;
    uint64_t left = UINT64_MAX, progress_at = 0, report_at = 0;
    dfs_error_t err = {0};
    int rc;

    while ((rc = remove_member (self, name, false, &err)) == DFS_EINUSE) {
        process_pause (CHANGE_POLL_MS);
        if (change_refresh (self) != 0)
            return TOOL_EXIT_FAILED;
        const uint64_t now = clock_mono (), before = left;
        left = status->chunks_moving + status->chunks_under_replicated;
        if (left < before || status->repair_bytes_per_second > 0)
            progress_at = now;
        if (status->chunks_lost > 0 || now - progress_at > STALL_TIME) {
            for (size_t i = 0; i < status->n_notes; i++)
                tool_error (NULL, "note: %s", status->notes[i]);
            rc = fail (&err, status->chunks_lost ? DFS_ELOST : DFS_ETIMEOUT,
                       "the drain cannot finish: fix the cause and run the command "
                       "again, or cancel it with 'dfs-client admin worker undrain %s'",
                       name);
            break;
        }
        if (now >= report_at) {
            tool_say ("draining worker %s: %" PRIu64 " replicas to move\n", name, left);
            report_at = now + REPORT_INTERVAL;
        }
    }
    return rc < 0 ? tool_fail (name, &err) : 0;
}

/* All workers drain together, so that no replica moves from one of them to another.
 * Only a worker that is dead from the start is given up by force. */
static int release_workers (change_t *self, const nodes_t *nodes, bool drain)
{
    dfs_error_t err = {0};
    int status = 0;

    EACH_CHOSEN (node, nodes) {
        const char *name = node->config->name;
        const dfs_worker_info_t *worker = change_worker (self, name);
        if (worker && (!drain || (self->force && strcmp (worker->state, "dead") == 0)
                           ? remove_member (self, name, self->force, &err)
                           : dfs_worker_drain (self->dfs, name, true, &err)) < 0)
            return tool_fail (name, &err);
    }
    EACH_CHOSEN (node, nodes)
        if (status == 0 && drain && change_is (node, "worker"))
            status = await_removal (self, node->config->name);
    return status;
}

/* The file is read only now, because it may have been edited during the drain. */
static int unconfigure (const change_t *self, const nodes_t *nodes, bool commit)
{
    draft_t draft = draft_open (self->dir);
    dfs_error_t err = {0};
    int status = 0;

    EACH_CHOSEN (node, nodes) {
        char *path =
            node_path (self->cluster->run_dir, node->config->name, DRAFT_RETIRED);
        if (commit && io_replace (path, "", 0, 0644, &err) < 0)
            status = tool_fail (NULL, &err);
        free (path);
        draft_remove (&draft, node);
    }
    if (!draft.text)
        wrap (&draft.err, "the remaining nodes would not be a valid cluster");
    if (status == 0)
        status = commit ? draft_commit (&draft) : draft_check (&draft);
    draft_clear (&draft);
    return status;
}

int change_finish_removal (const change_t *self)
{
    const int status = reconfigure_spread (self->dir, NULL);
    cluster_t *cluster = node_cluster (self->dir);
    DIR *dir = status == 0 ? opendir (cluster->run_dir) : NULL;

    for (const struct dirent *entry; dir && (entry = readdir (dir));) {
        const char *suffix = strrchr (entry->d_name, '.');
        char name[sizeof entry->d_name];
        if (!suffix || strcmp (suffix, DRAFT_RETIRED) != 0)
            continue;
        snprintf (name, sizeof name, "%.*s", (int)(suffix - entry->d_name),
                  entry->d_name);
        if (!cluster_broker (cluster, name) && !cluster_worker (cluster, name)) {
            reconfigure_drop_keys (cluster, "broker", name);
            reconfigure_drop_keys (cluster, "worker", name);
        }
    }
    if (dir)
        closedir (dir);
    cluster_destroy (&cluster);
    return status;
}

static void report (const change_t *self, const node_t *node)
{
    const cluster_node_t *config = node->config;
    char id[2 * sizeof self->cluster->id + 1];

    tool_say ("removed %s %s%s\n", node->role, config->name,
              config->n_data > 0 ? "; its data directories were not deleted" : "");
    if (change_is (node, "broker") && !node_is_local (config->host))
        tool_say ("%s still has the brokers' secrets, including any master key file; "
                  "if it was stolen, continue with 'dfs-cluster rotate-hmac'\n",
                  config->host);
    digest_hex (self->cluster->id, sizeof self->cluster->id, id);
    if (config->bucket.url)
        tool_say ("the objects below %s/%s/%s/ were not deleted: %s\n",
                  config->bucket.url, id, config->name,
                  self->force ? "they may be the only replicas of some chunks"
                              : "delete them at the provider, unless this cluster is a "
                                "copy of one that still uses them");
}

/* Dismisses the brokers of NODES, stops the nodes, and revokes the keys that stay on an
 * unreachable host. */
static int dismiss (change_t *self, nodes_t *nodes)
{
    const char *host = change_next (nodes, NULL)->config->host;
    int status = 0;

    EACH_CHOSEN (node, nodes)
        if (status == 0 && change_is (node, "broker"))
            status = brokers_dismiss (self->dfs, node->config->name);
    if (status == 0)
        status = change_retire (nodes);
    if (status == 0 && !reconfigure_host_answers (host))
        status = change_renew_users (self, nodes);
    return status;
}

int change_remove (change_t *self, nodes_t *nodes, bool drain)
{
    int status = unconfigure (self, nodes, false);

    if (status != 0 || self->dry_run)
        return status;
    /* Stolen keys must not stay valid during a drain, which can take hours. */
    if (self->stolen)
        status = dismiss (self, nodes);
    if (status == 0)
        status = release_workers (self, nodes, drain);
    if (status == 0 && !self->stolen)
        status = dismiss (self, nodes);
    if (status == 0)
        status = unconfigure (self, nodes, true);
    if (status == 0)
        status = change_finish_removal (self);
    EACH_CHOSEN (node, nodes)
        if (status == 0)
            report (self, node);
    return status;
}
