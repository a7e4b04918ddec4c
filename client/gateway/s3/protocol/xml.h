/* SPDX-License-Identifier: MPL-2.0 */
/* Writes the XML documents of S3. An xml_t belongs to one thread. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_XML_H
#define CLIENT_GATEWAY_S3_PROTOCOL_XML_H

#include <stdint.h>

#include "client/gateway/http/request.h"
#include "msgs/s3/xml_read.h"

#define XML_DECLARATION  "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
#define XML_S3_NAMESPACE "http://s3.amazonaws.com/doc/2006-03-01/"

typedef struct xml xml_t;

xml_t *xml_new (void);
void xml_destroy (xml_t **self_p);
/* Opens an element. XMLNS is its namespace, or NULL. */
void xml_open (xml_t *self, const char *name, const char *xmlns);
void xml_close (xml_t *self, const char *name);
/* Writes an element that contains TEXT. Bytes that XML cannot represent become
 * U+FFFD. */
void xml_text (xml_t *self, const char *name, const char *text);
/* Writes an element that contains an escaped key or prefix (key_escape.h). */
void xml_key (xml_t *self, const char *name, const char *key);
void xml_number (xml_t *self, const char *name, uint64_t number);
/* Writes the fixed owner of all buckets and objects as the element NAME. */
void xml_owner (xml_t *self, const char *name);
/* Writes a time in the form 2026-12-19T18:00:00.000Z. */
void xml_time (xml_t *self, const char *name, uint64_t ns);

/* The fast path for long listings. xml_put appends raw XML, and the other functions
 * append a value without tags. */
void xml_put (xml_t *self, const char *xml, size_t len);
#define XML_PUT(self, literal) xml_put (self, literal, sizeof literal - 1)
void xml_put_text (xml_t *self, const char *text);
void xml_put_number (xml_t *self, uint64_t number);
void xml_put_time (xml_t *self, uint64_t ns);

/* Closes all open elements, and frees the writer. Returns the document, which the
 * caller frees. It has *LEN bytes and a terminating NUL. */
char *xml_finish (xml_t **self_p, size_t *len);
/* Closes all open elements, sends the document and frees it. If the reply has already
 * begun, the caller must have sent XML_DECLARATION, and only the rest is written. */
void xml_reply (request_t *request, unsigned status, xml_t **self_p);

#endif
