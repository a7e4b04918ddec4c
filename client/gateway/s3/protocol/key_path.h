/* SPDX-License-Identifier: MPL-2.0 */
/* Keys of objects as paths, and back, for every key that there can be:
 *
 *   part of the key between slashes        name
 *   up to 255 bytes, nothing special       the same
 *   empty, ".", "..", begins with %~ %+ %=   %~ and the part
 *   too long for that                      %+ and 253 bytes, in that directory the rest
 *
 * Where the object of a key is by that: msgs/path.h. Plain functions. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_KEY_PATH_H
#define CLIENT_GATEWAY_S3_PROTOCOL_KEY_PATH_H

#include <stdbool.h>
#include <stddef.h>

#define KEY_MAX 1024

/* The path of KEY ("": the bucket itself) from its bucket, without a slash in front;
 * that of `a/` is `a`, and *DIRECTORY is set. Returns owned. */
char *key_path_encode (const char *key, bool *directory);
/* The part that the name NAME stands for, which is the end of it. Returns borrowed,
 * NULL when it only looks like one of ours. *GOES_ON: it is the beginning of a part
 * that is too long. */
const char *key_path_decode_name (const char *name, bool *continues);
/* The three in a row. Returns owned. */
char *key_path_concat (const char *a, const char *b, const char *c);

#endif
