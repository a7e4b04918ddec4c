/* SPDX-License-Identifier: MPL-2.0 */
/* Presents directories with a managed key as S3 server-side encryption. The directory
 * alone decides whether an object is encrypted, and libdfs does the work. The functions
 * run on the request's thread. */
#ifndef CLIENT_GATEWAY_S3_STORAGE_ENCRYPTION_H
#define CLIENT_GATEWAY_S3_STORAGE_ENCRYPTION_H

#include "client/gateway/s3/request/context.h"

#define ENCRYPTION_HEADER    "x-amz-server-side-encryption"
#define ENCRYPTION_ALGORITHM "AES256"
/* Marks a bucket that an S3 client has encrypted, and may therefore also delete. */
#define ENCRYPTION_XATTR "setting.s3.encryption"

/* Reports in the reply that the object is encrypted, if ENCRYPTED is true. */
void encryption_add_header (const s3_t *s3, bool encrypted);
/* Sets *ENCRYPTED if the request's object would be stored under a managed key. Fails if
 * the gateway cannot get the key. */
const failure_t *encryption_of_target (const s3_t *s3, bool *encrypted);
/* Refuses a request for an encryption that its object would not get. */
const failure_t *encryption_check_request (const s3_t *s3);
/* Fails unless the request's object would be stored under a managed key. */
const failure_t *encryption_require (const s3_t *s3);

#endif
