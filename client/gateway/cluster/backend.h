/* SPDX-License-Identifier: MPL-2.0 */
/* The cluster, for all threads of a gateway that do something for the same person or
 * program: they share one handle. Any thread. */
#ifndef CLIENT_GATEWAY_CLUSTER_BACKEND_H
#define CLIENT_GATEWAY_CLUSTER_BACKEND_H

#include "client/lib/dfs.h"
#include "common/error.h"

typedef struct store store_t;

/* AS: whom it is for (dfs_open_as); NULL: the gateway itself. All is borrowed for its
 * life. Nothing is connected yet. */
store_t *store_new (const char *config, const char *user, const char *as);
/* No thread may be in a call. */
void store_destroy (store_t **self_p);
/* The handle; returned borrowed. NULL when the cluster did not answer yet: the next
 * call tries again. */
dfs_t *store_dfs (store_t *self, dfs_error_t *err);
/* A handle of one's own that reads what was after change VERSION (0: what is). Returns
 * owned. */
dfs_t *store_dfs_at (const store_t *self, uint64_t version, dfs_error_t *err);
/* dfs_limit_reads of the handle, also of one that is still to come. Does not wait. */
void store_limit_reads (store_t *self, uint64_t bytes);
/* Opens a file for reading; dfs_file_close closes it. */
dfs_file_t *store_open_file (store_t *self, const char *path, dfs_error_t *err);

typedef struct upload_options {
    int flags;           /* enum dfs_put_flags */
    uint64_t if_version; /* 0: any */
    uint64_t mtime_ns;   /* UINT64_MAX: now */
    uint32_t mode;       /* of a new file; 0: 0644 */
} upload_options_t;
/* Begins the file PATH, which appears with dfs_upload_commit, or not at all. */
dfs_upload_t *store_upload (store_t *self, const char *path,
                            const upload_options_t *options, dfs_error_t *err);

#endif
