/* SPDX-License-Identifier: MPL-2.0 */
/* Converts between User records and JSON. Paths and labels are escaped as in all JSON
 * output, and a flag that is false is omitted. */
#include "client/tool/credentials.h"

#include <stdlib.h>

#include "client/lib/internal.h"
#include "client/tool/access_keys.h"
#include "client/tool/output.h"
#include "common/hash/digest.h"
#include "common/memory.h"
#include "msgs/auth/access_secret.h"
#include "msgs/auth/credentials.h"
#include "msgs/auth/key_grant.h"
#include "msgs/auth/names.h"
#include "msgs/config/cluster.h"
#include "msgs/transport/envelope.h"

const char *credentials_text (const json_t *entry, const char *key)
{
    const char *text = json_string_value (json_object_get (entry, key));

    return text ? text : "";
}

json_int_t credentials_number (const json_t *entry, const char *key)
{
    return json_integer_value (json_object_get (entry, key));
}

json_t *credentials_find (const json_t *list, json_int_t id)
{
    char key[24];

    snprintf (key, sizeof key, "%" JSON_INTEGER_FORMAT, id);
    return json_object_get (list, key);
}

bool credentials_is_refusal (int code)
{
    return code == DFS_ENOENT || code == DFS_ENOTDIR || code == DFS_EEXIST ||
           code == DFS_ETOOBIG || code == DFS_EINVAL;
}

static void report_omitted (const json_t *entry, const char *cause,
                            credentials_omitted_f *omitted, void *arg)
{
    const char *owner = credentials_text (entry, "owner");
    char *what = memory_printf (
        "%s %s%s%s: %s",
        *owner                                ? "the key"
        : json_object_get (entry, "password") ? "the password of"
                                              : "a machine of",
        credentials_text (entry, "name"), *owner ? " of " : "", owner, cause);

    omitted (what, arg);
    free (what);
}

/* --- exporting --- */

static json_t *encode_bytes (ProtobufCBinaryData bytes)
{
    char text[2 * DIGEST_LEN + 1];

    if (bytes.len == 0 || bytes.len > DIGEST_LEN)
        return NULL;
    digest_hex (bytes.data, bytes.len, text);
    return json_string (text);
}

static json_t *encode_machines (const Dfs__User *user)
{
    json_t *list = json_array ();

    for (size_t i = 0; i < user->n_keys + user->has_key; i++) {
        const Dfs__UserKey *key =
            i < user->n_keys ? user->keys[i] : &(Dfs__UserKey){.key = user->key};

        if (key->kind != DFS__KEY_KIND__KEY_INVITATION)
            json_array_append_new (list,
                                   json_pack ("{s:o*, s:o}", "label",
                                              key->label ? out_text (key->label) : NULL,
                                              "public_key", encode_bytes (key->key)));
    }
    return list;
}

static void encode_key (const Dfs__User *key, json_t *entry)
{
    json_t *grants = json_array ();
    char may[KEY_ACTIONS_TEXT];

    for (size_t i = 0; i < key->n_grants && key->grants[i]->path; i++) {
        const Dfs__KeyGrant *grant = key->grants[i];

        json_array_append_new (
            grants, json_pack ("{s:s, s:o, s:o*, s:o*, s:i}", "permission",
                               key_actions_format (grant->actions, may), "dir",
                               out_text (grant->path), "prefix",
                               grant->prefix ? out_text (grant->prefix) : NULL, "s3",
                               grant->s3 ? out_text (grant->s3) : NULL, "owner_right",
                               (int)grant->owner_right));
    }
    json_object_update_new (
        entry,
        json_pack ("{s:I, s:s*, s:o*, s:I, s:o*, s:o, s:o*, s:o}", "owner",
                   (json_int_t)key->owner, "id", key->access, "secret",
                   json_stringn ((const char *)key->secret.data, key->secret.len),
                   "tag", (json_int_t)key->secret_tag, "mount",
                   key->mount ? json_true () : NULL, "expires_ns",
                   out_number (key->expires_ns), "created_on",
                   key->created_on ? encode_bytes (key->created_on->machine) : NULL,
                   "grants", grants));
}

