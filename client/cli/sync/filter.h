/* SPDX-License-Identifier: MPL-2.0 */
/* Include and exclude rules with the pattern syntax of rsync. The first rule that
 * matches a path decides. Several threads may match at once after the last rule was
 * added. A zeroed filter excludes nothing. */
#ifndef CLIENT_CLI_SYNC_FILTER_H
#define CLIENT_CLI_SYNC_FILTER_H

#include <stdbool.h>
#include <stddef.h>

#include "common/error.h"

typedef struct filter {
    struct filter_rule *rules;
    size_t n, cap;
} filter_t;

/* The prefix "+ " or "- " in PATTERN overrides INCLUDE, and "!" clears the filter. */
void filter_add (filter_t *self, const char *pattern, bool include);
/* Adds the patterns in the file PATH, or in standard input if PATH is "-". */
int filter_load (filter_t *self, const char *path, bool include, dfs_error_t *err);
/* PATH is relative to the root of the transfer. Its ancestors are not tested. */
bool filter_excludes (const filter_t *self, const char *path, bool is_directory);
void filter_clear (filter_t *self);

#endif
