/* SPDX-License-Identifier: MPL-2.0 */
/* Accesses the fields through the descriptors of protobuf-c. */
#include "msgs/counters.h"

#include <stdbool.h>
#include <string.h>

static bool is_counter (const ProtobufCFieldDescriptor *field)
{
    return field->label != PROTOBUF_C_LABEL_REPEATED &&
           (field->type == PROTOBUF_C_TYPE_UINT64 ||
            field->type == PROTOBUF_C_TYPE_UINT32 ||
            field->type == PROTOBUF_C_TYPE_BOOL);
}

/* Reads FIELD into *VALUE. Returns false if the field is not a counter or is not
 * set. */
static bool get (const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field,
                 uint64_t *value)
{
    const char *base = (const char *)message;
    uint32_t narrow;
    protobuf_c_boolean has = true;

    if (field->label == PROTOBUF_C_LABEL_OPTIONAL)
        memcpy (&has, base + field->quantifier_offset, sizeof has);
    if (!is_counter (field) || !has)
        return false;
    if (field->type == PROTOBUF_C_TYPE_UINT64) {
        memcpy (value, base + field->offset, sizeof *value);
        return true;
    }
    memcpy (&narrow, base + field->offset, sizeof narrow);
    *value = narrow;
    return true;
}

/* Stores VALUE in the SIZE bytes at TO. A 32-bit value saturates. */
static void put (void *to, size_t size, uint64_t value)
{
    uint32_t narrow = value > UINT32_MAX ? UINT32_MAX : (uint32_t)value;
    bool flag = value != 0;

    memcpy (to,
            size == sizeof value    ? (const void *)&value
            : size == sizeof narrow ? (const void *)&narrow
                                    : &flag,
            size);
}

size_t counters_read (const ProtobufCMessage *message, named_counter_t *out, size_t max)
{
    const ProtobufCMessageDescriptor *type = message->descriptor;
    size_t n = 0;

    for (unsigned i = 0; i < type->n_fields && n < max; i++)
        if (get (message, &type->fields[i], &out[n].value))
            out[n++].name = type->fields[i].name;
    return n;
}

void counters_write (ProtobufCMessage *message, const named_counter_t *counters,
                     size_t n)
{
    static const protobuf_c_boolean has = true;
    char *base = (char *)message;

    for (size_t i = 0; i < n; i++) {
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field_by_name (message->descriptor,
                                                             counters[i].name);

        if (!field || !is_counter (field))
            continue;
        if (field->label == PROTOBUF_C_LABEL_OPTIONAL)
            memcpy (base + field->quantifier_offset, &has, sizeof has);
        put (base + field->offset,
             field->type == PROTOBUF_C_TYPE_UINT64 ? sizeof (uint64_t)
                                                   : sizeof (uint32_t),
             counters[i].value);
    }
}

void counters_to_struct (const ProtobufCMessage *message, void *to,
                         const counter_field_t *fields, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field_by_name (message->descriptor,
                                                             fields[i].name);
        uint64_t value = 0;

        if (field)
            get (message, field, &value);
        put ((char *)to + fields[i].offset, fields[i].size, value);
    }
}
