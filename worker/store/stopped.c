/* SPDX-License-Identifier: MPL-2.0 */
/* What an operator does with a disk of a stopped worker: its index made anew, its
 * quarantine looked at and taken back. The store is opened like any other, so all that
 * holds for a crash holds here; it frees nothing meanwhile. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "msgs/mark.h"
#include "worker/store/disk/store_private.h"

#define PAGE   256
#define PREFIX 8 /* characters of a chunk's name are enough when they are unique */

static void no_change (uint32_t disk, const store_change_t *changes, size_t n,
                       void *arg)
{
    (void)disk;
    (void)changes;
    (void)n;
    (void)arg;
}

/* The directory as a store of its own; WIPE: without the index that it has. */
static store_t *open_dir (const char *dir, const char *index_dir, bool wipe,
                          dfs_error_t *err)
{
    mark_t mark;
    if (mark_read (dir, &mark, err) < 0)
        return NULL;
    if (strcmp (mark.role, "worker") != 0) {
        fail (err, DFS_EINVAL, "%s belongs to a %s, not to a worker", dir, mark.role);
        return NULL;
    }
    store_config_t config = {.dirs = &dir,
                             .n_dirs = 1,
                             .index_dir = index_dir,
                             .rebuild_index = wipe,
                             .node = mark.node,
                             .grace = UINT64_MAX / 2,
                             .grace_short = UINT64_MAX / 2, /* on a full disk, too */
                             .compact_rate = 1,
                             .changed = no_change};
    memcpy (config.cluster_id, mark.cluster_id, sizeof config.cluster_id);
    return store_open (&config, err);
}

int store_rebuild_index (const char *dir, const char *index_dir, dfs_error_t *err)
{
    dfs_error_t mine = {0};
    store_t *store = open_dir (dir, index_dir, true, &mine);
    if (!store)
        return fail (err, mine.code, "%s", mine.text);
    store_close (&store);
    return DFS_OK;
}

/* --- quarantine --- */

typedef int (visit_f) (disk_t *disk, const copykey_t *key, const entry_t *entry,
                       void *arg, dfs_error_t *err);

/* Calls VISIT, locked, for each copy in quarantine. */
static int walk (disk_t *disk, visit_f *visit, void *arg, dfs_error_t *err)
{
    index_row_t rows[PAGE], after = {0};
    int n = 0, rc = DFS_OK;
    while (rc >= 0 &&
           (n = index_quarantined (disk->index, &after, rows, PAGE, err)) > 0) {
        pthread_mutex_lock (&disk->lock);
        for (int i = 0; rc >= 0 && i < n; i++) {
            entry_t entry;
            rc = index_get (disk->index, &rows[i].key, &entry, err);
            if (rc == 1 && entry.state == ENTRY_DROPPED && entry.dropped == rows[i].at)
                rc = visit (disk, &rows[i].key, &entry, arg, err);
        }
        pthread_mutex_unlock (&disk->lock);
        after = rows[n - 1];
    }
    return n < 0 ? n : rc < 0 ? rc : DFS_OK;
}

static int print (disk_t *disk, const copykey_t *key, const entry_t *entry, void *arg,
                  dfs_error_t *err)
{
    (void)disk;
    (void)err;
    char text[COPYKEY_TEXT];
    char when[32];
    time_t at = (time_t)(entry->dropped / 1000000000);
    struct tm tm;
    gmtime_r (&at, &tm);
    strftime (when, sizeof when, "%Y-%m-%dT%H:%M:%SZ", &tm);
    fprintf (arg, "chunk=%s length=%" PRIu32 " birth=%" PRIu64 " since=%s\n",
             copykey_text (key, text), entry->true_len, entry->birth, when);
    return DFS_OK;
}

int store_quarantine (const char *dir, const char *index_dir, FILE *out,
                      dfs_error_t *err)
{
    dfs_error_t mine = {0};
    store_t *store = open_dir (dir, index_dir, false, &mine);
    if (!store)
        return fail (err, mine.code, "%s", mine.text);
    int rc = disk_checkpoint (store->disks[0], err);
    if (rc == DFS_OK)
        rc = walk (store->disks[0], print, out, err);
    store_close (&store);
    return rc;
}

typedef struct wish {
    const char *name; /* NULL: all */
    copykey_t *keys;
    size_t n, cap;
} wish_t;

static int collect (disk_t *disk, const copykey_t *key, const entry_t *entry, void *arg,
                    dfs_error_t *err)
{
    (void)disk;
    (void)entry;
    (void)err;
    wish_t *wish = arg;
    char text[COPYKEY_TEXT];
    if (wish->name &&
        strncmp (copykey_text (key, text), wish->name, strlen (wish->name)) != 0)
        return DFS_OK;
    if (wish->n == wish->cap) {
        wish->cap = wish->cap ? 2 * wish->cap : 64;
        wish->keys = realloc (wish->keys, wish->cap * sizeof *wish->keys);
        assert (wish->keys);
    }
    wish->keys[wish->n++] = *key;
    return DFS_OK;
}

/* What WISH names goes back; durable when it returns. */
static int take_back (store_t *store, const wish_t *wish, uint64_t *count,
                      dfs_error_t *err)
{
    disk_t *disk = store->disks[0];
    int rc = DFS_OK;
    for (size_t i = 0; rc == 0 && i < wish->n; i++)
        rc = store_restore (store, &wish->keys[i], err);
    commit_drain (disk);
    if (rc == 0)
        rc = disk_checkpoint (disk, err);
    for (size_t i = 0; rc == 0 && i < wish->n; i++) {
        store_info_t info;
        rc = store_find (store, &wish->keys[i], &info, err);
        *count += rc == 1;
        rc = rc == 1 ? DFS_OK
             : rc == 0
                 ? fail (err, DFS_EIO, "disk %s does not accept writes", disk->dir)
                 : rc;
    }
    return rc;
}

int store_take_back (const char *dir, const char *index_dir, const char *chunk,
                     uint64_t *count, dfs_error_t *err)
{
    *count = 0;
    if (chunk && strlen (chunk) < PREFIX)
        return fail (err, DFS_EUSAGE, "%s: give at least %d characters of the chunk ID",
                     chunk, PREFIX);
    dfs_error_t mine = {0};
    store_t *store = open_dir (dir, index_dir, false, &mine);
    if (!store)
        return fail (err, mine.code, "%s", mine.text);
    wish_t wish = {.name = chunk};
    int rc = disk_checkpoint (store->disks[0], err);
    if (rc == 0)
        rc = walk (store->disks[0], collect, &wish, err);
    if (rc == 0 && chunk && wish.n > 1)
        rc = fail (err, DFS_EUSAGE,
                   "%s matches %zu chunks in %s: give more characters of the chunk ID",
                   chunk, wish.n, dir);
    if (rc == 0)
        rc = take_back (store, &wish, count, err);
    free (wish.keys);
    store_close (&store);
    return rc;
}
