/* SPDX-License-Identifier: MPL-2.0 */
/* What was: versions of a file, removed names, and how they come back. */
#include <stdlib.h>

#include "client/gateway/web/files.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "common/units.h"

#define EVENTS_MAX 10000 /* that are looked through for a version */
#define LOOKED_AT  10000 /* files of a tree, for how long their past stays */
#define MOVES_MAX  64    /* directories, one in the other, that were moved since */

/* --- what there is --- */

typedef struct teller {
    json_t *events;
    uint64_t version; /* that the file has now; 0: it is gone */
} teller_t;

static int tell_event (const dfs_event_t *event, void *arg)
{
    const teller_t *teller = arg;
    json_t *o = out_event_json (event);
    json_object_set_new (o, "now", json_boolean (event->version == teller->version));
    json_array_append_new (teller->events, o);
    return 0;
}

void files_history (const gateway_t *gateway, request_t *request, const char *path)
{
    dfs_error_t err = {0};
    dfs_stat_t st = {0};
    teller_t teller = {.events = json_array ()};
    dfs_t *dfs = backend_dfs (gateway->store, &err);
    if (dfs && dfs_stat (dfs, path, false, &st, NULL) == 0)
        teller.version = st.version;
    dfs_stat_clear (&st);
    int rc =
        dfs ? dfs_history (dfs, path, false, 0, tell_event, &teller, &err) : err.code;
    if (rc < 0) {
        json_decref (teller.events);
        api_reply_error (request, &err);
    } else
        api_reply_json (request, 200, teller.events);
}

typedef struct removals {
    const char *path;
    json_t *entries;
    bool more;
} removals_t;

static int tell_removed (const dfs_removed_t *removed, void *arg)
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
    dfs_t *dfs = backend_dfs (gateway->store, &err);
    int rc = dfs ? dfs_removed (dfs, path, false, tell_removed, &all, &err) : err.code;
    if (rc < 0) {
        json_decref (all.entries);
        api_reply_error (request, &err);
    } else
        api_reply_json (request, 200,
                    json_pack ("{s:o, s:b}", "entries", all.entries, "more", all.more));
}

/* --- how long it stays --- */

typedef struct stay {
    const dfs_policy_t *policies;
    size_t n, seen;
    uint64_t ns, least; /* of what was seen; of any policy */
} stay_t;

static uint64_t stay_under (const stay_t *stay, uint32_t policy)
{
    for (size_t i = 0; i < stay->n; i++)
        if (stay->policies[i].id == policy)
            return stay->policies[i].history_ns;
    return 0;
}

static int look_at (const char *name, const dfs_stat_t *st, void *arg)
{
    stay_t *stay = arg;
    uint64_t ns = stay_under (stay, st->policy);
    (void)name;
    if (ns < stay->ns)
        stay->ns = ns;
    if (++stay->seen == LOOKED_AT)
        stay->ns = stay->least; /* there may be such a file among the others */
    return stay->ns <= stay->least;
}

/* Of the tree at PATH, whose files may have policies of their own. */
static int measure_stay (dfs_t *dfs, const char *path, stay_t *stay, dfs_error_t *err)
{
    const dfs_list_options_t options = {.recursive = true};
    dfs_stat_t st = {0};
    int rc = dfs_stat (dfs, path, false, &st, err);
    if (rc < 0)
        return rc;
    stay->ns = stay_under (stay, st.policy);
    stay->least = stay->ns;
    for (size_t i = 0; i < stay->n; i++)
        if (stay->policies[i].history_ns < stay->least)
            stay->least = stay->policies[i].history_ns;
    if (st.type == DFS_DIRECTORY && stay->ns > stay->least)
        rc = dfs_list (dfs, path, &options, look_at, stay, err);
    dfs_stat_clear (&st);
    return rc;
}

