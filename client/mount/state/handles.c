/* SPDX-License-Identifier: MPL-2.0 */
/* Creates the records of handles and of their files. */
#include "client/mount/state/handles.h"

_Thread_local uint64_t handles_request;

uint64_t handles_add (saved_handle_t value)
{
    saved_handle_t *self = shared_alloc (sizeof *self);

    value.record = self->record;
    value.request = handles_request;
    *self = value;
    shared_publish (self, SHARED_HANDLE);
    return self->record.id;
}

saved_file_t *saved_file_new (uint64_t node, const dfs_attr_t *attr, uint64_t epoch)
{
    saved_file_t *self = shared_alloc (sizeof *self);

    self->node = node;
    self->inode = attr->inode;
    self->generation = attr->generation;
    self->key_id = attr->key_id;
    self->epoch = epoch;
    self->is_new = attr->size == 0;
    shared_publish (self, SHARED_FILE);
    return self;
}

void saved_file_note_commit (saved_file_t *self, uint64_t covered)
{
    unsigned long long old = self->committed;

    while (old < covered &&
           !atomic_compare_exchange_weak (&self->committed, &old, covered))
        continue;
}
