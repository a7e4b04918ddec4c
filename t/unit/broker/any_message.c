/* SPDX-License-Identifier: MPL-2.0 */
/* Builds and prints messages by walking their protobuf-c descriptors. */
#include "t/unit/broker/any_message.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdbool.h>
#include <string.h>

/* --- single fields --- */

static size_t size_of (const ProtobufCFieldDescriptor *field)
{
    switch (field->type) {
    case PROTOBUF_C_TYPE_STRING:
    case PROTOBUF_C_TYPE_MESSAGE:
        return sizeof (void *);
    case PROTOBUF_C_TYPE_BYTES:
        return sizeof (ProtobufCBinaryData);
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_SFIXED64:
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
    case PROTOBUF_C_TYPE_DOUBLE:
        return 8;
    default:
        return 4;
    }
}

void any_put (arena_t *arena, ProtobufCMessage *message,
              const ProtobufCFieldDescriptor *field, any_value_t value)
{
    uint8_t *at = (uint8_t *)message + field->offset;
    uint8_t *quantifier = (uint8_t *)message + field->quantifier_offset;
    const uint32_t small = (uint32_t)value.number;
    const uint32_t flag = field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF ? field->id : 1;
    const size_t size = size_of (field);

    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        const void *old;
        size_t n;
        memcpy (&old, at, sizeof old);
        memcpy (&n, quantifier, sizeof n);
        uint8_t *list = arena_need (arena, (n + 1) * size);
        if (n)
            memcpy (list, old, n * size);
        memcpy (at, &list, sizeof list);
        at = list + n++ * size;
        memcpy (quantifier, &n, sizeof n);
    } else if (field->quantifier_offset)
        memcpy (quantifier, &flag, sizeof flag);
    memcpy (at, size == sizeof small ? (const void *)&small : &value, size);
}

/* --- messages with fixed values --- */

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

/* Chooses a VALUE for FIELD. Returns false if the value is only a placeholder. */
static bool choose (arena_t *arena, const ProtobufCFieldDescriptor *field,
                    const any_fields_t *fields, any_value_t *value)
{
    const ProtobufCEnumDescriptor *values = field->descriptor;
    bool known = false;

    if (field->type == PROTOBUF_C_TYPE_STRING)
        value->text = arena_dup (arena, "x", 2);
    else if (field->type == PROTOBUF_C_TYPE_BYTES)
        value->bytes = bytes_of (arena, field->name, fields, &known);
    else if (field->type == PROTOBUF_C_TYPE_MESSAGE)
        value->message = any_message (arena, field->descriptor, fields);
    else if (field->type == PROTOBUF_C_TYPE_ENUM)
        value->number = (uint64_t)values->values[0].value;
    else if (size_of (field) == 4 && strcmp (field->name, "handle") == 0)
        value->number = 0; /* an index */
    else {
        value->number = strcmp (field->name, "inode") == 0
                            ? fields->inode
                            : !strstr (field->name, "offset");
        known = size_of (field) == 8 && strcmp (field->name, "chunk_length") == 0;
    }
    return known;
}

ProtobufCMessage *any_message (arena_t *arena, const ProtobufCMessageDescriptor *type,
                               const any_fields_t *fields)
{
    ProtobufCMessage *message = arena_message (arena, type);

    for (unsigned i = 0; i < type->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[i];
        const bool nested = field->type == PROTOBUF_C_TYPE_MESSAGE;
        any_value_t value;

        if (field->label != PROTOBUF_C_LABEL_REQUIRED &&
            field->label != PROTOBUF_C_LABEL_REPEATED &&
            (nested || field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF))
            continue;
        if (choose (arena, field, fields, &value) || nested ||
            field->label == PROTOBUF_C_LABEL_REQUIRED)
            any_put (arena, message, field, value);
    }
    return message;
}

void any_choose (arena_t *arena, ProtobufCMessage *message,
                 const ProtobufCFieldDescriptor *field, const any_fields_t *fields)
{
    any_value_t value;

    choose (arena, field, fields, &value);
    any_put (arena, message, field, value);
}

/* --- printing --- */

static void print_bytes (FILE *out, ProtobufCBinaryData bytes)
{
    size_t n = 0;

    while (n < bytes.len && isprint (bytes.data[n]))
        n++;
    if (n == bytes.len)
        fprintf (out, "\"%.*s\"", (int)n, n ? (const char *)bytes.data : "");
    else
        fprintf (out, "0x%02x..", bytes.data[0]);
}

static void print_value (FILE *out, const ProtobufCFieldDescriptor *field,
                         const uint8_t *at)
{
    any_value_t value = {.number = 0};
    int32_t small;

    memcpy (&value, at, size_of (field));
    memcpy (&small, at, sizeof small);
    if (field->type == PROTOBUF_C_TYPE_STRING)
        fprintf (out, "\"%s\"", value.text);
    else if (field->type == PROTOBUF_C_TYPE_BYTES)
        print_bytes (out, value.bytes);
    else if (field->type == PROTOBUF_C_TYPE_MESSAGE)
        any_print (out, value.message);
    else if (size_of (field) == sizeof small)
        fprintf (out, "%" PRId32, small);
    else
        fprintf (out, "%" PRIu64, value.number);
}

/* Returns how many values FIELD has in MESSAGE, and the address of the first. */
static size_t values_of (const ProtobufCMessage *message,
                         const ProtobufCFieldDescriptor *field, const uint8_t **first)
{
    const uint8_t *quantifier = (const uint8_t *)message + field->quantifier_offset;
    const void *pointer;
    uint32_t flag;
    size_t n;

    *first = (const uint8_t *)message + field->offset;
    if (field->label == PROTOBUF_C_LABEL_REQUIRED)
        return 1;
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        memcpy (&n, quantifier, sizeof n);
        memcpy (first, *first, sizeof *first);
        return n;
    }
    if (field->quantifier_offset == 0) {
        memcpy (&pointer, *first, sizeof pointer);
        return pointer != NULL;
    }
    memcpy (&flag, quantifier, sizeof flag);
    return field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF ? flag == field->id : flag != 0;
}

void any_print (FILE *out, const ProtobufCMessage *message)
{
    const char *separator = "";

    fputc ('{', out);
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        const uint8_t *first;

        for (size_t k = 0, n = values_of (message, field, &first); k < n; k++) {
            fprintf (out, "%s%s=", separator, field->name);
            print_value (out, field, first + k * size_of (field));
            separator = " ";
        }
    }
    fputc ('}', out);
}
