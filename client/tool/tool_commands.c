/* SPDX-License-Identifier: MPL-2.0 */
/* Finds subcommands in a command table, and validates a command line against the same
 * entries that the help prints. */
#include <limits.h>
#include <string.h>

#include "client/tool/tool_private.h"

const tool_verb_t *tool_entry (const tool_topic_t *topics, size_t i)
{
    for (; topics && topics->title; topics++)
        for (const tool_verb_t *entry = topics->verbs; entry->name; entry++)
            if (i-- == 0)
                return entry;
    return NULL;
}

const tool_option_t *tool_option (const tool_verb_t *entry, int key)
{
    for (const tool_option_t *o = entry ? entry->options : NULL; o && o->name; o++)
        if (o->key == key)
            return o;
    return NULL;
}

static const char *next_word (const char *text)
{
    text += strcspn (text, " ");
    return text + (*text == ' ');
}

/* Returns the number of words in NAME if the N WORDS begin with them, and else 0. */
static int match (const char *name, char *const *words, int n)
{
    int i = 0;

    for (; *name; name = next_word (name), i++) {
        const size_t len = strcspn (name, " ");
        if (i == n || strlen (words[i]) != len || memcmp (words[i], name, len) != 0)
            return 0;
    }
    return i;
}

const tool_verb_t *tool_find_sub (const tool_verb_t *verb, char *const *words, int n)
{
    const tool_verb_t *sub, *best = NULL;
    int most = 0;

    for (size_t i = 0; (sub = tool_entry (verb->subcommands, i)); i++) {
        const int used = match (sub->name, words, n);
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

void tool_check_option (const tool_choice_t *choice, const tool_option_t *option)
{
    const tool_verb_t *sub;
    char list[256] = "";

    if (tool_option (choice->sub ? choice->sub : choice->verb, option->key))
        return;
    for (size_t i = 0; (sub = tool_entry (choice->verb->subcommands, i)); i++) {
        const size_t len = strlen (list);
        if (tool_option (sub, option->key))
            snprintf (list + len, sizeof list - len, "%s'%s %s'", len ? " or " : "",
                      choice->verb->name, sub->name);
    }
    tool_usage ("--%s applies only to %s", option->name, list);
}

/* Returns the first required operand of ARGS that N operands leave out, or NULL. */
static const char *missing_operand (const char *args, int n)
{
    for (; *args && n > 0; n--)
        args = next_word (args);
    return *args && *args != '[' ? args : NULL;
}

static int max_operands (const char *args)
{
    int n = 0;

    if (strstr (args, "…"))
        return INT_MAX;
    for (; *args; args = next_word (args))
        n++;
    return n;
}

static bool accepts (const tool_verb_t *entry, int n)
{
    return !tool_is_group (entry) && !missing_operand (entry->args, n) &&
           n <= max_operands (entry->args);
}

static bool has_subcommands (const tool_choice_t *choice)
{
    const tool_verb_t *sub;

    for (size_t i = 0; (sub = tool_entry (choice->verb->subcommands, i)); i++)
        if (tool_is_below (sub, choice->sub))
            return true;
    return false;
}

void tool_check_words (const tool_choice_t *choice, char *const *words, int n)
{
    const tool_verb_t *sub = choice->sub, *entry = sub ? sub : choice->verb;
    const int used = sub ? match (sub->name, words, n) : 0, rest = n - used;
    const int most = tool_is_group (entry) ? 0 : max_operands (entry->args);
    const char *missing = missing_operand (entry->args, rest);

    /* The last word can also be an operand: "admin backup check" writes to "check". */
    const tool_verb_t *parent =
        tool_find_sub (choice->verb, words, used ? used - 1 : 0);
    if (parent && accepts (parent, rest + 1))
        return;
    if (rest > 0 && most == 0 && has_subcommands (choice))
        tool_usage ("unknown subcommand '%s%s%s'", sub ? sub->name : "", sub ? " " : "",
                    words[used]);
    if (missing && tool_is_group (entry))
        tool_usage ("missing subcommand");
    if (missing) {
        const int len = (int)strcspn (missing, " ");
        tool_usage ("missing operand %.*s", len, missing);
    }
    if (rest > most)
        tool_usage ("too many operands");
}
