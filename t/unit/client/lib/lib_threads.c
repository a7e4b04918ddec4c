/* SPDX-License-Identifier: MPL-2.0 */
/* One handle of libdfs and many threads: calls at the same time, calls that are
 * started, calls that are ended from outside. */
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "t/unit/client/lib/fake/lib_world.h"

#define THREADS 12
#define LEN     (5 * 262144 + 99)

typedef struct member {
    world_t *world;
    int number;
    pthread_t thread;
} member_t;

/* Puts one file of its own and one that all have, reads both again by several ways. */
static void *use_all (void *arg)
{
    member_t *self = arg;
    world_t *world = self->world;
    char own[32], same[32], source[200], out[200], buf[5000];
    dfs_error_t err;
    dfs_stat_t st;

    snprintf (own, sizeof own, "/own%d", self->number);
    snprintf (same, sizeof same, "/same%d", self->number);
    snprintf (source, sizeof source, "%s/src%d", world->dir, self->number);
    snprintf (out, sizeof out, "%s/out%d", world->dir, self->number);
    for (int round = 0; round < 3; round++) {
        uint8_t *data[2] = {bytes_of (LEN, (uint64_t)(100 * round + self->number + 1)),
                            bytes_of (LEN, (uint64_t)(9000 + round))};
        const char *paths[2] = {own, same};
        for (int i = 0; i < 2; i++) {
            dfs_put_item_t put = {.source = source,
                                  .fd = -1,
                                  .dest = paths[i],
                                  .mode = 0600,
                                  .mtime_ns = 1};
            dfs_get_item_t get = {
                .source = paths[i], .dest = out, .fd = -1, .length = UINT64_MAX};
            write_file (source, data[i], LEN);
            assert_int_equal (dfs_put (world->dfs, &put, 1, NULL, &err), 0);
            assert_int_equal (dfs_stat (world->dfs, paths[i], true, &st, &err), 0);
            assert_int_equal (st.size, LEN);
            assert_int_equal (dfs_get (world->dfs, &get, 1, NULL, &err), 0);
            assert_file (out, data[i], LEN);
            dfs_file_t *file = dfs_file_open (world->dfs, paths[i], &err);
            assert_non_null (file);
            for (uint64_t at = 0; at < LEN; at += 300007) {
                ssize_t n = dfs_file_read (file, buf, sizeof buf, at, &err);
                assert_int_equal (n, LEN - at < sizeof buf ? LEN - at : sizeof buf);
                assert_memory_equal (buf, data[i] + at, (size_t)n);
            }
            dfs_file_close (&file);
        }
        free (data[0]);
        free (data[1]);
    }
    return NULL;
}

static void run_threads (world_t *world, bool restarts)
{
    member_t members[THREADS];

    for (int i = 0; i < THREADS; i++) {
        members[i] = (member_t){.world = world, .number = i};
        pthread_create (&members[i].thread, NULL, use_all, &members[i]);
    }
    for (int i = 0; restarts && i < 6; i++) {
        usleep (50000);
        fake_restart_now (world->fake);
    }
    for (int i = 0; i < THREADS; i++)
        pthread_join (members[i].thread, NULL);
}

static void test_threads (void **state)
{
    world_t *world = *state;

    run_threads (world, false);
    /* One connection, and what is the same went over it once. More only where the fake
     * was silent for so long that it was asked again. */
    assert_true (world->fake->counts.hellos < THREADS);
    assert_in_range (world->fake->counts.bytes_in, 3ULL * LEN * (THREADS + 1),
                     3ULL * LEN * (THREADS + THREADS / 2));
}

static void test_threads_and_trouble (void **state)
{
    world_t *world = *state;

    world->fake->knobs.lose_durable = 20;
    world->fake->knobs.refuse_chunk = 20;
    world->fake->knobs.missing = 5;
    run_threads (world, true);
    assert_int_equal (world->fake->knobs.missing, 0);
}

