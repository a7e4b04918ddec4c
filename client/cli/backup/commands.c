/* SPDX-License-Identifier: MPL-2.0 */
/* The subcommands of "dfs-client backup", with their options and help. */
#include <errno.h>
#include <string.h>

#include "client/cli/backup/backup.h"
#include "client/tool/paths.h"
#include "msgs/path.h"

static void add_include (const tool_value_t *value)
{
    backup_args_t *args = value->args;
    const char *own = getenv ("DFS_BACKUP_DIR");
    char *path = realpath (value->text, NULL);

    if (!path)
        tool_usage ("--include: %s: %s", value->text, strerror (errno));
    /* "backup extract" would then write all files of the cluster as plaintext. */
    if (path_is_within (own ? own : BACKUP_WORKSPACES, path))
        tool_usage ("--include: %s contains the working directory of the backup: name "
                    "the subdirectories that you need",
                    path);
    if (!args->include)
        args->include = json_array ();
    if (json_array_append_new (args->include, json_string (path)) < 0)
        tool_usage ("--include: the path is not UTF-8: include its parent instead");
    free (path);
}

static void add_exclude (const tool_value_t *value)
{
    backup_args_t *args = value->args;
    char *path = path_remote (value->text), *shown = tool_shown (path);

    if (strcmp (path, "/") == 0)
        tool_usage ("--exclude: '%s' would exclude all files", value->text);
    if (!args->exclude)
        args->exclude = json_object ();
    json_object_set_new (args->exclude, shown, json_true ());
    free (shown);
    free (path);
}

#define PASSWORD_OPTION                                                                \
    0, "password-file", "FILE", "read the password of the repository from FILE",       \
        TOOL_TEXT (backup_args_t, password_file)
#define ENV_OPTION                                                                     \
    0, "env-file", "FILE",                                                             \
        "read variables for restic, such as the key of a bucket, from FILE",           \
        TOOL_TEXT (backup_args_t, env_file)
#define ID_OPTION                                                                      \
    0, "id", "ID", "use this backup instead of the newest complete one",               \
        TOOL_TEXT (backup_args_t, id)

static const tool_option_t schedule_options[] = {
    {PASSWORD_OPTION},
    {ENV_OPTION},
    {0, "include", "PATH", "also back up this local file or directory; can be repeated",
     TOOL_CALL (backup_args_t, add_include)},
    {0, "exclude", "PATH",
     "omit this file of the cluster, or the content of this directory; can be repeated",
     TOOL_CALL (backup_args_t, add_exclude)},
    {0, "keep", "COUNTS",
     "keep this many backups, and the last two (default: " BACKUP_KEEP ")",
     TOOL_TEXT (backup_args_t, keep)},
    {0, "time", "HH:MM",
     "start at this local time (default: 02:00); 'none' creates no timer",
     TOOL_TEXT (backup_args_t, time)},
    {0, "name", "NAME", "give the schedule this name (default: nightly)",
     TOOL_TEXT (backup_args_t, name)},
    {TOOL_DEFAULTS (backup_args_t, .keep = BACKUP_KEEP, .time = "02:00")},
};
static const tool_option_t list_options[] = {{PASSWORD_OPTION}, {ENV_OPTION}, {0}};
static const tool_option_t extract_options[] = {
    {PASSWORD_OPTION}, {ENV_OPTION}, {ID_OPTION}, {0}};
static const tool_option_t restore_options[] = {
    {PASSWORD_OPTION},
    {ENV_OPTION},
    {ID_OPTION},
    {0, "partial", NULL, "finish even if the backup cannot supply some files",
     TOOL_FLAG (backup_args_t, partial)},
    {0},
};

static const tool_verb_t commands[] = {
    {.name = "schedule",
     .args = "REPOSITORY",
     .help = "schedule a nightly backup to a disk or a bucket",
     .options = schedule_options,
     .run = backup_schedule,
     .description =
         "Create the restic repository if needed, and start a systemd timer on this "
         "machine. REPOSITORY is a directory, or has the form s3:URL/BUCKET. To change "
         "a schedule, repeat the command with all options.",
     .details =
         "The schedule and a copy of the secrets are stored in /etc/dfs-backup, and "
         "the working files in /var/cache/dfs-backup. The environment variable "
         "DFS_BACKUP_DIR replaces both directories, for a schedule without a timer.",
     .examples =
         "dfs-client backup schedule --password-file password /mnt/usb/office\n"},
    {.name = "run",
     .args = "[NAME]",
     .help = "run a scheduled backup now",
     .run = backup_run,
     .description =
         "Back up a snapshot of the cluster, verify a part of the repository, delete "
         "the expired backups, and record the result for the health of the cluster. "
         "The command fails if it omits an entry that the schedule does not exclude.",
     .examples = "dfs-client backup run\n"},
    {.name = "list",
     .args = "[NAME|REPOSITORY]",
     .help = "list the backups in a repository",
     .options = list_options,
     .run = backup_list,
     .description = "List the backups of the schedule NAME or, with --password-file, "
                    "those in REPOSITORY. A backup is complete, incomplete, or empty "
                    "if the cluster had no files.",
     .examples = "dfs-client backup list\n"},
    {.name = "unschedule",
     .args = "[NAME]",
     .help = "remove a schedule, and keep its backups",
     .run = backup_unschedule,
     .description =
         "Remove the timer, the stored secrets and the cluster's record of a schedule. "
         "If its machine is lost, give the name as HOST:NAME on any other machine.",
     .examples = "dfs-client backup unschedule\n"},
    {.name = "restore",
     .args = "REPOSITORY",
     .help = "restore a backup into an empty cluster",
     .options = restore_options,
     .run = backup_restore,
     .description = "Restore the files, users, settings, passwords and keys. Users get "
                    "their access in the last step. After an interruption, repeat the "
                    "command to continue.",
     .examples =
         "dfs-client backup restore --password-file password /mnt/usb/office\n"},
    {.name = "extract",
     .args = "REPOSITORY DIR",
     .help = "copy the configuration and local files out of a backup",
     .options = extract_options,
     .run = backup_extract,
     .description =
         "Create the private directory DIR with the paths of --include, and with the "
         "old cluster.cfg in DIR/dfs/settings. The command needs no cluster.",
     .examples =
         "dfs-client backup extract --password-file password /mnt/usb/office old\n"},
    {0},
};

const tool_topic_t backup_topics[] = {
    {"Subcommands", "dfs-client-admin(1)", commands},
    {0},
};
