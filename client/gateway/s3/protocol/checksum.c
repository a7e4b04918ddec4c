/* SPDX-License-Identifier: MPL-2.0 */
/* Uses OpenSSL and ISA-L where they have the algorithm, and implements CRC-64/NVME and
 * the combination of CRCs itself. */
#include "client/gateway/s3/protocol/checksum.h"

#include <assert.h>
#include <isa-l/crc.h>
#include <openssl/evp.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/md5.h"
#include "common/bytes.h"
#include "common/hash/digest.h"
#include "common/hash/hash_batch.h"
#include "common/memory.h"

#define BATCH_MIN 4096 /* smaller updates are not worth batching */

static const char *const headers[CHECKSUM_KINDS] = {
    [CHECKSUM_CRC32] = "x-amz-checksum-crc32",
    [CHECKSUM_CRC32C] = "x-amz-checksum-crc32c",
    [CHECKSUM_CRC64NVME] = "x-amz-checksum-crc64nvme",
    [CHECKSUM_SHA1] = "x-amz-checksum-sha1",
    [CHECKSUM_SHA256] = "x-amz-checksum-sha256",
};

static const char *const elements[CHECKSUM_KINDS] = {
    [CHECKSUM_CRC32] = "ChecksumCRC32",         [CHECKSUM_CRC32C] = "ChecksumCRC32C",
    [CHECKSUM_CRC64NVME] = "ChecksumCRC64NVME", [CHECKSUM_SHA1] = "ChecksumSHA1",
    [CHECKSUM_SHA256] = "ChecksumSHA256",
};

struct checksum {
    bool entered; /* registered with the batcher, so other threads wait for its data */
    enum checksum_kind kind;
    EVP_MD_CTX *sha1;
    md5_t *md5;
    digest_t *sha256;
    /* bytes in the incomplete block; MD5 and SHA-256 have the same block size */
    size_t partial;
    uint64_t crc;
};

const char *checksum_header (enum checksum_kind kind)
{
    return headers[kind];
}

const char *checksum_element (enum checksum_kind kind)
{
    return elements[kind];
}

enum checksum_kind checksum_from_algorithm (const char *name)
{
    for (int kind = 0; kind < CHECKSUM_KINDS; kind++)
        if (elements[kind] &&
            strcasecmp (elements[kind] + strlen ("Checksum"), name) == 0)
            return (enum checksum_kind)kind;
    return CHECKSUM_NONE;
}

enum checksum_kind checksum_from_header (const char *name)
{
    for (int kind = 0; kind < CHECKSUM_KINDS; kind++)
        if (headers[kind] && strcasecmp (headers[kind], name) == 0)
            return (enum checksum_kind)kind;
    return CHECKSUM_NONE;
}

#define CRC64NVME 0x9a6c9329ac4bc9b5ULL

/* Tables for processing eight bytes at a time. ISA-L has this CRC only from version
 * 2.31. */
static uint64_t crc64_tables[8][256];

static void make_tables (void)
{
    for (unsigned i = 0; i < 256; i++) {
        uint64_t crc = i;
        for (int bit = 0; bit < 8; bit++)
            crc = crc >> 1 ^ (crc & 1 ? CRC64NVME : 0);
        crc64_tables[0][i] = crc;
    }
    for (int k = 1; k < 8; k++)
        for (unsigned i = 0; i < 256; i++) {
            uint64_t before = crc64_tables[k - 1][i];
            crc64_tables[k][i] = before >> 8 ^ crc64_tables[0][before & 255];
        }
}

static uint64_t crc64 (uint64_t crc, const uint8_t *data, size_t len)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once (&once, make_tables);
    crc = ~crc;
    for (; len >= 8; data += 8, len -= 8) {
        crc ^= get_le64 (data);
        uint64_t next = 0;
        for (int k = 0; k < 8; k++)
            next ^= crc64_tables[7 - k][crc >> 8 * k & 255];
        crc = next;
    }
    for (; len > 0; data++, len--)
        crc = crc >> 8 ^ crc64_tables[0][(crc ^ *data) & 255];
    return ~crc;
}

