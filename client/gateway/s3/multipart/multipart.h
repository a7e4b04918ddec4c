/* SPDX-License-Identifier: MPL-2.0 */
/* Uploads in parts. Each has a directory below PARTS_DIR: a file for each part, named
 * by its number, and a symlink `to` whose target says for which object they are. They
 * belong to the owner of the key of access that began them, which alone reaches them.
 * What nobody has touched for a week is removed. */
#ifndef CLIENT_GATEWAY_S3_MULTIPART_MULTIPART_H
#define CLIENT_GATEWAY_S3_MULTIPART_MULTIPART_H

#include "client/gateway/s3/protocol/content.h"
#include "client/gateway/s3/request/context.h"
#include "msgs/path.h"

#define PARTS_DIR PATH_PARTS
#define PARTS_TO  "to"

/* For which object an upload is. */
typedef struct parts_goal {
    char *bucket, *key;
    uint64_t mtime_ns;       /* UINT64_MAX: the time of its end */
    enum checksum_kind kind; /* that the object gets */
    bool composite;          /* of the parts' checksums */
} parts_goal_t;
/* What the symlink's TARGET says; false when it is none of ours. */
bool parts_read_goal (const char *target, parts_goal_t *goal);
void parts_clear_goal (parts_goal_t *goal);

/* The directory of the upload that the query names, if it is for the object that the
 * request names. Returns owned; NULL with *FAILURE. GOAL (may be NULL) gets no names.
 */
char *parts_find (const s3_t *s3, dfs_t *dfs, parts_goal_t *goal,
                  const failure_t **failure);

/* Tells of the parts in DIR behind AFTER, in order; EACH returns 0 to go on. */
typedef int (parts_each_f) (unsigned number, const dfs_attr_t *attr,
                            const content_t *content, void *arg);
int parts_each (dfs_t *dfs, const char *dir, unsigned after, parts_each_f *each,
                void *arg, dfs_error_t *err);

#endif
