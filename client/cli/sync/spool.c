/* SPDX-License-Identifier: MPL-2.0 */
/* A record has the fixed members of an entry, and then its two strings. */
#include "client/cli/sync/spool.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/tool/tool.h"
#include "common/memory.h"

#define FIXED_SIZE offsetof (sync_entry_t, path)

static const char *temporary_directory (void)
{
    const char *dir = getenv ("TMPDIR");

    return dir && *dir ? dir : "/tmp";
}

static void __attribute__ ((noreturn)) exit_failed (void)
{
    tool_error (temporary_directory (),
                "cannot keep the list of files: %s; set TMPDIR to another directory",
                strerror (errno));
    fflush (stdout);
    _exit (TOOL_EXIT_FAILED); /* exit handlers would race with the other scan */
}

static FILE *create_file (void)
{
    char *name = memory_printf ("%s/dfs-sync-XXXXXX", temporary_directory ());
    int fd = mkstemp (name);
    FILE *file = fd < 0 || unlink (name) < 0 ? NULL : fdopen (fd, "w+");

    if (!file)
        exit_failed ();
    free (name);
    return file;
}

static void append (spool_t *self, const void *data, size_t len)
{
    if (fwrite_unlocked (data, len, 1, self->file) != 1)
        exit_failed ();
}

void spool_add (spool_t *self, const sync_entry_t *entry)
{
    const char *target = entry->target ? entry->target : "";

    if (!self->file)
        self->file = create_file ();
    append (self, entry, FIXED_SIZE);
    append (self, entry->path, strlen (entry->path) + 1);
    append (self, target, strlen (target) + 1);
    self->count++;
    self->bytes += entry->size;
}

const sync_entry_t *spool_first (spool_t *self)
{
    if (self->file && fseek (self->file, 0, SEEK_SET) < 0)
        exit_failed ();
    self->unread = self->count;
    return spool_next (self);
}

const sync_entry_t *spool_next (spool_t *self)
{
    if (self->unread == 0)
        return NULL;
    self->unread--;
    if (fread_unlocked (&self->entry, FIXED_SIZE, 1, self->file) != 1 ||
        getdelim (&self->path, &self->path_cap, 0, self->file) < 0 ||
        getdelim (&self->target, &self->target_cap, 0, self->file) < 0 ||
        ferror_unlocked (self->file))
        exit_failed ();
    self->entry.path = self->path;
    self->entry.target = self->target;
    return &self->entry;
}

void spool_clear (spool_t *self)
{
    if (self->file)
        fclose (self->file);
    free (self->path);
    free (self->target);
    *self = (spool_t){0};
}
