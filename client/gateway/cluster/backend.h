/* SPDX-License-Identifier: MPL-2.0 */
/* The cluster, for all threads of a gateway that do something for the same person or
 * program: they share one handle. Any thread. */
#ifndef CLIENT_GATEWAY_CLUSTER_BACKEND_H
#define CLIENT_GATEWAY_CLUSTER_BACKEND_H

#include "client/lib/dfs.h"
#include "common/error.h"

typedef struct backend backend_t;

/* AS: whom it is for (dfs_open_as); NULL: the gateway itself. All is borrowed for its
 * life. Nothing is connected yet. */
backend_t *backend_new (const char *config, const char *user, const char *as);
/* No thread may be in a call. */
void backend_destroy (backend_t **self_p);
/* The handle; returned borrowed. NULL when the cluster did not answer yet: the next
 * call tries again. */
dfs_t *backend_dfs (backend_t *self, dfs_error_t *err);
/* A handle of one's own that reads what was after change VERSION (0: what is). Returns
 * owned. */
dfs_t *backend_dfs_at (const backend_t *self, uint64_t version, dfs_error_t *err);
/* dfs_limit_reads of the handle, also of one that is still to come. Does not wait. */
void backend_limit_reads (backend_t *self, uint64_t bytes);
/* Opens a file for reading; dfs_file_close closes it. */
dfs_file_t *backend_open_file (backend_t *self, const char *path, dfs_error_t *err);

typedef struct backend_put_options {
    int flags;           /* enum dfs_put_flags */
    uint64_t if_version; /* 0: any */
    uint64_t mtime_ns;   /* UINT64_MAX: now */
    uint32_t mode;       /* of a new file; 0: 0644 */
} backend_put_options_t;
/* Begins the file PATH, which appears with dfs_upload_commit, or not at all. */
dfs_upload_t *backend_upload (backend_t *self, const char *path,
                              const backend_put_options_t *options, dfs_error_t *err);

#endif
