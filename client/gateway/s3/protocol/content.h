/* SPDX-License-Identifier: MPL-2.0 */
/* What S3 clients know the bytes of an object by: its ETag, checksum and parts. The
 * attribute CONTENT_XATTR of the file keeps it, as a query string. Brokers forget it
 * when another door changes the bytes. Plain functions. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_CONTENT_H
#define CLIENT_GATEWAY_S3_PROTOCOL_CONTENT_H

#include "client/gateway/s3/protocol/checksum.h"

#define CONTENT_XATTR  "content.s3"
#define CONTENT_MAX    4096 /* bytes of its value: lists read it for each key */
#define ETAG_SIZE      48   /* of an ETag with its quotes */
#define UPLOAD_ID_SIZE 33   /* of an upload: 32 hexadecimal digits */
#define PARTS_MAX      10000

typedef struct content_part {
    uint64_t size;
    char checksum[CHECKSUM_TEXT]; /* "": not known */
} content_part_t;

typedef struct content {
    bool known;              /* S3 stored the bytes */
    char etag[ETAG_SIZE];    /* in quotes */
    enum checksum_kind kind; /* of what follows; CHECKSUM_NONE: there is none */
    char checksum[CHECKSUM_TEXT + 8];
    bool composite;              /* that is of the checksums of the parts */
    char upload[UPLOAD_ID_SIZE]; /* that made it; "": it came in one piece */
    content_part_t *parts;       /* owned */
    size_t n_parts;
} content_t;

/* The ETag of a file with SIZE bytes: the one that TEXT has, LEN bytes of its
 * attribute (NULL: it has none), else a mark of its VERSION. Clients take that for the
 * ETag of an object that came in parts, and do not compare it with an MD5. */
void content_etag (const char *text, size_t len, uint64_t size, uint64_t version,
                   char out[ETAG_SIZE]);
/* Takes TEXT, what the attribute says. */
void content_parse (const char *text, uint64_t size, uint64_t version, content_t *self);
/* The attribute's value. What does not fit, of many parts, is left out. Returns owned.
 */
char *content_format (const content_t *self);
void content_clear (content_t *self);

/* Where part NUMBER is in an object of SIZE bytes; false: it has none. One that came in
 * one piece is its first part. */
bool content_find_part (const content_t *self, unsigned number, uint64_t size,
                        uint64_t *offset, uint64_t *length);

/* Adds parts in their order, and makes SELF what S3 says of the whole: MD5 of the MD5s,
 * and a checksum of the kind that SELF has. */
typedef struct content_join content_join_t;
content_join_t *content_join_new (content_t *self);
/* A part with its ETag in quotes. */
void content_join_add (content_join_t *join, const char *etag,
                       const content_part_t *part);
void content_join_finish (content_join_t **join_p);

#endif
