/* SPDX-License-Identifier: MPL-2.0 */
/* Converts the values of options, and stores them as their rows describe. An invalid
 * value ends the program with a usage error. The functions run on the main thread. */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/tool/command/command.h"
#include "common/memory.h"
#include "common/units.h"

uint64_t tool_size (const char *option, const char *text)
{
    dfs_error_t err;
    uint64_t size = 0;
    if (units_parse_size (text, &size, &err) < 0)
        tool_usage ("%s: %s", option, err.text);
    return size;
}

uint64_t tool_number (const char *option, const char *text, uint64_t max)
{
    char *end;
    errno = 0;
    unsigned long long number = strtoull (text, &end, 10);
    if (*text < '0' || *text > '9' || *end)
        tool_usage ("%s: '%s' is not a number", option, text);
    if (errno || number > max)
        tool_usage ("%s: '%s' exceeds the maximum of %" PRIu64, option, text, max);
    return number;
}

uint64_t tool_duration (const char *option, const char *text, uint64_t unit,
                        uint64_t max)
{
    dfs_error_t err;
    uint64_t ns = 0;
    char limit[32];

    if (*text && !text[strspn (text, "0123456789")])
        return tool_number (option, text, max) * unit;
    if (units_parse_duration (text, &ns, &err) < 0)
        tool_usage ("%s: %s", option, err.text);
    if (ns > max * unit)
        tool_usage ("%s: '%s' exceeds the maximum of %s", option, text,
                    units_format_duration (limit, sizeof limit, max * unit));
    return ns;
}

uint32_t tool_timeout (const char *option, const char *text, uint32_t max_seconds)
{
    return (uint32_t)((tool_duration (option, text, SEC, max_seconds) + MS - 1) / MS);
}

static const char *format_bound (const tool_option_t *row, uint64_t bound,
                                 char text[32])
{
    const bool has_unit = row->type == TOOL_TYPE_SIZE && bound % KIB == 0;

    if (row->type == TOOL_TYPE_DURATION)
        return units_format_duration (text, 32, bound);
    if (has_unit && bound % MIB == 0)
        snprintf (text, 32, "%" PRIu64 "MiB", bound >> 20);
    else if (has_unit)
        snprintf (text, 32, "%" PRIu64 "KiB", bound >> 10);
    else
        snprintf (text, 32, "%" PRIu64, bound);
    return text;
}

static uint64_t convert (const tool_option_t *row, const char *option, const char *text)
{
    char min[32], max[32];
    dfs_error_t err;
    uint64_t number = 0;

    if (row->parse)
        return row->parse (option, text);
    if (row->none && strcmp (text, "none") == 0)
        return 0;
    if (row->type == TOOL_TYPE_NUMBER)
        number = tool_number (option, text, row->max);
    else if (row->type == TOOL_TYPE_SIZE)
        number = tool_size (option, text);
    else if (row->type == TOOL_TYPE_TIMEOUT)
        number = tool_timeout (option, text, (uint32_t)(row->max / 1000));
    else if (row->unit)
        number = tool_duration (option, text, row->unit, row->max / row->unit);
    else if (units_parse_duration (text, &number, &err) < 0)
        tool_usage ("%s: %s", option, err.text);
    if (number < row->min && row->hint)
        tool_usage ("%s must be at least %s; %s", option,
                    format_bound (row, row->min, min), row->hint);
    if (number == 0 && row->min == 1 && row->max == UINT64_MAX)
        tool_usage ("%s must be greater than 0", option);
    if (number < row->min || number > row->max)
        tool_usage ("%s must be between %s and %s", option,
                    format_bound (row, row->min, min),
                    format_bound (row, row->max, max));
    return number;
}

static void store (const tool_option_t *row, unsigned char *member, uint64_t number)
{
    for (size_t i = 0; i < row->width; i++, number >>= 8) {
        const size_t at =
            __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? row->width - 1 - i : i;
        member[at] =
            (unsigned char)(number | (row->type == TOOL_TYPE_BITS ? member[at] : 0));
    }
}

void *tool_args (tool_call_t *call, const char *type, size_t size)
{
    if (strcmp (type, "tool_common_t") == 0)
        return &tool_common;
    if (!call->args) {
        call->args = memory_zalloc (size);
        call->args_type = type;
    }
    assert (strcmp (call->args_type, type) == 0);
    return call->args;
}

void tool_apply_defaults (tool_call_t *call, const tool_option_t *options)
{
    /* Visiting every row makes a table with two structures fail on every use. */
    for (const tool_option_t *row = options; row; row = row->name ? row + 1 : NULL) {
        void *args = row->owner ? tool_args (call, row->owner, row->owner_size) : NULL;
        if (args && row->defaults)
            memcpy (args, row->defaults, row->owner_size);
    }
}

void tool_apply (tool_call_t *call, const tool_option_t *row, char *text)
{
    char option[TOOL_NAME_MAX];

    if (!row->owner)
        return;
    unsigned char *args = tool_args (call, row->owner, row->owner_size);
    snprintf (option, sizeof option, "--%s", row->name);
    if (row->type == TOOL_TYPE_TEXT) {
        const char *earlier;

        memcpy (&earlier, args + row->offset, sizeof earlier);
        if (row->once && earlier && strcmp (earlier, text) != 0)
            tool_usage ("%s accepts only one %s, but was repeated", option, row->value);
        memcpy (args + row->offset, &text, sizeof text);
    } else if (row->type != TOOL_TYPE_NONE)
        store (row, args + row->offset,
               row->value ? convert (row, option, text) : row->constant);
    if (row->also)
        *(bool *)(args + row->also - 1) = true;
    if (row->callback)
        row->callback (&(tool_value_t){args, option, text, row->constant});
}
