/* SPDX-License-Identifier: MPL-2.0 */
/* The cache has one entry for each inode, and evicts the least recently used ones. */
#include "client/lib/util/xattr_cache.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/queue.h>

#include "common/map.h"
#include "common/memory.h"
#include "common/units.h"

#define BUDGET   (32 * MIB)
#define OVERHEAD 256 /* bytes that count for each entry, in addition to its values */

typedef struct entry {
    TAILQ_ENTRY (entry) link;
    uint64_t inode, at, ctime_ns, hash, access_class;
    int64_t born_ns; /* -1: no reply has had it */
    size_t len; /* of the packed values, which follow the entry; 0: they are unknown */
} entry_t;

struct xattr_cache {
    pthread_mutex_t lock;
    map_t *by_inode;
    TAILQ_HEAD (, entry) by_use; /* the least recently used entry is first */
    size_t bytes;
};

xattr_cache_t *xattr_cache_new (void)
{
    xattr_cache_t *self = memory_zalloc (sizeof *self);

    pthread_mutex_init (&self->lock, NULL);
    self->by_inode = map_new (0);
    TAILQ_INIT (&self->by_use);
    return self;
}

void xattr_cache_destroy (xattr_cache_t **self_p)
{
    xattr_cache_t *self = *self_p;

    if (!self)
        return;
    map_destroy (&self->by_inode, free);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

static void drop (xattr_cache_t *self, uint64_t inode)
{
    entry_t *entry = map_remove (self->by_inode, inode);

    if (!entry)
        return;
    TAILQ_REMOVE (&self->by_use, entry, link);
    self->bytes -= OVERHEAD + entry->len;
    free (entry);
}

static entry_t *find (xattr_cache_t *self, uint64_t at, uint64_t inode)
{
    entry_t *entry = map_get (self->by_inode, inode);

    if (!entry || entry->at != at)
        return NULL;
    TAILQ_REMOVE (&self->by_use, entry, link);
    TAILQ_INSERT_TAIL (&self->by_use, entry, link);
    return entry;
}

/* Stores an entry with the fields of HEAD, and with the values of ATTR unless that is
 * NULL. */
static void store (xattr_cache_t *self, entry_t head, const Dfs__Attr *attr)
{
    Dfs__Attr values = DFS__ATTR__INIT;

    if (attr) {
        values.xattrs = attr->xattrs;
        values.n_xattrs = attr->n_xattrs;
    }
    head.len = attr ? dfs__attr__get_packed_size (&values) : 0;
    entry_t *entry = memory_zalloc (sizeof *entry + head.len);
    *entry = head;
    if (attr)
        dfs__attr__pack (&values, (uint8_t *)(entry + 1));
    drop (self, head.inode);
    map_put (self->by_inode, head.inode, entry);
    TAILQ_INSERT_TAIL (&self->by_use, entry, link);
    self->bytes += OVERHEAD + head.len;
    while (self->bytes > BUDGET)
        drop (self, TAILQ_FIRST (&self->by_use)->inode);
}

void xattr_cache_note (xattr_cache_t *self, uint64_t at, const Dfs__Attr *attr,
                       bool complete)
{
    entry_t head = {.inode = attr->inode,
                    .at = at,
                    .ctime_ns = attr->ctime_ns,
                    .hash = attr->xattrs_hash,
                    .access_class = attr->access_class};

    pthread_mutex_lock (&self->lock);
    entry_t *old = find (self, at, attr->inode);
    head.born_ns = attr->has_born_ns ? (int64_t)attr->born_ns : old ? old->born_ns : -1;
    if (old) {
        old->born_ns = head.born_ns;
        old->access_class = head.access_class;
    }
    if (old && old->hash == head.hash) {
        old->ctime_ns = head.ctime_ns =
            old->ctime_ns > head.ctime_ns ? old->ctime_ns : head.ctime_ns;
        if (complete && (old->len == 0 || attr->has_xattrs_hash))
            store (self, head, attr);
    } else if (old && old->ctime_ns >= head.ctime_ns)
        /* The page of a listing can be older than an earlier reply. */
        store (self, old->ctime_ns > head.ctime_ns ? *old : head, NULL);
    else
        store (self, head, complete ? attr : NULL);
    pthread_mutex_unlock (&self->lock);
}

Dfs__Attr *xattr_cache_find (xattr_cache_t *self, uint64_t at, uint64_t inode)
{
    pthread_mutex_lock (&self->lock);
    const entry_t *entry = find (self, at, inode);
    Dfs__Attr *attr =
        entry && entry->len
            ? dfs__attr__unpack (NULL, entry->len, (const uint8_t *)(entry + 1))
            : NULL;
    pthread_mutex_unlock (&self->lock);
    return attr;
}

int64_t xattr_cache_birth_time (xattr_cache_t *self, uint64_t at, uint64_t inode)
{
    pthread_mutex_lock (&self->lock);
    const entry_t *entry = find (self, at, inode);
    const int64_t born_ns = entry ? entry->born_ns : -1;
    pthread_mutex_unlock (&self->lock);
    return born_ns;
}

bool xattr_cache_class (xattr_cache_t *self, uint64_t at, uint64_t inode, uint64_t *out)
{
    pthread_mutex_lock (&self->lock);
    const entry_t *entry = find (self, at, inode);
    *out = entry ? entry->access_class : 0;
    pthread_mutex_unlock (&self->lock);
    return entry != NULL;
}
