/* SPDX-License-Identifier: MPL-2.0 */
/* The metadata that clients attach to an object or a bucket. Each kind is one extended
 * attribute of the file. */
#ifndef CLIENT_GATEWAY_S3_STORAGE_METADATA_H
#define CLIENT_GATEWAY_S3_STORAGE_METADATA_H

#include "client/gateway/s3/protocol/content.h"
#include "client/gateway/s3/request/context.h"

enum attached_kind {
    ATTACHED_HEADERS, /* the content type, cache headers and x-amz-meta-, as a query
                         string */
    ATTACHED_TAGS,    /* tags.h */
    ATTACHED_GRANT,   /* acl.h */
    ATTACHED_KINDS
};

typedef struct attached {
    char *text[ATTACHED_KINDS]; /* owned; "" for a missing attribute */
} attached_t;

void attached_clear (attached_t *self);
/* Reads the metadata of the new object from the request. SELF needs clearing either
 * way. */
const failure_t *attached_take (const s3_t *s3, attached_t *self);
/* Reads the metadata of AT, the attribute CONTENT_XATTR (owned) and ATTR in one
 * request. */
int attached_read (dfs_t *dfs, dfs_at_t at, attached_t *self, char **content,
                   dfs_attr_t *attr, dfs_error_t *err);
/* The same for any N attributes. TEXTS are owned, and "" for a missing one. */
int attached_read_texts (dfs_t *dfs, dfs_at_t at, const char *const *names,
                         char **texts, size_t n, dfs_attr_t *attr, dfs_error_t *err);
/* Sets the attribute NAME of AT, or removes it if TEXT is "". */
int attached_write_text (dfs_t *dfs, dfs_at_t at, const char *name, const char *text,
                         dfs_error_t *err);
/* Writes the kinds that differ from OLD, which may be NULL for a new directory. */
int attached_write (dfs_t *dfs, dfs_at_t at, const attached_t *self,
                    const attached_t *old, dfs_error_t *err);
/* Makes the commit of UPLOAD replace all metadata. CONTENT may be NULL. */
int attached_store (dfs_upload_t *upload, const attached_t *self,
                    const content_t *content, dfs_error_t *err);
/* Returns x-amz-meta-mtime, which is owned, or NULL. */
char *attached_mtime (const attached_t *self);
/* Adds the metadata to the reply. The query's response- parameters take precedence. */
void attached_tell (s3_t *s3, const attached_t *self);

#endif
