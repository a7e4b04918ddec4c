/* SPDX-License-Identifier: MPL-2.0 */
/* put of libdfs against a cluster that misbehaves on purpose. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/lib/dfs_admin.h"
#include "common/units.h"
#include "t/unit/client/lib/fake/lib_world.h"

static void test_put_sizes (void **state)
{
    world_t *world = *state;
    static const size_t sizes[] = {0,      1,       4096,          65535,
                                   65536,  65537,   262143,        262144,
                                   262145, 1048577, 3 * 262144 + 7};
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        char dest[32];
        dfs_put_item_t item;
        uint8_t *data = bytes_of (sizes[i], i + 1);
        snprintf (dest, sizeof dest, "/f%zu", sizes[i]);
        write_file (path_in (world, "src"), data, sizes[i]);
        assert_int_equal (put_one (world, path_in (world, "src"), dest, &item), 0);
        assert_int_equal (item.size, sizes[i]);
        assert_true (item.version > 0);
        assert_int_equal (fake_file (world->fake, dest, strlen (dest))->mode, 0640);
        assert_stored (world, dest, data, sizes[i]);
        free (data);
    }
}

static void test_put_large_chunks (void **state)
{
    world_t *world = *state;
    size_t len = 70 * 1024 * 1024 + 12345;
    uint8_t *data = bytes_of (len, 5);
    dfs_put_options_t options = {.chunk_size = 64 * 1024 * 1024};
    dfs_put_item_t item = {.source = path_in (world, "src"),
                           .fd = -1,
                           .dest = "/big",
                           .mode = UINT32_MAX,
                           .mtime_ns = UINT64_MAX};
    dfs_error_t err;

    write_file (item.source, data, len);
    world->fake->knobs.credit = 4 * 1024 * 1024;
    assert_int_equal (dfs_put (world->dfs, &item, 1, &options, &err), 0);
    assert_stored (world, "/big", data, len);
    assert_int_equal (world->fake->counts.credit_violations, 0);
    free (data);
}

/* Workers let a chunk wait for others only when they are told that some follow. */
static void test_put_announces_more (void **state)
{
    world_t *world = *state;
    dfs_put_options_t options = {.chunk_size = 2 * FRAME_MAX};
    dfs_put_item_t item = {.source = path_in (world, "src"),
                           .fd = -1,
                           .dest = "/f",
                           .mode = UINT32_MAX,
                           .mtime_ns = UINT64_MAX};
    dfs_error_t err;

    for (unsigned chunks = 1; chunks <= 40; chunks += 39) {
        size_t len = chunks * options.chunk_size;
        uint8_t *data = bytes_of (len, 50 + chunks);
        write_file (item.source, data, len);
        assert_int_equal (dfs_put (world->dfs, &item, 1, &options, &err), 0);
        assert_stored (world, "/f", data, len);
        assert_int_equal (world->fake->counts.more > 0, chunks > 1);
        free (data);
    }
}

static void test_put_same_bytes_once (void **state)
{
    world_t *world = *state;
    size_t len = 4 * 262144;
    uint8_t *data = calloc (1, len); /* four equal chunks */
    dfs_put_item_t item;

    write_file (path_in (world, "src"), data, len);
    assert_int_equal (put_one (world, path_in (world, "src"), "/a", &item), 0);
    assert_int_equal (world->fake->counts.bytes_in, 262144);
    assert_int_equal (put_one (world, path_in (world, "src"), "/b", &item), 0);
    assert_int_equal (world->fake->counts.bytes_in, 262144);
    assert_stored (world, "/b", data, len);
    free (data);
}

/* The first ones are as small as can be. */
static size_t small_size (unsigned i)
{
    return i < 256 ? 1 : sizeof i;
}

