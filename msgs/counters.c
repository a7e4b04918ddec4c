/* SPDX-License-Identifier: MPL-2.0 */
/* Accesses the fields through the descriptors of protobuf-c. */
#include "msgs/counters.h"

#include <assert.h>
#include <string.h>

#include "msgs/control.pb-c.h"

/* The column "member" decides whether a counter is optional. */
enum { MEMBER = false, OTHER = false, OPTIONAL = true, BY_NAME = true };
#define STORAGE(member) false
#define ROW(scope, prefix, field, source, member, key, unit, help, ...)                \
    {prefix #field, #field, key, help, {__VA_ARGS__}, scope, UNIT_##unit, member},
#define CLUSTER(...) ROW (OF_CLUSTER, "", __VA_ARGS__)
#define BROKER(...)  ROW (OF_BROKER, "broker.", __VA_ARGS__)
#define WORKER(...)  ROW (OF_WORKER, "worker.", __VA_ARGS__)

const counter_row_t counter_table[N_COUNTERS] = {
    WORKER_COUNTERS (WORKER) HEARTBEAT_COUNTERS (WORKER) BROKER_COUNTERS (BROKER)
        CLUSTER_COUNTERS (CLUSTER) CORE_COUNTERS (CLUSTER)};

size_t counters_find (const char *name)
{
    size_t i = 0;

    while (i < N_COUNTERS && strcmp (counter_table[i].name, name) != 0)
        i++;
    return i;
}

metric_t counters_metric (const counter_row_t *row, const char **values)
{
    const bool total = strcmp (strrchr (row->metric[0], '_'), "_total") == 0;
    metric_t metric = {row->metric[0], total ? "counter" : "gauge", row->help, {0}};
    size_t n = 0;

    if (row->scope != OF_CLUSTER)
        metric.labels[n++] = row->scope == OF_WORKER ? "worker" : "broker";
    for (const char *const *label = row->metric + 1; *label; label += 2) {
        metric.labels[n] = label[0];
        values[n++] = label[1];
    }
    return metric;
}

/* The variable of the given TYPE at OFFSET in MESSAGE. */
#define AT(type, message, offset) (*(type *)((uintptr_t)(message) + (offset)))

static const ProtobufCFieldDescriptor *field_of (const ProtobufCMessage *message,
                                                 const char *name)
{
    return protobuf_c_message_descriptor_get_field_by_name (message->descriptor, name);
}

static bool is_number (const ProtobufCFieldDescriptor *field)
{
    return field->label != PROTOBUF_C_LABEL_REPEATED &&
           (field->type == PROTOBUF_C_TYPE_UINT64 ||
            field->type == PROTOBUF_C_TYPE_UINT32 ||
            field->type == PROTOBUF_C_TYPE_BOOL);
}

uint64_t counters_get (const ProtobufCMessage *message, const char *field)
{
    const ProtobufCFieldDescriptor *f = field_of (message, field);

    if (f &&
        (!is_number (f) || (f->label == PROTOBUF_C_LABEL_OPTIONAL &&
                            !AT (protobuf_c_boolean, message, f->quantifier_offset))))
        return COUNTER_UNSET;
    if (f)
        return f->type == PROTOBUF_C_TYPE_UINT64 ? AT (uint64_t, message, f->offset)
                                                 : AT (uint32_t, message, f->offset);
    f = field_of (message, "counters");
    for (size_t i = 0; f && i < AT (size_t, message, f->quantifier_offset); i++) {
        const Dfs__Counter *counter = AT (Dfs__Counter **, message, f->offset)[i];

        if (strcmp (counter->name, field) == 0)
            return counter->value;
    }
    return COUNTER_UNSET;
}

static void append (ProtobufCMessage *message, const char *name, uint64_t value,
                    arena_t *arena)
{
    const ProtobufCFieldDescriptor *f = field_of (message, "counters");
    Dfs__Counter ***list = &AT (Dfs__Counter **, message, f->offset);
    size_t *n = &AT (size_t, message, f->quantifier_offset);
    Dfs__Counter *counter = arena_message (arena, &dfs__counter__descriptor);

    counter->name = (char *)(uintptr_t)name;
    counter->value = value;
    *list = arena_more (arena, *list, *n);
    (*list)[(*n)++] = counter;
}

void counters_set (ProtobufCMessage *message, const char *field, uint64_t value,
                   arena_t *arena)
{
    const ProtobufCFieldDescriptor *f = field_of (message, field);

    if (value == COUNTER_UNSET)
        return;
    if (!f) {
        append (message, field, value, arena);
        return;
    }
    assert (is_number (f));
    if (f->label == PROTOBUF_C_LABEL_OPTIONAL)
        AT (protobuf_c_boolean, message, f->quantifier_offset) = true;
    if (f->type == PROTOBUF_C_TYPE_UINT64)
        AT (uint64_t, message, f->offset) = value;
    else
        AT (uint32_t, message, f->offset) =
            value > UINT32_MAX ? UINT32_MAX : (uint32_t)value;
}
