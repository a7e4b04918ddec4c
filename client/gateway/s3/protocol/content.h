/* SPDX-License-Identifier: MPL-2.0 */
/* Describes the content of an object to S3 clients: its ETag, checksum and parts. The
 * extended attribute CONTENT_XATTR stores the description as a query string. The
 * brokers remove that attribute when another interface changes the file's data. The
 * module has no shared state. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_CONTENT_H
#define CLIENT_GATEWAY_S3_PROTOCOL_CONTENT_H

#include "client/gateway/s3/protocol/checksum.h"

#define CONTENT_XATTR  "content.s3"
#define CONTENT_MAX    4096 /* limits the value, which listings read for each key */
#define ETAG_SIZE      48   /* size of an ETag with its quotes */
#define UPLOAD_ID_SIZE 33   /* 32 hexadecimal digits and a NUL */
#define PARTS_MAX      10000

typedef struct content_part {
    uint64_t size;
    char checksum[CHECKSUM_TEXT]; /* "" if unknown */
} content_part_t;

typedef struct content {
    bool known;              /* the data was stored through S3 */
    char etag[ETAG_SIZE];    /* with quotes */
    enum checksum_kind kind; /* the algorithm of CHECKSUM, or CHECKSUM_NONE */
    char checksum[CHECKSUM_TEXT + 8];
    bool composite; /* CHECKSUM is computed over the checksums of the parts */
    char upload[UPLOAD_ID_SIZE]; /* the ID of the multipart upload, or "" */
    content_part_t *parts;       /* owned */
    size_t n_parts;
} content_t;

/* Writes the ETag of a file of SIZE bytes to OUT. TEXT is the file's attribute and has
 * LEN bytes, or is NULL. Without a stored ETag, a file that is not empty gets one that
 * is derived from VERSION and SERIAL (dfs_version_info_t). That ETag has the form used
 * for multipart objects, so clients do not compare it with an MD5. */
void content_etag (const char *text, size_t len, uint64_t size, uint64_t version,
                   uint64_t serial, char out[ETAG_SIZE]);
/* Parses the attribute TEXT of a file with SIZE, VERSION and SERIAL. */
void content_parse (const char *text, uint64_t size, uint64_t version, uint64_t serial,
                    content_t *self);
/* Returns the value for the attribute, which the caller frees. The checksums of the
 * parts, and then their sizes, are omitted if they would exceed CONTENT_MAX. */
char *content_format (const content_t *self);
void content_clear (content_t *self);

/* Finds the range of part NUMBER in an object of SIZE bytes. Returns false if the part
 * is unknown. An object that was not uploaded in parts is its own part 1. */
bool content_find_part (const content_t *self, unsigned number, uint64_t size,
                        uint64_t *offset, uint64_t *length);

/* Computes the description of a multipart object in SELF from its parts. The ETag is
 * the MD5 of the parts' MD5s, and the checksum has the kind that SELF already names. */
typedef struct content_join content_join_t;
content_join_t *content_join_new (content_t *self);
/* Adds the next part. ETAG includes its quotes. */
void content_join_add (content_join_t *join, const char *etag,
                       const content_part_t *part);
void content_join_finish (content_join_t **join_p);

#endif
