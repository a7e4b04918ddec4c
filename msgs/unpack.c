/* SPDX-License-Identifier: MPL-2.0 */
/* Walks the field descriptors in step with the input, and gives up on any unexpected
 * encoding. */
#include "msgs/unpack.h"

#include <stdbool.h>

#include "common/bytes.h"

#define TAG(id, wire) ((uint64_t)(id) << 3 | PROTOBUF_C_WIRE_TYPE_##wire)

typedef struct input {
    const uint8_t *at, *end;
} input_t;

/* Returns false if the varint is truncated or longer than necessary. */
static inline bool read_varint (input_t *in, uint64_t *out)
{
    uint64_t value = 0;

    if (in->at < in->end && *in->at < 0x80) { /* the common case */
        *out = *in->at++;
        return true;
    }
    for (unsigned shift = 0; shift < 64 && in->at < in->end; shift += 7) {
        uint8_t byte = *in->at++;

        value |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80) {
            *out = value;
            return byte != 0 && (shift < 63 || byte == 1);
        }
    }
    return false;
}

/* Reads a length-prefixed range of bytes. */
static inline bool read_span (input_t *in, input_t *span)
{
    uint64_t len;

    if (!read_varint (in, &len) || len > (uint64_t)(in->end - in->at))
        return false;
    *span = (input_t){in->at, in->at + len};
    in->at = span->end;
    return true;
}

static bool read_bytes (input_t *in, arena_t *arena, ProtobufCBinaryData *to)
{
    input_t span;

    if (!read_span (in, &span))
        return false;
    to->len = (size_t)(span.end - span.at);
    to->data = to->len ? arena_dup (arena, span.at, to->len) : NULL;
    return to->data || !to->len;
}

/* Reads the value that follows TAG, for a FIELD that is not repeated. */
static bool read_value (input_t *in, uint64_t tag,
                        const ProtobufCFieldDescriptor *field, arena_t *arena, void *to)
{
    uint64_t number;

    if (field->type == PROTOBUF_C_TYPE_BYTES)
        return tag == TAG (field->id, LENGTH_PREFIXED) && read_bytes (in, arena, to);
    if (field->type == PROTOBUF_C_TYPE_FIXED64) {
        if (tag != TAG (field->id, 64BIT) || in->end - in->at < 8)
            return false;
        *(uint64_t *)to = get_le64 (in->at);
        in->at += 8;
        return true;
    }
    if (tag != TAG (field->id, VARINT) || !read_varint (in, &number))
        return false;
    if (field->type == PROTOBUF_C_TYPE_UINT64)
        *(uint64_t *)to = number;
    else if (field->type == PROTOBUF_C_TYPE_UINT32 ||
             field->type == PROTOBUF_C_TYPE_ENUM)
        *(uint32_t *)to = (uint32_t)number;
    else if (field->type == PROTOBUF_C_TYPE_BOOL)
        *(protobuf_c_boolean *)to = number != 0;
    else
        return false;
    return true;
}

/* Consumes the next tag and returns true if it equals TAG. */
static inline bool accept_tag (input_t *in, uint64_t tag)
{
    input_t rest = *in;
    uint64_t next;

    if (!read_varint (&rest, &next) || next != tag)
        return false;
    *in = rest;
    return true;
}

/* Reads the messages of a repeated FIELD. The first message follows TAG. */
static bool read_messages (input_t *in, uint64_t tag,
                           const ProtobufCFieldDescriptor *field, arena_t *arena,
                           void *message)
{
    input_t ahead = *in, span;
    size_t n = 0;

    if (field->type != PROTOBUF_C_TYPE_MESSAGE ||
        tag != TAG (field->id, LENGTH_PREFIXED))
        return false;
    do {
        if (!read_span (&ahead, &span))
            return false;
        n++;
    } while (accept_tag (&ahead, tag));
    void **all = arena_alloc (arena, n * sizeof *all);
    if (!all)
        return false;
    for (size_t i = 0; i < n; i++) {
        read_span (in, &span);
        all[i] = unpack_in_order (field->descriptor, arena, span.at,
                                  (size_t)(span.end - span.at));
        if (!all[i])
            return false;
        accept_tag (in, tag);
    }
    *(void ***)((char *)message + field->offset) = all;
    *(size_t *)((char *)message + field->quantifier_offset) = n;
    return true;
}

/* Reads the message that follows TAG, for a FIELD that is not repeated. */
static bool read_message (input_t *in, uint64_t tag,
                          const ProtobufCFieldDescriptor *field, arena_t *arena,
                          void **to)
{
    input_t span;

    if (tag != TAG (field->id, LENGTH_PREFIXED) || !read_span (in, &span))
        return false;
    *to = unpack_in_order (field->descriptor, arena, span.at,
                           (size_t)(span.end - span.at));
    return *to != NULL;
}

static bool read_field (input_t *in, uint64_t tag,
                        const ProtobufCFieldDescriptor *field, arena_t *arena,
                        void *message)
{
    if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF)
        return false;
    if (field->label == PROTOBUF_C_LABEL_REPEATED)
        return read_messages (in, tag, field, arena, message);
    if (field->type == PROTOBUF_C_TYPE_MESSAGE)
        return read_message (in, tag, field, arena,
                             (void **)((char *)message + field->offset));
    if (!read_value (in, tag, field, arena, (char *)message + field->offset))
        return false;
    if (field->label == PROTOBUF_C_LABEL_OPTIONAL)
        *(protobuf_c_boolean *)((char *)message + field->quantifier_offset) = true;
    return true;
}

void *unpack_in_order (const ProtobufCMessageDescriptor *type, arena_t *arena,
                       const void *data, size_t len)
{
    const ProtobufCFieldDescriptor *field = type->fields, *end = field + type->n_fields;
    ProtobufCMessage *message = arena_alloc (arena, type->sizeof_message);
    input_t in = {data, (const uint8_t *)data + len};
    uint64_t tag;

    if (!message)
        return NULL;
    type->message_init (message);
    for (; in.at < in.end; field++) {
        if (!read_varint (&in, &tag))
            return NULL;
        while (field < end && field->id < tag >> 3 &&
               field->label != PROTOBUF_C_LABEL_REQUIRED)
            field++;
        if (field == end || !read_field (&in, tag, field, arena, message))
            return NULL;
    }
    for (; field < end; field++)
        if (field->label == PROTOBUF_C_LABEL_REQUIRED)
            return NULL;
    return message;
}

void *unpack_record (const ProtobufCMessageDescriptor *type, arena_t *arena,
                     const void *data, size_t len)
{
    void *message = unpack_in_order (type, arena, data, len);

    return message
               ? message
               : protobuf_c_message_unpack (type, arena_allocator (arena), len, data);
}
