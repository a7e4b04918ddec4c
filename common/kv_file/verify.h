/* SPDX-License-Identifier: MPL-2.0 */
/* Reads all records of a compact copy of an LMDB environment, and checks the trees that
 * lead to them. It does not use LMDB, so no content of the file can crash it. Any
 * thread that may wait can call it. */
#ifndef COMMON_KV_FILE_VERIFY_H
#define COMMON_KV_FILE_VERIFY_H

#include "common/kv.h"

typedef struct kv_visitor {
    const char *const *tables;
    size_t n_tables;
    /* Gets the records in any order. TABLE is N_TABLES if its name is unknown. */
    void (*record) (size_t table, const MDB_val *key, const MDB_val *value, void *arg);
    void *arg;
    /* Gets the bytes of each read, and returns false to cancel. May be NULL. */
    bool (*progress) (size_t bytes, void *arg);
    void *progress_arg;
} kv_visitor_t;

/* Returns DFS_EDAMAGED unless a lookup in the file PATH finds exactly the visited
 * records. */
int kv_verify (const char *path, const kv_visitor_t *visitor, dfs_error_t *err);

#endif
