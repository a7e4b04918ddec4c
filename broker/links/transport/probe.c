/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the port probes. The probe threads are detached, so prober_destroy waits
 * until their count is zero. */
#include "broker/links/transport/probe.h"

#include <pthread.h>
#include <stdlib.h>

#include "common/memory.h"
#include "common/net/resolve.h"
#include "common/net/tcp_probe.h"
#include "common/units.h"

#define ACTIVE_MAX 256 /* further probes report no response and are retried later */

struct prober {
    mailbox_t *out;
    pthread_mutex_t lock;
    pthread_cond_t ended;
    size_t active;
};

static int probe_port (const mail_probe_t *mail)
{
    int wait_ms = (int)(mail->timeout_ns / MS);
    uint16_t port = (uint16_t)mail->port;
    char address[64];

    if (mail->port == 0 || mail->port > UINT16_MAX ||
        resolve_peer (mail->host, port, address, sizeof address, wait_ms, NULL) < 0)
        return PROBE_SILENT;
    enum tcp_port result = tcp_probe (address, port, wait_ms);
    return result == TCP_PORT_OPEN      ? PROBE_OPEN
           : result == TCP_PORT_REFUSED ? PROBE_REFUSED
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
