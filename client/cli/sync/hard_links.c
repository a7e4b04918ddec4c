/* SPDX-License-Identifier: MPL-2.0 */
/* The file has a hash table with linear probing, and then the paths. A name takes at
 * most two slots, so the table is never more than two thirds full. */
#include "client/cli/sync/hard_links.h"

#include <string.h>

#include "common/hash/digest.h"
#include "common/io.h"
#include "common/map.h"
#include "common/memory.h"

enum kind { EMPTY, SOURCE_FILE, DEST_FILE, PLANNED_COPY };

typedef struct slot {
    uint64_t id[2]; /* the device and the inode, or the digest of a path */
    uint16_t kind;
    uint16_t current; /* the copy was kept (SOURCE_FILE), or was made (PLANNED_COPY) */
    uint32_t path_len;
    uint64_t path_at;
    uint64_t kept_device, kept_inode;
} slot_t;

static uint64_t table_size (const hard_links_t *self)
{
    return (3 * self->names + 1) * sizeof (slot_t);
}

/* Unwritten parts of the file are zeros. */
static void read_at (hard_links_t *self, void *data, size_t len, uint64_t at)
{
    memset (data, 0, len);
    if (self->file && io_pread_some (fileno (self->file), data, len, at, NULL) < 0)
        spool_exit_failed ();
}

static void write_at (hard_links_t *self, const void *data, size_t len, uint64_t at)
{
    if (!self->file)
        self->file = spool_create_file ();
    if (io_pwrite (fileno (self->file), data, len, at, NULL) < 0)
        spool_exit_failed ();
}

/* Looks up the ID and the kind of *SLOT, and sets *AT to its place. Returns true, and
 * fills *SLOT, if the table has it. */
static bool find (hard_links_t *self, slot_t *slot, uint64_t *at)
{
    const uint64_t hash = map_hash (map_hash (slot->id[0] + slot->kind) + slot->id[1]);
    slot_t found;

    for (*at = hash % (table_size (self) / sizeof found) * sizeof found;;
         *at = (*at + sizeof found) % table_size (self)) {
        read_at (self, &found, sizeof found, *at);
        if (found.kind == EMPTY)
            return false;
        if (found.kind == slot->kind &&
            memcmp (found.id, slot->id, sizeof found.id) == 0) {
            *slot = found;
            return true;
        }
    }
}

static bool insert (hard_links_t *self, slot_t slot)
{
    uint64_t at;

    if (find (self, &slot, &at))
        return false;
    write_at (self, &slot, sizeof slot, at);
    return true;
}

static slot_t slot_of_file (enum kind kind, const tree_entry_t *entry)
{
    return (slot_t){.id = {entry->device, entry->inode}, .kind = (uint16_t)kind};
}

static slot_t slot_of_copy (const char *path)
{
    slot_t slot = {.kind = PLANNED_COPY};
    uint8_t digest[DIGEST_LEN];

    digest_sha256 (path, strlen (path), digest);
    memcpy (slot.id, digest, sizeof slot.id);
    return slot;
}

void hard_links_add (hard_links_t *self, const tree_entry_t *from,
                     const tree_entry_t *kept)
{
    slot_t slot = slot_of_file (SOURCE_FILE, from);

    slot.path_len = (uint32_t)strlen (from->path) + 1;
    slot.path_at = table_size (self) + self->path_bytes;
    write_at (self, from->path, slot.path_len, slot.path_at);
    self->path_bytes += slot.path_len;
    if (kept) {
        slot.current = true;
        slot.kept_device = kept->device;
        slot.kept_inode = kept->inode;
    } else
        insert (self, slot_of_copy (from->path));
    insert (self, slot);
}

char *hard_links_first (hard_links_t *self, const tree_entry_t *from,
                        const tree_entry_t *to, bool *linked)
{
    slot_t slot = slot_of_file (SOURCE_FILE, from);
    uint64_t at;

    if (!find (self, &slot, &at))
        return NULL;
    *linked = to && slot.current && to->device == slot.kept_device &&
              to->inode == slot.kept_inode;
    char *path = memory_zalloc (slot.path_len);
    read_at (self, path, slot.path_len, slot.path_at);
    return path;
}

bool hard_links_reserve (hard_links_t *self, const tree_entry_t *to)
{
    return insert (self, slot_of_file (DEST_FILE, to));
}

void hard_links_copied (hard_links_t *self, const char *path)
{
    uint64_t at;

    if (!self->file)
        return;
    slot_t slot = slot_of_copy (path);
    if (find (self, &slot, &at)) {
        slot.current = true;
        write_at (self, &slot, sizeof slot, at);
    }
}

bool hard_links_is_current (hard_links_t *self, const char *path)
{
    slot_t slot = slot_of_copy (path);
    uint64_t at;

    return !find (self, &slot, &at) || slot.current;
}

void hard_links_clear (hard_links_t *self)
{
    if (self->file)
        fclose (self->file);
    *self = (hard_links_t){0};
}
