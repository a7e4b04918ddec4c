/* SPDX-License-Identifier: MPL-2.0 */
#include <string.h>

#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/past.h"
#include "broker/namespace/history/policies_below.h"
#include "broker/namespace/records/dentry.h"
#include "broker/namespace/records/dirstat.h"
#include "broker/namespace/records/file_link.h"
#include "broker/namespace/records/file_locks.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/recent_changes.h"
#include "msgs/features.h"
#include "msgs/unpack.h"

static int unpack (view_t *view, arena_t *arena, uint64_t parent, const void *value,
                   size_t len, Dfs__RecDentry **out, dfs_error_t *err)
{
    *out = unpack_record (&dfs__rec_dentry__descriptor, arena, value, len);
    if (!*out)
        return broken (view, err, DFS_EDAMAGED, "cannot decode a directory entry",
                       parent);
    return 1;
}

int dentry_find (view_t *view, arena_t *arena, const void *key, size_t n,
                 const void **value, size_t *len, Dfs__RecDentry **out,
                 dfs_error_t *err)
{
    uint64_t parent = get_be64 (key);
    int rc = table_fetch (view, T_DENTRY, key, n, value, len, err);
    if (rc > 0)
        rc = unpack (view, arena, parent, *value, *len, out, err);
    if (rc < 0 || view->at == 0 || (rc > 0 && (*out)->since <= view->at))
        return rc;
    rc = past_find (view, T_PAST_DENTRY, key, n, view->at, value, len, err);
    if (rc > 0)
        rc = unpack (view, arena, parent, *value, *len, out, err);
    if (rc > 0 && (*out)->since > view->at)
        return 0;
    return rc;
}

int dentry_read (view_t *view, arena_t *arena, uint64_t parent, const void *name,
                 size_t len, Dfs__RecDentry **out, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const void *value;
    size_t n = key_dentry (key, parent, name, len), value_len;
    return dentry_find (view, arena, key, n, &value, &value_len, out, err);
}

int dentry_none (view_t *view, uint64_t dir, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    MDB_val k, v;
    int rc = table_seek (view, T_DENTRY, key, key_id (key, dir), &k, &v, err);
    if (rc <= 0)
        return rc < 0 ? rc : 1;
    return k.mv_size <= 8 || memcmp (k.mv_data, key, 8) != 0;
}

int dentry_only (view_t *view, uint64_t dir, const char *name, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    const size_t len = key_dentry (key, dir, name, strlen (name));
    MDB_val k, v;
    int rc = table_seek (view, T_DENTRY, key, 8, &k, &v, err);

    if (rc <= 0 || k.mv_size != len || memcmp (k.mv_data, key, len) != 0)
        return rc < 0 ? rc : 0;
    key[len] = 0; /* the first possible key after it */
    rc = table_seek (view, T_DENTRY, key, len + 1, &k, &v, err);
    return rc < 0 ? rc : rc == 0 || k.mv_size <= 8 || memcmp (k.mv_data, key, 8) != 0;
}

static void set_name (ProtobufCBinaryData *out, const place_t *at)
{
    out->data = (uint8_t *)(uintptr_t)at->name;
    out->len = at->name_len;
}

static int write_record (op_t *op, uint64_t parent, const void *name, size_t len,
                         uint64_t inode, Dfs__FileType type, enum put_how how,
                         dfs_error_t *err)
{
    Dfs__RecDentry rec = DFS__REC_DENTRY__INIT;
    rec.inode = inode;
    rec.type = type;
    rec.since = op->index;
    rec.has_by = op->user != 0;
    rec.by = principal_author (op);
    if (op->from) {
        set_field (&rec, from_dir, op->from->parent);
        rec.has_from_name = 1;
        set_name (&rec.from_name, op->from);
    }
    uint8_t key[KEY_MAX];
    size_t n = key_dentry (key, parent, name, len);
    recent_changes_add (op, parent, name, len, inode);
    int rc = table_write (op, T_DENTRY, key, n, &rec.base, how, err);
    const place_t at = {parent, name, len, inode, .type = type};
    if (rc == 0)
        rc = file_link_note_arrival (op, at, how == PUT_ANY, err);
    return rc < 0 ? rc : policies_below_add_name (op, parent, inode, type, err);
}

int dentry_add (op_t *op, uint64_t parent, const void *name, size_t len, uint64_t inode,
                Dfs__FileType type, dfs_error_t *err)
{
    if (type == DFS__FILE_TYPE__FILE_DIRECTORY) /* it may succeed one with lock files */
        file_locks_pass_releases (op, parent, inode);
    return write_record (op, parent, name, len, inode, type, PUT_NEW, err);
}

