/* SPDX-License-Identifier: MPL-2.0 */
/* LMDB with our errors: environments, tables, cursors. One write transaction at a time
 * and only from the thread that owns the environment; read transactions per thread. */
#ifndef COMMON_KV_H
#define COMMON_KV_H

#include <lmdb.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

typedef struct kv kv_t;

enum kv_flags {
    KV_NOSYNC = 1,   /* commits are not fsynced: for what can be rebuilt */
    KV_READONLY = 2, /* no write; beside a writer where the lock file allows it */
};

/* As a map size: large enough for a database that fills its file system. A map takes
 * only address space, and LMDB cannot enlarge it while another thread reads. */
#define KV_MAP_DISK 0

/* Opens or makes the environment in directory DIR with TABLES (n names, each at most 32
 * bytes) and a sparse map of MAP_SIZE bytes. Table i is addressed by its number. Read
 * only, a table that an older program did not make is missing (kv_has).
 *
 * The map is smaller if address space is scarce, but has at least twice the size of the
 * file, so it grows when the database is opened again. A full map fails a write with
 * DFS_ENOSPC for KV_MAP_DISK, whose users then reopen it, and otherwise with DFS_EROFS.
 */
kv_t *kv_open (const char *dir, const char *const *tables, size_t n, uint64_t map_size,
               int flags, dfs_error_t *err);
void kv_close (kv_t **self_p);
MDB_env *kv_env (kv_t *self);
MDB_dbi kv_dbi (kv_t *self, size_t table);
/* False: the table is missing; kv_dbi must not be asked for it. */
bool kv_has (kv_t *self, size_t table);

/* Transactions. kv_begin returns NULL on failure. kv_commit consumes the transaction in
 * any case. */
MDB_txn *kv_begin (kv_t *self, bool write, dfs_error_t *err);
int kv_commit (kv_t *self, MDB_txn **txn_p, dfs_error_t *err);
void kv_abort (MDB_txn **txn_p);
/* Bytes that the file system has given the file behind its last page, after an attempt
 * to have WANT of them: as much can be written by commits, whatever others do to the
 * disk. Asks the kernel only when half of it is gone. */
uint64_t kv_ahead (kv_t *self, uint64_t want);
/* Bytes of the file up to the last committed page. */
uint64_t kv_size (const kv_t *self);
/* Notes that CURSOR has just stored LEN bytes, or has deleted a record. */
void kv_note_write (kv_t *self, MDB_cursor *cursor, size_t len);
/* Estimates the bytes that the next commit will write for the noted writes. */
uint64_t kv_dirty_bytes (const kv_t *self);

/* Returns 1 found, 0 not found, negative on failure. VALUE is borrowed, valid until the
 * next write in this transaction or its end. */
int kv_get (kv_t *self, MDB_txn *txn, size_t table, const void *key, size_t key_len,
            const void **value, size_t *len, dfs_error_t *err);
int kv_put (kv_t *self, MDB_txn *txn, size_t table, const void *key, size_t key_len,
            const void *value, size_t len, dfs_error_t *err);
/* Returns 1 deleted, 0 was not there. */
int kv_del (kv_t *self, MDB_txn *txn, size_t table, const void *key, size_t key_len,
            dfs_error_t *err);

/* Called before each commit, for fault tests: returns 0 or an errno. */
void kv_set_hook (int (*before_commit) (void *arg), void *arg);
/* DFS_E code and text for an LMDB result. */
int kv_fail (dfs_error_t *err, int rc, const char *what);
/* … of a write: LMDB says EIO for one that was cut short because the disk is full. */
int kv_fail_write (const kv_t *self, dfs_error_t *err, int rc, const char *what);

#endif
