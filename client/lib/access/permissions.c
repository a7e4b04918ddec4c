/* SPDX-License-Identifier: MPL-2.0 */
/* Sets and queries permissions, edits groups, and reads the audit log. Any thread may
 * call these functions, and the callbacks run in that thread. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/lib/session/at.h"
#include "client/lib/session/client.h"
#include "common/memory.h"

static int change (dfs_t *dfs, const Dfs__Op *op, dfs_error_t *err)
{
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = call_change (&call, op, NULL, NULL, err);
    call_end (&call);
    return rc;
}

static Dfs__OpShare share_at (const char *path)
{
    Dfs__OpShare body = DFS__OP_SHARE__INIT;

    body.path.data = (uint8_t *)(uintptr_t)path;
    body.path.len = strlen (path);
    return body;
}

int dfs_share (dfs_t *dfs, const char *path, const char *who, enum dfs_right right,
               dfs_error_t *err)
{
    Dfs__OpShare body = share_at (path);
    Dfs__Op op = DFS__OP__INIT;

    body.who = (char *)(uintptr_t)who;
    body.has_right = right != DFS_RIGHT_NONE;
    body.right = (Dfs__Right)right;
    op.op_case = DFS__OP__OP_SHARE;
    op.share = &body;
    return change (dfs, &op, err);
}

int dfs_share_private (dfs_t *dfs, const char *path, bool is_private, dfs_error_t *err)
{
    Dfs__OpShare body = share_at (path);
    Dfs__Op op = DFS__OP__INIT;

    body.has_closed = true;
    body.closed = is_private;
    op.op_case = DFS__OP__OP_SHARE;
    op.share = &body;
    return change (dfs, &op, err);
}

int dfs_enforce_modes (dfs_t *dfs, const char *path, bool enforce, dfs_error_t *err)
{
    Dfs__OpShare body = share_at (path);
    Dfs__Op op = DFS__OP__INIT;

    body.has_enforce_modes = true;
    body.enforce_modes = enforce;
    op.op_case = DFS__OP__OP_SHARE;
    op.share = &body;
    return change (dfs, &op, err);
}

typedef struct listed_grant {
    dfs_grant_t grant;
    uint32_t holder;
} listed_grant_t;

uint32_t grant_holder_id (const dfs_grant_t *grant)
{
    return ((const listed_grant_t *)grant)->holder;
}

int dfs_rights (dfs_t *dfs, const char *path, const char *who, dfs_rights_t *rights,
                int (*each) (const dfs_grant_t *grant, void *arg), void *arg,
                dfs_error_t *err)
{
    Dfs__Rights body = DFS__RIGHTS__INIT;
    Dfs__Envelope env = DFS__ENVELOPE__INIT, *reply = NULL;

    body.path.data = (uint8_t *)(uintptr_t)path;
    body.path.len = strlen (path);
    body.who = (char *)(uintptr_t)who;
    env.body_case = DFS__ENVELOPE__BODY_RIGHTS;
    env.rights = &body;
    int rc = client_query (dfs, &env, &reply, err);
    if (rc == 0 && reply->body_case != DFS__ENVELOPE__BODY_RIGHTS_REPLY)
        rc = fail (err, DFS_EPROTO, "unexpected reply type from broker");
    const Dfs__RightsReply *result = rc == 0 ? reply->rights_reply : NULL;
    if (result)
        *rights = (dfs_rights_t){
            .right = result->has_right ? (enum dfs_right)result->right : DFS_RIGHT_NONE,
            .admin = result->admin,
            .is_private = result->closed,
            .in_mirror = result->in_mirror,
            .open_to_mounts = result->open_to_mounts,
            .enforces_modes = result->enforce_modes,
            .modes_apply = result->modes_apply,
            .is_public = result->publisher != NULL};
    for (size_t i = 0; result && each && rc == 0 && i < result->n_rows; i++) {
        const Dfs__RightsRow *row = result->rows[i];
        const dfs_grant_t grant = {.who = row->who,
                                   .right = (enum dfs_right)row->right,
                                   .by = row->by ? row->by : "",
                                   .time_ns = row->time_ns,
                                   .counts = row->counts};
        rc = each (&(listed_grant_t){grant, row->id}.grant, arg);
    }
    if (reply)
        dfs__envelope__free_unpacked (reply, NULL);
    return rc;
}

static ProtobufCBinaryData bytes_of (const char *text)
{
    return at_path ((dfs_at_t){0, text});
}

static char *text_of (ProtobufCBinaryData bytes)
{
    return memory_printf ("%.*s", (int)bytes.len,
                          bytes.len ? (const char *)bytes.data : "");
}

int dfs_public_set (dfs_t *dfs, const char *path, const dfs_public_t *policy,
                    dfs_error_t *err)
{
    const size_t n = policy ? policy->n_grants : 0;
    Dfs__PublicGrant *grants = memory_zalloc ((n + 1) * sizeof *grants);
    Dfs__PublicPolicy stored = DFS__PUBLIC_POLICY__INIT;
    Dfs__OpPublish body = DFS__OP_PUBLISH__INIT;
    Dfs__Op op = DFS__OP__INIT;

    stored.grants = memory_zalloc ((n + 1) * sizeof (Dfs__PublicGrant *));
    for (size_t i = 0; i < n; i++) {
        dfs__public_grant__init (&grants[i]);
        grants[i].actions = policy->grants[i].actions;
        grants[i].key = bytes_of (policy->grants[i].key);
        grants[i].has_prefix = grants[i].prefix = policy->grants[i].prefix;
        stored.grants[stored.n_grants++] = &grants[i];
    }
    if (policy) {
        stored.document = bytes_of (policy->document);
        body.policy = &stored;
    }
    body.path = bytes_of (path);
    op.op_case = DFS__OP__OP_PUBLISH;
    op.publish = &body;
    const int rc = change (dfs, &op, err);
    free (stored.grants);
    free (grants);
    return rc;
}

int dfs_public_get (dfs_t *dfs, const char *path, dfs_public_t *policy,
                    dfs_error_t *err)
{
    Dfs__Rights body = DFS__RIGHTS__INIT;
    Dfs__Envelope env = DFS__ENVELOPE__INIT, *reply = NULL;

    *policy = (dfs_public_t){0};
    body.path = bytes_of (path);
    body.has_policy = body.policy = true;
    env.body_case = DFS__ENVELOPE__BODY_RIGHTS;
    env.rights = &body;
    int rc = client_query (dfs, &env, &reply, err);
    if (rc == 0 && reply->body_case != DFS__ENVELOPE__BODY_RIGHTS_REPLY)
        rc = fail (err, DFS_EPROTO, "unexpected reply type from broker");
    if (rc == 0 && reply->rights_reply->policy && reply->rights_reply->publisher) {
        const Dfs__PublicPolicy *stored = reply->rights_reply->policy;
        policy->by = memory_strdup (reply->rights_reply->publisher);
        policy->document = text_of (stored->document);
        policy->grants =
            memory_zalloc ((stored->n_grants + 1) * sizeof *policy->grants);
        for (size_t i = 0; i < stored->n_grants; i++) {
            const Dfs__PublicGrant *grant = stored->grants[i];
            policy->grants[policy->n_grants++] = (dfs_public_grant_t){
                text_of (grant->key), grant->actions, grant->prefix};
        }
    }
    if (reply)
        dfs__envelope__free_unpacked (reply, NULL);
    return rc;
}

void dfs_public_clear (dfs_public_t *policy)
{
    for (size_t i = 0; i < policy->n_grants; i++)
        free (policy->grants[i].key);
    free (policy->grants);
    free (policy->document);
    free (policy->by);
    *policy = (dfs_public_t){0};
}

int dfs_public_approve (dfs_t *dfs, const char *bucket, enum dfs_public_action action,
                        const char *key, dfs_credential_t *credential, dfs_error_t *err)
{
    return dfs_public_approve_acl (dfs, bucket, action, key, 0, credential, NULL, err);
}

int dfs_public_approve_acl (dfs_t *dfs, const char *bucket,
                            enum dfs_public_action action, const char *key,
                            uint64_t inode, dfs_credential_t *credential, char **acl,
                            dfs_error_t *err)
{
    Dfs__PublicRequest request = DFS__PUBLIC_REQUEST__INIT;
    Dfs__Users body = DFS__USERS__INIT;
    Dfs__Envelope env = DFS__ENVELOPE__INIT, *reply = NULL;

    memset (credential, 0, sizeof *credential);
    request.bucket = bytes_of (bucket);
    request.action = action;
    request.has_key = key != NULL;
    request.key = bytes_of (key);
    request.has_acl = request.acl = acl != NULL;
    request.has_inode = inode != 0;
    request.inode = inode;
    body.anonymous = &request;
    env.body_case = DFS__ENVELOPE__BODY_USERS;
    env.users = &body;
    int rc = client_query (dfs, &env, &reply, err);
    if (rc == DFS_EVERSION && !inode)
        rc = fail (err, DFS_EPERM, "the broker does not support public grants");
    if (rc == 0 && (reply->body_case != DFS__ENVELOPE__BODY_USERS_REPLY ||
                    !reply->users_reply->identity))
        rc = fail (err, DFS_EPROTO, "unexpected reply type from broker");
    if (rc == 0)
        snprintf (credential->identity, sizeof credential->identity, "%s",
                  reply->users_reply->identity);
    if (acl)
        *acl = rc == 0 && reply->users_reply->acl
                   ? memory_strdup (reply->users_reply->acl)
                   : NULL;
    if (reply)
        dfs__envelope__free_unpacked (reply, NULL);
    return rc;
}

int dfs_group_edit (dfs_t *dfs, const char *group, const char *const *members, size_t n,
                    bool remove, dfs_error_t *err)
{
    Dfs__OpGroupEdit body = DFS__OP_GROUP_EDIT__INIT;
    Dfs__Op op = DFS__OP__INIT;

    body.name = (char *)(uintptr_t)group;
    body.members = memory_calloc (n + 1, sizeof *body.members);
    for (size_t i = 0; i < n; i++)
        body.members[i] = (char *)(uintptr_t)members[i];
    body.n_members = n;
    body.has_remove = body.remove = remove;
    op.op_case = DFS__OP__OP_GROUP_EDIT;
    op.group_edit = &body;
    int rc = change (dfs, &op, err);
    free (body.members);
    return rc;
}

int dfs_audit (dfs_t *dfs, uint64_t since_ns,
               int (*each) (const dfs_audited_t *audited, void *arg), void *arg,
               dfs_error_t *err)
{
    Dfs__Audit body = DFS__AUDIT__INIT;
    bool more = true;
    int rc = 0;

    body.has_since_ns = since_ns != 0;
    body.since_ns = since_ns;
    while (rc == 0 && more) {
        Dfs__Envelope env = DFS__ENVELOPE__INIT, *reply = NULL;
        env.body_case = DFS__ENVELOPE__BODY_AUDIT;
        env.audit = &body;
        rc = client_query (dfs, &env, &reply, err);
        if (rc == 0 && reply->body_case != DFS__ENVELOPE__BODY_AUDIT_REPLY)
            rc = fail (err, DFS_EPROTO, "unexpected reply type from broker");
        const Dfs__AuditReply *page = rc == 0 ? reply->audit_reply : NULL;
        for (size_t i = 0; page && rc == 0 && i < page->n_rows; i++) {
            const dfs_audited_t row = {.version = page->rows[i]->index,
                                       .time_ns = page->rows[i]->time_ns,
                                       .user = page->rows[i]->user ? page->rows[i]->user
                                                                   : "",
                                       .what = page->rows[i]->what};
            rc = each (&row, arg);
            body.has_from = true;
            body.from = row.version;
        }
        more = page && page->more && page->n_rows > 0;
        if (reply)
            dfs__envelope__free_unpacked (reply, NULL);
    }
    return rc;
}
