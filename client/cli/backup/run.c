/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "backup run". A backup has the state "incomplete" until all checks have
 * passed. The retention applies to each cluster and state separately, so only a
 * complete backup of the same cluster can displace a complete one. */
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/backup/backup.h"
#include "client/cli/history/retention.h"
#include "client/cli/settings/settings.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "common/io.h"
#include "common/map.h"
#include "common/memory.h"
#include "common/units.h"

/* The snapshot of a killed run expires even if no other run follows. */
#define SNAPSHOT_LIFETIME (SEC * 86400 * 14)
enum { SNAPSHOT_ATTEMPTS = 5 };

typedef struct backup {
    dfs_t *dfs;
    const json_t *schedule;
    char cluster[33], cluster_tag[64], snapshot[64];
    uint64_t version;
    dfs_progress_t total;
    json_t *options, *summary; /* of "restic backup" */
} backup_t;

/* restic would choose the parent by its host and paths, even from another cluster. */
static int choose_parent (backup_t *self, dfs_error_t *err)
{
    json_t *backups = restic_backups (err), *one;
    const char *parent = NULL;
    size_t i;

    if (!backups)
        return err->code;
    json_array_foreach (
        backups, i, one) if (strcmp (member_text (one, "cluster"), self->cluster) == 0)
        parent = member_text (one, "id");
    json_array_append_new (self->options, parent ? json_sprintf ("--parent=%s", parent)
                                                 : json_string ("--force"));
    json_decref (backups);
    return 0;
}

static int remove_snapshot (const backup_t *self, dfs_error_t *err)
{
    const int rc = dfs_snapshot_remove (self->dfs, self->snapshot, err);

    return rc == DFS_ENOENT ? 0 : rc;
}

/* The export fails if a permission has changed since the snapshot. */
static int capture_cluster (backup_t *self, dfs_error_t *err)
{
    const dfs_snapshot_options_t options = {.for_ns = SNAPSHOT_LIFETIME};
    settings_options_t settings = {.file = BACKUP_SETTINGS,
                                   .entries = BACKUP_ENTRIES,
                                   .secrets = true,
                                   .allow_missing = true};
    void *config = NULL;
    size_t len = 0;
    int rc = DFS_ECONFLICT;

    for (int i = 0; i < SNAPSHOT_ATTEMPTS && rc == DFS_ECONFLICT; i++)
        if ((rc = remove_snapshot (self, err)) == 0 &&
            (rc = dfs_snapshot_create (self->dfs, self->snapshot, &options,
                                       &settings.at, err)) == 0)
            rc = settings_export (self->dfs, &settings, err);
    if (rc == 0 &&
        (rc = io_slurp (tool_common.config, 16 * MIB, &config, &len, err)) == 0)
        rc = io_replace (BACKUP_SECRETS "/cluster.cfg", config, len, 0600, err);
    free (config);
    if (rc < 0)
        return rc;
    self->version = settings.at;
    progress_begin ("listing", tool_common.quiet);
    dfs_read_at (self->dfs, self->version);
    rc = manifest_write (self->dfs, self->options, &self->total, err);
    dfs_read_at (self->dfs, 0);
    progress_end ();
    return rc;
}

static pid_t mount_snapshot (const backup_t *self, dfs_error_t *err)
{
    char *own = path_real ("/proc/self/exe", true), *dir = path_above (own);
    char *program = path_join (dir, "dfs-mount"), option[64];

    snprintf (option, sizeof option, "backup=%" PRIu64, self->version);
    const pid_t pid = workspace_mount (
        WORDS (access (program, X_OK) == 0 ? program : "dfs-mount", "-f", "-c",
               tool_common.config, "-u", tool_common.user, "-o", option, BACKUP_FILES),
        err);
    free (program);
    free (dir);
    free (own);
    return pid;
}

static int store_files (backup_t *self, dfs_error_t *err)
{
    json_t *include = json_object_get (self->schedule, "include");
    const pid_t mount = mount_snapshot (self, err);
    const char *path, *state = TAG_STATE "incomplete";
    char size[32];

    if (mount < 0)
        return mount;
    tool_say ("backing up %" PRIu64 " files (%s)\n", self->total.files,
              units_format_size (size, sizeof size, self->total.bytes));
    json_array_extend (self->options, include);
    progress_begin ("backup", tool_common.quiet);
    progress_base (&(dfs_progress_t){0}, self->total.bytes, self->total.files);
    int rc = restic_call (WORDS ("restic", "backup", "--json", "--tag",
                                 self->cluster_tag, "--tag", state, "dfs"),
                          self->options, &self->summary, err);
    progress_end ();
    const bool intact = workspace_unmount (mount);
    if (rc == 0 && (!intact || !*member_text (self->summary, "snapshot_id") ||
                    (uint64_t)member_number (self->summary, "total_files_processed") <
                        self->total.files))
        rc = fail (err, DFS_EIO,
                   "the backup is incomplete, because restic has not seen all files");
    /* restic only warns of a missing operand. */
    for (size_t i = 0;
         rc == 0 && (path = json_string_value (json_array_get (include, i))); i++)
        if (access (path, F_OK) < 0)
            rc = fail_errno (err, "the backup is incomplete: %s", path);
    return rc;
}

