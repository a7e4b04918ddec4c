/* SPDX-License-Identifier: MPL-2.0 */
/* Validates the write requests of clients, on the reactor thread. A Change request goes
 * to pending.h and becomes log entries. A Place request goes to the core, which chooses
 * workers for the chunks. */
#include <ctype.h>
#include <string.h>

#include "broker/links/clients/feed.h"
#include "broker/links/clients/frontend.h"
#include "broker/links/clients/login.h"
#include "broker/links/conditions/node_file_servers.h"
#include "broker/links/limits/throttle.h"
#include "broker/links/membership/registry.h"
#include "broker/links/proposals/pending.h"
#include "broker/links/transport/reply.h"
#include "common/hash/digest.h"
#include "msgs/auth/access_secret.h"
#include "msgs/auth/account.h"
#include "msgs/auth/credentials.h"
#include "msgs/auth/key_grant.h"
#include "msgs/auth/names.h"
#include "msgs/check.h"
#include "msgs/features.h"
#include "msgs/public_grant.h"
#include "msgs/xattr_set.h"
#include "msgs/health/condition.h"
#include "msgs/operation.h"
#include "msgs/retention.h"
#include "msgs/test_chunk.h"

#define REQUESTS_MAX 256
#define CHUNK_MAX    (64 * MIB)

/* --- the column `admit` of the table of operations --- */

typedef struct admission {
    links_t *links;
    const session_t *session;
    job_t *job;
} admission_t;

#define admit_all(self, body, err) DFS_OK
#define admit_file_server(self, body, err)                                             \
    node_file_servers_admit ((self)->links, (self)->job->out, body)
#define admit_dir_key(self, body, err)                                                 \
    frontend_keys_prepare ((self)->links, (self)->job, body, err)

static int check_secure (const admission_t *self, dfs_error_t *err)
{
    return self->links->config.cluster->secure
               ? DFS_OK
               : fail (err, DFS_EINVAL,
                       "cannot manage users or keys: the cluster has 'security = "
                       "none', so it does not authenticate clients");
}

/* Keeps a chosen secret out of the log and the backups. */
static int encrypt_secret (const admission_t *self, const char *id,
                           ProtobufCBinaryData *secret, dfs_error_t *err)
{
    if (access_secret_check (id ? id : "", secret->data, secret->len, err) < 0)
        return err->code;
    uint8_t *stored = arena_need (self->job->out, ACCESS_ENCRYPTED_LEN);
    access_secret_encrypt (self->links->config.handle_key, secret, stored);
    *secret = (ProtobufCBinaryData){ACCESS_ENCRYPTED_LEN, stored};
    return DFS_OK;
}

/* Are these the grants of a policy that the level in force cannot store? */
#define TOO_NEW(key)                                                                   \
    ((key) && (key)->n_grants > 0 && key_policy_is_text ((key)->grants[0]->s3) &&      \
     self->links->level < FEATURE_STATEMENTS)

/* A gateway must not obtain credentials through the web session of an administrator. */
static int admit_credentials (const admission_t *self, Dfs__OpCredentials *request,
                              dfs_error_t *err)
{
    Dfs__User *given = request->principal;

    if (self->session->acts_for)
        return fail (err, DFS_EPERM, "a gateway cannot export or import credentials");
    if (TOO_NEW (given))
        return fail (err, DFS_EVERSION, KEY_POLICY_LEVEL);
    if (credentials_check_import (request, err) < 0)
        return err->code;
    return given && given->has_secret
               ? encrypt_secret (self, given->access, &given->secret, err)
               : DFS_OK;
}

/* Returns the machine or the web session from which the request comes. */
static Dfs__KeyOrigin *origin_of (const admission_t *self)
{
    const session_t *session = self->session;
    const Dfs__WebSession *web =
        account_session (registry_user_by_id (self->links->registry, session->acts_for),
                         session->login_id, links_log_time (self->links));
    const uint8_t *machine = !session->acts_for              ? session->key
                             : !session->login_recorded      ? session->login_key
                             : web && web->machine.len == 32 ? web->machine.data
                                                             : NULL;
    Dfs__KeyOrigin *origin = message_new (self->job->out, key_origin);

    message_tell (origin, login, session->login_id);
    if ((origin->has_machine = machine != NULL))
        origin->machine = (ProtobufCBinaryData){
            32, memcpy (arena_need (self->job->out, 32), machine, 32)};
    return origin;
}

