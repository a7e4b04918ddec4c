/* SPDX-License-Identifier: MPL-2.0 */
/* Queues the lookups, and sends consecutive lookups of the same kind as one bundle,
 * which is one Stat or Open message. */
#include "client/lib/session/lookup_batch.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/session/coalesce.h"
#include "common/clock.h"
#include "common/memory.h"
#include "msgs/path.h"

#define LOOKUPS_MAX   64         /* in one message */
#define MESSAGES_MAX  2          /* in flight; full messages may exceed the limit */
#define OPEN_DATA     (64 * KIB) /* the range whose inline data comes with an open */
#define PREFETCH_WAIT (250 * MS) /* like the shortest delay of a hedged read */

typedef struct bundle bundle_t;

typedef struct lookup {
    op_t op;
    dfs_at_t at;
    bool follow, xattrs, bucket;
    const char *version_id;
    uint64_t below;
    Dfs__Caller *caller;
    at_lookup_f *stat; /* either STAT or OPEN receives the result */
    lookup_open_f *open;
    void *arg;
    const uint64_t *generation; /* for an open; NULL: the current generation */
    const dfs_at_t *other;      /* for a stat: a second path, or NULL */
    uint64_t *other_inode;      /* receives the inode of OTHER */
    size_t result;              /* index of its first result in the reply */
    prefetch_t *prefetch;       /* for an open, or NULL */
    uint32_t sender; /* not 0: the reply is done, and this worker's frame is due */
    uint64_t since;  /* the start of the wait in the queue, or for the frame */
    TAILQ_ENTRY (lookup) link; /* while the lookup is queued */
    bundle_t *bundle;          /* the bundle it was sent in; NULL: queued */
    size_t slot;               /* its index in the bundle */
} lookup_t;

/* A bundle lives until its reply arrives, or until all its lookups are aborted. */
struct bundle {
    op_t op; /* separate from the lookups, because any of them may abort first */
    uint64_t sent_at;
    bool open_files;
    size_t n, left;
    lookup_t *lookups[LOOKUPS_MAX]; /* NULL: aborted */
};

struct lookup_batch {
    TAILQ_HEAD (lookup_queue, lookup) wait;
    size_t n_wait, n_sent, messages;
    coalesce_t coalesce;
    uint64_t progress_at; /* the latest progress of any bundle */
};

