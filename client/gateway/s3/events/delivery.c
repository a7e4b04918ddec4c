/* SPDX-License-Identifier: MPL-2.0 */
/* Delivers the queue of each webhook, with a thread and a libdfs handle for each.
 *
 * A thread acknowledges only the events that the receiver has accepted, or that it
 * drops. The lease on the queue keeps the other gateways from sending duplicates. */
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/gateway/s3/events/events.h"
#include "client/lib/internal.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/rng.h"
#include "common/thread/thread.h"
#include "common/units.h"
#include "msgs/features.h"

enum { TIMEOUT_MS = 4000, LEASE_MS = 5000, POLL_MS = 1000, ATTEMPTS = 6, PROOFS = 3 };
enum { LONG_FAILURE = 64, RARELY = 32 }; /* in attempts */
#define BATCH_DELAY (20 * MS) /* lets events accumulate between two reads */
#define RETRY_MIN   (100 * MS)
#define RETRY_MAX   (10 * SEC)

typedef struct sender {
    webhook_t webhook;
    const char *name;
    pthread_t thread;
    dfs_t *dfs;
    bool registered;
    uint64_t accepted; /* the last accepted event; 0 once it is acknowledged */
    struct suspect {
        uint64_t sequence, proofs, attempts; /* attempts since the last proof */
        uint64_t age;                        /* attempts since the first reply */
        bool crashes;                        /* it may crash the receiver */
        rng_t rng;                           /* has no period that restarts can match */
        dfs_error_t err;
    } suspect;
    uint64_t tested; /* the event after this one is the next test of the receiver */
    uint64_t renew_at, retry_delay;
    dfs_error_t interruption, logged;
} sender_t;

static struct {
    const cluster_t *cluster;
    const char *user;
    sender_t senders[CLUSTER_WEBHOOKS];
    size_t n;
    sem_t started, wake;
    atomic_bool stopping;
} state;

/* Acknowledges the accepted events, and extends the lease or ends it. */
static int settle (sender_t *self, unsigned lease_ms, dfs_error_t *err)
{
    const uint64_t accepted = self->accepted;

    self->accepted = 0;
    if (accepted && dfs_events_acknowledge (self->dfs, self->name, accepted, err) < 0)
        return err->code;
    dfs_events_t *none =
        dfs_events_read (self->dfs, self->name, UINT64_MAX, 0, lease_ms, err);
    const int rc = none ? 0 : err->code;
    dfs_events_destroy (&none);
    self->renew_at = clock_mono () + SEC;
    return rc;
}

static bool proceed (void *arg)
{
    sender_t *self = arg;

    if (!self->interruption.code && clock_mono () >= self->renew_at)
        settle (self, LEASE_MS, &self->interruption);
    return !self->interruption.code && !state.stopping;
}

/* A directory that no gateway serves keeps its path, so it cannot pass for a bucket. */
static const char *bucket_name (const char *path)
{
    const char *slash = strrchr (path, '/');

    for (size_t i = 0; slash && i < state.cluster->n_gateways; i++) {
        const char *root = state.cluster->gateways[i].gateway.s3_root;
        const size_t len = (size_t)(slash - path);
        if (strncmp (root, path, len) == 0 && !root[len + strspn (root + len, "/")])
            return slash + 1;
    }
    return path;
}

static int post (sender_t *self, const dfs_object_event_t *event, dfs_error_t *err)
{
    const char *bucket = bucket_name (event->bucket);
    char *body = event_format (event, bucket, true);
    const int rc = webhook_post (&self->webhook, body, err);

    free (body);
    return rc < 0 ? wrap (err, "%.64s/%.360s", bucket, event->key) : 0;
}

/* Posts a later event, directly after the suspect's failure or ALONE. Only a failure
 * of the first kind selects the next event, so the turns have no period either. */
static void test_receiver (sender_t *self, bool alone)
{
    struct suspect *first = &self->suspect;
    dfs_error_t err;
    dfs_events_t *later = dfs_events_read (
        self->dfs, self->name, MAX (self->tested, first->sequence), 0, LEASE_MS, &err);

    if (!later || later->n == 0)
        self->tested = later ? 0 : self->tested;
    else if (post (self, later->items[0], &err) == 0) {
        first->proofs++;
        first->crashes |= alone;
        self->retry_delay = first->attempts = 0;
    } else if (!alone) {
        first->crashes |= first->err.code == DFS_EAGAIN && err.code != DFS_EAGAIN &&
                          err.code != DFS_EINVAL;
        first->proofs = first->crashes ? first->proofs : 0;
        self->tested = later->items[0]->sequence;
    }
    dfs_events_destroy (&later);
}

/* Posts the first of the N ITEMS, and returns 0 if it was accepted or dropped. Only a
 * later event can prove that the receiver works. doc/design/gateway.md explains when
 * that event goes alone. */
