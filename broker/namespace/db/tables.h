/* SPDX-License-Identifier: MPL-2.0 */
/* Records of the namespace by table and key. Every change goes through table_store and
 * table_del, which keep the state hash. Keys are big-endian, so that they sort. A table
 * that the level in force lacks is an empty one, and stays so (format_level.h). */
#ifndef BROKER_NAMESPACE_DB_TABLES_H
#define BROKER_NAMESPACE_DB_TABLES_H

#include "broker/namespace/db/state.h"
#include "common/bytes.h"

/* Writes V big-endian and returns the byte behind it. */
uint8_t *put32 (uint8_t *p, uint32_t v);
uint8_t *put64 (uint8_t *p, uint64_t v);

/* Returns 1, 0 or negative; the value is borrowed until the next change. */
int table_fetch (view_t *view, enum table table, const void *key, size_t key_len,
                 const void **value, size_t *len, dfs_error_t *err);
/* As table_fetch, unpacked into ARENA; a value that does not unpack breaks the view. */
int table_read (view_t *view, enum table table, const void *key, size_t key_len,
                const ProtobufCMessageDescriptor *type, arena_t *arena, void *out,
                dfs_error_t *err);
/* First record with key >= KEY, or the last one < KEY. Returns 1, 0 or negative. */
int table_seek (view_t *view, enum table table, const void *key, size_t key_len,
                MDB_val *found, MDB_val *value, dfs_error_t *err);
int table_before (view_t *view, enum table table, const void *key, size_t key_len,
                  MDB_val *found, MDB_val *value, dfs_error_t *err);
/* Advances *ID to the next key of TABLE. Returns 1, 0 or a negative code. */
int table_next_id (view_t *view, enum table table, uint64_t *id, dfs_error_t *err);
/* Returns the number of records. After an error the view is broken, and the result is
 * 1, so that no caller takes the table for empty. */
size_t table_size (view_t *view, enum table table);
kv_cursor_t *table_cursor (view_t *view, enum table table, dfs_error_t *err);
/* Closes CURSOR, whose last move has returned LMDB's code RC. Returns 0, or a negative
 * code if that was an error. */
int table_end_scan (view_t *view, enum table table, kv_cursor_t *cursor, int rc,
                    dfs_error_t *err);
/* False only where the environment is read without being opened for writing: an older
 * program did not make the table. It cannot have a cursor. */
bool table_exists (view_t *view, enum table table);

enum put_how {
    PUT_ANY,
    PUT_NEW,  /* it is an error of ours if the key exists */
    PUT_LAST, /* as PUT_NEW, and the key is the highest of its table */
};
int table_store (op_t *op, enum table table, const void *key, size_t key_len,
                 const void *value, size_t len, enum put_how how, dfs_error_t *err);
/* As table_store, without the fields that the level in force lacks. */
int table_write (op_t *op, enum table table, const void *key, size_t key_len,
                 const ProtobufCMessage *message, enum put_how how, dfs_error_t *err);
/* The record must exist. */
int table_del (op_t *op, enum table table, const void *key, size_t key_len,
               dfs_error_t *err);

/* Keys. Each returns the length. */
size_t key_id (uint8_t key[KEY_MAX], uint64_t id);
size_t key_pair (uint8_t key[KEY_MAX], uint64_t a, uint64_t b);
size_t key_dentry (uint8_t key[KEY_MAX], uint64_t parent, const void *name, size_t len);

#endif
