/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the commands that read a repository: list, extract and restore. They take
 * no lock in it, so they also work with a read-only disk or key. A restore records its
 * next step in an attribute of the root directory, and every step can be repeated. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/backup/backup.h"
#include "client/cli/settings/settings.h"
#include "client/lib/dfs_encryption.h"
#include "client/tool/document/codec.h"
#include "client/tool/output.h"
#include "client/tool/table.h"
#include "msgs/path.h"

#define MARKER_XATTR "setting.restore"

typedef struct marker {
    char id[16]; /* of the backup; empty if no restore has begun */
    enum restore_step step;
    uint64_t failed;     /* the entries that --partial has skipped */
    bool lacks_settings; /* set by the last step, and not stored */
    bool gaps;           /* the backup is incomplete; this is not stored either */
} marker_t;

static int read_marker (dfs_t *dfs, marker_t *marker, dfs_error_t *err)
{
    char text[64] = "", *end;
    const ssize_t n = dfs_xattr_get (dfs, (dfs_at_t){0, "/"}, MARKER_XATTR, text,
                                     sizeof text - 1, err);

    marker->step = (enum restore_step)strtoul (text, &end, 10);
    marker->failed = strtoull (end, &end, 10);
    snprintf (marker->id, sizeof marker->id, "%s", end + (*end == ' '));
    return n < 0 && n != DFS_ENOATTR ? (int)n : 0;
}

static int write_marker (dfs_t *dfs, const marker_t *marker, dfs_error_t *err)
{
    char text[64];

    snprintf (text, sizeof text, "%u %" PRIu64 " %s", marker->step, marker->failed,
              marker->id);
    return dfs_xattr_set (dfs, (dfs_at_t){0, "/"}, MARKER_XATTR, text, strlen (text), 0,
                          err);
}

int restore_check_finished (dfs_t *dfs, dfs_error_t *err)
{
    marker_t marker;
    const int rc = read_marker (dfs, &marker, err);

    return *marker.id && marker.step < RESTORE_DONE
               ? fail (err, DFS_ECONFLICT,
                       "the restore of this cluster is unfinished: repeat 'dfs-client "
                       "backup restore'")
               : rc;
}

static const backup_args_t *select_repository (tool_call_t *call)
{
    const backup_args_t *args = TOOL_ARGS (call, backup_args_t);
    json_t *environment = restic_environment (call->n ? call->operands[0] : "", args);

    restic_select (environment);
    json_decref (environment);
    return args;
}

int backup_list (tool_call_t *call)
{
    dfs_error_t err = {0};
    json_t *one;
    size_t i;

    if (TOOL_ARGS (call, backup_args_t)->password_file ||
        (call->n && strpbrk (call->operands[0], ":/")))
        select_repository (call);
    else
        json_decref (backup_load (call->operands[0]));
    json_t *backups = restic_backups (false, &err);
    if (!backups)
        return tool_fail (NULL, &err);
    if (tool_common.json) {
        for (i = 0; (one = json_array_get (backups, i)); i++)
            json_object_del (one, "date_rank");
        out_json (backups);
        return 0;
    }
    table_t *table = table_new ("lllll", stdout);
    table_row (table, "ID", "TIME", "CLUSTER", "STATE", "SCHEDULE", NULL);
    json_array_foreach (backups, i, one)
    {
        table_add (table, "%s", member_text (one, "id"));
        table_add (table, "%.19s", member_text (one, "time"));
        table_row (table, member_text (one, "cluster"), member_text (one, "state"),
                   member_text (one, "schedule"), NULL);
    }
    table_destroy (&table);
    json_decref (backups);
    return 0;
}