/* --- hashes --- */

static hash_batch_t *batcher; /* shared by all requests */

static void make_batcher (void)
{
    batcher = hash_batch_new ();
}

static void md5_batch (void *const states[], const uint8_t *const data[], size_t n,
                       size_t len)
{
    md5_t *hashes[MD5_LANES];
    for (size_t i = 0; i < n; i++)
        hashes[i] = states[i];
    md5_update_batch (hashes, data, n, len);
}

static void hash_alone (checksum_t *self, const uint8_t *data, size_t len)
{
    if (self->md5)
        md5_update (self->md5, data, len);
    else
        digest_update (self->sha256, data, len);
    self->partial = (self->partial + len) % MD5_BLOCK;
}

/* LEN must be a multiple of the block size, and no incomplete block may be pending. */
static void hash_batched (checksum_t *self, const uint8_t *data, size_t len)
{
    static const hash_batch_kind_t md5_kind = {MD5_LANES, md5_batch};
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once (&once, make_batcher);
    /* Only the MD5 registers, because each stored payload has exactly one. */
    if (self->md5 && !self->entered) {
        hash_batch_enter (batcher);
        self->entered = true;
    }
    if (self->md5)
        hash_batch_update (batcher, &md5_kind, self->md5, data, len);
    else
        hash_batch_digest (batcher, self->sha256, data, len);
}

static void leave_batch (checksum_t *self)
{
    if (self->entered)
        hash_batch_leave (batcher);
    self->entered = false;
}

static void hash (checksum_t *self, const uint8_t *data, size_t len)
{
    if (len >= BATCH_MIN) {
        size_t rest = (MD5_BLOCK - self->partial) % MD5_BLOCK;
        size_t blocks = (len - rest) / MD5_BLOCK * MD5_BLOCK;
        hash_alone (self, data, rest);
        hash_batched (self, data + rest, blocks);
        data += rest + blocks;
        len -= rest + blocks;
    }
    hash_alone (self, data, len);
}

checksum_t *checksum_new (enum checksum_kind kind)
{
    checksum_t *self = memory_zalloc (sizeof *self);
    self->kind = kind;
    if (kind == CHECKSUM_MD5)
        self->md5 = md5_new ();
    else if (kind == CHECKSUM_SHA256)
        self->sha256 = digest_new ();
    else if (kind == CHECKSUM_SHA1) {
        self->sha1 = EVP_MD_CTX_new ();
        assert (self->sha1);
        int rc = EVP_DigestInit_ex (self->sha1, EVP_sha1 (), NULL);
        assert (rc == 1);
        (void)rc;
    }
    return self;
}

void checksum_destroy (checksum_t **self_p)
{
    checksum_t *self = *self_p;
    if (!self)
        return;
    leave_batch (self);
    EVP_MD_CTX_free (self->sha1);
    md5_destroy (&self->md5);
    digest_destroy (&self->sha256);
    free (self);
    *self_p = NULL;
}

void checksum_update (checksum_t *self, const void *data, size_t len)
{
    if (self->md5 || self->sha256)
        hash (self, data, len);
    else if (self->sha1)
        EVP_DigestUpdate (self->sha1, data, len);
    else if (self->kind == CHECKSUM_CRC32)
        self->crc = crc32_gzip_refl ((uint32_t)self->crc, data, len);
    else if (self->kind == CHECKSUM_CRC32C)
        self->crc = digest_crc32c ((uint32_t)self->crc, data, len);
    else if (self->kind == CHECKSUM_CRC64NVME)
        self->crc = crc64 (self->crc, data, len);
}

