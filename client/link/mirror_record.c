/* SPDX-License-Identifier: MPL-2.0 */
#include "client/link/mirror_record.h"

#include <assert.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/error.h"
#include "common/hash/digest.h"

#define RECORD_MAX (64 * 1024)

/* --- as text --- */

static const struct {
    const char *key;
    size_t offset;
    bool text;
} fields[] = {
#define TEXT(name)   {#name, offsetof (mirror_record_t, name), true}
#define NUMBER(name) {#name, offsetof (mirror_record_t, name), false}
    TEXT (path),         TEXT (cluster),      TEXT (source),    TEXT (hours),
    TEXT (trouble),      TEXT (id),           NUMBER (version), NUMBER (time_ns),
    NUMBER (bandwidth),  NUMBER (remove_max), NUMBER (seen_ns), NUMBER (files_left),
    NUMBER (bytes_left), NUMBER (rate),       NUMBER (whole),   NUMBER (check),
    NUMBER (omitted),
};
#define N_FIELDS (sizeof fields / sizeof *fields)

static const struct {
    const char *key;
    size_t offset;
} flags[] = {
#define FLAG(name) {#name, offsetof (mirror_record_t, name)}
    FLAG (home),
    FLAG (spread),
    FLAG (lost),
    FLAG (late),
    FLAG (people),
};
#define N_FLAGS (sizeof flags / sizeof *flags)

static char **text_at (mirror_record_t *tree, size_t i)
{
    return (char **)(void *)((char *)tree + fields[i].offset);
}

static uint64_t *number_at (mirror_record_t *tree, size_t i)
{
    return (uint64_t *)(void *)((char *)tree + fields[i].offset);
}

static bool *flag_at (mirror_record_t *tree, size_t i)
{
    return (bool *)(void *)((char *)tree + flags[i].offset);
}

void mirror_record_set_text (char **field, const char *text)
{
    char *copy = text ? strdup (text) : NULL;

    assert (copy || !text);
    free (*field);
    *field = copy;
}

void mirror_record_clear (mirror_record_t *tree)
{
    for (size_t i = 0; i < N_FIELDS; i++)
        if (fields[i].text)
            free (*text_at (tree, i));
    *tree = (mirror_record_t){0};
}

/* Names need be no UTF-8, which JSON is: those are hexadecimal digits. */
static json_t *text_json (const char *text)
{
    json_t *value = json_string (text);

    if (value)
        return value;
    char *hex = malloc (2 * strlen (text) + 1);
    assert (hex);
    digest_hex ((const uint8_t *)text, strlen (text), hex);
    value = json_pack ("{s:s}", "hex", hex);
    assert (value);
    free (hex);
    return value;
}

static void take_text (char **field, const json_t *value)
{
    const char *hex = json_string_value (json_object_get (value, "hex"));

    if (json_is_string (value))
        mirror_record_set_text (field, json_string_value (value));
    if (!hex)
        return;
    size_t len = strlen (hex) / 2;
    char *text = calloc (1, len + 1);
    assert (text);
    if (digest_unhex (hex, (uint8_t *)text, len) == 0)
        mirror_record_set_text (field, text);
    free (text);
}

static int parse (const char *text, size_t len, mirror_record_t *tree, dfs_error_t *err)
{
    json_t *o = json_loadb (text, len, 0, NULL);

    for (size_t i = 0; i < N_FIELDS; i++) {
        const json_t *value = json_object_get (o, fields[i].key);
        if (fields[i].text)
            take_text (text_at (tree, i), value);
        else if (json_is_integer (value))
            *number_at (tree, i) = (uint64_t)json_integer_value (value);
    }
    for (size_t i = 0; i < N_FLAGS; i++)
        *flag_at (tree, i) = json_is_true (json_object_get (o, flags[i].key));
    json_decref (o);
    return tree->path && tree->cluster && tree->source
               ? 0
               : fail (err, DFS_EDAMAGED, "malformed mirror record");
}

static char *print (mirror_record_t *tree)
{
    json_t *o = json_object ();

    for (size_t i = 0; i < N_FIELDS; i++)
        if (fields[i].text && *text_at (tree, i))
            json_object_set_new (o, fields[i].key, text_json (*text_at (tree, i)));
        else if (!fields[i].text && *number_at (tree, i))
            json_object_set_new (o, fields[i].key,
                                 json_integer ((json_int_t)*number_at (tree, i)));
    for (size_t i = 0; i < N_FLAGS; i++)
        if (*flag_at (tree, i))
            json_object_set_new (o, flags[i].key, json_true ());
    char *text = json_dumps (o, JSON_INDENT (2));
    assert (text);
    json_decref (o);
    return text;
}

/* --- in the cluster --- */

