/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the open files of libdfs against a fake cluster that injects faults. Random
 * operations are compared with a plain array, and fixed cases cover commits, appends,
 * copies, attributes, listings and change events. */
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/lib/file/file.h"
#include "client/lib/session/client.h"
#include "common/units.h"
#include "t/lib/seeds.h"
#include "t/unit/client/lib/fake/lib_world.h"
#include "t/unit/client/lib/lib_model.h"

static dfs_file_t *open_at (world_t *world, const char *path, int flags)
{
    dfs_error_t err;
    dfs_file_t *file =
        dfs_file_open_at (world->dfs, (dfs_at_t){0, path}, flags, NULL, &err);

    if (!file)
        print_error ("%s: %s\n", path, err.text);
    assert_non_null (file);
    return file;
}

static void good (int64_t rc, const dfs_error_t *err)
{
    if (rc < 0)
        print_error ("%s: %s\n", dfs_error_name ((int)rc), err->text);
    assert_true (rc >= 0);
}

/* Sets the inline limit and reconnects, because a client learns the limit from the
 * Welcome. */
static void set_inline (world_t *world, unsigned max)
{
    dfs_options_t options = {.config = world->fake->config, .timeout_ms = 60000};
    dfs_error_t err;

    dfs_close (&world->dfs);
    world->fake->knobs.inline_max = max;
    world->dfs = dfs_open (&options, &err);
    assert_non_null (world->dfs);
}

/* --- random operations --- */

static void misbehave (void *arg, uint64_t choice)
{
    fake_knobs_t *knobs = &((world_t *)arg)->fake->knobs;
    unsigned more = (unsigned)(choice / 40);

    switch (choice % 40) {
    case 0:
        knobs->refuse_chunk = 2;
        break;
    case 1:
        knobs->lose_durable = 2;
        break;
    case 2:
        knobs->missing = 2;
        break;
    case 3:
        knobs->busy = 2;
        break;
    case 4:
        knobs->drop_answers = 1;
        break;
    case 5:
        knobs->damage = 1u << more % FAKE_WORKERS;
        break;
    case 6:
        knobs->extent_page = 1 + more % 20;
        break;
    default:
        knobs->damage = 0;
    }
}

static void test_random (void **state)
{
    world_t *world = *state;

    set_inline (world, 4096);
    model_t model = {world->dfs, "/r", misbehave, world};
    FOR_SEEDS_LONG (3, 20)
    {
        world->dfs->files->budget = seed % 2 ? FILE_BUDGET : 64 * KIB;
        model_run (&model, seed, 400);
    }
}

/* --- other guarantees --- */

/* After a failed commit, the data stays readable, and the next call commits it. */
static void test_failure (void **state)
{
    world_t *world = *state;
    uint8_t *data = bytes_of (700000, 5), *got = malloc (700000);
    dfs_file_t *file = open_at (world, "/f", O_RDWR | O_CREAT);
    dfs_error_t err;

    good (dfs_file_write (file, data, 700000, 0, &err), &err);
    world->fake->knobs.missing = 1000;
    assert_int_equal (dfs_file_sync (file, NULL, &err), DFS_EMISSING);
    assert_int_equal (dfs_file_sync (file, NULL, &err), DFS_EMISSING);
    good (dfs_file_write (file, "new", 3, 100, &err), &err);
    memcpy (data + 100, "new", 3);
    assert_int_equal (dfs_file_read (file, got, 700000, 0, &err), 700000);
    assert_memory_equal (got, data, 700000);
    world->fake->knobs.missing = 0;
    good (dfs_file_sync (file, NULL, &err), &err);
    assert_stored (world, "/f", data, 700000);
    dfs_file_close (&file);
    free (data);
    free (got);
}

static int sync_file (dfs_t *dfs, void *file, dfs_error_t *err)
{
    (void)dfs;
    return dfs_file_sync (file, NULL, err);
}

