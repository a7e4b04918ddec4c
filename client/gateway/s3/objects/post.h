/* SPDX-License-Identifier: MPL-2.0 */
/* Implements PostObject, an upload by an HTML form whose key and signature are in the
 * body. The functions run on the request's thread. */
#ifndef CLIENT_GATEWAY_S3_OBJECTS_POST_H
#define CLIENT_GATEWAY_S3_OBJECTS_POST_H

#include "client/gateway/s3/request/context.h"

bool post_is_form (const head_t *head);
/* Reads the form's fields, authenticates it, and checks its policy. The request then
 * has the key and the headers of the equivalent PutObject. */
const failure_t *post_open (s3_t *s3);

#endif
