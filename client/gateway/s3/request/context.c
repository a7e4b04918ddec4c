/* SPDX-License-Identifier: MPL-2.0 */
/* Accessors for the query and the headers of an S3 request. */
#include "client/gateway/s3/request/context.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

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

const failure_t *s3_refuse (s3_t *self, const failure_t *kind, const char *format, ...)
{
    va_list arguments;

    va_start (arguments, format);
    vsnprintf (self->refusal_text, sizeof self->refusal_text, format, arguments);
    va_end (arguments);
    self->refusal = (failure_t){kind->code, kind->status, self->refusal_text};
    return &self->refusal;
}
