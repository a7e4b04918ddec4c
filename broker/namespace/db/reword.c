/* SPDX-License-Identifier: MPL-2.0 */
/* Matches a stored text against the rows of a table in order, with a backtracking
 * wildcard match. */
#include "broker/namespace/db/reword.h"

#include <stdio.h>
#include <string.h>

#include "common/error.h"

enum { MATCHES_MAX = 9, SHOWN_MAX = 1200 }; /* an audit text has up to 1024 bytes */

typedef struct match {
    const char *start;
    size_t len;
} match_t;

/* Returns true if PATTERN matches all of TEXT. OUT gets one match for each wildcard. */
static bool matches (const char *pattern, const char *text, match_t *out)
{
    for (; *pattern && *pattern != '%'; pattern++, text++)
        if (*pattern != *text)
            return false;
    if (!*pattern)
        return !*text;
    const bool word = pattern[1] == 'w';
    const size_t most = word ? strcspn (text, " ") : strlen (text);
    for (size_t len = word ? 1 : 0; len <= most; len++) {
        *out = (match_t){text, len};
        if (matches (pattern + 2, text + len, out + 1))
            return true;
    }
    return false;
}

static void expand (const char *shown, const match_t *found, char out[SHOWN_MAX])
{
    size_t at = 0;

    for (; *shown; shown++) {
        match_t part = *shown == '%' ? found[*++shown - '1'] : (match_t){shown, 1};
        if (part.len > SHOWN_MAX - 1 - at)
            part.len = SHOWN_MAX - 1 - at;
        memcpy (out + at, part.start, part.len);
        at += part.len;
    }
    out[at] = 0;
}

/* Returns false, and leaves OUT unchanged, if no row matches. */
static bool translate (const reword_row_t *rows, const char *text, char out[SHOWN_MAX])
{
    match_t found[MATCHES_MAX];

    for (; rows->stored; rows++)
        if (matches (rows->stored, text, found)) {
            expand (rows->shown, found, out);
            return true;
        }
    return false;
}

char *reword (arena_t *arena, const reword_row_t *rows, const char *stored)
{
    char shown[SHOWN_MAX];
    const char *text = translate (rows, stored, shown) ? shown : stored;

    return arena_dup (arena, text, strlen (text));
}

char *reword_error (arena_t *arena, const char *stored)
{
    static const char restore[] = "cannot restore ";
    char cause[SHOWN_MAX], shown[2 * SHOWN_MAX];

    if (strncmp (stored, restore, sizeof restore - 1) != 0)
        return reword (arena, reword_errors, stored);
    /* The text is "cannot restore PATH: CAUSE", and PATH may contain colons. */
    for (const char *p = stored; (p = strstr (p, ": ")); p++)
        if (translate (reword_errors, p + 2, cause)) {
            snprintf (shown, sizeof shown, "%.*s: %s", (int)(p - stored), stored,
                      cause);
            return arena_dup (arena, shown, strlen (shown));
        }
    return arena_dup (arena, stored, strlen (stored));
}

void reword_result (arena_t *arena, Dfs__OpResult *result)
{
    if (result->text && result->text != protobuf_c_empty_string)
        result->text = reword_error (arena, result->text);
    for (size_t i = 0; result->restore && i < result->restore->n_notes; i++) {
        Dfs__RestoreNote *note = result->restore->notes[i];
        char *shown = reword_error (arena, note->text);
        if (shown)
            note->text = shown;
    }
}

const char *reword_stored_code (int code)
{
    switch (code) {
    case DFS_ENOENT:
        return "no such file or directory";
    case DFS_EEXIST:
        return "already exists";
    case DFS_ENOTDIR:
        return "not a directory";
    case DFS_EISDIR:
        return "is a directory";
    case DFS_ENOTEMPTY:
        return "directory not empty";
    case DFS_ECONFLICT:
        return "version conflict";
    case DFS_EPERM:
        return "permission denied";
    case DFS_EINVAL:
        return "invalid argument";
    case DFS_ENAMETOOLONG:
        return "name too long";
    case DFS_ESTALE:
        return "stale";
    case DFS_ETOOBIG:
        return "too large";
    case DFS_ENOMEM:
        return "memory budget exceeded";
    case DFS_ELOOP:
        return "too many levels of links, or a move into itself";
    default: /* add a case before an operation refuses with another code */
        return dfs_error_text (code);
    }
}
