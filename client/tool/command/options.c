/* SPDX-License-Identifier: MPL-2.0 */
/* Defines the options that all commands share, and builds the tables of getopt_long
 * from a command's entry. */
#include <assert.h>
#include <string.h>

#include "client/tool/command/command.h"
#include "common/memory.h"

static const tool_option_t client_options[] = {
    {TOOL_CONFIG, "config", "FILE",
     "use this cluster.cfg (default: $DFS_CONFIG, then ~/.config/dfs/cluster.cfg, then "
     "the system's)"},
    {TOOL_USER, "user", "NAME",
     "authenticate as this user (default: $DFS_USER, then the user in cluster.cfg, "
     "then admin)"},
    {TOOL_TIMEOUT, "timeout", "TIME",
     "fail after TIME without progress; a plain number means seconds"},
    {TOOL_TRACE, "trace", NULL, "print the latency of each step to stderr"},
    {0, NULL, NULL, NULL},
};

static const tool_option_t every_option[] = {
    {'q', "quiet", NULL, "suppress progress and informational messages"},
    {'v', "verbose", NULL, "print more detail, and the libdfs log to stderr"},
    {TOOL_HELP, "help", NULL, "show this help (also -h, unless it has another use)"},
    {'h', "", NULL, NULL},
    {TOOL_VERSION, "version", NULL, "show the version of this program"},
    {0, NULL, NULL, NULL},
};

static const tool_option_t json_option[] = {
    {TOOL_JSON, "json", NULL, "print any data as JSON, and messages to stderr"},
    {0, NULL, NULL, NULL},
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

bool tool_is_own (const tool_verb_t *verb, int key)
{
    return tool_option (verb, key) || tool_sub_option (verb, key);
}

static bool has_long (const tool_getopt_t *self, const tool_option_t *option)
{
    for (size_t i = 0; i < self->n; i++)
        if (self->longs[i].val == option->key &&
            strcmp (self->longs[i].name, option->name) == 0)
            return true;
    return false;
}

static void add_options (tool_getopt_t *self, const tool_option_t *options)
{
    for (; options && options->name; options++) {
        assert (self->n < TOOL_OPTIONS_MAX);
        if (*options->name && !has_long (self, options))
            self->longs[self->n++] = (struct option){
                options->name, options->value ? required_argument : no_argument, NULL,
                options->key};
        if (options->key < 128 && !strchr (self->shorts, options->key)) {
            self->shorts[self->s++] = (char)options->key;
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

static bool has_name (const tool_getopt_t *self, const char *name)
{
    for (size_t i = 0; i < self->n; i++)
        if (strcmp (self->longs[i].name, name) == 0)
            return true;
    return false;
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

static void note_given (tool_scan_t *scan, const tool_option_t *option)
{
    for (size_t i = 0; i < scan->n_given; i++)
        if (scan->given[i] == option)
            return;
    if (option)
        scan->given[scan->n_given++] = option;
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
           0) {
        note_given (&scan, tool_sub_option (choice->verb, key));
        if (key == ':')
            scan.incomplete = argv[argc - 1];
    }
    scan.first = optind;
    return scan;
}
