/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the worker's peers equal to the brokers of cluster.cfg. The main thread reads
 * the keys, and the link's thread changes the peers. An unchanged broker keeps its slot
 * and connection. A configuration that a peer has used lives as long as the link,
 * because jobs borrow from it. */
#include <stdlib.h>
#include <string.h>

#include "common/memory.h"
#include "msgs/auth/keys.h"
#include "worker/links/link_private.h"

typedef struct broker_set {
    cluster_t *cluster;
    keypair_t keys[LINK_BROKERS]; /* only the public keys */
    struct broker_set *next;
} broker_set_t;

static void free_sets (broker_set_t *set)
{
    for (broker_set_t *next; set; set = next) {
        next = set->next;
        cluster_destroy (&set->cluster);
        free (set);
    }
}

static int load_keys (const broker_link_t *self, const cluster_t *cluster,
                      keypair_t *keys, dfs_error_t *err)
{
    int rc = 0;

    if (cluster->n_brokers > LINK_BROKERS)
        return fail (
            err, DFS_ECONFIG,
            "the configuration lists %zu brokers, but a worker supports at most %d",
            cluster->n_brokers, LINK_BROKERS);
    for (size_t i = 0;
         rc == 0 && self->config.identity->secure && i < cluster->n_brokers; i++)
        rc = keys_load_public (cluster->keys_dir, "broker", cluster->brokers[i].name,
                               &keys[i], err);
    return rc;
}

static void add_peer (broker_link_t *self, const cluster_node_t *node,
                      const keypair_t *key)
{
    size_t slot = 0;

    while (slot < self->n && !self->peers[slot].retired)
        slot++;
    self->n += slot == self->n;
    peer_t *peer = &self->peers[slot];
    peer->index = (int)slot;
    peer->node = node;
    peer->retired = false;
    peer->dial_at = peer->warn_at = 0;
    peer->has_key = self->config.identity->secure;
    memcpy (peer->key, key->public_key, sizeof peer->key);
}

/* Returns true if the set was used for a new peer. */
static bool apply (broker_link_t *self, const cluster_t *cluster, const keypair_t *keys)
{
    bool kept[LINK_BROKERS] = {false}, added = false;

    peer_list_configure (self->peer_list, cluster, keys);
    for (size_t i = 0; i < self->n; i++) {
        peer_t *peer = &self->peers[i];
        const cluster_node_t *node = cluster_broker (cluster, peer->node->name);
        if (node && !peer->retired && node->port == peer->node->port &&
            strcmp (node->host, peer->node->host) == 0 &&
            memcmp (peer->key, keys[node - cluster->brokers].public_key,
                    sizeof peer->key) == 0)
            kept[node - cluster->brokers] = true;
        else {
            peer_close (self, peer);
            peer->retired = true;
        }
    }
    for (size_t i = 0; i < cluster->n_brokers; i++)
        if (!kept[i]) {
            add_peer (self, &cluster->brokers[i], &keys[i]);
            added = true;
        }
    return added;
}

int brokers_start (broker_link_t *self, dfs_error_t *err)
{
    keypair_t keys[LINK_BROKERS] = {0};
    int rc = load_keys (self, self->config.cluster, keys, err);

    if (rc == 0)
        apply (self, self->config.cluster, keys);
    return rc;
}

int broker_link_reload (broker_link_t *self, cluster_t *cluster, dfs_error_t *err)
{
    broker_set_t *set = memory_zalloc (sizeof *set);
    int rc = memcmp (cluster->id, self->config.cluster->id, sizeof cluster->id) == 0
                 ? load_keys (self, cluster, set->keys, err)
                 : fail (err, DFS_ECLUSTER, "cluster.cfg has a different cluster ID");

    set->cluster = cluster;
    free_sets (rc < 0 ? set : atomic_exchange (&self->next_set, set));
    return rc;
}

void brokers_update (broker_link_t *self)
{
    broker_set_t *set = atomic_exchange (&self->next_set, NULL);

    if (set && apply (self, set->cluster, set->keys)) {
        set->next = self->sets;
        self->sets = set;
    } else
        free_sets (set);
}

void brokers_clear (broker_link_t *self)
{
    free_sets (self->sets);
    free_sets (atomic_load (&self->next_set));
}
