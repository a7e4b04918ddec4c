/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the LMDB wrapper: readers in other processes, full disks and the order of
 * keys. */
#include <fcntl.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>
#include <cmocka.h>

#include "common/kv_private.h"
#include "common/rng.h"
#include "common/units.h"
#include "t/lib/seeds.h"
#include "t/lib/skip.h"

#define MAP GIB

static const char *const tables[] = {"a"};
static bool own_mounts;

static void clean (const char *dir)
{
    char path[100];
    kv_forget (dir, NULL);
    snprintf (path, sizeof path, "%s/data.mdb", dir);
    unlink (path);
    snprintf (path, sizeof path, "%s/lock.mdb", dir);
    unlink (path);
}

/* Writes N values of LEN bytes, each filled with FILL, in one transaction. */
static int write_some (kv_t *kv, unsigned n, size_t len, int fill, dfs_error_t *err)
{
    uint8_t *value = malloc (len);
    int rc = 0;
    assert_non_null (value);
    memset (value, fill, len);
    kv_txn_t *txn = kv_begin (kv, true, err);
    assert_non_null (txn);
    for (unsigned i = 0; rc == 0 && i < n; i++)
        rc = kv_put (kv, txn, 0, &i, sizeof i, value, len, err);
    if (rc == 0)
        rc = kv_commit (kv, &txn, err);
    else
        kv_abort (&txn);
    free (value);
    return rc;
}

/* The body of a reader process. Returns 0 if the value that it reads stays unchanged
 * until its transaction ends. */
static int reader (const char *dir, const int go[2], const int told[2])
{
    char byte;
    const void *value;
    const unsigned key = 0;
    size_t len;
    if (read (go[0], &byte, 1) != 1)
        return 2;
    kv_t *kv = kv_open (dir, tables, 1, MAP, KV_READONLY, NULL);
    kv_txn_t *txn = kv ? kv_begin (kv, false, NULL) : NULL;
    if (!txn || kv_get (kv, txn, 0, &key, sizeof key, &value, &len, NULL) != 1)
        return 3;
    if (write (told[1], "r", 1) != 1 || read (go[0], &byte, 1) != 1)
        return 4;
    const uint8_t *bytes = value;
    for (size_t i = 0; i < len; i++)
        if (bytes[i] != 1)
            return 1;
    return 0;
}

/* A writer reuses free pages, so it must know about the readers in all processes. */
static void a_reader_keeps_what_it_reads (void **state)
{
    (void)state;
    char dir[] = "/tmp/dfs-kv-XXXXXX";
    int go[2], told[2], status;
    char byte;
    dfs_error_t err;
    assert_non_null (mkdtemp (dir));
    assert_int_equal (pipe (go), 0);
    assert_int_equal (pipe (told), 0);
    pid_t pid = fork ();
    if (pid == 0)
        _exit (reader (dir, go, told));
    kv_t *kv = kv_open (dir, tables, 1, MAP, 0, &err);
    assert_non_null (kv);
    assert_int_equal (write_some (kv, 20, 5000, 1, &err), 0);
    assert_int_equal (write (go[1], "w", 1), 1);
    assert_int_equal (read (told[0], &byte, 1), 1);
    for (int i = 2; i < 30; i++)
        assert_int_equal (write_some (kv, 20, 5000, i, &err), 0);
    assert_int_equal (write (go[1], "w", 1), 1);
    assert_int_equal (waitpid (pid, &status, 0), pid);
    assert_true (WIFEXITED (status));
    assert_int_equal (WEXITSTATUS (status), 0);
    kv_close (&kv);
    for (int i = 0; i < 2; i++) {
        close (go[i]);
        close (told[i]);
    }
    clean (dir);
    assert_int_equal (rmdir (dir), 0);
}

/* A killed reader leaves its slot in the lock file, which must not prevent the reuse of
 * pages. */
