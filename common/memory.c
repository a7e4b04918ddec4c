/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the allocation helpers with calloc and realloc. Arrays grow by
 * doubling. */
#include "common/memory.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

/* Assertions also check allocations and the results of cryptographic functions. Every
 * program and libdfs contain this file. */
#ifdef NDEBUG
#error "dfs needs its assertions: remove -DNDEBUG from CPPFLAGS and CFLAGS"
#endif

static void *checked (void *data)
{
    if (!data)
        abort ();
    return data;
}

void *memory_alloc (size_t size)
{
    return checked (malloc (size > 0 ? size : 1));
}

void *memory_realloc (void *data, size_t size)
{
    return checked (realloc (data, size > 0 ? size : 1));
}

void *memory_zalloc (size_t size)
{
    return memory_calloc (1, size);
}

void *memory_calloc (size_t n, size_t size)
{
    return checked (n > 0 && size > 0 ? calloc (n, size) : calloc (1, 1));
}

char *memory_strdup (const char *text)
{
    return checked (strdup (text));
}

char *memory_strndup (const char *text, size_t max)
{
    return checked (strndup (text, max));
}

char *memory_printf (const char *format, ...)
{
    va_list arguments;
    char *text;

    va_start (arguments, format);
    if (vasprintf (&text, format, arguments) < 0)
        abort ();
    va_end (arguments);
    return text;
}

void *memory_grow (void *data, size_t *cap, size_t n, size_t size)
{
    size_t want = *cap > 0 ? *cap * 2 : 8;

    assert (n <= *cap);
    if (n < *cap)
        return data;
    data = memory_realloc (data, want * size);
    memset ((char *)data + *cap * size, 0, (want - *cap) * size);
    *cap = want;
    return data;
}

uint64_t memory_resident (void)
{
    unsigned long long all, resident = 0;
    FILE *file = fopen ("/proc/self/statm", "re");

    if (!file)
        return 0;
    if (fscanf (file, "%llu %llu", &all, &resident) != 2)
        resident = 0;
    fclose (file);
    return resident * (uint64_t)sysconf (_SC_PAGESIZE);
}

/* The kernel ignores the limit if it pipes core dumps to a program, but it applies the
 * filter. PR_SET_DUMPABLE would also hide /proc/PID, which dfs-cluster reads. */
void memory_disable_core_dumps (void)
{
    const struct rlimit none = {0, 0};
    FILE *filter = fopen ("/proc/self/coredump_filter", "we");

    setrlimit (RLIMIT_CORE, &none);
    if (filter) {
        fputs ("0", filter);
        fclose (filter);
    }
}
