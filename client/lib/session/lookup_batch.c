/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/session/lookup_batch.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/session/coalesce.h"
#include "common/clock.h"
#include "msgs/path.h"

#define TOGETHER 64 /* in one message */
#define MESSAGES 2  /* under way, but for those that are full */

typedef struct bundle bundle_t;

typedef struct look {
    op_t op;
    dfs_at_t at;
    bool follow, xattrs;
    at_lookup_f *stat; /* one of these uses the answer */
    lookup_open_f *open;
    void *arg;
    const uint64_t *generation; /* of an open; NULL: the current one */
    const dfs_at_t *other;      /* of a stat: a second path, or NULL … */
    uint64_t *other_inode;      /* … and its result */
    size_t result;              /* index of its first result in the reply */
    uint64_t since;
    TAILQ_ENTRY (look) link; /* while it waits */
    bundle_t *bundle;        /* that it went with; NULL: it waits */
    size_t place;            /* in that */
} look_t;

/* Lives until it is answered, or nobody wants that any more. */
struct bundle {
    op_t op; /* the message's own: who asks may give up before the others */
    uint64_t sent_at;
    bool open_files;
    size_t n, left;
    look_t *looks[TOGETHER]; /* NULL: given up */
};

struct looks {
    TAILQ_HEAD (look_queue, look) wait;
    size_t n_wait, n_sent, messages;
    coalesce_t gather;
};

lookup_batch_t *lookup_batch_new (void)
{
    lookup_batch_t *self = calloc (1, sizeof *self);

    assert (self);
    TAILQ_INIT (&self->wait);
    return self;
}

void lookup_batch_destroy (lookup_batch_t **self_p)
{
    assert (!*self_p || (*self_p)->messages == 0);
    free (*self_p);
    *self_p = NULL;
}

static void bundle_free (bundle_t *bundle)
{
    bundle->op.dfs->looks->messages--;
    free (bundle);
}

/* --- answers --- */

static void answer_stat (look_t *look, Dfs__StatResult *const *results)
{
    const Dfs__StatResult *result = results[0];
    dfs_error_t err = {0};

    if (look->other)
        *look->other_inode = results[1]->attr ? results[1]->attr->inode : 0;
    int rc = result->code < 0 || !result->attr
                 ? fail (&err, result->code < 0 ? result->code : DFS_EPROTO, "%.400s",
                         result->text ? result->text : dfs_error_text (result->code))
                 : look->stat (look->arg, result->attr, &err);

    op_end (&look->op, rc, err.text, NULL, 0);
}

static void answer_open (look_t *look, const Dfs__OpenResult *result)
{
    dfs_error_t err = {0};
    int rc = result->code < 0
                 ? fail (&err, result->code, "%.400s",
                         result->text ? result->text : dfs_error_text (result->code))
                 : look->open (look->arg, result, &err);

    op_end (&look->op, rc, err.text, NULL, 0);
}

/* The answer was full. */
static void ask_again (lookup_batch_t *self, look_t *look)
{
    look->bundle = NULL;
    TAILQ_INSERT_TAIL (&self->wait, look, link);
    self->n_wait++;
}

/* How many of its questions REPLY answers. */
static size_t count_answers (const bundle_t *bundle, const Dfs__Envelope *reply)
{
    if (bundle->open_files && reply->body_case == DFS__ENVELOPE__BODY_OPENED)
        return reply->opened->n_results;
    if (!bundle->open_files && reply->body_case == DFS__ENVELOPE__BODY_STAT_REPLY)
        return reply->stat_reply->n_results;
    return 0;
}

static void take_answer (void *arg, int code, const Dfs__Envelope *reply,
                         const dfs_error_t *err)
{
    bundle_t *bundle = arg;
    lookup_batch_t *self = bundle->op.dfs->looks;
    const char *text = code < 0 ? err->text : "unexpected reply type from broker";
    size_t there = code == 0 ? count_answers (bundle, reply) : 0;

    if (code == 0 && there == 0)
        code = DFS_EPROTO;
    coalesce_record_reply (&self->gather, clock_mono () - bundle->sent_at);
    for (size_t i = 0; i < bundle->n; i++) {
        look_t *look = bundle->looks[i];
        if (!look)
            continue;
        self->n_sent--;
        if (code < 0)
            op_end (&look->op, code, text, NULL, 0);
        else if (look->result + (look->other != NULL) >= there)
            ask_again (self, look);
        else if (bundle->open_files)
            answer_open (look, reply->opened->results[look->result]);
        else
            answer_stat (look, &reply->stat_reply->results[look->result]);
    }
    bundle_free (bundle);
}

/* --- questions --- */

/* Its answer may be long, or somebody wants to know how long it takes. */
static bool goes_alone (const look_t *look)
{
    return look->xattrs || op_hops (&look->op);
}

static bool goes_with (const look_t *look, const look_t *first)
{
    return !goes_alone (look) && !goes_alone (first) && look->follow == first->follow &&
           !look->open == !first->open && !look->generation == !first->generation;
}

/* Takes the first that wait, as far as they ask for the same. */
static bundle_t *take (lookup_batch_t *self, dfs_t *dfs)
{
    bundle_t *bundle = calloc (1, sizeof *bundle);
    look_t *look;

    assert (bundle);
    bundle->op.dfs = dfs;
    while (bundle->n < TOGETHER && (look = TAILQ_FIRST (&self->wait)) &&
           (bundle->n == 0 || goes_with (look, bundle->looks[0]))) {
        TAILQ_REMOVE (&self->wait, look, link);
        self->n_wait--;
        self->n_sent++;
        look->bundle = bundle;
        look->place = bundle->n;
        bundle->looks[bundle->n++] = look;
    }
    bundle->open_files = bundle->looks[0]->open != NULL;
    bundle->left = bundle->n;
    self->messages++;
    return bundle;
}

