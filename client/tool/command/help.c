/* SPDX-License-Identifier: MPL-2.0 */
/* Prints --help and usage lines from the command tables, on the main thread. */
#include <ctype.h>
#include <string.h>

#include "client/tool/command/command.h"

#define WIDTH         80
#define NAME_COLUMN   20 /* where the summary of a command starts */
#define OPTION_COLUMN 26 /* where the help of an option starts */
#define MANUALS_MAX   512

/* Counts the characters in LEN bytes of UTF-8. */
static int columns (const char *text, size_t len)
{
    int n = 0;

    for (size_t i = 0; i < len; i++)
        n += ((unsigned char)text[i] & 0xc0) != 0x80;
    return n;
}

/* Prints TEXT and a newline. The cursor is at column INDENT, as are further lines. */
static void print_wrapped (const char *text, int indent)
{
    int at = indent;

    while (*text) {
        const size_t len = strcspn (text, " \n");
        const int n = columns (text, len);
        if (at > indent && at + 1 + n > WIDTH) {
            printf ("\n%*s", indent, "");
            at = indent;
        }
        printf ("%s%.*s", at > indent ? " " : "", (int)len, text);
        at += n + (at > indent);
        text += len;
        if (*text == '\n') {
            printf ("\n%*s", indent, "");
            at = indent;
        }
        text += *text != 0;
    }
    putchar ('\n');
}

static void print_item (const char *left, const char *text, int column)
{
    const int n = columns (left, strlen (left));

    if (n + 2 > column)
        printf ("%s\n%*s", left, column, "");
    else
        printf ("%s%*s", left, column - n, "");
    print_wrapped (text, column);
}

/* Prints *HEADING before the first option that has help, and then clears it. */
static void print_options (const char **heading, const tool_option_t *options)
{
    for (const tool_option_t *o = options; o && o->name; o++) {
        char letter[4] = "", left[96];
        if (!o->help)
            continue;
        if (*heading)
            printf ("\n%s:\n", *heading);
        *heading = NULL;
        if (o->letter)
            snprintf (letter, sizeof letter, "-%c%s", o->letter, *o->name ? "," : "");
        snprintf (left, sizeof left, "  %-4s%s%s%s%s", letter, *o->name ? "--" : "",
                  o->name, o->value ? " " : "", o->value ? o->value : "");
        print_item (left, o->help, OPTION_COLUMN);
    }
}

/* Lists the entries of TOPICS that are below PARENT. Returns whether there are any. */
static bool print_entries (const tool_topic_t *topics, const tool_verb_t *parent)
{
    bool any = false;

    for (const tool_topic_t *topic = topics; topic && topic->title; topic++) {
        bool first = true;
        for (const tool_verb_t *v = topic->verbs; v->name; v++) {
            char left[64];
            if ((tool_is_group (v) && !v->subcommands) || !tool_is_below (v, parent))
                continue;
            if (first)
                printf ("\n%s:\n", parent ? "Subcommands" : topic->title);
            first = false;
            any = true;
            snprintf (left, sizeof left, "  %s", v->name);
            print_item (left, v->help, NAME_COLUMN);
        }
    }
    return any;
}

static void print_everyday (const tool_info_t *info)
{
    static const char *const others[] = {"restore", "share", "login", "status"};
    const tool_alias_t *alias;
    char left[64];

    puts ("\nEveryday commands:");
    for (size_t i = 0; (alias = tool_alias (info, i)) && alias->synonym; i++) {
        snprintf (left, sizeof left, "  %s, %s", alias->old, alias->new);
        print_item (left, tool_find_verb (info, alias->new)->help, NAME_COLUMN);
    }
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        snprintf (left, sizeof left, "  %s", others[i]);
        print_item (left, tool_find_verb (info, others[i])->help, NAME_COLUMN);
    }
}

static void print_description (const tool_verb_t *entry)
{
    char text[256];

    snprintf (text, sizeof text, "%c%s.", toupper ((unsigned char)*entry->help),
              entry->help + 1);
    print_wrapped (entry->description ? entry->description : text, 0);
}

static void print_examples (const char *examples)
{
    printf ("\nExamples:\n");
    while (*examples) {
        const size_t len = strcspn (examples, "\n");
        printf ("  %.*s\n", (int)len, examples);
        examples += len + (examples[len] != 0);
    }
}

/* Adds the manual page of TOPIC to LIST. */
static void add_manual (char list[MANUALS_MAX], const tool_topic_t *topic)
{
    const size_t len = strlen (list);

    if (topic->manual && !strstr (list, topic->manual))
        snprintf (list + len, MANUALS_MAX - len, " %s,", topic->manual);
}

static void print_manuals (const tool_choice_t *choice)
{
    const tool_topic_t *below =
        choice->verb ? choice->verb->subcommands : choice->info->topics;
    char list[MANUALS_MAX] = "Manual pages:";

    for (; !choice->sub && below && below->title; below++)
        add_manual (list, below);
    if (choice->verb)
        add_manual (list, tool_topic (choice));
    const size_t len = strlen (list);
    snprintf (list + len, sizeof list - len, " %s(1)", choice->info->name);
    print_wrapped (list, 0);
}

void tool_print_name (FILE *file, const tool_choice_t *choice)
{
    fputs (choice->info->name, file);
    if (choice->verb)
        fprintf (file, " %s", choice->verb->name);
    if (choice->sub)
        fprintf (file, " %s", choice->sub->name);
}

void tool_print_usage (FILE *file, const tool_choice_t *choice)
{
    const tool_verb_t *entry = choice->sub ? choice->sub : choice->verb;

    fputs ("Usage: ", file);
    tool_print_name (file, choice);
    if (!entry || tool_is_group (entry))
        fprintf (file, " %s [OPTION…] [OPERAND…]\n", entry ? entry->args : "COMMAND");
    else
        fprintf (file, " [OPTION…]%s%s\n", *entry->args ? " " : "", entry->args);
}

void tool_print_help (const tool_choice_t *choice)
{
    const tool_verb_t *verb = choice->verb, *entry = choice->sub ? choice->sub : verb;
    const char *heading = "Options";
    const tool_option_t *common[4];

    tool_print_usage (stdout, choice);
    putchar ('\n');
    if (entry)
        print_description (entry);
    else
        print_wrapped (choice->info->summary, 0);
    if (!entry && tool_alias (choice->info, 0) && tool_alias (choice->info, 0)->synonym)
        print_everyday (choice->info);
    const bool listed =
        print_entries (verb ? verb->subcommands : choice->info->topics, choice->sub);
    print_options (&heading, entry ? entry->options : NULL);
    heading = "Common options";
    tool_common_options (choice, common);
    for (size_t i = 0; common[i]; i++)
        print_options (&heading, common[i]);
    if (entry && entry->examples)
        print_examples (entry->examples);
    putchar ('\n');
    if (listed) {
        fputs ("Run '", stdout);
        tool_print_name (stdout, choice);
        printf (" %s --help' for details.\n", verb ? TOOL_SUBCOMMAND : "COMMAND");
    }
    print_manuals (choice);
}
