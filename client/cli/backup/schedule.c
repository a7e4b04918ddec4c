/* SPDX-License-Identifier: MPL-2.0 */
/* Creates and removes schedules. A schedule consists of a private JSON file, a systemd
 * timer next to it, and the cluster's record, whose name is HOST:NAME. */
#include <errno.h>
#include <fcntl.h>
#include <fstab.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/backup/backup.h"
#include "client/cli/history/retention.h"
#include "client/lib/internal.h"
#include "client/tool/paths.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/units.h"
#include "msgs/config/cluster.h"

#define OVERDUE_AFTER (SEC * 3600 * 36)

typedef struct schedule_names {
    const char *name, *dir;
    char file[PATH_MAX], timer[PATH_MAX], record[HOST_NAME_MAX + 64];
} schedule_names_t;

static schedule_names_t names_of (const char *name)
{
    const char *dir = getenv ("DFS_BACKUP_DIR");
    schedule_names_t self = {.name = name ? name : "nightly",
                             .dir = dir ? dir : "/etc/dfs-backup"};
    const size_t len = strspn (self.name, "abcdefghijklmnopqrstuvwxyz0123456789-");
    char host[HOST_NAME_MAX + 1] = "";

    if (len == 0 || len > 32 || self.name[len] || *self.name == '-')
        tool_usage ("the name of a schedule has up to 32 lowercase letters, digits and "
                    "hyphens");
    gethostname (host, HOST_NAME_MAX);
    snprintf (self.file, sizeof self.file, "%s/%s.json", self.dir, self.name);
    snprintf (self.timer, sizeof self.timer, "%s/dfs-backup@%s.timer", self.dir,
              self.name);
    snprintf (self.record, sizeof self.record, "%s:%s", host, self.name);
    return self;
}

