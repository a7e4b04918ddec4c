/* SPDX-License-Identifier: MPL-2.0 */
/* Parses and formats the content attribute, and combines the ETags and checksums of
 * parts. */
#include "client/gateway/s3/protocol/content.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/url.h"
#include "common/hash/digest.h"
#include "common/memory.h"

#define FIELDS_MAX 8
#define MD5_LEN    16
#define MD5_EMPTY  "d41d8cd98f00b204e9800998ecf8427e"
#define HEX        "0123456789abcdef"
#define PREFIX     "x-amz-checksum-" /* of the checksum header names */

void content_etag (const char *text, size_t len, uint64_t size, uint64_t version,
                   uint64_t serial, char out[ETAG_SIZE])
{
    char *etag = stpcpy (out, "\"");
    const char *end = text && len > 5 && memcmp (text, "etag=", 5) == 0
                          ? memchr (text, '&', len)
                          : NULL;
    size_t n = !text || len <= 5 ? 0 : (size_t)((end ? end : text + len) - text) - 5;
    if (n >= 32 && n < ETAG_SIZE - 2 && memcmp (text, "etag=", 5) == 0) {
        memcpy (etag, text + 5, n);
        etag[n] = 0;
        if (strspn (etag, HEX "-") == n && strspn (etag, HEX) >= 32) {
            strcpy (etag + n, "\"");
            return;
        }
    }
    if (size == 0)
        strcpy (out, "\"" MD5_EMPTY "\"");
    else
        snprintf (out, ETAG_SIZE, "\"%016" PRIx64 "%016" PRIx64 "-1\"", serial,
                  version);
}

/* --- the stored form --- */

/* Parses run-length encoded sizes. For example, "5242880*3,17" means three equal parts
 * and a last one of 17 bytes. */
static void read_sizes (const char *text, content_t *self)
{
    while (text && *text) {
        char *end;
        uint64_t size = strtoull (text, &end, 10), repeats = 1;
        if (end != text && *end == '*')
            repeats = strtoull (text = end + 1, &end, 10);
        if (end == text || repeats < 1 || repeats > PARTS_MAX - self->n_parts)
            break;
        self->parts = memory_realloc (self->parts,
                                      (self->n_parts + repeats) * sizeof *self->parts);
        while (repeats-- > 0)
            self->parts[self->n_parts++] = (content_part_t){.size = size};
        text = end + (*end == ',');
    }
}

/* Parses the comma-separated checksums of the parts. */
static void read_sums (const char *text, content_t *self)
{
    for (size_t i = 0; text && *text && i < self->n_parts; i++) {
        size_t n = strcspn (text, ",");
        if (n < CHECKSUM_TEXT)
            memcpy (self->parts[i].checksum, text, n);
        text += n + (text[n] == ',');
    }
}

static void read_fields (const field_t *fields, size_t n, content_t *self)
{
    const char *upload = field_find (fields, n, "upload");
    if (upload)
        snprintf (self->upload, sizeof self->upload, "%s", upload);
    self->composite = field_find (fields, n, "composite");
    for (int kind = 0; kind < CHECKSUM_KINDS; kind++) {
        const char *name = checksum_header ((enum checksum_kind)kind);
        const char *value =
            name ? field_find (fields, n, name + strlen (PREFIX)) : NULL;
        if (value && strlen (value) < sizeof self->checksum) {
            self->kind = (enum checksum_kind)kind;
            strcpy (self->checksum, value);
        }
    }
    read_sizes (field_find (fields, n, "parts"), self);
    read_sums (field_find (fields, n, "sums"), self);
}

void content_parse (const char *text, uint64_t size, uint64_t version, uint64_t serial,
                    content_t *self)
{
    field_t *fields;
    *self = (content_t){0};
    self->known = *text;
    content_etag (text, strlen (text), size, version, serial, self->etag);
    int n = url_parse_query (text, FIELDS_MAX, false, &fields);
    if (n < 0)
        return;
    read_fields (fields, (size_t)n, self);
    fields_free (fields, (size_t)n);
    uint64_t left = size;
    size_t n_good = 0;
    while (n_good < self->n_parts && self->parts[n_good].size <= left)
        left -= self->parts[n_good++].size;
    if (n_good < self->n_parts || left > 0) /* the parts do not add up to the file */
        self->n_parts = 0;
}

