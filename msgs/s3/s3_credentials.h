/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the file with the access key of a bucket. Any thread may call the function. No
 * error message contains text from the file. */
#ifndef MSGS_S3_S3_CREDENTIALS_H
#define MSGS_S3_S3_CREDENTIALS_H

#include "common/error.h"

typedef struct s3_credentials {
    char id[256];
    char secret[256];
    char token[8192]; /* empty unless the credentials are temporary */
} s3_credentials_t;

/* The file has the lines `access-key = ID` and `secret-key = SECRET`, and may have
 * `session-token = TOKEN`. Returns DFS_ECONFIG if it is missing, malformed, or
 * accessible to all users. */
int s3_credentials_read (const char *path, s3_credentials_t *out, dfs_error_t *err);

#endif