/* Selects the backup WANTED or, if that is NULL, the newest complete one. */
static int choose_backup (const char *wanted, marker_t *chosen, dfs_error_t *err)
{
    json_t *backups = restic_backups (!wanted, err), *one, *found = NULL;
    int rc = backups ? 0 : err->code;
    int64_t unnumbered = 0; /* the date_rank of the last backup of dfs 0.5.0 */
    size_t i;

    json_array_foreach (backups, i, one)
    {
        if (strcmp (member_text (one, wanted ? "id" : "state"),
                    wanted ? wanted : "complete") != 0)
            continue;
        const char *cluster = member_text (found, "cluster"),
                   *schedule = member_text (found, "schedule"); /* "" in dfs 0.5.0 */
        if ((found && strcmp (cluster, member_text (one, "cluster")) != 0) ||
            (*schedule && strcmp (schedule, member_text (one, "schedule")) != 0))
            rc = fail (err, DFS_ECONFLICT,
                       "the repository has backups of several clusters or schedules: "
                       "choose an --id from 'dfs-client backup list'");
        found = one;
        if (!*member_text (one, "schedule"))
            unnumbered = member_number (one, "date_rank");
    }
    if (rc == 0 && unnumbered > member_number (found, "date_rank"))
        rc = fail (err, DFS_ECONFLICT,
                   "a backup of dfs 0.5.0 may be the newest: choose an --id from "
                   "'dfs-client backup list'");
    if (rc == 0 && !found)
        rc = fail (err, DFS_ENOENT,
                   "the repository has no backup %s: choose an --id from 'dfs-client "
                   "backup list'",
                   wanted ? wanted : "that is complete");
    if (rc == 0) {
        snprintf (chosen->id, sizeof chosen->id, "%s", member_text (found, "id"));
        chosen->gaps = strcmp (member_text (found, "state"), "incomplete") == 0;
        tool_say (
            "using the backup %s of %.19s%s\n", chosen->id, member_text (found, "time"),
            found == json_array_get (backups, i - 1) ? ""
                                                     : ", which is not the newest");
    }
    json_decref (backups);
    return rc;
}

static int extract (const char *id, const char *dir, dfs_error_t *err)
{
    struct stat st;

    if ((mkdir (dir, 0700) < 0 && errno != EEXIST) || stat (dir, &st) < 0)
        return fail_errno (err, "%s", dir);
    if (st.st_mode & 077 || st.st_uid != geteuid ())
        return fail (err, DFS_EPERM,
                     "%s: other users can access the directory: name a new one", dir);
    int rc =
        restic_call (WORDS ("restic", "restore", "--no-lock", "--no-cache",
                            "--exclude=/dfs/files", "--exclude=/dfs/lists",
                            "--exclude=/dfs/settings/vaults.json", "--target", dir, id),
                     NULL, NULL, err);
    const int fd = open (dir, O_RDONLY | O_CLOEXEC);
    if (rc == 0 && syncfs (fd) < 0)
        rc = fail_errno (err, "%s", dir);
    close (fd);
    return rc;
}

int backup_extract (tool_call_t *call)
{
    dfs_error_t err = {0};
    marker_t chosen;

    if (choose_backup (select_repository (call)->id, &chosen, &err) < 0 ||
        extract (chosen.id, call->operands[1], &err) < 0)
        return tool_fail (NULL, &err);
    tool_say ("extracted the settings and the local files; they contain secrets\n");
    return 0;
}

static int is_user_entry (const char *name, const dfs_stat_t *st, void *arg)
{
    (void)st;
    (void)arg;
    return strcmp (name, PATH_SYSTEM_NAME) != 0;
}

/* Such a user could take over the files of a restored user with the same name. */
static int is_ordinary_user (const dfs_user_t *user, void *arg)
{
    (void)arg;
    return !user->admin && !user->removed && !user->group && !user->owner &&
           !user->gateway;
}

static int check_empty (dfs_t *dfs, dfs_error_t *err)
{
    const int files = dfs_list (dfs, "/", NULL, is_user_entry, NULL, err);
    const int rc = files ? files : dfs_users (dfs, is_ordinary_user, NULL, err);

    return rc <= 0 ? rc
                   : fail (err, DFS_EEXIST,
                           "a restore needs an empty cluster, but this one has %s",
                           files ? "files" : "users");
}

static int import_vault_keys (dfs_t *dfs, bool partial, dfs_error_t *err)
{
    json_t *vaults = json_load_file (BACKUP_VAULTS, 0, NULL), *one;
    int rc = vaults || partial /* each file without its token is then named */
                 ? 0
                 : fail (err, DFS_EDAMAGED, "cannot read the backup's list of vaults");

    for (size_t i = 0; rc == 0 && (one = json_array_get (vaults, i)); i++) {
        char *path = codec_unescape (member_text (one, "path"), NULL);
        rc = dfs_vault_import (dfs, member_text (one, "token"), path, NULL, err);
        free (path);
    }
    json_decref (vaults);
    return rc;
}

