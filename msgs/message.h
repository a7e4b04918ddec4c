/* SPDX-License-Identifier: MPL-2.0 */
/* Builds a protobuf message in one expression. The message is a compound literal, so it
 * lives until the end of the enclosing block. The body of an `if` or of a loop is a
 * block even without braces. A message borrows all its texts, lists and submessages. */
#ifndef MSGS_MESSAGE_H
#define MSGS_MESSAGE_H

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "common/arena.h"
#include "common/memory.h"
#include "msgs/control.pb-c.h"
#include "msgs/operation_table.h"

/* Returns a pointer to a message with the given members. All others are 0, so set every
 * required enum. The macro does not compile if TYPE and KIND name different messages,
 * or if the message has a default value; use its INIT macro then. */
#define MESSAGE(Type, kind, ...)                                                       \
    (&(Dfs__##Type){.base = {.descriptor = MESSAGE_DESCRIPTOR (Dfs__##Type, kind)},    \
                    __VA_ARGS__})
/* clang-format off */
#define MESSAGE_DESCRIPTOR(type, kind) \
    _Generic (&dfs__##kind##__init, void (*) (type *): \
        _Generic ((type *)0, Dfs__PolicyStorage *: (void)0, \
                  default: &dfs__##kind##__descriptor))
/* clang-format on */

/* Returns a pointer to an Op whose FIELD has the given members. */
#define OP(field, ...)                                                                 \
    OP_OF (field,                                                                      \
           (&(__typeof__ (*((Dfs__Op *)0)->field)){                                    \
               .base = {.descriptor = &dfs__op_##field##__descriptor}, __VA_ARGS__}))
/* Likewise for an existing BODY. */
#define OP_OF(field, body)                                                             \
    MESSAGE (Op, op, .op_case = (Dfs__Op__OpCase)OP_CASE_##field, .field = (body))
#define OP_CASE(NAME, field, ...) OP_CASE_##field = DFS__OP__OP_##NAME,
enum { OPERATION_TABLE (OP_CASE) };

/* Initializes an optional field, which is sent even if it is 0. */
#define WITH(field, value) .has_##field = true, .field = (value)
/* Initializes an optional field, which is sent only if it is not 0. */
#define NONZERO(field, value) .has_##field = (value) != 0, .field = (value)
/* Likewise, if the value that stands for an absent field is NONE. */
#define UNLESS(none, field, value) .has_##field = (value) != (none), .field = (value)

/* These convert a constant text for a field of type `string` or `bytes`. For the bytes,
 * NULL is an empty text. */
static inline char *message_text (const char *text)
{
    return (char *)(uintptr_t)text;
}
static inline ProtobufCBinaryData message_bytes (const char *text)
{
    text = text ? text : "";
    return (ProtobufCBinaryData){strlen (text), (uint8_t *)message_text (text)};
}
#define BYTES(text)     (*(ProtobufCBinaryData[]){message_bytes (text)}) /* an lvalue */
#define DATA(data, len) ((ProtobufCBinaryData){(len), (uint8_t *)(uintptr_t)(data)})

/* Returns a deep copy of MESSAGE in ARENA, or for message_free if ARENA is NULL.
 * Returns NULL without memory. */
static inline void *message_copy (arena_t *arena, const void *message)
{
    const ProtobufCMessage *from = message;
    uint8_t *packed = memory_alloc (protobuf_c_message_get_packed_size (from) + 1);
    const size_t len = protobuf_c_message_pack (from, packed);
    void *copy = protobuf_c_message_unpack (
        from->descriptor, arena ? arena_allocator (arena) : NULL, len, packed);

    free (packed);
    return copy;
}

/* MESSAGE_P is the address of a pointer, which may be NULL and becomes NULL. */
static inline void message_free (void *message_p)
{
    void *message;

    memcpy (&message, message_p, sizeof message);
    memset (message_p, 0, sizeof message);
    protobuf_c_message_free_unpacked (message, NULL);
}

/* Frees the message of an initialized pointer variable at the end of its block. */
#define SCOPED __attribute__ ((cleanup (message_free)))

#endif
