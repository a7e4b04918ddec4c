/* SPDX-License-Identifier: MPL-2.0 */
/* Builds the seed, and the records of members and users that are added later. */
#include "broker/links/membership/seed.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#include "common/rng.h"
#include "msgs/auth/keys.h"
#include "msgs/features.h"
#include "msgs/transport/envelope.h"

static char *text (arena_t *arena, const char *s)
{
    return arena_dup (arena, s, strlen (s));
}

static int put_key (const cluster_t *cluster, const char *role, const char *name,
                    arena_t *arena, protobuf_c_boolean *has, ProtobufCBinaryData *out,
                    dfs_error_t *err)
{
    keypair_t pair;

    if (!cluster->secure)
        return DFS_OK;
    int rc = keys_load_public (cluster->keys_dir, role, name, &pair, err);
    if (rc < 0)
        return rc;
    *has = true;
    out->data = arena_dup (arena, pair.public_key, sizeof pair.public_key);
    out->len = sizeof pair.public_key;
    return DFS_OK;
}

bool seed_allows (const cluster_node_t *node, uint32_t level)
{
    return !node->bucket.url || level >= FEATURE_BUCKETS;
}

Dfs__Member *seed_member (const cluster_t *cluster, const cluster_node_t *node,
                          Dfs__MemberRole role, uint32_t id, arena_t *arena,
                          dfs_error_t *err)
{
    Dfs__Member *m = message_new (arena, member);

    m->id = id;
    m->role = role;
    m->name = text (arena, node->name);
    m->host = text (arena, node->host);
    m->port = node->port;
    m->has_bucket = m->bucket = node->bucket.url != NULL;
    if (node->location)
        m->location = text (arena, node->location);
    const char *role_name =
        role == DFS__MEMBER_ROLE__MEMBER_BROKER ? "broker" : "worker";
    if (put_key (cluster, role_name, node->name, arena, &m->has_key, &m->key, err) < 0)
        return NULL;
    return m;
}

Dfs__User *seed_user (const cluster_t *cluster, const char *name, uint32_t id,
                      arena_t *arena, dfs_error_t *err)
{
    Dfs__User *u = message_new (arena, user);

    u->id = id;
    u->name = text (arena, name);
    u->has_admin = u->admin = true;
    if (put_key (cluster, "user", name, arena, &u->has_key, &u->key, err) < 0)
        return NULL;
    return u;
}

static int by_name (const void *a, const void *b)
{
    return strcmp (*(char *const *)a, *(char *const *)b);
}

int seed_users (const cluster_t *cluster, arena_t *arena, char ***names,
                dfs_error_t *err)
{
    char **list = arena_need (arena, SEED_USERS * sizeof *list);
    int n = 0;

    *names = list;
    if (!cluster->secure) {
        list[0] = text (arena, "admin");
        return 1;
    }
    DIR *dir = opendir (cluster->keys_dir);
    if (!dir)
        return fail_errno (err, "cannot open the key directory %s", cluster->keys_dir);
    struct dirent *entry;
    char name[KEY_USER];
    while (n < SEED_USERS && (entry = readdir (dir)))
        if (keys_is_user (cluster->keys_dir, entry->d_name, name))
            list[n++] = text (arena, name);
    closedir (dir);
    qsort (list, (size_t)n, sizeof *list, by_name);
    return n;
}

static Dfs__Policy *default_policy (const cluster_t *cluster, uint32_t level,
                                    arena_t *arena)
{
    Dfs__Policy *p = message_new (arena, policy);

    p->id = 1;
    p->name = text (arena, "default");
    p->replicas = cluster->replicas;
    p->min_replicas = cluster->min_replicas;
    p->chunk_size = cluster->chunk_size;
    p->history_ns = cluster->history_ns;
    if (cluster->daily_snapshots && level >= FEATURE_HISTORY_QUEUES) {
        p->keep = message_new (arena, policy_keep);
        message_set (p->keep, daily, cluster->daily_snapshots);
    }
    if (level >= FEATURE_STORAGE_SETTINGS) {
        p->storage = message_new (arena, policy_storage);
        message_set (p->storage, compress, cluster->compress);
    }
    return p;
}

