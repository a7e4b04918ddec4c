/* SPDX-License-Identifier: MPL-2.0 */
/* Converts User records to and from the credentials of msgs/settings.proto, and to the
 * JSON of a mirror's record. In both, a flag that is false is omitted. */
#include "client/tool/admin/credentials.h"

#include <stdlib.h>

#include "client/lib/internal.h"
#include "client/tool/admin/access_keys.h"
#include "common/map.h"
#include "common/memory.h"
#include "msgs/auth/access_secret.h"
#include "msgs/auth/credentials.h"
#include "msgs/auth/key_grant.h"
#include "msgs/auth/names.h"
#include "msgs/config/cluster.h"
#include "msgs/message.h"
#include "msgs/transport/envelope.h"

typedef Dfs__Doc__Credential credential_t;

#define KEEP(arena, message) arena_dup (arena, message, sizeof *(message))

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

static void report_omitted (const credential_t *entry, const char *cause,
                            credentials_omitted_f *omitted, void *arg)
{
    char *what = memory_printf ("%s %s%s%s: %s",
                                entry->owner      ? "the key"
                                : entry->password ? "the password of"
                                                  : "a machine of",
                                entry->name, entry->owner ? " of " : "",
                                entry->owner ? entry->owner : "", cause);

    omitted (what, arg);
    free (what);
}

/* An expired key has its time instead, but an expired user has left the directory. */
static bool is_disabled (const Dfs__User *user)
{
    return user->disabled && !(user->owner && user->expired);
}

/* --- exporting --- */

typedef struct listing {
    arena_t *arena;
    Dfs__User **users; /* in the order of their IDs */
    size_t n_users;
    map_t *by_id;
    bool for_mirror;
} listing_t;

static int copy_page (const Dfs__UsersReply *page, void *arg)
{
    listing_t *self = arg;

    for (size_t i = 0; i < page->n_users; i++)
        map_put (self->by_id, page->users[i]->id,
                 message_add (self->arena, self, users,
                              message_copy (self->arena, &page->users[i]->base)));
    return 0;
}

/* Works like credentials_list. The caller destroys self->by_id. */
static int fetch (listing_t *self, dfs_t *dfs, const char *dir, const uint32_t *secrets,
                  dfs_error_t *err)
{
    Dfs__Users body = *MESSAGE (Users, users, .credentials = message_text (dir),
                                .has_receipt = secrets != NULL);
    const int rc = secrets ? credentials_submit (dfs,
                                                 MESSAGE (OpCredentials, op_credentials,
                                                          NONZERO (exported, *secrets)),
                                                 &body.receipt, err)
                           : 0;

    self->by_id = map_new (0);
    return rc < 0 ? rc : users_request_pages (dfs, body, copy_page, self, err);
}

static credential_t *describe (arena_t *arena, const Dfs__User *user)
{
    credential_t *to = message_new (arena, doc__credential);

    to->name = message_text (names_short (user->name));
    if (user->web && user->web->password && user->web->password->has_verifier)
        to->password = user->web->password;
    for (size_t i = 0; i < user->n_keys + user->has_key; i++) {
        const Dfs__UserKey *key =
            i < user->n_keys ? user->keys[i] : &(Dfs__UserKey){.key = user->key};

        if (key->kind != DFS__KEY_KIND__KEY_INVITATION)
            message_add (
                arena, to, machines,
                KEEP (arena, MESSAGE (Doc__Machine, doc__machine, .label = key->label,
                                      .public_key = key->key)));
    }
    return to;
}

/* Completes TO. Returns NULL, or the cause why KEY is useless. */
static const char *describe_key (const listing_t *self, const Dfs__User *key,
                                 credential_t *to)
{
    const Dfs__User *owner = map_get (self->by_id, key->owner);

    to->owner = owner ? owner->name : message_text ("a removed user");
    to->id = key->access;
    to->secret = key->secret.len
                     ? arena_dup (self->arena, key->secret.data, key->secret.len)
                     : NULL;
    message_tell (to, mount, key->mount);
    message_tell (to, disabled, is_disabled (key));
    message_tell (to, origin, key->origin);
    message_set (to, expires_ns, key->expires_ns);
    if (key->created_on && key->created_on->machine.len)
        message_set (to, created_on, key->created_on->machine);
    for (size_t i = 0; i < key->n_grants && key->grants[i]->path; i++) {
        const Dfs__KeyGrant *grant = key->grants[i];
        char *may = arena_need (self->arena, KEY_ACTIONS_TEXT);

        message_add (
            self->arena, to, grants,
            KEEP (self->arena,
                  MESSAGE (Doc__Grant, doc__grant,
                           .permission =
                               message_text (key_actions_format (grant->actions, may)),
                           .dir = grant->path, .prefix = grant->prefix, .s3 = grant->s3,
                           .has_owner_right = self->for_mirror,
                           .owner_right = grant->owner_right)));
    }
    if (to->n_grants == 0 || !owner)
        return "its directory or its owner no longer exists";
    if (to->secret || to->n_machines > 0)
        return NULL;
    return to->id ? "it was not renewed after rotate-hmac"
                  : "no machine has joined with it";
}

