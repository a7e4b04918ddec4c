/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the known generations of each directory key under one mutex. */
#include "client/lib/keys/dirkeys.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/keys/secret_memory.h"
#include "common/clock.h"
#include "common/map.h"
#include "common/memory.h"
#include "common/rng.h"
#include "common/units.h"
#include "msgs/crypto/keywrap.h"
#include "msgs/path.h"
#include "msgs/reason.h"

#define RECALL_NS (1 * SEC)

typedef struct generation {
    bool known;
    bool local; /* it stems from a key file, and not from a broker */
    uint8_t fingerprint[FINGERPRINT_LEN];
    content_keys_t keys;
} generation_t;

typedef struct known_key {
    bool is_vault; /* core dumps omit this struct and its generations */
    generation_t *generations;
    size_t n;
    write_key_t recent; /* the result of the last lookup for writing */
    uint32_t recent_policy;
    uint64_t recent_at;
} known_key_t;

struct dirkeys {
    pthread_mutex_t lock;
    vaults_t vaults;
    map_t *keys; /* known_key_t by ID */
};

dirkeys_t *dirkeys_new (const char *keys_dir, const char *user)
{
    dirkeys_t *self = memory_zalloc (sizeof *self);

    pthread_mutex_init (&self->lock, NULL);
    self->vaults = (vaults_t){.dir = keys_dir, .user = user};
    self->keys = map_new (rng_secret_u64 ());
    return self;
}

/* A gateway can know too many managed keys to spend whole pages on each. */
static void *alloc_block (bool is_vault, size_t size)
{
    return is_vault ? secret_memory_alloc (size) : memory_zalloc (size);
}

static void free_block (bool is_vault, void *block, size_t size)
{
    if (is_vault)
        secret_memory_free (block, size);
    else if (block) {
        explicit_bzero (block, size);
        free (block);
    }
}

static void free_generations (known_key_t *key)
{
    free_block (key->is_vault, key->generations, key->n * sizeof *key->generations);
}

static void free_key (void *arg)
{
    known_key_t *key = arg;

    free_generations (key);
    free_block (key->is_vault, key, sizeof *key);
}

void dirkeys_destroy (dirkeys_t **self_p)
{
    dirkeys_t *self = *self_p;

    if (!self)
        return;
    map_destroy (&self->keys, free_key);
    vaults_clear (&self->vaults);
    pthread_mutex_destroy (&self->lock);
    free (self);
    *self_p = NULL;
}

vaults_t *dirkeys_lock (dirkeys_t *self)
{
    pthread_mutex_lock (&self->lock);
    return &self->vaults;
}

void dirkeys_unlock (dirkeys_t *self)
{
    pthread_mutex_unlock (&self->lock);
}

int dirkeys_refresh (dirkeys_t *self, dfs_error_t *err)
{
    int rc = vaults_refresh (dirkeys_lock (self), err);

    dirkeys_unlock (self);
    return rc;
}

/* --- the rule for paths --- */

/* A path has several keys if a vault was deleted and created again. Only the innermost
 * vault counts, because an outer one can only be an outdated key file. */
static int check_path (const vaults_t *vaults, const char *path, uint64_t id,
                       dfs_error_t *err)
{
    char normal[PATH_MAX_LEN + 1], shown[160];
    const char *innermost = NULL;
    bool matches = false;

    if (vaults->n == 0 || !path ||
        path_normalise (path, strlen (path), normal, NULL) < 0)
        return 0;
    for (const vault_t *vault = vaults->all; vault < vaults->all + vaults->n; vault++) {
        if (!path_is_within (normal, vault->path) ||
            (vault->pending && vault->id != id))
            continue;
        if (!innermost || strlen (vault->path) > strlen (innermost)) {
            innermost = vault->path;
            matches = false;
        }
        matches |= vault->id == id && strlen (vault->path) == strlen (innermost);
    }
    if (!innermost || matches)
        return 0;
    return fail (
        err, DFS_ENOKEY,
        "this machine holds a key for the vault %s, but the cluster reports %s "
        "there; if the vault was moved or deleted, run 'dfs-client vault move' or "
        "'dfs-client vault forget'",
        path_escape (innermost, strlen (innermost), shown, sizeof shown),
        id ? "another key" : "no encryption");
}

int dirkeys_check_path (dirkeys_t *self, const char *path, uint64_t id,
                        dfs_error_t *err)
{
    int rc = check_path (dirkeys_lock (self), path, id, err);

    dirkeys_unlock (self);
    return rc;
}

/* --- learning keys --- */

/* Returns the key file with the newest confirmed generation of the key ID, a pending
 * one if there is no other, or NULL. */
static const vault_t *newest_vault (const vaults_t *vaults, uint64_t id)
{
    const vault_t *newest = NULL;

    for (const vault_t *vault = vaults->all; vault < vaults->all + vaults->n; vault++)
        if (vault->id == id &&
            (!newest || (!vault->pending &&
                         (newest->pending || vault->generation > newest->generation))))
            newest = vault;
    return newest;
}

