/* SPDX-License-Identifier: MPL-2.0 */
/* Converts between JSON and the messages of msgs/settings.proto, whose descriptors are
 * the schema. Text is escaped as by path_escape. An enumerated value is the last word
 * of its name, in lower case. */
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/settings/job.h"
#include "common/hash/digest.h"
#include "common/memory.h"

typedef const ProtobufCFieldDescriptor field_t;

#define MEMBER(type, message, offset) ((type *)((uintptr_t)(message) + (offset)))
#define TYPE_OF(message)              (((const ProtobufCMessage *)(message))->descriptor)

/* The schema has lists only of these types. */
static bool is_pointer (field_t *field)
{
    return field->type == PROTOBUF_C_TYPE_MESSAGE ||
           field->type == PROTOBUF_C_TYPE_STRING;
}

static const char *word_of (const ProtobufCEnumValue *value, char word[32])
{
    const char *name = strrchr (value->name, '_') + 1;

    for (size_t i = 0; i <= strlen (name); i++)
        word[i] = (char)tolower (name[i]);
    return word;
}

/* --- sorted lists --- */

static const char *name_of (const void *message)
{
    return *MEMBER (char *, message, TYPE_OF (message)->fields[0].offset);
}

static int compare_key (const void *name, const void *element)
{
    return path_order (name, name_of (*(void *const *)element));
}

static int compare_messages (const void *a, const void *b)
{
    return compare_key (name_of (*(void *const *)a), b);
}

static int compare_strings (const void *a, const void *b)
{
    return strcmp (*(char *const *)a, *(char *const *)b);
}

void *settings_find (const void *list, size_t n, const char *name)
{
    void *const *found = n ? bsearch (name, list, n, sizeof list, compare_key) : NULL;

    return found ? *found : NULL;
}

void settings_sort (settings_job_t *self, void *message)
{
    for (size_t i = 0; !self->err.code && i < TYPE_OF (message)->n_fields; i++) {
        field_t *field = &TYPE_OF (message)->fields[i];
        const ProtobufCMessageDescriptor *type = field->descriptor;
        if (field->label != PROTOBUF_C_LABEL_REPEATED ||
            (type && strcmp (type->fields[0].name, "name") != 0 &&
             strcmp (type->fields[0].name, "path") != 0))
            continue;
        const size_t n = *MEMBER (size_t, message, field->quantifier_offset);
        void **list = *MEMBER (void **, message, field->offset);
        if (n > 1)
            qsort (list, n, sizeof *list, type ? compare_messages : compare_strings);
        for (size_t k = 1; type && k < n; k++)
            if (compare_messages (&list[k - 1], &list[k]) == 0)
                settings_fail (self, DFS_EINVAL, "'%s' appears twice in the %s",
                               name_of (list[k]), field->name);
    }
}

/* --- writing --- */

static json_t *encode_bytes (ProtobufCBinaryData bytes)
{
    const size_t size = 4 * bytes.len + 1;
    char *text = path_escape (bytes.data, bytes.len, memory_alloc (size), size);
    json_t *json = json_string (text);

    free (text);
    return json;
}

static json_t *encode_value (field_t *field, const void *value)
{
    const ProtobufCEnumValue *known;
    char word[32];

    switch (field->type) {
    case PROTOBUF_C_TYPE_MESSAGE:
        return settings_encode (*(void *const *)value);
    case PROTOBUF_C_TYPE_STRING:
        return encode_bytes (BYTES (*(char *const *)value));
    case PROTOBUF_C_TYPE_BYTES:
        return encode_bytes (*(const ProtobufCBinaryData *)value);
    case PROTOBUF_C_TYPE_BOOL:
        return json_boolean (*(const protobuf_c_boolean *)value);
    case PROTOBUF_C_TYPE_ENUM:
        known = protobuf_c_enum_descriptor_get_value (field->descriptor,
                                                      *(const int *)value);
        return json_string (known ? word_of (known, word) : "unknown");
    case PROTOBUF_C_TYPE_UINT32:
        return json_integer (*(const uint32_t *)value);
    default: /* jansson has no larger numbers, and no setting needs them */
        return json_integer (*(const int64_t *)value < 0 ? INT64_MAX
                                                         : *(const int64_t *)value);
    }
}

json_t *settings_encode (const void *message)
{
    json_t *json = json_object ();

    for (size_t i = 0; i < TYPE_OF (message)->n_fields; i++) {
        field_t *field = &TYPE_OF (message)->fields[i];
        void *value = MEMBER (void, message, field->offset);
        const void *count = MEMBER (void, message, field->quantifier_offset);
        if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            json_t *list = json_array ();
            for (size_t k = 0; k < *(const size_t *)count; k++)
                json_array_append_new (list,
                                       encode_value (field, *(void ***)value + k));
            if (json_array_size (list) > 0)
                json_object_set (json, field->name, list);
            json_decref (list);
        } else if (is_pointer (field) ? *(void **)value != NULL
                                      : field->label == PROTOBUF_C_LABEL_REQUIRED ||
                                            *(const protobuf_c_boolean *)count)
            json_object_set_new (json, field->name, encode_value (field, value));
    }
    return json;
}

bool settings_differs (const void *wanted, const void *now)
{
    if (!wanted || !now)
        return wanted != NULL;
    json_t *a = settings_encode (wanted), *b = settings_encode (now);
    const bool equal = json_equal (a, b);
    json_decref (a);
    json_decref (b);
    return !equal;
}

/* --- reading --- */