static void *put_same (void *arg)
{
    const member_t *self = arg;
    char dest[32];
    dfs_error_t err;
    uint8_t *data = bytes_of (LEN, 77);
    dfs_put_item_t put = {.dest = dest, .fd = -1, .mode = 0600, .mtime_ns = 1};

    snprintf (dest, sizeof dest, "/gone%d", self->number);
    int fd = memfd_create ("same", 0);
    assert_int_equal (write (fd, data, LEN), LEN);
    assert_int_equal (lseek (fd, 0, SEEK_SET), 0);
    put.fd = fd;
    assert_int_equal (dfs_put (self->world->dfs, &put, 1, NULL, &err), 0);
    assert_stored (self->world, dest, data, LEN);
    close (fd);
    free (data);
    return NULL;
}

/* Many rely on one chunk, and it goes before any of them has committed. */
static void test_gone_for_all (void **state)
{
    world_t *world = *state;
    member_t members[THREADS];

    world->fake->knobs.missing = 1;
    for (int i = 0; i < THREADS; i++) {
        members[i] = (member_t){.world = world, .number = i};
        pthread_create (&members[i].thread, NULL, put_same, &members[i]);
    }
    for (int i = 0; i < THREADS; i++)
        pthread_join (members[i].thread, NULL);
}

/* One file that several threads read at once. */
static void *read_some (void *arg)
{
    dfs_file_t *file = arg;
    uint8_t *data = bytes_of (LEN, 1234), buf[70000];
    dfs_error_t err;

    for (uint64_t i = 0; i < 40; i++) {
        uint64_t at = i * 7919777 % (LEN - sizeof buf);
        assert_int_equal (dfs_file_read (file, buf, sizeof buf, at, &err), sizeof buf);
        assert_memory_equal (buf, data + at, sizeof buf);
    }
    free (data);
    return NULL;
}

static void test_one_file (void **state)
{
    world_t *world = *state;
    pthread_t threads[4];
    dfs_error_t err;

    free (store (world, "/f", LEN));
    world->fake->knobs.extent_page = 2;
    dfs_file_t *file = dfs_file_open (world->dfs, "/f", &err);
    assert_non_null (file);
    for (int i = 0; i < 4; i++)
        pthread_create (&threads[i], NULL, read_some, file);
    for (int i = 0; i < 4; i++)
        pthread_join (threads[i], NULL);
    dfs_file_close (&file);
}

/* --- calls that are started --- */

static int stat_it (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    dfs_stat_t st;
    return dfs_stat (dfs, arg, true, &st, err);
}

typedef struct heard {
    int good, missing;
    pthread_t thread;
} heard_t;

static heard_t heard;

static void count_end (void *arg, int code, const dfs_error_t *err)
{
    (void)arg;
    heard.good += code == 0;
    heard.missing += code == DFS_ENOENT && err->code == DFS_ENOENT;
    assert_true (pthread_equal (pthread_self (), heard.thread));
}

static void test_started (void **state)
{
    world_t *world = *state;
    char there[] = "/there", gone[] = "/gone";
    dfs_op_t *ops[200];
    dfs_error_t err;

    free (store (world, there, 10));
    assert_int_equal (dfs_poll (world->dfs, -1), 0);
    for (int i = 0; i < 200; i++) {
        ops[i] = dfs_start (world->dfs, stat_it, i % 2 ? there : gone, NULL, &err);
        assert_non_null (ops[i]);
    }
    for (int i = 200; i-- > 0;) {
        assert_int_equal (dfs_wait (&ops[i], &err), i % 2 ? 0 : DFS_ENOENT);
        assert_null (ops[i]);
    }
    heard = (heard_t){.thread = pthread_self ()};
    for (int i = 0; i < 200; i++)
        dfs_start (world->dfs, stat_it, i % 2 ? there : gone, count_end, &err);
    struct pollfd item = {.fd = dfs_fd (world->dfs), .events = POLLIN};
    do
        assert_int_equal (poll (&item, 1, 600000), 1);
    while (dfs_poll (world->dfs, 0) > 0);
    assert_int_equal (heard.good, 100);
    assert_int_equal (heard.missing, 100);
    /* who closes the handle waits for what was started */
    for (int i = 0; i < 10; i++)
        dfs_start (world->dfs, stat_it, there, count_end, &err);
    dfs_close (&world->dfs);
}

