/* SPDX-License-Identifier: MPL-2.0 */
/* Parses XML documents. The parser keeps the current path and text in fixed buffers,
 * and rejects a document that overflows them. */
#include <assert.h>
#include <expat.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "msgs/s3/xml_read.h"

#define PATH_SIZE 256
#define TEXT_SIZE 8192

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
    reader_t *self = memory_zalloc (sizeof *self);
    assert (len <= INT32_MAX);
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
