/* SPDX-License-Identifier: MPL-2.0 */
/* Builds a protobuf message of any type, and chooses each value by the name of its
 * field. Tests use this to cover every message and operation. */
#ifndef T_UNIT_BROKER_ANY_MESSAGE_H
#define T_UNIT_BROKER_ANY_MESSAGE_H

#include <stdio.h>

#include <protobuf-c/protobuf-c.h>

#include "common/arena.h"

typedef struct any_fields {
    const char *path; /* for the fields path, from and paths */
    const char *to;
    uint64_t inode;
    ProtobufCBinaryData handle; /* for the fields handle and handles */
} any_fields_t;

/* Allocates a message of TYPE from ARENA, and sets FIELDS and all required fields. Each
 * repeated message field gets one element. */
ProtobufCMessage *any_message (arena_t *arena, const ProtobufCMessageDescriptor *type,
                               const any_fields_t *fields);
/* Selects FIELD in a oneof of MESSAGE, and fills it with a message of its type. */
void any_choose (arena_t *arena, ProtobufCMessage *message,
                 const ProtobufCFieldDescriptor *field, const any_fields_t *fields);

/* Booleans and enumerated values are numbers too. */
typedef union any_value {
    uint64_t number;
    ProtobufCBinaryData bytes;
    char *text;
    ProtobufCMessage *message;
} any_value_t;

/* Sets FIELD of MESSAGE to VALUE, or appends VALUE if the field is repeated. */
void any_put (arena_t *arena, ProtobufCMessage *message,
              const ProtobufCFieldDescriptor *field, any_value_t value);
/* Prints the fields that are set, on one line. */
void any_print (FILE *out, const ProtobufCMessage *message);

#endif
