/* SPDX-License-Identifier: MPL-2.0 */
/* The token of a link is made with the HMAC of its path under the key's secret. */
#include "client/gateway/web/download_links.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/web/files.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "common/clock.h"
#include "common/hash/digest.h"
#include "common/rng.h"
#include "common/units.h"

#define PURPOSE      "download link"
#define KEY_PREFIX   "download-link-"
#define LIFETIME_MAX (365ULL * 24 * 3600 * SEC)

/* Also wipes SECRET. */
static void derive_key (char *secret, const char *path, uint8_t key[DIGEST_LEN])
{
    digest_hmac (secret, strlen (secret), path, strlen (path), key);
    explicit_bzero (secret, strlen (secret));
}

/* The keys of expired links would otherwise use up the user's limit. */
static void remove_expired_keys (dfs_t *dfs)
{
    access_keys_t keys = {0};
    dfs_error_t err;

    access_keys_list (dfs, &keys, &err);
    for (size_t i = 0; i < keys.n; i++) {
        const access_key_t *key = &keys.all[i];
        if (key->expires_ns && key->expires_ns < clock_wall () &&
            strncmp (key->name, KEY_PREFIX, strlen (KEY_PREFIX)) == 0)
            dfs_program_remove (dfs, key->name, &err);
    }
    access_keys_clear (&keys);
}

/* A symlink could lead to any file that the link's key can read. */
static dfs_file_t *open_regular (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    dfs_stat_t st = {0};
    int rc = dfs_stat (dfs, path, false, &st, err);

    if (rc == 0 && st.type != DFS_FILE)
        rc = fail (err, DFS_EINVAL, "a download link needs a regular file");
    dfs_stat_clear (&st);
    return rc < 0 ? NULL : dfs_file_open (dfs, path, err);
}

static int create_link (api_call_t *call, const char *path, uint64_t expires_ns)
{
    char *dir = path_above (path), *encoded = url_encode (path, true), name[64],
         token[TOKEN_TEXT];
    const dfs_program_options_t options = {
        .dir = dir, .most = DFS_RIGHT_READ, .access = true, .expires_ns = expires_ns};
    dfs_access_t access = {0};
    uint8_t key[DIGEST_LEN];

    snprintf (name, sizeof name, KEY_PREFIX "%08" PRIx32, (uint32_t)rng_secret_u64 ());
    int rc = dfs_program_add (call->dfs, name, &options, &access, &call->err);
    if (rc == 0) {
        derive_key (access.secret, path, key);
        token_make (key, PURPOSE, expires_ns / SEC, token);
        json_object_update_new (
            call->reply,
            json_pack ("{s:o, s:s, s:o}", "url",
                       json_sprintf ("api/1/shared?path=%s&key=%s&token=%s", encoded,
                                     access.id, token),
                       "key", name, "expires", out_optional_time (expires_ns)));
    }
    free (access.dir);
    free (encoded);
    free (dir);
    return rc;
}

int download_links_create (api_call_t *call)
{
    const char *given = api_param (call, "path");
    char path[PATH_MAX_LEN + 1], byte;
    uint64_t lifetime;

    if (path_normalise (given, strlen (given), path, &call->err) < 0 ||
        units_parse_duration (api_param (call, "for"), &lifetime, &call->err) < 0)
        return call->err.code;
    if (lifetime > LIFETIME_MAX)
        return fail (&call->err, DFS_EINVAL,
                     "a download link can last for at most one year");
    dfs_file_t *file = open_regular (call->dfs, path, &call->err);
    bool readable = file && dfs_file_read (file, &byte, 1, 0, &call->err) >= 0;
    dfs_file_close (&file);
    if (!readable)
        return call->err.code;
    remove_expired_keys (call->dfs);
    return create_link (call, path, clock_wall () + lifetime);
}

static int check_link (const gateway_t *gateway, const char *id, const char *token,
                       const char *path, uint32_t *owner, dfs_error_t *err)
{
    keyring_key_t found = {0};
    uint8_t key[DIGEST_LEN];
    uint64_t token_id;
    int rc = *id ? keyring_find (gateway->keyring, id, &found, err) : DFS_ENOENT;

    if (rc < 0)
        return rc;
    free (found.dir);
    *owner = found.owner;
    derive_key (found.secret, path, key);
    return found.impersonate &&
                   token_check (key, PURPOSE, token, clock_wall () / SEC, &token_id)
               ? 0
               : DFS_ENOENT;
}

void download_links_serve (const gateway_t *gateway, request_t *request,
                           const char *path)
{
    char *id = api_query (request, "key"), *token = api_query (request, "token");
    dfs_error_t err = {0};
    uint32_t owner = 0;
    int rc = check_link (gateway, id, token, path, &owner, &err);

    if (rc == DFS_ENOENT)
        reply_text (request, 403, "This download link has expired or is not valid.\n");
    else if (rc < 0)
        api_reply_error (request, &err);
    else if (!request_take_slot (request, owner))
        reply_busy (request);
    else {
        backend_t *backend = backend_pool_acquire (gateway->backend_pool, id);
        dfs_t *dfs = backend_dfs (backend, &err);
        files_send (request, path, dfs ? open_regular (dfs, path, &err) : NULL, &err);
        backend_pool_release (gateway->backend_pool, &backend);
    }
    free (id);
    free (token);
}