static int seed_members (const cluster_t *cluster, Dfs__OpSeed *seed, arena_t *arena,
                         dfs_error_t *err)
{
    size_t n = cluster->n_brokers + cluster->n_workers;

    for (size_t i = 0; i < n; i++) {
        bool broker = i < cluster->n_brokers;
        const cluster_node_t *node =
            broker ? &cluster->brokers[i] : &cluster->workers[i - cluster->n_brokers];
        Dfs__MemberRole role =
            broker ? DFS__MEMBER_ROLE__MEMBER_BROKER : DFS__MEMBER_ROLE__MEMBER_WORKER;
        if (seed_allows (node, seed->feature_level) &&
            !message_add (
                arena, seed, members,
                seed_member (cluster, node, role, (uint32_t)i + 1, arena, err)))
            return err->code;
    }
    return DFS_OK;
}

/* Returns true if a gateway authenticates as NAME. Such a user is not an administrator,
 * so the user `admin` never counts as a gateway. */
static bool is_gateway (const cluster_t *cluster, const char *name)
{
    for (size_t i = 0; i < cluster->n_gateways; i++)
        if (strcmp (cluster->gateways[i].gateway.user, name) == 0)
            return strcmp (name, "admin") != 0;
    return false;
}

Dfs__OpSeed *seed_op (const cluster_t *cluster, uint32_t level, arena_t *arena,
                      dfs_error_t *err)
{
    Dfs__OpSeed *seed = message_new (arena, op_seed);
    char **names;

    seed->cluster_id.data = arena_dup (arena, cluster->id, sizeof cluster->id);
    seed->cluster_id.len = sizeof cluster->id;
    seed->name = text (arena, cluster->name);
    seed->feature_level = level;
    seed->incarnation = 1;
    message_add (arena, seed, policies, default_policy (cluster, level, arena));
    message_set (seed, inline_max, cluster->inline_max);
    message_set (seed, inline_budget, cluster->inline_budget);
    if (seed_members (cluster, seed, arena, err) < 0)
        return NULL;
    int n = seed_users (cluster, arena, &names, err);
    if (n < 0)
        return NULL;
    for (int i = 0; i < n; i++) {
        Dfs__User *user = seed_user (cluster, names[i], (uint32_t)i + 1, arena, err);
        if (!user)
            return NULL;
        if (level >= FEATURE_USERS_IN_LOG && is_gateway (cluster, names[i])) {
            user->has_admin = user->admin = false;
            user->has_gateway = user->gateway = true;
        }
        message_add (arena, seed, users, user);
    }
    return seed;
}

int seed_encryption (const cluster_t *cluster, master_keys_t *held, Dfs__OpSeed *seed,
                     arena_t *arena, dfs_error_t *err)
{
    master_keys_status_t source;
    uint8_t secret[SECRET_LEN];
    key_seed_t choice;
    int rc = key_seed_read (cluster, &choice, err);

    if (rc <= 0)
        return rc;
    if (seed->feature_level < FEATURE_ENCRYPTION)
        return fail (err, DFS_EVERSION,
                     "encryption needs dfs 0.3.0 or later on all brokers");
    master_keys_status (held, &source);
    if (source.n == 0)
        return fail (err, DFS_ENOKEY, "the new cluster needs its master key: %.300s",
                     source.tried ? source.trouble.text : "it is still being loaded");
    if (source.n_eligible != 1)
        return fail (err, DFS_ENOKEY,
                     "the new cluster needs exactly one master key on a line of its "
                     "own, but its key source has %zu",
                     source.n_eligible);
    keys_in_force_t keys = {0};
    for (size_t i = 0; i < source.n; i++)
        if (source.eligible[i])
            keys.master = source.ids[i];
    memcpy (keys.recovery, choice.recovery, SECRET_LEN);
    seed->keys = message_new (arena, cluster_keys);
    message_set (seed->keys, master, keys.master);
    seed->keys->has_recovery = true;
    seed->keys->recovery =
        (ProtobufCBinaryData){SECRET_LEN, arena_dup (arena, keys.recovery, SECRET_LEN)};
    if (!choice.encrypt_root)
        return DFS_OK;
    Dfs__DirKey *root = seed->root_key = message_new (arena, dir_key);
    root->id = rng_secret_u64 () | 1;
    root->kind = DFS__DIR_KEY_KIND__DIR_KEY_MANAGED;
    root->n_generations = 1;
    root->generations = arena_need (arena, sizeof (Dfs__KeyGeneration *));
    rc = master_keys_generate (held, &keys, secret, arena, root->generations, err);
    explicit_bzero (secret, sizeof secret);
    return rc;
}
