/* SPDX-License-Identifier: MPL-2.0 */
/* Maintains the allowed keys in the ZAP handler, which has one domain for each
 * socket. */
#include "broker/links/membership/keyring.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/links/membership/registry.h"
#include "broker/links/membership/seed.h"
#include "broker/links/workers/backend.h"
#include "common/memory.h"
#include "msgs/auth/account.h"
#include "msgs/auth/keys.h"
#include "msgs/auth/names.h"
#include "msgs/features.h"
#include "msgs/flush.h"

#define NAMES_ARENA (16 * 1024 * 1024)

typedef struct ring {
    zap_key_t *keys;
    size_t n, cap;
} ring_t;

struct keyring {
    ring_t workers, files; /* worker and user keys from the keys directory */
    /* Every existing key file was readable. An unreadable file may be in the middle of
     * an update, so no key from that directory is revoked while this is false. */
    bool complete;
    ring_t nodes;            /* brokers and workers, as clients that flush the mounts */
    ring_t front;            /* all keys of the users in the log */
    ring_t senders;          /* the valid machine keys among them */
    uint64_t published_term; /* term in which workers got `senders`; 0: not yet */
};

static void add (ring_t *self, const void *key, Dfs__Role role, const char *name)
{
    ARRAY_GROW (self->keys, self->cap, self->n);
    zap_key_t *to = &self->keys[self->n++];
    memset (to, 0, sizeof *to);
    memcpy (to->key, key, sizeof to->key);
    to->role = role;
    snprintf (to->name, sizeof to->name, "%s", name);
}

void keyring_destroy (keyring_t **self_p)
{
    keyring_t *self = *self_p;

    if (!self)
        return;
    free (self->workers.keys);
    free (self->files.keys);
    free (self->nodes.keys);
    free (self->front.keys);
    free (self->senders.keys);
    free (self);
    *self_p = NULL;
}

/* --- users in the log --- */

static bool users_in_log (const links_t *links)
{
    return links->registry->directory->seeded && links->level >= FEATURE_USERS_IN_LOG;
}

static bool is_key (const ProtobufCBinaryData *have, const uint8_t *key)
{
    return have->len == 32 && memcmp (have->data, key, 32) == 0;
}

enum keyring_status keyring_status (const links_t *links, const Dfs__User *user,
                                    const uint8_t *key)
{
    if (!links->config.cluster->secure)
        return KEYRING_VALID;
    if (!users_in_log (links))
        return zap_lookup (links->config.zap, "front", key, NULL, 0) ? KEYRING_VALID
                                                                     : KEYRING_UNKNOWN;
    bool machine = user->has_key && is_key (&user->key, key), invited = false;
    for (size_t i = 0; !machine && i < user->n_keys; i++)
        if (is_key (&user->keys[i]->key, key)) {
            machine = user->keys[i]->kind == DFS__KEY_KIND__KEY_MACHINE;
            invited = !machine;
        }
    if (!machine && !invited)
        return KEYRING_UNKNOWN;
    const Dfs__User *owner =
        user->owner ? registry_user_by_id (links->registry, user->owner) : NULL;
    if (user->disabled || (owner && owner->disabled))
        return KEYRING_DISABLED;
    return invited ? KEYRING_INVITED : KEYRING_VALID;
}

const Dfs__User *keyring_user (const links_t *links, const char *name,
                               const uint8_t *key)
{
    const mail_directory_t *directory = links->registry->directory;
    const Dfs__User *named = registry_user (links->registry, name);

    if (named && keyring_status (links, named, key) != KEYRING_UNKNOWN)
        return named;
    for (size_t i = 0; i < directory->n_users; i++) {
        const Dfs__User *user = directory->users[i];

        if (user->n_keys && strcmp (names_short (user->name), name) == 0 &&
            keyring_status (links, user, key) != KEYRING_UNKNOWN)
            return user;
    }
    return named;
}

void keyring_follow_rename (const links_t *links, job_t *job)
{
    char name[CORE_NAME_MAX] = "";

    if (links->config.cluster->secure && job->from.has_key)
        zap_lookup (links->config.zap, "front", job->from.key, name, sizeof name);
    const Dfs__User *user = registry_user (links->registry, name);
    if (user && user->renamed &&
        keyring_status (links, user, job->from.key) != KEYRING_UNKNOWN)
        job->env->hello->name = arena_dup (job->out, name, strlen (name));
}

