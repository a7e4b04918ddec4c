/* SPDX-License-Identifier: MPL-2.0 */
/* The S3 operations of multipart uploads. The router calls them on the
 * request's thread, after it has authenticated the request. */
#ifndef CLIENT_GATEWAY_S3_MULTIPART_OPERATIONS_H
#define CLIENT_GATEWAY_S3_MULTIPART_OPERATIONS_H

#include "client/gateway/s3/request/context.h"

s3_operation_f s3_create_multipart, s3_put_part, s3_copy_part, s3_complete_multipart,
    s3_abort_multipart, s3_list_parts, s3_list_uploads;

#endif
