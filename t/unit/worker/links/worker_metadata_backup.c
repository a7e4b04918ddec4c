/* SPDX-License-Identifier: MPL-2.0 */
/* Tests which requests a worker's metadata backup sends after errors and duplicate
 * replies. */
#include <poll.h>
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <stdint.h>
#include <stdlib.h>
#include <cmocka.h>

#include "common/clock.h"
#include "common/units.h"
#include "msgs/backup/backup.h"
#include "t/lib/remove_tree.h"
#include "worker/links/metadata_backup.h"

static uint8_t cluster[16] = {1};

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
    metadata_backup_t *names = metadata_backup_new (dirs, 1, NULL);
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
    metadata_backup_t *names = metadata_backup_new (dirs, 1, NULL);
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

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (names_are_asked_for_again_soon),
        cmocka_unit_test (the_copy_goes_on_where_it_was),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("worker_names", tests, NULL, NULL);
}