static void test_put_many_small (void **state)
{
    world_t *world = *state;
    enum { N = 2000 };
    dfs_put_item_t *items = calloc (N, sizeof *items);
    char (*names)[2][100] = calloc (N, sizeof *names);
    dfs_error_t err;

    for (unsigned i = 0; i < N; i++) {
        snprintf (names[i][0], 100, "%s/s%u", world->dir, i);
        snprintf (names[i][1], 100, "/d/s%u", i);
        write_file (names[i][0], &i, small_size (i));
        items[i] = (dfs_put_item_t){.source = names[i][0],
                                    .fd = -1,
                                    .dest = names[i][1],
                                    .mode = 0600,
                                    .mtime_ns = 7};
    }
    world->fake->knobs.delay_us = 2000;
    unlink (names[77][0]); /* one fails, the others go on */
    assert_int_equal (dfs_put (world->dfs, items, N, NULL, &err), DFS_ENOENT);
    for (unsigned i = 0; i < N; i++) {
        assert_int_equal (items[i].code, i == 77 ? DFS_ENOENT : 0);
        if (i != 77)
            assert_stored (world, names[i][1], (uint8_t *)&i, small_size (i));
    }
    free (items);
    free (names);
}

static void test_put_inline (void **state)
{
    world_t *world = *state;
    dfs_error_t err;
    dfs_put_item_t item;

    world->fake->knobs.inline_max = 4096;
    dfs_close (&world->dfs); /* the welcome tells */
    dfs_options_t options = {.config = world->fake->config, .timeout_ms = 60000};
    world->dfs = dfs_open (&options, &err);
    write_file (path_in (world, "src"), "hello", 5);
    assert_int_equal (put_one (world, path_in (world, "src"), "/in", &item), 0);
    assert_int_equal (world->fake->counts.places, 0);
    assert_stored (world, "/in", (const uint8_t *)"hello", 5);
    dfs_get_item_t got;
    assert_int_equal (get_one (world, "/in", path_in (world, "out"), &got), 0);
    assert_int_equal (world->fake->counts.fetches, 0);
    assert_file (path_in (world, "out"), (const uint8_t *)"hello", 5);
}

static void test_put_refused_and_lost (void **state)
{
    world_t *world = *state;
    world->fake->knobs.refuse_chunk = 3;
    world->fake->knobs.lose_durable = 3;
    put_and_compare (world, 20 * 262144 + 1);
    assert_int_equal (world->fake->knobs.refuse_chunk, 0);
    assert_int_equal (world->fake->knobs.lose_durable, 0);
    assert_int_equal (world->fake->counts.not_avoided, 0);
}

static void test_put_missing (void **state)
{
    world_t *world = *state;
    world->fake->knobs.missing = 2;
    put_and_compare (world, 5 * 262144 + 1);
    assert_int_equal (world->fake->knobs.missing, 0);
}

static void test_put_awaits_workers (void **state)
{
    world_t *world = *state;

    world->fake->knobs.temporary = true;
    world->fake->knobs.shortage = 20;
    put_and_compare (world, 3 * 262144 + 1);
    assert_int_equal (world->fake->knobs.shortage, 0);
}

static void test_put_shortage_is_final (void **state)
{
    world_t *world = *state;
    dfs_put_item_t item;

    write_file (path_in (world, "src"), "hello", 5);
    world->fake->knobs.shortage = 1;
    assert_int_equal (put_one (world, path_in (world, "src"), "/f", &item),
                      DFS_ENOREPLICAS);
}

static void *shut_down_when_stalled (void *dfs)
{
    while (!dfs_was_stalled (dfs))
        usleep (10000);
    dfs_fail_fast (dfs, 3 * SEC);
    return NULL;
}

/* A mount must notice the wait, and end it when its machine shuts down. */
static void test_put_shortage_at_shutdown (void **state)
{
    world_t *world = *state;
    dfs_put_item_t item;
    pthread_t thread;

    write_file (path_in (world, "src"), "hello", 5);
    world->fake->knobs.temporary = true;
    world->fake->knobs.shortage = 60; /* enough for more than 30 seconds */
    assert_int_equal (pthread_create (&thread, NULL, shut_down_when_stalled, world->dfs), 0);
    assert_int_equal (put_one (world, path_in (world, "src"), "/f", &item),
                      DFS_ENOREPLICAS);
    assert_true (world->fake->counts.places > 1);
    pthread_join (thread, NULL);
    /* The next file does not wait again. */
    world->fake->knobs.shortage = 1;
    assert_int_equal (put_one (world, path_in (world, "src"), "/g", &item),
                      DFS_ENOREPLICAS);
}

