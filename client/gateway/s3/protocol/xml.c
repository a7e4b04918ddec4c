/* SPDX-License-Identifier: MPL-2.0 */
/* The writer appends to a growing buffer. The parser keeps the current path and text in
 * fixed buffers, and rejects a document that overflows them. */
#include "client/gateway/s3/protocol/xml.h"

#include <assert.h>
#include <expat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/key_escape.h"
#include "common/filetime.h"

#define DEPTH_MAX    8
#define PATH_SIZE    256
#define TEXT_SIZE    8192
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
    self->text = realloc (self->text, self->cap);
    assert (self->text);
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
    xml_t *self = calloc (1, sizeof *self);
    assert (self);
    self->cap = INITIAL_SIZE;
    self->text = malloc (self->cap);
    assert (self->text);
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

int xml_char_length (const char *text)
{
    const unsigned char *p = (const unsigned char *)text;
    static const unsigned least[] = {0, 0, 0x80, 0x800, 0x10000};
    int len = *p < 0x80       ? 1
              : *p >> 5 == 6  ? 2
              : *p >> 4 == 14 ? 3
              : *p >> 3 == 30 ? 4
                              : 0;
    if (len < 2)
        return len && (*p >= 0x20 || strchr ("\t\n\r", *p));
    unsigned code = *p & (0x7fu >> len);
    for (int i = 1; i < len; i++) {
        if (p[i] >> 6 != 2)
            return 0;
        code = code << 6 | (p[i] & 0x3f);
    }
    bool good = code >= least[len] && code <= 0x10ffff && code >> 11 != 0x1b &&
                code != 0xfffe && code != 0xffff;
    return good ? len : 0;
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

void xml_reply (request_t *request, unsigned status, xml_t **self_p)
{
    xml_t *self = *self_p;
    size_t first = strlen (XML_DECLARATION);
    while (self->depth)
        xml_close (self, self->open[self->depth - 1]);
    if (reply_status (request))
        reply_write (request, self->text + first, self->len - first);
    else {
        reply_send_owned (request, status, "application/xml", self->text, self->len);
        self->text = NULL;
    }
    xml_destroy (self_p);
}

/* --- reading --- */

typedef struct reader {
    XML_Parser parser;
    int (*each) (const char *path, const char *text, void *arg);
    void *arg;
    char path[PATH_SIZE], text[TEXT_SIZE];
    size_t path_len, text_len;
    bool leaf; /* the current element has no children so far */
    bool bad;
} reader_t;

/* Expat may still call a handler afterwards, for example for the end of an empty
 * element. So each handler returns at once if self->bad is set. */
static void stop (reader_t *self)
{
    self->bad = true;
    XML_StopParser (self->parser, XML_FALSE);
}

static void on_start (void *arg, const char *name, const char **attributes)
{
    reader_t *self = arg;
    (void)attributes;
    if (self->bad)
        return;
    int len = snprintf (self->path + self->path_len, PATH_SIZE - self->path_len, "%s%s",
                        self->path_len ? "/" : "", name);
    if ((size_t)len >= PATH_SIZE - self->path_len) {
        stop (self);
        return;
    }
    self->path_len += (size_t)len;
    self->text_len = 0;
    self->leaf = true;
}

static void on_text (void *arg, const char *text, int len)
{
    reader_t *self = arg;
    if (self->bad)
        return;
    if ((size_t)len >= TEXT_SIZE - self->text_len) {
        stop (self);
        return;
    }
    memcpy (self->text + self->text_len, text, (size_t)len);
    self->text_len += (size_t)len;
}

static void on_end (void *arg, const char *name)
{
    reader_t *self = arg;
    if (self->bad)
        return;
    assert (strlen (name) <= self->path_len);
    self->text[self->text_len] = 0;
    if (self->each (self->path, self->leaf ? self->text : NULL, self->arg))
        stop (self);
    self->path_len -= strlen (name);
    self->path_len -= self->path_len > 0;
    self->path[self->path_len] = 0;
    self->text_len = 0;
    self->leaf = false;
}

static void on_doctype (void *arg, const char *name, const char *system,
                        const char *public, int internal)
{
    (void)name;
    (void)system;
    (void)public;
    (void)internal;
    stop (arg);
}

int xml_read (const char *text, size_t len,
              int (*each) (const char *path, const char *text, void *arg), void *arg)
{
    reader_t *self = calloc (1, sizeof *self);
    assert (self && len <= INT32_MAX);
    self->each = each;
    self->arg = arg;
    self->parser = XML_ParserCreate (NULL);
    assert (self->parser);
    XML_SetUserData (self->parser, self);
    XML_SetElementHandler (self->parser, on_start, on_end);
    XML_SetCharacterDataHandler (self->parser, on_text);
    XML_SetStartDoctypeDeclHandler (self->parser, on_doctype);
    int rc = XML_Parse (self->parser, text, (int)len, XML_TRUE) == XML_STATUS_OK &&
                     !self->bad
                 ? 0
                 : -1;
    XML_ParserFree (self->parser);
    free (self);
    return rc;
}
