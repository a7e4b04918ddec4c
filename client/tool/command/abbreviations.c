/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the abbreviations of options that a release accepted. getopt_long accepts every
 * unique prefix, so a new option can make an abbreviation in a script ambiguous. The
 * older option then keeps it. The tests cli_abbreviations and cluster_abbreviations
 * compare the tables with those of every release, and name each row that is missing. */
#include <string.h>

#include "client/tool/command/command.h"

/* OPTION keeps SHORTEST and all of its longer abbreviations. */
static const struct {
    const char *program, *command; /* the first word of the current command */
    const char *option, *shortest;
} kept[] = {
    {"dfs-client", "admin", "bucket-after", "b"},
    {"dfs-client", "admin", "config", "co"},
    {"dfs-client", "admin", "force", "f"},
    {"dfs-client", "admin", "gateway", "g"},
    {"dfs-client", "admin", "help", "h"},
    {"dfs-client", "admin", "keep", "kee"},
    {"dfs-client", "admin", "lock", "l"},
    {"dfs-client", "admin", "min-replicas", "m"},
    {"dfs-client", "admin", "older", "o"},
    {"dfs-client", "admin", "priority", "p"},
    {"dfs-client", "admin", "recursive", "rec"},
    {"dfs-client", "admin", "since", "s"},
    {"dfs-client", "admin", "write", "w"},
    {"dfs-client", "analyze", "files", "f"},
    {"dfs-client", "backup", "env-file", "e"},
    {"dfs-client", "df", "help", "h"},
    {"dfs-client", "du", "help", "h"},
    {"dfs-client", "import", "region", "r"},
    {"dfs-client", "key", "dir", "d"},
    {"dfs-client", "key", "invite", "i"},
    {"dfs-client", "key", "mount", "m"},
    {"dfs-client", "key", "user", "u"},
    {"dfs-client", "ls", "config", "c"},
    {"dfs-client", "ls", "directory", "d"},
    {"dfs-client", "ls", "help", "h"},
    {"dfs-client", "ls", "recursive", "r"},
    {"dfs-client", "mirror", "help", "h"},
    {"dfs-client", "mkdir", "config", "c"},
    {"dfs-client", "remote", "user", "u"},
    {"dfs-client", "restore", "partial", "p"},
    {"dfs-client", "share", "add", "a"},
    {"dfs-client", "share", "why", "wh"},
    {"dfs-client", "status", "config", "c"},
    {"dfs-client", "sync", "bwlimit", "b"},
    {"dfs-client", "sync", "config", "co"},
    {"dfs-client", "sync", "delete-delay", "delete-d"},
    {"dfs-client", "sync", "delete-max", "delete-"},
    {"dfs-client", "sync", "help", "h"},
    {"dfs-client", "sync", "include", "i"},
    {"dfs-client", "sync", "modify-window", "m"},
    {"dfs-client", "sync", "progress", "p"},
    {"dfs-client", "sync", "timeout", "ti"},
    {"dfs-client", "sync", "user", "u"},
    {"dfs-client", "version", "all", "a"},

    {"dfs-cluster", "broker", "data", "d"},
    {"dfs-cluster", "broker", "help", "h"},
    {"dfs-cluster", "deploy", "from", "f"},
    {"dfs-cluster", "init", "gateways", "g"},
    {"dfs-cluster", "init", "host", "ho"},
    {"dfs-cluster", "init", "security", "s"},
    {"dfs-cluster", "recover", "read", "r"},
    {"dfs-cluster", "recover", "write", "w"},
    {"dfs-cluster", "worker", "data", "d"},
    {"dfs-cluster", "worker", "help", "h"},
};

size_t tool_kept_abbreviation (const tool_choice_t *choice, const char *option)
{
    for (size_t i = 0; choice->verb && i < sizeof kept / sizeof *kept; i++)
        if (strcmp (kept[i].option, option) == 0 &&
            strcmp (kept[i].command, choice->verb->name) == 0 &&
            strcmp (kept[i].program, choice->info->name) == 0)
            return strlen (kept[i].shortest);
    return strlen (option);
}
