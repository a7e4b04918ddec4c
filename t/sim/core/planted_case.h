/* SPDX-License-Identifier: MPL-2.0 */
/* Records the case and the seed that reveal a planted bug, for the simulations whose
 * failures end the process. The caller plants the bug, and sets world_hunts or
 * site_hunts, so that a failure exits with status 1. */
#ifndef T_SIM_CORE_PLANTED_CASE_H
#define T_SIM_CORE_PLANTED_CASE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/wait.h>

#include <cmocka.h>

#include "t/lib/seeds.h"

typedef struct planted_case {
    const char *name;
    void (*test) (void **state);
    uint64_t seed;
} planted_case_t;

/* Initializes an element of an array that is indexed by bugs. */
#define REVEALED(bug, test, seed) [bug] = {#bug, test, seed}

/* Runs the case with only SEED, in a silent child process. */
static inline bool planted_case_fails (const planted_case_t *self, uint64_t seed)
{
    char text[24];
    int status;

    fflush (NULL);
    const pid_t child = fork ();
    assert_true (child >= 0);
    if (child == 0) {
        snprintf (text, sizeof text, "%" PRIu64, seed);
        setenv ("DFS_SEED", text, 1);
        setenv ("DFS_SEEDS", "1", 1);
        setenv ("CMOCKA_TEST_ABORT", "1", 1); /* or the child would run the next case */
        if (freopen ("/dev/null", "w", stdout) && freopen ("/dev/null", "w", stderr))
            self->test (&(void *){NULL});
        _exit (0);
    }
    assert_int_equal (waitpid (child, &status, 0), child);
    assert_true (WIFEXITED (status));
    return WEXITSTATUS (status) == 1;
}

static inline void assert_planted (const planted_case_t *self)
{
    assert_non_null (self->test);
    assert_revealed (self->name, self->seed, 300, planted_case_fails (self, seed));
}

#endif
