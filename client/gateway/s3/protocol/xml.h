/* SPDX-License-Identifier: MPL-2.0 */
/* XML as S3 speaks it: written by hand, read with expat. No document type is taken, so
 * there are no entities to expand. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_XML_H
#define CLIENT_GATEWAY_S3_PROTOCOL_XML_H

#include <stdint.h>

#include "client/gateway/http/request.h"

#define XML_DECLARATION  "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
#define XML_S3_NAMESPACE "http://s3.amazonaws.com/doc/2006-03-01/"

typedef struct xml xml_t;

xml_t *xml_new (void);
void xml_destroy (xml_t **self_p);
/* Opens an element; SPACE (may be NULL) is its namespace. */
void xml_open (xml_t *self, const char *name, const char *xmlns);
void xml_close (xml_t *self, const char *name);
/* An element with text in it. What XML cannot hold becomes U+FFFD. */
void xml_text (xml_t *self, const char *name, const char *text);
/* An element with a key or a prefix in it (key_escape.h). */
void xml_key (xml_t *self, const char *name, const char *key);
/* Length of the character at P, 0 when it is no UTF-8 or none that XML has. */
int xml_char_length (const char *p);
void xml_number (xml_t *self, const char *name, uint64_t number);
/* The one owner that there is, as the element NAME. */
void xml_owner (xml_t *self, const char *name);
/* As S3 shows times: 2026-12-19T18:00:00.000Z. */
void xml_time (xml_t *self, const char *name, uint64_t ns);

/* For who has a thousand of the same: what is XML already, and what stands between. */
void xml_put (xml_t *self, const char *xml, size_t len);
#define XML_PUT(self, literal) xml_put (self, literal, sizeof literal - 1)
void xml_put_text (xml_t *self, const char *text);
void xml_put_number (xml_t *self, uint64_t number);
void xml_put_time (xml_t *self, uint64_t ns);

/* Closes what is open, sends it, and frees it. In an answer that has begun, and has had
 * XML_DECLARATION, it is what follows. */
void xml_reply (request_t *request, unsigned status, xml_t **self_p);

/* Calls EACH at the end of every element that holds text: PATH is where it stands, such
 * as "Delete/Object/Key"; at the end of one that holds elements TEXT is NULL. EACH
 * returns 0 to go on. -1: not well-formed, or ended by EACH. */
int xml_read (const char *text, size_t len,
              int (*each) (const char *path, const char *text, void *arg), void *arg);

#endif
