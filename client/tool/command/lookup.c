/* SPDX-License-Identifier: MPL-2.0 */
/* Finds subcommands in a command table, and validates a command line against the same
 * entries that the help prints. */
#include <limits.h>
#include <string.h>

#include "client/tool/command/command.h"

const tool_verb_t *tool_entry (const tool_topic_t *topics, size_t i)
{
    for (; topics && topics->title; topics++)
        for (const tool_verb_t *entry = topics->verbs; entry->name; entry++)
            if (i-- == 0)
                return entry;
    return NULL;
}

bool tool_next_choice (tool_choice_t *choice)
{
    const tool_verb_t *verb = choice->verb, *sub = choice->sub;
    size_t i = 0;

    if (verb) {
        while (sub && tool_entry (verb->subcommands, i++) != sub)
            continue;
        if ((choice->sub = tool_entry (verb->subcommands, i)))
            return true;
    }
    i = 0;
    while (verb && tool_entry (choice->info->topics, i++) != verb)
        continue;
    choice->verb = tool_entry (choice->info->topics, i);
    return choice->verb != NULL;
}

const char *tool_name (const tool_choice_t *choice, char name[TOOL_NAME_MAX])
{
    snprintf (name, TOOL_NAME_MAX, "%s%s%s", choice->verb ? choice->verb->name : "",
              choice->sub ? " " : "", choice->sub ? choice->sub->name : "");
    return name;
}

const tool_topic_t *tool_topic (const tool_choice_t *choice)
{
    const tool_verb_t *entry = choice->sub ? choice->sub : choice->verb;

    for (const tool_topic_t *topic = choice->sub ? choice->verb->subcommands
                                                 : choice->info->topics;
         topic->title; topic++)
        for (const tool_verb_t *v = topic->verbs; v->name; v++)
            if (v == entry)
                return topic;
    return NULL;
}

const tool_option_t *tool_option (const tool_option_t *options, int letter,
                                  const char *name)
{
    for (const tool_option_t *o = options; o && o->name; o++)
        if (name ? strcmp (o->name, name) == 0 : o->letter == letter)
            return o;
    return NULL;
}

const tool_option_t *tool_sub_option (const tool_verb_t *verb, int letter,
                                      const char *name)
{
    const tool_topic_t *topics = verb ? verb->subcommands : NULL;
    const tool_option_t *option = NULL;
    const tool_verb_t *sub;

    for (size_t i = 0; !option && (sub = tool_entry (topics, i)); i++)
        option = tool_option (sub->options, letter, name);
    return option;
}

const char *tool_next_word (const char *text)
{
    text += strcspn (text, " ");
    return text + (*text == ' ');
}

int tool_match (const char *name, char *const *words, int n)
{
    int i = 0;

    for (; *name; name = tool_next_word (name), i++) {
        const size_t len = strcspn (name, " ");
        if (i == n || strlen (words[i]) != len || memcmp (words[i], name, len) != 0)
            return -1;
    }
    return i;
}

const tool_verb_t *tool_find_verb (const tool_info_t *info, const char *text)
{
    const size_t len = strcspn (text, " ");
    const tool_verb_t *verb;

    for (size_t i = 0; (verb = tool_entry (info->topics, i)); i++)
        if (strlen (verb->name) == len && strncmp (verb->name, text, len) == 0)
            break;
    return verb;
}

const tool_verb_t *tool_find_sub (const tool_verb_t *verb, char *const *words, int n)
{
    const tool_verb_t *sub, *best = NULL;
    int most = 0;

    for (size_t i = 0; (sub = tool_entry (verb->subcommands, i)); i++) {
        const int used = tool_match (sub->name, words, n);
        if (used > most) {
            most = used;
            best = sub;
        }
    }
    return best;
}

bool tool_is_group (const tool_verb_t *entry)
{
    return strstr (entry->args, TOOL_SUBCOMMAND) != NULL;
}

bool tool_is_below (const tool_verb_t *sub, const tool_verb_t *parent)
{
    const size_t len = parent ? strlen (parent->name) : 0;

    return !parent ||
           (strncmp (sub->name, parent->name, len) == 0 && sub->name[len] == ' ');
}

/* --- validation --- */

void tool_refuse_option (const tool_choice_t *choice, const tool_option_t *option)
{
    const tool_verb_t *sub;
    char list[256] = "";

    for (size_t i = 0; (sub = tool_entry (choice->verb->subcommands, i)); i++) {
        const size_t len = strlen (list);
        if (tool_option (sub->options, 0, option->name))
            snprintf (list + len, sizeof list - len, "%s'%s %s'", len ? " or " : "",
                      choice->verb->name, sub->name);
    }
    const char *hint = option->value ? NULL : option->hint;
    tool_usage ("--%s applies only to %s%s%s", option->name, list, hint ? "; " : "",
                hint ? hint : "");
}

/* Returns the first required operand of ARGS that N operands leave out, or NULL. */
static const char *missing_operand (const char *args, int n)
{
    for (; *args && n > 0; n--)
        args = tool_next_word (args);
    return *args && *args != '[' ? args : NULL;
}

static int max_operands (const char *args)
{
    int n = 0;

    if (strstr (args, "…"))
        return INT_MAX;
    for (; *args; args = tool_next_word (args))
        n++;
    return n;
}

static bool has_subcommands (const tool_choice_t *choice)
{
    const tool_verb_t *sub;

    for (size_t i = 0; (sub = tool_entry (choice->verb->subcommands, i)); i++)
        if (tool_is_below (sub, choice->sub))
            return true;
    return false;
}

int tool_check_words (const tool_choice_t *choice, char *const *words, int n)
{
    const tool_verb_t *sub = choice->sub, *entry = sub ? sub : choice->verb;
    const int used = sub ? tool_match (sub->name, words, n) : 0, rest = n - used;
    const int most = tool_is_group (entry) ? 0 : max_operands (entry->args);
    const char *missing = missing_operand (entry->args, rest);

    if (entry->checks_operands)
        return used;
    if (rest > 0 && most == 0 && has_subcommands (choice))
        tool_usage ("unknown subcommand '%s%s%s'%s", sub ? sub->name : "",
                    sub ? " " : "", words[used],
                    tool_suggest_command (choice, words[used]));
    if (missing && tool_is_group (entry))
        tool_usage ("missing subcommand");
    if (missing) {
        const int len = (int)strcspn (missing, " ");
        const bool is_dir = !choice->info->client && rest == 0;
        tool_usage ("missing operand %.*s%s", len, missing,
                    is_dir ? " (the directory that holds cluster.cfg)" : "");
    }
    if (rest > most)
        tool_usage ("too many operands");
    return used;
}
