/* SPDX-License-Identifier: MPL-2.0 */
/* Interprets the markup of reason_table.h in both directions: it formats a reason as
 * text, and recognizes the frozen text of a reason. Format levels 1 to 3 store the
 * output for frozen texts, so the result of existing markup must never change. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/units.h"
#include "msgs/path.h"
#include "msgs/reason.h"

/* --- markup --- */

typedef struct markup {
    size_t index;     /* of the argument */
    char style;       /* the character after the argument's digit */
    size_t limit;     /* the most bytes to show */
    const char *next; /* the first alternative, or else the text after the markup */
} markup_t;

/* P points to an opening brace. */
static markup_t parse_markup (const char *p)
{
    markup_t m = {(size_t)(p[1] - '1'), p[2], REASON_TEXT_SIZE - 1, p + 3};

    if (m.style == '.')
        m.limit = strtoul (p + 3, NULL, 10);
    if (m.style != '?' && m.style != ':')
        m.next = strchr (p, '}') + 1;
    return m;
}

/* Returns the '|' or '}' that ends the alternative at P. */
static const char *alternative_end (const char *p)
{
    for (int depth = 0; depth > 0 || (*p != '|' && *p != '}'); p++)
        depth += (*p == '{') - (*p == '}');
    return p;
}

/* Returns the text after the markup that has the alternative at P. */
static const char *skip_alternatives (const char *p)
{
    while (*(p = alternative_end (p)) == '|')
        p++;
    return p + 1;
}

/* --- formatting --- */

/* FORM_RECOGNIZED is the current wording with arguments that are already formatted. */
enum form { FORM_CURRENT, FORM_FROZEN, FORM_RECOGNIZED };

static void format (const Dfs__Reason *reason, enum form form, char *out, size_t size);

static void format_time (uint64_t time_ns, char style, char *out, size_t size)
{
    const time_t time = (time_t)(time_ns / SEC);
    struct tm tm;

    gmtime_r (&time, &tm);
    if (style == 'd')
        strftime (out, size, "%-d %B %Y at %H:%M UTC", &tm);
    else if (style == 'i')
        strftime (out, size, "%Y-%m-%dT%H:%M:%SZ", &tm);
    else
        strftime (out, size, "%Y-%m-%d %H:%M:%S UTC", &tm);
}

static void format_number (uint64_t n, int type, char style, char *out, size_t size)
{
    if (style == 'x')
        snprintf (out, size, "%016" PRIx64, n);
    else if (style == 's')
        snprintf (out, size, "%" PRId64, (int64_t)n);
    else if (style == 'n' || type == REASON_TYPE_NUMBER)
        snprintf (out, size, "%" PRIu64, n);
    else if (type == REASON_TYPE_SIZE)
        units_format_size (out, size, n);
    else if (type == REASON_TYPE_DURATION)
        units_format_duration (out, size, n);
    else
        format_time (n, style, out, size);
}

static void format_path (const Dfs__ReasonArgument *path, char *out, size_t size)
{
    if (path->number)
        snprintf (out, size, "inode %" PRIu64 "%s", path->number,
                  path->text.len ? " " : "");
    const size_t at = strlen (out);
    path_escape (path->text.data, path->text.len, out + at, size - at);
}

static void format_argument (const Dfs__ReasonArgument *argument, int type,
                             const markup_t *m, enum form form,
                             char out[REASON_TEXT_SIZE])
{
    const size_t size = form == FORM_RECOGNIZED ? REASON_TEXT_SIZE : m->limit + 1;

    out[0] = 0;
    if (argument->cause)
        format (argument->cause, form, out, size);
    else if (type == REASON_TYPE_PATH && form != FORM_RECOGNIZED)
        format_path (argument, out, size);
    else if (argument->has_text && argument->text.len > 0)
        snprintf (out, size, "%.*s", (int)argument->text.len, argument->text.data);
    else if (argument->has_number && !argument->has_text)
        format_number (argument->number, type, m->style, out, size);
}

/* Returns the place in the markup M at which formatting continues. */
static const char *choose (const markup_t *m, const Dfs__ReasonArgument *argument)
{
    const bool present = argument->has_number || argument->has_text || argument->cause;
    const char *p = m->next;

    if (m->style == '?' && !present)
        return alternative_end (p) + 1;
    for (uint64_t i = 0;
         m->style == ':' && i < argument->number && *alternative_end (p) == '|'; i++)
        p = alternative_end (p) + 1;
    return p;
}

