/* SPDX-License-Identifier: MPL-2.0 */
/* Measures the cost of history. It creates FILES (1,000,000) files and runs VERSIONS
 * (100) rounds, each of which changes PERCENT (100) percent of them, on one thread of
 * the state machine. It prints each result next to its goal, and asserts nothing.
 *
 * Results are CPU times, because other programs may be running. For operations that a
 * user waits for, the elapsed time, which includes disk waits, follows in parentheses.
 *
 * Each version needs 400 bytes in $TMPDIR, and temporarily three times as much. If the
 * system evicts files from its cache, $TMPDIR must be a directory in memory. */
#include <fcntl.h>
#include <ftw.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "broker/namespace/namespace.h"
#include "broker/restore.h"
#include "common/clock.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/rng.h"
#include "msgs/backup/backup.h"
#include "msgs/level.h"
#include "t/bench/time_lmdb.h"

#define LOOKS  200000 /* random stats in one measurement */
#define TIMED  50000  /* commits in one measurement */
#define A_FILE 100000 /* bytes */

static arena_t *arena;
static namespace_t *ns;
static uint64_t now = 1000000000, uncommitted;
static uint64_t files = 1000000, versions = 100, percent = 100;
static char dir[200];

static void check (int rc, const dfs_error_t *err)
{
    if (rc >= 0)
        return;
    fprintf (stderr, "time: %s\n", err->text);
    exit (1);
}

static const Dfs__OpResult *apply (Dfs__Op *op)
{
    static uint8_t data[64 * 1024];
    Dfs__Entry entry = DFS__ENTRY__INIT;
    Dfs__OpResult *result;
    dfs_error_t err;

    entry.version = 1;
    entry.time_ns = now += 100000;
    entry.has_session = entry.has_request = entry.has_done_below = true;
    entry.session = 1;
    entry.request = namespace_applied (ns) + 1;
    entry.done_below = entry.request;
    entry.op = op;
    size_t len = dfs__entry__pack (&entry, data);
    arena_reset (arena);
    check (namespace_apply (ns, namespace_applied (ns) + 1, 1, data, len, arena,
                            &result, &err),
           &err);
    if (result->has_code && result->code) {
        fprintf (stderr, "time: refused: %s\n", result->text);
        exit (1);
    }
    if (++uncommitted % 4096 == 0)
        check (namespace_commit (ns, &err), &err);
    return result;
}

static void seed (void)
{
    uint8_t id[16] = {1};
    char name[] = "bench";
    Dfs__Policy policy = DFS__POLICY__INIT, *policies[] = {&policy};
    Dfs__OpSeed body = DFS__OP_SEED__INIT;
    Dfs__Op op = DFS__OP__INIT;

    policy.id = 1;
    policy.replicas = policy.min_replicas = 2;
    policy.chunk_size = 4 << 20;
    policy.history_ns = 1ULL << 62;
    body.cluster_id.data = id;
    body.cluster_id.len = sizeof id;
    body.name = name;
    body.feature_level = LEVEL_MAX;
    body.incarnation = 1;
    body.n_policies = 1;
    body.policies = policies;
    op.op_case = DFS__OP__OP_SEED;
    op.seed = &body;
    apply (&op);
}

static size_t path_of (char path[64], uint64_t i)
{
    return (size_t)snprintf (path, 64, "/data/dir-%05u/file-%07u", (unsigned)(i / 1000),
                             (unsigned)i);
}

static void write_file (uint64_t i, uint64_t version)
{
    uint64_t content[2] = {i, version};
    char path[64];
    uint8_t digest[32];
    Dfs__Extent extent = DFS__EXTENT__INIT, *extents[] = {&extent};
    Dfs__OpCommit commit = DFS__OP_COMMIT__INIT;
    Dfs__Op op = DFS__OP__INIT;

    digest_sha256 (content, sizeof content, digest);
    commit.path.data = (uint8_t *)path;
    commit.path.len = path_of (path, i);
    commit.has_create = commit.create = commit.has_replace = commit.replace = true;
    commit.has_make_parents = commit.make_parents = true;
    commit.size = extent.length = A_FILE;
    commit.n_extents = 1;
    commit.extents = extents;
    extent.kind = DFS__EXTENT_KIND__EXTENT_CHUNK;
    extent.has_digest = true;
    extent.digest.data = digest;
    extent.digest.len = 32;
    op.op_case = DFS__OP__OP_COMMIT;
    op.commit = &commit;
    apply (&op);
}

