/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the file with the access key of a bucket. Any thread may call the functions. No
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
/* Parses the TEXT of such a file, which may have quotes, comments, and the names of one
 * AWS profile. Returns the number of the first invalid line, or 0. */
unsigned s3_credentials_parse (const char *text, s3_credentials_t *out);

#endif
