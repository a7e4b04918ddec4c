/* SPDX-License-Identifier: MPL-2.0 */
/* Tests which log entries may travel as datagrams. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include "broker/journal/raft/raft_private.h"
#include "broker/journal/transport/datagrams.h"

#include <cmocka.h> /* last, because it defines the macro fail */

enum { LARGE = 10, ENTRIES = 2000 };

static raft_driver_t driver;
static bool datagram;

static void on_send (uint64_t to, const void *bytes, size_t len, void *arg)
{
    (void)to;
    (void)bytes;
    (void)arg;
    datagram = raft_driver_fits_datagram (&driver);
    assert_true (!datagram || len <= DATAGRAM_MAX);
}

static bool sent_as_datagram (uint64_t index)
{
    const struct raft_message message = {
        .type = RAFT_APPEND_ENTRIES,
        .server_id = 2,
        .append_entries = {.prev_log_index = index - 1, .n_entries = 1}};

    driver_send_message (&driver, &message);
    return datagram;
}

static void reply (uint64_t last, uint64_t rejected)
{
    const struct raft_append_entries_result result = {.rejected = rejected,
                                                      .last_log_index = last};

    driver_landed (&driver, 2, &result);
}

static void datagrams_keep_the_order_and_are_never_repeated (void **state)
{
    static const char data[ENTRIES];
    (void)state;
    driver.config =
        (raft_driver_config_t){.flight_bytes = 1 << 20, .ops.send = on_send};
    driver.early = ENTRIES;
    driver.tail.first = 1;
    for (uint32_t i = 1; i <= ENTRIES; i++)
        raft_tail_push (&driver.tail, &(wal_entry_t){i, 1, RECORD_COMMAND,
                                                     i == LARGE ? ENTRIES : i, data});
    for (uint64_t i = 1; i <= 5; i++) /* a burst */
        assert_int_equal (sent_as_datagram (i), i < 5);
    reply (4, 0);
    assert_false (sent_as_datagram (6)); /* entry 5 may still be on the connection */
    reply (6, 0);
    assert_true (sent_as_datagram (7));
    reply (6, 7);
    assert_false (sent_as_datagram (7));
    driver_peer (&driver, 2)->received = 7;
    assert_true (sent_as_datagram (8));
    assert_true (sent_as_datagram (9));
    assert_false (sent_as_datagram (LARGE));
    for (uint64_t i = LARGE + 1; i <= ENTRIES; i++) { /* on_send checks each size */
        reply (i - 1, 0);
        assert_true (sent_as_datagram (i) || i > 900);
    }
    free (driver_peer (&driver, 2)->flights);
    raft_tail_release (&driver.tail);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (datagrams_keep_the_order_and_are_never_repeated),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("raft_send", tests, NULL, NULL);
}
