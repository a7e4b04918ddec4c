/* SPDX-License-Identifier: MPL-2.0 */
/* Text is escaped as by path_escape. An enumerated value is the last word of its name,
 * in lower case. */
#include "client/tool/document/codec.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

#include "common/hash/digest.h"
#include "common/memory.h"
#include "msgs/message.h"
#include "msgs/path.h"
#include "msgs/transport/envelope.h"

typedef const ProtobufCFieldDescriptor field_t;

#define MEMBER(type, message, offset) ((type *)((uintptr_t)(message) + (offset)))
#define TYPE_OF(message)              (((const ProtobufCMessage *)(message))->descriptor)

/* The released credentials differ from the other settings in these fields. */
#define HEXADECIMAL   " public_key created_on salt verifier "
#define UNESCAPED     " secret "
#define EVEN_IF_EMPTY " users keys machines "

static bool is_among (field_t *field, const char *names)
{
    char word[64];

    snprintf (word, sizeof word, " %s ", field->name);
    return strstr (names, word);
}

void codec_fail (codec_t *self, int code, const char *format, ...)
{
    char text[sizeof self->err->text], shown[sizeof text];
    va_list args;

    va_start (args, format);
    vsnprintf (text, sizeof text, format, args);
    va_end (args);
    if (!self->err->code)
        fail (self->err, code ? code : DFS_EINTERNAL, "%s%s%s", self->place,
              *self->place ? ": " : "",
              path_escape (text, strlen (text), shown, sizeof shown));
}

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

void *codec_find (const void *list, size_t n, const char *name)
{
    void *const *found = n ? bsearch (name, list, n, sizeof list, compare_key) : NULL;

    return found ? *found : NULL;
}

void codec_sort (codec_t *self, void *message)
{
    for (size_t i = 0; !self->err->code && i < TYPE_OF (message)->n_fields; i++) {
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
                codec_fail (self, DFS_EINVAL, "'%s' appears twice in the %s",
                            name_of (list[k]), field->name);
    }
}

/* --- writing --- */

static json_t *encode_bytes (field_t *field, ProtobufCBinaryData bytes)
{
    const size_t size = 4 * bytes.len + 1;
    char *text = memory_zalloc (size);

    if (is_among (field, HEXADECIMAL))
        digest_hex (bytes.data, bytes.len, text);
    else if (is_among (field, UNESCAPED))
        memcpy (text, bytes.data, bytes.len);
    else
        path_escape (bytes.data, bytes.len, text, size);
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
        return codec_encode (*(void *const *)value);
    case PROTOBUF_C_TYPE_STRING:
        return encode_bytes (field, BYTES (*(char *const *)value));
    case PROTOBUF_C_TYPE_BYTES:
        return encode_bytes (field, *(const ProtobufCBinaryData *)value);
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

json_t *codec_encode (const void *message)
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
            if (json_array_size (list) > 0 || is_among (field, EVEN_IF_EMPTY))
                json_object_set (json, field->name, list);
            json_decref (list);
        } else if (is_pointer (field) ? *(void **)value != NULL
                                      : field->label == PROTOBUF_C_LABEL_REQUIRED ||
                                            *(const protobuf_c_boolean *)count)
            json_object_set_new (json, field->name, encode_value (field, value));
    }
    return json;
}

bool codec_differs (const void *wanted, const void *now)
{
    if (!wanted || !now)
        return wanted != NULL;
    json_t *a = codec_encode (wanted), *b = codec_encode (now);
    const bool equal = json_equal (a, b);
    json_decref (a);
    json_decref (b);
    return !equal;
}

/* --- reading --- */

/* Returns false if a backslash starts no escape. Only BINARY results contain a NUL. */
static bool unescape (const char *text, bool binary, ProtobufCBinaryData *out)
{
    bool valid = true;

    for (uint8_t *to = out->data; *text; text++, to++, out->len++)
        if (*text == '\\' && text[1] == 'x' && text[2] &&
            digest_unhex ((char[]){text[2], text[3], 0}, to, 1) == 0 && (*to || binary))
            text += 3;
        else {
            valid &= *text != '\\' || text[1] == '\\';
            *to = (uint8_t) * (text += *text == '\\' && text[1] == '\\');
        }
    return valid;
}

char *codec_unescape (const char *text, size_t *len)
{
    ProtobufCBinaryData out = {0, memory_zalloc (strlen (text) + 1)};

    unescape (text, len != NULL, &out);
    if (len)
        *len = out.len;
    return (char *)out.data;
}

