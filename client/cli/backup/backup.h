/* SPDX-License-Identifier: MPL-2.0 */
/* The private declarations of "dfs-client backup", which stores the files and settings
 * of a cluster in a restic repository. doc/design/backup.md explains the design. Only
 * the main thread calls these functions. */
#ifndef CLIENT_CLI_BACKUP_BACKUP_H
#define CLIENT_CLI_BACKUP_BACKUP_H

#include "client/cli/util/schedule.h"
#include "common/process.h"

#define BACKUP_WORKSPACES "/var/cache/dfs-backup"

#define BACKUP_MAX_AGE (SEC * 3600 * 36)
#define BACKUP_KEEP    "daily=14,weekly=8,monthly=12"

/* These paths are the same in the workspace and in a backup. */
#define BACKUP_FILES    "dfs/files"
#define BACKUP_MANIFEST "dfs/lists/manifest.jsonl"
#define BACKUP_ENTRIES  "dfs/lists/entries.jsonl"
#define BACKUP_SECRETS  "dfs/settings"
#define BACKUP_SETTINGS BACKUP_SECRETS "/settings.json"
#define BACKUP_VAULTS   BACKUP_SECRETS "/vaults.json"
#define BACKUP_OMITTED  BACKUP_SECRETS "/omitted.json"
#define BACKUP_PATTERNS "patterns" /* is only in the workspace */

/* Each tag is followed by its value. dfs 0.5.0 wrote only the first two. */
#define TAG_CLUSTER  "dfs-cluster="
#define TAG_STATE    "dfs-state="
#define TAG_SCHEDULE "dfs-schedule="
#define TAG_NUMBER   "dfs-number="

typedef struct backup {
    dfs_t *dfs;
    const json_t *schedule;
    char cluster[33], snapshot[64], *tree; /* TREE is the absolute path of "dfs" */
    uint64_t version, number;
    dfs_progress_t total;      /* counts the regular files */
    json_t *options, *summary; /* of "restic backup" */
    json_t *lacking;           /* restic's patterns for the omitted entries */
    dfs_error_t omission;      /* the first one that the schedule does not exclude */
} backup_t;

typedef struct backup_args {
    const char *password_file, *env_file, *name, *time, *keep, *id;
    json_t *include, *exclude;
    bool partial;
} backup_args_t;

extern const tool_topic_t backup_topics[];
tool_run_f backup_schedule, backup_unschedule, backup_run, backup_list, backup_restore,
    backup_extract;

/* --- workspace.c --- */

/* Locks the private directory NAME, and makes it the working directory, in a new mount
 * namespace. The process must not have threads yet. */
int workspace_enter (const char *name, dfs_error_t *err);
/* Starts a program that serves a mount on BACKUP_FILES, and waits for the mount. */
int workspace_mount (const char *const *words, dfs_error_t *err);
/* Returns true while that program answers. */
bool workspace_mount_is_alive (void);
/* Limits the memory of that program. VISITED counts the files that it has shown. */
void workspace_trim_mount (uint64_t visited);
/* Ends that program. Returns false if the mount had already ended. */
bool workspace_unmount (void);

/* --- restic.c --- */

/* Returns the environment variables with which restic opens REPOSITORY, or exits. */
json_t *restic_environment (const char *repository, const backup_args_t *args);
/* Selects the repository for the following functions. */
void restic_select (json_t *environment);
/* Returns WORDS and the strings of the optional array MORE as one list, which borrows
 * them. The caller frees the list. */
const char **restic_argv (const char *const *words, const json_t *more);
/* Runs that list as a command, and shows its progress and errors. If RESULT is not
 * NULL, it receives the command's list or summary, if any, even after a failure. */
int restic_call (const char *const *words, const json_t *more, json_t **result,
                 dfs_error_t *err);
/* Returns the paths that "restic backup" could not read, as it has named them. Returns
 * NULL if there are none or too many, or if a name is not exact. */
const json_t *restic_unreadable (void);
/* Counts the regular files of the cluster that "restic backup -vv" has stored. */
uint64_t restic_stored_files (void);
/* Returns the backups, oldest first, as "backup list --json" prints them. "date_rank"
 * orders them by date. An unreadable one is skipped, or fails the call if STRICT. */
json_t *restic_backups (bool strict, dfs_error_t *err);

/* --- expire.c --- */

bool backup_is_own (const backup_t *self, const json_t *old);
/* Adds the paths that restic could not read to those that SELF lacks. Returns false if
 * SELF may have other gaps. */
bool backup_add_unreadable (backup_t *self);
/* Deletes the schedule's expired BACKUPS in STATE, if SELF covers their content. */
int backup_expire (const backup_t *self, const json_t *backups, const char *state,
                   dfs_error_t *err);

/* --- schedule.c --- */

/* Loads the schedule NAME, which may be NULL, and selects its repository and its
 * cluster. Exits if there is none. */
json_t *backup_load (const char *name);

/* --- manifest.c --- */

/* Returns restic's pattern for the path PREFIX + PATH or, with CONTENT, for the entries
 * in that directory. */
json_t *manifest_pattern (const char *prefix, const char *path, bool content);
/* Reports each path in EXCLUDED that would omit nothing. Returns an exit status. */
int manifest_check_exclusions (dfs_t *dfs, json_t *excluded, const char *label);
/* Writes BACKUP_MANIFEST, BACKUP_VAULTS, BACKUP_OMITTED and BACKUP_PATTERNS for the
 * version that BACKUP reads. Fills its counts and omissions. */
int manifest_write (backup_t *backup, dfs_error_t *err);

/* --- restore_tree.c and restore.c --- */

enum restore_step {
    RESTORE_RESTRICTIONS,
    RESTORE_FILES,
    RESTORE_HARD_LINKS,
    RESTORE_DIRECTORIES,
    RESTORE_ACCESS,
    RESTORE_DONE
};

/* Applies the manifest below the working directory, for one of the three middle steps.
 * Reports and counts in *FAILED the entries that it cannot restore completely. */
int restore_tree (dfs_t *dfs, enum restore_step step, bool partial, uint64_t *failed,
                  dfs_error_t *err);
/* Returns true if the backup's settings are unreadable. */
bool restore_lacks_settings (void);
/* Fails if the cluster has an unfinished restore. */
int restore_check_finished (dfs_t *dfs, dfs_error_t *err);

#endif
