/* SPDX-License-Identifier: MPL-2.0 */
/* A set of 64-bit numbers that are spread evenly, such as digests. Owned by one thread.
 */
#ifndef CLIENT_CLI_UTIL_IDSET_H
#define CLIENT_CLI_UTIL_IDSET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/map.h"

typedef struct idset {
    map_t *map; /* NULL while the set is empty */
} idset_t;

/* From zeros. False when ID was there already. */
bool idset_add (idset_t *self, uint64_t id);
bool idset_has (const idset_t *self, uint64_t id);
void idset_clear (idset_t *self);
/* A number for LEN bytes of TEXT, behind what SEED stands for (0: nothing). */
uint64_t idset_text (uint64_t seed, const char *text, size_t len);

#endif
