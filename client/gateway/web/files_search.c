/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the entries below a folder whose names contain a text, in any case. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <wchar.h>
#include <wctype.h>

#include "client/gateway/web/files.h"
#include "client/tool/output.h"
#include "common/clock.h"
#include "msgs/path.h"

enum { NAME_SIZE = 256, MATCHES_MAX = 1000, PROBLEMS_MAX = 500 /* in one reply */ };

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

static bool matches (const search_t *self, const char *path)
{
    wchar_t name[NAME_SIZE];

    fold (strrchr (path, '/') + 1, name);
    return wcsstr (name, self->text) ||
           (*self->alternative && wcsstr (name, self->alternative));
}

void files_add_problem (api_call_t *call, const char *path, const char *text)
{
    if (!json_object_get (call->reply, "problems"))
        json_object_set_new (call->reply, "problems", json_array ());
    json_array_append_new (
        json_object_get (call->reply, "problems"),
        json_pack ("{s:o, s:o}", "ref", api_ref (path), "text", out_text (text)));
}

/* A recursive listing shows an unreadable folder as an empty one. */
static int check_readable (api_call_t *call, const char *path)
{
    const dfs_dir_options_t options = {.page = 1, .basic = true};
    const dfs_entry_t *entry;
    dfs_dir_t *dir =
        dfs_dir_open (call->dfs, (dfs_at_t){0, path}, &options, &call->err);
    const int rc = dir ? dfs_dir_read (dir, &entry, &call->err) : call->err.code;

    dfs_dir_close (&dir);
    if (rc == DFS_EPERM)
        files_add_problem (call, path,
                           "you do not have permission to read this folder");
    else if (rc == DFS_EELSEWHERE || rc == DFS_ENAMETOOLONG)
        files_add_problem (call, path, call->err.text);
    else if (rc < 0 && rc != DFS_ENOENT && rc != DFS_ENOTDIR)
        return rc;
    return 0;
}

static int search_step (const search_t *self, api_call_t *call, const char *top)
{
    const char *after = api_param (call, "after");
    const dfs_dir_options_t options = {.recursive = true,
                                       .after = *after ? after : NULL};
    const uint64_t deadline = clock_mono () + FILES_STEP_NS;
    char *path = NULL;     /* of the last entry */
    const char *last = ""; /* its part below TOP */
    bool is_folder = false;

    if (strlen (after) > PATH_MAX_LEN)
        return fail (&call->err, DFS_EINVAL, "the query parameter 'after' is too long");
    dfs_dir_t *dir = dfs_dir_open (call->dfs, (dfs_at_t){0, top}, &options, &call->err);
    int rc = dir ? 0 : call->err.code;
    while (rc >= 0) {
        const dfs_entry_t *entry;
        const int more = rc = dfs_dir_read (dir, &entry, &call->err);

        if (more > 0 && !top[1] && path_is_within (entry->path, FILES_SYSTEM_DIR))
            continue;
        if (rc >= 0 && is_folder && !(more && path_is_within (entry->path, last)))
            rc = check_readable (call, path);
        if (rc < 0 || more == 0)
            break;
        if (path && (clock_mono () > deadline ||
                     json_array_size (self->entries) == MATCHES_MAX ||
                     json_array_size (json_object_get (call->reply, "problems")) >=
                         PROBLEMS_MAX)) {
            json_object_set_new (call->reply, "next", api_ref (last));
            break;
        }
        free (path);
        path = files_path_in (top, entry->path);
        last = path + strlen (path) - strlen (entry->path);
        is_folder = S_ISDIR (entry->attr.mode);
        if (matches (self, path))
            json_array_append_new (self->entries, files_entry_json (path, entry));
    }
    free (path);
    dfs_dir_close (&dir);
    return rc < 0 ? rc : 0;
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
    const int rc = search_step (&self, call, top);
    uselocale (previous);
    return rc;
}