int dirkeys_check_write (dirkeys_t *self, uint64_t id, dfs_error_t *err)
{
    const vaults_t *vaults = dirkeys_lock (self);
    int rc = vaults->damage.code < 0 && !newest_vault (vaults, id)
                 ? fail_from (err, DFS_ENOKEY, &vaults->damage)
                 : 0;

    dirkeys_unlock (self);
    return rc;
}

static void learn (generation_t *generation, const uint8_t secret[SECRET_LEN],
                   bool local)
{
    generation->known = true;
    generation->local = local;
    keywrap_fingerprint (secret, generation->fingerprint);
    content_keys_derive (secret, &generation->keys);
}

static bool is_known (const generation_t *generation,
                      const Dfs__KeyGeneration *reported, bool local)
{
    return generation->known && generation->local == local &&
           reported->fingerprint.len == FINGERPRINT_LEN &&
           memcmp (generation->fingerprint, reported->fingerprint.data,
                   FINGERPRINT_LEN) == 0;
}

/* Learns the newest generation that VAULT and the cluster share, and follows the chain
 * to the older ones. */
static void learn_from_vault (known_key_t *key, const Dfs__DirKey *reported,
                              const vault_t *vault)
{
    uint8_t secret[SECRET_LEN];
    const uint8_t *shared = NULL;
    size_t i = vault->generation < reported->n_generations ? vault->generation
                                                           : reported->n_generations;

    if (is_known (&key->generations[i - 1], reported->generations[i - 1], true))
        return;
    while (i > 0 && (shared = vault_secret (vault, (uint32_t)i)) &&
           !keywrap_matches (shared, &reported->generations[i - 1]->fingerprint))
        i--;
    if (!shared)
        return;
    memcpy (secret, shared, sizeof secret);
    while (i-- > 0 &&
           keywrap_matches (secret, &reported->generations[i]->fingerprint)) {
        learn (&key->generations[i], secret, true);
        if (!keywrap_unwrap (secret, &reported->generations[i]->previous, secret))
            break;
    }
    explicit_bzero (secret, sizeof secret);
}

static void learn_from_broker (known_key_t *key, const Dfs__KeyInfo *info)
{
    for (size_t i = 0; i < info->n_secrets && i < info->key->n_generations; i++) {
        const Dfs__KeyGeneration *reported = info->key->generations[i];
        if (info->secrets[i].len == SECRET_LEN && !key->generations[i].local &&
            !is_known (&key->generations[i], reported, false) &&
            keywrap_matches (info->secrets[i].data, &reported->fingerprint))
            learn (&key->generations[i], info->secrets[i].data, false);
    }
}

/* Returns the entry of REPORTED, with space for all its generations. */
static known_key_t *find_or_add (dirkeys_t *self, const Dfs__DirKey *reported)
{
    known_key_t *key = map_get (self->keys, reported->id);

    if (!key) {
        const bool is_vault =
            self->vaults.dir && reported->kind != DFS__DIR_KEY_KIND__DIR_KEY_MANAGED;
        key = alloc_block (is_vault, sizeof *key);
        key->is_vault = is_vault;
        map_put (self->keys, reported->id, key);
    }
    if (key->n < reported->n_generations) {
        generation_t *all =
            alloc_block (key->is_vault, reported->n_generations * sizeof *all);
        for (size_t i = 0; i < key->n; i++)
            all[i] = key->generations[i];
        free_generations (key);
        key->generations = all;
        key->n = reported->n_generations;
    }
    return key;
}

static int refuse_vault (const dirkeys_t *self, uint64_t id, dfs_error_t *err)
{
    if (self->vaults.damage.code < 0)
        return fail_from (err, DFS_ENOKEY, &self->vaults.damage);
    if (!self->vaults.dir)
        return fail_reason (err, DFS_ENOKEY, REASON_VAULT_ON_GATEWAY);
    return fail_reason (err, DFS_ENOKEY, REASON_VAULT_KEY_MISSING,
                        newest_vault (&self->vaults, id) != NULL);
}

