/* SPDX-License-Identifier: MPL-2.0 */
/* Keys of access for programs that speak S3, with what each may do. The log has them
 * (dfs_program_add); older ones are in a file in the cluster, and their secrets follow
 * from the key of the user for whom gateways speak. Plain functions. */
#ifndef CLIENT_TOOL_ACCESS_KEYS_H
#define CLIENT_TOOL_ACCESS_KEYS_H

#include "client/lib/dfs.h"
#include "client/lib/dfs_people.h"
#include "common/error.h"

#define ACCESS_KEYS_FILE "/.dfs/s3-keys"

typedef struct access_key {
    char *name; /* for people */
    char *id;   /* "": a key file of its own */
    char *dir;  /* it reaches this directory and what is below */
    char *owner;
    enum dfs_right most;
} access_key_t;

typedef struct access_keys {
    access_key_t *all;
    size_t n;
    uint64_t version; /* of the file; 0: there is none */
} access_keys_t;

/* Those of the file. */
int access_keys_load_legacy (dfs_t *dfs, access_keys_t *keys, dfs_error_t *err);
/* All keys of programs that the user of DFS may see, those of the file as well. */
int access_keys_list (dfs_t *dfs, access_keys_t *keys, dfs_error_t *err);
void access_keys_clear (access_keys_t *keys);
/* DFS_ENOENT: there is no key NAME. */
int access_keys_remove (dfs_t *dfs, const char *name, dfs_error_t *err);

#endif
