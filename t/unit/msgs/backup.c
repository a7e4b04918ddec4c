/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the file format of metadata backups: round trips, damage, and resuming a backup
 * that was truncated at any byte. */
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <setjmp.h>

#include <cmocka.h>

#include "msgs/backup/backup.h"

#define STATE (300 * 1000)

static uint8_t cluster[16] = "0123456789abcde";
static uint8_t state[STATE];

static int new_file (void)
{
    char path[] = "/tmp/dfs-backup-XXXXXX";
    int fd = mkstemp (path);

    assert_true (fd >= 0);
    unlink (path);
    return fd;
}

/* Builds a broker's reply with the PIECE at OFFSET of an item that has SIZE bytes. */
static Dfs__BackupReply answer (uint64_t index, uint64_t size, uint64_t offset,
                                const void *piece, size_t len)
{
    Dfs__BackupReply reply = DFS__BACKUP_REPLY__INIT;

    reply.cluster_id.data = cluster;
    reply.cluster_id.len = sizeof cluster;
    reply.index = reply.last = index;
    reply.size = size;
    reply.offset = offset;
    reply.piece.data = (uint8_t *)(uintptr_t)piece;
    reply.piece.len = len;
    return reply;
}

/* Appends the bytes FROM to TO of the namespace copy COPY. */
static void give_state (backup_t *backup, uint64_t copy, size_t from, size_t to)
{
    dfs_error_t err;

    for (size_t n = 70000; from < to; from += n) {
        n = n < to - from ? n : to - from;
        Dfs__BackupReply reply = answer (100, STATE, from, state + from, n);
        reply.has_copy = true;
        reply.copy = copy;
        assert_int_equal (backup_append_reply (backup, &reply, &err), 1);
    }
}

static int give_entry (backup_t *backup, uint64_t index, size_t len, size_t piece)
{
    uint8_t *data = calloc (1, len + 1), *packed = malloc (backup_entry_size (len));
    backup_entry_t entry = {index, 3, len, data};
    size_t size = backup_entry_size (len);
    dfs_error_t err;
    int rc = 0;

    assert_true (data && packed);
    memset (data, (int)index, len);
    backup_entry_put (packed, &entry);
    for (size_t at = 0, n; rc >= 0 && at < size; at += n) {
        n = size - at < piece ? size - at : piece;
        Dfs__BackupReply reply = answer (index, size, at, packed + at, n);
        rc = backup_append_reply (backup, &reply, &err);
    }
    free (data);
    free (packed);
    return rc;
}

typedef struct seen {
    size_t state;
    uint64_t entries, bytes;
} seen_t;

static int see_head (const backup_head_t *head, void *arg, dfs_error_t *err)
{
    (void)err;
    assert_memory_equal (head->cluster_id, cluster, sizeof cluster);
    memset (arg, 0, sizeof (seen_t));
    return 0;
}

static int see_state (const void *data, size_t len, void *arg, dfs_error_t *err)
{
    seen_t *seen = arg;

    (void)err;
    assert_memory_equal (data, state + seen->state, len);
    seen->state += len;
    return 0;
}

static int see_entry (const backup_entry_t *entry, void *arg, dfs_error_t *err)
{
    seen_t *seen = arg;
    const uint8_t *data = entry->data;

    (void)err;
    assert_int_equal (entry->index, 101 + seen->entries);
    for (size_t i = 0; i < entry->len; i++)
        assert_int_equal (data[i], (uint8_t)entry->index);
    seen->entries++;
    seen->bytes += entry->len;
    return 0;
}

static backup_summary_t look (int fd, seen_t *seen)
{
    const backup_visitor_t use = {see_head, see_state, see_entry, seen, NULL};
    backup_summary_t found;
    dfs_error_t err;

    memset (seen, 0, sizeof *seen);
    assert_int_equal (backup_read (fd, &use, &found, &err), 0);
    return found;
}

