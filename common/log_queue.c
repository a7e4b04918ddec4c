/* SPDX-License-Identifier: MPL-2.0 */
/* The queue has two buffers. Callers fill one while the writer thread writes the
 * other. */
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/log_queue.h"
#include "common/units.h"

#define QUEUE_SIZE (256 * 1024)

typedef struct lines {
    char text[QUEUE_SIZE];
    size_t len;
} lines_t;

static struct {
    pthread_mutex_t lock; /* never held during a write */
    pthread_cond_t work;  /* wakes the writer thread */
    pthread_cond_t idle;  /* all lines have been written */
    pthread_t thread;
    lines_t buffers[2];
    lines_t *filling;
    uint64_t dropped; /* lines dropped since the buffers were last swapped */
    bool running;
    bool writing;
    bool stalled; /* a flush timed out, and the write has not finished */
    bool stop;
} queue = {.lock = PTHREAD_MUTEX_INITIALIZER,
           .work = PTHREAD_COND_INITIALIZER,
           .idle = PTHREAD_COND_INITIALIZER,
           .filling = &queue.buffers[0]};

static void write_line (const char *line, size_t len)
{
    while (len > 0) {
        ssize_t n = write (STDERR_FILENO, line, len);
        if (n < 0 && errno != EINTR)
            return; /* the failure cannot be logged */
        line += n > 0 ? n : 0;
        len -= n > 0 ? (size_t)n : 0;
    }
}

/* Writes each line separately, because other processes may write to the same file. */
static void write_lines (const lines_t *lines)
{
    for (size_t at = 0; at < lines->len;) {
        const char *end = memchr (lines->text + at, '\n', lines->len - at);
        size_t n = (size_t)(end - (lines->text + at)) + 1;
        write_line (lines->text + at, n);
        at += n;
    }
}

static void write_dropped (uint64_t count)
{
    char line[128];
    time_t now = time (NULL);
    struct tm tm;
    gmtime_r (&now, &tm);
    size_t n = (size_t)snprintf (line, sizeof line, "%s", log_priority (LOG_WARN));
    n += strftime (line + n, sizeof line - n, "%Y-%m-%dT%H:%M:%S.000Z", &tm);
    n += (size_t)snprintf (
        line + n, sizeof line - n,
        " warn log_dropped lines=%llu why=\"the log output was blocked\"\n",
        (unsigned long long)count);
    write_line (line, n);
}

static void *queue_main (void *arg)
{
    (void)arg;
    pthread_mutex_lock (&queue.lock);
    for (;;) {
        while (queue.filling->len == 0 && !queue.stop)
            pthread_cond_wait (&queue.work, &queue.lock);
        if (queue.filling->len == 0)
            break;
        lines_t *lines = queue.filling;
        queue.filling = &queue.buffers[lines == &queue.buffers[0]];
        queue.filling->len = 0;
        uint64_t dropped = queue.dropped;
        queue.dropped = 0;
        queue.writing = true;
        pthread_mutex_unlock (&queue.lock);
        write_lines (lines);
        if (dropped)
            write_dropped (dropped);
        pthread_mutex_lock (&queue.lock);
        queue.writing = queue.stalled = false;
        if (queue.filling->len == 0)
            pthread_cond_broadcast (&queue.idle);
    }
    queue.running = false;
    pthread_mutex_unlock (&queue.lock);
    return NULL;
}

bool log_queue_start (void)
{
    pthread_mutex_lock (&queue.lock);
    queue.stop = false;
    if (!queue.running)
        queue.running = pthread_create (&queue.thread, NULL, queue_main, NULL) == 0;
    bool running = queue.running;
    pthread_mutex_unlock (&queue.lock);
    return running;
}

bool log_queue_put (const char *line, size_t len)
{
    pthread_mutex_lock (&queue.lock);
    bool taken = queue.running;
    lines_t *to = queue.filling;
    if (taken && to->len + len <= sizeof to->text) {
        memcpy (to->text + to->len, line, len);
        to->len += len;
        pthread_cond_signal (&queue.work);
    } else if (taken) {
        queue.dropped++;
    }
    pthread_mutex_unlock (&queue.lock);
    return taken;
}

/* Waits up to NS for the queue to drain. The caller holds the lock. */
static void wait_idle (uint64_t ns)
{
    uint64_t at = clock_mono () + ns;
    struct timespec ts = {.tv_sec = (time_t)(at / SEC), .tv_nsec = (long)(at % SEC)};
    int rc = 0;
    while (queue.running && (queue.writing || queue.filling->len) && !queue.stalled &&
           rc == 0)
        rc = pthread_cond_clockwait (&queue.idle, &queue.lock, CLOCK_MONOTONIC, &ts);
    queue.stalled |= rc != 0;
}

void log_queue_flush (uint64_t ns)
{
    pthread_mutex_lock (&queue.lock);
    wait_idle (ns);
    pthread_mutex_unlock (&queue.lock);
}

void log_queue_stop (void)
{
    pthread_mutex_lock (&queue.lock);
    wait_idle (SEC);
    bool will_exit = queue.running && !queue.stalled;
    queue.stop = true;
    pthread_cond_signal (&queue.work);
    pthread_mutex_unlock (&queue.lock);
    if (will_exit)
        pthread_join (queue.thread, NULL);
}
