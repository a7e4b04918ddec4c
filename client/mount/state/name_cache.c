/* SPDX-License-Identifier: MPL-2.0 */
/* The cache is set-associative, so its size is fixed and a new entry evicts the oldest
 * of its set. A counter orders all changes. An entry is valid if its stamp is not older
 * than the last change of its inode and of its parent. Inodes that share a slot
 * invalidate each other's entries. */
#include "client/mount/state/name_cache.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/clock.h"
#include "common/map.h"
#include "common/memory.h"
#include "common/units.h"

#define SLOTS       NAME_CACHE_SLOTS
#define LOG_ROWS    1024
#define WAYS        8
#define MAX_AGE     (60 * SEC) /* even an unchanged entry expires at this age */
#define EVENT_DELAY (50 * MS)  /* the cluster reports a change within this time */

typedef struct slot {
    uint64_t parent;
    char *name; /* NULL if the slot is empty */
    name_cache_stamp_t stamp;
    dfs_attr_t attr;
} slot_t;

typedef struct log_row {
    uint64_t change, parent;
    char name[NAME_MAX + 1];
} log_row_t;

struct name_cache {
    uint64_t cache_ns;
    pthread_mutex_t lock; /* protects the following members */
    bool live;            /* the change feed is running */
    uint64_t current_at;  /* monotonic; all earlier changes have been reported */
    uint64_t changes;     /* the change counter */
    uint64_t flushed;     /* the last change that may have affected any inode */
    /* The last change of the inodes that hash to each slot. */
    uint64_t attr_changed[SLOTS];  /* of their attributes */
    uint64_t names_changed[SLOTS]; /* by another client, possibly of their entries */
    uint64_t set_changed[SLOTS / WAYS]; /* the last local change of a name in a set */
    slot_t slots[SLOTS];
    log_row_t log[LOG_ROWS]; /* a ring of the latest local changes of names */
    uint64_t n_logged;
    uint64_t uncertain_until; /* monotonic; a change may follow its row in the log */
};

static size_t slot_of (uint64_t inode)
{
    return map_hash (inode) % SLOTS;
}

static size_t set_of (dfs_at_t at)
{
    uint64_t name = map_hash_bytes (at.path, strlen (at.path));
    return map_hash (at.inode ^ name) % (SLOTS / WAYS);
}

static bool holds (const slot_t *slot, dfs_at_t at)
{
    return slot->name && slot->parent == at.inode && strcmp (slot->name, at.path) == 0;
}

/* Returns the slot that holds AT, or else the oldest slot of its set. */
static slot_t *find_slot (name_cache_t *self, dfs_at_t at)
{
    slot_t *const set = &self->slots[set_of (at) * WAYS], *oldest = set;

    for (slot_t *slot = set; slot < set + WAYS; slot++) {
        if (holds (slot, at))
            return slot;
        if (slot->stamp.at < oldest->stamp.at)
            oldest = slot;
    }
    return oldest;
}

/* --- changes by other clients --- */

void name_cache_apply_changes (name_cache_t *self, const uint64_t *inodes, size_t n,
                               bool live)
{
    pthread_mutex_lock (&self->lock);
    self->live = live && self->cache_ns > 0;
    self->changes++;
    if (n == 0)
        self->flushed = self->changes;
    for (size_t i = 0; i < n; i++)
        self->attr_changed[slot_of (inodes[i])] =
            self->names_changed[slot_of (inodes[i])] = self->changes;
    pthread_mutex_unlock (&self->lock);
}

