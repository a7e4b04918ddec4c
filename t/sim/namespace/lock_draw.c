/* SPDX-License-Identifier: MPL-2.0 */
/* Fills any operation with random values that refer to the present world. The name of a
 * field selects a rule, and a field without a rule gets a value of its type. A new
 * operation therefore needs no code here if it names its fields like the others. */
#include <stdio.h>
#include <string.h>

#include "common/hash/digest.h"
#include "msgs/check.h"
#include "msgs/features.h"
#include "msgs/level.h"
#include "t/sim/namespace/lock_sim.h"
#include "t/unit/broker/any_message.h"

enum { ATTEMPTS = 20, DEPTH = 5 };

/* The field that is being filled. */
typedef struct slot {
    world_t *w;
    ProtobufCMessage *message;
    const ProtobufCFieldDescriptor *field;
} slot_t;

static ProtobufCMessage *draw_message (world_t *w,
                                       const ProtobufCMessageDescriptor *type);

static any_value_t number (uint64_t value)
{
    return (any_value_t){.number = value};
}

/* Returns TEXT in the type of the field. */
static any_value_t text (const slot_t *s, const char *value)
{
    char *copy = arena_dup (s->w->arena, value, strlen (value));

    return s->field->type == PROTOBUF_C_TYPE_STRING
               ? (any_value_t){.text = copy}
               : (any_value_t){.bytes = {strlen (copy), (uint8_t *)copy}};
}

ProtobufCBinaryData draw_bytes (world_t *w, size_t len)
{
    uint8_t *data = arena_need (w->arena, len);

    for (size_t i = 0; i < len; i++)
        data[i] = (uint8_t)rng_next (&w->rng);
    return (ProtobufCBinaryData){len, data};
}

/* --- values --- */

static uint64_t draw_index (world_t *w)
{
    return w->index - below (w, chance (w, 70) && w->index > 40 ? 40 : w->index);
}

/* Returns a file or directory of the current tree, or sometimes of an earlier one. */
static const node_t *draw_node (world_t *w)
{
    const tree_t *tree = chance (w, 15) ? w->steps[draw_index (w)].tree : NULL;

    tree = tree ? tree : w->tree;
    const node_t *node = &tree->nodes[below (w, tree->n)];
    if (w->focus && chance (w, 30)) /* operations on related paths interact */
        node = w->focus;
    else if (node->type != DFS__FILE_TYPE__FILE_REGULAR)
        node = &tree->nodes[below (w, tree->n)];
    w->focus = chance (w, 10) ? node : w->focus;
    while (node->parent && chance (w, node->parent->parent ? 25 : 5))
        node = node->parent;
    return node;
}

/* Sets the field NAME of the same message. Returns false if there is none. */
static bool put_sibling (const slot_t *s, const char *name, uint64_t value)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field_by_name (s->message->descriptor, name);

    if (field)
        any_put (s->w->arena, s->message, field, number (value));
    return field != NULL;
}

/* Returns an existing path, or a name in a directory. If the message has the fields for
 * it, the path may begin at an inode or name an S3 object. */
static any_value_t a_path (const slot_t *s)
{
    world_t *w = s->w;
    const node_t *node = draw_node (w), *base = node;
    const bool target = strcmp (s->field->name, "to") == 0;
    char path[4096], name[64];

    if (chance (w, target ? 70 : 25)) {
        for (; node->type != DFS__FILE_TYPE__FILE_DIRECTORY ||
               strlen (node->path) >= 2 * DEPTH;)
            base = node = node->parent;
        snprintf (path, sizeof path, "%s/%c%s", node->parent ? node->path : "",
                  (int)('a' + below (w, 4)), chance (w, 15) ? "/a" : "");
    } else
        snprintf (path, sizeof path, "%s", node->path);
    if (node->parent && chance (w, 12) && strcmp (s->field->name, "from") != 0 &&
        put_sibling (s, "object", true)) {
        char *slash = strchr (path + 1, '/'); /* a second one ends the bucket's path */
        slash = slash ? slash : path;
        memmove (slash + 1, slash, strlen (slash) + 1);
        return text (s, path);
    }
    if (!chance (w, 10))
        return text (s, path);
    if (base->parent && chance (w, 50))
        base = base->parent;
    snprintf (name, sizeof name, "%s_base", s->field->name);
    if (!put_sibling (s, name, base->inode))
        return text (s, path);
    const char *rest = path + strlen (base->path);
    return text (s, rest + (*rest == '/'));
}

static any_value_t an_inode (const slot_t *s)
{
    return number (draw_node (s->w)->inode);
}

static any_value_t an_index (const slot_t *s)
{
    return number (draw_index (s->w));
}

static any_value_t the_index (const slot_t *s)
{
    return number (s->w->index);
}

uint32_t draw_policy (world_t *w)
{
    Dfs__Policy **policies;
    size_t n;

    assert_ok (namespace_policies (w->fx.ns, w->fx.arena, &policies, &n, NULL));
    return policies[below (w, n)]->id;
}

