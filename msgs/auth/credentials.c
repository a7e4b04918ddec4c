/* SPDX-License-Identifier: MPL-2.0 */
/* The namespace applies these rules too, so they belong to format level 5. */
#include "msgs/auth/credentials.h"

#include "common/hash/digest.h"
#include "msgs/auth/account.h"
#include "msgs/auth/key_grant.h"
#include "msgs/auth/keys.h"
#include "msgs/auth/names.h"
#include "msgs/auth/user_name.h"

int credentials_check_import (const Dfs__OpCredentials *request, dfs_error_t *err)
{
    const Dfs__User *given = request->principal;

    if (!given)
        return 0;
    const bool remote = given->origin || given->group ||
                        user_name_check (given->name, USER_NAME_EXTERNAL, NULL) < 0;
    const int rc = request->owner && !given->origin && !strchr (given->name, '@')
                       ? keys_validate_user (given->name, err)
                   : remote || request->owner ? keys_validate_guest (given->name, err)
                                              : 0;
    if (rc < 0)
        return rc;
    if (given->web && (remote || !account_cost_is_valid (given->web->password) ||
                       given->web->password->verifier.len != DIGEST_LEN))
        return fail (err, DFS_EINVAL, "the password hash is invalid");
    for (size_t i = 0; i < given->n_keys; i++)
        if (given->keys[i]->key.len != 32 ||
            (given->keys[i]->label &&
             strlen (given->keys[i]->label) > MACHINE_LABEL_MAX))
            return fail (err, DFS_EINVAL, "machine %zu has an invalid key or label",
                         i + 1);
    if (!request->owner)
        return 0;
    if (names_is_download_link (given->name) || !given->n_grants ||
        !given->access != !given->has_secret || !given->access == !given->n_keys)
        return fail (
            err, DFS_EINVAL,
            "a key needs a name of its own, a grant, and either a public key or "
            "an ID with a secret");
    return key_grant_check (&(Dfs__OpKeyEdit){.grants = given->grants,
                                              .n_grants = given->n_grants,
                                              .access = given->access,
                                              .mount = given->mount},
                            err);
}
