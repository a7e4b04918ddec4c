/* SPDX-License-Identifier: MPL-2.0 */
/* Tests how the store handles failed system calls. It must distinguish a damaged chunk,
 * a full disk, a failed disk and a transient error. */
#include "config.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>
#include <cmocka.h>

#include "common/hash/digest.h"
#include "common/io.h"
#include "msgs/node.h"
#include "t/lib/iofault.h"
#include "t/lib/seeds.h"
#include "t/lib/skip.h"
#include "t/lib/storetest.h"

#define KIB 1024
#define MIB (1024 * 1024)
enum { DAMAGED = 3, LARGE = 300 * KIB };

static store_disk_t disk_now (storetest_t *t)
{
    store_disk_t disk;
    assert_int_equal (store_disks (t->store, &disk, 1), 1);
    return disk;
}

static void expect_all (storetest_t *t, uint64_t n)
{
    for (uint64_t i = 0; i < n; i++)
        assert_int_equal (storetest_check (t, i, LARGE), 0);
}

/* --- descriptors --- */

/* Lowers the limit so that no descriptor is free, and returns the previous limit. */
static struct rlimit no_descriptors (void)
{
    struct rlimit before;
    getrlimit (RLIMIT_NOFILE, &before);
    int lowest = dup (0);
    assert_true (lowest >= 0);
    close (lowest);
    struct rlimit none = {.rlim_cur = (rlim_t)lowest, .rlim_max = before.rlim_max};
    assert_int_equal (setrlimit (RLIMIT_NOFILE, &none), 0);
    return before;
}

/* A busy server occasionally runs out of descriptors, which must not mark a chunk or a
 * disk as bad. */
static void without_descriptors_nothing_is_condemned (void **state)
{
    (void)state;
    enum { N = 40 };
    storetest_t t;
    storetest_init (&t, 1);
    t.config.volume_size = MIB;
    storetest_open (&t);
    for (uint64_t i = 0; i < N; i++)
        assert_int_equal (storetest_put_wait (&t, i, LARGE, 1), 0);
    storetest_close (&t);
    storetest_open (&t); /* all volumes are closed but the last one */
    assert_int_equal (storetest_check (&t, N - 1, LARGE), 0);
    struct rlimit before = no_descriptors ();
    size_t failed = 0;
    for (uint64_t i = 0; i < N; i++) {
        int rc = storetest_check (&t, i, LARGE);
        failed += rc != 0;
        assert_int_not_equal (rc, DFS_EDAMAGED);
        assert_int_not_equal (rc, DFS_EIO);
    }
    assert_true (failed > N / 2);
    int rc = 0; /* fails once a new volume is needed */
    uint64_t n = N;
    while (rc == 0 && n < 2 * N)
        rc = storetest_put_wait (&t, n++, LARGE, 1);
    assert_int_equal (rc, DFS_ESYS);
    setrlimit (RLIMIT_NOFILE, &before);
    assert_int_equal (disk_now (&t).condition, CONDITION_OK);
    assert_int_equal (storetest_put_wait (&t, n - 1, LARGE, 1), 0);
    expect_all (&t, n);
    assert_int_equal (storetest_count (&t, DAMAGED), 0);
    storetest_end (&t);
}

/* --- directories --- */

static atomic_int entries_left; /* until readdir fails */

static int no_directory (enum io_op op, int fd, const char *path, const char *path2,
                         uint64_t offset, uint64_t len, const struct iovec *iov, int n,
                         void *arg)
{
    (void)fd, (void)path, (void)path2, (void)offset, (void)len, (void)iov, (void)n;
    (void)arg;
    return op == IO_READDIR && atomic_fetch_sub (&entries_left, 1) <= 0 ? EIO : 0;
}

/* The store must not open after an incomplete listing, because it would reuse the
 * numbers of the volumes that it missed. */
static void a_directory_read_in_part_is_no_store (void **state)
{
    (void)state;
    enum { N = 24 };
    static const io_hook_t hook = {.before = no_directory};
    storetest_t t;
    dfs_error_t err;
    storetest_init (&t, 1);
    t.config.volume_size = MIB;
    storetest_open (&t);
    for (uint64_t i = 0; i < N; i++)
        assert_int_equal (storetest_put_wait (&t, i, LARGE, 1), 0);
    storetest_close (&t);
    io_set_hook (&hook);
    for (int k = 0; k < 6; k++) {
        atomic_store (&entries_left, k);
        assert_null (store_open (&t.config, &err));
    }
    io_set_hook (NULL);
    storetest_open (&t);
    expect_all (&t, N);
    storetest_end (&t);
}

