/* SPDX-License-Identifier: MPL-2.0 */
/* Implements OpClusterKeys. The leader has planned the step from the keys in force, so
 * the serial number must show that no other step came first. */
#include "broker/namespace/admin/cluster_keys.h"

#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/dirkey.h"
#include "broker/namespace/records/inode.h"

/* A key that was shredded meanwhile has no generations, and stays so. */
static int rewrap (op_t *op, const Dfs__RewrappedKey *item, dfs_error_t *err)
{
    Dfs__DirKey *key;

    arena_reset (op->ns->leaf);
    int rc = dirkey_read (op->view, op->ns->leaf, item->id, &key, err);
    if (rc <= 0 || item->generation == 0 || item->generation > key->n_generations)
        return rc < 0 ? rc : 0;
    key->generations[item->generation - 1]->master = item->master;
    key->generations[item->generation - 1]->recovery = item->recovery;
    return dirkey_write (op, key, err);
}

int op_cluster_keys (op_t *op, const Dfs__OpClusterKeys *request, dfs_error_t *err)
{
    const Dfs__ClusterKeys *old = namespace_cluster_keys (op->ns);
    Dfs__ClusterKeys keys = *request->keys;
    Dfs__RecSeed seed = *op->ns->seed;
    int rc = 0;

    if (keys.serial != old->serial + 1)
        return fail_reason (err, DFS_EAGAIN, REASON_ROTATION_CONFLICT);
    const bool changed =
        keys.master != old->master || keys.rewrapping != old->rewrapping;
    set_field (&keys, changed, changed ? op->index : old->changed);
    for (size_t i = 0; rc == 0 && i < request->n_rewrapped; i++)
        rc = rewrap (op, request->rewrapped[i], err);
    seed.keys = &keys;
    if (rc == 0)
        rc = table_write (op, T_META, "seed", 4, &seed.base, PUT_ANY, err);
    return rc < 0 ? rc : state_load_seed (op->ns, err);
}
