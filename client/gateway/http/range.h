/* SPDX-License-Identifier: MPL-2.0 */
#ifndef GATEWAY_RANGE_H
#define GATEWAY_RANGE_H

#include <stdbool.h>
#include <stdint.h>

enum range { RANGE_ALL, RANGE_PART, RANGE_UNSATISFIABLE };

/* What a Range header TEXT (may be NULL) asks of a file of SIZE bytes. One that is not
 * understood, or names several ranges, asks for all, as RFC 9110 allows. */
enum range range_parse (const char *text, uint64_t size, uint64_t *offset,
                        uint64_t *length);

#endif