/* An existing file at the path of the next volume is never overwritten. */
static void no_file_is_taken_for_a_new_volume (void **state)
{
    (void)state;
    enum { N = 12 };
    storetest_t t;
    char path[400];
    char text[16] = "";
    storetest_init (&t, 1);
    t.config.volume_size = MIB;
    storetest_open (&t);
    assert_int_equal (storetest_put_wait (&t, 0, LARGE, 1), 0);
    snprintf (path, sizeof path, "%s/volumes/00000002.vol", t.dirs[0]);
    int fd = open (path, O_RDWR | O_CREAT | O_EXCL, 0600);
    assert_true (fd >= 0);
    assert_int_equal (write (fd, "many chunks", 11), 11);
    for (uint64_t i = 1; i < N; i++)
        assert_int_equal (storetest_put_wait (&t, i, LARGE, 1), 0);
    assert_int_equal (pread (fd, text, sizeof text, 0), 11);
    assert_string_equal (text, "many chunks");
    close (fd);
    assert_int_equal (unlink (path), 0);
    storetest_close (&t);
    storetest_open (&t);
    expect_all (&t, N);
    storetest_end (&t);
}

/* --- a quota --- */

static atomic_llong quota;

static int within_quota (enum io_op op, int fd, const char *path, const char *path2,
                         uint64_t offset, uint64_t len, const struct iovec *iov, int n,
                         void *arg)
{
    (void)fd, (void)path, (void)path2, (void)offset, (void)iov, (void)n, (void)arg;
    if (op != IO_PWRITE && op != IO_FALLOCATE)
        return 0;
    if ((long long)len > atomic_load (&quota))
        return EDQUOT;
    if (op == IO_PWRITE)
        atomic_fetch_sub (&quota, (long long)len);
    return 0;
}

/* An exceeded quota counts as a full disk, although the file system has free space. */
static void a_quota_is_a_full_disk (void **state)
{
    (void)state;
    static const io_hook_t hook = {.before = within_quota};
    storetest_t t;
    dfs_error_t err;
    copykey_t key;
    for (size_t len = 5000; len <= LARGE; len += LARGE - 5000) {
        storetest_init (&t, 1);
        t.config.grace_short = 1;
        storetest_open (&t);
        atomic_store (&quota, 12 * MIB);
        io_set_hook (&hook);
        uint64_t n = 0;
        int rc = 0;
        while (rc == 0 && n < 4000)
            rc = storetest_put_wait (&t, n++, len, 1);
        assert_int_equal (rc, DFS_ENOSPC); /* not EDQUOT */
        assert_int_equal (disk_now (&t).condition, CONDITION_FULL);
        assert_int_equal (storetest_check (&t, 0, len), 0);
        atomic_store (&quota, 12 * MIB);
        free (storetest_chunk (0, len, &key, NULL));
        assert_int_equal (store_drop (t.store, &key, 9, &err), 0);
        assert_int_equal (store_reclaim (t.store, UINT64_MAX, &err), 0);
        for (int i = 0; i < 12000 && disk_now (&t).condition != CONDITION_OK; i++)
            nanosleep (&(struct timespec){.tv_nsec = 50000000}, NULL);
        assert_int_equal (disk_now (&t).condition, CONDITION_OK);
        assert_int_equal (storetest_put_wait (&t, n, len, 1), 0);
        io_set_hook (NULL);
        storetest_end (&t);
    }
}

/* --- a partly written batch --- */

static storetest_t *writing;
static atomic_bool cut; /* cut the next batch short */
static store_append_t *behind;

/* Writes half of a batch, reserves space for a large chunk after it, and reports a full
 * disk. */
static int cut_short (enum io_op op, int fd, const char *path, const char *path2,
                      uint64_t offset, uint64_t len, const struct iovec *iov, int n,
                      void *arg)
{
    (void)path, (void)path2, (void)n, (void)arg;
    if (op != IO_PWRITE || len < 50 * KIB || !atomic_exchange (&cut, false))
        return 0;
    store_new_t what = {.true_len = LARGE, .stored_len = LARGE, .birth = 1};
    free (storetest_chunk (100, LARGE, &what.key, NULL));
    if (pwrite (fd, iov->iov_base, len / 2, (off_t)offset) == (ssize_t)(len / 2))
        behind = store_begin (writing->store, &what, 0, NULL);
    return ENOSPC;
}

