/* SPDX-License-Identifier: MPL-2.0 */
/* The web API for history: it lists the versions of a file and the removed entries of a
 * directory, and downloads or restores them. The handlers run on the request's
 * thread. */
#include <stdlib.h>
#include <string.h>

#include "client/gateway/web/api.h"
#include "client/gateway/web/files.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "common/units.h"
#include "msgs/path.h"

#define EVENTS_MAX 10000 /* events searched for a version */
#define SCAN_MAX   10000 /* files examined to find the retention of a tree */
#define MOVES_MAX  64    /* ancestor directories whose renames are followed */

/* --- listings --- */

typedef struct history {
    json_t *events;
    uint64_t version; /* the file's current version; 0 if it does not exist */
} history_t;

static int add_event (const dfs_event_t *event, void *arg)
{
    const history_t *history = arg;
    json_t *o = out_event_json (event);
    json_object_set_new (o, "now", json_boolean (event->version == history->version));
    json_array_append_new (history->events, o);
    return 0;
}

/* *VERSION is 0 if PATH does not exist. */
static int current_version (dfs_t *dfs, const char *path, uint64_t *version,
                            dfs_error_t *err)
{
    dfs_stat_t st = {0};
    const int rc = dfs_stat (dfs, path, false, &st, err);

    *version = st.version;
    dfs_stat_clear (&st);
    return rc == DFS_ENOENT || rc == DFS_ENOTDIR ? 0 : rc;
}

void files_history (const gateway_t *gateway, request_t *request, const char *path)
{
    dfs_error_t err = {0};
    history_t history = {.events = json_array ()};
    dfs_t *dfs = backend_dfs (gateway->backend, &err);
    int rc = dfs ? current_version (dfs, path, &history.version, &err) : err.code;
    if (rc == 0)
        rc = dfs_history (dfs, path, false, 0, add_event, &history, &err);
    if (rc < 0) {
        json_decref (history.events);
        api_reply_error (request, &err);
    } else
        api_reply_json (request, 200, history.events);
}

static int add_written (const dfs_event_t *event, void *entry)
{
    const uint64_t version =
        (uint64_t)json_integer_value (json_object_get (entry, "version"));

    if (event->version == version)
        json_object_set_new (entry, "written", out_event_json (event));
    return event->version <= version;
}

int files_current (api_call_t *call)
{
    char path[PATH_MAX_LEN + 1];
    dfs_stat_t st = {0};

    if (api_param_path (call, "path", path) < 0 ||
        dfs_stat (call->dfs, path, false, &st, &call->err) < 0)
        return call->err.code;
    json_object_update_new (call->reply, out_stat_json (path, &st));
    dfs_stat_clear (&st);
    const int rc = dfs_history (call->dfs, path, false, EVENTS_MAX, add_written,
                                call->reply, &call->err);
    /* A user may be allowed to replace a file whose history is not available. */
    return rc >= 0 || rc == DFS_EVERSION || rc == DFS_EPERM ? 0 : rc;
}

typedef struct removals {
    const char *path;
    json_t *entries;
    bool more;
} removals_t;

static int add_removed (const dfs_removed_t *removed, void *arg)
{
    removals_t *all = arg;
    if (files_is_hidden (all->path, removed->path))
        return 0;
    if (json_array_size (all->entries) == FILES_MAX_LISTED) {
        all->more = true;
        return 1;
    }
    char *path = path_join (all->path, removed->path), *ref = url_encode (path, true);
    json_t *o = out_removed_json (path, removed);
    json_object_set_new (o, "ref", json_string (ref));
    json_array_append_new (all->entries, o);
    free (ref);
    free (path);
    return 0;
}

void files_removed (const gateway_t *gateway, request_t *request, const char *path)
{
    dfs_error_t err = {0};
    removals_t all = {.path = path, .entries = json_array ()};
    dfs_t *dfs = backend_dfs (gateway->backend, &err);
    int rc = dfs ? dfs_removed (dfs, path, false, add_removed, &all, &err) : err.code;
    if (rc < 0) {
        json_decref (all.entries);
        api_reply_error (request, &err);
    } else
        api_reply_json (
            request, 200,
            json_pack ("{s:o, s:b}", "entries", all.entries, "more", all.more));
}

/* --- retention --- */

