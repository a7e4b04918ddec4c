/* SPDX-License-Identifier: MPL-2.0 */
/* Inode numbers cannot show that two names are one file, because FUSE drivers give each
 * spelling its own number. If two names differ only in case, this module therefore
 * tests their directory with a temporary file. */
#include "client/lib/tree/job.h"

#include <errno.h>
#include <fcntl.h>
#include <locale.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <wchar.h>
#include <wctype.h>

typedef struct name_level {
    char *prefix;   /* the directory with its final slash, or "" */
    map_t *names;   /* by name_case_key */
    bool sensitive; /* a test has shown that case matters here */
} name_level_t;

static locale_t utf8;

static void load_locale (void)
{
    utf8 = newlocale (LC_CTYPE_MASK, "C.UTF-8", NULL);
}

uint64_t name_case_key (const char *path)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    const char *name = tree_name (path), *end = name + strlen (name);
    uint64_t key = map_hash_bytes (path, (size_t)(name - path));

    pthread_once (&once, load_locale);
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
    char *path = tree_join (dir, ".dfs-XXXXXX");
    int fd = mkstemp (path), rc = -1;

    if (fd >= 0) {
        char *letter = strrchr (path, '.') + 1;
        close (fd);
        *letter = 'D';
        rc = access (path, F_OK) == 0 || errno != ENOENT;
        *letter = 'd';
        unlink (path);
        utimensat (AT_FDCWD, dir, (struct timespec[]){st->st_atim, st->st_mtim}, 0);
    }
    free (path);
    return rc;
}

/* Probes the nearest writable directory above PATH. DEVICE is the file system that must
 * not be left, or 0 if it is not known yet. */
static int ignores_case (const char *path, dev_t device)
{
    char *dir = strchr (path, '/') ? tree_parent (path) : memory_strdup (".");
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
    map_destroy (&level->names, NULL);
}

static name_level_t *level_of (name_case_t *self, const char *path)
{
    size_t len = self->unordered ? 0 : (size_t)(tree_name (path) - path);

    for (; self->depth > 0; pop_level (self)) {
        name_level_t *level = &self->levels[self->depth - 1];
        if (strncmp (level->prefix, path, strlen (level->prefix)) != 0)
            continue;
        if (strlen (level->prefix) == len)
            return level;
        break;
    }
    ARRAY_GROW (self->levels, self->cap, self->depth);
    self->levels[self->depth] = (name_level_t){
        .prefix = memory_printf ("%.*s", (int)len, path), .names = map_new (0)};
    return &self->levels[self->depth++];
}

/* The value for a folded path is the hash of its first spelling. */
int name_case_claim (name_case_t *self, const char *path, dfs_error_t *err)
{
    name_level_t *level = level_of (self, path);
    const uint64_t key = name_case_key (path);
    void *exact = (void *)(uintptr_t)(map_hash_bytes (path, strlen (path)) | 1);
    const void *first = level->sensitive ? exact : map_get (level->names, key);

    if (!first)
        map_put (level->names, key, exact);
    if (!first || first == exact)
        return 0;
    const int rc = ignores_case (path, 0);
    level->sensitive = rc == 0 && !self->unordered;
    if (rc < 0)
        return fail (err, DFS_ESYS, "cannot write to its directory: %s",
                     strerror (errno));
    return rc ? fail (err, DFS_ESYS, NAME_CASE_COLLISION) : 0;
}

void name_case_clear (name_case_t *self)
{
    while (self->depth > 0)
        pop_level (self);
    free (self->levels);
    *self = (name_case_t){0};
}