static void test_put_staged (void **state)
{
    world_t *world = *state;
    dfs_put_options_t options = {.chunk_size = 65536};
    size_t len = 1200 * 65536 + 5; /* three pages of extents */
    uint8_t *data = bytes_of (len, 3);
    dfs_error_t err;
    dfs_put_item_t item = {.source = path_in (world, "src"),
                           .fd = -1,
                           .dest = "/long",
                           .mode = UINT32_MAX,
                           .mtime_ns = UINT64_MAX};

    write_file (item.source, data, len);
    world->fake->knobs.missing = 1; /* of a page */
    assert_int_equal (dfs_put (world->dfs, &item, 1, &options, &err), 0);
    assert_int_equal (world->fake->counts.stages, 2);
    assert_stored (world, "/long", data, len);
    world->fake->knobs.extent_page = 100;
    dfs_get_item_t got;
    assert_int_equal (get_one (world, "/long", path_in (world, "out"), &got), 0);
    assert_file (path_in (world, "out"), data, len);
    free (data);
}

/* One chunk that needs all the memory there is, and small files behind it. */
static void test_put_greedy (void **state)
{
    enum { SMALL = 300 };
    world_t *world = *state;
    size_t len = (64 << 20);
    uint8_t *data = bytes_of (len, 17);
    static dfs_put_item_t items[SMALL + 1];
    static char names[SMALL + 1][16];
    dfs_put_options_t options = {.chunk_size = (64 << 20)};
    dfs_error_t err;

    char big[128], small[128];
    snprintf (big, sizeof big, "%s", path_in (world, "big"));
    snprintf (small, sizeof small, "%s", path_in (world, "small"));
    write_file (big, data, len);
    write_file (small, data, 5000);
    for (int i = 0; i <= SMALL; i++) {
        snprintf (names[i], sizeof names[i], "/n%d", i);
        items[i] = (dfs_put_item_t){.source = i ? small : big,
                                    .fd = -1,
                                    .dest = names[i],
                                    .mode = UINT32_MAX,
                                    .mtime_ns = UINT64_MAX};
    }
    assert_int_equal (dfs_put (world->dfs, items, SMALL + 1, &options, &err), 0);
    assert_stored (world, "/n0", data, len);
    assert_stored (world, "/n300", data, 5000);
    free (data);
}

static void *feed (void *arg)
{
    int fd = *(int *)arg;
    uint8_t *data = bytes_of (3000000, 8);
    for (size_t at = 0; at < 3000000;) {
        ssize_t n = write (fd, data + at, 3000000 - at < 7777 ? 3000000 - at : 7777);
        assert_true (n > 0);
        at += (size_t)n;
    }
    close (fd);
    free (data);
    return NULL;
}

static void test_put_pipe (void **state)
{
    world_t *world = *state;
    int fds[2];
    pthread_t thread;
    dfs_error_t err;

    assert_int_equal (pipe (fds), 0);
    pthread_create (&thread, NULL, feed, &fds[1]);
    /* a chunk of a pipe cannot be read again: it must have been kept */
    world->fake->knobs.lose_durable = 4;
    dfs_put_item_t item = {
        .fd = fds[0], .dest = "/pipe", .mode = UINT32_MAX, .mtime_ns = UINT64_MAX};
    assert_int_equal (dfs_put (world->dfs, &item, 1, NULL, &err), 0);
    pthread_join (thread, NULL);
    close (fds[0]);
    uint8_t *data = bytes_of (3000000, 8);
    assert_int_equal (item.size, 3000000);
    assert_stored (world, "/pipe", data, 3000000);
    free (data);
}