typedef struct retention {
    const dfs_policy_t *policies;
    size_t n, seen;
    /* the shortest retention of the files seen, and of all policies */
    uint64_t ns, least;
} retention_t;

static uint64_t policy_retention (const retention_t *retention, uint32_t policy)
{
    for (size_t i = 0; i < retention->n; i++)
        if (retention->policies[i].id == policy)
            return retention->policies[i].history_ns;
    return 0;
}

static int scan_entry (const char *name, const dfs_stat_t *st, void *arg)
{
    retention_t *retention = arg;
    uint64_t ns = policy_retention (retention, st->policy);
    (void)name;
    if (ns < retention->ns)
        retention->ns = ns;
    if (++retention->seen == SCAN_MAX)
        retention->ns = retention->least; /* assume the worst for the remaining files */
    return retention->ns <= retention->least;
}

/* Finds the shortest retention in the tree at PATH, whose files may have different
 * policies. */
static int min_retention (dfs_t *dfs, const char *path, retention_t *retention,
                          dfs_error_t *err)
{
    const dfs_list_options_t options = {.recursive = true};
    dfs_stat_t st = {0};
    int rc = dfs_stat (dfs, path, false, &st, err);
    if (rc < 0)
        return rc;
    retention->ns = policy_retention (retention, st.policy);
    retention->least = retention->ns;
    for (size_t i = 0; i < retention->n; i++)
        if (retention->policies[i].history_ns < retention->least)
            retention->least = retention->policies[i].history_ns;
    if (st.type == DFS_DIRECTORY && retention->ns > retention->least)
        rc = dfs_list (dfs, path, &options, scan_entry, retention, err);
    dfs_stat_clear (&st);
    return rc;
}

void files_retention (const gateway_t *gateway, request_t *request, const char *path)
{
    dfs_error_t err = {0};
    dfs_policy_t *policies = NULL;
    retention_t retention = {0};
    dfs_t *dfs = backend_dfs (gateway->backend, &err);
    int rc = dfs ? dfs_policies (dfs, &policies, &retention.n, &err) : err.code;
    retention.policies = policies;
    if (rc == DFS_EPERM) /* an older broker answers only administrators, so report 0 */
        rc = 0;
    if (rc == 0)
        rc = min_retention (dfs, path, &retention, &err);
    free (policies);
    if (rc < 0)
        api_reply_error (request, &err);
    else
        api_reply_json (
            request, 200,
            json_pack ("{s:o}", "seconds", out_number (retention.ns / SEC)));
}

/* --- one version of a file --- */

typedef struct version {
    uint64_t number;
    uint64_t at;         /* the last point in time with this version; 0: the present */
    uint64_t end, newer; /* later changes that replaced the content */
    dfs_t *dfs;          /* reads the namespace as of AT */
    char *path;          /* the file's path as of AT */
} version_t;

static void version_clear (version_t *self)
{
    dfs_close (&self->dfs);
    free (self->path);
}

/* Finds the last point in time at which the file had the version. Events arrive newest
 * first, and the events of one change have the same version. */
static int find_interval (const dfs_event_t *event, void *arg)
{
    version_t *self = arg;
    bool written = event->what == DFS_WHAT_WRITTEN || event->what == DFS_WHAT_RESTORED;
    if (event->version < self->newer)
        self->end = self->newer;
    if (written && event->version == self->number) {
        self->at = self->end ? self->end - 1 : 0;
        return 1;
    }
    if (written || event->what == DFS_WHAT_REPLACED ||
        event->what == DFS_WHAT_REMOVED || event->what == DFS_WHAT_MOVED_TO)
        self->newer = event->version;
    return 0;
}

typedef struct name {
    uint64_t at;
    char *path; /* NULL if the entry has not been renamed since AT */
} name_t;

static int find_name (const dfs_event_t *event, void *arg)
{
    name_t *name = arg;
    if (event->version <= name->at)
        return 1;
    if (event->what == DFS_WHAT_MOVED_FROM && event->path) {
        free (name->path);
        name->path = path_join (event->path, "");
    }
    return 0;
}

static char *parent_path_at (dfs_t *dfs, const char *path, uint64_t at, unsigned steps);

/* Returns the path that the entry now at PATH had at the point in time AT. The function
 * follows renames of the entry and its ancestors for STEPS levels. The caller frees the
 * result. */
