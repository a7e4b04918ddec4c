/* SPDX-License-Identifier: MPL-2.0 */
/* Levels of the format. A cluster has one level in force; its log raises it when all
 * programs know the next one. What a level brought waits until then: older programs
 * skip unknown fields in silence. Plain functions, any thread. */
#ifndef MSGS_LEVEL_H
#define MSGS_LEVEL_H

#include <stddef.h>
#include <stdint.h>

#include <protobuf-c/protobuf-c.h>

#include "common/arena.h"
#include "common/error.h"
#include "msgs/entry.pb-c.h"

enum {
    LEVEL_FIRST = 1, /* of release 1, whose programs know no levels */
    LEVEL_MAX = 3,   /* the highest that this program knows */
    /* With a level, in a row: no matter which one is in force, but only for programs
     * that know this one; an older one would pass over it, and must not. */
    LEVEL_PROGRAM = 0x100,
};

/* A field of a message, or a value of an enum, and the level that it waits for. The
 * messages of the protocol and the operations of the log are fields of Envelope and Op.
 * LEVEL_FIRST: older programs may skip it. */
typedef struct level_field {
    const ProtobufCMessageDescriptor *message;
    const char *field; /* "*": all that release 1 did not have */
    uint32_t level;
} level_field_t;
typedef struct level_value {
    const ProtobufCEnumDescriptor *type;
    const char *value;
    uint32_t level;
} level_value_t;

/* The rows (level_rows.c): a new field or value needs one. */
extern const level_field_t level_fields[];
extern const size_t level_n_fields;
extern const level_value_t level_values[];
extern const size_t level_n_values;

/* The first version of dfs that knows LEVEL (1 to LEVEL_MAX). */
const char *level_version (uint32_t level);
/* What a user gains by it: ends a sentence. */
const char *level_brings (uint32_t level);

/* DFS_EVERSION when this program cannot go on with what is at LEVEL: says what to
 * install. WHAT names it; version NEEDS (may be NULL) knows the level. */
int level_known (uint32_t level, const char *needs, const char *what, dfs_error_t *err);

/* The level at which OP is written and read when LEVEL is in force: that, or the one
 * that OP brings itself. */
uint32_t level_of_op (uint32_t level, const Dfs__Op *op);

/* DFS_EVERSION names what of MESSAGE waits for a higher level than LEVEL. */
int level_check (uint32_t level, const ProtobufCMessage *message, dfs_error_t *err);
/* DFS_EVERSION names what of MESSAGE a program that knows no higher level than LEVEL
 * would pass over. */
int level_check_program (uint32_t level, const ProtobufCMessage *message,
                         dfs_error_t *err);
/* As level_check, of an entry, at the level at which its operation is written. */
int level_check_entry (uint32_t level, const Dfs__Entry *entry, dfs_error_t *err);
/* MESSAGE as a program of LEVEL reads it: the same, or a copy in ARENA without what
 * waits for a higher level. NULL: ARENA has no room. */
const ProtobufCMessage *level_fit (uint32_t level, const ProtobufCMessage *message,
                                   arena_t *arena);

#endif
