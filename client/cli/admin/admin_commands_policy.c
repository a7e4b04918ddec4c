/* SPDX-License-Identifier: MPL-2.0 */
/* Defines the admin subcommands for policies, with their help text. */
#include "client/cli/admin/admin_commands.h"
#include "client/cli/verbs.h"

static const tool_option_t preview_options[] = {
    {0, "dry-run", NULL, "show the effect, and change nothing",
     TOOL_FLAG (tool_preview_t, dry_run)},
    {0},
};

const tool_verb_t admin_policy_commands[] = {
    {.name = "policy",
     .args = "[" TOOL_SUBCOMMAND "]",
     .help = "manage policies",
     .run = admin_policy_list,
     .description = "Manage policies. A policy sets the replica count, chunk size, "
                    "history retention and snapshot schedule of the files that are "
                    "assigned to it. Without a subcommand, list the policies.",
     .details = "The subcommands accept the name or the ID of an existing policy. The "
                "default policy has the ID 1.",
     .examples = "dfs-client admin policy create gold --replicas 3 --history 30d\n"
                 "dfs-client admin policy assign -r gold /projects\n"},
    {.name = "policy list",
     .args = "",
     .help = "list the policies",
     .run = admin_policy_list,
     .description = "List the policies with their replica counts, chunk size, history "
                    "retention, history lock and snapshot schedule.",
     .details =
         "A dash means that a setting is not in use. In the column LOCK, a pending "
         "shorter lock and its delay follow in parentheses. For a variant that 'put "
         "--replicas' created, the column SNAPSHOTS names the base policy.",
     .examples = "dfs-client admin policy list\n"},
    {.name = "policy create",
     .args = "NAME",
     .help = "create a policy",
     .options = policy_create_options,
     .run = admin_policy_create,
     .description =
         "Create the policy NAME. It applies to no files until you assign "
         "it with 'dfs-client admin policy assign'.\n\n"
         "Unless you give them, --chunk-size, --compress, --code, --code-after, "
         "--bucket-after, --history and --keep are copied from the default policy.",
     .details = "'admin policy set' explains the settings.",
     .examples = "dfs-client admin policy create gold --replicas 3 --history 30d\n"},
    {.name = "policy set",
     .args = "NAME",
     .help = "change the replication, retention or snapshots of a policy",
     .options = policy_set_options,
     .run = admin_policy_set,
     .description =
         "Change the given settings of the policy NAME. The cluster adds or deletes "
         "replicas of existing files in the background.\n\n"
         "The retention of --history is guaranteed: if the disks fill up, writes fail "
         "before old versions are deleted. A history lock can be extended at once, but "
         "a shorter lock takes effect only after the period of the old one.",
     .details =
         "--dry-run shows which replicas, old versions and snapshots the settings "
         "would give up. The settings have these effects:\n\n"
         "--replicas\tSurplus replicas are deleted after a delay, when the remaining "
         "ones have been verified. A higher minimum is lowered to N. The command "
         "accepts more replicas than there are workers, but prints a warning, and the "
         "chunks count as under-replicated until you add workers.\n"
         "--min-replicas\tThe minimum must not exceed the replica count.\n"
         "--chunk-size\tExisting files keep their chunks.\n"
         "--compress\tA chunk that shrinks by less than an eighth is stored "
         "uncompressed. Existing replicas do not change.\n"
         "--code\tK is 2 to 12, and M is 1 to 4. A chunk survives the loss of any M "
         "shards. Existing files are converted in the background, in both directions. "
         "Only chunks with a stored size of 1MiB to 16MiB are coded, and only if all "
         "policies that refer to them have a code. A failure domain holds at most M "
         "shards of a chunk. If there are too few domains, the chunks stay "
         "replicated, and status says so.\n"
         "--code-after\tA chunk is unused while it is neither written nor read. TIME "
         "is 30d unless it was changed. Reads are recorded by the day, and a chunk "
         "that is read on 3 of 8 days returns to replicas. With 0, coding starts when "
         "a file is committed and ignores reads, and uploads wait while the chunks to "
         "be coded exceed 5% of the capacity.\n"
         "--lower-tolerance\tThe failures are those of workers, and of failure "
         "domains on any level. With 'refuse', the command prints a warning for such "
         "a code, the chunks stay replicated, and coded chunks return to replicas "
         "while every worker has 20% free. An acceptance applies to the current code "
         "and replica count, and new policies do not inherit it.\n"
         "--bucket-after\tThe object counts as two replicas and replaces the shards. "
         "They are deleted only after the object was read back and verified. Only "
         "chunks with a stored size of at least 1MiB move, and only if all policies "
         "that refer to them have this setting. A chunk returns to the disks when it "
         "is read on 3 of 8 days, or when the setting is turned off. With 0, the move "
         "starts when a file is committed and ignores reads. If no bucket accepts "
         "chunks, they stay on the disks, and status says so.\n"
         "--history-max\tWhile the disks of the workers are more than 80% full, the "
         "cluster deletes the versions that are older than the guaranteed retention, "
         "oldest first.\n"
         "--keep\tThe rules replace the previous schedule. Snapshots are taken at "
         "full hours, at midnight, on Mondays, and on the first day of a month or "
         "year, all in UTC.\n"
         "--lock\tNo user can make the retention shorter than the lock. The lock must "
         "not be longer than the guaranteed retention.",
     .examples = "dfs-client admin policy set default --replicas 3\n"
                 "dfs-client admin policy set default --history 7d --keep "
                 "hourly=24,daily=14\n"},
    {.name = "policy assign",
     .args = "NAME PATH…",
     .help = "assign a policy to files and directories",
     .options = policy_assign_options,
     .run = admin_policy_assign,
     .description = "Assign the policy NAME to each PATH. New files inherit the policy "
                    "of their directory. Existing files in a directory keep their "
                    "policy unless you use --recursive. That option also reaches the "
                    "noncurrent versions and delete markers of buckets, which "
                    "--dry-run does not count. The command warns if the paths get "
                    "fewer scheduled snapshots.",
     .details =
         "The replicas and the code of the new policy also apply to the old versions "
         "of a file that have the same content. --dry-run counts the paths that would "
         "leave each policy, and shows the protection that they would lose.",
     .examples = "dfs-client admin policy assign -r gold /projects\n"},
    {.name = "policy remove",
     .args = "NAME",
     .help = "delete an unused policy",
     .options = preview_options,
     .run = admin_policy_remove,
     .description =
         "Delete the policy NAME. The command fails if any file, directory, chunk or "
         "old version still uses the policy. The default policy cannot be deleted.",
     .details =
         "If the leader fails during the removal, the policy can stay in the list as "
         "'(being removed)', and cannot be assigned. Run the command again to finish "
         "the removal, or run 'admin policy set' to keep the policy.",
     .examples = "dfs-client admin policy remove gold\n"},
    {0},
};
