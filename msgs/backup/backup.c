/* SPDX-License-Identifier: MPL-2.0 */
/* Writes a backup. The data of the broker's replies becomes a chain of blocks, each of
 * which contains the hash of the previous block's header. */
#include "msgs/backup/backup.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/hash/digest.h"
#include "common/memory.h"
#include "common/page_cache.h"
#include "msgs/backup/backup_block.h"
#include "msgs/backup/backup_cipher.h"

struct backup {
    int fd;
    uint64_t index; /* last log index that is completely written */
    uint64_t written;
    uint64_t copy;   /* ID of the state being received; 0 if none */
    uint64_t offset; /* next offset in the state, or in an entry that spans replies */
    uint8_t *partial_entry; /* owned buffer for an entry that spans replies */
    uint8_t cluster_id[16];
    uint8_t chain[DIGEST_LEN];
    bool encrypted;
    uint8_t key[BACKUP_KEY_MAX]; /* the data of this writer's last BLOCK_KEY */
    size_t key_len;
};

size_t backup_entry_size (size_t len)
{
    return BACKUP_ENTRY_HEAD + len;
}

uint8_t *backup_entry_put (uint8_t *out, const backup_entry_t *entry)
{
    put_le64 (out, entry->index);
    put_le64 (out + 8, entry->term);
    put_le32 (out + 16, (uint32_t)entry->len);
    if (entry->len)
        memcpy (out + BACKUP_ENTRY_HEAD, entry->data, entry->len);
    return out + backup_entry_size (entry->len);
}

backup_t *backup_new (int fd)
{
    backup_t *self = memory_zalloc (sizeof *self);

    self->fd = fd;
    return self;
}

backup_t *backup_resume (int fd, dfs_error_t *err)
{
    static const backup_visitor_t none = {0};
    backup_summary_t found;
    int rc = backup_read (fd, &none, &found, err);

    if (rc < 0)
        return NULL;
    if (found.index == 0) {
        fail (err, DFS_EDAMAGED,
              "the backup is damaged or truncated at byte %llu, before the end of its "
              "base copy of the metadata",
              (unsigned long long)found.end);
        return NULL;
    }
    if (found.damaged) {
        fail (err, DFS_EDAMAGED, "the backup is damaged at byte %llu",
              (unsigned long long)found.end);
        return NULL;
    }
    if (ftruncate (fd, (off_t)found.end) < 0 ||
        lseek (fd, (off_t)found.end, SEEK_SET) < 0) {
        fail_errno (err, "cannot append to the backup");
        return NULL;
    }
    backup_t *self = backup_new (fd);
    self->index = found.index;
    self->written = found.end;
    self->encrypted = found.encrypted;
    memcpy (self->chain, found.chain, sizeof self->chain);
    memcpy (self->cluster_id, found.head.cluster_id, sizeof self->cluster_id);
    return self;
}

void backup_destroy (backup_t **self_p)
{
    if (!*self_p)
        return;
    free ((*self_p)->partial_entry);
    free (*self_p);
    *self_p = NULL;
}

bool backup_supersedes (uint64_t index, uint64_t earlier)
{
    return index >= earlier && index / BACKUP_INDEX_JUMP == earlier / BACKUP_INDEX_JUMP;
}

/* The result skips the upper half of each BACKUP_INDEX_JUMP, because a log that passes
 * a multiple of that number would look restored. */
uint64_t backup_index_offset (uint32_t incarnation)
{
    enum { FIRST_SECOND = 1700000000, ENTRIES_PER_SECOND = 1 << 15 };
    const uint64_t half = BACKUP_INDEX_JUMP / 2;
    const uint64_t seconds =
        incarnation > FIRST_SECOND ? incarnation - FIRST_SECOND : 0;
    const uint64_t entries = seconds * ENTRIES_PER_SECOND;

    return entries / half * BACKUP_INDEX_JUMP + entries % half;
}

uint64_t backup_index (const backup_t *self)
{
    return self->index;
}

