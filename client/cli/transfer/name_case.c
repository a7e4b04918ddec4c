/* SPDX-License-Identifier: MPL-2.0 */
/* Inode numbers cannot show that two names are one file, because FUSE drivers give each
 * spelling its own number. If two names differ only in case, this module therefore
 * tests their directory with a temporary file. */
#include "client/cli/transfer/name_case.h"

#include <errno.h>
#include <fcntl.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <wchar.h>
#include <wctype.h>

#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/memory.h"

typedef struct name_level {
    char *prefix;   /* the directory with its final slash, or "" */
    idset_t names;  /* the hashes of the exact and of the folded paths */
    bool sensitive; /* a test has shown that case matters here */
} name_level_t;

uint64_t name_case_key (const char *path)
{
    static locale_t utf8;
    const char *name = path_last (path), *end = name + strlen (name);
    uint64_t key = idset_text (1, path, (size_t)(name - path));

    if (!utf8)
        utf8 = newlocale (LC_CTYPE_MASK, "C.UTF-8", NULL);
    locale_t previous = uselocale (utf8);
    while (end > name && (end[-1] == '.' || end[-1] == ' '))
        end--;
    while (name < end) {
        wchar_t letter = (unsigned char)*name;
        size_t left = (size_t)(end - name);
        size_t len = letter < 0x80 ? 1 : mbrtowc (&letter, name, left, &(mbstate_t){0});
        key = map_hash (key + towupper ((wint_t)letter));
        name += len <= left ? len : 1;
    }
    uselocale (previous);
    return key;
}

/* Returns 1 if the directory DIR, with the attributes ST, ignores case, and 0 if not.
 * Returns -1 and sets errno on failure. */
static int probe (const char *dir, const struct stat *st)
{
    char *path = path_join (dir, ".dfs-XXXXXX");
    int fd = mkstemp (path), rc = -1;

    if (fd >= 0) {
        char *letter = strrchr (path, '.') + 1;
        close (fd);
        *letter = 'D';
        rc = access (path, F_OK) == 0 || errno != ENOENT;
        *letter = 'd';
        unlink (path);
        utimensat (AT_FDCWD, dir,
                   (struct timespec[]){st->st_atim, st->st_mtim}, 0);
    }
    free (path);
    return rc;
}

/* Probes the nearest writable directory above PATH. DEVICE is the file system that must
 * not be left, or 0 if it is not known yet. */
static int ignores_case (const char *path, dev_t device)
{
    char *dir = strchr (path, '/') ? path_above (path) : memory_strdup (".");
    struct stat st;
    int rc = -1;

    if (strcmp (dir, path) == 0)
        errno = EACCES;
    else if (stat (dir, &st) < 0 || !S_ISDIR (st.st_mode) ||
             (device && device != st.st_dev))
        rc = ignores_case (dir, device);
    else if ((rc = probe (dir, &st)) < 0 && errno == EACCES)
        rc = ignores_case (dir, st.st_dev);
    free (dir);
    return rc;
}

static void pop_level (name_case_t *self)
{
    name_level_t *level = &self->levels[--self->depth];

    free (level->prefix);
    idset_clear (&level->names);
}

static name_level_t *level_of (name_case_t *self, const char *path)
{
    size_t len = self->unordered ? 0 : (size_t)(path_last (path) - path);

    for (; self->depth > 0; pop_level (self)) {
        name_level_t *level = &self->levels[self->depth - 1];
        if (strncmp (level->prefix, path, strlen (level->prefix)) != 0)
            continue;
        if (strlen (level->prefix) == len)
            return level;
        break;
    }
    ARRAY_GROW (self->levels, self->cap, self->depth);
    self->levels[self->depth] =
        (name_level_t){.prefix = memory_printf ("%.*s", (int)len, path)};
    return &self->levels[self->depth++];
}

bool name_case_claim (name_case_t *self, const char *path, int *status)
{
    name_level_t *level = level_of (self, path);
    const uint64_t exact = idset_text (0, path, strlen (path));
    int rc = 0;

    if (level->sensitive || idset_has (&level->names, exact))
        return true;
    if (!idset_add (&level->names, name_case_key (path))) {
        rc = ignores_case (path, 0);
        level->sensitive = rc == 0 && !self->unordered;
    }
    if (rc == 0)
        return idset_add (&level->names, exact);
    if (rc < 0)
        tool_error (path, "cannot write to its directory: %s", strerror (errno));
    else
        tool_error (path, NAME_CASE_COLLISION);
    tool_worst (status, TOOL_EXIT_FAILED);
    return false;
}

void name_case_clear (name_case_t *self)
{
    while (self->depth > 0)
        pop_level (self);
    free (self->levels);
    *self = (name_case_t){0};
}