static char *path_at (dfs_t *dfs, const char *path, uint64_t at, unsigned steps)
{
    name_t name = {.at = at};
    if (steps > 0 && path[1])
        dfs_history (dfs, path, false, EVENTS_MAX, find_name, &name, NULL);
    char *then = parent_path_at (dfs, name.path ? name.path : path, at, steps);
    free (name.path);
    return then;
}

/* Like path_at, but follows only the renames of the ancestors. */
static char *parent_path_at (dfs_t *dfs, const char *path, uint64_t at, unsigned steps)
{
    if (!path[1])
        return path_join (path, "");
    char *above = path_above (path),
         *above_then = path_at (dfs, above, at, steps ? steps - 1 : 0),
         *then = path_join (above_then, path_last (path));
    free (above_then);
    free (above);
    return then;
}

/* Fails unless PATH named a file with the wanted version at that point in time. */
static int check_name (const version_t *self, const char *path, dfs_error_t *err)
{
    dfs_stat_t st = {0};
    int rc = dfs_stat (self->dfs, path, false, &st, err);
    if (rc == 0 && (st.type != DFS_FILE || st.version != self->number))
        rc = fail (err, DFS_ENOENT,
                   "cannot determine the path that the file had in this version");
    dfs_stat_clear (&st);
    return rc;
}

/* Finds version NUMBER of the file at PATH. The caller calls version_clear, also after
 * an error. */
static int version_find (const gateway_t *gateway, const char *path, const char *number,
                         version_t *self, dfs_error_t *err)
{
    char *end;
    self->number = strtoull (number, &end, 10);
    if (*end || self->number == 0)
        return fail (err, DFS_EINVAL,
                     "the query parameter 'version' must be a positive integer");
    dfs_t *now = backend_dfs (gateway->backend, err);
    int rc = now ? dfs_history (now, path, false, EVENTS_MAX, find_interval, self, err)
                 : err->code;
    if (rc == 0)
        rc = fail (err, DFS_ENOENT, "this version is not in the file's history");
    if (rc < 0)
        return rc;
    self->dfs = backend_dfs_at (gateway->backend, self->at, err);
    if (!self->dfs)
        return err->code;
    unsigned steps = self->at ? MOVES_MAX : 0;
    self->path = parent_path_at (now, path, self->at, steps);
    rc = check_name (self, self->path, err);
    if (rc == 0)
        return 0;
    free (self->path);
    self->path = path_at (now, path, self->at, steps);
    return check_name (self, self->path, err);
}

void files_download_version (const gateway_t *gateway, request_t *request,
                             const char *path, const char *number)
{
    dfs_error_t err = {0};
    version_t version = {0};
    dfs_file_t *file = NULL;
    if (version_find (gateway, path, number, &version, &err) == 0)
        file = dfs_file_open (version.dfs, version.path, &err);
    files_send (request, path, file, &err);
    version_clear (&version);
}

/* The brokers have no such condition for a restore, so a save that follows this check
 * immediately is replaced, and remains in the history. */
static int check_current (dfs_t *dfs, request_t *request, const char *path,
                          dfs_error_t *err)
{
    char *text = api_query (request, "current");
    uint64_t expected = 0, found = 0;
    int rc = *text ? api_number (text, "current", &expected, err) : 0;

    if (rc == 0 && *text)
        rc = current_version (dfs, path, &found, err);
    free (text);
    return rc < 0 || found == expected ? rc
                                       : fail (err, DFS_ECONFLICT,
                                               "nothing was restored, because the file "
                                               "was changed in the meantime");
}

void files_restore (const gateway_t *gateway, request_t *request, const char *path)
{
    dfs_error_t err = {0};
    version_t version = {0};
    char *number = api_query (request, "version");
    dfs_restore_options_t options = {.to = path, .no_replace = !*number};
    dfs_t *dfs = backend_dfs (gateway->backend, &err);
    int rc = dfs ? 0 : err.code;
    if (rc == 0 && *number)
        rc = version_find (gateway, path, number, &version, &err);
    if (rc == 0)
        rc = check_current (dfs, request, path, &err);
    options.at = version.at;
    /* The current version needs no restore. */
    if (rc == 0 && (!*number || version.at)) {
        rc =
            dfs_restore (dfs, version.path ? version.path : path, &options, NULL, &err);
        /* A restore needs the write permission on the old path, which may no longer
         * exist. A copy needs only the permission to read the version. */
        if (rc == DFS_EPERM && version.path)
            rc = dfs_clone (version.dfs, version.path, path, false, &err);
    }
    version_clear (&version);
    free (number);
    api_reply_result (request, rc, &err);
}