lookup_batch_t *lookup_batch_new (void)
{
    lookup_batch_t *self = memory_zalloc (sizeof *self);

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

static void end_lookup (lookup_t *lookup, int code, const char *text)
{
    prefetch_end (lookup->prefetch);
    op_end (&lookup->op, code, text, NULL, 0);
}

/* --- replies --- */

static void end_with (lookup_t *lookup, int code, const dfs_error_t *why)
{
    prefetch_end (lookup->prefetch);
    op_end_with (&lookup->op, code, why);
}

static void finish_stat (lookup_t *lookup, Dfs__StatResult *const *results)
{
    const Dfs__StatResult *result = results[0];
    dfs_error_t err = {0};

    if (lookup->other)
        *lookup->other_inode = results[1]->attr ? results[1]->attr->inode : 0;
    int rc = result->code < 0 || !result->attr
                 ? fail (&err, result->code < 0 ? result->code : DFS_EPROTO, "%.400s",
                         result->text ? result->text : dfs_error_text (result->code))
                 : lookup->stat (lookup->arg, result->attr, &err);

    end_with (lookup, rc, &err);
}

static void finish_open (lookup_t *lookup, const Dfs__OpenResult *result)
{
    dfs_error_t err = {0};
    int rc = result->code < 0
                 ? fail (&err, result->code, "%.400s",
                         result->text ? result->text : dfs_error_text (result->code))
                 : lookup->open (lookup->arg, result, &err);

    if (rc < 0 || !lookup->prefetch || !result->sender) {
        end_with (lookup, rc, &err);
        return;
    }
    lookup->sender = result->sender;
    lookup->since = clock_mono ();
}

/* Queues LOOKUP again, because its result did not fit into the reply. */
static void requeue (lookup_batch_t *self, lookup_t *lookup)
{
    lookup->bundle = NULL;
    TAILQ_INSERT_TAIL (&self->wait, lookup, link);
    self->n_wait++;
}

/* Returns the number of results in REPLY, or 0 if it has the wrong type. */
static size_t count_results (const bundle_t *bundle, const Dfs__Envelope *reply)
{
    if (bundle->open_files && reply->body_case == DFS__ENVELOPE__BODY_OPENED)
        return reply->opened->n_results;
    if (!bundle->open_files && reply->body_case == DFS__ENVELOPE__BODY_STAT_REPLY)
        return reply->stat_reply->n_results;
    return 0;
}

/* A full reply omits the remaining opens, and refuses the remaining stats. */
static bool has_result (const lookup_t *lookup, const Dfs__Envelope *reply,
                        size_t n_results)
{
    size_t last = lookup->result + (lookup->other != NULL);

    return last < n_results && (lookup->open || lookup->result == 0 ||
                                reply->stat_reply->results[last]->code != DFS_ETOOBIG);
}

static void on_reply (void *arg, int code, const Dfs__Envelope *reply,
                      const dfs_error_t *err)
{
    bundle_t *bundle = arg;
    lookup_batch_t *self = bundle->op.dfs->looks;
    const char *text = code < 0 ? err->text : WRONG_REPLY;
    size_t n_results = code == 0 ? count_results (bundle, reply) : 0;

    if (code == 0 && n_results == 0)
        code = DFS_EPROTO;
    self->progress_at = clock_mono ();
    coalesce_record_reply (&self->coalesce, self->progress_at - bundle->sent_at);
    for (size_t i = 0; i < bundle->n; i++) {
        lookup_t *lookup = bundle->lookups[i];
        if (!lookup)
            continue;
        self->n_sent--;
        if (code < 0)
            end_lookup (lookup, code, text);
        else if (!has_result (lookup, reply, n_results))
            requeue (self, lookup);
        else if (bundle->open_files)
            finish_open (lookup, reply->opened->results[lookup->result]);
        else
            finish_stat (lookup, &reply->stat_reply->results[lookup->result]);
    }
    bundle_free (bundle);
}

/* --- requests --- */

/* A traced lookup needs its own timing. */
static bool can_share_message (const lookup_t *lookup, const lookup_t *first)
{
    return !op_hops (&lookup->op) && !op_hops (&first->op) &&
           lookup->xattrs == first->xattrs && !lookup->prefetch == !first->prefetch &&
           lookup->follow == first->follow && !lookup->open == !first->open &&
           !lookup->generation == !first->generation &&
           lookup->bucket == first->bucket && lookup->below == first->below &&
           lookup->caller == first->caller &&
           (lookup->version_id && first->version_id
                ? strcmp (lookup->version_id, first->version_id) == 0
                : lookup->version_id == first->version_id);
}

/* Moves lookups from the head of the queue into a new bundle, while they can share a
 * message. */
static bundle_t *bundle_new (lookup_batch_t *self, dfs_t *dfs)
{
    bundle_t *bundle = memory_zalloc (sizeof *bundle);
    lookup_t *lookup;

    bundle->op.dfs = dfs;
    while (bundle->n < LOOKUPS_MAX && (lookup = TAILQ_FIRST (&self->wait)) &&
           (bundle->n == 0 || can_share_message (lookup, bundle->lookups[0]))) {
        TAILQ_REMOVE (&self->wait, lookup, link);
        self->n_wait--;
        self->n_sent++;
        lookup->bundle = bundle;
        lookup->slot = bundle->n;
        bundle->lookups[bundle->n++] = lookup;
    }
    bundle->open_files = bundle->lookups[0]->open != NULL;
    bundle->left = bundle->n;
    self->messages++;
    return bundle;
}

static void send_bundle (dfs_t *dfs, uint64_t now)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Stat stat = DFS__STAT__INIT;
    Dfs__Open open = DFS__OPEN__INIT;
    ProtobufCBinaryData paths[2 * LOOKUPS_MAX];
    uint64_t bases[2 * LOOKUPS_MAX], generations[LOOKUPS_MAX];
    size_t n = 0;
    bool has_bases = false; /* brokers of release 1 accept only paths from the root */
    bundle_t *bundle = bundle_new (dfs->looks, dfs);
    const lookup_t *first = bundle->lookups[0];

    for (size_t i = 0; i < bundle->n; i++) {
        lookup_t *lookup = bundle->lookups[i];
        const dfs_at_t *ats[] = {&lookup->at, lookup->other};
        lookup->result = n;
        if (lookup->prefetch)
            prefetch_expect (&dfs->prefetches, lookup->prefetch);
        generations[i] = lookup->generation ? *lookup->generation : 0;
        for (size_t k = 0; k < 2 && ats[k]; k++, n++) {
            paths[n] = at_path (*ats[k]);
            bases[n] = ats[k]->inode;
            has_bases |= bases[n] != 0;
        }
    }
    stat.paths = open.paths = paths;
    stat.n_paths = open.n_paths = n;
    stat.path_bases = open.path_bases = bases;
    stat.n_path_bases = open.n_path_bases = has_bases ? n : 0;
    open.generations = generations;
    open.n_generations = first->generation ? n : 0;
    open.has_data_end = true; /* a reload often serves only to compare the version */
    open.data_end = first->generation ? 1 : OPEN_DATA;
    stat.has_follow = true;
    stat.follow = first->follow;
    stat.has_xattrs = stat.xattrs = open.has_xattrs = open.xattrs = first->xattrs;
    stat.has_bucket = stat.bucket = first->bucket;
    stat.has_version_id = first->version_id != NULL;
    stat.version_id = at_path ((dfs_at_t){0, first->version_id});
    stat.has_below = first->below != 0;
    stat.below = first->below;
    stat.caller = first->caller;
    if (first->prefetch) {
        open.has_prefetch = open.has_cipher = true;
        open.prefetch = first->prefetch->piece;
        open.cipher = dfs->id.secure ? aead_best () : AEAD_NONE;
    }
    if (first->open) {
        env.body_case = DFS__ENVELOPE__BODY_OPEN;
        env.open = &open;
    } else {
        env.body_case = DFS__ENVELOPE__BODY_STAT;
        env.stat = &stat;
    }
    /* The message carries the call number of the first lookup. A shared bundle then
     * forgets that call, which may end before the reply arrives. */
    bundle->op.progress_at = bundle->sent_at = now;
    bundle->op.call = first->op.call;
    uint64_t seq =
        requests_send (dfs->requests, &bundle->op, &env, 0, on_reply, bundle);
    if (bundle->n > 1)
        bundle->op.call = NULL;
    assert (seq != 0); /* 128 paths of at most 4 KiB */
}

