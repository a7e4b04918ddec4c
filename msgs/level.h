/* SPDX-License-Identifier: MPL-2.0 */
/* Format levels. A cluster has one active level, and a log entry raises it once all
 * programs support the next one. The features of a level must not be used before then,
 * because older programs silently skip unknown fields. The module has no state, and any
 * thread may call it. */
#ifndef MSGS_LEVEL_H
#define MSGS_LEVEL_H

#include <stddef.h>
#include <stdint.h>

#include <protobuf-c/protobuf-c.h>

#include "common/arena.h"
#include "common/error.h"
#include "msgs/entry.pb-c.h"

enum {
    LEVEL_FIRST = 1, /* release 1, whose programs predate format levels */
    LEVEL_MAX = 6,   /* the highest level that this program supports */
    /* A flag for the level in a row. The field may be used at any active level, but
     * only with programs that support the given level, because an older program would
     * wrongly ignore the field. */
    LEVEL_PROGRAM = 0x100,
};

/* These rows give the level that a message field or an enum value requires. Protocol
 * messages and log operations are fields of Envelope and Op. LEVEL_FIRST means that
 * older programs may safely skip the field. */
typedef struct level_field {
    const ProtobufCMessageDescriptor *message;
    const char *field; /* "*" means all fields added after release 1 */
    uint32_t level;
} level_field_t;
typedef struct level_value {
    const ProtobufCEnumDescriptor *type;
    const char *value;
    uint32_t level;
} level_value_t;

/* The tables in level_rows.c. Every new field or enum value needs a row. */
extern const level_field_t level_fields[];
extern const size_t level_n_fields;
extern const level_value_t level_values[];
extern const size_t level_n_values;

/* Returns the first version of dfs that supports LEVEL (1 to LEVEL_MAX). */
const char *level_version (uint32_t level);
/* Returns the features that LEVEL adds for users, as the end of a sentence. */
const char *level_features (uint32_t level);

/* Returns DFS_EVERSION, with advice on the version to install, if this program does not
 * support LEVEL. WHAT names the data at that level. NEEDS is a version that supports
 * the level, or NULL. */
int level_check_supported (uint32_t level, const char *needs, const char *what,
                           dfs_error_t *err);

/* Returns the level at which OP is written and read: the active LEVEL, or a higher
 * level that OP itself activates. */
uint32_t level_of_op (uint32_t level, const Dfs__Op *op);

/* Returns DFS_EVERSION, and names the field, if MESSAGE needs a higher level than
 * LEVEL. */
int level_check (uint32_t level, const ProtobufCMessage *message, dfs_error_t *err);
/* Returns DFS_EVERSION, and names the field, if a program that supports only up to
 * LEVEL would wrongly ignore a part of MESSAGE. */
int level_check_program (uint32_t level, const ProtobufCMessage *message,
                         dfs_error_t *err);
/* Applies level_check to ENTRY, at the level at which its operation is written. */
int level_check_entry (uint32_t level, const Dfs__Entry *entry, dfs_error_t *err);
/* Returns MESSAGE as a program of LEVEL reads it: either MESSAGE itself, or a copy in
 * ARENA without the fields that need a higher level. Returns NULL if ARENA is full. */
const ProtobufCMessage *
level_downgrade (uint32_t level, const ProtobufCMessage *message, arena_t *arena);

#endif
