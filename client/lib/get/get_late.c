/* SPDX-License-Identifier: MPL-2.0 */
/* Pieces that are slow: asked of a second worker while the first goes on, whichever is
 * there first counts; and late ones: taken from the first and asked for elsewhere. What
 * is asked for twice is bounded by a part of what is asked for once, so that a busy
 * cluster does not get busier by it. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/get/get.h"
#include "common/clock.h"
#include "common/units.h"

#define CHECK_NS      (50 * MS)
#define LATE_MIN      (2 * SEC)
#define LATE_FACTOR   8 /* of the median */
#define STALL_PART    4 /* a stalled download retries after this part of its timeout */
#define DOUBLE_MIN    (250 * MS)
#define DOUBLE_UNSURE (500 * MS) /* nothing to compare with */
#define DISTANT       (15 * SEC) /* for another cluster: its line may be slow */
#define DOUBLE_FACTOR 3          /* of what nine of ten pieces took */
#define DOUBLE_FREE   (16 * MIB) /* asked for twice at any rate … */
#define DOUBLE_PART   8          /* … and this part of all */
#define DOUBLE_BATCH  64
#define QUEUE_FACTOR  2 /* of the time that all requested pieces need */
#define SAMPLES_SURE  4
#define SLOW_NS       (5 * SEC)
#define ANSWER_WAIT   (10 * SEC)

static int compare (const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return x < y ? -1 : x > y;
}

/* Returns LATE, or a lower limit if the whole download has stalled. A long limit suits
 * pieces that are queued behind others, but it can exceed the timeout, and the download
 * would then fail without having tried the other replicas. */
static uint64_t limit_if_stalled (const get_t *get, uint64_t now, uint64_t late)
{
    uint64_t limit = get->dfs->timeout_ns / STALL_PART;

    if (limit < LATE_MIN)
        limit = LATE_MIN;
    return limit < late && now >= get->op.progress_at + limit ? limit : late;
}

/* Returns how long a piece may wait for its turn while the network is busy with the
 * other pieces. Requesting it again would only add to the load. */
static uint64_t queueing_time (const get_t *get, uint64_t now)
{
    const uint64_t rate = streams_rate (get->dfs->streams, now);

    return rate ? QUEUE_FACTOR * get->dfs->gets->pieces_flight * (SEC / MS) / rate * MS
                : 0;
}

/* How long a piece may be silent before it is LATE, before it is asked for TWICE, and
 * before it is late although its stream is FLOWING. */
static void limits (const get_t *get, uint64_t now, uint64_t *late, uint64_t *twice,
                    uint64_t *flowing)
{
    bool distant = atomic_load (&get->dfs->gets->distant);
    uint64_t sorted[GET_SAMPLES];
    size_t n = get->n_samples < GET_SAMPLES ? get->n_samples : GET_SAMPLES;

    *late = distant ? DISTANT : LATE_MIN;
    *twice = distant ? DISTANT : DOUBLE_UNSURE;
    *flowing = get->dfs->timeout_ns;
    if (n == 0 || distant)
        return;
    memcpy (sorted, get->samples, n * sizeof *sorted);
    qsort (sorted, n, sizeof *sorted, compare);
    if (sorted[n / 2] * LATE_FACTOR > *late)
        *late = limit_if_stalled (get, now, sorted[n / 2] * LATE_FACTOR);
    if (n >= SAMPLES_SURE)
        *flowing = sorted[n / 2] * LATE_FACTOR;
    *twice = sorted[n * 9 / 10] * DOUBLE_FACTOR;
    if (*twice < DOUBLE_MIN)
        *twice = DOUBLE_MIN;
}

/* --- slow workers --- */

size_t get_slow_now (const get_t *get, uint64_t now, uint32_t *to)
{
    size_t n = 0;

    for (size_t i = 0; i < GET_SLOW; i++)
        if (get->slow[i].worker != 0 && get->slow[i].until > now)
            to[n++] = get->slow[i].worker;
    return n;
}

static void remember_slow (get_t *get, uint32_t worker)
{
    uint64_t until = clock_mono () + SLOW_NS;

    for (size_t i = 0; i < GET_SLOW; i++)
        if (get->slow[i].worker == worker) {
            get->slow[i].until = until;
            return;
        }
    get->slow[get->n_slow++ % GET_SLOW] = (get_slow_t){worker, until};
}

/* --- the second worker --- */

void get_second_failed (get_piece_t *piece)
{
    piece->second = NULL;
    piece->second_worker = 0;
}

bool get_second_takes_over (get_piece_t *piece)
{
    get_attempt_t *second = piece->second, **at = &piece->attempt;

    if (!second)
        return false;
    while (*at != second)
        at = &(*at)->older;
    *at = second->older;
    second->older = piece->attempt;
    piece->attempt = second;
    piece->second = NULL;
    piece->worker = piece->second_worker;
    piece->seq = piece->second_seq;
    /* The time for which the second worker has already been silent counts. */
    if (piece->worker == 0 || piece->heard_at == 0)
        piece->heard_at = clock_mono ();
    else if (piece->heard_at < piece->second_at)
        piece->heard_at = piece->second_at;
    if (piece->worker == 0) {
        piece->asked_at = piece->heard_at;
        get_piece_move (piece, PIECE_ASKED);
    }
    return true;
}