static void add_user_key (links_t *links, const Dfs__User *user,
                          const ProtobufCBinaryData *key)
{
    if (key->len != 32)
        return;
    /* Disabled and invited users may connect, so that the reply to their Hello can
     * explain their status. */
    add (&links->keyring->front, key->data, DFS__ROLE__ROLE_CLIENT,
         names_short (user->name));
    if (keyring_status (links, user, key->data) == KEYRING_VALID)
        add (&links->keyring->senders, key->data, DFS__ROLE__ROLE_CLIENT,
             names_short (user->name));
}

static void load_users (links_t *links)
{
    keyring_t *self = links->keyring;
    ring_t before = self->senders;
    const mail_directory_t *directory = links->registry->directory;

    self->front.n = 0;
    self->senders = (ring_t){0};
    for (size_t i = 0; i < directory->n_users; i++) {
        const Dfs__User *user = directory->users[i];

        if (user->has_key)
            add_user_key (links, user, &user->key);
        for (size_t k = 0; k < user->n_keys; k++)
            add_user_key (links, user, &user->keys[k]->key);
    }
    if (before.n != self->senders.n ||
        (before.n &&
         memcmp (before.keys, self->senders.keys, before.n * sizeof *before.keys) != 0))
        self->published_term = 0;
    free (before.keys);
}

/* --- allowing and revoking keys --- */

/* Allows the keys of A and B in DOMAIN. B may be NULL. If COMPLETE is true, all other
 * keys are revoked. */
static void allow_keys (const links_t *links, const char *domain, bool complete,
                        const ring_t *a, const ring_t *b)
{
    const ring_t *rings[] = {a, b};
    zap_t *zap = links->config.zap;
    ring_t all = {0};

    for (int r = 0; r < 2; r++)
        for (size_t i = 0; rings[r] && i < rings[r]->n; i++)
            add (&all, rings[r]->keys[i].key, (Dfs__Role)rings[r]->keys[i].role,
                 rings[r]->keys[i].name);
    if (links->config.fence_key && strcmp (domain, "front") == 0)
        add (&all, links->config.fence_key, DFS__ROLE__ROLE_BROKER, LINKS_FENCE_NAME);
    if (complete)
        zap_replace (zap, domain, all.keys, all.n);
    for (size_t i = 0; !complete && i < all.n; i++)
        zap_allow (zap, domain, all.keys[i].key, all.keys[i].role, all.keys[i].name);
    free (all.keys);
}

/* Returns true if the login or access key that GATEWAY uses in SESSION is still valid.
 */
static bool may_still_act (links_t *links, const Dfs__User *gateway,
                           const session_t *session)
{
    const Dfs__User *target = registry_user_by_id (links->registry, session->acts_for);

    if (!target || !registry_can_act_for (links->registry, gateway, target))
        return false;
    if (session->login_recorded)
        return account_session (target, session->login_id, links_log_time (links));
    return target->owner ||
           (keyring_status (links, target, session->login_key) == KEYRING_VALID &&
            !registry_logged_out (target, session->login_id, session->login_expires));
}

static void revoke_sessions (links_t *links)
{
    size_t n;
    void **all = map_all (links->clients->by_id, &n);

    for (size_t i = 0; i < n; i++) {
        session_t *session = all[i];
        const Dfs__User *user = registry_user_by_id (links->registry, session->user);
        enum keyring_status status =
            user ? keyring_status (links, user, session->key) : KEYRING_UNKNOWN;

        if (session->node &&
            zap_lookup (links->config.zap, "front", session->key, NULL, 0))
            continue;
        if (status == (session->invited ? KEYRING_INVITED : KEYRING_VALID) &&
            (!session->acts_for || may_still_act (links, user, session)))
            continue;
        log_info ("user_shut_out", "user=%u session=%016" PRIx64, session->user,
                  session->id);
        if (session->conn) { /* the client learns the reason at its next Hello */
            message_limit_disconnect (links->front.endless, session->conn->fd);
            session->conn->session = NULL;
        }
        links_end_session (links, session);
    }
    free (all);
}

