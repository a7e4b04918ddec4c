/* SPDX-License-Identifier: MPL-2.0 */
/* A slow read scales the window to the measured throughput. A fast read doubles the
 * window if it was well used. */
#include "client/lib/remote/read_window.h"

#include "common/clock.h"
#include "common/thread/thread.h"
#include "common/units.h"

#define TARGET_LATENCY (500 * MS) /* of a read; far longer than a round trip */
#define WINDOW_INITIAL (8 * MIB)
#define WINDOW_MAX     (64 * MIB)
#define READS_MIN      2 /* keeps the link busy while one read ends */
#define POLL_INTERVAL  (100 * MS)

void read_window_init (read_window_t *self)
{
    *self = (read_window_t){.size = WINDOW_INITIAL};
    pthread_mutex_init (&self->lock, NULL);
    thread_cond_init (&self->released);
}

void read_window_destroy (read_window_t *self)
{
    pthread_mutex_destroy (&self->lock);
    pthread_cond_destroy (&self->released);
}

void read_window_acquire (read_window_t *self, read_window_slot_t *slot, uint64_t bytes,
                          const atomic_bool *cancel)
{
    pthread_mutex_lock (&self->lock);
    while (self->reads >= READS_MIN && self->in_flight + bytes > self->size &&
           !(cancel && atomic_load (cancel)))
        thread_cond_wait (&self->released, &self->lock, POLL_INTERVAL);
    self->reads++;
    self->in_flight += bytes;
    *slot = (read_window_slot_t){bytes, clock_mono (), self->in_flight};
    pthread_mutex_unlock (&self->lock);
}

void read_window_release (read_window_t *self, const read_window_slot_t *slot,
                          bool succeeded)
{
    uint64_t elapsed = clock_mono () - slot->started_at + 1;

    pthread_mutex_lock (&self->lock);
    self->reads--;
    self->in_flight -= slot->bytes;
    if (succeeded && elapsed > TARGET_LATENCY)
        self->size = slot->total_in_flight * (TARGET_LATENCY / MS) / (elapsed / MS);
    else if (succeeded && slot->total_in_flight + slot->bytes > self->size / 2)
        self->size = self->size * 2 < WINDOW_MAX ? self->size * 2 : WINDOW_MAX;
    pthread_cond_broadcast (&self->released);
    pthread_mutex_unlock (&self->lock);
}
