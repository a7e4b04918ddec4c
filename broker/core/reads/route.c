/* SPDX-License-Identifier: MPL-2.0 */
/* Picks a worker for each piece of a Fetch, and forwards cancellations to the
 * workers. */
#include "broker/core/reads/route.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/core/chunks/health.h"
#include "broker/core/chunks/offload.h"
#include "broker/core/chunks/verify.h"

/* --- choosing a replica --- */

static uint64_t cost (const core_session_t *session, const worker_t *worker)
{
    /* If the client's location is unknown, all workers are equally far. */
    return worker_read_backlog (worker) +
           (session->path.depth > 0 ? domains_distance (&session->path, &worker->path)
                                    : 0);
}

/* Returns the cheapest of the N HOLDERS that PIECE does not avoid, or NULL. */
static worker_t *cheapest (core_t *core, const core_session_t *session,
                           const event_piece_t *piece, worker_t *const *holders,
                           uint32_t n)
{
    worker_t *best = NULL;
    uint64_t best_cost = 0, ties = 0;

    for (uint32_t i = 0; i < n; i++) {
        uint64_t c;

        if (is_among (holders[i]->member.id, piece->avoid, piece->n_avoid))
            continue;
        c = cost (session, holders[i]);
        if (best && c > best_cost)
            continue;
        ties = best && c == best_cost ? ties + 1 : 1;
        best_cost = c;
        if (ties == 1 || rng_below (&core->rng, ties) == 0)
            best = holders[i];
    }
    return best;
}

worker_t *route_pick (core_t *core, const core_session_t *session,
                      const event_piece_t *piece, const core_chunk_t *chunk, int *code)
{
    worker_t *holders[CORE_REPLICAS];
    uint32_t n = health_replicas (core, chunk, FOR_READ, holders);
    worker_t *best = cheapest (core, session, piece, holders, n);

    if (!best)
        *code = health_may_exist (core, chunk) ? DFS_EUNAVAIL : DFS_ELOST;
    return best;
}

/* Records that SESSION reads from WORKER, so that cancellations reach the worker. */
static void add_reader (core_session_t *session, uint32_t worker)
{
    if (is_among (worker, session->readers, session->n_readers))
        return;
    ARRAY_GROW (session->readers, session->cap_readers, session->n_readers);
    session->readers[session->n_readers++] = worker;
}

void route_order (core_t *core, core_session_t *session,
                  const core_send_piece_t *pieces, const uint32_t *to, size_t n)
{
    for (size_t first = 0; first < n; first++) {
        action_send_t *send;
        core_send_piece_t *batch;
        size_t before = 0;

        while (before < first && to[before] != to[first])
            before++;
        if (to[first] == 0 || before < first)
            continue; /* no worker, or an earlier order already includes this piece */
        batch = actions_alloc (core->out, (n - first) * sizeof *batch);
        send = &actions_add (core->out, ACTION_SEND_ORDER)->u.send;
        send->worker = to[first];
        send->session = session->id;
        memcpy (send->client_key, session->client_key, sizeof send->client_key);
        send->pieces = batch;
        for (size_t i = first; i < n; i++)
            if (to[i] == to[first])
                batch[send->n++] = pieces[i];
        add_reader (session, to[first]);
    }
}

/* Any worker can send a carried chunk, once the broker has lent it the bytes. */
static int plan_carried (core_t *core, const core_session_t *session,
                         const event_piece_t *piece, const core_chunk_t *chunk,
                         read_plan_t *plan)
{
    worker_t *live[CORE_REPLICAS];
    size_t n_all;
    worker_t *const *all = members_all (core, &n_all);
    uint32_t n = 0;

    for (size_t i = 0; i < n_all && n < CORE_REPLICAS; i++)
        if (worker_live (all[i]) && !all[i]->member.bucket)
            live[n++] = all[i];
    if (!(plan->workers[0] = cheapest (core, session, piece, live, n)))
        return DFS_EUNAVAIL;
    if (!offload_lend (core, chunk, plan->workers[0]))
        return DFS_EAGAIN;
    plan->pieces[plan->n++] = (core_send_piece_t){.piece = piece->piece,
                                                  .key = chunk->key,
                                                  .offset = piece->offset,
                                                  .length = piece->length,
                                                  .gathered = true};
    return DFS_OK;
}

