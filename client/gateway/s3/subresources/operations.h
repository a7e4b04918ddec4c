/* SPDX-License-Identifier: MPL-2.0 */
/* The S3 operations on tags, CORS rules, ACLs and other settings. The router calls them
 * on the request's thread, after it has authenticated the request. */
#ifndef CLIENT_GATEWAY_S3_SUBRESOURCES_OPERATIONS_H
#define CLIENT_GATEWAY_S3_SUBRESOURCES_OPERATIONS_H

#include "client/gateway/s3/request/context.h"

s3_operation_f s3_get_tags, s3_put_tags, s3_delete_tags;
s3_operation_f s3_get_cors, s3_put_cors, s3_delete_cors;
s3_operation_f s3_get_encryption, s3_put_encryption;
s3_operation_f s3_get_policy, s3_get_policy_status, s3_put_policy, s3_delete_policy;
s3_operation_f s3_get_document, s3_put_document, s3_delete_lifecycle;
s3_operation_f s3_get_lock, s3_put_lock;
s3_operation_f s3_get_acl, s3_put_acl, s3_get_setting, s3_delete_setting;

#endif