static int accept_key (dirkeys_t *self, const Dfs__KeyInfo *info, dfs_error_t *err)
{
    const Dfs__DirKey *reported = info->key;
    const vaults_t *vaults = &self->vaults;
    const bool local = newest_vault (vaults, reported->id) != NULL;
    known_key_t *key = find_or_add (self, reported);

    if (!local && reported->kind != DFS__DIR_KEY_KIND__DIR_KEY_MANAGED)
        return refuse_vault (self, reported->id, err);
    if (!local && info->unavailable)
        return fail (err, DFS_ENOKEY, "%.400s", info->unavailable);
    for (const vault_t *vault = vaults->all; vault < vaults->all + vaults->n; vault++)
        if (vault->id == reported->id && vault->exposed)
            return fail (err, DFS_ENOKEY,
                         "key file %s is accessible to other users: restrict it with "
                         "'chmod 600'",
                         vault->file ? vault->file : "of the primary");
    /* After a restore from a backup, a generation's number can have a new secret. */
    for (size_t i = 0; i < key->n; i++)
        key->generations[i].known &=
            i < reported->n_generations
                ? is_known (&key->generations[i], reported->generations[i], local)
                : key->generations[i].local == local;
    for (const vault_t *vault = vaults->all; vault < vaults->all + vaults->n; vault++)
        if (vault->id == reported->id)
            learn_from_vault (key, reported, vault);
    if (!local)
        learn_from_broker (key, info);
    for (size_t i = 0; i < key->n; i++)
        if (key->generations[i].known)
            return 0;
    return local ? refuse_vault (self, reported->id, err)
                 : fail (err, DFS_ENOKEY, "the broker sent a wrong directory key");
}

int dirkeys_accept (dirkeys_t *self, const char *path, uint64_t id,
                    const Dfs__KeyInfo *info, dfs_error_t *err)
{
    int rc = check_path (dirkeys_lock (self), path, id, err);

    if (rc == 0 && id)
        rc = info && info->key->id == id && info->key->n_generations > 0 &&
                     info->key->n_generations <= KEY_GENERATIONS_MAX
                 ? accept_key (self, info, err)
                 : fail (err, DFS_EPROTO,
                         "the broker's reply has no valid directory key");
    dirkeys_unlock (self);
    return rc;
}

/* --- using keys --- */

static int get_keys (dirkeys_t *self, uint64_t id, uint32_t generation,
                     content_keys_t *out, dfs_error_t *err)
{
    const known_key_t *key = map_get (self->keys, id);

    if (!key || generation == 0 || generation > key->n ||
        !key->generations[generation - 1].known)
        return newest_vault (&self->vaults, id)
                   ? refuse_vault (self, id, err)
                   : fail (err, DFS_ENOKEY,
                           "the broker has not supplied generation %u of the directory "
                           "key",
                           generation);
    *out = key->generations[generation - 1].keys;
    return 0;
}

int dirkeys_get (dirkeys_t *self, uint64_t id, uint32_t generation, content_keys_t *out,
                 dfs_error_t *err)
{
    dirkeys_lock (self);
    int rc = get_keys (self, id, generation, out, err);
    dirkeys_unlock (self);
    return rc;
}

int dirkeys_for_extent (dirkeys_t *self, uint64_t id, const extent_t *extent,
                        content_keys_t *out, dfs_error_t *err)
{
    if (extent->kind == EXTENT_HOLE || (!id && !extent->cipher.generation))
        return 0;
    if (!id || !extent->cipher.generation)
        return fail (err, DFS_EPROTO,
                     "the broker sent an extent that does not match the encryption of "
                     "its file");
    return dirkeys_get (self, id, extent->cipher.generation, out, err);
}

int dirkeys_get_newest (dirkeys_t *self, const Dfs__KeyInfo *info, bool compress,
                        write_key_t *out, dfs_error_t *err)
{
    const vault_t *vault = newest_vault (dirkeys_lock (self), info->key->id);
    write_key_t key = {.checked = true,
                       .id = info->key->id,
                       .generation = (uint32_t)info->key->n_generations,
                       .compress = compress && (!vault || vault->compress)};
    int rc =
        vault && vault->generation > key.generation
            ? fail (err, DFS_ENOKEY,
                    "the cluster reports generation %u of the vault's key, but this "
                    "machine has generation %u: after a takeover or a restore from a "
                    "backup, run 'dfs-client rekey'",
                    key.generation, vault->generation)
            : get_keys (self, key.id, key.generation, &key.keys, err);

    dirkeys_unlock (self);
    if (rc == 0)
        *out = key;
    explicit_bzero (&key, sizeof key);
    return rc;
}

void dirkeys_remember (dirkeys_t *self, const write_key_t *key, uint32_t policy)
{
    dirkeys_lock (self);
    known_key_t *entry = map_get (self->keys, key->id);
    if (entry) {
        entry->recent = *key;
        entry->recent_policy = policy;
        entry->recent_at = clock_mono ();
    }
    dirkeys_unlock (self);
}

bool dirkeys_recall (dirkeys_t *self, uint64_t id, uint32_t policy, write_key_t *out)
{
    dirkeys_lock (self);
    const known_key_t *entry = map_get (self->keys, id);
    bool hit = entry && entry->recent.id && entry->recent_policy == policy &&
               clock_mono () - entry->recent_at < RECALL_NS;
    if (hit)
        *out = entry->recent;
    dirkeys_unlock (self);
    return hit;
}

Dfs__KeyUse *write_key_describe (const write_key_t *key, Dfs__KeyUse *out)
{
    dfs__key_use__init (out);
    out->id = key->id;
    out->has_generation = key->generation != 0 && !key->any_generation;
    out->generation = key->generation;
    return key->checked ? out : NULL;
}
