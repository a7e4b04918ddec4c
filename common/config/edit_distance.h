/* SPDX-License-Identifier: MPL-2.0 */
/* Measures the similarity of two names, to recognize typing errors. Any thread may call
 * the function. */
#ifndef COMMON_CONFIG_EDIT_DISTANCE_H
#define COMMON_CONFIG_EDIT_DISTANCE_H

#include <stddef.h>

#define EDIT_DISTANCE_MAX 64

/* Counts the insertions, deletions, substitutions and transpositions that turn A into
 * B. Returns EDIT_DISTANCE_MAX if a length reaches that value. */
size_t edit_distance (const char *a, size_t a_len, const char *b, size_t b_len);

#endif
