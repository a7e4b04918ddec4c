/* SPDX-License-Identifier: MPL-2.0 */
/* Tests that the concurrent lookups of many threads share messages, and that each
 * thread gets its own result. */
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/lib/session/coalesce.h"
#include "common/units.h"
#include "t/unit/client/lib/fake/lib_world.h"

#define THREADS 16
#define ROUNDS  50

static void test_gather (void **state)
{
    coalesce_t gather = {0};
    uint64_t now = 100 * SEC;

    (void)state;
    coalesce_record_reply (&gather, 1 * MS);
    /* Up to three lookups never wait. */
    for (size_t under_way = 0; under_way < 3; under_way++)
        assert_int_equal (coalesce_deadline (&gather, 1, under_way, now, now), 0);
    /* With sixteen callers, twelve lookups wait for each other, but only briefly. */
    assert_int_equal (coalesce_deadline (&gather, 16, 0, now, now), 0);
    assert_int_equal (coalesce_deadline (&gather, 11, 0, now, now), now + MS / 2);
    assert_int_equal (coalesce_deadline (&gather, 12, 4, now, now), 0);
    assert_int_equal (coalesce_deadline (&gather, 1, 0, now - MS / 2, now), 0);
    /* A hundred lookups are sent in several messages. */
    assert_int_equal (coalesce_deadline (&gather, 40, 60, now, now), 0);
    /* After the load ends, a single lookup no longer waits. */
    for (int i = 0; i < 16; i++) {
        coalesce_deadline (&gather, 1, 0, now, now);
        coalesce_record_reply (&gather, 1 * MS);
    }
    assert_int_equal (coalesce_deadline (&gather, 1, 0, now, now), 0);
}

typedef struct asker {
    world_t *world;
    size_t number;
    pthread_t thread;
    atomic_bool ended;
} asker_t;

static dfs_at_t name_of (const asker_t *self, char name[32])
{
    snprintf (name, 32, "/f%zu", self->number);
    return (dfs_at_t){.path = name};
}

/* Looks up the thread's own file by name and by inode, and a missing file. */
static void *ask (void *arg)
{
    asker_t *self = arg;
    dfs_t *dfs = self->world->dfs;
    dfs_attr_t attr, same;
    dfs_error_t err;
    char name[32];
    const dfs_at_t at = name_of (self, name), none = {.path = "/none"};

    for (int i = 0; i < ROUNDS; i++) {
        assert_int_equal (dfs_at_stat (dfs, at, i % 2, &attr, &err), 0);
        assert_int_equal (attr.size, 100 + self->number);
        const dfs_at_t inode = {.inode = attr.inode, .path = ""};
        assert_int_equal (dfs_at_stat (dfs, inode, false, &same, &err), 0);
        assert_int_equal (same.size, attr.size);
        assert_int_equal (dfs_at_stat (dfs, none, false, &same, &err), DFS_ENOENT);
        assert_int_equal (err.code, DFS_ENOENT);
        dfs_file_t *file = dfs_file_open_at (dfs, inode, O_RDONLY, NULL, &err);
        assert_non_null (file);
        assert_int_equal (dfs_file_size (file), attr.size);
        dfs_file_close (&file);
        assert_null (dfs_file_open_at (dfs, none, O_RDONLY, NULL, &err));
        assert_int_equal (err.code, DFS_ENOENT);
    }
    self->ended = true;
    return NULL;
}

static void begin (world_t *world, asker_t *askers, void *(*run) (void *))
{
    char name[32];

    for (size_t i = 0; i < THREADS; i++) {
        askers[i] = (asker_t){.world = world, .number = i};
        free (store (world, name_of (&askers[i], name).path, 100 + i));
    }
    for (size_t i = 0; i < THREADS; i++)
        pthread_create (&askers[i].thread, NULL, run, &askers[i]);
}

static void test_together (void **state)
{
    world_t *world = *state;
    asker_t askers[THREADS];

    const fake_counts_t *counts = &world->fake->counts;
    unsigned stats = counts->stats, opens = counts->opens;
    begin (world, askers, ask);
    for (size_t i = 0; i < THREADS; i++)
        pthread_join (askers[i].thread, NULL);
    assert_true (counts->stats - stats < 3 * THREADS * ROUNDS);
    assert_true (counts->opens - opens < 2 * THREADS * ROUNDS);
}

static void *ask_once (void *arg)
{
    asker_t *self = arg;
    dfs_attr_t attr;
    dfs_error_t err;
    char name[32];

    int rc = dfs_at_stat (self->world->dfs, name_of (self, name), false, &attr, &err);
    assert_int_equal (rc, self->number % 2 ? DFS_ECANCELED : 0);
    self->ended = true;
    return NULL;
}

/* Half of the threads are interrupted before the reply. The others still get their
 * results. */
static void test_given_up (void **state)
{
    world_t *world = *state;
    asker_t askers[THREADS];

    world->fake->knobs.busy_stat = UINT32_MAX;
    begin (world, askers, ask_once);
    for (size_t i = 1; i < THREADS; i += 2) {
        while (!askers[i].ended) {
            dfs_interrupt (world->dfs, askers[i].thread);
            usleep (1000);
        }
        pthread_join (askers[i].thread, NULL);
    }
    for (size_t i = 0; i < THREADS; i += 2) {
        while (!askers[i].ended) {
            world->fake->knobs.busy_stat = 0; /* the fake may be decrementing it */
            usleep (1000);
        }
        pthread_join (askers[i].thread, NULL);
    }
}

/* An unlink lists the client's open files, so it needs no lookup to find out whether
 * its target is open. */
static void test_open_without_a_name (void **state)
{
    world_t *world = *state;
    const fake_counts_t *counts = &world->fake->counts;
    dfs_file_t *files[70];
    char name[32];
    dfs_error_t err;

    for (size_t i = 0; i < 70; i++) {
        snprintf (name, sizeof name, "/f%zu", i);
        files[i] = dfs_file_open_at (world->dfs, (dfs_at_t){0, name}, O_RDWR | O_CREAT,
                                     NULL, &err);
        assert_non_null (files[i]);
        if (i == 0)
            free (store (world, "/closed", 10));
        if (i != 1)
            continue;
        unsigned stats = counts->stats;
        assert_int_equal (
            dfs_at_remove (world->dfs, (dfs_at_t){0, "/closed"}, false, &err), 0);
        assert_int_equal (dfs_at_remove (world->dfs, (dfs_at_t){0, "/f1"}, false, &err),
                          0);
        assert_int_equal (counts->stats, stats);
    }
    unsigned stats = counts->stats;
    /* With too many open files to list, a lookup is needed. */
    assert_int_equal (dfs_at_remove (world->dfs, (dfs_at_t){0, "/f69"}, false, &err),
                      0);
    assert_int_equal (counts->stats, stats + 1);
    /* Closing the two unlinked files releases them in the session. */
    for (size_t i = 0; i < 70; i++) {
        dfs_file_close (&files[i]);
        assert_int_equal (counts->released, (i >= 1) + (i >= 69));
    }
}

int main (void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test (test_gather),
                                       CASE (test_together), CASE (test_given_up),
                                       CASE (test_open_without_a_name)};

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("libdfs: looking at names", tests, NULL, NULL);
}