int credentials_export (dfs_t *dfs, arena_t *arena, Dfs__Doc__Credentials **out,
                        credentials_omitted_f *omitted, void *arg, dfs_error_t *err)
{
    listing_t self = {.arena = arena};
    access_keys_t legacy = {0};
    int rc = fetch (&self, dfs, "/", &(uint32_t){0}, err);

    if (rc == 0)
        rc = access_keys_load_legacy (dfs, &legacy, err);
    if (legacy.n > 0)
        omitted ("the access keys in " ACCESS_KEYS_FILE
                 ": only gateways know their secrets",
                 arg);
    access_keys_clear (&legacy);
    *out = message_new (arena, doc__credentials);
    for (size_t i = 0; rc == 0 && i < self.n_users; i++) {
        const Dfs__User *user = self.users[i];
        credential_t *entry = describe (arena, user);
        const char *cause = user->owner ? describe_key (&self, user, entry) : NULL;

        if (cause)
            report_omitted (entry, cause, omitted, arg);
        else if (user->owner)
            message_add (arena, *out, keys, entry);
        else if (!user->group && strcmp (user->name, CLUSTER_LINK_USER) != 0)
            message_add (arena, *out, users, entry);
    }
    map_destroy (&self.by_id, NULL);
    return rc;
}

/* --- the record of a mirror --- */

/* Adds the members that only the record has to the JSON of an export. */
static json_t *encode_principal (const listing_t *self, const Dfs__User *user)
{
    credential_t *typed = describe (self->arena, user);

    if (user->owner)
        describe_key (self, user, typed);
    message_tell (typed, origin, user->origin);
    message_tell (typed, disabled, is_disabled (user));
    json_t *entry = codec_encode (typed);
    json_object_update_new (
        entry, json_pack ("{s:I, s:o*, s:o*, s:o*}", "number", (json_int_t)user->id,
                          "admin", user->admin ? json_true () : NULL, "members",
                          user->group ? json_array () : NULL, "grants",
                          user->owner && !typed->n_grants ? json_array () : NULL));
    for (size_t i = 0; i < user->n_members; i++)
        json_array_append_new (json_object_get (entry, "members"),
                               json_integer (user->members[i]));
    if (user->owner)
        json_object_update_new (entry, json_pack ("{s:I, s:I}", "owner",
                                                  (json_int_t)user->owner, "tag",
                                                  (json_int_t)user->secret_tag));
    return entry;
}

int credentials_list (dfs_t *dfs, const char *dir, const uint32_t *secrets,
                      json_t **out, dfs_error_t *err)
{
    listing_t self = {.arena = arena_new (SIZE_MAX), .for_mirror = true};
    const int rc = fetch (&self, dfs, dir, secrets, err);
    char id[16];

    *out = json_object ();
    for (size_t i = 0; i < self.n_users; i++) {
        snprintf (id, sizeof id, "%u", self.users[i]->id);
        if (!self.users[i]->removed)
            json_object_set_new (*out, id, encode_principal (&self, self.users[i]));
    }
    map_destroy (&self.by_id, NULL);
    arena_destroy (&self.arena);
    return rc;
}

bool credentials_detach_key (const json_t *list, json_t *key)
{
    const json_t *owner = credentials_find (list, credentials_number (key, "owner"));

    json_object_set (key, "owner", json_object_get (owner, "name"));
    json_object_del (key, "number");
    json_object_del (key, "tag");
    return !owner || !(json_object_get (key, "secret") ||
                       json_array_size (json_object_get (key, "machines")));
}

/* --- importing --- */