static void format (const Dfs__Reason *reason, enum form form, char *out, size_t size)
{
    static const Dfs__ReasonArgument absent = DFS__REASON_ARGUMENT__INIT;
    const reason_row_t *row = reason_row (reason->number);
    char part[REASON_TEXT_SIZE];
    size_t at = 0;

    if (!row) {
        snprintf (out, size, "unknown reason %" PRIu32, reason->number);
        return;
    }
    const char *p = form == FORM_FROZEN && row->frozen ? row->frozen : row->wording;
    while (*p && at + 1 < size) {
        if (*p == '|' || *p == '}')
            p = skip_alternatives (p);
        else if (*p != '{')
            out[at++] = *p++;
        else {
            const markup_t m = parse_markup (p);
            const Dfs__ReasonArgument *argument =
                m.index < reason->n_arguments ? reason->arguments[m.index] : &absent;
            p = choose (&m, argument);
            if (m.style == '?' || m.style == ':')
                continue;
            format_argument (argument, row->types[m.index], &m, form, part);
            const size_t len = strnlen (part, size - 1 - at);
            memcpy (out + at, part, len);
            at += len;
        }
    }
    out[at] = 0;
}

char *reason_format (const Dfs__Reason *reason, char *out, size_t size)
{
    format (reason, FORM_CURRENT, out, size);
    return out;
}

char *reason_format_frozen (const Dfs__Reason *reason, char *out, size_t size)
{
    format (reason, FORM_FROZEN, out, size);
    return out;
}

/* --- recognizing --- */

typedef struct match {
    const reason_row_t *row;
    Dfs__ReasonArgument arguments[REASON_ARGUMENTS_MAX];
    char cause[REASON_TEXT_SIZE]; /* the current wording of a CAUSE argument */
} match_t;

static bool matches (match_t *self, const char *p, const char *text);

static bool match_alternatives (match_t *self, const markup_t *m, const char *text)
{
    Dfs__ReasonArgument *argument = &self->arguments[m->index];
    const Dfs__ReasonArgument before = *argument;
    const char *p = m->next;

    for (uint64_t i = 0;; i++) {
        argument->has_number = m->style == ':' || i == 0;
        argument->number = i;
        if (matches (self, p, text))
            return true;
        *argument = before;
        if (m->style == '?' ? i == 1 : *alternative_end (p) == '}')
            return false;
        p = alternative_end (p) + 1;
    }
}

/* An argument matches as little as possible. A cause matches the rest of the text. */
static bool match_argument (match_t *self, const markup_t *m, bool word,
                            const char *text)
{
    Dfs__ReasonArgument *argument = &self->arguments[m->index];
    const Dfs__ReasonArgument before = *argument;

    if (self->row->types[m->index] == REASON_TYPE_CAUSE)
        return reason_translate (REASONS_REFUSAL, text, self->cause) &&
               reason_set_string (argument, self->cause);
    argument->has_text = true;
    argument->text.data = (uint8_t *)(uintptr_t)text;
    for (size_t len = 0;; len++) {
        argument->text.len = len;
        if ((len > 0 || !word) && matches (self, m->next, text + len))
            return true;
        if (!text[len] || (word && text[len] == ' '))
            break;
    }
    *argument = before;
    return false;
}

/* Returns true if the frozen text from P on matches all of TEXT. */
static bool matches (match_t *self, const char *p, const char *text)
{
    while (*p && *p != '{')
        if (*p == '|' || *p == '}')
            p = skip_alternatives (p);
        else if (*p++ != *text++)
            return false;
    if (!*p)
        return !*text;
    const markup_t m = parse_markup (p);
    if (m.style == '?' || m.style == ':')
        return match_alternatives (self, &m, text);
    const bool word = m.style == 'w' || p == self->row->frozen ||
                      self->row->types[m.index] == REASON_TYPE_NUMBER;
    return match_argument (self, &m, word, text);
}

/* Of all matching rows, the one with the shortest arguments applies. */
uint32_t reason_translate (enum reason_group group, const char *stored,
                           char out[REASON_TEXT_SIZE])
{
    Dfs__ReasonArgument *arguments[REASON_ARGUMENTS_MAX];
    Dfs__Reason best = DFS__REASON__INIT;
    size_t shortest = SIZE_MAX;
    match_t match;

    best.arguments = arguments;
    best.n_arguments = REASON_ARGUMENTS_MAX;
    snprintf (out, REASON_TEXT_SIZE, "%s", stored);
    for (const reason_row_t *row = reason_rows; row < reason_rows + reason_n_rows;
         row++) {
        if (!row->frozen || row->number / 10000 != (uint32_t)group / 10000)
            continue;
        match.row = row;
        memset (match.arguments, 0, sizeof match.arguments);
        if (!matches (&match, row->frozen, stored))
            continue;
        size_t len = 0;
        for (size_t i = 0; i < REASON_ARGUMENTS_MAX; i++) {
            arguments[i] = &match.arguments[i];
            len += arguments[i]->text.len;
        }
        if (len >= shortest)
            continue;
        shortest = len;
        best.number = row->number;
        format (&best, FORM_RECOGNIZED, out, REASON_TEXT_SIZE);
    }
    return best.number;
}