/* An append is applied exactly once, even if its sync is canceled. */
static void test_interrupted (void **state)
{
    world_t *world = *state;
    dfs_file_t *file = open_at (world, "/log", O_WRONLY | O_CREAT);
    dfs_error_t err;
    char got[16];

    good (dfs_file_append (file, "one ", 4, &err), &err);
    world->fake->knobs.hold = 2; /* the first change created the file */
    dfs_op_t *op = dfs_start (world->dfs, sync_file, file, NULL, &err);
    while (world->fake->counts.writes == 0)
        usleep (1000);
    dfs_cancel (op);
    assert_int_equal (dfs_wait (&op, &err), DFS_ECANCELED);
    assert_int_equal (dfs_file_refresh (file, &err), 1); /* already applied */
    assert_int_equal (dfs_file_size (file), 4);
    good (dfs_file_append (file, "two ", 4, &err), &err);
    assert_int_equal (dfs_file_read (file, got, sizeof got, 0, &err), 8);
    assert_memory_equal (got, "one two ", 8);
    fake_restart (world->fake); /* avoids waiting for the timeout */
    good (dfs_file_finish (&file, &err), &err);
    assert_stored (world, "/log", (const uint8_t *)"one two ", 8);
}

/* The reply to an append is lost, and so is the session that held the result. The
 * client finds out from the file whether the append was applied. */
static void test_expired (void **state)
{
    world_t *world = *state;
    const char *all = "one two two three ";
    dfs_error_t err;

    set_inline (world, 4096);
    dfs_file_t *file = open_at (world, "/log", O_WRONLY | O_CREAT);
    good (dfs_file_append (file, "one ", 4, &err), &err);
    good (dfs_file_sync (file, NULL, &err), &err);
    for (int i = 0; i < 2; i++) {
        world->fake->knobs.forget = world->fake->knobs.drop_answers = 1;
        good (dfs_file_append (file, "two ", 4, &err), &err);
        good (dfs_file_sync (file, NULL, &err), &err);
        assert_int_equal (world->fake->knobs.forget, 0);
    }
    /* The session expires before the broker receives this append. */
    world->fake->knobs.expire = 1;
    fake_restart (world->fake);
    good (dfs_file_append (file, "three ", 6, &err), &err);
    good (dfs_file_finish (&file, &err), &err);
    assert_stored (world, "/log", (const uint8_t *)all, strlen (all));
}

/* The reply to an append is lost, and the retry reaches the broker in a new session.
 * That sync fails, and the next call finds that the bytes were appended. */
static void test_lapsed (void **state)
{
    world_t *world = *state;
    dfs_file_t *file = open_at (world, "/log", O_WRONLY | O_CREAT);
    dfs_error_t err;

    good (dfs_file_append (file, "one ", 4, &err), &err);
    world->fake->knobs.drop_answers = world->fake->knobs.lapse = 1;
    assert_int_equal (dfs_file_sync (file, NULL, &err), DFS_ESTALE);
    good (dfs_file_finish (&file, &err), &err);
    assert_stored (world, "/log", (const uint8_t *)"one ", 4);
}

/* Sets the mode during a commit. Returns false if the commit had already ended. */
static bool set_in_commit (world_t *world, dfs_file_t *file, unsigned delay_us)
{
    const dfs_attr_t set = {.mode = 0600};
    dfs_error_t err;
    bool commits = false;

    good (dfs_file_write (file, "x", 1, 0, &err), &err);
    world->fake->knobs.delay_us = delay_us;
    dfs_op_t *op = dfs_start (world->dfs, sync_file, file, NULL, &err);
    while (!commits) {
        pthread_mutex_lock (&file->lock);
        commits = file->committing || overlay_is_empty (&file->dirty);
        pthread_mutex_unlock (&file->lock);
    }
    good (dfs_file_setattr (file, &set, DFS_ATTR_MODE, &err), &err);
    good (dfs_wait (&op, &err), &err);
    world->fake->knobs.delay_us = 0;
    return file->set_fields != 0;
}

/* Attributes that are set during a commit need a separate log entry. If its result is
 * lost with the session, the client repeats it. */
static void test_expired_attributes (void **state)
{
    world_t *world = *state;
    dfs_file_t *file = open_at (world, "/f", O_WRONLY | O_CREAT);
    unsigned delay_us = 200000;
    dfs_error_t err;

    while (!set_in_commit (world, file, delay_us))
        delay_us += delay_us;
    unsigned writes = world->fake->counts.writes;
    world->fake->knobs.forget = world->fake->knobs.drop_answers = 1;
    good (dfs_file_finish (&file, &err), &err);
    assert_int_equal (world->fake->counts.writes, writes + 2);
    assert_int_equal (fake_file (world->fake, "/f", 2)->mode, 0600);
}