/* Plans the read of PIECE from a replica, from shards or from a bucket, in that order
 * of preference. Returns its result. */
static int plan_piece (core_t *core, const core_session_t *session,
                       const event_piece_t *piece, const core_chunk_t *chunk,
                       bool stored, read_plan_t *plan)
{
    worker_t *buckets[CORE_REPLICAS];
    int code = DFS_OK;
    worker_t *worker = route_pick (core, session, piece, chunk, &code);

    if (!worker && chunk->carried)
        return plan_carried (core, session, piece, chunk, plan);
    /* A refusal goes to the client, which then avoids that worker. */
    if (piece->n_avoid > 0 && !piece->second)
        verify_doubt (core, piece->avoid[piece->n_avoid - 1], &chunk->key);
    if (!worker)
        route_stripe (core, piece, chunk, stored, plan, &code);
    if (!worker && code != DFS_OK)
        worker = cheapest (core, session, piece, buckets,
                           health_buckets (core, chunk, FOR_READ, buckets));
    if (!worker)
        return code;
    plan->workers[0] = worker;
    plan->pieces[plan->n++] = (core_send_piece_t){.piece = piece->piece,
                                                  .key = chunk->key,
                                                  .offset = piece->offset,
                                                  .length = piece->length,
                                                  .keep = worker->member.bucket};
    return DFS_OK;
}

#define BUCKET_TEXT_MAX 256

/* Returns a text, owned by the actions, that names the bucket of WORKER between BEFORE
 * and AFTER. */
static const char *name_bucket (core_t *core, const char *before,
                                const worker_t *worker, const char *after)
{
    char *text = actions_alloc (core->out, BUCKET_TEXT_MAX);

    snprintf (text, BUCKET_TEXT_MAX, "%sthe S3 bucket of worker %s%s", before,
              worker->member.name, after);
    return text;
}

/* Amends the failed REPLY if a bucket or a stripe should have served CHUNK. */
static void explain_failure (core_t *core, const core_chunk_t *chunk,
                             core_fetching_t *reply)
{
    worker_t *buckets[CORE_REPLICAS], *damaged = health_damaged_bucket (core, chunk);

    if (reply->code != DFS_EUNAVAIL && reply->code != DFS_ELOST)
        return;
    if (health_buckets (core, chunk, FOR_ANY, buckets) > 0) {
        reply->text = name_bucket (
            core, "cannot read from ", buckets[0],
            worker_live (buckets[0])
                ? ": the bucket fails or is too slow (see 'dfs-client status')"
                : ": the worker is unreachable");
    } else if (damaged) {
        reply->code = reply->code == DFS_ELOST ? DFS_EDAMAGED : reply->code;
        reply->text = name_bucket (core, "", damaged,
                                   " has returned wrong bytes or lacks the object");
    } else if (chunk->n_shards > 0) {
        reply->text = "too few of its shards are intact and reachable";
    }
}