char *mirror_record_file (const char *path)
{
    uint8_t digest[32];
    char hex[65], *file = NULL;

    digest_sha256 (path, strlen (path), digest);
    digest_hex (digest, 16, hex);
    if (asprintf (&file, MIRROR_RECORD_DIR "/%s", hex) < 0)
        abort ();
    return file;
}

static int load_file (dfs_t *dfs, const char *file, mirror_record_t *tree, dfs_error_t *err)
{
    dfs_get_item_t item = {.source = file, .length = UINT64_MAX};
    dfs_error_t why = {0};
    void *text = NULL;
    int rc = dfs_get_memory (dfs, &item, RECORD_MAX, &text, &why);

    *tree = (mirror_record_t){0};
    if (rc == 0)
        rc = parse (text, item.size, tree, &why);
    free (text);
    tree->record = item.version;
    if (rc == 0)
        return 0;
    mirror_record_clear (tree);
    return fail (err, rc, "%s: %s", file, why.text);
}

int mirror_record_load (dfs_t *dfs, const char *path, mirror_record_t *tree, dfs_error_t *err)
{
    char *file = mirror_record_file (path);
    int rc = load_file (dfs, file, tree, err);

    free (file);
    return rc == DFS_ENOENT
               ? fail (err, rc, "%s is neither a mirror nor the primary of a mirror",
                       path)
               : rc;
}

int mirror_record_save (dfs_t *dfs, mirror_record_t *tree, dfs_error_t *err)
{
    char *file = mirror_record_file (tree->path), *text = print (tree);
    dfs_put_item_t item = {
        .dest = file, .mode = 0644, .mtime_ns = UINT64_MAX, .if_version = tree->record};
    const dfs_put_options_t options = {
        .flags = tree->record ? DFS_PUT_REPLACE : DFS_PUT_CREATE | DFS_PUT_PARENTS};
    int rc = dfs_put_memory (dfs, &item, text, strlen (text), &options, err);

    if (rc == 0)
        tree->record = item.version;
    free (text);
    free (file);
    return rc;
}

int mirror_record_remove (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    char *file = mirror_record_file (path);
    int rc = dfs_unlink (dfs, file, false, err);

    free (file);
    return rc;
}

int mirror_record_update (dfs_t *dfs, const char *path,
                 int (*change) (mirror_record_t *tree, void *arg, dfs_error_t *err), void *arg,
                 dfs_error_t *err)
{
    int rc = DFS_ECONFLICT;

    for (int i = 0; i < MIRROR_RECORD_TRIES && rc == DFS_ECONFLICT; i++) {
        mirror_record_t tree;
        rc = mirror_record_load (dfs, path, &tree, err);
        if (rc < 0)
            return rc;
        rc = change (&tree, arg, err);
        if (rc < 0) {
            mirror_record_clear (&tree);
            return rc;
        }
        rc = mirror_record_save (dfs, &tree, err);
        mirror_record_clear (&tree);
    }
    return rc;
}

typedef struct names {
    char **all;
    size_t n;
} names_t;

static int keep (const char *name, const dfs_stat_t *st, void *arg)
{
    names_t *names = arg;

    if (st->type != DFS_FILE)
        return 0;
    names->all = realloc (names->all, (names->n + 1) * sizeof *names->all);
    assert (names->all);
    if (asprintf (&names->all[names->n++], MIRROR_RECORD_DIR "/%s", name) < 0)
        abort ();
    return 0;
}

static int by_path (const void *a, const void *b)
{
    return strcmp (((const mirror_record_t *)a)->path, ((const mirror_record_t *)b)->path);
}

int mirror_records_load (dfs_t *dfs, mirror_records_t *trees, dfs_error_t *err)
{
    names_t names = {0};
    int rc = dfs_list (dfs, MIRROR_RECORD_DIR, NULL, keep, &names, err);

    *trees = (mirror_records_t){0};
    if (rc == DFS_ENOENT) /* there was never one */
        return 0;
    trees->all = calloc (names.n + 1, sizeof *trees->all);
    assert (trees->all);
    for (size_t i = 0; i < names.n; i++) {
        if (rc == 0)
            rc = load_file (dfs, names.all[i], &trees->all[trees->n], err);
        if (rc == 0)
            trees->n++;
        else if (rc == DFS_ENOENT) /* it went meanwhile */
            rc = 0;
        free (names.all[i]);
    }
    free (names.all);
    if (trees->n > 1)
        qsort (trees->all, trees->n, sizeof *trees->all, by_path);
    if (rc < 0)
        mirror_records_clear (trees);
    return rc;
}

void mirror_records_clear (mirror_records_t *trees)
{
    for (size_t i = 0; i < trees->n; i++)
        mirror_record_clear (&trees->all[i]);
    free (trees->all);
    *trees = (mirror_records_t){0};
}
