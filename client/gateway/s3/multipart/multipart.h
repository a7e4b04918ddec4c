/* SPDX-License-Identifier: MPL-2.0 */
/* The state of multipart uploads. It is stored in the cluster, and the functions run on
 * the request's thread.
 *
 * Each upload has a directory below MULTIPART_DIR. The directory holds one file for
 * each part, named by its number, and a symlink `to` whose text describes the target
 * object. These files belong to the owner of the access key that created the upload.
 * An upload that has been idle for a week is removed. */
#ifndef CLIENT_GATEWAY_S3_MULTIPART_MULTIPART_H
#define CLIENT_GATEWAY_S3_MULTIPART_MULTIPART_H

#include "client/gateway/s3/protocol/content.h"
#include "client/gateway/s3/request/context.h"
#include "client/lib/dfs_bucket.h"
#include "msgs/path.h"

#define MULTIPART_DIR  PATH_PARTS
#define MULTIPART_LINK "to"
/* An upload ID begins with this text and a hash of the bucket's name, so that the
 * uploads of a bucket are adjacent. The random IDs of older gateways sort before it. */
#define MULTIPART_GROUPED "ffffff"

/* The object that an upload will create. */
typedef struct multipart_target {
    char *bucket, *key;
    char *dir; /* the path of the bucket; NULL if an older gateway began the upload */
    uint64_t mtime_ns;       /* UINT64_MAX: the time of completion */
    enum checksum_kind kind; /* the algorithm of the object's checksum */
    bool composite;          /* the checksum is computed over those of the parts */
    bool reduced;            /* the storage class is CLASS_REDUCED */
    dfs_object_lock_t lock;
} multipart_target_t;
/* Writes the text with which the IDs of the uploads to BUCKET begin. */
void multipart_id_prefix (const char *bucket, char prefix[UPLOAD_ID_SIZE]);
/* Returns the text of the symlink for the upload ID to the request's object. The caller
 * frees it. */
char *multipart_format_target (const s3_t *s3, const char *id,
                               const multipart_target_t *target);
/* Parses the text of an upload's symlink. Returns false if the text is invalid. */
bool multipart_parse_target (const char *link_text, multipart_target_t *target);
void multipart_clear_target (multipart_target_t *target);

/* Returns the directory of the upload that the query names, which the caller frees.
 * Returns NULL with *FAILURE unless that upload exists and is for the request's object.
 * TARGET may be NULL, and is filled without its texts. */
char *multipart_find (const s3_t *s3, dfs_t *dfs, multipart_target_t *target,
                      const failure_t **failure);

/* multipart_each_part calls EACH for the parts in DIR with a number above AFTER, in
 * order. EACH returns 0 to continue. */
typedef int (multipart_part_f) (unsigned number, const dfs_attr_t *attr,
                                const content_t *content, void *arg);
int multipart_each_part (dfs_t *dfs, const char *dir, unsigned after,
                         multipart_part_f *each, void *arg, dfs_error_t *err);

typedef struct multipart_dirs {
    char **paths;
    size_t n, cap;
} multipart_dirs_t;
/* Finds the directories of the uploads to the request's bucket that its access key may
 * list. The caller frees the paths and their array, also after an error. */
int multipart_find_all (const s3_t *s3, multipart_dirs_t *out, dfs_error_t *err);

#endif
