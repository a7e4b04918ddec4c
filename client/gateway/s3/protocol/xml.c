/* SPDX-License-Identifier: MPL-2.0 */
/* Writes XML documents into a growing buffer. */
#include "client/gateway/s3/protocol/xml.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/key_escape.h"
#include "common/filetime.h"
#include "common/memory.h"

#define DEPTH_MAX    8
#define INITIAL_SIZE 4096
#define DAY          (24 * 3600)

struct xml {
    char *text;
    size_t len, cap;
    const char *open[DEPTH_MAX];
    size_t depth;
    time_t day;                      /* the day in DATE, counted from 1970 */
    char date[sizeof "1970-01-01T"]; /* the last formatted date, or "" */
};

/* --- writing --- */

static void reserve (xml_t *self, size_t len)
{
    if (len <= self->cap - self->len)
        return;
    self->cap = 2 * (self->cap + len);
    self->text = memory_realloc (self->text, self->cap);
}

void xml_put (xml_t *self, const char *xml, size_t len)
{
    reserve (self, len);
    memcpy (self->text + self->len, xml, len);
    self->len += len;
}

static void put_tag (xml_t *self, const char *begin, const char *name)
{
    xml_put (self, begin, strlen (begin));
    xml_put (self, name, strlen (name));
    XML_PUT (self, ">");
}

xml_t *xml_new (void)
{
    xml_t *self = memory_zalloc (sizeof *self);
    self->cap = INITIAL_SIZE;
    self->text = memory_alloc (self->cap);
    XML_PUT (self, XML_DECLARATION);
    return self;
}

void xml_destroy (xml_t **self_p)
{
    xml_t *self = *self_p;
    if (!self)
        return;
    *self_p = NULL;
    free (self->text);
    free (self);
}

void xml_open (xml_t *self, const char *name, const char *xmlns)
{
    assert (self->depth < DEPTH_MAX);
    self->open[self->depth++] = name;
    put_tag (self, "<", name);
    if (!xmlns)
        return;
    self->len--;
    XML_PUT (self, " xmlns=\"");
    xml_put (self, xmlns, strlen (xmlns));
    XML_PUT (self, "\">");
}

void xml_close (xml_t *self, const char *name)
{
    assert (self->depth > 0 && strcmp (self->open[self->depth - 1], name) == 0);
    self->depth--;
    put_tag (self, "</", name);
}

/* Returns the replacement for the character at P, which has LEN bytes (0 if it is
 * invalid), or NULL if it needs none. */
static const char *escape_of (const char *p, int len)
{
    return *p == '&'    ? "&amp;"
           : *p == '<'  ? "&lt;"
           : *p == '>'  ? "&gt;"
           : *p == '"'  ? "&quot;"
           : *p == '\r' ? "&#13;"
           : len        ? NULL
                        : "\xef\xbf\xbd";
}

static bool is_plain (char c)
{
    return (c >= '\'' && c < '<') || (c > '>' && c < 0x7f);
}

void xml_put_text (xml_t *self, const char *text)
{
    const char *p = text, *kept = text; /* the bytes from KEPT to P need no escaping */
    while (*p) {
        if (is_plain (*p)) { /* the common case */
            p++;
            continue;
        }
        int len = xml_char_length (p);
        const char *escape = escape_of (p, len);
        if (escape) {
            xml_put (self, kept, (size_t)(p - kept));
            xml_put (self, escape, strlen (escape));
        }
        p += len ? len : 1;
        if (escape)
            kept = p;
    }
    xml_put (self, kept, (size_t)(p - kept));
}

void xml_text (xml_t *self, const char *name, const char *text)
{
    put_tag (self, "<", name);
    xml_put_text (self, text);
    put_tag (self, "</", name);
}

void xml_key (xml_t *self, const char *name, const char *key)
{
    char *text = key_escape_encode (key, true);

    xml_text (self, name, text ? text : key);
    free (text);
}

void xml_put_number (xml_t *self, uint64_t number)
{
    char digits[24], *end = digits + sizeof digits, *p = end;
    do
        *--p = (char)('0' + number % 10);
    while (number /= 10);
    xml_put (self, p, (size_t)(end - p));
}

void xml_number (xml_t *self, const char *name, uint64_t number)
{
    put_tag (self, "<", name);
    xml_put_number (self, number);
    put_tag (self, "</", name);
}

void xml_owner (xml_t *self, const char *name)
{
    xml_open (self, name, NULL);
    xml_text (self, "ID", "dfs");
    xml_text (self, "DisplayName", "dfs");
    xml_close (self, name);
}

/* Writes the last COUNT decimal digits of NUMBER to TO. */
static void put_digits (char *to, int count, unsigned number)
{
    for (int i = count - 1; i >= 0; i--, number /= 10)
        to[i] = (char)('0' + number % 10);
}

/* A listing has a thousand times, so the time of day is formatted directly and the date
 * is cached. strftime and gmtime would consult the locale and the time zone on each
 * call. */
void xml_put_time (xml_t *self, uint64_t ns)
{
    struct timespec time = filetime_unpack (ns);
    time_t second = time.tv_sec % DAY, day = time.tv_sec / DAY;
    char text[] = "00:00:00.000Z";
    if (second < 0) { /* before 1970 */
        second += DAY;
        day--;
    }
    if (day != self->day || !*self->date) {
        struct tm tm;
        time_t midnight = day * DAY;
        strftime (self->date, sizeof self->date, "%Y-%m-%dT",
                  gmtime_r (&midnight, &tm));
        self->day = day;
    }
    put_digits (text, 2, (unsigned)(second / 3600));
    put_digits (text + 3, 2, (unsigned)(second / 60 % 60));
    put_digits (text + 6, 2, (unsigned)(second % 60));
    put_digits (text + 9, 3, (unsigned)(time.tv_nsec / 1000000));
    xml_put (self, self->date, strlen (self->date));
    xml_put (self, text, sizeof text - 1);
}

void xml_time (xml_t *self, const char *name, uint64_t ns)
{
    put_tag (self, "<", name);
    xml_put_time (self, ns);
    put_tag (self, "</", name);
}

char *xml_finish (xml_t **self_p, size_t *len)
{
    xml_t *self = *self_p;
    while (self->depth)
        xml_close (self, self->open[self->depth - 1]);
    *len = self->len;
    xml_put (self, "", 1);
    char *text = self->text;
    self->text = NULL;
    xml_destroy (self_p);
    return text;
}

void xml_reply (request_t *request, unsigned status, xml_t **self_p)
{
    size_t len, first = strlen (XML_DECLARATION);
    char *text = xml_finish (self_p, &len);
    if (reply_status (request)) {
        reply_write (request, text + first, len - first);
        free (text);
    } else
        reply_send_owned (request, status, "application/xml", text, len);
}
