/* SPDX-License-Identifier: MPL-2.0 */
/* This constant table defines the dfs-client commands for history and snapshots, with
 * their help text. */
#include "client/cli/verbs.h"

static const tool_verb_t snapshot_commands[] = {
    {.name = "create",
     .args = "NAME",
     .help = "create a snapshot",
     .options = snapshot_create_options,
     .run = verb_snapshot_create,
     .description =
         "Create a snapshot of the current state, or of an earlier point in time that "
         "history still has. No data is copied. NAME must start with a letter. Pass "
         "NAME to --at of other commands to read or restore from the snapshot. Only "
         "administrators can create snapshots.\n\n"
         "The durations of --for and --lock count only the time in which the cluster "
         "is running.",
     .details = "The cost of a snapshot does not depend on the number of files.",
     .examples = "dfs-client snapshot create before-upgrade\n"
                 "dfs-client snapshot create --at 2h --for 30d before-cleanup\n"},
    {.name = "list",
     .args = "",
     .help = "list the snapshots",
     .run = verb_snapshot_list,
     .description = "List the snapshots, oldest first. Each row shows the point in "
                    "time that the snapshot preserves, the user who created it, and "
                    "the time until it expires and until its lock ends.",
     .details =
         "A dash means that no user created the snapshot, that it does not expire, or "
         "that it is not locked.",
     .examples = "dfs-client snapshot list\n"},
    {.name = "show",
     .args = "NAME",
     .help = "show the trees and the size of a snapshot",
     .run = verb_snapshot_show,
     .description =
         "List the trees that the snapshot NAME covers, with the number and total size "
         "of their files. Unchanged files share their data with the current ones; "
         "'dfs-client df' shows the space that only snapshots use.",
     .examples = "dfs-client snapshot show before-upgrade\n"},
    {.name = "remove",
     .args = "NAME…",
     .help = "delete snapshots",
     .options = snapshot_remove_options,
     .run = verb_snapshot_remove,
     .description = "Delete each snapshot NAME. Data that only this snapshot refers to "
                    "is reclaimed later. A locked snapshot cannot be deleted. Only "
                    "administrators can delete snapshots.",
     .examples = "dfs-client snapshot remove before-upgrade\n"},
    {0},
};

static const tool_topic_t snapshot_topics[] = {
    {"Subcommands", "dfs-client-history(1)", snapshot_commands},
    {0},
};

const tool_verb_t history_verbs[] = {
    {.name = "history",
     .args = "PATH",
     .help = "show the changes to a file, and who made them",
     .options = history_options,
     .json = true,
     .run = verb_history,
     .description =
         "Show the changes to PATH, newest first, with the version, time and user of "
         "each. The command follows a file through renames, and also accepts the path "
         "of a deleted file. To read the state just before a change, pass its version "
         "minus one to --at of another command.",
     .details =
         "After the first version of a file, the list continues with the earlier "
         "files that had the same name. The path of a deleted file also works if its "
         "directory was replaced later, for example by a restore. The maximum of "
         "--lines is 10000.\n\n"
         "The column SIZE has the size after the change. A change is one of: written, "
         "attributes changed, moved from or to another path, replaced, removed, "
         "restored, and re-encrypted.",
     .examples = "dfs-client history /docs/report.pdf\n"},
    {.name = "diff",
     .args = "WHEN [WHEN] PATH",
     .help = "list the changes between two points in time",
     .json = true,
     .run = verb_diff,
     .checks_operands = true,
     .description = "List the entries below PATH that were created, deleted, changed "
                    "or moved between two points in time. With one WHEN, compare that "
                    "point with the current state.\n\n"
                    "WHEN is a time ago (10m, 3d), a time (14:00, yesterday, "
                    "'2026-12-24 18:00'), a version or a snapshot name.",
     .details =
         "Each line begins with 'new', 'gone', 'changed' or 'moved'. The exit status "
         "is 0 whether or not there are differences.",
     .examples = "dfs-client diff 1d /docs\n"
                 "dfs-client diff before-upgrade 2h /docs\n"},
    {.name = "restore",
     .args = "PATH…",
     .help = "restore deleted or changed files from history",
     .options = restore_options,
     .json = true,
     .run = verb_restore,
     .description = "Atomically restore each file or directory tree PATH to an earlier "
                    "state. Without --at, restore undoes the last deletion of PATH, or "
                    "of the files in it. No data is transferred.\n\nThe replaced state "
                    "stays in history, and restore prints the command that undoes it. "
                    "Permissions, quotas and policies keep their current settings. "
                    "From format level 5 on, enforced modes and ACLs give no more "
                    "access than they do now, unless you add --permissions.",
     .details =
         "Without --at, the command restores the state from just before the last run "
         "of deletions at or below PATH. A write in the tree, or a pause of more than "
         "a minute, separates two runs. Hard links within the tree remain hard links, "
         "and access keys and mounts keep working.\n\n"
         "Without --partial, one file that cannot be restored stops the whole "
         "restore, and nothing changes. --missing restores the entries one by one, so "
         "it is not atomic. --to requires a single PATH, and cannot be used with "
         "--missing or --dry-run.",
     .examples = "# Undo 'dfs-client rm -r /docs'.\n"
                 "dfs-client restore /docs\n"
                 "dfs-client restore --at 2h --dry-run /docs\n"
                 "dfs-client restore --at yesterday --to /docs-old /docs\n"},
    {.name = "snapshot",
     .args = TOOL_SUBCOMMAND,
     .help = "create, list or remove snapshots",
     .json = true,
     .description = "Manage snapshots. A snapshot is a named point in time that stays "
                    "readable after the retention time of history has passed. To "
                    "schedule snapshots, use 'dfs-client admin policy set --keep'.",
     .examples = "dfs-client snapshot create before-upgrade\n"
                 "dfs-client ls --at before-upgrade /docs\n",
     .subcommands = snapshot_topics},
    {0},
};
