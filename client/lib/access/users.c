/* SPDX-License-Identifier: MPL-2.0 */
/* Lists, adds, invites, disables and removes users, and sets their quotas. Any thread
 * may call these functions, and the callbacks run in that thread. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/access/invitation.h"
#include "client/lib/access/users.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/lib/session/at.h"
#include "client/lib/session/client.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/auth/broker_list.h"
#include "msgs/auth/invitation.h"
#include "msgs/auth/key_grant.h"
#include "msgs/auth/keys.h"
#include "msgs/auth/names.h"
#include "msgs/auth/user_name.h"
#include "msgs/transport/envelope.h"

/* --- listing users --- */

static dfs_key_t key_of (const Dfs__UserKey *from)
{
    return (dfs_key_t){.label = from->label ? from->label : "",
                       .made_ns = from->made_ns,
                       .invitation = from->kind == DFS__KEY_KIND__KEY_INVITATION,
                       .ends_ns = from->ends_ns,
                       .used_ns = from->used_ns};
}

/* Returns the directory of the program key FROM, or NULL if PAGE has none for it. *I is
 * the index of the next path in PAGE, and is advanced. The caller frees the result. */
static char *dir_of (const Dfs__UsersReply *page, const Dfs__User *from, size_t *i)
{
    if (!from->has_dir || *i >= page->n_paths)
        return NULL;
    const ProtobufCBinaryData *path = &page->paths[(*i)++];
    return strndup (path->len ? (const char *)path->data : "", path->len);
}

static dfs_usage_t usage_of (const Dfs__UsersReply *page, uint32_t user)
{
    for (size_t i = 0; i < page->n_usages; i++) {
        const Dfs__Below *b = page->usages[i]->below;
        if (page->usages[i]->user == user)
            return (dfs_usage_t){.bytes = b->bytes,
                                 .files = b->files,
                                 .quota_bytes = b->quota_bytes,
                                 .quota_files = b->quota_files};
    }
    return (dfs_usage_t){0};
}

typedef struct listed_user {
    dfs_user_t user;
    bool self, remote;
    const char *external;
} listed_user_t;

bool dfs_user_is_self (const dfs_user_t *user)
{
    return ((const listed_user_t *)user)->self;
}

bool dfs_user_is_remote (const dfs_user_t *user)
{
    return ((const listed_user_t *)user)->remote;
}

const char *dfs_user_external (const dfs_user_t *user)
{
    return ((const listed_user_t *)user)->external;
}

static int report_user (const Dfs__User *from, const char *dir, bool self,
                        const dfs_usage_t *usage,
                        int (*each) (const dfs_user_t *user, void *arg), void *arg)
{
    dfs_key_t *keys = memory_calloc (from->n_keys + 1, sizeof *keys);
    size_t n = 0;

    if (from->has_key)
        keys[n++] = (dfs_key_t){.label = ""};
    for (size_t i = 0; i < from->n_keys; i++)
        keys[n++] = key_of (from->keys[i]);
    const dfs_user_t user = {
        .name = from->name,
        .id = from->id,
        .admin = from->admin,
        .disabled = from->disabled,
        .removed = from->removed,
        .group = from->group,
        .members = from->members,
        .n_members = from->n_members,
        .owner = from->owner,
        .dir = dir,
        .most = from->has_most ? (enum dfs_right)from->most : DFS_RIGHT_NONE,
        .access = from->access,
        .mount = from->mount,
        .usage = *usage,
        .password = from->web && from->web->password,
        .invited = from->web && from->web->invited_until_ns > clock_wall (),
        .gateway = from->gateway,
        .keys = keys,
        .n_keys = n};
    const listed_user_t listed = {user, self, from->has_origin, from->external};
    int rc = each (&listed.user, arg);
    free (keys);
    return rc;
}

int users_list_pages (dfs_t *dfs, bool keys, users_page_f *on_page, void *arg,
                      dfs_error_t *err)
{
    return users_request_pages (dfs, *MESSAGE (Users, users, NONZERO (keys, keys)),
                                on_page, arg, err);
}

int users_request_pages (dfs_t *dfs, Dfs__Users body, users_page_f *on_page, void *arg,
                         dfs_error_t *err)
{
    for (;;) {
        SCOPED Dfs__UsersReply *page = NULL;
        int rc = client_ask (dfs, &body, &page, err);

        if (rc < 0 || (rc = on_page (page, arg)) || !page->more || page->n_users == 0)
            return rc;
        message_set (&body, from, page->users[page->n_users - 1]->id);
    }
}

typedef struct listener {
    int (*each) (const dfs_user_t *user, void *arg);
    void *arg;
    const char *self; /* for older brokers, which do not identify the sender */
} listener_t;

