/* SPDX-License-Identifier: MPL-2.0 */
/* A signal interrupts the reads, because ending the loop of libfuse cancels its
 * threads, which can lose a request. The gate uses no mutex, which a canceled thread
 * would keep. */
#include "client/mount/request_gate.h"

#include <signal.h>
#include <stdatomic.h>
#include <unistd.h>

#include "common/memory.h"

enum reader_state { WAITING, READING, SERVING };

typedef struct reader {
    struct reader *next;
    pid_t thread;
    _Atomic enum reader_state state;
} reader_t;

static _Atomic (reader_t *) readers; /* the threads last as long as the loop */
static _Thread_local reader_t *self;
static atomic_bool closed;

void request_gate_enter (void)
{
    if (!self) {
        self = memory_zalloc (sizeof *self);
        self->thread = gettid ();
        while (!atomic_compare_exchange_weak (&readers, &self->next, self))
            continue;
    }
    for (self->state = READING; closed; self->state = READING) {
        self->state = WAITING;
        while (closed)
            usleep (10000);
    }
}

void request_gate_leave (void)
{
    self->state = SERVING;
}

static void ignore_signal (int number)
{
    (void)number;
}

bool request_gate_close (void)
{
    bool all_wait = true;

    if (!atomic_exchange (&closed, true))
        sigaction (SIGURG, &(struct sigaction){.sa_handler = ignore_signal}, NULL);
    for (const reader_t *reader = readers; reader; reader = reader->next) {
        if (reader->thread == getpid ()) /* it reads only before and after the loop */
            continue;
        if (reader->state == READING)
            tgkill (getpid (), reader->thread, SIGURG);
        all_wait &= reader->state == WAITING;
    }
    return all_wait;
}

void request_gate_open (void)
{
    closed = false;
}
