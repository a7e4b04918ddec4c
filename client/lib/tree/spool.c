/* SPDX-License-Identifier: MPL-2.0 */
/* A record has a header and the two entries of a step. Most fixed members of an entry
 * are 0, so a bitmap selects the words that are stored. Records never change, and the
 * header links those of a table into hash chains. */
#include <stdlib.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/tree/spool.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/units.h"

#define BUFFER_MAX (4 * MIB)
#define CHAINS_MAX ((size_t)1 << 21)
#define WORDS      (offsetof (tree_entry_t, path) / sizeof (uint64_t))
_Static_assert(WORDS <= 64 && offsetof (tree_entry_t, path) % 8 == 0, "see the bitmap");

typedef struct header {
    uint64_t key[2], next;
    uint32_t size; /* of the rest of the record */
} header_t;

/* /tmp is often in memory. */
static const char *temporary_directory (void)
{
    const char *dir = getenv ("TMPDIR");

    if (dir && *dir)
        return dir;
    return access ("/var/tmp", W_OK) == 0 ? "/var/tmp" : "/tmp";
}

static int fail_file (dfs_error_t *err)
{
    return fail (
        err, DFS_ESYS,
        "%s: cannot keep the list of files: %m; set TMPDIR to another directory",
        temporary_directory ());
}

int spool_check (dfs_error_t *err)
{
    return getenv ("TMPDIR") && eaccess (temporary_directory (), F_OK) < 0
               ? fail_file (err)
               : 0;
}

/* --- writing --- */

static void spill (spool_t *self)
{
    if (self->filed == 0) {
        char *name = memory_printf ("%s/dfs-copy-XXXXXX", temporary_directory ());
        if ((self->fd = mkostemp (name, O_CLOEXEC)) >= 0)
            unlink (name);
        free (name);
    }
    if (!self->failure->code &&
        (self->fd < 0 ||
         io_pwrite (self->fd, self->buffer, self->used, self->filed, NULL) < 0))
        fail_file (self->failure);
    self->filed += self->used;
    self->used = 0;
}

static void append (spool_t *self, const void *data, size_t len)
{
    if (self->used + len > self->cap)
        self->buffer =
            memory_realloc (self->buffer, self->cap = 2 * (self->used + len));
    if (len > 0)
        memcpy (self->buffer + self->used, data, len);
    self->used += len;
}

static void append_bytes (spool_t *self, const void *data, size_t len)
{
    append (self, &(uint32_t){(uint32_t)len}, sizeof (uint32_t));
    append (self, data, len);
}

static void append_text (spool_t *self, const char *text)
{
    append_bytes (self, text, text ? strlen (text) + 1 : 0);
}

static void append_entry (spool_t *self, const tree_entry_t *entry)
{
    uint64_t words[1 + WORDS] = {0};
    size_t n = 1;

    memcpy (words + 1, entry, WORDS * sizeof *words);
    for (size_t i = 0; i < WORDS; i++)
        if (words[1 + i]) {
            words[0] |= 1ULL << i;
            words[n++] = words[1 + i];
        }
    append (self, words, n * sizeof *words);
    append_text (self, entry->path);
    append_text (self, entry->target);
    for (size_t i = 0; i < entry->xattrs.n; i++) {
        const Dfs__Xattr *xattr = entry->xattrs.list[i];
        append_bytes (self, xattr->name.data, xattr->name.len);
        append_bytes (self, xattr->value.data, xattr->value.len);
    }
    append_text (self, NULL);
}

static void append_record (spool_t *self, header_t header, const tree_step_t *step)
{
    const size_t start = self->used;

    if (self->chains) {
        uint64_t *chain = &self->chains[header.key[0] % self->n_chains];
        header.next = *chain;
        *chain = 1 + self->filed + start;
    }
    append (self, &header, sizeof header);
    append (self, step, offsetof (tree_step_t, from));
    append_entry (self, &step->from);
    append_entry (self, &step->to);
    append_text (self, step->first);
    header.size = (uint32_t)(self->used - start - sizeof header);
    memcpy (self->buffer + start, &header, sizeof header);
    self->count++;
    if (self->used >= BUFFER_MAX)
        spill (self);
}

void spool_add (spool_t *self, const tree_step_t *step)
{
    append_record (self, (header_t){0}, step);
}

/* --- reading --- */

static bool load (const spool_t *self, void *data, size_t len, uint64_t at)
{
    if (self->failure->code || at >= self->filed + self->used)
        return false;
    if (at >= self->filed)
        memcpy (data, self->buffer + (at - self->filed), len);
    else if (io_pread (self->fd, data, len, at, NULL) < 0)
        fail_file (self->failure);
    return !self->failure->code;
}

