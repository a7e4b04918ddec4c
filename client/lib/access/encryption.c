/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the management of directory keys (dfs_encryption.h). The calls block the
 * calling thread. A new key of a vault is durable on this machine before the cluster
 * learns of it, so no crash leaves a vault whose key does not exist. */
#include "client/lib/dfs_encryption.h"

#include <stdlib.h>
#include <string.h>

#include "client/lib/internal.h"
#include "client/lib/keys/key_lookup.h"
#include "client/lib/route/routes.h"
#include "client/lib/session/at.h"
#include "common/memory.h"
#include "common/rng.h"
#include "msgs/auth/text_token.h"
#include "msgs/crypto/keywrap.h"
#include "msgs/path.h"

static int normalize (const char *path, char out[PATH_MAX_LEN + 1], dfs_error_t *err)
{
    int rc = path_normalise (path, strlen (path), out, err);

    return rc < 0 ? rc : 0;
}

/* --- describing a key --- */

typedef struct described {
    dfs_t *dfs;
    const char *path; /* for the rule of dirkeys_check_path, or NULL */
    dfs_key_info_t info;
    uint8_t fingerprints[KEY_GENERATIONS_MAX][FINGERPRINT_LEN];
    uint8_t previous[VAULT_OLDER_MAX]
                    [WRAPPED_LEN]; /* of the generations, newest first */
    dfs_error_t failure;           /* of the lookup */
    dfs_error_t unavailable;       /* the reason unless info.available is set */
} described_t;

static void describe_result (size_t i, const Dfs__KeyLookupResult *result, void *arg)
{
    described_t *self = arg;
    const Dfs__DirKey *key = result->key ? result->key->key : NULL;
    write_key_t newest = {0};

    (void)i;
    if (key_lookup_error (result, &self->failure) < 0)
        return;
    self->info.available = key_lookup_accept (self->dfs, self->path, result, &newest,
                                              &self->unavailable) == 0;
    self->info.compress = newest.compress;
    explicit_bzero (&newest, sizeof newest);
    if (!key || key->n_generations > KEY_GENERATIONS_MAX)
        return;
    self->info.kind = key->kind == DFS__DIR_KEY_KIND__DIR_KEY_MANAGED
                          ? DFS_KEY_MANAGED
                          : DFS_KEY_END_TO_END;
    self->info.id = key->id;
    self->info.root = key->root;
    self->info.generation = (uint32_t)key->n_generations;
    for (size_t k = 0; k < key->n_generations; k++)
        if (key->generations[k]->fingerprint.len == FINGERPRINT_LEN)
            memcpy (self->fingerprints[k], key->generations[k]->fingerprint.data,
                    FINGERPRINT_LEN);
    for (size_t age = 0; age < VAULT_OLDER_MAX && age < key->n_generations; age++) {
        const Dfs__KeyGeneration *generation =
            key->generations[key->n_generations - 1 - age];
        if (generation->previous.len == WRAPPED_LEN)
            memcpy (self->previous[age], generation->previous.data, WRAPPED_LEN);
    }
}

static int describe_with (dfs_t *dfs, dfs_at_t at, unsigned flags, described_t *out,
                          dfs_error_t *err)
{
    *out = (described_t){.dfs = dfs, .path = at.inode ? NULL : at.path};
    int rc = key_lookup (dfs, &at, 1, flags, describe_result, out, err);

    return rc == 0 && out->failure.code < 0
               ? fail_from (err, out->failure.code, &out->failure)
               : rc;
}

static int describe (dfs_t *dfs, dfs_at_t at, described_t *out, dfs_error_t *err)
{
    return describe_with (dfs, at, KEY_LOOKUP_FOLLOW, out, err);
}

int dfs_object_key_info (dfs_t *dfs, const char *path, dfs_key_info_t *info,
                         dfs_error_t *err)
{
    described_t described;
    int rc =
        describe_with (dfs, (dfs_at_t){0, path}, KEY_LOOKUP_OBJECT, &described, err);

    *info = described.info;
    return rc;
}

int dfs_key_info (dfs_t *dfs, dfs_at_t at, dfs_key_info_t *info, dfs_error_t *err)
{
    described_t described = {0};
    int rc;

    if (at.inode)
        rc = describe (dfs, at, &described, err);
    else
        ROUTE (dfs, at.path, true, rc, err, describe (dfs, at, &described, err));
    *info = described.info;
    return rc;
}

/* Returns true if VAULT has the secret of a GENERATION of KEY. */
static bool has_generation (const vault_t *vault, const described_t *key,
                            uint32_t generation)
{
    const uint8_t *secret = vault_secret (vault, generation);

    return vault->id == key->info.id && secret && generation <= key->info.generation &&
           keywrap_matches (
               secret, &(ProtobufCBinaryData){
                           FINGERPRINT_LEN,
                           (uint8_t *)(uintptr_t)key->fingerprints[generation - 1]});
}

