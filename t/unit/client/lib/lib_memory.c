/* SPDX-License-Identifier: MPL-2.0 */
/* Tests puts from memory, gets into memory, streaming and composed uploads, and the
 * buffers that hold written data. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/file/overlay.h"
#include "client/lib/session/client.h"
#include "client/lib/util/slice.h"
#include "client/lib/util/stream_pipe.h"
#include "t/unit/client/lib/fake/lib_world.h"

static dfs_put_item_t to (const char *dest)
{
    return (dfs_put_item_t){.dest = dest, .mode = 0600, .mtime_ns = 7};
}

static const size_t sizes[] = {0, 1, 262144, 262145, 5 * 262144 + 99, 9000000};
#define SIZES (sizeof sizes / sizeof *sizes)

static void test_put_memory (void **state)
{
    world_t *world = *state;
    dfs_error_t err;

    world->fake->knobs.refuse_chunk = 4; /* forces chunks to be read again */
    world->fake->knobs.missing = 2;
    for (size_t i = 0; i < SIZES; i++) {
        uint8_t *data = bytes_of (sizes[i], i);
        dfs_put_item_t item = to ("/f");
        int rc = dfs_put_memory (world->dfs, &item, sizes[i] ? data : NULL, sizes[i],
                                 NULL, &err);
        assert_int_equal (rc, 0);
        assert_int_equal (item.size, sizes[i]);
        assert_stored (world, "/f", data, sizes[i]);
        free (data);
    }
    assert_int_equal (world->fake->knobs.refuse_chunk, 0);
    assert_int_equal (fake_file (world->fake, "/f", 2)->mode, 0600);
}

/* The put recovers when the file's policy differs from the one used for placement. */
static void test_put_memory_again (void **state)
{
    world_t *world = *state;
    uint8_t *data = bytes_of (60000, 3);
    dfs_put_item_t item = to ("/f");
    dfs_error_t err;

    world->fake->knobs.policy = 5;
    assert_int_equal (dfs_put_memory (world->dfs, &item, data, 60000, NULL, &err), 0);
    assert_stored (world, "/f", data, 60000);
    free (data);
}

static void test_get_memory (void **state)
{
    world_t *world = *state;
    uint8_t *data = store (world, "/f", 700000);
    dfs_get_item_t item = {.source = "/f", .length = UINT64_MAX};
    dfs_error_t err;
    void *got;

    assert_int_equal (dfs_get_memory (world->dfs, &item, 700000, &got, &err), 0);
    assert_int_equal (item.size, 700000);
    assert_true (item.version > 0);
    assert_memory_equal (got, data, 700000);
    assert_int_equal (((char *)got)[700000], 0);
    free (got);
    assert_int_equal (dfs_get_memory (world->dfs, &item, 699999, &got, &err),
                      DFS_ETOOBIG);
    assert_null (got);
    item.offset = 699990;
    assert_int_equal (dfs_get_memory (world->dfs, &item, 10, &got, &err), 0);
    assert_int_equal (item.size, 10);
    assert_memory_equal (got, data + 699990, 10);
    free (got);
    item.offset = 1ULL << 40; /* past the end */
    assert_int_equal (dfs_get_memory (world->dfs, &item, 0, &got, &err), 0);
    assert_int_equal (item.size, 0);
    free (got);
    item.source = "/none";
    assert_int_equal (dfs_get_memory (world->dfs, &item, 10, &got, &err), DFS_ENOENT);
    free (data);
}

/* Writes DATA in pieces of growing size. */
static int write_pieces (dfs_upload_t *upload, const uint8_t *data, size_t len)
{
    dfs_error_t err;
    int rc = 0;

    for (size_t at = 0, n = 1; at < len && rc == 0; at += n, n = n * 3 + 1)
        rc = dfs_upload_write (upload, data + at, n < len - at ? n : len - at, &err);
    return rc;
}

/* Uploads with several chunk sizes, because only complete slices avoid a copy. */
static void test_upload (void **state)
{
    static const uint64_t chunks[] = {0, MIB, 3 * MIB, 5 * MIB / 2};
    world_t *world = *state;
    dfs_error_t err;

    for (size_t i = 0; i < SIZES * 4; i++) {
        size_t size = sizes[i / 4];
        uint8_t *data = bytes_of (size, i);
        dfs_put_item_t item = to ("/f"), result = {0};
        const dfs_put_options_t options = {.chunk_size = chunks[i % 4]};
        dfs_upload_t *upload = dfs_upload_start (world->dfs, &item, &options, &err);
        assert_int_equal (write_pieces (upload, data, size), 0);
        assert_int_equal (dfs_upload_commit (&upload, &result, &err), 0);
        assert_null (upload);
        assert_int_equal (result.size, size);
        assert_stored (world, "/f", data, size);
        free (data);
    }
}