static int admit_key_edit (const admission_t *self, Dfs__OpKeyEdit *edit,
                           dfs_error_t *err)
{
    const registry_t *registry = self->links->registry;

    edit->created_on = self->links->level >= FEATURE_KEY_ORIGINS && !edit->remove &&
                               !edit->update && self->links->config.cluster->secure
                           ? origin_of (self)
                           : NULL;
    if (TOO_NEW (edit))
        return fail (err, DFS_EVERSION, KEY_POLICY_LEVEL);
    if (edit->n_grants > 0 && key_grant_check (edit, err) < 0)
        return err->code;
    if (edit->has_key && check_secure (self, err) < 0)
        return err->code;
    if (edit->has_secret && encrypt_secret (self, edit->access, &edit->secret, err) < 0)
        return err->code;
    if (edit->most == DFS__RIGHT__RIGHT_MANAGE &&
        self->links->level < FEATURE_MANAGE_KEYS)
        return fail (err, DFS_EVERSION,
                     "a key with the manage permission needs format level %d: run "
                     "'dfs-client admin upgrade'",
                     FEATURE_MANAGE_KEYS);
    if (!edit->update || !edit->owner || self->links->level >= FEATURE_REISSUED_KEYS)
        return DFS_OK;
    if (names_is_download_link (names_short (edit->name)))
        return fail (err, DFS_EPERM,
                     "a link cannot change its owner: revoke it, and create a new one");
    /* The key would keep its secret. The name may stand for any key that shares it. */
    for (size_t i = 0; i < registry->directory->n_users; i++) {
        const Dfs__User *key = registry->directory->users[i];

        if (!key->owner || key->removed ||
            strcmp (names_short (key->name), names_short (edit->name)) != 0)
            continue;
        const Dfs__User *owner = registry_user_by_id (registry, key->owner);
        if (!owner || !owner->admin || owner->disabled)
            return fail (err, DFS_EVERSION,
                         "a new owner for this key needs format level %d: run "
                         "'dfs-client admin upgrade'",
                         FEATURE_REISSUED_KEYS);
    }
    return DFS_OK;
}

static int admit_user_edit (const admission_t *self, const Dfs__OpUserEdit *edit,
                            dfs_error_t *err)
{
    if (check_secure (self, err) < 0)
        return err->code;
    /* The ID of a key that no broker has would stop them all. */
    if (edit->has_hmac_id && edit->hmac_id != self->links->config.hmac_id)
        return fail (err, DFS_ECONFLICT, "the leader, %s, has another cluster-hmac",
                     self->links->config.broker->name);
    if (self->links->level < FEATURE_UNINVITE &&
        edit->step == DFS__USER_STEP__USER_FORGET && edit->label &&
        strcmp (edit->label, NAMES_INVITATIONS) == 0)
        return fail (err, DFS_EVERSION,
                     "revoking an invitation needs format level %d: run 'dfs-client "
                     "admin upgrade', or disable the user until the invitation expires",
                     FEATURE_UNINVITE);
    return DFS_OK;
}

static int admit_account (const admission_t *self, Dfs__OpAccount *request,
                          dfs_error_t *err)
{
    if (request->step == DFS__ACCOUNT_STEP__ACCOUNT_INVITE &&
        check_secure (self, err) < 0)
        return err->code;
    return login_admit (self->links, self->session, self->job, request, err);
}

static int admit_join (const admission_t *self, const Dfs__OpJoin *join,
                       dfs_error_t *err)
{
    return self->session->invited && join->invitation.len == 32 &&
                   memcmp (join->invitation.data, self->session->key, 32) == 0
               ? DFS_OK
               : fail (err, DFS_EPERM, "joining requires a valid invitation token");
}

/* Converts the code to upper case. A leader of a later release may have accepted a code
 * that this one does not know, so any code can be unmuted. */
