/* SPDX-License-Identifier: MPL-2.0 */
/* Defines the failures, which the parsers need even in a program without a server. */
#include "client/gateway/s3/protocol/failure.h"

#define S3_DEFINE(name, code, status, text)                                            \
    const failure_t FAILURE_##name = {code, status, text};
S3_FAILURES (S3_DEFINE)
#undef S3_DEFINE