static int deliver (sender_t *self, dfs_object_event_t **items, size_t n,
                    dfs_error_t *err)
{
    const uint64_t sequence = items[0]->sequence;
    struct suspect *first = &self->suspect;
    char text[600];

    if (sequence != first->sequence)
        *first = (struct suspect){.sequence = sequence};
    const bool tests = ++first->attempts >= ATTEMPTS && n > 1 &&
                       client_has_level (self->dfs, FEATURE_EXACT_EVENTS);
    const bool alone = tests && (first->crashes || first->age >= LONG_FAILURE) &&
                       rng_below (&first->rng, first->crashes ? 2 : RARELY) == 0;
    if (!alone && post (self, items[0], &first->err) == 0) {
        self->tested = 0;
        return 0;
    }
    first->crashes |= first->err.code == DFS_EUNAVAIL;
    first->age += first->age || first->err.code == DFS_EAGAIN;
    if (tests)
        test_receiver (self, alone);
    if (first->err.code != DFS_EINVAL && first->proofs < PROOFS)
        return fail_from (err, first->err.code, &first->err);
    log_quote (text, sizeof text, first->err.text);
    if (client_events_finish (self->dfs, self->name, sequence, true, err) < 0)
        return wrap (err, "cannot drop %.400s", text);
    log_warn ("event_dropped", "name=%s err=%s", self->name, text);
    return 0;
}

static int deliver_batch (sender_t *self, dfs_error_t *err)
{
    dfs_events_t *batch =
        dfs_events_read (self->dfs, self->name, self->accepted, POLL_MS, LEASE_MS, err);
    int rc = 0;

    if (!batch) {
        self->registered &= err->code != DFS_ENOENT;
        self->accepted = 0; /* the queue may be a new one, with other numbers */
        return err->code;
    }
    self->interruption.code = 0;
    if (batch->n == 0)
        self->retry_delay = 0;
    for (size_t i = 0; rc == 0 && i < batch->n && proceed (self); i++)
        if ((rc = deliver (self, batch->items + i, batch->n - i, err)) == 0) {
            self->accepted = batch->items[i]->sequence;
            self->retry_delay = 0;
        }
    if (self->interruption.code)
        rc = fail_from (err, self->interruption.code, &self->interruption);
    else if (rc < 0) /* another gateway may reach the receiver */
        settle (self, 0, &self->interruption);
    else if (batch->n == 0 && self->accepted)
        rc = settle (self, LEASE_MS, err);
    dfs_events_destroy (&batch);
    return rc;
}

static int open_queue (sender_t *self, dfs_error_t *err)
{
    const dfs_options_t options = {
        .config = state.cluster->path, .user = state.user, .timeout_ms = TIMEOUT_MS};

    if (!self->dfs && !(self->dfs = dfs_open (&options, err)))
        return err->code;
    const int rc = dfs_events_register (self->dfs, self->name,
                                        self->webhook.config->queue_limit, err);
    self->registered = rc == 0;
    return rc;
}

/* Logs a new kind of failure, and returns the delay before the next attempt. */
static uint64_t back_off (sender_t *self, const dfs_error_t *err)
{
    char text[600];

    if (!self->retry_delay || strcmp (err->text, self->logged.text) != 0)
        log_warn ("webhook_failed", "name=%s err=%s", self->name,
                  log_quote (text, sizeof text, err->text));
    self->logged = *err;
    self->retry_delay = MIN (2 * self->retry_delay + RETRY_MIN, RETRY_MAX);
    return self->registered ? self->retry_delay : SEC;
}

static void *run (void *arg)
{
    sender_t *self = arg;
    dfs_error_t err = {0};
    int rc = open_queue (self, &err);

    sem_post (&state.started);
    while (!state.stopping &&
           !thread_sem_wait (&state.wake, rc == 0            ? BATCH_DELAY
                                          : rc == DFS_EINUSE ? POLL_MS * MS
                                                             : back_off (self, &err)))
        rc = self->registered ? deliver_batch (self, &err) : open_queue (self, &err);
    if (rc == 0)
        settle (self, 0, &err);
    webhook_close (&self->webhook);
    dfs_close (&self->dfs);
    return NULL;
}

int delivery_start (const cluster_t *cluster, const char *user, dfs_error_t *err)
{
    state.cluster = cluster;
    state.user = user;
    state.stopping = false;
    sem_init (&state.started, 0, 0);
    sem_init (&state.wake, 0, 0);
    for (; state.n < cluster->n_webhooks; state.n++) {
        const cluster_webhook_t *config = &cluster->webhooks[state.n];
        sender_t *self = &state.senders[state.n];
        *self =
            (sender_t){.webhook = {config, proceed, self, NULL}, .name = config->name};
        if (thread_start (&self->thread, 0, run, self) != 0) {
            delivery_stop ();
            return fail (err, DFS_ESYS, "cannot start a thread");
        }
    }
    for (size_t i = 0; i < state.n; i++)
        thread_sem_wait (&state.started, UINT64_MAX);
    return 0;
}

void delivery_stop (void)
{
    state.stopping = true;
    for (size_t i = 0; i < state.n; i++)
        sem_post (&state.wake);
    while (state.n > 0)
        pthread_join (state.senders[--state.n].thread, NULL);
}
