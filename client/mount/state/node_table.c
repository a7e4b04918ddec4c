/* SPDX-License-Identifier: MPL-2.0 */
/* Three maps index the entries, and one lock protects the maps and the entries. An
 * entry is freed with its last reference. */
#include "client/mount/state/node_table.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/clock.h"
#include "common/map.h"
#include "common/memory.h"
#include "common/rng.h"
#include "common/units.h"

/* The longest expected time between the kernel's use of a name and its next request. */
#define WALK_SLACK (2 * SEC)
#define DEPTH_MAX  65536

typedef struct entry {
    node_t node; /* must be first, because callers get a pointer to it */
    uint64_t refs;
    /* The last name that the kernel received. NAME is NULL if there is none. */
    uint64_t parent;
    const char *name;
    /* The same name and its directory, which remain after the name has expired. */
    char *last_name;
    node_t last_parent;
    uint64_t named_until;     /* monotonic; the kernel may cache the name until then */
    uint64_t ambiguous_until; /* the kernel may have an earlier name until then */
    /* The last attributes that the kernel received. */
    uint64_t size, version;
    int64_t mtime_ns, ctime_ns;
    uint32_t mode, uid, gid;
    bool retired, open;
    bool renamed;            /* rename_effect_t.needs_retry has yet to be reported */
    uint64_t generation;     /* of the open file */
    uint64_t cached_version; /* see node_table_set_cached */
    uint64_t kernel_size;    /* the reported size, raised by later writes */
    uint64_t silent_change;  /* the last version that the kernel did not notice */
    char *target;
} entry_t;

struct node_table {
    uint64_t cache_ns, seed;
    entry_t *root;
    pthread_mutex_t lock;
    uint32_t next_serial;
    map_t *current; /* by node_t */
    map_t *named;   /* by parent and name */
    map_t *retired; /* by address */
};

static entry_t *entry_of (node_t *node)
{
    return (entry_t *)node;
}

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
    return entry != NULL;
}

static void set_last_name (entry_t *entry, const node_t *parent, const char *name)
{
    free (entry->last_name);
    entry->last_name = memory_strdup (name);
    entry->last_parent = *parent;
}

static void set_name (node_table_t *self, entry_t *entry, dfs_at_t at)
{
    clear_name (self, entry);
    expire_name (self, at);
    entry->parent = at.inode;
    set_last_name (entry, &(node_t){.inode = at.inode}, at.path);
    entry->name = entry->last_name;
    map_add (self->named, hash_name (self, at), entry);
}

static entry_t *find (const node_table_t *self, const node_t *key)
{
    return map_find (self->current, hash_key (key), key);
}

static entry_t *find_or_add (node_table_t *self, const node_t *key)
{
    entry_t *entry = find (self, key);

    if (!entry) {
        entry = memory_zalloc (sizeof *entry);
        entry->node = *key;
        entry->node.serial = self->next_serial++;
        map_add (self->current, hash_key (key), entry);
    }
    entry->refs++;
    return entry;
}

static void retire (node_table_t *self, entry_t *entry)
{
    if (entry->retired)
        return;
    entry->retired = true;
    map_take (self->current, hash_key (&entry->node), &entry->node);
    map_put (self->retired, (uintptr_t)entry, entry);
}

static void free_entry (void *arg)
{
    entry_t *entry = arg;

    free (entry->last_name);
    free (entry->target);
    free (entry);
}

/* --- life cycle --- */

node_table_t *node_table_new (const dfs_attr_t *root, uint64_t cache_ns)
{
    node_table_t *self = memory_zalloc (sizeof *self);

    self->cache_ns = cache_ns;
    self->seed = rng_secret_u64 ();
    self->next_serial = (uint32_t)rng_secret_u64 ();
    pthread_mutex_init (&self->lock, NULL);
    self->current = map_new_keyed (has_key);
    self->named = map_new_keyed (has_name);
    self->retired = map_new (self->seed);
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
    map_destroy (&self->current, free_entry);
    map_destroy (&self->retired, free_entry);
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
    /* The kernel has only one name for a directory, and moves it. */
    if (new_name && entry->name && !S_ISDIR (attr->mode)) {
        entry->ambiguous_until = entry->named_until;
        entry->renamed = S_ISREG (attr->mode) && attr->nlink == 1;
        renamed->former.path = entry->renamed ? strdup (entry->name) : NULL;
    }
    if (new_name)
        set_name (self, entry, name);
    if (!(new_name && revalidates)) {
        renamed->needs_retry = entry->renamed && now < entry->ambiguous_until;
        entry->renamed = false;
    }
    entry->named_until = self->cache_ns ? now + self->cache_ns + WALK_SLACK : 0;
    pthread_mutex_unlock (&self->lock);
    return &entry->node;
}

