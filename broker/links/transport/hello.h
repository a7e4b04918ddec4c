/* SPDX-License-Identifier: MPL-2.0 */
/* The parts of the Hello handshake that clients and workers share. These functions run
 * on the reactor thread. */
#ifndef BROKER_LINKS_TRANSPORT_HELLO_H
#define BROKER_LINKS_TRANSPORT_HELLO_H

#include "broker/links/context.h"

/* Validates the name, cluster ID, protocol version and role in the Hello of JOB. With
 * security, it also checks that the connection's key is registered for that name in the
 * ZAP domain DOMAIN. */
int hello_check (links_t *self, const job_t *job, Dfs__Role role, const char *domain,
                 dfs_error_t *err);
/* Creates a Welcome with the common fields in the scratch arena. */
Dfs__Welcome *hello_welcome (links_t *self);

#endif