static void write_sizes (FILE *file, const content_t *self)
{
    for (size_t i = 0, n; i < self->n_parts; i += n) {
        for (n = 1;
             i + n < self->n_parts && self->parts[i + n].size == self->parts[i].size;)
            n++;
        fprintf (file, "%s%" PRIu64, i ? "," : "&parts=", self->parts[i].size);
        if (n > 1)
            fprintf (file, "*%zu", n);
    }
}

static void write_sums (FILE *file, const content_t *self)
{
    for (size_t i = 0; i < self->n_parts; i++)
        fprintf (file, "%s%s", i ? "," : "&sums=", self->parts[i].checksum);
}

char *content_format (const content_t *self)
{
    char *text = NULL;
    size_t len, fits;
    FILE *file = open_memstream (&text, &len);
    assert (file);
    fprintf (file, "etag=%.*s", (int)strlen (self->etag) - 2, self->etag + 1);
    if (*self->upload)
        fprintf (file, "&upload=%s", self->upload);
    if (self->kind != CHECKSUM_NONE)
        fprintf (file, "&%s=%s%s", checksum_header (self->kind) + strlen (PREFIX),
                 self->checksum, self->composite ? "&composite" : "");
    fflush (file);
    fits = len;
    write_sizes (file, self);
    fflush (file);
    if (len <= CONTENT_MAX) {
        fits = len;
        if (self->kind != CHECKSUM_NONE)
            write_sums (file, self);
        fflush (file);
        if (len <= CONTENT_MAX)
            fits = len;
    }
    fclose (file);
    text[fits] = 0;
    return text;
}

void content_clear (content_t *self)
{
    free (self->parts);
    *self = (content_t){0};
}

bool content_find_part (const content_t *self, unsigned number, uint64_t size,
                        uint64_t *offset, uint64_t *length)
{
    *offset = 0;
    *length = size;
    if (self->n_parts == 0) /* the sizes of a multipart object may have been omitted */
        return number == 1 && !*self->upload;
    if (number < 1 || number > self->n_parts)
        return false;
    for (unsigned i = 0; i + 1 < number; i++)
        *offset += self->parts[i].size;
    *length = self->parts[number - 1].size;
    return true;
}

/* --- combining parts --- */

struct content_join {
    content_t *to;
    checksum_t *md5, *sums; /* computed over the parts' MD5s and checksums */
    uint64_t crc;
    bool unknown; /* a part has no checksum */
};

content_join_t *content_join_new (content_t *to)
{
    content_join_t *self = memory_zalloc (sizeof *self);
    self->to = to;
    self->md5 = checksum_new (CHECKSUM_MD5);
    if (to->composite)
        self->sums = checksum_new (to->kind);
    return self;
}

void content_join_add (content_join_t *self, const char *etag,
                       const content_part_t *part)
{
    content_t *to = self->to;
    char digits[2 * MD5_LEN + 1];
    uint8_t raw[CHECKSUM_MAX] = {0};
    snprintf (digits, sizeof digits, "%s", etag + 1);
    digest_unhex (digits, raw, MD5_LEN);
    checksum_update (self->md5, raw, MD5_LEN);
    to->parts = memory_realloc (to->parts, (to->n_parts + 1) * sizeof *to->parts);
    to->parts[to->n_parts++] = *part;
    if (to->kind == CHECKSUM_NONE)
        return;
    size_t len = checksum_from_base64 (part->checksum, raw);
    if (len == 0)
        self->unknown = true;
    else if (self->sums)
        checksum_update (self->sums, raw, len);
    else
        self->crc = checksum_combine (to->kind, self->crc, raw, part->size);
}

void content_join_finish (content_join_t **self_p)
{
    content_join_t *self = *self_p;
    content_t *to = self->to;
    char hex[2 * MD5_LEN + 1];
    uint8_t raw[CHECKSUM_MAX];
    size_t len = checksum_finish (self->md5, raw);
    digest_hex (raw, len, hex);
    snprintf (to->etag, sizeof to->etag, "\"%s-%zu\"", hex, to->n_parts);
    if (self->unknown)
        to->kind = CHECKSUM_NONE;
    else if (self->sums) {
        char text[CHECKSUM_TEXT];
        len = checksum_finish (self->sums, raw);
        checksum_to_base64 (raw, len, text);
        snprintf (to->checksum, sizeof to->checksum, "%s-%zu", text, to->n_parts);
    } else if (to->kind != CHECKSUM_NONE)
        checksum_crc_to_base64 (to->kind, self->crc, to->checksum);
    checksum_destroy (&self->md5);
    checksum_destroy (&self->sums);
    free (self);
    *self_p = NULL;
}
