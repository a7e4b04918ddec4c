/* SPDX-License-Identifier: MPL-2.0 */
/* Accessors for the query and the headers of an S3 request, and its keepalive. */
#include "client/gateway/s3/request/context.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/xml.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

#define KEEPALIVE_INTERVAL (10 * SEC) /* clients time out after 30 or 60 seconds */
/* A copy waits longer, because its reply then lacks the version IDs and the error. */
#define KEEPALIVE_OF_COPY (20 * SEC)

const char *s3_query (const s3_t *self, const char *name)
{
    return field_find (self->query, self->n_query, name);
}

long s3_query_number (const s3_t *self, const char *name, long fallback, long max)
{
    const char *text = s3_query (self, name);
    char *end;
    if (!text)
        return fallback;
    if (*text < '0' || *text > '9')
        return -1;
    unsigned long long number = strtoull (text, &end, 10);
    return *end || number > (unsigned long long)max ? -1 : (long)number;
}

bool s3_is_read (const s3_t *self)
{
    return strcmp (self->head->method, "GET") == 0 ||
           strcmp (self->head->method, "HEAD") == 0;
}

void s3_add_header (s3_t *self, const char *name, const char *value)
{
    field_t field = {memory_strdup (name), NULL};

    for (char *p = field.name; *p; p++)
        *p = (char)tolower ((unsigned char)*p);
    if (head_field (self->head, field.name)) {
        free (field.name);
        return;
    }
    field.value = memory_strdup (value);
    self->head->fields[self->head->n_fields++] = field;
}

void s3_drop_headers (s3_t *self)
{
    static char none[] = "";

    for (size_t i = 0; i < request_head (self->request)->n_fields; i++)
        /* the old name is borrowed, so do not free it */
        self->head->fields[i].name = none;
}

bool s3_is_copy (const s3_t *self)
{
    return self->route && self->route->header;
}

void s3_keep_alive (s3_t *self)
{
    request_t *request = self->request;
    const bool begun = reply_status (request);

    if (clock_mono () - self->silent_since <
        (s3_is_copy (self) && !begun ? KEEPALIVE_OF_COPY : KEEPALIVE_INTERVAL))
        return;
    if (!begun) {
        reply_field (request, "Content-Type", "application/xml");
        reply_begin (request, 200, REPLY_UNKNOWN);
        reply_write (request, XML_DECLARATION, strlen (XML_DECLARATION));
    }
    reply_write (request, " ", 1);
    self->silent_since = clock_mono ();
}

const failure_t *s3_refuse (s3_t *self, const failure_t *kind, const char *format, ...)
{
    va_list arguments;

    va_start (arguments, format);
    vsnprintf (self->refusal_text, sizeof self->refusal_text, format, arguments);
    va_end (arguments);
    self->refusal = (failure_t){kind->code, kind->status, self->refusal_text};
    return &self->refusal;
}
