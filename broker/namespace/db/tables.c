/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/format_level.h"
#include "broker/namespace/db/state_hash.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/db/undo.h"
#include "common/memory.h"
#include "msgs/level.h"
#include "msgs/operation.h"

const char *const table_names[T_COUNT] = {
    "meta",      "inode",      "dentry",      "page",        "page_refs",
    "reap",      "chunk",      "inline",      "policy",      "member",
    "user",      "upload",     "staged",      "session",     "request",
    "job",       "past_inode", "past_dentry", "past_log",    "free",
    "condemned", "drop",       "held",        "lock",        "moment",
    "due",       "whole",      "snapshot",    "kept",        "dirstat",
    "link",      "acl",        "audit",       "quota",       "usage",
    "copied",    "successor",  "dirkey",      "inline_data", "policy_below",
    "erasure",   "public",     "bucket",      "alias",       "locked",
    "expiry",    "file_link",  "carried",     "event_queue", "event",
    "term",      "heir",
};

uint8_t *put32 (uint8_t *p, uint32_t v)
{
    put_be32 (p, v);
    return p + sizeof v;
}

uint8_t *put64 (uint8_t *p, uint64_t v)
{
    put_be64 (p, v);
    return p + sizeof v;
}

size_t key_id (uint8_t key[KEY_MAX], uint64_t id)
{
    put64 (key, id);
    return 8;
}

size_t key_pair (uint8_t key[KEY_MAX], uint64_t a, uint64_t b)
{
    put64 (put64 (key, a), b);
    return 16;
}

size_t key_dentry (uint8_t key[KEY_MAX], uint64_t parent, const void *name, size_t len)
{
    assert (len <= 255);
    put64 (key, parent);
    memcpy (key + 8, name, len);
    return 8 + len;
}

int broken (view_t *view, dfs_error_t *err, int code, const char *what, uint64_t id)
{
    view->broken = true;
    if (id == 0)
        return fail (err, code, "metadata database: %s", what);
    return fail (err, code, "metadata database: %s (ID or log index %llu)", what,
                 (unsigned long long)id);
}

static int table_broken (view_t *view, dfs_error_t *err, int code, enum table table,
                         const char *what)
{
    view->broken = true;
    return fail (err, code, "metadata database: table %s: %s", table_names[table],
                 what);
}

/* LMDB does not write through the pointers it is given. */
static MDB_val borrow (const void *data, size_t len)
{
    union {
        const void *in;
        void *out;
    } p = {.in = data};
    return (MDB_val){.mv_size = len, .mv_data = p.out};
}

static int lmdb_failed (view_t *view, int rc, enum table table, dfs_error_t *err)
{
    view->broken = true;
    return kv_fail_write (view->kv, err, rc, table_names[table]);
}

int table_end_scan (view_t *view, enum table table, kv_cursor_t *cursor, int rc,
                    dfs_error_t *err)
{
    kv_cursor_close (cursor);
    return rc == 0 || rc == MDB_NOTFOUND ? 0 : lmdb_failed (view, rc, table, err);
}

bool table_exists (view_t *view, enum table table)
{
    return kv_has (view->kv, table);
}

kv_cursor_t *table_cursor (view_t *view, enum table table, dfs_error_t *err)
{
    kv_cursor_t *cursor = NULL;
    int rc = kv_cursor_open (view->txn, table, &cursor);
    if (rc != 0) {
        lmdb_failed (view, rc, table, err);
        return NULL;
    }
    return cursor;
}

/* The cursor that the owner keeps for TABLE: a key beside the last one is found without
 * going down from the root, and what was found is changed in place. */
static kv_cursor_t *kept_cursor (view_t *view, enum table table, dfs_error_t *err)
{
    if (!view->cursors[table])
        view->cursors[table] = table_cursor (view, table, err);
    return view->cursors[table];
}

static void note_read (view_t *view, enum table table, const void *key, size_t key_len)
{
    if (view->observer)
        tentative_read (view->observer, table, key, key_len);
}