/* --- a deleted entry --- */

static int query_number (request_t *request, const char *name, uint64_t *value,
                         dfs_error_t *err)
{
    char *text = api_query (request, name);
    const int rc = api_number (text, name, value, err);

    free (text);
    return rc;
}

static int check_inode (const version_t *self, uint64_t inode, dfs_error_t *err)
{
    dfs_stat_t st = {0};
    int rc = dfs_stat (self->dfs, self->path, false, &st, err);

    if (rc == 0 && st.inode != inode)
        rc = fail (err, DFS_ENOENT, "cannot determine the path that the item had");
    dfs_stat_clear (&st);
    return rc;
}

/* Finds the deleted entry of the query. PATH has the current names of its folders. The
 * caller calls version_clear, also after an error. */
static int deleted_find (const gateway_t *gateway, request_t *request, const char *path,
                         version_t *self, dfs_error_t *err)
{
    dfs_t *now = backend_dfs (gateway->backend, err);
    uint64_t inode;

    if (!now || query_number (request, "at", &self->at, err) < 0 ||
        query_number (request, "inode", &inode, err) < 0 ||
        !(self->dfs = backend_dfs_at (gateway->backend, self->at, err)))
        return err->code;
    self->path = path_join (path, "");
    if (check_inode (self, inode, err) == 0)
        return 0;
    free (self->path);
    self->path = parent_path_at (now, path, self->at, MOVES_MAX);
    return check_inode (self, inode, err);
}

void files_download_deleted (const gateway_t *gateway, request_t *request,
                             const char *path)
{
    dfs_error_t err = {0};
    version_t version = {0};
    dfs_file_t *file = NULL;

    if (deleted_find (gateway, request, path, &version, &err) == 0)
        file = dfs_file_open (version.dfs, version.path, &err);
    files_send (request, path, file, &err);
    version_clear (&version);
}

static int take_removal (const dfs_event_t *event, void *version)
{
    *(uint64_t *)version = event->what == DFS_WHAT_REMOVED ? event->version : 0;
    return 1;
}

/* Programs delete a folder file by file, and a restore without a point in time goes
 * back to the first of these deletions. But it takes the last folder that had PATH.
 * Returns 1 if the query asks for such a restore, and that folder is the one of the
 * query. */
static int restores_completely (dfs_t *dfs, request_t *request, const char *path,
                                uint64_t at, dfs_error_t *err)
{
    char *complete = api_query (request, "complete");
    uint64_t removed = 0;
    const int rc = strcmp (complete, "yes") == 0
                       ? dfs_history (dfs, path, true, 1, take_removal, &removed, err)
                       : 0;

    free (complete);
    return rc < 0 ? rc : removed == at + 1;
}

void files_restore_deleted (const gateway_t *gateway, request_t *request,
                            const char *path)
{
    dfs_error_t err = {0};
    version_t version = {0};
    int rc = deleted_find (gateway, request, path, &version, &err);
    dfs_t *now = rc == 0 ? backend_dfs (gateway->backend, &err) : NULL;

    if (rc == 0)
        rc = restores_completely (now, request, path, version.at, &err);
    const dfs_restore_options_t options = {
        .at = rc > 0 ? 0 : version.at, .to = path, .no_replace = true};
    if (rc >= 0)
        rc = dfs_restore (now, rc > 0 ? path : version.path, &options, NULL, &err);
    /* As in files_restore, a copy needs no permission on a path that has changed. */
    if (rc == DFS_EPERM && version.path && strcmp (version.path, path) != 0) {
        const dfs_error_t refusal = err;
        rc = dfs_clone (version.dfs, version.path, path, true, &err);
        if (rc == DFS_EISDIR) /* only a file can be copied */
            rc = fail_from (&err, DFS_EPERM, &refusal);
    }
    version_clear (&version);
    api_reply_result (request, rc, &err);
}
