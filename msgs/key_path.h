/* SPDX-License-Identifier: MPL-2.0 */
/* Maps every possible object key to a path and back. The module has no state. Each part
 * of a key between slashes becomes a name as follows:
 *
 * - An ordinary part of up to 255 bytes is its own name.
 * - A part that is empty, "." or "..", or that begins with %~, %+ or %=, gets the
 *   prefix %~.
 * - A part that is too long becomes a directory named %+ and its first 253 bytes, and
 *   continues in that directory.
 *
 * msgs/path.h describes where the object with such a path is stored. */
#ifndef MSGS_KEY_PATH_H
#define MSGS_KEY_PATH_H

#include <stdbool.h>
#include <stddef.h>

#define OBJECT_KEY_MAX 1024

/* Returns the path of KEY relative to its bucket, without a leading slash. The empty
 * key is the bucket itself. For the key `a/`, the path is `a` and *DIRECTORY is set.
 * The caller frees the result. */
char *key_path_encode (const char *key, bool *directory);
/* Returns the part of a key that NAME stands for, as a pointer into NAME. Returns NULL
 * if NAME has an escape prefix but encodes no part. Sets *CONTINUES if NAME holds the
 * beginning of a long part. */
const char *key_path_decode_name (const char *name, bool *continues);
/* Returns the key whose file is at PATH below its bucket, or NULL if there is none. The
 * caller frees the result. */
char *key_path_decode (const char *path);
/* Returns true if the LEN bytes of PART need the prefix %~. */
bool key_path_is_special (const char *part, size_t len);
/* Concatenates three strings. The caller frees the result. */
char *key_path_concat (const char *a, const char *b, const char *c);

#endif
