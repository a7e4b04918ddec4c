/* SPDX-License-Identifier: MPL-2.0 */
/* A record has the fixed members of an entry, its two strings and its extended
 * attributes. Most fixed members are 0, so a bitmap selects the words that are stored.
 */
#include "client/cli/sync/spool.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/tool/tool.h"
#include "common/memory.h"

#define FIXED_SIZE offsetof (tree_entry_t, path)
#define WORDS      (FIXED_SIZE / sizeof (uint32_t))

_Static_assert(WORDS <= 64, "the bitmap has 64 bits");

static const char *temporary_directory (void)
{
    const char *dir = getenv ("TMPDIR");

    return dir && *dir ? dir : "/tmp";
}

void spool_exit_failed (void)
{
    tool_error (temporary_directory (),
                "cannot keep the list of files: %s; set TMPDIR to another directory",
                strerror (errno));
    fflush (stdout);
    _exit (TOOL_EXIT_FAILED); /* exit handlers would race with the other scan */
}

FILE *spool_create_file (void)
{
    char *name = memory_printf ("%s/dfs-sync-XXXXXX", temporary_directory ());
    int fd = mkstemp (name);
    FILE *file = fd < 0 || unlink (name) < 0 ? NULL : fdopen (fd, "w+");

    if (!file)
        spool_exit_failed ();
    free (name);
    return file;
}

static void append (spool_t *self, const void *data, size_t len)
{
    if (len > 0 && fwrite_unlocked (data, len, 1, self->file) != 1)
        spool_exit_failed ();
}

static void take (spool_t *self, void *data, size_t len)
{
    if (len > 0 && fread (data, len, 1, self->file) != 1)
        spool_exit_failed ();
}

static void append_fixed (spool_t *self, const tree_entry_t *entry)
{
    uint32_t words[WORDS];
    uint64_t present = 0;
    size_t n = 0;

    memcpy (words, entry, sizeof words);
    for (size_t i = 0; i < WORDS; i++)
        if (words[i]) {
            present |= 1ULL << i;
            words[n++] = words[i];
        }
    append (self, &present, sizeof present);
    append (self, words, n * sizeof *words);
}

static void take_fixed (spool_t *self)
{
    uint32_t stored[WORDS] = {0}, words[WORDS];
    uint64_t present;

    take (self, &present, sizeof present);
    take (self, stored, (size_t)__builtin_popcountll (present) * sizeof *stored);
    for (size_t i = 0, n = 0; i < WORDS; i++)
        words[i] = present >> i & 1 ? stored[n++] : 0;
    memcpy (&self->entry, words, sizeof words);
}

typedef struct xattr_header {
    uint16_t name_len, has_value;
    uint32_t value_len;
} xattr_header_t;

static void append_xattrs (spool_t *self, const xattr_set_t *set)
{
    append (self, &(uint32_t){(uint32_t)set->n}, sizeof (uint32_t));
    for (size_t i = 0; i < set->n; i++) {
        const Dfs__Xattr *xattr = set->list[i];
        const xattr_header_t header = {(uint16_t)xattr->name.len, xattr->has_value != 0,
                                       (uint32_t)xattr->value.len};
        append (self, &header, sizeof header);
        append (self, xattr->name.data, header.name_len);
        append (self, xattr->value.data, header.value_len);
    }
}

static void take_xattrs (spool_t *self)
{
    xattr_header_t header;
    uint32_t n;

    xattr_set_clear (&self->entry.xattrs);
    for (take (self, &n, sizeof n); n > 0; n--) {
        take (self, &header, sizeof header);
        const size_t size = (size_t)header.name_len + header.value_len;
        uint8_t *data = memory_zalloc (size);
        take (self, data, size);
        xattr_set_add (
            &self->entry.xattrs,
            &(Dfs__Xattr){.name = {header.name_len, data},
                          .has_value = header.has_value,
                          .value = {header.value_len, data + header.name_len}});
        free (data);
    }
}

void spool_add (spool_t *self, const tree_entry_t *entry)
{
    const char *target = entry->target ? entry->target : "";

    if (!self->file)
        self->file = spool_create_file ();
    append_fixed (self, entry);
    append (self, entry->path, strlen (entry->path) + 1);
    append (self, target, strlen (target) + 1);
    append_xattrs (self, &entry->xattrs);
    self->count++;
    self->bytes += entry->size;
}

const tree_entry_t *spool_first (spool_t *self)
{
    if (self->file && fseek (self->file, 0, SEEK_SET) < 0)
        spool_exit_failed ();
    self->unread = self->count;
    return spool_next (self);
}

const tree_entry_t *spool_next (spool_t *self)
{
    if (self->unread == 0)
        return NULL;
    self->unread--;
    take_fixed (self);
    if (getdelim (&self->path, &self->path_cap, 0, self->file) < 0 ||
        getdelim (&self->target, &self->target_cap, 0, self->file) < 0 ||
        ferror_unlocked (self->file))
        spool_exit_failed ();
    take_xattrs (self);
    self->entry.path = self->path;
    self->entry.target = self->target;
    return &self->entry;
}

void spool_clear (spool_t *self)
{
    if (self->file)
        fclose (self->file);
    xattr_set_clear (&self->entry.xattrs);
    free (self->path);
    free (self->target);
    *self = (spool_t){0};
}
