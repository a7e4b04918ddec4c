/* SPDX-License-Identifier: MPL-2.0 */
/* Creates, finds and revokes the keys of programs, and reads the settings of gateways.
 * A program gets either a key file in the key directory of the handle, or an access key
 * for S3. A new key file is saved before the cluster learns the key. Any thread may
 * call these functions. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/access/users.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/lib/session/client.h"
#include "common/memory.h"
#include "common/rng.h"
#include "msgs/auth/access_secret.h"
#include "msgs/auth/key_grant.h"
#include "msgs/auth/keys.h"
#include "msgs/auth/names.h"
#include "msgs/features.h"
#include "msgs/path.h"

enum { ID_LEN = PROGRAM_KEY_ID_LEN };

typedef struct outcome {
    bool unsure;    /* the change failed, but may still have been applied */
    bool other_key; /* as in OpResult */
} outcome_t;

static void note_result (void *outcome, const Dfs__OpResult *result)
{
    ((outcome_t *)outcome)->other_key = result->other_key;
}

/* Adds the grants of OPTIONS, which may be NULL, to BODY, and sends it. */
static int change (dfs_t *dfs, Dfs__OpKeyEdit body,
                   const dfs_program_options_t *options, outcome_t *outcome,
                   dfs_error_t *err)
{
    Dfs__KeyGrant grants[KEY_GRANTS_MAX], *list[KEY_GRANTS_MAX];

    body.grants = list;
    body.n_grants = options ? options->n_grants : 0;
    for (size_t i = 0; i < body.n_grants && i < KEY_GRANTS_MAX; i++) {
        dfs__key_grant__init (list[i] = &grants[i]);
        grants[i].actions = options->grants[i].actions;
        grants[i].path = (char *)(uintptr_t)options->grants[i].dir;
        grants[i].prefix = (char *)(uintptr_t)options->grants[i].prefix;
        grants[i].s3 = (char *)(uintptr_t)options->grants[i].s3;
    }
    const int rc = body.n_grants ? key_grant_check (&body, err) : 0;
    return rc < 0 ? rc
                  : client_change_with (dfs, OP_OF (key_edit, &body), note_result,
                                        outcome, &outcome->unsure, err);
}

void program_keys_make_id (char id[PROGRAM_KEY_ID_LEN + 1])
{
    static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
    uint8_t raw[ID_LEN];

    rng_secret (raw, sizeof raw);
    memcpy (id, "DFS", 3);
    for (size_t i = 3; i < ID_LEN; i++)
        id[i] = letters[raw[i] % 32];
    id[ID_LEN] = 0;
}

/* Generates and saves the key pair NAME. Fails if a key of that name exists. */
static int create_key_file (const dfs_t *dfs, const char *name, keypair_t *pair,
                            dfs_error_t *err)
{
    const cluster_t *cluster = dfs->cluster;
    keypair_t old;

    if (!cluster->secure)
        return fail (err, DFS_EINVAL,
                     "the cluster has 'security = none', so it does not authenticate "
                     "users or use keys");
    if (keys_load_public (cluster->keys_dir, "user", name, &old, NULL) == 0)
        return fail (err, DFS_EEXIST, "%s already contains a key named %s",
                     cluster->keys_dir, name);
    return keys_generate (pair) < 0
               ? fail (err, DFS_ESYS, "cannot generate a key pair")
               : keys_save (cluster->keys_dir, "user", name, pair, err);
}

static const dfs_program_options_t none = {0};

static Dfs__OpKeyEdit describe_key (const char *name,
                                    const dfs_program_options_t *options)
{
    const Dfs__Right most =
        options->most ? (Dfs__Right)options->most : DFS__RIGHT__RIGHT_WRITE;

    return *MESSAGE (OpKeyEdit, op_key_edit, .name = message_text (name),
                     .has_path = options->n_grants == 0,
                     .path = BYTES (options->dir ? options->dir : "/"),
                     .has_most = options->n_grants == 0, .most = most,
                     NONZERO (mount, options->mount),
                     .owner = message_text (options->owner),
                     NONZERO (expires_ns, options->expires_ns));
}

int dfs_program_add (dfs_t *dfs, const char *name, const dfs_program_options_t *options,
                     dfs_access_t *access, dfs_error_t *err)
{
    char id[ID_LEN + 1];
    keypair_t pair = {0};
    outcome_t outcome = {0};

    options = options ? options : &none;
    int rc = client_check (dfs, err);
    if (rc == 0)
        rc = keys_validate_user (name, err);
    if (rc == 0 && !options->access)
        rc = create_key_file (dfs, name, &pair, err);
    if (rc < 0)
        return rc;
    Dfs__OpKeyEdit body = describe_key (name, options);
    if (options->access) {
        program_keys_make_id (id);
        body.access = id;
    } else {
        body.has_key = true;
        body.key = (ProtobufCBinaryData){32, pair.public_key};
    }
    rc = change (dfs, body, options, &outcome, err);
    if (rc < 0 && !options->access)
        users_discard_key (dfs, name, outcome.unsure, err);
    explicit_bzero (&pair, sizeof pair);
    if (rc < 0 || !options->access)
        return rc;
    rc = dfs_access_find (dfs, id, access, err);
    char full[2 * KEY_USER]; /* the sender may have another key of this name */
    const bool other = options->owner && client_has_level (dfs, FEATURE_KEY_NAMES);
    snprintf (full, sizeof full, "%s%s%s", other ? options->owner : "",
              other ? "/" : "", name);
    if (rc < 0 && dfs_program_remove (dfs, full, &(dfs_error_t){0}) < 0)
        return wrap (err, "the key was created, but its secret is unavailable");
    return rc < 0 ? wrap (err, "cannot get the secret, so the key was removed again")
                  : 0;
}

