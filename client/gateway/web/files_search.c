/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the current or the deleted entries below a folder, in steps. The broker filters
 * the names. This file filters them again, because an older broker sends them all. */
#include <stdlib.h>
#include <string.h>

#include "client/gateway/web/files.h"
#include "client/lib/internal.h"
#include "client/tool/output.h"
#include "common/clock.h"
#include "common/name_search.h"
#include "msgs/path.h"

/* A step ends after the page with which it reaches this number of results. */
enum { RESULTS_MAX = 1000 };
#define RESULT_DELAY_NS (100 * MS) /* a step with results ends after this time */

typedef struct search {
    api_call_t *call;
    char top[PATH_MAX_LEN + 1];
    name_search_t words;
    uint64_t start;
    json_t *entries;
    char *folder; /* the last entry, if it may be an unreadable folder */
} search_t;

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

/* Reports self->folder if it is unreadable. NEXT is the following path, or NULL. */
static int check_folder (search_t *self, const char *next)
{
    const int rc = self->folder && !(next && path_is_within (next, self->folder))
                       ? check_readable (self->call, self->folder)
                       : 0;

    free (self->folder);
    self->folder = NULL;
    return rc;
}

static json_t *deleted_json (const char *path, const search_result_t *result)
{
    const Dfs__ListEntry *entry = result->wire;
    json_t *o = out_removed_json (path, &result->removed);

    json_object_update_new (
        o, json_pack ("{s:o, s:o, s:o, s:o, s:b}", "ref", api_ref (path), "inode",
                      out_number (entry->attr->inode), "at",
                      out_number (entry->has_at ? entry->at : entry->removed - 1),
                      "snapshot", out_optional_time (entry->snapshot_ns),
                      "removed_later", entry->removed_later));
    return o;
}

static int take_entry (void *arg, const search_result_t *result)
{
    search_t *self = arg;
    const Dfs__ListEntry *entry = result->wire;
    const char *below = result->entry.path;

    if (!self->top[1] && path_is_within (below, FILES_SYSTEM_DIR))
        return 0;
    char *path = files_path_in (self->top, below);
    const char *name = strrchr (path, '/') + 1;
    const int rc = check_folder (self, path);
    if (name_search_matches (&self->words, name, strlen (name)))
        json_array_append_new (self->entries,
                               entry->has_removed
                                   ? deleted_json (path, result)
                                   : files_entry_json (path, &result->entry));
    if (entry->attr->type == DFS__FILE_TYPE__FILE_DIRECTORY && !entry->has_removed &&
        !entry->entered)
        self->folder = path;
    else
        free (path);
    return rc;
}

static bool has_ended (void *arg)
{
    const search_t *self = arg;
    const size_t n = json_array_size (self->entries) +
                     json_array_size (json_object_get (self->call->reply, "problems"));

    return n >= RESULTS_MAX ||
           clock_mono () - self->start > (n ? RESULT_DELAY_NS : FILES_STEP_NS);
}

static int search_step (api_call_t *call, bool deleted)
{
    search_t self = {.call = call, .start = clock_mono ()};
    const char *text = api_param (call, "text");
    search_step_t step = {.path = self.top,
                          .text = text,
                          .after = api_param (call, "after"),
                          .deleted = deleted,
                          .each = take_entry,
                          .has_ended = has_ended,
                          .arg = &self};
    char *next = NULL;

    if (api_param_path (call, "path", self.top) < 0 ||
        ((*text || !deleted) &&
         name_search_init (&self.words, text, strlen (text), &call->err) < 0))
        return call->err.code;
    if (strlen (step.after) > PATH_MAX_LEN)
        return fail (&call->err, DFS_EINVAL, "the query parameter 'after' is too long");
    json_object_set_new (call->reply, "entries", self.entries = json_array ());
    int rc = search_run (call->dfs, &step, &next, &call->err);
    if (rc == 0)
        rc = check_folder (&self, NULL);
    if (step.omission.code)
        files_add_problem (call, self.top, step.omission.text);
    if (step.shallow)
        json_object_set_new (call->reply, "shallow", json_true ());
    if (next)
        json_object_set_new (call->reply, "next", api_ref (next));
    free (next);
    free (self.folder);
    return rc;
}

int files_search (api_call_t *call)
{
    return search_step (call, false);
}

int files_deleted (api_call_t *call)
{
    return search_step (call, true);
}