static void set_version (dfs_file_t *file, uint64_t version)
{
    pthread_mutex_lock (&file->lock);
    file->attr.version = version;
    pthread_mutex_unlock (&file->lock);
}

static int read_five (dfs_t *dfs, void *arg, dfs_error_t *err)
{
    void **file_and_buf = arg;

    (void)dfs;
    return (int)dfs_file_read (file_and_buf[0], file_and_buf[1], 5, 0, err);
}

/* A read retries for as long as the broker's replies are older than the last commit,
 * and never returns bytes that were not written. */
static void test_read_while_committed (void **state)
{
    world_t *world = *state;
    char got[] = "?????";
    dfs_file_t *file = open_at (world, "/f", O_RDWR | O_CREAT);
    void *arg[] = {file, got};
    dfs_error_t err;

    good (dfs_file_write (file, "bytes", 5, 0, &err), &err);
    good (dfs_file_sync (file, NULL, &err), &err);
    uint64_t version = file->attr.version;
    unsigned opens = world->fake->counts.opens;
    set_version (file, version + 1000);
    dfs_op_t *op = dfs_start (world->dfs, read_five, arg, NULL, &err);
    for (int i = 0; i < 1000 && world->fake->counts.opens < opens + 20; i++)
        usleep (1000);
    set_version (file, version);
    assert_int_equal (dfs_wait (&op, &err), 5);
    assert_string_equal (got, "bytes");
    dfs_file_close (&file);
}

/* dfs_file_finish reports an error and leaves the file open, so that the caller can
 * retry. */
static void test_finish (void **state)
{
    world_t *world = *state;
    uint8_t *data = bytes_of (300000, 5);
    dfs_file_t *file = open_at (world, "/f", O_RDWR | O_CREAT);
    dfs_error_t err;

    good (dfs_file_write (file, data, 300000, 0, &err), &err);
    world->fake->knobs.missing = 1000;
    assert_int_equal (dfs_file_finish (&file, &err), DFS_EMISSING);
    assert_non_null (file);
    world->fake->knobs.missing = 0;
    good (dfs_file_finish (&file, &err), &err);
    assert_null (file);
    assert_stored (world, "/f", data, 300000);
    free (data);
}

/* Other clients see the old content of a truncated file until the new content is
 * committed. */
static void test_saved_anew (void **state)
{
    world_t *world = *state;
    uint8_t *data = store (world, "/f", 300000);
    dfs_file_t *file = open_at (world, "/f", O_WRONLY | O_TRUNC);
    dfs_error_t err;

    assert_int_equal (dfs_file_size (file), 0);
    assert_stored (world, "/f", data, 300000);
    good (dfs_file_write (file, "short", 5, 0, &err), &err);
    assert_stored (world, "/f", data, 300000);
    unsigned writes = world->fake->counts.writes;
    dfs_file_close (&file);
    assert_int_equal (world->fake->counts.writes, writes + 1);
    assert_stored (world, "/f", (const uint8_t *)"short", 5);
    free (data);
}

/* Complete chunks are sent to the workers before the commit. If they are overwritten
 * meanwhile, the last write wins. */
static void test_early (void **state)
{
    world_t *world = *state;
    size_t len = 8 * MIB;
    uint8_t *data = bytes_of (len, 1);
    dfs_file_t *file = open_at (world, "/early", O_RDWR | O_CREAT);
    unsigned writes = world->fake->counts.writes;
    dfs_error_t err;

    good (dfs_file_write (file, data, len, 0, &err), &err);
    for (int i = 0; i < 60000 && world->fake->counts.bytes_in < len / 2; i++)
        usleep (10000);
    assert_true (world->fake->counts.bytes_in >= len / 2);
    assert_int_equal (world->fake->counts.writes, writes);
    for (size_t at = 0; at < len; at += MIB) {
        memset (data + at, 'x', 10);
        good (dfs_file_write (file, data + at, 10, at, &err), &err);
    }
    good (dfs_file_finish (&file, &err), &err);
    assert_int_equal (world->fake->counts.writes, writes + 1);
    assert_stored (world, "/early", data, len);
    free (data);
}

