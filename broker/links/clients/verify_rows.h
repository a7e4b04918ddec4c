/* SPDX-License-Identifier: MPL-2.0 */
/* Presents the verification of a stripe to a client that knows only replicas. Such a
 * client ignores the rows of shards, and would report a healthy stripe as lost. The
 * module has no state, and runs on the reactor thread. */
#ifndef BROKER_LINKS_CLIENTS_VERIFY_ROWS_H
#define BROKER_LINKS_CLIENTS_VERIFY_ROWS_H

#include "broker/core/core.h"

/* Copies the N ROWS to OUT, which has space for as many, and returns the number copied.
 * The shards of a worker appear as a replica, which fails if any of them fails. Intact
 * shards are left out if they are too few to restore their chunk. The rows of one chunk
 * must be adjacent. */
size_t verify_rows_as_replicas (const core_verified_t *rows, size_t n,
                                core_verified_t *out);

#endif