/* --- reporting --- */

/* Returns the CPU time of this thread in nanoseconds. */
static uint64_t worked (void)
{
    struct timespec at;

    clock_gettime (CLOCK_THREAD_CPUTIME_ID, &at);
    return (uint64_t)at.tv_sec * 1000000000 + (uint64_t)at.tv_nsec;
}

static double seconds (uint64_t since)
{
    return (double)(worked () - since) / 1e9;
}

typedef struct span {
    uint64_t worked, at;
} span_t;

static span_t span_begin (void)
{
    return (span_t){worked (), clock_mono ()};
}

static void report (const char *what, const char *goal, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));

static void report (const char *what, const char *goal, const char *format, ...)
{
    char text[64];
    va_list args;

    va_start (args, format);
    vsnprintf (text, sizeof text, format, args);
    va_end (args);
    printf ("%-44s %16s   %s\n", what, text, goal);
    fflush (stdout);
}

/* Reports the CPU time and the elapsed time since BEGUN. */
static void report_span (const char *what, const char *goal, span_t begun)
{
    report (what, goal, "%.2f (%.2f) s", seconds (begun.worked),
            (double)(clock_mono () - begun.at) / 1e9);
}

/* Returns the microseconds that a random stat takes as of log index AT. */
static double time_stat (uint64_t at)
{
    uint64_t begun = worked ();
    char path[64];
    Dfs__Attr *attr;
    dfs_error_t err;
    rng_t rng;

    rng_seed (&rng, 1);
    for (uint64_t i = 0; i < LOOKS; i++) {
        arena_reset (arena);
        size_t len = path_of (path, rng_below (&rng, files));
        check (
            namespace_stat_at (ns, at, &(where_t){0, path, len}, 0, arena, &attr, &err),
            &err);
    }
    return seconds (begun) * 1e6 / LOOKS;
}

static double time_list (uint64_t at)
{
    uint64_t begun = worked (), n = 0;
    uint8_t cursor[4096], top[] = "/data";
    Dfs__List ask = DFS__LIST__INIT;
    dfs_error_t err;
    namespace_reader_t *reader = namespace_reader_new (ns, &err);

    ask.path.data = top;
    ask.path.len = sizeof top - 1;
    ask.has_recursive = ask.recursive = ask.has_limit = true;
    ask.limit = 10000;
    ask.has_at = at != 0;
    ask.at = at;
    do {
        Dfs__Listing *page;
        arena_reset (arena);
        check (namespace_list (reader, &ask, arena, &page, &err), &err);
        n += page->n_entries;
        ask.has_cursor = page->has_cursor;
        ask.index = page->index;
        if (page->has_cursor) {
            memcpy (cursor, page->cursor.data, page->cursor.len);
            ask.cursor.data = cursor;
            ask.cursor.len = page->cursor.len;
        }
    } while (ask.has_cursor);
    namespace_reader_destroy (&reader);
    if (n < files) {
        fprintf (stderr, "time: a listing of %" PRIu64 " files\n", n);
        exit (1);
    }
    return seconds (begun);
}

static int by_time (const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

    return x < y ? -1 : x > y;
}

/* Times commits, and calls BESIDE, if given, after every 500 of them. Returns the
 * commits per second without the time of BESIDE, and sets *P99 in microseconds. */
static double time_commits (void (*beside) (void), double *p99)
{
    static uint64_t taken[TIMED];
    static uint64_t version = 1ULL << 40;
    uint64_t sum = 0;
    rng_t rng;

    rng_seed (&rng, 2);
    for (size_t i = 0; i < TIMED; i++) {
        if (beside && i % 500 == 0)
            beside ();
        uint64_t begun = worked ();
        write_file (rng_below (&rng, files), version++);
        sum += taken[i] = worked () - begun;
    }
    qsort (taken, TIMED, sizeof *taken, by_time);
    size_t last = TIMED - TIMED / 100;
    *p99 = (double)taken[last] / 1e3;
    return TIMED / ((double)sum / 1e9);
}

/* --- measurements --- */

