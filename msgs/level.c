/* SPDX-License-Identifier: MPL-2.0 */
/* Checks messages against the tables in level_rows.c by walking their protobuf-c
 * descriptors. */
#include "msgs/level.h"

#include <stdbool.h>
#include <string.h>

#include "msgs/features.h"
#include "msgs/posix_acl.h"

static const struct level {
    const char *version, *features;
} levels[LEVEL_MAX + 1] = {
    [0] = {"0.1.0", ""},
    [1] = {"0.1.0", ""},
    [2] = {"0.2.0", "dfs-mount, in-place writes to files, and dates for --at"},
    [3] =
        {"0.3.0",
         "compression, restores that preserve permissions and quotas, open files that "
         "stay usable after being replaced, and sparse files in du"},
    [4] = {"0.4.0", "stronger protection of encryption keys, set-ID programs, open "
                    "files and history"},
    [5] = {"0.5.0", "stronger protection of private directories and locked files"},
    [6] = {"0.6.0", "stronger protection of restored files and of files under locks"},
};

const char *level_version (uint32_t level)
{
    return levels[level <= LEVEL_MAX ? level : LEVEL_MAX].version;
}

const char *level_features (uint32_t level)
{
    return levels[level <= LEVEL_MAX ? level : LEVEL_MAX].features;
}

int level_check_supported (uint32_t level, const char *needs, const char *where,
                           dfs_error_t *err)
{
    if (level >= LEVEL_FIRST && level <= LEVEL_MAX)
        return DFS_OK;
    return fail (err, DFS_EVERSION,
                 "%s is at format level %u, but this program (dfs %s) supports only up "
                 "to level %d: install %s%s%s",
                 where, level, level_version (LEVEL_MAX), LEVEL_MAX,
                 needs ? "dfs " : "a newer release of dfs", needs ? needs : "",
                 needs ? " or later" : "");
}

uint32_t level_of_op (uint32_t level, const Dfs__Op *op)
{
    uint32_t raised = op->op_case == DFS__OP__OP_SEED    ? op->seed->feature_level
                      : op->op_case == DFS__OP__OP_LEVEL ? op->level->level
                                                         : 0;

    return raised > level ? raised : level;
}

/* --- table lookups --- */

/* Returns the level that FIELD requires of the cluster or, with PROGRAM, of the program
 * that reads it. */
static uint32_t field_level (const ProtobufCMessageDescriptor *message,
                             const ProtobufCFieldDescriptor *field, bool program)
{
    for (size_t i = 0; i < level_n_fields; i++) {
        if (level_fields[i].message != message ||
            strcmp (level_fields[i].field, field->name) != 0)
            continue;
        uint32_t level = level_fields[i].level;
        if (!(level & LEVEL_PROGRAM))
            return level;
        return program ? level & ~(uint32_t)LEVEL_PROGRAM : LEVEL_FIRST;
    }
    return LEVEL_FIRST;
}

static uint32_t value_level (const ProtobufCEnumDescriptor *type, int value)
{
    for (size_t i = 0; i < level_n_values; i++) {
        if (level_values[i].type != type)
            continue;
        const ProtobufCEnumValue *named =
            protobuf_c_enum_descriptor_get_value_by_name (type, level_values[i].value);
        if (named && named->value == value)
            return level_values[i].level;
    }
    return LEVEL_FIRST;
}

/* Returns true if no field of TYPE can need a higher level, so that long lists of such
 * messages can be skipped. */
static bool is_plain (const ProtobufCMessageDescriptor *type)
{
    for (size_t i = 0; i < level_n_fields; i++) {
        if (level_fields[i].message == type && level_fields[i].level > LEVEL_FIRST)
            return false;
    }
    for (unsigned i = 0; i < type->n_fields; i++) {
        if (type->fields[i].type == PROTOBUF_C_TYPE_MESSAGE)
            return false;
        for (size_t k = 0; k < level_n_values; k++) {
            if (type->fields[i].type == PROTOBUF_C_TYPE_ENUM &&
                level_values[k].type == type->fields[i].descriptor)
                return false;
        }
    }
    return true;
}

/* --- fields of any message --- */

/* Returns the number of values in FIELD, which is 0 if it is not set. *LIST receives
 * their address. */
static size_t values_of (const ProtobufCMessage *message,
                         const ProtobufCFieldDescriptor *field, const void **list)
{
    const uint8_t *base = (const uint8_t *)message;
    const void *pointer;

    *list = base + field->offset;
    if (field->label == PROTOBUF_C_LABEL_REPEATED) {
        size_t n;
        memcpy (&n, base + field->quantifier_offset, sizeof n);
        memcpy (list, base + field->offset, sizeof *list);
        return n;
    }
    if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) {
        uint32_t which;
        memcpy (&which, base + field->quantifier_offset, sizeof which);
        return which == field->id;
    }
    if (field->label == PROTOBUF_C_LABEL_REQUIRED)
        return 1;
    if (field->type == PROTOBUF_C_TYPE_MESSAGE ||
        field->type == PROTOBUF_C_TYPE_STRING) {
        memcpy (&pointer, base + field->offset, sizeof pointer);
        return pointer && pointer != field->default_value;
    }
    protobuf_c_boolean has;
    memcpy (&has, base + field->quantifier_offset, sizeof has);
    return has != 0;
}