int dfs_access_import (dfs_t *dfs, const char *name,
                       const dfs_program_options_t *options, const char *id,
                       const char *secret, dfs_error_t *err)
{
    Dfs__OpKeyEdit body = describe_key (name, options ? options : &none);
    int rc = keys_validate_user (name, err);

    if (rc == 0)
        rc = access_secret_check (id, secret, strlen (secret), err);
    body.access = (char *)(uintptr_t)id;
    body.has_secret = true;
    body.secret = (ProtobufCBinaryData){strlen (secret), (uint8_t *)(uintptr_t)secret};
    return rc < 0 ? rc : change (dfs, body, options, &(outcome_t){0}, err);
}

int dfs_program_invite (dfs_t *dfs, const char *name,
                        const dfs_program_options_t *options, char **invitation,
                        dfs_error_t *err)
{
    Dfs__OpKeyEdit body = describe_key (name, options ? options : &none);
    keypair_t pair = {0};
    int rc = client_check (dfs, err);

    *invitation = NULL;
    if (rc == 0 && options && options->access)
        rc = fail (err, DFS_EINVAL, "an invitation cannot deliver an S3 access key");
    if (rc == 0)
        rc = keys_validate_user (name, err);
    if (rc == 0)
        rc = keys_generate (&pair) < 0
                 ? fail (err, DFS_ESYS, "cannot generate a key pair")
                 : users_make_token (dfs->cluster, name, &pair, invitation, err);
    body.has_key = body.has_invite_ns = true;
    body.key = (ProtobufCBinaryData){32, pair.public_key};
    body.invite_ns = INVITATION_LIFETIME;
    if (rc == 0 && (rc = change (dfs, body, options, &(outcome_t){0}, err)) < 0) {
        free (*invitation);
        *invitation = NULL;
    }
    explicit_bzero (&pair, sizeof pair);
    return rc;
}

#define KEY_UPDATE(key, ...)                                                           \
    (*MESSAGE (OpKeyEdit, op_key_edit, .name = message_text (key),                     \
               WITH (update, true), __VA_ARGS__))

int dfs_program_set (dfs_t *dfs, const char *name, const char *owner,
                     uint64_t expires_ns, dfs_error_t *err)
{
    const Dfs__OpKeyEdit body =
        KEY_UPDATE (name, .owner = message_text (owner),
                    UNLESS (UINT64_MAX, expires_ns, expires_ns));

    if (!owner && expires_ns == UINT64_MAX)
        return fail (err, DFS_EINVAL, "give a new owner or a new expiry time");
    return change (dfs, body, NULL, &(outcome_t){0}, err);
}

int dfs_program_set_grants (dfs_t *dfs, const char *name, const dfs_key_grant_t *grants,
                            size_t n, dfs_error_t *err)
{
    const dfs_program_options_t options = {.grants = grants, .n_grants = n};

    return n ? change (dfs, KEY_UPDATE (name), &options, &(outcome_t){0}, err)
             : fail (err, DFS_EINVAL, "a key needs at least one grant");
}

int dfs_access_renew (dfs_t *dfs, const char *name, const char *id, const char *secret,
                      dfs_access_t *access, dfs_error_t *err)
{
    char generated[ID_LEN + 1];

    if (!id != !secret)
        return fail (err, DFS_EINVAL, "give both an ID and a secret, or neither");
    program_keys_make_id (generated);
    const Dfs__OpKeyEdit body = KEY_UPDATE (
        name, WITH (renew, true), .access = id ? message_text (id) : generated,
        .has_secret = secret != NULL, .secret = BYTES (secret));
    const int rc = change (dfs, body, NULL, &(outcome_t){0}, err);
    if (rc < 0 || id || dfs_access_find (dfs, generated, access, err) == 0)
        return rc;
    return wrap (err,
                 "the old secret is revoked, but the new one is unavailable; check "
                 "that the key has not expired, and renew it again");
}

int dfs_program_remove (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    Dfs__OpKeyEdit body = DFS__OP_KEY_EDIT__INIT;
    outcome_t outcome = {0};
    keypair_t local;
    int rc = client_check (dfs, err);

    body.name = (char *)(uintptr_t)name;
    body.has_remove = body.remove = true;
    if (rc < 0)
        return rc;
    /* The key files of a gateway are not its users'. A file can also belong to another
     * principal of this name, which the brokers report. */
    body.key = (ProtobufCBinaryData){32, local.public_key};
    body.has_key = !dfs->as && dfs->cluster->secure &&
                   keys_load_public (dfs->cluster->keys_dir, "user", names_short (name),
                                     &local, NULL) == 0;
    rc = change (dfs, body, NULL, &outcome, err);
    if (rc == 0 && body.has_key && !outcome.other_key)
        keys_forget (dfs->cluster->keys_dir, "user", names_short (name));
    return rc;
}