void files_retention (const gateway_t *gateway, request_t *request, const char *path)
{
    dfs_error_t err = {0};
    dfs_policy_t *policies = NULL;
    stay_t stay = {0};
    dfs_t *dfs = backend_dfs (gateway->store, &err);
    int rc = dfs ? dfs_policies (dfs, &policies, &stay.n, &err) : err.code;
    stay.policies = policies;
    if (rc == DFS_EPERM) /* only administrators know: nothing is promised */
        rc = 0;
    if (rc == 0)
        rc = measure_stay (dfs, path, &stay, &err);
    free (policies);
    if (rc < 0)
        api_reply_error (request, &err);
    else
        api_reply_json (request, 200,
                    json_pack ("{s:o}", "seconds", out_number (stay.ns / SEC)));
}

/* --- one version of a file --- */

typedef struct version {
    uint64_t number;
    uint64_t at;         /* the last moment that had it; 0: now has it */
    uint64_t end, newer; /* changes after which there was other content */
    dfs_t *dfs;          /* reads that moment */
    char *path;          /* that the file had then */
} version_t;

static void version_clear (version_t *self)
{
    dfs_close (&self->dfs);
    free (self->path);
}

/* Events come newest first; those of one change have the same version. */
static int find_moment (const dfs_event_t *event, void *arg)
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
    char *path; /* NULL: it was not moved since */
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

static char *path_then (dfs_t *dfs, const char *path, uint64_t at, unsigned steps);

/* What has PATH now, as it was called at AT; STEPS: so many directories above it may
 * have been moved as well. Returns owned. */
static char *name_then (dfs_t *dfs, const char *path, uint64_t at, unsigned steps)
{
    name_t name = {.at = at};
    if (steps > 0 && path[1])
        dfs_history (dfs, path, false, EVENTS_MAX, find_name, &name, NULL);
    char *then = path_then (dfs, name.path ? name.path : path, at, steps);
    free (name.path);
    return then;
}

/* The same of what was not moved itself. */
static char *path_then (dfs_t *dfs, const char *path, uint64_t at, unsigned steps)
{
    if (!path[1])
        return path_join (path, "");
    char *above = path_above (path),
         *above_then = name_then (dfs, above, at, steps ? steps - 1 : 0),
         *then = path_join (above_then, path_last (path));
    free (above_then);
    free (above);
    return then;
}

/* Whether PATH was the file with that version. */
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

/* Finds version NUMBER of the file at PATH; version_clear in any case. */
static int version_find (const gateway_t *gateway, const char *path, const char *number,
                         version_t *self, dfs_error_t *err)
{
    char *end;
    self->number = strtoull (number, &end, 10);
    if (*end || self->number == 0)
        return fail (err, DFS_EINVAL,
                     "the query parameter 'version' must be a positive integer");
    dfs_t *now = backend_dfs (gateway->store, err);
    int rc = now ? dfs_history (now, path, false, EVENTS_MAX, find_moment, self, err)
                 : err->code;
    if (rc == 0)
        rc = fail (err, DFS_ENOENT, "this version is not in the file's history");
    if (rc < 0)
        return rc;
    self->dfs = backend_dfs_at (gateway->store, self->at, err);
    if (!self->dfs)
        return err->code;
    unsigned steps = self->at ? MOVES_MAX : 0;
    self->path = path_then (now, path, self->at, steps);
    rc = check_name (self, self->path, err);
    if (rc == 0)
        return 0;
    free (self->path);
    self->path = name_then (now, path, self->at, steps);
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

void files_restore (const gateway_t *gateway, request_t *request, const char *path)
{
    dfs_error_t err = {0};
    version_t version = {0};
    char *number = api_query (request, "version");
    dfs_restore_options_t options = {.to = path, .no_replace = !*number};
    dfs_t *dfs = backend_dfs (gateway->store, &err);
    int rc = dfs ? 0 : err.code;
    if (rc == 0 && *number)
        rc = version_find (gateway, path, number, &version, &err);
    options.at = version.at;
    /* What is there now need not come back. */
    if (rc == 0 && (!*number || version.at))
        rc =
            dfs_restore (dfs, version.path ? version.path : path, &options, NULL, &err);
    version_clear (&version);
    free (number);
    api_reply_result (request, rc, &err);
}
