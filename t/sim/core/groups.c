/* SPDX-License-Identifier: MPL-2.0 */
/* The groups are in a hash table whose buckets are ranges of IDs, so that they can be
 * visited in order. Each group has a sorted array of its chunks. */
#include "t/sim/core/groups.h"

#include <stdlib.h>
#include <string.h>

#include "broker/core/chunks/health.h"
#include "broker/core/shape.h"

#define RECOUNT_RATE      2
#define RECOUNT_RATE_LONG 1024

typedef struct sim_group {
    struct sim_group *next; /* in its bucket, by ascending ID */
    uint32_t id;
    uint64_t bytes, newest;
    uint32_t replicas;
    chunk_code_t code;
    uint32_t *members; /* chunk numbers */
    size_t n_members, cap_members;
    size_t len;
    uint8_t shape[];
} sim_group_t;

typedef struct sim_member {
    sim_group_t *group;
    copykey_t key;
    uint64_t birth, length;
    bool touched;
} sim_member_t;

struct sim_groups {
    sim_groups_read_f *read;
    void *arg;
    sim_group_t **buckets;
    unsigned shift; /* of an ID, to get its bucket */
    size_t n_buckets;
    sim_member_t *chunks;
    size_t n_chunks, cap_chunks;
    size_t *touched;
    size_t n_touched, cap_touched;
    size_t rate, credit; /* chunks that the recount may read for each call, and now */
};

sim_groups_t *sim_groups_new (size_t expected, sim_groups_read_f *read, void *arg)
{
    sim_groups_t *self = memory_zalloc (sizeof *self);

    *self = (sim_groups_t){.read = read, .arg = arg, .shift = 31, .n_buckets = 2};
    self->rate = getenv ("DFS_LONG") ? RECOUNT_RATE_LONG : RECOUNT_RATE;
    for (; self->n_buckets < expected; self->shift--)
        self->n_buckets *= 2;
    self->buckets = memory_zalloc (self->n_buckets * sizeof (sim_group_t *));
    return self;
}

void sim_groups_set_seed (sim_groups_t *self, uint64_t seed)
{
    if (seed % 10 != 1)
        self->rate = RECOUNT_RATE;
}

void sim_groups_destroy (sim_groups_t **self_p)
{
    sim_groups_t *self = *self_p;

    if (!self)
        return;
    for (size_t i = 0; i < self->n_buckets; i++)
        for (sim_group_t *group = self->buckets[i], *next; group; group = next) {
            next = group->next;
            free (group->members);
            free (group);
        }
    free (self->buckets);
    free (self->chunks);
    free (self->touched);
    free (self);
    *self_p = NULL;
}

void sim_groups_touch (sim_groups_t *self, size_t number)
{
    while (self->n_chunks <= number) {
        ARRAY_GROW (self->chunks, self->cap_chunks, self->n_chunks);
        self->chunks[self->n_chunks++] = (sim_member_t){0};
    }
    if (self->chunks[number].touched)
        return;
    self->chunks[number].touched = true;
    ARRAY_GROW (self->touched, self->cap_touched, self->n_touched);
    self->touched[self->n_touched++] = number;
}

void sim_groups_touch_all (sim_groups_t *self, size_t n)
{
    for (size_t i = 0; i < n; i++)
        sim_groups_touch (self, i);
}

/* Returns the link to the first group in the bucket of ID that has no lower ID. */
static sim_group_t **link_to (const sim_groups_t *self, uint32_t id)
{
    sim_group_t **link = &self->buckets[id >> self->shift];

    while (*link && (*link)->id < id)
        link = &(*link)->next;
    return link;
}

static bool same_code (const chunk_code_t *a, const chunk_code_t *b)
{
    return a->k == b->k && a->m == b->m && a->match_replicas == b->match_replicas &&
           a->after_ns == b->after_ns && a->bucket == b->bucket &&
           a->bucket_after_ns == b->bucket_after_ns;
}

static sim_group_t *group_for (sim_groups_t *self, const core_chunk_t *chunk)
{
    uint8_t shape[SHAPE_MAX];
    const size_t len = shape_pack (chunk, shape);
    uint64_t hash = chunk->replicas;

    for (size_t i = 0; i < len; i++)
        hash = hash * 1099511628211ULL + shape[i];
    for (uint32_t id = (uint32_t)map_hash (hash) | 1;; id += 2) {
        sim_group_t **link = link_to (self, id), *group = *link;

        if (!group || group->id != id) {
            group = memory_zalloc (sizeof *group + len);
            *group = (sim_group_t){.next = *link,
                                   .id = id,
                                   .replicas = chunk->replicas,
                                   .code = chunk->code,
                                   .len = len};
            memcpy (group->shape, shape, len);
            return *link = group;
        }
        if (group->replicas == chunk->replicas && group->len == len &&
            same_code (&group->code, &chunk->code) &&
            memcmp (group->shape, shape, len) == 0)
            return group;
    }
}

