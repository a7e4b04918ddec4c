/* SPDX-License-Identifier: MPL-2.0 */
/* The descriptor of a group is the number of its policies, their sorted IDs, and the
 * shape of its chunks. It holds no setting of a policy, so editing a policy moves no
 * chunk. */
#include "broker/state/groups.h"

#include <stdlib.h>
#include <string.h>

#include "broker/core/shape.h"
#include "common/bytes.h"
#include "common/clock.h"

#define AT_POLICIES  2
#define POLICIES_MAX ((LOCATIONS_DESCRIPTOR_MAX - AT_POLICIES - SHAPE_MAX) / 4)

void groups_touch (tables_t *tables)
{
    if (tables->locations_since == 0)
        tables->locations_since = clock_mono ();
}

void groups_doubt (tables_t *tables)
{
    locations_doubt (tables->locations);
    groups_touch (tables);
}

void groups_attach (tables_t *tables)
{
    const uint64_t applied = namespace_applied (tables->ns);
    const bool behind = locations_applied (tables->locations, NULL) < applied;

    locations_set_applied (tables->locations, applied);
    if (behind)
        groups_doubt (tables);
}

static int compare_ids (const void *a, const void *b)
{
    return memcmp (a, b, 4);
}

int groups_filing (tables_t *tables, const copykey_t *key, locations_filing_t *out,
                   dfs_error_t *err)
{
    uint8_t *ids = out->descriptor + AT_POLICIES;
    chunk_facts_t facts;
    core_chunk_t chunk;
    const int rc = lookup_chunk_facts (tables, key, &chunk, &facts, err);

    if (rc < 0)
        return rc;
    if (facts.n_policies > POLICIES_MAX)
        return fail (err, DFS_EDAMAGED, "a chunk record has too many policies");
    put_be16 (out->descriptor, (uint16_t)facts.n_policies);
    for (size_t i = 0; i < facts.n_policies; i++)
        put_be32 (ids + 4 * i, facts.policies[i]);
    qsort (ids, facts.n_policies, 4, compare_ids);
    const size_t at_shape = AT_POLICIES + 4 * facts.n_policies;
    const bool held =
        chunk.n_copies + chunk.n_dropped + chunk.n_shards + chunk.n_shards_dropped > 0;

    out->len = held || chunk.refs > 0
                   ? at_shape + shape_pack (&chunk, out->descriptor + at_shape)
                   : 0;
    out->length = chunk.length;
    shape_births (&chunk, &out->oldest, &out->newest);
    return DFS_OK;
}

bool groups_refile (tables_t *tables, const copykey_t *key)
{
    const copykey_t chunk = copykey_chunk (key);
    locations_filing_t filing;
    dfs_error_t err;
    int rc = groups_filing (tables, &chunk, &filing, &err);

    if (rc == DFS_OK)
        rc = locations_file (tables->locations, &chunk, &filing, &err);
    if (rc < 0)
        groups_doubt (tables);
    return rc != 0;
}

size_t groups_follow_entry (tables_t *tables, copykey_t *moved)
{
    const copykey_t *keys;
    const size_t n = namespace_changed_chunks (tables->ns, &keys);
    size_t n_moved = 0;

    for (size_t i = 0; i < n; i++) {
        if (moved)
            moved[n_moved] = copykey_chunk (&keys[i]);
        n_moved += groups_refile (tables, &keys[i]);
    }
    locations_set_applied (tables->locations, namespace_applied (tables->ns));
    groups_touch (tables);
    return n_moved;
}

int groups_read (tables_t *tables, uint32_t from, core_group_t *out, dfs_error_t *err)
{
    uint32_t policies[POLICIES_MAX];
    locations_group_t group;
    chunk_facts_t facts;
    const int rc = locations_group (tables->locations, from, &group, err);

    if (rc <= 0)
        return rc;
    const size_t n = get_be16 (group.descriptor), at_shape = AT_POLICIES + 4 * n;
    if (n > POLICIES_MAX || at_shape >= group.len ||
        !shape_unpack (group.descriptor + at_shape, group.len - at_shape, &out->sample))
        return fail (err, DFS_EDAMAGED, "the descriptor of group %u is malformed",
                     group.id);
    for (size_t i = 0; i < n; i++)
        policies[i] = get_be32 (group.descriptor + AT_POLICIES + 4 * i);
    out->id = group.id;
    out->chunks = group.chunks;
    out->bytes = group.bytes;
    out->newest = group.newest;
    if (out->sample.recorded) {
        facts = (chunk_facts_t){.policies = policies, .n_policies = n};
        namespace_combine_policies (tables->ns, &facts);
        out->sample.replicas = facts.replicas;
        out->sample.code = facts.code;
    }
    return 1;
}
