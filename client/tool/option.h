/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the rows of an option table. A row holds the help of an option, the type and
 * bounds of its value, and the member of the command's structure that receives it:
 *
 *     {'j', "jobs", "N", "run N jobs", TOOL_NUMBER (import_args_t, jobs, 1, 64)},
 *
 * All rows of a table name the same structure, or tool_common_t. The main thread
 * applies the options in the order of the command line, before the command runs. */
#ifndef CLIENT_TOOL_OPTION_H
#define CLIENT_TOOL_OPTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum tool_type {
    TOOL_TYPE_NONE,
    TOOL_TYPE_SET,
    TOOL_TYPE_BITS,
    TOOL_TYPE_TEXT,
    TOOL_TYPE_PARSED,
    TOOL_TYPE_NUMBER,
    TOOL_TYPE_SIZE,
    TOOL_TYPE_DURATION,
    TOOL_TYPE_TIMEOUT
};

/* One use of an option, as its callback receives it. */
typedef struct tool_value {
    void *args;         /* the structure that the row names */
    const char *option; /* "--exclude" */
    char *text;         /* NULL if the option takes no value */
    uint64_t constant;  /* from the row */
} tool_value_t;

typedef struct tool_option {
    char letter;       /* the short option, or 0 */
    const char *name;  /* the long option, or ""; NULL ends the table */
    const char *value; /* the name of its value in the help, or NULL if it takes none */
    const char *help;  /* NULL hides the option */
    /* The macros below set these members. */
    enum tool_type type;
    const char *owner; /* the name of the structure */
    size_t owner_size, offset, width;
    size_t also; /* one more than the offset of TOOL_ALSO, or 0 */
    uint64_t min, max, constant;
    uint64_t (*parse) (const char *option, const char *text);
    const void *defaults;
    /* A row may add these members. */
    void (*callback) (const tool_value_t *value); /* runs after the value is stored */
    uint64_t unit;    /* of a duration that is a plain number; 0 requires a unit */
    bool none;        /* the value "none" stores 0, regardless of MIN */
    bool once;        /* refuses a second text, which users might expect to add up */
    const char *hint; /* the remedy for a value below MIN, or for a misplaced flag */
} tool_option_t;

/* These helpers fail to compile if the member M of T has the wrong type or is too
 * small. */
#define TOOL_MEMBER(T, m) (((T *)0)->m)
#define TOOL_OWNER(T)     .owner = #T, .owner_size = sizeof (T)
#define TOOL_BOOL(T, m)   _Generic(TOOL_MEMBER (T, m), bool : offsetof (T, m))
#define TOOL_CHARS(T, m)                                                               \
    (offsetof (T, m) + _Generic(&TOOL_MEMBER (T, m), char ** : 0, const char ** : 0))
#define TOOL_FITS(member, most)                                                        \
    (sizeof ((member) % 2) && (uint64_t)(most) >> (8 * sizeof (member) - 1) <= 1)
#define TOOL_INTEGER(kind, T, m, most)                                                 \
    TOOL_OWNER (T),                                                                    \
        .type = TOOL_TYPE_##kind, .offset = offsetof (T, m),                           \
        .width = sizeof (                                                              \
            char[TOOL_FITS (TOOL_MEMBER (T, m), most) ? (int)sizeof TOOL_MEMBER (T, m) \
                                                      : -1])
#define TOOL_RANGE(kind, T, m, a, b)                                                   \
    TOOL_INTEGER (kind, T, m, b), .min = (a), .max = (b)

/* An option without a value sets a bool, stores a constant, or adds bits. */
#define TOOL_FLAG(T, m)    TOOL_SET (T, m, _Generic(TOOL_MEMBER (T, m), bool : true))
#define TOOL_SET(T, m, c)  TOOL_INTEGER (SET, T, m, c), .constant = (c)
#define TOOL_BITS(T, m, c) TOOL_INTEGER (BITS, T, m, c), .constant = (c)
/* The member borrows the text from the command line. */
#define TOOL_TEXT(T, m)                                                                \
    TOOL_OWNER (T), .type = TOOL_TYPE_TEXT, .offset = TOOL_CHARS (T, m)
/* The value and its inclusive bounds are a count, bytes, nanoseconds or milliseconds.
 * With a MAX of UINT64_MAX, only the limits of common/units.h apply. */
#define TOOL_NUMBER(T, m, min, max)   TOOL_RANGE (NUMBER, T, m, min, max)
#define TOOL_SIZE(T, m, min, max)     TOOL_RANGE (SIZE, T, m, min, max)
#define TOOL_DURATION(T, m, min, max) TOOL_RANGE (DURATION, T, m, min, max)
#define TOOL_TIMEOUT(T, m, max)       TOOL_RANGE (TIMEOUT, T, m, 0, max)
/* The function F converts the text to an integer, or calls tool_usage. */
#define TOOL_PARSED(T, m, f) TOOL_INTEGER (PARSED, T, m, 0), .parse = (f)
/* Only the callback F acts on the option. */
#define TOOL_CALL(T, f) TOOL_OWNER (T), .callback = (f)
#define TOOL_IGNORED    .type = TOOL_TYPE_NONE
/* Follows another macro in a row, and sets a bool when the option is given. */
#define TOOL_ALSO(T, m) .also = (TOOL_BOOL (T, m) + 1)
/* Ends a table whose structure does not start as zeros. */
#define TOOL_DEFAULTS(T, ...) TOOL_OWNER (T), .defaults = (&(const T){__VA_ARGS__})

#endif
