/* SPDX-License-Identifier: MPL-2.0 */
/* Encodes and decodes the blocks of a backup, and reads a backup file. */
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>

#include "common/bytes.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/page_cache.h"
#include "msgs/backup/backup_block.h"
#include "msgs/backup/backup_cipher.h"

static const char magic[8] = {'d', 'f', 's', '-', 'b', 'a', 'c', 'k'};

/* The CRC of the header covers the CRC of the data, and thus the entire block. */
void block_put (uint8_t head[BLOCK_HEAD], enum block_kind kind, const uint8_t chain[32],
                uint64_t index, const void *data, size_t len)
{
    memcpy (head, magic, sizeof magic);
    put_le32 (head + 8, kind);
    put_le32 (head + 12, (uint32_t)len);
    put_le32 (head + 16, digest_crc32c (0, data, len));
    put_le64 (head + 20, index);
    memcpy (head + 28, chain, 32);
    put_le32 (head + 60, digest_crc32c (0, head, 60));
}

bool block_get (const uint8_t head[BLOCK_HEAD], block_t *out)
{
    if (memcmp (head, magic, sizeof magic) != 0 ||
        get_le32 (head + 60) != digest_crc32c (0, head, 60))
        return false;
    out->kind = (enum block_kind)get_le32 (head + 8);
    out->len = get_le32 (head + 12);
    out->crc = get_le32 (head + 16);
    out->index = get_le64 (head + 20);
    memcpy (out->prev_hash, head + 28, 32);
    return out->len <= BLOCK_MAX;
}

size_t block_entry (const uint8_t *data, size_t len, backup_entry_t *out)
{
    if (len < BACKUP_ENTRY_HEAD)
        return 0;
    out->index = get_le64 (data);
    out->term = get_le64 (data + 8);
    out->len = get_le32 (data + 16);
    out->data = data + BACKUP_ENTRY_HEAD;
    return out->len <= len - BACKUP_ENTRY_HEAD ? backup_entry_size (out->len) : 0;
}

typedef struct scan {
    const backup_visitor_t *visitor;
    backup_summary_t *found;
    uint64_t state; /* bytes of the state that have been read */
    uint8_t key[SECRET_LEN];
    uint8_t *plain; /* owned buffer for a decrypted block; NULL without a key */
} scan_t;

static int visit_header (scan_t *s, const uint8_t *data, dfs_error_t *err)
{
    backup_head_t *head = &s->found->head;

    memcpy (head->cluster_id, data, sizeof head->cluster_id);
    head->index = get_le64 (data + 16);
    head->size = get_le64 (data + 24);
    s->found->index = s->state = 0;
    s->found->encrypted = false;
    return s->visitor->head ? s->visitor->head (head, s->visitor->arg, err) : 0;
}

static int visit_state (scan_t *s, const uint8_t *data, size_t len, dfs_error_t *err)
{
    int rc =
        s->visitor->state ? s->visitor->state (data, len, s->visitor->arg, err) : 0;

    s->state += len;
    if (s->state == s->found->head.size)
        s->found->index = s->found->head.index;
    return rc;
}

static int visit_entries (scan_t *s, const uint8_t *data, size_t len, dfs_error_t *err)
{
    backup_entry_t entry;
    int rc = 0;

    for (size_t at = 0, n; rc == 0 && at < len; at += n) {
        n = block_entry (data + at, len - at, &entry);
        if (n == 0 || entry.index != s->found->index + 1)
            return fail (err, DFS_EDAMAGED, "log entry %llu is missing from the backup",
                         (unsigned long long)s->found->index + 1);
        if (s->visitor->entry)
            rc = s->visitor->entry (&entry, s->visitor->arg, err);
        s->found->index = entry.index;
    }
    return rc;
}

static int unexpected_block (dfs_error_t *err)
{
    return fail (err, DFS_EDAMAGED, "the backup contains an unexpected block");
}