/* Adds the older secrets to VAULT, which has the newest generation of KEY. */
static void unwrap_older (vault_t *vault, const described_t *key)
{
    const uint8_t *secret = vault->secret;
    uint32_t n = 0;

    while (n < VAULT_OLDER_MAX && n + 1 < vault->generation &&
           keywrap_unwrap (secret,
                           &(ProtobufCBinaryData){
                               WRAPPED_LEN, (uint8_t *)(uintptr_t)key->previous[n]},
                           vault->older[n]))
        secret = vault->older[n++];
    vault->n_older = n;
}

/* Returns the highest generation of the key ID that this machine has confirmed. */
static uint32_t highest_generation (dfs_t *dfs, uint64_t id)
{
    const vaults_t *vaults = dirkeys_lock (dfs->keys);
    uint32_t highest = 0;

    for (const vault_t *vault = vaults->all; vault < vaults->all + vaults->n; vault++)
        if (vault->id == id && !vault->pending && vault->generation > highest)
            highest = vault->generation;
    dirkeys_unlock (dfs->keys);
    return highest;
}

/* Copies the key file of the newest generation of KEY to OUT, and prefers one whose
 * path contains PATH. Such a key is confirmed if it is pending, because the cluster
 * evidently has it. */
static int find_newest (const described_t *key, const char *path, vault_t *out,
                        dfs_error_t *err)
{
    if (key->info.kind != DFS_KEY_END_TO_END)
        return fail (err, DFS_EINVAL, "the path is not end-to-end encrypted");
    vaults_t *vaults = dirkeys_lock (key->dfs->keys);
    const vault_t *found = NULL;
    for (const vault_t *vault = vaults->all; vault < vaults->all + vaults->n; vault++)
        if (has_generation (vault, key, key->info.generation) && !vault->exposed &&
            (!found || path_is_within (path, vault->path)))
            found = vault;
    int rc = found ? 0
             : key->info.available
                 ? fail (err, DFS_ENOKEY, "the key file of the vault was removed")
                 : fail_from (err, key->unavailable.code, &key->unavailable);
    if (found) {
        *out = *found;
        out->path = memory_strdup (found->path);
        out->file = NULL;
        out->pending = found->pending && !path_is_within (path, found->path);
        rc = out->pending != found->pending ? vaults_save (vaults, out, err) : 0;
        if (found->generation > key->info.generation)
            memcpy (out->secret,
                    found->older[found->generation - key->info.generation - 1],
                    SECRET_LEN);
        out->generation = key->info.generation;
        unwrap_older (out, key);
    }
    dirkeys_unlock (key->dfs->keys);
    return rc;
}

/* --- changing keys --- */

static int submit (dfs_t *dfs, Dfs__OpDirKey *request, const char *path, bool *unsure,
                   dfs_error_t *err)
{
    request->path = BYTES (path);
    const int rc =
        client_change_with (dfs, OP_OF (dir_key, request), NULL, NULL, unsure, err);
    if (rc == 0)
        client_ask_policies (dfs);
    return rc;
}

static int store_vault (dfs_t *dfs, const vault_t *vault, dfs_error_t *err)
{
    int rc = vaults_save (dirkeys_lock (dfs->keys), vault, err);

    dirkeys_unlock (dfs->keys);
    return rc;
}

/* Gives VAULT a new random secret, and submits it as the one generation of REQUEST. The
 * old secret of VAULT is the preceding generation, if there is one. */
static int submit_generation (dfs_t *dfs, Dfs__OpDirKey *request, const char *path,
                              vault_t *vault, char **token, dfs_error_t *err)
{
    Dfs__KeyGeneration generation = DFS__KEY_GENERATION__INIT, *list = &generation;
    uint8_t old[SECRET_LEN], fingerprint[FINGERPRINT_LEN], previous[WRAPPED_LEN];
    bool unsure = false;

    memcpy (old, vault->secret, sizeof old);
    memmove (vault->older + 1, vault->older, sizeof vault->older - SECRET_LEN);
    memcpy (vault->older[0], old, sizeof old);
    vault->n_older += vault->generation > 0 && vault->n_older < VAULT_OLDER_MAX;
    rng_secret (vault->secret, sizeof vault->secret);
    keywrap_fingerprint (vault->secret, fingerprint);
    keywrap_wrap (vault->secret, old, previous);
    explicit_bzero (old, sizeof old);
    generation.fingerprint = (ProtobufCBinaryData){sizeof fingerprint, fingerprint};
    generation.previous = (ProtobufCBinaryData){sizeof previous, previous};
    generation.has_previous = vault->generation++ > 0;
    request->key->generations = &list;
    request->key->n_generations = 1;
    vault->pending = true;
    int rc = store_vault (dfs, vault, err);
    if (rc == 0 && (rc = submit (dfs, request, path, &unsure, err)) < 0 && !unsure &&
        dfs_error_status (rc) != dfs_error_status (DFS_EUNAVAIL) &&
        rc != DFS_ECANCELED) {
        vaults_remove (dirkeys_lock (dfs->keys), vault, NULL); /* it was refused */
        dirkeys_unlock (dfs->keys);
    }
    request->key->generations = NULL;
    vault->pending = false;
    if (rc == 0)
        rc = store_vault (dfs, vault, err);
    if (rc == 0 && token)
        *token = vault_encode (vault);
    return rc;
}