/* Returns the number of members of GROUP that do not follow BIRTH and KEY. */
static size_t rank (const sim_groups_t *self, const sim_group_t *group, uint64_t birth,
                    const copykey_t *key)
{
    size_t low = 0, high = group->n_members;

    while (low < high) {
        const size_t middle = (low + high) / 2;
        const sim_member_t *member = &self->chunks[group->members[middle]];

        if (member->birth != birth ? member->birth < birth
                                   : copykey_cmp (&member->key, key) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void leave (sim_groups_t *self, const sim_member_t *member)
{
    sim_group_t *group = member->group;
    const size_t next = rank (self, group, member->birth, &member->key);

    memmove (group->members + next - 1, group->members + next,
             (group->n_members-- - next) * sizeof *group->members);
    group->bytes -= member->length;
}

static void refile (sim_groups_t *self, size_t number)
{
    sim_member_t *member = &self->chunks[number];
    sim_group_t *before = member->group, *group = NULL;
    uint64_t oldest, newest;
    core_chunk_t chunk;

    self->read (self->arg, number, &chunk);
    shape_births (&chunk, &oldest, &newest);
    if (chunk.refs + chunk.n_copies + chunk.n_dropped + chunk.n_shards > 0)
        group = group_for (self, &chunk);
    if (group && newest > group->newest)
        group->newest = newest;
    member->touched = false;
    if (group == before && oldest == member->birth && chunk.length == member->length)
        return;
    if (before)
        leave (self, member);
    *member = (sim_member_t){group, chunk.key, oldest, chunk.length, false};
    if (group) {
        const size_t at = rank (self, group, oldest, &chunk.key);

        ARRAY_GROW (group->members, group->cap_members, group->n_members);
        memmove (group->members + at + 1, group->members + at,
                 (group->n_members++ - at) * sizeof *group->members);
        group->members[at] = (uint32_t)number;
        group->bytes += chunk.length;
    }
    if (before && before->n_members == 0) {
        *link_to (self, before->id) = before->next;
        free (before->members);
        free (before);
    }
}

static void refile_touched (sim_groups_t *self)
{
    for (size_t i = 0; i < self->n_touched; i++)
        refile (self, self->touched[i]);
    self->n_touched = 0;
}

int sim_groups_next (sim_groups_t *self, uint32_t from, core_group_t *out)
{
    refile_touched (self);
    const sim_group_t *group = *link_to (self, from);

    for (size_t i = (from >> self->shift) + 1; !group && i < self->n_buckets; i++)
        group = self->buckets[i];
    if (!group)
        return 0;
    out->id = group->id;
    out->chunks = group->n_members;
    out->bytes = group->bytes;
    out->newest = group->newest;
    if (!shape_unpack (group->shape, group->len, &out->sample))
        abort ();
    out->sample.replicas = group->replicas;
    out->sample.code = group->code;
    return 1;
}

int sim_groups_rows (sim_groups_t *self, uint32_t id, const reclaim_row_t *after,
                     reclaim_row_t *out, size_t max)
{
    refile_touched (self);
    const sim_group_t *group = *link_to (self, id);
    size_t n = 0;

    if (!group || group->id != id)
        return 0;
    for (size_t at = after ? rank (self, group, after->index, &after->key) : 0;
         at < group->n_members && n < max; at++) {
        const sim_member_t *member = &self->chunks[group->members[at]];

        out[n++] = (reclaim_row_t){.key = member->key, .index = member->birth};
    }
    return (int)n;
}

#define COMPARE(field)                                                                 \
    if (status.field != recount.field)                                                 \
    return #field

const char *sim_groups_recount (sim_groups_t *self, core_t *core)
{
    core_status_t status, recount = {0};

    self->credit += self->rate;
    if (self->credit < self->n_chunks)
        return NULL;
    self->credit = 0;
    core_status (core, &status);
    if (!status.counts_current)
        return NULL;
    for (size_t i = 0; i < self->n_chunks; i++) {
        core_chunk_t chunk;

        self->read (self->arg, i, &chunk);
        const chunk_health_t health = health_classify (core, &chunk, &(claim_t){0});

        recount.under_replicated += health.repair;
        recount.lost += health.repair && health.next == NEXT_LOST;
        recount.bucket_damaged += health.repair && health.lost_object;
        recount.surplus += health.next == NEXT_TRIM;
        recount.stripes_degraded += health.coded && health.repair;
        recount.stripes_exposed += health.exposed;
        recount.stripes_weak += health.weak;
        for (size_t level = 0; level < CORE_DOMAIN_LEVELS; level++)
            recount.crowded[level] += health.crowded >> level & 1;
    }
    COMPARE (under_replicated);
    COMPARE (lost);
    COMPARE (bucket_damaged);
    COMPARE (surplus);
    COMPARE (stripes_degraded);
    COMPARE (stripes_exposed);
    COMPARE (stripes_weak);
    return memcmp (status.crowded, recount.crowded, sizeof status.crowded) ? "crowded"
                                                                           : NULL;
}
