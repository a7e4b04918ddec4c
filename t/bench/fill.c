/* SPDX-License-Identifier: MPL-2.0 */
/* fill CLUSTER.CFG FILES: adds FILES files of one chunk with two replicas to a stopped
 * cluster that has one broker, and that has run once. It uses the code of the daemons
 * to write the namespace, the location table and the workers' stores. The caller must
 * remove the broker's journal first. t/bench/scale.py runs this program.
 *
 * Random digests would make every commit rewrite whole tables. The files are therefore
 * added in PASSES passes over the key space. Within a window of neighboring keys, the
 * order is random, so that the pages are as full as after real uploads.
 *
 * The output is JSON: the chunks of each pair of workers, and the bytes of each table.
 */
#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "broker/journal/journal.h"
#include "broker/namespace/db/state.h"
#include "broker/state/groups.h"
#include "common/bytes.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/rng.h"
#include "common/units.h"
#include "msgs/mark.h"
#include "msgs/transport/envelope.h"
#include "worker/store/store.h"

enum {
    FILE_BYTES = 100,
    PASSES = 8,
    WINDOW = 4096,
    WORKERS_MAX = 16,
    PUTS_IN_FLIGHT = 16384,
};
#define COMMIT_BYTES (32 * MIB)

typedef struct worker {
    store_t *store;
    store_disk_t disk; /* LAST_SEQ counts the replicas that this program adds */
    uint32_t id;
} worker_t;

typedef struct fill {
    cluster_t *cluster;
    tables_t tables;
    worker_t workers[WORKERS_MAX];
    size_t n_workers;
    uint64_t pairs[WORKERS_MAX][WORKERS_MAX];
    uint64_t files;
    atomic_uint in_flight;
    arena_t *arena;
    dfs_error_t err;
} fill_t;

typedef struct item {
    uint64_t prefix; /* of the digest */
    uint64_t number; /* determines the content */
} item_t;

static void die (const char *text)
{
    fprintf (stderr, "fill: %s\n", text);
    exit (1);
}

static void check (fill_t *self, int rc)
{
    if (rc < 0)
        die (self->err.text);
}

static void make_content (uint64_t number, uint8_t data[FILE_BYTES], copykey_t *key)
{
    memset (data, 0, FILE_BYTES);
    put_be64 (data, number);
    *key = (copykey_t){0};
    digest_sha256 (data, FILE_BYTES, key->digest);
}

/* --- workers --- */

static void changed (uint32_t disk, const store_change_t *changes, size_t n, void *arg)
{
    (void)disk, (void)changes, (void)n, (void)arg;
}

static void stored (uint64_t cookie, int code, void *arg)
{
    (void)cookie;
    if (code < 0)
        die (dfs_error_text (code));
    atomic_fetch_sub (&((fill_t *)arg)->in_flight, 1);
}

static void wait_for_puts (fill_t *self, unsigned at_most)
{
    while (atomic_load (&self->in_flight) > at_most)
        nanosleep (&(struct timespec){.tv_nsec = MS}, NULL);
}

static uint32_t member_id (fill_t *self, const char *name)
{
    Dfs__Member **members;
    size_t n;

    check (self,
           namespace_members (self->tables.ns, self->arena, &members, &n, &self->err));
    for (size_t i = 0; i < n; i++)
        if (strcmp (members[i]->name, name) == 0)
            return members[i]->id;
    die ("a worker has never joined the cluster");
    return 0;
}

static void open_worker (fill_t *self, const cluster_node_t *node, worker_t *out)
{
    store_config_t config = {.dirs = (const char *const *)node->data,
                             .capacity = node->capacity,
                             .n_dirs = 1,
                             .node = node->name,
                             .changed = changed,
                             .done = stored,
                             .arg = self};

    memcpy (config.cluster_id, self->cluster->id, sizeof config.cluster_id);
    out->id = member_id (self, node->name);
    out->store = store_open (&config, &self->err);
    if (!out->store)
        die (self->err.text);
    store_disks (out->store, &out->disk, 1);
}

static void close_worker (worker_t *worker)
{
    store_disk_t disk;

    store_disks (worker->store, &disk, 1);
    if (disk.last_seq != worker->disk.last_seq)
        die ("a store has made other changes than the broker knows");
    store_close (&worker->store);
}

