/* SPDX-License-Identifier: MPL-2.0 */
/* Receives the heartbeats of workers and passes them to the core, on the reactor
 * thread. A heartbeat reports load and capacity, and whether a stopping worker expects
 * to return. */
#include <string.h>

#include "broker/links/conditions/node_reports.h"
#include "broker/links/health/network.h"
#include "broker/links/membership/registry.h"
#include "broker/links/workers/backend.h"
#include "common/clock.h"
#include "msgs/check.h"

#define HOT_MAX 16 /* the chunks that one heartbeat may name */

/* Returns true if WORKER is registered, and the sender has its key or security is
 * off. */
static bool key_matches (const links_t *self, uint32_t worker,
                         const envelope_from_t *from)
{
    const Dfs__Member *member = registry_worker_by_id (self->registry, worker);

    return member && (!from->has_key ||
                      (member->has_key && member->key.len == sizeof from->key &&
                       memcmp (member->key.data, from->key, sizeof from->key) == 0));
}

/* Adds the counters of STORE to OUT. Unknown classes and forms are skipped. */
static void add_usage (const Dfs__Store *store, event_heartbeat_t *out)
{
    out->disks[out->n_disks++] =
        (event_disk_t){store->disk_class, store->capacity, store->used};
    if (store->disk_class == DISK_AUTO || store->disk_class >= DISK_CLASSES)
        return;
    out->has_usage = true;
    out->usage.moved_down += store->moved_down;
    out->usage.moved_up += store->moved_up;
    for (size_t i = 0; i < store->n_usage; i++) {
        const Dfs__FormUsage *row = store->usage[i];

        if (row->form < FORMS)
            form_usage_add (
                &out->usage.forms[store->disk_class][row->form],
                &(form_usage_t){row->copies, row->true_bytes, row->stored_bytes});
    }
}

#define GET(field, ...) counters_get (&in->base, #field),

static void heartbeat (links_t *self, const Dfs__Heartbeat *in)
{
    core_store_t stores[CORE_STORES];
    event_t event = {.type = EVENT_HEARTBEAT,
                     .u.heartbeat.relayed = {RELAYED_COUNTERS (GET)}};
    event_heartbeat_t *out = &event.u.heartbeat;

    out->worker = in->worker;
    out->incarnation = in->incarnation;
    out->condition =
        in->condition <= CONDITION_FAILING ? (int)in->condition : CONDITION_FAILING;
    out->capacity = in->capacity;
    out->used = in->used;
    out->chunks = in->chunks;
    out->disk_permille = in->disk_permille;
    out->stream_queued = in->stream_queued;
    out->bytes_in = in->bytes_in;
    out->interval_ns = in->interval_ns;
    out->away_ns = in->away_ns;
    out->received_ns = clock_wall ();
    if (in->trouble &&
        check_text (in->trouble, sizeof out->trouble - 1, "trouble", NULL) == DFS_OK)
        strcpy (out->trouble, in->trouble);
    out->stores = stores;
    for (size_t i = 0; i < in->n_stores && out->n_stores < CORE_STORES; i++)
        out->n_stores +=
            backend_parse_store (in->stores[i], &stores[out->n_stores], NULL) == DFS_OK;
    for (size_t i = 0; i < in->n_stores && i < CORE_STORES; i++)
        add_usage (in->stores[i], out);
    links_step (self, &event);
    network_heartbeat (self, in);
    if (in->report)
        node_reports_store (
            self, registry_worker_by_id (self->registry, in->worker)->name, in->report);
    for (size_t i = 0; i < in->n_hot && i < HOT_MAX; i++) {
        event_t hot = {.type = EVENT_HOT};

        if (check_copykey (in->hot[i], &hot.u.hot, NULL) < 0)
            continue;
        hot.u.hot.part = 0;
        links_step (self, &hot);
    }
}

void backend_receive_heartbeats (links_t *self)
{
    for (int i = 0; i < DRAIN_MAX; i++) {
        envelope_from_t from;
        Dfs__Envelope *env;
        dfs_error_t err;

        arena_reset (self->scratch);
        int rc = envelope_recv (self->heartbeats.sock, false, true, self->scratch,
                                &from, &env, &err);
        if (rc == 0)
            return;
        message_limit_received (self->heartbeats.endless, from.fd);
        if (rc < 0 || env->body_case != DFS__ENVELOPE__BODY_HEARTBEAT) {
            links_log_dropped (self, "pulse", &from,
                               rc < 0 ? err.text : "the message is not a heartbeat");
            continue;
        }
        /* A heartbeat can arrive before the worker's Hello or after its connection has
         * closed. It then counts only if it announces that the worker will return. */
        const Dfs__Heartbeat *beat = env->heartbeat;
        bool connected = map_get (self->workers, beat->worker);
        if (!connected && beat->away_ns == 0)
            continue;
        if (key_matches (self, beat->worker, &from))
            heartbeat (self, beat);
        else
            links_log_dropped (self, "pulse", &from,
                               "the heartbeat names a worker other than its sender");
    }
}
