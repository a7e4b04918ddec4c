/* SPDX-License-Identifier: MPL-2.0 */
#include <pthread.h>
#include <stdatomic.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/log_queue.h"
#include "common/units.h"
#include "common/utf8.h"

#define ERROR_WAIT      (100 * MS)
#define REPEAT_INTERVAL (60 * SEC)
#define REPEAT_LINES    32

static struct {
    pthread_mutex_t lock;
    char node[64];
    volatile int level;
    log_sink_f *sink;
    void *arg;
} log_state = {.lock = PTHREAD_MUTEX_INITIALIZER, .level = LOG_WARN};

static atomic_uint_least64_t log_slow_ns;

static const char *const level_names[] = {"error", "warn", "info", "debug"};

void log_setup (const char *node, enum log_level level)
{
    pthread_mutex_lock (&log_state.lock);
    snprintf (log_state.node, sizeof log_state.node, "%s", node ? node : "");
    pthread_mutex_unlock (&log_state.lock);
    log_state.level = (int)level;
}

void log_set_level (enum log_level level)
{
    log_state.level = (int)level;
}

enum log_level log_get_level (void)
{
    return (enum log_level)log_state.level;
}

void log_set_slow (uint64_t ns)
{
    atomic_store (&log_slow_ns, ns);
}

bool log_is_slow (uint64_t ns)
{
    uint64_t slow = atomic_load_explicit (&log_slow_ns, memory_order_relaxed);
    return slow > 0 && ns >= slow;
}

void log_set_sink (log_sink_f *sink, void *arg)
{
    pthread_mutex_lock (&log_state.lock);
    log_state.sink = sink;
    log_state.arg = arg;
    pthread_mutex_unlock (&log_state.lock);
}

static bool stderr_is_journal;

/* A child process inherits the variable even if its stderr is redirected. */
static void detect_journal (void)
{
    const char *stream = getenv ("JOURNAL_STREAM");
    struct stat st;
    char own[48];

    if (!stream || fstat (STDERR_FILENO, &st) < 0)
        return;
    snprintf (own, sizeof own, "%ju:%ju", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
    stderr_is_journal = strcmp (stream, own) == 0;
}

const char *log_priority (enum log_level level)
{
    static const char *const prefixes[] = {"<3>", "<4>", "<6>", "<7>"};
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once (&once, detect_journal);
    return stderr_is_journal ? prefixes[level] : "";
}

/* Cuts the line to SIZE bytes. */
static void write_event (enum log_level level, const char *event, const char *fields,
                         size_t size)
{
    static char line[LOG_RECORD_MAX]; /* guarded by the lock */
    struct timespec ts;
    struct tm tm;
    /* Before the time is taken: lines stand in the order of their times. */
    pthread_mutex_lock (&log_state.lock);
    clock_gettime (CLOCK_REALTIME, &ts);
    gmtime_r (&ts.tv_sec, &tm);
    size_t n = (size_t)sprintf (line, "%s", log_state.sink ? "" : log_priority (level));
    n += strftime (line + n, size - n, "%Y-%m-%dT%H:%M:%S", &tm);
    n += (size_t)snprintf (line + n, size - n, ".%03ldZ %s %s", ts.tv_nsec / 1000000,
                           level_names[level], event);
    if (log_state.node[0])
        n += (size_t)snprintf (line + n, size - n, " node=%s", log_state.node);
    if (fields[0] && n < size - 2) {
        line[n++] = ' ';
        int m = snprintf (line + n, size - n - 1, "%s", fields);
        if (m > 0)
            n += (size_t)m < size - n - 1 ? (size_t)m : size - n - 2;
    }
    for (size_t i = 0; i < n; i++)
        if (line[i] == '\n' || line[i] == '\r')
            line[i] = ' ';
    if (log_state.sink) {
        line[n] = 0;
        log_state.sink (level, line, log_state.arg);
    } else {
        line[n++] = '\n';
        ssize_t rc = log_queue_put (line, n) ? 0 : write (STDERR_FILENO, line, n);
        (void)rc; /* nowhere to report it */
    }
    pthread_mutex_unlock (&log_state.lock);
    if (level == LOG_ERROR) /* the next thing may be the end of the process */
        log_queue_flush (ERROR_WAIT);
}

void log_event (enum log_level level, const char *event, const char *fmt, ...)
{
    if ((int)level > log_state.level)
        return;
    char fields[2048] = "";
    va_list ap;

    va_start (ap, fmt);
    if (fmt)
        vsnprintf (fields, sizeof fields, fmt, ap);
    va_end (ap);
    write_event (level, event, fields, sizeof fields);
}

void log_record (const char *event, const char *fields)
{
    write_event (LOG_INFO, event, fields, LOG_RECORD_MAX);
}

void log_warn_limited (const char *event, const char *fmt, ...)
{
    static struct {
        const char *event;
        char fields[1024];
        uint64_t until;
    } recent[REPEAT_LINES];
    static size_t next;
    char fields[sizeof recent->fields];
    const uint64_t now = clock_mono ();
    bool repeated = false;
    va_list ap;

    va_start (ap, fmt);
    vsnprintf (fields, sizeof fields, fmt, ap);
    va_end (ap);
    pthread_mutex_lock (&log_state.lock);
    for (size_t i = 0; i < REPEAT_LINES; i++)
        repeated |= now < recent[i].until && strcmp (recent[i].event, event) == 0 &&
                    strcmp (recent[i].fields, fields) == 0;
    if (!repeated) {
        recent[next].event = event;
        strcpy (recent[next].fields, fields);
        recent[next].until = now + REPEAT_INTERVAL;
        next = (next + 1) % REPEAT_LINES;
    }
    pthread_mutex_unlock (&log_state.lock);
    log_event (repeated ? LOG_DEBUG : LOG_WARN, event, "%s", fields);
}

/* Some programs end a line at U+2028 and U+2029, so these count as unprintable. */
static size_t printable_length (const unsigned char *p)
{
    const size_t n = utf8_printable (p, strnlen ((const char *)p, 4));

    return n == 3 && p[0] == 0xe2 && p[1] == 0x80 && (p[2] | 1) == 0xa9 ? 0 : n;
}

const char *log_quote (char *buf, unsigned long cap, const char *text)
{
    if (cap < 8)
        return "";
    const unsigned char *p = (const unsigned char *)(text ? text : "");
    bool plain = *p != 0;
    for (const unsigned char *q = p; *q; q++)
        if (*q <= ' ' || *q == '"' || *q == '=' || *q == '\\' || *q >= 0x7f)
            plain = false;
    if (plain && strlen (text) < cap) {
        snprintf (buf, cap, "%s", text);
        return buf;
    }
    size_t n = 0;
    buf[n++] = '"';
    while (*p && n + 8 < cap) {
        size_t len = printable_length (p);
        if (*p == '"' || *p == '\\') {
            buf[n++] = '\\';
            buf[n++] = (char)*p++;
        } else if (len == 0) {
            n += (size_t)snprintf (buf + n, cap - n, "\\x%02x", *p++);
        } else {
            memcpy (buf + n, p, len);
            n += len;
            p += len;
        }
    }
    if (*p && n + 5 < cap) {
        memcpy (buf + n, "...", 3);
        n += 3;
    }
    buf[n++] = '"';
    buf[n] = 0;
    return buf;
}
