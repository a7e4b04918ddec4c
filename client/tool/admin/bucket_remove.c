/* SPDX-License-Identifier: MPL-2.0 */
/* Both removals delete while they list. The changes of one batch are concurrent, so no
 * batch contains a change that depends on another one in it. */
#include "client/tool/admin/bucket_remove.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "msgs/path.h"
#include "msgs/reason.h"

enum { BATCH = 512 };

static void report (remover_t *self, const char *path, const dfs_error_t *err)
{
    self->failures++;
    self->failed (path, err, self->arg);
}

static void free_text (const char *text)
{
    free ((char *)(uintptr_t)text);
}

/* --- versions --- */

typedef struct removals {
    dfs_removal_t items[BATCH];
    char *paths[BATCH];
    bool locked[BATCH];
    size_t n;
} removals_t;

/* The newest version of a key is deleted last, so that a failed request does not make
 * an older one current. A locked version is the exception: no repetition could delete
 * it, and it must not keep the unlocked versions of its key. */
typedef struct sweep {
    remover_t *remover;
    removals_t older, newest;
    bool holds_marker; /* the last removal is queued only if no version follows it */
    bool saw_marker;
} sweep_t;

/* Replaces removal I by the last one. */
static void drop_removal (removals_t *batch, size_t i)
{
    const size_t last = --batch->n;

    free_text (batch->items[i].path);
    free_text (batch->items[i].id);
    free (batch->paths[i]);
    batch->items[i] = batch->items[last];
    batch->paths[i] = batch->paths[last];
    batch->locked[i] = batch->locked[last];
}

static void keep_newest (sweep_t *self, const char *object)
{
    for (size_t i = self->newest.n; i-- > 0;)
        if (strcmp (self->newest.items[i].path, object) == 0)
            drop_removal (&self->newest, i);
}

static void flush_removals (sweep_t *self, removals_t *batch)
{
    if (batch->n > 0)
        dfs_versions_remove (self->remover->dfs, batch->items, batch->n, NULL);
    for (size_t i = 0; i < batch->n; i++) {
        dfs_removal_t *removal = &batch->items[i];
        const int code = removal->err.code;
        self->remover->deleted += code == 0;
        if (code == 0 || code == DFS_ENOENT)
            continue;
        if (batch == &self->older && !(code == DFS_EPERM && batch->locked[i]))
            keep_newest (self, removal->path);
        wrap (&removal->err, "version %s", removal->id);
        report (self->remover, batch->paths[i], &removal->err);
    }
    while (batch->n > 0)
        drop_removal (batch, batch->n - 1);
}

static void queue_removal (sweep_t *self, const bucket_version_t *version)
{
    const dfs_version_info_t *info = &version->info;
    removals_t *batch = info->latest ? &self->newest : &self->older;

    if (batch->n == BATCH) {
        flush_removals (self, &self->older);
        flush_removals (self, batch);
    }
    batch->paths[batch->n] = memory_strdup (version->path);
    batch->locked[batch->n] =
        info->lock.legal_hold || info->lock.mode != DFS_RETENTION_NONE;
    batch->items[batch->n++] = (dfs_removal_t){.path = memory_strdup (version->object),
                                               .id = memory_strdup (info->id),
                                               .bypass = self->remover->bypass};
}

static int remove_version (const bucket_version_t *version, void *arg)
{
    sweep_t *self = arg;

    self->saw_marker |= version->info.marker;
    if (!version->info.latest || (!version->info.marker && !self->remover->purge))
        queue_removal (self, version);
    return 0;
}

static int remove_lone_marker (const bucket_version_t *version, void *arg)
{
    sweep_t *self = arg;

    if (self->holds_marker && !version->info.latest)
        drop_removal (&self->newest, self->newest.n - 1);
    self->holds_marker = version->info.marker && version->info.latest;
    if (self->holds_marker)
        queue_removal (self, version);
    return 0;
}

/* Ends a listing with the result RC. After a failure, a key may have unlisted versions.
 */
static int finish_listing (sweep_t *self, int rc)
{
    while (rc < 0 && self->newest.n > 0)
        drop_removal (&self->newest, self->newest.n - 1);
    flush_removals (self, &self->older);
    flush_removals (self, &self->newest);
    return rc;
}

void remover_versions (remover_t *self, const bucket_path_t *at, bool recursive)
{
    sweep_t *sweep = memory_zalloc (sizeof *sweep);
    dfs_error_t err = {0};

    sweep->remover = self;
    int rc = finish_listing (
        sweep, bucket_versions (self->dfs, at, recursive, remove_version, sweep, &err));
    if (rc == 0 && sweep->saw_marker)
        rc = finish_listing (sweep, bucket_versions (self->dfs, at, recursive,
                                                     remove_lone_marker, sweep, &err));
    if (rc < 0)
        report (self, at->bucket, &err);
    free (sweep);
}

