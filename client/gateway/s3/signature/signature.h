/* SPDX-License-Identifier: MPL-2.0 */
/* Amazon's signature versions 4 and 2: whether a request was signed with a secret.
 * Plain functions on what came before the body; nothing of it is trusted. */
#ifndef CLIENT_GATEWAY_S3_SIGNATURE_SIGNATURE_H
#define CLIENT_GATEWAY_S3_SIGNATURE_SIGNATURE_H

#include "client/gateway/http/request.h"
#include "client/gateway/s3/protocol/failure.h"

#define SIGNATURE_HEX     65  /* of SHA-256 */
#define SIGNATURE_ID_SIZE 129 /* of an access key */
/* The SHA-256 of no bytes. */
#define SIGNATURE_EMPTY_HASH                                                           \
    "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

/* What a request says of its signature. */
typedef struct signature_claim {
    char id[SIGNATURE_ID_SIZE];
    char date[17]; /* 20261219T180000Z */
    char region[65];
    char headers[2049]; /* names of those that are signed */
    char signature[SIGNATURE_HEX];
    bool in_url, version_2;
    uint64_t expires; /* in a URL: seconds after the date, or in version 2 since 1970 */
} signature_claim_t;

/* Signs the pieces of a streamed body, each with the one before. */
typedef struct signature_chain {
    uint8_t key[32];
    char date[17];
    char scope[128];
    char last[SIGNATURE_HEX];
} signature_chain_t;

/* Reads it; NOW in seconds since 1970. Returns NULL, or why it is refused: for a
 * request without any signature, FAILURE_ACCESS_DENIED. */
const failure_t *signature_parse (const head_t *head, uint64_t now,
                                  signature_claim_t *claim);
/* Whether HEAD was signed with SECRET; CHAIN then begins with its signature. */
bool signature_check (const head_t *head, const signature_claim_t *claim,
                      const char *secret, signature_chain_t *chain);
/* Whether SIGNATURE is that of the next piece, whose SHA-256 is DIGEST; TRAILER: of the
 * headers behind the last one. */
bool signature_check_next (signature_chain_t *chain, const uint8_t digest[32],
                           bool trailer, const char *signature);
/* The signature that SECRET gives CLAIM: for tests, and who signs a URL. */
void signature_make (const head_t *head, const signature_claim_t *claim,
                     const char *secret, char signature[SIGNATURE_HEX]);

/* Returns true for a query parameter or form field that stands for a header. */
bool signature_is_header (const field_t *field);
/* Reads the version 4 fields of a form, which may be NULL. */
bool signature_parse_form (const char *algorithm, const char *credential,
                           const char *date, signature_claim_t *claim);
/* Returns true if SIGNATURE is the one that SECRET gives the policy TEXT. */
bool signature_check_text (const signature_claim_t *claim, const char *secret,
                           const char *text, const char *signature);

/* signature_v2.c: the same checks for version 2. HEAD includes the headers from the
 * query. BUCKET is the bucket that the host names, or NULL. */
bool signature_v2_check (const head_t *head, const char *bucket,
                         const signature_claim_t *claim, const char *secret);
bool signature_v2_check_text (const char *secret, const char *text,
                              const char *signature);

#endif