static char *unless_empty (char *text)
{
    return text && *text ? text : NULL;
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

/* If DFS is NULL, ENTRY is only validated. */
static int import_entry (dfs_t *dfs, const credential_t *entry, dfs_error_t *err)
{
    Dfs__User *user = MESSAGE (
        User, user, .name = entry->name, .access = entry->id,
        WITH (origin, entry->origin), WITH (mount, entry->mount),
        WITH (disabled, entry->disabled), WITH (expires_ns, entry->expires_ns),
        .web = entry->password
                   ? MESSAGE (WebAccount, web_account, .password = entry->password)
                   : NULL,
        .created_on =
            entry->has_created_on
                ? MESSAGE (KeyOrigin, key_origin, WITH (machine, entry->created_on))
                : NULL);
    Dfs__OpCredentials *body = MESSAGE (OpCredentials, op_credentials,
                                        .principal = user, .owner = entry->owner);
    arena_t *arena = arena_new (SIZE_MAX); /* it holds no more than ENTRY does */

    if (entry->secret)
        message_set (user, secret, BYTES (entry->secret));
    for (size_t i = 0; i < entry->n_machines; i++) {
        Dfs__UserKey *to =
            message_add (arena, user, keys, message_new (arena, user_key));

        to->key = entry->machines[i]->public_key;
        to->label = unless_empty (entry->machines[i]->label);
    }
    for (size_t i = 0; i < entry->n_grants; i++) {
        const Dfs__Doc__Grant *from = entry->grants[i];

        message_add (
            arena, user, grants,
            KEEP (arena,
                  MESSAGE (KeyGrant, key_grant,
                           .actions = key_actions_parse (from->permission,
                                                         strlen (from->permission)),
                           .path = unless_empty (from->dir),
                           .prefix = unless_empty (from->prefix), .s3 = from->s3)));
    }
    int rc = credentials_check_import (body, err);
    if (rc == 0 && entry->secret)
        rc = access_secret_check (entry->id ? entry->id : "", entry->secret,
                                  user->secret.len, err);
    if (rc == 0 && dfs)
        rc = credentials_submit (dfs, body, NULL, err);
    if (rc == 0 && dfs && entry->secret)
        rc = confirm_secret (dfs, entry->id, entry->secret, err);
    arena_destroy (&arena);
    return rc;
}

int credentials_import_one (dfs_t *dfs, json_t *key, dfs_error_t *err)
{
    codec_t codec = {arena_new (SIZE_MAX), &(dfs_error_t){0},
                     (char[CODEC_PLACE]){"key"}};
    const credential_t *entry =
        codec_decode (&codec, key, &dfs__doc__credential__descriptor);
    const int rc = codec.err->code ? fail_from (err, codec.err->code, codec.err)
                                   : import_entry (dfs, entry, err);

    arena_destroy (&codec.arena);
    return rc;
}

int credentials_check (const Dfs__Doc__Credentials *all, dfs_error_t *err)
{
    for (size_t i = 0; i < all->n_users + all->n_keys; i++) {
        const bool key = i >= all->n_users;
        const size_t k = key ? i - all->n_users : i;
        const credential_t *entry = key ? all->keys[k] : all->users[k];

        if ((!entry->owner == key
                 ? fail (err, DFS_EINVAL, "each key, and no user, has an owner")
                 : import_entry (NULL, entry, err)) < 0)
            return wrap (err, "credentials.%s[%zu]", key ? "keys" : "users", k);
    }
    return 0;
}

static int offer (dfs_t *dfs, const credential_t *entry, credentials_omitted_f *omitted,
                  void *arg, dfs_error_t *err)
{
    const int rc = import_entry (dfs, entry, err);

    if (!credentials_is_refusal (rc))
        return rc;
    report_omitted (entry, err->text, omitted, arg);
    return 0;
}

/* Each password and machine is sent alone, so that a conflict omits nothing else. */
int credentials_import (dfs_t *dfs, const Dfs__Doc__Credentials *all,
                        credentials_omitted_f *omitted, void *arg, dfs_error_t *err)
{
    int rc = credentials_check (all, err);

    for (size_t i = 0; rc == 0 && i < all->n_users; i++) {
        const credential_t *user = all->users[i];

        if (user->password)
            rc = offer (dfs,
                        &(credential_t){.name = user->name, .password = user->password},
                        omitted, arg, err);
        for (size_t k = 0; rc == 0 && k < user->n_machines; k++)
            rc = offer (dfs,
                        &(credential_t){.name = user->name,
                                        .n_machines = 1,
                                        .machines = &user->machines[k]},
                        omitted, arg, err);
    }
    for (size_t i = 0; rc == 0 && i < all->n_keys; i++)
        rc = offer (dfs, all->keys[i], omitted, arg, err);
    return rc;
}
