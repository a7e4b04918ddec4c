/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "backup run". A run verifies a part of the repository first. Its backup
 * has the state "incomplete" until all checks have passed, and only a complete backup
 * can displace a complete one. */
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/backup/backup.h"
#include "client/cli/settings/settings.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "common/io.h"
#include "common/map.h"
#include "common/memory.h"
#include "common/units.h"

/* The snapshot of a killed run expires even if no other run follows. */
#define SNAPSHOT_LIFETIME (SEC * 86400 * 14)
enum { SNAPSHOT_ATTEMPTS = 5, VERIFIED_PARTS = 30 };

/* restic 0.14 cannot repair a repository, and would not store damaged data again. It is
 * "unable to" open or lock a repository that is unreachable, read-only or full. */
static int add_remedy (const dfs_error_t *cause, dfs_error_t *err)
{
    const bool damaged =
        cause->code == DFS_EDAMAGED ||
        (cause->code == DFS_ESYS && !strstr (cause->text, "unable to ") &&
         strncmp (cause->text, "restic: ", 8) == 0);

    return fail (
        err, cause->code, "%.300s%s", cause->text,
        strstr (cause->text, "invalid lock") ? "; run 'restic unlock --remove-all'"
        : damaged ? "; if the repository is damaged, keep it for its old backups, "
                    "unschedule the backup, and schedule it with a new repository"
                  : "");
}

/* restic would choose the parent by its host and paths, even from another cluster. */
static int choose_parent (backup_t *self, dfs_error_t *err)
{
    dfs_error_t cause = {0};
    json_t *backups = restic_backups (false, &cause), *one;
    const char *parent = NULL;
    size_t others = 0;

    if (!backups)
        return add_remedy (&cause, err);
    for (size_t i = 0; (one = json_array_get (backups, i)); i++) {
        self->number = (uint64_t)member_number (one, "number");
        parent = backup_is_own (self, one) ? member_text (one, "id") : parent;
        others += !backup_is_own (self, one);
    }
    if (others)
        tool_say ("keeping the backups of other schedules or clusters (%zu)\n", others);
    json_array_append_new (self->options, parent ? json_sprintf ("--parent=%s", parent)
                                                 : json_string ("--force"));
    json_decref (backups);
    return 0;
}

/* Checks the structure of the repository, and reads a part of its data. The number
 * advances only after a success, so every later run finds the same damage. */
static int verify (backup_t *self, dfs_error_t *err)
{
    dfs_error_t cause = {0};
    char part[64];

    progress_begin ("verifying", true); /* which catches signals */
    snprintf (part, sizeof part, "--read-data-subset=%d/%d",
              (int)(self->number % VERIFIED_PARTS) + 1, VERIFIED_PARTS);
    const int rc = restic_call (WORDS ("restic", "check", "--cache-dir=cache", part),
                                NULL, NULL, &cause);
    self->number += rc == 0;
    return rc < 0 ? add_remedy (&cause, err) : 0;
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
    rc = manifest_write (self, err);
    dfs_read_at (self->dfs, 0);
    progress_end ();
    return rc;
}

static int mount_snapshot (const backup_t *self, dfs_error_t *err)
{
    char *own = path_real ("/proc/self/exe", true), *dir = path_above (own);
    char *program = path_join (dir, "dfs-mount"), option[64];

    snprintf (option, sizeof option, "backup=%" PRIu64, self->version);
    const int rc = workspace_mount (
        WORDS (access (program, X_OK) == 0 ? program : "dfs-mount", "-f", "-c",
               tool_common.config, "-u", tool_common.user, "-o", option, BACKUP_FILES),
        err);
    free (program);
    free (dir);
    free (own);
    return rc;
}

