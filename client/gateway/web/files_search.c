/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the entries below a folder whose names contain a text, in any case. */
#include <stdlib.h>
#include <string.h>
#include <wchar.h>
#include <wctype.h>

#include "client/gateway/web/files.h"
#include "client/gateway/web/tree_walk.h"
#include "msgs/path.h"

enum { NAME_SIZE = 256, MATCHES_MAX = 1000 /* in one reply */ };

typedef struct search {
    /* The page also sends the decomposed form of the text, as macOS stores names. */
    wchar_t text[NAME_SIZE], alternative[NAME_SIZE];
    json_t *entries;
} search_t;

/* Converts TEXT to lower case. A byte that is not valid UTF-8 counts as Latin-1. */
static void fold (const char *text, wchar_t out[NAME_SIZE])
{
    size_t n = 0;

    while (*text && n < NAME_SIZE - 1) {
        wchar_t c = (unsigned char)*text;
        const size_t len =
            c < 0x80 ? 1 : mbrtowc (&c, text, strlen (text), &(mbstate_t){0});

        out[n++] = (wchar_t)towlower ((wint_t)c);
        text += (ssize_t)len > 0 ? len : 1;
    }
    out[n] = 0;
}

static int match (const char *path, const dfs_entry_t *entry, void *arg)
{
    const search_t *self = arg;
    wchar_t name[NAME_SIZE];

    fold (strrchr (path, '/') + 1, name);
    if (wcsstr (name, self->text) ||
        (*self->alternative && wcsstr (name, self->alternative)))
        json_array_append_new (self->entries, files_entry_json (path, entry));
    return json_array_size (self->entries) == MATCHES_MAX ? TREE_WALK_PAUSE : 0;
}

int files_search (api_call_t *call)
{
    const char *text = api_param (call, "text");
    char top[PATH_MAX_LEN + 1];

    if (api_param_path (call, "path", top) < 0)
        return call->err.code;
    if (!*text || strlen (text) >= NAME_SIZE)
        return fail (&call->err, DFS_EINVAL,
                     "the search text must have 1 to 255 bytes");
    search_t self = {.entries = json_array ()};
    json_object_set_new (call->reply, "entries", self.entries);
    const locale_t previous = files_use_utf8 ();
    fold (text, self.text);
    fold (api_param (call, "or"), self.alternative);
    const int rc = tree_walk (call, top, match, &self);
    uselocale (previous);
    return rc;
}
