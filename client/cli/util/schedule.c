/* SPDX-License-Identifier: MPL-2.0 */
/* Stores and removes schedules, and controls their timers. */
#include "client/cli/util/schedule.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/lib/internal.h"
#include "client/tool/paths.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/process.h"
#include "msgs/config/cluster.h"
#include "msgs/path.h"

json_t *schedule_load (const schedule_names_t *names)
{
    const int cause = access (names->file, R_OK) < 0 ? errno : 0;
    json_t *schedule = json_load_file (names->file, 0, NULL);

    if (!*member_text (schedule, "record")) {
        tool_error (names->file, "%s",
                    cause == ENOENT   ? "this machine has no such schedule"
                    : cause == EACCES ? "permission denied: run the command with sudo"
                    : names->directory
                        ? "the file is damaged: repeat the setup"
                        : "the file is damaged: schedule the backup again");
        exit (TOOL_EXIT_FAILED);
    }
    tool_common.config = member_text (schedule, "config");
    tool_common.user = member_text (schedule, "user");
    return schedule;
}

int schedule_find_cluster (char id[33], dfs_error_t *err)
{
    char *path = cluster_find (tool_common.config, err);
    cluster_t *cluster = path ? cluster_load_client (path, err) : NULL;
    const int rc = cluster ? 0 : err->code;

    if (cluster) {
        tool_common.config = path_real (path, false);
        digest_hex (cluster->id, sizeof cluster->id, id);
    }
    cluster_destroy (&cluster);
    free (path);
    return rc;
}

int schedule_prepare (dfs_t *dfs, const schedule_names_t *names, dfs_error_t *err)
{
    dfs_rights_t own = {0};

    if (dfs_rights (dfs, "/", NULL, &own, NULL, NULL, err) < 0 &&
        err->code != DFS_EPERM)
        return err->code;
    if (!own.admin)
        return fail (err, DFS_EPERM, "only administrators can schedule a %s",
                     names->directory ? "synchronization" : "backup");
    if ((mkdir (names->dir, 0700) < 0 && errno != EEXIST) ||
        access (names->dir, W_OK) < 0)
        return fail_errno (err, "run the command with sudo: %s", names->dir);
    return 0;
}

int schedule_store (dfs_t *dfs, const schedule_names_t *names, json_t *schedule,
                    uint64_t max_age_ns, dfs_error_t *err)
{
    if (json_object_update_new (
            schedule,
            json_pack ("{s:s, s:s, s:b, s:s, s:s}", "name", names->name, "record",
                       names->record, "directory", names->directory, "config",
                       tool_common.config, "user", client_user (dfs))) < 0)
        return fail (err, DFS_EINVAL, "the path of cluster.cfg is not UTF-8");
    if (client_report_backup (dfs, names->record, names->directory,
                              DFS__BACKUP_EVENT__BACKUP_SCHEDULED, max_age_ns, NULL,
                              err) < 0)
        return err->code;
    char *text = json_dumps (schedule, JSON_INDENT (2));
    const int rc = io_replace (names->file, text, strlen (text), 0600, err);
    free (text);
    return rc;
}

int schedule_report (dfs_t *dfs, const json_t *schedule, uint64_t max_age_ns,
                     const char *error, dfs_error_t *err)
{
    return client_report_backup (dfs, member_text (schedule, "record"),
                                 json_is_true (json_object_get (schedule, "directory")),
                                 error ? DFS__BACKUP_EVENT__BACKUP_FAILED
                                       : DFS__BACKUP_EVENT__BACKUP_SUCCEEDED,
                                 max_age_ns, error, err);
}

static int systemctl (const char *command, const char *unit, dfs_error_t *err)
{
    subprocess_t run = {.argv = WORDS ("systemctl", "--quiet", command, unit),
                        .out.fd = STDERR_FILENO};

    return process_run (&run, err) < 0 ? wrap (err, "cannot %s %s", command, unit) : 0;
}

static int remove_timer (const schedule_names_t *names, dfs_error_t *err)
{
    if (access (names->timer, F_OK) < 0)
        return 0;
    /* An interrupted command may have left a file that systemd does not know. */
    if (systemctl ("link", names->timer, err) < 0 ||
        systemctl ("stop", path_last (names->timer), err) < 0 ||
        systemctl ("disable", path_last (names->timer), err) < 0)
        return err->code;
    return io_unlink (names->timer, err);
}

int schedule_set_timer (const schedule_names_t *names, const char *settings,
                        dfs_error_t *err)
{
    if (!settings)
        return remove_timer (names, err);
    char *text = memory_printf (
        "[Unit]\nDescription=%s\n\n[Timer]\n%s\n[Install]\nWantedBy=timers.target\n",
        names->directory ? "dfs directory synchronization" : "Daily dfs backup %i",
        settings);
    const int rc = io_replace (names->timer, text, strlen (text), 0644, err);

    free (text);
    if (rc < 0 || systemctl ("enable", names->timer, err) < 0 ||
        systemctl ("restart", path_last (names->timer), err) < 0) {
        unlink (names->timer);
        return wrap (err, "cannot start the timer (without systemd, use %s none)",
                     names->directory ? "--interval" : "--time");
    }
    return 0;
}

int schedule_remove (tool_call_t *call, const schedule_names_t *names,
                     const char *record, const char *command, dfs_error_t *err)
{
    json_t *schedule = NULL;
    int rc = 0;

    if (!record || (strcmp (record, names->record) == 0 &&
                    (access (names->file, F_OK) == 0 || errno != ENOENT))) {
        schedule = schedule_load (names);
        record = member_text (schedule, "record");
        if ((rc = remove_timer (names, err)) == 0)
            rc = io_unlink (names->file, err);
    }
    if (rc == 0) {
        call->dfs = tool_try (tool_common.timeout_ms, false, err);
        rc = call->dfs ? client_report_backup (call->dfs, record, names->directory,
                                               DFS__BACKUP_EVENT__BACKUP_UNSCHEDULED, 0,
                                               NULL, err)
                       : err->code;
        if (rc < 0 && schedule)
            rc = rc == DFS_ENOENT && call->dfs
                     ? 0
                     : wrap (err,
                             "the timer is removed, but the cluster still needs "
                             "'dfs-client %s %s'",
                             command, record);
    }
    json_decref (schedule);
    return rc;
}