static json_t *encode_principal (const Dfs__User *user)
{
    const Dfs__Password *password = user->web ? user->web->password : NULL;
    json_t *entry = json_pack (
        "{s:o, s:I, s:o*, s:o*, s:o*, s:o, s:o*}", "name",
        out_text (names_short (user->name)), "number", (json_int_t)user->id, "origin",
        user->origin ? json_integer (user->origin) : NULL, "admin",
        user->admin ? json_true () : NULL, "disabled",
        user->disabled && !user->expired ? json_true () : NULL, "machines",
        encode_machines (user), "members", user->group ? json_array () : NULL);

    for (size_t i = 0; i < user->n_members; i++)
        json_array_append_new (json_object_get (entry, "members"),
                               json_integer (user->members[i]));
    if (password && password->has_verifier)
        json_object_set_new (entry, "password",
                             json_pack ("{s:o, s:i, s:i, s:o}", "salt",
                                        encode_bytes (password->salt), "passes",
                                        (int)password->passes, "memory_kib",
                                        (int)password->memory_kib, "verifier",
                                        encode_bytes (password->verifier)));
    if (user->owner)
        encode_key (user, entry);
    return entry;
}

static int add_page (const Dfs__UsersReply *page, void *list)
{
    char id[16];

    for (size_t i = 0; i < page->n_users; i++) {
        snprintf (id, sizeof id, "%u", page->users[i]->id);
        if (!page->users[i]->removed)
            json_object_set_new (list, id, encode_principal (page->users[i]));
    }
    return 0;
}

int credentials_list (dfs_t *dfs, const char *dir, const uint32_t *secrets,
                      json_t **out, dfs_error_t *err)
{
    Dfs__OpCredentials audit = DFS__OP_CREDENTIALS__INIT;
    Dfs__Users body = DFS__USERS__INIT;

    *out = json_object ();
    message_tell (&audit, exported, secrets ? *secrets : 0);
    body.credentials = (char *)(uintptr_t)dir;
    body.has_receipt = secrets != NULL;
    const int rc = secrets ? credentials_submit (dfs, &audit, &body.receipt, err) : 0;
    return rc < 0 ? rc : users_request_pages (dfs, body, add_page, *out, err);
}

const char *credentials_detach_key (const json_t *list, json_t *key)
{
    const json_t *owner = credentials_find (list, credentials_number (key, "owner"));
    json_t *grant;
    size_t n;

    json_object_set (key, "owner", json_object_get (owner, "name"));
    json_object_del (key, "number");
    json_object_del (key, "tag");
    json_array_foreach (json_object_get (key, "grants"), n, grant)
        json_object_del (grant, "owner_right");
    if (n == 0 || !owner)
        return "its directory or its owner no longer exists";
    if (json_object_get (key, "secret") ||
        json_array_size (json_object_get (key, "machines")))
        return NULL;
    return json_object_get (key, "id") ? "it was not renewed after rotate-hmac"
                                       : "no machine has joined with it";
}

int credentials_export (dfs_t *dfs, json_t **out, credentials_omitted_f *omitted,
                        void *arg, dfs_error_t *err)
{
    json_t *list, *entry;
    access_keys_t legacy = {0};
    const char *id;
    int rc = credentials_list (dfs, "/", &(uint32_t){0}, &list, err);

    if (rc == 0)
        rc = access_keys_load_legacy (dfs, &legacy, err);
    if (legacy.n > 0)
        omitted ("the access keys in " ACCESS_KEYS_FILE
                 ": only gateways know their secrets",
                 arg);
    access_keys_clear (&legacy);
    *out = rc < 0 ? NULL : json_pack ("{s:[], s:[]}", "users", "keys");
    if (rc < 0)
        json_object_clear (list);
    json_object_foreach (list, id, entry)
    {
        const char *name = credentials_text (entry, "name");
        const bool is_key = json_object_get (entry, "owner");
        const char *cause = is_key ? credentials_detach_key (list, entry) : NULL;

        if (cause)
            report_omitted (entry, cause, omitted, arg);
        else if (is_key)
            json_array_append (json_object_get (*out, "keys"), entry);
        else if (!json_object_get (entry, "members") &&
                 strcmp (name, CLUSTER_LINK_USER) != 0)
            json_array_append_new (
                json_object_get (*out, "users"),
                json_pack ("{s:s, s:O*, s:O}", "name", name, "password",
                           json_object_get (entry, "password"), "machines",
                           json_object_get (entry, "machines")));
    }
    json_decref (list);
    return rc;
}

