/* SPDX-License-Identifier: MPL-2.0 */
/* Loads text files that users have edited, and copes with byte-order marks, UTF-16, the
 * line endings of other systems, and look-alike characters. The module has no state,
 * and any thread may call it. */
#ifndef COMMON_CONFIG_TEXT_H
#define COMMON_CONFIG_TEXT_H

#include <stdbool.h>
#include <stddef.h>

#include "common/error.h"

/* Reads PATH, which may have up to MAX bytes, and returns it as UTF-8 with LF line
 * endings and no byte-order mark. Bytes that are not valid UTF-8 are kept. The caller
 * frees the result. Returns NULL on failure, with DFS_ECONFIG if the file is not
 * text. */
char *text_load (const char *path, size_t max, dfs_error_t *err);
/* Works like text_load for LEN bytes that were read from PATH and are followed by a
 * NUL. The function takes the heap buffer DATA, even on failure. */
char *text_decode (const char *path, void *data, size_t len, dfs_error_t *err);

/* A look-alike character that a word processor, a web page or a phone substitutes for
 * an ASCII character. */
typedef struct text_typo {
    unsigned code; /* Unicode code point */
    enum { TYPO_SPACE, TYPO_QUOTE, TYPO_DASH } kind;
    const char *name, *remedy; /* for the error message */
} text_typo_t;
/* Returns the look-alike character at P, in UTF-8 or Windows-1252, or NULL if there is
 * none. */
const text_typo_t *text_typo (const char *p);

#endif