static void test_whole (void **arg)
{
    backup_t *backup;
    seen_t seen;
    int fd = new_file ();

    (void)arg;
    backup = backup_new (fd);
    give_state (backup, 7, 0, STATE);
    assert_int_equal (backup_index (backup), 100);
    assert_int_equal (give_entry (backup, 101, 50, 100), 0);
    assert_int_equal (give_entry (backup, 102, 0, 100), 0);
    assert_int_equal (give_entry (backup, 103, 1000 * 1000, 512 * 1024), 0);
    assert_int_equal (give_entry (backup, 105, 5, 100),
                      DFS_EPROTO); /* 104 is missing */
    backup_summary_t found = look (fd, &seen);
    assert_int_equal (found.index, 103);
    assert_int_equal (found.cut, 0);
    assert_int_equal (seen.state, STATE);
    assert_int_equal (seen.bytes, 1000 * 1000 + 50);
    backup_destroy (&backup);
    close (fd);
}

/* If the broker fails during the transfer of the namespace, another broker's copy
 * starts from the beginning. */
static void test_other_copy (void **arg)
{
    backup_t *backup;
    Dfs__Backup ask;
    seen_t seen;
    int fd = new_file ();

    (void)arg;
    backup = backup_new (fd);
    give_state (backup, 7, 0, 140000);
    backup_next_request (backup, &ask);
    assert_int_equal (ask.offset, 140000);
    assert_int_equal (look (fd, &seen).index, 0);
    give_state (backup, 8, 0, STATE);
    assert_int_equal (look (fd, &seen).index, 100);
    assert_int_equal (seen.state, STATE);
    backup_destroy (&backup);
    close (fd);
}

/* Wherever the last block is truncated, the earlier blocks stay valid and the backup
 * can resume. */
static void test_cut (void **arg)
{
    backup_t *backup;
    dfs_error_t err;
    seen_t seen;
    int fd = new_file ();

    (void)arg;
    backup = backup_new (fd);
    give_state (backup, 7, 0, STATE);
    assert_int_equal (give_entry (backup, 101, 50, 100), 0);
    uint64_t whole = backup_written (backup);
    for (uint64_t left = 0; left < 64 + 20 + 30; left++) {
        assert_int_equal (give_entry (backup, 102, 30, 100), 0);
        backup_destroy (&backup);
        assert_int_equal (ftruncate (fd, (off_t)(whole + left)), 0);
        assert_int_equal (look (fd, &seen).index, 101);
        backup = backup_resume (fd, &err);
        assert_non_null (backup);
        assert_int_equal (backup_index (backup), 101);
    }
    assert_int_equal (give_entry (backup, 102, 30, 100), 0);
    assert_int_equal (look (fd, &seen).index, 102);
    backup_destroy (&backup);
    close (fd);
}

/* A change to any byte of an entry's block is detected. */
static void test_damage (void **arg)
{
    backup_t *backup;
    seen_t seen;
    int fd = new_file ();
    uint8_t byte;

    (void)arg;
    backup = backup_new (fd);
    give_state (backup, 7, 0, STATE);
    uint64_t whole = backup_written (backup);
    assert_int_equal (give_entry (backup, 101, 50, 100), 0);
    for (uint64_t at = whole; at < backup_written (backup); at++) {
        assert_int_equal (pread (fd, &byte, 1, (off_t)at), 1);
        byte ^= 0x10;
        assert_int_equal (pwrite (fd, &byte, 1, (off_t)at), 1);
        assert_int_equal (look (fd, &seen).index, 100);
        byte ^= 0x10;
        assert_int_equal (pwrite (fd, &byte, 1, (off_t)at), 1);
    }
    assert_int_equal (look (fd, &seen).index, 101);
    backup_destroy (&backup);
    close (fd);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_whole),
        cmocka_unit_test (test_other_copy),
        cmocka_unit_test (test_cut),
        cmocka_unit_test (test_damage),
    };

    for (size_t i = 0; i < sizeof state; i++)
        state[i] = (uint8_t)(i * 7 + i / 251);
    return cmocka_run_group_tests_name ("backup", tests, NULL, NULL);
}
