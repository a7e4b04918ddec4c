/* SPDX-License-Identifier: MPL-2.0 */
/* The arguments of "dfs-client import". */
#ifndef CLIENT_CLI_IMPORT_COMMAND_H
#define CLIENT_CLI_IMPORT_COMMAND_H

#include "msgs/config/cluster.h"

typedef struct import_args {
    cluster_bucket_t server; /* its URL has no path */
    const char *bucket;      /* NULL: all buckets */
    const char *root;        /* the directory that receives the buckets */
    const char *keys;        /* a file that names unlisted keys; may be NULL */
    unsigned jobs;
    bool dry_run, delete_extra, size_only, adopt, allow_plaintext;
    bool iam;
    const char *root_user; /* of MinIO, or NULL */
    const char *from;      /* with IAM: the URL of that MinIO server, or NULL */
} import_args_t;

/* Runs the import on the main thread, and returns the exit status. */
int import_run (const import_args_t *args);

#endif
