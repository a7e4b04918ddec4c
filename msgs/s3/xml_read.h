/* SPDX-License-Identifier: MPL-2.0 */
/* Parses untrusted XML with Expat, on any thread. Document type declarations are
 * refused, so there are no entities to expand. */
#ifndef MSGS_S3_XML_READ_H
#define MSGS_S3_XML_READ_H

#include <stddef.h>

/* Returns the length of the character at P, or 0 if it is not valid UTF-8 or not
 * allowed in XML. */
int xml_char_length (const char *p);

/* Parses TEXT and calls EACH at the end of every element. EACH gets the element's path,
 * such as "Delete/Object/Key", and its text, which is NULL if the element has children.
 * EACH returns 0 to continue. Returns -1 if the document is malformed or EACH stopped
 * the parser. */
int xml_read (const char *text, size_t len,
              int (*each) (const char *path, const char *text, void *arg), void *arg);

#endif