/* --- importing --- */

/* Malformed text gives no bytes. */
static ProtobufCBinaryData decode_bytes (arena_t *arena, const char *text)
{
    const size_t len = strlen (text) / 2;
    uint8_t *data = arena_need (arena, len + 1);

    return (ProtobufCBinaryData){digest_unhex (text, data, len) < 0 ? 0 : len, data};
}

char *credentials_unescape (char *text)
{
    uint8_t *to = (uint8_t *)text;

    for (const char *from = text; *from; from++, to++)
        if (from[0] == '\\' && from[1] == 'x' && from[2] &&
            strncmp (from + 2, "00", 2) != 0 &&
            digest_unhex ((char[]){from[2], from[3], 0}, to, 1) == 0)
            from += 3;
        else
            *to = (uint8_t) * (from += from[0] == '\\' && from[1] == '\\');
    *to = 0;
    return text;
}

static char *decode_text (arena_t *arena, const char *text)
{
    return text && *text ? credentials_unescape (arena_dup (arena, text, strlen (text)))
                         : NULL;
}

/* An unknown member is refused, because it could be a misspelled restriction. */
#define UNPACK(value, ...)                                                             \
    (json_unpack_ex ((json_t *)(uintptr_t)(value), why, JSON_STRICT, __VA_ARGS__) == 0)

static bool decode_entry (arena_t *arena, const json_t *entry, Dfs__OpCredentials *body,
                          json_error_t *why)
{
    Dfs__User *user = body->principal = message_new (arena, user);
    json_t *password = NULL, *machines = NULL, *grants = NULL, *item;
    char *secret = NULL, *creator = NULL, *first, *second;
    size_t i;

    if (!UNPACK (entry, "{s:s, s?s, s?s, s?s, s?s, s?i, s?b, s?b, s?I, s?o, s?o, s?o}",
                 "name", &user->name, "owner", &body->owner, "id", &user->access,
                 "secret", &secret, "created_on", &creator, "origin", &user->origin,
                 "mount", &user->mount, "disabled", &user->disabled, "expires_ns",
                 &user->expires_ns, "password", &password, "machines", &machines,
                 "grants", &grants) ||
        (machines && !UNPACK (machines, "[*]")))
        return false;
    user->has_origin = user->has_mount = user->has_disabled = user->has_expires_ns =
        true;
    if (secret)
        message_set (user, secret,
                     ((ProtobufCBinaryData){strlen (secret), (uint8_t *)secret}));
    if (creator) {
        user->created_on = message_new (arena, key_origin);
        message_set (user->created_on, machine, decode_bytes (arena, creator));
    }
    if (password) {
        user->web = message_new (arena, web_account);
        Dfs__Password *to = user->web->password = message_new (arena, password);
        if (!UNPACK (password, "{s:s, s:s, s:i, s:i}", "salt", &first, "verifier",
                     &second, "passes", &to->passes, "memory_kib", &to->memory_kib))
            return false;
        to->salt = decode_bytes (arena, first);
        message_set (to, verifier, decode_bytes (arena, second));
    }
    json_array_foreach (machines, i, item)
    {
        Dfs__UserKey *to =
            message_add (arena, user, keys, message_new (arena, user_key));

        if (!UNPACK (item, "{s:s, s?s}", "public_key", &first, "label", &to->label))
            return false;
        to->key = decode_bytes (arena, first);
        to->label = decode_text (arena, to->label);
    }
    json_array_foreach (grants, i, item)
    {
        Dfs__KeyGrant *to =
            message_add (arena, user, grants, message_new (arena, key_grant));

        if (!UNPACK (item, "{s:s, s:s, s?s, s?s}", "permission", &first, "dir", &second,
                     "prefix", &to->prefix, "s3", &to->s3))
            return false;
        to->actions = key_actions_parse (first, strlen (first));
        to->path = decode_text (arena, second);
        to->prefix = decode_text (arena, to->prefix);
        to->s3 = to->s3 && *to->s3 ? decode_text (arena, to->s3) : to->s3;
    }
    return true;
}

