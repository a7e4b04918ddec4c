/* SPDX-License-Identifier: MPL-2.0 */
/* Tests sequential reads of open files: read-ahead, dfs_file_lend and dfs_file_pass. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/file/file.h"
#include "client/lib/get/get.h"
#include "client/lib/session/client.h"
#include "common/units.h"
#include "t/unit/client/lib/fake/lib_world.h"

static dfs_file_t *open_at (world_t *world, const char *path, int flags)
{
    dfs_error_t err;
    dfs_file_t *file =
        dfs_file_open_at (world->dfs, (dfs_at_t){0, path}, flags, NULL, &err);

    assert_non_null (file);
    return file;
}

/* The state of a zero-copy read. */
typedef struct lent_bytes {
    const uint8_t *wanted;
    size_t len, calls, most; /* MOST: the most parts in one call */
} lent_bytes_t;

static void take_lent (const struct iovec *parts, int n, void *arg)
{
    lent_bytes_t *self = arg;

    for (int i = 0; i < n; i++) {
        assert_memory_equal (parts[i].iov_base, self->wanted + self->len,
                             parts[i].iov_len);
        self->len += parts[i].iov_len;
    }
    self->calls++;
    self->most = (size_t)n > self->most ? (size_t)n : self->most;
}

/* dfs_file_lend delivers a range in one call, even across the boundaries of fetched
 * pieces, and includes uncommitted writes. */
static void test_lend (void **state)
{
    world_t *world = *state;
    size_t len = 12 * MIB + 77, step = 300000;
    uint8_t *data = store (world, "/f", len);
    dfs_file_t *file = open_at (world, "/f", O_RDWR);
    lent_bytes_t lent = {.wanted = data};
    dfs_error_t err;

    for (size_t at = 0, calls = 1; at < len; at += step, calls++) {
        size_t n = len - at < step ? len - at : step;
        assert_int_equal (dfs_file_lend (file, step, at, take_lent, &lent, &err), n);
        assert_int_equal (lent.len, at + n);
        assert_int_equal (lent.calls, calls);
    }
    assert_true (lent.most > 1);
    assert_int_equal (dfs_file_lend (file, step, len, take_lent, &lent, &err), 0);
    assert_int_equal (lent.len, len);
    memset (data + 4 * MIB - 5, 'x', 10);
    assert_int_equal (dfs_file_write (file, data + 4 * MIB - 5, 10, 4 * MIB - 5, &err),
                      0);
    lent.len = 4 * MIB - step;
    assert_int_equal (dfs_file_lend (file, 2 * step, lent.len, take_lent, &lent, &err),
                      2 * step);
    dfs_file_close (&file);
    free (data);
}

/* dfs_file_lend also delivers holes, and ranges of many extents. */
static void test_lend_sparse (void **state)
{
    world_t *world = *state;
    size_t len = 24 * MIB + 77, step = 1 * MIB, rest = 13 * MIB, at;
    uint8_t *data = bytes_of (len, 7);
    lent_bytes_t lent = {.wanted = data};
    dfs_error_t err;

    dfs_file_t *file = open_at (world, "/f", O_RDWR | O_CREAT);
    assert_int_equal (dfs_file_write (file, data, 3 * MIB + 5, 0, &err), 0);
    memset (data + 3 * MIB + 5, 0, 8 * MIB);
    for (at = 11 * MIB + 5; at < 12 * MIB; at += 9000) {
        assert_int_equal (dfs_file_write (file, data + at, 2000, at, &err), 0);
        memset (data + at + 2000, 0, 7000);
    }
    memset (data + at, 0, rest - at);
    assert_int_equal (dfs_file_write (file, data + rest, len - rest, rest, &err), 0);
    assert_int_equal (dfs_file_finish (&file, &err), 0);
    file = open_at (world, "/f", O_RDONLY);
    for (at = 0; at < len; at += step) {
        size_t n = len - at < step ? len - at : step;
        assert_int_equal (dfs_file_lend (file, step, at, take_lent, &lent, &err), n);
    }
    assert_int_equal (lent.len, len);
    dfs_file_close (&file);
    free (data);
}

