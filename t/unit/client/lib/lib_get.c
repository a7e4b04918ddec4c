/* SPDX-License-Identifier: MPL-2.0 */
/* get and listings of libdfs against a cluster that misbehaves on purpose. */
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "msgs/reason.h"
#include "t/unit/client/lib/fake/lib_world.h"

static void get_and_compare (world_t *world, size_t len)
{
    uint8_t *data = store (world, "/f", len);
    dfs_get_item_t item;
    int rc = get_one (world, "/f", path_in (world, "out"), &item);
    if (rc < 0)
        print_error ("%s: %s\n", dfs_error_name (rc), item.error.text);
    assert_int_equal (rc, 0);
    assert_file (path_in (world, "out"), data, len);
    assert_int_equal (item.size, len);
    assert_tidy (world);
    free (data);
}

static void test_get_sizes (void **state)
{
    static const size_t sizes[] = {0, 1, 65536, 262144, 262145, 10 * 262144 + 17};
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++)
        get_and_compare (*state, sizes[i]);
}

static void test_get_disorder (void **state)
{
    world_t *world = *state;
    world->fake->knobs.reverse = 1;
    world->fake->knobs.twice = 1;
    world->fake->knobs.frame_size = 65536;
    get_and_compare (world, 9 * 262144 + 1);
}

static void test_get_damaged (void **state)
{
    world_t *world = *state;
    world->fake->knobs.damage = 1;
    world->fake->knobs.refuse = 2;
    get_and_compare (world, 9 * 262144 + 1);
    assert_true (world->warnings >= 3); /* a line for each bad replica that was met */
}

/* A bad line, not bad replicas, also when all workers are away afterwards. */
static void test_get_spoilt (void **state)
{
    world_t *world = *state;
    world->fake->knobs.spoil = 12;
    world->fake->knobs.away = 9;
    get_and_compare (world, 262144);
}

/* Workers that get no turn on a busy machine are taken for dead: what is being read
 * goes on when they are back. */
static void test_get_taken_for_dead (void **state)
{
    world_t *world = *state;
    world->fake->knobs.dead = 20;
    get_and_compare (world, (size_t)300 * 262144);
    assert_true (world->fake->knobs.dead <= 0);
}

static void test_get_no_replica (void **state)
{
    world_t *world = *state;
    dfs_get_item_t item;
    free (store (world, "/f", 262144 * 3));
    world->fake->knobs.damage = 7;
    assert_int_equal (get_one (world, "/f", path_in (world, "out"), &item),
                      DFS_EDAMAGED);
    assert_int_equal (access (path_in (world, "out"), F_OK), -1);
    assert_tidy (world);
}

/* The client must learn which workers have refused, or it asks until its timeout. */
static void test_get_refusal_overtakes (void **state)
{
    world_t *world = *state;
    dfs_get_item_t item;
    free (store (world, "/f", 262144));
    world->fake->knobs.refuse = 7;
    world->fake->knobs.overtake = 1;
    assert_int_equal (get_one (world, "/f", path_in (world, "out"), &item),
                      DFS_EDAMAGED);
    assert_tidy (world);
}

static void test_get_late (void **state)
{
    world_t *world = *state;
    world->fake->knobs.silent = 1;
    get_and_compare (world, 6 * 262144);
    /* which the fake may read when all is there */
    for (int i = 0; i < 60000 && world->fake->counts.cancels == 0; i++)
        usleep (10000);
    assert_true (world->fake->counts.cancels > 0);
    /* Those of the silent worker were asked of another one too. */
    assert_true (world->fake->counts.seconds > 0);
}

/* A slow start raises the adaptive retry limit above the timeout. The client must still
 * reach the third replica when both the first and the hedged request get no data. */
static void test_get_retries_before_timeout (void **state)
{
    world_t *world = *state;
    dfs_options_t options = {.config = world->fake->config, .timeout_ms = 20000};

    dfs_close (&world->dfs);
    world->dfs = dfs_open (&options, NULL);
    assert_non_null (world->dfs);
    world->fake->knobs.fetch_delay_us = 1200000;
    world->fake->knobs.silent = 1 | 2;
    get_and_compare (world, 3 * 262144);
}

static void test_get_stream_ends (void **state)
{
    world_t *world = *state;
    world->fake->knobs.hang_up = 3;
    get_and_compare (world, 60 * 262144);
}

