/* SPDX-License-Identifier: MPL-2.0 */
/* Remembers the versions that an interrupted import has finished, so that the next run
 * need not ask the source about them. Any thread may look up and add versions.
 *
 * The checkpoint is a local file with a set of fingerprints. It is only a cache: a lost
 * or torn entry costs a few requests, so the file is never synchronized. The
 * first block holds the start time. The other blocks form a binary tree, in which block
 * N has the children 2N and 2N + 1. A fingerprint is in the first block with a free
 * slot on the path that its bits select, so the set grows without memory or rehashing.
 */
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/import/import.h"
#include "common/clock.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/units.h"

enum { SLOTS = 128, BLOCKS_MAX = 1 << 30, UNUSED_SECONDS_MAX = 7 * 24 * 3600 };

struct import_checkpoint {
    char *path;
    int fd;
    uint64_t since_ns;    /* the start of the first run that has used the file */
    bool has_earlier;     /* that is not this run */
    pthread_mutex_t lock; /* prevents two threads from taking the same slot */
};

/* Returns the owned path, or NULL. The last run of a move adds --delete, and must
 * therefore not continue an earlier run without it. */
static char *prepare_path (const import_args_t *args)
{
    const char *cache = getenv ("XDG_CACHE_HOME"), *home = getenv ("HOME");
    const bool has_cache = cache && *cache == '/';

    if (!has_cache && (!home || !*home))
        return NULL;
    char *dir = has_cache ? memory_strdup (cache) : memory_printf ("%s/.cache", home);
    char *path = memory_printf (
        "%s/dfs-import-%016" PRIx64, dir,
        import_fingerprint ("%s/%s %d%d%d%d %s", args->server.url,
                            args->bucket ? args->bucket : "", args->delete_extra,
                            args->adopt, args->allow_plaintext, args->size_only,
                            args->root));

    if (!args->dry_run)
        mkdir (dir, 0700); /* opening the file reveals a failure */
    free (dir);
    return path;
}

static int open_file (import_checkpoint_t *self, bool read_only, dfs_error_t *err)
{
    const uint64_t now = clock_wall ();
    struct stat st;

    if (!self->path)
        return fail (err, DFS_ECONFIG, "HOME is not set");
    self->fd = io_open (
        self->path, O_NOFOLLOW | (read_only ? O_RDONLY : O_RDWR | O_CREAT), 0600, err);
    if (self->fd < 0)
        return self->fd;
    self->has_earlier =
        fstat (self->fd, &st) == 0 &&
        st.st_mtime > (time_t)(now / SEC) - UNUSED_SECONDS_MAX &&
        io_pread (self->fd, &self->since_ns, sizeof self->since_ns, 0, NULL) == 0;
    if (self->has_earlier || read_only)
        return 0;
    const int rc = io_ftruncate (self->fd, 0, err);
    return rc < 0 ? rc : io_pwrite (self->fd, &now, sizeof now, 0, err);
}

void import_checkpoint_open (import_t *import)
{
    import_checkpoint_t *self = import->checkpoint = memory_zalloc (sizeof *self);
    dfs_error_t err = {0};

    *self = (import_checkpoint_t){prepare_path (import->args), -1,
                                  .lock = PTHREAD_MUTEX_INITIALIZER};
    if (open_file (self, import->args->dry_run, &err) < 0 && !import->args->dry_run) {
        wrap (&err, "continuing without a checkpoint (see XDG_CACHE_HOME)");
        import_report_note (import, NULL, err.text);
    }
}

void import_checkpoint_close (import_t *import)
{
    import_checkpoint_t *self = import->checkpoint;
    const bool finished =
        import->has_listed && !import->stopped && !import->interrupted;
    const bool removed =
        self->fd >= 0 && !import->args->dry_run && finished && unlink (self->path) == 0;
    char since[64];

    if (import->resumed > 0) {
        char *text = memory_printf (
            "the source's tags, locks and ACLs were not read again for %" PRIu64
            " of the versions, which an interrupted import has finished since %s; to "
            "compare them, %s%s%srun the import again",
            (uint64_t)import->resumed, out_time (self->since_ns, since, sizeof since),
            removed ? "" : "remove ", removed ? "" : self->path,
            removed ? "" : " and ");

        import_report_note (import, NULL, text);
        free (text);
    }
    if (self->fd >= 0)
        io_close (self->fd);
    pthread_mutex_destroy (&self->lock);
    free (self->path);
    free (self);
    import->checkpoint = NULL;
}

/* Returns true if the set has ENTRY. Otherwise, adds it if ADD is true. */
static bool find_entry (int fd, uint64_t entry, bool add)
{
    for (uint64_t block = 1, bits = entry; block < BLOCKS_MAX; bits /= 2) {
        uint64_t slots[SLOTS] = {0};
        size_t i = 0;

        if (io_pread_some (fd, slots, sizeof slots, block * sizeof slots, NULL) < 0)
            break;
        while (i < SLOTS && slots[i] && slots[i] != entry)
            i++;
        if (i < SLOTS) {
            if (add)
                io_pwrite (fd, &entry, sizeof entry, (block * SLOTS + i) * sizeof entry,
                           NULL);
            return slots[i] != 0;
        }
        block = 2 * block + bits % 2;
    }
    return false;
}

static uint64_t entry_of (const import_key_t *key, const listed_t *version,
                          const import_marks_t *marks)
{
    const import_record_t record = import_marks_record (marks);
    char text[IMPORT_RECORD_TEXT];

    import_record_format (&record, text);
    return import_fingerprint ("%s %s %" PRIu64 " %" PRIu64 " %d %s %s/%s", version->id,
                               version->etag, version->size, version->time_ns,
                               key->bucket->source.object_lock, text, key->bucket->name,
                               key->key);
}

bool import_checkpoint_has (const import_key_t *key, const listed_t *version,
                            const import_marks_t *marks)
{
    const import_checkpoint_t *self = key->bucket->import->checkpoint;

    return self->has_earlier &&
           find_entry (self->fd, entry_of (key, version, marks), false);
}

void import_checkpoint_add (const import_key_t *key, const listed_t *version,
                            const import_marks_t *marks)
{
    const import_t *import = key->bucket->import;
    import_checkpoint_t *self = import->checkpoint;

    if (self->fd < 0 || import->args->dry_run)
        return;
    const uint64_t entry = entry_of (key, version, marks);
    pthread_mutex_lock (&self->lock);
    find_entry (self->fd, entry, true);
    pthread_mutex_unlock (&self->lock);
}
