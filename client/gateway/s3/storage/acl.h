/* SPDX-License-Identifier: MPL-2.0 */
/* The canned ACLs public-read and public-read-write, on gateways with `s3-public =
 * yes`. All other access follows the permissions of dfs, so no other ACL is accepted.
 * The functions run on the request's thread.
 *
 * A public ACL is stored as a grant: "LEVEL KEY-ID MAC". Anonymous requests run as that
 * access key. The MAC is made with the key's secret and covers the path, so a user who
 * can write the attribute can neither forge a grant nor move it to another file. */
#ifndef CLIENT_GATEWAY_S3_STORAGE_ACL_H
#define CLIENT_GATEWAY_S3_STORAGE_ACL_H

#include "client/gateway/s3/request/context.h"

#define ACL_XATTR "setting.s3.acl"
#define ACL_OWNER "dfs" /* the owner of all buckets and objects */

enum acl_level { ACL_PRIVATE, ACL_READ, ACL_WRITE };

/* Returns the level of the request's canned ACL, or -1 if that ACL is not supported. */
int acl_canned_level (const s3_t *s3);
/* Refuses a negative LEVEL, and a public one unless the gateway allows public ACLs. */
const failure_t *acl_check_level (const s3_t *s3, int level);
/* Refuses an x-amz-acl header that this gateway or operation would not obey. */
const failure_t *acl_check (const s3_t *s3);

/* Returns the path of the request's object or bucket. The caller frees it. */
char *acl_subject (const s3_t *s3);
/* Returns a grant of LEVEL for that path, or "" for a private ACL. The caller frees it.
 */
char *acl_grant (const s3_t *s3, int level);
/* Like acl_grant, for the level that x-amz-acl asks for. */
char *acl_from_request (const s3_t *s3);
/* Returns the level of GRANT for SUBJECT, the path of a bucket or an object. Above
 * ACL_PRIVATE, ID and KEY are its access key. The caller frees key->dir in any case.
 * Returns -1 if the cluster could not be asked for that key. */
int acl_verify (const s3_t *s3, const char *grant, const char *subject,
                char id[SIGNATURE_ID_SIZE], keyring_key_t *key);

#endif
