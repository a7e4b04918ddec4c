/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the replies of the source server that the gateway has no parser for. The input
 * is untrusted, and all lengths and counts are bounded. The module has no state. */
#ifndef CLIENT_CLI_IMPORT_REPLIES_H
#define CLIENT_CLI_IMPORT_REPLIES_H

#include "client/gateway/s3/protocol/content.h"
#include "client/lib/dfs_bucket.h"

#define LISTING_MAX 10000 /* entries in a page, and buckets in a reply */
#define NULL_ID     "null"

/* A version, a delete marker, or an object of an unversioned bucket. */
typedef struct listed {
    char id[DFS_VERSION_ID_MAX + 1]; /* empty if it is too long or not printable */
    char etag[ETAG_SIZE];            /* with quotes; empty if dfs cannot store it */
    bool marker, latest;
    uint64_t size, time_ns;
} listed_t;

typedef struct listing_row {
    char *key;
    bool invalid_key; /* dfs cannot store the key, so KEY is the text of the reply */
    listed_t version;
} listing_row_t;

typedef struct listing {
    listing_row_t *rows; /* the versions of a key are adjacent, newest first */
    size_t n, cap;
    bool truncated;
    char *next, *next_id; /* the key marker or continuation token, and the ID marker */
} listing_t;

/* Parses a reply to ListObjectVersions or, without VERSIONS, to ListObjectsV2. The
 * caller clears OUT, also after an error. */
int listing_parse (const char *text, size_t len, bool versions, listing_t *out,
                   dfs_error_t *err);
/* Parses a reply to ListBuckets in the same way. Each key is the name of a bucket. */
int listing_parse_buckets (const char *text, size_t len, listing_t *out,
                           dfs_error_t *err);
void listing_clear (listing_t *self);

/* Returns the number of elements with PATH that are not empty, or -1 if the document is
 * malformed. A PATH that ends in a slash matches every element below it. */
int reply_count (const char *text, size_t len, const char *path);
/* Converts an ETag to the form in listed_t. */
void reply_etag (const char *text, char out[ETAG_SIZE]);
/* Parses a decimal number that fits into 63 bits. */
bool reply_number (const char *text, uint64_t *out);

#endif
