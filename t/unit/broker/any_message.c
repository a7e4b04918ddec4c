/* SPDX-License-Identifier: MPL-2.0 */
/* Builds messages by walking their protobuf-c descriptors. */
#include "t/unit/broker/any_message.h"

#include <assert.h>
#include <stdbool.h>
#include <string.h>

static bool is_one_of (const char *name, const char *const *names)
{
    while (*names && strcmp (name, *names) != 0)
        names++;
    return *names != NULL;
}

static ProtobufCBinaryData text_of (arena_t *arena, const char *text)
{
    return (ProtobufCBinaryData){strlen (text), arena_dup (arena, text, strlen (text))};
}

static ProtobufCBinaryData bytes_of (arena_t *arena, const char *name,
                                     const any_fields_t *fields, bool *known)
{
    static const char *const paths[] = {"path", "from", "paths", NULL};
    static const char *const handles[] = {"handle", "handles", NULL};

    *known = true;
    if (is_one_of (name, paths) && fields->path)
        return text_of (arena, fields->path);
    if (strcmp (name, "to") == 0 && fields->to)
        return text_of (arena, fields->to);
    if (is_one_of (name, handles) && fields->handle.data)
        return fields->handle;
    *known = strcmp (name, "digest") == 0;
    if (strcmp (name, "target") == 0)
        return text_of (arena, "x");
    return (ProtobufCBinaryData){32, arena_zalloc (arena, 32)};
}

/* Stores a value for FIELD in AT. Returns false if the value is only a placeholder. */
static bool fill (arena_t *arena, const ProtobufCFieldDescriptor *field,
                  const any_fields_t *fields, void *at)
{
    ProtobufCBinaryData bytes;
    ProtobufCMessage *message;
    const ProtobufCEnumDescriptor *values = field->descriptor;
    uint64_t number = strcmp (field->name, "inode") == 0
                          ? fields->inode
                          : !strstr (field->name, "offset");
    uint32_t small = (uint32_t)number;
    bool known = false;
    char *text;

    switch (field->type) {
    case PROTOBUF_C_TYPE_STRING:
        text = arena_dup (arena, "x", 2);
        memcpy (at, &text, sizeof text);
        break;
    case PROTOBUF_C_TYPE_BYTES:
        bytes = bytes_of (arena, field->name, fields, &known);
        memcpy (at, &bytes, sizeof bytes);
        break;
    case PROTOBUF_C_TYPE_MESSAGE:
        message = any_message (arena, field->descriptor, fields);
        memcpy (at, &message, sizeof message);
        break;
    case PROTOBUF_C_TYPE_ENUM:
        memcpy (at, &values->values[0].value, 4);
        break;
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_SFIXED64:
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
        memcpy (at, &number, sizeof number);
        known = strcmp (field->name, "chunk_length") == 0;
        break;
    default:
        small = strcmp (field->name, "handle") == 0 ? 0 : small; /* an index */
        memcpy (at, &small, sizeof small);
    }
    return known;
}

ProtobufCMessage *any_message (arena_t *arena, const ProtobufCMessageDescriptor *type,
                               const any_fields_t *fields)
{
    ProtobufCMessage *message = arena_zalloc (arena, type->sizeof_message);
    uint8_t *base = (uint8_t *)message;

    assert (message);
    protobuf_c_message_init (type, message);
    for (unsigned i = 0; i < type->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[i];
        union {
            uint64_t number;
            ProtobufCBinaryData bytes;
            void *pointer;
        } value = {.number = 0};
        const size_t one = 1;
        const protobuf_c_boolean has = true;

        if (field->label == PROTOBUF_C_LABEL_REQUIRED)
            fill (arena, field, fields, base + field->offset);
        else if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF)
            continue;
        else if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            bool known = fill (arena, field, fields, &value);
            void *list = arena_dup (arena, &value, sizeof value);
            if (!known && field->type != PROTOBUF_C_TYPE_MESSAGE)
                continue;
            memcpy (base + field->offset, &list, sizeof list);
            memcpy (base + field->quantifier_offset, &one, sizeof one);
        } else if (field->type != PROTOBUF_C_TYPE_STRING &&
                   field->type != PROTOBUF_C_TYPE_MESSAGE &&
                   fill (arena, field, fields, &value)) {
            memcpy (base + field->offset, &value,
                    field->type == PROTOBUF_C_TYPE_BYTES ? sizeof value.bytes
                                                         : sizeof value.number);
            memcpy (base + field->quantifier_offset, &has, sizeof has);
        }
    }
    return message;
}

void any_choose (arena_t *arena, ProtobufCMessage *message,
                 const ProtobufCFieldDescriptor *field, const any_fields_t *fields)
{
    uint8_t *base = (uint8_t *)message;
    const uint32_t kind = field->id;

    fill (arena, field, fields, base + field->offset);
    memcpy (base + field->quantifier_offset, &kind, sizeof kind);
}