static void read_then (uint64_t half, uint64_t before)
{
    double stat = time_stat (0), list = time_list (0);

    report ("stat now", "", "%.2f us", stat);
    report ("  half of all versions ago", "3 times, at most", "%.2f times",
            time_stat (half) / stat);
    report ("  before 1 % of the files changed", "2 times, at most", "%.2f times",
            time_stat (before) / stat);
    report ("ls -R now", "", "%.2f s", list);
    report ("  half of all versions ago", "3 times, at most", "%.2f times",
            time_list (half) / list);
    report ("  before 1 % of the files changed", "2 times, at most", "%.2f times",
            time_list (before) / list);
}

static void keep_moments (void)
{
    double p99, before = time_commits (NULL, &p99);
    uint64_t begun = worked ();
    char name[16];
    Dfs__OpSnapshot snapshot = DFS__OP_SNAPSHOT__INIT;
    Dfs__Op op = DFS__OP__INIT;

    op.op_case = DFS__OP__OP_SNAPSHOT;
    op.snapshot = &snapshot;
    snapshot.name = name;
    for (int i = 0; i < 1000; i++) {
        snprintf (name, sizeof name, "s%d", i);
        apply (&op);
    }
    report ("snapshot made", "one commit", "%.1f us", seconds (begun) * 1e3);
    report ("commits with 1,000 of them", "0.98 times, at least", "%.2f times",
            time_commits (NULL, &p99) / before);
}

/* The dry run compares the tree with its history; the restore builds a second tree. */
static void restore_tree (uint64_t half, bool dry_run)
{
    span_t begun = span_begin ();
    uint8_t from[] = "/data", to[] = "/then";
    Dfs__OpRestore restore = DFS__OP_RESTORE__INIT;
    Dfs__Op op = DFS__OP__INIT;

    op.op_case = DFS__OP__OP_RESTORE;
    op.restore = &restore;
    restore.path.data = from;
    restore.to.data = dry_run ? from : to;
    restore.has_dry_run = restore.dry_run = dry_run;
    restore.path.len = restore.to.len = sizeof from - 1;
    restore.has_at = restore.has_job = true;
    restore.at = half;
    restore.max_records = 4096;
    do {
        const Dfs__OpResult *result = apply (&op);
        restore.job = result->has_goes_on ? result->goes_on : 0;
    } while (restore.job);
    if (dry_run)
        report_span ("dry run of a restore", "15 s, at most", begun);
    else
        report_span ("the tree restored", "30 s, at most", begun);
}

static uint64_t pruned_ns;

static void prune_some (void)
{
    uint64_t begun = worked ();
    Dfs__OpPrune prune = DFS__OP_PRUNE__INIT;
    Dfs__Op op = DFS__OP__INIT;

    prune.max_records = 10000;
    prune.up_to_time_ns = now;
    op.op_case = DFS__OP__OP_PRUNE;
    op.prune = &prune;
    apply (&op);
    pruned_ns += worked () - begun;
}

/* Measures pruning between commits. BARE is the number of records that LMDB alone
 * deletes per second. */
static void prune_beside (double bare)
{
    namespace_totals_t before, after;
    double alone, with;

    time_commits (NULL, &alone);
    namespace_totals (ns, &before);
    time_commits (prune_some, &with);
    namespace_totals (ns, &after);
    double rate = (double)(before.past_records + TIMED - after.past_records) /
                  ((double)pruned_ns / 1e9);
    report ("records pruned, beside commits", "", "%.0f/s", rate);
    report ("  against the same changes by LMDB alone", "0.8 times, at least",
            "%.2f times", rate / bare);
    report ("  those", "", "%.0f/s", bare);
    report ("  99 % of commits take", "half as long again", "%.2f times", with / alone);
}

/* --- backup --- */

