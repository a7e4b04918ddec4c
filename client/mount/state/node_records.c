/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the identity and the name of each node in shared memory. The saved references
 * include those of requests in flight, so a crash can only keep a node for too long. */
#include "client/mount/state/node_table_private.h"

#include <stdlib.h>
#include <string.h>

#include "client/mount/state/shared.h"
#include "common/clock.h"
#include "common/units.h"

typedef struct saved_node {
    shared_record_t record;
    uint64_t id, inode, parent, refs, named_until, ambiguous_until;
    node_origin_t origin;
    uint32_t epoch, mode, uid, gid;
    bool retired, named, enforced, checks_walks;
} saved_node_t;

typedef struct saved_name {
    shared_record_t record;
    uint64_t node, parent;
    node_origin_t origin; /* of the parent */
    char text[];
} saved_name_t;

void node_records_save (entry_t *entry)
{
    saved_node_t *saved = entry->saved;

    if (!saved)
        saved = entry->saved = shared_alloc (sizeof *saved);
    saved->id = entry->node.id;
    saved->inode = entry->node.inode;
    saved->origin = entry->node.origin;
    saved->epoch = entry->node.epoch;
    saved->enforced = entry->node.enforced;
    saved->checks_walks = entry->node.checks_walks;
    saved->parent = entry->parent;
    saved->refs = entry->refs;
    saved->named = entry->name != NULL;
    saved->named_until = entry->named_until;
    saved->ambiguous_until = entry->ambiguous_until;
    saved->mode = entry->mode;
    saved->uid = entry->uid;
    saved->gid = entry->gid;
    saved->retired = entry->retired;
    shared_publish (saved, SHARED_NODE);
}

void node_table_save (node_table_t *self, node_t *node)
{
    pthread_mutex_lock (&self->lock);
    node_records_save (entry_of (node));
    pthread_mutex_unlock (&self->lock);
}

void node_records_set_name (entry_t *entry, const node_t *parent, const char *name)
{
    const size_t size = strlen (name) + 1;
    saved_name_t *saved = shared_alloc (sizeof *saved + size);

    saved->node = entry->node.id;
    saved->parent = parent->inode;
    saved->origin = parent->origin;
    entry->last_name = memcpy (saved->text, name, size);
    entry->last_parent = *parent;
    shared_publish (saved, SHARED_NAME);
    shared_free (entry->saved_name);
    entry->saved_name = saved;
}

static void restore_node (node_table_t *self, saved_node_t *saved)
{
    const node_t key = {.inode = saved->inode,
                        .origin = saved->origin,
                        .enforced = saved->enforced,
                        .checks_walks = saved->checks_walks,
                        .names_cached_until = clock_mono () + SEC,
                        .has_pages = true,
                        .pages_suspect = true};
    entry_t *entry = node_table_add (self, &key, saved->id, saved->retired);

    entry->saved = saved;
    entry->node.epoch = saved->epoch;
    entry->parent = saved->parent;
    entry->refs = saved->refs;
    entry->named_until = saved->named_until;
    entry->ambiguous_until = saved->ambiguous_until;
    entry->mode = saved->mode;
    entry->uid = saved->uid;
    entry->gid = saved->gid;
}

void node_records_restore (node_table_t *self)
{
    saved_node_t **nodes = shared_list (SHARED_NODE);
    saved_name_t **names = shared_list (SHARED_NAME), *name;

    for (size_t i = 0; nodes[i]; i++)
        restore_node (self, nodes[i]);
    for (size_t i = 0; (name = names[i]); i++) {
        entry_t *entry = map_get (self->all, name->node);
        if (entry && entry->saved->named)
            node_table_set_name (self, entry, (dfs_at_t){name->parent, name->text});
        else if (entry)
            node_records_set_name (
                entry, &(node_t){.inode = name->parent, .origin = name->origin},
                name->text);
        shared_free (name);
    }
    free (nodes);
    free (names);
}

node_t *node_table_next (node_table_t *self, size_t *cursor)
{
    return map_next (self->all, cursor);
}
