/* SPDX-License-Identifier: MPL-2.0 */
/* A fast protobuf decoder for records that are read by the thousand. protobuf-c makes
 * two passes over a message in order to accept fields in any order, but its own output
 * can be read in one pass. The module has no state, and any thread may call it. */
#ifndef MSGS_UNPACK_H
#define MSGS_UNPACK_H

#include "common/arena.h"

/* Unpacks DATA as a message of TYPE into ARENA, or returns NULL. Falls back to
 * protobuf_c_message_unpack if unpack_in_order rejects the data. */
void *unpack_record (const ProtobufCMessageDescriptor *type, arena_t *arena,
                     const void *data, size_t len);
/* Unpacks in one pass. Returns NULL unless all fields are known, appear in the order of
 * their numbers, and are unsigned integers, enums, booleans, bytes, or single or
 * repeated messages with such fields. */
void *unpack_in_order (const ProtobufCMessageDescriptor *type, arena_t *arena,
                       const void *data, size_t len);

#endif
