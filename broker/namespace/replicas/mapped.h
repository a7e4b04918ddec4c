/* SPDX-License-Identifier: MPL-2.0 */
/* Accesses an LMDB environment whose file may be damaged. Every record has a checksum,
 * and a fault or an assertion inside LMDB becomes an error. After its first error, the
 * environment refuses all calls. One thread owns it, and its one open transaction. */
#ifndef BROKER_NAMESPACE_REPLICAS_MAPPED_H
#define BROKER_NAMESPACE_REPLICAS_MAPPED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

#define MAPPED_TABLES    8
#define MAPPED_KEY_MAX   64
#define MAPPED_VALUE_MAX (64 * 1024)

typedef struct mapped mapped_t;

enum mapped_mode {
    MAPPED_WRITE, /* creates the environment and its tables if they are missing */
    MAPPED_READ,
    MAPPED_READ_PLAIN, /* for an environment whose records have no checksums */
};

/* The pointers are valid until the next call for the same environment. */
typedef struct mapped_record {
    const uint8_t *key;
    size_t key_len;
    const uint8_t *value;
    size_t len;
} mapped_record_t;

/* Opens DIR with the N TABLES, which the other functions address by position. Returns
 * NULL after an error, which is DFS_EDAMAGED if the file is unusable. */
mapped_t *mapped_open (const char *dir, const char *const *tables, size_t n,
                       enum mapped_mode mode, dfs_error_t *err);
/* Returns an environment without a file, which refuses all calls with the error WHY. */
mapped_t *mapped_failed (const dfs_error_t *why);
/* Discards uncommitted changes. */
void mapped_close (mapped_t **self_p);
/* Returns the code of the first error, or DFS_OK. */
int mapped_failure (const mapped_t *self, dfs_error_t *err);
/* Records that the content is damaged, as WHAT describes. Returns a negative code. */
int mapped_damaged (mapped_t *self, const char *what, dfs_error_t *err);

/* These return 1, 0 if there is no such record, or a negative code. mapped_seek finds
 * the first record whose key is at least KEY. */
int mapped_get (mapped_t *self, size_t table, const void *key, size_t key_len,
                mapped_record_t *out, dfs_error_t *err);
int mapped_seek (mapped_t *self, size_t table, const void *key, size_t key_len,
                 mapped_record_t *out, dfs_error_t *err);
int mapped_put (mapped_t *self, size_t table, const void *key, size_t key_len,
                const void *value, size_t len, dfs_error_t *err);
/* The record must exist. */
int mapped_delete (mapped_t *self, size_t table, const void *key, size_t key_len,
                   dfs_error_t *err);
/* Returns the number of records, or 0 after an error. */
uint64_t mapped_count (mapped_t *self, size_t table);

/* Reserves disk space for commits, and returns whether there is enough for one. */
bool mapped_reserve (mapped_t *self);
/* Estimates the bytes that the next commit will write. */
uint64_t mapped_dirty_bytes (const mapped_t *self);
/* Commits and syncs the transaction, and begins the next one. */
int mapped_commit (mapped_t *self, dfs_error_t *err);

#endif
