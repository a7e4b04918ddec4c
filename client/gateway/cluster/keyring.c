/* SPDX-License-Identifier: MPL-2.0 */
/* The legacy keys and the keys from the metadata have separate caches. No thread holds
 * the lock during a request to the brokers. */
#include "client/gateway/cluster/keyring.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/auth/token.h"

#define MAX_AGE SEC

typedef struct cached_key {
    char id[DFS_CREDENTIAL_SIZE];
    dfs_access_t access;
    dfs_credential_t credential;
    uint64_t fetched;
} cached_key_t;

struct keyring {
    backend_t *backend;
    const uint8_t *master;
    pthread_mutex_t lock; /* guards the following members */
    access_keys_t keys;   /* the legacy keys */
    uint64_t fetched;     /* when the legacy keys were last checked; 0: never */
    cached_key_t *known;  /* keys from the metadata */
    size_t n_known;
};

keyring_t *keyring_new (backend_t *backend, const uint8_t master[32])
{
    keyring_t *self = memory_zalloc (sizeof *self);
    self->backend = backend;
    self->master = master;
    pthread_mutex_init (&self->lock, NULL);
    return self;
}

void keyring_destroy (keyring_t **self_p)
{
    keyring_t *self = *self_p;
    if (!self)
        return;
    *self_p = NULL;
    access_keys_clear (&self->keys);
    for (size_t i = 0; i < self->n_known; i++)
        free (self->known[i].access.dir);
    free (self->known);
    pthread_mutex_destroy (&self->lock);
    free (self);
}

/* Loads the legacy keys, or returns 1 if their file still has VERSION. A gateway that
 * may not read the file has no legacy keys. */
static int load_legacy (const keyring_t *self, uint64_t version, access_keys_t *keys,
                        dfs_error_t *err)
{
    dfs_stat_t st = {0};
    dfs_t *dfs = backend_dfs (self->backend, err);
    if (!dfs)
        return err->code;
    int rc = dfs_stat (dfs, ACCESS_KEYS_FILE, true, &st, err);
    bool none = rc == DFS_ENOENT || rc == DFS_EPERM;
    bool same = rc == 0 ? st.version == version : none && version == 0;
    dfs_stat_clear (&st);
    if (!same && rc == 0)
        rc = access_keys_load_legacy (dfs, keys, err);
    return same ? 1 : none ? 0 : rc;
}

/* Reloads the legacy keys if they are too old. They must not be used after an error. */
static int refresh_legacy (keyring_t *self, dfs_error_t *err)
{
    access_keys_t keys = {0};
    uint64_t now = clock_mono ();
    pthread_mutex_lock (&self->lock);
    bool fresh = self->fetched && self->fetched + MAX_AGE > now;
    uint64_t version = self->fetched ? self->keys.version : UINT64_MAX;
    pthread_mutex_unlock (&self->lock);
    if (fresh)
        return 0;
    int rc = load_legacy (self, version, &keys, err);
    pthread_mutex_lock (&self->lock);
    if (rc == 0 && now > self->fetched) {
        access_keys_t before = self->keys;
        self->keys = keys;
        keys = before;
    }
    if (rc >= 0 && now > self->fetched)
        self->fetched = now;
    pthread_mutex_unlock (&self->lock);
    access_keys_clear (&keys);
    return rc < 0 ? rc : 0;
}

/* Uses the legacy keys only if they were checked less than MAX_AGE before BEGAN. */
static bool find_legacy (keyring_t *self, const char *id, uint64_t began,
                         keyring_key_t *key)
{
    const access_key_t *found = NULL;
    pthread_mutex_lock (&self->lock);
    for (size_t i = 0; i < self->keys.n && !found; i++)
        if (strcmp (self->keys.all[i].id, id) == 0 && self->fetched + MAX_AGE > began)
            found = &self->keys.all[i];
    if (found) {
        key->dir = memory_strdup (found->dir);
        key->read_only = found->most < DFS_RIGHT_WRITE;
        token_secret (self->master, id, key->secret);
        strcpy (key->acl_secret, key->secret);
    }
    pthread_mutex_unlock (&self->lock);
    return found;
}

/* --- keys from the metadata --- */

/* Returns the cache entry of the key ID, or a new empty entry. */
static cached_key_t *cache_slot (keyring_t *self, const char *id)
{
    for (size_t i = 0; i < self->n_known; i++)
        if (strcmp (self->known[i].id, id) == 0)
            return &self->known[i];
    self->known =
        memory_realloc (self->known, (self->n_known + 1) * sizeof *self->known);
    self->known[self->n_known] = (cached_key_t){0};
    return &self->known[self->n_known++];
}

static int fetch_key (keyring_t *self, const char *id, dfs_error_t *err)
{
    cached_key_t key = {0};
    snprintf (key.id, sizeof key.id, "%s", id);
    dfs_t *dfs = backend_dfs (self->backend, err);
    int rc = dfs ? dfs_access_lookup (dfs, id, &key.access, &key.credential, err)
                 : err->code;
    if (rc < 0 && rc != DFS_ENOENT)
        return rc;
    /* Brokers that send the actions decide each request, also below that directory. */
    if (rc == 0 && !key.access.actions && key.access.dir_right == DFS_RIGHT_NONE &&
        strcmp (key.access.dir, "/") != 0) {
        free (key.access.dir);
        rc = fail (
            err, DFS_EPERM,
            "the owner of the access key has no permission on the key's directory");
    }
    pthread_mutex_lock (&self->lock);
    cached_key_t *known = cache_slot (self, id);
    free (known->access.dir);
    key.fetched = clock_mono ();
    *known = rc == 0 ? key : self->known[--self->n_known]; /* the key was revoked */
    pthread_mutex_unlock (&self->lock);
    explicit_bzero (&key, sizeof key);
    return rc;
}

/* Uses a cached key only if it was fetched less than MAX_AGE before BEGAN, or later. */
static bool find_cached (keyring_t *self, const char *id, uint64_t began,
                         keyring_key_t *key)
{
    bool found = false;
    pthread_mutex_lock (&self->lock);
    for (size_t i = 0; i < self->n_known && !found; i++) {
        const cached_key_t *known = &self->known[i];
        found = strcmp (known->id, id) == 0 && known->fetched + MAX_AGE > began;
        if (!found)
            continue;
        strcpy (key->secret, known->credential.secret);
        strcpy (key->acl_secret, known->credential.acl_secret);
        key->dir = memory_strdup (known->access.dir);
        key->actions = (uint32_t)known->access.actions;
        key->has_policy = known->access.has_policy;
        key->right = (enum dfs_right)known->access.dir_right;
        key->read_only =
            key->actions ? key->actions < DFS_MAY_CREATE : key->right < DFS_RIGHT_ADD;
        key->owner = (uint32_t)known->access.owner;
        strcpy (key->identity, known->credential.identity);
    }
    pthread_mutex_unlock (&self->lock);
    return found;
}

int keyring_find (keyring_t *self, const char *id, keyring_key_t *key, dfs_error_t *err)
{
    uint64_t began = clock_mono ();
    if (find_cached (self, id, began, key) || find_legacy (self, id, began, key))
        return 0;
    int rc = fetch_key (self, id, err);
    if (rc == DFS_ENOENT) {
        rc = refresh_legacy (self, err);
        return rc < 0 || find_legacy (self, id, began, key)
                   ? rc
                   : fail (err, DFS_ENOENT, "no such access key");
    }
    return rc == 0 && !find_cached (self, id, began, key)
               ? fail (err, DFS_EAGAIN,
                       "the access key changed during the lookup: try again")
               : rc;
}
