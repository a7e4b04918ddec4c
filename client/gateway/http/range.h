/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the HTTP Range header. The module has no state. */
#ifndef CLIENT_GATEWAY_HTTP_RANGE_H
#define CLIENT_GATEWAY_HTTP_RANGE_H

#include <stdbool.h>
#include <stdint.h>

enum range { RANGE_ALL, RANGE_PART, RANGE_UNSATISFIABLE };

/* Sets *OFFSET and *LENGTH to the bytes that the Range header TEXT (may be NULL)
 * selects in a file of SIZE bytes. A header that is malformed or names several ranges
 * selects the whole file, as RFC 9110 allows. */
enum range range_parse (const char *text, uint64_t size, uint64_t *offset,
                        uint64_t *length);

#endif
