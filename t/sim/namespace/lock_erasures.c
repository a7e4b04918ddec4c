/* SPDX-License-Identifier: MPL-2.0 */
/* Tracks the running erasures, and the versions that they may delete unless those are
 * locked. History follows inodes, so an erasure reaches every inode that has ever been
 * at or below its name. */
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "common/map.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"
#include "t/sim/namespace/lock_sim.h"

/* From log index SINCE on, the directory PARENT has had NAME for INODE, whose policy
 * was BASE. */
typedef struct edge {
    uint64_t parent, inode, since;
    uint32_t base;
    const char *name;
} edge_t;

struct erasure {
    uint64_t job, up_to, index;
    uint64_t dir;
    const char *name; /* in DIR; if it is empty, the erasure begins at DIR itself */
    map_t *reach;     /* the inodes, during promises_erase */
};

static edge_t edge_of (const world_t *w, const node_t *node)
{
    return (edge_t){node->parent ? node->parent->inode : 0, node->inode, w->index,
                    node->base, strrchr (node->path, '/') + 1};
}

void erasures_observe (world_t *w, const tree_t *tree)
{
    w->missed_tree |= !tree;
    for (size_t i = 0; tree && tree != w->tree && i < tree->n; i++) {
        const node_t *old = w->tree ? tree_find (w->tree, tree->nodes[i].path) : NULL;
        const edge_t edge = edge_of (w, &tree->nodes[i]);
        if (!old || old->inode != edge.inode || old->base != edge.base ||
            edge_of (w, old).parent != edge.parent)
            message_add (w->arena, w, edges, arena_dup (w->arena, &edge, sizeof edge));
    }
}

bool erasures_saw_new_policy (const world_t *w, const node_t *node, uint64_t at)
{
    while ((node = node->parent))
        for (size_t i = w->n_edges; i-- > 0 && w->edges[i]->since > at;)
            if (w->edges[i]->inode == node->inode && w->edges[i]->base != node->base)
                return true;
    return false;
}

bool erasure_reaches (const world_t *w, const erasure_t *self, const node_t *node,
                      uint64_t at)
{
    bool reached = w->missed_tree;

    for (; node; node = node->parent)
        reached |= map_get (self->reach, node->inode) != NULL;
    return reached && (!self->up_to || at < self->up_to);
}

static void add_erasure (world_t *w, const Dfs__OpErase *request, uint64_t job)
{
    const char *path = arena_dup (w->arena, request->path.data, request->path.len);
    const char *slash = strrchr (path, '/'), *name = slash ? slash + 1 : path;
    const where_t where = {request->path_base, path, (size_t)(name - path)};
    Dfs__Attr *dir;

    assert_ok (namespace_stat (w->fx.ns, &where, *name ? STAT_FOLLOW : 0, w->fx.arena,
                               &dir, NULL));
    const erasure_t erasure = {job, request->up_to, w->index, dir->inode, name, NULL};
    message_add (w->arena, w, erasures, arena_dup (w->arena, &erasure, sizeof erasure));
}

static void find_reach (const world_t *w, erasure_t *self)
{
    self->reach = map_new (0);
    if (!*self->name)
        map_put (self->reach, self->dir, self);
    for (size_t before = SIZE_MAX; before != map_count (self->reach);) {
        before = map_count (self->reach);
        for (size_t i = 0; i < w->n_edges; i++) {
            const edge_t *edge = w->edges[i];
            if (map_get (self->reach, edge->parent) ||
                (edge->parent == self->dir && strcmp (edge->name, self->name) == 0))
                map_put (self->reach, edge->inode, self);
        }
    }
}

/* Unless it reports a lock, an erasure of the root leaves no old version of any file,
 * with or without a name. */
static void check_complete (world_t *w, const erasure_t *self,
                            const Dfs__EraseReport *report)
{
    const uint64_t up_to =
        self->up_to && self->up_to < self->index ? self->up_to : self->index;
    uint8_t key[17] = {0};
    MDB_val k, v;

    if (namespace_level (w->fx.ns) < FEATURE_ERASE_NAMELESS ||
        self->dir != ROOT_INODE || *self->name || report->has_path)
        return;
    while (table_seek (&w->fx.ns->view, T_PAST_INODE, key, sizeof key, &k, &v, NULL) >
           0) {
        const Dfs__RecInode *rec = dfs__rec_inode__unpack (
            arena_allocator (w->fx.arena), v.mv_size, v.mv_data);
        memcpy (key, k.mv_data, 16);
        if (rec->type != DFS__FILE_TYPE__FILE_DIRECTORY && ~get_be64 (key + 8) <= up_to)
            world_fail (w,
                        "broken promise: the erasure has left a version of inode %llu",
                        (unsigned long long)get_be64 (key));
    }
}

void erasures_apply (world_t *w, uint64_t job)
{
    const Dfs__Op *op = w->steps[w->index].op;
    size_t n = 0;

    if (job && op->op_case == DFS__OP__OP_ERASE)
        add_erasure (w, op->erase, job);
    for (size_t i = 0; i < w->n_erasures; i++) {
        erasure_t *erasure = w->erasures[i];
        Dfs__JobStateReply state;
        find_reach (w, erasure);
        promises_erase (w, erasure);
        map_destroy (&erasure->reach, NULL);
        assert_ok (namespace_job_state (w->fx.ns, erasure->job, ADMIN_ID, w->fx.arena,
                                        &state, NULL));
        if (state.running)
            w->erasures[n++] = erasure;
        else
            check_complete (w, erasure, state.erasure);
    }
    w->n_erasures = n;
}