static void order (core_t *core, core_session_t *session, const event_fetch_t *fetch,
                   const event_extent_t *found)
{
    core_fetching_t *replies = actions_alloc (core->out, fetch->n * sizeof *replies);
    size_t most = 0, n = 0;
    core_send_piece_t *pieces;
    uint32_t *to;
    action_t *action;

    for (size_t i = 0; i < fetch->n; i++)
        most += found[i].chunk.n_shards > 0 ? STRIPE_DATA_MAX : 1;
    pieces = actions_alloc (core->out, most * sizeof *pieces);
    to = actions_alloc (core->out, most * sizeof *to);
    for (size_t i = 0; i < fetch->n; i++) {
        const event_piece_t *piece = &fetch->pieces[i];
        read_plan_t plan;

        plan.n = 0;
        replies[i] = (core_fetching_t){.piece = piece->piece, .code = found[i].code};
        if (found[i].code == DFS_OK)
            replies[i].code = plan_piece (core, session, piece, &found[i].chunk,
                                          fetch->stored, &plan);
        if (plan.n == 0) {
            if (found[i].code == DFS_OK)
                explain_failure (core, &found[i].chunk, &replies[i]);
            continue;
        }
        if (plan.workers[0]->member.bucket)
            replies[i].text = name_bucket (core, "", plan.workers[0], "");
        core->figures.reads++;
        core->figures.reads_hedged += piece->second;
        replies[i].worker = plan.workers[0]->member.id;
        for (size_t k = 0; k < plan.n; k++) {
            plan.workers[k]->ordered += plan.pieces[k].length;
            to[n] = plan.workers[k]->member.id;
            pieces[n++] = plan.pieces[k];
        }
    }
    for (size_t i = 0; fetch->all_or_none && i < fetch->n; i++)
        if (replies[i].worker == 0) {
            actions_add (core->out, ACTION_FETCHING)->u.fetching = (action_fetching_t){
                .session = fetch->session, .seq = fetch->seq, .code = DFS_ENOTLEADER};
            return;
        }
    route_order (core, session, pieces, to, n);
    action = actions_add (core->out, ACTION_FETCHING);
    action->u.fetching.session = fetch->session;
    action->u.fetching.seq = fetch->seq;
    action->u.fetching.pieces = replies;
    action->u.fetching.n = fetch->n;
}

/* Shards and buckets are too expensive for data that the client may never read. */
static void prefetch (core_t *core, core_session_t *session, const event_fetch_t *fetch,
                      const event_extent_t *found)
{
    core_send_piece_t *pieces = actions_alloc (core->out, fetch->n * sizeof *pieces);

    for (size_t i = 0; i < fetch->n; i++) {
        const event_piece_t *piece = &fetch->pieces[i];
        int code = found[i].code;
        worker_t *worker =
            code == DFS_OK ? route_pick (core, session, piece, &found[i].chunk, &code)
                           : NULL;

        if (!worker)
            continue;
        core->figures.reads++;
        worker->ordered += piece->length;
        fetch->senders[i] = worker->member.id;
        pieces[i] = (core_send_piece_t){.piece = piece->piece,
                                        .key = found[i].chunk.key,
                                        .length = piece->length,
                                        .keep = true};
    }
    route_order (core, session, pieces, fetch->senders, fetch->n);
}

void route_fetch (core_t *core, const event_t *event)
{
    const event_fetch_t *fetch = &event->u.fetch;
    const core_facts_t *facts = &core->config.facts;
    core_session_t *session = sessions_find (core, fetch->session);
    event_extent_t *found;

    if (!session && fetch->senders)
        return;
    if (!session || fetch->n > CORE_FETCH_PIECES) {
        actions_add (core->out, ACTION_FETCHING)->u.fetching =
            (action_fetching_t){.session = fetch->session,
                                .seq = fetch->seq,
                                .code = !session ? DFS_ESTALE : DFS_ETOOBIG};
        return;
    }
    found = memory_zalloc (fetch->n * sizeof *found + 1);
    facts->extents (facts->arg, fetch->pieces, fetch->n, found);
    if (fetch->senders)
        prefetch (core, session, fetch, found);
    else
        order (core, session, fetch, found);
    free (found);
}

/* --- cancellation --- */

static void cancel (core_t *core, core_session_t *session, const uint64_t *pieces,
                    size_t n)
{
    const uint64_t *copy =
        n > 0 ? actions_dup (core->out, pieces, n * sizeof *pieces) : NULL;

    for (size_t i = 0; i < session->n_readers; i++) {
        const worker_t *worker = members_find (core, session->readers[i]);
        action_t *action;

        if (!worker || worker->conn == 0)
            continue;
        action = actions_add (core->out, ACTION_CANCEL_ORDER);
        action->u.cancel.worker = worker->member.id;
        action->u.cancel.session = session->id;
        action->u.cancel.pieces = copy;
        action->u.cancel.n = n;
    }
    if (n == 0)
        session->n_readers = 0;
}

void route_cancel (core_t *core, const event_t *event)
{
    const event_cancel_t *request = &event->u.cancel;
    core_session_t *session = sessions_find (core, request->session);

    if (session)
        cancel (core, session, request->pieces, request->n);
}

void route_session_gone (core_t *core, core_session_t *session)
{
    cancel (core, session, NULL, 0);
}
