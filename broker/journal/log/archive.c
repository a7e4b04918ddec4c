/* SPDX-License-Identifier: MPL-2.0 */
/* Maintains the index of the archived segments, and converts it to and from its file.
 */
#include "broker/journal/log/archive.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/bytes.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/units.h"

#define VERSION  1
#define HEADER   56
#define CHECKED  16 /* the checksum covers the bytes from this offset on */
#define FILE_MAX (64 * MIB)

static const char magic[8] = {'d', 'f', 's', '-', 'a', 'r', 'c', 'h'};

void archive_clear (archive_t *self)
{
    free (self->starts);
    free (self->terms);
    *self = (archive_t){0};
}

static void push_start (archive_t *self, uint64_t index)
{
    ARRAY_GROW (self->starts, self->starts_cap, self->n_starts);
    self->starts[self->n_starts++] = index;
}

static void push_term (archive_t *self, uint64_t first, uint64_t term)
{
    ARRAY_GROW (self->terms, self->terms_cap, self->n_terms);
    self->terms[self->n_terms++] = (archive_term_t){first, term};
}

void archive_add (archive_t *self, uint64_t index, const log_place_t *place)
{
    if (archive_empty (self)) {
        self->first = self->end = index;
        self->seq = place->seq;
    }
    assert (index == self->end);
    /* A truncation can leave a segment without any valid entry. */
    while (self->seq + self->n_starts <= place->seq)
        push_start (self, index);
    if (self->n_terms == 0 || self->terms[self->n_terms - 1].term != place->term)
        push_term (self, index, place->term);
    self->end++;
}

static size_t term_row (const archive_t *self, uint64_t index)
{
    size_t low = 0, high = self->n_terms;

    while (high - low > 1) {
        const size_t middle = low + (high - low) / 2;
        if (self->terms[middle].first <= index)
            low = middle;
        else
            high = middle;
    }
    return low;
}

void archive_trim (archive_t *self, uint64_t first)
{
    if (first >= self->end)
        archive_clear (self);
    if (!archive_has (self, first))
        return;
    const size_t segments = archive_segment (self, first) - self->seq;
    const size_t terms = term_row (self, first);

    self->seq += segments;
    self->n_starts -= segments;
    memmove (self->starts, self->starts + segments, self->n_starts * sizeof (uint64_t));
    self->n_terms -= terms;
    memmove (self->terms, self->terms + terms, self->n_terms * sizeof *self->terms);
    self->first = self->starts[0] = self->terms[0].first = first;
}

uint64_t archive_term (const archive_t *self, uint64_t index)
{
    return self->terms[term_row (self, index)].term;
}

uint64_t archive_segment (const archive_t *self, uint64_t index)
{
    size_t row = 0;

    while (row + 1 < self->n_starts && self->starts[row + 1] <= index)
        row++;
    return self->seq + row;
}

uint64_t archive_start (const archive_t *self, uint64_t seq)
{
    const uint64_t row = MAX (seq, self->seq) - self->seq;

    return row < self->n_starts ? self->starts[row] : self->end;
}

/* --- the file --- */

int archive_save (const archive_t *self, const char *dir, const segment_header_t *live,
                  dfs_error_t *err)
{
    const size_t len = HEADER + 8 * self->n_starts + 16 * self->n_terms;
    uint8_t *data = memory_zalloc (len), *at = data + HEADER;
    char *path = memory_printf ("%s/" ARCHIVE_FILE, dir);

    memcpy (data, magic, sizeof magic);
    put_le32 (data + 8, VERSION);
    put_le64 (data + 16, self->seq);
    put_le64 (data + 24, self->end);
    put_le64 (data + 32, live->seq);
    put_le32 (data + 40, live->salt);
    put_le32 (data + 44, (uint32_t)self->n_starts);
    put_le32 (data + 48, (uint32_t)self->n_terms);
    for (size_t i = 0; i < self->n_starts; i++, at += 8)
        put_le64 (at, self->starts[i]);
    for (size_t i = 0; i < self->n_terms; i++, at += 16) {
        put_le64 (at, self->terms[i].first);
        put_le64 (at + 8, self->terms[i].term);
    }
    put_le32 (data + 12, digest_crc32c (0, data + CHECKED, len - CHECKED));
    const int rc = io_replace (path, data, len, 0600, err);
    free (path);
    free (data);
    return rc;
}

/* Returns false if the LEN bytes of DATA are not a valid file. */
static bool decode (archive_t *self, const uint8_t *data, size_t len)
{
    if (len < HEADER || memcmp (data, magic, sizeof magic) != 0 ||
        get_le32 (data + 8) != VERSION ||
        get_le32 (data + 12) != digest_crc32c (0, data + CHECKED, len - CHECKED))
        return false;
    const uint64_t n_starts = get_le32 (data + 44), n_terms = get_le32 (data + 48);
    const uint8_t *at = data + HEADER;

    if (n_starts == 0 || n_terms == 0 || len != HEADER + 8 * n_starts + 16 * n_terms)
        return false;
    for (size_t i = 0; i < n_starts; i++, at += 8)
        push_start (self, get_le64 (at));
    for (size_t i = 0; i < n_terms; i++, at += 16)
        push_term (self, get_le64 (at), get_le64 (at + 8));
    self->seq = get_le64 (data + 16);
    self->first = self->starts[0];
    self->end = get_le64 (data + 24);
    bool valid = self->first > 0 && self->seq + n_starts <= get_le64 (data + 32);
    for (size_t i = 0; i < n_starts; i++)
        valid &= self->starts[i] < self->end &&
                 (i == 0 || self->starts[i - 1] <= self->starts[i]);
    return valid;
}

size_t archive_load (archive_t *self, const char *dir, segment_t *const *segments,
                     size_t n)
{
    char *path = memory_printf ("%s/" ARCHIVE_FILE, dir);
    const uint64_t oldest = segments[0]->header.seq;
    void *content = NULL;
    size_t len = 0, live = 0;
    const int rc = io_slurp (path, FILE_MAX, &content, &len, NULL);
    const uint8_t *data = content;

    if (rc == DFS_OK && decode (self, data, len)) {
        const uint64_t at = get_le64 (data + 32) - oldest;
        if (at < n && segments[at]->header.salt == get_le32 (data + 40))
            live = at;
    } else if (rc != DFS_ENOENT)
        log_warn ("journal_archive_ignored",
                  "path=%s err=\"the file is unreadable, so all segments are read\"",
                  path);
    /* Trimming removes segments without rewriting the file. */
    archive_trim (self, live ? archive_start (self, oldest) : UINT64_MAX);
    free (content);
    free (path);
    return live;
}

int archive_check (const char *dir, bool repair, dfs_error_t *err)
{
    char *path = memory_printf ("%s/" ARCHIVE_FILE, dir);
    archive_t found = {0};
    void *content = NULL;
    size_t len = 0;
    int rc = io_slurp (path, FILE_MAX, &content, &len, err);

    if (rc == DFS_OK && !decode (&found, content, len))
        rc = fail (err, DFS_EDAMAGED, "%s is damaged", path);
    if (repair && (rc == DFS_EDAMAGED || rc == DFS_EIO)) {
        log_warn ("journal_archive_ignored", "path=%s err=\"%s\"", path, err->text);
        rc = io_unlink (path, err);
    }
    archive_clear (&found);
    free (content);
    free (path);
    return rc == DFS_ENOENT ? DFS_OK : rc;
}