static void revoke_workers (links_t *links)
{
    size_t n;
    void **all = map_all (links->back.by_number, &n);

    for (size_t i = 0; i < n; i++) {
        conn_t *conn = all[i];
        char name[sizeof ((zap_key_t *)0)->name];

        if (zap_lookup (links->config.zap, "back", conn->key, name, sizeof name) &&
            strcmp (name, conn->name) == 0)
            continue;
        log_info ("worker_shut_out", "name=%s", conn->name);
        message_limit_disconnect (links->back.endless, conn->fd);
        backend_disconnect (links, conn);
    }
    free (all);
}

void keyring_update_users (links_t *links)
{
    keyring_t *self = links->keyring;

    if (!links->config.cluster->secure)
        return;
    if (users_in_log (links)) {
        load_users (links);
        allow_keys (links, "front", true, &self->front, &self->nodes);
        allow_keys (links, "announce", self->complete, &self->workers, &self->senders);
    } else {
        allow_keys (links, "front", self->complete, &self->files, &self->nodes);
        allow_keys (links, "announce", self->complete, &self->workers, &self->files);
    }
    revoke_sessions (links);
}

void keyring_send_to_worker (links_t *links, uint32_t worker)
{
    const ring_t *senders = &links->keyring->senders;
    Dfs__Access access = DFS__ACCESS__INIT;

    if (!users_in_log (links) || !links->leads || !senders->keys)
        return;
    access.keys.len = senders->n * sizeof senders->keys->key;
    access.keys.data = links_alloc (links, access.keys.len);
    for (size_t i = 0; i < senders->n; i++)
        memcpy (access.keys.data + i * sizeof senders->keys->key, senders->keys[i].key,
                sizeof senders->keys->key);
    if (worker)
        backend_order (links, worker, &access.base, NULL);
    else
        backend_order_all (links, &access.base);
}

void keyring_publish (links_t *links)
{
    if (!users_in_log (links) || !links->leads ||
        links->keyring->published_term == links->term)
        return;
    links->keyring->published_term = links->term;
    keyring_send_to_worker (links, 0);
}

/* --- the keys directory --- */

static void read_key (keyring_t *self, const cluster_t *cluster, const char *role,
                      const char *name, Dfs__Role as)
{
    keypair_t pair;
    dfs_error_t err;

    int rc = keys_load_public (cluster->keys_dir, role, name, &pair, &err);
    if (rc < 0) {
        log_warn ("key_missing", "role=%s name=%s err=\"%s\"", role, name, err.text);
        self->complete &= rc == DFS_ENOENT;
        return;
    }
    if (as == DFS__ROLE__ROLE_CLIENT)
        add (&self->files, pair.public_key, as, name);
    else
        add (&self->nodes, pair.public_key, DFS__ROLE__ROLE_CLIENT, FLUSH_NODE_USER);
    if (as == DFS__ROLE__ROLE_WORKER)
        add (&self->workers, pair.public_key, as, name);
}

void keyring_reload (links_t *links)
{
    const cluster_t *cluster = links->config.cluster;
    keyring_t *self = links->keyring;
    arena_t *arena;
    char **users;
    dfs_error_t err;

    if (!self)
        self = links->keyring = memory_zalloc (sizeof *self);
    if (!cluster->secure)
        return;
    arena = arena_new (NAMES_ARENA);
    int n_users = seed_users (cluster, arena, &users, &err);
    if (n_users < 0)
        log_warn ("users_unreadable", "err=\"%s\"", err.text);
    self->complete = n_users >= 0;
    self->workers.n = self->files.n = self->nodes.n = 0;
    for (size_t i = 0; i < cluster->n_brokers; i++)
        read_key (self, cluster, "broker", cluster->brokers[i].name,
                  DFS__ROLE__ROLE_BROKER);
    for (size_t i = 0; i < cluster->n_workers; i++)
        read_key (self, cluster, "worker", cluster->workers[i].name,
                  DFS__ROLE__ROLE_WORKER);
    for (int i = 0; i < n_users; i++)
        read_key (self, cluster, "user", users[i], DFS__ROLE__ROLE_CLIENT);
    allow_keys (links, "back", self->complete, &self->workers, NULL);
    allow_keys (links, "pulse", self->complete, &self->workers, NULL);
    keyring_update_users (links);
    revoke_workers (links);
    arena_destroy (&arena);
}
