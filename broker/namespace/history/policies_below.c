/* SPDX-License-Identifier: MPL-2.0 */
/* A change climbs towards the root only until it meets a directory that already has the
 * policy, so a tree with one policy never writes a row. */
#include "broker/namespace/history/policies_below.h"

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/past.h"
#include "msgs/features.h"

enum { KEY_LEN = 12 };

/* --- lists --- */

static bool contains (const policy_list_t *list, uint32_t policy)
{
    for (size_t i = 0; i < list->n; i++)
        if (list->ids[i] == policy)
            return true;
    return false;
}

void policy_list_add (policy_list_t *list, uint32_t policy)
{
    if (list->n < POLICY_LIST_MAX && !contains (list, policy)) {
        list->ids[list->n] = list->n + 1 < POLICY_LIST_MAX ? policy : POLICY_EVERY;
        list->n++;
    }
}

bool policy_list_has_every (const policy_list_t *list)
{
    return contains (list, POLICY_EVERY);
}

uint32_t policy_list_next (const policy_list_t *list, const catalog_t *catalog,
                           size_t *position)
{
    if (!policy_list_has_every (list))
        return *position < list->n ? list->ids[(*position)++] : 0;
    return *position < catalog->n_policies
               ? catalog_base (catalog, catalog->policies[(*position)++]->id)
               : 0;
}

/* --- the table --- */

static bool is_tracked (const op_t *op, uint64_t dir)
{
    return dir > ROOT_INODE && dir >= op->ns->counters[C_FIRST_TRACKED];
}

static const uint8_t *row_key (uint8_t key[KEY_LEN], uint64_t dir, uint32_t policy)
{
    put32 (put64 (key, dir), policy);
    return key;
}

/* Finds the first row of DIR from *POLICY on. Returns 1, 0 or a negative code. */
static int seek_row (op_t *op, uint64_t dir, uint32_t *policy, dfs_error_t *err)
{
    uint8_t key[KEY_LEN];
    MDB_val k, v;
    int rc = table_seek (op->view, T_POLICY_BELOW, row_key (key, dir, *policy), KEY_LEN,
                         &k, &v, err);

    if (rc <= 0 || k.mv_size != KEY_LEN || get_be64 (k.mv_data) != dir)
        return rc < 0 ? rc : 0;
    *policy = get_be32 ((const uint8_t *)k.mv_data + 8);
    return 1;
}

/* Returns 1 if the row is new, 0 if it existed, or a negative code. */
static int add_row (op_t *op, uint64_t dir, uint32_t policy, dfs_error_t *err)
{
    uint8_t key[KEY_LEN];
    uint32_t found = policy;
    int rc = seek_row (op, dir, &found, err);

    if (rc < 0 || (rc > 0 && found == policy))
        return rc < 0 ? rc : 0;
    rc = table_store (op, T_POLICY_BELOW, row_key (key, dir, policy), KEY_LEN, "", 0,
                      PUT_NEW, err);
    return rc < 0 ? rc : 1;
}

int policies_below_read (op_t *op, uint64_t dir, policy_list_t *list, dfs_error_t *err)
{
    int rc = 0;

    if (!is_tracked (op, dir))
        policy_list_add (list, POLICY_EVERY);
    for (uint32_t policy = 0;
         !policy_list_has_every (list) && (rc = seek_row (op, dir, &policy, err)) > 0;
         policy++)
        policy_list_add (list, policy);
    return rc < 0 ? rc : 0;
}

/* Reads the base policy and the parent of the existing inode ID. */
static int read_inode (op_t *op, uint64_t id, uint32_t *policy, uint64_t *parent,
                       dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    Dfs__RecInode *rec;

    arena_reset (op->ns->leaf);
    int rc = table_read (op->view, T_INODE, key, key_id (key, id),
                         &dfs__rec_inode__descriptor, op->ns->leaf, &rec, err);
    if (rc <= 0)
        return rc < 0 ? rc
                      : broken (op->view, err, DFS_EDAMAGED, "an inode is missing", id);
    *policy = past_policy (&op->ns->catalog, rec->policy);
    *parent = rec->parent;
    return 0;
}

/* Adds POLICY to DIR and to its ancestors. */
static int spread (op_t *op, uint64_t dir, uint32_t policy, dfs_error_t *err)
{
    while (is_tracked (op, dir)) {
        uint32_t own = 0;
        uint64_t parent = 0;
        int rc = read_inode (op, dir, &own, &parent, err);
        if (rc < 0 || own == policy || (rc = add_row (op, dir, policy, err)) <= 0)
            return rc;
        dir = parent;
    }
    return 0;
}

int policies_below_add_name (op_t *op, uint64_t dir, uint64_t id, Dfs__FileType type,
                             dfs_error_t *err)
{
    const bool directory = type == DFS__FILE_TYPE__FILE_DIRECTORY;
    policy_list_t list = {.n = 1};
    uint64_t parent;

    if (namespace_level (op->ns) < FEATURE_PATH_RETENTION || !is_tracked (op, dir) ||
        (!directory && op->ns->catalog.n_policies == 1))
        return 0;
    int rc = read_inode (op, id, &list.ids[0], &parent, err);
    if (rc == 0 && directory)
        rc = policies_below_read (op, id, &list, err);
    for (size_t i = 0; rc == 0 && i < list.n; i++)
        rc = spread (op, dir, list.ids[i], err);
    return rc;
}

/* Adds POLICY to each directory that the table `link` lists for file ID. */
static int spread_from_links (op_t *op, uint64_t id, uint32_t policy, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];

    for (uint64_t dir = 0;;) {
        MDB_val k, v;
        int rc = table_seek (op->view, T_LINK, key, key_pair (key, id, dir + 1), &k, &v,
                             err);
        if (rc <= 0 || k.mv_size != 16 || get_be64 (k.mv_data) != id)
            return rc < 0 ? rc : 0;
        dir = get_be64 ((const uint8_t *)k.mv_data + 8);
        if ((rc = spread (op, dir, policy, err)) < 0)
            return rc;
    }
}

int policies_below_replace (op_t *op, uint64_t id, const Dfs__RecInode *old,
                            Dfs__RecInode *rec, dfs_error_t *err)
{
    const uint32_t before = past_policy (&op->ns->catalog, old->policy);
    const uint32_t after = past_policy (&op->ns->catalog, rec->policy);
    int rc = 0;

    if (namespace_level (op->ns) < FEATURE_PATH_RETENTION)
        return 0;
    if (before == after) {
        set_field (rec, policy_since,
                   old->has_policy_since ? old->policy_since : old->since);
        return 0;
    }
    set_field (rec, policy_since, op->index);
    if (rec->type != DFS__FILE_TYPE__FILE_DIRECTORY)
        rc = spread_from_links (op, id, after, err);
    else if (is_tracked (op, id) && (rc = add_row (op, id, before, err)) >= 0)
        rc = add_row (op, id, after, err);
    return rc < 0 ? rc : spread (op, rec->parent, after, err);
}

int policies_below_prune (op_t *op, uint64_t dir, dfs_error_t *err)
{
    uint8_t key[KEY_LEN];
    uint32_t policy = 0;
    int rc = seek_row (op, dir, &policy, err);

    if (rc <= 0 || (rc = past_inode_has_records (op->view, dir, err)) != 0 ||
        (rc = past_has_names (op->view, dir, err)) != 0)
        return rc < 0 ? rc : 0;
    do
        rc = table_del (op, T_POLICY_BELOW, row_key (key, dir, policy), KEY_LEN, err);
    while (rc == 0 && (rc = seek_row (op, dir, &policy, err)) > 0);
    return rc;
}