json_t *schedule_load (const char *name)
{
    const schedule_names_t names = names_of (name);
    const int cause = access (names.file, R_OK) < 0 ? errno : 0;
    json_t *schedule = json_load_file (names.file, 0, NULL);
    json_t *environment = json_object_get (schedule, "environment");

    if (!*member_text (environment, "RESTIC_REPOSITORY")) {
        tool_error (names.file, "%s",
                    cause == ENOENT ? "this machine has no such schedule"
                    : cause == EACCES
                        ? "permission denied: run the command with sudo"
                        : "the file is damaged: schedule the backup again");
        exit (TOOL_EXIT_FAILED);
    }
    restic_select (environment);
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

int schedule_report (dfs_t *dfs, const json_t *schedule, const char *error,
                     dfs_error_t *err)
{
    return client_report_backup (dfs, member_text (schedule, "record"),
                                 error ? DFS__BACKUP_EVENT__BACKUP_FAILED
                                       : DFS__BACKUP_EVENT__BACKUP_SUCCEEDED,
                                 OVERDUE_AFTER, error, err);
}

static int systemctl (const char *command, const char *unit, dfs_error_t *err)
{
    const pid_t pid = child_start (WORDS ("systemctl", "--quiet", command, unit), NULL,
                                   STDERR_FILENO, STDERR_FILENO, err);

    if (pid > 0 && child_wait (pid) != 0)
        return fail (err, DFS_ESYS, "'systemctl %s %s' has failed", command, unit);
    return pid < 0 ? pid : 0;
}

static int start_timer (const schedule_names_t *names, const struct tm *time,
                        dfs_error_t *err)
{
    char text[256];
    const size_t len = strftime (text, sizeof text,
                                 "[Unit]\nDescription=Daily dfs backup %%i\n\n"
                                 "[Timer]\nOnCalendar=%H:%M\nPersistent=true\n\n"
                                 "[Install]\nWantedBy=timers.target\n",
                                 time);

    if (io_replace (names->timer, text, len, 0644, err) < 0 ||
        systemctl ("enable", names->timer, err) < 0 ||
        systemctl ("restart", path_last (names->timer), err) < 0) {
        unlink (names->timer);
        return wrap (err, "cannot start the timer (without systemd, use --time none)");
    }
    return 0;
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

/* A repository must not be created in the empty mount point of its disk. */
static int check_disk (const char *repository, dfs_error_t *err)
{
    char *parent = path_above (repository);
    struct stat root, st;
    struct statx point;
    int rc = 0;

    if (stat (repository, &st) < 0 && stat (parent, &st) < 0)
        rc = fail_errno (err, "%s", parent);
    else if (stat ("/", &root) == 0 && st.st_dev == root.st_dev)
        tool_error (repository, "warning: this path is on the system disk");
    for (const struct fstab *entry; (entry = getfsent ());)
        if (strlen (entry->fs_file) > 1 &&
            path_is_within (repository, entry->fs_file) &&
            statx (AT_FDCWD, entry->fs_file, 0, 0, &point) == 0 &&
            point.stx_attributes_mask & ~point.stx_attributes & STATX_ATTR_MOUNT_ROOT)
            rc = fail (err, DFS_ENOENT, "no disk is mounted on %s", entry->fs_file);
    free (parent);
    return rc;
}

/* "init" comes first, because newer versions of restic wait for a missing bucket in
 * their other commands. It has no exit status for an existing repository. */
static int prepare_repository (const char *repository, dfs_error_t *err)
{
    if (*repository == '/' && check_disk (repository, err) < 0)
        return err->code;
    if (restic_call (WORDS ("restic", "init"), NULL, NULL, err) == 0) {
        tool_say (
            "created the repository; keep a copy of its password in another place\n");
        return 0;
    }
    json_t *backups = strstr (err->text, " already ") ? restic_backups (err) : NULL;
    json_decref (backups);
    return backups ? 0 : err->code;
}

static int store_schedule (dfs_t *dfs, const schedule_names_t *names,
                           const json_t *schedule, dfs_error_t *err)
{
    const char *repository =
        member_text (json_object_get (schedule, "environment"), "RESTIC_REPOSITORY");
    json_t *old = json_load_file (names->file, 0, NULL);
    const bool taken =
        old && strcmp (repository, member_text (json_object_get (old, "environment"),
                                                "RESTIC_REPOSITORY")) != 0;
    dfs_rights_t own = {0};

    json_decref (old);
    if (taken)
        return fail (err, DFS_EEXIST,
                     "the schedule '%s' has another repository: choose another --name, "
                     "or unschedule it",
                     names->name);
    if (dfs_rights (dfs, "/", NULL, &own, NULL, NULL, err) < 0 &&
        err->code != DFS_EPERM)
        return err->code;
    if (!own.admin)
        return fail (err, DFS_EPERM, "only administrators can schedule a backup");
    if ((mkdir (names->dir, 0700) < 0 && errno != EEXIST) ||
        access (names->dir, W_OK) < 0)
        return fail_errno (err, "run the command with sudo: %s", names->dir);
    if (prepare_repository (repository, err) < 0 ||
        client_report_backup (dfs, names->record, DFS__BACKUP_EVENT__BACKUP_SCHEDULED,
                              OVERDUE_AFTER, NULL, err) < 0)
        return err->code;
    char *text = json_dumps (schedule, JSON_INDENT (2));
    const int rc = io_replace (names->file, text, strlen (text), 0600, err);
    free (text);
    return rc;
}

int backup_schedule (tool_call_t *call)
{
    const backup_args_t *args = TOOL_ARGS (call, backup_args_t);
    const schedule_names_t names = names_of (args->name);
    const bool timed = strcmp (args->time, "none") != 0;
    struct tm time = {0};
    const char *end = strptime (args->time, "%H:%M", &time);
    dfs_error_t err = {0};
    char cluster[33];

    if (timed && (!end || *end))
        tool_usage ("--time: '%s' is not of the form 02:00, or none", args->time);
    retention_parse_keep (args->keep, &(dfs_policy_past_t){0});
    json_t *environment = restic_environment (call->operands[0], args);
    restic_select (environment);
    if (schedule_find_cluster (cluster, &err) < 0)
        exit (tool_fail (NULL, &err));
    dfs_t *dfs = tool_cluster (call);
    json_t *schedule =
        json_pack ("{s:s, s:s, s:s, s:s, s:s, s:s, s:o*, s:o}", "name", names.name,
                   "record", names.record, "cluster", cluster, "config",
                   tool_common.config, "user", client_user (dfs), "keep", args->keep,
                   "include", args->include, "environment", environment);
    int rc = schedule ? store_schedule (dfs, &names, schedule, &err)
                      : fail (&err, DFS_EINVAL, "the path of cluster.cfg is not UTF-8");
    json_decref (schedule);
    if (rc < 0 ||
        (timed ? start_timer (&names, &time, &err) : remove_timer (&names, &err)) < 0)
        return tool_fail (NULL, &err);
    tool_say ("scheduled the backup %s %s%s; 'dfs-client backup run %s' runs it now\n",
              names.record, timed ? "daily at " : "without a timer",
              timed ? args->time : "", names.name);
    return 0;
}

int backup_unschedule (tool_call_t *call)
{
    const char *record = call->operands[0],
               *colon = record ? strrchr (record, ':') : NULL;
    const schedule_names_t names = names_of (colon ? colon + 1 : record);
    json_t *schedule = NULL;
    dfs_error_t err = {0};
    int rc = 0;

    if (!colon || (strcmp (record, names.record) == 0 &&
                   (access (names.file, F_OK) == 0 || errno != ENOENT))) {
        schedule = schedule_load (names.name);
        record = member_text (schedule, "record");
        if ((rc = remove_timer (&names, &err)) == 0)
            rc = io_unlink (names.file, &err);
    }
    if (rc == 0) {
        call->dfs = tool_try (tool_common.timeout_ms, false, &err);
        rc = call->dfs ? client_report_backup (call->dfs, record,
                                               DFS__BACKUP_EVENT__BACKUP_UNSCHEDULED, 0,
                                               NULL, &err)
                       : err.code;
        if (rc < 0 && schedule)
            rc = rc == DFS_ENOENT && call->dfs
                     ? 0
                     : wrap (&err,
                             "the timer is removed, but the cluster still needs "
                             "'dfs-client backup unschedule %s'",
                             record);
    }
    if (rc == 0)
        tool_say ("unscheduled the backup %s; its repository is unchanged\n", record);
    json_decref (schedule);
    return rc < 0 ? tool_fail (NULL, &err) : 0;
}
