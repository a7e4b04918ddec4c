/* SPDX-License-Identifier: MPL-2.0 */
/* The canned ACLs public-read and public-read-write, on gateways with `s3-public =
 * yes`. All other access follows the permissions of dfs, so no other ACL is accepted.
 * The functions run on the request's thread.
 *
 * The gateway only stores an ACL as an attribute. The brokers decide what it allows. */
#ifndef CLIENT_GATEWAY_S3_STORAGE_ACL_H
#define CLIENT_GATEWAY_S3_STORAGE_ACL_H

#include "client/gateway/s3/request/context.h"
#include "msgs/public_grant.h"

#define ACL_XATTR PUBLIC_ACL_XATTR
#define ACL_OWNER "dfs" /* the owner of all buckets and objects */

enum acl_level { ACL_PRIVATE, ACL_READ, ACL_WRITE };

/* Returns the level of the request's canned ACL, or -1 if that ACL is not supported. */
int acl_canned_level (const s3_t *s3);
/* Refuses a negative LEVEL, and a public one unless the gateway allows public ACLs. */
const failure_t *acl_check_level (s3_t *s3, int level);
/* Refuses an x-amz-acl header that this gateway or operation would not obey. */
const failure_t *acl_check (s3_t *s3);

/* Returns the attribute that gives LEVEL to the object or bucket of the request, or ""
 * for a private ACL. The caller frees it. */
char *acl_grant (const s3_t *s3, int level);
/* Like acl_grant, for the level that x-amz-acl asks for. */
char *acl_from_request (const s3_t *s3);

#endif
