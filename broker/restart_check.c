/* SPDX-License-Identifier: MPL-2.0 */
/* A broker whose data directory is gone stops. After the loss of its database, a broker
 * with peers restarts. A single broker keeps serving from the open descriptor, so that
 * the metadata can still be backed up. */
#include "broker/restart_check.h"

#include <dirent.h>
#include <limits.h>
#include <linux/futex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "broker/broker.h"
#include "common/daemon/incidents.h"
#include "common/daemon/recheck.h"
#include "common/daemon/restart.h"
#include "common/log.h"
#include "common/thread/thread.h"
#include "msgs/auth/node_files.h"

#define LOCK_CHECK_SECONDS 3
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
    if (replaced && self->heal->has_peers) {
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

/* --- lock files --- */

static bool is_in_lock_file (unsigned long address)
{
    FILE *maps = fopen ("/proc/self/maps", "re");
    char line[PATH_MAX + 128], *end;
    bool found = false;

    while (maps && !found && fgets (line, sizeof line, maps))
        found = strstr (line, "/lock.mdb") && strtoul (line, &end, 16) <= address &&
                address < strtoul (end + 1, NULL, 16);
    if (maps)
        fclose (maps);
    return found;
}

static bool waits_for_lock_file (const char *thread)
{
    char text[PATH_MAX], *at;

    snprintf (text, sizeof text, "/proc/self/task/%s/syscall", thread);
    FILE *call = fopen (text, "re");
    if (!call)
        return false;
    const bool waits =
        fgets (text, sizeof text, call) && strtol (text, &at, 10) == SYS_futex;
    fclose (call);
    if (!waits)
        return false;
    const unsigned long address = strtoul (at, &at, 16);
    return !(strtoul (at, NULL, 16) & FUTEX_PRIVATE_FLAG) && is_in_lock_file (address);
}

static bool any_thread_waits (void)
{
    DIR *threads = opendir ("/proc/self/task");
    const struct dirent *thread;
    bool waits = false;

    while (threads && !waits && (thread = readdir (threads)))
        waits = waits_for_lock_file (thread->d_name);
    if (threads)
        closedir (threads);
    return waits;
}

/* LMDB keeps its mutexes in lock.mdb, where damage can make them look taken. Each
 * database has one writer, so a real wait lasts microseconds. Only the address of the
 * wait tells this fault from a slow disk, which a restart would not cure. The blocked
 * thread cannot be joined, so the broker does not shut down first. */
static void *watch_locks (void *arg)
{
    dfs_error_t err;

    (void)arg;
    for (int seen = 0; seen < 3; seen = any_thread_waits () ? seen + 1 : 0)
        sleep (seen ? 1 : LOCK_CHECK_SECONDS);
    fail (&err, DFS_EDAMAGED, "a damaged file lock.mdb blocks a database");
    restart_after (&err);
    log_error ("fatal", "err=\"%s\"", err.text);
    _exit (dfs_error_status (err.code));
}

void restart_check_watch_locks (void)
{
    pthread_t thread;

    if (thread_start (&thread, 0, watch_locks, NULL) == 0)
        pthread_detach (thread);
}
