/* SPDX-License-Identifier: MPL-2.0 */
/* The client of the world in stripe_world.h. It uploads and commits each chunk as a
 * file of its own, and checks that the orders for a read cover the requested range. */
#include "t/sim/core/stripe_world.h"

#define SESSION 1

/* Each chunk has one upload ID. */
static uint64_t upload_of (uint32_t chunk)
{
    return chunk + 1;
}

void site_upload (site_t *self, uint32_t chunk)
{
    const event_place_item_t item = {.key = site_key (chunk, 0),
                                     .length = self->chunks[chunk].length};

    self->chunks[chunk].wanted = true;
    site_feed (self, (event_t){.type = EVENT_PLACE,
                               .u.place = {.session = SESSION,
                                           .seq = 1,
                                           .upload = upload_of (chunk),
                                           .items = &item,
                                           .n = 1,
                                           .prove = self->prove}});
}

void site_retry_uploads (site_t *self, const site_task_t *task)
{
    for (uint32_t c = 0; c < self->config.chunks; c++)
        if (self->chunks[c].wanted)
            site_upload (self, c);
    site_later (self, 4 * SEC, task);
}

static void commit (site_t *self, const site_task_t *task)
{
    site_chunk_t *chunk = &self->chunks[task->chunk];
    const copykey_t key = site_key (task->chunk, 0);
    const reclaim_effect_t lifted = {.kind = EFFECT_LIFTED, .key = key};
    uint32_t missing;
    core_commit_t request = {.session = SESSION,
                             .keys = &key,
                             .n = 1,
                             .missing = &missing,
                             .prove = self->prove};
    bool marked = chunk->condemned > 0;

    core_commit (self->core, &request);
    if (!chunk->wanted || request.code != DFS_OK)
        return;
    site_append_entry (self);
    chunk->wanted = false;
    chunk->recorded = true;
    chunk->refs = 1;
    chunk->freed = chunk->condemned = 0;
    site_check_restorable (self, task->chunk);
    site_feed (self, (event_t){.type = EVENT_EFFECTS, .u.effects = {&lifted, marked}});
    site_feed (self, (event_t){.type = EVENT_REGROUPED, .u.regrouped = {&key, 1}});
    site_feed (self, (event_t){.type = EVENT_COMMITTED,
                               .u.committed = {.session = SESSION,
                                               .keys = &key,
                                               .n = 1,
                                               .upload = upload_of (task->chunk)}});
}

static void commit_soon (site_t *self, const copykey_t *key)
{
    site_later (
        self, 10 * MS,
        &(site_task_t){.fn = commit, .term = self->term, .chunk = site_chunk_of (key)});
}

int site_carry (site_t *self, uint32_t c, const char *hosts)
{
    site_chunk_t *chunk = &self->chunks[c];
    const copykey_t key = site_key (c, 0);
    const reclaim_effect_t lifted = {.kind = EFFECT_LIFTED, .key = key};
    const bool marked = chunk->condemned > 0, carried = true;
    uint64_t voters[8];
    uint32_t missing;
    core_commit_t request = {.keys = &key,
                             .lengths = &chunk->length,
                             .carried = &carried,
                             .n = 1,
                             .voters = voters,
                             .missing = &missing};

    for (; *hosts; hosts++)
        voters[request.n_voters++] = core_host_hash ((char[]){'h', *hosts, 0});
    core_commit (self->core, &request);
    if (request.code != DFS_OK || chunk->carried)
        return request.code;
    site_append_entry (self);
    chunk->recorded = true;
    chunk->refs = 1;
    chunk->freed = chunk->condemned = 0;
    chunk->carried = self->index;
    chunk->carried_replicas = self->config.replicas;
    site_feed (self, (event_t){.type = EVENT_EFFECTS, .u.effects = {&lifted, marked}});
    site_feed (self, (event_t){.type = EVENT_REGROUPED, .u.regrouped = {&key, 1}});
    return DFS_OK;
}

void site_delete (site_t *self, uint32_t c)
{
    site_chunk_t *chunk = &self->chunks[c];

    if (chunk->refs == 0 || chunk->wanted)
        return;
    site_append_entry (self);
    chunk->refs = 0;
    chunk->carried = chunk->carried_replicas = 0;
    chunk->freed = self->index;
    chunk->since = site_log_time (self);
}

site_read_t site_fetch (site_t *self, event_piece_t piece, bool stored)
{
    self->read = (site_read_t){.next = piece.offset};
    site_feed (self, (event_t){.type = EVENT_FETCH,
                               .u.fetch = {.session = SESSION,
                                           .seq = 1,
                                           .pieces = &piece,
                                           .n = 1,
                                           .stored = stored}});
    /* The orders are grouped by worker, so the ranges come in any order. */
    for (uint32_t round = 0; round < STRIPE_DATA_MAX; round++)
        for (size_t i = 0; i < actions_count (self->actions); i++) {
            const action_t *action = actions_at (self->actions, i);

            for (size_t k = 0;
                 action->type == ACTION_SEND_ORDER && k < action->u.send.n; k++)
                if (action->u.send.pieces[k].offset == self->read.next)
                    self->read.next += action->u.send.pieces[k].length;
        }
    return self->read;
}

static void check_piece (site_t *self, uint32_t worker, const core_send_piece_t *piece)
{
    const site_copies_t *table = &self->chunks[site_chunk_of (&piece->key)].table;
    int at = site_find (table, worker, piece->key.part);
    unsigned k, index;

    self->read.gathered += piece->gathered;
    self->read.shards += piece->key.part > 0;
    self->read.replicas += piece->key.part == 0 && !piece->gathered;
    REQUIRE (self,
             piece->length > 0 && (piece->gathered ? piece->key.part == 0 : at >= 0));
    if (!stripe_split_part (piece->key.part, &k, &index))
        return;
    const stripe_t stripe = {k, table->of[at].stripe.length};

    REQUIRE (self, index < k && piece->offset >= stripe_shard_offset (&stripe, index) &&
                       piece->offset + piece->length <=
                           stripe_shard_offset (&stripe, index + 1));
}

static void take_placed (site_t *self, const core_placed_t *placed)
{
    self->haves += placed->have;
    self->grants += placed->grant.n_targets > 0;
    if (placed->have)
        commit_soon (self, &placed->key);
    for (uint32_t i = 0; i < placed->grant.n_targets; i++)
        site_transfer (self, &placed->grant, placed->grant.targets[i],
                       (site_copy_t){0});
}

void site_client_action (site_t *self, const action_t *action)
{
    for (size_t i = 0; action->type == ACTION_PLACED && i < action->u.placed.n; i++)
        take_placed (self, &action->u.placed.items[i]);
    for (size_t i = 0; action->type == ACTION_DURABLE && i < action->u.durable.n; i++)
        if (action->u.durable.items[i].code == DFS_OK)
            commit_soon (self, &action->u.durable.items[i].key);
    for (size_t i = 0; action->type == ACTION_SEND_ORDER && i < action->u.send.n; i++)
        check_piece (self, action->u.send.worker, &action->u.send.pieces[i]);
    for (size_t i = 0;
         action->type == ACTION_VERIFY_REPLY && i < action->u.verify_reply.n; i++) {
        const core_verified_t *row = &action->u.verify_reply.replicas[i];

        ++*(row->code != DFS_OK ? &self->verified_bad
            : row->key.part     ? &self->verified_shards
                                : &self->verified_replicas);
    }
    if (action->type == ACTION_FETCHING) {
        self->read.code = action->u.fetching.pieces[0].code;
        self->read.worker = action->u.fetching.pieces[0].worker;
    }
}
