/* SPDX-License-Identifier: MPL-2.0 */
/* What one directory adds to a list of keys, in the order of keys. */
#ifndef CLIENT_GATEWAY_S3_BUCKETS_DIR_SCAN_H
#define CLIENT_GATEWAY_S3_BUCKETS_DIR_SCAN_H

#include "client/gateway/cluster/backend.h"
#include "client/gateway/s3/protocol/content.h"
#include "common/arena.h"

typedef struct dir_scan_entry {
    const char *key;  /* of a directory it ends in '/' */
    const char *part; /* of it, behind that of the directory */
    const char *name; /* path from the directory */
    bool directory;
    bool implicit; /* a directory that was made in passing: no key of its own */
    uint64_t size, ctime_ns;
    char etag[ETAG_SIZE];
} dir_scan_entry_t;

typedef struct dir_scan {
    const char *base;          /* how its keys begin */
    const char *prefix;        /* only keys that begin so */
    const char *after;         /* only keys behind it */
    const char *resume_after;  /* only parts behind it; NULL: all */
    size_t limit;              /* then it may end */
    dir_scan_entry_t self;     /* out: the directory, without key and name */
    dir_scan_entry_t *entries; /* out */
    size_t n, cap;
    bool has_names; /* out: the directory has a name in the range that was read */
    bool truncated; /* there may be more, behind the last part */
    arena_t *texts; /* of the entries */
} dir_scan_t;

int dir_scan (dfs_t *dfs, const char *dir, dir_scan_t *self, dfs_error_t *err);
void dir_scan_clear (dir_scan_t *self);
/* What ATTR says, and TEXT, LEN bytes of CONTENT_XATTR or NULL; without key and name.
 */
dir_scan_entry_t dir_scan_entry (const dfs_attr_t *attr, const char *text, size_t len);

#endif