static int mkdir_encrypted (dfs_t *dfs, const char *path,
                            const dfs_encrypt_options_t *options, char **token,
                            dfs_error_t *err)
{
    Dfs__OpDirKey request = DFS__OP_DIR_KEY__INIT;
    Dfs__DirKey key = DFS__DIR_KEY__INIT;
    char normal[PATH_MAX_LEN + 1];
    int rc = client_check (dfs, err);

    if (rc < 0 || (rc = normalize (path, normal, err)) < 0)
        return rc;
    while (!key.id)
        key.id = rng_secret_u64 ();
    request.step = DFS__DIR_KEY_STEP__DIR_KEY_CREATE;
    request.key = &key;
    /* Without a mode, a default ACL takes the place of this umask. */
    request.has_mode = options->mode != DFS_MODE_UMASK (0777, 022);
    request.mode = options->mode & 03777;
    request.has_parents = request.parents = options->parents;
    key.kind = DFS__DIR_KEY_KIND__DIR_KEY_MANAGED;
    if (options->kind == DFS_KEY_MANAGED)
        return submit (dfs, &request, normal, NULL, err);
    if (options->kind != DFS_KEY_END_TO_END)
        return fail (err, DFS_EINVAL, "unknown kind of directory key");
    key.kind = DFS__DIR_KEY_KIND__DIR_KEY_END_TO_END;
    key.has_compress = key.compress = options->compress;
    vault_t vault = {
        .id = key.id, .compress = options->compress, .path = memory_strdup (normal)};
    rc = submit_generation (dfs, &request, normal, &vault, token, err);
    vault_clear (&vault);
    return rc;
}

int dfs_mkdir_encrypted (dfs_t *dfs, const char *path,
                         const dfs_encrypt_options_t *options, char **token,
                         dfs_error_t *err)
{
    int rc;

    if (token)
        *token = NULL;
    ROUTE (dfs, path, false, rc, err, mkdir_encrypted (dfs, path, options, token, err));
    return rc;
}

int dfs_mkdir_with_key_of (dfs_t *dfs, const char *path, uint32_t mode,
                           const char *like, bool object, dfs_error_t *err)
{
    Dfs__OpDirKey request = DFS__OP_DIR_KEY__INIT;
    write_key_t key = {0};
    int rc = key_lookup_for_writing (dfs, (dfs_at_t){0, like},
                                     object ? KEY_LOOKUP_OBJECT : 0, &key, err);
    const bool encrypted = key.id != 0;

    explicit_bzero (&key, sizeof key);
    if (rc < 0 || !encrypted)
        return rc < 0 ? rc : dfs_mkdir (dfs, path, mode, false, err);
    request.step = DFS__DIR_KEY_STEP__DIR_KEY_REUSE;
    request.has_mode = request.has_like = true;
    request.mode = mode & 03777;
    request.like = at_path ((dfs_at_t){0, like});
    request.has_object = request.object = object;
    return submit (dfs, &request, path, NULL, err);
}

