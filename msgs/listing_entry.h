/* SPDX-License-Identifier: MPL-2.0 */
/* The compact encoding of one entry in a basic directory listing (Listing.rows). It
 * replaces two protobuf messages for each entry, whose packing and unpacking would take
 * a third of the time of a listing. The module has no state, and any thread may call
 * it. */
#ifndef MSGS_LISTING_ENTRY_H
#define MSGS_LISTING_ENTRY_H

#include <stdbool.h>

#include "msgs/control.pb-c.h"

/* An unpacked entry, which borrows from the listing. */
typedef struct listing_entry {
    ProtobufCBinaryData path;
    /* It has only the required fields, ctime_ns, special, setuid and serial. An entry
     * with extended attributes also has key_id. */
    Dfs__Attr attr;
    ProtobufCBinaryData xattrs;
} listing_entry_t;

size_t listing_entry_size (size_t path_len, const Dfs__Attr *attr);
/* Writes listing_entry_size bytes to OUT. */
void listing_entry_pack (const void *path, size_t path_len, const Dfs__Attr *attr,
                         uint8_t *out);

/* Unpacks the entry at offset *AT of ROWS, and advances *AT. Returns false if the entry
 * is truncated. */
bool listing_entry_unpack (const ProtobufCBinaryData *rows, size_t *at,
                           listing_entry_t *entry);
/* Unpacks the extended attribute at offset *AT, which starts at 0, and advances *AT.
 * Returns false at the end. OUT borrows from the listing. */
bool listing_entry_next_xattr (const listing_entry_t *entry, size_t *at,
                               Dfs__Xattr *out);
/* Returns the value of the extended attribute NAME and stores its length in *SIZE.
 * Returns NULL if the entry has no such attribute. */
const void *listing_entry_xattr (const listing_entry_t *entry, const char *name,
                                 size_t *size);

#endif
