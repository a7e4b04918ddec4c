/* SPDX-License-Identifier: MPL-2.0 */
/* An entry of a basic listing, as bytes. To pack and unpack two messages for each took
 * a third of the time of a listing. Plain functions. */
#ifndef MSGS_LISTING_ENTRY_H
#define MSGS_LISTING_ENTRY_H

#include <stdbool.h>

#include "msgs/control.pb-c.h"

/* One that was read; it borrows from the listing. */
typedef struct row {
    ProtobufCBinaryData path;
    Dfs__Attr attr; /* what it must have, ctime_ns and special */
    ProtobufCBinaryData xattrs;
} row_t;

size_t row_size (size_t path_len, const Dfs__Attr *attr);
/* Writes row_size bytes to OUT. */
void row_pack (const void *path, size_t path_len, const Dfs__Attr *attr, uint8_t *out);

/* The row at *AT of ROWS; *AT goes behind it. False: it is cut. */
bool row_unpack (const ProtobufCBinaryData *rows, size_t *at, row_t *row);
/* The value of the extended attribute NAME, of *SIZE bytes; NULL: it has none. */
const void *row_xattr (const row_t *row, const char *name, size_t *size);

#endif
