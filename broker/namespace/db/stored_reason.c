/* SPDX-License-Identifier: MPL-2.0 */
/* Chooses the stored form of a reason by the format level, and words both forms. */
#include "broker/namespace/db/stored_reason.h"

#include <string.h>

#include "msgs/features.h"

void stored_reason_set (uint32_t level, arena_t *arena, const dfs_error_t *why,
                        char **text, Dfs__Reason **reason)
{
    char frozen[sizeof why->text];

    if (level >= FEATURE_REASONS) {
        *reason = reason_of_error (why, arena_allocator (arena));
        return;
    }
    /* As in older releases, only the text counts against the budget of ARENA. */
    Dfs__Reason *found = reason_of_error (why, NULL);
    const char *stored =
        found ? reason_format_frozen (found, frozen, sizeof frozen) : why->text;
    *text = arena_dup (arena, stored, strlen (stored));
    if (found)
        dfs__reason__free_unpacked (found, NULL);
}

uint32_t stored_reason_show (enum reason_group group, const char *text,
                             const Dfs__Reason *reason, char out[REASON_TEXT_SIZE])
{
    if (!reason)
        return reason_translate (group, text ? text : "", out);
    reason_format (reason, out, REASON_TEXT_SIZE);
    return reason->number;
}

static void show_refusal (arena_t *arena, int code, char **text, Dfs__Reason **reason)
{
    Dfs__Reason sent = DFS__REASON__INIT;
    char buffer[REASON_TEXT_SIZE];

    sent.number = stored_reason_show (REASONS_REFUSAL, *text, *reason, buffer);
    const char *shown = buffer[0] ? buffer : dfs_error_text (code);
    *text = arena_dup (arena, shown, strlen (shown));
    *reason = sent.number ? arena_dup (arena, &sent, sizeof sent) : NULL;
}

void stored_reason_show_result (arena_t *arena, Dfs__OpResult *result)
{
    static char none[] = "";

    if (result->code < 0)
        show_refusal (arena, result->code, &result->text, &result->reason);
    for (size_t i = 0; result->restore && i < result->restore->n_notes; i++) {
        Dfs__RestoreNote *note = result->restore->notes[i];
        show_refusal (arena, note->code, &note->text, &note->reason);
        if (!note->text) /* ARENA is full, but clients require the field */
            note->text = none;
    }
}
