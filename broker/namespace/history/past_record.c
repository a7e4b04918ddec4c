/* SPDX-License-Identifier: MPL-2.0 */
/* The policies of a record are computed when it is about to be deleted, instead of
 * being stored with it. History from before FEATURE_PATH_RETENTION therefore needs no
 * migration. */
#include "broker/namespace/history/past_record.h"

#include <string.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/tables.h"
#include "msgs/features.h"
#include "msgs/unpack.h"

enum { POLICY_CHANGES_MAX = 64 }; /* that are followed for one inode */

/* Reads the history record that ended last, by log index UNTIL, into the arena
 * ns->leaf. Returns 1, 0 or a negative code. */
static int read_last (op_t *op, enum table table, const uint8_t *key, size_t len,
                      uint64_t until, void **out, uint64_t *end, dfs_error_t *err)
{
    const void *value;
    size_t size;
    int rc = past_last (op->view, table, key, len, until, &value, &size, end, err);

    if (rc <= 0)
        return rc;
    arena_reset (op->ns->leaf);
    *out = unpack_record (table == T_PAST_INODE ? &dfs__rec_inode__descriptor
                                                : &dfs__rec_dentry__descriptor,
                          op->ns->leaf, value, size);
    return *out ? 1
                : broken (op->view, err, DFS_EDAMAGED, "a history record is damaged",
                          *end);
}

/* Adds the policies of those old versions of inode ID that had the name RECORD.
 * Versions from before FEATURE_PATH_RETENTION lack policy_since, so only the newest of
 * them are examined. */
static int add_earlier_policies (op_t *op, uint64_t id, past_record_t *record,
                                 dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const size_t len = key_id (key, id);
    uint64_t until = record->end, end;

    for (int i = 1; until > record->since; i++) {
        void *found = NULL;
        int rc = read_last (op, T_PAST_INODE, key, len, until, &found, &end, err);
        if (rc <= 0 || end <= record->since)
            return rc < 0 ? rc : 0;
        const Dfs__RecInode *version = found;
        policy_list_add (&record->policies,
                         past_policy (&op->ns->catalog, version->policy));
        if (i == POLICY_CHANGES_MAX) {
            if (version->has_policy_since)
                policy_list_add (&record->policies, POLICY_EVERY);
            break;
        }
        until = version->has_policy_since ? version->policy_since : version->since;
        until = until < end ? until : end - 1;
    }
    return 0;
}

int past_record_is_path (op_t *op, const past_record_t *record, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const void *value;
    size_t len;
    uint64_t end;
    int rc = record->is_directory ? past_has_names (op->view, record->inode, err) : 0;

    if (rc != 0 || record->row.key[8] != T_PAST_DENTRY)
        return rc;
    rc = past_last (op->view, T_PAST_INODE, key, key_id (key, record->inode),
                    record->end, &value, &len, &end, err);
    return rc <= 0 ? rc : end > record->since;
}

/* Adds the policies whose history is reached through RECORD. */
static int add_path_policies (op_t *op, past_record_t *record, dfs_error_t *err)
{
    const uint64_t id = record->inode;
    int rc = 0;

    if (namespace_level (op->ns) < FEATURE_PATH_RETENTION ||
        op->ns->catalog.n_policies == 1)
        return 0;
    if (record->row.key[8] == T_PAST_DENTRY) {
        rc = add_earlier_policies (op, id, record, err);
        if (rc == 0)
            rc = add_earlier_policies (op, get_be64 (record->row.key + 9), record, err);
    }
    if (rc == 0 && record->is_directory &&
        (rc = past_has_names (op->view, id, err)) > 0)
        rc = policies_below_read (op, id, &record->policies, err);
    return rc;
}

/* Reads the record that RECORD->row names. */
static int read_lifetime (op_t *op, past_record_t *record, dfs_error_t *err)
{
    const past_row_t *row = &record->row;
    const enum table table = (enum table)row->key[8];
    void *found = NULL;
    uint64_t end = 0;

    record->end = get_be64 (row->key);
    int rc = read_last (op, table, row->key + 9, row->len - 9, record->end, &found,
                        &end, err);
    if (rc <= 0 || end != record->end)
        return rc < 0 ? rc
                      : broken (op->view, err, DFS_EDAMAGED,
                                "a history record is missing", record->end);
    const Dfs__RecInode *inode = table == T_PAST_INODE ? found : NULL;
    const Dfs__RecDentry *dentry = found;
    record->since = inode ? inode->since : dentry->since;
    record->is_directory =
        (inode ? inode->type : dentry->type) == DFS__FILE_TYPE__FILE_DIRECTORY;
    record->moved = !inode && dentry->has_to_name;
    record->inode = inode ? get_be64 (row->key + 9) : dentry->inode;
    return 0;
}

