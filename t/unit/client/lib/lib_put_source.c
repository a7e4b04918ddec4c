/* SPDX-License-Identifier: MPL-2.0 */
/* Tests puts of local files that are reread or modified during the upload. */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "t/unit/client/lib/fake/lib_world.h"

/* A hook that runs before each pread, on any thread. */
static void (*before_read) (off_t offset);
static world_t *reader_world;

ssize_t pread (int fd, void *buf, size_t len, off_t offset)
{
    if (before_read)
        before_read (offset);
    return syscall (SYS_pread64, fd, buf, len, offset);
}

/* Waits until VALUE reaches LEAST. The wait is bounded, because that never happens if
 * one thread does all the reads. */
static void wait_for (atomic_uint *value, unsigned least)
{
    for (int i = 0; i < 10000 && *value < least; i++)
        usleep (1000);
}

static atomic_uint reread;

/* Delays the read of the last chunk until the first chunk is being reread. */
static void hold_readings (off_t offset)
{
    static atomic_uint first;

    if (offset > 0)
        wait_for (&reread, 1);
    else if (first++ > 0) {
        reread = 1;
        /* The reread continues once the last chunk has reached its worker. */
        wait_for (&reader_world->fake->counts.frames_in, 2);
    }
}

/* A chunk can be reread from the open file after the whole file has been read once. */
static void test_put_reread (void **state)
{
    reader_world = *state;
    reader_world->fake->knobs.lose_durable = 1;
    before_read = hold_readings;
    /* If the chunks had equal lengths, one thread might take both. */
    put_and_compare (reader_world, 262144 + 200000);
    before_read = NULL;
    assert_int_equal (reread, 1);
    assert_int_equal (reader_world->fake->counts.frames_in, 3);
}

static char changing[200];

static void change (int flags, const void *data, size_t len, off_t offset)
{
    int fd = open (changing, O_WRONLY | flags);
    ssize_t n = flags ? write (fd, data, len) : pwrite (fd, data, len, offset);
    if (n != (ssize_t)len)
        abort ();
    close (fd);
}

static void grow (off_t offset)
{
    (void)offset;
    change (O_APPEND, "more", 4, 0);
}

/* For a file that grows, such as a log, the put stores the initial content. That
 * content may be empty, one chunk or many. */
static void test_put_growing (void **state)
{
    static const size_t sizes[] = {0, 7, 200000, 30 * 1024 * 1024};
    world_t *world = *state;
    dfs_put_item_t item;

    snprintf (changing, sizeof changing, "%s", path_in (world, "src"));
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        uint8_t *data = bytes_of (sizes[i], 4);
        write_file (changing, data, sizes[i]);
        before_read = grow;
        assert_int_equal (put_one (world, changing, "/f", &item), 0);
        before_read = NULL;
        assert_int_equal (item.error.code, DFS_ECHANGED);
        assert_stored (world, "/f", data, sizes[i]);
        free (data);
    }
}

static atomic_uint writings;
static unsigned writings_max;

/* Replaces the file with longer content once half of it has been read. */
static void write_anew (off_t offset)
{
    static uint8_t data[900000];

    if (offset < 400000 || writings >= writings_max)
        return;
    memset (data, (int)++writings, sizeof data);
    change (0, data, sizeof data, 0);
}

/* A file that is rewritten during the put is stored in one consistent state, or not at
 * all. */
static void test_put_rewritten (void **state)
{
    static uint8_t last[900000];
    world_t *world = *state;
    dfs_put_item_t item;

    snprintf (changing, sizeof changing, "%s", path_in (world, "src"));
    write_file (changing, last, 800000);
    writings_max = 3;
    before_read = write_anew;
    assert_int_equal (put_one (world, changing, "/f", &item), 0);
    memset (last, 3, sizeof last);
    assert_stored (world, "/f", last, sizeof last);
    writings_max = UINT_MAX;
    assert_int_equal (put_one (world, changing, "/g", &item), DFS_ECHANGED);
    before_read = NULL;
    assert_null (fake_file (world->fake, "/g", 2));
}

#define TURNS_LEN ((size_t)1200000)

/* Fills the file with one letter when its first MiB is read, and with another letter
 * when the rest is read. */
static void write_in_turns (off_t offset)
{
    static uint8_t data[TURNS_LEN];
    const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT}, {.tv_sec = ++writings}};

    memset (data, offset == 0 ? 'a' : 'b', sizeof data);
    change (0, data, sizeof data, 0);
    if (utimensat (AT_FDCWD, changing, times, 0) != 0) /* the clock is coarse */
        abort ();
}

/* Every attempt reads the same mixture of two states, which the put must not store. */
static void test_put_same_mixture (void **state)
{
    static const uint8_t zeros[TURNS_LEN];
    const dfs_put_options_t options = {.chunk_size = 2 << 20};
    world_t *world = *state;
    dfs_put_item_t item = {.source = changing,
                           .fd = -1,
                           .dest = "/f",
                           .mode = UINT32_MAX,
                           .mtime_ns = UINT64_MAX};

    snprintf (changing, sizeof changing, "%s", path_in (world, "src"));
    write_file (changing, zeros, sizeof zeros);
    before_read = write_in_turns;
    int rc = dfs_put (world->dfs, &item, 1, &options, NULL);
    before_read = NULL;
    assert_int_equal (rc, DFS_ECHANGED);
    assert_null (fake_file (world->fake, "/f", 2));
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        CASE (test_put_reread),
        CASE (test_put_growing),
        CASE (test_put_rewritten),
        CASE (test_put_same_mixture),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("libdfs: sources of a put", tests, NULL, NULL);
}
