/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the key operations of mirrors. The calls block the calling thread. */
#include "client/lib/remote/remote_keys.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/lib/keys/key_lookup.h"
#include "client/lib/route/routes.h"
#include "client/lib/session/at.h"
#include "common/memory.h"
#include "common/rng.h"
#include "msgs/config/cluster.h"
#include "msgs/path.h"
#include "msgs/transport/envelope.h"

Dfs__DirKey *remote_key_copy (const Dfs__DirKey *key)
{
    Dfs__DirKey *copy = message_copy (NULL, key);

    assert (copy);
    return copy;
}

int remote_key_is_behind (const Dfs__DirKey *own, const Dfs__DirKey *key,
                          dfs_error_t *err)
{
    for (size_t i = 0; i < own->n_generations && i < key->n_generations; i++) {
        const ProtobufCBinaryData *a = &own->generations[i]->fingerprint,
                                  *b = &key->generations[i]->fingerprint;
        if (a->len != b->len || (a->len > 0 && memcmp (a->data, b->data, a->len) != 0))
            return fail (err, DFS_ENOKEY,
                         "the key of the vault was replaced independently in both "
                         "clusters: copy the files into a new vault");
    }
    return own->n_generations < key->n_generations;
}

int remote_key_store (dfs_t *dfs, const char *path, Dfs__DirKey *key, dfs_error_t *err)
{
    const int rc =
        at_change (dfs,
                   OP (dir_key, .step = DFS__DIR_KEY_STEP__DIR_KEY_IMPORT,
                       .path = BYTES (path), .key = key, WITH (parents, true)),
                   err);

    if (rc == 0)
        client_ask_policies (dfs);
    return rc == DFS_EPERM
               ? fail (err, rc,
                       "only an administrator of the destination cluster can copy a "
                       "vault or a new generation of its key")
               : rc;
}

/* --- the key of a directory --- */

/* The reply to an Open of a directory is a refusal, but it names the key. */
static int on_opened (void *arg, const void *body, dfs_error_t *err)
{
    Dfs__DirKey **key = arg;
    const Dfs__Opened *reply = body;

    if (reply->n_results != 1)
        return fail_reply (err);
    const Dfs__OpenResult *result = reply->results[0];
    if (result->code >= 0)
        return fail (err, DFS_ENOTDIR, "not a directory");
    if (result->code != DFS_EISDIR)
        return fail (err, result->code, "%.400s",
                     result->text ? result->text : dfs_error_text (result->code));
    *key = result->key ? remote_key_copy (result->key->key) : NULL;
    return 0;
}

/* Sets *KEY to the owned record of the key of the directory PATH, or to NULL. Unlike
 * KeyLookup, an Open can read the history. */
static int fetch_key (dfs_t *dfs, const char *path, Dfs__DirKey **key, dfs_error_t *err)
{
    *key = NULL;
    return client_ask_with (dfs,
                            MESSAGE (Open, open, .paths = &BYTES (path), .n_paths = 1),
                            on_opened, key, err);
}

int remote_key_describe (dfs_t *dfs, const char *path, dfs_key_info_t *info,
                         dfs_error_t *err)
{
    Dfs__DirKey *key;
    int rc;

    ROUTE (dfs, path, true, rc, err, fetch_key (dfs, path, &key, err));
    *info = (dfs_key_info_t){0};
    if (key)
        *info = (dfs_key_info_t){.kind = key->kind == DFS__DIR_KEY_KIND__DIR_KEY_MANAGED
                                             ? DFS_KEY_MANAGED
                                             : DFS_KEY_END_TO_END,
                                 .id = key->id,
                                 .compress = key->compress};
    message_free (&key);
    return rc;
}

int remote_key_origin (dfs_t *dfs, const char *path, uint64_t *origin, dfs_error_t *err)
{
    SCOPED Dfs__DirKey *key = NULL;
    const int rc = fetch_key (dfs, path, &key, err);

    *origin = key ? key->origin : 0;
    return rc == DFS_ENOKEY ? 0 : rc;
}

int remote_key_create_copy (dfs_t *dfs, const char *path, uint64_t origin,
                            uint32_t mode, dfs_error_t *err)
{
    Dfs__DirKey key = DFS__DIR_KEY__INIT;

    key.kind = DFS__DIR_KEY_KIND__DIR_KEY_MANAGED;
    while (!key.id)
        key.id = rng_secret_u64 ();
    message_set (&key, origin, origin);
    const int rc = at_change (dfs,
                              OP (dir_key, .step = DFS__DIR_KEY_STEP__DIR_KEY_CREATE,
                                  .path = BYTES (path), .key = &key,
                                  WITH (mode, mode & 03777), WITH (parents, true)),
                              err);
    if (rc == 0)
        client_ask_policies (dfs);
    return rc;
}

static void keep_key (size_t i, const Dfs__KeyLookupResult *result, void *arg)
{
    (void)i;
    *(Dfs__DirKey **)arg = result->key ? remote_key_copy (result->key->key) : NULL;
}

int remote_key_import (dfs_t *from, const char *source, dfs_t *to, const char *dest,
                       dfs_error_t *err)
{
    Dfs__DirKey *key, *own = NULL;
    int rc = fetch_key (from, source, &key, err);

    if (rc < 0 || !key)
        return rc < 0 ? rc : fail (err, DFS_EINVAL, "the source is not encrypted");
    rc = key_lookup (to, &(dfs_at_t){0, dest}, 1, 0, keep_key, &own, err);
    if (rc == 0)
        rc = own && own->id == key->id ? remote_key_is_behind (own, key, err) : 1;
    if (rc > 0)
        rc = remote_key_store (to, dest, key, err);
    message_free (&key);
    message_free (&own);
    return rc;
}

/* --- reading a mirror with the keys of its primary --- */

/* Returns the path of VAULT in the mirror PATH of SOURCE, or NULL if it has none. */
static char *path_in_mirror (const vault_t *vault, const char *source, const char *path)
{
    if (path_is_within (source, vault->path))
        return memory_strdup (path);
    if (!path_is_within (vault->path, source))
        return NULL;
    return memory_printf ("%s%s", path[1] ? path : "",
                          vault->path + (source[1] ? strlen (source) : 0));
}

int remote_key_borrow_vaults (dfs_t *dfs, const char *path, const char *config,
                              const char *user, const char *source, dfs_error_t *err)
{
    char *file = cluster_find (config, err);
    cluster_t *cluster = file ? cluster_load_client (file, err) : NULL;

    free (file);
    if (!cluster)
        return err->code;
    if (!user || !*user)
        user = getenv ("DFS_USER");
    vaults_t lent = {.dir = cluster->keys_dir,
                     .user = user && *user ? user : cluster->user};
    int rc = vaults_refresh (&lent, err);
    vaults_t *own = dirkeys_lock (dfs->keys);
    for (size_t i = 0; i < lent.n; i++) {
        char *mirrored = path_in_mirror (&lent.all[i], source, path);
        if (mirrored)
            vaults_borrow (own, &lent.all[i], mirrored);
        free (mirrored);
    }
    dirkeys_unlock (dfs->keys);
    vaults_clear (&lent);
    cluster_destroy (&cluster);
    return rc;
}