static void add_replica (fill_t *self, worker_t *worker, const copykey_t *key,
                         const uint8_t data[FILE_BYTES])
{
    const uint64_t birth = namespace_applied (self->tables.ns);
    const store_new_t replica = {.key = *key,
                                 .true_len = FILE_BYTES,
                                 .stored_len = FILE_BYTES,
                                 .birth = birth,
                                 .more = true};
    const location_report_t report = {
        .birth = birth, .length = FILE_BYTES, .stored = FILE_BYTES};
    uint32_t crc;
    int rc;

    digest_blocks (data, FILE_BYTES, &crc);
    wait_for_puts (self, PUTS_IN_FLIGHT);
    atomic_fetch_add (&self->in_flight, 1);
    /* A store refuses writes while a sync of its disk takes seconds. */
    while ((rc = store_put (worker->store, &replica, data, &crc, 1, &self->err)) ==
           DFS_ETIMEOUT)
        nanosleep (&(struct timespec){.tv_nsec = 100 * MS}, NULL);
    check (self, rc);
    check (self, locations_change (self->tables.locations, worker->id, worker->disk.id,
                                   worker->disk.incarnation, ++worker->disk.last_seq,
                                   DFS__LOCATION_KIND__LOCATION_STORED, key, &report,
                                   &self->err));
}

/* --- the broker --- */

static void apply (fill_t *self, Dfs__Op *op)
{
    namespace_t *ns = self->tables.ns;
    const uint64_t index = namespace_applied (ns) + 1, now = clock_wall ();
    Dfs__Entry entry = DFS__ENTRY__INIT;
    Dfs__OpResult *result;
    uint8_t packed[512];

    entry.version = 1;
    entry.time_ns = now > namespace_time (ns) ? now : namespace_time (ns);
    message_set (&entry, session, 1);
    message_set (&entry, request, index);
    message_set (&entry, done_below, index);
    message_set (&entry, user, 1);
    entry.op = op;
    arena_reset (self->arena);
    check (self,
           namespace_apply (ns, index, 1, packed, dfs__entry__pack (&entry, packed),
                            self->arena, &result, &self->err));
    if (result->code < 0)
        die (dfs_error_text (result->code));
    groups_follow_entry (&self->tables, NULL);
}

static void commit_file (fill_t *self, copykey_t *key)
{
    Dfs__Extent extent = DFS__EXTENT__INIT, *extents[] = {&extent};
    Dfs__OpCommit commit = DFS__OP_COMMIT__INIT;
    Dfs__Op op = DFS__OP__INIT;
    char path[64];

    commit.path.data = (uint8_t *)path;
    commit.path.len =
        (size_t)snprintf (path, sizeof path, "/data/%" PRIu64 "/IMG_%08" PRIu64 ".jpg",
                          self->files / 1000, self->files);
    message_set (&commit, create, true);
    message_set (&commit, make_parents, true);
    commit.size = extent.length = FILE_BYTES;
    commit.n_extents = 1;
    commit.extents = extents;
    extent.kind = DFS__EXTENT_KIND__EXTENT_CHUNK;
    extent.has_digest = true;
    extent.digest = (ProtobufCBinaryData){sizeof key->digest, key->digest};
    op.op_case = DFS__OP__OP_COMMIT;
    op.commit = &commit;
    apply (self, &op);
    self->files++;
}

static void commit_tables (fill_t *self)
{
    check (self, locations_commit (self->tables.locations, &self->err));
    check (self, namespace_commit (self->tables.ns, &self->err));
}

/* --- the order of the files --- */

static void add_file (fill_t *self, uint64_t number)
{
    uint8_t data[FILE_BYTES];
    copykey_t key;

    make_content (number, data, &key);
    const size_t n = self->n_workers, first = get_be32 (key.digest + 8) % n;
    const size_t second = (first + 1 + get_be32 (key.digest + 12) % (n - 1)) % n;

    add_replica (self, &self->workers[first], &key, data);
    add_replica (self, &self->workers[second], &key, data);
    self->pairs[first][second]++;
    commit_file (self, &key);
}

static int by_prefix (const void *a, const void *b)
{
    const uint64_t x = ((const item_t *)a)->prefix, y = ((const item_t *)b)->prefix;

    return (x > y) - (x < y);
}

/* A commit frees as many pages as it writes. Small tables get small commits, so that
 * their size is not dominated by free pages. */
