/* SPDX-License-Identifier: MPL-2.0 */
/* Allocates memory whose amount the caller bounds. The functions never return NULL,
 * because they abort when memory runs out. Any thread may call them. */
#ifndef COMMON_MEMORY_H
#define COMMON_MEMORY_H

#include <stddef.h>
#include <stdint.h>

/* These two leave new memory uninitialized. All others zero it. */
void *memory_alloc (size_t size)
    __attribute__ ((malloc, alloc_size (1), returns_nonnull));
void *memory_realloc (void *data, size_t size)
    __attribute__ ((alloc_size (2), returns_nonnull));

void *memory_zalloc (size_t size);
void *memory_calloc (size_t n, size_t size);
char *memory_strdup (const char *text);
char *memory_strndup (const char *text, size_t max);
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
