/* SPDX-License-Identifier: MPL-2.0 */
/* Suggests the commands or options that the user may have meant by an unknown word. A
 * name is similar if the word begins it, if it is a few typing errors away, or if the
 * word lacks the noun before it, as "drain" does. A subcommand is also suggested for
 * its synonyms. */
#include <string.h>

#include "client/tool/command/command.h"
#include "common/config/edit_distance.h"

#define SUGGESTIONS_MAX 3 /* a longer list would not help */

/* The best names so far. A lower score is better. */
typedef struct suggestions {
    const char *word;
    size_t score, n;
    char names[SUGGESTIONS_MAX][TOOL_NAME_MAX];
} suggestions_t;

static size_t min (size_t a, size_t b)
{
    return a < b ? a : b;
}

static void add (suggestions_t *self, size_t score, const char *prefix,
                 const char *name)
{
    char text[TOOL_NAME_MAX];

    snprintf (text, sizeof text, "%s%s", prefix, name);
    if (self->n == 0 || score < self->score) {
        self->score = score;
        self->n = 0;
    }
    for (size_t i = 0; i < min (self->n, SUGGESTIONS_MAX); i++)
        if (strcmp (self->names[i], text) == 0)
            return;
    if (score == self->score && self->n++ < SUGGESTIONS_MAX)
        memcpy (self->names[self->n - 1], text, sizeof text);
}

/* Suggests PREFIX and NAME if the word is similar to SPELLING. */
static void compare (suggestions_t *self, const char *spelling, const char *prefix,
                     const char *name)
{
    const size_t len = strlen (self->word);

    if (len < 2 || len >= TOOL_NAME_MAX)
        return;
    const size_t distance =
        edit_distance (self->word, len, spelling, strlen (spelling));
    if (distance <= (len > 4 ? 2 : 1))
        add (self, distance, prefix, name);
    else if (len > 2 && strncmp (self->word, spelling, len) == 0)
        add (self, 1, prefix, name);
}

static const char *format (const suggestions_t *self)
{
    static char text[32 + SUGGESTIONS_MAX * (TOOL_NAME_MAX + 8)];
    size_t len = 0;

    *text = 0;
    for (size_t i = 0; self->n <= SUGGESTIONS_MAX && i < self->n; i++) {
        const bool last = i + 1 == self->n;
        const char *before = i == 0 ? "; did you mean " : last ? " or " : ", ";
        len += (size_t)snprintf (text + len, sizeof text - len, "%s'%s'%s", before,
                                 self->names[i], last ? "?" : "");
    }
    return text;
}

/* Returns the words of NAME that follow PARENT, or NULL if NAME is not below it. */
static const char *below (const char *name, const char *parent)
{
    const size_t len = strlen (parent);

    if (len == 0)
        return name;
    return strncmp (name, parent, len) == 0 && name[len] == ' ' ? name + len + 1 : NULL;
}

static bool is_synonym (const char *word, const char *name)
{
    static const char *const pairs[][2] = {
        {"delete", "remove"}, {"del", "remove"}, {"rm", "remove"},  {"ls", "list"},
        {"create", "add"},    {"new", "add"},    {"add", "create"}, {"new", "create"}};

    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++)
        if (strcmp (pairs[i][0], word) == 0 && strcmp (pairs[i][1], name) == 0)
            return true;
    return false;
}

const char *tool_suggest_command (const tool_choice_t *choice, const char *word)
{
    suggestions_t self = {.word = word};
    tool_choice_t other = {.info = choice->info};
    char parent[TOOL_NAME_MAX], name[TOOL_NAME_MAX];
    const tool_alias_t *alias;

    tool_name (choice, parent);
    snprintf (name, sizeof name, " %s ", word);
    if (!*parent && choice->info->client &&
        strstr (" init serve apply deploy start stop restart shutdown logs ", name)) {
        add (&self, 0, "dfs-cluster ", word);
        return format (&self);
    }
    if (!*parent && choice->info->client && strstr (" undelete undo recover ", name))
        return "; did you mean 'restore'?"; /* and not the similar 'delete' */
    while (tool_next_choice (&other)) {
        const char *rest = below (tool_name (&other, name), parent);
        const char *last = rest ? strrchr (rest, ' ') : NULL;
        if (rest && is_synonym (word, rest)) {
            /* "key rm" must not suggest the command that deletes files. */
            self.n = 0;
            add (&self, 0, "", name);
            break;
        }
        if (!*parent && strcmp (word, "tree") == 0 && strcmp (name, "ls") == 0)
            add (&self, 0, name, " -R");
        if (rest && !last)
            compare (&self, rest, "", name);
        else if (last ? strcmp (last + 1, word) == 0
                      : *parent && strcmp (name, word) == 0)
            add (&self, 0, "", name);
    }
    /* Old names count only if no current one is similar. */
    const bool found = self.n > 0;
    for (size_t i = 0; !found && (alias = tool_alias (choice->info, i)); i++) {
        const char *rest = alias->command ? NULL : below (alias->old, parent);
        if (rest && !strchr (rest, ' '))
            compare (&self, rest, "", alias->new);
    }
    return format (&self);
}

static void compare_options (suggestions_t *self, const tool_option_t *options)
{
    for (; options && options->name; options++)
        if (*options->name && options->help)
            compare (self, options->name, "--", options->name);
}

const char *tool_suggest_option (const tool_choice_t *choice, const char *word)
{
    const tool_verb_t *entry = choice->sub ? choice->sub : choice->verb;
    const tool_option_t *common[4];
    char name[TOOL_NAME_MAX];
    suggestions_t self = {.word = name};

    word += strspn (word, "-");
    snprintf (name, sizeof name, "%.*s", (int)strcspn (word, "="), word);
    compare_options (&self, entry ? entry->options : NULL);
    tool_common_options (choice, common);
    for (size_t i = 0; common[i]; i++)
        compare_options (&self, common[i]);
    return format (&self);
}
