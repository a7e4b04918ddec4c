/* SPDX-License-Identifier: MPL-2.0 */
/* A mutex guards the first error, and an eventfd wakes the main thread. */
#include "common/daemon/fatal.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/log.h"
#include "common/memory.h"

struct fatal {
    int fd;
    pthread_mutex_t lock;
    dfs_error_t first; /* code 0 until an error is reported */
};

fatal_t *fatal_new (void)
{
    fatal_t *self = memory_zalloc (sizeof *self);

    self->fd = eventfd (0, EFD_CLOEXEC | EFD_NONBLOCK);
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

void fatal_destroy (fatal_t **self_p)
{
    if (!*self_p)
        return;
    close ((*self_p)->fd);
    pthread_mutex_destroy (&(*self_p)->lock);
    free (*self_p);
    *self_p = NULL;
}

int fatal_fd (const fatal_t *self)
{
    return self->fd;
}

void fatal_report (fatal_t *self, const dfs_error_t *err)
{
    uint64_t one = 1;
    char quoted[600];

    log_error ("fatal", "err=%s", log_quote (quoted, sizeof quoted, err->text));
    pthread_mutex_lock (&self->lock);
    if (self->first.code == 0)
        self->first = *err;
    pthread_mutex_unlock (&self->lock);
    ssize_t rc = write (self->fd, &one, sizeof one);
    (void)rc;
}

int fatal_first_error (fatal_t *self, dfs_error_t *err)
{
    pthread_mutex_lock (&self->lock);
    if (self->first.code)
        *err = self->first;
    pthread_mutex_unlock (&self->lock);
    return err->code;
}
