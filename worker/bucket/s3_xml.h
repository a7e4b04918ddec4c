/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the XML replies of an S3 server with Expat. The input is untrusted: document
 * type declarations are refused, and all lengths are bounded. Any thread may call these
 * functions. */
#ifndef WORKER_BUCKET_S3_XML_H
#define WORKER_BUCKET_S3_XML_H

#include "worker/bucket/s3_client.h"

#define S3_CODE_MAX 48
#define S3_PAGE     1000

typedef struct s3_page {
    size_t n;
    struct {
        char name[S3_NAME_MAX]; /* without the prefix */
        uint64_t size;
    } objects[S3_PAGE];
    char next[2048]; /* the token of the next page; empty after the last page */
} s3_page_t;

/* Copies the code of an error reply, such as NoSuchKey, to CODE. CODE is empty if the
 * reply has none, and contains only letters and digits. */
void s3_xml_error_code (const char *xml, size_t len, char code[S3_CODE_MAX]);
/* Parses a reply to ListObjectsV2. Names that are too long or lack PREFIX are skipped.
 * Returns DFS_EUNAVAIL unless XML is a complete listing. */
int s3_xml_page (const char *xml, size_t len, const char *prefix, s3_page_t *page,
                 dfs_error_t *err);

#endif