static int admit_mute (const admission_t *self, Dfs__OpMute *mute, dfs_error_t *err)
{
    (void)self;
    for (char *c = mute->code; *c; c++)
        *c = (char)toupper ((unsigned char)*c);
    const condition_kind_t *kind = condition_find (mute->code);
    if (mute->duration_ns > 0 && !kind)
        return fail (err, DFS_EINVAL,
                     "no condition has this code: 'dfs-client status' shows the codes "
                     "of the current conditions");
    if (kind == &condition_kinds[COND_CLUSTER_UNREACHABLE])
        return fail (err, DFS_EINVAL,
                     "this condition cannot be muted, because the cluster itself "
                     "stores the mutes");
    if (kind && kind->severity == SEVERITY_OK)
        return fail (
            err, DFS_EINVAL,
            "this condition cannot be muted, because it is advice and raises no alarm");
    return DFS_OK;
}

/* Refuses a lock in MODE that would last for PERIOD, if it exceeds the limit. */
static int check_period (const admission_t *self, Dfs__RetentionMode mode,
                         uint64_t period, dfs_error_t *err)
{
    return retention_check_period (
        mode, period, self->links->config.cluster->compliance_lock_max_ns, err);
}

static int check_new_lock (const admission_t *self, const Dfs__ObjectLock *lock,
                           dfs_error_t *err)
{
    if (!lock || !lock->has_mode)
        return DFS_OK;
    const uint64_t now = links_log_time (self->links);

    return check_period (self, lock->mode,
                         lock->until_ns > now ? lock->until_ns - now : 0, err);
}

#define admit_new_version(self, body, err) check_new_lock (self, (body)->lock, err)

static int admit_object_lock (const admission_t *self, const Dfs__OpObjectLock *request,
                              dfs_error_t *err)
{
    const Dfs__ObjectLock lock = retention_requested (request);

    return check_new_lock (self, &lock, err);
}

/* The rules carry the length of their day, so that all brokers compute the same times.
 */
static int admit_bucket (const admission_t *self, Dfs__OpBucket *request,
                         dfs_error_t *err)
{
    const Dfs__DefaultRetention *retention = request->retention;

    if (request->lifecycle)
        message_set (request->lifecycle, day_ns,
                     self->links->config.cluster->lifecycle_day_ns);
    return retention
               ? check_period (self, retention->mode, retention_period (retention), err)
               : DFS_OK;
}

/* Other files may share a carried chunk, so its bytes must match their digest. */
static int check_carried (const operation_content_t *content, dfs_error_t *err)
{
    const Dfs__Extent *extent;
    uint8_t digest[DIGEST_LEN];
    size_t hashed = 0;

    for (size_t i = 0; (extent = content_extent (content, i)); i++) {
        if (!extent->carried || extent->kind != DFS__EXTENT_KIND__EXTENT_CHUNK)
            continue;
        const Dfs__InlineData *sent =
            inline_data_find (content->data, content->n_data, extent->digest.data);
        if (!sent || sent->data.len != extent->chunk_length)
            return fail (err, DFS_EPROTO, "extent %zu lacks the chunk that it carries", i);
        for (; hashed < content->n_data; hashed++) {
            sent = content->data[hashed];
            digest_sha256 (sent->data.data, sent->data.len, digest);
            if (memcmp (digest, sent->digest.data, sizeof digest) != 0)
                return fail (err, DFS_EPROTO, "carried data does not match its SHA-256");
        }
    }
    return DFS_OK;
}

/* Performs the checks that depend on the session or the configuration. Permissions are
 * checked when the entry is applied. */
static int admit_op (const admission_t *self, Dfs__Op *op, dfs_error_t *err)
{
    const operation_content_t data = operation_content (op);

    if (self->session->invited && op->op_case != DFS__OP__OP_JOIN)
        return fail (err, DFS_EPERM, ONLY_JOIN_TEXT);
    if (data.needs_key &&
        frontend_keys_check_data (self->links, self->job, data.key_checked,
                                  data.encrypted, err) < 0)
        return err->code;
    if (check_carried (&data, err) < 0)
        return err->code;
#define ADMIT(NAME, field, level, sender, check, admit, ...)                           \
    case DFS__OP__OP_##NAME:                                                           \
        return admit (self, op->field, err);
    switch (op->op_case) {
        OPERATION_TABLE (ADMIT)
    default:
        return DFS_EPROTO; /* check_op has refused it */
    }
}