static int store_files (backup_t *self, dfs_error_t *err)
{
    json_t *include = json_object_get (self->schedule, "include");
    const int mount = mount_snapshot (self, err);
    const char *path;
    char size[32], tags[256];

    if (mount < 0)
        return mount;
    tool_say ("backing up %" PRIu64 " files (%s)\n", self->total.files,
              units_format_size (size, sizeof size, self->total.bytes));
    json_array_extend (self->options, include);
    snprintf (tags, sizeof tags,
              "--tag=" TAG_CLUSTER "%s," TAG_SCHEDULE "%s," TAG_NUMBER "%" PRIu64
              "," TAG_STATE "incomplete",
              self->cluster, member_text (self->schedule, "record"), self->number);
    progress_begin ("backup", tool_common.quiet);
    progress_base (&(dfs_progress_t){0}, self->total.bytes, self->total.files);
    int rc = restic_call (WORDS ("restic", "backup", "--json", "-vv", "--cleanup-cache",
                                 "--exclude-file", BACKUP_PATTERNS, tags, "dfs"),
                          self->options, &self->summary, err);
    progress_end ();
    const bool intact = workspace_unmount ();
    /* An erasure removes files from the snapshot without an error. restic's own total
     * would hide that, because it includes the local files. */
    const uint64_t seen =
        restic_stored_files () + json_array_size (restic_unreadable ());
    const bool saw_all = intact && *member_text (self->summary, "snapshot_id") &&
                         seen >= self->total.files;
    /* One unreadable file must not fill the repository with incomplete backups. */
    if (rc == DFS_EIO && saw_all && backup_add_unreadable (self)) {
        self->omission = *err;
        rc = 0;
    } else if (rc == 0 && !saw_all)
        rc = fail (err, DFS_EIO,
                   "the backup is incomplete, because restic has not seen all files, "
                   "as after an erasure during the run: run the backup again");
    /* restic only warns of a missing operand. */
    for (size_t i = 0;
         rc == 0 && (path = json_string_value (json_array_get (include, i))); i++)
        if (access (path, F_OK) < 0) {
            fail_errno (&self->omission, "the backup is incomplete: %s", path);
            json_array_append_new (self->lacking, manifest_pattern ("", path, false));
        }
    return rc;
}

/* Sets the state of a backup whose gaps are all known, and deletes old backups. */
static int conclude (const backup_t *self, const char *tag, dfs_error_t *err)
{
    const char *state = tag + strlen (TAG_STATE), *first = TAG_STATE "incomplete";
    const char *id = member_text (self->summary, "snapshot_id");
    json_t *backups, *one;

    if ((strcmp (tag, first) != 0 &&
         restic_call (WORDS ("restic", "tag", "--add", tag, "--remove", first, id),
                      NULL, NULL, err) < 0) ||
        !(backups = restic_backups (false, err)))
        return err->code;
    /* "restic tag" also succeeds if it cannot write. */
    int rc = fail (err, DFS_EIO, "restic could not mark the backup as %s", state);
    for (size_t i = 0; rc < 0 && (one = json_array_get (backups, i)); i++)
        if ((uint64_t)member_number (one, "number") == self->number &&
            backup_is_own (self, one) &&
            strcmp (member_text (one, "state"), state) == 0)
            rc = 0;
    if (rc == 0 && (rc = backup_expire (self, backups, state, err)) == 0 &&
        strcmp (state, "complete") == 0)
        rc = backup_expire (self, backups, "incomplete", err);
    json_decref (backups);
    return rc;
}

static int back_up (backup_t *self, dfs_error_t *err)
{
    const char *record = member_text (self->schedule, "record");
    dfs_error_t damage = {0};
    char size[32];

    if (strcmp (self->cluster, member_text (self->schedule, "cluster")) != 0)
        return fail (err, DFS_ECONFLICT,
                     "the schedule belongs to an earlier cluster: restore its backup "
                     "if needed, and run 'dfs-client backup schedule' again");
    snprintf (self->snapshot, sizeof self->snapshot, "backup-%016" PRIx64,
              map_hash_bytes (record, strlen (record)));
    if (restore_check_finished (self->dfs, err) < 0 || choose_parent (self, err) < 0 ||
        restic_call (WORDS ("restic", "unlock"), NULL, NULL, err) < 0)
        return err->code;
    /* Even a damaged repository can take the changes of this night. */
    verify (self, &damage);
    int rc = capture_cluster (self, err);
    if (rc == 0)
        rc = store_files (self, err);
    if (damage.code && rc != DFS_ECANCELED)
        rc = fail (err, DFS_EIO, "the verification has failed: %s", damage.text);
    unlink (BACKUP_MANIFEST);
    unlink (BACKUP_ENTRIES);
    unlink (BACKUP_PATTERNS);
    const char *tag = self->total.files ? TAG_STATE "complete" : TAG_STATE "empty";
    if (remove_snapshot (self, rc == 0 ? err : NULL) < 0 || rc < 0 ||
        conclude (self, self->omission.code ? TAG_STATE "incomplete" : tag, err) < 0)
        return err->code;
    if (self->omission.code)
        return fail_from (err, self->omission.code, &self->omission);
    tool_say (
        "the backup is complete, with %s of new data\n",
        units_format_size (size, sizeof size,
                           (uint64_t)member_number (self->summary, "data_added")));
    return 0;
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
    self.tree = path_real ("dfs", true);
    if (rc == 0)
        rc = back_up (&self, &err);
    int status = rc < 0 ? tool_fail (NULL, &err) : 0;
    if (schedule_report (self.dfs, schedule, BACKUP_MAX_AGE, rc < 0 ? err.text : NULL,
                         &report) < 0)
        tool_worst (&status, tool_fail ("cannot record the result", &report));
    free (self.tree);
    json_decref (self.lacking);
    json_decref (self.options);
    json_decref (self.summary);
    json_decref (schedule);
    return status;
}