int dfs_access_lookup (dfs_t *dfs, const char *id, dfs_access_t *access,
                       dfs_credential_t *credential, dfs_error_t *err)
{
    SCOPED Dfs__UsersReply *result = NULL;
    int rc = client_ask (dfs, MESSAGE (Users, users, .access = message_text (id)),
                         &result, err);

    *access = (dfs_access_t){0};
    if (rc == 0 && (!result->secret || result->n_paths != 1))
        rc = fail_reply (err);
    if (rc == 0) {
        snprintf (credential->identity, sizeof credential->identity, "%s",
                  result->identity ? result->identity : id);
        snprintf (credential->secret, sizeof credential->secret, "%s", result->secret);
        snprintf (credential->acl_secret, sizeof credential->acl_secret, "%s",
                  result->acl_secret ? result->acl_secret : result->secret);
        access->dir =
            memory_strndup ((const char *)result->paths[0].data, result->paths[0].len);
        access->right =
            result->has_right ? (enum dfs_right)result->right : DFS_RIGHT_NONE;
        const Dfs__User *key = result->n_users == 1 ? result->users[0] : NULL;
        access->dir_right = key && key->has_most ? (uint64_t)key->most : access->right;
        access->actions = key && key->n_grants ? key->grants[0]->actions : 0;
        access->has_policy = key && key_grant_has_policy (key);
        access->owner = key ? key->owner : 0;
        explicit_bzero (result->secret, strlen (result->secret));
    }
    return rc;
}

int dfs_access_find (dfs_t *dfs, const char *id, dfs_access_t *access, dfs_error_t *err)
{
    dfs_credential_t credential;
    int rc = dfs_access_lookup (dfs, id, access, &credential, err);

    if (rc == 0 &&
        (!memccpy (access->id, id, 0, sizeof access->id) ||
         !memccpy (access->secret, credential.secret, 0, sizeof access->secret))) {
        free (access->dir);
        explicit_bzero (access, sizeof *access);
        rc = fail (err, DFS_ETOOBIG,
                   "the ID or secret of this access key needs dfs_access_lookup");
    }
    explicit_bzero (&credential, sizeof credential);
    return rc;
}

int dfs_object_may (dfs_t *dfs, const char *path, bool list, dfs_error_t *err)
{
    Dfs__Users body = DFS__USERS__INIT;
    char *name = memory_printf ("%s%s", path, list ? "/" OBJECT_PLAIN : "");

    *(list ? &body.may_list : &body.may_write) = name;
    const int rc = client_ask (dfs, &body, NULL, err);
    free (name);
    return rc;
}

int dfs_s3_may (dfs_t *dfs, const char *action, const char *bucket, const char *key,
                dfs_error_t *err)
{
    char *text = memory_printf ("%s:%s/%s", action, bucket, key);
    const int rc = client_ask (dfs, MESSAGE (Users, users, .may_s3 = text), NULL, err);

    free (text);
    return rc;
}

int dfs_setting_get (dfs_t *dfs, const char *path, const char *name, char **value,
                     dfs_error_t *err)
{
    SCOPED Dfs__UsersReply *reply = NULL;
    /* With this FROM, an older broker lists no users. */
    const int rc = client_ask (dfs,
                               MESSAGE (Users, users, WITH (from, UINT32_MAX),
                                        WITH (settings_of, BYTES (path))),
                               &reply, err);

    *value = NULL;
    for (size_t i = 0; rc == 0 && !*value && i < reply->n_settings; i++) {
        const Dfs__Xattr *xattr = reply->settings[i];
        if (xattr->value.len > 0 && xattr->name.len == strlen (name) &&
            memcmp (xattr->name.data, name, xattr->name.len) == 0) {
            *value = memory_strndup ((const char *)xattr->value.data, xattr->value.len);
        }
    }
    return rc;
}

typedef struct expiry_listener {
    int (*each) (uint32_t id, uint64_t expires_ns, void *arg);
    void *arg;
} expiry_listener_t;

static int report_expiries (const Dfs__UsersReply *page, void *arg)
{
    const expiry_listener_t *to = arg;
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < page->n_users; i++) {
        const Dfs__User *key = page->users[i];
        if (key->expires_ns && !key->removed)
            rc = to->each (key->id, key->expires_ns, to->arg);
    }
    return rc;
}

int dfs_program_expiries (dfs_t *dfs,
                          int (*each) (uint32_t id, uint64_t expires_ns, void *arg),
                          void *arg, dfs_error_t *err)
{
    expiry_listener_t to = {each, arg};

    return users_list_pages (dfs, true, report_expiries, &to, err);
}
