/* SPDX-License-Identifier: MPL-2.0 */
/* A client for the four S3 requests that a bucket worker needs, on libcurl with
 * signature version 4.
 *
 * Any thread may make a request, which blocks until it ends or has made no progress for
 * the configured timeout. The client contacts only the configured host: it follows no
 * redirect, uses no proxy, and takes credentials only from the configured file. A
 * request that fails returns DFS_EUNAVAIL, unless its comment names another code. */
#ifndef WORKER_BUCKET_S3_CLIENT_H
#define WORKER_BUCKET_S3_CLIENT_H

#include <stdatomic.h>

#include "common/hash/digest.h"
#include "msgs/config/cluster.h"

#define S3_NAME_MAX    256 /* of an object's name within the folder, with its NUL */
#define S3_VERSION_MAX 1025

typedef struct s3_client s3_client_t;

/* The place where a listing continues. Both fields are empty for the first page. */
typedef struct s3_cursor {
    char after[S3_NAME_MAX]; /* the last name of the page that needs no escaping */
    char token[2048]; /* the continuation token, which is used without such a name */
} s3_cursor_t;

/* Receives the body of a successful reply. */
typedef struct s3_sink {
    void (*start) (void *arg); /* precedes each attempt of the request */
    /* A negative result ends the request with that code. */
    int (*write) (void *arg, const uint8_t *data, size_t len, dfs_error_t *err);
    void *arg;
    const atomic_bool *cancel; /* may be NULL; true causes DFS_ECANCELED */
    char *version; /* may be NULL; receives the version ID, in S3_VERSION_MAX bytes */
} s3_sink_t;

/* The client works on the objects in FOLDER below the prefix of CONFIG, which it
 * borrows. */
s3_client_t *s3_client_new (const cluster_bucket_t *config, const char *folder);
void s3_client_destroy (s3_client_t **self_p);
/* Ends all present and future requests with DFS_ECANCELED, within about a second. */
void s3_client_cancel (s3_client_t *self);
/* Returns DFS_ECONFIG unless the credentials and the CA file are usable. */
int s3_client_check (const cluster_bucket_t *config, dfs_error_t *err);

/* Reads LEN bytes at OFFSET, or the whole object if LEN is 0. Returns DFS_ENOENT if the
 * server says that the object does not exist, and DFS_EDAMAGED if it ends before
 * OFFSET. The sink must check the length. */
int s3_client_get (s3_client_t *self, const char *name, uint64_t offset, uint64_t len,
                   const s3_sink_t *sink, dfs_error_t *err);
/* Stores the first LEN bytes of the file FD, whose SHA-256 is SUM. */
int s3_client_put (s3_client_t *self, const char *name, int fd, uint64_t len,
                   const uint8_t sum[DIGEST_LEN], dfs_error_t *err);
/* Deletes the object, with its versions if the bucket allows that. Also succeeds if the
 * object does not exist. */
int s3_client_delete (s3_client_t *self, const char *name, dfs_error_t *err);
int s3_client_delete_version (s3_client_t *self, const char *name, const char *version,
                              dfs_error_t *err);
/* Requests a page of at most MAX names as XML. *PREFIX receives the text that precedes
 * each name in it; borrowed. */
int s3_client_list (s3_client_t *self, const s3_cursor_t *from, unsigned max,
                    const s3_sink_t *sink, const char **prefix, dfs_error_t *err);
/* Returns the path of the folder without the first component of the URL's path;
 * borrowed. */
const char *s3_client_prefix (const s3_client_t *self);

#endif