static any_value_t a_policy (const slot_t *s)
{
    return number (draw_policy (s->w));
}

static any_value_t a_lock (const slot_t *s)
{
    return number (chance (s->w, 30) ? 0 : (1 + below (s->w, 4)) * HOUR);
}

static any_value_t a_policy_or_none (const slot_t *s)
{
    return number (chance (s->w, 25) ? 0 : draw_policy (s->w));
}

static any_value_t a_duration (const slot_t *s)
{
    static const uint64_t durations[] = {0,        0,        HOUR,     2 * HOUR,
                                         3 * HOUR, 4 * HOUR, 8 * HOUR, DURATION_MAX};

    return number (PICK (s->w, durations));
}

static any_value_t a_job (const slot_t *s)
{
    return number (s->w->job);
}

static any_value_t a_session (const slot_t *s)
{
    return number (PICK (s->w, s->w->sessions));
}

static any_value_t a_step_size (const slot_t *s)
{
    return number (chance (s->w, 70) ? 256 : 4096);
}

static any_value_t a_mode (const slot_t *s)
{
    return number (0700 + below (s->w, 0100));
}

static any_value_t one (const slot_t *s)
{
    (void)s;
    return number (1);
}

static any_value_t zero (const slot_t *s)
{
    (void)s;
    return number (0);
}

static any_value_t a_size (const slot_t *s)
{
    return number (4096 << below (s->w, 10));
}

/* The users who send operations keep their IDs, names and roles. */
static any_value_t another_id (const slot_t *s)
{
    return number (20 + below (s->w, 3));
}

static any_value_t a_name (const slot_t *s)
{
    static const char *const names[] = {"red", "green", "blue", "gray"};

    return text (s, PICK (s->w, names));
}

static any_value_t a_user (const slot_t *s)
{
    static const char *const names[] = {"bob", "eve", "everyone", "red"};

    return text (s, PICK (s->w, names));
}

void chunk_digest (uint64_t n, uint8_t digest[32])
{
    digest_sha256 (&n, sizeof n, digest);
}

static any_value_t a_chunk (const slot_t *s)
{
    const ProtobufCBinaryData packed = draw_bytes (s->w, COPYKEY_LEN);
    copykey_t key = {0};

    chunk_digest (below (s->w, s->w->chunks + 1), key.digest);
    copykey_pack (&key, packed.data);
    return (any_value_t){.bytes = packed};
}

static any_value_t by_type (const slot_t *s)
{
    const ProtobufCEnumDescriptor *values = s->field->descriptor;

    switch (s->field->type) {
    case PROTOBUF_C_TYPE_STRING:
        return a_name (s);
    case PROTOBUF_C_TYPE_BYTES:
        return (any_value_t){.bytes = draw_bytes (s->w, 32)};
    case PROTOBUF_C_TYPE_MESSAGE:
        return (any_value_t){.message = draw_message (s->w, s->field->descriptor)};
    case PROTOBUF_C_TYPE_ENUM:
        return number ((uint64_t)values->values[below (s->w, values->n_values)].value);
    case PROTOBUF_C_TYPE_BOOL:
        return number (true);
    default:
        return number (1 + below (s->w, 3));
    }
}

/* --- rules --- */

enum kind { NUMBER = 1, TEXT = 2, NESTED = 4, ANY = 7 };

typedef struct rule {
    const char *message; /* a part of the message's name, or "" */
    const char *field;   /* with a leading underscore, the end of the field's name */
    enum kind kind;
    unsigned percent; /* the chance that an optional field is set */
    any_value_t (*value) (const slot_t *s);
} rule_t;

