/* SPDX-License-Identifier: MPL-2.0 */
/* Tests which requests a worker's metadata backup sends after errors and duplicate
 * replies, and how it repairs its files. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <setjmp.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <cmocka.h>

#include "common/clock.h"
#include "common/io.h"
#include "common/units.h"
#include "msgs/backup/backup.h"
#include "msgs/mark.h"
#include "t/lib/remove_tree.h"
#include "worker/links/metadata_backup.h"

static uint8_t cluster[16] = {1};

static metadata_backup_t *open_labeled (const char *const *dirs)
{
    const mark_t mark = {.role = "worker", .node = "w1"};

    assert_int_equal (mark_create (*dirs, &mark, NULL), DFS_OK);
    return metadata_backup_new (dirs, 1, NULL);
}

static bool asks_in_time (metadata_backup_t *names, Dfs__Backup *ask)
{
    bool asked = false;
    for (int i = 0; i < 30000 && !asked; i++) {
        asked = metadata_backup_next_request (names, clock_mono (), ask);
        poll (NULL, 0, 10);
    }
    return asked;
}

static Dfs__BackupReply new_reply (uint64_t index, uint64_t last)
{
    Dfs__BackupReply reply = DFS__BACKUP_REPLY__INIT;
    reply.cluster_id.data = cluster;
    reply.cluster_id.len = sizeof cluster;
    reply.index = index;
    reply.last = last;
    return reply;
}

/* While a cluster starts, briefly no broker serves. The worker must retry soon, or the
 * changes of the next minute would be in no backup if the brokers lost their disks. */
static void names_are_asked_for_again_soon (void **state)
{
    (void)state;
    char dir[] = "/tmp/worker-names-XXXXXX";
    const char *dirs[] = {dir};
    Dfs__Backup ask;
    Dfs__BackupReply reply = new_reply (0, 0);
    assert_non_null (mkdtemp (dir));
    metadata_backup_t *names = open_labeled (dirs);
    assert_non_null (names);
    assert_true (asks_in_time (names, &ask));
    reply.has_code = true;
    reply.code = DFS_ENOTLEADER;
    metadata_backup_reply (names, &reply);
    assert_true (asks_in_time (names, &ask));
    metadata_backup_source_changed (names); /* the old leader will never reply */
    assert_true (asks_in_time (names, &ask));
    metadata_backup_destroy (&names);
    remove_tree (dir);
}

static void give_state (metadata_backup_t *names, uint64_t index)
{
    static uint8_t state[] = "all that there is";
    Dfs__BackupReply reply = new_reply (index, index);
    reply.has_copy = true;
    reply.copy = 7;
    reply.size = reply.piece.len = sizeof state;
    reply.piece.data = state;
    metadata_backup_reply (names, &reply);
}

/* Delivers the entries FIRST and SECOND from a broker whose log ends at LAST. */
static void give_entries (metadata_backup_t *names, uint64_t first, uint64_t second,
                          uint64_t last)
{
    uint8_t packed[100];
    Dfs__BackupReply reply = new_reply (second, last);
    uint8_t *end = backup_entry_put (packed, &(backup_entry_t){first, 1, 5, "first"});
    end = backup_entry_put (end, &(backup_entry_t){second, 1, 6, "second"});
    reply.size = reply.piece.len = (size_t)(end - packed);
    reply.piece.data = packed;
    metadata_backup_reply (names, &reply);
}

/* Replies can be duplicated, because a broker that copies a large state for a minute is
 * asked again meanwhile, and writes can fail on a full disk. The backup must resume
 * after its last entry, or it would be out of date when it is needed. */
static void the_copy_goes_on_where_it_was (void **state)
{
    (void)state;
    char dir[] = "/tmp/worker-names-XXXXXX";
    const char *dirs[] = {dir};
    Dfs__Backup ask;
    assert_non_null (mkdtemp (dir));
    metadata_backup_t *names = open_labeled (dirs);
    assert_non_null (names);
    assert_true (asks_in_time (names, &ask));
    assert_int_equal (ask.after, 0);
    give_state (names, 100);
    give_state (names, 100);
    assert_true (asks_in_time (names, &ask));
    assert_int_equal (ask.after, 100);
    give_entries (names, 101, 102, 200);
    give_entries (names, 101, 102, 200);
    assert_true (asks_in_time (names, &ask));
    assert_int_equal (ask.after, 102);
    give_entries (names, 103, 104, 104);      /* the backup is complete */
    assert_true (asks_in_time (names, &ask)); /* this confirms the first copy */
    assert_int_equal (ask.after, 104);
    give_entries (names, 105, 106, 106);
    while (metadata_backup_busy (names))
        poll (NULL, 0, 10);
    give_entries (names, 107, 108, 200);
    while (!metadata_backup_busy (names))
        poll (NULL, 0, 10);
    give_entries (names, 109, 111, 200); /* cannot be written */
    while (metadata_backup_busy (names))
        poll (NULL, 0, 10);
    assert_true (metadata_backup_next_request (names, clock_mono () + 2 * SEC,
                                               &ask)); /* it retries soon */
    assert_int_equal (ask.after, 108);
    metadata_backup_destroy (&names);
    remove_tree (dir);
}

