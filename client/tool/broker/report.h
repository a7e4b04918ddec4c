/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the lines that dfs-broker, and the recovery steps of released hosts, print for
 * other programs. Any thread may call the function. */
#ifndef CLIENT_TOOL_BROKER_REPORT_H
#define CLIENT_TOOL_BROKER_REPORT_H

#include <jansson.h>

/* Takes the object REPORT, which may be NULL, and returns it with the fields of the
 * line of TEXT that begins with PREFIX and KEY. Other lines are ignored. The line has
 * the form "PREFIX KEY=NUMBER KEY=NUMBER…", where a space may replace the first '='.
 * Only the value of "voters" is a string. Returns NULL if the line is cut, repeated or
 * malformed. Read the result with json_unpack, so that a missing field is an error too.
 */
json_t *report_parse (json_t *report, const char *text, const char *prefix,
                      const char *key);

#endif