static void a_killed_reader_keeps_nothing (void **state)
{
    (void)state;
    char dir[] = "/tmp/dfs-kv-XXXXXX";
    int go[2], told[2];
    char byte;
    dfs_error_t err;
    MDB_envinfo info;
    assert_non_null (mkdtemp (dir));
    assert_int_equal (pipe (go), 0);
    assert_int_equal (pipe (told), 0);
    pid_t pid = fork ();
    if (pid == 0)
        _exit (reader (dir, go, told));
    kv_t *kv = kv_open (dir, tables, 1, MAP, 0, &err);
    assert_non_null (kv);
    assert_int_equal (write_some (kv, 20, 5000, 1, &err), 0);
    assert_int_equal (write (go[1], "w", 1), 1);
    assert_int_equal (read (told[0], &byte, 1), 1);
    assert_int_equal (kill (pid, SIGKILL), 0);
    assert_int_equal (waitpid (pid, NULL, 0), pid);
    for (int i = 2; i < 100; i++)
        assert_int_equal (write_some (kv, 20, 5000, i, &err), 0);
    assert_int_equal (mdb_env_info (kv_env (kv), &info), 0);
    assert_in_range (info.me_last_pgno, 40, 400); /* 4000 without reuse */
    kv_close (&kv);
    for (int i = 0; i < 2; i++) {
        close (go[i]);
        close (told[i]);
    }
    clean (dir);
    assert_int_equal (rmdir (dir), 0);
}

/* --- a file system of 32 MiB --- */

static void small (char dir[64])
{
    strcpy (dir, "/tmp/dfs-kv-XXXXXX");
    assert_non_null (mkdtemp (dir));
    if (!own_mounts || mount ("tmpfs", dir, "tmpfs", 0, "size=32m") < 0) {
        rmdir (dir);
        skip_because ("mounting a tmpfs needs root with CAP_SYS_ADMIN");
    }
}

static void end_small (const char *dir)
{
    assert_int_equal (umount2 (dir, MNT_DETACH), 0);
    assert_int_equal (rmdir (dir), 0);
}

/* Fills the file system with another file until only LEFT bytes are free. */
static void fill (const char *dir, off_t left)
{
    static const uint8_t page[4096] = {1};
    char path[100];
    snprintf (path, sizeof path, "%s/foreign", dir);
    int fd = open (path, O_CREAT | O_WRONLY | O_APPEND, 0600);
    assert_true (fd >= 0);
    while (write (fd, page, sizeof page) > 0)
        continue;
    off_t size = lseek (fd, 0, SEEK_END);
    assert_int_equal (ftruncate (fd, size > left ? size - left : 0), 0);
    close (fd);
}

/* LMDB reports a short write as EIO, which must not be mistaken for a failed disk. */
static void a_full_disk_is_no_broken_one (void **state)
{
    (void)state;
    char dir[64];
    dfs_error_t err;
    small (dir);
    kv_t *kv = kv_open (dir, tables, 1, MAP, 0, &err);
    assert_non_null (kv);
    assert_int_equal (write_some (kv, 10, 1000, 1, &err), 0);
    for (off_t left = 0; left < 40 * 4096; left += 3 * 4096) {
        fill (dir, left);
        assert_int_equal (write_some (kv, 1000, 3000, 2, &err), DFS_ENOSPC);
    }
    kv_close (&kv);
    end_small (dir);
}

/* Preallocated space stays usable after other files have filled the disk. */
static void room_ahead_is_kept (void **state)
{
    (void)state;
    enum { N = 1000, LEN = 3000 };
    char dir[64];
    dfs_error_t err;
    small (dir);
    kv_t *kv = kv_open (dir, tables, 1, MAP, 0, &err);
    assert_non_null (kv);
    assert_int_equal (write_some (kv, 1, 100, 1, &err), 0);
    assert_true (kv_ahead (kv, 8 * MIB) >= 8 * MIB);
    fill (dir, 0);
    assert_int_equal (write_some (kv, N, LEN, 2, &err), 0);
    uint64_t left = kv_ahead (kv, 8 * MIB);
    assert_in_range (left, 1 * MIB, 5 * MIB);
    kv_close (&kv);
    /* The preallocation survives a reopen. */
    kv = kv_open (dir, tables, 1, MAP, 0, &err);
    assert_non_null (kv);
    assert_in_range (kv_ahead (kv, 8 * MIB), left - MIB / 2, left + MIB / 2);
    kv_close (&kv);
    end_small (dir);
}