static void test_get_ranges (void **state)
{
    world_t *world = *state;
    size_t len = 3 * 262144 + 100;
    uint8_t *data = store (world, "/f", len);
    static const uint64_t ranges[][2] = {
        {0, 1},        {5, 70000},      {262140, 8}, {65536, 65536}, {3 * 262144, 500},
        {99999999, 5}, {100000, 600000}};
    dfs_error_t err;

    for (size_t i = 0; i < sizeof ranges / sizeof *ranges; i++) {
        uint64_t at = ranges[i][0] < len ? ranges[i][0] : len;
        uint64_t n = ranges[i][1] < len - at ? ranges[i][1] : len - at;
        dfs_get_item_t item = {.source = "/f",
                               .dest = path_in (world, "out"),
                               .fd = -1,
                               .offset = ranges[i][0],
                               .length = ranges[i][1]};
        assert_int_equal (dfs_get (world->dfs, &item, 1, NULL, &err), 0);
        assert_int_equal (item.size, n);
        assert_file (item.dest, data + at, n);
    }
    dfs_file_t *file = dfs_file_open (world->dfs, "/f", &err);
    assert_non_null (file);
    assert_int_equal (dfs_file_size (file), len);
    uint8_t *buf = malloc (len + 10);
    for (size_t i = 0; i < sizeof ranges / sizeof *ranges; i++) {
        uint64_t at = ranges[i][0] < len ? ranges[i][0] : len;
        uint64_t n = ranges[i][1] < len - at ? ranges[i][1] : len - at;
        assert_int_equal (dfs_file_read (file, buf, ranges[i][1], ranges[i][0], &err),
                          n);
        assert_memory_equal (buf, data + at, n);
    }
    world->fake->knobs.extent_page =
        1; /* the list has to be asked for again and again */
    dfs_file_close (&file);
    file = dfs_file_open (world->dfs, "/f", &err);
    assert_int_equal (dfs_file_read (file, buf, 50, 2 * 262144 + 7, &err), 50);
    assert_memory_equal (buf, data + 2 * 262144 + 7, 50);
    assert_int_equal (dfs_file_read (file, buf, len, 3, &err), len - 3);
    assert_memory_equal (buf, data + 3, len - 3);
    dfs_file_close (&file);
    free (buf);
    free (data);
}

static void test_get_to_fd_in_order (void **state)
{
    world_t *world = *state;
    size_t len = 20 * 262144 + 3;
    uint8_t *data = store (world, "/f", len);
    dfs_error_t err;
    char *path = path_in (world, "out");
    int fd = open (path, O_WRONLY | O_CREAT | O_APPEND, 0600);
    dfs_get_item_t items[2] = {
        {.source = "/f", .fd = fd, .length = UINT64_MAX},
        {.source = "/f", .fd = fd, .offset = 7, .length = 300000},
    };

    world->fake->knobs.silent = 1; /* the first of three comes last */
    assert_int_equal (dfs_get (world->dfs, items, 2, NULL, &err), 0);
    close (fd);
    uint8_t *both = malloc (len + 300000);
    memcpy (both, data, len);
    memcpy (both + len, data + 7, 300000);
    assert_file (path, both, len + 300000);
    free (both);
    free (data);
}

static void test_get_names_and_failures (void **state)
{
    world_t *world = *state;
    dfs_get_item_t item;
    struct stat st;
    char name[300] = "", path[400];
    uint8_t *data = store (world, "/f", 100);

    memset (name, 'n', 255);
    snprintf (path, sizeof path, "%s/%s", world->dir, name);
    assert_int_equal (get_one (world, "/f", path, &item), 0);
    assert_file (path, data, 100);
    /* what is there stays when the new one cannot be had */
    assert_int_equal (get_one (world, "/none", path, &item), DFS_ENOENT);
    assert_file (path, data, 100);
    assert_int_equal (get_one (world, "/f", world->dir, &item), DFS_EISDIR);
    assert_int_equal (get_one (world, "/f", path_in (world, "no/dir"), &item),
                      DFS_ENOENT);
    /* a device is written to, not replaced */
    assert_int_equal (get_one (world, "/f", "/dev/null", &item), 0);
    assert_int_equal (stat ("/dev/null", &st), 0);
    assert_true (S_ISCHR (st.st_mode));
    assert_tidy (world);
    free (data);
}

/* Streams are written in the order of their items, however many files an answer tells
 * of. */
static void test_get_streams_in_order (void **state)
{
    enum { FILES = 100 };
    world_t *world = *state;
    int fd = open (path_in (world, "out"), O_RDWR | O_CREAT | O_TRUNC, 0600);
    dfs_get_item_t items[FILES];
    char paths[FILES][16];
    uint8_t *all = malloc (FILES * (1000 + FILES));
    size_t len = 0;
    dfs_error_t err;

    world->fake->knobs.open_page = 7;
    for (size_t i = 0; i < FILES; i++) {
        snprintf (paths[i], sizeof paths[i], "/s%zu", i);
        uint8_t *data = store (world, paths[i], 1000 + i);
        memcpy (all + len, data, 1000 + i);
        len += 1000 + i;
        free (data);
        items[i] = (dfs_get_item_t){.source = paths[i], .fd = fd, .length = UINT64_MAX};
    }
    assert_int_equal (dfs_get (world->dfs, items, FILES, NULL, &err), 0);
    assert_int_equal (close (fd), 0);
    assert_file (path_in (world, "out"), all, len);
    free (all);
}

