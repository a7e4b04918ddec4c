/* SPDX-License-Identifier: MPL-2.0 */
/* Creates and removes the schedules of backups. The cluster records each of them under
 * the name HOST:NAME. */
#include <fcntl.h>
#include <fstab.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/backup/backup.h"
#include "client/cli/history/retention.h"
#include "client/tool/paths.h"
#include "common/units.h"
#include "msgs/path.h"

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
    json_t *old = json_load_file (self.file, 0, NULL); /* it outlasts a host name */
    sscanf (member_text (old, "record"), "%64[^:]", host);
    json_decref (old);
    snprintf (self.record, sizeof self.record, "%s:%s", host, self.name);
    return self;
}

json_t *backup_load (const char *name)
{
    const schedule_names_t names = names_of (name);
    json_t *schedule = schedule_load (&names);
    json_t *environment = json_object_get (schedule, "environment");

    if (!*member_text (environment, "RESTIC_REPOSITORY")) {
        tool_error (names.file, "the file is damaged: schedule the backup again");
        exit (TOOL_EXIT_FAILED);
    }
    restic_select (environment);
    return schedule;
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
    json_t *backups =
        strstr (err->text, " already ") ? restic_backups (false, err) : NULL;
    json_decref (backups);
    return backups ? 0 : err->code;
}

static int store_schedule (dfs_t *dfs, const schedule_names_t *names, json_t *schedule,
                           dfs_error_t *err)
{
    const char *repository =
        member_text (json_object_get (schedule, "environment"), "RESTIC_REPOSITORY");
    json_t *old = json_load_file (names->file, 0, NULL);
    const bool taken =
        old && strcmp (repository, member_text (json_object_get (old, "environment"),
                                                "RESTIC_REPOSITORY")) != 0;

    json_decref (old);
    if (taken)
        return fail (err, DFS_EEXIST,
                     "the schedule '%s' has another repository: choose another --name, "
                     "or unschedule it",
                     names->name);
    if (schedule_prepare (dfs, names, err) < 0 ||
        prepare_repository (repository, err) < 0)
        return err->code;
    return schedule_store (dfs, names, schedule, BACKUP_MAX_AGE, err);
}

int backup_schedule (tool_call_t *call)
{
    const backup_args_t *args = TOOL_ARGS (call, backup_args_t);
    const schedule_names_t names = names_of (args->name);
    const bool timed = strcmp (args->time, "none") != 0;
    struct tm time = {0};
    const char *end = strptime (args->time, "%H:%M", &time);
    dfs_error_t err = {0};
    char cluster[33], timer[64];

    if (timed && (!end || *end))
        tool_usage ("--time: '%s' is not of the form 02:00, or none", args->time);
    retention_parse_keep (args->keep, &(dfs_policy_past_t){0});
    json_t *environment = restic_environment (call->operands[0], args);
    restic_select (environment);
    if (schedule_find_cluster (cluster, &err) < 0)
        exit (tool_fail (NULL, &err));
    dfs_t *dfs = tool_cluster (call);
    const int status =
        manifest_check_exclusions (dfs, args->exclude, "cannot exclude it");
    if (status != 0)
        exit (status);
    json_t *schedule = json_pack ("{s:s, s:s, s:o*, s:o*, s:o}", "cluster", cluster,
                                  "keep", args->keep, "include", args->include,
                                  "exclude", args->exclude, "environment", environment);
    const int rc = store_schedule (dfs, &names, schedule, &err);
    json_decref (schedule);
    /* The calendar skips the day on which daylight saving time leaves out that hour. */
    strftime (timer, sizeof timer,
              "OnCalendar=%H:%M\nOnUnitActiveSec=26h\nPersistent=true\n", &time);
    if (rc < 0 || schedule_set_timer (&names, timed ? timer : NULL, &err) < 0)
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
    dfs_error_t err = {0};

    if (schedule_remove (call, &names, colon ? record : NULL, "backup unschedule",
                         &err) < 0)
        return tool_fail (NULL, &err);
    tool_say ("unscheduled the backup %s; its repository is unchanged\n",
              colon ? record : names.record);
    return 0;
}