/* Many go in one entry: nothing of it stays in memory. */
static int policy_of (op_t *op, uint64_t id, uint32_t *policy, dfs_error_t *err)
{
    Dfs__RecInode *rec;
    arena_reset (op->ns->leaf);
    int rc = inode_must (op->view, op->ns->leaf, id, &rec, err);
    *policy = rc < 0 ? 0 : rec->policy;
    return rc;
}

/* OLD goes to the past, and says how it ended. Returns *LEN bytes of ARENA. */
static void *pack_end (const op_t *op, arena_t *arena, Dfs__RecDentry *old,
                       bool replaced, size_t *len)
{
    old->has_until_by = op->user != 0;
    old->until_by = principal_author (op);
    old->has_replaced = old->replaced = replaced;
    if (op->to) {
        set_field (old, to_dir, op->to->parent);
        old->has_to_name = 1;
        set_name (&old->to_name, op->to);
    }
    *len = dfs__rec_dentry__get_packed_size (old);
    uint8_t *packed = arena_alloc (arena, *len);
    if (packed)
        dfs__rec_dentry__pack (old, packed);
    return packed;
}

static int retire (op_t *op, const uint8_t *key, size_t n, bool replaced,
                   dfs_error_t *err)
{
    arena_t *leaf = op->ns->leaf;
    const void *value;
    size_t len;
    Dfs__RecDentry *old;
    uint32_t dir = 0, inode = 0;
    const place_t at = {get_be64 (key), (const char *)key + 8, .name_len = n - 8};
    int rc = file_link_note_leaving (op, at, err);
    if (rc == 0)
        rc = table_fetch (op->view, T_DENTRY, key, n, &value, &len, err);
    if (rc == 0)
        return broken (op->view, err, DFS_EDAMAGED, "a directory entry is missing",
                       get_be64 (key));
    arena_reset (leaf);
    if (rc > 0)
        rc = unpack (op->view, leaf, get_be64 (key), value, len, &old, err);
    if (rc > 0 && old->since == op->index) {
        /* If this entry has already retired the name, no reader has seen the record. */
        uint64_t end = 0;
        rc = past_end (op->view, T_PAST_DENTRY, key, n, op->index - 1, &end, err);
        if (rc < 0 || end == op->index)
            return rc < 0 ? rc : 0;
        rc = 1;
    }
    if (rc > 0) {
        uint64_t id = old->inode;
        recent_changes_add (op, get_be64 (key), key + 8, n - 8, id);
        if (op->to && old->type == DFS__FILE_TYPE__FILE_DIRECTORY)
            file_locks_note_move (op, get_be64 (key));
        rc = dirstat_backfill_pending (op, key, n, old->since, err);
        op->uncounted = rc > 0;
        rc = rc < 0 ? rc : policy_of (op, id, &inode, err);
        rc = rc < 0 ? rc : file_locks_note_leaving (op, leaf, get_be64 (key), id, err);
    }
    if (rc == 0)
        rc = policy_of (op, get_be64 (key), &dir, err);
    arena_reset (leaf);
    if (rc == 0 && namespace_level (op->ns) >= FEATURE_HISTORY_DETAILS) {
        rc = unpack (op->view, leaf, get_be64 (key), value, len, &old, err);
        if (rc > 0 && !(value = pack_end (op, leaf, old, replaced, &len)))
            return broken (op->view, err, DFS_ENOMEM,
                           "the name in a directory entry is too long", get_be64 (key));
    }
    return rc < 0
               ? rc
               : past_put (op, T_PAST_DENTRY, key, n, value, len, dir, inode, 0, err);
}

static int take_out (op_t *op, uint64_t parent, const void *name, size_t len,
                     bool replaced, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t n = key_dentry (key, parent, name, len);
    int rc = retire (op, key, n, replaced, err);
    return rc < 0 ? rc : table_del (op, T_DENTRY, key, n, err);
}

int dentry_remove (op_t *op, uint64_t parent, const void *name, size_t len,
                   dfs_error_t *err)
{
    return take_out (op, parent, name, len, false, err);
}

int dentry_displace (op_t *op, uint64_t parent, const void *name, size_t len,
                     dfs_error_t *err)
{
    return take_out (op, parent, name, len, true, err);
}

int dentry_replace (op_t *op, uint64_t parent, const void *name, size_t len,
                    uint64_t inode, Dfs__FileType type, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    size_t n = key_dentry (key, parent, name, len);
    int rc = retire (op, key, n, true, err);
    return rc < 0 ? rc
                  : write_record (op, parent, name, len, inode, type, PUT_ANY, err);
}
