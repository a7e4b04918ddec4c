/* SPDX-License-Identifier: MPL-2.0 */
/* Messages of any type, filled by what their fields are called: for tests that go
 * through all that there are. */
#ifndef T_UNIT_BROKER_ANY_MESSAGE_H
#define T_UNIT_BROKER_ANY_MESSAGE_H

#include <protobuf-c/protobuf-c.h>

#include "common/arena.h"

typedef struct any_fields {
    const char *path; /* of fields path, from, paths */
    const char *to;
    uint64_t inode;
    ProtobufCBinaryData handle; /* of fields handle, handles */
} any_fields_t;

/* A message of TYPE from ARENA: those fields, and whatever else is required. Each list
 * of messages has one. */
ProtobufCMessage *any_message (arena_t *arena, const ProtobufCMessageDescriptor *type,
                               const any_fields_t *fields);
/* Puts a message of its type into FIELD of MESSAGE, which is one of a oneof. */
void any_choose (arena_t *arena, ProtobufCMessage *message,
                 const ProtobufCFieldDescriptor *field, const any_fields_t *fields);

#endif