static ProtobufCBinaryData decode_bytes (settings_job_t *self, const json_t *json)
{
    ProtobufCBinaryData out = {0,
                               arena_need (self->arena, json_string_length (json) + 1)};

    if (!json_is_string (json))
        settings_fail (self, DFS_EINVAL, "expected a string");
    for (const char *at = json_string_value (json); !self->err.code && *at; at++) {
        uint8_t *byte = &out.data[out.len++];
        if (*at != '\\' || *++at == '\\')
            *byte = (uint8_t)*at;
        else if (*at == 'x' && at[1] &&
                 digest_unhex ((char[]){at[1], at[2], 0}, byte, 1) == 0)
            at += 2;
        else
            settings_fail (self, DFS_EINVAL,
                           "a backslash must precede another backslash, or x and two "
                           "hexadecimal digits");
    }
    return out;
}

static int decode_word (settings_job_t *self, const ProtobufCEnumDescriptor *type,
                        const char *text)
{
    const char *choices = "";
    char word[32];

    for (size_t i = 0; i < type->n_values; i++) {
        if (strcmp (text ? text : "", word_of (&type->values[i], word)) == 0)
            return type->values[i].value;
        choices = settings_text (self, "%s%s%s", choices, i ? ", " : "", word);
    }
    settings_fail (self, DFS_EINVAL, "expected one of: %s", choices);
    return 0;
}

static void decode_value (settings_job_t *self, field_t *field, json_t *json, void *out)
{
    const int64_t number = json_is_integer (json) ? json_integer_value (json) : -1;
    const int64_t max = field->type == PROTOBUF_C_TYPE_UINT32 ? UINT32_MAX : INT64_MAX;
    ProtobufCBinaryData text;

    switch (field->type) {
    case PROTOBUF_C_TYPE_MESSAGE:
        *(void **)out = settings_decode (self, json, field->descriptor);
        break;
    case PROTOBUF_C_TYPE_STRING:
        text = decode_bytes (self, json);
        if (strlen (*(char **)out = (char *)text.data) != text.len)
            settings_fail (self, DFS_EINVAL, "the text contains a NUL byte");
        break;
    case PROTOBUF_C_TYPE_BYTES:
        *(ProtobufCBinaryData *)out = decode_bytes (self, json);
        break;
    case PROTOBUF_C_TYPE_BOOL:
        if (!json_is_boolean (json))
            settings_fail (self, DFS_EINVAL, "expected true or false");
        *(protobuf_c_boolean *)out = json_is_true (json);
        break;
    case PROTOBUF_C_TYPE_ENUM:
        *(int *)out = decode_word (self, field->descriptor, json_string_value (json));
        break;
    default:
        if (number < 0 || number > max)
            settings_fail (self, DFS_EINVAL, "expected an integer from 0 to %" PRId64,
                           max);
        else if (max == UINT32_MAX)
            *(uint32_t *)out = (uint32_t)number;
        else
            *(uint64_t *)out = (uint64_t)number;
    }
}

static void decode_field (settings_job_t *self, field_t *field, json_t *json,
                          void *message)
{
    const size_t n = json_array_size (json), end = strlen (self->place);

    if (field->label != PROTOBUF_C_LABEL_REPEATED) {
        if (field->quantifier_offset)
            *MEMBER (protobuf_c_boolean, message, field->quantifier_offset) = true;
        decode_value (self, field, json, MEMBER (void, message, field->offset));
        return;
    }
    if (!json_is_array (json))
        settings_fail (self, DFS_EINVAL, "expected an array");
    void **list = arena_need (self->arena, (n + 1) * sizeof *list);
    *MEMBER (void **, message, field->offset) = list;
    *MEMBER (size_t, message, field->quantifier_offset) = n;
    for (size_t i = 0; !self->err.code && i < n; i++) {
        snprintf (self->place + end, sizeof self->place - end, "[%zu]", i);
        decode_value (self, field, json_array_get (json, i), &list[i]);
    }
}

void *settings_decode (settings_job_t *self, json_t *json,
                       const ProtobufCMessageDescriptor *type)
{
    void *message = arena_message (self->arena, type);
    const size_t end = strlen (self->place);
    const char *key;
    json_t *value;

    if (!json_is_object (json))
        settings_fail (self, DFS_EINVAL, "expected an object");
    json_object_foreach (json, key, value)
    {
        if (!protobuf_c_message_descriptor_get_field_by_name (type, key))
            settings_fail (self, DFS_EINVAL, "unknown key '%s'", key);
    }
    for (field_t *field = type->fields; field < type->fields + type->n_fields;
         field++) {
        snprintf (self->place + end, sizeof self->place - end, ".%s", field->name);
        if ((value = json_object_get (json, field->name)))
            decode_field (self, field, value, message);
        else if (field->label == PROTOBUF_C_LABEL_REQUIRED)
            settings_fail (self, DFS_EINVAL, "this key is missing");
    }
    self->place[end] = 0;
    settings_sort (self, message);
    return message;
}

json_t *settings_parse (settings_job_t *self, const char *text, uint64_t line)
{
    json_error_t error;
    json_t *json = json_loads (text, JSON_REJECT_DUPLICATES, &error);

    if (json)
        return json;
    char *quote = strstr (error.text, " near '"); /* it could show a secret */
    if (quote)
        *quote = 0;
    settings_fail (self, DFS_EINVAL, "invalid JSON in line %" PRIu64 ", column %d: %s",
                   line + (uint64_t)error.line - 1, error.column, error.text);
    return NULL;
}
