/* SPDX-License-Identifier: MPL-2.0 */
/* Reports the recently changed names of a directory, on the storage thread. A user who
 * may not read the directory gets no names and no error. */

#include "broker/namespace/access/permissions.h"
#include "broker/namespace/records/recent_changes.h"

int namespace_changed (namespace_t *self, uint64_t dir, uint64_t after, size_t *room,
                       arena_t *arena, Dfs__StatResult *out, dfs_error_t *err)
{
    const int read = DFS__RIGHT__RIGHT_READ;
    int right = read;

    arena_reset (self->scratch);
    int rc = permissions_everywhere (&self->view, self->scratch, self->asker, read)
                 ? 0
                 : permissions_at (&self->view, self->scratch, self->asker, dir, &right,
                                   err);
    if (rc < 0 || right < read)
        return rc;
    recent_changes_list (self, dir, after, room, arena, out);
    return 0;
}