node_t *node_table_get_history (node_table_t *self, uint64_t inode,
                                node_origin_t origin, const node_t *parent,
                                const char *name)
{
    pthread_mutex_lock (&self->lock);
    entry_t *entry = find_or_add (self, &(node_t){.inode = inode, .origin = origin});
    set_last_name (entry, parent, name);
    pthread_mutex_unlock (&self->lock);
    return &entry->node;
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
    pthread_mutex_unlock (&self->lock);
}

void node_table_put (node_table_t *self, node_t *node, uint64_t count)
{
    entry_t *entry = entry_of (node);

    pthread_mutex_lock (&self->lock);
    entry->refs -= count < entry->refs ? count : entry->refs;
    if (entry->refs == 0 && entry != self->root) {
        clear_name (self, entry);
        if (entry->retired)
            map_remove (self->retired, (uintptr_t)entry);
        else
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
        set_name (self, entry, *to);
    bool had = entry || expire_name (self, from);
    pthread_mutex_unlock (&self->lock);
    return had;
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

bool node_table_may_be_directory (node_table_t *self, dfs_at_t at)
{
    pthread_mutex_lock (&self->lock);
    const entry_t *entry = map_find (self->named, hash_name (self, at), &at);
    bool possible = !entry || S_ISDIR (entry->mode);
    pthread_mutex_unlock (&self->lock);
    return possible;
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

/* --- the kernel's caches --- */

enum report node_table_report_attr (node_table_t *self, node_t *node,
                                    const dfs_attr_t *attr, bool from_file)
{
    entry_t *entry = entry_of (node);
    enum report result = REPORT_OPEN;

    pthread_mutex_lock (&self->lock);
    if (from_file || !entry->open) {
        /* The kernel drops the pages itself when the size or the mtime changes. */
        bool silent_change = entry->version != attr->version &&
                             entry->size == attr->size &&
                             entry->mtime_ns == attr->mtime_ns;
        if (entry->open && silent_change)
            entry->silent_change = attr->version;
        result = entry->cached_version >= entry->silent_change ? REPORT_OK
                 : attr->size > entry->kernel_size             ? REPORT_GROWN
                                                               : REPORT_STALE_PAGES;
        entry->size = entry->kernel_size = attr->size;
        entry->version = attr->version;
        entry->mtime_ns = attr->mtime_ns;
        entry->ctime_ns = attr->ctime_ns;
        entry->mode = attr->mode;
        entry->uid = attr->uid;
        entry->gid = attr->gid;
    }
    pthread_mutex_unlock (&self->lock);
    return result;
}

void node_table_note_write (node_table_t *self, node_t *node, uint64_t size)
{
    pthread_mutex_lock (&self->lock);
    if (size > entry_of (node)->kernel_size)
        entry_of (node)->kernel_size = size;
    pthread_mutex_unlock (&self->lock);
}

void node_table_note_setattr (node_table_t *self, node_t *node, uint64_t version)
{
    pthread_mutex_lock (&self->lock);
    if (entry_of (node)->version != version)
        entry_of (node)->silent_change = version;
    pthread_mutex_unlock (&self->lock);
}

void node_table_last_attr (node_table_t *self, node_t *node, dfs_attr_t *attr)
{
    const entry_t *entry = entry_of (node);

    pthread_mutex_lock (&self->lock);
    *attr = (dfs_attr_t){.inode = node->inode,
                         .size = entry->size,
                         .version = entry->version,
                         .mode = entry->mode,
                         .uid = entry->uid,
                         .gid = entry->gid,
                         .mtime_ns = entry->mtime_ns,
                         .atime_ns = entry->mtime_ns,
                         .ctime_ns = entry->ctime_ns};
    pthread_mutex_unlock (&self->lock);
}

void node_table_set_open (node_table_t *self, node_t *node, bool open,
                          uint64_t generation)
{
    pthread_mutex_lock (&self->lock);
    entry_of (node)->open = open;
    entry_of (node)->generation = generation;
    entry_of (node)->silent_change = 0;
    pthread_mutex_unlock (&self->lock);
}

bool node_table_is_cached (node_table_t *self, node_t *node, uint64_t version)
{
    pthread_mutex_lock (&self->lock);
    bool same = entry_of (node)->cached_version == version &&
                entry_of (node)->version == version;
    pthread_mutex_unlock (&self->lock);
    return same;
}

void node_table_set_cached (node_table_t *self, node_t *node, uint64_t version)
{
    pthread_mutex_lock (&self->lock);
    if (version == 0 || version > entry_of (node)->cached_version)
        entry_of (node)->cached_version = version;
    pthread_mutex_unlock (&self->lock);
}

const char *node_table_symlink_target (node_table_t *self, node_t *node,
                                       const char *target)
{
    entry_t *entry = entry_of (node);

    pthread_mutex_lock (&self->lock);
    if (target && !entry->target)
        entry->target = memory_strdup (target);
    target = entry->target;
    pthread_mutex_unlock (&self->lock);
    return target;
}
