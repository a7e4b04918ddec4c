/* SPDX-License-Identifier: MPL-2.0 */
/* Sets and queries permissions, edits groups, and reads the audit log. Any thread may
 * call these functions, and the callbacks run in that thread. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/lib/session/client.h"
#include "common/memory.h"
#include "msgs/transport/envelope.h"

int dfs_share (dfs_t *dfs, const char *path, const char *who, enum dfs_right right,
               dfs_error_t *err)
{
    return client_change (dfs,
                          OP (share, .path = BYTES (path), .who = message_text (who),
                              NONZERO (right, (Dfs__Right)right)),
                          err);
}

int dfs_share_private (dfs_t *dfs, const char *path, bool is_private, dfs_error_t *err)
{
    return client_change (
        dfs, OP (share, .path = BYTES (path), WITH (closed, is_private)), err);
}

int dfs_enforce_modes (dfs_t *dfs, const char *path, bool enforce, dfs_error_t *err)
{
    return client_change (
        dfs, OP (share, .path = BYTES (path), WITH (enforce_modes, enforce)), err);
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
    SCOPED Dfs__RightsReply *result = NULL;
    int rc = client_ask (
        dfs, MESSAGE (Rights, rights, .path = BYTES (path), .who = message_text (who)),
        &result, err);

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
    return rc;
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

    stored.document = BYTES (policy ? policy->document : NULL);
    stored.grants = memory_zalloc ((n + 1) * sizeof (Dfs__PublicGrant *));
    for (size_t i = 0; i < n; i++) {
        const dfs_public_grant_t *from = &policy->grants[i];
        grants[i] = *MESSAGE (PublicGrant, public_grant, .actions = from->actions,
                              .key = BYTES (from->key), NONZERO (prefix, from->prefix));
        stored.grants[stored.n_grants++] = &grants[i];
    }
    const int rc = client_change (
        dfs, OP (publish, .path = BYTES (path), .policy = policy ? &stored : NULL),
        err);
    free (stored.grants);
    free (grants);
    return rc;
}

int dfs_public_get (dfs_t *dfs, const char *path, dfs_public_t *policy,
                    dfs_error_t *err)
{
    SCOPED Dfs__RightsReply *reply = NULL;
    const int rc = client_ask (
        dfs, MESSAGE (Rights, rights, .path = BYTES (path), WITH (policy, true)),
        &reply, err);

    *policy = (dfs_public_t){0};
    if (rc == 0 && reply->policy && reply->publisher) {
        const Dfs__PublicPolicy *stored = reply->policy;
        policy->by = memory_strdup (reply->publisher);
        policy->document = text_of (stored->document);
        policy->grants =
            memory_zalloc ((stored->n_grants + 1) * sizeof *policy->grants);
        for (size_t i = 0; i < stored->n_grants; i++) {
            const Dfs__PublicGrant *grant = stored->grants[i];
            policy->grants[policy->n_grants++] = (dfs_public_grant_t){
                text_of (grant->key), grant->actions, grant->prefix};
        }
    }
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
    SCOPED Dfs__UsersReply *reply = NULL;
    Dfs__PublicRequest *request =
        MESSAGE (PublicRequest, public_request, .bucket = BYTES (bucket),
                 .action = action, .has_key = key != NULL, .key = BYTES (key),
                 NONZERO (acl, acl != NULL), NONZERO (inode, inode));
    int rc =
        client_ask (dfs, MESSAGE (Users, users, .anonymous = request), &reply, err);

    memset (credential, 0, sizeof *credential);
    if (rc == DFS_EVERSION && !inode)
        rc = fail (err, DFS_EPERM, "the broker does not support public grants");
    if (rc == 0 && !reply->identity)
        rc = fail_reply (err);
    if (rc == 0)
        snprintf (credential->identity, sizeof credential->identity, "%s",
                  reply->identity);
    if (acl)
        *acl = rc == 0 && reply->acl ? memory_strdup (reply->acl) : NULL;
    return rc;
}

int dfs_group_edit (dfs_t *dfs, const char *group, const char *const *members, size_t n,
                    bool remove, dfs_error_t *err)
{
    return client_change (dfs,
                          OP (group_edit, .name = message_text (group),
                              .members = (char **)(uintptr_t)members, .n_members = n,
                              NONZERO (remove, remove)),
                          err);
}

int dfs_audit (dfs_t *dfs, uint64_t since_ns,
               int (*each) (const dfs_audited_t *audited, void *arg), void *arg,
               dfs_error_t *err)
{
    Dfs__Audit *request = MESSAGE (Audit, audit, NONZERO (since_ns, since_ns));
    int rc = 0;

    for (bool more = true; more;) {
        SCOPED Dfs__AuditReply *page = NULL;

        rc = client_ask (dfs, request, &page, err);
        for (size_t i = 0; rc == 0 && i < page->n_rows; i++) {
            const Dfs__AuditRow *from = page->rows[i];
            const dfs_audited_t row = {.version = from->index,
                                       .time_ns = from->time_ns,
                                       .user = from->user ? from->user : "",
                                       .what = from->what};
            rc = each (&row, arg);
            message_set (request, from, from->index);
        }
        more = rc == 0 && page->more && page->n_rows > 0;
    }
    return rc;
}