/* The next batch reuses the number of the failed one. If recovery confused the two, it
 * would lose acknowledged chunks. */
static void a_batch_written_in_part_hides_no_other (void **state)
{
    (void)state;
    static const io_hook_t hook = {.before = cut_short};
    const size_t len = 60 * KIB;
    storetest_t t;
    char path[400];
    storetest_init (&t, 1);
    storetest_open (&t);
    assert_int_equal (storetest_put_wait (&t, 0, len, 1), 0);
    writing = &t;
    atomic_store (&cut, true);
    io_set_hook (&hook);
    assert_int_equal (storetest_put_wait (&t, 1, len, 1), DFS_ENOSPC);
    io_set_hook (NULL);
    assert_non_null (behind);
    store_abort (&behind);
    assert_int_equal (storetest_put_wait (&t, 2, len, 1), 0);
    assert_int_equal (storetest_put_wait (&t, 3, len, 1), 0);
    storetest_close (&t);
    snprintf (path, sizeof path, "%s/index/data.mdb", t.dirs[0]);
    assert_int_equal (unlink (path), 0);
    storetest_open (&t);
    for (uint64_t i = 0; i < 4; i++)
        assert_int_equal (storetest_check (&t, i, len), i == 1 ? DFS_ENOENT : 0);
    storetest_end (&t);
}

/* --- a sync that fails --- */

/* After a failed sync, the kernel marks the pages clean, so a second sync succeeds
 * without writing them. Data that the store finds at its next start is therefore
 * durable only after it is rewritten. */
static void a_chunk_found_after_a_failed_sync_stays (void **state)
{
    (void)state;
    size_t found = 0;
    for (uint64_t round = 0; round < 48; round++) {
        const size_t len = round % 2 ? LARGE : 5000;
        storetest_t t;
        storetest_init (&t, 1);
        iofault_start (t.root);
        storetest_open (&t);
        assert_int_equal (storetest_put_wait (&t, 1, len, 1), 0);
        iofault_arm (1 + round / 2 % 6, EIO, false);
        bool told = storetest_put_wait (&t, 2, len, 1) == 0;
        iofault_arm (0, 0, false);
        storetest_close (&t);
        storetest_open (&t);
        bool there = storetest_check (&t, 2, len) == 0;
        assert_true (there || !told);
        storetest_close (&t);
        iofault_lose (seeds_single (0) + round);
        storetest_open (&t);
        assert_int_equal (storetest_check (&t, 1, len), 0);
        int rc = storetest_check (&t, 2, len);
        if (rc != 0 && there)
            print_error ("round %d: %s\n", (int)round, dfs_error_name (rc));
        assert_true (rc == 0 || !there);
        found += there && !told;
        iofault_stop ();
        storetest_end (&t);
    }
    assert_true (found > 0); /* a refused chunk was recovered */
}

/* --- verifying --- */

/* Returns the number of bytes that this process has read from disks. */
static long long from_disks (void)
{
    char line[100];
    long long n = -1;
    FILE *f = fopen ("/proc/self/io", "r");
    while (f && n < 0 && fgets (line, sizeof line, f))
        sscanf (line, "read_bytes: %lld", &n);
    if (f)
        fclose (f);
    return n;
}

/* Verification must bypass the cache even for a chunk smaller than a page, although the
 * kernel keeps a page when asked to drop only a part of it. */
static void a_small_chunk_is_verified_on_the_disk (void **state)
{
    (void)state;
    storetest_t t;
    dfs_error_t err;
    copykey_t key;
    uint64_t bytes;
    char path[400], page[4096];
    storetest_init (&t, 1);
    storetest_open (&t);
    for (uint64_t i = 0; i < 3; i++)
        assert_int_equal (storetest_put_wait (&t, i, 1000, 1), 0);
    snprintf (path, sizeof path, "%s/volumes/00000001.vol", t.dirs[0]);
    int fd = open (path, O_RDONLY);
    assert_true (fd >= 0);
    posix_fadvise (fd, 0, 0, POSIX_FADV_DONTNEED);
    long long before = from_disks ();
    assert_true (pread (fd, page, sizeof page, 0) > 0);
    close (fd);
    bool counted = from_disks () > before;
    free (storetest_chunk (1, 1000, &key, NULL));
    for (int i = 0; counted && i < 3; i++) {
        assert_int_equal (storetest_check (&t, 1, 1000), 0); /* cached now */
        before = from_disks ();
        assert_int_equal (store_verify (t.store, &key, &bytes, &err), 0);
        assert_true (from_disks () > before);
    }
    storetest_end (&t);
    if (!counted)
        skip_because ("TMPDIR is a file system in memory");
}

