/* SPDX-License-Identifier: MPL-2.0 */
/* Translates text that is stored in the metadata into the text that users see.
 *
 * The metadata contains the error text of each refused request, the text of each audit
 * record, and the reason why reclaim is paused. The state hash covers these records.
 * Every broker writes the first two itself when it applies a log entry, and the same
 * happens when a backup is restored. A broker that worded one of them differently from
 * an older release would therefore be reported as corrupt.
 *
 * For this reason, NEVER CHANGE a text that namespace_apply can return as a refusal or
 * write to the audit log. That includes the errors of msgs/path.c, keys_check_user and
 * keys_check_guest, and the output of units_format_size and units_format_duration. Add
 * or change a row in reword_rows.c instead. The errors of broken() are exempt, because
 * they occur only on a broker whose metadata has failed. List each new stored text in
 * t/data/stored-texts, so that t/7020-stored-texts.t guards it.
 *
 * Plain functions, any thread. */
#ifndef BROKER_NAMESPACE_DB_REWORD_H
#define BROKER_NAMESPACE_DB_REWORD_H

#include "common/arena.h"
#include "msgs/entry.pb-c.h"

/* STORED must match the entire text. In it, %w matches one word and %s matches any
 * text, each as little as possible. In SHOWN, %1 to %9 insert these matches. The first
 * matching row applies, and a row of NULLs ends the table. */
typedef struct reword_row {
    const char *stored;
    const char *shown;
} reword_row_t;

extern const reword_row_t reword_errors[], reword_audit[], reword_holds[];

/* Returns the text to show for STORED, or a copy of STORED if none of ROWS matches. The
 * result is allocated from ARENA, and is NULL if ARENA is full. */
char *reword (arena_t *arena, const reword_row_t *rows, const char *stored);
/* As reword with reword_errors, but also translates the cause of a failed restore. */
char *reword_error (arena_t *arena, const char *stored);
/* Replaces the texts of RESULT, which must not be stored afterward. */
void reword_result (arena_t *arena, Dfs__OpResult *result);

/* Returns the stored text of a refusal that consists only of CODE. Unlike
 * dfs_error_text, it is the same in every release. */
const char *reword_stored_code (int code);

#endif
