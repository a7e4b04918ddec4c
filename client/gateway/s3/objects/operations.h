/* SPDX-License-Identifier: MPL-2.0 */
/* The S3 operations on objects. The router calls them on the
 * request's thread, after it has authenticated the request. */
#ifndef CLIENT_GATEWAY_S3_OBJECTS_OPERATIONS_H
#define CLIENT_GATEWAY_S3_OBJECTS_OPERATIONS_H

#include "client/gateway/s3/request/context.h"

s3_operation_f s3_get, s3_put, s3_post, s3_copy, s3_delete, s3_delete_many,
    s3_get_attributes;

#endif
