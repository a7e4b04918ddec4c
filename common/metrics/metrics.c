/* SPDX-License-Identifier: MPL-2.0 */
/* The process metrics come from getrusage and from /proc/self. */
#include "common/metrics/metrics.h"

#include <dirent.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

#define LABELS_MAX 16 /* counts both names and values */

void metrics_family (FILE *file, const char *name, const char *type, const char *help)
{
    fprintf (file, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

static void write_label (FILE *file, const char *value)
{
    for (const char *p = value; *p; p++)
        if (*p == '\n')
            fputs ("\\n", file);
        else {
            if (*p == '"' || *p == '\\')
                fputc ('\\', file);
            fputc (*p, file);
        }
}

void metrics_labeled (FILE *file, const char *name, double value,
                      const char *const *labels)
{
    const char *separator = "{";
    fputs (name, file);
    for (; *labels; labels += 2) {
        fprintf (file, "%s%s=\"", separator, labels[0]);
        write_label (file, labels[1]);
        fputc ('"', file);
        separator = ",";
    }
    /* With 17 digits, every double is parsed back exactly. */
    fprintf (file, "%s %.17g\n", *separator == ',' ? "}" : "", value);
}

void metrics_value (FILE *file, const char *name, double value, ...)
{
    const char *labels[LABELS_MAX + 1] = {0};
    va_list list;
    va_start (list, value);
    for (size_t i = 0; i < LABELS_MAX && (labels[i] = va_arg (list, const char *)); i++)
        ;
    va_end (list);
    metrics_labeled (file, name, value, labels);
}

void metrics_single (FILE *file, const char *name, const char *type, const char *help,
                     double value)
{
    metrics_family (file, name, type, help);
    metrics_value (file, name, value, NULL);
}

static unsigned open_descriptors (void)
{
    unsigned n = 0;
    DIR *dir = opendir ("/proc/self/fd");
    while (dir && readdir (dir))
        n++;
    if (dir)
        closedir (dir);
    return n > 3 ? n - 3 : 0; /* omit ".", ".." and the descriptor of DIR */
}

/* Returns the start time in seconds since 1970. The kernel counts it from boot. */
static double start_time (void)
{
    char text[1024];
    unsigned long long ticks = 0;
    FILE *file = fopen ("/proc/self/stat", "re");
    size_t n = file ? fread (text, 1, sizeof text - 1, file) : 0;
    text[n] = 0;
    if (file)
        fclose (file);
    /* The second field is the program name in parentheses, and may contain any
     * character. */
    const char *p = strrchr (text, ')');
    for (int field = 2; p && field < 22; field++)
        p = strchr (p + 1, ' ');
    if (!p || sscanf (p, "%llu", &ticks) != 1)
        return 0;
    double since_boot = (double)ticks / (double)sysconf (_SC_CLK_TCK);
    return (double)(clock_wall () - clock_boot ()) / (double)SEC + since_boot;
}

void metrics_process (FILE *file)
{
    struct rusage used;
    getrusage (RUSAGE_SELF, &used);
    metrics_single (file, "process_cpu_seconds_total", "counter",
                    "Total user and system CPU time in seconds.",
                    (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
                        (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6);
    metrics_single (file, "process_resident_memory_bytes", "gauge",
                    "Resident memory size in bytes.", (double)memory_resident ());
    metrics_single (file, "process_open_fds", "gauge",
                    "Number of open file descriptors.", open_descriptors ());
    metrics_single (file, "process_start_time_seconds", "gauge",
                    "Start time of the process in seconds since the Unix epoch.",
                    start_time ());
}
