/* SPDX-License-Identifier: MPL-2.0 */
/* Lists and removes program keys, including S3 access keys. The cluster stores these
 * keys in the metadata log (dfs_program_add). Legacy access keys are in a file in the
 * cluster, and their secrets are derived from the key of the gateway's user. The module
 * has no state, so any thread may call it. */
#ifndef CLIENT_TOOL_ADMIN_ACCESS_KEYS_H
#define CLIENT_TOOL_ADMIN_ACCESS_KEYS_H

#include <jansson.h>

#include "client/lib/dfs.h"
#include "client/lib/dfs_people.h"
#include "common/error.h"

#define ACCESS_KEYS_FILE "/.dfs/s3-keys"

typedef struct access_key {
    char *name; /* the name that users see */
    char *id;   /* access key ID, or "" if the key is a key file */
    char *dir;  /* DIR and MOST are an upper bound of the grants */
    char *owner;
    uint32_t owner_id; /* 0 for a legacy key */
    enum dfs_right most;
    uint32_t user_id;    /* the ID of the key itself in dfs_users */
    uint64_t expires_ns; /* 0: never */
    json_t *grants;      /* as from access_keys_grants_json */
    char *created_on;    /* these three are as in dfs_program_key_t */
    uint32_t created_by;
    bool created_in_web;
} access_key_t;

typedef struct access_keys {
    access_key_t *all;
    size_t n;
    uint64_t version; /* version of the legacy file, or 0 if it does not exist */
} access_keys_t;

/* Loads the keys of the legacy file. A missing file yields an empty list. */
int access_keys_load_legacy (dfs_t *dfs, access_keys_t *keys, dfs_error_t *err);
/* Lists all program keys that the user of DFS may see, including legacy keys. */
int access_keys_list (dfs_t *dfs, access_keys_t *keys, dfs_error_t *err);
void access_keys_clear (access_keys_t *keys);
/* Removes the key NAME. Returns DFS_ENOENT if there is no such key. */
int access_keys_remove (dfs_t *dfs, const char *name, dfs_error_t *err);

/* Parses PERMISSION:DIR[//PREFIX] in place. *GRANT points into TEXT. */
int access_keys_parse_grant (char *text, dfs_key_grant_t *grant, dfs_error_t *err);
/* Gives OPTIONS the N borrowed GRANTS, in the form of older clusters if possible. */
void access_keys_set_grants (dfs_program_options_t *options,
                             const dfs_key_grant_t *grants, size_t n);
/* Returns an array of objects with "permission", "dir" and "prefix". */
json_t *access_keys_grants_json (const dfs_key_grant_t *grants, size_t n);

#endif
