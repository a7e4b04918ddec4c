/* SPDX-License-Identifier: MPL-2.0 */
/* Figures of the state machine on one thread: creates, stats, listing, pruning, and
 * overwrites of 4 KiB in the middle of a large file. Arguments: number of files
 * (200,000), size of inline ones, extents of that file (1,000,000). Nothing is asserted
 * about time. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>

#include "broker/namespace/namespace.h"
#include "common/clock.h"
#include "common/hash/digest.h"
#include "common/rng.h"
#include "t/lib/remove_tree.h"

static arena_t *arena;
static namespace_t *ns;
static uint64_t now = 1000000000;
static uint64_t last_commit;
static uint64_t commits;

static void check (int rc, const dfs_error_t *err)
{
    if (rc >= 0)
        return;
    fprintf (stderr, "namespace: %s\n", err->text);
    exit (1);
}

static void apply (Dfs__Op *op, uint64_t request)
{
    static uint8_t data[64 * 1024];
    Dfs__Entry entry = DFS__ENTRY__INIT;
    entry.version = 1;
    entry.time_ns = now += 10000;
    entry.op = op;
    if (request) {
        entry.has_session = entry.has_request = entry.has_done_below = 1;
        entry.session = 1;
        entry.request = request;
        entry.done_below = request > 64 ? request - 64 : 0;
    }
    size_t len = dfs__entry__pack (&entry, data);
    dfs_error_t err;
    Dfs__OpResult *result;
    arena_reset (arena);
    check (namespace_apply (ns, namespace_applied (ns) + 1, 1, data, len, arena,
                            &result, &err),
           &err);
    if (result->has_code && result->code) {
        fprintf (stderr, "namespace: refused: %s\n", result->text);
        exit (1);
    }
    if (request % 64 == 0 && clock_mono () - last_commit > 50000000) {
        check (namespace_commit (ns, &err), &err);
        last_commit = clock_mono ();
        commits++;
    }
}

static void seed (void)
{
    Dfs__Policy policy = DFS__POLICY__INIT;
    policy.id = 1;
    policy.replicas = policy.min_replicas = 2;
    policy.chunk_size = 4 << 20;
    Dfs__Policy *policies[] = {&policy};
    Dfs__OpSeed op_seed = DFS__OP_SEED__INIT;
    uint8_t id[16] = {1};
    op_seed.cluster_id.data = id;
    op_seed.cluster_id.len = sizeof id;
    op_seed.name = (char[]){"bench"};
    op_seed.feature_level = 2;
    op_seed.incarnation = 1;
    op_seed.n_policies = 1;
    op_seed.policies = policies;
    Dfs__Op op = DFS__OP__INIT;
    op.op_case = DFS__OP__OP_SEED;
    op.seed = &op_seed;
    apply (&op, 0);
}

static size_t path_of (char path[64], uint64_t i)
{
    return (size_t)snprintf (path, 64, "/data/dir-%04u/file-%07u", (unsigned)(i / 1000),
                             (unsigned)i);
}

static void create (uint64_t i, size_t size)
{
    static uint8_t bytes[4096];
    char path[64];
    uint8_t digest[32];
    Dfs__Extent extent = DFS__EXTENT__INIT;
    Dfs__Extent *extents[] = {&extent};
    Dfs__InlineData inl = DFS__INLINE_DATA__INIT;
    Dfs__InlineData *inls[] = {&inl};
    Dfs__OpCommit commit = DFS__OP_COMMIT__INIT;
    memcpy (bytes, &i, sizeof i);
    digest_sha256 (bytes, size ? size : sizeof i, digest);
    commit.path.data = (uint8_t *)path;
    commit.path.len = path_of (path, i);
    commit.has_create = commit.create = 1;
    commit.has_make_parents = commit.make_parents = 1;
    commit.size = extent.length = size ? size : 100000;
    commit.n_extents = 1;
    commit.extents = extents;
    extent.kind =
        size ? DFS__EXTENT_KIND__EXTENT_INLINE : DFS__EXTENT_KIND__EXTENT_CHUNK;
    extent.has_digest = 1;
    extent.digest.data = digest;
    extent.digest.len = 32;
    inl.digest = extent.digest;
    inl.data.data = bytes;
    inl.data.len = size;
    if (size) {
        commit.n_inline_ = 1;
        commit.inline_ = inls;
    }
    Dfs__Op op = DFS__OP__INIT;
    op.op_case = DFS__OP__OP_COMMIT;
    op.commit = &commit;
    apply (&op, i + 1);
}

static uint64_t began;
static uint64_t cpu_began;

static uint64_t cpu (void)
{
    struct timespec ts;
    clock_gettime (CLOCK_THREAD_CPUTIME_ID, &ts);
    return (uint64_t)ts.tv_sec * 1000000000 + (uint64_t)ts.tv_nsec;
}

static void begin (void)
{
    cpu_began = cpu ();
    began = last_commit = clock_mono ();
    commits = 0;
}

static void report (const char *what, uint64_t n)
{
    double s = (double)(clock_mono () - began) / 1e9;
    double c = (double)(cpu () - cpu_began) / 1e9;
    printf ("%-16s %9llu in %6.2f s  %9.0f/s  %9.0f per CPU-s  %llu commits\n", what,
            (unsigned long long)n, s, (double)n / s, (double)n / c,
            (unsigned long long)commits);
}

static void prune_all (const char *what, uint64_t n)
{
    Dfs__OpPrune prune = DFS__OP_PRUNE__INIT;
    Dfs__Op op = DFS__OP__INIT;
    dfs_error_t err;
    uint64_t step = 0;
    prune.max_records = 10000;
    op.op_case = DFS__OP__OP_PRUNE;
    op.prune = &prune;
    begin ();
    while (namespace_oldest_past (ns) != UINT64_MAX) {
        prune.up_to_time_ns = now;
        apply (&op, 0);
        if (++step % 4 == 0)
            check (namespace_commit (ns, &err), &err);
    }
    report (what, n);
}

static void list_all (void)
{
    dfs_error_t err;
    namespace_reader_t *reader = namespace_reader_new (ns, &err);
    for (int brief = 0; brief < 2; brief++) {
        Dfs__List asked = DFS__LIST__INIT;
        asked.path.data = (uint8_t[]){'/'};
        asked.path.len = 1;
        asked.has_recursive = asked.recursive = 1;
        asked.has_limit = 1;
        asked.limit = 10000;
        asked.has_brief = 1;
        asked.brief = brief;
        uint8_t cursor[4096];
        uint64_t n = 0;
        begin ();
        do {
            Dfs__Listing *page;
            arena_reset (arena);
            check (namespace_list (reader, &asked, arena, &page, &err), &err);
            n += page->n_entries;
            asked.has_cursor = page->has_cursor;
            asked.index = page->index;
            if (page->has_cursor) {
                memcpy (cursor, page->cursor.data, page->cursor.len);
                asked.cursor.data = cursor;
                asked.cursor.len = page->cursor.len;
            }
        } while (asked.has_cursor);
        report (brief ? "list -R, brief" : "list -R", n);
    }
    namespace_reader_destroy (&reader);
}

/* --- a file of many extents --- */

