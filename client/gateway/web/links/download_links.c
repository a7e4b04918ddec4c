/* SPDX-License-Identifier: MPL-2.0 */
/* The token of a link is made with the HMAC of its path under the key's secret. Its
 * purpose names the file's first inode, except in release 0.3.0. The brokers follow the
 * file. If the key is for a directory instead, the URL selects the file. */
#include "client/gateway/web/links/download_links.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/access_log.h"
#include "client/gateway/http/errors.h"
#include "client/gateway/web/files.h"
#include "client/gateway/web/links/visits.h"
#include "client/gateway/web/passwords.h"
#include "client/lib/dfs_past.h"
#include "client/tool/admin/anonymous.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "common/hash/digest.h"
#include "common/rng.h"
#include "common/units.h"
#include "msgs/auth/names.h"
#include "msgs/features.h"
#include "msgs/public_grant.h"

#define PURPOSE_MAX   48
#define FILES_DEFAULT 1000 /* of an upload link */
#define LIFETIME_MAX  (365ULL * 24 * 3600 * SEC)

static void format_purpose (uint64_t inode, char purpose[PURPOSE_MAX])
{
    if (inode)
        snprintf (purpose, PURPOSE_MAX, "download link to %" PRIu64, inode);
    else
        snprintf (purpose, PURPOSE_MAX, "download link");
}

/* Also wipes SECRET. */
static void derive_key (char *secret, const char *path, uint8_t key[DIGEST_LEN])
{
    digest_hmac (secret, strlen (secret), path, strlen (path), key);
    explicit_bzero (secret, strlen (secret));
}

/* The keys of expired links would otherwise use up the user's limit. */
static void remove_expired_keys (dfs_t *dfs)
{
    uint64_t now;
    access_keys_t keys = {0};
    dfs_error_t err;

    if (dfs_confirmed_time (dfs, &now, &err) < 0)
        return;
    access_keys_list (dfs, &keys, &err);
    for (size_t i = 0; i < keys.n; i++) {
        const access_key_t *key = &keys.all[i];
        if (key->expires_ns && key->expires_ns < now &&
            names_is_download_link (key->name))
            dfs_program_remove (dfs, key->name, &err);
    }
    access_keys_clear (&keys);
}

/* Opens PATH if it is the file *INODE, and sets *INODE if it is 0. A symlink is
 * refused, because it could lead to any file that the link's key can read. */
static dfs_file_t *open_regular (dfs_t *dfs, const char *path, uint64_t *inode,
                                 dfs_error_t *err)
{
    dfs_stat_t st = {0};
    dfs_attr_t opened;
    int rc = dfs_stat (dfs, path, false, &st, err);

    if (rc == 0 && st.type != DFS_FILE)
        rc = fail (err, DFS_EINVAL, "a download link needs a regular file");
    if (!*inode)
        *inode = st.inode;
    dfs_stat_clear (&st);
    dfs_file_t *file = rc < 0 ? NULL : dfs_file_open (dfs, path, err);
    if (file && (rc = dfs_file_stat (file, &opened, err)) == 0 &&
        opened.inode != *inode)
        rc = fail (err, DFS_ENOENT, "another file has taken this name");
    if (rc < 0)
        dfs_file_close (&file);
    return file;
}

/* Also wipes SECRET. */
static json_t *plain_url (const char *id, char *secret, const char *path,
                          uint64_t inode, uint64_t expires_ns)
{
    char *encoded = url_encode (path, true), token[TOKEN_TEXT], purpose[PURPOSE_MAX];
    uint8_t key[DIGEST_LEN];

    derive_key (secret, path, key);
    format_purpose (inode, purpose);
    token_make (key, purpose, expires_ns / SEC, token);
    json_t *url = json_sprintf ("api/1/shared?path=%s&file=%" PRIu64 "&key=%s&token=%s",
                                encoded, inode, id, token);
    free (encoded);
    return url;
}

/* If the brokers follow the file, the URL needs only its name. A request without "kind"
 * may come from an older program, and keeps the complete path. */
static int create_plain (api_call_t *call, const char *name, const char *path,
                         uint64_t inode, uint64_t expires_ns)
{
    char *dir = path_above (path);
    dfs_program_options_t options = {
        .dir = path, .most = DFS_RIGHT_READ, .access = true, .expires_ns = expires_ns};
    dfs_access_t access = {0};

    int rc = dfs_program_add (call->dfs, name, &options, &access, &call->err);
    if (rc == DFS_ENOTDIR) { /* below FEATURE_PUBLIC_RECORDS */
        options.dir = dir;
        rc = dfs_program_add (call->dfs, name, &options, &access, &call->err);
    } else if (*api_param (call, "kind"))
        path = strrchr (path, '/');
    if (rc == 0)
        json_object_update_new (
            call->reply,
            json_pack ("{s:o, s:s, s:o}", "url",
                       plain_url (access.id, access.secret, path, inode, expires_ns),
                       "key", name, "expires", out_optional_time (expires_ns)));
    free (access.dir);
    free (dir);
    return rc;
}

