/* SPDX-License-Identifier: MPL-2.0 */
/* Reads an XML document whose elements are listed in a table. It refuses unknown and
 * repeated elements, and every refusal names the element. A reader belongs to one
 * thread. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_SCHEMA_H
#define CLIENT_GATEWAY_S3_PROTOCOL_SCHEMA_H

#include "client/gateway/s3/protocol/failure.h"

enum schema_flags {
    SCHEMA_GROUP = 1,   /* it contains elements instead of text */
    SCHEMA_REPEATS = 2, /* its parent may contain it more than once */
    SCHEMA_REQUIRED = 4,
};

typedef struct schema_element {
    const char *path; /* below the root, such as "Rule/ID" */
    int id;           /* for the callback */
    int flags;
    /* If it is set, the element is valid in S3 but not implemented, and this text
     * follows the refusal. */
    const char *refusal;
} schema_element_t;

typedef struct schema_reader schema_reader_t;
struct schema_reader {
    const char *root, *other_root;    /* the second name may be NULL */
    const schema_element_t *elements; /* at most 64, ended by a NULL path */
    /* Runs at the end of each element below the root. TEXT is NULL for a group. Returns
     * false after schema_refuse. */
    bool (*each) (schema_reader_t *self, int id, const char *text);
    void *arg;
    dfs_error_t *err;
    /* The remaining members are private. */
    const failure_t *failure;
    const char *path;
    uint64_t seen;
};

/* Returns NULL, or the kind of failure. self->err then has the message. */
const failure_t *schema_parse (schema_reader_t *self, const char *text, size_t len);
/* Refuses the current element. The message continues a sentence that begins with the
 * element's name. Returns false. */
bool schema_refuse (schema_reader_t *self, const failure_t *kind, const char *format,
                    ...) __attribute__ ((format (printf, 3, 4)));
/* Sets *IS_FIRST if TEXT is FIRST, clears it for SECOND, and refuses other values. */
bool schema_choice (schema_reader_t *self, const char *text, const char *first,
                    const char *second, bool *is_first);
/* Reads an integer. One outside MIN to MAX is refused with the failure RANGE. */
bool schema_number (schema_reader_t *self, const char *text, int64_t min, int64_t max,
                    const failure_t *range, uint64_t *number);

#endif