void remover_purge (remover_t *self, const char *path, bool recursive)
{
    bucket_path_t at;
    dfs_error_t err = {0};

    if (bucket_find (self->dfs, path, &at, &err) < 0)
        report (self, path, &err);
    else if (at.settings.versioning != DFS_VERSIONING_OFF)
        remover_versions (self, &at, recursive);
    bucket_path_clear (&at);
}

/* --- trees --- */

typedef struct walk {
    remover_t *remover;
    const char *top;
    char *dir; /* the deepest directory whose entries are still being listed */
    dfs_change_t changes[BATCH];
    size_t n;
} walk_t;

static bool is_kept_by_versions (const dfs_error_t *err)
{
    return err->code < 0 && (error_reason (err) == REASON_BUCKET_HAS_VERSIONS ||
                             error_reason (err) == REASON_DIRECTORY_GUARDS_VERSIONS);
}

bool remover_is_needed (const dfs_error_t *err)
{
    return is_kept_by_versions (err) ||
           (err->code < 0 && error_reason (err) == REASON_BUCKET_REMOVE_TREE);
}

/* Files come first, and then the directories from the deepest one up. */
static size_t rank (const dfs_change_t *change)
{
    size_t depth = 0;

    for (const char *p = change->path; *p; p++)
        depth += *p == '/';
    return change->kind == DFS_CHANGE_UNLINK ? SIZE_MAX : depth;
}

static int by_rank (const void *a, const void *b)
{
    return (rank (a) < rank (b)) - (rank (a) > rank (b));
}

static void finish_change (remover_t *self, dfs_change_t *change)
{
    dfs_error_t *err = &change->err;

    if (self->purge && is_kept_by_versions (err)) {
        remover_purge (self, change->path, true);
        err->code = dfs_rmdir (self->dfs, change->path, err);
    }
    if (!self->purge && is_kept_by_versions (err))
        fail (err, DFS_ENOTEMPTY,
              "the directory stays, because it has versions; 'dfs-client version "
              "remove --all' deletes them permanently");
    else if (err->code == DFS_ENOTEMPTY && self->failures > 0)
        return; /* the cause has been reported */
    if (err->code < 0 && err->code != DFS_ENOENT)
        report (self, change->path, err);
}

static void flush_changes (walk_t *self)
{
    qsort (self->changes, self->n, sizeof *self->changes, by_rank);
    for (size_t first = 0, end = 0; first < self->n; first = end) {
        while (end < self->n &&
               by_rank (&self->changes[first], &self->changes[end]) == 0)
            end++;
        dfs_change_many (self->remover->dfs, self->changes + first, end - first, NULL);
        for (size_t i = first; i < end; i++) {
            finish_change (self->remover, &self->changes[i]);
            free_text (self->changes[i].path);
        }
    }
    self->n = 0;
}

static void queue_change (walk_t *self, enum dfs_change_kind kind, const char *path)
{
    if (self->n == BATCH)
        flush_changes (self);
    self->changes[self->n++] =
        (dfs_change_t){.kind = kind, .path = memory_strdup (path)};
}

/* Queues the directories that the listing has left on its way to PATH. */
static void leave_directories (walk_t *self, const char *path)
{
    while (strcmp (self->dir, self->top) != 0 && !path_is_within (path, self->dir)) {
        queue_change (self, DFS_CHANGE_RMDIR, self->dir);
        *strrchr (self->dir, '/') = 0;
    }
}

static int visit (const char *rel, const dfs_stat_t *st, void *arg)
{
    walk_t *self = arg;
    char *path = memory_printf ("%s/%s", self->top, rel);

    leave_directories (self, path);
    if (st->type == DFS_DIRECTORY) {
        free (self->dir);
        self->dir = path;
        return 0;
    }
    queue_change (self, DFS_CHANGE_UNLINK, path);
    free (path);
    return 0;
}

void remover_tree (remover_t *self, const char *path)
{
    const dfs_list_options_t options = {.recursive = true, .brief = true};
    walk_t *walk = memory_zalloc (sizeof *walk);
    dfs_stat_t st = {0};
    dfs_error_t err = {0};

    walk->remover = self;
    walk->top = path;
    walk->dir = memory_strdup (path);
    int rc = dfs_stat (self->dfs, path, false, &st, &err);
    const bool is_tree = st.type == DFS_DIRECTORY;
    if (rc == 0 && is_tree)
        rc = dfs_list (self->dfs, path, &options, visit, walk, &err);
    if (rc == 0) {
        leave_directories (walk, path);
        queue_change (walk, is_tree ? DFS_CHANGE_RMDIR : DFS_CHANGE_UNLINK, path);
    }
    flush_changes (walk);
    if (rc < 0)
        report (self, path, &err);
    dfs_stat_clear (&st);
    free (walk->dir);
    free (walk);
}
