/* SPDX-License-Identifier: MPL-2.0 */
/* An S3 client for bucket workers and for `dfs-client import`, on libcurl with
 * signature version 4.
 *
 * Any thread may make a request, which blocks until it ends or has made no progress for
 * the configured timeout. The client contacts only the configured host: it follows no
 * redirect, uses no proxy, and looks for no other credentials. A
 * request that fails returns DFS_EUNAVAIL, unless its comment names another code. */
#ifndef MSGS_S3_S3_CLIENT_H
#define MSGS_S3_S3_CLIENT_H

#include <stdatomic.h>

#include "common/hash/digest.h"
#include "msgs/config/cluster.h"
#include "msgs/s3/s3_credentials.h"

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
    void (*start) (void *arg); /* may be NULL; precedes each attempt of the request */
    /* A negative result ends the request with that code. NULL discards the data. */
    int (*write) (void *arg, const uint8_t *data, size_t len, dfs_error_t *err);
    void *arg;
    const atomic_bool *cancel; /* may be NULL; true causes DFS_ECANCELED */
    char *version; /* may be NULL; receives the version ID, in S3_VERSION_MAX bytes */
    /* May be NULL. Checks the entire body, and false makes the reply an outage. */
    bool (*is_valid) (void *arg);
    /* May be NULL. Works like is_valid, but says nothing about the content. */
    bool (*is_complete) (void *arg);
} s3_sink_t;

/* The client works on the objects in FOLDER below the prefix of CONFIG, which it
 * borrows. */
s3_client_t *s3_client_new (const cluster_bucket_t *config, const char *folder);
/* Creates a client for s3_client_read. The URL of CONFIG has no path. The client signs
 * with KEY, or with the credentials file if KEY is NULL, and borrows both arguments. */
s3_client_t *s3_client_new_reader (const cluster_bucket_t *config,
                                   const s3_credentials_t *key);
void s3_client_destroy (s3_client_t **self_p);
/* Ends all present and future requests with DFS_ECANCELED, within about a second. */
void s3_client_cancel (s3_client_t *self);
/* Returns DFS_ECONFIG unless libcurl and the files that CONFIG names are usable. */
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

/* --- reading any resource --- */

enum { S3_PARAMETERS = 6, S3_HEADERS_MAX = 256 };

typedef struct s3_pair {
    const char *name, *value;
} s3_pair_t;

typedef struct s3_read {
    const char *bucket; /* needs no escaping; NULL for the list of buckets */
    const char *key;    /* NULL for the bucket itself */
    /* The names must be sorted. A parameter whose value is NULL is omitted. */
    s3_pair_t query[S3_PARAMETERS];
    bool first_byte; /* requests only that range */
    uint64_t offset; /* requests the rest from here; the server may send all data */
    const char *if_match; /* the ETag that the object must have; may be NULL */
    bool is_part;   /* the query selects a part, so the reply may have status 206 */
    bool encoded;   /* accepts compressed data, which the sink receives as it is */
    bool checksums; /* requests the x-amz-checksum-* headers */
    bool empty_is_unset; /* status 204 or 404 without a body means S3_NOT_SET */
} s3_read_t;

/* The meaning of a reply. A proxy sends its own pages while the server is down, so only
 * an S3 error document shows that something is absent. */
enum s3_outcome {
    S3_FAILED, /* for a local reason, such as an error of the sink */
    S3_DONE,
    S3_OUTAGE,    /* no reply, a partial or foreign one, or a temporary error */
    S3_TIMEOUT,   /* the connection was not accepted in time, or has stalled */
    S3_NO_OBJECT, /* the key or the version does not exist */
    S3_NOT_SET,   /* the setting does not exist, or the server does not implement it */
    S3_REFUSED,   /* any other error, which a repetition would not change */
};

typedef struct s3_reply {
    enum s3_outcome outcome;
    long status;            /* 0 if the server did not reply */
    uint64_t retry_seconds; /* from Retry-After, or 0 */
    char code[48];          /* of an error, such as NoSuchKey */
    struct {
        char *name, *value;
    } headers[S3_HEADERS_MAX]; /* the names are in lower case */
    size_t n_headers, used;
    char text[32 * 1024]; /* holds the headers */
} s3_reply_t;

/* Sends a GET request, or a HEAD request if SINK is NULL. The headers in REPLY are
 * complete before the sink receives data. The caller repeats it after an outage. */
int s3_client_read (s3_client_t *self, const s3_read_t *read, const s3_sink_t *sink,
                    s3_reply_t *reply, dfs_error_t *err);
/* Returns the value of the header NAME, or "". */
const char *s3_reply_header (const s3_reply_t *self, const char *name);
/* Adds a line of the reply's head. Returns false if it does not fit. */
bool s3_reply_add (s3_reply_t *self, const char *line, size_t len);

#endif
