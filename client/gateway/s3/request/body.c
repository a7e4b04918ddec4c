/* SPDX-License-Identifier: MPL-2.0 */
/* Feeds the payload to up to three checksums as it is read: MD5, the signed SHA-256,
 * and an x-amz-checksum-* algorithm. */
#include "client/gateway/s3/request/body.h"

#include <errno.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/request/chunked.h"
#include "common/hash/digest.h"
#include "common/memory.h"

struct body {
    request_t *request;
    form_t *form;              /* borrowed; NULL if the request is not a form */
    chunked_t *chunked;        /* NULL unless the encoding is aws-chunked */
    uint64_t length, received; /* LENGTH is UINT64_MAX if not declared */
    bool ended, must_be_empty;
    checksum_t *md5, *sha256, *extra;
    const char *expected_sha256; /* hexadecimal, from x-amz-content-sha256 */
    const char *expected_md5;    /* base64, from Content-MD5 */
    enum checksum_kind kind;     /* the algorithm of EXTRA */
    bool compute_only;           /* the client sends no value for EXTRA */
    char expected[CHECKSUM_TEXT];
    char etag[ETAG_SIZE];
};

static bool is_streamed (const char *content)
{
    return content && strncmp (content, "STREAMING-", 10) == 0;
}

/* Finds the checksum that a header contains, or that the request announces as a
 * trailer. */
static const failure_t *find_checksum (body_t *self, const head_t *head)
{
    const char *trailer = head_field (head, "x-amz-trailer");
    if (trailer && (self->kind = checksum_from_header (trailer)) == CHECKSUM_NONE)
        return &FAILURE_CHECKSUM_KIND;
    for (int kind = 0; kind < CHECKSUM_KINDS; kind++) {
        const char *name = checksum_header ((enum checksum_kind)kind);
        const char *value = name ? head_field (head, name) : NULL;
        if (!value)
            continue;
        if (strlen (value) >= sizeof self->expected || *self->expected)
            return &FAILURE_INVALID_DIGEST;
        self->kind = (enum checksum_kind)kind;
        strcpy (self->expected, value);
    }
    return NULL;
}

static const failure_t *read_head (body_t *self, s3_t *s3)
{
    const head_t *head = s3->head;
    const char *content = head_field (head, "x-amz-content-sha256");
    const char *decoded = head_field (head, "x-amz-decoded-content-length");
    self->form = s3->form;
    self->length = self->form ? UINT64_MAX : head_length (head);
    self->must_be_empty = s3->signs_no_body;
    if (is_streamed (content)) {
        char *end;
        errno = 0;
        self->length = decoded ? strtoull (decoded, &end, 10) : 0;
        if (!decoded || end == decoded || *end || errno || *decoded == '-')
            return &FAILURE_MISSING_LENGTH;
        bool trailer = strstr (content, "-TRAILER");
        bool is_signed = !strstr (content, "UNSIGNED");
        if (is_signed && !strstr (content, "AWS4-HMAC-SHA256-PAYLOAD"))
            return &FAILURE_NOT_IMPLEMENTED;
        self->chunked = chunked_new (is_signed ? &s3->chain : NULL, trailer);
    } else if (content && strcmp (content, "UNSIGNED-PAYLOAD") != 0) {
        if (strlen (content) != 64)
            return &FAILURE_INVALID_ARGUMENT;
        self->expected_sha256 = content;
    }
    self->expected_md5 = head_field (head, "content-md5");
    if (self->expected_md5 && strlen (self->expected_md5) != 24)
        return &FAILURE_INVALID_DIGEST;
    /* In CompleteMultipartUpload, a checksum header describes the object and not the
     * body. */
    bool completes = s3_query (s3, "uploadId") && !s3_query (s3, "partNumber");
    return completes ? NULL : find_checksum (self, head);
}

body_t *body_new (s3_t *s3, const failure_t **failure)
{
    body_t *self = memory_zalloc (sizeof *self);
    self->request = s3->request;
    if ((*failure = read_head (self, s3))) {
        body_destroy (&self);
        return NULL;
    }
    if (self->expected_md5)
        self->md5 = checksum_new (CHECKSUM_MD5);
    if (self->expected_sha256)
        self->sha256 = checksum_new (CHECKSUM_SHA256);
    if (self->kind != CHECKSUM_NONE)
        self->extra = checksum_new (self->kind);
    return self;
}

uint64_t body_length (const body_t *self)
{
    return self->length;
}

