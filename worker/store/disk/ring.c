/* SPDX-License-Identifier: MPL-2.0 */
#include "config.h"

#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <time.h>

#include "worker/store/disk/ring.h"

#ifdef HAVE_LIBURING
#include <liburing.h>

/* The tag of what the kernel did not take. */
static char refused;

struct ring {
    struct io_uring uring;
    pthread_mutex_t lock; /* of what is given */
};

static void pause_a_little (void)
{
    nanosleep (&(struct timespec){.tv_nsec = 1000000}, NULL);
}

ring_t *ring_new (unsigned depth)
{
    ring_t *self = calloc (1, sizeof *self);
    assert (self);
    /* One more for the wake-up. */
    if (io_uring_queue_init (2 * depth, &self->uring, 0) < 0) {
        free (self);
        return NULL;
    }
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

void ring_destroy (ring_t **self_p)
{
    ring_t *self = *self_p;
    if (!self)
        return;
    io_uring_queue_exit (&self->uring);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

/* Gives the kernel all that is queued, in order: 0, or -errno with some left. */
static int submit (ring_t *self)
{
    int rc = 0;
    while (rc >= 0 && io_uring_sq_ready (&self->uring) > 0) {
        rc = io_uring_submit (&self->uring);
        if (rc == -EINTR)
            rc = 0;
        else if (rc == 0)
            rc = -EAGAIN;
    }
    return rc < 0 ? rc : 0;
}

static void prepare_nothing (struct io_uring_sqe *sqe, void *tag)
{
    io_uring_prep_nop (sqe);
    io_uring_sqe_set_data (sqe, tag);
}

int ring_write (ring_t *self, int fd, const void *buf, size_t len, uint64_t offset,
                void *tag)
{
    int rc = -EBUSY;
    pthread_mutex_lock (&self->lock);
    struct io_uring_sqe *sqe = io_uring_get_sqe (&self->uring);
    if (!sqe && submit (self) == 0)
        sqe = io_uring_get_sqe (&self->uring);
    if (sqe) {
        io_uring_prep_write (sqe, fd, buf, (unsigned)len, offset);
        io_uring_sqe_set_data (sqe, tag);
        rc = submit (self);
        /* What was refused stays queued and goes with the next, when BUF is no more:
         * it becomes nothing. The kernel has not looked at it yet. */
        if (rc < 0)
            prepare_nothing (sqe, &refused);
    }
    pthread_mutex_unlock (&self->lock);
    return rc;
}

void ring_wake (ring_t *self)
{
    bool woken = false;
    while (!woken) {
        pthread_mutex_lock (&self->lock);
        struct io_uring_sqe *sqe = io_uring_get_sqe (&self->uring);
        if (sqe)
            prepare_nothing (sqe, NULL);
        woken = submit (self) == 0 && sqe;
        if (sqe && !woken)
            prepare_nothing (sqe, &refused);
        pthread_mutex_unlock (&self->lock);
        if (!woken)
            pause_a_little ();
    }
}

void *ring_wait (ring_t *self, int *result)
{
    void *tag = &refused;
    while (tag == &refused) {
        struct io_uring_cqe *cqe;
        int rc = io_uring_wait_cqe (&self->uring, &cqe);
        if (rc != 0) {
            if (rc != -EINTR)
                pause_a_little ();
            continue;
        }
        tag = io_uring_cqe_get_data (cqe);
        *result = cqe->res;
        io_uring_cqe_seen (&self->uring, cqe);
    }
    return tag;
}

#else

ring_t *ring_new (unsigned depth)
{
    (void)depth;
    return NULL;
}

void ring_destroy (ring_t **self_p)
{
    (void)self_p;
}

int ring_write (ring_t *self, int fd, const void *buf, size_t len, uint64_t offset,
                void *tag)
{
    (void)self, (void)fd, (void)buf, (void)len, (void)offset, (void)tag;
    return -ENOSYS;
}

void ring_wake (ring_t *self)
{
    (void)self;
}

void *ring_wait (ring_t *self, int *result)
{
    (void)self, (void)result;
    return NULL;
}
#endif
