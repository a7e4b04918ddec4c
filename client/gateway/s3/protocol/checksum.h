/* SPDX-License-Identifier: MPL-2.0 */
/* The checksum algorithms of S3, with their header names and their base64 form. A
 * checksum_t belongs to one thread, but large MD5 and SHA-256 updates are batched with
 * those of other threads. */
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

#define CHECKSUM_MAX  32 /* bytes in the longest checksum */
#define CHECKSUM_TEXT 48 /* size of its base64 form, with a NUL */

/* Returns the header name of KIND, such as "x-amz-checksum-crc32", or NULL if it has
 * none. */
const char *checksum_header (enum checksum_kind kind);
/* Returns the XML element of KIND, such as "ChecksumCRC32", or NULL. The part after
 * "Checksum" is the name of the algorithm. */
const char *checksum_element (enum checksum_kind kind);
/* Returns the kind of the algorithm NAME, such as "CRC32", or CHECKSUM_NONE. */
enum checksum_kind checksum_from_algorithm (const char *name);
/* Returns the kind of the header NAME (case-insensitive), or CHECKSUM_NONE. */
enum checksum_kind checksum_from_header (const char *name);

typedef struct checksum checksum_t;
checksum_t *checksum_new (enum checksum_kind kind);
void checksum_destroy (checksum_t **self_p);
void checksum_update (checksum_t *self, const void *data, size_t len);
/* Writes the checksum to OUT and returns its length. No update may follow. */
size_t checksum_finish (checksum_t *self, uint8_t out[CHECKSUM_MAX]);

/* Encodes LEN bytes, at most CHECKSUM_MAX, in base64. */
void checksum_to_base64 (const uint8_t *data, size_t len, char out[CHECKSUM_TEXT]);
/* Decodes TEXT and returns the number of bytes, or 0 if TEXT is invalid. */
size_t checksum_from_base64 (const char *text, uint8_t out[CHECKSUM_MAX]);

/* Returns true if checksums of KIND can be combined, which is the case for the CRCs. */
bool checksum_can_combine (enum checksum_kind kind);
/* Returns the CRC of two concatenated byte strings. CRC is that of the first. The
 * second has LEN bytes, and NEXT is its CRC in big-endian order. */
uint64_t checksum_combine (enum checksum_kind kind, uint64_t crc, const uint8_t *next,
                           uint64_t len);
void checksum_crc_to_base64 (enum checksum_kind kind, uint64_t crc,
                             char out[CHECKSUM_TEXT]);

#endif
