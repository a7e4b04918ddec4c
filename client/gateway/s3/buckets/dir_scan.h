/* SPDX-License-Identifier: MPL-2.0 */
/* Reads one page of a directory for an S3 listing, and returns its entries in key
 * order. A scan belongs to the request's thread.
 *
 * Key order differs from name order, because the key of a directory ends in a slash and
 * some names are escaped (key_path.h). The caller sets the inputs of a dir_scan_t,
 * calls dir_scan, and frees the results with dir_scan_clear. */
#ifndef CLIENT_GATEWAY_S3_BUCKETS_DIR_SCAN_H
#define CLIENT_GATEWAY_S3_BUCKETS_DIR_SCAN_H

#include "client/gateway/cluster/backend.h"
#include "client/gateway/s3/protocol/content.h"
#include "common/arena.h"

typedef struct dir_scan_entry {
    const char *key;  /* ends in '/' for a directory */
    const char *part; /* the rest of KEY after the scan's BASE */
    const char *name; /* the path relative to the scanned directory */
    bool directory;
    bool implicit; /* the directory exists only to hold other keys */
    uint64_t size, ctime_ns;
    char etag[ETAG_SIZE];
} dir_scan_entry_t;

typedef struct dir_scan {
    const char *base;          /* the key prefix that the directory stands for */
    const char *prefix;        /* only keys with this prefix */
    const char *after;         /* only keys that sort after this key */
    const char *resume_after;  /* only parts that sort after this part; may be NULL */
    size_t limit;              /* the scan may stop after this many entries */
    dir_scan_entry_t self;     /* out: the directory itself, without key and name */
    dir_scan_entry_t *entries; /* out */
    size_t n, cap;
    bool has_names; /* out: the directory has a name in the range that was read */
    bool truncated; /* out: more entries may follow the last one */
    arena_t *texts; /* holds the strings of the entries */
} dir_scan_t;

int dir_scan (dfs_t *dfs, const char *dir, dir_scan_t *self, dfs_error_t *err);
void dir_scan_clear (dir_scan_t *self);
/* Returns an entry without key and name. TEXT is the value of CONTENT_XATTR and has LEN
 * bytes, or is NULL. */
dir_scan_entry_t dir_scan_entry (const dfs_attr_t *attr, const char *text, size_t len);

#endif
