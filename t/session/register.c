/* SPDX-License-Identifier: MPL-2.0 */
/* Checks that reads are linearizable while enough clients read to involve followers.
 *
 *   register CONFIG PATH READERS USER [PAUSE_MS]
 *
 * One writer keeps replacing PATH with the next number, and prints it. Each reader has
 * its own handle as USER. With a single writer, a history is linearizable if no read
 * returns less than any operation that ended before the read began. These files in the
 * working directory control the run:
 *
 *   may-fail   reads may fail
 *   denied     reads must fail
 *   stop       the program ends
 *
 * With PAUSE_MS, a reader pauses after every third read. A test that waits for a timer
 * then does not occupy all processors. */
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "client/lib/dfs_fs.h"

#define READERS_MAX 64
#define TIMEOUT_MS  120000
#define PAUSE_US    20000

static const char *config, *path, *user;
static atomic_ullong newest; /* the highest number of a finished operation */
static atomic_ullong reads;
static atomic_bool failed;
static unsigned pause_ms;

static bool exists (const char *name)
{
    return access (name, F_OK) == 0;
}

static bool going (void)
{
    return !failed && !exists ("stop");
}

static void violation (const char *what, const char *detail)
{
    fprintf (stderr, "register: %s: %s\n", what, detail);
    failed = true;
}

static void finished (unsigned long long number)
{
    unsigned long long old = newest;

    while (old < number && !atomic_compare_exchange_weak (&newest, &old, number))
        continue;
}

/* The number is both the content and the modification time. */
static void write_number (dfs_t *dfs, uint64_t number)
{
    dfs_put_options_t options = {.flags = DFS_PUT_CREATE | DFS_PUT_REPLACE};
    dfs_put_item_t item = {.dest = path, .mode = 0644, .mtime_ns = number};
    dfs_error_t err = {0};

    item.fd = memfd_create ("register", 0);
    if (pwrite (item.fd, &number, sizeof number, 0) != sizeof number)
        abort ();
    if (dfs_put (dfs, &item, 1, &options, &err) < 0)
        violation ("cannot write", item.code < 0 ? item.error.text : err.text);
    else
        finished (number);
    close (item.fd);
}

/* The three ways are a Stat, an Open with a Fetch, and an Open with a prefetch. */
static int read_number (dfs_t *dfs, unsigned way, uint64_t *number, dfs_error_t *err)
{
    if (way == 0) {
        dfs_stat_t st = {0};
        int rc = dfs_stat (dfs, path, false, &st, err);

        *number = st.mtime_ns;
        dfs_stat_clear (&st);
        return rc;
    }
    dfs_file_t *file =
        dfs_file_open_read (dfs, (dfs_at_t){.path = path}, way == 2, NULL, 0, err);
    ssize_t n = file ? dfs_file_read (file, number, sizeof *number, 0, err) : -1;

    dfs_file_close (&file);
    return n == sizeof *number ? 0 : -1;
}

static void print_follower (int level, const char *line, void *arg)
{
    (void)level;
    (void)arg;
    if (strstr (line, "follower_"))
        printf ("%s\n", line);
}

static dfs_t *connect_as (const char *name)
{
    dfs_options_t options = {.config = config,
                             .user = name,
                             .timeout_ms = TIMEOUT_MS,
                             .log = print_follower};
    dfs_error_t err = {0};
    dfs_t *dfs = dfs_open (&options, &err);

    if (!dfs)
        violation ("cannot connect", err.text);
    return dfs;
}

static void *reader_main (void *arg)
{
    dfs_t *dfs = connect_as (user);

    (void)arg;
    for (unsigned i = 0; going (); i++, reads++) {
        const uint64_t least = newest;
        const bool denied = exists ("denied"), may_fail = exists ("may-fail");
        dfs_error_t err = {0};
        uint64_t number = 0;

        if (read_number (dfs, i % 3, &number, &err) < 0) {
            if (!may_fail && !exists ("may-fail"))
                violation ("cannot read", err.text);
            usleep (PAUSE_US);
        } else if (denied && exists ("denied"))
            violation ("a read succeeded", "the user has no access");
        else if (number < least)
            violation ("stale read", "an earlier operation saw a higher number");
        else
            finished (number);
        if (pause_ms && i % 3 == 2)
            usleep (pause_ms * 1000);
    }
    dfs_close (&dfs);
    return NULL;
}

int main (int argc, char **argv)
{
    pthread_t threads[READERS_MAX];
    const unsigned n = argc >= 5 ? (unsigned)strtoul (argv[3], NULL, 10) : 0;

    if (n == 0 || n > READERS_MAX) {
        fprintf (stderr, "usage: register CONFIG PATH READERS USER [PAUSE_MS]\n");
        return 2;
    }
    config = argv[1];
    path = argv[2];
    user = argv[4];
    pause_ms = argc > 5 ? (unsigned)strtoul (argv[5], NULL, 10) : 0;
    setvbuf (stdout, NULL, _IOLBF, 0);
    dfs_t *dfs = connect_as (NULL);
    if (!dfs)
        return 1;
    write_number (dfs, 1);
    for (unsigned i = 0; i < n; i++)
        pthread_create (&threads[i], NULL, reader_main, NULL);
    /* The writer waits for the readers, so its progress also shows theirs. */
    for (uint64_t number = 2; going (); number++) {
        const unsigned long long enough = reads + n;

        write_number (dfs, number);
        printf ("wrote %llu\n", (unsigned long long)number);
        while (reads < enough && going ())
            usleep (PAUSE_US);
    }
    for (unsigned i = 0; i < n; i++)
        pthread_join (threads[i], NULL);
    dfs_close (&dfs);
    return failed;
}