int past_record_read (op_t *op, enum table table, const MDB_val *k, const MDB_val *v,
                      past_record_t *out, dfs_error_t *err)
{
    const size_t prefix = table == T_DUE ? 4 : 8;

    arena_reset (op->ns->leaf);
    const Dfs__RecPast *rec = unpack_record (&dfs__rec_past__descriptor, op->ns->leaf,
                                             v->mv_data, v->mv_size);
    if (!rec || k->mv_size < prefix ||
        !past_row ((const uint8_t *)k->mv_data + prefix, k->mv_size - prefix,
                   &out->row))
        return broken (op->view, err, DFS_EDAMAGED,
                       "a record of the history expiry queue is malformed", 0);
    out->rec = *rec;
    out->table = table;
    out->key_len = k->mv_size;
    memcpy (out->key, k->mv_data, k->mv_size);
    out->queue = table == T_DUE ? get_be32 (out->key) : rec->policy;
    out->policies = (policy_list_t){1, {out->queue}};
    if (rec->has_policy)
        policy_list_add (&out->policies, rec->policy);
    if (rec->has_other)
        policy_list_add (&out->policies, rec->other);
    int rc = read_lifetime (op, out, err);
    return rc < 0 ? rc : add_path_policies (op, out, err);
}

/* Returns true if the policy or the snapshot OWNER, which has rows in TABLE, still
 * exists. Below FEATURE_ERASE_REPORT, an erasure finds no other rows. */
static bool owner_exists (op_t *op, enum table table, uint64_t owner)
{
    uint8_t key[KEY_MAX];
    MDB_val k, v;

    if (table == T_DUE)
        return catalog_policy (&op->ns->catalog, (uint32_t)owner) != NULL;
    return table_seek (op->view, T_SNAPSHOT, key, key_id (key, owner), &k, &v, NULL) >
               0 &&
           get_be64 (k.mv_data) == owner;
}

/* Searches the rows of each policy or snapshot from FIRST to LAST for ROW. It skips
 * those that have no rows. Returns 1, 0 or a negative code. */
static int find_in (op_t *op, enum table table, uint64_t first, uint64_t last,
                    const past_row_t *row, past_record_t *out, dfs_error_t *err)
{
    const size_t prefix = table == T_DUE ? 4 : 8, len = prefix + row->len;
    uint8_t key[KEY_MAX];

    for (uint64_t owner = first; owner <= last;) {
        MDB_val k, v;
        memcpy (table == T_DUE ? put32 (key, (uint32_t)owner) : put64 (key, owner),
                row->key, row->len);
        int rc = table_seek (op->view, table, key, len, &k, &v, err);
        if (rc <= 0)
            return rc;
        if (k.mv_size == len && memcmp (k.mv_data, key, len) == 0) {
            if (namespace_level (op->ns) < FEATURE_ERASE_REPORT &&
                !owner_exists (op, table, owner))
                return 0;
            rc = past_record_read (op, table, &k, &v, out, err);
            return rc < 0 ? rc : 1;
        }
        uint64_t next = table == T_DUE ? get_be32 (k.mv_data) : get_be64 (k.mv_data);
        owner = next > owner ? next : owner + 1;
    }
    return 0;
}

int past_record_find (op_t *op, enum table table, const uint8_t *key, size_t len,
                      uint64_t end, past_record_t *out, dfs_error_t *err)
{
    past_row_t row = {.len = 9 + len};

    put64 (row.key, end);
    row.key[8] = (uint8_t)table;
    memcpy (row.key + 9, key, len);
    int rc = find_in (op, T_DUE, 0, UINT32_MAX, &row, out, err);
    if (rc != 0)
        return rc;
    out->row = row;
    rc = read_lifetime (op, out, err);
    return rc < 0 ? rc : find_in (op, T_KEPT, out->since, end - 1, &row, out, err);
}

static bool sees (const Dfs__RecSnapshot *snapshot, const policy_list_t *policies)
{
    for (size_t i = 0; i < policies->n; i++)
        if (policies->ids[i] == POLICY_EVERY ||
            snapshot_has_policy (snapshot, policies->ids[i]))
            return true;
    return false;
}

int past_record_snapshot (op_t *op, const past_record_t *record, bool locked,
                          snapshot_row_t *out, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t len = key_id (key, record->end);

    for (;;) {
        MDB_val k, v;
        int rc = table_before (op->view, T_SNAPSHOT, key, len, &k, &v, err);
        if (rc <= 0 || get_be64 (k.mv_data) < record->since)
            return rc < 0 ? rc : 0;
        arena_reset (op->ns->leaf);
        rc = snapshot_unpack (op->view, op->ns->leaf, &k, &v, out, err);
        if (rc < 0 || (sees (out->rec, &record->policies) &&
                       (!locked || out->rec->locked > op->ns->counters[C_RUNNING])))
            return rc;
        op->records++; /* a skipped snapshot counts too, to bound the entry */
        len = snapshot_key (key, out->index, out->name);
    }
}

int past_record_dequeue (op_t *op, const past_record_t *record, dfs_error_t *err)
{
    return past_leave (op, record->table, record->key, record->key_len, &record->rec,
                       err);
}
