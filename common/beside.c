/* SPDX-License-Identifier: MPL-2.0 */
#include "beside.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/units.h"

#define STRETCH ((size_t)64 * 1024) /* then somebody may have joined */
/* Who is alone with so many bytes waits a moment for others. Those come as bytes come
 * over a network: the more there are, the longer it takes. */
#define WORTH     ((size_t)128 * 1024)
#define WAIT_BYTE 8   /* ns, for each of them */
#define LONELY    255 /* times at most that nobody is waited for, as nobody came */

/* What a thread wants to have hashed; on its stack. */
typedef struct input {
    struct input *next;
    const beside_kind_t *kind;
    void *state;
    const uint8_t *data;
    size_t len; /* that is left */
    pthread_cond_t changed;
} input_t;

struct beside {
    unsigned
        most; /* threads that hash at once: each finds several when there is much */
    pthread_mutex_t lock; /* what follows */
    input_t *first;       /* those that nobody is at, in order */
    unsigned hashing;     /* threads */
    unsigned lonely;      /* so often nobody is waited for after the next wait … */
    unsigned left;        /* … and so often from now on */
};

beside_t *beside_new (void)
{
    beside_t *self = calloc (1, sizeof *self);
    long cpus = sysconf (_SC_NPROCESSORS_ONLN);
    assert (self);
    self->most = cpus < 4 ? 1 : (unsigned)cpus / 2;
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

void beside_destroy (beside_t **self_p)
{
    beside_t *self = *self_p;
    if (!self)
        return;
    assert (!self->first && self->hashing == 0);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

/* The first of KIND. */
static input_t *take (beside_t *self, const beside_kind_t *kind)
{
    input_t **at = &self->first;
    while (*at && (*at)->kind != kind)
        at = &(*at)->next;
    input_t *found = *at;
    if (found)
        *at = found->next;
    return found;
}

static void hashed (beside_t *self, input_t *input, size_t len)
{
    input->data += len;
    input->len -= len;
    if (input->len > 0) {
        input->next = self->first;
        self->first = input;
    } else
        pthread_cond_signal (&input->changed);
}

/* With the lock, which is let go meanwhile. */
static void hash_some (beside_t *self)
{
    const beside_kind_t *kind = self->first->kind;
    input_t *inputs[DIGEST_LANES];
    void *states[DIGEST_LANES];
    const uint8_t *data[DIGEST_LANES];
    size_t n = 0, len = STRETCH;
    for (; n < kind->lanes && (inputs[n] = take (self, kind)); n++) {
        states[n] = inputs[n]->state;
        data[n] = inputs[n]->data;
        len = inputs[n]->len < len ? inputs[n]->len : len;
    }
    self->hashing++;
    pthread_mutex_unlock (&self->lock);
    kind->all (states, data, n, len);
    pthread_mutex_lock (&self->lock);
    self->hashing--;
    if (n > 1)
        self->lonely = self->left = 0;
    while (n > 0)
        hashed (self, inputs[--n], len);
}

static bool is_alone (const beside_t *self, const input_t *own)
{
    return self->first == own && !own->next;
}

/* With the lock: somebody may come, and then does OWN beside his. */
static void wait_for_others (beside_t *self, input_t *own)
{
    if (self->left > 0) {
        self->left--;
        return;
    }
    uint64_t end = clock_mono () + own->len * WAIT_BYTE;
    const struct timespec until = {(time_t)(end / SEC), (long)(end % SEC)};
    int rc = 0;
    while (rc == 0 && is_alone (self, own))
        rc = pthread_cond_clockwait (&own->changed, &self->lock, CLOCK_MONOTONIC,
                                     &until);
    if (is_alone (self, own)) {
        self->lonely = 2 * self->lonely + 1;
        self->left = self->lonely = self->lonely < LONELY ? self->lonely : LONELY;
    }
}

void beside_update (beside_t *self, const beside_kind_t *kind, void *state,
                    const void *data, size_t len)
{
    input_t own = {.kind = kind, .state = state, .data = data, .len = len};
    pthread_cond_init (&own.changed, NULL);
    pthread_mutex_lock (&self->lock);
    input_t **end = &self->first;
    while (*end)
        end = &(*end)->next;
    *end = &own;
    if (len >= WORTH && is_alone (self, &own))
        wait_for_others (self, &own);
    while (own.len > 0)
        if (self->first && self->hashing < self->most)
            hash_some (self);
        else
            pthread_cond_wait (&own.changed, &self->lock);
    /* Somebody has to go on with the others. */
    if (self->first)
        pthread_cond_signal (&self->first->changed);
    pthread_mutex_unlock (&self->lock);
    pthread_cond_destroy (&own.changed);
}

static void digest_all (void *const states[], const uint8_t *const data[], size_t n,
                        size_t len)
{
    digest_input_t inputs[DIGEST_LANES];
    for (size_t i = 0; i < n; i++)
        inputs[i] = (digest_input_t){states[i], data[i], len};
    digest_update_all (inputs, n);
}

void beside_digest (beside_t *self, digest_t *digest, const void *data, size_t len)
{
    static const beside_kind_t kind = {DIGEST_LANES, digest_all};
    if (digest_lanes () > 1 && len > 0)
        beside_update (self, &kind, digest, data, len);
    else
        digest_update (digest, data, len);
}