int table_fetch (view_t *view, enum table table, const void *key, size_t key_len,
                 const void **value, size_t *len, dfs_error_t *err)
{
    MDB_val k = borrow (key, key_len);
    MDB_val v;
    int rc;
    if (!table_exists (view, table))
        return 0;
    note_read (view, table, key, key_len);
    if (!view->cursors) {
        rc = kv_get (view->kv, view->txn, table, key, key_len, value, len, err);
        view->broken |= rc < 0;
        return rc;
    }
    kv_cursor_t *cursor = kept_cursor (view, table, err);
    if (!cursor)
        return err ? err->code : DFS_EINTERNAL;
    rc = kv_cursor_get (cursor, &k, &v, MDB_SET);
    if (rc == MDB_NOTFOUND)
        return 0;
    if (rc != 0)
        return lmdb_failed (view, rc, table, err);
    *value = v.mv_data;
    *len = v.mv_size;
    return 1;
}

int table_read (view_t *view, enum table table, const void *key, size_t key_len,
                const ProtobufCMessageDescriptor *type, arena_t *arena, void *out,
                dfs_error_t *err)
{
    const void *value;
    size_t len;
    int rc = table_fetch (view, table, key, key_len, &value, &len, err);
    if (rc <= 0)
        return rc;
    ProtobufCMessage *message =
        protobuf_c_message_unpack (type, arena_allocator (arena), len, value);
    if (!message)
        return table_broken (view, err, DFS_EDAMAGED, table, "cannot decode a record");
    memcpy (out, &message, sizeof message);
    return 1;
}

static kv_cursor_t *borrow_cursor (view_t *view, enum table table, dfs_error_t *err)
{
    return view->cursors ? kept_cursor (view, table, err)
                         : table_cursor (view, table, err);
}

int table_seek (view_t *view, enum table table, const void *key, size_t key_len,
                MDB_val *found, MDB_val *value, dfs_error_t *err)
{
    if (!table_exists (view, table))
        return 0;
    kv_cursor_t *cursor = borrow_cursor (view, table, err);
    if (!cursor)
        return err ? err->code : DFS_EINTERNAL;
    note_read (view, table, key, key_len);
    *found = borrow (key, key_len);
    int rc = kv_cursor_get (cursor, found, value, key_len ? MDB_SET_RANGE : MDB_FIRST);
    if (!view->cursors)
        kv_cursor_close (cursor);
    if (rc == MDB_NOTFOUND)
        return 0;
    return rc ? lmdb_failed (view, rc, table, err) : 1;
}

int table_before (view_t *view, enum table table, const void *key, size_t key_len,
                  MDB_val *found, MDB_val *value, dfs_error_t *err)
{
    if (!table_exists (view, table))
        return 0;
    kv_cursor_t *cursor = borrow_cursor (view, table, err);
    if (!cursor)
        return err ? err->code : DFS_EINTERNAL;
    note_read (view, table, key, key_len);
    *found = borrow (key, key_len);
    int rc = kv_cursor_get (cursor, found, value, MDB_SET_RANGE);
    if (rc == 0 || rc == MDB_NOTFOUND)
        rc = kv_cursor_get (cursor, found, value, rc ? MDB_LAST : MDB_PREV);
    if (!view->cursors)
        kv_cursor_close (cursor);
    if (rc == MDB_NOTFOUND)
        return 0;
    return rc ? lmdb_failed (view, rc, table, err) : 1;
}

size_t table_size (view_t *view, enum table table)
{
    MDB_stat stat;
    if (!table_exists (view, table))
        return 0;
    int rc = kv_stat (view->txn, table, &stat);
    view->broken |= rc != 0;
    return rc == 0 ? stat.ms_entries : 1;
}

/* Records how a write to TABLE affects locks. IN_HISTORY is the effect if the table
 * holds history records. */
static void note_effect (namespace_t *ns, enum table table, enum lock_effect in_history)
{
    if (table == T_PAST_INODE || table == T_PAST_DENTRY)
        ns->lock_effects |= in_history;
    else if (table == T_POLICY || table == T_SNAPSHOT)
        ns->lock_effects |= LOCKS_CONFIGURE;
}

/* Records which chunk a write to TABLE affects, so that no operation can change a chunk
 * without moving it to its new group. */
static void note_chunk (namespace_t *ns, enum table table, const void *key, size_t len)
{
    if ((table != T_CHUNK && table != T_DROP) || len < COPYKEY_LEN)
        return;
    ARRAY_GROW (ns->changed_chunks, ns->cap_changed_chunks, ns->n_changed_chunks);
    copykey_unpack (key, &ns->changed_chunks[ns->n_changed_chunks++]);
}

