/* SPDX-License-Identifier: MPL-2.0 */
/* Three maps index the entries, and one lock protects the maps and the entries. An
 * entry is freed with its last reference. */
#include "client/mount/state/node_table_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/mount/state/shared.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/rng.h"

#define DEPTH_MAX 65536

/* --- the maps; callers hold the lock --- */

static bool has_key (const void *entry, const void *key)
{
    const node_t *a = entry, *b = key;

    return a->inode == b->inode && a->origin.time_id == b->origin.time_id &&
           a->origin.version == b->origin.version &&
           a->origin.dir_inode == b->origin.dir_inode;
}

static uint64_t hash_key (const node_t *key)
{
    return map_hash (key->inode ^
                     map_hash (key->origin.version ^ map_hash (key->origin.dir_inode)));
}

static bool has_name (const void *entry, const void *key)
{
    const entry_t *self = entry;
    const dfs_at_t *at = key;

    return self->parent == at->inode && strcmp (self->name, at->path) == 0;
}

static uint64_t hash_name (const node_table_t *self, dfs_at_t at)
{
    return map_hash (map_hash (at.inode ^ self->seed) ^
                     map_hash_bytes (at.path, strlen (at.path)));
}

/* Removes the name AT from the entry that has it. Returns that entry, or NULL. */
static entry_t *detach_name (node_table_t *self, dfs_at_t at)
{
    entry_t *entry = map_take (self->named, hash_name (self, at), &at);

    if (entry)
        entry->name = NULL;
    return entry;
}

static void clear_name (node_table_t *self, entry_t *entry)
{
    if (entry->name)
        detach_name (self, (dfs_at_t){entry->parent, entry->name});
}

/* Records that AT no longer leads to its node, although a path walk may have passed the
 * name just before. Returns true if a node had the name. */
static bool expire_name (node_table_t *self, dfs_at_t at)
{
    entry_t *entry = detach_name (self, at);

    if (entry && entry->named_until > entry->ambiguous_until)
        entry->ambiguous_until = entry->named_until;
    if (entry)
        node_records_save (entry);
    return entry != NULL;
}

void node_table_set_name (node_table_t *self, entry_t *entry, dfs_at_t at)
{
    clear_name (self, entry);
    expire_name (self, at);
    entry->parent = at.inode;
    node_records_set_name (entry, &(node_t){.inode = at.inode}, at.path);
    entry->name = entry->last_name;
    map_add (self->named, hash_name (self, at), entry);
    node_records_save (entry);
}

static entry_t *find (const node_table_t *self, const node_t *key)
{
    return map_find (self->current, hash_key (key), key);
}

static uint64_t choose_id (node_table_t *self, const node_t *key)
{
    if (!self->root)
        return NODE_ID_ROOT;
    for (uint64_t id = key->inode; key->origin.time_id == 0 && id < NODE_ID_TRANSIENT;
         id += NODE_ID_ALIAS)
        if (!map_get (self->all, id))
            return id;
    return NODE_ID_TRANSIENT | self->next_transient++;
}

entry_t *node_table_add (node_table_t *self, const node_t *key, uint64_t id,
                         bool retired)
{
    entry_t *entry = memory_zalloc (sizeof *entry);

    entry->node = *key;
    entry->node.id = id;
    entry->node.epoch = id == NODE_ID_ROOT ? 0 : (uint32_t)dfs_inode_epoch (self->dfs);
    entry->retired = retired || find (self, key) != NULL;
    if (!entry->retired)
        map_add (self->current, hash_key (key), entry);
    map_put (self->all, id, entry);
    entry->reported_at = clock_mono ();
    TAILQ_INSERT_HEAD (&self->reported, entry, link);
    return entry;
}

static entry_t *find_or_add (node_table_t *self, const node_t *key)
{
    entry_t *entry = find (self, key);

    if (!entry)
        entry = node_table_add (self, key, choose_id (self, key), false);
    entry->refs++;
    node_records_save (entry);
    return entry;
}

