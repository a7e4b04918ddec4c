/* SPDX-License-Identifier: MPL-2.0 */
/* The matcher tracks every position that a prefix of the pattern can reach. Its time is
 * therefore at most the product of both lengths, whatever the number of asterisks. */
#include "client/cli/sync/filter.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/config/text.h"
#include "common/memory.h"
#include "common/units.h"

#define FILE_MAX MIB

typedef struct filter_rule {
    char *pattern; /* without a leading or trailing slash */
    bool include, anchored, only_directories;
    bool has_wildcards; /* otherwise a backslash is an ordinary character */
    bool only_name;     /* the pattern cannot match more than the last component */
} filter_rule_t;

/* --- rules --- */

static void add_rule (filter_t *self, const char *text, size_t len, bool include)
{
    filter_rule_t rule = {.include = include,
                          .anchored = *text == '/',
                          .only_directories = len > 1 && text[len - 1] == '/'};

    len -= rule.only_directories;
    size_t skip = len > 3 && strncmp (text, "**/", 3) == 0 ? 3 : rule.anchored;
    rule.pattern = memory_printf ("%.*s", (int)(len - skip), text + skip);
    rule.has_wildcards = strpbrk (text, "*?[") != NULL;
    rule.only_name =
        !rule.anchored && !strchr (rule.pattern, '/') && !strstr (rule.pattern, "**");
    ARRAY_GROW (self->rules, self->cap, self->n);
    self->rules[self->n++] = rule;
}

void filter_add (filter_t *self, const char *pattern, bool include)
{
    if (strcmp (pattern, "!") == 0) {
        filter_clear (self);
        return;
    }
    if ((*pattern == '+' || *pattern == '-') && pattern[1] == ' ') {
        include = *pattern == '+';
        pattern += 2;
    }
    size_t len = strlen (pattern);
    if (len > 4 && strcmp (pattern + len - 4, "/***") == 0)
        add_rule (self, pattern, len - 3, include); /* the directory itself */
    if (len > 0)
        add_rule (self, pattern, len, include);
}

/* Unlike text_load, this function also reads pipes. */
static char *read_text (FILE *file, const char *path, dfs_error_t *err)
{
    char *data = memory_zalloc (FILE_MAX + 1);
    size_t len = fread (data, 1, FILE_MAX + 1, file);

    if (ferror (file))
        fail_errno (err, "%s", path);
    else if (len > FILE_MAX)
        fail (err, DFS_ETOOBIG, "%s: the file is larger than 1 MiB", path);
    else
        return text_decode (path, data, len, err);
    free (data);
    return NULL;
}

int filter_load (filter_t *self, const char *path, bool include, dfs_error_t *err)
{
    bool is_stdin = strcmp (path, "-") == 0;
    FILE *file = is_stdin ? stdin : fopen (path, "re");

    if (!file)
        return fail_errno (err, "%s", path);
    char *text = read_text (file, path, err), *rest = text;
    if (!is_stdin)
        fclose (file);
    if (!text)
        return err->code;
    for (const char *line; (line = strsep (&rest, "\n"));)
        if (*line != '#' && *line != ';')
            filter_add (self, line, include);
    free (text);
    return 0;
}

void filter_clear (filter_t *self)
{
    for (size_t i = 0; i < self->n; i++)
        free (self->rules[i].pattern);
    free (self->rules);
    *self = (filter_t){0};
}

/* --- matching --- */

/* Returns the length of the element at the start of PATTERN that matches one byte. */
static size_t element_length (const char *pattern)
{
    const char *p = pattern + 1, *end;

    if (*pattern != '[')
        return *pattern == '\\' && *p ? 2 : 1;
    p += *p == '!' || *p == '^';
    for (p += *p == ']'; *p && *p != ']'; p++)
        if (*p == '[' && p[1] == ':' && (end = strstr (p, ":]")))
            p = end + 1;
        else if (*p == '\\' && p[1])
            p++;
    return *p ? (size_t)(p + 1 - pattern) : 1;
}

static bool element_matches (const char *element, size_t len, char c)
{
    if (*element == '?')
        return c != '/';
    if (len <= 2)
        return c == element[len - 1];
    char *bracket = memory_printf ("%.*s", (int)len, element);
    bool found = fnmatch (bracket, (char[]){c, 0}, FNM_PATHNAME) == 0;
    free (bracket);
    return found;
}

/* REACHED has LEN + 1 elements, and says where in PATH the pattern may start. */
static bool wildcards_match (const char *pattern, const char *path, size_t len,
                             bool *reached)
{
    while (*pattern && memchr (reached, true, len + 1)) {
        size_t stars = strspn (pattern, "*"),
               step = stars ? stars : element_length (pattern);
        if (stars) {
            for (size_t i = 0; i < len; i++)
                reached[i + 1] |= reached[i] && (stars > 1 || path[i] != '/');
        } else {
            for (size_t i = len; i > 0; i--)
                reached[i] =
                    reached[i - 1] && element_matches (pattern, step, path[i - 1]);
            reached[0] = false;
        }
        pattern += step;
    }
    return reached[len];
}

static bool may_start (const filter_rule_t *rule, const char *path, size_t at)
{
    return at == 0 || (!rule->anchored && path[at - 1] == '/');
}

static bool rule_matches (const filter_rule_t *rule, const char *path)
{
    size_t len = strlen (path), wanted = strlen (rule->pattern);

    if (!rule->has_wildcards)
        return wanted <= len && may_start (rule, path, len - wanted) &&
               strcmp (path + len - wanted, rule->pattern) == 0;
    bool *reached = memory_zalloc (len + 1);
    for (size_t i = 0; i < len; i++)
        reached[i] = may_start (rule, path, i);
    bool found = wildcards_match (rule->pattern, path, len, reached);
    free (reached);
    return found;
}

bool filter_excludes (const filter_t *self, const char *path, bool is_directory)
{
    const char *slash = strrchr (path, '/');

    for (size_t i = 0; i < self->n; i++) {
        const filter_rule_t *rule = &self->rules[i];
        if ((is_directory || !rule->only_directories) &&
            rule_matches (rule, rule->only_name && slash ? slash + 1 : path))
            return !rule->include;
    }
    return false;
}
