/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the store's read path. Large reads use direct I/O if that is faster, and return
 * the right bytes either way. The store's own cache keeps blocks that are reread
 * soon. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/io.h"
#include "common/units.h"
#include "t/lib/storetest.h"
#include "worker/store/disk/store_private.h"

#define PIECE ((size_t)MIB)
#define HOUR  (3600 * SEC)

static atomic_uint direct; /* the number of direct reads */

static int before (enum io_op op, int fd, const char *path, const char *path2,
                   uint64_t offset, uint64_t len, const struct iovec *iov, int iovcnt,
                   void *arg)
{
    (void)path, (void)path2, (void)offset, (void)len, (void)iov, (void)iovcnt;
    (void)arg;
    if (op != IO_PREAD || !(fcntl (fd, F_GETFL) & O_DIRECT))
        return 0;
    direct++;
    return 0;
}

typedef struct fixture {
    storetest_t test;
    uint8_t *buf;
    bool able; /* the file system supports direct I/O */
} fixture_t;

static int begin (void **state)
{
    static const io_hook_t hook = {.before = before};
    fixture_t *self = calloc (1, sizeof *self);
    void *buf = NULL;
    char path[300];

    assert_non_null (self);
    assert_int_equal (posix_memalign (&buf, 4096, PIECE), 0);
    self->buf = buf;
    direct = 0;
    io_set_hook (&hook);
    storetest_init (&self->test, 1);
    storetest_open (&self->test);
    snprintf (path, sizeof path, "%s/direct", self->test.root);
    int fd = open (path, O_RDWR | O_CREAT | O_DIRECT | O_CLOEXEC, 0600);
    self->able = fd >= 0;
    if (self->able)
        close (fd);
    *state = self;
    return 0;
}

static int end (void **state)
{
    fixture_t *self = *state;

    storetest_end (&self->test);
    io_set_hook (NULL);
    free (self->buf);
    free (self);
    return 0;
}

/* Reads the chunk made from SEED as a stream does, and compares it. */
static void read_all (fixture_t *self, uint64_t seed, size_t len)
{
    copykey_t key;
    dfs_error_t err;
    uint8_t *right = storetest_chunk (seed, len, &key, NULL);
    store_chunk_t *chunk = store_open_chunk (self->test.store, &key, &err);

    assert_non_null (chunk);
    for (size_t at = 0; at < len; at += PIECE) {
        size_t part = len - at < PIECE ? len - at : PIECE;
        memset (self->buf, 0, PIECE);
        assert_int_equal (store_read (chunk, at, self->buf, part, NULL, true, &err), 0);
        assert_memory_equal (self->buf, right + at, part);
    }
    store_close_chunk (&chunk);
    free (right);
}

/* Sets the disk's statistics to READS earlier reads that took DIRECT_NS or CACHED_NS,
 * and asserts that EXPECTED of 8 large reads use direct I/O. */
static void read_after (fixture_t *self, unsigned reads, uint64_t direct_ns,
                        uint64_t cached_ns, unsigned expected)
{
    disk_t *disk = self->test.store->disks[0];
    /* One chunk ends at a page boundary, and the other does not. */
    const size_t sizes[] = {4 * PIECE, 3 * PIECE + 300001};

    disk->reads = reads;
    disk->read_ns[READ_DIRECT] = direct_ns;
    disk->read_ns[READ_CACHED] = cached_ns;
    direct = 0;
    for (uint64_t i = 0; i < 2; i++)
        read_all (self, i, sizes[i]);
    assert_int_equal (direct, self->able ? expected : 0);
}

static void quicker_way_is_taken (void **state)
{
    fixture_t *self = *state;

    assert_int_equal (storetest_put_wait (&self->test, 0, 4 * PIECE, 10), 0);
    assert_int_equal (storetest_put_wait (&self->test, 1, 3 * PIECE + 300001, 10), 0);
    read_after (self, 0, 0, 0, 4); /* alternates to measure both */
    read_after (self, 32, 1, HOUR, 8);
    read_after (self, 32, HOUR, 1, 0);
    read_after (self, 32, HOUR + HOUR / 8, HOUR, 8); /* nearly as fast, and cheaper */
    read_after (self, 120, HOUR, 1, 4);              /* probes direct I/O again */
}

#define ROOM  (4 * PIECE)
#define BLOCK ((size_t)64 * KIB)

/* Reads LEN bytes through CACHE as the store does, and returns the number of bytes that
 * were hits. */
static size_t read_by (cache_t *cache, size_t len)
{
    static uint8_t block[BLOCK];
    size_t found = 0;
    for (size_t at = 0; at < len; at += BLOCK)
        if (cache_get (cache, 0, 1, at, block, BLOCK))
            found += BLOCK;
        else
            cache_put (cache, 0, 1, at, block, BLOCK);
    return found;
}

static void cache_has_what_comes_again_soon (void **state)
{
    cache_t *cache = cache_new (ROOM);
    (void)state;
    assert_int_equal (read_by (cache, ROOM / 2), 0);
    assert_int_equal (read_by (cache, ROOM / 2), 0); /* one read caches nothing */
    assert_int_equal (read_by (cache, ROOM / 2), ROOM / 2);
    /* A stream that is larger than the cache evicts nothing, however often it is
     * repeated. */
    for (int i = 0; i < 4; i++)
        assert_int_equal (read_by (cache, 8 * ROOM), ROOM / 2);
    cache_destroy (&cache);
}

static unsigned read_aheads;

/* NOLINTNEXTLINE(*-reserved-identifier) */
int __wrap_posix_fadvise (int fd, off_t offset, off_t len, int advice);
int __wrap_posix_fadvise (int fd, off_t offset, off_t len, int advice)
{
    (void)fd, (void)offset, (void)len;
    read_aheads += advice == POSIX_FADV_WILLNEED;
    return 0;
}

/* Reads 16 small chunks, STEP apart, and returns how often the disk read ahead. */
static unsigned read_small (fixture_t *self, uint64_t first, uint64_t step)
{
    read_aheads = 0;
    for (uint64_t i = 0; i < 16; i++)
        assert_int_equal (storetest_check (&self->test, first + i * step, 200000),
                          DFS_OK);
    return read_aheads;
}

static void hard_disk_reads_ahead_only_among_neighbors (void **state)
{
    fixture_t *self = *state;
    disk_t *disk = self->test.store->disks[0];

    for (uint64_t seed = 1; seed <= 16 * 20; seed++)
        storetest_put (&self->test, seed, 200000, 1);
    storetest_wait_all (&self->test);
    disk->disk_class = DISK_HDD;
    assert_int_equal (read_small (self, 1, 20), 0);
    assert_int_equal (read_small (self, 2, 1), 15);
    disk->disk_class = DISK_SSD;
    assert_int_equal (read_small (self, 30, 1), 0);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown (quicker_way_is_taken, begin, end),
        cmocka_unit_test_setup_teardown (hard_disk_reads_ahead_only_among_neighbors,
                                         begin, end),
        cmocka_unit_test (cache_has_what_comes_again_soon),
    };

    storetest_quiet ();
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("store_read", tests, NULL, NULL);
}
