/* SPDX-License-Identifier: MPL-2.0 */
/* What a quota has no room for, or goes to another cluster, is refused before any of it is
 * read and sent. In the caller's thread; the brokers decide again at the commit. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/namespace/quota.h"
#include "client/lib/put/put.h"
#include "client/lib/route/routes.h"
#include "common/units.h"

/* A quota on the way, and what is left of it after the items before. */
typedef struct room {
    uint64_t inode, limit, left;
    bool files; /* there is one for them, and it is used up */
} room_t;

/* Rooms by number: those that hold in a directory. */
typedef struct place {
    char *path; /* owned; the nearest directory that is there */
    size_t rooms[8], n;
    bool missing, elsewhere;
} place_t;

typedef struct plan {
    dfs_t *dfs;
    bool above; /* only quotas of directories count */
    place_t *places;
    size_t n_places;
    size_t *asked; /* places of a question */
    room_t *rooms;
    size_t n_rooms;
} plan_t;

static size_t room_of (plan_t *plan, const Dfs__Quota *quota)
{
    const Dfs__Below *b = quota->below;
    uint64_t limit = b->has_quota_bytes ? b->quota_bytes : UINT64_MAX;

    for (size_t i = 0; i < plan->n_rooms; i++)
        if (plan->rooms[i].inode == quota->inode)
            return i;
    plan->rooms = realloc (plan->rooms, (plan->n_rooms + 1) * sizeof *plan->rooms);
    assert (plan->rooms);
    plan->rooms[plan->n_rooms] =
        (room_t){.inode = quota->inode,
                 .limit = limit,
                 .left = limit > b->bytes ? limit - b->bytes : 0,
                 .files = b->has_quota_files &&
                          b->files + b->directories + b->others >= b->quota_files};
    return plan->n_rooms++;
}

static void told (size_t i, int code, const Dfs__Attr *attr, void *arg)
{
    plan_t *plan = arg;
    place_t *place = &plan->places[plan->asked[i]];

    place->missing = code == DFS_ENOENT || code == DFS_ENOTDIR;
    place->elsewhere = code == DFS_EELSEWHERE;
    for (size_t k = 0; attr && k < attr->n_quotas && place->n < 8; k++)
        if (attr->quotas[k]->inode || !plan->above)
            place->rooms[place->n++] = room_of (plan, attr->quotas[k]);
}

/* Cuts PATH to the directory above; false at the root. */
static bool go_up (char *path)
{
    char *slash = strrchr (path, '/');

    if (!slash || path[1] == 0)
        return false;
    slash[slash == path] = 0;
    return true;
}

/* Asks for each place; for one that is not there, for that above. */
static int ask (plan_t *plan, dfs_error_t *err)
{
    const char **paths = calloc (plan->n_places + 1, sizeof *paths);
    int rc = 0;

    plan->asked = calloc (plan->n_places + 1, sizeof *plan->asked);
    assert (paths && plan->asked);
    for (size_t n = 1; rc == 0 && n > 0;) {
        n = 0;
        for (size_t i = 0; i < plan->n_places; i++)
            if (plan->places[i].missing) {
                plan->asked[n] = i;
                paths[n++] = plan->places[i].path;
            }
        rc = quota_query (plan->dfs, paths, n, told, plan, err);
        for (size_t i = 0; i < plan->n_places; i++)
            plan->places[i].missing =
                plan->places[i].missing && go_up (plan->places[i].path);
    }
    free (paths);
    free (plan->asked);
    return rc;
}

/* The directory of DEST: files of one stand together. */
static size_t place_of (plan_t *plan, const char *dest)
{
    char *path = strdup (dest);

    assert (path);
    go_up (path);
    if (plan->n_places > 0 &&
        strcmp (plan->places[plan->n_places - 1].path, path) == 0) {
        free (path);
        return plan->n_places - 1;
    }
    plan->places[plan->n_places] = (place_t){.path = path, .missing = true};
    return plan->n_places++;
}