/* Our comparison must match LMDB's default order, because any release may have created
 * the tables. */
static void keys_sort_as_lmdb_sorts_them (void **state)
{
    static const uint8_t letters[] = {0, 0x7f, 0x80, 0xff};
    char dir[] = "/tmp/dfs-kv-XXXXXX";
    dfs_error_t err = {0};
    MDB_dbi plain;
    rng_t rng;
    (void)state;
    assert_non_null (mkdtemp (dir));
    kv_t *kv = kv_open (dir, tables, 1, MAP, 0, &err);
    assert_non_null (kv);
    kv_txn_t *txn = kv_begin (kv, false, &err);
    assert_int_equal (mdb_dbi_open (txn->mdb, NULL, 0, &plain), 0);
    rng_seed (&rng, seeds_single (1));
    for (int i = 0; i < 100000; i++) {
        uint8_t one[20], other[sizeof one];
        size_t same = rng_below (&rng, sizeof one + 1);
        for (size_t k = 0; k < sizeof one; k++) {
            one[k] = letters[rng_below (&rng, sizeof letters)];
            other[k] = k < same ? one[k] : letters[rng_below (&rng, sizeof letters)];
        }
        const MDB_val a = {1 + rng_below (&rng, sizeof one), one};
        const MDB_val b = {1 + rng_below (&rng, sizeof one), other};
        int ours = mdb_cmp (txn->mdb, kv_dbi (kv, 0), &a, &b);
        int theirs = mdb_cmp (txn->mdb, plain, &a, &b);
        assert_int_equal (ours < 0, theirs < 0);
        assert_int_equal (ours > 0, theirs > 0);
    }
    kv_abort (&txn);
    kv_close (&kv);
    clean (dir);
    assert_int_equal (rmdir (dir), 0);
}

static void a_full_map_is_reported_and_grows_on_reopening (void **state)
{
    char dir[] = "/tmp/dfs-kv-XXXXXX";
    dfs_error_t err = {0};
    (void)state;
    assert_non_null (mkdtemp (dir));
    kv_t *kv = kv_open (dir, tables, 1, 4 * MIB, 0, &err);
    assert_int_equal (write_some (kv, 1, 3 * MIB, 1, &err), DFS_OK);
    assert_int_equal (write_some (kv, 1, 2 * MIB, 2, &err), DFS_EROFS);
    assert_non_null (strstr (err.text, "restart the node"));
    kv_close (&kv);
    kv = kv_open (dir, tables, 1, 4 * MIB, 0, &err);
    assert_int_equal (write_some (kv, 1, 2 * MIB, 2, &err), DFS_OK);
    kv_close (&kv);
    clean (dir);
    assert_int_equal (rmdir (dir), 0);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (a_reader_keeps_what_it_reads),
        cmocka_unit_test (a_killed_reader_keeps_nothing),
        cmocka_unit_test (a_full_disk_is_no_broken_one),
        cmocka_unit_test (room_ahead_is_kept),
        cmocka_unit_test (a_full_map_is_reported_and_grows_on_reopening),
        cmocka_unit_test (keys_sort_as_lmdb_sorts_them),
    };
    /* In a private mount namespace, our mounts disappear with the process. */
    own_mounts = unshare (CLONE_NEWNS) == 0 &&
                 mount (NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0;
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("kv", tests, NULL, NULL);
}
