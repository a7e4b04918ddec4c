/* SPDX-License-Identifier: MPL-2.0 */
/* This constant table defines the dfs-client commands for the settings of buckets and
 * for versions, with their help text. */
#include "client/cli/verbs.h"

static const tool_verb_t bucket_commands[] = {
    {.name = "show",
     .args = "PATH",
     .help = "show the settings of a bucket",
     .run = verb_bucket_show,
     .description = "Show the versioning, the object lock, the lifecycle rules and the "
                    "notification rules of the bucket that is or contains PATH.",
     .examples = "dfs-client bucket show /backups\n"},
    {.name = "set",
     .args = "PATH",
     .help = "enable versioning or object lock",
     .options = bucket_set_options,
     .run = verb_bucket_set,
     .description =
         "Change the settings of the directory PATH. This requires the manage "
         "permission. Versioning can be suspended later, unless the bucket has object "
         "lock.",
     .details =
         "Buckets with settings cannot be nested, and cannot contain hard links. If "
         "PATH contains any, the command names them and changes nothing.\n\n"
         "--retention applies to versions that are written from now on. Nobody can "
         "shorten the compliance lock of a version, not even an administrator.",
     .examples = "dfs-client bucket set --versioning enabled /docs\n"
                 "dfs-client bucket set --object-lock --retention governance --for 30d "
                 "/backups\n"},
    {.name = "rule add",
     .args = "PATH NAME",
     .help = "add or replace a lifecycle rule",
     .options = bucket_rule_options,
     .run = verb_bucket_rule_add,
     .description =
         "Add the lifecycle rule NAME to the directory PATH, or replace the rule of "
         "that name. The rule also applies to existing files, so it can delete them at "
         "once. This requires the manage permission.",
     .details = "With versioning, a current file that expires becomes a noncurrent "
                "version. A locked version expires only after its lock has ended. A "
                "bucket can have 100 rules.",
     .examples =
         "dfs-client bucket rule add --prefix tmp/ --expire-after 7d /docs tmp\n"
         "dfs-client bucket rule add --noncurrent-after 90d /docs old\n"},
    {.name = "rule remove",
     .args = "PATH NAME",
     .help = "remove a lifecycle rule",
     .run = verb_bucket_rule_remove,
     .description = "Remove the lifecycle rule NAME from the directory PATH. This "
                    "requires the manage permission.",
     .examples = "dfs-client bucket rule remove /docs tmp\n"},
    {0},
};

static const tool_topic_t bucket_topics[] = {
    {"Subcommands", "dfs-client-buckets(1)", bucket_commands},
    {0},
};

static const tool_option_t version_at_options[] = {
    {0, "at", "WHEN", TOOL_AT_HELP, TOOL_TEXT (tool_common_t, at)},
    {0},
};

static const tool_verb_t version_commands[] = {
    {.name = "list",
     .args = "PATH",
     .help = "list the versions of a file or a tree",
     .options = version_at_options,
     .run = verb_version_list,
     .description = "List the versions and delete markers at and below PATH, which may "
                    "have been deleted. The versions of each file appear newest first.",
     .details = "A file that was written without versioning has the ID 'null'.",
     .examples = "dfs-client version list /docs/report.pdf\n"},
    {.name = "cat",
     .args = "PATH ID",
     .help = "write a version to standard output",
     .options = version_at_options,
     .run = verb_version_cat,
     .description = "Write the content of the version ID of PATH to standard output.",
     .examples = "dfs-client version cat /docs/report.pdf null >old.pdf\n"},
    {.name = "restore",
     .args = "PATH ID",
     .help = "make a copy of a version the current file",
     .options = version_at_options,
     .run = verb_version_restore,
     .description = "Copy the version ID of PATH to a new current version. No data is "
                    "transferred, and the lock of the old version is not copied.",
     .details = "With --at, the version may have been deleted since then.",
     .examples = "dfs-client version restore /docs/report.pdf null\n"
                 "dfs-client version restore --at 2h /docs/report.pdf null\n"},
    {.name = "lock",
     .args = "PATH [ID]",
     .help = "set the retention or the legal hold of a version",
     .options = version_lock_options,
     .run = verb_version_lock,
     .description =
         "Change the lock of the version ID of PATH, by default of the current one. "
         "The bucket must have object lock. A retention can always be extended. Only "
         "--bypass-governance can shorten a governance retention, and nothing can "
         "shorten a compliance retention. Releasing a legal hold requires the manage "
         "permission.",
     .examples = "dfs-client version lock --retention compliance --for 1y /backups/db\n"
                 "dfs-client version lock --legal-hold on /backups/db\n"},
    {.name = "remove",
     .args = "PATH [ID…]",
     .help = "delete versions permanently",
     .options = version_remove_options,
     .run = verb_version_remove,
     .description =
         "Delete each version or delete marker ID of PATH. If it was the newest one, "
         "the next older version becomes the current file. A locked version stays, and "
         "the exit status is then 5.",
     .details = "With --all, a deleted file that keeps a locked version also keeps its "
                "newest delete marker.",
     .examples = "dfs-client version remove /docs/report.pdf null\n"
                 "dfs-client version remove --all /docs/drafts\n"},
    {0},
};

static const tool_topic_t version_topics[] = {
    {"Subcommands", "dfs-client-buckets(1)", version_commands},
    {0},
};

const tool_verb_t bucket_verbs[] = {
    {.name = "bucket",
     .args = TOOL_SUBCOMMAND,
     .help = "configure versioning, object lock and lifecycle rules",
     .json = true,
     .description = "Show and change the settings of a bucket. Any directory can be a "
                    "bucket. Its settings apply to S3, to the mount and to every "
                    "command.",
     .examples = "dfs-client bucket set --versioning enabled /docs\n"
                 "dfs-client bucket show /docs\n",
     .subcommands = bucket_topics},
    {.name = "version",
     .args = TOOL_SUBCOMMAND,
     .help = "list, read, restore, lock or delete the versions of files",
     .json = true,
     .description = "Manage the versions in a bucket with versioning. Unlike history, "
                    "a version stays until it is deleted. To show the version of this "
                    "program, use --version.",
     .examples = "dfs-client version list /docs\n",
     .subcommands = version_topics},
    {0},
};