/* A discarded upload leaves no file, however much was written. */
static void test_upload_discarded (void **state)
{
    world_t *world = *state;
    dfs_error_t err;

    for (size_t i = 0; i < SIZES; i++) {
        uint8_t *data = bytes_of (sizes[i], i);
        dfs_put_item_t item = to ("/gone");
        dfs_upload_t *upload = dfs_upload_start (world->dfs, &item, NULL, &err);
        assert_int_equal (write_pieces (upload, data, sizes[i]), 0);
        dfs_upload_discard (&upload);
        assert_null (upload);
        free (data);
    }
    assert_null (fake_file (world->fake, "/gone", 5));
}

/* An upload's error is returned by each write, and again by the commit. */
static void test_upload_fails (void **state)
{
    world_t *world = *state;
    uint8_t *data = bytes_of (9000000, 1);
    dfs_put_options_t options = {.chunk_size = 1}; /* invalid */
    dfs_put_item_t item = to ("/gone");
    dfs_error_t err = {0};
    dfs_upload_t *upload = dfs_upload_start (world->dfs, &item, &options, &err);

    assert_int_equal (write_pieces (upload, data, 9000000), DFS_EINVAL);
    assert_int_equal (dfs_upload_write (upload, data, 1, &err), DFS_EINVAL);
    assert_int_equal (dfs_upload_commit (&upload, NULL, &err), DFS_EINVAL);
    assert_non_null (strstr (err.text, "chunk size"));
    assert_null (fake_file (world->fake, "/gone", 5));
    free (data);
}

#define FED (9 * STREAM_PIPE_BLOCK + 99)

static void *write_feed (void *arg)
{
    stream_pipe_t *feed = arg;
    uint8_t *data = bytes_of (FED, 5);

    for (size_t at = 7, n = 1; at < FED; at += n, n = n * 3 + 1)
        assert_true (stream_pipe_write (feed, data + at, n < FED - at ? n : FED - at));
    stream_pipe_close_writer (feed, true);
    free (data);
    return NULL;
}

/* A stream pipe keeps the order for all read and write sizes, and passes complete
 * blocks without copying them. */
static void test_feed (void **state)
{
    uint8_t *data = bytes_of (FED, 5), *first = malloc (STREAM_PIPE_BLOCK);
    uint8_t *buf = malloc (STREAM_PIPE_BLOCK);
    const uint8_t *before = buf;
    pthread_t thread;
    dfs_error_t err;

    (void)state;
    assert_true (first && buf);
    memcpy (first, data, 7);
    stream_pipe_t *feed = stream_pipe_new (first, 7);
    assert_int_equal (pthread_create (&thread, NULL, write_feed, feed), 0);
    for (size_t at = 0, i = 0, n; at < FED; at += n, i++) {
        size_t len = i < 4 ? STREAM_PIPE_BLOCK : 100000 * (i % 10 + 1);
        n = (size_t)stream_pipe_read (feed, &buf, len, NULL, &err);
        assert_int_equal (n, len < FED - at ? len : FED - at);
        assert_memory_equal (buf, data + at, n);
        assert_true (i > 0 || buf == first);
        assert_true ((buf != before) == (i < 4));
        before = buf;
    }
    assert_int_equal (stream_pipe_read (feed, &buf, STREAM_PIPE_BLOCK, NULL, &err), 0);
    pthread_join (thread, NULL);
    stream_pipe_destroy (&feed);
    free (data);
    free (buf);
}

static int commit_when_canceled (dfs_t *dfs, void *upload, dfs_error_t *err)
{
    while (!client_interrupted (dfs))
        usleep (1000);
    return dfs_upload_commit (upload, NULL, err);
}

/* A commit that is canceled before it starts must fail, however short the file is. */
static void test_upload_canceled (void **state)
{
    world_t *world = *state;

    for (size_t len = 5; len < 4000000; len *= 1000) {
        uint8_t *data = bytes_of (len, 1);
        dfs_put_item_t item = to ("/gone");
        dfs_error_t err = {0};
        dfs_upload_t *upload = dfs_upload_start (world->dfs, &item, NULL, &err);
        assert_int_equal (dfs_upload_write (upload, data, len, &err), 0);
        dfs_op_t *op =
            dfs_start (world->dfs, commit_when_canceled, &upload, NULL, &err);
        dfs_cancel (op);
        assert_int_equal (dfs_wait (&op, &err), DFS_ECANCELED);
        assert_null (fake_file (world->fake, "/gone", 5));
        free (data);
    }
}