/* Deletes the cluster's expired backups that also have MORE_TAGS. */
static int apply_retention (const backup_t *self, const char *more_tags,
                            dfs_error_t *err)
{
    dfs_policy_past_t keep;

    retention_parse_keep (member_text (self->schedule, "keep"), &keep);
    json_t *options = json_pack (
        "[oooooo]", json_sprintf ("--tag=%s%s", self->cluster_tag, more_tags),
        json_sprintf ("--keep-hourly=%u", keep.hourly),
        json_sprintf ("--keep-daily=%u", keep.daily),
        json_sprintf ("--keep-weekly=%u", keep.weekly),
        json_sprintf ("--keep-monthly=%u", keep.monthly),
        json_sprintf ("--keep-yearly=%" PRIu64, keep.yearly));
    const int rc = restic_call (
        WORDS ("restic", "forget", "--prune", "--group-by=tags", "--keep-last=2"),
        options, NULL, err);
    json_decref (options);
    return rc < 0 ? wrap (err, "cannot delete old backups") : 0;
}

static int back_up (backup_t *self, dfs_error_t *err)
{
    const char *record = member_text (self->schedule, "record");
    char size[32];

    if (strcmp (self->cluster, member_text (self->schedule, "cluster")) != 0)
        return fail (err, DFS_ECONFLICT,
                     "the schedule belongs to an earlier cluster: restore its backup "
                     "if needed, and run 'dfs-client backup schedule' again");
    snprintf (self->cluster_tag, sizeof self->cluster_tag, TAG_CLUSTER "%s",
              self->cluster);
    snprintf (self->snapshot, sizeof self->snapshot, "backup-%016" PRIx64,
              map_hash_bytes (record, strlen (record)));
    if (restore_check_finished (self->dfs, err) < 0 || choose_parent (self, err) < 0 ||
        restic_call (WORDS ("restic", "unlock"), NULL, NULL, err) < 0)
        return err->code;
    int rc = capture_cluster (self, err);
    if (rc == 0)
        rc = store_files (self, err);
    if (rc == 0)
        rc = restic_call (
            WORDS ("restic", "tag", "--set", self->cluster_tag, "--set",
                   self->total.files ? TAG_STATE "complete" : TAG_STATE "empty",
                   member_text (self->summary, "snapshot_id")),
            NULL, NULL, err);
    unlink (BACKUP_MANIFEST);
    unlink (BACKUP_ENTRIES);
    if (remove_snapshot (self, rc == 0 ? err : NULL) < 0 || rc < 0) {
        /* One damaged file must not fill the repository with incomplete backups. */
        if (self->summary && !progress_interrupted ())
            apply_retention (self, "," TAG_STATE "incomplete", &(dfs_error_t){0});
        return err->code;
    }
    tool_say (
        "the backup is complete, with %s of new data\n",
        units_format_size (size, sizeof size,
                           (uint64_t)member_number (self->summary, "data_added")));
    return apply_retention (self, "", err);
}

int backup_run (tool_call_t *call)
{
    json_t *schedule = backup_load (call->operands[0]);
    backup_t self = {.schedule = schedule, .options = json_array ()};
    dfs_error_t err = {0}, report = {0};
    int rc = schedule_find_cluster (self.cluster, &err);

    if (rc < 0 ||
        (rc = workspace_enter (member_text (schedule, "name"), &err)) == DFS_EINUSE)
        exit (tool_fail (NULL, &err));
    self.dfs = tool_cluster (call);
    dfs_confine (self.dfs);
    if (rc == 0)
        rc = back_up (&self, &err);
    int status = rc < 0 ? tool_fail (NULL, &err) : 0;
    if (schedule_report (self.dfs, schedule, BACKUP_MAX_AGE, rc < 0 ? err.text : NULL,
                         &report) < 0)
        tool_worst (&status, tool_fail ("cannot record the result", &report));
    json_decref (self.options);
    json_decref (self.summary);
    json_decref (schedule);
    return status;
}
