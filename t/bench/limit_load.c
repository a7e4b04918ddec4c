/* SPDX-License-Identifier: MPL-2.0 */
/* The load of t/bench/limits. Each of SESSIONS threads has its own libdfs handle, and
 * repeats one call: it reads /data, writes a file of new content, or stats /data.
 * Prints the bytes or operations per second of the SECONDS that follow the WARM-UP:
 *   t/bench/limit_load USER read|write|ops SESSIONS MIB WARM-UP SECONDS
 * MIB is the size of each read or write. The cluster is that of $DFS_CONFIG. */
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "client/lib/dfs.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/rng.h"
#include "common/units.h"

/* Each write starts at another offset of the data, so that all of its chunks are new.
 */
#define OFFSETS MIB

static const char *user, *mode;
static size_t size;
static uint8_t *data;
static atomic_uint_least64_t done, writes;
static atomic_uint connected;

/* Counts the bytes of a transfer as they move. ARG has those counted so far. */
static int count_bytes (const dfs_progress_t *progress, void *arg)
{
    uint64_t *counted = arg;

    if (progress->bytes > *counted) {
        done += progress->bytes - *counted;
        *counted = progress->bytes;
    }
    return 0;
}

static int read_once (dfs_t *dfs, int sink, dfs_error_t *err)
{
    uint64_t counted = 0;
    dfs_get_item_t item = {.source = "/data", .fd = sink, .length = size};
    const dfs_get_options_t options = {.progress = count_bytes,
                                       .progress_arg = &counted};
    int rc = dfs_get (dfs, &item, 1, &options, err);

    done += item.size - counted;
    return rc;
}

static int write_once (dfs_t *dfs, dfs_error_t *err)
{
    uint64_t counted = 0, number = writes++;
    char path[64];

    snprintf (path, sizeof path, "/load-%ld-%llu", (long)getpid (),
              (unsigned long long)number);
    dfs_put_item_t item = {.dest = path, .fd = -1};
    const dfs_put_options_t options = {.progress = count_bytes,
                                       .progress_arg = &counted};
    int rc = dfs_put_memory (dfs, &item, data + number % OFFSETS, size, &options, err);
    done += size - counted;
    return rc;
}

static int stat_once (dfs_t *dfs, dfs_error_t *err)
{
    dfs_stat_t st;
    int rc = dfs_stat (dfs, "/data", false, &st, err);

    done++;
    return rc;
}

static void *session (void *arg)
{
    const dfs_options_t options = {.user = user};
    dfs_error_t err = {0};
    dfs_t *dfs = dfs_open (&options, &err);
    int sink = open ("/dev/null", O_WRONLY | O_CLOEXEC), rc = dfs ? 0 : -1;

    (void)arg;
    connected++;
    while (rc == 0)
        rc = strcmp (mode, "read") == 0    ? read_once (dfs, sink, &err)
             : strcmp (mode, "write") == 0 ? write_once (dfs, &err)
                                           : stat_once (dfs, &err);
    fprintf (stderr, "limit_load: %s as %s failed: %s\n", mode, user, err.text);
    _exit (1);
}

static void pause_for (double seconds)
{
    uint64_t ns = (uint64_t)(seconds * (double)SEC);
    const struct timespec time = {(time_t)(ns / SEC), (long)(ns % SEC)};

    nanosleep (&time, NULL);
}

static void make_data (void)
{
    rng_t rng;

    rng_seed (&rng, rng_secret_u64 ());
    data = memory_zalloc (size + OFFSETS);
    for (size_t i = 0; i < size + OFFSETS; i += sizeof (uint64_t)) {
        uint64_t word = rng_below (&rng, UINT64_MAX);
        memcpy (data + i, &word, sizeof word);
    }
}

int main (int argc, char **argv)
{
    if (argc != 7) {
        fputs ("usage: limit_load USER read|write|ops SESSIONS MIB WARM-UP SECONDS\n",
               stderr);
        return 2;
    }
    user = argv[1];
    mode = argv[2];
    size = strtoul (argv[4], NULL, 10) * MIB;
    if (strcmp (mode, "write") == 0)
        make_data ();
    const unsigned long sessions = strtoul (argv[3], NULL, 10);
    for (unsigned long i = 0; i < sessions; i++) {
        pthread_t thread;
        if (pthread_create (&thread, NULL, session, NULL) != 0)
            return 1;
    }
    while (connected < sessions)
        pause_for (0.01);
    fputs ("connected\n", stderr);
    pause_for (strtod (argv[5], NULL));
    const uint64_t before = done, begun = clock_mono ();
    pause_for (strtod (argv[6], NULL));
    printf ("%.0f\n",
            (double)(done - before) * (double)SEC / (double)(clock_mono () - begun));
    fflush (stdout);
    _exit (0); /* the sessions are in the middle of their calls */
}
