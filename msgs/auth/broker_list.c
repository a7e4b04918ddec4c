/* SPDX-License-Identifier: MPL-2.0 */
/* The saved announcement is a text token with a checksum. A damaged file is ignored. */
#include "msgs/auth/broker_list.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/io.h"
#include "common/memory.h"
#include "msgs/auth/keys.h"
#include "msgs/auth/text_token.h"

#define TOKEN_PREFIX "dfsbrokers1_"
#define SAVED_NAME   "%s.brokers"
enum { ANNOUNCED_MAX = 16, SAVED_MAX = 64 * 1024 };

cluster_node_t broker_list_node (listed_broker_t *broker)
{
    return (cluster_node_t){
        .name = broker->name, .host = broker->host, .port = broker->port};
}

static int load_key (const cluster_t *cluster, const char *name, uint8_t key[32],
                     dfs_error_t *err)
{
    keypair_t pair = {0};
    int rc = cluster->secure
                 ? keys_load_public (cluster->keys_dir, "broker", name, &pair, err)
                 : 0;

    memcpy (key, pair.public_key, 32);
    return rc;
}

int broker_list_key (const listed_broker_t *broker, const cluster_t *cluster,
                     uint8_t key[32], dfs_error_t *err)
{
    memcpy (key, broker->key, 32);
    return broker->learned ? 0 : load_key (cluster, broker->name, key, err);
}

static bool is_valid (const cluster_t *cluster, const Dfs__BrokerList *list)
{
    bool valid = list->n_brokers > 0 && list->n_brokers <= ANNOUNCED_MAX &&
                 list->cluster_id.len == sizeof cluster->id &&
                 memcmp (list->cluster_id.data, cluster->id, sizeof cluster->id) == 0;

    for (size_t i = 0; valid && i < list->n_brokers; i++) {
        const Dfs__InvitedBroker *broker = list->brokers[i];
        valid = cluster_check_name (broker->name, NULL) == 0 && broker->key.len == 32 &&
                broker->port <= UINT16_MAX;
    }
    return valid;
}

static listed_broker_t *append (broker_list_t *self, const char *name, const char *host,
                                uint32_t port)
{
    ARRAY_GROW (self->all, self->cap, self->n);
    listed_broker_t *broker = memset (&self->all[self->n++], 0, sizeof *broker);

    snprintf (broker->name, sizeof broker->name, "%s", name);
    snprintf (broker->host, sizeof broker->host, "%s", host);
    broker->port = (uint16_t)port;
    return broker;
}

/* Finds the configured broker NAME in LIST, and sets its flag in MATCHED. A broker with
 * the same name and another key is a different broker. */
static bool match (const cluster_t *cluster, const char *name,
                   const Dfs__BrokerList *list, bool *matched)
{
    uint8_t key[32];

    for (size_t i = 0; i < list->n_brokers; i++)
        if (strcmp (list->brokers[i]->name, name) == 0 &&
            load_key (cluster, name, key, NULL) == 0 &&
            memcmp (list->brokers[i]->key.data, key, sizeof key) == 0)
            return matched[i] = true;
    return false;
}

/* ANNOUNCED may be NULL. */
static broker_list_t merge (const cluster_t *cluster, const Dfs__BrokerList *announced)
{
    broker_list_t list = {0}, retired = {0};
    bool matched[ANNOUNCED_MAX] = {false};

    for (size_t i = 0; i < cluster->n_brokers; i++) {
        const cluster_node_t *node = &cluster->brokers[i];
        bool current = !announced || match (cluster, node->name, announced, matched);
        append (current ? &list : &retired, node->name, node->host, node->port);
    }
    for (size_t i = 0; announced && i < announced->n_brokers; i++) {
        const Dfs__InvitedBroker *from = announced->brokers[i];
        if (matched[i])
            continue;
        listed_broker_t *broker = append (&list, from->name, from->host, from->port);
        broker->learned = true;
        memcpy (broker->key, from->key.data, sizeof broker->key);
    }
    for (size_t i = 0; i < retired.n; i++)
        append (&list, retired.all[i].name, retired.all[i].host, retired.all[i].port)
            ->retired = true;
    broker_list_clear (&retired);
    return list;
}

static bool has_broker (const broker_list_t *self, const listed_broker_t *broker)
{
    for (size_t i = 0; i < self->n; i++)
        if (memcmp (&self->all[i], broker, sizeof *broker) == 0)
            return true;
    return false;
}

bool broker_list_load (broker_list_t *self, const cluster_t *cluster)
{
    char *path = memory_printf (SAVED_NAME, cluster->path);
    Dfs__BrokerList *saved = NULL;
    void *text = NULL;
    size_t len;

    if (io_slurp (path, SAVED_MAX, &text, &len, NULL) == 0)
        saved = text_token_decode (TOKEN_PREFIX, &dfs__broker_list__descriptor, text);
    broker_list_t found =
        merge (cluster, saved && is_valid (cluster, saved) ? saved : NULL);
    size_t before = self->n;
    for (size_t i = 0; i < found.n; i++)
        if (!has_broker (self, &found.all[i]))
            *append (self, "", "", 0) = found.all[i];
    broker_list_clear (&found);
    dfs__broker_list__free_unpacked (saved, NULL);
    free (text);
    free (path);
    return self->n > before;
}

static bool is_equal (const broker_list_t *a, const broker_list_t *b)
{
    return a->n == b->n &&
           (a->n == 0 || memcmp (a->all, b->all, a->n * sizeof *a->all) == 0);
}

bool broker_list_learn (broker_list_t *self, const cluster_t *cluster,
                        const Dfs__BrokerList *announced)
{
    if (!is_valid (cluster, announced))
        return false;
    broker_list_t list = merge (cluster, announced);
    bool changed = !is_equal (self, &list);

    broker_list_clear (self);
    *self = list;
    if (changed) {
        char *path = memory_printf (SAVED_NAME, cluster->path);
        char *text = text_token_encode (TOKEN_PREFIX, &announced->base);
        io_replace (path, text, strlen (text), 0644,
                    NULL); /* the directory may be read-only */
        free (text);
        free (path);
    }
    return changed;
}

void broker_list_clear (broker_list_t *self)
{
    free (self->all);
    *self = (broker_list_t){0};
}

Dfs__BrokerList *broker_list_announce (const cluster_t *cluster, arena_t *arena)
{
    Dfs__BrokerList *list = arena_need (arena, sizeof *list);

    dfs__broker_list__init (list);
    list->cluster_id =
        (ProtobufCBinaryData){sizeof cluster->id, (uint8_t *)(uintptr_t)cluster->id};
    list->brokers =
        arena_need (arena, (cluster->n_brokers + 1) * sizeof *list->brokers);
    for (size_t i = 0; i < cluster->n_brokers; i++) {
        const cluster_node_t *node = &cluster->brokers[i];
        Dfs__InvitedBroker *broker = arena_need (arena, sizeof *broker);
        dfs__invited_broker__init (broker);
        broker->name = node->name;
        broker->host = node->host;
        broker->port = node->port;
        broker->key = (ProtobufCBinaryData){32, arena_need (arena, 32)};
        if (load_key (cluster, node->name, broker->key.data, NULL) < 0)
            return NULL;
        list->brokers[list->n_brokers++] = broker;
    }
    return list;
}
