/* SPDX-License-Identifier: MPL-2.0 */
/* Streams a ZIP archive without compressing it, because compression is slower than the
 * network. A streaming reader, such as Java's, cannot find the end of a stored member,
 * so files consist of uncompressed deflate blocks. libarchive 3.6 cannot write those.
 * A zip_t belongs to the thread of its request. */
#ifndef CLIENT_GATEWAY_WEB_ZIP_H
#define CLIENT_GATEWAY_WEB_ZIP_H

#include <archive_entry.h>

#include "client/gateway/http/request.h"

typedef struct zip zip_t;

zip_t *zip_new (request_t *request);
/* Begins a member with a name in UTF-8. The caller then writes exactly its size. Both
 * functions return false if the client has closed the connection. */
bool zip_add (zip_t *self, struct archive_entry *entry);
bool zip_write (zip_t *self, const void *data, size_t len);
/* Ends the archive if it is COMPLETE, and frees the writer. */
void zip_finish (zip_t **self_p, bool complete);

#endif
