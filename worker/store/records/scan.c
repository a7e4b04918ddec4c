/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "common/io.h"
#include "worker/store/records/scan.h"

#define WINDOW (1024 * 1024)

static bool sound_extent (const extent_head_t *head, const uint8_t id[16],
                          uint32_t volume, uint64_t offset)
{
    return head->volume == volume && head->offset == offset &&
           memcmp (head->disk_id, id, 16) == 0;
}

static bool sound_batch (const batch_head_t *head, const uint8_t id[16],
                         uint32_t volume, uint64_t offset)
{
    return head->volume == volume && head->offset == offset &&
           memcmp (head->disk_id, id, 16) == 0;
}

bool scan_reads (int fd)
{
    uint8_t page[VOLUME_ALIGN];
    uint64_t size = 0;
    bool read = false;
    int rc = io_size (fd, &size, NULL);
    for (uint64_t i = 0; rc == 0 && !read && i < 3; i++) {
        uint64_t at = size / 3 * i & ~(uint64_t)(VOLUME_ALIGN - 1);
        posix_fadvise (fd, (off_t)at, sizeof page, POSIX_FADV_DONTNEED);
        read = io_pread_some (fd, page, sizeof page, at, NULL) > 0;
    }
    return read;
}

/* As io_pread_some, page by page around bad sectors: what they had becomes 0xff, with
 * which nothing begins, and is counted in *UNREAD. */
static ssize_t read_around (int fd, uint8_t *to, size_t len, uint64_t offset,
                            uint64_t *unread, dfs_error_t *err)
{
    ssize_t n = io_pread_some (fd, to, len, offset, err);
    if (n != DFS_EIO || !scan_reads (fd))
        return n;
    size_t at = 0, part = 0;
    for (n = 0; at < len && (size_t)n == part; at += (size_t)n) {
        part = len - at < VOLUME_ALIGN ? len - at : VOLUME_ALIGN;
        n = io_pread_some (fd, to + at, part, offset + at, err);
        if (n == DFS_EIO) {
            memset (to + at, 0xff, part);
            *unread += part;
            n = (ssize_t)part;
        }
        if (n < 0)
            return n;
    }
    return (ssize_t)at;
}

int scan_at (int fd, const uint8_t id[16], uint32_t volume, uint64_t offset,
             scan_item_t *item, dfs_error_t *err)
{
    uint8_t head[BATCH_HEAD_PACKED];
    *item = (scan_item_t){.offset = offset, .next = offset + VOLUME_ALIGN};
    ssize_t n = io_pread_some (fd, head, sizeof head, offset, err);
    if (n < 0)
        return (int)n;
    if (extent_head_unpack (head, (size_t)n, &item->extent) == DFS_OK &&
        sound_extent (&item->extent, id, volume, offset)) {
        item->kind = SCAN_EXTENT;
        item->next = offset + item->extent.length;
    } else if (batch_head_unpack (head, (size_t)n, &item->batch) == DFS_OK &&
               sound_batch (&item->batch, id, volume, offset)) {
        item->kind = SCAN_BATCH;
        item->next = offset + volume_align (item->batch.length);
    }
    return DFS_OK;
}

int scan_step (int fd, const uint8_t id[16], uint32_t volume, uint64_t offset,
               scan_item_t *item, dfs_error_t *err)
{
    int rc = scan_at (fd, id, volume, offset, item, err);
    return rc == DFS_EIO && scan_reads (fd) ? DFS_OK : rc;
}

int scan_find_batch (int fd, const uint8_t id[16], uint32_t volume, uint64_t offset,
                     uint64_t min, scan_item_t *item, dfs_error_t *err)
{
    uint8_t *window = malloc (WINDOW);
    assert (window);
    int found = 0;
    uint64_t unread = 0;
    for (;;) {
        ssize_t n = read_around (fd, window, WINDOW, offset, &unread, err);
        if (n < 0)
            found = (int)n;
        if (n <= 0)
            break;
        for (size_t i = 0; i + BATCH_HEAD_PACKED <= (size_t)n; i += VOLUME_ALIGN) {
            batch_head_t *head = &item->batch;
            if (batch_head_unpack (window + i, (size_t)n - i, head) < 0 ||
                !sound_batch (head, id, volume, offset + i) || head->number < min)
                continue;
            item->kind = SCAN_BATCH;
            item->offset = offset + i;
            item->next = item->offset + volume_align (head->length);
            found = 1;
            break;
        }
        if (found)
            break;
        offset += WINDOW;
    }
    free (window);
    return found;
}

int scan_load (scan_batch_t *self, int fd, const batch_head_t *head, dfs_error_t *err)
{
    size_t len = (size_t)head->length; /* at most BATCH_MAX: unpack checked */
    if (len > self->cap) {
        free (self->data);
        self->data = malloc (len);
        assert (self->data);
        self->cap = len;
    }
    self->unread = 0;
    ssize_t n = read_around (fd, self->data, len, head->offset, &self->unread, err);
    if (n < 0)
        return (int)n;
    memset (self->data + n, 0, len - (size_t)n);
    self->seed = record_seed (head->disk_id);
    self->len = len;
    self->at = BATCH_HEAD_PACKED;
    self->seen = 0;
    self->lost = 0;
    self->zeroed = 0;
    return DFS_OK;
}

/* Length of the run of zero bytes at AT when it reaches a page boundary: space that was
 * given back. */
static size_t zero_run (const scan_batch_t *self, size_t at)
{
    size_t end = at;
    while (end < self->len && self->data[end] == 0)
        end++;
    if (end < self->len)
        end &= ~(size_t)(VOLUME_ALIGN - 1);
    return end > at ? end - at : 0;
}

int scan_record (scan_batch_t *self, const batch_head_t *head, record_t *rec,
                 uint64_t *at)
{
    bool skipped = false;
    while (self->seen < head->count && self->at + RECORD_HEAD_MIN <= self->len) {
        if (record_unpack (self->data + self->at, self->len - self->at, self->seed,
                           rec) == DFS_OK) {
            *at = self->at;
            self->at += rec->head_len + record_payload (rec);
            self->seen++;
            self->lost += skipped;
            return 1;
        }
        size_t zero = self->data[self->at] ? 0 : zero_run (self, self->at);
        if (zero >= RECORD_HEAD_MIN) {
            self->zeroed += zero;
            self->at += zero;
        } else {
            skipped = true;
            self->at++;
        }
    }
    self->lost += skipped || (self->seen < head->count && self->zeroed == 0);
    self->seen = head->count;
    return 0;
}

void scan_free (scan_batch_t *self)
{
    free (self->data);
    *self = (scan_batch_t){0};
}
