/* SPDX-License-Identifier: MPL-2.0 */
/* All nodes learn of a new broker before it can vote, and a leaving broker loses its
 * vote before it is stopped. */
#include "client/cluster/membership/brokers.h"

#include <stdlib.h>
#include <string.h>

#include "client/cluster/lifecycle.h"
#include "client/cluster/process.h"
#include "client/tool/admin/node_versions.h"
#include "client/tool/tool.h"
#include "common/clock.h"
#include "common/units.h"
#include "msgs/features.h"

#define RETRY_TIME (60 * SEC)
enum { RETRY_MS = 300 };

dfs_t *brokers_connect (const cluster_t *cluster, dfs_status_t *status)
{
    dfs_error_t err = {0};
    dfs_t *dfs = dfs_open (&(dfs_options_t){.config = cluster->path}, &err);

    if (!dfs || dfs_status (dfs, status, &err) < 0) {
        wrap (&err, "this command needs a running cluster with a quorum");
        exit (tool_fail (NULL, &err));
    }
    return dfs;
}

const dfs_broker_info_t *brokers_find (const dfs_status_t *status, const char *name)
{
    for (size_t i = 0; i < status->n_brokers; i++)
        if (strcmp (status->brokers[i].name, name) == 0)
            return &status->brokers[i];
    return NULL;
}

static size_t count_voters (const dfs_status_t *status)
{
    size_t n = 0;

    for (size_t i = 0; i < status->n_brokers; i++)
        n += status->brokers[i].voter;
    return n;
}

/* Repeats STEP while the brokers are reloading, connecting to each other or electing.
 */
static int retry (int (*step) (dfs_t *dfs, const char *name, dfs_error_t *err),
                  dfs_t *dfs, const char *name)
{
    uint64_t deadline = clock_mono () + RETRY_TIME;
    dfs_error_t err = {0};
    int rc;

    while (
        (rc = step (dfs, name, &err)) < 0 && clock_mono () < deadline &&
        (rc == DFS_ENOENT || dfs_error_status (rc) == dfs_error_status (DFS_EUNAVAIL)))
        process_pause (RETRY_MS);
    return rc < 0 ? tool_fail (name, &err) : 0;
}

/* --- adding --- */

static int promote (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    return dfs_broker_replace (dfs, name, NULL, NULL, err);
}

int brokers_admit (dfs_t *dfs, nodes_t *nodes, const char *name)
{
    int status = lifecycle_ensure (nodes);

    if (status != 0)
        return status;
    tool_say ("waiting for broker %s to receive the metadata\n", name);
    return retry (promote, dfs, name);
}

/* --- removing --- */

static int take_vote (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    dfs_status_t status = {0};
    int rc = dfs_status (dfs, &status, err);
    const dfs_broker_info_t *leaving = brokers_find (&status, name), *next = NULL;

    for (size_t i = 0; i < status.n_brokers; i++) {
        const dfs_broker_info_t *broker = &status.brokers[i];
        if (broker->voter && strcmp (broker->role, "follower") == 0 &&
            (!next || broker->log_index > next->log_index))
            next = broker;
    }
    if (next && leaving && strcmp (leaving->role, "leader") == 0)
        rc = dfs_broker_transfer (dfs, next->name, err);
    dfs_status_clear (&status);
    return rc < 0 ? rc : dfs_broker_remove (dfs, name, err);
}

int brokers_dismiss (dfs_t *dfs, const char *name)
{
    return retry (take_vote, dfs, name);
}

/* The leader checks the quorum too, but a refused command should change nothing. */
int brokers_check_removal (const dfs_status_t *status, const nodes_t *nodes, bool force)
{
    size_t staying = 0, staying_up = 0, leaving_up = 0;
    const char *name = NULL;

    for (size_t i = 0; i < status->n_brokers; i++) {
        const dfs_broker_info_t *broker = &status->brokers[i];
        const cluster_node_t *node = cluster_broker (nodes->cluster, broker->name);
        const bool up = strcmp (broker->role, "down") != 0;
        if (broker->voter && node &&
            nodes->all[node - nodes->cluster->brokers].chosen) {
            name = broker->name;
            leaving_up += up;
        } else if (broker->voter) {
            staying++;
            staying_up += up;
        }
    }
    if (name && staying == 0)
        tool_error (name, "cannot remove the only voting broker");
    else if (name && staying_up <= staying / 2)
        tool_error (name,
                    "the quorum needs this broker, because only %zu of the %zu other "
                    "voters are up",
                    staying_up, staying);
    else if (leaving_up > 0 && staying < 3 && !force)
        tool_error (name,
                    "the metadata and the small files in it would have only %zu "
                    "replica%s, and any broker failure would stop the cluster; add a "
                    "broker first, or use --force",
                    staying, staying == 1 ? "" : "s");
    else
        return 0;
    return dfs_error_status (DFS_EINUSE);
}

/* --- both directions --- */

/* Older nodes do not reload their list of brokers. */
int brokers_check_versions (dfs_t *dfs)
{
    dfs_error_t err = {0};
    node_versions_t versions;
    int rc = node_versions_query (dfs, &versions, &err);

    for (size_t i = 0; rc == 0 && i < versions.n; i++)
        if (versions.all[i].level > 0 && versions.all[i].level < FEATURE_BROKER_CHANGES)
            rc = fail (
                &err, DFS_EVERSION,
                "%s runs an older version of dfs: run 'dfs-cluster upgrade' first",
                versions.all[i].node);
    node_versions_clear (&versions);
    return rc < 0 ? tool_fail (NULL, &err) : 0;
}

void brokers_print_voters (dfs_t *dfs)
{
    dfs_status_t status = {0};

    if (dfs_status (dfs, &status, NULL) == 0) {
        size_t voters = count_voters (&status);
        tool_say ("the cluster has %zu voting broker%s, and needs %zu for a quorum\n",
                  voters, voters == 1 ? "" : "s", voters / 2 + 1);
    }
    dfs_status_clear (&status);
}