static ProtobufCBinaryData decode_bytes (codec_t *self, field_t *field,
                                         const json_t *json)
{
    const char *text = json_string_value (json);
    const size_t len = json_string_length (json);
    ProtobufCBinaryData out = {0, arena_need (self->arena, len + 1)};

    if (!text)
        codec_fail (self, DFS_EINVAL, "expected a string");
    else if (is_among (field, UNESCAPED))
        memcpy (out.data, text, out.len = len);
    else if (is_among (field, HEXADECIMAL)) {
        if (digest_unhex (text, out.data, out.len = len / 2) < 0)
            codec_fail (self, DFS_EINVAL, "expected pairs of hexadecimal digits");
    } else if (!unescape (text, true, &out))
        codec_fail (self, DFS_EINVAL,
                    "a backslash must precede another backslash, or x and two "
                    "hexadecimal digits");
    return out;
}

static int decode_word (codec_t *self, const ProtobufCEnumDescriptor *type,
                        const char *text)
{
    char choices[256] = "", word[32];

    for (size_t i = 0; i < type->n_values; i++) {
        if (strcmp (text ? text : "", word_of (&type->values[i], word)) == 0)
            return type->values[i].value;
        snprintf (choices + strlen (choices), sizeof choices - strlen (choices), "%s%s",
                  i ? ", " : "", word);
    }
    codec_fail (self, DFS_EINVAL, "expected one of: %s", choices);
    return 0;
}

static void decode_value (codec_t *self, field_t *field, json_t *json, void *out)
{
    const int64_t number = json_is_integer (json) ? json_integer_value (json) : -1;
    const int64_t max = field->type == PROTOBUF_C_TYPE_UINT32 ? UINT32_MAX : INT64_MAX;
    ProtobufCBinaryData text;

    switch (field->type) {
    case PROTOBUF_C_TYPE_MESSAGE:
        *(void **)out = codec_decode (self, json, field->descriptor);
        break;
    case PROTOBUF_C_TYPE_STRING:
        text = decode_bytes (self, field, json);
        if (strlen (*(char **)out = (char *)text.data) != text.len)
            codec_fail (self, DFS_EINVAL, "the text contains a NUL byte");
        break;
    case PROTOBUF_C_TYPE_BYTES:
        *(ProtobufCBinaryData *)out = decode_bytes (self, field, json);
        break;
    case PROTOBUF_C_TYPE_BOOL:
        if (!json_is_boolean (json))
            codec_fail (self, DFS_EINVAL, "expected true or false");
        *(protobuf_c_boolean *)out = json_is_true (json);
        break;
    case PROTOBUF_C_TYPE_ENUM:
        *(int *)out = decode_word (self, field->descriptor, json_string_value (json));
        break;
    default:
        if (number < 0 || number > max)
            codec_fail (self, DFS_EINVAL, "expected an integer from 0 to %" PRId64,
                        max);
        else if (max == UINT32_MAX)
            *(uint32_t *)out = (uint32_t)number;
        else
            *(uint64_t *)out = (uint64_t)number;
    }
}

static void decode_field (codec_t *self, field_t *field, json_t *json, void *message)
{
    const size_t n = json_array_size (json), end = strlen (self->place);

    if (field->label != PROTOBUF_C_LABEL_REPEATED) {
        if (field->quantifier_offset)
            *MEMBER (protobuf_c_boolean, message, field->quantifier_offset) = true;
        decode_value (self, field, json, MEMBER (void, message, field->offset));
        return;
    }
    if (!json_is_array (json))
        codec_fail (self, DFS_EINVAL, "expected an array");
    void **list = arena_need (self->arena, (n + 1) * sizeof *list);
    *MEMBER (void **, message, field->offset) = list;
    *MEMBER (size_t, message, field->quantifier_offset) = n;
    for (size_t i = 0; !self->err->code && i < n; i++) {
        snprintf (self->place + end, CODEC_PLACE - end, "[%zu]", i);
        decode_value (self, field, json_array_get (json, i), &list[i]);
    }
}

void *codec_decode (codec_t *self, json_t *json, const ProtobufCMessageDescriptor *type)
{
    void *message = arena_message (self->arena, type);
    const size_t end = strlen (self->place);
    const char *key;
    json_t *value;

    if (!json_is_object (json))
        codec_fail (self, DFS_EINVAL, "expected an object");
    json_object_foreach (json, key, value)
    {
        if (!protobuf_c_message_descriptor_get_field_by_name (type, key))
            codec_fail (self, DFS_EINVAL, "unknown key '%s'", key);
    }
    for (field_t *field = type->fields; field < type->fields + type->n_fields;
         field++) {
        snprintf (self->place + end, CODEC_PLACE - end, ".%s", field->name);
        if ((value = json_object_get (json, field->name)))
            decode_field (self, field, value, message);
        else if (field->label == PROTOBUF_C_LABEL_REQUIRED)
            codec_fail (self, DFS_EINVAL, "this key is missing");
    }
    self->place[end] = 0;
    codec_sort (self, message);
    return message;
}
