/* SPDX-License-Identifier: MPL-2.0 */
#include <ctype.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "common/units.h"

typedef struct unit {
    const char *name;
    uint64_t factor;
} unit_t;

#define DAY            (24 * 3600 * SEC)
#define DECIMALS_SCALE 1000000000ULL /* further decimals are ignored */

typedef struct quantity {
    const unit_t *units; /* ends with a NULL name */
    int (*compare) (const char *a, const char *b, size_t len);
    bool adds_up; /* several terms may follow each other, as in "1h30m" */
    const char *description;
} quantity_t;

static const unit_t size_units[] = {
    {"", 1},
    {"B", 1},
    {"K", KIB},
    {"KiB", KIB},
    {"KB", 1000},
    {"M", MIB},
    {"MiB", MIB},
    {"MB", 1000000},
    {"G", GIB},
    {"GiB", GIB},
    {"GB", 1000000000},
    {"T", 1ULL << 40},
    {"TiB", 1ULL << 40},
    {"TB", 1000000000000},
    {"P", 1ULL << 50},
    {"PiB", 1ULL << 50},
    {"PB", 1000000000000000},
    {NULL, 0},
};
/* The case matters here, because "1M" could mean a month. */
static const unit_t time_units[] = {
    {"ns", 1},       {"us", 1000},      {"ms", MS},        {"s", SEC},
    {"m", 60 * SEC}, {"min", 60 * SEC}, {"h", 3600 * SEC}, {"d", DAY},
    {"w", 7 * DAY},  {"y", 365 * DAY},  {NULL, 0},
};

/* Reads the unit at *TEXT and advances past it. Returns its factor, or 0. */
static uint64_t scan_unit (const quantity_t *quantity, const char **text)
{
    const char *name = *text + strspn (*text, " ");
    size_t len = strcspn (name, "0123456789 ");

    *text = name + len;
    for (const unit_t *unit = quantity->units; unit->name; unit++)
        if (strlen (unit->name) == len &&
            quantity->compare (unit->name, name, len) == 0)
            return unit->factor;
    return 0;
}

/* Adds the number and unit at *TEXT to *SUM, and advances past them. A fraction is
 * rounded up, because 0 often means "no limit". */
static int add_term (const quantity_t *quantity, const char **text, uint64_t *sum)
{
    uint64_t whole = 0, fraction = 0, scale = 1;
    const char *p = *text;

    if (!isdigit ((unsigned char)*p))
        return DFS_EINVAL;
    for (; isdigit ((unsigned char)*p); p++) {
        if (whole > (UINT64_MAX - 9) / 10)
            return DFS_ETOOBIG;
        whole = whole * 10 + (uint64_t)(*p - '0');
    }
    if (*p == '.' && isdigit ((unsigned char)p[1]))
        for (p++; isdigit ((unsigned char)*p); p++)
            if (scale < DECIMALS_SCALE) {
                fraction = fraction * 10 + (uint64_t)(*p - '0');
                scale *= 10;
            }
    uint64_t factor = scan_unit (quantity, &p);
    if (factor == 0 || (factor == 1 && scale > 1))
        return DFS_EINVAL;
    *text = p;
    fraction =
        factor / scale * fraction + (factor % scale * fraction + scale - 1) / scale;
    return __builtin_mul_overflow (whole, factor, &whole) ||
                   __builtin_add_overflow (whole, fraction, &whole) ||
                   __builtin_add_overflow (*sum, whole, sum)
               ? DFS_ETOOBIG
               : 0;
}

static int parse (const quantity_t *quantity, const char *text, uint64_t *out,
                  dfs_error_t *err)
{
    const char *rest = text;
    uint64_t sum = 0;
    int rc;

    while ((rc = add_term (quantity, &rest, &sum)) == 0 && *rest && quantity->adds_up)
        rest += strspn (rest, " ");
    if (rc == DFS_ETOOBIG)
        return fail (err, DFS_EINVAL, "'%s' is too large", text);
    if (rc < 0 || *rest)
        return fail (err, DFS_EINVAL, "'%s' is not a %s", text, quantity->description);
    *out = sum;
    return 0;
}

int units_parse_size (const char *text, uint64_t *bytes, dfs_error_t *err)
{
    static const quantity_t size = {size_units, strncasecmp, false,
                                    "size (such as 4096, 500M, 3GB or 1.5GiB)"};

    return parse (&size, text, bytes, err);
}

int units_parse_duration (const char *text, uint64_t *ns, dfs_error_t *err)
{
    static const quantity_t duration = {
        time_units, strncmp, true,
        "duration (a number with ms, s, m, h, d, w or y, such as 90m or 1h30m)"};

    return parse (&duration, text, ns, err);
}

const char *units_format_size (char *buf, size_t cap, uint64_t bytes)
{
    static const char *const names[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
    if (bytes < 1024) {
        snprintf (buf, cap, "%" PRIu64 " B", bytes);
        return buf;
    }
    double value = (double)bytes;
    size_t i = 0;
    while (value >= 1024 && i < 5) {
        value /= 1024;
        i++;
    }
    snprintf (buf, cap,
              value < 10    ? "%.2f %s"
              : value < 100 ? "%.1f %s"
                            : "%.0f %s",
              value, names[i]);
    return buf;
}

const char *units_format_duration (char *buf, size_t cap, uint64_t ns)
{
    uint64_t s = ns / SEC;
    if (ns < MS)
        snprintf (buf, cap, "%" PRIu64 "us", ns / 1000);
    else if (ns < SEC)
        snprintf (buf, cap, "%" PRIu64 "ms", (uint64_t)(ns / MS));
    else if (s < 60)
        snprintf (buf, cap, "%.1fs", (double)ns / (double)SEC);
    else if (s < 3600)
        snprintf (buf, cap, "%" PRIu64 "m%02us", s / 60, (unsigned)(s % 60));
    else if (s < 24 * 3600)
        snprintf (buf, cap, "%" PRIu64 "h%02um", s / 3600, (unsigned)(s / 60 % 60));
    else
        snprintf (buf, cap, "%" PRIu64 "d%02uh", s / 86400, (unsigned)(s / 3600 % 24));
    return buf;
}
