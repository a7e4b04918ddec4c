/* SPDX-License-Identifier: MPL-2.0 */
#include "client/tool/broker/report.h"

#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

static bool add_fields (json_t *report, char *rest)
{
    while (rest) {
        const char *key = strsep (&rest, "= "), *text = strsep (&rest, " ");
        if (!text || json_object_get (report, key))
            return false;
        errno = 0;
        const json_int_t number = strtoll (text, NULL, 10);
        const bool is_number = *text && !errno && !text[strspn (text, "0123456789")];
        json_t *value = strcmp (key, "voters") == 0 ? json_string (text)
                        : is_number                 ? json_integer (number)
                                                    : NULL;
        if (json_object_set_new (report, key, value) < 0)
            return false;
    }
    return true;
}

json_t *report_parse (json_t *report, const char *text, const char *prefix,
                      const char *key)
{
    char *copy = memory_strdup (text), *rest = copy;
    char *start = memory_printf ("%s%s%s", prefix, *prefix ? " " : "", key);
    const size_t len = strlen (start);

    for (char *line; report && (line = strsep (&rest, "\n"));)
        if (strncmp (line, start, len) == 0 && strchr ("= ", line[len]) &&
            (!rest || !add_fields (report, line + len - strlen (key)))) {
            json_decref (report);
            report = NULL;
        }
    free (start);
    free (copy);
    return report;
}