static void send_some (dfs_t *dfs, uint64_t now)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Stat stat = DFS__STAT__INIT;
    Dfs__Open open = DFS__OPEN__INIT;
    ProtobufCBinaryData paths[2 * TOGETHER];
    uint64_t bases[2 * TOGETHER], generations[TOGETHER];
    size_t n = 0;
    bool based = false; /* brokers of release 1 know paths from the root alone */
    bundle_t *bundle = take (dfs->looks, dfs);
    const look_t *first = bundle->looks[0];

    for (size_t i = 0; i < bundle->n; i++) {
        look_t *look = bundle->looks[i];
        const dfs_at_t *ats[] = {&look->at, look->other};
        look->result = n;
        generations[i] = look->generation ? *look->generation : 0;
        for (size_t k = 0; k < 2 && ats[k]; k++, n++) {
            paths[n] = at_path (*ats[k]);
            bases[n] = ats[k]->inode;
            based |= bases[n] != 0;
        }
    }
    stat.paths = open.paths = paths;
    stat.n_paths = open.n_paths = n;
    stat.path_bases = open.path_bases = bases;
    stat.n_path_bases = open.n_path_bases = based ? n : 0;
    open.generations = generations;
    open.n_generations = first->generation ? n : 0;
    stat.has_follow = true;
    stat.follow = first->follow;
    stat.has_xattrs = stat.xattrs = first->xattrs;
    if (first->open) {
        env.body_case = DFS__ENVELOPE__BODY_OPEN;
        env.open = &open;
    } else {
        env.body_case = DFS__ENVELOPE__BODY_STAT;
        env.stat = &stat;
    }
    /* Under the number of the first, who may be gone before the others are answered. */
    bundle->op.progress_at = bundle->sent_at = now;
    bundle->op.call = first->op.call;
    uint64_t seq =
        requests_send (dfs->requests, &bundle->op, &env, 0, take_answer, bundle);
    if (bundle->n > 1)
        bundle->op.call = NULL;
    assert (seq != 0); /* 128 paths of at most 4 KiB */
}

uint64_t lookup_batch_flush (dfs_t *dfs, uint64_t now)
{
    lookup_batch_t *self = dfs->looks;

    while (self->n_wait > 0 &&
           (self->messages < MESSAGES || self->n_wait >= TOGETHER)) {
        uint64_t until = coalesce_deadline (&self->gather, self->n_wait, self->n_sent,
                                       TAILQ_FIRST (&self->wait)->since, now);
        if (until > 0)
            return until;
        send_some (dfs, now);
    }
    return UINT64_MAX;
}

/* --- as operations --- */

static void look_begin (op_t *op)
{
    look_t *look = (look_t *)op;
    lookup_batch_t *self = op->dfs->looks;

    look->since = op->progress_at;
    TAILQ_INSERT_TAIL (&self->wait, look, link);
    self->n_wait++;
}

/* When the brokers do others' work first, that is no standstill of this. */
static void look_turn (op_t *op, uint64_t now)
{
    const look_t *look = (look_t *)op;

    (void)now;
    if (look->bundle && look->bundle->op.progress_at > op->progress_at)
        op->progress_at = look->bundle->op.progress_at;
}

static void look_abort (op_t *op, int code, const char *text)
{
    look_t *look = (look_t *)op;
    lookup_batch_t *self = op->dfs->looks;
    bundle_t *bundle = look->bundle;

    if (!bundle) {
        TAILQ_REMOVE (&self->wait, look, link);
        self->n_wait--;
    } else {
        bundle->looks[look->place] = NULL;
        self->n_sent--;
        if (--bundle->left == 0) {
            requests_forget (op->dfs->requests, bundle);
            bundle_free (bundle);
        }
    }
    op_end (op, code, text, NULL, 0);
}

static int ask (call_t *call, look_t *look, dfs_error_t *err)
{
    static const op_kind_t kind = {
        .begin = look_begin, .turn = look_turn, .abort = look_abort};

    if (at_path (look->at).len > PATH_MAX_LEN ||
        (look->other && at_path (*look->other).len > PATH_MAX_LEN))
        return fail (err, DFS_ENAMETOOLONG, "path is too long");
    return call_run (call, &look->op, &kind, err);
}

int lookup_batch_stat (call_t *call, dfs_at_t at, bool follow, bool xattrs, at_lookup_f *use,
                void *arg, dfs_error_t *err)
{
    look_t look = {
        .at = at, .follow = follow, .xattrs = xattrs, .stat = use, .arg = arg};

    return ask (call, &look, err);
}

int lookup_batch_stat_two (call_t *call, dfs_at_t at, at_lookup_f *use, void *arg,
                    dfs_at_t other, uint64_t *other_inode, dfs_error_t *err)
{
    look_t look = {
        .at = at, .stat = use, .arg = arg, .other = &other, .other_inode = other_inode};

    *other_inode = 0;
    return ask (call, &look, err);
}

int lookup_batch_open (call_t *call, dfs_at_t at, const uint64_t *generation, lookup_open_f *use,
                void *arg, dfs_error_t *err)
{
    look_t look = {.at = at, .generation = generation, .open = use, .arg = arg};

    return ask (call, &look, err);
}
