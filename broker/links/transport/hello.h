/* SPDX-License-Identifier: MPL-2.0 */
/* What the hellos of clients and workers have in common. Reactor thread. */
#ifndef BROKER_LINKS_TRANSPORT_HELLO_H
#define BROKER_LINKS_TRANSPORT_HELLO_H

#include "broker/links/context.h"

/* Checks cluster, version, name, and the key of the connection (DOMAIN says which it
 * may have). */
int hello_check (links_t *self, const job_t *job, Dfs__Role role, const char *domain,
                 dfs_error_t *err);
/* Starts a Welcome in the scratch arena. */
Dfs__Welcome *hello_welcome (links_t *self);

#endif