void body_enable_checksums (body_t *self, enum checksum_kind kind)
{
    if (!self->md5)
        self->md5 = checksum_new (CHECKSUM_MD5);
    if (self->extra || kind == CHECKSUM_NONE)
        return;
    self->kind = kind;
    self->compute_only = true;
    self->extra = checksum_new (kind);
}

void body_destroy (body_t **self_p)
{
    body_t *self = *self_p;
    if (!self)
        return;
    *self_p = NULL;
    chunked_destroy (&self->chunked);
    checksum_destroy (&self->md5);
    checksum_destroy (&self->sha256);
    checksum_destroy (&self->extra);
    free (self);
}

/* Checks the length and all checksums after the end of the payload. */
static const failure_t *verify (body_t *self)
{
    uint8_t raw[CHECKSUM_MAX];
    char text[2 * CHECKSUM_MAX + 1];
    size_t len;
    if ((self->received != self->length && self->length != UINT64_MAX) ||
        (self->chunked && !chunked_is_complete (self->chunked)))
        return &FAILURE_INCOMPLETE_BODY;
    if (self->md5) {
        len = checksum_finish (self->md5, raw);
        checksum_to_base64 (raw, len, text);
        if (self->expected_md5 && strcmp (self->expected_md5, text) != 0)
            return &FAILURE_BAD_DIGEST;
        digest_hex (raw, len, text);
        snprintf (self->etag, sizeof self->etag, "\"%.32s\"", text);
    }
    if (self->sha256) {
        len = checksum_finish (self->sha256, raw);
        digest_hex (raw, len, text);
        if (strcmp (self->expected_sha256, text) != 0)
            return &FAILURE_SHA256_MISMATCH;
    }
    const char *trailing;
    if (self->chunked && chunked_checksum (self->chunked, &trailing) != CHECKSUM_NONE) {
        if (chunked_checksum (self->chunked, &trailing) != self->kind ||
            (*self->expected && strcmp (self->expected, trailing) != 0))
            return &FAILURE_INVALID_DIGEST;
        strcpy (self->expected, trailing);
        self->compute_only = false;
    }
    if (!self->extra)
        return NULL;
    len = checksum_finish (self->extra, raw);
    checksum_to_base64 (raw, len, text);
    if (self->compute_only)
        strcpy (self->expected, text);
    return strcmp (self->expected, text) == 0 ? NULL : &FAILURE_BAD_DIGEST;
}

ssize_t body_read (body_t *self, uint8_t **data, size_t limit,
                   const failure_t **failure)
{
    ssize_t n = 0;
    *failure = NULL;
    while (n == 0 && !self->ended) {
        ssize_t got = n = self->form ? form_read (self->form, data, limit, failure)
                                     : request_read (self->request, data, limit);
        if (got < 0 && !*failure)
            *failure = &FAILURE_INCOMPLETE_BODY;
        if (got > 0 && self->must_be_empty)
            *failure = &FAILURE_NO_CONTENT_HASH;
        self->ended = got <= 0;
        if (self->chunked && got > 0 && !*failure)
            n = chunked_decode (self->chunked, *data, (size_t)got, failure);
        if (*failure)
            return -1;
    }
    if (n == 0)
        return (*failure = verify (self)) ? -1 : 0;
    self->received += (uint64_t)n;
    if (self->received > self->length) {
        *failure = &FAILURE_INCOMPLETE_BODY;
        return -1;
    }
    if (self->md5)
        checksum_update (self->md5, *data, (size_t)n);
    if (self->sha256)
        checksum_update (self->sha256, *data, (size_t)n);
    if (self->extra)
        checksum_update (self->extra, *data, (size_t)n);
    return n;
}

void body_content (const body_t *self, content_t *content)
{
    *content = (content_t){.kind = self->kind};
    strcpy (content->etag, self->etag);
    strcpy (content->checksum, self->expected);
}

char *body_read_all (s3_t *s3, size_t max, size_t *len, const failure_t **failure)
{
    body_t *body = body_new (s3, failure);
    char *text = body ? memory_alloc (max + 2) : NULL;
    ssize_t n = 1;
    *len = 0;
    if (!body)
        return NULL;
    while (n > 0 && *len <= max) {
        uint8_t *piece;
        n = body_read (body, &piece, max + 1 - *len, failure);
        if (n > 0)
            memcpy (text + *len, piece, (size_t)n);
        *len += n > 0 ? (size_t)n : 0;
    }
    body_destroy (&body);
    if (!*failure && *len <= max) {
        text[*len] = 0;
        return text;
    }
    if (!*failure)
        *failure = &FAILURE_ENTITY_TOO_LARGE;
    free (text);
    return NULL;
}
