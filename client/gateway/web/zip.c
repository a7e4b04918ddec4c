/* SPDX-License-Identifier: MPL-2.0 */
/* The central directory stays in memory until the end. ZIP64 fields appear only where a
 * number needs them. */
#include "client/gateway/web/zip.h"

#include <isa-l/crc.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/bytes.h"
#include "common/memory.h"

enum {
    BLOCK_HEAD = 5,
    BLOCK_MAX = UINT16_MAX,
    CENTRAL_CRC = 16, /* the offset in a central header */
    VERSION = 20,
    VERSION_ZIP64 = 45,
    MADE_ON_UNIX = 0x300,
    FLAG_DESCRIPTOR = 8,
    FLAG_UTF8 = 0x800,
    METHOD_DEFLATE = 8,
};

typedef struct zip_buffer {
    uint8_t *data;
    size_t len, cap;
} zip_buffer_t;

struct zip {
    request_t *request;
    bool closed;
    zip_buffer_t out, central;
    uint64_t offset, members;
    /* The current member: */
    uint64_t size, packed, left;
    uint32_t crc;
    size_t central_at;
};

static void put_bytes (zip_buffer_t *to, const void *data, size_t len)
{
    if (to->len + len > to->cap)
        to->data = memory_realloc (to->data, to->cap = 2 * (to->len + len));
    memcpy (to->data + to->len, data, len);
    to->len += len;
}

/* Appends numbers. WIDTHS has a digit with the size of each. A number that is too large
 * becomes the maximum, which refers the reader to a ZIP64 field. */
#define PUT(to, widths, ...)                                                           \
    put_numbers (to, widths, (const uint64_t[sizeof (widths) - 1]){__VA_ARGS__})

static void put_numbers (zip_buffer_t *to, const char *widths, const uint64_t *numbers)
{
    for (; *widths; widths++, numbers++) {
        const size_t width = (size_t)(*widths - '0');
        uint8_t raw[8];

        put_le64 (raw, MIN (*numbers, UINT64_MAX >> (64 - 8 * width)));
        put_bytes (to, raw, width);
    }
}

static bool flush (zip_t *self, zip_buffer_t *buffer)
{
    self->closed |=
        buffer->len > 0 && reply_write (self->request, buffer->data, buffer->len) < 0;
    self->offset += buffer->len;
    buffer->len = 0;
    return !self->closed;
}

zip_t *zip_new (request_t *request)
{
    zip_t *self = memory_zalloc (sizeof *self);

    self->request = request;
    return self;
}

/* The format covers the years 1980 to 2107. */
static uint32_t dos_time (time_t seconds)
{
    struct tm tm;

    if (!localtime_r (&seconds, &tm) || tm.tm_year < 80)
        tm = (struct tm){.tm_year = 80, .tm_mday = 1};
    return (uint32_t)MIN (tm.tm_year - 80, 127) << 25 |
           (uint32_t)((tm.tm_mon + 1) << 21 | tm.tm_mday << 16 | tm.tm_hour << 11 |
                      tm.tm_min << 5 | tm.tm_sec / 2);
}

/* Writes the local or the central header of ENTRY. */
static void put_header (zip_t *self, struct archive_entry *entry, bool central)
{
    zip_buffer_t *to = central ? &self->central : &self->out;
    const char *name = archive_entry_pathname (entry);
    const time_t mtime = archive_entry_mtime (entry);
    const bool slash = archive_entry_filetype (entry) == AE_IFDIR,
               wide = MAX (self->packed, central ? self->offset : 0) >= UINT32_MAX;
    const uint64_t saturate = wide ? UINT32_MAX : 0, wide_len = central ? 24 : 16;

    PUT (to, "4", central ? 0x02014b50 : 0x04034b50);
    if (central)
        PUT (to, "2", MADE_ON_UNIX | VERSION_ZIP64);
    PUT (to, "222444422", wide ? VERSION_ZIP64 : VERSION,
         FLAG_UTF8 | (self->left ? FLAG_DESCRIPTOR : 0),
         self->left ? METHOD_DEFLATE : 0, dos_time (mtime), self->crc,
         self->packed | saturate, self->size | saturate, strlen (name) + slash,
         9 + (wide ? 4 + wide_len : 0));
    if (central) /* comment, disk, internal and DOS attributes, mode, local header */
        PUT (to, "222224", 0, 0, 0, 0, archive_entry_mode (entry),
             self->offset | saturate);
    put_bytes (to, name, strlen (name));
    put_bytes (to, "/", slash);
    if (wide)
        PUT (to, "2288", 1, wide_len, self->size, self->packed);
    if (wide && central)
        PUT (to, "8", self->offset);
    PUT (to, "2214", 0x5455, 5, 1, (uint32_t)mtime); /* the time in UTC */
}

bool zip_add (zip_t *self, struct archive_entry *entry)
{
    const char *target = archive_entry_symlink (entry);

    self->left = (uint64_t)archive_entry_size (entry);
    self->size = target ? strlen (target) : self->left;
    self->packed = self->size + BLOCK_HEAD * howmany (self->left, BLOCK_MAX);
    self->crc = target ? crc32_gzip_refl (0, (const uint8_t *)target, self->size) : 0;
    self->central_at = self->central.len;
    self->members++;
    put_header (self, entry, false);
    put_header (self, entry, true);
    if (target)
        put_bytes (&self->out, target, self->size);
    return flush (self, &self->out);
}

bool zip_write (zip_t *self, const void *data, size_t len)
{
    self->crc = crc32_gzip_refl (self->crc, data, len);
    for (size_t at = 0, n; at < len && self->left > 0; at += n) {
        const uint64_t used = (self->size - self->left) % BLOCK_MAX,
                       rest = MIN (self->left, BLOCK_MAX - used);

        if (used == 0)
            PUT (&self->out, "122", rest == self->left, rest, BLOCK_MAX - rest);
        n = MIN (len - at, rest);
        put_bytes (&self->out, (const uint8_t *)data + at, n);
        self->left -= n;
        if (self->left == 0) {
            put_numbers (
                &self->out, self->packed >= UINT32_MAX ? "4488" : "4444",
                (const uint64_t[]){0x08074b50, self->crc, self->packed, self->size});
            put_le32 (self->central.data + self->central_at + CENTRAL_CRC, self->crc);
        }
        flush (self, &self->out);
    }
    return !self->closed;
}

void zip_finish (zip_t **self_p, bool complete)
{
    zip_t *self = *self_p;
    zip_buffer_t *to = &self->central;
    const uint64_t n = self->members, len = to->len, end = self->offset + len;

    if (n >= UINT16_MAX ||
        end >= UINT32_MAX) { /* the ZIP64 end record and its locator */
        PUT (to, "4822448888", 0x06064b50, 44, VERSION_ZIP64, VERSION_ZIP64, 0, 0, n, n,
             len, self->offset);
        PUT (to, "4484", 0x07064b50, 0, end, 1);
    }
    PUT (to, "42222442", 0x06054b50, 0, 0, n, n, len, self->offset, 0);
    if (complete)
        flush (self, to);
    free (self->out.data);
    free (self->central.data);
    free (self);
    *self_p = NULL;
}
