/* SPDX-License-Identifier: MPL-2.0 */
#include "client/mount/state/name_cache.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/clock.h"
#include "common/map.h"
#include "common/units.h"

#define PLACES 32768
#define LONG   (60 * SEC) /* then even what nobody has changed is asked for again */
#define LATE   (50 * MS)  /* the cluster tells of a change within that */

/* The latest of the names that share it. */
typedef struct place {
    uint64_t parent;
    char *name; /* NULL: none */
    name_cache_stamp_t asked;
    uint64_t changed; /* changes there were when one of its names was changed here */
    dfs_attr_t attr;
} place_t;

struct known {
    uint64_t cache_ns;
    pthread_mutex_t lock; /* of what follows */
    bool live;            /* the cluster tells what others change */
    uint64_t heard;       /* it was there, and had told what was older */
    uint64_t changes;     /* counted, so that they have an order */
    uint64_t all;         /* the last that may have been about anything */
    /* the last of each inode, and of those that share its place */
    uint64_t attrs[PLACES]; /* … that changed its attributes */
    uint64_t names[PLACES]; /* … that others made, maybe to its names */
    place_t places[PLACES];
};

static size_t place_of (uint64_t inode)
{
    return map_hash (inode) % PLACES;
}

static place_t *find (name_cache_t *self, dfs_at_t at)
{
    uint64_t name = map_hash_bytes (at.path, strlen (at.path));
    return &self->places[map_hash (at.inode ^ name) % PLACES];
}

/* --- what others change --- */

void name_cache_apply_changes (name_cache_t *self, const uint64_t *inodes, size_t n, bool live)
{
    pthread_mutex_lock (&self->lock);
    self->live = live && self->cache_ns > 0;
    self->changes++;
    if (n == 0)
        self->all = self->changes;
    for (size_t i = 0; i < n; i++)
        self->attrs[place_of (inodes[i])] = self->names[place_of (inodes[i])] =
            self->changes;
    pthread_mutex_unlock (&self->lock);
}

name_cache_t *name_cache_new (uint64_t cache_ns)
{
    name_cache_t *self = calloc (1, sizeof *self);
    assert (self);
    self->cache_ns = cache_ns;
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

void name_cache_destroy (name_cache_t **self_p)
{
    name_cache_t *self = *self_p;
    if (!self)
        return;
    for (size_t i = 0; i < PLACES; i++)
        free (self->places[i].name);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

/* --- names --- */

/* The cluster has told of no change of INODE, or of the names in PARENT, since ASKED.
 */
static bool is_unchanged (const name_cache_t *self, const name_cache_stamp_t *asked, uint64_t parent,
                          uint64_t inode)
{
    return self->live && asked->changes >= self->all &&
           asked->changes >= self->names[place_of (parent)] &&
           asked->changes >= self->attrs[place_of (inode)];
}

static bool is_good (const name_cache_t *self, const place_t *place, uint64_t now)
{
    return now - self->heard < self->cache_ns && now - place->asked.at < LONG &&
           is_unchanged (self, &place->asked, place->parent, place->attr.inode);
}

uint64_t name_cache_find (name_cache_t *self, dfs_at_t at, dfs_attr_t *attr)
{
    uint64_t now = clock_mono (), age = UINT64_MAX;

    pthread_mutex_lock (&self->lock);
    const place_t *place = find (self, at);
    if (place->name && place->parent == at.inode &&
        strcmp (place->name, at.path) == 0 && is_good (self, place, now)) {
        *attr = place->attr;
        age = now - self->heard;
    }
    pthread_mutex_unlock (&self->lock);
    return age;
}

name_cache_stamp_t name_cache_stamp (name_cache_t *self)
{
    pthread_mutex_lock (&self->lock);
    name_cache_stamp_t asked = {.at = clock_mono (), .changes = self->changes};
    pthread_mutex_unlock (&self->lock);
    return asked;
}

bool name_cache_is_unchanged (name_cache_t *self, const name_cache_stamp_t *asked, uint64_t parent,
                      uint64_t inode)
{
    pthread_mutex_lock (&self->lock);
    bool unchanged = is_unchanged (self, asked, parent, inode);
    pthread_mutex_unlock (&self->lock);
    return unchanged;
}

/* Other names of the same file are not found here: what is done by one of them changes
 * the attributes of all. */
static bool has_one_name (const dfs_attr_t *attr)
{
    return S_ISDIR (attr->mode) || attr->nlink == 1;
}

void name_cache_add (name_cache_t *self, const name_cache_stamp_t *asked, dfs_at_t at,
                const dfs_attr_t *attr)
{
    pthread_mutex_lock (&self->lock);
    place_t *place = find (self, at);
    if (asked->at > LATE && asked->at - LATE > self->heard)
        self->heard = asked->at - LATE;
    if (self->live && attr && has_one_name (attr) && asked->changes >= place->changed) {
        free (place->name);
        place->name = strdup (at.path);
        assert (place->name);
        place->parent = at.inode;
        place->asked = *asked;
        place->attr = *attr;
    }
    pthread_mutex_unlock (&self->lock);
}

void name_cache_invalidate (name_cache_t *self, uint64_t inode)
{
    pthread_mutex_lock (&self->lock);
    self->attrs[place_of (inode)] = ++self->changes;
    pthread_mutex_unlock (&self->lock);
}

void name_cache_invalidate_name (name_cache_t *self, dfs_at_t at)
{
    pthread_mutex_lock (&self->lock);
    place_t *place = find (self, at);
    place->changed = ++self->changes;
    free (place->name);
    place->name = NULL;
    pthread_mutex_unlock (&self->lock);
}