/* --- calls that are ended --- */

static int fetch_it (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    dfs_get_item_t get = {.source = "/f", .dest = arg, .fd = -1, .length = UINT64_MAX};
    return dfs_get (dfs, &get, 1, NULL, err);
}

static void *fetch_thread (void *arg)
{
    world_t *world = arg;
    char out[200];
    dfs_error_t err;

    snprintf (out, sizeof out, "%s/thread", world->dir);
    assert_int_equal (fetch_it (world->dfs, out, &err), DFS_ECANCELED);
    return NULL;
}

static void test_interrupted (void **state)
{
    world_t *world = *state;
    uint8_t *data = store (world, "/f", LEN);
    char *out = path_in (world, "out");
    pthread_t thread;
    dfs_error_t err;

    world->fake->knobs.silent = 7; /* it would take for ever */
    dfs_op_t *op = dfs_start (world->dfs, fetch_it, out, NULL, &err);
    pthread_create (&thread, NULL, fetch_thread, world);
    while (world->fake->counts.fetches < 2)
        usleep (1000);
    do { /* it may not have got to its call */
        dfs_interrupt (world->dfs, thread);
        usleep (1000);
    } while (pthread_tryjoin_np (thread, NULL) != 0);
    dfs_cancel (op);
    assert_int_equal (dfs_wait (&op, &err), DFS_ECANCELED);
    assert_tidy (world);
    /* others are not touched */
    world->fake->knobs.silent = 0;
    assert_int_equal (fetch_it (world->dfs, out, &err), 0);
    assert_file (out, data, LEN);
    free (data);
}

/* --- what others wait for --- */

typedef struct pipe_put {
    world_t *world;
    int fds[2];
    char dest[32];
    pthread_t thread;
} pipe_put_t;

static void *put_pipe (void *arg)
{
    pipe_put_t *self = arg;
    dfs_error_t err;
    dfs_put_item_t item = {
        .fd = self->fds[0], .dest = self->dest, .mode = 0600, .mtime_ns = 1};

    assert_int_equal (dfs_put (self->world->dfs, &item, 1, NULL, &err), 0);
    return NULL;
}

/* Pipes that nobody writes to hold up nobody but who puts them. */
static void test_slow_pipes (void **state)
{
    enum { N = 8 };
    world_t *world = *state;
    pipe_put_t pipes[N];

    for (int i = 0; i < N; i++) {
        pipes[i].world = world;
        snprintf (pipes[i].dest, sizeof pipes[i].dest, "/pipe%d", i);
        assert_int_equal (pipe (pipes[i].fds), 0);
        pthread_create (&pipes[i].thread, NULL, put_pipe, &pipes[i]);
    }
    put_and_compare (world, LEN);
    for (int i = 0; i < N; i++) {
        assert_int_equal (write (pipes[i].fds[1], "late", 4), 4);
        close (pipes[i].fds[1]);
        pthread_join (pipes[i].thread, NULL);
        close (pipes[i].fds[0]);
        assert_stored (world, pipes[i].dest, (const uint8_t *)"late", 4);
    }
}

static int look_inside (const char *path, const dfs_stat_t *st, void *arg)
{
    world_t *world = arg;
    dfs_stat_t other;
    dfs_error_t err;

    (void)path;
    (void)st;
    return dfs_stat (world->dfs, "/f", true, &other, &err);
}

/* Functions that are handed over may use the handle. */
static void test_inside (void **state)
{
    world_t *world = *state;
    dfs_error_t err;

    free (store (world, "/f", 10));
    assert_int_equal (dfs_list (world->dfs, "/", NULL, look_inside, world, &err), 0);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        CASE (test_threads), CASE (test_threads_and_trouble), CASE (test_one_file),
        CASE (test_started), CASE (test_interrupted),         CASE (test_slow_pipes),
        CASE (test_inside),  CASE (test_gone_for_all),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("libdfs: threads", tests, NULL, NULL);
}