/* The lower format levels would store the path that follows a public ACL. */
static void trim_public_acl (const Dfs__Op *op)
{
    const Dfs__OpSetattr *set = op->op_case == DFS__OP__OP_SETATTR  ? op->setattr
                                : op->op_case == DFS__OP__OP_COMMIT ? op->commit->set
                                                                    : NULL;

    for (size_t i = 0; set && i < set->n_xattrs; i++) {
        ProtobufCBinaryData *value = &set->xattrs[i]->value;
        const uint8_t *path =
            value->len && xattr_has_name (set->xattrs[i], PUBLIC_ACL_XATTR)
                ? memmem (value->data, value->len, " /", 2)
                : NULL;
        if (path)
            value->len = (size_t)(path - value->data);
    }
}

/* --- requests --- */

int frontend_change (links_t *self, conn_t *conn, job_t *job)
{
    const Dfs__Change *message = job->env->change;
    uint64_t done_below = message->done_below;

    if (message->n_requests == 0 || message->n_requests > REQUESTS_MAX)
        return fail (&job->err, DFS_EPROTO,
                     "invalid Change message: the number of requests is out of range");
    for (size_t i = 0; i < message->n_requests; i++)
        if (message->requests[i]->request == 0)
            return fail (&job->err, DFS_EPROTO,
                         "invalid Change message: a request has the number 0");
    for (size_t i = 0; i < message->n_requests; i++) {
        const Dfs__Request *request = message->requests[i];
        dfs_error_t err;

        int rc = check_op (request->op, false, &err);
        if (rc < 0)
            links_log_dropped (self, "front", &job->from, err.text);
        else
            rc = admit_op (&(admission_t){self, conn->session, job}, request->op, &err);
        if (rc == DFS_OK && self->level < FEATURE_PUBLIC_RECORDS)
            trim_public_acl (request->op);
        if (request->op->op_case == DFS__OP__OP_LOCK) /* the client may wait for it */
            feed_add_inode (conn, request->op->lock->inode);
        if (rc == DFS_OK)
            pending_request (self, conn->session, job, request, done_below);
        else
            pending_refuse (self, conn->session, job, request->request, &err);
    }
    return DFS_OK;
}

static int parse_item (const Dfs__PlaceItem *in, bool test, event_place_item_t *out,
                       dfs_error_t *err)
{
    int rc = check_copykey (in->key, &out->key, err);

    if (rc < 0)
        return rc;
    if (in->length == 0 || in->length > CHUNK_MAX)
        return fail (err, DFS_EPROTO,
                     "invalid Place request: the length of a chunk is out of range");
    if (test != (out->key.domain == TEST_CHUNK_DOMAIN))
        return fail (err, DFS_EPROTO,
                     "invalid Place request: only a test chunk names its worker");
    out->length = in->length;
    out->unsendable = in->unsendable;
    for (size_t i = 0; i < in->n_avoid && i < CORE_AVOID; i++)
        out->avoid[out->n_avoid++] = in->avoid[i];
    return DFS_OK;
}

int frontend_place (links_t *self, conn_t *conn, job_t *job)
{
    const Dfs__Place *message = job->env->place;
    event_place_item_t *items;
    const bool test = message->test_worker != 0;
    uint32_t user = conn->session->user;
    const rate_account_t *account = throttle_account (self, conn->session);

    if (message->n_items == 0 || message->n_items > CORE_PLACE_ITEMS)
        return fail (&job->err, DFS_EPROTO,
                     "invalid Place request: the number of items is out of range");
    if (!test && frontend_keys_check_data (self, job, message->keys_checked,
                                           message->encrypted, &job->err) < 0)
        return job->err.code;
    items = links_alloc (self, message->n_items * sizeof *items);
    for (size_t i = 0; i < message->n_items; i++)
        if (parse_item (message->items[i], test, &items[i], &job->err) < 0)
            return job->err.code;
    event_t event = {
        .type = EVENT_PLACE,
        .u.place = {.session = job->session,
                    .seq = job->env->seq,
                    .upload = message->upload,
                    .prove = registry_must_send_chunks (self->registry, user),
                    .test_worker = message->test_worker,
                    .look = message->look,
                    .user = account->share,
                    .weight = account->weight,
                    .policy = message->policy,
                    .items = items,
                    .n = message->n_items}};
    links_step (self, &event);
    return DFS_OK;
}
