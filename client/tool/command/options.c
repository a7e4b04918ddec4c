/* SPDX-License-Identifier: MPL-2.0 */
/* Defines the options that all commands share, and builds the tables of getopt_long
 * from a command's entry. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/tool/command/command.h"
#include "common/memory.h"

static void check_user (const tool_value_t *value)
{
    if (!*value->text)
        tool_usage ("--user: the user name is empty");
}

static void show_help (const tool_value_t *value)
{
    (void)value;
    tool_help ();
}

static void show_version (const tool_value_t *value)
{
    (void)value;
    printf ("%s %s\n", tool_program ()->name, dfs_version ());
    exit (0);
}

static const tool_option_t client_options[] = {
    {0, "config", "FILE",
     "use this cluster.cfg (default: $DFS_CONFIG, then ~/.config/dfs/cluster.cfg, then "
     "the system's)",
     TOOL_TEXT (tool_common_t, config)},
    {0, "user", "NAME",
     "authenticate as this user (default: $DFS_USER, then the user in cluster.cfg, "
     "then admin)",
     TOOL_TEXT (tool_common_t, user), .callback = check_user},
    {0, "timeout", "TIME",
     "fail after TIME without progress; a plain number means seconds",
     TOOL_TIMEOUT (tool_common_t, timeout_ms, 1000000000)},
    {0, "trace", NULL, "print the latency of each step to stderr",
     TOOL_FLAG (tool_common_t, trace)},
    {0},
};

static const tool_option_t every_option[] = {
    {'q', "quiet", NULL, "suppress progress and informational messages",
     TOOL_FLAG (tool_common_t, quiet)},
    {'v', "verbose", NULL, "print more detail, and the libdfs log to stderr",
     TOOL_FLAG (tool_common_t, verbose)},
    {0, "help", NULL, "show this help (also -h, unless it has another use)",
     TOOL_CALL (tool_common_t, show_help)},
    {'h', "", NULL, NULL, TOOL_CALL (tool_common_t, show_help)},
    {0, "version", NULL, "show the version of this program",
     TOOL_CALL (tool_common_t, show_version)},
    {0},
};

static const tool_option_t json_option[] = {
    {0, "json", NULL, "print any data as JSON, and messages to stderr",
     TOOL_FLAG (tool_common_t, json)},
    {0},
};

void tool_common_options (const tool_choice_t *choice, const tool_option_t *tables[4])
{
    if (choice->verb && choice->verb->json)
        *tables++ = json_option;
    if (choice->info->client)
        *tables++ = client_options;
    *tables++ = every_option;
    *tables = NULL;
}

const tool_option_t *tool_accepted_option (const tool_choice_t *choice, int letter,
                                           const char *name)
{
    const tool_verb_t *entry = choice->sub ? choice->sub : choice->verb;
    const tool_option_t *option =
        entry ? tool_option (entry->options, letter, name) : NULL;
    const tool_option_t *common[4];

    tool_common_options (choice, common);
    for (size_t i = 0; !option && common[i]; i++)
        option = tool_option (common[i], letter, name);
    return option;
}

static bool has_name (const tool_getopt_t *self, const char *name)
{
    for (size_t i = 0; i < self->n; i++)
        if (strcmp (self->longs[i].name, name) == 0)
            return true;
    return false;
}

static void add_options (tool_getopt_t *self, const tool_option_t *options)
{
    for (; options && options->name; options++) {
        assert (self->n < TOOL_OPTIONS_MAX);
        const int key = TOOL_LONG_KEY + (int)self->n;
        if (*options->name && !has_name (self, options->name))
            self->longs[self->n++] = (struct option){
                options->name, options->value ? required_argument : no_argument, NULL,
                key};
        if (options->letter && !strchr (self->shorts, options->letter)) {
            self->shorts[self->s++] = options->letter;
            if (options->value)
                self->shorts[self->s++] = ':';
        }
    }
}

/* Adds the old name of an option, with the key of its current name. */
static void add_alias (tool_getopt_t *self, const tool_alias_t *alias)
{
    size_t i = 0;

    while (i < self->n && strcmp (self->longs[i].name, alias->new + 2) != 0)
        i++;
    assert (i < self->n && self->n < TOOL_OPTIONS_MAX);
    self->longs[self->n] = self->longs[i];
    self->longs[self->n++].name = alias->old + 2;
}

/* Adds the abbreviations that option I keeps as names of their own, because getopt_long
 * prefers an exact name to a prefix. */
static void add_abbreviations (tool_getopt_t *self, const tool_choice_t *choice,
                               size_t i)
{
    const char *name = self->names[i] = self->longs[i].name;

    for (size_t len = tool_kept_abbreviation (choice, name); name[len]; len++) {
        assert (self->n < TOOL_OPTIONS_MAX);
        char *text = self->abbreviations[self->n];
        snprintf (text, TOOL_NAME_MAX, "%.*s", (int)len, name);
        if (has_name (self, text))
            continue;
        self->names[self->n] = name;
        self->longs[self->n] = self->longs[i];
        self->longs[self->n++].name = text;
    }
}

void tool_getopt_init (tool_getopt_t *self, const tool_choice_t *choice)
{
    const tool_verb_t *verb = choice->verb, *sub;
    const tool_option_t *common[4];
    const tool_alias_t *alias;

    memset (self, 0, sizeof *self);
    /* With '+', the program's own options end at the command. With ':', getopt_long
     * reports a missing value. */
    if (!verb)
        self->shorts[self->s++] = '+';
    self->shorts[self->s++] = ':';
    if (verb) {
        add_options (self, verb->options);
        /* Options may come before the subcommand, so those of all are parsed. */
        for (size_t i = 0; (sub = tool_entry (verb->subcommands, i)); i++)
            add_options (self, sub->options);
        for (size_t i = 0; (alias = tool_alias (choice->info, i)); i++)
            if (alias->command && tool_find_verb (choice->info, alias->command) == verb)
                add_alias (self, alias);
    }
    tool_common_options (choice, common);
    for (size_t i = 0; common[i]; i++)
        add_options (self, common[i]);
    for (size_t i = 0, n = self->n; i < n; i++)
        add_abbreviations (self, choice, i);
}

bool tool_is_ambiguous (const tool_getopt_t *self, const char *word)
{
    const char *name = word + strspn (word, "-");
    const size_t len = strcspn (name, "=");
    const struct option *first = NULL;
    bool several = false;

    for (const struct option *o = self->longs; len && o->name; o++) {
        if (strncmp (o->name, name, len) != 0)
            continue;
        if (!o->name[len])
            return false;
        first = first ? first : o;
        several |= o->val != first->val;
    }
    return several;
}

tool_scan_t tool_scan (const tool_choice_t *choice, int argc, char *const *argv)
{
    tool_scan_t scan = {.argv = memory_zalloc (((size_t)argc + 1) * sizeof *argv)};
    tool_getopt_t tables;
    int key;

    memcpy (scan.argv, argv, (size_t)argc * sizeof *argv);
    tool_getopt_init (&tables, choice);
    optind = opterr = 0;
    while ((key = getopt_long (argc, scan.argv, tables.shorts, tables.longs, NULL)) >=
           0)
        if (key == ':')
            scan.incomplete = argv[argc - 1];
    scan.first = optind;
    return scan;
}
