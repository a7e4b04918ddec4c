/* SPDX-License-Identifier: MPL-2.0 */
/* Moves chunks between the SSDs and the HDDs of a store on one thread, the mover.
 * Only a store with usable disks of both classes has
 * this module. The thread that opens and closes the store calls these functions. */
#ifndef WORKER_STORE_MAINTENANCE_TIERS_H
#define WORKER_STORE_MAINTENANCE_TIERS_H

#include "worker/store/disk/store_private.h"

/* Borrows STORE and its batch of moves, and starts the mover. */
tiers_t *tiers_new (store_t *store);
/* Stops the mover. The next start completes the moves that still wait for the leader.
 */
void tiers_destroy (tiers_t **self_p);

#endif
