/* SPDX-License-Identifier: MPL-2.0 */
/* Converts C values into the arguments of a reason, and checks them against its row at
 * compile time. Include reason.h instead of this file. */
#ifndef MSGS_REASON_ARGUMENTS_H
#define MSGS_REASON_ARGUMENTS_H

#include <stdbool.h>
#include <stdint.h>

#include "msgs/entry.pb-c.h"

enum { REASON_ARGUMENTS_MAX = 8 };

/* The two lowest bits tell which C values a type accepts. */
enum reason_type {
    REASON_TYPE_ = 0, /* ends the list */
    REASON_TYPE_NUMBER = 1,
    REASON_TYPE_SIZE = 1 + 4,
    REASON_TYPE_DURATION = 1 + 8,
    REASON_TYPE_TIME = 1 + 12,
    REASON_TYPE_TEXT = 2,
    REASON_TYPE_PATH = 2 + 4,
    REASON_TYPE_CAUSE = 3,
};

typedef struct reason_optional {
    bool present;
    uint64_t value;
} reason_optional_t;

typedef struct reason_path {
    uint64_t base;
    ProtobufCBinaryData path;
} reason_path_t;

/* Returns a numeric argument that is absent unless PRESENT. */
static inline reason_optional_t reason_if (bool present, uint64_t value)
{
    return (reason_optional_t){present, value};
}

/* Returns an argument for PATH, which is relative to the inode BASE unless that is 0.
 */
static inline reason_path_t reason_path (uint64_t base, const void *path, size_t len)
{
    return (reason_path_t){base, {len, (uint8_t *)(uintptr_t)path}};
}

/* These functions initialize OUT and return it. They borrow the bytes of VALUE. */
Dfs__ReasonArgument *reason_set_number (Dfs__ReasonArgument *out, uint64_t value);
Dfs__ReasonArgument *reason_set_optional (Dfs__ReasonArgument *out,
                                          reason_optional_t value);
Dfs__ReasonArgument *reason_set_string (Dfs__ReasonArgument *out, const char *value);
Dfs__ReasonArgument *reason_set_bytes (Dfs__ReasonArgument *out,
                                       ProtobufCBinaryData value);
Dfs__ReasonArgument *reason_set_path (Dfs__ReasonArgument *out, reason_path_t value);
Dfs__ReasonArgument *reason_set_cause (Dfs__ReasonArgument *out, Dfs__Reason *value);

/* clang-format off */
/* Expands to F (0, first) F (1, second) and so on. The argument after F is skipped. */
#define REASON_EACH(F, ...) \
    REASON_PICK (__VA_ARGS__, 8, 7, 6, 5, 4, 3, 2, 1, 0, _) (F, __VA_ARGS__)
#define REASON_PICK(_, a, b, c, d, e, f, g, h, n, ...) REASON_EACH_##n
#define REASON_EACH_0(F, _)
#define REASON_EACH_1(F, _, a) F (0, a)
#define REASON_EACH_2(F, _, a, b) REASON_EACH_1 (F, _, a) F (1, b)
#define REASON_EACH_3(F, _, a, b, c) REASON_EACH_2 (F, _, a, b) F (2, c)
#define REASON_EACH_4(F, _, a, b, c, d) REASON_EACH_3 (F, _, a, b, c) F (3, d)
#define REASON_EACH_5(F, _, a, b, c, d, e) REASON_EACH_4 (F, _, a, b, c, d) F (4, e)
#define REASON_EACH_6(F, _, a, b, c, d, e, f) \
    REASON_EACH_5 (F, _, a, b, c, d, e) F (5, f)
#define REASON_EACH_7(F, _, a, b, c, d, e, f, g) \
    REASON_EACH_6 (F, _, a, b, c, d, e, f) F (6, g)
#define REASON_EACH_8(F, _, a, b, c, d, e, f, g, h) \
    REASON_EACH_7 (F, _, a, b, c, d, e, f, g) F (7, h)

/* A signature has three bits for each argument. All numeric types count as NUMBER. */
#define REASON_BITS(i, type) | (((type) % 4 == 1 ? 1 : (type)) << 3 * (i))
#define REASON_BITS_OF_TYPE(i, type) REASON_BITS (i, REASON_TYPE_##type)
#define REASON_SIGNATURE_OF_TYPES(...) (0 REASON_EACH (REASON_BITS_OF_TYPE, _, __VA_ARGS__))
#define REASON_BITS_OF_VALUE(i, value) \
    | _Generic ((value), \
        char *: REASON_TYPE_TEXT, \
        const char *: REASON_TYPE_TEXT, \
        ProtobufCBinaryData: REASON_TYPE_TEXT, \
        reason_path_t: REASON_TYPE_PATH, \
        Dfs__Reason *: REASON_TYPE_CAUSE, \
        default: REASON_TYPE_NUMBER) << 3 * (i)

#define REASON_ARGUMENT(i, value) \
    _Generic ((value), \
        char *: reason_set_string, \
        const char *: reason_set_string, \
        ProtobufCBinaryData: reason_set_bytes, \
        reason_path_t: reason_set_path, \
        Dfs__Reason *: reason_set_cause, \
        reason_optional_t: reason_set_optional, \
        default: reason_set_number) (&(Dfs__ReasonArgument){.number = 0}, (value)),
#define REASON_COUNT(i, value) +1
#define REASON_NAME_OF(name, ...) name
#define REASON_SIGNATURE_OF(name, ...) name##_SIGNATURE

#define REASON_MAKE(...) \
    ((void)sizeof (struct { \
         _Static_assert (REASON_SIGNATURE_OF (__VA_ARGS__, _) == \
                             (0 REASON_EACH (REASON_BITS_OF_VALUE, __VA_ARGS__)), \
                         "the arguments differ from the row in reason_table.h"); \
         char unused; \
     }), \
     &(Dfs__Reason){ \
         .base = PROTOBUF_C_MESSAGE_INIT (&dfs__reason__descriptor), \
         .number = REASON_NAME_OF (__VA_ARGS__, _), \
         .n_arguments = 0 REASON_EACH (REASON_COUNT, __VA_ARGS__), \
         .arguments = \
             (Dfs__ReasonArgument *[]){REASON_EACH (REASON_ARGUMENT, __VA_ARGS__) NULL}})
/* clang-format on */

#endif