/* Buffered writes never exceed the memory budget, however much is written. */
static void test_budget (void **state)
{
    world_t *world = *state;
    size_t len = 3 * MIB / 2, n = 110;
    dfs_file_t *files[2] = {open_at (world, "/a", O_RDWR | O_CREAT),
                            open_at (world, "/b", O_RDWR | O_CREAT)};
    dfs_error_t err;

    for (size_t i = 0; i < n; i++) {
        uint8_t *data = bytes_of (len, i);
        good (dfs_file_write (files[i % 2], data, len, i / 2 * len, &err), &err);
        assert_true (world->dfs->files->written <= 128 * MIB);
        free (data);
    }
    for (size_t i = 0; i < 2; i++) {
        uint64_t size;
        dfs_file_close (&files[i]);
        uint8_t *all = fake_content (world->fake, i ? "/b" : "/a", &size);
        assert_int_equal (size, n / 2 * len);
        for (size_t k = 0; k < n / 2; k++) {
            uint8_t *data = bytes_of (len, 2 * k + i);
            assert_memory_equal (all + k * len, data, len);
            free (data);
        }
        free (all);
    }
    assert_int_equal (world->dfs->files->written, 0);
}

#define APPENDERS 6
#define LINES     50

static void *append_lines (void *arg)
{
    world_t *world = arg;
    static atomic_int count;
    int number = count++ % APPENDERS;
    dfs_file_t *file = open_at (world, "/log", O_WRONLY | O_CREAT);
    dfs_error_t err;
    char line[100];

    for (int i = 0; i < LINES; i++) {
        int n = snprintf (line, sizeof line, "%d %d\n", number, i);
        good (dfs_file_append (file, line, (size_t)n, &err), &err);
        if (i % 7 == number)
            good (dfs_file_sync (file, NULL, &err), &err);
    }
    dfs_file_close (&file);
    return NULL;
}

static void test_appenders (void **state)
{
    world_t *world = *state;
    pthread_t threads[APPENDERS];
    int next[APPENDERS] = {0}, number, line, used;
    uint64_t size;

    for (int i = 0; i < APPENDERS; i++)
        pthread_create (&threads[i], NULL, append_lines, world);
    for (int i = 0; i < APPENDERS; i++)
        pthread_join (threads[i], NULL);
    char *all = (char *)fake_content (world->fake, "/log", &size);
    for (char *at = all; at < all + size; at += used) {
        assert_int_equal (sscanf (at, "%d %d\n%n", &number, &line, &used), 2);
        assert_int_equal (line, next[number]++);
    }
    for (int i = 0; i < APPENDERS; i++)
        assert_int_equal (next[i], LINES);
    free (all);
}

/* A handle on one version remains a valid copy source after the file is replaced. */
static void test_copy_version (void **state)
{
    world_t *world = *state;
    uint8_t *old = store (world, "/old", 700000);
    dfs_file_t *from = dfs_file_open (world->dfs, "/old", NULL);
    dfs_file_t *to = open_at (world, "/to", O_RDWR | O_CREAT);
    dfs_error_t err;

    free (store (world, "/old", 10));
    assert_int_equal (dfs_file_copy (from, 0, to, 0, 700000, &err), 700000);
    assert_stored (world, "/to", old, 700000);
    dfs_file_close (&from);
    dfs_file_close (&to);
    free (old);
}

/* A clone fails if the source no longer has the expected version. */
static void test_object_clone_version (void **state)
{
    world_t *world = *state;
    dfs_at_t from = {7, ""};

    assert_int_equal (dfs_object_clone (world->dfs, from, 0, "/b//k", NULL, NULL), 0);
    assert_int_equal (dfs_object_clone (world->dfs, from, 3, "/b//k", NULL, NULL),
                      DFS_ECONFLICT);
}