static void parse (uint8_t **at, void *data, size_t len)
{
    memcpy (data, *at, len);
    *at += len;
}

static ProtobufCBinaryData parse_bytes (uint8_t **at)
{
    uint32_t len;

    parse (at, &len, sizeof len);
    *at += len;
    return (ProtobufCBinaryData){len, *at - len};
}

static char *parse_text (uint8_t **at)
{
    const ProtobufCBinaryData text = parse_bytes (at);

    return text.len ? memory_strdup ((const char *)text.data) : NULL;
}

static void parse_entry (uint8_t **at, tree_entry_t *entry)
{
    Dfs__Xattr xattr = {.has_value = true};
    uint64_t present;

    parse (at, &present, sizeof present);
    for (; present; present &= present - 1)
        parse (at,
               (uint8_t *)entry + (size_t)__builtin_ctzll (present) * sizeof present,
               sizeof present);
    entry->path = parse_text (at);
    entry->target = parse_text (at);
    while ((xattr.name = parse_bytes (at)).len > 0) {
        xattr.value = parse_bytes (at);
        xattr_set_add (&entry->xattrs, &xattr);
    }
}

bool spool_read (const spool_t *self, uint64_t *at, tree_step_t *step)
{
    header_t header;

    tree_step_clear (step);
    if (!load (self, &header, sizeof header, *at))
        return false;
    uint8_t *record = memory_alloc (header.size), *next = record;
    const bool loaded = load (self, record, header.size, *at + sizeof header);
    if (loaded) {
        parse (&next, step, offsetof (tree_step_t, from));
        parse_entry (&next, &step->from);
        parse_entry (&next, &step->to);
        step->first = parse_text (&next);
    }
    *at += sizeof header + header.size;
    free (record);
    return loaded;
}

void tree_step_clear (tree_step_t *step)
{
    tree_entry_clear (&step->from);
    tree_entry_clear (&step->to);
    free ((char *)(uintptr_t)step->first);
    *step = (tree_step_t){0};
}

void spool_clear (spool_t *self)
{
    if (self->filed && self->fd >= 0)
        close (self->fd);
    free (self->buffer);
    free (self->chains);
    *self = (spool_t){.failure = self->failure};
}

/* --- tables --- */

static header_t header_of (const char *key, size_t len)
{
    uint8_t digest[DIGEST_LEN];
    header_t header = {0};

    digest_sha256 (key, len, digest);
    memcpy (header.key, digest, sizeof header.key);
    return header;
}

static void add_chains (spool_t *self)
{
    spool_t old = *self;
    tree_step_t step = {0};
    header_t header;

    *self = (spool_t){.failure = old.failure,
                      .n_chains = old.chains ? 64 * old.n_chains : 512};
    self->chains = memory_calloc (self->n_chains, sizeof *self->chains);
    for (uint64_t at = 0;
         load (&old, &header, sizeof header, at) && spool_read (&old, &at, &step);)
        append_record (self, header, &step);
    tree_step_clear (&step);
    spool_clear (&old);
}

void spool_put (spool_t *self, const char *key, const tree_step_t *step)
{
    if (self->count >= self->n_chains && self->n_chains < CHAINS_MAX)
        add_chains (self);
    append_record (self, header_of (key, strlen (key)),
                   step ? step : &(tree_step_t){0});
}

/* Returns 1 + the offset of the record with the LEN bytes of KEY, or 0. */
static uint64_t find_record (const spool_t *self, const char *key, size_t len)
{
    if (!self->chains)
        return 0;
    header_t wanted = header_of (key, len), found;
    for (uint64_t at = self->chains[wanted.key[0] % self->n_chains];
         at && load (self, &found, sizeof found, at - 1); at = found.next)
        if (memcmp (found.key, wanted.key, sizeof found.key) == 0)
            return at;
    return 0;
}

bool spool_get (const spool_t *self, const char *key, tree_step_t *step)
{
    const uint64_t at = find_record (self, key, strlen (key));

    if (step)
        tree_step_clear (step);
    return at && (!step || spool_read (self, &(uint64_t){at - 1}, step));
}

bool spool_covers (const spool_t *self, const char *path)
{
    for (size_t i = 0, len = strlen (path); self->chains && i <= len; i++)
        if ((i == 0 || i == len || path[i] == '/') && find_record (self, path, i))
            return true;
    return false;
}
