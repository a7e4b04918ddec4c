/* SPDX-License-Identifier: MPL-2.0 */
/* Converts between the number of an object version and its ID. The module has no state.
 * entry.proto explains numbers and aliases. */
#ifndef MSGS_VERSION_ID_H
#define MSGS_VERSION_ID_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "msgs/entry.pb-c.h"

#define VERSION_NULL       "null"
#define VERSION_NUMBER_MAX ((uint64_t)1 << 62) /* of an imported version */
/* A directory that is a key has no number, and precedes the versions of that key. */
#define VERSION_FOLDER_NUMBER (UINT64_MAX - 1)
enum { VERSION_ID_MAX = 128, VERSION_DIGITS = 16 };

/* Writes the ID of VERSION, which is its alias or its number, and returns OUT. */
char *version_id_format (const Dfs__ObjectVersion *version,
                         char out[VERSION_ID_MAX + 1]);
/* Returns true and *NUMBER if ID consists of 16 lower-case hexadecimal digits. */
bool version_id_parse (const void *id, size_t len, uint64_t *number);
bool version_id_is_null (const void *id, size_t len);
/* Returns true if ID can be an alias. */
bool version_id_is_valid (const void *id, size_t len);

#endif
