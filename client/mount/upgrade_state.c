/* SPDX-License-Identifier: MPL-2.0 */
/* Both processes find the same handles in the shared memory, in the same order. */
#include "client/mount/upgrade_state.h"

#include <stdlib.h>

#include "client/mount/handlers/readdir_cursor.h"
#include "client/mount/request/entry.h"
#include "client/mount/request/invalidate.h"
#include "common/memory.h"

void upgrade_state_files (handover_t *state, mount_t *mount, open_file_t ***files,
                          size_t *n)
{
    *n = handover_number (state, *n);
    if (state->loading)
        *files = memory_zalloc ((*n + 1) * sizeof (open_file_t *));
    for (size_t i = 0; i < *n; i++) {
        open_file_t *file = (*files)[i];
        node_t *node =
            node_of (mount, handover_number (state, file ? file->node->id : 0));
        dfs_file_t *opened =
            handover_file (state, mount->dfs, file ? file->file : NULL);

        if (!file) {
            file = (*files)[i] = open_files_add (mount->open_files, node, opened, 0);
            invalidate_content (mount, node); /* the version of the pages is unknown */
        }
        file_state_t last = file_state (file->file);
        HANDOVER (state, FIELD (file->written), FIELD (file->changes),
                  FIELD (file->draft_since), FIELD (last.write_error),
                  FIELD (last.failed_end), FIELD (file->error_reported),
                  FIELD (file->saved->is_new), FIELD (file->saved->changes),
                  FIELD (file->saved->committed));
        if (state->loading)
            file_note_write (file->file, NULL, last.failed_end, last.write_error);
    }
}

static void transfer_owners (handover_t *state, lock_owners_t *owners)
{
    for (size_t i = 0, n = handover_number (state, owners->n); i < n; i++) {
        lock_owner_t owner = state->loading ? (lock_owner_t){0} : owners->list[i];

        HANDOVER (state, FIELD (owner.id), FIELD (owner.flock), FIELD (owner.holds),
                  FIELD (owner.exclusive), FIELD (owner.fh));
        if (state->version >= 2)
            HANDOVER (state, FIELD (owner.pid));
        const dfs_lock_t lock = {.type =
                                     owner.exclusive ? DFS_LOCK_WRITE : DFS_LOCK_READ,
                                 .owner = owner.id,
                                 .flock = owner.flock,
                                 .pid = owner.pid};
        if (state->loading && owner.holds)
            lock_owners_granted (owners, &lock, owner.fh,
                                 (lock_proof_t){state->session, state->lock_token});
    }
}

/* DIR is NULL if the new process could not open it. */
static bool transfer_listing (handover_t *state, dir_t *dir)
{
    dir_t unused = {0}, *self = dir ? dir : &unused;
    uint64_t n = dir ? readdir_index_count (dir->name_index) : 0;

    HANDOVER (state, FIELD (self->base), FIELD (self->adopted), FIELD (self->resumed),
              FIELD (n));
    for (uint64_t i = 0; i < n; i++) {
        char *name = handover_text (
            state, state->loading ? NULL : readdir_index_get (self->name_index, i));
        if (!name)
            return false;
        if (state->loading && dir)
            readdir_index_add (dir->name_index, name);
        free (name);
    }
    return true;
}

bool upgrade_state_handles (handover_t *state, mount_t *mount, open_file_t **files,
                            size_t n)
{
    saved_handle_t **all = shared_list (SHARED_HANDLE);
    bool complete = true;

    for (size_t i = 0; i < n; i++)
        transfer_owners (state, &files[i]->owners);
    for (size_t i = 0; all[i]; i++)
        if (all[i]->kind == HANDLE_DIRECTORY)
            complete &= transfer_listing (state, all[i]->lost ? NULL : all[i]->object);
    free (all);
    if (mount->offset_names)
        offset_names_handover (mount->offset_names, state);
    walk_retry_handover (mount->walk_retry, state);
    return complete;
}