/* Writes CRC in big-endian order, and returns the number of bytes. */
static unsigned write_crc (enum checksum_kind kind, uint64_t crc, uint8_t *out)
{
    unsigned len = kind == CHECKSUM_CRC64NVME ? 8 : 4;
    for (unsigned i = 0; i < len; i++)
        out[i] = (uint8_t)(crc >> 8 * (len - 1 - i));
    return len;
}

size_t checksum_finish (checksum_t *self, uint8_t out[CHECKSUM_MAX])
{
    unsigned len = 0;
    leave_batch (self);
    if (self->md5) {
        md5_finish (self->md5, out);
        return MD5_BYTES;
    }
    if (self->sha256) {
        digest_finish (self->sha256, out);
        return DIGEST_LEN;
    }
    if (self->sha1) {
        uint8_t whole[EVP_MAX_MD_SIZE];
        EVP_DigestFinal_ex (self->sha1, whole, &len);
        memcpy (out, whole, len);
        return len;
    }
    return write_crc (self->kind, self->crc, out);
}

void checksum_to_base64 (const uint8_t *data, size_t len, char out[CHECKSUM_TEXT])
{
    assert (len <= CHECKSUM_MAX);
    EVP_EncodeBlock ((unsigned char *)out, data, (int)len);
}

size_t checksum_from_base64 (const char *text, uint8_t out[CHECKSUM_MAX])
{
    uint8_t raw[CHECKSUM_TEXT];
    size_t len = strlen (text), pad = 0;
    if (len == 0 || len % 4 || len >= CHECKSUM_TEXT)
        return 0;
    while (pad < 2 && text[len - 1 - pad] == '=')
        pad++;
    int n = EVP_DecodeBlock (raw, (const unsigned char *)text, (int)len);
    if (n <= (int)pad || (size_t)n - pad > CHECKSUM_MAX)
        return 0;
    memcpy (out, raw, (size_t)n - pad);
    return (size_t)n - pad;
}

/* --- combining CRCs --- */

/* Returns the polynomial in reflected form: the highest bit is the coefficient of
 * x^0. */
static uint64_t polynomial (enum checksum_kind kind)
{
    return kind == CHECKSUM_CRC32    ? 0xedb88320
           : kind == CHECKSUM_CRC32C ? 0x82f63b78
                                     : CRC64NVME;
}

bool checksum_can_combine (enum checksum_kind kind)
{
    return kind == CHECKSUM_CRC32 || kind == CHECKSUM_CRC32C ||
           kind == CHECKSUM_CRC64NVME;
}

/* Returns A times B modulo POLY. ONE is the bit that stands for x^0. */
static uint64_t multiply (uint64_t a, uint64_t b, uint64_t poly, uint64_t one)
{
    uint64_t product = 0;
    for (uint64_t bit = one; bit > 0; bit >>= 1) {
        if (a & bit)
            product ^= b;
        b = b & 1 ? b >> 1 ^ poly : b >> 1;
    }
    return product;
}

uint64_t checksum_combine (enum checksum_kind kind, uint64_t crc, const uint8_t *next,
                           uint64_t len)
{
    unsigned bytes = kind == CHECKSUM_CRC64NVME ? 8 : 4;
    uint64_t poly = polynomial (kind), one = 1ULL << (8 * bytes - 1), next_crc = 0;
    for (unsigned i = 0; i < bytes; i++)
        next_crc = next_crc << 8 | next[i];
    /* Multiply by x^(8 LEN), which has the effect of appending LEN zero bytes. */
    for (uint64_t power = one >> 8; len > 0; len >>= 1) {
        if (len & 1)
            crc = multiply (crc, power, poly, one);
        power = multiply (power, power, poly, one);
    }
    return crc ^ next_crc;
}

void checksum_crc_to_base64 (enum checksum_kind kind, uint64_t crc,
                             char out[CHECKSUM_TEXT])
{
    uint8_t raw[CHECKSUM_MAX];
    checksum_to_base64 (raw, write_crc (kind, crc, raw), out);
}
