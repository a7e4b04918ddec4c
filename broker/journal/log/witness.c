/* SPDX-License-Identifier: MPL-2.0 */
/* The header lies within one sector, and is overwritten in place. The configuration
 * follows it, and changes only when the whole file is replaced. */
#include "broker/journal/log/witness.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/daemon/recheck.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/log.h"
#include "common/memory.h"

#define AT(member) offsetof (witness_state_t, member)

enum { VERSION = 1, CHECKED = 12, NUMBERS = 16, HEADER = 128 };
enum { FILE_MAX = HEADER + POINT_CONF_MAX };

static const char magic[8] = {'d', 'f', 's', '-', 'w', 'i', 't', 'n'};
static const size_t numbers[(HEADER - NUMBERS) / 8] = {AT (id),
                                                       AT (boot),
                                                       AT (end.seq),
                                                       AT (end.offset),
                                                       AT (end.salt),
                                                       AT (end.epoch),
                                                       AT (end.last.term),
                                                       AT (end.last.index),
                                                       AT (vote.term),
                                                       AT (vote.voted_for),
                                                       AT (floor.term),
                                                       AT (floor.index),
                                                       AT (members.founding),
                                                       AT (members.conf_index)};

struct witness {
    char *dir, *path;
    pthread_mutex_t lock; /* guards the rest */
    witness_state_t state;
    int fd;              /* negative: the file must be replaced */
    uint64_t conf_index; /* in the file */
    bool dirty;
};

uint64_t witness_boot (void)
{
    uint8_t sum[DIGEST_LEN];
    void *text;
    size_t len;

    if (io_slurp ("/proc/sys/kernel/random/boot_id", 64, &text, &len, NULL) < 0)
        return 0;
    digest_sha256 (text, len, sum);
    free (text);
    return get_le64 (sum);
}

static size_t encode (const witness_state_t *state, uint8_t out[FILE_MAX])
{
    const size_t len = HEADER + state->members.conf_len;
    uint64_t value;

    memcpy (out, magic, sizeof magic);
    put_le32 (out + CHECKED, VERSION);
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        memcpy (&value, (const char *)state + numbers[i], sizeof value);
        put_le64 (out + NUMBERS + 8 * i, value);
    }
    memcpy (out + HEADER, state->members.conf, state->members.conf_len);
    put_le32 (out + sizeof magic, digest_crc32c (0, out + CHECKED, len - CHECKED));
    return len;
}

static int decode (const uint8_t *in, size_t len, witness_state_t *out,
                   dfs_error_t *err)
{
    if (len < HEADER || memcmp (in, magic, sizeof magic) != 0 ||
        get_le32 (in + sizeof magic) != digest_crc32c (0, in + CHECKED, len - CHECKED))
        return fail (err, DFS_EDAMAGED, "wrong checksum");
    if (get_le32 (in + CHECKED) != VERSION)
        return fail (err, DFS_EVERSION, "unsupported format version");
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        const uint64_t value = get_le64 (in + NUMBERS + 8 * i);
        memcpy ((char *)out + numbers[i], &value, sizeof value);
    }
    out->members.conf_len = len - HEADER;
    memcpy (out->members.conf, in + HEADER, len - HEADER);
    return DFS_OK;
}

int witness_load (const char *dir, witness_state_t *out, dfs_error_t *err)
{
    char *path = memory_printf ("%s/" WITNESS_FILE, dir);
    void *data = NULL;
    size_t len;
    int rc = io_slurp (path, FILE_MAX, &data, &len, err);

    memset (out, 0, sizeof *out);
    if (rc == DFS_ETOOBIG)
        rc = err->code = DFS_EDAMAGED;
    if (rc == DFS_OK)
        rc = decode (data, len, out, err) < 0 ? wrap (err, "%s", path) : 1;
    free (data);
    free (path);
    return rc == DFS_ENOENT ? 0 : rc;
}

int witness_store (const char *dir, const witness_state_t *state, dfs_error_t *err)
{
    char *path = memory_printf ("%s/" WITNESS_FILE, dir);
    uint8_t bytes[FILE_MAX];
    const int rc = io_replace (path, bytes, encode (state, bytes), 0600, err);

    free (path);
    return rc;
}

witness_t *witness_new (const char *dir, const witness_state_t *state)
{
    witness_t *self = memory_zalloc (sizeof *self);

    self->dir = memory_strdup (dir);
    self->path = memory_printf ("%s/" WITNESS_FILE, dir);
    self->state = *state;
    self->fd = -1;
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

static void close_file (witness_t *self)
{
    if (self->fd >= 0)
        io_close (self->fd);
    self->fd = -1;
}

void witness_destroy (witness_t **self_p)
{
    witness_t *self = *self_p;

    if (!self)
        return;
    close_file (self);
    pthread_mutex_destroy (&self->lock);
    free (self->dir);
    free (self->path);
    free (self);
    *self_p = NULL;
}

witness_state_t *witness_edit (witness_t *self)
{
    pthread_mutex_lock (&self->lock);
    return &self->state;
}

int witness_save (witness_t *self, bool sync, dfs_error_t *err)
{
    uint8_t bytes[FILE_MAX];
    int rc = DFS_OK;

    if (self->conf_index != self->state.members.conf_index)
        close_file (self);
    if (self->fd >= 0) {
        encode (&self->state, bytes);
        rc = io_pwrite (self->fd, bytes, HEADER, 0, err);
        if (rc == DFS_OK && sync)
            rc = io_fdatasync (self->fd, err);
    } else if (sync) {
        self->conf_index = self->state.members.conf_index;
        rc = witness_store (self->dir, &self->state, err);
        if (rc == DFS_OK)
            rc = self->fd = io_open (self->path, O_RDWR, 0, err);
    }
    if (rc < 0)
        close_file (self);
    self->dirty = !sync;
    pthread_mutex_unlock (&self->lock);
    return rc >= 0 || error_passes (rc) ? DFS_OK
                                        : wrap (err, "cannot write %s", self->path);
}

int witness_check (witness_t *self, vote_t *vote, dfs_error_t *err)
{
    uint8_t expected[FILE_MAX], found[FILE_MAX + 1];
    const size_t len = encode (witness_edit (self), expected);

    *vote = self->state.vote;
    if (self->fd >= 0 &&
        (recheck_file (self->fd, self->path, err) < 0 ||
         io_pread_some (self->fd, found, sizeof found, 0, err) != (ssize_t)len ||
         memcmp (found, expected, len) != 0)) {
        log_warn ("journal_file_rewritten", "path=%s", self->path);
        close_file (self);
    }
    if (self->fd < 0)
        return witness_save (self, true, err);
    /* The sync runs without the lock, so that commits do not wait for it. */
    const int fd = self->dirty ? fcntl (self->fd, F_DUPFD_CLOEXEC, 0) : -1;
    self->dirty &= fd < 0;
    pthread_mutex_unlock (&self->lock);
    if (fd < 0)
        return DFS_OK;
    const int rc = io_fdatasync (fd, err);
    io_close (fd);
    return rc == DFS_OK || error_passes (rc) ? DFS_OK
                                             : wrap (err, "cannot sync %s", self->path);
}