static uint64_t requests = 1ULL << 32;

static void fill_extent (Dfs__Extent *e, uint8_t digest[32], uint64_t i)
{
    uint64_t content[2] = {i, 4096}; /* not one of a created file */
    dfs__extent__init (e);
    digest_sha256 (content, sizeof content, digest);
    e->offset = i * 4096;
    e->length = 4096;
    e->kind = DFS__EXTENT_KIND__EXTENT_CHUNK;
    e->has_digest = 1;
    e->digest.data = digest;
    e->digest.len = 32;
}

static void make_large (uint64_t n)
{
    static Dfs__Extent extents[512];
    static uint8_t digests[512][32];
    Dfs__Extent *list[512];
    Dfs__OpStage stage = DFS__OP_STAGE__INIT;
    Dfs__Op op = DFS__OP__INIT;
    op.op_case = DFS__OP__OP_STAGE;
    op.stage = &stage;
    stage.upload = 1;
    stage.extents = list;
    for (uint64_t i = 0; i < n; i += 512, stage.page++) {
        for (stage.n_extents = 0; stage.n_extents < 512 && i + stage.n_extents < n;) {
            size_t k = stage.n_extents++;
            fill_extent (&extents[k], digests[k], i + k);
            list[k] = &extents[k];
        }
        apply (&op, ++requests);
    }
    Dfs__OpCommit commit = DFS__OP_COMMIT__INIT;
    commit.path.data = (uint8_t[]){'/', 'l'};
    commit.path.len = 2;
    commit.has_create = commit.create = 1;
    commit.has_upload = 1;
    commit.upload = 1;
    commit.size = n * 4096;
    op.op_case = DFS__OP__OP_COMMIT;
    op.commit = &commit;
    apply (&op, ++requests);
}