uint64_t lookup_batch_flush (dfs_t *dfs, uint64_t now)
{
    lookup_batch_t *self = dfs->looks;

    while (self->n_wait > 0 &&
           (self->messages < MESSAGES_MAX || self->n_wait >= LOOKUPS_MAX)) {
        uint64_t until = coalesce_deadline (&self->coalesce, self->n_wait, self->n_sent,
                                            TAILQ_FIRST (&self->wait)->since, now);
        if (until > 0)
            return until;
        send_bundle (dfs, now);
    }
    return UINT64_MAX;
}

/* --- lookups as operations --- */

static void lookup_begin (op_t *op)
{
    lookup_t *lookup = (lookup_t *)op;
    lookup_batch_t *self = op->dfs->looks;

    lookup->since = op->progress_at;
    TAILQ_INSERT_TAIL (&self->wait, lookup, link);
    self->n_wait++;
}

/* Passes the progress of the bundle on to the lookup, so that the lookup does not time
 * out while the broker serves other requests first. A queued lookup waits for the
 * bundles before it, and shares their progress. */
static void lookup_turn (op_t *op, uint64_t now)
{
    lookup_t *lookup = (lookup_t *)op;
    const bundle_t *bundle = lookup->bundle;
    lookup_batch_t *self = op->dfs->looks;

    if (lookup->sender) {
        op_progress (op);
        if (lookup->prefetch->arrived || now >= lookup->since + PREFETCH_WAIT)
            end_lookup (lookup, 0, NULL);
        return;
    }
    if (bundle && bundle->op.busy_at > self->progress_at)
        self->progress_at = bundle->op.busy_at;
    uint64_t progress_at = bundle ? bundle->op.progress_at : self->progress_at;
    if (progress_at > op->progress_at)
        op->progress_at = progress_at;
}

