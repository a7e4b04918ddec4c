/* SPDX-License-Identifier: MPL-2.0 */
/* A reason is a message in the form of a number and typed arguments. The metadata
 * stores reasons, so that their wording can change, and code tests the number instead
 * of searching a text. reason_table.h lists all reasons. The module has no state, and
 * any thread may call it. */
#ifndef MSGS_REASON_H
#define MSGS_REASON_H

#include <stdbool.h>
#include <stdint.h>

#include "common/arena.h"
#include "common/error.h"
#include "msgs/entry.pb-c.h"
#include "msgs/reason_arguments.h"
#include "msgs/reason_table.h"

#define REASON_NUMBER(number, NAME, types, ...)                                        \
    REASON_##NAME = (number),                                                          \
    REASON_##NAME##_SIGNATURE = REASON_SIGNATURE_OF_TYPES types,
enum { REASON_TABLE (REASON_NUMBER) };
#undef REASON_NUMBER

/* REASON (REASON_NAME, arguments...) returns a Dfs__Reason pointer that is valid until
 * the end of the enclosing block. It does not compile unless the arguments fit the row.
 */
#define REASON(...) REASON_MAKE (__VA_ARGS__)

/* Works like fail, with the wording of a reason as the text. ERR also keeps the reason:
 * `return fail_reason (err, DFS_ENOENT, REASON_NO_POLICY, id);`. */
#define fail_reason(err, code, ...) reason_fail ((err), (code), REASON (__VA_ARGS__))

/* Implements fail_reason. It shortens the arguments of REASON that are too long. */
int reason_fail (dfs_error_t *err, int code, Dfs__Reason *reason);
/* Returns the reason that ERR keeps, or NULL if it has none or ALLOCATOR fails. */
Dfs__Reason *reason_of_error (const dfs_error_t *err, ProtobufCAllocator *allocator);

typedef struct reason_row {
    uint32_t number;
    const char *name;
    uint8_t types[REASON_ARGUMENTS_MAX]; /* enum reason_type */
    const char *wording;
    const char *frozen; /* the text that format levels 1 to 3 store, or NULL */
} reason_row_t;

extern const reason_row_t reason_rows[];
extern const size_t reason_n_rows;

/* Returns the row of NUMBER, or NULL. */
const reason_row_t *reason_row (uint32_t number);

/* --- texts (reason_text.c) --- */

enum { REASON_TEXT_SIZE = 1200 };

/* The first number of each group of rows. */
enum reason_group { REASONS_REFUSAL = 1, REASONS_AUDIT = 10001, REASONS_PAUSE = 20001 };

/* Write the current or the frozen wording into the SIZE bytes of OUT, and return OUT.
 */
char *reason_format (const Dfs__Reason *reason, char *out, size_t size);
char *reason_format_frozen (const Dfs__Reason *reason, char *out, size_t size);

/* Writes the current wording of the frozen text STORED into OUT, and returns the number
 * of its reason. If no row of GROUP matches, it copies STORED and returns 0. */
uint32_t reason_translate (enum reason_group group, const char *stored,
                           char out[REASON_TEXT_SIZE]);

#endif