/* The namespace keeps an existing key with this ID, and cannot compare the secrets. */
static int confirm_secret (dfs_t *dfs, const char *id, const char *secret,
                           dfs_error_t *err)
{
    dfs_credential_t found;
    dfs_access_t access;
    int rc = dfs_access_lookup (dfs, id, &access, &found, err);

    if (rc == 0 && strcmp (found.secret, secret) != 0)
        rc = fail (err, DFS_EEXIST, "this cluster has another secret for it");
    free (access.dir);
    explicit_bzero (&found, sizeof found);
    return rc == DFS_ENOENT ? 0 : rc; /* it is disabled */
}

int credentials_import_one (dfs_t *dfs, const json_t *entry, dfs_error_t *err)
{
    Dfs__OpCredentials body = DFS__OP_CREDENTIALS__INIT;
    const char *id = credentials_text (entry, "id");
    const char *secret = credentials_text (entry, "secret");
    arena_t *arena = arena_new (SIZE_MAX); /* it holds no more than ENTRY does */
    json_error_t why;
    int rc = decode_entry (arena, entry, &body, &why)
                 ? credentials_check_import (&body, err)
                 : fail (err, DFS_EINVAL, "%s", why.text);

    if (rc == 0 && body.principal->has_secret)
        rc = access_secret_check (id, secret, strlen (secret), err);
    if (rc == 0 && dfs)
        rc = credentials_submit (dfs, &body, NULL, err);
    if (rc == 0 && dfs && *secret)
        rc = confirm_secret (dfs, id, secret, err);
    arena_destroy (&arena);
    return rc;
}

int credentials_check (const json_t *all, dfs_error_t *err)
{
    for (int keys = 0; keys < 2; keys++) {
        const char *name = keys ? "keys" : "users";
        const json_t *list = json_object_get (all, name);

        if (!json_is_array (list))
            return fail (err, DFS_EINVAL, "the credentials have no array \"%s\"", name);
        for (size_t i = 0; i < json_array_size (list); i++) {
            const json_t *entry = json_array_get (list, i);
            const int rc =
                !json_object_get (entry, "owner") == !keys
                    ? credentials_import_one (NULL, entry, err)
                    : fail (err, DFS_EINVAL, "each key, and no user, has an owner");

            if (rc < 0)
                return wrap (err, "credentials.%s[%zu]", name, i);
        }
    }
    return 0;
}

/* Each password and machine is sent alone, so that a conflict omits nothing else. */
int credentials_import (dfs_t *dfs, const json_t *all, credentials_omitted_f *omitted,
                        void *arg, dfs_error_t *err)
{
    json_t *steps = json_array (), *user, *item;
    size_t i, k;
    int rc = credentials_check (all, err);

    json_array_foreach (json_object_get (all, "users"), i, user)
    {
        const char *name = credentials_text (user, "name");

        if ((item = json_object_get (user, "password")))
            json_array_append_new (
                steps, json_pack ("{s:s, s:O}", "name", name, "password", item));
        json_array_foreach (json_object_get (user, "machines"), k, item)
            json_array_append_new (
                steps, json_pack ("{s:s, s:[O]}", "name", name, "machines", item));
    }
    json_array_extend (steps, json_object_get (all, "keys"));
    for (i = 0; rc == 0 && (item = json_array_get (steps, i)); i++) {
        rc = credentials_import_one (dfs, item, err);
        if (credentials_is_refusal (rc)) {
            report_omitted (item, err->text, omitted, arg);
            rc = 0;
        }
    }
    json_decref (steps);
    return rc;
}