/* --- faults of the files --- */

enum fault { FLIP_STATE, FLIP_END, TRUNCATE, DELETE, REPLACE, FAULTS };

static const char *file_in (const char *dir, const char *name)
{
    static char path[100];

    snprintf (path, sizeof path, "%s/%s", dir, name);
    return path;
}

static void damage (const char *path, enum fault fault)
{
    const int fd = open (path, O_RDWR);
    const off_t size = lseek (fd, 0, SEEK_END);

    assert_true (size > 170);
    if (fault == FLIP_STATE || fault == FLIP_END)
        assert_int_equal (pwrite (fd, "!", 1, fault == FLIP_END ? size - 1 : 165), 1);
    else
        assert_int_equal (fault == TRUNCATE ? ftruncate (fd, size - 2) : unlink (path),
                          0);
    if (fault == REPLACE)
        close (creat (path, 0600));
    close (fd);
}

/* Returns the last index of an intact backup, or 0. */
static uint64_t index_of (const char *path)
{
    const int fd = open (path, O_RDONLY);
    backup_summary_t found;
    dfs_error_t err;
    const int rc = backup_read (fd, &(backup_visitor_t){0}, &found, &err);

    close (fd);
    return rc < 0 || found.cut ? 0 : found.index;
}

/* Waits until the last reply is processed, and skips the delay of the next request. */
static uint64_t next_position (metadata_backup_t *names)
{
    Dfs__Backup ask;
    const uint64_t far = UINT64_MAX / 2;

    while (!metadata_backup_next_request (names, far, &ask))
        poll (NULL, 0, 1);
    return ask.after;
}

/* Plays a broker whose log ends at the even index LAST, until the backup has it all. */
static void serve (metadata_backup_t *names, uint64_t last)
{
    for (uint64_t after = metadata_backup_position (names); after != last;
         after = next_position (names))
        if (after == 0)
            give_state (names, last - 2);
        else
            give_entries (names, after + 1, after + 2, last);
}

static void begin_renewal (metadata_backup_t *names)
{
    Dfs__BackupReply reply = new_reply (0, 0);

    reply.has_code = true;
    reply.code = DFS_EPRUNED;
    metadata_backup_reply (names, &reply);
    assert_int_equal (next_position (names), 0);
}

static void damaged_files_are_replaced (void **state)
{
    char dir[] = "/tmp/worker-names-XXXXXX";
    const char *dirs[] = {mkdtemp (dir)};
    metadata_backup_t *names = open_labeled (dirs);
    uint64_t last = 100;
    dfs_error_t err;

    (void)state;
    next_position (names);
    serve (names, last);
    for (enum fault fault = 0; fault < FAULTS; fault++) {
        const uint64_t earlier = last;

        /* A new file that is damaged replaces nothing. */
        begin_renewal (names);
        give_state (names, last);
        next_position (names);
        damage (file_in (dir, "names.part"), fault);
        give_entries (names, last + 1, last + 2, last + 2);
        assert_int_equal (next_position (names), earlier);
        assert_int_equal (index_of (file_in (dir, "names")), earlier);

        begin_renewal (names);
        serve (names, last += 10);
        damage (file_in (dir, "names"), fault);
        give_entries (names, last + 1, last + 2, last + 2);
        assert_true (next_position (names) < last);
        assert_true (metadata_backup_fails (names, &err));
        serve (names, last += 10);
        serve (names, last += 2);
        assert_false (metadata_backup_fails (names, &err));
        assert_int_equal (index_of (file_in (dir, "names")), last);
        assert_int_equal (index_of (file_in (dir, "names.previous")), earlier);
    }
    damage (file_in (dir, "names.previous"), TRUNCATE);
    serve (names, last + 2);
    assert_int_equal (access (file_in (dir, "names.previous"), F_OK), -1);
    metadata_backup_destroy (&names);
    remove_tree (dir);
}

static atomic_bool syncs_fail;

static int fail_sync (enum io_op op, int, const char *, const char *, uint64_t,
                      uint64_t, const struct iovec *, int, void *)
{
    return syncs_fail && op == IO_FDATASYNC ? EIO : 0;
}

static void an_unsynced_file_replaces_nothing (void **)
{
    char dir[] = "/tmp/worker-names-XXXXXX";
    const char *dirs[] = {mkdtemp (dir)};
    metadata_backup_t *names = open_labeled (dirs);

    next_position (names);
    serve (names, 100);
    begin_renewal (names);
    give_state (names, 100);
    next_position (names);
    syncs_fail = true;
    give_entries (names, 101, 102, 102);
    const uint64_t position = next_position (names);
    syncs_fail = false;
    assert_int_equal (position, 100);
    assert_int_equal (index_of (file_in (dir, "names")), 100);
    metadata_backup_destroy (&names);
    remove_tree (dir);
}

int main (void)
{
    static const io_hook_t hook = {.before = fail_sync};
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (names_are_asked_for_again_soon),
        cmocka_unit_test (the_copy_goes_on_where_it_was),
        cmocka_unit_test (damaged_files_are_replaced),
        cmocka_unit_test (an_unsynced_file_replaces_nothing),
    };
    io_set_hook (&hook);
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("worker_names", tests, NULL, NULL);
}
