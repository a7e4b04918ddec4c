/* SPDX-License-Identifier: MPL-2.0 */
/* The state that the files of the S3 client share. A request belongs to the thread
 * that makes it. */
#ifndef MSGS_S3_S3_PRIVATE_H
#define MSGS_S3_S3_PRIVATE_H

#include <pthread.h>

#include "msgs/s3/libcurl.h"
#include "msgs/s3/s3_client.h"

enum { IDLE_MAX = 24, ATTEMPTS = 3 };

struct s3_client {
    const cluster_bucket_t *config;
    char *folder;       /* its URL, which ends with a slash */
    const char *path;   /* the part of FOLDER after the host */
    const char *prefix; /* the part after the bucket's name, in a path-style URL */
    const s3_credentials_t *key; /* NULL: each attempt reads the credentials file */
    atomic_bool canceled;
    atomic_bool versioned; /* a reply has had a version ID */
    atomic_bool warned;    /* about versions that cannot be deleted */
    pthread_mutex_t lock;  /* guards the idle handles */
    CURL *idle[IDLE_MAX];
    size_t n_idle;
};

typedef struct request {
    s3_client_t *client;
    const char *method;
    char *url;
    char range[48]; /* empty: the whole object */
    const s3_sink_t *sink;
    const uint8_t *sum; /* NULL unless the request has a body, which is in FD */
    int fd;
    uint64_t len;
    char md5[25];        /* of the body, in Base64; may be empty */
    bool empty_is_unset; /* as in s3_read_t */
    const char *if_match;
    bool checksums, encoded;
    bool any_range;      /* the caller accepts both status 200 and 206 */
    bool once;           /* the caller repeats it */
    s3_reply_t *details; /* may be NULL */

    /* The state of one attempt. */
    CURL *curl;
    uint64_t sent;
    long status;
    enum s3_outcome outcome;
    dfs_error_t failure; /* of the sink or of FD */
    char reply[2048];    /* the start of a body that the sink does not take */
    size_t reply_len;    /* of the entire body */
} request_t;

/* Sends REQUEST, repeats it after a temporary failure, and frees its URL. */
int s3_perform (s3_client_t *self, request_t *request, dfs_error_t *err);
/* Returns the headers of REQUEST, including its signature. The caller frees them. */
struct curl_slist *s3_sign (const request_t *request, const s3_credentials_t *key);
/* Percent-encodes TEXT as the signature requires. The caller frees the result. */
char *s3_escape (const char *text, bool keep_slashes);

#endif
