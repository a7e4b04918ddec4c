/* SPDX-License-Identifier: MPL-2.0 */
/* Figures that people read: numbers with names, on their way from whoever counts to
 * whoever shows them. A message declares each as a field; in between they are a list
 * that nobody has to know by heart. Plain functions, any thread. */
#ifndef MSGS_COUNTERS_H
#define MSGS_COUNTERS_H

#include <stddef.h>
#include <stdint.h>

#include <protobuf-c/protobuf-c.h>

typedef struct figure {
    const char *name; /* static */
    uint64_t value;
} figure_t;

/* The numbers and truths that MESSAGE has, at most MAX; returns how many. */
size_t figures_read (const ProtobufCMessage *message, figure_t *out, size_t max);
/* Sets the fields of MESSAGE that have these names; it passes over others. */
void figures_write (ProtobufCMessage *message, const figure_t *figures, size_t n);

/* A field of a C struct: uint64_t, uint32_t or bool. */
typedef struct figure_place {
    const char *name;
    size_t at, size;
} figure_place_t;

#define FIGURE_PLACE(type, field)                                                      \
    {                                                                                  \
#field, offsetof(type, field), sizeof(((type *)0)->field)                      \
    }

/* Sets the fields of the struct TO from those of MESSAGE that have their names; 0 where
 * it has none. */
void figures_place (const ProtobufCMessage *message, void *to,
                    const figure_place_t *places, size_t n);

#endif
