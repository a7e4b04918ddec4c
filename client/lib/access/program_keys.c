/* SPDX-License-Identifier: MPL-2.0 */
/* Creates, finds and revokes the keys of programs, and reads the settings of gateways.
 * A program gets either a key file in the key directory of the handle, or an access key
 * for S3. A new key file is saved before the cluster learns the key. Any thread may
 * call these functions. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/access/users.h"
#include "client/lib/dfs_people.h"
#include "client/lib/session/client.h"
#include "common/rng.h"
#include "msgs/auth/keys.h"

enum { ID_LEN = 20 };

/* Sets *UNSURE if the change failed but may still have been applied. */
static int change (dfs_t *dfs, Dfs__OpKeyEdit *body, bool *unsure, dfs_error_t *err)
{
    Dfs__Op op = DFS__OP__INIT;
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    op.op_case = DFS__OP__OP_KEY_EDIT;
    op.key_edit = body;
    rc = call_change (&call, &op, NULL, NULL, err);
    *unsure = call.unsure;
    call_end (&call);
    return rc;
}

static void make_id (char id[ID_LEN + 1])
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

int dfs_program_add (dfs_t *dfs, const char *name, const dfs_program_options_t *options,
                     dfs_access_t *access, dfs_error_t *err)
{
    static const dfs_program_options_t none = {0};
    Dfs__OpKeyEdit body = DFS__OP_KEY_EDIT__INIT;
    char id[ID_LEN + 1];
    keypair_t pair = {0};
    bool unsure = false;

    options = options ? options : &none;
    const char *dir = options->dir ? options->dir : "/";
    int rc = client_check (dfs, err);
    if (rc == 0)
        rc = keys_validate_user (name, err);
    if (rc == 0 && !options->access)
        rc = create_key_file (dfs, name, &pair, err);
    if (rc < 0)
        return rc;
    body.name = (char *)(uintptr_t)name;
    body.has_path = body.has_most = true;
    body.path = (ProtobufCBinaryData){strlen (dir), (uint8_t *)(uintptr_t)dir};
    body.most = options->most ? (Dfs__Right)options->most : DFS__RIGHT__RIGHT_WRITE;
    body.has_mount = body.mount = options->mount;
    body.owner = (char *)(uintptr_t)options->owner;
    if (options->access) {
        make_id (id);
        body.access = id;
    } else {
        body.has_key = true;
        body.key = (ProtobufCBinaryData){32, pair.public_key};
    }
    rc = change (dfs, &body, &unsure, err);
    if (rc < 0 && !options->access)
        users_discard_key (dfs, name, unsure, err);
    explicit_bzero (&pair, sizeof pair);
    return rc < 0 || !options->access ? rc : dfs_access_find (dfs, id, access, err);
}

int dfs_program_remove (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    Dfs__OpKeyEdit body = DFS__OP_KEY_EDIT__INIT;
    bool unsure;
    int rc = client_check (dfs, err);

    body.name = (char *)(uintptr_t)name;
    body.has_remove = body.remove = true;
    if (rc == 0)
        rc = change (dfs, &body, &unsure, err);
    if (rc == 0) /* delete the key file, if it is on this machine */
        keys_forget (dfs->cluster->keys_dir, "user", name);
    return rc;
}

int dfs_access_find (dfs_t *dfs, const char *id, dfs_access_t *access, dfs_error_t *err)
{
    Dfs__Users body = DFS__USERS__INIT;
    Dfs__Envelope env = DFS__ENVELOPE__INIT, *reply = NULL;

    *access = (dfs_access_t){0};
    body.access = (char *)(uintptr_t)id;
    env.body_case = DFS__ENVELOPE__BODY_USERS;
    env.users = &body;
    int rc = client_query (dfs, &env, &reply, err);
    if (rc == 0 && (reply->body_case != DFS__ENVELOPE__BODY_USERS_REPLY ||
                    !reply->users_reply->secret || reply->users_reply->n_paths != 1))
        rc = fail (err, DFS_EPROTO, "unexpected reply type from broker");
    if (rc == 0) {
        const Dfs__UsersReply *result = reply->users_reply;
        snprintf (access->id, sizeof access->id, "%s", id);
        snprintf (access->secret, sizeof access->secret, "%s", result->secret);
        access->dir =
            strndup ((const char *)result->paths[0].data, result->paths[0].len);
        access->right =
            result->has_right ? (enum dfs_right)result->right : DFS_RIGHT_NONE;
        assert (access->dir);
        explicit_bzero (result->secret, strlen (result->secret));
    }
    if (reply)
        dfs__envelope__free_unpacked (reply, NULL);
    return rc;
}

int dfs_setting_get (dfs_t *dfs, const char *path, const char *name, char **value,
                     dfs_error_t *err)
{
    Dfs__Users body = DFS__USERS__INIT;
    Dfs__Envelope env = DFS__ENVELOPE__INIT, *reply = NULL;

    *value = NULL;
    body.from = UINT32_MAX; /* an older broker then lists no users */
    body.has_from = body.has_settings_of = true;
    body.settings_of = (ProtobufCBinaryData){strlen (path), (uint8_t *)(uintptr_t)path};
    env.body_case = DFS__ENVELOPE__BODY_USERS;
    env.users = &body;
    int rc = client_query (dfs, &env, &reply, err);
    if (rc == 0 && reply->body_case != DFS__ENVELOPE__BODY_USERS_REPLY)
        rc = fail (err, DFS_EPROTO, "unexpected reply type from broker");
    for (size_t i = 0; rc == 0 && !*value && i < reply->users_reply->n_settings; i++) {
        const Dfs__Xattr *xattr = reply->users_reply->settings[i];
        if (xattr->value.len > 0 && xattr->name.len == strlen (name) &&
            memcmp (xattr->name.data, name, xattr->name.len) == 0) {
            *value = strndup ((const char *)xattr->value.data, xattr->value.len);
            assert (*value);
        }
    }
    if (reply)
        dfs__envelope__free_unpacked (reply, NULL);
    return rc;
}