/* A copy from a file that is being rewritten may be short, but never mixes versions. */
static void test_copy_rewritten (void **state)
{
    world_t *world = *state;
    size_t chunk = 262144, size = 3 * chunk;
    uint8_t *old = store (world, "/from", size), *hole = calloc (1, size);
    dfs_file_t *from = open_at (world, "/from", O_RDONLY);
    dfs_file_t *to = open_at (world, "/to", O_RDWR | O_CREAT);
    dfs_error_t err;

    world->fake->knobs.extent_page = 1;
    world->fake->knobs.rewritten = 3;
    assert_int_equal (dfs_file_copy (from, 0, to, 0, size, &err), 2 * chunk);
    assert_stored (world, "/to", old, 2 * chunk);
    world->fake->knobs.rewritten = 1;
    assert_int_equal (dfs_file_copy (from, 0, to, 0, size, &err), size);
    assert_stored (world, "/to", hole, size);
    dfs_file_close (&from);
    dfs_file_close (&to);
    free (old);
    free (hole);
}

/* --- names --- */

/* A file can be addressed by its inode alone, with a path of "" or NULL. */
static void test_no_path (void **state)
{
    world_t *world = *state;
    dfs_file_t *file = open_at (world, "/f", O_RDWR | O_CREAT);
    dfs_attr_t attr, again;
    dfs_error_t err;

    good (dfs_file_stat (file, &attr, &err), &err);
    dfs_file_close (&file);
    file = dfs_file_open_at (world->dfs, (dfs_at_t){.inode = attr.inode}, O_RDWR, NULL,
                             &err);
    assert_non_null (file);
    dfs_file_close (&file);
    good (
        dfs_at_stat (world->dfs, (dfs_at_t){.inode = attr.inode}, false, &again, &err),
        &err);
    assert_int_equal (again.inode, attr.inode);
}

/* A missing file and a missing attribute have different errors. */
static void test_no_attribute (void **state)
{
    world_t *world = *state;
    dfs_at_t there = {.path = "/f"}, gone = {.path = "/gone"};
    dfs_error_t err;

    free (store (world, "/f", 10));
    assert_int_equal (dfs_xattr_set (world->dfs, there, "user.a", NULL, 0, 0, &err),
                      DFS_ENOATTR);
    assert_int_equal (err.code, DFS_ENOATTR);
    assert_int_equal (dfs_xattr_set (world->dfs, gone, "user.a", NULL, 0, 0, &err),
                      DFS_ENOENT);
    assert_int_equal (err.code, DFS_ENOENT);
}

static void test_attributes (void **state)
{
    world_t *world = *state;
    dfs_attr_t attr, set = {.mode = 0600, .mtime_ns = -5};
    dfs_file_t *file = open_at (world, "/f", O_RDWR | O_CREAT);
    dfs_error_t err;

    /* With pending data, attributes are committed in the same log entry. */
    good (dfs_file_write (file, "abc", 3, 0, &err), &err);
    unsigned requests = world->fake->counts.applied;
    good (dfs_file_setattr (file, &set, DFS_ATTR_MODE | DFS_ATTR_MTIME, &err), &err);
    good (dfs_file_stat (file, &attr, &err), &err);
    assert_int_equal (attr.mode, S_IFREG | 0600);
    assert_int_equal (attr.mtime_ns, -5);
    assert_int_equal (attr.size, 3);
    good (dfs_file_sync (file, &attr, &err), &err);
    assert_int_equal (world->fake->counts.applied, requests + 1);
    assert_int_equal (attr.mode, S_IFREG | 0600);
    assert_int_equal (attr.mtime_ns, -5);
    /* Without pending data, attributes are committed at once. */
    set.mode = 0640;
    good (dfs_file_setattr (file, &set, DFS_ATTR_MODE, &err), &err);
    good (dfs_at_stat (world->dfs, (dfs_at_t){attr.inode, ""}, false, &attr, &err),
          &err);
    assert_int_equal (attr.mode, S_IFREG | 0640);
    dfs_file_close (&file);
    assert_null (dfs_file_open_at (world->dfs, (dfs_at_t){0, "/f"},
                                   O_RDWR | O_CREAT | O_EXCL, NULL, &err));
    assert_int_equal (err.code, DFS_EEXIST);
    assert_null (
        dfs_file_open_at (world->dfs, (dfs_at_t){0, "/g"}, O_RDWR, NULL, &err));
    assert_int_equal (err.code, DFS_ENOENT);
}

