/* SPDX-License-Identifier: MPL-2.0 */
/* Parses and verifies AWS signatures of versions 4 and 2. The functions have no shared
 * state, and treat all request data as untrusted. */
#ifndef CLIENT_GATEWAY_S3_SIGNATURE_SIGNATURE_H
#define CLIENT_GATEWAY_S3_SIGNATURE_SIGNATURE_H

#include "client/gateway/http/request.h"
#include "client/gateway/s3/protocol/failure.h"

#define SIGNATURE_HEX     65  /* size of a SHA-256 in hexadecimal, with a NUL */
#define SIGNATURE_ID_SIZE 129 /* size of an access key ID, with a NUL */
/* The SHA-256 of no bytes. */
#define SIGNATURE_EMPTY_HASH                                                           \
    "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

/* The signature parameters of a request, not yet verified. */
typedef struct signature_claim {
    char id[SIGNATURE_ID_SIZE];
    char date[17]; /* 20261219T180000Z */
    char region[65];
    char headers[2049]; /* the names of the signed headers */
    char signature[SIGNATURE_HEX];
    bool in_url, version_2;
    bool sts; /* it is signed for the service sts instead of s3 */
    /* The hash of a body that the caller has read; "": the headers decide. */
    char payload[SIGNATURE_HEX];
    /* for a presigned URL: seconds after DATE, or since 1970 in version 2 */
    uint64_t expires;
} signature_claim_t;

/* The state for verifying a streamed body, in which each chunk's signature depends on
 * the previous one. */
typedef struct signature_chain {
    uint8_t key[32];
    char date[17];
    char scope[128];
    char last[SIGNATURE_HEX];
} signature_chain_t;

/* Parses the signature parameters and checks their time against NOW, in seconds since
 * 1970. Returns NULL on success, and FAILURE_ACCESS_DENIED for a request without any
 * signature. */
const failure_t *signature_parse (const head_t *head, uint64_t now,
                                  signature_claim_t *claim);
/* Returns true if HEAD was signed with SECRET. CHAIN then starts from that
 * signature. */
bool signature_check (const head_t *head, const signature_claim_t *claim,
                      const char *secret, signature_chain_t *chain);
/* Returns true if SIGNATURE is valid for the next chunk, whose SHA-256 is DIGEST. If
 * TRAILER is true, DIGEST is that of the trailers after the last chunk. */
bool signature_check_next (signature_chain_t *chain, const uint8_t digest[32],
                           bool trailer, const char *signature);

/* Returns true for a query parameter or form field that stands for a header. */
bool signature_is_header (const field_t *field);
/* Parses the version 4 fields of a form. ALGORITHM and DATE may be NULL. Returns false
 * if a field is missing or invalid. */
bool signature_parse_form (const char *algorithm, const char *credential,
                           const char *date, signature_claim_t *claim);
/* Returns true if SIGNATURE is the signature of the policy TEXT with SECRET. */
bool signature_check_text (const signature_claim_t *claim, const char *secret,
                           const char *text, const char *signature);

/* signature_v2.c: the same checks for version 2. HEAD includes the headers from the
 * query. BUCKET is the bucket that the host name contains, or NULL. */
bool signature_v2_check (const head_t *head, const char *bucket,
                         const signature_claim_t *claim, const char *secret);
/* Returns true if the signature covers the query parameter NAME. */
bool signature_v2_covers (const char *name);
bool signature_v2_check_text (const char *secret, const char *text,
                              const char *signature);

#endif
