/* SPDX-License-Identifier: MPL-2.0 */
/* Builds a new array for each update, and carries the results over by name. */
#include "worker/links/peer_list.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/map.h"
#include "common/memory.h"

typedef struct settings {
    map_t *stream_ports; /* name_key → uint16_t: the last port of the range, or 0 */
    size_t n_brokers;
    member_t brokers[];
} settings_t;

struct peer_list {
    settings_t *_Atomic next_settings;
    settings_t *settings;
    probed_peer_t *peers;
    map_t *by_name;
};

static uint64_t name_key (const char *name)
{
    return map_hash_bytes (name, strlen (name));
}

static void free_settings (settings_t *settings)
{
    if (settings)
        map_destroy (&settings->stream_ports, free);
    free (settings);
}

peer_list_t *peer_list_new (void)
{
    peer_list_t *self = memory_zalloc (sizeof *self);

    self->by_name = map_new (0);
    peer_list_configure (self, &(cluster_t){0}, NULL);
    return self;
}

void peer_list_destroy (peer_list_t **self_p)
{
    peer_list_t *self = *self_p;

    if (!self)
        return;
    free_settings (self->next_settings);
    free_settings (self->settings);
    map_destroy (&self->by_name, NULL);
    free (self->peers);
    free (self);
    *self_p = NULL;
}

void peer_list_configure (peer_list_t *self, const cluster_t *cluster,
                          const keypair_t *keys)
{
    settings_t *next =
        memory_zalloc (sizeof *next + cluster->n_brokers * sizeof (member_t));

    next->n_brokers = cluster->n_brokers;
    for (size_t i = 0; i < cluster->n_brokers; i++) {
        member_t *broker = &next->brokers[i];

        snprintf (broker->name, sizeof broker->name, "%s", cluster->brokers[i].name);
        snprintf (broker->host, sizeof broker->host, "%s", cluster->brokers[i].host);
        broker->port = cluster->brokers[i].port;
        memcpy (broker->key, keys[i].public_key, sizeof broker->key);
    }
    next->stream_ports = map_new (0);
    for (size_t i = 0; i < cluster->n_workers; i++) {
        const cluster_node_t *worker = &cluster->workers[i];
        uint16_t *port = memory_zalloc (sizeof *port);

        *port = worker->stream_hi;
        map_put (next->stream_ports, name_key (worker->name), port);
    }
    free_settings (atomic_exchange (&self->next_settings, next));
}

/* Without a range, the kernel picks the AEAD port as it picks the stream ports. */
static uint16_t choose_stream_port (const peer_list_t *self, const member_t *node)
{
    const uint16_t *last =
        map_get (self->settings->stream_ports, name_key (node->name));

    if (!last)
        return 0;
    return *last ? *last : node->sealed_port;
}

static void fill_peer (const peer_list_t *self, const member_t *node,
                       probed_peer_t *out)
{
    const probed_peer_t *old = map_get (self->by_name, name_key (node->name));

    if (old && strcmp (old->node.host, node->host) == 0 &&
        old->node.port == node->port && old->node.sealed_port == node->sealed_port)
        *out = *old;
    out->node = *node;
    out->stream_port = choose_stream_port (self, node);
}

probed_peer_t *peer_list_update (peer_list_t *self, directory_t *directory, size_t *n)
{
    settings_t *next = atomic_exchange (&self->next_settings, NULL);
    const uint32_t own_id = directory_self (directory);
    size_t n_workers, own = 0;
    member_t *workers = directory_members (directory, &n_workers);

    if (next) {
        free_settings (self->settings);
        self->settings = next;
    }
    while (own < n_workers && workers[own].id != own_id)
        own++;
    const size_t total = n_workers + self->settings->n_brokers;
    probed_peer_t *peers = memory_zalloc (total * sizeof *peers);
    map_t *by_name = map_new (0);
    *n = 0;
    for (size_t i = 1; i < total && own < n_workers; i++) {
        const size_t at = (own + i) % total;
        const member_t *node =
            at < n_workers ? &workers[at] : &self->settings->brokers[at - n_workers];

        if (node->port == 0 || cluster_is_loopback (node->host))
            continue;
        fill_peer (self, node, &peers[*n]);
        peers[*n].local |= strcmp (node->host, workers[own].host) == 0;
        map_put (by_name, name_key (node->name), &peers[(*n)++]);
    }
    map_destroy (&self->by_name, NULL);
    free (self->peers);
    free (workers);
    self->by_name = by_name;
    self->peers = peers;
    return peers;
}
