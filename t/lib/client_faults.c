/* SPDX-License-Identifier: MPL-2.0 */
/* "client_faults FAULT ARGUMENT…" is dfs-client with wrappers that alter the replies of
 * a real cluster. It provides states that a test cannot hold long enough to compare
 * the output. These are the faults:
 *
 *   counters     The status has fixed counters, and the second worker is dead.
 *   old          The cluster is at format level 1, and w2 runs release 1.
 *   unlisted     No tree can be listed for a copy.
 *   damaged      The replica on w2 fails its verification, and is then repaired.
 *   lost         All replicas are damaged.
 *   stale-tags   A change of the tags of a version has no effect.
 *   any-period   The client believes that a compliance lock can have any length.
 *   unreachable  w2 does not reply.
 *   stranded     w1 is dead, and the replica on w2 is recorded as dropped. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "client/cli/verbs.h"
#include "client/lib/namespace/listing.h"
#include "common/units.h"
#include "msgs/control.pb-c.h"
#include "msgs/path.h"
#include "msgs/retention.h"
#include "client/lib/dfs_bucket.h"

#define WRAPPED(name) __typeof__ (name) __real_##name, __wrap_##name
#define SET(message, field, value)                                                     \
    ((message)->has_##field = true, (message)->field = (value))

/* NOLINTBEGIN(*-reserved-identifier): the linker chooses these names. */
WRAPPED (dfs__envelope__unpack);
WRAPPED (dfs_programs);
WRAPPED (dfs_upgrade);
WRAPPED (dfs_census);
WRAPPED (dfs_restore);
WRAPPED (dfs_layout);
WRAPPED (locate_version);
WRAPPED (listing_read_entry);
WRAPPED (dfs_version_set_xattr);
WRAPPED (retention_check_period);
/* NOLINTEND(*-reserved-identifier) */

static const char *fault;

static bool is (const char *name)
{
    return strcmp (fault, name) == 0;
}

static void alter_status (Dfs__ClusterStatusReply *status)
{
    static char dead[] = "dead", name[] = "a \"name\"", w2[] = "w2",
                rack[] = "dc1/rack1";
    static Dfs__UnmetRule rule = DFS__UNMET_RULE__INIT, *rules[] = {&rule};

    assert (status->n_workers == 2);
    for (size_t i = 0; i < 2; i++) {
        Dfs__WorkerStatus *worker = status->workers[i];
        worker->bytes_used = 3 * MIB;
        worker->bytes_free = 9 * MIB;
        SET (worker, bytes_live, 2 * MIB);
        SET (worker, copies, status->chunks);
        SET (worker, cache_hits, i ? 0 : 1);
        SET (worker, cache_misses, i ? 0 : 3);
    }
    status->workers[1]->state = dead;
    status->cluster = name;
    SET (status, reads, 12);
    SET (status, reads_hedged, 3);
    SET (status, reads_stolen, 2);
    SET (status, repair_queued, 2);
    SET (status, repair_active, 0);
    SET (status, repair_bytes_per_second, 0);
    SET (status, rebalancing, false);
    SET (status, fill_mean, 400);
    SET (status, fill_farthest, 12);
    status->has_repair_eta_seconds = false;
    status->fill_farthest_worker = w2;
    rule.level = 2;
    rule.chunks = 20;
    rule.example = rack;
    status->placement_unmet = rules;
    status->n_placement_unmet = 1;
}

/* A received message lives in an arena, so its pointers can be replaced. */
Dfs__Envelope *__wrap_dfs__envelope__unpack (ProtobufCAllocator *arena, size_t len,
                                             const uint8_t *data)
{
    Dfs__Envelope *env = __real_dfs__envelope__unpack (arena, len, data);

    if (is ("counters") && arena && env &&
        env->body_case == DFS__ENVELOPE__BODY_CLUSTER_STATUS_REPLY)
        alter_status (env->cluster_status_reply);
    return env;
}

