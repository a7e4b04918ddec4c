/* SPDX-License-Identifier: MPL-2.0 */
/* Compares the folded forms of a name and of the words. The folding uses only the
 * character tables of libunistring, whose functions for strings are too slow. */
#include "common/name_search.h"

#include <string.h>
#include <unicase.h>
#include <unictype.h>
#include <uninorm.h>
#include <unistr.h>

/* Unicode does not decompose the letters with a stroke. */
static ucs4_t plain_letter (ucs4_t c)
{
    return c == 0xf8 ? 'o' : c == 0x111 ? 'd' : c == 0x142 ? 'l' : c;
}

/* Appends the folded form of C to the N bytes in OUT, and returns the new length. */
static size_t fold_character (ucs4_t c, uint8_t *out, size_t n)
{
    ucs4_t parts[UC_DECOMPOSITION_MAX_LENGTH];
    int tag;
    const int len = uc_decomposition (c, &tag, parts);

    for (int i = 0; i < len; i++)
        n = fold_character (parts[i], out, n);
    if (len >= 0 || n + 4 > NAME_SEARCH_FOLDED || uc_combining_class (c) != UC_CCC_NR ||
        uc_is_property_default_ignorable_code_point (c))
        return n;
    c = uc_tolower (uc_toupper (c)); /* also unites the two forms of sigma, and of i */
    if (c == 0xdf)                   /* the sharp s */
        return fold_character ('s', out, fold_character ('s', out, n));
    return n + (size_t)u8_uctomb (out + n, plain_letter (c), 4);
}

/* Writes TEXT in lower case and without accents to OUT, and returns its length. */
static size_t fold (const uint8_t *text, size_t len, char out[NAME_SEARCH_FOLDED])
{
    size_t n = 0;

    for (const uint8_t *end = text + len; text < end && n < NAME_SEARCH_FOLDED;) {
        ucs4_t c = *text;
        if (c < 0x80) {
            out[n++] = (char)(c - 'A' < 26 ? c + ('a' - 'A') : c);
            text++;
            continue;
        }
        const int size = u8_mbtoucr (&c, text, (size_t)(end - text));
        n = fold_character (size > 0 ? c : *text, (uint8_t *)out, n);
        text += size > 0 ? size : 1;
    }
    return n;
}

int name_search_init (name_search_t *self, const void *text, size_t len,
                      dfs_error_t *err)
{
    const size_t n = len <= NAME_SEARCH_MAX ? fold (text, len, self->text) : 0;
    size_t words = 0;

    for (size_t at = 0, start = 0; at <= n; at++) {
        if (at < n && (uint8_t)self->text[at] > ' ')
            continue;
        if (at > start && words++ < NAME_SEARCH_WORDS)
            self->words[words - 1] = (struct name_search_word){start, at - start};
        start = at + 1;
    }
    if (words == 0 || words > NAME_SEARCH_WORDS)
        return fail (err, DFS_EINVAL,
                     "the search text must have 1 to %d words, and at most %d bytes",
                     NAME_SEARCH_WORDS, NAME_SEARCH_MAX);
    self->n_words = words;
    return 0;
}

static bool word_matches (const char *word, size_t len, const char *name, size_t n)
{
    const char *const word_end = word + len, *const end = name + n;
    const char *star = memchr (word, '*', len);

    if (!star)
        return memmem (name, n, word, len) != NULL;
    /* The earliest position of each part leaves the most for the next parts. */
    for (bool first = true; star; first = false) {
        len = (size_t)(star - word);
        const char *found = memmem (name, (size_t)(end - name), word, len);
        if (!found || (first && found != name))
            return false;
        name = found + len;
        word = star + 1;
        star = memchr (word, '*', (size_t)(word_end - word));
    }
    len = (size_t)(word_end - word);
    return len <= (size_t)(end - name) && memcmp (end - len, word, len) == 0;
}

bool name_search_matches (const name_search_t *self, const void *name, size_t len)
{
    char folded[NAME_SEARCH_FOLDED];
    const size_t n = self->n_words ? fold (name, len, folded) : 0;

    for (size_t i = 0; i < self->n_words; i++)
        if (!word_matches (self->text + self->words[i].start, self->words[i].len,
                           folded, n))
            return false;
    return true;
}
