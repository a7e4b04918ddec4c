/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the rows of the counter table, and the transport of counters in messages.
 * t/7030-counters.t covers the way from the reply to the user. */
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <setjmp.h>

#include <cmocka.h>

#include "msgs/control.pb-c.h"
#include "msgs/counters.h"

/* The counters whose source has another name. */
static const char renamed[] =
    " chunks_under_replicated=under_replicated chunks_surplus=surplus"
    " chunks_moving=moves chunks_lost=lost repair_no_room=waiting_room"
    " copies_trimmed=trimmed uptime_ns=started reclaim_held=held chunks_free=free"
    " chunks_condemned=condemned copies_dropping=drops chunks_reclaimed=reclaimed"
    " bytes_reclaimed=reclaimed_bytes voter=part log_index=last_index"
    " heard_ago_ns=heard_ns bytes_used=used scrub_passes=passes scrubbed=chunks"
    " scrub_damaged=damaged ";

static void check_source (const char *field, const char *source)
{
    char word[64], pair[160];
    int n;

    for (const char *p = source; *p; p += n) {
        n = 1;
        if (sscanf (p, "%63[A-Za-z0-9_]%n", word, &n) != 1)
            continue;
        snprintf (pair, sizeof pair, " %s=%s ", field, word);
        if (!strcmp (word, field) || !strcmp (word, "ELSEWHERE") ||
            strstr (renamed, pair))
            return;
    }
    fail_msg ("the counter %s has the source %s", field, source);
}

static void no_sources_are_swapped (void **state)
{
    (void)state;
#define CHECK(field, source, ...) check_source (#field, #source);
    CORE_COUNTERS (CHECK)
    CLUSTER_COUNTERS (CHECK)
    BROKER_COUNTERS (CHECK)
    WORKER_COUNTERS (CHECK)
    HEARTBEAT_COUNTERS (CHECK)
}

static bool same (const char *a, const char *b)
{
    return a && b && a[0] && strcmp (a, b) == 0;
}

static void names_keys_and_metrics_are_unique (void **state)
{
    (void)state;
    for (size_t i = 0; i < N_COUNTERS; i++) {
        const counter_row_t *row = &counter_table[i];

        assert_int_equal (counters_find (row->name), i);
        if (row->metric[0] && !row->help[0])
            assert_true (i > 0 && same (row->metric[0], row[-1].metric[0]));
        for (const counter_row_t *other = counter_table; other < row; other++) {
            assert_false (row->scope == other->scope && same (row->key, other->key));
            assert_false (row->help[0] && same (row->metric[0], other->metric[0]));
        }
    }
    assert_int_equal (counters_find ("worker.files"), N_COUNTERS);
}

static void counters_travel_in_fields_or_by_name (void **state)
{
    Dfs__Heartbeat sent = DFS__HEARTBEAT__INIT;
    arena_t *arena = arena_new (1 << 20);
    uint8_t wire[256];

    (void)state;
    counters_set (&sent.base, "cache_hits", 1ULL << 40, arena);
    counters_set (&sent.base, "streams", 1ULL << 40, arena);
    counters_set (&sent.base, "memory", COUNTER_UNSET, arena);
    counters_set (&sent.base, "first", 0, arena);
    counters_set (&sent.base, "second", 1ULL << 41, arena);
    counters_set (&sent.base, "third", COUNTER_UNSET, arena);
    const Dfs__Heartbeat *got = dfs__heartbeat__unpack (
        arena_allocator (arena), dfs__heartbeat__pack (&sent, wire), wire);

    assert_int_equal (got->cache_hits, 1ULL << 40);
    assert_int_equal (got->n_counters, 2);
    assert_int_equal (counters_get (&got->base, "streams"), UINT32_MAX);
    assert_int_equal (counters_get (&got->base, "chunks"), 0);
    assert_int_equal (counters_get (&got->base, "first"), 0);
    assert_int_equal (counters_get (&got->base, "second"), 1ULL << 41);
    assert_int_equal (counters_get (&got->base, "third"), COUNTER_UNSET);
    assert_int_equal (counters_get (&got->base, "memory"), COUNTER_UNSET);
    assert_int_equal (counters_get (&got->base, "trouble"), COUNTER_UNSET);
    arena_destroy (&arena);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (no_sources_are_swapped),
        cmocka_unit_test (names_keys_and_metrics_are_unique),
        cmocka_unit_test (counters_travel_in_fields_or_by_name),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("counters", tests, NULL, NULL);
}
