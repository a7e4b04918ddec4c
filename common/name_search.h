/* SPDX-License-Identifier: MPL-2.0 */
/* Matches file names against the text of a search. Any thread may call the functions.
 *
 * A name matches if it contains each word of the text. A word with '*', which stands
 * for any characters, must match the complete name. Case, accents and the Unicode form
 * are ignored. A byte that is not valid UTF-8 counts as Latin-1. */
#ifndef COMMON_NAME_SEARCH_H
#define COMMON_NAME_SEARCH_H

#include <stdbool.h>
#include <stddef.h>

#include "common/error.h"

enum {
    NAME_SEARCH_MAX = 255,  /* bytes in a text, and in a name */
    NAME_SEARCH_WORDS = 16, /* bounds the time for one name */
    /* The decomposition of a character has at most 11 times its bytes. */
    NAME_SEARCH_FOLDED = 12 * NAME_SEARCH_MAX,
};

typedef struct name_search {
    size_t n_words; /* 0 in a zeroed struct, which matches every name */
    struct name_search_word {
        size_t start, len; /* in TEXT */
    } words[NAME_SEARCH_WORDS];
    char text[NAME_SEARCH_FOLDED];
} name_search_t;

/* Returns DFS_EINVAL if TEXT is too long, or has no word or too many. */
int name_search_init (name_search_t *self, const void *text, size_t len,
                      dfs_error_t *err);
bool name_search_matches (const name_search_t *self, const void *name, size_t len);

#endif
