/* SPDX-License-Identifier: MPL-2.0 */
/* Results for people and for programs: JSON with jansson, times, types. Bytes that are
 * not UTF-8 are shown as \xNN (path_escape). Main thread. */
#ifndef CLIENT_TOOL_OUTPUT_H
#define CLIENT_TOOL_OUTPUT_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "client/lib/dfs.h"

/* A JSON string of any bytes. Returns owned. */
json_t *out_text (const char *text);
json_t *out_number (uint64_t number);
/* Stores VALUE (taken) at a PATH such as "a.b", and creates the objects on the way. */
void out_set (json_t *object, const char *path, json_t *value);
#define out_set_number(object, path, number) out_set (object, path, out_number (number))
/* Prints VALUE (taken) and a newline to stdout. */
void out_json (json_t *value);
/* An array that is printed element by element, so that it may have any length. */
typedef struct out_array {
    bool begun;
} out_array_t;
void out_array_add (out_array_t *array, json_t *value); /* takes VALUE */
void out_array_end (out_array_t *array);

const char *out_type_name (enum dfs_type type);
/* What every verb says of PATH: name, path, type, size, mtime, version, target. Returns
 * owned. */
json_t *out_stat_json (const char *path, const dfs_stat_t *st);
/* What happened to a path, in a word or two; as `history` says it; and as `ls --deleted`
 * does, of what was removed and had PATH. JSON is returned owned. */
const char *out_event_name (enum dfs_what what);
json_t *out_event_json (const dfs_event_t *event);
json_t *out_removed_json (const char *path, const dfs_removed_t *removed);
/* "drwxr-xr-x"; BUF has 11 bytes. Returns BUF. */
char *out_mode (const dfs_stat_t *st, char buf[11]);
/* "2026-11-21 09:14:07", local time; ISO form in UTC with ns for JSON. Return BUF. */
char *out_time (uint64_t ns, char *buf, size_t cap);
/* As out_time, with the zone: "2026-11-21 09:14:07 +01:00". */
char *out_time_zone (uint64_t ns, char *buf, size_t cap);
char *out_time_json (uint64_t ns, char *buf, size_t cap);

/* Returns the time as a JSON string, or null if NS is 0. The caller owns the result. */
json_t *out_optional_time (uint64_t ns);
/* The names of the values of enum dfs_right. */
extern const char *const permission_names[];

/* status: as text, or as the object of --json (returns owned). */
void out_status (const dfs_status_t *status);
/* Describes the chunks that need repair. Returns BUF or a constant. */
const char *out_chunk_counts (const dfs_status_t *status, char *buf, size_t cap);
/* Time that repair still takes, "-": not known. Returns BUF or a constant. */
const char *out_eta (const dfs_status_t *status, char *buf, size_t cap);
void out_brokers (const dfs_status_t *status);
json_t *out_status_json (const dfs_status_t *status);
/* Returns only the value of KEY in that object, owned. */
json_t *out_status_part (const dfs_status_t *status, const char *key);

/* What a worker's copies that do not count any more still take: in quarantine, or not
 * yet given back. */
uint64_t out_held (const dfs_worker_info_t *w);

#endif
