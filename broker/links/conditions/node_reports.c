/* SPDX-License-Identifier: MPL-2.0 */
/* links_t.node_reports maps the hash of a node's name to its stored_report_t. */
#include "broker/links/conditions/node_reports.h"

#include <stdlib.h>
#include <string.h>

#include "common/memory.h"

#define CONDITIONS_MAX 32 /* in one report */
#define OBJECTS_MAX    8  /* of one condition */
#define REPORT_ARENA   (1 * MIB)
/* By this age, another condition says that the node is down. */
#define EXPIRY (20 * SEC)

typedef struct stored_report {
    uint64_t at;
    int holds_address;
    condition_list_t list; /* has no arena while it is empty */
} stored_report_t;

static uint64_t key_of (const char *node)
{
    return map_hash_bytes (node, strlen (node));
}

static void free_report (void *entry)
{
    stored_report_t *stored = entry;

    if (stored)
        arena_destroy (&stored->list.arena);
    free (stored);
}

void node_reports_store (links_t *links, const char *node,
                         const Dfs__NodeReport *report)
{
    stored_report_t *stored = memory_zalloc (sizeof *stored);

    stored->at = links->now;
    stored->holds_address = report->has_holds_address ? report->holds_address : -1;
    if (report->n_conditions > 0)
        stored->list.arena = arena_new (REPORT_ARENA);
    for (size_t i = 0; i < report->n_conditions && i < CONDITIONS_MAX; i++) {
        Dfs__Condition c = *report->conditions[i];

        c.muted_until_ns = 0;
        c.n_objects = c.n_objects < OBJECTS_MAX ? c.n_objects : OBJECTS_MAX;
        condition_copy (&stored->list, &c);
    }
    free_report (map_get (links->node_reports, key_of (node)));
    map_put (links->node_reports, key_of (node), stored);
}

uint64_t node_reports_age (const links_t *links, const char *node)
{
    const stored_report_t *stored = map_get (links->node_reports, key_of (node));

    return stored ? links_time_since (links, stored->at) : UINT64_MAX;
}

int node_reports_holds_address (const links_t *links, const char *node)
{
    const stored_report_t *stored = map_get (links->node_reports, key_of (node));

    return stored ? stored->holds_address : -1;
}

void node_reports_list (const links_t *links, condition_list_t *list)
{
    stored_report_t *stored;

    for (size_t at = 0; (stored = map_next (links->node_reports, &at));) {
        if (links_time_since (links, stored->at) > EXPIRY)
            stored->list.n = 0;
        for (size_t i = 0; i < stored->list.n; i++)
            condition_copy (list, stored->list.items[i]);
    }
}

void node_reports_destroy (links_t *links)
{
    map_destroy (&links->node_reports, free_report);
}