uint64_t backup_written (const backup_t *self)
{
    return self->written;
}

void backup_next_request (const backup_t *self, Dfs__Backup *request)
{
    dfs__backup__init (request);
    request->has_after = self->index > 0;
    request->after = self->index;
    request->has_copy = self->copy > 0;
    request->copy = self->copy;
    request->has_offset = self->offset > 0;
    request->offset = self->offset;
}

bool backup_expects (const backup_t *self, const Dfs__BackupReply *reply)
{
    const ProtobufCBinaryData *piece = &reply->piece;

    if (self->index == 0) /* a different copy of the state starts at offset 0 */
        return reply->copy &&
               reply->offset == (reply->copy == self->copy ? self->offset : 0);
    if (reply->copy || piece->len == 0)
        return !reply->copy;
    if (reply->key) /* the first index is encrypted */
        return reply->offset == self->offset && reply->after == self->index;
    return reply->offset == self->offset &&
           (self->offset || (piece->len >= BACKUP_ENTRY_HEAD &&
                             get_le64 (piece->data) == self->index + 1));
}

static int write_all (backup_t *self, const void *data, size_t len, dfs_error_t *err)
{
    const uint64_t from = self->written;
    const uint8_t *p = data;

    while (len > 0) {
        ssize_t n = write (self->fd, p, len);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0)
            return fail_errno (err, "write");
        p += n;
        len -= (size_t)n;
        self->written += (uint64_t)n;
    }
    return page_cache_written (self->fd, from, self->written, err);
}

static int put_block (backup_t *self, enum block_kind kind, uint64_t index,
                      const void *data, size_t len, dfs_error_t *err)
{
    uint8_t head[BLOCK_HEAD];

    block_put (head, kind, self->chain, index, data, len);
    int rc = write_all (self, head, sizeof head, err);
    if (rc == DFS_OK)
        rc = write_all (self, data, len, err);
    if (rc == DFS_OK)
        digest_sha256 (head, sizeof head, self->chain);
    return rc;
}

/* Writes the key of REPLY, unless it is the key of the previous piece. Returns 1 if it
 * has written a block, 0 if not, or a negative code. */
static int put_key (backup_t *self, const Dfs__BackupReply *reply, dfs_error_t *err)
{
    uint8_t packed[BACKUP_KEY_MAX];

    if (self->encrypted != (reply->key != NULL))
        return fail (
            err, DFS_EPRUNED,
            "the backup and the cluster differ in their encryption: make a new "
            "full backup");
    if (!reply->key)
        return 0;
    if (dfs__key_generation__get_packed_size (reply->key) > sizeof packed)
        return fail (err, DFS_EPROTO, "invalid key in the broker's backup reply");
    const size_t len = dfs__key_generation__pack (reply->key, packed);
    if (len == self->key_len && memcmp (packed, self->key, len) == 0)
        return 0;
    memcpy (self->key, packed, len);
    self->key_len = len;
    int rc = put_block (self, BLOCK_KEY, 0, packed, len, err);
    return rc < 0 ? rc : 1;
}

/* --- the state --- */

/* Starts a new copy of the state, which supersedes any incomplete one. */
static int begin_state (backup_t *self, const Dfs__BackupReply *reply, dfs_error_t *err)
{
    uint8_t head[BACKUP_HEAD] = {0};

    if (reply->offset != 0)
        return fail (
            err, DFS_EPROTO,
            "the broker sent a copy of the metadata that does not start at offset 0");
    /* A pipe cannot be truncated, so the incomplete copy stays in it. */
    if (self->copy && ftruncate (self->fd, 0) == 0 &&
        lseek (self->fd, 0, SEEK_SET) == 0)
        self->written = 0;
    memset (self->chain, 0, sizeof self->chain);
    memcpy (self->cluster_id, reply->cluster_id.data, sizeof self->cluster_id);
    memcpy (head, self->cluster_id, sizeof self->cluster_id);
    put_le64 (head + 16, reply->index);
    put_le64 (head + 24, reply->size);
    self->copy = reply->copy;
    self->offset = 0;
    self->encrypted = reply->key != NULL;
    self->key_len = 0;
    return put_block (self, BLOCK_HEADER, 0, head, sizeof head, err);
}

