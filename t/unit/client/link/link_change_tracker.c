/* SPDX-License-Identifier: MPL-2.0 */
/* Tests that the change tracker misses no changed directory when its listener thread
 * receives an event late. */
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "client/lib/dfs_past.h"
#include "client/lib/internal.h"
#include "client/link/change_tracker.h"
#include "t/unit/client/link/link_model.h"

#include <cmocka.h> /* last, because its fail () macro conflicts with ours */

#define DOCS 5 /* the inode of a directory */

/* --- a fake libdfs --- */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t wake = PTHREAD_COND_INITIALIZER;
static uint64_t inode; /* the next inode to report */
static bool live, interrupted;
static uint64_t version; /* of the latest change */
static uint64_t since;   /* the start of the last query for changes */

int dfs_watch (dfs_t *dfs, dfs_changed_f *changed, void *arg, dfs_error_t *err)
{
    (void)dfs;
    (void)err;
    changed (NULL, 0, true, arg);
    pthread_mutex_lock (&lock);
    live = true;
    pthread_cond_broadcast (&wake);
    while (!interrupted) {
        if (inode > 0) {
            changed (&inode, 1, true, arg);
            inode = 0;
            pthread_cond_broadcast (&wake);
        }
        pthread_cond_wait (&wake, &lock);
    }
    pthread_mutex_unlock (&lock);
    return DFS_ECANCELED;
}

void dfs_interrupt (dfs_t *dfs, pthread_t thread)
{
    (void)dfs;
    (void)thread;
    pthread_mutex_lock (&lock);
    interrupted = true;
    pthread_cond_broadcast (&wake);
    pthread_mutex_unlock (&lock);
}

static void await_live (void)
{
    pthread_mutex_lock (&lock);
    while (!live)
        pthread_cond_wait (&wake, &lock);
    pthread_mutex_unlock (&lock);
}

/* Reports a change of inode WHAT, and waits until the listener has received it. */
static void tell (uint64_t what)
{
    pthread_mutex_lock (&lock);
    inode = what;
    pthread_cond_broadcast (&wake);
    while (inode > 0)
        pthread_cond_wait (&wake, &lock);
    pthread_mutex_unlock (&lock);
}

int dfs_moment (dfs_t *dfs, const char *when, dfs_moment_t *moment, dfs_error_t *err)
{
    (void)dfs;
    (void)when;
    (void)err;
    *moment = (dfs_moment_t){.version = version};
    return 0;
}

void dfs_read_at (dfs_t *dfs, uint64_t at)
{
    (void)dfs;
    (void)at;
}

int changed_dirs_find_parents (dfs_t *dfs, const uint64_t *inodes, size_t n,
                               uint64_t *parents, dfs_error_t *err)
{
    (void)dfs;
    (void)inodes;
    (void)err;
    for (size_t i = 0; i < n; i++)
        parents[i] = DOCS;
    return 0;
}

int changed_dirs_query (dfs_t *dfs, changed_dir_t *dirs, size_t n, uint64_t after,
                        dfs_error_t *err)
{
    (void)dfs;
    (void)dirs;
    (void)n;
    (void)err;
    since = after;
    return 0;
}

void changed_dir_clear (changed_dir_t *dir)
{
    (void)dir;
}

/* --- tests --- */

/* Asserts that the tracker returns N directories, the first of which is /docs. N is -1
 * if a full comparison is expected. */
static void assert_taken (change_tracker_t *touched, int n)
{
    tree_scope_t *dirs;
    dfs_error_t err;
    uint64_t at;
    size_t found;

    assert_int_equal (change_tracker_collect (touched, &at, &dirs, &found, &err),
                      n >= 0);
    assert_int_equal (at, version);
    assert_int_equal (found, n > 0 ? n : 0);
    if (n > 0)
        assert_string_equal (dirs[0].path, "/docs");
    link_dirs_free (dirs, found);
}

static void what_is_heard_late_is_taken_next (void **state)
{
    dfs_t there = {.n = 0};

    (void)state;
    version = 10;
    change_tracker_t *touched = change_tracker_new (&there);
    await_live ();
    assert_taken (touched, -1);
    assert_false (change_tracker_note_directory ("/docs", DOCS, touched));
    *change_tracker_max_inode (touched) = 77; /* a file in it */
    assert_false (change_tracker_has_late_events (touched));

    version = 11; /* the file changes, but no event has arrived yet */
    assert_taken (touched, 0);
    assert_false (change_tracker_has_late_events (touched));
    tell (77);
    assert_true (change_tracker_has_late_events (touched));
    assert_taken (touched, 1);
    assert_in_range (since, 1, 10);
    assert_false (change_tracker_has_late_events (touched));
    assert_taken (touched, 0);
    change_tracker_destroy (&touched);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (what_is_heard_late_is_taken_next),
    };
    return cmocka_run_group_tests (tests, NULL, NULL);
}
