/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <stdbool.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/thread/mailbox.h"

/* Two growing arrays: producers fill `in` under the lock, the owner empties `out`
 * without it and swaps them when it runs dry. */
typedef struct vector {
    void **items;
    size_t n;
    size_t cap;
} vector_t;

struct mailbox {
    pthread_mutex_t lock;
    vector_t in;  /* under the lock */
    bool told;    /* so is this: the descriptor is readable, or about to be */
    vector_t out; /* owner's */
    size_t next;  /* of `out` */
    int fd;
};

mailbox_t *mailbox_new (void)
{
    mailbox_t *self = calloc (1, sizeof *self);
    assert (self);
    pthread_mutex_init (&self->lock, NULL);
    self->fd = eventfd (0, EFD_CLOEXEC); /* read only when a write has come, or comes */
    assert (self->fd >= 0);
    return self;
}

void mailbox_destroy (mailbox_t **self_p, void (*free_item) (void *item))
{
    mailbox_t *self = *self_p;
    if (!self)
        return;
    void *item;
    while ((item = mailbox_pop (self)))
        if (free_item)
            free_item (item);
    close (self->fd);
    free (self->in.items);
    free (self->out.items);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

void mailbox_push (mailbox_t *self, void *item)
{
    assert (item);
    pthread_mutex_lock (&self->lock);
    vector_t *in = &self->in;
    if (in->n == in->cap) {
        in->cap = in->cap ? 2 * in->cap : 64;
        in->items = realloc (in->items, in->cap * sizeof *in->items);
        assert (in->items);
    }
    in->items[in->n++] = item;
    bool tells = !self->told;
    int fd = self->fd;
    self->told = true;
    pthread_mutex_unlock (&self->lock);
    /* Not under the lock, which the owner wants as soon as this wakes it. The mailbox
     * stays until this is done: who takes the last item reads what is written here. */
    if (tells) {
        uint64_t one = 1;
        ssize_t rc = write (fd, &one, sizeof one);
        (void)rc; /* it has room: the counter is 0 */
    }
}

/* Waits for whoever is about to write. The lock is held. */
static void clear_descriptor (mailbox_t *self)
{
    uint64_t count;
    while (read (self->fd, &count, sizeof count) < 0 && errno == EINTR)
        continue;
    self->told = false;
}

/* The descriptor stays readable as long as something is left, for a poller that returns
 * to its loop in between: one write and one read for all that comes meanwhile, and no
 * system call where nothing came. */
void *mailbox_pop (mailbox_t *self)
{
    void *item = NULL;
    if (self->next + 1 < self->out.n)
        return self->out.items[self->next++];
    pthread_mutex_lock (&self->lock);
    if (self->next == self->out.n) {
        self->next = self->out.n = 0;
        vector_t swap = self->out;
        self->out = self->in;
        self->in = swap;
    }
    if (self->next < self->out.n)
        item = self->out.items[self->next++];
    if (self->told && self->next == self->out.n && self->in.n == 0)
        clear_descriptor (self);
    pthread_mutex_unlock (&self->lock);
    return item;
}

void *mailbox_wait (mailbox_t *self, int timeout_ms)
{
    void *item = mailbox_pop (self);
    if (item)
        return item;
    struct pollfd p = {.fd = self->fd, .events = POLLIN};
    poll (&p, 1, timeout_ms);
    return mailbox_pop (self);
}

int mailbox_fd (const mailbox_t *self)
{
    return self->fd;
}
