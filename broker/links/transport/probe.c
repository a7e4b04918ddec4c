/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the port probes. The probe threads are detached, so prober_destroy waits
 * until their count is zero. */
#include "broker/links/transport/probe.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/memory.h"
#include "common/net/resolve.h"
#include "common/units.h"

#define ACTIVE_MAX 256 /* further probes report no response and are retried later */

struct prober {
    mailbox_t *out;
    pthread_mutex_t lock;
    pthread_cond_t ended;
    size_t active;
};

/* Starts a non-blocking connect to the numeric address HOST. Returns the socket or -1.
 * If a socket is returned, *ERROR is the errno of the connect, or 0. */
static int start_connect (const char *host, uint32_t port, int *error)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM,
                             .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV};
    struct addrinfo *to;
    char bare[64], service[12];

    snprintf (bare, sizeof bare, "%s", host + (*host == '['));
    bare[strcspn (bare, "]")] = 0;
    snprintf (service, sizeof service, "%u", port);
    if (getaddrinfo (bare, service, &hints, &to) != 0)
        return -1;
    int fd = socket (to->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    *error = fd >= 0 && connect (fd, to->ai_addr, to->ai_addrlen) < 0 ? errno : 0;
    freeaddrinfo (to);
    return fd;
}

static int probe_port (const mail_probe_t *mail)
{
    int wait_ms = (int)(mail->timeout_ns / MS), error;
    socklen_t len = sizeof error;
    char numeric[64];
    dfs_error_t err;

    if (mail->port == 0 || mail->port > UINT16_MAX ||
        resolve_host (mail->host, numeric, sizeof numeric, wait_ms, &err) < 0)
        return PROBE_SILENT;
    struct pollfd fd = {.fd = start_connect (numeric, mail->port, &error),
                        .events = POLLOUT};
    if (fd.fd < 0)
        return PROBE_SILENT;
    if (error == EINPROGRESS && poll (&fd, 1, wait_ms) > 0)
        getsockopt (fd.fd, SOL_SOCKET, SO_ERROR, &error, &len);
    close (fd.fd);
    return error == 0              ? PROBE_OPEN
           : error == ECONNREFUSED ? PROBE_REFUSED
                                   : PROBE_SILENT;
}

static void finish (mail_probe_t *mail, int outcome)
{
    prober_t *self = mail->prober;

    mail->result.outcome = outcome;
    mailbox_push (self->out, mail);
    pthread_mutex_lock (&self->lock);
    self->active--;
    pthread_cond_signal (&self->ended);
    pthread_mutex_unlock (&self->lock);
}

static void *run (void *arg)
{
    finish (arg, probe_port (arg));
    return NULL;
}

prober_t *prober_new (mailbox_t *out)
{
    prober_t *self = memory_zalloc (sizeof *self);

    self->out = out;
    pthread_mutex_init (&self->lock, NULL);
    pthread_cond_init (&self->ended, NULL);
    return self;
}

void prober_destroy (prober_t **self_p)
{
    prober_t *self = *self_p;

    if (!self)
        return;
    pthread_mutex_lock (&self->lock);
    while (self->active > 0)
        pthread_cond_wait (&self->ended, &self->lock);
    pthread_mutex_unlock (&self->lock);
    pthread_cond_destroy (&self->ended);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

void prober_push (prober_t *self, mail_probe_t *mail)
{
    pthread_t thread;

    mail->prober = self;
    pthread_mutex_lock (&self->lock);
    bool too_many = ++self->active > ACTIVE_MAX;
    pthread_mutex_unlock (&self->lock);
    if (too_many || pthread_create (&thread, NULL, run, mail) != 0)
        finish (mail, PROBE_SILENT);
    else
        pthread_detach (thread);
}
