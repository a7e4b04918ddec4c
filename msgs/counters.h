/* SPDX-License-Identifier: MPL-2.0 */
/* Describes the counters of counter_table.h, and reads and writes them in messages. A
 * counter travels in the field with its name if the message has one, and otherwise in
 * the list "counters". The module has no state, and any thread may call it. */
#ifndef MSGS_COUNTERS_H
#define MSGS_COUNTERS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/arena.h"
#include "common/metrics/metrics.h"
#include "msgs/counter_table.h"

#define COUNTER_UNSET UINT64_MAX

/* The number of rows in one list of the table, and in all of them. */
#define COUNTER_ONE(...)  1,
#define COUNTERS_IN(list) sizeof ((char[]){list##_COUNTERS (COUNTER_ONE)})
#define N_COUNTERS                                                                     \
    (COUNTERS_IN (CORE) + COUNTERS_IN (CLUSTER) + COUNTERS_IN (BROKER) +               \
     COUNTERS_IN (WORKER) + COUNTERS_IN (HEARTBEAT))

enum counter_scope { OF_CLUSTER, OF_BROKER, OF_WORKER };

enum counter_unit {
    UNIT_COUNT,
    UNIT_BYTES,
    UNIT_FLAG,
    UNIT_PERMILLE, /* a ratio in metrics */
    /* Durations count nanoseconds. JSON has the named unit, and metrics seconds. */
    UNIT_MILLIS,
    UNIT_SECONDS,
    UNIT_SECONDS_LEFT, /* rounded up */
};

typedef struct counter_row {
    const char *name; /* FIELD, after "broker." or "worker." for a node */
    const char *field, *key, *help;
    const char *metric[6]; /* ends with NULL */
    enum counter_scope scope;
    enum counter_unit unit;
    bool optional; /* without a value, JSON has null and the metric has no sample */
} counter_row_t;
extern const counter_row_t counter_table[N_COUNTERS];

/* Returns the position of NAME in the table, or N_COUNTERS. */
size_t counters_find (const char *name);
/* Returns the metric of a ROW that has one, and stores the values of its labels. For a
 * node, the caller supplies the first value, which is the node's name. */
metric_t counters_metric (const counter_row_t *row, const char **values);

/* Returns the value of FIELD, or COUNTER_UNSET. */
uint64_t counters_get (const ProtobufCMessage *message, const char *field);
/* Sets the counter FIELD, which is a static string, unless VALUE is COUNTER_UNSET. */
void counters_set (ProtobufCMessage *message, const char *field, uint64_t value,
                   arena_t *arena);

#endif
