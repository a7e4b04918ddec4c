/* SPDX-License-Identifier: MPL-2.0 */
/* Chooses the seeds of the random searches in C tests. DFS_SEED is the first seed, and
 * DFS_SEEDS is the number of consecutive seeds. Without them, every run uses the same
 * seeds. Only the main thread of a test may use this header. */
#ifndef T_LIB_SEEDS_H
#define T_LIB_SEEDS_H

#include <inttypes.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/common_interface_defs.h>
#endif

/* Returns the number in the environment variable NAME, unless it is unset or empty. */
static inline uint64_t seeds_setting (const char *name, uint64_t otherwise)
{
    const char *text = getenv (name);

    return text && *text ? strtoull (text, NULL, 10) : otherwise;
}

/* Other seeds may miss a rare situation, so assert coverage only if this is true. */
static inline bool seeds_are_default (void)
{
    return seeds_setting ("DFS_SEED", UINT64_MAX) == UINT64_MAX &&
           seeds_setting ("DFS_SEEDS", UINT64_MAX) == UINT64_MAX;
}

/* Returns the number of seeds. MANY applies with DFS_LONG. */
static inline uint64_t seeds_count (uint64_t usual, uint64_t many)
{
    const char *is_long = getenv ("DFS_LONG");

    return seeds_setting ("DFS_SEEDS", is_long && *is_long ? many : usual);
}

/* Returns the seed of a search that consists of one run, and prints it unless it has
 * just been printed. */
static inline uint64_t seeds_single (uint64_t usual)
{
    static uint64_t printed = UINT64_MAX;
    const uint64_t seed = seeds_setting ("DFS_SEED", usual);

    if (seed != printed)
        printf ("# DFS_SEED=%" PRIu64 "\n", printed = seed);
    fflush (stdout);
    return seed;
}

/* --- searches with many seeds --- */

/* The line that names the running seed. It is empty between searches. */
static char seeds_replay[160];

/* A failed assertion leaves its loop, so the next loop or the exit reports the seed. */
__attribute__ ((destructor)) static void seeds_report (void)
{
    if (write (STDOUT_FILENO, seeds_replay, strlen (seeds_replay)) > 0)
        seeds_replay[0] = 0;
}

static inline void seeds_report_abort (int number)
{
    seeds_report ();
    signal (number, SIG_DFL);
    raise (number);
}

static inline uint64_t seeds_begin (const char *search, uint64_t count)
{
    const uint64_t first = seeds_setting ("DFS_SEED", 1);

    seeds_report ();
    signal (SIGABRT, seeds_report_abort);
#ifdef __SANITIZE_ADDRESS__
    __sanitizer_set_death_callback (seeds_report);
#endif
    printf ("# %s: DFS_SEED=%" PRIu64 " DFS_SEEDS=%" PRIu64 "\n", search, first, count);
    fflush (stdout);
    return first;
}

static inline bool seeds_continue (const char *search, uint64_t seed, uint64_t left)
{
    seeds_replay[0] = 0;
    if (left > 0)
        snprintf (seeds_replay, sizeof seeds_replay,
                  "# %s failed: replay with DFS_SEED=%" PRIu64 " DFS_SEEDS=1\n", search,
                  seed);
    return left > 0;
}

/* Runs its body for each value of `seed`. Only a failure may leave the loop early. */
#define FOR_SEEDS_LONG(usual, many)                                                    \
    for (uint64_t seeds_left = seeds_count (usual, many),                              \
                  seed = seeds_begin (__func__, seeds_left);                           \
         seeds_continue (__func__, seed, seeds_left); seed++, seeds_left--)

#define FOR_SEEDS(usual) FOR_SEEDS_LONG (usual, 10 * (uint64_t)(usual))

/* --- planted bugs --- */

static inline void seeds_print_hunt (const char *name, bool found, bool searched,
                                     uint64_t seed)
{
    if (!found)
        printf ("# no seed reveals %s\n", name);
    else if (searched)
        printf ("# record a new seed for %s: %" PRIu64 "\n", name, seed);
    else
        printf ("# the recorded seed reveals %s: %" PRIu64 "\n", name, seed);
}

/* Asserts that the expression REVEALS is true for some `seed`, whatever the environment
 * says. If the seed RECORDED no longer reveals the bug NAME, this tries the seeds up to
 * LIMIT, and prints the one to record. */
#define assert_revealed(name, recorded, limit, reveals)                                \
    do {                                                                               \
        uint64_t seed = (recorded), seeds_tried = 0;                                   \
        bool seeds_found;                                                              \
        while (!(seeds_found = (reveals)) && seeds_tried < (limit))                    \
            seed = ++seeds_tried;                                                      \
        seeds_print_hunt (name, seeds_found, seeds_tried > 0, seed);                   \
        assert_true (seeds_found);                                                     \
    } while (0)

#endif