static int run_step (dfs_t *dfs, marker_t *marker, bool partial, dfs_error_t *err)
{
    static const char *const subjects[] = {
        "the users, policies and restrictions", "the files", "the hard links",
        "the attributes of the directories",
        "the owners, permissions, passwords and keys"};
    const enum restore_step step = marker->step++;
    const settings_options_t settings = {
        .file = BACKUP_SETTINGS,
        .entries = BACKUP_ENTRIES,
        .allow_missing = true,
        .partial = partial,
        .stage = step == RESTORE_ACCESS ? SETTINGS_AFTER : SETTINGS_BEFORE};

    tool_say ("restoring %s\n", subjects[step]);
    fflush (stdout);
    if (step == RESTORE_RESTRICTIONS || step == RESTORE_ACCESS) {
        const bool lost = partial && restore_lacks_settings ();
        const int rc = lost ? 1 : settings_import (dfs, &settings, err);
        if (lost)
            tool_error (BACKUP_SETTINGS, "not imported, so only administrators have "
                                         "access: the backup is damaged");
        marker->lacks_settings = rc > 0;
        return rc < 0 ? rc : 0;
    }
    if ((step == RESTORE_FILES && import_vault_keys (dfs, partial, err) < 0) ||
        restore_tree (dfs, step, partial, &marker->failed, err) < 0)
        return err->code;
    return marker->failed && !partial
               ? fail (err, DFS_EIO,
                       "some files could not be restored: repeat the command, or add "
                       "--partial to finish without them")
               : 0;
}

/* Excludes the restores of other machines, until the handle is closed. */
static int lock_cluster (dfs_t *dfs, dfs_error_t *err)
{
    dfs_attr_t root;
    int rc = dfs_at_stat (dfs, (dfs_at_t){0, "/"}, false, &root, err);

    if (rc == 0)
        rc = dfs_lock (dfs, root.inode, &(dfs_lock_t){.type = DFS_LOCK_WRITE}, false,
                       false, err);
    if (rc != DFS_EINUSE)
        return rc;
    tool_error (NULL, "waiting for another restore; the lock of a killed one expires "
                      "within a minute");
    return dfs_lock (dfs, root.inode, &(dfs_lock_t){.type = DFS_LOCK_WRITE}, true,
                     false, err);
}

static int restore_cluster (dfs_t *dfs, const backup_args_t *args, marker_t *marker,
                            dfs_error_t *err)
{
    char dir[64];

    if (lock_cluster (dfs, err) < 0 || read_marker (dfs, marker, err) < 0)
        return err->code;
    const bool done = marker->step >= RESTORE_DONE;
    if (done || !*marker->id || (args->id && strcmp (args->id, marker->id) != 0)) {
        if (check_empty (dfs, err) < 0)
            return done ? wrap (err, "an earlier restore has finished") : err->code;
        *marker = (marker_t){0};
    }
    if (choose_backup (*marker->id ? marker->id : args->id, marker, err) < 0)
        return err->code;
    const int mount =
        workspace_mount (WORDS ("restic", "mount", "--no-lock", BACKUP_FILES), err);
    if (mount < 0)
        return mount;
    snprintf (dir, sizeof dir, BACKUP_FILES "/ids/%s", marker->id);
    int rc = chdir (dir) < 0 ? fail_errno (err, "cannot open the backup") : 0;
    while (rc == 0 && (rc = write_marker (dfs, marker, err)) == 0 &&
           marker->step < RESTORE_DONE)
        rc = run_step (dfs, marker, args->partial, err);
    json_t *omitted = rc == 0 ? json_load_file (BACKUP_OMITTED, 0, NULL) : NULL, *one;
    /* Only a backup of dfs 0.5.0 has no such list. */
    if (rc == 0 && !omitted && (access (BACKUP_OMITTED, F_OK) == 0 || errno != ENOENT))
        rc = fail (err, DFS_EDAMAGED,
                   "the restore has finished, but cannot list omissions");
    for (size_t i = 0; (one = json_array_get (omitted, i)); i++)
        tool_error (NULL, "%s: not in the backup: %s", member_text (one, "path"),
                    member_text (one, "reason"));
    json_decref (omitted);
    workspace_unmount ();
    return rc;
}

int backup_restore (tool_call_t *call)
{
    const backup_args_t *args = select_repository (call);
    dfs_error_t err = {0};
    marker_t marker = {0};
    char cluster[33];

    if (schedule_find_cluster (cluster, &err) < 0 ||
        workspace_enter ("_restore", &err) < 0 ||
        restore_cluster (tool_cluster (call), args, &marker, &err) < 0)
        return tool_fail (NULL, &err);
    if (marker.failed)
        tool_error (NULL,
                    "the restore has finished without %" PRIu64
                    " of the files or their attributes",
                    marker.failed);
    else if (marker.lacks_settings)
        tool_error (NULL, "the restore has finished without the settings named above");
    else if (marker.gaps)
        tool_error (NULL, "the restore has finished, but the backup is incomplete");
    else
        tool_say ("the restore is complete; schedule a backup of this cluster\n");
    return marker.failed || marker.lacks_settings || marker.gaps ? TOOL_EXIT_FAILED : 0;
}
