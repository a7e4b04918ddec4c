/* SPDX-License-Identifier: MPL-2.0 */
/* Copies named counters between protobuf messages, lists and C structs. A message
 * declares each counter as a field, so the code between the producer and the display
 * can pass counters on without knowing them. The module has no state, and any thread
 * may call it. */
#ifndef MSGS_COUNTERS_H
#define MSGS_COUNTERS_H

#include <stddef.h>
#include <stdint.h>

#include <protobuf-c/protobuf-c.h>

typedef struct named_counter {
    const char *name; /* a static string */
    uint64_t value;
} named_counter_t;

/* Stores up to MAX of the unsigned integer and boolean fields that are set in MESSAGE,
 * and returns their number. */
size_t counters_read (const ProtobufCMessage *message, named_counter_t *out,
                      size_t max);
/* Sets the fields of MESSAGE that have the names of COUNTERS. Other counters are
 * ignored. */
void counters_write (ProtobufCMessage *message, const named_counter_t *counters,
                     size_t n);

/* Describes a member of a C struct, whose type is uint64_t, uint32_t or bool. */
typedef struct counter_field {
    const char *name;
    size_t offset, size;
} counter_field_t;

#define COUNTER_FIELD(type, field)                                                     \
    {                                                                                  \
#field, offsetof(type, field), sizeof(((type *)0)->field)                      \
    }

/* Sets the N members FIELDS of the struct TO from the fields of MESSAGE with the same
 * names. A member without such a field becomes 0. */
void counters_to_struct (const ProtobufCMessage *message, void *to,
                         const counter_field_t *fields, size_t n);

#endif