void get_second_done (get_piece_t *piece)
{
    if (!piece->second)
        return;
    get_cancel (piece->attempt);
    get_cancel (piece->second);
    if (piece->first_lost && piece->worker != 0)
        remember_slow (piece->get, piece->worker);
    piece->second = NULL;
}

/* Requests the pieces again that have been silent for longer than LIMIT. When there are
 * others to compare with, a piece that only trickles in counts as silent. */
static void ask_twice (get_t *get, uint64_t now, uint64_t limit)
{
    get_piece_t *pieces[DOUBLE_BATCH], *piece;
    uint64_t ids[DOUBLE_BATCH];
    size_t n = 0;

    TAILQ_FOREACH (piece, &get->pieces[PIECE_COMING], link)
    {
        uint64_t length = piece->end - piece->next;
        uint64_t since = get->n_samples >= SAMPLES_SURE ? piece->ordered_at : piece->heard_at;
        if (n == DOUBLE_BATCH)
            break;
        if (piece->doubled || piece->running || piece->inbox || piece->file->stale ||
            now - since < limit ||
            get->doubled_bytes + length > DOUBLE_FREE + get->asked_bytes / DOUBLE_PART)
            continue;
        get->doubled_bytes += length;
        piece->doubled = true;
        piece->second = get_attempt_new (piece, false);
        piece->second_worker = 0;
        ids[n] = piece->second->id;
        pieces[n++] = piece;
    }
    if (n == 0)
        return;
    uint64_t seq = get_ask (get, pieces, ids, n, true);
    for (size_t i = 0; i < n; i++)
        pieces[i]->second_seq = seq;
}

/* --- late --- */

/* On a slow or crowded link, a piece can be silent for long although its stream flows.
 * It waits for the rest of a frame, or behind other pieces. After LIMIT, it has been
 * lost, or its worker is much slower than the others. */
static bool is_queued (get_piece_t *piece, uint64_t now, uint64_t late, uint64_t limit)
{
    get_t *get = piece->get;

    if (piece->heard_at == 0 || now - piece->heard_at >= limit ||
        !streams_flows (get->dfs->streams, piece->worker, late))
        return false;
    op_progress (&get->op);
    return true;
}

/* A worker downloads a few pieces at a time from its bucket, and sends nothing of a
 * piece before it has verified all of it. A new request would start that again. */
static bool is_late (const get_piece_t *piece, uint64_t now, uint64_t late)
{
    const get_t *get = piece->get;

    if (piece->heard_at == 0 || piece->worker == 0 ||
        piece->worker != piece->bucket_worker)
        return now - piece->heard_at >= late;
    late = get->dfs->timeout_ns / 2;
    return now >= piece->heard_at + late && now >= get->bucket_heard_at + late;
}

void get_late (get_t *get, uint64_t now)
{
    get_piece_t *piece, *next;
    get_file_t *file;
    uint64_t late, twice, flowing;

    if (now - get->checked_at < CHECK_NS)
        return;
    get->checked_at = now;
    limits (get, now, &late, &twice, &flowing);
    const uint64_t queued = queueing_time (get, now);
    const uint64_t silent = MAX (late, limit_if_stalled (get, now, queued));
    ask_twice (get, now, MAX (twice, limit_if_stalled (get, now, queued)));
    for (piece = TAILQ_FIRST (&get->pieces[PIECE_COMING]); piece; piece = next) {
        next = TAILQ_NEXT (piece, link);
        if (piece->running || piece->inbox || !is_late (piece, now, silent) ||
            is_queued (piece, now, late, MAX (flowing, queued)))
            continue;
        get_cancel (piece->attempt);
        if (piece->worker != 0)
            remember_slow (get, piece->worker);
        get_piece_again (piece, piece->worker, true, DFS_ETIMEOUT,
                         piece->heard_at ? "the worker did not send the data in time"
                                         : "the stream from the worker was closed");
    }
    for (piece = TAILQ_FIRST (&get->pieces[PIECE_ASKED]); piece; piece = next) {
        next = TAILQ_NEXT (piece, link);
        if (conn_up (get->dfs->conn) && now - piece->asked_at > ANSWER_WAIT &&
            now > get->op.busy_at + ANSWER_WAIT)
            get_piece_move (piece, PIECE_WANT);
    }
    static const enum file_stage stages[] = {FILE_CUTTING, FILE_CUT};
    for (size_t i = 0; i < sizeof stages / sizeof *stages; i++) {
        get_file_t *after;
        for (file = TAILQ_FIRST (&get->files[stages[i]]); file; file = after) {
            after = TAILQ_NEXT (file, link);
            if (file->item->code < 0)
                get_file_step (file);
        }
    }
}
