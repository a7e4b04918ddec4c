/* SPDX-License-Identifier: MPL-2.0 */
/* Moves the leadership away from a badly connected broker. Each broker rates its own
 * connectivity, and sends the result to the others. The leader hands over to a broker
 * whose rating has been higher for some seconds. Only the reactor thread uses this
 * module. See doc/design/consensus.md. */
#ifndef BROKER_LINKS_HEALTH_CONNECTIVITY_H
#define BROKER_LINKS_HEALTH_CONNECTIVITY_H

#include "broker/links/context.h"

/* The reactor calls this function once a second. */
void connectivity_tick (links_t *links);

#endif