static int report_page (const Dfs__UsersReply *page, void *arg)
{
    const listener_t *to = arg;
    size_t n_dirs = 0;
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < page->n_users; i++) {
        char *dir = dir_of (page, page->users[i], &n_dirs);
        const dfs_usage_t usage = usage_of (page, page->users[i]->id);
        const Dfs__User *user = page->users[i];
        const bool self = page->has_asker
                              ? user->id == page->asker
                              : !user->removed && strcmp (user->name, to->self) == 0;
        rc = report_user (user, dir, self, &usage, to->each, to->arg);
        free (dir);
    }
    return rc;
}

int dfs_users (dfs_t *dfs, int (*each) (const dfs_user_t *user, void *arg), void *arg,
               dfs_error_t *err)
{
    listener_t to = {each, arg, dfs ? dfs->user : ""};

    return users_list_pages (dfs, false, report_page, &to, err);
}

typedef struct key_listener {
    int (*each) (const dfs_program_key_t *key, void *arg);
    void *arg;
} key_listener_t;

static int report_keys (const Dfs__UsersReply *page, void *arg)
{
    const key_listener_t *to = arg;
    size_t n_dirs = 0;
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < page->n_users; i++) {
        const Dfs__User *from = page->users[i];
        const Dfs__KeyOrigin *origin = from->created_on;
        char *dir = dir_of (page, from, &n_dirs);
        dfs_key_grant_t grants[KEY_GRANTS_MAX];
        Dfs__KeyGrant grant;
        dfs_program_key_t key = {
            .name = from->owner == page->asker ? names_short (from->name) : from->name,
            .access = from->access,
            .id = from->id,
            .owner = from->owner,
            .grants = grants,
            .expires_ns = from->expires_ns,
            .created_on = origin ? origin->label : NULL,
            .created_by = origin ? origin->user : 0,
            .created_in_web = origin && origin->has_login};

        while (key.n_grants < KEY_GRANTS_MAX &&
               key_grant_at (from, key.n_grants, &grant))
            grants[key.n_grants++] = (dfs_key_grant_t){
                grant.path ? grant.path : dir, grant.prefix, grant.actions, grant.s3};
        if (dir && key.n_grants && !from->removed)
            rc = to->each (&key, to->arg);
        free (dir);
    }
    return rc;
}

int dfs_program_keys (dfs_t *dfs, int (*each) (const dfs_program_key_t *key, void *arg),
                      void *arg, dfs_error_t *err)
{
    return users_list_pages (dfs, false, report_keys, &(key_listener_t){each, arg},
                             err);
}

/* --- changing users --- */

void users_discard_key (const dfs_t *dfs, const char *name, bool unsure,
                        dfs_error_t *err)
{
    const char *dir = dfs->cluster->keys_dir;

    if (!unsure)
        keys_forget (dir, "user", name);
    else if (err) {
        dfs_error_t why = *err;
        fail (err, why.code,
              "%.400s; the key of %s is kept in %.300s in case the request succeeded",
              why.text, name, dir);
    }
}

/* The token contains the broker addresses that this machine uses. */
int invitation_make_token (const cluster_t *cluster, Dfs__Invitation *invitation,
                           char **token, dfs_error_t *err)
{
    broker_list_t known = {0};
    size_t n = 0;

    broker_list_load (&known, cluster);
    while (n < known.n && !known.all[n].retired)
        n++;
    Dfs__InvitedBroker *brokers = memory_calloc (n + 1, sizeof *brokers);
    Dfs__InvitedBroker **list = memory_calloc (n + 1, sizeof *list);
    keypair_t *keys = memory_calloc (n + 1, sizeof *keys);
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < n; i++) {
        const cluster_node_t node = broker_list_node (&known.all[i]), *from = &node;
        uint16_t port = 0;
        rc = cluster_broker_port (cluster, from, 0, &port, err);
        if (rc == 0)
            rc = broker_list_key (&known.all[i], cluster, keys[i].public_key, err);
        dfs__invited_broker__init (&brokers[i]);
        brokers[i].name = from->name;
        brokers[i].host = from->host;
        brokers[i].port = port;
        brokers[i].key = (ProtobufCBinaryData){32, keys[i].public_key};
        list[i] = &brokers[i];
    }
    invitation->cluster_id.data = (uint8_t *)(uintptr_t)cluster->id;
    invitation->cluster_id.len = sizeof cluster->id;
    invitation->cluster = cluster->name;
    invitation->brokers = list;
    invitation->n_brokers = n;
    if (rc == 0)
        *token = invitation_encode (invitation);
    broker_list_clear (&known);
    free (brokers);
    free (list);
    free (keys);
    return rc;
}

int users_make_token (const cluster_t *cluster, const char *user, const keypair_t *pair,
                      char **token, dfs_error_t *err)
{
    Dfs__Invitation invitation = DFS__INVITATION__INIT;

    invitation.user = (char *)(uintptr_t)user;
    invitation.secret.data = (uint8_t *)(uintptr_t)pair->secret_key;
    invitation.secret.len = 32;
    return invitation_make_token (cluster, &invitation, token, err);
}

/* Produces the key that the cluster will register: the public key in OPTIONS, a new key
 * that is saved on this machine, or the key of a new invitation *TOKEN. */