static int visit_key (scan_t *s, const uint8_t *data, size_t len, dfs_error_t *err)
{
    const backup_visitor_t *visitor = s->visitor;
    Dfs__KeyGeneration *key = dfs__key_generation__unpack (NULL, len, data);
    int rc = 0;

    if (!key || !key->master || !key->recovery)
        rc = unexpected_block (err);
    else if (visitor->keys && key_list_unwrap (visitor->keys, key, s->key))
        s->plain = s->plain ? s->plain : memory_zalloc (BLOCK_MAX);
    else if (visitor->keys || visitor->state || visitor->entry)
        rc = fail (err, DFS_ENOKEY,
                   "the backup is encrypted, and needs master key %016" PRIx64
                   " or recovery key %016" PRIx64 "%s",
                   key->master->wrapping_key, key->recovery->wrapping_key,
                   visitor->keys && visitor->keys->n
                       ? ", but the available key is neither of them"
                       : "");
    s->found->encrypted = true;
    if (key)
        dfs__key_generation__free_unpacked (key, NULL);
    return rc;
}

/* Visits a piece of the state or of the log. */
static int visit_piece (scan_t *s, const block_t *block, const uint8_t *data,
                        dfs_error_t *err)
{
    backup_summary_t *found = s->found;
    const bool is_state = block->kind == BLOCK_STATE;
    const size_t len =
        found->encrypted ? backup_cipher_plain_length (block->len) : block->len;
    const backup_place_t place = {found->head.cluster_id,
                                  is_state ? found->head.index : block->index,
                                  is_state ? s->state : BACKUP_PLACE_ENTRIES};

    if (is_state ? found->index || len > found->head.size - s->state : !found->index)
        return unexpected_block (err);
    if (!found->encrypted)
        return is_state ? visit_state (s, data, len, err)
                        : visit_entries (s, data, len, err);
    if (len == 0 || (!is_state && block->index <= found->index))
        return unexpected_block (err);
    if (s->plain && !backup_cipher_decrypt (s->key, &place, data, block->len, s->plain))
        return fail (err, DFS_EDAMAGED, "the block at byte %" PRIu64 " was altered",
                     found->end);
    if (is_state)
        return visit_state (s, s->plain, len, err);
    if (!s->plain) {
        found->index = block->index;
        return 0;
    }
    int rc = visit_entries (s, s->plain, len, err);
    return rc == 0 && found->index != block->index ? unexpected_block (err) : rc;
}

static int visit_block (scan_t *s, const block_t *block, const uint8_t *data,
                        dfs_error_t *err)
{
    switch (block->kind) {
    case BLOCK_HEADER:
        if (block->len != BACKUP_HEAD)
            break;
        return visit_header (s, data, err);
    case BLOCK_KEY: /* a backup is encrypted entirely, or not at all */
        if (s->found->end == 0 || (s->state > 0 && !s->found->encrypted))
            break;
        return visit_key (s, data, block->len, err);
    case BLOCK_STATE:
    case BLOCK_ENTRIES:
        return visit_piece (s, block, data, err);
    }
    return unexpected_block (err);
}

/* Reads the block at offset AT. Returns false if the block is incomplete or damaged, or
 * does not continue CHAIN. */
static bool read_block (int fd, uint64_t at, uint64_t size, const uint8_t chain[32],
                        uint8_t head[BLOCK_HEAD], block_t *block, uint8_t *data,
                        dfs_error_t *err)
{
    static const uint8_t first[32];

    if (size - at < BLOCK_HEAD || io_pread (fd, head, BLOCK_HEAD, at, err) < 0 ||
        !block_get (head, block) || block->len > size - at - BLOCK_HEAD ||
        io_pread (fd, data, block->len, at + BLOCK_HEAD, err) < 0)
        return false;
    return digest_crc32c (0, data, block->len) == block->crc &&
           memcmp (block->prev_hash, block->kind == BLOCK_HEADER ? first : chain, 32) ==
               0;
}