int __wrap_dfs_programs (dfs_t *dfs, dfs_level_t *level,
                         int (*each) (const dfs_program_t *, void *), void *arg,
                         dfs_error_t *err)
{
    static dfs_program_t nodes[] = {
        {.node = "b1", .version = "0.2.0", .level = 2, .broker = true},
        {.node = "b2", .version = "", .broker = true},
        {.node = "w1", .version = "0.2.0", .level = 2},
        {.node = "w2", .version = "0.1.0", .level = 1}};

    if (!is ("old"))
        return __real_dfs_programs (dfs, level, each, arg, err);
    *level = (dfs_level_t){.now = 1, .next = 1};
    for (size_t i = 0; i < sizeof nodes / sizeof *nodes; i++)
        each (&nodes[i], arg);
    /* b2 has just started, so only the next reply has its version. */
    nodes[1] = nodes[0];
    nodes[1].node = "b2";
    return 0;
}

int __wrap_dfs_upgrade (dfs_t *dfs, uint32_t level, dfs_error_t *err)
{
    return is ("old") ? fail (err, DFS_EVERSION, "injected refusal of level %u", level)
                      : __real_dfs_upgrade (dfs, level, err);
}

int __wrap_dfs_census (dfs_t *dfs, const char *const *failures, size_t n, uint64_t max,
                       dfs_census_t *census, dfs_error_t *err)
{
    return is ("old") ? fail (err, DFS_EVERSION, "injected failure")
                      : __real_dfs_census (dfs, failures, n, max, census, err);
}

int __wrap_dfs_restore (dfs_t *dfs, const char *path,
                        const dfs_restore_options_t *options, uint64_t *version,
                        dfs_error_t *err)
{
    const int rc = __real_dfs_restore (dfs, path, options, version, err);

    if (is ("old") && options->report)
        *options->report = (dfs_restore_report_t){0};
    return rc;
}

int __wrap_listing_read_entry (listing_t *self, tree_entry_t *entry, dfs_error_t *err)
{
    return is ("unlisted") && self->query.recursive
               ? fail (err, DFS_EUNAVAIL, "injected failure")
               : __real_listing_read_entry (self, entry, err);
}

typedef struct receiver {
    dfs_layout_f *each;
    void *arg;
    bool verify;
} receiver_t;

static int alter_layout (const dfs_layout_t *layout, void *arg)
{
    const receiver_t *receiver = arg;
    dfs_layout_t copy = *layout;
    dfs_replica_t rows[2];

    assert (layout->chunk.n_replicas == 2);
    copy.chunk.replicas = memcpy (rows, layout->chunk.replicas, sizeof rows);
    for (dfs_replica_t *row = rows; row < rows + 2; row++) {
        const bool w2 = strcmp (row->name, "w2") == 0;
        if (is ("lost") || (is ("damaged") && w2 && receiver->verify))
            row->code = DFS_EDAMAGED;
        if (is ("stranded") || (is ("unreachable") && w2))
            row->code = DFS_EUNAVAIL;
        if (is ("stranded"))
            snprintf (row->state, sizeof row->state, "%s", w2 ? "" : "dead");
    }
    return receiver->each (&copy, receiver->arg);
}

int __wrap_dfs_layout (dfs_t *dfs, const char *path, bool verify, dfs_layout_f *each,
                       void *arg, dfs_error_t *err)
{
    return __real_dfs_layout (dfs, path, verify, alter_layout,
                              &(receiver_t){each, arg, verify}, err);
}

int __wrap_locate_version (dfs_t *dfs, const char *path, const char *id, bool verify,
                           dfs_layout_f *each, void *arg, dfs_error_t *err)
{
    return __real_locate_version (dfs, path, id, verify, alter_layout,
                                  &(receiver_t){each, arg, verify}, err);
}

int __wrap_dfs_version_set_xattr (dfs_t *dfs, const char *path, const char *id,
                                  const char *name, const void *value, size_t size,
                                  dfs_version_info_t *info, dfs_error_t *err)
{
    if (is ("stale-tags") && strcmp (name, TAGS_XATTR) == 0)
        return 0;
    return __real_dfs_version_set_xattr (dfs, path, id, name, value, size, info, err);
}

int __wrap_retention_check_period (Dfs__RetentionMode mode, uint64_t period,
                                   uint64_t limit, dfs_error_t *err)
{
    return is ("any-period") ? 0
                             : __real_retention_check_period (mode, period, limit, err);
}

int main (int argc, char **argv)
{
    assert (argc > 1);
    fault = argv[1];
    return tool_main (&client_info, argc - 1, argv + 1);
}
