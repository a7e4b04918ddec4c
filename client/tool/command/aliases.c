/* SPDX-License-Identifier: MPL-2.0 */
/* Defines all old spellings of the commands and options of dfs-client and dfs-cluster.
 * An old command is rewritten to its current name before it is looked up, so no other
 * code knows the old names. The help lists the synonyms, and doc/reference/aliases.md
 * the others. Never delete a row, because scripts depend on it. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/tool/command/command.h"
#include "common/memory.h"

#define CLIENT(from, to)  .program = "dfs-client", .old = from, .new = to
#define CLUSTER(from, to) .program = "dfs-cluster", .old = from, .new = to

/* The first row that matches applies, so a name precedes the names that it begins with.
 */
static const tool_alias_t aliases[] = {
    {CLIENT ("upload", "put"), .synonym = true},
    {CLIENT ("download", "get"), .synonym = true},
    {CLIENT ("list", "ls"), .synonym = true},
    {CLIENT ("search", "find"), .synonym = true},
    {CLIENT ("delete", "rm"), .synonym = true},
    {CLIENT ("trees", "mirror list")},
    {CLIENT ("admin tree follow", "mirror create")},
    {CLIENT ("admin tree check", "mirror check")},
    {CLIENT ("admin tree take", "mirror promote")},
    {CLIENT ("admin tree go", "mirror confirm-deletes")},
    {CLIENT ("admin tree forget", "mirror remove")},
    {CLIENT ("admin tree mount", "remote link")},
    {CLIENT ("admin tree spread", "remote spread")},
    {CLIENT ("admin tree", "mirror")},
    {CLIENT ("clusters", "remote status")},
    {CLIENT ("admin cluster card", "remote invite")},
    {CLIENT ("admin cluster add", "remote add")},
    {CLIENT ("admin cluster list", "remote list")},
    {CLIENT ("admin cluster remove", "remote remove")},
    {CLIENT ("admin cluster", "remote")},
    {CLIENT ("conflicts keep", "conflict resolve")},
    {CLIENT ("conflicts", "conflict list")},
    {CLIENT ("admin drain", "admin worker drain")},
    {CLIENT ("admin undrain", "admin worker undrain")},
    {CLIENT ("admin remove", "admin worker remove")},
    {CLIENT ("admin scrub", "admin worker scrub")},
    {CLIENT ("admin brokers transfer", "admin broker transfer")},
    {CLIENT ("admin brokers replace", "admin broker replace")},
    {CLIENT ("admin brokers", "admin broker")},
    {CLIENT ("admin reclaim undo", "admin reclaim pause")},
    {CLIENT ("admin user forget", "admin user revoke")},
    {CLIENT ("admin limit", "admin limit set"), .operand = "NAME"},
    {CLIENT ("admin backup", "admin backup create"), .operand = "FILE"},
    {CLIENT ("--add", "--append"), .command = "admin backup create"},
    {CLIENT ("--now", "--purge"), .command = "rm"},
    {CLIENT ("--sync", "--fsync"), .command = "get"},
    {CLIENT ("--bwlimit", "--bandwidth"), .command = "sync", .unit = "KiB"},

    {CLUSTER ("add-worker", "worker add")},
    {CLUSTER ("remove-worker", "worker remove")},
    {CLUSTER ("add-broker", "broker add")},
    {CLUSTER ("remove-broker", "broker remove")},
    {CLUSTER ("mark", "label")},
    {CLUSTER ("resurrect", "recover")},
    {CLUSTER ("rescue", "reset-admin-key")},
    {CLUSTER ("--go", "--apply"), .command = "recover"},
    {CLUSTER ("--go", "--apply"), .command = "replace"},
};

const tool_alias_t *tool_alias (const tool_info_t *info, size_t i)
{
    for (size_t k = 0; k < sizeof aliases / sizeof *aliases; k++)
        if (strcmp (aliases[k].program, info->name) == 0 && i-- == 0)
            return &aliases[k];
    return NULL;
}

static bool begins_with (const char *name, const char *word)
{
    const size_t len = strcspn (name, " ");

    return strlen (word) == len && strncmp (name, word, len) == 0;
}

/* Returns how many of the N OPERANDS belong to the old name of ALIAS, or -1 if the
 * alias does not apply. VERB is its current command. */
static int old_words (const tool_alias_t *alias, const tool_verb_t *verb,
                      char *const *operands, int n)
{
    const int used = tool_match (tool_next_word (alias->old), operands, n);

    if (used < 0 || !alias->operand)
        return used;
    if (n != used + 1)
        return -1;
    const bool is_subcommand =
        tool_find_sub (verb, operands, n) != tool_find_sub (verb, operands, used);
    return is_subcommand ? -1 : used;
}

/* Returns the current command, the options, the current subcommand and then the
 * operands. *ARGC is updated. */
static char **rewrite (const tool_alias_t *alias, const tool_scan_t *scan, int used,
                       int *argc)
{
    char **argv = memory_zalloc (((size_t)*argc + TOOL_NAME_MAX) * sizeof *argv);
    char *name = memory_strdup (alias->new);
    int n = 0;

    argv[n++] = strsep (&name, " ");
    for (int i = 1; i < scan->first; i++)
        argv[n++] = scan->argv[i];
    while (name)
        argv[n++] = strsep (&name, " ");
    for (int i = scan->first + used; i < *argc; i++)
        argv[n++] = scan->argv[i];
    *argc = n;
    return argv;
}

void tool_resolve_alias (const tool_info_t *info, int *argc, char ***argv)
{
    const tool_alias_t *alias;
    int used = -1;

    for (size_t i = 0; used < 0 && (alias = tool_alias (info, i)); i++) {
        if (alias->command || !begins_with (alias->old, **argv))
            continue;
        /* Only the options of the current command tell operands from option values. */
        const tool_choice_t choice = {info, tool_find_verb (info, alias->new), NULL};
        assert (choice.verb);
        tool_scan_t scan = tool_scan (&choice, *argc, *argv);
        used =
            old_words (alias, choice.verb, scan.argv + scan.first, *argc - scan.first);
        if (used >= 0 && scan.incomplete)
            tool_usage ("option '%s' needs an argument", scan.incomplete);
        if (used >= 0)
            *argv = rewrite (alias, &scan, used, argc);
        free (scan.argv);
    }
}

char *tool_alias_value (const tool_choice_t *choice, const char *name, char *value)
{
    static char *converted; /* keeps the last result reachable */
    const tool_alias_t *alias;

    if (!value || !*value || value[strspn (value, "0123456789.")])
        return value;
    for (size_t i = 0; (alias = tool_alias (choice->info, i)); i++)
        if (alias->unit && strcmp (alias->old + 2, name) == 0 &&
            tool_find_verb (choice->info, alias->command) == choice->verb) {
            free (converted);
            return converted = memory_printf ("%s%s", value, alias->unit);
        }
    return value;
}