static void clear (ProtobufCMessage *message, const ProtobufCFieldDescriptor *field)
{
    uint8_t *base = (uint8_t *)message;
    bool pointer = field->label == PROTOBUF_C_LABEL_REPEATED ||
                   field->type == PROTOBUF_C_TYPE_MESSAGE ||
                   field->type == PROTOBUF_C_TYPE_STRING;

    if (field->label == PROTOBUF_C_LABEL_REPEATED)
        memset (base + field->quantifier_offset, 0, sizeof (size_t));
    else if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF)
        memset (base + field->quantifier_offset, 0, sizeof (uint32_t));
    else if (!pointer)
        memset (base + field->quantifier_offset, 0, sizeof (protobuf_c_boolean));
    if (pointer)
        memset (base + field->offset, 0, sizeof (void *));
}

/* --- walking a message --- */

typedef struct walk {
    uint32_t level;
    bool program; /* LEVEL is that of a program, not the cluster's active level */
    bool strip;   /* clear fields of a higher level instead of stopping at one */
    const ProtobufCMessageDescriptor *message;
    const ProtobufCFieldDescriptor *field; /* the first field of a higher level */
    uint32_t required;
} walk_t;

static bool walk (walk_t *self, ProtobufCMessage *message);

/* A lower level would store an ACL or a capability like any other attribute, and it
 * would have no effect. */
static bool sets_acl (const Dfs__OpSetattr *set)
{
    for (size_t i = 0; i < set->n_xattrs; i++)
        if (set->xattrs[i]->has_value &&
            (posix_acl_is_name (set->xattrs[i]->name.data, set->xattrs[i]->name.len) ||
             posix_acl_is_capability (set->xattrs[i]->name.data,
                                      set->xattrs[i]->name.len)))
            return true;
    return false;
}

/* Returns the level that FIELD requires. Enum values count for a check but not for
 * stripping, because an older program preserves values that it does not know. */
static uint32_t required_level (walk_t *self, const ProtobufCMessage *message,
                                const ProtobufCFieldDescriptor *field, const void *list,
                                size_t n)
{
    uint32_t level = field_level (message->descriptor, field, self->program);

    for (size_t i = 0; i < n && !self->strip && field->type == PROTOBUF_C_TYPE_ENUM;
         i++) {
        int value;
        memcpy (&value, (const int *)list + i, sizeof value);
        uint32_t of_value = value_level (field->descriptor, value);
        level = of_value > level ? of_value : level;
    }
    if (!self->strip && field->descriptor == &dfs__xattr__descriptor &&
        message->descriptor == &dfs__op_setattr__descriptor &&
        sets_acl ((const Dfs__OpSetattr *)message))
        level = FEATURE_POSIX_ACLS;
    if (level > self->level && !self->required) {
        self->message = message->descriptor;
        self->field = field;
        self->required = level;
    }
    return level;
}

static bool walk_field (walk_t *self, ProtobufCMessage *message,
                        const ProtobufCFieldDescriptor *field)
{
    const void *list;
    size_t n = values_of (message, field, &list);

    if (n == 0)
        return true;
    if (required_level (self, message, field, list, n) > self->level) {
        if (self->strip)
            clear (message, field);
        return self->strip;
    }
    if (field->type != PROTOBUF_C_TYPE_MESSAGE || is_plain (field->descriptor))
        return true;
    for (size_t i = 0; i < n; i++) {
        ProtobufCMessage *part;
        memcpy (&part, (const char *)list + i * sizeof part, sizeof part);
        if (!walk (self, part))
            return false;
    }
    return true;
}

static bool walk (walk_t *self, ProtobufCMessage *message)
{
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        if (!walk_field (self, message, &message->descriptor->fields[i]))
            return false;
    }
    return true;
}

static ProtobufCMessage *writable (const ProtobufCMessage *message)
{
    union {
        const ProtobufCMessage *in;
        ProtobufCMessage *out;
    } p = {.in = message};
    return p.out;
}

int level_check (uint32_t level, const ProtobufCMessage *message, dfs_error_t *err)
{
    walk_t self = {.level = level};

    if (level >= LEVEL_MAX || walk (&self, writable (message)))
        return DFS_OK;
    return fail (
        err, DFS_EVERSION,
        "this request (%s.%s) needs format level %u, but the cluster is at level %u: "
        "an administrator can raise the level with 'dfs-client admin upgrade'",
        self.message->short_name, self.field->name, self.required, level);
}

int level_check_program (uint32_t level, const ProtobufCMessage *message,
                         dfs_error_t *err)
{
    walk_t self = {.level = level, .program = true};

    if (level >= LEVEL_MAX || walk (&self, writable (message)))
        return DFS_OK;
    return fail (err, DFS_EVERSION,
                 "this request (%s.%s) needs format level %u, which the broker does "
                 "not support: install dfs %s or later on the broker",
                 self.message->short_name, self.field->name, self.required,
                 level_version (self.required));
}

int level_check_entry (uint32_t level, const Dfs__Entry *entry, dfs_error_t *err)
{
    return level_check (level_of_op (level, entry->op), &entry->base, err);
}

const ProtobufCMessage *
level_downgrade (uint32_t level, const ProtobufCMessage *message, arena_t *arena)
{
    walk_t self = {.level = level};

    if (level >= LEVEL_MAX || walk (&self, writable (message)))
        return message;
    size_t len = protobuf_c_message_get_packed_size (message);
    uint8_t *packed = arena_alloc (arena, len + 1);
    if (!packed)
        return NULL;
    protobuf_c_message_pack (message, packed);
    ProtobufCMessage *copy = protobuf_c_message_unpack (
        message->descriptor, arena_allocator (arena), len, packed);
    self.strip = true;
    if (copy)
        walk (&self, copy);
    return copy;
}
