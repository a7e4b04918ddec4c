/* SPDX-License-Identifier: MPL-2.0 */
/* The S3 operations on buckets and their listings. The router calls them on the
 * request's thread, after it has authenticated the request. */
#ifndef CLIENT_GATEWAY_S3_BUCKETS_OPERATIONS_H
#define CLIENT_GATEWAY_S3_BUCKETS_OPERATIONS_H

#include "client/gateway/s3/request/context.h"

s3_operation_f s3_list_buckets, s3_create_bucket, s3_head_bucket, s3_delete_bucket;
s3_operation_f s3_list_objects, s3_list_objects_v2, s3_list_versions;

#endif
