/* SPDX-License-Identifier: MPL-2.0 */
/* The cache holds the most recently used listings. A process serves one mount. */
#include "client/mount/request/listings.h"

#include <stdlib.h>
#include <string.h>

#include "client/mount/request/entry.h"
#include "common/memory.h"
#include "common/units.h"

#define SLOTS     16
#define BYTES_MAX (4 * MIB) /* of one listing */
/* A request costs about as much as this many names in a listing. */
#define NAMES_PER_REQUEST 64
#define SMALL_NAMES       1024
#define PREFETCH_INTERVAL (10 * SEC)

typedef struct row {
    uint64_t inode;
    uint32_t mode, name_at;
} row_t;

struct dir_listing {
    atomic_uint refs;
    uint64_t dir;
    int64_t ctime_ns; /* of the directory */
    name_cache_stamp_t stamp;
    row_t *rows; /* sorted by name */
    size_t n, cap;
    char *names;
    size_t names_len, names_cap;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static dir_listing_t *slots[SLOTS]; /* the most recently stored listing is first */

dir_listing_t *listings_begin (const dfs_attr_t *dir, name_cache_stamp_t stamp)
{
    /* The brokers report the totals only to a key that may list all names. */
    if (dir->below_files == 0)
        return NULL;
    dir_listing_t *self = memory_alloc (sizeof *self);
    *self = (dir_listing_t){
        .refs = 1, .dir = dir->inode, .ctime_ns = dir->ctime_ns, .stamp = stamp};
    return self;
}

void listings_release (dir_listing_t **self_p)
{
    if (*self_p && --(*self_p)->refs == 0) {
        free ((*self_p)->rows);
        free ((*self_p)->names);
        free (*self_p);
    }
    *self_p = NULL;
}

void listings_append (dir_listing_t **self_p, const dfs_entry_t *entry)
{
    dir_listing_t *self = *self_p;
    const size_t len = strlen (entry->path) + 1;

    if (!self || (self->n + 1) * sizeof (row_t) + self->names_len + len > BYTES_MAX) {
        listings_release (self_p);
        return;
    }
    ARRAY_GROW (self->rows, self->cap, self->n);
    self->rows[self->n++] =
        (row_t){entry->attr.inode, entry->attr.mode, (uint32_t)self->names_len};
    while (self->names_cap < self->names_len + len)
        ARRAY_GROW (self->names, self->names_cap, self->names_cap);
    memcpy (self->names + self->names_len, entry->path, len);
    self->names_len += len;
}

bool listings_entry (const dir_listing_t *self, size_t index, dfs_entry_t *entry)
{
    if (index >= self->n)
        return false;
    const row_t *row = &self->rows[index];
    *entry = (dfs_entry_t){.path = self->names + row->name_at,
                           .attr = {.inode = row->inode, .mode = row->mode}};
    return true;
}

/* --- the cache --- */

/* Returns the slot of DIR, or else the last slot. */
static size_t find_slot (uint64_t dir)
{
    size_t i = 0;

    while (i < SLOTS - 1 && !(slots[i] && slots[i]->dir == dir))
        i++;
    return i;
}

void listings_store (dir_listing_t **self_p)
{
    dir_listing_t *self = *self_p;

    if (self && self->n >= NAMES_PER_REQUEST) {
        pthread_mutex_lock (&lock);
        size_t i = find_slot (self->dir);
        for (*self_p = slots[i]; i > 0; i--)
            slots[i] = slots[i - 1];
        slots[0] = self;
        pthread_mutex_unlock (&lock);
    }
    listings_release (self_p);
}

/* Returns a reference to the listing of DIR, which may be outdated, or NULL. */
static dir_listing_t *acquire (uint64_t dir)
{
    pthread_mutex_lock (&lock);
    dir_listing_t *self = slots[find_slot (dir)];
    if (self && self->dir == dir)
        self->refs++;
    else
        self = NULL;
    pthread_mutex_unlock (&lock);
    return self;
}

/* Appends NAME if it exists now. */
static int append_changed (request_t *request, dir_listing_t **out, const char *name)
{
    name_cache_t *cache = request->mount->name_cache;
    const name_cache_stamp_t stamp = name_cache_stamp (cache);
    const dfs_at_t at = at_name (request->node, name);
    dfs_entry_t entry = {.path = name};

    if (name_cache_find (cache, at, &entry.attr) == UINT64_MAX) {
        const int rc =
            dfs_at_stat (request->mount->dfs, at, false, &entry.attr, &request->err);
        if (rc < 0)
            return rc == DFS_ENOENT ? 0 : rc;
        name_cache_add (cache, &stamp, at, &entry.attr);
    }
    listings_append (out, &entry);
    return 0;
}

/* Copies OLD to *OUT, with the current state of the names in CHANGES. */
static int merge_changes (request_t *request, const dir_listing_t *old,
                          const name_changes_t *changes, dir_listing_t **out)
{
    dfs_entry_t entry;
    int rc = 0;

    for (size_t i = 0, k = 0; *out && rc == 0 && (i < old->n || k < changes->n);) {
        const int order = !listings_entry (old, i, &entry) ? 1
                          : k == changes->n                ? -1
                                            : strcmp (entry.path, changes->names[k]);
        if (order < 0)
            listings_append (out, &entry);
        else
            rc = append_changed (request, out, changes->names[k++]);
        i += order <= 0;
    }
    return rc;
}

/* Sets *OUT to an updated copy of OLD, unless the directory must be listed again. The
 * Stat shows that the key may still list it, and that the change feed is current. */
static int revalidate (request_t *request, const dir_listing_t *old,
                       dir_listing_t **out)
{
    name_cache_t *cache = request->mount->name_cache;
    name_changes_t changes;
    dfs_attr_t dir;

    if (!name_cache_own_changes (cache, old->dir, &old->stamp, &changes) ||
        changes.n > 1 + old->n / NAMES_PER_REQUEST)
        return 0;
    const int rc = dfs_at_stat (request->mount->dfs, at_name (request->node, ""), false,
                                &dir, &request->err);
    if (rc < 0)
        return rc;
    name_cache_note_reply (cache, request->started_at);
    /* Events may have arrived with the reply. */
    if (!name_cache_own_changes (cache, old->dir, &old->stamp, &changes) ||
        (changes.n == 0 && dir.ctime_ns != old->ctime_ns))
        return 0;
    *out = listings_begin (&dir, (name_cache_stamp_t){old->stamp.at, changes.until});
    return merge_changes (request, old, &changes, out);
}

int listings_find (request_t *request, dir_listing_t **out)
{
    dir_listing_t *old = acquire (request->node->inode), *current = NULL;
    const int rc = old ? revalidate (request, old, &current) : 0;

    listings_release (&old);
    if (rc < 0)
        listings_release (&current);
    if ((*out = current)) {
        current->refs++;
        listings_store (&current);
        request->node->lookups_since = 0; /* this listing has renewed no attributes */
    }
    return is_path_error (rc) ? 0 : rc; /* a changed name may be invalid */
}

/* --- listing in advance --- */

/* A listing is due when the lookups have cost as much as it will. */
static bool is_prefetch_due (const request_t *request)
{
    node_t *dir = request->node;
    dir_listing_t *known = acquire (dir->inode);
    const uint64_t n = known ? known->n : dir->names_estimate;
    const bool fits = n > 0 && n <= (known ? NAME_CACHE_SLOTS : SMALL_NAMES);

    listings_release (&known);
    if (request->started_at > dir->lookups_since + PREFETCH_INTERVAL) {
        dir->lookups_since = request->started_at;
        dir->lookups = 0;
        dir->prefetched = false;
    }
    return fits && dir->lookups >= 2 + n / NAMES_PER_REQUEST &&
           !atomic_exchange (&dir->prefetched, true);
}

int listings_prefetch (request_t *request)
{
    mount_t *mount = request->mount;
    const dfs_entry_t *entry;
    int rc = 0;

    if (!name_cache_is_usable (mount->name_cache) || !is_prefetch_due (request))
        return 0;
    const name_cache_stamp_t stamp = name_cache_stamp (mount->name_cache);
    dfs_dir_t *dir =
        dfs_dir_open (mount->dfs, at_name (request->node, ""), NULL, &request->err);
    for (size_t n = 0; dir && n < NAME_CACHE_SLOTS &&
                       (rc = dfs_dir_read (dir, &entry, &request->err)) > 0;
         n++)
        name_cache_add (mount->name_cache, &stamp, at_name (request->node, entry->path),
                        &entry->attr);
    dfs_dir_close (&dir);
    return rc == DFS_ECANCELED || rc == DFS_ETIMEOUT ? rc : rc >= 0;
}