static int make_key (const dfs_t *dfs, const char *name,
                     const dfs_user_options_t *options, keypair_t *pair, char **token,
                     dfs_error_t *err)
{
    const cluster_t *cluster = dfs->cluster;

    if (options->key)
        return keys_text_to_raw (options->key, pair->public_key) == 0
                   ? 0
                   : fail (err, DFS_EINVAL, "'%.60s' is not a valid public key",
                           options->key);
    if (keys_generate (pair) < 0)
        return fail (err, DFS_ESYS, "cannot generate a key pair");
    return options->here ? keys_save (cluster->keys_dir, "user", name, pair, err)
                         : users_make_token (cluster, name, pair, token, err);
}

static int add (dfs_t *dfs, const char *name, Dfs__UserStep step,
                const dfs_user_options_t *options, char **token, dfs_error_t *err)
{
    static const dfs_user_options_t none = {0};
    /* The machine of a program key OWNER/NAME knows it as NAME. */
    const char *local = step == DFS__USER_STEP__USER_INVITE ? names_short (name) : name;
    keypair_t pair, old;
    bool unsure = false;
    int rc = client_check (dfs, err);

    *token = NULL;
    if (!options)
        options = &none;
    if (rc == 0)
        rc = user_name_check (local, USER_NAME_EXTERNAL, err);
    if (rc == 0 && !dfs->cluster->secure)
        rc = fail (err, DFS_EINVAL,
                   "the cluster has 'security = none', so it does not authenticate "
                   "users or use keys");
    if (rc == 0 && options->here &&
        keys_load_public (dfs->cluster->keys_dir, "user", local, &old, NULL) == 0)
        rc = fail (err, DFS_EEXIST, "%s already contains a key for user %s",
                   dfs->cluster->keys_dir, local);
    if (rc == 0)
        rc = make_key (dfs, local, options, &pair, token, err);
    if (rc < 0)
        return rc;
    const Dfs__Op *op =
        OP (user_edit, .name = message_text (name), .step = step,
            WITH (key, DATA (pair.public_key, 32)), NONZERO (admin, options->admin),
            NONZERO (gateway, options->gateway), .has_for_ns = *token != NULL,
            .for_ns = options->for_ns ? options->for_ns : INVITATION_LIFETIME);
    rc = client_change_with (dfs, op, NULL, NULL, &unsure, err);
    explicit_bzero (&pair, sizeof pair);
    if (rc < 0) {
        free (*token);
        *token = NULL;
        if (options->here)
            users_discard_key (dfs, local, unsure, err);
    }
    return rc;
}

int dfs_user_add (dfs_t *dfs, const char *name, const dfs_user_options_t *options,
                  char **invitation, dfs_error_t *err)
{
    return add (dfs, name, DFS__USER_STEP__USER_ADD, options, invitation, err);
}

int dfs_user_invite (dfs_t *dfs, const char *name, const dfs_user_options_t *options,
                     char **invitation, dfs_error_t *err)
{
    return add (dfs, name, DFS__USER_STEP__USER_INVITE, options, invitation, err);
}

int dfs_user_disable (dfs_t *dfs, const char *name, bool disable, dfs_error_t *err)
{
    return client_change (
        dfs, disable ? USER_EDIT (name, DISABLE) : USER_EDIT (name, ENABLE), err);
}

int dfs_user_remove (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    return client_change (dfs, USER_EDIT (name, REMOVE), err);
}

static int forget (dfs_t *dfs, const char *name, const char *machine, bool keep_keys,
                   dfs_error_t *err)
{
    return client_change (dfs,
                          USER_EDIT (name, FORGET, NONZERO (keep_keys, keep_keys),
                                     .label = *machine ? message_text (machine) : NULL),
                          err);
}

int dfs_user_forget (dfs_t *dfs, const char *name, const char *machine,
                     dfs_error_t *err)
{
    return forget (dfs, name, machine, false, err);
}

int dfs_user_retire (dfs_t *dfs, const char *name, const char *machine,
                     dfs_error_t *err)
{
    return forget (dfs, name, machine, true, err);
}

int users_commit_hmac (dfs_t *dfs, uint64_t id, dfs_error_t *err)
{
    return client_change (dfs, USER_EDIT (KEYS_EVERYONE, FORGET, WITH (hmac_id, id)),
                          err);
}

int dfs_user_quota (dfs_t *dfs, const char *name, uint64_t bytes, uint64_t files,
                    dfs_error_t *err)
{
    return client_change (dfs,
                          OP (quota_set, .who = message_text (name),
                              .path = BYTES ("/"), UNLESS (UINT64_MAX, bytes, bytes),
                              UNLESS (UINT64_MAX, files, files)),
                          err);
}

int dfs_at_chown (dfs_t *dfs, dfs_at_t at, const char *owner, dfs_error_t *err)
{
    return at_change (dfs, OP (setattr, AT (path, at), .owner = message_text (owner)),
                      err);
}
