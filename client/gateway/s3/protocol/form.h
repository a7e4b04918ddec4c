/* SPDX-License-Identifier: MPL-2.0 */
/* Reads a multipart/form-data body: first its fields, then the part named "file" as a
 * stream. The body is untrusted. A form belongs to one thread. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_FORM_H
#define CLIENT_GATEWAY_S3_PROTOCOL_FORM_H

#include "client/gateway/s3/protocol/failure.h"

enum {
    FORM_FIELDS = 64,
    FORM_FIELDS_BYTES = 32 * 1024, /* the file must begin within this many bytes */
};

typedef struct form form_t;
/* Supplies the body, as request_read does. */
typedef ssize_t (form_source_f) (void *arg, uint8_t **data, size_t max);

/* Reads the first FORM_FIELDS_BYTES of the body and parses the fields. TYPE is the
 * request's Content-Type. Returns NULL with *FAILURE on error. */
form_t *form_new (const char *type, form_source_f *source, void *arg,
                  const failure_t **failure);
void form_destroy (form_t **self_p);
/* The fields before the file, with names in lower case. "${filename}" in the field
 * "key" is replaced already. They are borrowed. */
const field_t *form_fields (const form_t *self, size_t *n);
const char *form_field (const form_t *self, const char *name);
/* Makes form_read fail unless the size of the file is in this range. */
void form_limit (form_t *self, uint64_t min, uint64_t max);
/* Returns the number of the file's next bytes, which are at *DATA until the next call.
 * Returns 0 after the complete form has arrived, or -1 with *FAILURE. */
ssize_t form_read (form_t *self, uint8_t **data, size_t max, const failure_t **failure);

#endif