/* Sequential reads are combined into large fetches. */
static void test_ahead (void **state)
{
    world_t *world = *state;
    size_t len = 24 * MIB + 77, step = 65536, reads = len / step + 1;
    uint8_t *data = store (world, "/f", len), *got = malloc (step);
    dfs_file_t *file = open_at (world, "/f", O_RDONLY);
    dfs_error_t err;

    unsigned fetches = world->fake->counts.fetches;
    for (size_t at = 0; at < len; at += step) {
        size_t n = len - at < step ? len - at : step;
        assert_int_equal (dfs_file_read (file, got, step, at, &err), n);
        assert_memory_equal (got, data + at, n);
        assert_true (world->dfs->files->ahead <= 64 * MIB);
    }
    assert_true (world->fake->counts.fetches - fetches < reads / 2);
    /* Scattered reads return the right bytes too. */
    for (size_t i = 0; i < 20; i++) {
        size_t at = i * 7919 * 1000 % (len - step);
        assert_int_equal (dfs_file_read (file, got, 100, at, &err), 100);
        assert_memory_equal (got, data + at, 100);
    }
    dfs_file_close (&file);
    free (data);
    free (got);
}

static void read_megabytes (dfs_file_t *file, size_t from, size_t to)
{
    static uint8_t got[MIB];

    for (size_t i = from; i < to; i++)
        assert_int_equal (dfs_file_read (file, got, MIB, i * MIB, NULL), MIB);
}

static void overtake (const struct iovec *parts, int n, void *file)
{
    (void)parts, (void)n;
    read_megabytes (file, 4, 10);
}

/* On a busy machine, other reads overtake a thread before or after it has delivered its
 * data. That must not discard the window, which would then be fetched again. */
static void test_overtaken (void **state)
{
    world_t *world = *state;

    free (store (world, "/f", 24 * MIB));
    dfs_file_t *file = open_at (world, "/f", O_RDONLY);
    read_megabytes (file, 0, 3);
    assert_int_equal (dfs_file_lend (file, MIB, 3 * MIB, overtake, file, NULL), MIB);
    assert_false (TAILQ_EMPTY (&file->ahead.pieces));
    assert_int_equal (file->ahead.bytes, 10 * MIB);
    read_megabytes (file, 10, 12);
    read_megabytes (file, 16, 22);
    read_megabytes (file, 12, 13);
    assert_int_equal (file->ahead.bytes, 19 * MIB);
    dfs_file_close (&file);
}

/* Two threads of Samba read adjacent ranges of 8 MiB at the same time. */
static void test_interleaved (void **state)
{
    world_t *world = *state;

    free (store (world, "/f", 16 * MIB));
    dfs_file_t *file = open_at (world, "/f", O_RDONLY);
    for (size_t i = 0; i < 8; i++) {
        read_megabytes (file, i, i + 1);
        read_megabytes (file, i + 8, i + 9);
        assert_true (i > 0 || world->dfs->files->ahead == 0); /* it may be random */
    }
    assert_int_equal (file->ahead.bytes, 16 * MIB);
    dfs_file_close (&file);
}

/* Chunks that are fetched separately are verified in one batch. Only the damaged chunks
 * are fetched again, and their bytes never reach the reader. */
static void test_damaged (void **state)
{
    world_t *world = *state;
    size_t len = 48 * MIB + 77, step = 1 * MIB;
    uint8_t *data = bytes_of (len, 5), *got = malloc (step);
    const dfs_put_options_t options = {.chunk_size = 4 * MIB};
    dfs_put_item_t item = {.dest = "/f", .mode = 0644, .mtime_ns = UINT64_MAX};
    dfs_error_t err;

    assert_int_equal (dfs_put_memory (world->dfs, &item, data, len, &options, &err), 0);
    world->fake->knobs.damage = 1;
    dfs_file_t *file = open_at (world, "/f", O_RDONLY);
    for (size_t at = 0; at < len; at += step) {
        size_t n = len - at < step ? len - at : step;
        assert_int_equal (dfs_file_read (file, got, step, at, &err), n);
        assert_memory_equal (got, data + at, n);
        assert_true (world->dfs->files->ahead <= 64 * MIB);
    }
    assert_true (world->warnings > 0);
    dfs_file_close (&file);
    free (data);
    free (got);
}

/* --- dfs_file_pass --- */

typedef struct passed {
    const uint8_t *wanted;
    size_t len, calls; /* so far */
    size_t enough;     /* the callback stops at this length */
    bool wrong;
} passed_t;

static int take_passed (const void *data, size_t len, void *arg)
{
    passed_t *self = arg;

    self->wrong |= memcmp (data, self->wanted + self->len, len) != 0;
    self->len += len;
    self->calls++;
    return self->len >= self->enough;
}

static int64_t pass (dfs_file_t *file, size_t len, size_t offset, const uint8_t *data,
                     passed_t *passed)
{
    dfs_error_t err;

    *passed = (passed_t){.wanted = data + offset, .enough = SIZE_MAX};
    int64_t n = dfs_file_pass (file, len, offset, take_passed, passed, &err);
    assert_false (passed->wrong);
    assert_true (n < 0 || (size_t)n == passed->len);
    return n;
}