/* Data that does not match its CRCs is refused, with both direct and buffered
 * writes. */
static void wrong_bytes_are_refused (void **state)
{
    (void)state;
    for (int way = 0; way < 2; way++) {
        storetest_t t;
        storetest_init (&t, 1);
        t.config.no_direct = way;
        storetest_open (&t);
        store_new_t what = {.true_len = 3 * MIB, .stored_len = 3 * MIB, .birth = 1};
        uint32_t *crcs;
        dfs_error_t err;
        uint8_t *data = storetest_chunk (1, 3 * MIB, &what.key, &crcs);
        store_append_t *append = store_begin (t.store, &what, 0, &err);
        assert_int_equal (store_write (append, 0, data, 2 * MIB, crcs, &err), 0);
        data[3 * MIB - 1] ^= 1;
        assert_int_equal (store_write (append, 2 * MIB, data + 2 * MIB, MIB,
                                       crcs + 2 * MIB / DIGEST_BLOCK, &err),
                          DFS_EDAMAGED);
        store_abort (&append);
        free (data);
        free (crcs);
        assert_int_equal (storetest_put_wait (&t, 1, 3 * MIB, 1), 0);
        assert_int_equal (storetest_check (&t, 1, 3 * MIB), 0);
        storetest_end (&t);
    }
}

/* --- io_uring --- */

#ifdef HAVE_LIBURING
struct io_uring;
int io_uring_submit (struct io_uring *ring);
static atomic_uint submits;
static atomic_uint refuse_every; /* 0: none */

/* Wraps liburing's function to inject failures. */
int io_uring_submit (struct io_uring *ring)
{
    static int (*real) (struct io_uring *);
    if (!real)
        *(void **)&real = dlsym (RTLD_NEXT, "io_uring_submit");
    unsigned every = atomic_load (&refuse_every);
    return every && atomic_fetch_add (&submits, 1) % every == every - 1 ? -ENOMEM
                                                                        : real (ring);
}

static void *put_some (void *arg)
{
    storetest_t *t = arg;
    uintptr_t codes = 0;
    for (uint64_t i = 0; i < 6; i++)
        codes += storetest_put_wait (t, 10 * (uint64_t)gettid () + i, 3 * MIB, 1) != 0;
    return (void *)codes;
}

/* A write that the kernel refuses must not stay in liburing's queue. It would be
 * submitted with the next write, after its buffer has been reused. */
static void a_write_that_the_kernel_refuses_is_made (void **state)
{
    (void)state;
    storetest_t t;
    pthread_t threads[4];
    storetest_init (&t, 1);
    storetest_open (&t);
    atomic_store (&refuse_every, 5);
    for (size_t i = 0; i < 4; i++)
        assert_int_equal (pthread_create (&threads[i], NULL, put_some, &t), 0);
    for (size_t i = 0; i < 4; i++) {
        void *failed;
        pthread_join (threads[i], &failed);
        assert_null (failed);
    }
    bool used = atomic_load (&submits) > 5;
    dfs_error_t err;
    assert_int_equal (store_scrub (t.store, UINT64_MAX, UINT64_MAX, &err), 1);
    assert_int_equal (storetest_count (&t, DAMAGED), 0);
    assert_int_equal (disk_now (&t).condition, CONDITION_OK);
    storetest_close (&t);
    atomic_store (&refuse_every, 0);
    storetest_end (&t);
    if (!used)
        skip_because ("io_uring is not available");
}
#endif

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (without_descriptors_nothing_is_condemned),
        cmocka_unit_test (a_directory_read_in_part_is_no_store),
        cmocka_unit_test (no_file_is_taken_for_a_new_volume),
        cmocka_unit_test (a_quota_is_a_full_disk),
        cmocka_unit_test (a_batch_written_in_part_hides_no_other),
        cmocka_unit_test (a_chunk_found_after_a_failed_sync_stays),
        cmocka_unit_test (a_small_chunk_is_verified_on_the_disk),
        cmocka_unit_test (wrong_bytes_are_refused),
#ifdef HAVE_LIBURING
        cmocka_unit_test (a_write_that_the_kernel_refuses_is_made),
#endif
    };
    storetest_quiet ();
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("store_errors", tests, NULL, NULL);
}
