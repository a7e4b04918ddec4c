/* SPDX-License-Identifier: MPL-2.0 */
/* Extracts values from a JSON file. Tests that wait for a condition poll many times a
 * second, and an interpreter takes too long to start for that.
 *
 * "json PATH FILE" prints one value. PATH consists of keys, as in workers.w1.state. An
 * array element is selected by its index or its "name".
 *
 * "json PATH FILE KEY..." prints a line for each element of the array at PATH, with the
 * values of these keys. An empty PATH selects the whole file. */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static json_t *element (json_t *array, const char *key)
{
    char *end;
    unsigned long n = strtoul (key, &end, 10);
    size_t i;
    json_t *o;

    if (!*end)
        return json_array_get (array, n);
    json_array_foreach (array, i, o)
    {
        const char *name = json_string_value (json_object_get (o, "name"));
        if (name && strcmp (name, key) == 0)
            return o;
    }
    return NULL;
}

static void print (const json_t *v)
{
    if (json_is_string (v))
        fputs (json_string_value (v), stdout);
    else if (v && !json_is_null (v))
        json_dumpf (v, stdout,
                    JSON_ENCODE_ANY | JSON_SORT_KEYS | JSON_COMPACT |
                        JSON_REAL_PRECISION (15));
}

static void print_rows (const json_t *array, char **keys)
{
    size_t i;
    json_t *o;

    json_array_foreach (array, i, o) for (char **key = keys; *key; key++)
    {
        print (json_object_get (o, *key));
        putchar (key[1] ? ' ' : '\n');
    }
}

int main (int argc, char **argv)
{
    json_error_t error;
    json_t *v = argc >= 3 ? json_load_file (argv[2], 0, &error) : NULL;
    char *rest = argc >= 3 && argv[1][0] ? argv[1] : NULL, *key = NULL;

    if (!v) {
        fprintf (stderr, "json: %s\n", argc >= 3 ? error.text : "PATH FILE [KEY...]");
        return 2;
    }
    while (v && (key = strsep (&rest, ".")))
        v = json_is_array (v) ? element (v, key) : json_object_get (v, key);
    if (!v || json_is_null (v)) {
        fprintf (stderr, "json: no %s\n", key ? key : "value");
        return 1;
    }
    if (argc > 3) {
        print_rows (v, argv + 3);
        return 0;
    }
    print (v);
    putchar ('\n');
    return 0;
}
