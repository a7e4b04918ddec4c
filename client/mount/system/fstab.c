/* SPDX-License-Identifier: MPL-2.0 */
/* Lines are parsed one at a time, because getmntent(3) skips the comments that an edit
 * must keep. */
#include "client/mount/system/fstab.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/io.h"
#include "common/memory.h"

char *fstab_resolve (const char *path)
{
    char *copy = memory_printf ("%s%s", *path == '/' ? "" : "./", path);

    for (size_t n = strlen (copy); n > 1 && copy[n - 1] == '/';)
        copy[--n] = 0;
    /* Resolve the longest prefix that exists, and append the rest. */
    for (const char *rest = strchr (copy, 0); rest;
         rest = memrchr (copy, '/', (size_t)(rest - copy))) {
        char *prefix = memory_printf ("%.*s", (int)(rest - copy), copy), real[PATH_MAX];
        bool exists = realpath (prefix, real) != NULL;

        free (prefix);
        if (exists) {
            char *result = memory_printf ("%s%s", real, rest + (*rest && !real[1]));
            free (copy);
            return result;
        }
    }
    return copy;
}

static bool parse (char *line, fstab_entry_t *entry)
{
    FILE *file = fmemopen (line, strlen (line), "r");

    assert (file);
    bool valid = getmntent_r (file, &entry->fields, entry->text, sizeof entry->text);
    fclose (file);
    return valid;
}

static bool is_entry_for (char *line, const char *dir, bool resolve)
{
    fstab_entry_t entry;

    if (!parse (line, &entry) || *entry.fields.mnt_dir != '/')
        return false;
    /* Resolving the path of an unrelated mount could block on its server. */
    char *real = resolve && fstab_is_dfs (&entry.fields)
                     ? fstab_resolve (entry.fields.mnt_dir)
                     : NULL;
    const char *path = real ? real : entry.fields.mnt_dir;
    size_t n = strlen (dir);
    bool same = strncmp (path, dir, n) == 0 && !path[n + strspn (path + n, "/")];
    free (real);
    return same;
}

bool fstab_find (const char *table, const char *dir, fstab_entry_t *entry)
{
    FILE *file = fopen (table, "re");
    char *line = NULL;
    size_t size = 0;
    bool found = false;

    if (!file)
        return false;
    while (getline (&line, &size, file) > 0)
        if (is_entry_for (line, dir, strcmp (table, FSTAB) == 0))
            found = parse (line, entry);
    free (line);
    fclose (file);
    return found;
}

bool fstab_is_dfs (const struct mntent *fields)
{
    return strcmp (fields->mnt_type, "dfs") == 0 ||
           strcmp (fields->mnt_type, "fuse.dfs") == 0;
}

bool fstab_has_option (const char *list, const char *option)
{
    char *all = memory_printf (",%s,", list), *one = memory_printf (",%s,", option);
    bool found = strstr (all, one) != NULL;

    free (all);
    free (one);
    return found;
}

char *fstab_format (const char *source, const char *dir, const char *options)
{
    const char *const fields[] = {source, dir, "dfs", options, NULL};
    char *line = NULL;
    size_t len;
    FILE *out = open_memstream (&line, &len);

    assert (out);
    for (const char *const *field = fields; *field; field++) {
        for (const char *p = *field; *p; p++)
            fprintf (out, strchr (" \t\n\\", *p) ? "\\%03o" : "%c", *p);
        fputc (' ', out);
    }
    fputs ("0 0\n", out);
    fclose (out);
    return line;
}

/* The new line keeps the position of the old one, because later lines may depend on it.
 */
static void copy_lines (FILE *in, FILE *out, const char *dir, const char *new_line)
{
    char *line = NULL;
    size_t size = 0;

    while (in && getline (&line, &size, in) > 0)
        if (is_entry_for (line, dir, true)) {
            fputs (new_line, out);
            new_line = "";
        } else
            fprintf (out, "%s%s", line, strchr (line, '\n') ? "" : "\n");
    fputs (new_line, out);
    free (line);
}

int fstab_replace (const char *dir, const char *line, dfs_error_t *err)
{
    struct stat st = {.st_mode = 0644};
    FILE *in = fopen (FSTAB, "re");

    if (!in && errno != ENOENT)
        return fail_errno (err, "cannot read %s", FSTAB);
    char *path = fstab_resolve (FSTAB), *text = NULL;
    size_t len;
    FILE *out = open_memstream (&text, &len);
    assert (out);
    copy_lines (in, out, dir, line);
    fclose (out);
    int rc = in && (!feof (in) || fstat (fileno (in), &st) < 0)
                 ? fail_errno (err, "cannot read %s", FSTAB)
                 : io_replace (path, text, len, st.st_mode & 0777, err);
    if (in)
        fclose (in);
    free (text);
    free (path);
    return rc;
}
