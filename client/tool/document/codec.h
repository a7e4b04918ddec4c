/* SPDX-License-Identifier: MPL-2.0 */
/* Converts between JSON and the messages of msgs/settings.proto, whose descriptors are
 * the schema. Any thread may call these functions. */
#ifndef CLIENT_TOOL_DOCUMENT_CODEC_H
#define CLIENT_TOOL_DOCUMENT_CODEC_H

#include <jansson.h>

#include "common/arena.h"
#include "common/error.h"
#include "msgs/settings.pb-c.h"

enum { CODEC_PLACE = 256 };

typedef struct codec {
    arena_t *arena;   /* of the results */
    dfs_error_t *err; /* keeps the first failure, so its code must start as 0 */
    char *place;      /* the prefix of messages, in CODEC_PLACE bytes */
} codec_t;

void codec_fail (codec_t *self, int code, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));
json_t *codec_encode (const void *message);
/* Validates and sorts JSON. The result is incomplete after a failure. */
void *codec_decode (codec_t *self, json_t *json,
                    const ProtobufCMessageDescriptor *type);
/* Reverses path_escape. The caller frees the result. If LEN is NULL, an escaped NUL
 * stays escaped. */
char *codec_unescape (const char *text, size_t *len);
/* Returns true if the message WANTED is not NULL, and NOW differs or is NULL. */
bool codec_differs (const void *wanted, const void *now);
/* Sorts the lists of MESSAGE for codec_find, and refuses duplicates. */
void codec_sort (codec_t *self, void *message);
void *codec_find (const void *list, size_t n, const char *name);

#endif
