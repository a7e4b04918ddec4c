/* SPDX-License-Identifier: MPL-2.0 */
/* The checksums that S3 clients send with a content. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_CHECKSUM_H
#define CLIENT_GATEWAY_S3_PROTOCOL_CHECKSUM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum checksum_kind {
    CHECKSUM_NONE,
    CHECKSUM_MD5,
    CHECKSUM_CRC32,
    CHECKSUM_CRC32C,
    CHECKSUM_CRC64NVME,
    CHECKSUM_SHA1,
    CHECKSUM_SHA256,
    CHECKSUM_KINDS
};

#define CHECKSUM_MAX  32 /* bytes */
#define CHECKSUM_TEXT 48 /* in base64, with a NUL */

/* "x-amz-checksum-crc32" …; NULL for those without a header of that kind. */
const char *checksum_header (enum checksum_kind kind);
/* "ChecksumCRC32" …, as XML has it, or NULL; behind "Checksum" is the algorithm. */
const char *checksum_element (enum checksum_kind kind);
/* The kind of the algorithm that is called NAME, such as "CRC32". */
enum checksum_kind checksum_from_algorithm (const char *name);
/* The kind whose header is called NAME, in any case. */
enum checksum_kind checksum_from_header (const char *name);

typedef struct checksum checksum_t;
checksum_t *checksum_new (enum checksum_kind kind);
void checksum_destroy (checksum_t **self_p);
void checksum_update (checksum_t *self, const void *data, size_t len);
/* Its bytes, as many as are returned; ends it. */
size_t checksum_finish (checksum_t *self, uint8_t out[CHECKSUM_MAX]);

/* Base64 of LEN bytes, at most CHECKSUM_MAX. */
void checksum_to_base64 (const uint8_t *data, size_t len, char out[CHECKSUM_TEXT]);
/* Its bytes again; returns their number, 0 when TEXT is none. */
size_t checksum_from_base64 (const char *text, uint8_t out[CHECKSUM_MAX]);

/* Whether two of a KIND give that of both contents: the CRCs do. */
bool checksum_can_combine (enum checksum_kind kind);
/* That of a content with CRC, and one of LEN bytes with the bytes NEXT behind it. */
uint64_t checksum_combine (enum checksum_kind kind, uint64_t crc, const uint8_t *next,
                           uint64_t len);
void checksum_crc_to_base64 (enum checksum_kind kind, uint64_t crc,
                             char out[CHECKSUM_TEXT]);

#endif
