/* SPDX-License-Identifier: MPL-2.0 */
/* Compares the content of files. For a local file, an equal sha256_tree
 * proves equal content without a download. A different one proves nothing, because it
 * depends on how the file was written, so the bytes are compared in that case. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/tree/job.h"
#include "common/bytes.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/units.h"
#include "msgs/entry.pb-c.h"

#define BLOCK_SIZE (64 * KIB)
/* doc/format/namespace.md defines sha256_tree. */
#define GROUP_EXTENTS 512
#define EXTENT_SIZE   (1 + 3 * 8 + DIGEST_LEN)

static uint64_t smaller (uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static bool hash_range (int fd, uint64_t offset, uint64_t length,
                        uint8_t out[DIGEST_LEN])
{
    uint8_t block[BLOCK_SIZE];
    digest_t *digest = digest_new ();
    bool ok = true;

    digest_start (digest);
    for (uint64_t at = 0; ok && at < length; at += BLOCK_SIZE) {
        size_t len = smaller (length - at, BLOCK_SIZE);
        ok = io_pread (fd, block, len, offset + at, NULL) == 0;
        if (ok)
            digest_update (digest, block, len);
    }
    digest_finish (digest, out);
    digest_destroy (&digest);
    return ok;
}

/* Returns true if FD has the digest of STORED when it is split into whole chunks of
 * KIND. */
static bool has_digest (int fd, const tree_entry_t *stored, Dfs__ExtentKind kind)
{
    uint8_t group[GROUP_EXTENTS][EXTENT_SIZE], chain[DIGEST_LEN], link[2 * DIGEST_LEN];

    digest_sha256 ("", 0, chain);
    for (uint64_t offset = 0; offset < stored->size;) {
        size_t n = 0;
        for (; n < GROUP_EXTENTS && offset < stored->size; n++) {
            uint64_t length = smaller (stored->size - offset, stored->chunk_size);
            group[n][0] = (uint8_t)kind;
            put_be64 (group[n] + 1, length);
            put_be64 (group[n] + 9, 0); /* the offset in the chunk */
            put_be64 (group[n] + 17, length);
            if (!hash_range (fd, offset, length, group[n] + 25))
                return false;
            offset += length;
        }
        memcpy (link, chain, DIGEST_LEN);
        digest_sha256 (group, n * EXTENT_SIZE, link + DIGEST_LEN);
        digest_sha256 (link, sizeof link, chain);
    }
    return memcmp (chain, stored->digest, DIGEST_LEN) == 0;
}

typedef struct comparison {
    int fd;
    uint64_t offset;
    bool differs; /* also set by a local read error, which the copy then reports */
} comparison_t;

static int compare_piece (const void *data, size_t len, void *arg)
{
    comparison_t *self = arg;
    uint8_t block[BLOCK_SIZE];

    for (size_t at = 0; at < len && !self->differs; at += BLOCK_SIZE) {
        size_t part = smaller (len - at, BLOCK_SIZE);
        self->differs = io_pread (self->fd, block, part, self->offset + at, NULL) < 0 ||
                        memcmp (block, (const uint8_t *)data + at, part) != 0;
    }
    self->offset += len;
    return self->differs;
}

static int compare_bytes (dfs_t *dfs, const char *path, int fd, uint64_t size,
                          dfs_error_t *err)
{
    comparison_t comparison = {.fd = fd};
    dfs_file_t *file = dfs_file_open (dfs, path, err);

    if (!file)
        return err->code;
    int64_t passed = dfs_file_pass (file, size, 0, compare_piece, &comparison, err);
    dfs_file_close (&file);
    if (comparison.differs)
        return 0;
    return passed < 0 ? (int)passed : comparison.offset == size;
}

static int compare_local (dfs_t *dfs, const char *remote, const tree_entry_t *stored,
                          const char *local, dfs_error_t *err)
{
    const int fd = io_open (local, O_RDONLY | O_NOFOLLOW | O_NONBLOCK, 0, err);

    if (fd < 0)
        return fd;
    const bool proven = stored->has_digest && !stored->key_id && stored->chunk_size &&
                        (has_digest (fd, stored, DFS__EXTENT_KIND__EXTENT_CHUNK) ||
                         (stored->size <= BLOCK_SIZE &&
                          has_digest (fd, stored, DFS__EXTENT_KIND__EXTENT_INLINE)));
    const int rc = proven ? 1 : compare_bytes (dfs, remote, fd, stored->size, err);
    io_close (fd);
    return rc;
}

static int compare_extents (const tree_job_t *self, remote_copy_item_t *items, size_t n,
                            dfs_error_t *err)
{
    return remote_copy_files (self->options.from.dfs, self->options.to.dfs, items, n,
                              &(remote_copy_options_t){.compare_only = true}, err);
}

int tree_same_content (const tree_job_t *self, const tree_entry_t *from,
                       const tree_entry_t *to, dfs_error_t *err)
{
    const tree_options_t *options = &self->options;
    char *source = job_source_path (self, from->path),
         *dest = tree_join (options->to.path, to->path);
    remote_copy_item_t item = {.source = source, .dest = dest, .maybe_same = true};
    int rc;

    if (!self->between)
        rc = options->to.dfs
                 ? compare_local (options->to.dfs, dest, to, source, err)
                 : compare_local (options->from.dfs, source, from, dest, err);
    else if ((rc = compare_extents (self, &item, 1, err)) == 0)
        rc = item.same_content && item.same_xattrs;
    free (source);
    free (dest);
    return rc;
}

/* Adds those of the N unsure STEPS to the plan that change something, and clears
 * all. */
static void verify_batch (tree_job_t *self, tree_step_t *steps, size_t n)
{
    remote_copy_item_t items[REMOTE_COPY_MAX_FILES] = {{0}};
    dfs_error_t err = {0};

    for (size_t i = 0; i < n; i++)
        items[i] = (remote_copy_item_t){
            .source = job_source_path (self, steps[i].from.path),
            .dest = tree_join (self->options.to.path, steps[i].to.path),
            .maybe_same = true};
    if (n > 0 && compare_extents (self, items, n, &err) < 0)
        self->fatal = err;
    for (size_t i = 0; i < n; i++) {
        steps[i].unsure = false;
        if (items[i].same_content) {
            steps[i].phase = TREE_ATTRIBUTES;
            steps[i].set |= items[i].same_xattrs ? 0 : KEEP_XATTRS;
        }
        if (!items[i].same_content || steps[i].set)
            tree_add (self, &steps[i]);
        tree_step_clear (&steps[i]);
        free ((char *)(uintptr_t)items[i].source);
        free ((char *)(uintptr_t)items[i].dest);
    }
}

int tree_verify (tree_job_t *self, dfs_error_t *err)
{
    tree_step_t steps[REMOTE_COPY_MAX_FILES] = {{0}};
    spool_t files = self->plan[TREE_FILE];
    size_t n = 0;

    self->plan[TREE_FILE] = (spool_t){.failure = &self->fatal};
    self->result.progress = (dfs_progress_t){0};
    for (uint64_t at = 0; spool_read (&files, &at, &steps[n]);
         n %= REMOTE_COPY_MAX_FILES)
        if (!steps[n].unsure)
            tree_add (self, &steps[n]);
        else if (++n == REMOTE_COPY_MAX_FILES)
            verify_batch (self, steps, n);
    verify_batch (self, steps, n);
    spool_clear (&files);
    return self->fatal.code ? fail_from (err, self->fatal.code, &self->fatal) : 0;
}
