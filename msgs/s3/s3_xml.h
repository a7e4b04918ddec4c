/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the XML replies of an S3 server with Expat. The input is untrusted: document
 * type declarations are refused, and all lengths are bounded. Any thread may call these
 * functions. */
#ifndef MSGS_S3_S3_XML_H
#define MSGS_S3_S3_XML_H

#include "msgs/s3/s3_client.h"

#define S3_PAGE 1000

typedef struct s3_page {
    size_t n;
    struct {
        char name[S3_NAME_MAX]; /* without the prefix */
        uint64_t size;
    } objects[S3_PAGE];
    s3_cursor_t next; /* its token is empty after the last page */
} s3_page_t;

/* A field is empty if the reply lacks it, and contains only printable ASCII. */
typedef struct s3_error {
    char code[48]; /* such as NoSuchKey */
    char message[160];
    char region[64];
} s3_error_t;

#define S3_REGION_FORMAT "%63[A-Za-z0-9_-]"

s3_error_t s3_xml_error (const char *xml, size_t len);
/* Parses a reply to ListObjectsV2. Names that are too long or lack PREFIX are skipped.
 * Returns DFS_EUNAVAIL unless XML is a complete listing. */
int s3_xml_page (const char *xml, size_t len, const char *prefix, s3_page_t *page,
                 dfs_error_t *err);

#endif
