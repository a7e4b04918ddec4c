/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cluster/lifecycle.h"
#include "client/cluster/process.h"
#include "client/lib/dfs.h"
#include "client/tool/tool.h"
#include "common/clock.h"
#include "common/io.h"
#include "common/units.h"

#define POLL_MS 200
#define ASK_MS  5000
#define TELL_MS 3000 /* who waits for longer is told why */

static bool is_down (const dfs_status_t *status, const char *name)
{
    bool down = false;

    for (size_t i = 0; i < status->n_brokers; i++)
        down |= strcmp (status->brokers[i].name, name) == 0 &&
                strcmp (status->brokers[i].role, "down") == 0;
    for (size_t i = 0; i < status->n_workers; i++)
        down |= strcmp (status->workers[i].name, name) == 0 &&
                strcmp (status->workers[i].state, "dead") == 0;
    return down;
}

/* A worker with several disks may need a restart to end the fault of one of them. */
static bool is_own_disk (const dfs_condition_t *condition, const node_t *node)
{
    return node && condition->n_objects > 1 &&
           strncmp (condition->code, "DISK_", strlen ("DISK_")) == 0 &&
           strcmp (condition->objects[0], node->config->name) == 0;
}

/* Returns the first condition under which NODE (NULL: any node) must not stop, or NULL.
 */
static const dfs_condition_t *obstacle (const dfs_status_t *status, const node_t *node)
{
    const dfs_health_t *health = dfs_status_health (status);

    for (size_t i = 0; i < health->n_conditions; i++)
        if (health->conditions[i].blocks_restart &&
            !is_own_disk (&health->conditions[i], node))
            return &health->conditions[i];
    return NULL;
}

int lifecycle_whole (const nodes_t *nodes, unsigned timeout_ms)
{
    return lifecycle_spare (nodes, NULL, timeout_ms);
}

int lifecycle_spare (const nodes_t *nodes, const node_t *node, unsigned timeout_ms)
{
    uint64_t begun = clock_mono (), end = begun + timeout_ms * MS;
    bool told = false;
    dfs_options_t options = {.config = nodes->cluster->path, .timeout_ms = ASK_MS};
    char why[512] = "";
    do {
        dfs_error_t err = {0};
        dfs_status_t status;
        memset (&status, 0, sizeof status);
        dfs_t *dfs = dfs_open (&options, &err);
        int rc = dfs ? dfs_status (dfs, &status, &err) : -1;
        bool healthy = rc == 0 && (!obstacle (&status, node) ||
                                   (node && is_down (&status, node->config->name)));
        if (obstacle (&status, node))
            snprintf (why, sizeof why, "health is %s: %s", status.health,
                      obstacle (&status, node)->text);
        else
            snprintf (why, sizeof why, "%s", err.text);
        dfs_status_clear (&status);
        dfs_close (&dfs);
        if (healthy)
            return 0;
        if (!told && clock_mono () - begun > TELL_MS * MS) {
            tool_say ("waiting for the cluster to become healthy: %s\n", why);
            told = true;
        }
        process_pause (POLL_MS);
    } while (clock_mono () < end);
    tool_error (NULL, "timed out waiting for the cluster to become healthy: %s", why);
    return dfs_error_status (DFS_ETIMEOUT);
}

/* This file exists while a node is being restarted. */
static char *restart_note (const nodes_t *nodes, const node_t *node)
{
    return node_path (nodes->cluster->run_dir, node->config->name, ".restarting");
}

int lifecycle_resume (nodes_t *nodes)
{
    int status = 0;

    for (node_t *node = nodes->all; node < nodes->all + nodes->n; node++) {
        char *note = restart_note (nodes, node);
        if (status == 0 && access (note, F_OK) == 0) {
            node->chosen = true;
            status = lifecycle_ensure (nodes);
            *node = (node_t){node->config, node->role, .local = node->local};
            unlink (note);
        }
        free (note);
    }
    return status;
}

int lifecycle_again (nodes_t *nodes, node_t *node, unsigned stop_ms, unsigned start_ms)
{
    char *note = restart_note (nodes, node);

    io_replace (note, "", 0, 0644, NULL);
    node->chosen = true;
    int status = lifecycle_stop (nodes, stop_ms);
    if (status == 0)
        status = lifecycle_start (nodes, start_ms);
    unlink (note);
    free (note);
    node->chosen = false;
    node->child = 0;
    node->started = false;
    node->missing = false;
    return status;
}

static int roll_role (nodes_t *nodes, const bool *wanted, const char *role,
                      unsigned stop_ms, unsigned start_ms)
{
    int status = 0;
    for (size_t i = 0; i < nodes->n && status == 0; i++) {
        node_t *node = &nodes->all[i];
        if (!wanted[i] || strcmp (node->role, role))
            continue;
        if ((status = lifecycle_whole (nodes, start_ms)))
            break;
        status = lifecycle_again (nodes, node, stop_ms, start_ms);
    }
    return status;
}

int lifecycle_roll (nodes_t *nodes, unsigned stop_ms, unsigned start_ms)
{
    bool *wanted = calloc (nodes->n, sizeof *wanted);
    assert (wanted);
    for (size_t i = 0; i < nodes->n; i++) {
        wanted[i] = nodes->all[i].chosen;
        nodes->all[i].chosen = false;
    }
    int status = lifecycle_resume (nodes);
    if (status == 0)
        status = roll_role (nodes, wanted, "worker", stop_ms, start_ms);
    if (status == 0)
        status = roll_role (nodes, wanted, "broker", stop_ms, start_ms);
    if (status == 0)
        status = roll_role (nodes, wanted, "gateway", stop_ms, start_ms);
    if (status == 0)
        status = roll_role (nodes, wanted, "link", stop_ms, start_ms);
    if (status == 0)
        status = lifecycle_whole (nodes, start_ms);
    free (wanted);
    return status;
}