/* TIMES 4 KiB somewhere in the file; INLINED as a mount sends them. */
static void overwrite (uint64_t n, uint64_t times, bool inlined, bool append)
{
    static uint64_t fresh = 1ULL << 40;
    static uint8_t bytes[4096];
    uint8_t digest[32];
    Dfs__Extent extent, *extents[] = {&extent};
    Dfs__InlineData inl = DFS__INLINE_DATA__INIT;
    Dfs__InlineData *inls[] = {&inl};
    Dfs__WriteRange range = DFS__WRITE_RANGE__INIT, *ranges[] = {&range};
    Dfs__OpWrite write = DFS__OP_WRITE__INIT;
    Dfs__Op op = DFS__OP__INIT;
    rng_t rng;
    rng_seed (&rng, times);
    op.op_case = DFS__OP__OP_WRITE;
    op.write = &write;
    write.path.data = (uint8_t[]){'/', 'l'};
    write.path.len = 2;
    write.ranges = ranges;
    write.n_ranges = 1;
    write.has_append = write.append = append;
    range.extents = extents;
    range.n_extents = 1;
    range.length = 4096;
    for (uint64_t i = 0; i < times; i++) {
        fill_extent (&extent, digest, fresh++);
        range.offset = append ? 0 : rng_below (&rng, n * 4096 - 4096);
        extent.offset = range.offset;
        if (inlined) {
            memcpy (bytes, &fresh, sizeof fresh);
            digest_sha256 (bytes, sizeof bytes, digest);
            extent.kind = DFS__EXTENT_KIND__EXTENT_INLINE;
            inl.digest = extent.digest;
            inl.data.data = bytes;
            inl.data.len = sizeof bytes;
            write.inline_ = inls;
            write.n_inline_ = 1;
        }
        apply (&op, ++requests);
    }
}

static void large_file (uint64_t n)
{
    begin ();
    make_large (n);
    report ("stage, extents", n);
    begin ();
    overwrite (n, 100, false, false);
    report ("write 4K, first", 100);
    begin ();
    overwrite (n, 20000, false, false);
    report ("write 4K", 20000);
    begin ();
    overwrite (n, 10000, true, false);
    report ("write 4K, inline", 10000);
    begin ();
    overwrite (n, 20000, false, true);
    report ("append 4K", 20000);
    prune_all ("prune, writes", 50100);
}

int main (int argc, char **argv)
{
    uint64_t n = argc > 1 ? strtoull (argv[1], NULL, 10) : 200000;
    size_t size = argc > 2 ? strtoul (argv[2], NULL, 10) : 0;
    uint64_t extents = argc > 3 ? strtoull (argv[3], NULL, 10) : 1000000;
    char dir[] = "/var/tmp/dfs-bench-XXXXXX";
    dfs_error_t err;
    if (!mkdtemp (dir))
        return 1;
    arena = arena_new (64 << 20);
    ns = namespace_open (dir, &err);
    check (ns ? 0 : -1, &err);
    seed ();
    begin ();
    for (uint64_t i = 0; i < n; i++)
        create (i, size);
    check (namespace_commit (ns, &err), &err);
    report (size ? "create, inline" : "create", n);
    rng_t rng;
    rng_seed (&rng, 1);
    begin ();
    for (uint64_t i = 0; i < n; i++) {
        char path[64];
        Dfs__Attr *attr;
        arena_reset (arena);
        size_t len = path_of (path, rng_below (&rng, n));
        check (namespace_stat (ns, &(where_t){0, path, len}, false, arena, &attr, &err),
               &err);
    }
    report ("stat, random", n);
    list_all ();
    begin ();
    Dfs__OpUnlink unlink = DFS__OP_UNLINK__INIT;
    Dfs__Op op = DFS__OP__INIT;
    op.op_case = DFS__OP__OP_UNLINK;
    op.unlink = &unlink;
    for (uint64_t i = 0; i < n / 2; i++) {
        char path[64];
        unlink.path.len = path_of (path, i);
        unlink.path.data = (uint8_t *)path;
        apply (&op, n + 1 + i);
    }
    report ("unlink", n / 2);
    prune_all ("prune, files", n / 2);
    if (extents > 0)
        large_file (extents);
    namespace_close (&ns);
    begin ();
    ns = namespace_open (dir, &err);
    check (ns ? 0 : -1, &err);
    report ("open", 1);
    namespace_close (&ns);
    struct rusage usage;
    getrusage (RUSAGE_SELF, &usage);
    printf ("peak resident %ld MiB (with LMDB's map)\n", usage.ru_maxrss / 1024);
    remove_tree (dir);
    return 0;
}
