/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the write requests of clients against the directory keys, on the reactor
 * thread. The namespace refuses plaintext in an encrypted file, but by then the workers
 * or the metadata log would have stored it. These checks come before that. */
#include "broker/links/clients/frontend.h"

int frontend_keys_check_data (const links_t *self, const job_t *job, bool checked,
                              bool encrypted, dfs_error_t *err)
{
    const bool everywhere = self->bounds.encryption == ENCRYPTED_EVERYWHERE;

    if (self->bounds.encryption == ENCRYPTED_NOWHERE || encrypted)
        return DFS_OK;
    /* An old client cannot say where its chunks belong. */
    if (job->old_client)
        return everywhere ? fail (err, DFS_EVERSION, NAMESPACE_ENCRYPTED_TEXT) : DFS_OK;
    return checked && !everywhere
               ? DFS_OK
               : fail (err, DFS_EPOLICY,
                       "the cluster has encrypted directories: look up the key of the "
                       "destination first");
}

static int check_content (const links_t *self, const job_t *job, const Dfs__KeyUse *key,
                          dfs_error_t *err)
{
    return frontend_keys_check_data (self, job, key != NULL, key && key->id, err);
}

/* Only the leader may supply the generation of a managed key. */
static int prepare_dir_key (Dfs__OpDirKey *request, dfs_error_t *err)
{
    if (!request->key || request->key->kind != DFS__DIR_KEY_KIND__DIR_KEY_MANAGED)
        return DFS_OK;
    return fail (err, DFS_ENOKEY, "the cluster has no master key");
}

int frontend_keys_prepare_op (links_t *self, job_t *job, Dfs__Op *op, dfs_error_t *err)
{
    switch (op->op_case) {
    case DFS__OP__OP_COMMIT:
        return check_content (self, job, op->commit->key, err);
    case DFS__OP__OP_STAGE:
        return check_content (self, job, op->stage->key, err);
    case DFS__OP__OP_WRITE: /* the client knows the key of a file that it has opened */
        return op->write->n_inline_ > 0
                   ? frontend_keys_check_data (self, job, true, op->write->key != NULL,
                                               err)
                   : DFS_OK;
    case DFS__OP__OP_DIR_KEY:
        return prepare_dir_key (op->dir_key, err);
    default:
        return DFS_OK;
    }
}
