/* SPDX-License-Identifier: MPL-2.0 */
/* The files keep their inodes, but the directories get new ones. The kernel keeps its
 * nodes in a rename, so those nodes then stand for the new directories. */
#include "client/mount/request/tree_move.h"

#include <stdlib.h>

#include "client/lib/tree/move.h"
#include "client/mount/request/invalidate.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/reason.h"

#define STALL_TIMEOUT (5 * SEC)

typedef struct tree_move {
    request_t *request;
    map_t *twins; /* as in node_table_rebind */
} tree_move_t;

/* A signal must not split the tree, so it cancels only a move that has stalled. */
static bool defer_signals (void *arg)
{
    const tree_move_t *self = arg;

    self->request->deaf_until = clock_mono () + STALL_TIMEOUT;
    return false;
}

static void note_twin (uint64_t old, uint64_t new, void *arg)
{
    const tree_move_t *self = arg;
    mount_t *mount = self->request->mount;
    node_t *node = node_table_find (mount->nodes, old);

    if (!node)
        return;
    uint64_t *inode = memory_zalloc (sizeof *inode);
    *inode = new;
    map_put (self->twins, old, inode);
    invalidate_attr (mount, node);
    node_table_put (mount->nodes, node, 1);
}

int tree_move_after_refusal (request_t *request, dfs_at_t from, dfs_at_t to,
                             bool no_replace)
{
    mount_t *mount = request->mount;
    tree_move_t self = {request, map_new (0)};
    const move_options_t options = {.no_replace = no_replace,
                                    .pause = defer_signals,
                                    .replaced = note_twin,
                                    .arg = &self};
    node_t *dir = NULL, *above = NULL;
    char name[NAME_MAX + 1];

    /* A repeated mv(1) takes its unfinished destination for a target directory. */
    if (error_reason (&request->err) == REASON_MOVE_UNFINISHED_ABOVE &&
        (dir = node_table_find (mount->nodes, to.inode))) {
        above = node_table_parent (mount->nodes, dir, name);
        node_table_put (mount->nodes, dir, 1);
    }
    const int rc =
        move_by_names (mount->dfs, from, above ? (dfs_at_t){above->inode, name} : to,
                       &options, &request->err);
    if (request->deaf_until)
        name_cache_flush (mount->name_cache);
    if (above) {
        invalidate_name (mount, (dfs_at_t){to.inode, memory_strdup (to.path)});
        node_table_put (mount->nodes, above, 1);
    } else if (rc == 0)
        node_table_rebind (mount->nodes, self.twins);
    map_destroy (&self.twins, free);
    return rc;
}
