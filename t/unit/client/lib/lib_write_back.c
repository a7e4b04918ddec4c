/* SPDX-License-Identifier: MPL-2.0 */
/* Tests how the files of a handle share the write buffer while a large file is being
 * written. */
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/lib/file/file.h"
#include "t/unit/client/lib/fake/lib_world.h"

enum { LARGE_MIB = 136, BUFFER_MIB = 124 };

typedef struct writer {
    dfs_file_t *file;
    uint8_t *data;
    atomic_uint mib; /* written so far */
    int code;
    pthread_t thread;
} writer_t;

static dfs_file_t *create (world_t *world, const char *path)
{
    dfs_file_t *file = dfs_file_open_at (world->dfs, (dfs_at_t){0, path},
                                         O_RDWR | O_CREAT, NULL, NULL);

    assert_non_null (file);
    return file;
}

static void *write_large (void *arg)
{
    writer_t *self = arg;

    for (; self->code == 0 && self->mib < LARGE_MIB; self->mib++)
        self->code = dfs_file_write (self->file, self->data + self->mib * MIB, MIB,
                                     self->mib * MIB, NULL);
    return NULL;
}

static unsigned wait_for_progress (const writer_t *writer, unsigned mib)
{
    for (int i = 0; i < 5000 && writer->mib < mib; i++)
        usleep (10000);
    return writer->mib;
}

/* Starts WRITER while all commits hang, and waits until it has sent a full buffer. */
static void fill_buffer (world_t *world, writer_t *writer)
{
    writer->file = create (world, "/large");
    writer->data = bytes_of (LARGE_MIB * MIB, 1);
    world->fake->knobs.apply_limit = world->fake->counts.applied;
    assert_int_equal (pthread_create (&writer->thread, NULL, write_large, writer), 0);
    while (world->fake->counts.bytes_in < BUFFER_MIB * MIB)
        usleep (10000);
}

static void finish (world_t *world, writer_t *writer)
{
    world->fake->knobs.apply_limit = 0;
    pthread_join (writer->thread, NULL);
    assert_int_equal (writer->code, 0);
    assert_int_equal (dfs_file_finish (&writer->file, NULL), 0);
    assert_stored (world, "/large", writer->data, LARGE_MIB * MIB);
    free (writer->data);
}

/* One commit frees at least 8 MiB, and the writer fills them while the next one hangs.
 */
static void test_writer_resumes_after_one_commit (void **state)
{
    world_t *world = *state;
    writer_t writer = {0};

    fill_buffer (world, &writer);
    world->fake->knobs.apply_limit++;
    const unsigned progress = wait_for_progress (&writer, BUFFER_MIB + 8);
    finish (world, &writer);
    assert_in_range (progress, BUFFER_MIB + 8, LARGE_MIB);
}

static void test_small_file_waits_for_no_commit_of_a_large_one (void **state)
{
    world_t *world = *state;
    dfs_file_t *small = create (world, "/small");
    writer_t writer = {0};

    fill_buffer (world, &writer);
    const int code = dfs_file_write (small, writer.data, 50000, 0, NULL);
    const uint64_t buffered = world->dfs->files->written;
    finish (world, &writer);
    assert_int_equal (code, 0);
    assert_in_range (buffered, BUFFER_MIB * MIB, 128 * MIB);
    assert_int_equal (dfs_file_finish (&small, NULL), 0);
}

static void test_truncated_file_may_fill_the_buffer (void **state)
{
    world_t *world = *state;
    dfs_file_t *file = create (world, "/large");
    uint8_t *data = bytes_of (MIB, 1);

    assert_int_equal (dfs_file_truncate (file, 0, NULL), 0);
    for (uint64_t i = 0; i < 127; i++)
        assert_int_equal (dfs_file_write (file, data, MIB, i * MIB, NULL), 0);
    assert_int_equal (world->fake->counts.writes, 0);
    assert_int_equal (dfs_file_finish (&file, NULL), 0);
    free (data);
}

static void test_small_chunks_have_their_own_connection (void **state)
{
    world_t *world = *state;
    uint8_t *data = bytes_of (16 * MIB, 1);
    dfs_file_t *file = create (world, "/large");

    assert_int_equal (dfs_file_write (file, data, 16 * MIB, 0, NULL), 0);
    assert_int_equal (dfs_file_finish (&file, NULL), 0);
    for (size_t i = 0; i < 12; i++) {
        file = create (world, "/small");
        assert_int_equal (dfs_file_write (file, data + i, 50000, 0, NULL), 0);
        assert_int_equal (dfs_file_finish (&file, NULL), 0);
        assert_stored (world, "/small", data + i, 50000);
    }
    assert_int_equal (world->fake->counts.behind_bulk, 0);
    free (data);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        CASE (test_writer_resumes_after_one_commit),
        CASE (test_small_file_waits_for_no_commit_of_a_large_one),
        CASE (test_truncated_file_may_fill_the_buffer),
        CASE (test_small_chunks_have_their_own_connection),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("libdfs: write-back", tests, NULL, NULL);
}