/* Takes a millisecond, and what *ARG points at. */
static int take_slowly (const void *data, size_t len, void *arg)
{
    const uint8_t **expected = arg;

    poll (NULL, 0, 1);
    *expected += len;
    return memcmp (data, *expected - len, len);
}

/* The room that a slow reader makes is used for many pieces at once, not for each. */
static void test_get_for_slow_reader (void **state)
{
    enum { PIECE = 262144, PIECES = 512, LEN = PIECES * PIECE };
    world_t *world = *state;
    uint8_t *data = store (world, "/f", LEN);
    const uint8_t *expected = data;
    dfs_file_t *file = dfs_file_open (world->dfs, "/f", NULL);

    assert_int_equal (dfs_file_pass (file, LEN, 0, take_slowly, &expected, NULL), LEN);
    assert_ptr_equal (expected, data + LEN);
    assert_in_range (world->fake->counts.fetches, 2, PIECES / 8);
    dfs_file_close (&file);
    free (data);
}

static void test_names (void **state)
{
    world_t *world = *state;
    dfs_stat_t st[3];
    int codes[3];
    dfs_error_t err;
    const char *paths[3] = {"/f", "/none", "/f"};

    free (store (world, "/f", 1000));
    assert_int_equal (dfs_stat_many (world->dfs, paths, 3, true, st, codes, &err),
                      DFS_ENOENT);
    assert_int_equal (codes[0], 0);
    assert_int_equal (codes[1], DFS_ENOENT);
    assert_int_equal (st[2].size, 1000);
    assert_int_equal (dfs_mkdir (world->dfs, "/d", 0755, false, &err), 0);
    assert_int_equal (dfs_rmdir (world->dfs, "/d", &err), DFS_ENOTEMPTY);
    assert_string_equal (err.text, dfs_error_text (DFS_ENOTEMPTY));
    assert_int_equal (error_reason (&err), REASON_ENOTEMPTY);
}

static int add_name (const char *path, const dfs_stat_t *st, void *arg)
{
    (void)st;
    strcat (arg, path);
    return 0;
}

/* A listing is of one moment, or says that it is not. */
static void test_list (void **state)
{
    static const char *const all = "f00f01f02f03f04f05f06f07f08f09f10f11";
    world_t *world = *state;
    fake_knobs_t *knobs = &world->fake->knobs;
    char got[200] = "";
    dfs_error_t err;

    assert_int_equal (dfs_list (world->dfs, "/", NULL, add_name, got, &err), 0);
    assert_string_equal (got, all);
    knobs->list_gone = 1;
    got[0] = 0;
    assert_int_equal (dfs_list (world->dfs, "/", NULL, add_name, got, &err),
                      DFS_ESTALE);
    assert_string_equal (got, "f00f01f02f03");
    knobs->list_moved = 1;
    assert_int_equal (dfs_list (world->dfs, "/", NULL, add_name, got, &err),
                      DFS_ESTALE);
    /* nothing was shown yet: it begins anew */
    knobs->list_hollow = 1;
    knobs->list_gone = 2;
    knobs->list_moved = 1;
    got[0] = 0;
    assert_int_equal (dfs_list (world->dfs, "/", NULL, add_name, got, &err), 0);
    assert_string_equal (got, all);
    knobs->list_gone = 1000;
    assert_int_equal (dfs_list (world->dfs, "/", NULL, add_name, got, &err),
                      DFS_ESTALE);
}

/* The handle expires after the first extent, and the file has new content by then. A
 * download must not join two versions. */
static void test_get_replaced (void **state)
{
    world_t *world = *state;
    dfs_get_item_t item;

    free (store (world, "/f", 3 * 262144));
    world->fake->knobs.extent_page = 1;
    world->fake->knobs.rewritten = 1;
    assert_int_equal (get_one (world, "/f", path_in (world, "out"), &item), DFS_ESTALE);
    assert_non_null (strstr (item.error.text, "replaced while it was being read"));
    assert_int_equal (access (path_in (world, "out"), F_OK), -1);
    assert_tidy (world);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        CASE (test_get_sizes),
        CASE (test_get_disorder),
        CASE (test_get_damaged),
        CASE (test_get_spoilt),
        CASE (test_get_refusal_overtakes),
        CASE (test_get_taken_for_dead),
        CASE (test_get_no_replica),
        CASE (test_get_late),
        CASE (test_get_retries_before_timeout),
        CASE (test_get_stream_ends),
        CASE (test_get_ranges),
        CASE (test_get_to_fd_in_order),
        CASE (test_get_names_and_failures),
        CASE (test_get_streams_in_order),
        CASE (test_get_for_slow_reader),
        CASE (test_names),
        CASE (test_list),
        CASE (test_get_replaced),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("libdfs: get", tests, NULL, NULL);
}
