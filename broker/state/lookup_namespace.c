/* SPDX-License-Identifier: MPL-2.0 */
/* Answers the requests about points in time, snapshots, erasures, users, permissions
 * and the audit log from the namespace alone, on the storage thread. */
#include "broker/state/storage_private.h"
#include "msgs/auth/handle.h"
#include "msgs/features.h"
#include "msgs/reason.h"

int lookup_moment (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    return namespace_moment (tables->ns, job->env->moment, job->log_time, out, err);
}

int lookup_snapshots (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    return namespace_snapshots (tables->ns, job->env->snapshots, job->out, out, err);
}

int lookup_events (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    return namespace_events (tables->ns, job->env->events, job->log_time, job->out, out,
                             err);
}

int lookup_job_state (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    return namespace_job_state (tables->ns, job->env->job_state->job, job->user,
                                job->out, out, err);
}

/* The entries of other sessions settle before the reply, so their readers keep handles
 * that survive a failover. */
void lookup_limit_handle (const tables_t *tables, handle_t *handle)
{
    const tentative_t *tentative = tables->tentative;

    if (!tentative_any (tentative))
        return;
    const uint64_t committed = tentative_committed (tentative, handle->since);
    if (tentative->saw_own)
        handle->term = handle_term (namespace_term (tables->ns));
    else
        handle->since = committed > tentative->needs ? committed : tentative->needs;
}

int lookup_settle (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    const Dfs__LogPosition *at = job->env->settle->position;
    Dfs__Settle *reply = out;
    Dfs__OpResult *result;

    reply->request = job->env->settle->request;
    int rc = at ? namespace_has_entry (tables->ns, at->epoch_tag, at->index, err)
                : namespace_remembered (tables->ns, job->session, reply->request,
                                        job->out, &result, err);
    message_set (reply, committed, rc > 0);
    if (rc >= 0)
        rc = namespace_forgot_session (tables->ns, job->session, job->log_time, err);
    message_tell (reply, forgotten, rc > 0);
    return rc < 0 ? rc : DFS_OK;
}

int lookup_may (tables_t *tables, job_t *job, void *, dfs_error_t *err)
{
    return namespace_may (tables->ns, job->env->users, job->user, err);
}

int lookup_credentials (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    return namespace_credentials (tables->ns, job->env->users, tables->handle_key,
                                  job->user, job->log_time, job->out, out, err);
}

int lookup_web_link (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    return namespace_web_link (tables->ns, job->env->users, tables->handle_key,
                               job->user, job->out, out, err);
}

int lookup_access_key (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    return namespace_access (tables->ns, job->env->users->access, tables->handle_key,
                             job->user, job->client_level, job->out, out, err);
}

int lookup_anonymous (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    return namespace_public (tables->ns, job->env->users->anonymous, job->user,
                             job->out, out, err);
}

int lookup_settings (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    return namespace_settings (tables->ns, &job->env->users->settings_of, job->user,
                               job->out, out, err);
}

int lookup_users (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    int rc =
        namespace_people (tables->ns, job->env->users, job->user, job->out, out, err);

    if (rc == 0 && job->old_client)
        namespace_people_for_old_client (out);
    return rc;
}

int lookup_rights (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    if (job->env->rights->outside)
        return namespace_outside (tables->ns, job->env->rights, job->user, job->out,
                                  out, err);
    if (job->env->rights->has_deleted_after)
        return namespace_deleted_shares (tables->ns, job->env->rights, job->user,
                                         job->out, out, err);
    if (job->env->rights->explain)
        return namespace_who (tables->ns, job->env->rights, job->user, job->log_time,
                              job->out, out, err);
    return namespace_rights (tables->ns, job->env->rights, job->user, job->out, out,
                             err);
}

int lookup_audit (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    return namespace_audit (tables->ns, job->env->audit, job->user, job->out, out, err);
}

int lookup_account (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    return namespace_account (tables->ns, job->env->account, job->user, job->log_time,
                              job->out, out, err);
}

/* A mount below format level 4 would take the mask of an ACL for the permissions of the
 * owning group. Mounts address files relative to an inode, unlike the other programs.
 */
int lookup_refuse_old_mount (tables_t *tables, const job_t *job, const where_t *where,
                             uint64_t at, dfs_error_t *err)
{
    const where_t places[] = {{where->base, "", 0}, *where};
    Dfs__Attr *attr;

    if (!where->base || job->client_level >= FEATURE_POSIX_ACLS ||
        namespace_level (tables->ns) < FEATURE_POSIX_ACLS)
        return 0;
    for (size_t i = 0; i < (where->len ? 2 : 1); i++)
        if (namespace_stat_at (tables->ns, at, &places[i], 0, job->out, &attr, err) ==
                0 &&
            attr->acl)
            return fail_reason (err, DFS_EVERSION, REASON_MOUNT_LACKS_ACLS);
    return 0;
}
