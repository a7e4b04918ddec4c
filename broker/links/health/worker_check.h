/* SPDX-License-Identifier: MPL-2.0 */
/* Finds brokers that lack a connection to a running worker. Such a broker could not
 * serve the worker's chunks after an election. Only the reactor thread uses this
 * module. */
#ifndef BROKER_LINKS_HEALTH_WORKER_CHECK_H
#define BROKER_LINKS_HEALTH_WORKER_CHECK_H

#include "broker/links/context.h"

#define WORKER_CHECK_BITS 64

typedef struct worker_check {
    uint64_t missing; /* this broker's journal_word_t.missing_workers */
    uint64_t tick_at; /* links_t.tick_at of the last comparison */
    struct {
        uint64_t id;
        uint8_t ticks[WORKER_CHECK_BITS]; /* how long only that broker has had a bit */
    } brokers[JOURNAL_MEMBERS];
} worker_check_t;

/* Compares the connections of the brokers, once in each tick of the reactor. Returns
 * true if `missing` has changed. */
bool worker_check_tick (worker_check_t *self, const links_t *links,
                        const journal_stats_t *journal);
/* Returns a status note if broker M has lacked workers for some time, or NULL. */
char *worker_check_note (const worker_check_t *self, const links_t *links,
                         const journal_member_t *m);

#endif