static void back_up (const char *file, const char *copy)
{
    static uint8_t piece[BACKUP_PIECE];
    uint8_t id[16] = {1};
    span_t begun = span_begin ();
    uint64_t index, size;
    dfs_error_t err;
    Dfs__BackupReply reply = DFS__BACKUP_REPLY__INIT;

    check (namespace_commit (ns, &err), &err);
    check (namespace_copy (ns, copy, &index, &err), &err);
    int from = io_open (copy, O_RDONLY, 0, &err);
    int to = io_open (file, O_RDWR | O_CREAT | O_TRUNC, 0600, &err);
    check (from < 0 || to < 0 ? -1 : io_size (from, &size, &err), &err);
    backup_t *backup = backup_new (to);
    reply.cluster_id.data = id;
    reply.cluster_id.len = sizeof id;
    reply.index = reply.last = index;
    reply.size = size;
    reply.has_copy = true;
    reply.copy = 1;
    reply.piece.data = piece;
    for (; reply.offset < size; reply.offset += reply.piece.len) {
        uint64_t left = size - reply.offset;
        reply.piece.len = left < sizeof piece ? left : sizeof piece;
        check (io_pread (from, piece, reply.piece.len, reply.offset, &err), &err);
        check (backup_append_reply (backup, &reply, &err), &err);
    }
    check (io_fsync (to, &err), &err);
    backup_destroy (&backup);
    io_close (from);
    io_close (to);
    report_span ("backup", "10 s, at most", begun);
}

static void bring_back (const char *file, const char *into)
{
    span_t begun = span_begin ();
    mark_t mark = {.cluster_id = {1}, .disk_id = {1}, .node = "b1"};
    restore_result_t found;
    dfs_error_t err;

    check (io_mkdir (into, 0700, &err), &err);
    int fd = io_open (file, O_RDONLY, 0, &err);
    check (fd, &err);
    check (restore_into (&(restore_source_t){.file = file, .fd = fd}, into, &mark,
                         &found, &err),
           &err);
    io_close (fd);
    report_span ("resurrect: the namespace made of it", "60 s, at most", begun);
}

static int remove_one (const char *path, const struct stat *st, int type,
                       struct FTW *ftw)
{
    (void)st;
    (void)type;
    (void)ftw;
    return remove (path);
}

/* Deletes PATH early, so that the files of all measurements need not fit on the disk
 * together. */
static void remove_all (const char *path)
{
    nftw (path, remove_one, 16, FTW_DEPTH | FTW_PHYS);
}

int main (int argc, char **argv)
{
    char file[256], copy[256], into[256];
    const char *tmp = getenv ("TMPDIR");
    uint64_t half = 0;
    dfs_error_t err;

    files = argc > 1 ? strtoull (argv[1], NULL, 10) : files;
    versions = argc > 2 ? strtoull (argv[2], NULL, 10) : versions;
    percent = argc > 3 ? strtoull (argv[3], NULL, 10) : percent;
    snprintf (dir, sizeof dir, "%s/dfs-time-XXXXXX", tmp ? tmp : "/tmp");
    if (files < 1000 || versions < 2 || percent < 1 || percent > 100 ||
        !mkdtemp (dir)) {
        fprintf (stderr, "usage: time [FILES [VERSIONS [PERCENT]]]: 1,000, 2 and 1 at "
                         "least\n");
        return 2;
    }
    snprintf (file, sizeof file, "%s/backup", dir);
    snprintf (copy, sizeof copy, "%s/copy", dir);
    snprintf (into, sizeof into, "%s/into", dir);
    arena = arena_new (64 << 20);
    ns = namespace_open (dir, &err);
    check (ns ? 0 : -1, &err);
    seed ();
    span_t begun = span_begin ();
    for (uint64_t v = 0; v < versions; v++) {
        for (uint64_t i = 0; i < files; i++)
            if (v == 0 || (i + v) * percent % 100 < percent)
                write_file (i, v);
        if (v == versions / 2)
            half = namespace_applied (ns);
    }
    printf ("%" PRIu64 " files, %" PRIu64 " times %" PRIu64 " %% of them changed\n\n",
            files, versions - 1, percent);
    printf ("%-44s %16s   %s\n", "MEASURE", "HERE (WAITED)", "GOAL");
    report_span ("all versions made", "", begun);
    uint64_t before = namespace_applied (ns);
    for (uint64_t i = 0; i < files; i += 100)
        write_file (i, versions);
    check (namespace_commit (ns, &err), &err);
    read_then (half, before);
    restore_tree (half, true);
    restore_tree (half, false);
    back_up (file, copy);
    namespace_totals_t totals;
    namespace_totals (ns, &totals);
    lmdb_sizes (copy, files + totals.past_records);
    double bare = lmdb_prune (copy);
    remove_all (copy);
    bring_back (file, into);
    remove_all (file);
    remove_all (into);
    prune_beside (bare);
    keep_moments ();
    namespace_close (&ns);
    remove_all (dir);
    return 0;
}