static void lookup_abort (op_t *op, int code, const char *text)
{
    lookup_t *lookup = (lookup_t *)op;
    lookup_batch_t *self = op->dfs->looks;
    bundle_t *bundle = lookup->bundle;

    if (lookup->sender) { /* the open itself has succeeded */
        end_lookup (lookup, code == DFS_ECANCELED ? code : 0, text);
        return;
    }
    if (!bundle) {
        TAILQ_REMOVE (&self->wait, lookup, link);
        self->n_wait--;
    } else {
        bundle->lookups[lookup->slot] = NULL;
        self->n_sent--;
        if (--bundle->left == 0) {
            requests_forget (op->dfs->requests, bundle);
            bundle_free (bundle);
        }
    }
    end_lookup (lookup, code, text);
}

static void lookup_stream_ended (op_t *op, uint32_t worker)
{
    lookup_t *lookup = (lookup_t *)op;

    if (lookup->sender == worker)
        lookup->since = 0; /* the wait ends in the next turn */
}

static int run_lookup (call_t *call, lookup_t *lookup, dfs_error_t *err)
{
    static const op_kind_t kind = {.begin = lookup_begin,
                                   .turn = lookup_turn,
                                   .abort = lookup_abort,
                                   .stream_ended = lookup_stream_ended};

    if (at_path (lookup->at).len > PATH_MAX_LEN ||
        (lookup->other && at_path (*lookup->other).len > PATH_MAX_LEN))
        return fail (err, DFS_ENAMETOOLONG, "path is too long");
    return call_run (call, &lookup->op, &kind, err);
}

int lookup_batch_stat (call_t *call, dfs_at_t at, stat_options_t options,
                       at_lookup_f *use, void *arg, dfs_error_t *err)
{
    lookup_t lookup = {.at = at,
                       .follow = options.follow,
                       .xattrs = options.xattrs,
                       .bucket = options.bucket,
                       .version_id = options.version_id,
                       .below = options.below,
                       .caller = options.caller,
                       .stat = use,
                       .arg = arg};

    return run_lookup (call, &lookup, err);
}

int lookup_batch_stat_two (call_t *call, dfs_at_t at, at_lookup_f *use, void *arg,
                           dfs_at_t other, uint64_t *other_inode, dfs_error_t *err)
{
    lookup_t lookup = {
        .at = at, .stat = use, .arg = arg, .other = &other, .other_inode = other_inode};

    *other_inode = 0;
    return run_lookup (call, &lookup, err);
}

int lookup_batch_open (call_t *call, dfs_at_t at, open_options_t options,
                       lookup_open_f *use, void *arg, dfs_error_t *err)
{
    lookup_t lookup = {.at = at,
                       .generation = options.generation,
                       .xattrs = options.xattrs,
                       .prefetch = options.prefetch,
                       .open = use,
                       .arg = arg};

    return run_lookup (call, &lookup, err);
}