static void test_put_sparse (void **state)
{
    world_t *world = *state;
    char *path = path_in (world, "src");
    dfs_put_item_t item;
    dfs_get_item_t got;
    int fd = open (path, O_RDWR | O_CREAT, 0600);

    assert_int_equal (ftruncate (fd, 1000 * 262144L + 5), 0);
    assert_int_equal (pwrite (fd, "x", 1, 500 * 262144L + 9), 1);
    close (fd);
    assert_int_equal (put_one (world, path, "/sparse", &item), 0);
    assert_int_equal (item.size, 1000 * 262144L + 5);
    assert_true (world->fake->counts.bytes_in <= 262144);
    char *out = path_in (world, "out");
    assert_int_equal (get_one (world, "/sparse", out, &got), 0);
    char command[500];
    snprintf (command, sizeof command, "cmp %s %s", path, out);
    assert_int_equal (system (command), 0);
    struct stat st;
    assert_int_equal (stat (out, &st), 0);
    assert_true (st.st_blocks * 512 < 10 * 262144);
}

/* A descriptor stands where it stood: what changed while it was read, or is stored once
 * more, is whole. */
static void test_put_sparse_descriptor (void **state)
{
    world_t *world = *state;
    const size_t len = 8 * 262144 + 5;
    uint8_t *data = calloc (1, len);
    int fd = open (path_in (world, "src"), O_RDWR | O_CREAT, 0600);
    dfs_put_item_t item = {
        .fd = fd, .dest = "/f", .mode = UINT32_MAX, .mtime_ns = UINT64_MAX};
    dfs_error_t err;

    memset (data + 7 * 262144, 'x', 10);
    assert_int_equal (ftruncate (fd, (off_t)len), 0);
    assert_int_equal (pwrite (fd, "xxxxxxxxxx", 10, 7 * 262144), 10);
    for (int i = 0; i < 2; i++) {
        assert_int_equal (dfs_put (world->dfs, &item, 1, NULL, &err), 0);
        assert_int_equal (lseek (fd, 0, SEEK_CUR), 0);
        assert_stored (world, "/f", data, len);
    }
    close (fd);
    free (data);
}

static int cancel_soon (const dfs_progress_t *progress, void *arg)
{
    (void)progress;
    return ++*(int *)arg == 2;
}

static void test_put_cancel (void **state)
{
    world_t *world = *state;
    size_t len = 80 * 1024 * 1024;
    uint8_t *data = bytes_of (len, 4);
    int calls = 0;
    dfs_error_t err;
    dfs_put_options_t options = {.progress = cancel_soon, .progress_arg = &calls};
    dfs_put_item_t item = {.source = path_in (world, "src"),
                           .fd = -1,
                           .dest = "/f",
                           .mode = UINT32_MAX,
                           .mtime_ns = UINT64_MAX};

    write_file (item.source, data, len);
    world->fake->knobs.lose_durable = 1000000; /* it would take for ever */
    assert_int_equal (dfs_put (world->dfs, &item, 1, &options, &err), DFS_ECANCELED);
    assert_null (fake_file (world->fake, "/f", 2));
    world->fake->knobs.lose_durable = 0;
    put_and_compare (world, 262144); /* the handle is as good as before */
    free (data);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        CASE (test_put_sizes),
        CASE (test_put_large_chunks),
        CASE (test_put_announces_more),
        CASE (test_put_same_bytes_once),
        CASE (test_put_many_small),
        CASE (test_put_inline),
        CASE (test_put_refused_and_lost),
        CASE (test_put_missing),
        CASE (test_put_awaits_workers),
        CASE (test_put_shortage_is_final),
        CASE (test_put_shortage_at_shutdown),
        CASE (test_put_staged),
        CASE (test_put_greedy),
        CASE (test_put_pipe),
        CASE (test_put_sparse),
        CASE (test_put_sparse_descriptor),
        CASE (test_put_cancel),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("libdfs: put", tests, NULL, NULL);
}
