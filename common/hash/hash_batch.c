/* SPDX-License-Identifier: MPL-2.0 */
/* The batcher has no thread of its own. Each caller queues its input and then hashes
 * queued inputs, including those of other threads, until its own input is complete. */
#include "common/hash/hash_batch.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

#define STEP_BYTES ((size_t)64 * 1024) /* bytes per step; new inputs can then join */
/* An input of at least WAIT_MIN_BYTES waits briefly for other inputs. Those arrive at
 * the speed of the network, so the timeout grows with the length of the input. */
#define WAIT_MIN_BYTES   ((size_t)128 * 1024)
#define WAIT_NS_PER_BYTE 32  /* timeout in ns per byte of the input */
#define FULL_BATCH       4   /* inputs that clients commonly send at once */
#define BACKOFF_MAX      255 /* upper limit of `backoff` */

/* The data that one thread wants hashed. The struct is on that thread's stack. */
typedef struct input {
    struct input *next;
    const hash_batch_kind_t *kind;
    void *state;
    const uint8_t *data;
    size_t len; /* bytes that are not hashed yet */
    pthread_cond_t changed;
} input_t;

struct hash_batch {
    /* Limits the threads that hash at once, so that under load each finds several
     * inputs. */
    unsigned max_hashing;
    pthread_mutex_t lock; /* guards the members below */
    input_t *first;       /* queue of the inputs that no thread is hashing */
    unsigned hashing;     /* threads that are hashing now */
    unsigned entered;     /* threads between hash_batch_enter and hash_batch_leave */
    unsigned inputs;      /* inputs that are queued or being hashed */
    unsigned inputs_at_timeout; /* inputs that were present at the last timeout */
    unsigned backoff;      /* length of the last backoff; doubles with each timeout */
    unsigned backoff_left; /* remaining waits that settle for `inputs_at_timeout` */
};

hash_batch_t *hash_batch_new (void)
{
    hash_batch_t *self = memory_zalloc (sizeof *self);
    long cpus = sysconf (_SC_NPROCESSORS_ONLN);
    self->max_hashing = cpus < 4 ? 1 : (unsigned)cpus / 2;
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

void hash_batch_destroy (hash_batch_t **self_p)
{
    hash_batch_t *self = *self_p;
    if (!self)
        return;
    assert (!self->first && self->hashing == 0);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

void hash_batch_enter (hash_batch_t *self)
{
    pthread_mutex_lock (&self->lock);
    self->entered++;
    pthread_mutex_unlock (&self->lock);
}

void hash_batch_leave (hash_batch_t *self)
{
    pthread_mutex_lock (&self->lock);
    self->entered--;
    if (self->first)
        pthread_cond_signal (&self->first->changed);
    pthread_mutex_unlock (&self->lock);
}

/* Removes and returns the first queued input of KIND, or NULL. */
static input_t *dequeue (hash_batch_t *self, const hash_batch_kind_t *kind)
{
    input_t **at = &self->first;
    while (*at && (*at)->kind != kind)
        at = &(*at)->next;
    input_t *found = *at;
    if (found)
        *at = found->next;
    return found;
}

static void advance (hash_batch_t *self, input_t *input, size_t len)
{
    input->data += len;
    input->len -= len;
    if (input->len > 0) {
        input->next = self->first;
        self->first = input;
    } else {
        self->inputs--;
        pthread_cond_signal (&input->changed);
    }
}

/* Hashes one step of up to one input per lane. The caller holds the lock, which is
 * released during the hashing. */
static void hash_step (hash_batch_t *self)
{
    const hash_batch_kind_t *kind = self->first->kind;
    input_t *inputs[DIGEST_LANES];
    void *states[DIGEST_LANES];
    const uint8_t *data[DIGEST_LANES];
    size_t n = 0, len = STEP_BYTES;
    for (; n < kind->lanes && (inputs[n] = dequeue (self, kind)); n++) {
        states[n] = inputs[n]->state;
        data[n] = inputs[n]->data;
        len = inputs[n]->len < len ? inputs[n]->len : len;
    }
    self->hashing++;
    pthread_mutex_unlock (&self->lock);
    kind->update (states, data, n, len);
    pthread_mutex_lock (&self->lock);
    self->hashing--;
    while (n > 0)
        advance (self, inputs[--n], len);
}

/* Returns true if WANTED inputs are present, or one from every thread that has
 * entered. */
static bool batch_ready (const hash_batch_t *self, unsigned wanted)
{
    return self->inputs >= wanted || self->inputs >= self->entered;
}

/* Waits for a full batch. The thread that completes the batch hashes OWN together with
 * its own input. The caller holds the lock. */
static void wait_for_others (hash_batch_t *self, input_t *own)
{
    const size_t len = own->len;
    const unsigned wanted =
        self->backoff_left > 0 ? self->inputs_at_timeout : FULL_BATCH;
    uint64_t end = clock_mono () + len * WAIT_NS_PER_BYTE;
    const struct timespec until = {(time_t)(end / SEC), (long)(end % SEC)};
    int rc = 0;
    self->backoff_left -= self->backoff_left > 0;
    while (rc == 0 && !batch_ready (self, wanted) && own->len == len)
        rc = pthread_cond_clockwait (&own->changed, &self->lock, CLOCK_MONOTONIC,
                                     &until);
    if (batch_ready (self, FULL_BATCH))
        self->backoff = self->backoff_left = 0;
    else if (!batch_ready (self, wanted) && own->len == len && self->hashing == 0) {
        self->inputs_at_timeout = self->inputs;
        self->backoff = 2 * self->backoff + 1;
        self->backoff_left = self->backoff =
            self->backoff < BACKOFF_MAX ? self->backoff : BACKOFF_MAX;
    }
}

void hash_batch_update (hash_batch_t *self, const hash_batch_kind_t *kind, void *state,
                        const void *data, size_t len)
{
    input_t own = {.kind = kind, .state = state, .data = data, .len = len};
    pthread_cond_init (&own.changed, NULL);
    pthread_mutex_lock (&self->lock);
    input_t **end = &self->first;
    while (*end)
        end = &(*end)->next;
    *end = &own;
    self->inputs++;
    if (len >= WAIT_MIN_BYTES)
        wait_for_others (self, &own);
    while (own.len > 0)
        if (self->first && self->hashing < self->max_hashing)
            hash_step (self);
        else
            pthread_cond_wait (&own.changed, &self->lock);
    /* Another thread must continue with the remaining inputs. */
    if (self->first)
        pthread_cond_signal (&self->first->changed);
    pthread_mutex_unlock (&self->lock);
    pthread_cond_destroy (&own.changed);
}

static void update_digests (void *const states[], const uint8_t *const data[], size_t n,
                            size_t len)
{
    digest_input_t inputs[DIGEST_LANES];
    for (size_t i = 0; i < n; i++)
        inputs[i] = (digest_input_t){states[i], data[i], len};
    digest_update_all (inputs, n);
}

void hash_batch_digest (hash_batch_t *self, digest_t *digest, const void *data,
                        size_t len)
{
    static const hash_batch_kind_t kind = {DIGEST_LANES, update_digests};
    if (digest_lanes () > 1 && len > 0)
        hash_batch_update (self, &kind, digest, data, len);
    else
        digest_update (digest, data, len);
}
