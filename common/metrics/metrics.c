/* SPDX-License-Identifier: MPL-2.0 */
/* The process metrics come from getrusage and from /proc/self. */
#include "common/metrics/metrics.h"

#include <assert.h>
#include <dirent.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

#define X(group, name, type, help, ...)                                                \
    const metric_t metric_##name = {#name, #type, help, {__VA_ARGS__}};
#include "common/metrics/metric_table.h"
#undef X

void metrics_family (FILE *file, const metric_t *metric)
{
    fprintf (file, "# HELP %s %s\n# TYPE %s %s\n", metric->name, metric->help,
             metric->name, metric->type);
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

void metrics_sample (FILE *file, const metric_t *metric, const char *suffix,
                     const char *const *labels, const char *le, double value)
{
    size_t n = 0;
    fprintf (file, "%s%s", metric->name, suffix);
    for (; metric->labels[n] && labels[n]; n++) {
        fprintf (file, "%c%s=\"", n ? ',' : '{', metric->labels[n]);
        write_label (file, labels[n]);
        fputc ('"', file);
    }
    assert (!metric->labels[n] && !labels[n]);
    if (le)
        fprintf (file, "%cle=\"%s\"", n ? ',' : '{', le);
    /* With 17 digits, every double is parsed back exactly. */
    fprintf (file, "%s %.17g\n", n || le ? "}" : "", value);
}

void metrics_value (FILE *file, const metric_t *metric, double value, ...)
{
    const char *labels[METRIC_LABELS_MAX + 1] = {0};
    va_list list;
    va_start (list, value);
    for (size_t i = 0;
         i <= METRIC_LABELS_MAX && (labels[i] = va_arg (list, const char *)); i++)
        ;
    va_end (list);
    metrics_sample (file, metric, "", labels, NULL, value);
}

void metrics_single (FILE *file, const metric_t *metric, double value)
{
    metrics_family (file, metric);
    metrics_value (file, metric, value, NULL);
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
    metrics_single (file, &metric_process_cpu_seconds_total,
                    (double)(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
                        (double)(used.ru_utime.tv_usec + used.ru_stime.tv_usec) / 1e6);
    metrics_single (file, &metric_process_resident_memory_bytes,
                    (double)memory_resident ());
    metrics_single (file, &metric_process_open_fds, open_descriptors ());
    metrics_single (file, &metric_process_start_time_seconds, start_time ());
}