/* Accounts for a write to KEY that changes the sum of all records by DELTA. */
static void note_write (namespace_t *ns, enum table table, const void *key,
                        size_t key_len, unsigned __int128 delta)
{
    ns->sum += delta;
    record_scan_adjust (&ns->scan, table, key, key_len, delta);
    uncommitted_note (&ns->uncommitted, table, key);
    if (ns->view.observer)
        tentative_write (ns->view.observer, table, key, key_len);
}

int table_store (op_t *op, enum table table, const void *key, size_t key_len,
                 const void *value, size_t len, enum put_how how, dfs_error_t *err)
{
    view_t *view = op->view;
    namespace_t *ns = op->ns;
    if (!format_level_has_table (namespace_level (ns), table))
        return 0;
    ns->view.ways_epoch += table == T_ACL || table == T_USER;
    note_effect (ns, table, how == PUT_ANY ? LOCKS_REWRITE : LOCKS_RETIRE);
    note_chunk (ns, table, key, key_len);
    kv_cursor_t *cursor = kept_cursor (view, table, err);
    if (!cursor)
        return err ? err->code : DFS_EINTERNAL;
    unsigned flags = MDB_NOOVERWRITE;
    unsigned __int128 delta = state_hash_record (table, key, key_len, value, len);
    if (how == PUT_LAST)
        flags |= MDB_APPEND;
    const void *old = NULL;
    size_t old_len = 0;
    if (how == PUT_ANY) {
        int rc = table_fetch (view, table, key, key_len, &old, &old_len, err);
        if (rc < 0)
            return rc;
        if (rc > 0) {
            delta -= state_hash_record (table, key, key_len, old, old_len);
            flags = MDB_CURRENT; /* the fetch left the cursor there */
        }
    }
    undo_note (ns, table, key, key_len, old, old_len);
    note_write (ns, table, key, key_len, delta);
    MDB_val k = borrow (key, key_len);
    MDB_val v = borrow (value, len);
    int rc = kv_cursor_put (cursor, &k, &v, flags);
    if (rc == MDB_KEYEXIST)
        return table_broken (view, err, DFS_EDAMAGED, table,
                             "the key of a new record is a duplicate or out of order");
    if (rc != 0)
        return lmdb_failed (view, rc, table, err);
    op->records++;
    return 0;
}

int table_write (op_t *op, enum table table, const void *key, size_t key_len,
                 const ProtobufCMessage *message, enum put_how how, dfs_error_t *err)
{
    namespace_t *ns = op->ns;
    message = level_downgrade (namespace_level (ns), message, op->scratch);
    if (!message)
        return table_broken (op->view, err, DFS_ENOMEM, table,
                             "out of memory for a record");
    size_t len = protobuf_c_message_get_packed_size (message);
    if (len > ns->pack_cap) {
        free (ns->pack);
        ns->pack_cap = 2 * len;
        ns->pack = malloc (ns->pack_cap);
        assert (ns->pack);
    }
    protobuf_c_message_pack (message, ns->pack);
    return table_store (op, table, key, key_len, ns->pack, len, how, err);
}

int table_del (op_t *op, enum table table, const void *key, size_t key_len,
               dfs_error_t *err)
{
    const void *old;
    size_t len;
    if (!format_level_has_table (namespace_level (op->ns), table))
        return 0;
    op->ns->view.ways_epoch += table == T_ACL || table == T_USER;
    note_effect (op->ns, table, LOCKS_DELETE);
    note_chunk (op->ns, table, key, key_len);
    int rc = table_fetch (op->view, table, key, key_len, &old, &len, err);
    if (rc < 0)
        return rc;
    if (rc == 0)
        return table_broken (op->view, err, DFS_EDAMAGED, table,
                             "the record to delete is missing");
    undo_note (op->ns, table, key, key_len, old, len);
    note_write (op->ns, table, key, key_len,
                -state_hash_record (table, key, key_len, old, len));
    rc = kv_cursor_del (op->view->cursors[table]);
    if (rc != 0)
        return lmdb_failed (op->view, rc, table, err);
    op->records++;
    return 0;
}

int table_next_id (view_t *view, enum table table, uint64_t *id, dfs_error_t *err)
{
    uint8_t key[KEY_MAX];
    MDB_val k, v;

    if (*id == UINT64_MAX) /* clients choose the IDs of directory keys */
        return 0;
    const int rc = table_seek (view, table, key, key_id (key, *id + 1), &k, &v, err);
    if (rc > 0)
        *id = get_be64 (k.mv_data);
    return rc;
}