static bool commit_is_due (const fill_t *self)
{
    const uint64_t dirty = namespace_dirty_bytes (self->tables.ns) +
                           locations_dirty_bytes (self->tables.locations);

    return dirty >= COMMIT_BYTES ||
           dirty >= MIB + namespace_size (self->tables.ns) / 50;
}

static void add_pass (fill_t *self, size_t n, rng_t *rng)
{
    item_t *items = memory_zalloc ((n + 1) * sizeof *items);

    for (size_t i = 0; i < n; i++) {
        uint8_t data[FILE_BYTES];
        copykey_t key;

        make_content (self->files + i, data, &key);
        items[i] = (item_t){get_be64 (key.digest), self->files + i};
    }
    qsort (items, n, sizeof *items, by_prefix);
    for (size_t i = 0; i < n; i++) {
        const size_t end = (i / WINDOW + 1) * WINDOW;
        item_t *next = &items[i + rng_below (rng, (end < n ? end : n) - i)];

        add_file (self, next->number);
        *next = items[i];
        if (i % WINDOW == 0 && commit_is_due (self))
            commit_tables (self);
    }
    free (items);
}

/* --- the result --- */

static void print_result (fill_t *self)
{
    view_t *view = &self->tables.ns->view;

    printf ("{\"pairs\": [");
    for (size_t a = 0; a < self->n_workers; a++)
        for (size_t b = 0; b < self->n_workers; b++)
            printf ("%s[\"%s\", \"%s\", %" PRIu64 "]", a + b ? ", " : "",
                    self->cluster->workers[a].name, self->cluster->workers[b].name,
                    self->pairs[a][b]);
    printf ("], \"tables\": {");
    check (self, state_begin (self->tables.ns, &self->err));
    for (size_t table = 0; table < T_COUNT; table++) {
        MDB_stat stat = {0};

        kv_stat (view->txn, table, &stat);
        printf ("%s\"%s\": %zu", table ? ", " : "", table_names[table],
                stat.ms_psize * (stat.ms_branch_pages + stat.ms_leaf_pages +
                                 stat.ms_overflow_pages));
    }
    printf ("}}\n");
}

static void open_all (fill_t *self, const char *config)
{
    self->arena = arena_new (MIB);
    self->cluster = cluster_load (config, &self->err);
    if (!self->cluster)
        die (self->err.text);
    self->n_workers = self->cluster->n_workers;
    if (self->cluster->n_brokers != 1 || self->n_workers < 2 ||
        self->n_workers > WORKERS_MAX)
        die ("the cluster must have one broker, and 2 to 16 workers");
    const char *dir = self->cluster->brokers[0].data[0];
    if (!(self->tables.ns = namespace_open (dir, &self->err)) ||
        !(self->tables.locations = locations_open (dir, &self->err)))
        die (self->err.text);
    groups_attach (&self->tables);
    for (size_t i = 0; i < self->n_workers; i++)
        open_worker (self, &self->cluster->workers[i], &self->workers[i]);
}

static void close_all (fill_t *self)
{
    const cluster_node_t *broker = &self->cluster->brokers[0];
    mark_t mark;

    wait_for_puts (self, 0);
    for (size_t i = 0; i < self->n_workers; i++)
        close_worker (&self->workers[i]);
    check (self, mark_read (broker->data[0], &mark, &self->err));
    check (self, journal_renew (broker->data[0], broker->name,
                                get_le64 (mark.disk_id) & INT64_MAX,
                                namespace_applied (self->tables.ns), &self->err));
    locations_close (&self->tables.locations);
    namespace_close (&self->tables.ns);
    cluster_destroy (&self->cluster);
    arena_destroy (&self->arena);
}

int main (int argc, char **argv)
{
    static fill_t fill;
    const uint64_t files = argc == 3 ? strtoull (argv[2], NULL, 10) : 0;
    rng_t rng;

    if (files == 0) {
        fprintf (stderr, "usage: fill CLUSTER.CFG FILES\n");
        return 2;
    }
    rng_seed (&rng, 1);
    open_all (&fill, argv[1]);
    for (uint64_t pass = 1; pass <= PASSES; pass++)
        add_pass (&fill, files * pass / PASSES - fill.files, &rng);
    commit_tables (&fill);
    print_result (&fill);
    close_all (&fill);
    return 0;
}
