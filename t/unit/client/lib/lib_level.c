/* SPDX-License-Identifier: MPL-2.0 */
/* Tests that libdfs refuses requests that an older broker does not support, because
 * that broker would silently skip the unknown fields. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/ask.h"
#include "msgs/level.h"
#include "t/unit/client/lib/fake/lib_world.h"

/* Replaces msgs/level_rows.c, and declares some requests and one operation as level
 * 2. */
const level_field_t level_fields[] = {
    {&dfs__envelope__descriptor, "list", 2},
    {&dfs__envelope__descriptor, "open", 2},
    {&dfs__envelope__descriptor, "fetch", 2},
    {&dfs__op__descriptor, "symlink", 2},
    {&dfs__stat__descriptor, "paths", LEVEL_PROGRAM | 2},
};
const size_t level_n_fields = sizeof level_fields / sizeof level_fields[0];
const level_value_t level_values[] = {{&dfs__role__descriptor, "none", 1}};
const size_t level_n_values = 0;

static int entry (const char *path, const dfs_stat_t *st, void *arg)
{
    (void)path;
    (void)st;
    ++*(int *)arg;
    return 0;
}

static void test_older_broker (void **state)
{
    world_t *world = *state;
    dfs_error_t err = {0};
    int n = 0;

    world->fake->knobs.old = 1;
    fake_restart_now (world->fake);
    assert_int_equal (dfs_mkdir (world->dfs, "/d", 0755, false, &err), 0);
    unsigned applied = world->fake->counts.applied;
    assert_int_equal (dfs_symlink (world->dfs, "d", "/l", false, &err), DFS_EVERSION);
    assert_non_null (strstr (err.text, "Op.symlink) needs format level 2"));
    assert_int_equal (dfs_list (world->dfs, "/", NULL, entry, &n, &err), DFS_EVERSION);
    assert_non_null (strstr (err.text, "Envelope.list) needs format level 2"));
    assert_int_equal (n, 0);
    dfs_stat_t st;
    assert_int_equal (dfs_stat (world->dfs, "/d", true, &st, &err), DFS_EVERSION);
    assert_non_null (strstr (err.text, "Stat.paths) needs format level 2"));
    assert_int_equal (world->fake->counts.applied, applied);
    put_and_compare (world, 300000); /* the handle still works */

    world->fake->knobs.old = 0;
    fake_restart_now (world->fake);
    /* This request makes the client notice the new broker; until then it would still
     * refuse. */
    assert_int_equal (dfs_mkdir (world->dfs, "/e", 0755, false, &err), 0);
    assert_int_equal (dfs_symlink (world->dfs, "d", "/l", false, &err), 0);
    assert_int_equal (dfs_list (world->dfs, "/", NULL, entry, &n, &err), 0);
    assert_int_equal (n, 12);
}

/* The check also applies to the Open and Fetch requests that several reads share. */
static void test_older_broker_read (void **state)
{
    world_t *world = *state;
    dfs_error_t err = {0};
    dfs_get_item_t item;
    char byte;

    free (store (world, "/f", 300000));
    dfs_file_t *file = dfs_file_open (world->dfs, "/f", &err);
    assert_non_null (file);
    world->fake->knobs.old = 1;
    fake_restart_now (world->fake);
    assert_int_equal (dfs_mkdir (world->dfs, "/d", 0755, false, &err), 0);
    assert_int_equal (get_one (world, "/f", path_in (world, "out"), &item),
                      DFS_EVERSION);
    assert_non_null (strstr (item.error.text, "Envelope.open) needs format level 2"));
    assert_int_equal (dfs_file_read (file, &byte, 1, 0, &err), DFS_EVERSION);
    assert_non_null (strstr (err.text, "Envelope.fetch) needs format level 2"));
    dfs_file_close (&file);
}

static void test_superseded_broker (void **state)
{
    world_t *world = *state;
    dfs_error_t err = {0};

    assert_int_equal (dfs_mkdir (world->dfs, "/d", 0755, false, &err), 0);
    world->fake->knobs.superseded = 3;
    fake_restart_now (world->fake);
    assert_int_equal (dfs_mkdir (world->dfs, "/e", 0755, false, &err), 0);
    assert_int_equal (world->fake->knobs.superseded, 0); /* all three were refused */
}

static void test_wrong_reply (void **state)
{
    world_t *world = *state;
    Dfs__MomentReply *reply = MESSAGE (MomentReply, moment_reply);

    assert_int_equal (client_ask (world->dfs, MESSAGE (Moment, moment), &reply, NULL),
                      DFS_EPROTO);
    assert_null (reply);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        CASE (test_older_broker), CASE (test_superseded_broker),
        CASE (test_wrong_reply), CASE (test_older_broker_read)};

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("libdfs: levels", tests, NULL, NULL);
}
