/* SPDX-License-Identifier: MPL-2.0 */
/* Records that are read by the thousand. protobuf-c goes over a message twice, to take
 * fields in any order; what it has packed itself can be read in one pass. */
#ifndef MSGS_UNPACK_H
#define MSGS_UNPACK_H

#include "common/arena.h"

/* The message of TYPE in DATA, from ARENA, or NULL: as protobuf_c_message_unpack, which
 * gets all that unpack_in_order does not take. */
void *unpack_record (const ProtobufCMessageDescriptor *type, arena_t *arena,
                     const void *data, size_t len);
/* NULL also unless its fields are known, in the order of their numbers, and unsigned
 * numbers, enums, truths, bytes or repeated messages of those. */
void *unpack_in_order (const ProtobufCMessageDescriptor *type, arena_t *arena,
                       const void *data, size_t len);

#endif
