/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/remote/read_window.h"

#include "common/clock.h"
#include "common/thread/thread.h"
#include "common/units.h"

#define TARGET      (500 * MS) /* that a read takes: far above a round trip */
#define SIZE_FIRST  (8 * MIB)
#define SIZE_MOST   (64 * MIB)
#define READS_MIN   2 /* the line is busy while one ends */
#define CANCEL_WAIT (100 * MS)

void read_window_init (read_window_t *self)
{
    *self = (read_window_t){.size = SIZE_FIRST};
    pthread_mutex_init (&self->lock, NULL);
    thread_cond_init (&self->room);
}

void read_window_destroy (read_window_t *self)
{
    pthread_mutex_destroy (&self->lock);
    pthread_cond_destroy (&self->room);
}

void read_window_acquire (read_window_t *self, read_window_slot_t *read, uint64_t bytes,
                   const atomic_bool *cancel)
{
    pthread_mutex_lock (&self->lock);
    while (self->reads >= READS_MIN && self->asked + bytes > self->size &&
           !(cancel && atomic_load (cancel)))
        thread_cond_wait (&self->room, &self->lock, CANCEL_WAIT);
    self->reads++;
    self->asked += bytes;
    *read = (read_window_slot_t){bytes, clock_mono (), self->asked};
    pthread_mutex_unlock (&self->lock);
}

void read_window_release (read_window_t *self, const read_window_slot_t *read, bool whole)
{
    uint64_t took = clock_mono () - read->began + 1;

    pthread_mutex_lock (&self->lock);
    self->reads--;
    self->asked -= read->bytes;
    if (whole && took > TARGET)
        self->size = read->with * (TARGET / MS) / (took / MS);
    else if (whole && read->with + read->bytes > self->size / 2)
        self->size = self->size * 2 < SIZE_MOST ? self->size * 2 : SIZE_MOST;
    pthread_cond_broadcast (&self->room);
    pthread_mutex_unlock (&self->lock);
}