static int append_state (backup_t *self, const Dfs__BackupReply *reply,
                         dfs_error_t *err)
{
    const size_t len =
        reply->key ? backup_cipher_plain_length (reply->piece.len) : reply->piece.len;
    int rc = reply->copy == self->copy ? DFS_OK : begin_state (self, reply, err);

    if (rc < 0)
        return rc;
    if (reply->offset != self->offset || len == 0)
        return fail (err, DFS_EPROTO,
                     "the broker sent a different part of the metadata than requested");
    rc = put_key (self, reply, err);
    if (rc >= 0)
        rc = put_block (self, BLOCK_STATE, 0, reply->piece.data, reply->piece.len, err);
    if (rc < 0)
        return rc;
    self->offset += len;
    if (self->offset == reply->size) {
        self->index = reply->index;
        self->copy = self->offset = 0;
    }
    return 1;
}

/* --- entries --- */

static int check_entries (const backup_t *self, const uint8_t *data, size_t len,
                          uint64_t last, dfs_error_t *err)
{
    uint64_t index = self->index;
    size_t at = 0;

    while (at < len) {
        backup_entry_t entry;
        size_t n = block_entry (data + at, len - at, &entry);
        if (n == 0 || entry.index != ++index)
            return fail (err, DFS_EPROTO,
                         "the broker sent log entries that are not consecutive");
        at += n;
    }
    return index == last ? DFS_OK
                         : fail (err, DFS_EPROTO,
                                 "log entries are missing from the broker's reply");
}

static int append_entries (backup_t *self, const Dfs__BackupReply *reply,
                           dfs_error_t *err)
{
    const uint8_t *data = reply->piece.data;
    size_t len = reply->piece.len;

    if (len == 0)
        return 0;
    if (reply->offset != self->offset || reply->size > BLOCK_MAX ||
        len > reply->size - self->offset)
        return fail (err, DFS_EPROTO,
                     "the broker sent a different part of a log entry than requested");
    int rc = put_key (self, reply, err);
    if (rc < 0)
        return rc;
    if (rc > 0 && self->offset > 0) { /* another broker encrypted the first part */
        self->offset = 0;
        return 1;
    }
    if (len < reply->size) { /* a single entry that spans several replies */
        if (!self->partial_entry)
            self->partial_entry = memory_zalloc (BLOCK_MAX);
        memcpy (self->partial_entry + self->offset, data, len);
        self->offset += len;
        if (self->offset < reply->size)
            return 1;
        data = self->partial_entry;
        len = reply->size;
    }
    if (!reply->key)
        rc = check_entries (self, data, len, reply->index, err);
    else if (reply->after != self->index || reply->index <= self->index)
        rc = fail (err, DFS_EPROTO, "the broker sent other log entries than requested");
    if (rc >= 0)
        rc = put_block (self, BLOCK_ENTRIES, reply->key ? reply->index : 0, data, len,
                        err);
    if (rc < 0)
        return rc;
    self->offset = 0;
    self->index = reply->index;
    return reply->index < reply->last;
}

int backup_append_reply (backup_t *self, const Dfs__BackupReply *reply,
                         dfs_error_t *err)
{
    if (reply->cluster_id.len != sizeof self->cluster_id)
        return fail (err, DFS_EPROTO,
                     "invalid cluster ID in the broker's backup reply");
    if (self->index == 0)
        return append_state (self, reply, err);
    if (memcmp (reply->cluster_id.data, self->cluster_id, sizeof self->cluster_id) != 0)
        return fail (err, DFS_ECLUSTER, "the backup belongs to another cluster");
    return append_entries (self, reply, err);
}