/* Composing files concatenates them without transferring data. */
static void test_compose (void **state)
{
    world_t *world = *state;
    const char *names[] = {"/a", "/b", "/c", "/d"};
    size_t lengths[] = {700000, 0, 5, 300 * 262144}, len = 0;
    uint8_t *all = calloc (1, 300 * 262144 + 800000);
    dfs_at_t parts[4];
    dfs_put_item_t item = to ("/f");
    dfs_error_t err;

    for (size_t i = 0; i < 4; i++) {
        uint8_t *data = store (world, names[i], lengths[i]);
        parts[i] = (dfs_at_t){0, names[i]};
        memcpy (all + len, data, lengths[i]);
        len += lengths[i];
        free (data);
    }
    unsigned long long sent = world->fake->counts.bytes_in;
    dfs_upload_t *upload = dfs_upload_start (world->dfs, &item, NULL, &err);
    assert_non_null (upload);
    assert_int_equal (dfs_compose (upload, parts, 2, &err), 0);
    assert_int_equal (dfs_compose (upload, parts + 2, 2, &err), 0);
    assert_int_equal (dfs_upload_write (upload, "x", 1, &err), DFS_EINVAL);
    assert_int_equal (dfs_upload_xattr (upload, "content.etag", "e", 1, &err), 0);
    assert_int_equal (dfs_upload_commit (&upload, &item, &err), 0);
    assert_int_equal (item.size, len);
    assert_int_equal (world->fake->counts.bytes_in, sent);
    assert_int_equal (world->fake->counts.xattrs, 1);
    assert_stored (world, "/f", all, len);
    free (all);
    /* A missing part fails the whole upload. */
    parts[1].path = "/none";
    upload = dfs_upload_start (world->dfs, &item, NULL, &err);
    assert_int_equal (dfs_compose (upload, parts, 2, &err), DFS_ENOENT);
    assert_int_equal (dfs_upload_commit (&upload, &item, &err), DFS_ENOENT);
}

/* A file has the same mtime before and after its commit. Otherwise git and make would
 * consider it changed. */
static void test_times_of_written (void **state)
{
    world_t *world = *state;
    const dfs_attr_t set = {.mtime_ns = 5};
    dfs_attr_t before, after;
    dfs_error_t err;
    uint8_t *data = bytes_of (9000000, 1); /* needs several commits */
    dfs_file_t *file = dfs_file_open_at (world->dfs, (dfs_at_t){0, "/f"},
                                         O_RDWR | O_CREAT, NULL, &err);

    assert_non_null (file);
    assert_int_equal (dfs_file_write (file, data, 9000000, 0, &err), 0);
    assert_int_equal (dfs_file_stat (file, &before, &err), 0);
    assert_true (before.mtime_ns > 1000000000 && before.ctime_ns >= before.mtime_ns);
    assert_int_equal (dfs_file_sync (file, &after, &err), 0);
    assert_int_equal (after.mtime_ns, before.mtime_ns);
    assert_int_equal (dfs_file_write (file, data, 9000000, 0, &err), 0);
    assert_int_equal (dfs_file_stat (file, &after, &err), 0);
    assert_true (after.mtime_ns > before.mtime_ns);
    assert_int_equal (dfs_file_setattr (file, &set, DFS_ATTR_MTIME, &err), 0);
    assert_int_equal (dfs_file_sync (file, &after, &err), 0);
    assert_int_equal (after.mtime_ns, 5);
    dfs_file_close (&file);
    assert_stored (world, "/f", data, 9000000);
    free (data);
}

/* A rewrite after a truncation takes several log entries. No intermediate version may
 * contain old bytes. */
static void test_written_anew_in_parts (void **state)
{
    world_t *world = *state;
    const fake_t *fake = world->fake;
    dfs_error_t err;

    free (store (world, "/f", 3000000));
    const fake_file_t old = fake->files[fake->n_files - 1];
    const fake_extent_t *half = &old.extents[old.n / 2];
    unsigned writes = fake->counts.writes;
    dfs_file_t *file =
        dfs_file_open_at (world->dfs, (dfs_at_t){0, "/f"}, O_RDWR, NULL, &err);
    assert_non_null (file);
    assert_int_equal (dfs_file_truncate (file, 0, &err), 0);
    for (uint64_t i = 0; i < 700; i++)
        assert_int_equal (dfs_file_write (file, "new", 3, i * 4096, &err), 0);
    assert_int_equal (dfs_file_finish (&file, &err), 0);
    assert_true (fake->counts.writes > writes + 1);
    for (const fake_file_t *f = fake->files; f < fake->files + fake->n_files; f++)
        for (size_t i = 0; f->version > old.version && i < f->n; i++)
            assert_memory_not_equal (f->extents[i].digest, half->digest, 32);
    uint64_t size;
    uint8_t *data = fake_content (world->fake, "/f", &size);
    assert_int_equal (size, 699 * 4096 + 3);
    assert_memory_equal (data + 699 * 4096, "new", 3);
    free (data);
}

