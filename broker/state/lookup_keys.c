/* SPDX-License-Identifier: MPL-2.0 */
/* Gives directory keys to clients, on the storage thread. A reply never contains a
 * wrapped key, and contains the secrets of a managed key only for a user who may read
 * the directory. */
#include <string.h>

#include "broker/state/storage_private.h"
#include "msgs/reason.h"

/* Returns DFS_EAGAIN if the client should repeat its request, and 0 otherwise. */
static int add_secrets (tables_t *tables, job_t *job, Dfs__KeyInfo *info,
                        dfs_error_t *err)
{
    const size_t n = info->key->n_generations;
    uint8_t *secrets = arena_need (job->out, n * SECRET_LEN);
    int rc = DFS_OK;

    info->secrets = arena_need (job->out, n * sizeof *info->secrets);
    for (size_t i = 0; rc == DFS_OK && i < n; i++) {
        info->secrets[i] = (ProtobufCBinaryData){SECRET_LEN, secrets + i * SECRET_LEN};
        rc = master_keys_unwrap (tables->master_keys, info->key->generations[i],
                                 info->secrets[i].data, err);
    }
    if (rc == DFS_OK)
        info->n_secrets = n;
    else
        info->unavailable = arena_dup (job->out, err->text, strlen (err->text) + 1);
    return rc == DFS_EAGAIN ? rc : 0;
}

int lookup_key_info (tables_t *tables, job_t *job, uint64_t id, Dfs__KeyInfo **out,
                     dfs_error_t *err)
{
    if (job->old_client)
        return fail_reason (err, DFS_EVERSION, REASON_CLIENT_LACKS_ENCRYPTION);
    Dfs__KeyInfo *info = message_new (job->out, key_info);
    int rc = namespace_key (tables->ns, id, job->out, &info->key, err);
    if (rc < 0)
        return rc;
    if (info->key->kind == DFS__DIR_KEY_KIND__DIR_KEY_MANAGED &&
        add_secrets (tables, job, info, err) < 0)
        return DFS_EAGAIN;
    for (size_t i = 0; i < info->key->n_generations; i++)
        info->key->generations[i]->master = info->key->generations[i]->recovery = NULL;
    /* Mirrors pass this record on to clusters that may have a lower format level. */
    message_tell (info, one_root, info->key->roots_complete && info->key->n_roots == 0);
    message_tell (info->key, roots_complete, false);
    info->key->n_policies = info->key->n_roots = 0;
    *out = info;
    return 0;
}

/* An old client looks up its destination before it uploads, so this refusal usually
 * comes before it has sent any plaintext. */
int lookup_refuse_old_client (tables_t *tables, const job_t *job, const where_t *where,
                              bool follow, dfs_error_t *err)
{
    Dfs__KeyLookup request = DFS__KEY_LOOKUP__INIT;
    namespace_destination_t found;

    request.follow = follow;
    return job->old_client &&
                   namespace_destination (tables->ns, where, &request, &found, NULL) ==
                       0 &&
                   found.key_id
               ? fail_reason (err, DFS_EVERSION, REASON_CLIENT_LACKS_ENCRYPTION)
               : 0;
}

/* The refusal carries the record of the directory's key, without its secrets, because a
 * copy of a tree needs the key that a directory had at a point in time. */
int lookup_refuse_directory (tables_t *tables, job_t *job, Dfs__OpenResult *r,
                             dfs_error_t *err)
{
    if (r->attr->key_id && !job->old_client && job->env->open->n_paths == 1) {
        if (lookup_key_info (tables, job, r->attr->key_id, &r->key, err) < 0)
            return err->code;
        r->key->n_secrets = 0;
    }
    return fail (err, DFS_EISDIR, "is a directory");
}

int lookup_keys (tables_t *tables, job_t *job, void *out, dfs_error_t *err)
{
    const Dfs__KeyLookup *request = job->env->key_lookup;
    Dfs__KeyLookupReply *reply = out;

    for (size_t i = 0, used = 0; i < request->n_paths && used < ANSWER_ROOM; i++) {
        const where_t where = {request->n_path_bases ? request->path_bases[i] : 0,
                               request->paths[i].data, request->paths[i].len};
        Dfs__KeyLookupResult *result = message_add (
            job->out, reply, results, message_new (job->out, key_lookup_result));
        namespace_destination_t found;
        result->code = namespace_destination (tables->ns, &where, request, &found, err);
        if (result->code == 0 && found.key_id)
            result->code =
                lookup_key_info (tables, job, found.key_id, &result->key, err);
        if (result->code == DFS_EAGAIN) /* clients repeat only a whole request */
            return DFS_EAGAIN;
        if (result->code < 0)
            result->text = arena_dup (job->out, err->text, strlen (err->text));
        message_tell (result, compress, found.compress);
        if (request->has_policy && found.policy) { /* only what a Stat reveals */
            message_set (result, policy, found.policy->id);
            message_set (result, replicas, found.policy->replicas);
            message_set (result, chunk_size, found.policy->chunk_size);
        }
        used += dfs__key_lookup_result__get_packed_size (result);
    }
    return DFS_OK;
}