static void retire (node_table_t *self, entry_t *entry)
{
    if (entry->retired)
        return;
    entry->retired = true;
    node_records_save (entry);
    map_take (self->current, hash_key (&entry->node), &entry->node);
}

static void free_entry (void *arg)
{
    entry_t *entry = arg;

    shared_free (entry->saved_name);
    shared_free (entry->saved);
    free (entry->target);
    free (entry);
}

/* --- life cycle --- */

node_table_t *node_table_new (dfs_t *dfs, const dfs_attr_t *root, uint64_t cache_ns)
{
    node_table_t *self = memory_zalloc (sizeof *self);

    self->cache_ns = cache_ns;
    self->seed = rng_secret_u64 ();
    self->dfs = dfs;
    self->next_transient = rng_secret_u64 ();
    pthread_mutex_init (&self->lock, NULL);
    self->current = map_new_keyed (has_key);
    self->named = map_new_keyed (has_name);
    self->all = map_new (self->seed);
    TAILQ_INIT (&self->reported);
    node_records_restore (self);
    self->root = find_or_add (self, &(node_t){.inode = root->inode});
    node_table_report_attr (self, &self->root->node, root, false);
    return self;
}

void node_table_destroy (node_table_t **self_p)
{
    node_table_t *self = *self_p;

    if (!self)
        return;
    map_destroy (&self->named, NULL);
    map_destroy (&self->current, NULL);
    map_destroy (&self->all, free_entry);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

node_t *node_table_root (node_table_t *self)
{
    return &self->root->node;
}

node_t *node_table_get (node_table_t *self, const dfs_attr_t *attr, dfs_at_t name,
                        rename_effect_t *renamed)
{
    const node_t key = {.inode = attr->inode};
    uint64_t now = clock_mono ();

    pthread_mutex_lock (&self->lock);
    entry_t *entry = find (self, &key);
    if (entry && entry->open && attr->generation > entry->generation)
        retire (self, entry);
    entry = find_or_add (self, &key);
    *renamed = (rename_effect_t){.former.inode = entry->parent};
    bool revalidates = map_find (self->named, hash_name (self, name), &name) != NULL;
    bool new_name = !entry->name || !has_name (entry, &name);
    if (new_name && entry->name) {
        entry->ambiguous_until = entry->named_until;
        entry->renamed = S_ISDIR (attr->mode) || attr->nlink == 1;
        /* The kernel has only one name for a directory, and moves it. */
        if (entry->renamed && !S_ISDIR (attr->mode))
            renamed->former.path = strdup (entry->name);
    }
    if (new_name)
        node_table_set_name (self, entry, name);
    if (!(new_name && revalidates)) {
        renamed->needs_retry = entry->renamed && now < entry->ambiguous_until;
        entry->renamed = false;
    }
    entry->named_until = self->cache_ns ? now + self->cache_ns + WALK_SLACK : 0;
    node_records_save (entry);
    pthread_mutex_unlock (&self->lock);
    return &entry->node;
}

node_t *node_table_get_history (node_table_t *self, uint64_t inode,
                                node_origin_t origin, const node_t *parent,
                                const char *name)
{
    pthread_mutex_lock (&self->lock);
    entry_t *entry = find_or_add (self, &(node_t){.inode = inode, .origin = origin});
    node_records_set_name (entry, parent, name);
    entry->parent = parent->inode;
    node_records_save (entry);
    pthread_mutex_unlock (&self->lock);
    return &entry->node;
}

node_t *node_table_get_by_id (node_table_t *self, uint64_t id, uint64_t parent)
{
    pthread_mutex_lock (&self->lock);
    entry_t *entry = map_get (self->all, id);
    if (!entry) {
        entry =
            node_table_add (self, &(node_t){.inode = id % NODE_ID_ALIAS}, id, false);
        entry->parent = parent;
    }
    entry->refs++;
    node_records_save (entry);
    pthread_mutex_unlock (&self->lock);
    return &entry->node;
}

node_t *node_table_borrow (node_table_t *self, uint64_t id)
{
    pthread_mutex_lock (&self->lock);
    node_t *node = map_get (self->all, id);
    pthread_mutex_unlock (&self->lock);
    return node;
}

node_t *node_table_find (node_table_t *self, uint64_t inode)
{
    pthread_mutex_lock (&self->lock);
    entry_t *entry = find (self, &(node_t){.inode = inode});
    if (entry)
        entry->refs++;
    pthread_mutex_unlock (&self->lock);
    return entry ? &entry->node : NULL;
}

void node_table_ref (node_table_t *self, node_t *node)
{
    pthread_mutex_lock (&self->lock);
    entry_of (node)->refs++;
    node_records_save (entry_of (node));
    pthread_mutex_unlock (&self->lock);
}

void node_table_put (node_table_t *self, node_t *node, uint64_t count)
{
    entry_t *entry = entry_of (node);

    pthread_mutex_lock (&self->lock);
    entry->refs -= count < entry->refs ? count : entry->refs;
    node_records_save (entry);
    if (entry->refs == 0 && entry != self->root) {
        clear_name (self, entry);
        map_remove (self->all, node->id);
        TAILQ_REMOVE (&self->reported, entry, link);
        if (!entry->retired)
            map_take (self->current, hash_key (node), node);
        free_entry (entry);
    }
    pthread_mutex_unlock (&self->lock);
}

/* --- names --- */

bool node_table_move_name (node_table_t *self, dfs_at_t from, const dfs_at_t *to)
{
    pthread_mutex_lock (&self->lock);
    entry_t *entry = to ? detach_name (self, from) : NULL;
    if (entry)
        node_table_set_name (self, entry, *to);
    bool had = entry || expire_name (self, from);
    pthread_mutex_unlock (&self->lock);
    return had;
}

void node_table_swap_names (node_table_t *self, dfs_at_t a, dfs_at_t b)
{
    pthread_mutex_lock (&self->lock);
    entry_t *first = detach_name (self, a), *second = detach_name (self, b);
    if (first)
        node_table_set_name (self, first, b);
    if (second)
        node_table_set_name (self, second, a);
    pthread_mutex_unlock (&self->lock);
}

void node_table_rebind (node_table_t *self, const map_t *twins)
{
    size_t cursor = 0;
    const uint64_t *twin;

    pthread_mutex_lock (&self->lock);
    for (entry_t *entry; (entry = map_next (self->all, &cursor));) {
        if (entry->node.origin.time_id)
            continue;
        if (!entry->retired && (twin = map_get (twins, entry->node.inode))) {
            entry_t *other = find (self, &(node_t){.inode = *twin});
            if (other)
                retire (self, other);
            map_take (self->current, hash_key (&entry->node), &entry->node);
            entry->node.inode = *twin;
            map_add (self->current, hash_key (&entry->node), entry);
            node_records_save (entry);
        }
        if (!(twin = map_get (twins, entry->parent)))
            continue;
        char *name = entry->name ? memory_strdup (entry->name) : NULL;
        if (name)
            node_table_set_name (self, entry, (dfs_at_t){*twin, name});
        else if (entry->last_name)
            node_records_set_name (entry, &(node_t){.inode = *twin}, entry->last_name);
        entry->parent = *twin;
        node_records_save (entry);
        free (name);
    }
    pthread_mutex_unlock (&self->lock);
}

bool node_table_cached_path (node_table_t *self, node_t *node, cached_path_t *path)
{
    char *end = path->buffer + sizeof path->buffer - 1, *start = end;
    uint64_t now = clock_mono ();

    *end = 0;
    path->at.inode = node->inode;
    pthread_mutex_lock (&self->lock);
    const entry_t *entry = entry_of (node);
    bool usable = !entry->retired && now >= entry->ambiguous_until;
    while (entry && entry != self->root && entry->name && now < entry->named_until) {
        size_t len = strlen (entry->name);
        if (len + 1 > (size_t)(start - path->buffer))
            break;
        if (start != end)
            *--start = '/';
        start = memcpy (start - len, entry->name, len);
        path->at.inode = entry->parent;
        entry = find (self, &(node_t){.inode = entry->parent});
        usable = usable && !(entry && now < entry->ambiguous_until);
    }
    pthread_mutex_unlock (&self->lock);
    path->at.path = start;
    return usable;
}

/* Returns the directory of ENTRY, or NULL. The caller holds the lock. */
static entry_t *last_parent (const node_table_t *self, const entry_t *entry)
{
    return entry->last_name ? find (self, &entry->last_parent) : NULL;
}

char *node_table_path (node_table_t *self, node_t *node, const char *top)
{
    const entry_t *entry = entry_of (node);
    size_t len = strlen (top);
    char *path = NULL;

    pthread_mutex_lock (&self->lock);
    /* Outdated names can form a cycle. */
    for (size_t depth = 0; entry && entry != self->root; depth++) {
        if (entry->last_name && *entry->last_name)
            len += 1 + strlen (entry->last_name);
        entry = depth < DEPTH_MAX ? last_parent (self, entry) : NULL;
    }
    if (entry) {
        path = memory_zalloc (len + 1);
        memcpy (path, top, strlen (top) + 1);
        for (entry = entry_of (node); entry != self->root;
             entry = last_parent (self, entry)) {
            const size_t n = strlen (entry->last_name);
            len -= n;
            memcpy (path + len, entry->last_name, n);
            if (n > 0)
                path[--len] = '/';
        }
    }
    pthread_mutex_unlock (&self->lock);
    return path;
}

node_t *node_table_parent (node_table_t *self, node_t *node, char name[NAME_MAX + 1])
{
    pthread_mutex_lock (&self->lock);
    entry_t *parent = last_parent (self, entry_of (node));
    if (parent) {
        parent->refs++;
        snprintf (name, NAME_MAX + 1, "%s", entry_of (node)->last_name);
    }
    pthread_mutex_unlock (&self->lock);
    return parent ? &parent->node : NULL;
}

size_t node_table_ancestors (node_table_t *self, node_t *node, uint64_t *inodes,
                             size_t max)
{
    const entry_t *entry = entry_of (node);
    size_t n = 0;

    pthread_mutex_lock (&self->lock);
    while (n < max && entry != self->root && (entry = last_parent (self, entry)))
        inodes[n++] = entry->node.inode;
    pthread_mutex_unlock (&self->lock);
    return entry == self->root ? n : 0;
}

bool node_table_find_name (node_table_t *self, dfs_at_t at, dfs_attr_t *attr)
{
    pthread_mutex_lock (&self->lock);
    const entry_t *entry = map_find (self->named, hash_name (self, at), &at);
    if (entry)
        *attr = (dfs_attr_t){.inode = entry->node.inode, .mode = entry->mode};
    pthread_mutex_unlock (&self->lock);
    return entry != NULL;
}

bool node_table_may_be_directory (node_table_t *self, dfs_at_t at)
{
    dfs_attr_t attr;

    return !node_table_find_name (self, at, &attr) || S_ISDIR (attr.mode);
}

uint64_t node_table_directory (node_table_t *self, node_t *node)
{
    const entry_t *entry = entry_of (node);

    pthread_mutex_lock (&self->lock);
    uint64_t inode = S_ISDIR (entry->mode) ? node->inode : entry->parent;
    pthread_mutex_unlock (&self->lock);
    return inode;
}

void node_table_retire (node_table_t *self, node_t *node)
{
    pthread_mutex_lock (&self->lock);
    retire (self, entry_of (node));
    pthread_mutex_unlock (&self->lock);
}