static dfs_error_t *refusal (plan_t *plan, const char *dest, const room_t *room,
                             uint64_t size)
{
    char limit[32], left[32], more[32];
    char *directory = quota_directory (plan->dfs, dest, room->inode);
    const char *name = directory     ? directory
                       : room->inode ? "a parent directory"
                                     : "your user account"; /* as inode 0 */
    dfs_error_t *err = calloc (1, sizeof *err);

    assert (err);
    if (room->left < size)
        fail (err, DFS_EQUOTA,
              "%.300s has a quota of %s with %s left, but this upload needs %s", name,
              units_format_size (limit, sizeof limit, room->limit),
              units_format_size (left, sizeof left, room->left),
              units_format_size (more, sizeof more, size));
    else
        fail (err, DFS_EQUOTA, "%.300s has reached its quota on the number of files",
              name);
    free (directory);
    return err;
}

/* The first quota of PLACE that has no room for SIZE more bytes in a file, which is a
 * NEW one. */
static const room_t *find_full (const plan_t *plan, const place_t *place, uint64_t size,
                                bool new)
{
    for (size_t i = 0; i < place->n; i++) {
        const room_t *room = &plan->rooms[place->rooms[i]];
        if (room->left < size || (new && room->files))
            return room;
    }
    return NULL;
}

/* TASK goes to PLACE, if there is room. */
static void check (plan_t *plan, const place_t *place, put_task_t *task, bool append)
{
    uint64_t size;

    put_source_size (&task->source, &size);
    const room_t *full = find_full (plan, place, size, true);
    dfs_stat_t st = {0};

    if (place->elsewhere || route_redirects_write (plan->dfs, DFS_EROFS, task->dest)) {
        task->refused = calloc (1, sizeof *task->refused);
        assert (task->refused);
        fail (task->refused, DFS_EELSEWHERE, "%s", dfs_error_text (DFS_EELSEWHERE));
        return;
    }
    /* In the place of another it may need less. */
    if (full && dfs_stat (plan->dfs, task->dest, false, &st, NULL) == 0) {
        size -= append ? 0 : st.size < size ? st.size : size;
        full = find_full (plan, place, size, false);
    }
    dfs_stat_clear (&st);
    if (full)
        task->refused = refusal (plan, task->dest, full, size);
    else
        for (size_t i = 0; i < place->n; i++) {
            room_t *room = &plan->rooms[place->rooms[i]];
            room->left -= room->left < size ? room->left : size;
        }
}

static void look (dfs_t *dfs, put_task_t *const *tasks, size_t n, bool append,
                  bool above)
{
    plan_t plan = {.dfs = dfs, .above = above};
    size_t *place;

    if (client_check (dfs, NULL) < 0 ||
        !(client_facts (dfs).quotas || client_facts (dfs).leads))
        return;
    plan.places = calloc (n + 1, sizeof *plan.places);
    place = calloc (n + 1, sizeof *place);
    assert (plan.places && place);
    for (size_t i = 0; i < n; i++)
        place[i] = place_of (&plan, tasks[i]->dest);
    int rc = ask (&plan, NULL); /* what is wrong the put itself will find */
    for (size_t i = 0; rc == 0 && i < n; i++)
        check (&plan, &plan.places[place[i]], tasks[i], append);
    for (size_t i = 0; i < plan.n_places; i++)
        free (plan.places[i].path);
    free (plan.places);
    free (plan.rooms);
    free (place);
}

void put_quotas (dfs_t *dfs, put_task_t *const *tasks, size_t n,
                 const dfs_put_options_t *options)
{
    look (dfs, tasks, n, options->flags & DFS_PUT_APPEND, false);
}

int dfs_quota_fits (dfs_t *dfs, const char *path, uint64_t size, bool above,
                    dfs_error_t *err)
{
    put_task_t task = {.source = put_source_memory (NULL, size), .dest = path};
    int rc = client_check (dfs, err);

    if (rc < 0)
        return rc;
    look (dfs, &(put_task_t *){&task}, 1, false, above);
    if (task.refused)
        rc = fail (err, task.refused->code, "%s", task.refused->text);
    free (task.refused);
    return rc;
}
