/* SPDX-License-Identifier: MPL-2.0 */
/* Text files as people save and type them: byte-order marks, UTF-16, the line ends of
 * other systems, and characters that only look like those that are meant. Plain
 * functions. */
#ifndef COMMON_CONFIG_TEXT_H
#define COMMON_CONFIG_TEXT_H

#include <stdbool.h>
#include <stddef.h>

#include "common/error.h"

/* PATH, at most MAX bytes, as UTF-8 without a byte-order mark, with lines that end in a
 * line feed; bytes that are no UTF-8 stay. What is no text is DFS_ECONFIG. Returns
 * owned, NULL on failure. */
char *text_load (const char *path, size_t max, dfs_error_t *err);

/* A character that a word processor, a web page or a phone puts in place of another. */
typedef struct text_typo {
    unsigned code; /* of Unicode */
    enum { TYPO_SPACE, TYPO_QUOTE, TYPO_DASH } kind;
    const char *name, *meant; /* "no-break space", "a plain space" */
} text_typo_t;
/* The one that P begins with, in UTF-8 or Windows-1252; NULL: none. */
const text_typo_t *text_typo (const char *p);

#endif