/* --- buffers for written data --- */

static unsigned given_back;
static void count_release (const uint8_t *shared)
{
    given_back += shared[0];
}

static void test_slice_of_shared_bytes (void **state)
{
    static const uint8_t shared[] = {1, 2, 3};
    slice_pool_t *pool = slice_pool_new (SLICE_MAX);
    slice_t *slice = slice_borrow (pool, shared + 1, 2, count_release, shared);
    zmq_msg_t msg;

    (void)state;
    assert_true (slice_reserve (pool, SLICE_MAX)); /* a borrowed slice uses no budget */
    slice_unreserve (pool, SLICE_MAX);
    assert_int_equal (slice_message (slice, &msg), 0);
    slice_unref (&slice);
    assert_ptr_equal (zmq_msg_data (&msg), shared + 1);
    assert_int_equal (given_back, 0);
    zmq_msg_close (&msg);
    assert_int_equal (given_back, 1);
    slice_pool_destroy (&pool);
}

/* The buffers of large writes are reused by later writes. */
static void test_written_memory_is_used_again (void **state)
{
    buffer_cache_t *spares = buffer_cache_new ();
    uint8_t *piece = malloc (MIB), *back = malloc (MIB);
    const uint8_t *first = NULL, *sent = NULL;

    (void)state;
    assert_true (piece && back);
    for (int round = 0; round < 4; round++) {
        overlay_t overlay = {.spares = spares};
        for (size_t i = 0; i < 8; i++) { /* two chunks */
            memset (piece, (int)(10 * round + (int)i), MIB);
            overlay_write (&overlay, piece, MIB, i * MIB, BUFFER_CACHE_PAYLOAD);
        }
        assert_int_equal (overlay.n, 2);
        assert_int_equal (overlay.memory, 2 * BUFFER_CACHE_PAYLOAD);
        for (size_t i = 0, n = MIB; i < 8; i++) {
            memset (piece, (int)(10 * round + (int)i), MIB);
            assert_true (overlay_read (&overlay, 0, back, i * MIB, &n));
            assert_int_equal (n, MIB);
            assert_memory_equal (back, piece, MIB);
        }
        if (round == 0)
            first = overlay.runs[1].data;
        assert_true (round != 1 || overlay.runs[0].data == first);
        if (round == 2) /* still in flight after the overlay is cleared */
            sent = overlay_share (overlay.runs[0].data);
        overlay_clear (&overlay);
    }
    assert_int_equal (sent[BUFFER_CACHE_PAYLOAD - 1], 23);
    overlay_unshare (sent);
    buffer_cache_destroy (&spares);
    free (piece);
    free (back);
}

/* When a failed commit has no data left and was not an append, a later append that is
 * merged into it must still go to the end of the file. */
static void test_append_over_nothing (void **state)
{
    overlay_t sent = {.end = 7}, later = {.append = true};
    char got[4];
    size_t n = 4;

    (void)state;
    overlay_write (&later, "last", 4, 0, MIB);
    overlay_merge (&sent, &later);
    assert_int_equal (overlay_size (&sent, 100), 104);
    assert_true (overlay_read (&sent, 100, got, 100, &n));
    assert_memory_equal (got, "last", 4);
    overlay_clear (&sent);
}

/* A failed append shifts the later runs off the chunk boundaries. Joining them must not
 * create a run that is too large for one chunk. */
static void test_joined_runs_fit_into_a_chunk (void **state)
{
    overlay_t failed = {.append = true}, later = {.append = true};
    uint8_t data[4096] = {0};

    (void)state;
    overlay_write (&failed, data, 1, 0, 1024);
    overlay_write (&later, data, sizeof data, 0, 1024);
    overlay_merge (&failed, &later);
    overlay_join (&failed, 1024);
    assert_int_equal (overlay_size (&failed, 0), sizeof data + 1);
    for (size_t i = 0; i < failed.n; i++)
        assert_in_range (failed.runs[i].length, 1, 1024);
    overlay_clear (&failed);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        CASE (test_put_memory),
        CASE (test_put_memory_again),
        CASE (test_get_memory),
        CASE (test_upload),
        CASE (test_upload_discarded),
        CASE (test_upload_fails),
        CASE (test_upload_canceled),
        CASE (test_compose),
        CASE (test_times_of_written),
        CASE (test_written_anew_in_parts),
        cmocka_unit_test (test_feed),
        cmocka_unit_test (test_slice_of_shared_bytes),
        cmocka_unit_test (test_written_memory_is_used_again),
        cmocka_unit_test (test_append_over_nothing),
        cmocka_unit_test (test_joined_runs_fit_into_a_chunk),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("libdfs: memory", tests, NULL, NULL);
}
