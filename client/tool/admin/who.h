/* SPDX-License-Identifier: MPL-2.0 */
/* Formats the result of dfs_who for the command and the web interface, on the caller's
 * thread. WHO is as for that function. */
#ifndef CLIENT_TOOL_ADMIN_WHO_H
#define CLIENT_TOOL_ADMIN_WHO_H

#include <jansson.h>

#include "client/lib/dfs_people.h"

/* Adds the keys of "share --who --json" to the object OUT, unless the call fails. */
int who_to_json (dfs_t *dfs, const char *path, const char *who, json_t *out,
                 dfs_error_t *err);
/* Prints the result, as JSON if the command has --json. */
int who_print (dfs_t *dfs, const char *path, const char *who, dfs_error_t *err);

#endif
