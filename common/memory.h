/* SPDX-License-Identifier: MPL-2.0 */
/* Allocates memory whose amount the caller bounds. New memory is zeroed. The functions
 * never return NULL, because they abort when memory runs out. Any thread may call
 * them. */
#ifndef COMMON_MEMORY_H
#define COMMON_MEMORY_H

#include <stddef.h>
#include <stdint.h>

void *memory_zalloc (size_t size);
char *memory_strdup (const char *text);
char *memory_printf (const char *format, ...) __attribute__ ((format (printf, 1, 2)));
/* Returns the array DATA, which has *CAP elements of SIZE bytes, with capacity for at
 * least N + 1 elements. Use it through ARRAY_GROW. */
void *memory_grow (void *data, size_t *cap, size_t n, size_t size);

/* Returns the resident size of this process in bytes, or 0 if it is unknown. */
uint64_t memory_resident (void);
/* Keeps the memory of this process out of core dumps, because it may hold keys. Only
 * programs may call this function, and libdfs must not. */
void memory_disable_core_dumps (void);

/* Ensures that the heap array ITEMS has capacity for one more element. CAP is its
 * capacity, and N elements are in use. */
#define ARRAY_GROW(items, cap, n)                                                      \
    ((items) = memory_grow ((items), &(cap), (n), sizeof *(items)))

#endif
