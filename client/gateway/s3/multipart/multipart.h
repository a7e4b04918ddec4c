/* SPDX-License-Identifier: MPL-2.0 */
/* Uploads in parts. Each has a directory below MULTIPART_DIR: a file for each part,
 * named by its number, and a symlink `to` whose target says for which object they are.
 * They belong to the owner of the key of access that began them, which alone reaches
 * them. What nobody has touched for a week is removed. */
#ifndef CLIENT_GATEWAY_S3_MULTIPART_MULTIPART_H
#define CLIENT_GATEWAY_S3_MULTIPART_MULTIPART_H

#include "client/gateway/s3/protocol/content.h"
#include "client/gateway/s3/request/context.h"
#include "msgs/path.h"

#define MULTIPART_DIR  PATH_PARTS
#define MULTIPART_LINK "to"

/* For which object an upload is. */
typedef struct multipart_target {
    char *bucket, *key;
    uint64_t mtime_ns;       /* UINT64_MAX: the time of its end */
    enum checksum_kind kind; /* that the object gets */
    bool composite;          /* of the parts' checksums */
} multipart_target_t;
/* What the symlink's TARGET says; false when it is none of ours. */
bool multipart_parse_target (const char *link_text, multipart_target_t *target);
void multipart_clear_target (multipart_target_t *target);

/* The directory of the upload that the query names, if it is for the object that the
 * request names. Returns owned; NULL with *FAILURE. GOAL (may be NULL) gets no names.
 */
char *multipart_find (const s3_t *s3, dfs_t *dfs, multipart_target_t *target,
                      const failure_t **failure);

/* Tells of the parts in DIR behind AFTER, in order; EACH returns 0 to go on. */
typedef int (multipart_part_f) (unsigned number, const dfs_attr_t *attr,
                                const content_t *content, void *arg);
int multipart_each_part (dfs_t *dfs, const char *dir, unsigned after,
                         multipart_part_f *each, void *arg, dfs_error_t *err);

#endif