/* dfs_file_pass delivers any range in order, and never delivers damaged bytes, even if
 * workers corrupt or reorder their frames. */
static void pass_all (world_t *world, size_t chunk_size)
{
    size_t len = 40 * MIB + 77;
    uint8_t *data = bytes_of (len, 5);
    const dfs_put_options_t options = {.chunk_size = chunk_size};
    dfs_put_item_t item = {.dest = "/f", .mode = 0644, .mtime_ns = UINT64_MAX};
    dfs_error_t err;
    passed_t passed;

    assert_int_equal (dfs_put_memory (world->dfs, &item, data, len, &options, &err), 0);
    dfs_file_t *file = open_at (world, "/f", O_RDWR);
    assert_int_equal (pass (file, SIZE_MAX, 0, data, &passed), len);
    world->fake->knobs.damage = 1;
    world->fake->knobs.reverse = 1;
    assert_int_equal (pass (file, len, 0, data, &passed), len);
    assert_int_equal (pass (file, 9 * MIB, 3 * MIB + 5, data, &passed), 9 * MIB);
    assert_int_equal (pass (file, 100, 4 * MIB - 50, data, &passed), 100);
    assert_int_equal (passed.calls, 1);
    assert_int_equal (pass (file, 100, len - 7, data, &passed), 7);
    assert_int_equal (pass (file, 100, len, data, &passed), 0);
    assert_int_equal (passed.calls, 0);
    /* Uncommitted writes and holes are included. */
    memset (data + 5 * MIB, 0, 3 * MIB);
    memset (data + 9 * MIB - 5, 'x', 10);
    assert_int_equal (dfs_file_punch (file, 5 * MIB, 3 * MIB, &err), 0);
    assert_int_equal (dfs_file_write (file, data + 9 * MIB - 5, 10, 9 * MIB - 5, &err),
                      0);
    assert_int_equal (pass (file, len, 0, data, &passed), len);
    dfs_file_close (&file);
    free (data);
}

static void test_pass (void **state)
{
    pass_all (*state, 4 * MIB);
}

static void test_pass_large_chunks (void **state)
{
    pass_all (*state, 64 * MIB);
}

/* The callback can stop the transfer. */
static void test_pass_enough (void **state)
{
    world_t *world = *state;
    size_t len = 40 * MIB;
    uint8_t *data = store (world, "/f", len);
    dfs_file_t *file = open_at (world, "/f", O_RDONLY);
    const size_t lengths[] = {len, 1000};
    dfs_error_t err;

    for (size_t i = 0; i < 2; i++) {
        passed_t passed = {.wanted = data, .enough = 1};
        assert_int_equal (
            dfs_file_pass (file, lengths[i], 0, take_passed, &passed, &err),
            DFS_ECANCELED);
        assert_int_equal (passed.calls, 1);
        assert_false (passed.wrong);
    }
    dfs_file_close (&file);
    free (data);
}

typedef struct look {
    const dfs_t *dfs;
    uint64_t most; /* the most bytes in flight */
} look_t;

static int take_and_look (const void *data, size_t len, void *arg)
{
    look_t *self = arg;

    (void)data, (void)len;
    if (self->dfs->gets->pieces_flight > self->most)
        self->most = self->dfs->gets->pieces_flight;
    return 0;
}

/* dfs_limit_reads bounds the bytes in flight, and the whole file still arrives. */
static void test_pass_with_little_memory (void **state)
{
    static const uint64_t limits[] = {0, 8 * MIB, 1};
    world_t *world = *state;
    size_t len = 80 * MIB;
    dfs_error_t err;

    free (store (world, "/f", len));
    dfs_file_t *file = open_at (world, "/f", O_RDONLY);
    for (size_t i = 0; i < 3; i++) {
        look_t look = {.dfs = world->dfs};
        dfs_limit_reads (world->dfs, limits[i]);
        assert_int_equal (dfs_file_pass (file, len, 0, take_and_look, &look, &err),
                          len);
        assert_true (look.most <= (i == 0 ? 64 * MIB : 8 * MIB));
        assert_true (i > 0 || look.most > 8 * MIB);
    }
    dfs_file_close (&file);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        CASE (test_ahead),       CASE (test_lend),
        CASE (test_lend_sparse), CASE (test_damaged),
        CASE (test_pass),        CASE (test_pass_large_chunks),
        CASE (test_pass_enough), CASE (test_pass_with_little_memory),
        CASE (test_overtaken),   CASE (test_interleaved)};

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("libdfs: reading ahead", tests, NULL, NULL);
}
