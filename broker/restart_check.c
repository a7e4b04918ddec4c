/* SPDX-License-Identifier: MPL-2.0 */
/* A broker whose data directory is gone stops. After the loss of its database, a broker
 * with peers restarts. A single broker keeps serving from the open descriptor, so that
 * the metadata can still be backed up. */
#include "broker/restart_check.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "broker/broker.h"
#include "common/daemon/incidents.h"
#include "common/daemon/recheck.h"
#include "msgs/auth/node_files.h"

#define DATABASE "namespace/data.mdb"

void restart_check_note_database (restart_check_t *self)
{
    self->database = recheck_inode (self->node->data[0], DATABASE);
}

static int check_data (restart_check_t *self, dfs_error_t *err)
{
    static const char *const names[] = {"lock",
                                        "journal",
                                        "witness",
                                        "namespace/data.mdb",
                                        "namespace/lock.mdb",
                                        "locations/data.mdb",
                                        "locations/lock.mdb",
                                        NULL};
    const char *dir = self->node->data[0];
    const uint64_t database = self->database;
    const int rc = recheck_access (dir, names, err);

    if (rc < 0)
        return rc;
    const bool replaced = database && database != recheck_inode (dir, DATABASE) &&
                          database == self->database;
    if (replaced && heal_has_peers (self->heal)) {
        fail (err, DFS_EDAMAGED, "%s/" DATABASE " was deleted or replaced", dir);
        fatal_report (self->fatal, err);
        return err->code;
    }
    if (replaced)
        return fail (err, DFS_EIO,
                     "%s/" DATABASE " was deleted or replaced: run 'dfs-client admin "
                     "backup' now, and then replace the broker",
                     dir);
    return journal_recheck (self->journal, err);
}

/* Without such a broker, a damaged namespace may be the best one that is left. */
static bool has_intact_peer (const restart_check_t *self)
{
    journal_stats_t journal;

    journal_stats (self->journal, &journal);
    return journal_other_well (&journal) != 0;
}

static int check (void *arg, dfs_error_t *err)
{
    restart_check_t *self = arg;
    const char *name = self->node->name, *dir = self->node->data[0];
    char path[PATH_MAX];

    snprintf (path, sizeof path, "%s/lock", dir);
    if (recheck_file (self->lock_fd, path, err) < 0) {
        fatal_report (self->fatal, err);
        return err->code;
    }
    if (recheck_host_mount (dir, &self->device, err) < 0)
        return RECHECK_RESTART;
    if (recheck_file_system (path, err) < 0)
        return err->code;
    heal_label (self->heal, self->cluster->id, name);
    incidents_refresh (dir);
    if (has_intact_peer (self))
        heal_make_space (self->heal);
    cluster_t *fresh = node_files_check (self->cluster, "broker", name, err);
    if (!fresh)
        return err->code;
    master_keys_recheck (self->master_keys, fresh);
    const int rc = broker_check (fresh, cluster_broker (fresh, name), err);
    cluster_destroy (&fresh);
    return rc < 0 ? rc : check_data (self, err);
}

void restart_check_start (restart_check_t *self, journal_t *journal)
{
    self->journal = journal;
    recheck_host_mount (self->node->data[0], &self->device, NULL);
    incidents_refresh (self->node->data[0]);
    recheck_set (check, self);
}
