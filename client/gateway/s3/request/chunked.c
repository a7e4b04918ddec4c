/* SPDX-License-Identifier: MPL-2.0 */
/* The decoder is a state machine, so the input may be split at any byte. */
#include "client/gateway/s3/request/chunked.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/hash/digest.h"
#include "common/memory.h"

#define LINE_MAX_LEN 1024
#define HEADERS_MAX  4096

enum state {
    IN_SIZE,    /* in the line that begins a chunk */
    IN_DATA,    /* in the data of a chunk */
    AFTER_DATA, /* in the line break after the data */
    IN_TRAILER, /* in the trailers, one on each line */
    AT_END,     /* an empty line may follow */
    DONE
};

struct chunked {
    signature_chain_t *chain;
    bool trailer;
    enum state state;
    char line[LINE_MAX_LEN];
    size_t line_len;
    uint64_t left; /* bytes left in the chunk */
    char signature[SIGNATURE_HEX];
    digest_t *digest;          /* the hash of the chunk, if chunks are signed */
    char headers[HEADERS_MAX]; /* the trailers as they are signed: "name:value\n" */
    size_t headers_len;
    enum checksum_kind kind;
    char checksum[CHECKSUM_TEXT];
};

chunked_t *chunked_new (signature_chain_t *chain, bool trailer)
{
    chunked_t *self = memory_zalloc (sizeof *self);
    self->chain = chain;
    self->trailer = trailer;
    if (chain) {
        self->digest = digest_new ();
        digest_start (self->digest);
    }
    return self;
}

void chunked_destroy (chunked_t **self_p)
{
    if (!*self_p)
        return;
    digest_destroy (&(*self_p)->digest);
    free (*self_p);
    *self_p = NULL;
}

/* Checks the signature of a complete chunk. */
static const failure_t *end_chunk (chunked_t *self)
{
    uint8_t hash[DIGEST_LEN];
    if (!self->chain)
        return NULL;
    digest_finish (self->digest, hash);
    digest_start (self->digest);
    return signature_check_next (self->chain, hash, false, self->signature)
               ? NULL
               : &FAILURE_SIGNATURE;
}

/* Parses a line such as "10000;chunk-signature=…". */
static const failure_t *parse_size (chunked_t *self)
{
    char *end;
    const char *signature = strstr (self->line, ";chunk-signature=");
    errno = 0;
    self->left = strtoull (self->line, &end, 16);
    if (end == self->line || errno || strchr ("-+ \t", *self->line) ||
        (*end && *end != ';') || self->left > INT64_MAX)
        return &FAILURE_INCOMPLETE_BODY;
    if (self->chain) {
        if (!signature || strlen (signature + 17) != SIGNATURE_HEX - 1)
            return &FAILURE_SIGNATURE;
        strcpy (self->signature, signature + 17);
    }
    self->state = IN_DATA;
    if (self->left > 0)
        return NULL;
    self->state = self->trailer ? IN_TRAILER : AT_END;
    return end_chunk (self);
}

/* Parses a checksum such as "x-amz-checksum-crc32:BASE64", the signature of the
 * preceding trailers, or the empty line that ends them. */
static const failure_t *parse_trailer (chunked_t *self)
{
    char *value = strchr (self->line, ':');
    if (!*self->line) {
        self->state = DONE;
        return self->chain ? &FAILURE_SIGNATURE : NULL;
    }
    if (!value)
        return &FAILURE_MALFORMED_XML;
    *value++ = 0;
    value += strspn (value, " ");
    if (strcasecmp (self->line, "x-amz-trailer-signature") == 0) {
        uint8_t hash[DIGEST_LEN];
        digest_sha256 (self->headers, self->headers_len, hash);
        if (self->chain && !signature_check_next (self->chain, hash, true, value))
            return &FAILURE_SIGNATURE;
        self->chain = NULL;
        return NULL;
    }
    enum checksum_kind kind = checksum_from_header (self->line);
    if (kind == CHECKSUM_NONE)
        return &FAILURE_CHECKSUM_KIND;
    if (self->kind != CHECKSUM_NONE || strlen (value) >= sizeof self->checksum)
        return &FAILURE_INVALID_DIGEST;
    self->kind = kind;
    strcpy (self->checksum, value);
    int len = snprintf (self->headers + self->headers_len,
                        sizeof self->headers - self->headers_len, "%s:%s\n", self->line,
                        value);
    if ((size_t)len >= sizeof self->headers - self->headers_len)
        return &FAILURE_INVALID_REQUEST;
    self->headers_len += (size_t)len;
    return NULL;
}

/* Handles a complete line. */
static const failure_t *parse_line (chunked_t *self)
{
    while (self->line_len && self->line[self->line_len - 1] == '\r')
        self->line_len--;
    self->line[self->line_len] = 0;
    self->line_len = 0;
    if (self->state == IN_SIZE)
        return parse_size (self);
    if (self->state == IN_TRAILER)
        return parse_trailer (self);
    self->state = self->state == AFTER_DATA ? IN_SIZE : DONE;
    return *self->line ? &FAILURE_INCOMPLETE_BODY : NULL;
}

ssize_t chunked_decode (chunked_t *self, uint8_t *buf, size_t len,
                        const failure_t **failure)
{
    size_t out = 0;
    *failure = NULL;
    for (size_t at = 0; at < len && !*failure && self->state != DONE;) {
        if (self->state == IN_DATA) {
            size_t n = len - at < self->left ? len - at : (size_t)self->left;
            if (self->chain)
                digest_update (self->digest, buf + at, n);
            memmove (buf + out, buf + at, n);
            out += n;
            at += n;
            self->left -= n;
            if (self->left == 0) {
                *failure = end_chunk (self);
                self->state = AFTER_DATA;
            }
            continue;
        }
        char c = (char)buf[at++];
        if (c != '\n') {
            if (self->line_len == sizeof self->line - 1 || c == 0)
                *failure = &FAILURE_INCOMPLETE_BODY;
            else
                self->line[self->line_len++] = c;
            continue;
        }
        *failure = parse_line (self);
    }
    return *failure ? -1 : (ssize_t)out;
}

bool chunked_is_complete (const chunked_t *self)
{
    return self->state == DONE || self->state == AT_END;
}

enum checksum_kind chunked_checksum (const chunked_t *self, const char **text)
{
    *text = self->checksum;
    return self->kind;
}
