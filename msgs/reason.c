/* SPDX-License-Identifier: MPL-2.0 */
/* Expands the table of reasons, builds their arguments, and keeps them in errors. */
#include "msgs/reason.h"

#include <string.h>

/* The longest text argument in any reason, and in the reason of an error. The frozen
 * texts show no more than this. */
enum { ARGUMENT_MAX = 1024, ERROR_ARGUMENT_MAX = 300 };

#define TYPE(i, type) REASON_TYPE_##type,
#define TYPES(...)    REASON_EACH (TYPE, _, __VA_ARGS__)
/* The last column of a row is a string, or one of these two markers. */
#define FROZEN     1
#define NOT_FROZEN 0L
#define ROW(number, NAME, types, wording, frozen)                                      \
    {(number),                                                                         \
     #NAME,                                                                            \
     {TYPES types},                                                                    \
     (wording),                                                                        \
     _Generic((frozen), int                                                            \
              : (wording), long                                                        \
              : NULL, default                                                          \
              : (frozen))},

const reason_row_t reason_rows[] = {REASON_TABLE (ROW)};
const size_t reason_n_rows = sizeof reason_rows / sizeof reason_rows[0];

const reason_row_t *reason_row (uint32_t number)
{
    for (size_t i = 0; i < reason_n_rows; i++)
        if (reason_rows[i].number == number)
            return &reason_rows[i];
    return NULL;
}

/* --- arguments --- */

Dfs__ReasonArgument *reason_set_optional (Dfs__ReasonArgument *out,
                                          reason_optional_t value)
{
    dfs__reason_argument__init (out);
    out->has_number = value.present;
    out->number = value.present ? value.value : 0;
    return out;
}

Dfs__ReasonArgument *reason_set_number (Dfs__ReasonArgument *out, uint64_t value)
{
    return reason_set_optional (out, reason_if (true, value));
}

Dfs__ReasonArgument *reason_set_path (Dfs__ReasonArgument *out, reason_path_t value)
{
    reason_set_optional (out, reason_if (value.base != 0, value.base));
    out->has_text = true;
    out->text.data = value.path.data;
    out->text.len = value.path.len < ARGUMENT_MAX ? value.path.len : ARGUMENT_MAX;
    return out;
}

Dfs__ReasonArgument *reason_set_bytes (Dfs__ReasonArgument *out,
                                       ProtobufCBinaryData value)
{
    return reason_set_path (out, reason_path (0, value.data, value.len));
}

Dfs__ReasonArgument *reason_set_string (Dfs__ReasonArgument *out, const char *value)
{
    return value ? reason_set_path (out, reason_path (0, value, strlen (value)))
                 : reason_set_optional (out, reason_if (false, 0));
}

Dfs__ReasonArgument *reason_set_cause (Dfs__ReasonArgument *out, Dfs__Reason *value)
{
    dfs__reason_argument__init (out);
    out->cause = value;
    return out;
}

/* --- errors --- */

int reason_fail (dfs_error_t *err, int code, Dfs__Reason *reason)
{
    uint8_t packed[ERROR_DETAILS_MAX];

    if (!err)
        return code;
    for (size_t i = 0; i < reason->n_arguments; i++)
        if (reason->arguments[i]->text.len > ERROR_ARGUMENT_MAX)
            reason->arguments[i]->text.len = ERROR_ARGUMENT_MAX;
    err->code = code;
    reason_format (reason, err->text, sizeof err->text);
    if (dfs__reason__get_packed_size (reason) > sizeof packed)
        reason->n_arguments = 0;
    error_set_reason (err, reason->number, packed, dfs__reason__pack (reason, packed));
    return code;
}

Dfs__Reason *reason_of_error (const dfs_error_t *err, ProtobufCAllocator *allocator)
{
    const uint8_t *packed;
    const size_t len = error_details (err, &packed);

    return len ? dfs__reason__unpack (allocator, len, packed) : NULL;
}
