/* SPDX-License-Identifier: MPL-2.0 */
/* The S3 metadata of an object or a bucket: its stored headers, tags and ACL. Each kind
 * is one extended attribute of the file or directory. The functions run on the
 * request's thread. */
#ifndef CLIENT_GATEWAY_S3_STORAGE_METADATA_H
#define CLIENT_GATEWAY_S3_STORAGE_METADATA_H

#include "client/gateway/s3/protocol/content.h"
#include "client/gateway/s3/protocol/stored_headers.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/context.h"
#include "client/lib/dfs_bucket.h"

enum metadata_kind {
    /* the content type, cache headers and x-amz-meta-*, as a query string */
    METADATA_HEADERS,
    METADATA_TAGS,  /* see tags.h */
    METADATA_GRANT, /* see acl.h */
    METADATA_CLASS, /* CLASS_REDUCED, or "" */
    METADATA_KINDS
};

typedef struct metadata {
    char *text[METADATA_KINDS]; /* owned; "" for a missing attribute */
} metadata_t;

void metadata_clear (metadata_t *self);
/* Returns the name of a storage class. */
const char *metadata_class (bool reduced);
/* Reads the metadata of a new object from the request. The caller clears SELF, also
 * after an error. */
const failure_t *metadata_from_request (const s3_t *s3, metadata_t *self);
/* Reads the metadata of AT and its attributes ATTR in one request. */
int metadata_read (dfs_t *dfs, dfs_at_t at, metadata_t *self, dfs_attr_t *attr,
                   dfs_error_t *err);
/* Like metadata_read, but the request also returns the VERSION of the file, and its
 * extended attribute CONTENT_XATTR. The caller frees SELF and *CONTENT even after a
 * failure. */
int metadata_read_file (dfs_t *dfs, dfs_at_t at, metadata_t *self, char **content,
                        dfs_attr_t *attr, dfs_version_info_t *version,
                        dfs_error_t *err);
/* Like metadata_read_file, but the request also opens the file; see dfs_file_open_read.
 * The caller frees SELF and *CONTENT even after a failure. */
dfs_file_t *metadata_open (dfs_t *dfs, dfs_at_t at, bool prefetch, metadata_t *self,
                           char **content, dfs_error_t *err);
/* Sets the attribute NAME of AT, or removes it if TEXT is "". */
int metadata_write_text (dfs_t *dfs, dfs_at_t at, const char *name, const char *text,
                         dfs_error_t *err);
/* Writes the kinds that differ from OLD, which may be NULL for a new directory. */
int metadata_write (dfs_t *dfs, dfs_at_t at, const metadata_t *self,
                    const metadata_t *old, dfs_error_t *err);
/* Makes the commit of UPLOAD replace all metadata. CONTENT may be NULL. */
int metadata_store (dfs_upload_t *upload, const metadata_t *self,
                    const content_t *content, dfs_error_t *err);
/* Returns x-amz-meta-mtime, which is owned, or NULL. */
char *metadata_mtime (const metadata_t *self);
/* Adds the metadata to the reply. The query's response- parameters take precedence. */
void metadata_add_headers (s3_t *s3, const metadata_t *self);
/* Adds the metadata of the object KEY to an entry of a listing, in MinIO's format. */
void metadata_add_elements (xml_t *xml, const char *key, const metadata_t *self);

#endif