/* The first rule that matches applies. */
static const rule_t rules[] = {
    {"", "path", TEXT, 90, a_path},
    {"", "from", TEXT, 90, a_path},
    {"", "to", TEXT, 90, a_path},
    {"", "like", TEXT, 50, a_path},
    {"EventQueue", "target", TEXT, 100, a_name},
    {"", "target", TEXT, 50, a_path},
    {"", "_base", NUMBER, 0, zero},
    {"", "inode", NUMBER, 10, an_inode},
    {"", "inodes", NUMBER, 90, an_inode},
    {"", "keep", NUMBER, 60, an_inode},
    {"", "at", NUMBER, 50, an_index},
    {"", "up_to", NUMBER, 20, an_index},
    {"", "placed_index", NUMBER, 100, the_index},
    {"", "_version", NUMBER, 2, an_index},
    {"", "_generation", NUMBER, 2, an_index},
    {"Setattr", "policy", NUMBER, 75, a_policy},
    {"", "policy", NUMBER, 15, a_policy},
    {"", "policies", NUMBER, 60, a_policy},
    {"", "variant_of", NUMBER, 30, a_policy},
    {"OpPolicy", "id", NUMBER, 100, a_policy},
    {"Policy", "id", NUMBER, 100, a_policy_or_none},
    {"", "id", NUMBER, 100, another_id},
    {"", "min_replicas", NUMBER, 100, one},
    {"Policy", "lock_ns", NUMBER, 60, a_lock},
    {"", "lock_ns", NUMBER, 70, a_duration},
    {"", "history_ns", NUMBER, 60, a_duration},
    {"", "boundary_ns", NUMBER, 0, zero},
    {"", "_ns", NUMBER, 25, a_duration},
    {"", "job", NUMBER, 2, a_job},
    {"", "sessions", NUMBER, 100, a_session},
    {"", "max_records", NUMBER, 100, a_step_size},
    {"", "imported", NESTED, 5, by_type},
    {"Import", "alias", TEXT, 70, a_name},
    {"Import", "marker", NUMBER, 10, by_type},
    {"", "version_id", TEXT, 10, a_name},
    {"Bucket", "retention", NESTED, 0, zero}, /* see lock_hints.c */
    {"Bucket", "lifecycle", NESTED, 0, zero},
    {"Bucket", "versioning", NUMBER, 70, by_type},
    {"Bucket", "object_lock", NUMBER, 50, by_type},
    {"Bucket", "split_links", NUMBER, 70, by_type},
    {"", "bypass", NUMBER, 50, by_type},
    {"", "draft", NUMBER, 30, by_type},
    {"", "merge", NUMBER, 30, by_type},
    {"", "mode", NUMBER, 40, a_mode},
    {"", "page", NUMBER, 100, zero},
    {"", "chunk_size", NUMBER, 100, a_size},
    {"Quota", "bytes", NUMBER, 50, a_size},
    {"Quota", "files", NUMBER, 50, a_size},
    {"Quota", "who", TEXT, 10, a_user},
    {"", "who", TEXT, 60, a_user},
    {"", "owner", TEXT, 5, a_user},
    {"", "members", TEXT, 90, a_user},
    {"", "home", TEXT, 2, a_name},
    {"Item", "key", TEXT, 100, a_chunk},
    {"Forget", "keys", TEXT, 100, a_chunk},
    {"", "items", NESTED, 100, by_type},
    {"", "right", NUMBER, 80, by_type},
    {"", "object", NUMBER, 1, by_type},
    {"", "create", NUMBER, 90, by_type},
    {"", "replace", NUMBER, 80, by_type},
    {"", "recursive", NUMBER, 60, by_type},
    {"", "partial", NUMBER, 50, by_type},
    {"", "parents", NUMBER, 60, by_type},
    {"", "_parents", NUMBER, 60, by_type},
    {"", "extents", NESTED, 0, zero}, /* see lock_hints.c */
    {"", "ranges", NESTED, 0, zero},
    {"", "inline", NESTED, 0, zero},
};

static const rule_t *rule_for (const ProtobufCMessageDescriptor *type,
                               const ProtobufCFieldDescriptor *field)
{
    static const rule_t otherwise = {"", "", ANY, 12, by_type};
    const char *suffix = strrchr (field->name, '_');
    const enum kind kind =
        field->type == PROTOBUF_C_TYPE_MESSAGE ? NESTED
        : field->type == PROTOBUF_C_TYPE_STRING || field->type == PROTOBUF_C_TYPE_BYTES
            ? TEXT
            : NUMBER;

    for (const rule_t *r = rules; r < rules + sizeof rules / sizeof *rules; r++)
        if (r->kind & kind &&
            strcmp (r->field, *r->field == '_' && suffix ? suffix : field->name) == 0 &&
            strstr (type->short_name, r->message))
            return r;
    return &otherwise;
}

static ProtobufCMessage *draw_message (world_t *w,
                                       const ProtobufCMessageDescriptor *type)
{
    slot_t s = {w, arena_message (w->arena, type), NULL};

    for (s.field = type->fields; s.field < type->fields + type->n_fields; s.field++) {
        const rule_t *rule = rule_for (type, s.field);
        if (s.field->label != PROTOBUF_C_LABEL_REQUIRED && !chance (w, rule->percent))
            continue;
        do
            any_put (w->arena, s.message, s.field, rule->value (&s));
        while (s.field->label == PROTOBUF_C_LABEL_REPEATED && chance (w, 40));
    }
    return s.message;
}

Dfs__Op *draw_operation (world_t *w, const operation_t *row)
{
    const ProtobufCFieldDescriptor *field =
        protobuf_c_message_descriptor_get_field (&dfs__op__descriptor, row->kind);
    const uint32_t level = namespace_level (w->fx.ns);
    Dfs__Op *op;

    if (leader_operation (w, row, &op))
        return op;
    if (row->kind == DFS__OP__OP_BUCKET && !w->has_buckets)
        return NULL;
    for (int i = 0; i < ATTEMPTS; i++) {
        op = world_op (w, draw_message (w, field->descriptor));
        hints_complete (w, op);
        if (check_op (op, row->sender == BY_LEADER, NULL) == 0 &&
            level_check (level, &op->base, NULL) == 0)
            return op;
    }
    return NULL;
}
