/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the syntax that bucket policies and IAM policies share. Each error names the
 * refused element. The module has no state. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_POLICY_READER_H
#define CLIENT_GATEWAY_S3_PROTOCOL_POLICY_READER_H

#include <jansson.h>
#include <stdbool.h>

#include "common/error.h"

#define POLICY_ARN "arn:aws:s3:::"

/* Returns the length of the byte order mark at the start of TEXT, or 0. */
size_t policy_bom (const char *text, size_t len);
/* Calls EACH for every statement. Its Effect is valid, and its Action has strings. */
int policy_read (const char *text, size_t len,
                 int (*each) (void *arg, json_t *statement), void *arg,
                 dfs_error_t *err);
/* A single value counts as a list of one. Returns NULL after the last item. */
json_t *policy_item (json_t *list, size_t i);
bool policy_is_text (const json_t *value, const char *text);
int policy_check_strings (const char *element, json_t *list, dfs_error_t *err);
/* Returns true if PATTERN, an item of Action, covers ACTION. */
bool policy_names_action (const char *pattern, const char *action);
/* Returns the key in PATTERN, which the caller frees, or NULL. With WILDCARDS, final
 * stars are removed and set *PREFIX. */
char *policy_read_key (const char *element, const char *pattern, bool wildcards,
                       bool *prefix, dfs_error_t *err);
/* Sets *PREFIXES to the strings of the condition on s3:prefix, or to NULL if STATEMENT
 * has no condition. Returns 1 if they can have wildcards, else 0 or a negative code. */
int policy_read_condition (json_t *statement, json_t **prefixes, dfs_error_t *err);

#endif
