/* SPDX-License-Identifier: MPL-2.0 */
/* Tests with a plain TCP connection whether a worker's ingest port is open. Each probe
 * runs on its own thread, which also resolves the host name, so the reactor never
 * blocks. Each probe returns its result as MAIL_PROBE. */
#ifndef BROKER_LINKS_TRANSPORT_PROBE_H
#define BROKER_LINKS_TRANSPORT_PROBE_H

#include "broker/state/mail.h"
#include "common/thread/mailbox.h"

typedef struct prober prober_t;

/* Creates a prober that pushes its results to the borrowed mailbox OUT. */
prober_t *prober_new (mailbox_t *out);
void prober_destroy (prober_t **self_p);
/* Starts a probe and takes ownership of MAIL. Any thread may call this function. */
void prober_push (prober_t *self, mail_probe_t *mail);

#endif