name_cache_t *name_cache_new (uint64_t cache_ns)
{
    name_cache_t *self = memory_zalloc (sizeof *self);
    self->cache_ns = cache_ns;
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

void name_cache_destroy (name_cache_t **self_p)
{
    name_cache_t *self = *self_p;
    if (!self)
        return;
    for (size_t i = 0; i < SLOTS; i++)
        free (self->slots[i].name);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

/* --- names --- */

/* Returns true if no change of INODE, or of the names in PARENT, has been reported
 * since STAMP. */
static bool is_unchanged (const name_cache_t *self, const name_cache_stamp_t *stamp,
                          uint64_t parent, uint64_t inode)
{
    return self->live && stamp->changes >= self->flushed &&
           stamp->changes >= self->names_changed[slot_of (parent)] &&
           stamp->changes >= self->attr_changed[slot_of (inode)];
}

static bool is_valid (const name_cache_t *self, const slot_t *slot, uint64_t now)
{
    return now - self->current_at < self->cache_ns && now - slot->stamp.at < MAX_AGE &&
           is_unchanged (self, &slot->stamp, slot->parent, slot->attr.inode);
}

uint64_t name_cache_find (name_cache_t *self, dfs_at_t at, dfs_attr_t *attr)
{
    uint64_t now = clock_mono (), age = UINT64_MAX;

    pthread_mutex_lock (&self->lock);
    const slot_t *slot = find_slot (self, at);
    if (holds (slot, at) && is_valid (self, slot, now)) {
        *attr = slot->attr;
        age = now - self->current_at;
    }
    pthread_mutex_unlock (&self->lock);
    return age;
}

name_cache_stamp_t name_cache_stamp (name_cache_t *self)
{
    pthread_mutex_lock (&self->lock);
    name_cache_stamp_t stamp = {.at = clock_mono (), .changes = self->changes};
    pthread_mutex_unlock (&self->lock);
    return stamp;
}

bool name_cache_is_unchanged (name_cache_t *self, const name_cache_stamp_t *stamp,
                              uint64_t parent, uint64_t inode)
{
    pthread_mutex_lock (&self->lock);
    bool unchanged = is_unchanged (self, stamp, parent, inode);
    pthread_mutex_unlock (&self->lock);
    return unchanged;
}

/* Files with several hard links are not cached. A change through one name alters the
 * attributes of all names, and the cache cannot find the other names. */
static bool has_one_name (const dfs_attr_t *attr)
{
    return S_ISDIR (attr->mode) || attr->nlink == 1;
}

void name_cache_note_reply (name_cache_t *self, uint64_t sent_at)
{
    pthread_mutex_lock (&self->lock);
    if (sent_at > self->current_at + EVENT_DELAY)
        self->current_at = sent_at - EVENT_DELAY;
    pthread_mutex_unlock (&self->lock);
}

void name_cache_add (name_cache_t *self, const name_cache_stamp_t *stamp, dfs_at_t at,
                     const dfs_attr_t *attr)
{
    name_cache_note_reply (self, stamp->at);
    pthread_mutex_lock (&self->lock);
    slot_t *slot = find_slot (self, at);
    if (self->live && attr && has_one_name (attr) &&
        stamp->changes >= self->set_changed[set_of (at)]) {
        free (slot->name);
        slot->name = memory_strdup (at.path);
        slot->parent = at.inode;
        slot->stamp = *stamp;
        slot->attr = *attr;
    }
    pthread_mutex_unlock (&self->lock);
}

void name_cache_invalidate (name_cache_t *self, uint64_t inode)
{
    pthread_mutex_lock (&self->lock);
    self->attr_changed[slot_of (inode)] = ++self->changes;
    pthread_mutex_unlock (&self->lock);
}

void name_cache_invalidate_name (name_cache_t *self, dfs_at_t at)
{
    pthread_mutex_lock (&self->lock);
    slot_t *slot = find_slot (self, at);
    self->set_changed[set_of (at)] = ++self->changes;
    log_row_t *row = &self->log[self->n_logged++ % LOG_ROWS];
    row->change = self->changes;
    row->parent = at.inode;
    snprintf (row->name, sizeof row->name, "%s", at.path);
    if (holds (slot, at)) {
        free (slot->name);
        *slot = (slot_t){0};
    }
    pthread_mutex_unlock (&self->lock);
}

void name_cache_flush (name_cache_t *self)
{
    pthread_mutex_lock (&self->lock);
    self->flushed = ++self->changes;
    pthread_mutex_unlock (&self->lock);
}

/* --- support for listings --- */

void name_cache_note_abandoned (name_cache_t *self)
{
    pthread_mutex_lock (&self->lock);
    self->uncertain_until = clock_mono () + MAX_AGE;
    pthread_mutex_unlock (&self->lock);
}

bool name_cache_is_usable (name_cache_t *self)
{
    pthread_mutex_lock (&self->lock);
    const bool usable = self->live && self->cache_ns > EVENT_DELAY;
    pthread_mutex_unlock (&self->lock);
    return usable;
}

/* Returns false if OUT is full. */
static bool add_change (name_changes_t *out, const log_row_t *row)
{
    size_t i = 0;

    while (i < out->n && strcmp (out->names[i], row->name) < 0)
        i++;
    if (i < out->n && strcmp (out->names[i], row->name) == 0)
        return true;
    if (out->n == NAME_CHANGES_MAX)
        return false;
    memmove (out->names + i + 1, out->names + i, (out->n++ - i) * sizeof *out->names);
    memcpy (out->names[i], row->name, sizeof row->name);
    return true;
}

bool name_cache_own_changes (name_cache_t *self, uint64_t dir,
                             const name_cache_stamp_t *stamp, name_changes_t *out)
{
    if (!name_cache_is_usable (self) || clock_mono () - stamp->at >= MAX_AGE)
        return false;
    pthread_mutex_lock (&self->lock);
    bool known = stamp->at >= self->uncertain_until &&
                 stamp->changes >= self->flushed &&
                 stamp->changes >= self->names_changed[slot_of (dir)] &&
                 stamp->changes >= self->log[self->n_logged % LOG_ROWS].change;
    out->until = self->changes;
    out->n = 0;
    for (const log_row_t *row = self->log; known && row < self->log + LOG_ROWS; row++)
        if (row->parent == dir && row->change > stamp->changes)
            known = add_change (out, row);
    pthread_mutex_unlock (&self->lock);
    return known;
}
