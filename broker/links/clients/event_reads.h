/* SPDX-License-Identifier: MPL-2.0 */
/* Lets Events requests wait for an event, and gives each queue one reader at a time. A
 * waiting request is repeated only after the log has advanced. Only the reactor thread
 * uses this module. */
#ifndef BROKER_LINKS_CLIENTS_EVENT_READS_H
#define BROKER_LINKS_CLIENTS_EVENT_READS_H

#include "broker/links/context.h"

link_handler_f event_reads_request;
/* Sends the reply that the storage thread has prepared, or keeps a reference to JOB. */
void event_reads_done (links_t *links, job_t *job);
/* Returns the monotonic time at which event_reads_flush has work, or UINT64_MAX. */
uint64_t event_reads_wake (const links_t *links);
void event_reads_flush (links_t *links);
/* Forgets all waiting requests and leases. */
void event_reads_clear (links_t *links);

#endif
