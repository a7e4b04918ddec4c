/* SPDX-License-Identifier: MPL-2.0 */
/* A backend is the gateway's connection to the cluster for one identity: a user, an
 * access key or the gateway itself. All requests of that identity share the backend's
 * libdfs handle, which is opened on first use. Any thread may call these functions. */
#ifndef CLIENT_GATEWAY_CLUSTER_BACKEND_H
#define CLIENT_GATEWAY_CLUSTER_BACKEND_H

#include "client/lib/dfs_bucket.h"
#include "common/error.h"

typedef struct backend backend_t;

/* Creates a backend without connecting. AS is the identity for dfs_open_as, or NULL for
 * the gateway itself. The backend borrows all three strings for its lifetime. */
backend_t *backend_new (const char *config, const char *user, const char *as);
/* No other thread may be using the backend. */
void backend_destroy (backend_t **self_p);
/* Returns the shared handle, which is borrowed. Returns NULL if the handle cannot be
 * opened; the next call tries again. */
dfs_t *backend_dfs (backend_t *self, dfs_error_t *err);
/* Returns true if the brokers reject the identity. A result of false may be five
 * seconds old, so it protects only the replies that need no request to a broker. */
bool backend_is_refused (backend_t *self);
/* Opens a separate handle that reads the namespace as of VERSION (0: the present). The
 * caller closes it. */
dfs_t *backend_dfs_at (const backend_t *self, uint64_t version, dfs_error_t *err);
/* Applies dfs_limit_reads to the shared handle, now or when it is opened. This function
 * does not block. */
void backend_limit_reads (backend_t *self, uint64_t bytes);
/* Opens a file for reading; dfs_file_close closes it. */
dfs_file_t *backend_open_file (backend_t *self, const char *path, dfs_error_t *err);

typedef struct backend_put_options {
    int flags;                        /* enum dfs_put_flags */
    uint64_t if_version;              /* 0: no condition */
    uint64_t mtime_ns;                /* UINT64_MAX: now */
    uint32_t mode;                    /* applies to a new file; 0: 0644 */
    dfs_object_lock_t lock;           /* zero: the default retention of the bucket */
    enum dfs_object_event_kind event; /* 0: a put */
} backend_put_options_t;
/* Starts an upload to PATH. The file appears atomically with dfs_upload_commit. */
dfs_upload_t *backend_upload (backend_t *self, const char *path,
                              const backend_put_options_t *options, dfs_error_t *err);

#endif