static int rekey (dfs_t *dfs, const char *path, char **token, dfs_error_t *err)
{
    Dfs__OpDirKey request = DFS__OP_DIR_KEY__INIT;
    Dfs__DirKey key = DFS__DIR_KEY__INIT;
    char normal[PATH_MAX_LEN + 1];
    described_t current;
    vault_t vault = {0};
    int rc = normalize (path, normal, err);

    if (rc < 0 || (rc = describe (dfs, (dfs_at_t){0, normal}, &current, err)) < 0)
        return rc;
    if (current.info.kind == DFS_KEY_NONE)
        return fail (err, DFS_EINVAL, "the path is not encrypted");
    request.step = DFS__DIR_KEY_STEP__DIR_KEY_REKEY;
    request.key = &key;
    request.has_generation = true;
    request.generation = current.info.generation + 1;
    key.id = current.info.id;
    key.kind = DFS__DIR_KEY_KIND__DIR_KEY_MANAGED;
    if (current.info.kind == DFS_KEY_MANAGED)
        return submit (dfs, &request, normal, NULL, err);
    key.kind = DFS__DIR_KEY_KIND__DIR_KEY_END_TO_END;
    rc = find_newest (&current, normal, &vault, err);
    if (vault.pending) { /* the new key must not claim a released path again */
        free (vault.path);
        vault.path = memory_strdup (normal);
    }
    /* A cluster that was restored from a backup has lost its latest generations. The
     * new one must exceed them, or machines with a lost one would refuse to write. */
    const uint32_t highest = highest_generation (dfs, key.id);
    if (rc == 0 &&
        (vault.generation == KEY_GENERATIONS_MAX || highest == KEY_GENERATIONS_MAX))
        rc = fail (err, DFS_ETOOBIG,
                   "a key can have at most %d generations: move the files into a new "
                   "encrypted directory",
                   KEY_GENERATIONS_MAX);
    for (; rc == 0 && vault.generation < highest; request.generation++)
        rc = submit_generation (dfs, &request, normal, &vault, NULL, err);
    if (rc == 0)
        rc = submit_generation (dfs, &request, normal, &vault, token, err);
    vault_clear (&vault);
    return rc;
}

int dfs_rekey (dfs_t *dfs, const char *path, char **token, dfs_error_t *err)
{
    int rc;

    if (token)
        *token = NULL;
    ROUTE (dfs, path, false, rc, err, rekey (dfs, path, token, err));
    return rc;
}

/* --- tokens --- */

static int export_vault (dfs_t *dfs, const char *path, char **token, dfs_error_t *err)
{
    char normal[PATH_MAX_LEN + 1];
    described_t key;
    vault_t vault = {0};
    int rc = normalize (path, normal, err);

    if (rc == 0)
        rc = describe (dfs, (dfs_at_t){0, normal}, &key, err);
    if (rc == 0 && key.info.kind == DFS_KEY_END_TO_END && !key.info.available)
        rc = fail_from (err, key.unavailable.code, &key.unavailable);
    if (rc == 0)
        rc = find_newest (&key, normal, &vault, err);
    if (rc == 0)
        *token = vault_encode (&vault);
    vault_clear (&vault);
    return rc;
}

char *dfs_vault_export (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    char *token = NULL;
    int rc;

    ROUTE (dfs, path, false, rc, err, export_vault (dfs, path, &token, err));
    return token;
}

/* A deleted vault can be imported, so that its history can be read. An existing
 * directory must have the key of the token, because a key for the wrong path would make
 * that path unusable. */
static int import_vault (dfs_t *dfs, const char *path, vault_t *vault, dfs_error_t *err)
{
    char normal[PATH_MAX_LEN + 1];
    described_t key;
    dfs_attr_t attr;
    int rc = normalize (path, normal, err);

    if (rc == 0)
        rc = describe (dfs, (dfs_at_t){0, normal}, &key, err);
    if (rc != 0)
        return rc;
    bool fits = vault->id == key.info.id &&
                vault->generation - vault->n_older > key.info.generation;
    for (uint32_t age = 0; age <= vault->n_older; age++)
        fits |= has_generation (vault, &key, vault->generation - age);
    if (!fits &&
        (rc = dfs_at_stat (dfs, (dfs_at_t){0, normal}, true, &attr, err)) != DFS_ENOENT)
        return rc < 0
                   ? rc
                   : fail (
                         err, DFS_ENOKEY,
                         "the token is not the key of this directory; if the vault was "
                         "moved, name its current path after the token");
    vault_t stored = *vault;
    stored.path = normal;
    rc = store_vault (dfs, &stored, err);
    explicit_bzero (&stored, sizeof stored);
    return rc;
}

int dfs_vault_import (dfs_t *dfs, const char *token, const char *path,
                      char **stored_path, dfs_error_t *err)
{
    vault_t vault = {0};
    const char *first = text_token_find (VAULT_TOKEN_PREFIX, token);
    int rc = first && text_token_find (VAULT_TOKEN_PREFIX, first + 1)
                 ? fail (err, DFS_EINVAL,
                         "the text contains several vault tokens: import one at a time")
                 : vault_decode (token, &vault, err);

    if (stored_path)
        *stored_path = rc == 0 ? memory_strdup (path ? path : vault.path) : NULL;
    if (rc < 0)
        return rc;
    path = path ? path : vault.path;
    ROUTE (dfs, path, false, rc, err, import_vault (dfs, path, &vault, err));
    vault_clear (&vault);
    return rc;
}