/* Reads the block at CURSOR, which must be intact, and advances CURSOR. */
static int next_block (int fd, backup_cursor_t *cursor, uint64_t end, block_t *block,
                       uint8_t *data, dfs_error_t *err)
{
    const uint64_t at = cursor->at;
    uint8_t head[BLOCK_HEAD];

    fail (err, DFS_EDAMAGED, "the backup is damaged at byte %" PRIu64, at);
    if (at > end || !read_block (fd, at, end, cursor->chain, head, block, data, err))
        return err->code;
    digest_sha256 (head, sizeof head, cursor->chain);
    cursor->at += BLOCK_HEAD + block->len;
    page_cache_read (fd, at, cursor->at);
    return err->code = DFS_OK;
}

int backup_verify (int fd, backup_cursor_t *cursor, uint64_t end, uint64_t max,
                   dfs_error_t *err)
{
    const uint64_t from = cursor->at;
    uint8_t *data = memory_zalloc (BLOCK_MAX);
    block_t block;
    int rc = DFS_OK;

    if (from == 0)
        posix_fadvise (fd, 0, 0, POSIX_FADV_DONTNEED);
    while (rc == DFS_OK && cursor->at != end && cursor->at - from < max)
        rc = next_block (fd, cursor, end, &block, data, err);
    free (data);
    return rc < 0 ? rc : cursor->at != end;
}

backup_head_t backup_head (const char *path)
{
    const int fd = io_open (path, O_RDONLY, 0, NULL);
    uint8_t head[BLOCK_HEAD], data[BACKUP_HEAD];
    backup_head_t out = {0};
    block_t block;

    if (fd < 0)
        return out;
    if (read_block (fd, 0, sizeof head + sizeof data, head, head, &block, data, NULL) &&
        block.kind == BLOCK_HEADER && block.len == sizeof data)
        out = (backup_head_t){.index = get_le64 (data + 16), get_le64 (data + 24)};
    io_close (fd);
    return out;
}

int backup_key_ids (int fd, uint64_t ids[2], dfs_error_t *err)
{
    uint8_t *data = memory_zalloc (BLOCK_MAX);
    backup_cursor_t cursor = {0};
    block_t block = {0};
    int rc = DFS_OK;

    for (int i = 0; rc == DFS_OK && i < 2; i++) /* a key follows the start block */
        rc = next_block (fd, &cursor, UINT64_MAX, &block, data, err);
    Dfs__KeyGeneration *key = rc == DFS_OK && block.kind == BLOCK_KEY
                                  ? dfs__key_generation__unpack (NULL, block.len, data)
                                  : NULL;
    ids[0] = key && key->master ? key->master->wrapping_key : 0;
    ids[1] = key && key->recovery ? key->recovery->wrapping_key : 0;
    if (key)
        dfs__key_generation__free_unpacked (key, NULL);
    free (data);
    return rc;
}

int backup_read (int fd, const backup_visitor_t *visitor, backup_summary_t *found,
                 dfs_error_t *err)
{
    scan_t scan = {.visitor = visitor, .found = found};
    uint8_t head[BLOCK_HEAD], *data = memory_zalloc (BLOCK_MAX);
    uint64_t size = 0;
    block_t block;

    memset (found, 0, sizeof *found);
    *err = (dfs_error_t){0};
    int rc = io_size (fd, &size, err);
    while (rc == 0 && found->end < size &&
           read_block (fd, found->end, size, found->chain, head, &block, data, err)) {
        rc = visit_block (&scan, &block, data, err);
        if (rc == 0) {
            digest_sha256 (head, sizeof head, found->chain);
            page_cache_read (fd, found->end, found->end + BLOCK_HEAD + block.len);
            found->end += BLOCK_HEAD + block.len;
        }
    }
    free (data);
    free (scan.plain);
    explicit_bzero (scan.key, sizeof scan.key);
    if (rc == 0 && err->code < 0) /* a read error is not the end of the file */
        rc = err->code;
    if (rc == 0 && found->end == 0)
        rc = fail (err, DFS_EINVAL, "not a dfs metadata backup");
    found->cut = size - found->end;
    found->damaged = found->cut > BLOCK_HEAD + BLOCK_MAX;
    return rc;
}
