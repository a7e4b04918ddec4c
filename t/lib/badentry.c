/* SPDX-License-Identifier: MPL-2.0 */
/* A preloaded library that gives a broker a bug. LMDB fails to store any key with the
 * text in $BADENTRY_FAILS. A log entry with the text in $BADENTRY_DIVERGES is applied
 * with another first letter of that text, which leaves consistent but wrong metadata.
 * One with the text in $BADENTRY_UNDECODABLE cannot be decoded, and a key with the text
 * in $BADENTRY_CRASHES aborts the program.
 */
#include <dlfcn.h>
#include <lmdb.h>
#include <protobuf-c/protobuf-c.h>
#include <stdlib.h>
#include <string.h>

#define EXPORT __attribute__ ((visibility ("default")))

static uint8_t *find (const char *variable, const void *data, size_t len)
{
    const char *text = getenv (variable);

    return text && len ? memmem (data, len, text, strlen (text)) : NULL;
}

EXPORT int mdb_cursor_put (MDB_cursor *cursor, MDB_val *key, MDB_val *data,
                           unsigned flags)
{
    __typeof__ (mdb_cursor_put) *real;

    *(void **)&real = dlsym (RTLD_NEXT, "mdb_cursor_put");
    if (find ("BADENTRY_CRASHES", key->mv_data, key->mv_size))
        abort ();
    return find ("BADENTRY_FAILS", key->mv_data, key->mv_size)
               ? MDB_BAD_VALSIZE
               : real (cursor, key, data, flags);
}

EXPORT ProtobufCMessage *
protobuf_c_message_unpack (const ProtobufCMessageDescriptor *descriptor,
                           ProtobufCAllocator *allocator, size_t len,
                           const uint8_t *data)
{
    const uint8_t *found = strcmp (descriptor->short_name, "Entry") == 0
                               ? find ("BADENTRY_DIVERGES", data, len)
                               : NULL;
    __typeof__ (protobuf_c_message_unpack) *real;
    uint8_t altered[1024];

    *(void **)&real = dlsym (RTLD_NEXT, "protobuf_c_message_unpack");
    if (find ("BADENTRY_UNDECODABLE", data, len))
        return NULL;
    if (!found || len > sizeof altered)
        return real (descriptor, allocator, len, data);
    memcpy (altered, data, len);
    altered[found - data] ^= 1;
    return real (descriptor, allocator, len, altered);
}