static void test_dir (void **state)
{
    world_t *world = *state;
    dfs_dir_options_t behind = {.after = "f04"};
    const dfs_entry_t *entry;
    dfs_error_t err;
    char name[8];

    for (unsigned first = 0; first < 10; first += 5) {
        dfs_dir_t *dir =
            dfs_dir_open (world->dfs, (dfs_at_t){0, "/"}, first ? &behind : NULL, &err);
        assert_non_null (dir);
        world->fake->knobs.list_gone = 1; /* the listing's point in time is pruned */
        for (unsigned i = first; i < 12; i++) {
            assert_int_equal (dfs_dir_read (dir, &entry, &err), 1);
            snprintf (name, sizeof name, "f%02u", i);
            assert_string_equal (entry->path, name);
        }
        assert_int_equal (dfs_dir_read (dir, &entry, &err), 0);
        assert_int_equal (dfs_dir_read (dir, &entry, &err), 0);
        dfs_dir_close (&dir);
    }
}

/* With the option `ahead`, the first page is requested once, before the first read. The
 * directory may be closed unread. */
static void test_dir_ahead (void **state)
{
    world_t *world = *state;
    const dfs_dir_options_t ahead = {.ahead = true};
    const dfs_at_t root = {0, "/"};
    const dfs_entry_t *entry;
    dfs_attr_t attr;
    unsigned n = 1;

    dfs_dir_t *dir = dfs_dir_open (world->dfs, root, &ahead, NULL);
    /* The fake replies in order. */
    assert_int_equal (dfs_at_stat (world->dfs, (dfs_at_t){0, "/no"}, true, &attr, NULL),
                      DFS_ENOENT);
    assert_int_equal (world->fake->counts.lists, 1);
    assert_int_equal (dfs_dir_read (dir, &entry, NULL), 1);
    assert_string_equal (entry->path, "f00");
    assert_int_equal (world->fake->counts.lists, 1);
    while (dfs_dir_read (dir, &entry, NULL) == 1)
        n++;
    assert_int_equal (n, 12);
    dfs_dir_close (&dir);
    for (int i = 0; i < 200; i++) {
        dir = dfs_dir_open (world->dfs, root, &ahead, NULL);
        if (i % 2) {
            assert_int_equal (dfs_dir_read (dir, &entry, NULL), 1);
            assert_string_equal (entry->path, "f00");
        }
        dfs_dir_close (&dir);
    }
}

typedef struct seen {
    fake_t *fake;
    unsigned calls;
} seen_t;

/* Expects these events: a connection, a change of inode 77, a disconnection and a
 * reconnection. */
static int see (const uint64_t *inodes, size_t n, bool live, void *arg)
{
    seen_t *seen = arg;

    switch (seen->calls++) {
    case 0:
        assert_true (live && n == 0);
        seen->fake->knobs.touch = 77;
        return 0;
    case 1:
        assert_true (live && n == 1 && inodes[0] == 77);
        fake_restart (seen->fake);
        return 0;
    case 2:
        assert_true (n == 0);
        return live ? 5 : 0; /* the broker may already be back */
    default:
        assert_true (live && n == 0);
        return 5;
    }
}

static void test_watch (void **state)
{
    world_t *world = *state;
    seen_t seen = {.fake = world->fake};
    dfs_error_t err;

    assert_int_equal (dfs_watch (world->dfs, see, &seen, &err), 5);
    assert_in_range (seen.calls, 3, 4);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        CASE (test_random),
        CASE (test_failure),
        CASE (test_saved_anew),
        CASE (test_finish),
        CASE (test_interrupted),
        CASE (test_early),
        CASE (test_budget),
        CASE (test_appenders),
        CASE (test_attributes),
        CASE (test_dir),
        CASE (test_dir_ahead),
        CASE (test_watch),
        CASE (test_copy_version),
        CASE (test_object_clone_version),
        CASE (test_copy_rewritten),
        CASE (test_expired),
        CASE (test_lapsed),
        CASE (test_no_path),
        CASE (test_no_attribute),
        CASE (test_expired_attributes),
        CASE (test_read_while_committed),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("libdfs: files", tests, NULL, NULL);
}
