/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the write requests of clients against the directory keys, on the reactor
 * thread. The namespace refuses plaintext in an encrypted file, but by then the workers
 * or the metadata log would have stored it. These checks come before that. The file
 * also generates managed keys, and handles MasterKey requests. */
#include <string.h>

#include "broker/links/clients/frontend.h"
#include "broker/links/clients/reads.h"
#include "broker/links/health/key_check.h"
#include "broker/links/proposals/pending.h"
#include "broker/links/transport/reply.h"
#include "broker/links/workers/backend.h"
#include "msgs/reason.h"

int frontend_keys_check_data (const links_t *self, const job_t *job, bool checked,
                              bool encrypted, dfs_error_t *err)
{
    const bool everywhere = self->bounds.encryption == ENCRYPTED_EVERYWHERE;

    if (self->bounds.encryption == ENCRYPTED_NOWHERE || encrypted)
        return DFS_OK;
    /* An old client cannot say where its chunks belong. */
    if (job->old_client)
        return everywhere
                   ? fail_reason (err, DFS_EVERSION, REASON_CLIENT_LACKS_ENCRYPTION)
                   : DFS_OK;
    return checked && !everywhere
               ? DFS_OK
               : fail (err, DFS_EPOLICY,
                       "the cluster has encrypted directories: look up the key of the "
                       "destination first");
}

static int check_secure (const links_t *self, dfs_error_t *err)
{
    return self->config.cluster->secure
               ? DFS_OK
               : fail (err, DFS_EINVAL,
                       "cannot use managed keys: the cluster has 'security = none', so "
                       "keys would cross the network unencrypted");
}

/* Only the leader may supply the generation of a managed key. */
int frontend_keys_prepare (links_t *self, job_t *job, Dfs__OpDirKey *request,
                           dfs_error_t *err)
{
    Dfs__DirKey *key = request->key;
    uint8_t secret[SECRET_LEN];

    if (!key || key->kind != DFS__DIR_KEY_KIND__DIR_KEY_MANAGED)
        return DFS_OK;
    key->generations = arena_need (job->out, sizeof (Dfs__KeyGeneration *));
    key->n_generations = 1;
    int rc = check_secure (self, err);
    if (rc == DFS_OK)
        rc = master_keys_generate (self->config.master_keys, &self->bounds.keys, secret,
                                   job->out, key->generations, err);
    explicit_bzero (secret, sizeof secret);
    return rc;
}

/* --- the master key --- */

int frontend_master_key (links_t *self, conn_t *conn, job_t *job)
{
    const Dfs__MasterKeyStep step = job->env->master_key->step;

    if (step != DFS__MASTER_KEY_STEP__MASTER_KEY_STATUS &&
        check_secure (self, &job->err) < 0)
        return job->err.code;
    if (step == DFS__MASTER_KEY_STEP__MASTER_KEY_RELOAD && self->config.master_keys)
        master_keys_reload (self->config.master_keys, NULL);
    (void)conn;
    reads_submit_linearizable (self, job);
    return DFS_OK;
}

static bool was_used (const Dfs__ClusterKeys *keys, uint64_t id)
{
    for (size_t i = 0; i < keys->n_retired; i++)
        if (keys->retired[i] == id)
            return true;
    return id == keys->master;
}

/* Clients choose a new master key from the loaded keys, so ineligible ones are left
 * out. */
static void describe_brokers (links_t *self, job_t *job, Dfs__MasterKeyReply *reply)
{
    master_keys_status_t source;

    key_check_fill_brokers (self, job->out, reply);
    master_keys_status (self->config.master_keys, &source);
    message_tell (reply, root, self->bounds.encryption == ENCRYPTED_EVERYWHERE);
    message_tell (reply, copied,
                  self->backup_confirmed_index > 0 &&
                      self->backup_confirmed_index >= reply->keys->changed);
    message_tell (reply, command, self->config.cluster->master_key_command != NULL);
    message_tell (reply, loading, source.loading);
    reply->loaded = arena_need (job->out, sizeof source.ids);
    for (size_t i = 0; i < source.n; i++)
        if (source.eligible[i] || was_used (reply->keys, source.ids[i]))
            reply->loaded[reply->n_loaded++] = source.ids[i];
    if (source.trouble.code < 0)
        reply->trouble =
            arena_dup (job->out, source.trouble.text, strlen (source.trouble.text));
}

/* A recovery does not wait for the other brokers, because they have no key to lose. */
static int propose_key_change (links_t *self, job_t *job,
                               const Dfs__MasterKeyReply *reply)
{
    const Dfs__MasterKey *request = job->env->master_key;

    if (!self->leads)
        return reply_not_leader (self, job);
    if (request->step == DFS__MASTER_KEY_STEP__MASTER_KEY_SWITCH && !request->n_secrets)
        for (size_t i = 0; i < reply->n_brokers; i++)
            if (!reply->brokers[i]->holds_next)
                return fail (&job->err, DFS_ENOKEY,
                             "broker %s has not confirmed the new master key",
                             reply->brokers[i]->name);
    log_info ("admin_master_key", "step=%d rewrapped=%zu", (int)request->step,
              job->key_change->n_rewrapped);
    return pending_propose_internal (self, &job->key_change->base, job, true);
}

void frontend_master_key_done (links_t *self, job_t *job)
{
    Dfs__MasterKeyReply *reply = job->answer.master_key_reply;

    describe_brokers (self, job, reply);
    if (job->env->master_key->step == DFS__MASTER_KEY_STEP__MASTER_KEY_RELOAD &&
        !reply->copied)
        backend_backup_hurry (self);
    if (!job->key_change)
        reply_send (self, job);
    else if (propose_key_change (self, job, reply) < 0)
        reply_error (self, job, job->err.code, job->err.text);
}
