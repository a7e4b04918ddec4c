/* SPDX-License-Identifier: MPL-2.0 */
/* A recursive listing shows an unreadable folder as an empty one, so the walk opens
 * each folder for which it has received no entry. */
#include "client/gateway/web/tree_walk.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/gateway/web/files.h"
#include "client/tool/output.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/path.h"

#define STEP_NS      SEC
#define PROBLEMS_MAX 500 /* a step ends after so many */

void tree_walk_problem (api_call_t *call, const char *path, const char *text)
{
    if (!json_object_get (call->reply, "problems"))
        json_object_set_new (call->reply, "problems", json_array ());
    json_array_append_new (
        json_object_get (call->reply, "problems"),
        json_pack ("{s:o, s:o}", "ref", api_ref (path), "text", out_text (text)));
}

static int check_readable (api_call_t *call, const char *path)
{
    const dfs_dir_options_t options = {.page = 1, .basic = true};
    const dfs_entry_t *entry;
    dfs_dir_t *dir =
        dfs_dir_open (call->dfs, (dfs_at_t){0, path}, &options, &call->err);
    const int rc = dir ? dfs_dir_read (dir, &entry, &call->err) : call->err.code;

    dfs_dir_close (&dir);
    if (rc == DFS_EPERM)
        tree_walk_problem (call, path,
                           "you do not have permission to read this folder");
    else if (rc == DFS_EELSEWHERE || rc == DFS_ENAMETOOLONG)
        tree_walk_problem (call, path, call->err.text);
    else if (rc < 0 && rc != DFS_ENOENT && rc != DFS_ENOTDIR)
        return rc;
    return 0;
}

typedef struct walk {
    api_call_t *call;
    uint64_t deadline;
    char *last;     /* the path of the last visited entry, relative to the top */
    char *unproven; /* its absolute path, if it is a folder that should have entries */
    int verdict;    /* of its visit */
} walk_t;

/* A step does not end at a skipped folder, because the next step would enter it. */
static bool should_pause (const walk_t *self)
{
    return self->last && self->verdict != TREE_WALK_SKIP &&
           (self->verdict == TREE_WALK_PAUSE || clock_mono () > self->deadline ||
            json_array_size (json_object_get (self->call->reply, "problems")) >=
                PROBLEMS_MAX);
}

int tree_walk (api_call_t *call, const char *top, tree_walk_f *visit, void *arg)
{
    const char *after = api_param (call, "after");
    const dfs_dir_options_t options = {.recursive = true,
                                       .after = *after ? after : NULL};
    walk_t self = {.call = call, .deadline = clock_mono () + STEP_NS};

    if (strlen (after) > PATH_MAX_LEN)
        return fail (&call->err, DFS_EINVAL, "the query parameter 'after' is too long");
    dfs_dir_t *dir = dfs_dir_open (call->dfs, (dfs_at_t){0, top}, &options, &call->err);
    int rc = dir ? 0 : call->err.code;
    while (rc >= 0) {
        const dfs_entry_t *entry;
        const int more = rc = dfs_dir_read (dir, &entry, &call->err);
        const bool inside =
            more > 0 && self.last && path_is_within (entry->path, self.last);

        if (inside && self.verdict == TREE_WALK_SKIP)
            continue;
        if (rc >= 0 && self.unproven && !inside)
            rc = check_readable (call, self.unproven);
        if (rc < 0 || more == 0)
            break;
        if (should_pause (&self)) {
            json_object_set_new (call->reply, "next", api_ref (self.last));
            break;
        }
        char *path = files_path_in (top, entry->path);
        rc = self.verdict = files_is_hidden (top, entry->path)
                                ? TREE_WALK_SKIP
                                : visit (path, entry, arg);
        free (self.last);
        free (self.unproven);
        self.last = memory_strdup (entry->path);
        self.unproven = S_ISDIR (entry->attr.mode) && rc != TREE_WALK_SKIP
                            ? memory_strdup (path)
                            : NULL;
        free (path);
    }
    free (self.last);
    free (self.unproven);
    dfs_dir_close (&dir);
    return rc < 0 ? rc : 0;
}