static int create_with_terms (api_call_t *call, const char *name, const char *path,
                              const dfs_link_terms_t *terms, uint64_t expires_ns)
{
    dfs_web_link_t link;
    const int rc =
        dfs_web_link_add (call->dfs, name, path, terms, call->gateway->password,
                          expires_ns, &link, &call->err);

    if (rc == 0)
        json_object_update_new (call->reply,
                                json_pack ("{s:o, s:s, s:o}", "url", visits_url (&link),
                                           "key", name, "expires",
                                           out_optional_time (link.expires_ns)));
    free (link.path);
    explicit_bzero (&link, sizeof link);
    return rc;
}

static int parse_terms (api_call_t *call, dfs_link_terms_t *terms)
{
    const char *kind = api_param (call, "kind"), *size = api_param (call, "size"),
               *files = api_param (call, "files");
    dfs_error_t *err = &call->err;

    while (*kind && strcmp (kind, link_kind_names[terms->kind]) != 0)
        if (!link_kind_names[++terms->kind])
            return fail (err, DFS_EINVAL, "'kind' must be file, folder or upload");
    if (*api_param (call, "password"))
        return fail (err, DFS_EINVAL, "send the password in the body, not in the URL");
    if (terms->kind != DFS_LINK_UPLOAD)
        return *size || *files ? fail (err, DFS_EINVAL,
                                       "only an upload link has 'size' and 'files'")
                               : 0;
    terms->max_files = FILES_DEFAULT;
    if (*size && units_parse_size (size, &terms->max_bytes, err) < 0)
        return err->code;
    return *files ? api_number (files, "files", &terms->max_files, err) : 0;
}

static int create (api_call_t *call)
{
    char path[PATH_MAX_LEN + 1], name[64], byte;
    dfs_link_terms_t terms = {0};
    uint64_t lifetime, inode = 0;

    if (api_param_path (call, "path", path) < 0 || parse_terms (call, &terms) < 0 ||
        units_parse_duration (api_param (call, "for"), &lifetime, &call->err) < 0)
        return call->err.code;
    if (lifetime > LIFETIME_MAX)
        return fail (&call->err, DFS_EINVAL,
                     "a download link can last for at most one year");
    if (terms.kind == DFS_LINK_FILE) {
        dfs_file_t *file = open_regular (call->dfs, path, &inode, &call->err);
        const bool readable =
            file && dfs_file_read (file, &byte, 1, 0, &call->err) >= 0;

        dfs_file_close (&file);
        if (!readable)
            return call->err.code;
    } else if (files_check_key (call->dfs, (dfs_at_t){0, path}, &call->err) < 0)
        return call->err.code;
    remove_expired_keys (call->dfs);
    snprintf (name, sizeof name, NAMES_DOWNLOAD_LINK "%08" PRIx32,
              (uint32_t)rng_secret_u64 ());
    const uint64_t expires_ns = status_cache_now () + lifetime;
    return terms.kind == DFS_LINK_FILE && !call->gateway->password
               ? create_plain (call, name, path, inode, expires_ns)
               : create_with_terms (call, name, path, &terms, expires_ns);
}

static int create_with_password (const gateway_t *gateway, request_t *request,
                                 dfs_error_t *err)
{
    (void)err; /* a refusal is no wrong password, and the reply reports it */
    api_run (gateway, request, create);
    return 0;
}

void download_links_create (const gateway_t *gateway, request_t *request)
{
    /* Earlier releases ignored the body, so scripts may send "{}". */
    if (head_length (request_head (request)) > strlen ("{}"))
        passwords_run (gateway, request, "a new link", create_with_password);
    else
        api_run (gateway, request, create);
}

/* The key of a link of dfs 0.4 is for a directory, and only its URL knows the file.
 * open_regular refuses such a key, so that no other file gets a signature. */
int download_links_copy (api_call_t *call)
{
    dfs_web_link_t link = {0};
    dfs_access_t plain = {0};
    access_keys_t keys = {0};
    dfs_file_t *file = NULL;
    json_t *url = NULL;
    uint64_t inode = 0;
    const access_key_t *key = NULL;
    char id[64];
    int rc = access_keys_list (call->dfs, &keys, &call->err);

    for (size_t i = 0; i < keys.n; i++)
        if (strcmp (keys.all[i].name, api_param (call, "name")) == 0 &&
            keys.all[i].owner_id == token_user (call->gateway->as))
            key = &keys.all[i];
    if (rc == 0 && !key)
        fail (&call->err, DFS_ENOENT, "you have no such link");
    else if (rc == 0) {
        snprintf (id, sizeof id, LINK_ID_PREFIX "%s", key->id);
        if (dfs_web_link_find (call->dfs, key->id, NULL, &link, &call->err) == 0)
            url = visits_url (&link);
        else if (call->err.code == DFS_ENOENT &&
                 !dfs_access_lookup (call->dfs, id, &plain, &link.credential,
                                     &call->err) &&
                 (file = open_regular (call->dfs, plain.dir, &inode, &call->err)))
            url = plain_url (key->id, link.credential.secret, strrchr (plain.dir, '/'),
                             inode, key->expires_ns);
    }
    access_keys_clear (&keys);
    dfs_file_close (&file);
    free (plain.dir);
    free (link.path);
    explicit_bzero (&link, sizeof link);
    return url ? json_object_set_new (call->reply, "url", url) : call->err.code;
}

