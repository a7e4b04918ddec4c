/* SPDX-License-Identifier: MPL-2.0 */
/* LMDB with our errors: environments, tables, cursors. One write transaction at a time
 * and only from the thread that owns the environment; read transactions per thread.
 *
 * Every access verifies the pages that it depends on against their checksums
 * (doc/design/metadata.md). After the first damage, every access and every commit fails
 * with DFS_EDAMAGED. No other module may call LMDB. */
#ifndef COMMON_KV_H
#define COMMON_KV_H

#include <lmdb.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

typedef struct kv kv_t;
typedef struct kv_txn kv_txn_t;
typedef struct kv_cursor kv_cursor_t;

enum kv_flags {
    KV_NOSYNC = 1,   /* commits are not fsynced: for what can be rebuilt */
    KV_READONLY = 2, /* no write; beside a writer where the lock file allows it */
    KV_FILE = 4,     /* DIR is a file from kv_copy; implies KV_READONLY */
};

/* As a map size: large enough for a database that fills its file system. A map takes
 * only address space, and LMDB cannot enlarge it while another thread reads. */
#define KV_MAP_DISK 0
/* Reading a database of at most this size does not delay a start. */
#define KV_SMALL (8 << 20)

/* Opens or makes the environment in directory DIR with TABLES (n names, each at most 32
 * bytes) and a sparse map of MAP_SIZE bytes. Table i is addressed by its number. Read
 * only, a table that an older program did not make is missing (kv_has). TABLES is
 * borrowed until kv_close.
 *
 * The map is smaller if address space is scarce, but has at least twice the size of the
 * file, so it grows when the database is opened again. A full map fails a write with
 * DFS_ENOSPC for KV_MAP_DISK, whose users then reopen it, and otherwise with DFS_EROFS.
 */
kv_t *kv_open (const char *dir, const char *const *tables, size_t n, uint64_t map_size,
               int flags, dfs_error_t *err);
void kv_close (kv_t **self_p);
/* Returns true if kv_open found checksums missing. Their pages are trusted as they are
 * first read, so an owner that can verify its records should do so now. */
bool kv_adopted (const kv_t *self);
/* Deletes the checksums of the closed database in DIR. Call this before you delete or
 * replace its data.mdb, which would otherwise count as damage. */
int kv_forget (const char *dir, dfs_error_t *err);
int kv_fd (const kv_t *self);
MDB_env *kv_env (kv_t *self);
MDB_dbi kv_dbi (kv_t *self, size_t table);
/* False: the table is missing; kv_dbi must not be asked for it. */
bool kv_has (kv_t *self, size_t table);

/* Transactions. kv_begin returns NULL on failure. kv_commit consumes the transaction in
 * any case. */
kv_txn_t *kv_begin (kv_t *self, bool write, dfs_error_t *err);
int kv_commit (kv_t *self, kv_txn_t **txn_p, dfs_error_t *err);
void kv_abort (kv_txn_t **txn_p);
/* Ends a read transaction, but keeps its handle for kv_renew, which returns an LMDB
 * code. */
void kv_reset (kv_txn_t *txn);
int kv_renew (kv_txn_t *txn);

/* These three return DFS_OK or DFS_EDAMAGED. A check of a page is valid for a few
 * milliseconds. kv_confirm verifies again all pages that TXN has used since the last
 * call, and so proves that they did not change while the caller read them. */
int kv_confirm (kv_txn_t *txn, dfs_error_t *err);
/* Reports any damage that has been found. Any thread may call it, and it never waits.
 */
int kv_damage (const kv_t *self, dfs_error_t *err);
/* Verifies all committed pages, and the free list. */
int kv_check (kv_txn_t *txn, dfs_error_t *err);
/* Returns true if the damage was a fault in the map, as after the loss of a disk. */
bool kv_faulted (const kv_t *self);

/* Bytes that the file system has given the file behind its last page, after an attempt
 * to have WANT of them: as much can be written by commits, whatever others do to the
 * disk. Asks the kernel only when half of it is gone. */
uint64_t kv_ahead (kv_t *self, uint64_t want);
/* Bytes of the file up to the last committed page. */
uint64_t kv_size (const kv_t *self);
/* Estimates the bytes that the next commit will write. */
uint64_t kv_dirty_bytes (const kv_t *self);

/* Returns 1 found, 0 not found, negative on failure. VALUE is borrowed, valid until the
 * next write in this transaction or its end. */
int kv_get (kv_t *self, kv_txn_t *txn, size_t table, const void *key, size_t key_len,
            const void **value, size_t *len, dfs_error_t *err);
int kv_put (kv_t *self, kv_txn_t *txn, size_t table, const void *key, size_t key_len,
            const void *value, size_t len, dfs_error_t *err);
/* Returns 1 deleted, 0 was not there. */
int kv_del (kv_t *self, kv_txn_t *txn, size_t table, const void *key, size_t key_len,
            dfs_error_t *err);

/* These work like LMDB's functions, and return its codes. Damage is MDB_CORRUPTED. OP
 * is MDB_SET, MDB_SET_RANGE, MDB_FIRST, MDB_LAST, MDB_NEXT or MDB_PREV. The end of a
 * transaction closes its remaining cursors. */
int kv_cursor_open (kv_txn_t *txn, size_t table, kv_cursor_t **out);
void kv_cursor_close (kv_cursor_t *self);
int kv_cursor_get (kv_cursor_t *self, MDB_val *key, MDB_val *value, MDB_cursor_op op);
int kv_cursor_put (kv_cursor_t *self, MDB_val *key, MDB_val *value, unsigned flags);
int kv_cursor_del (kv_cursor_t *self);
int kv_stat (kv_txn_t *txn, size_t table, MDB_stat *out);

/* Called before each commit, for fault tests: returns 0 or an errno. */
void kv_set_hook (int (*before_commit) (void *arg), void *arg);
/* DFS_E code and text for an LMDB result. */
int kv_fail (dfs_error_t *err, int rc, const char *what);
/* The same, but it describes any damage of SELF, and recognizes a write that a full
 * disk has cut short, for which LMDB returns EIO. */
int kv_fail_write (const kv_t *self, dfs_error_t *err, int rc, const char *what);

#endif
