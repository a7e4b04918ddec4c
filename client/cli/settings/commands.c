/* SPDX-License-Identifier: MPL-2.0 */
/* The subcommands of `admin settings`. */
#include <string.h>

#include "client/cli/settings/settings.h"

static int run_export (tool_call_t *call)
{
    settings_options_t *options = TOOL_ARGS (call, settings_options_t);
    dfs_error_t err = {0};

    options->file = call->n ? call->operands[0] : "-";
    if (options->entries && strcmp (options->entries, options->file) == 0)
        tool_usage ("--entries needs a file of its own");
    dfs_t *dfs = tool_cluster (call);
    options->at = tool_moment ();
    const int rc = settings_export (dfs, options, &err);
    return rc < 0 ? tool_fail (NULL, &err) : rc > 0 ? TOOL_EXIT_FAILED : 0;
}

static int run_import (tool_call_t *call)
{
    settings_options_t *options = TOOL_ARGS (call, settings_options_t);
    dfs_error_t err = {0};

    options->file = call->operands[0];
    const int rc = settings_import (tool_cluster (call), options, &err);
    return rc < 0 ? tool_fail (NULL, &err) : rc > 0 ? TOOL_EXIT_FAILED : 0;
}

static uint64_t parse_stage (const char *option, const char *text)
{
    if (strcmp (text, "before") != 0 && strcmp (text, "after") != 0)
        tool_usage ("%s must be 'before' or 'after'", option);
    return *text == 'b' ? SETTINGS_BEFORE : SETTINGS_AFTER;
}

static const tool_option_t export_options[] = {
    {0, "secrets", NULL, "also export password hashes and keys, including S3 secrets",
     TOOL_FLAG (settings_options_t, secrets)},
    {0, "entries", "FILE",
     "write the owner, policy, lock and public ACL of each entry to FILE",
     TOOL_TEXT (settings_options_t, entries)},
    {0, "at", "WHEN", "use the paths of WHEN, and fail if access has changed since",
     TOOL_TEXT (tool_common_t, at)},
    {0},
};

static const tool_option_t import_options[] = {
    {0, "dry-run", NULL, "validate the file and show the changes, but change nothing",
     TOOL_FLAG (settings_options_t, dry_run)},
    {0, "entries", "FILE", "also apply the FILE that 'export --entries' wrote",
     TOOL_TEXT (settings_options_t, entries)},
    {0, "stage", "before|after",
     "apply the settings that belong before or after a copy of the files",
     TOOL_PARSED (settings_options_t, stage, parse_stage)},
    {0},
};

const tool_verb_t settings_commands[] = {
    {.name = "settings",
     .args = TOOL_SUBCOMMAND,
     .help = "export or import users, permissions and other settings",
     .description = "Carry the settings of a cluster to another one in a JSON file.",
     .examples = "dfs-client admin settings export settings.json\n"},
    {.name = "settings export",
     .args = "[FILE]",
     .help = "write the settings of the cluster as JSON",
     .options = export_options,
     .run = run_export,
     .description =
         "Write the users, groups, policies and directory settings to the local FILE, "
         "or to standard output, and name the settings that are left out. FILE gets "
         "the mode 600, and is replaced only by a complete export.",
     .examples = "dfs-client admin settings export settings.json\n"},
    {.name = "settings import",
     .args = "FILE",
     .help = "apply exported settings to this cluster",
     .options = import_options,
     .run = run_import,
     .description =
         "Validate the settings in the local FILE, or in standard input for '-', and "
         "apply them, restrictions first. A listed directory loses the permissions "
         "that FILE lacks. If the command is interrupted, run it again.",
     .examples = "dfs-client admin settings import --dry-run settings.json\n"},
    {0},
};