/* The caller frees link->dir. It is the current path of the file, so no cache is used.
 */
static int check_link (const gateway_t *gateway, const char *id, const char *token,
                       const char *path, uint64_t inode, dfs_access_t *link,
                       dfs_credential_t *credential, dfs_error_t *err)
{
    char purpose[PURPOSE_MAX], name[64];
    uint8_t key[DIGEST_LEN];
    uint64_t token_id;
    dfs_t *dfs = backend_dfs (gateway->backend, err);

    if (!dfs)
        return err->code;
    snprintf (name, sizeof name, "%s%s",
              dfs_broker_level (dfs) >= FEATURE_PUBLIC_RECORDS ? LINK_ID_PREFIX : "",
              id);
    const int rc =
        *id ? dfs_access_lookup (dfs, name, link, credential, err) : DFS_ENOENT;
    if (rc < 0)
        return rc;
    if (strcmp (credential->identity, name) == 0) /* format level 3 reports none */
        snprintf (credential->identity, sizeof credential->identity, "%s", id);
    derive_key (credential->secret, path, key);
    format_purpose (inode, purpose);
    return token_check (key, purpose, token, status_cache_now () / SEC, &token_id)
               ? 0
               : DFS_ENOENT;
}

/* A key has no permission on another file that has taken its path. */
static dfs_file_t *open_linked (dfs_t *dfs, const dfs_access_t *link, const char *path,
                                uint64_t inode, dfs_error_t *err)
{
    dfs_file_t *file = open_regular (dfs, link->dir, &(uint64_t){0}, err);

    if (!file && err->code == DFS_EINVAL)
        return open_regular (dfs, path, &inode, err);
    if (!file && err->code == DFS_EPERM && link->dir_right)
        fail (err, DFS_ENOENT, "the link does not reach this file");
    return file;
}

/* The recipient reads this reply in a browser, and must learn nothing about the
 * cluster. */
static void reply_failure (request_t *request, int code)
{
    unsigned status = errors_http_status (code);

    visits_refuse (
        request, status,
        status >= 500   ? "This file is not available at the moment. Try again later."
        : status == 403 ? "This download link has expired or is not valid."
                        : "The file of this download link no longer exists.");
}

/* Below FEATURE_PUBLIC_RECORDS, the key of a link is for the directory above PATH. */
static void log_link (request_t *request, const dfs_access_t *link,
                      const char *identity, const char *path)
{
    const char *number = strchr (identity, ':');
    char *above = path_above (path);

    access_log_name (request, ACCESS_LINK,
                     number ? (uint32_t)strtoul (number + 1, NULL, 10) : 0);
    access_log_set (request, ACCESS_PATH, strcmp (link->dir, above) ? link->dir : path);
    free (above);
}

void download_links_serve (const gateway_t *gateway, request_t *request,
                           const char *path)
{
    char *id = api_query (request, "key"), *token = api_query (request, "token"),
         *number = api_query (request, "file");
    uint64_t inode = strtoull (number, NULL, 10);
    dfs_error_t err = {0};
    dfs_access_t link = {0};
    dfs_credential_t credential;
    int rc = check_link (gateway, id, token, path, inode, &link, &credential, &err);

    if (rc == 0)
        log_link (request, &link, credential.identity, path);
    if (rc < 0)
        reply_failure (request, rc == DFS_ENOENT ? DFS_EPERM : rc);
    else if (!request_take_visitor_slot (request, (uint32_t)link.owner))
        reply_busy (request);
    else {
        backend_t *backend =
            backend_pool_acquire (gateway->backend_pool, credential.identity);
        dfs_t *dfs = backend_dfs (backend, &err);
        dfs_file_t *file = dfs ? open_linked (dfs, &link, path, inode, &err) : NULL;
        if (file)
            files_send (request, path, file, &err);
        else
            reply_failure (request, err.code);
        backend_pool_release (gateway->backend_pool, &backend);
    }
    explicit_bzero (&credential, sizeof credential);
    free (link.dir);
    free (id);
    free (token);
    free (number);
}
