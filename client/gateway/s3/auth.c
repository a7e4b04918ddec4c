/* SPDX-License-Identifier: MPL-2.0 */
/* Combines the keyring, the signature checks and the public grants. */
#include "client/gateway/s3/auth.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/storage/acl.h"
#include "client/gateway/s3/storage/object.h"
#include "common/clock.h"
#include "common/units.h"
#include "msgs/key_path.h"
#include "msgs/path.h"

static const failure_t *find_key (s3_t *s3, const char *id)
{
    dfs_error_t err = {0};

    snprintf (s3->key_id, sizeof s3->key_id, "%s", id);
    return keyring_find (s3->gateway->keyring, id, &s3->access, &err) < 0
               ? failure_from_error (&err, &FAILURE_INVALID_KEY_ID)
               : NULL;
}

static const failure_t *use_key (s3_t *s3)
{
    if (*s3->access.identity)
        s3->gateway->backend =
            backend_pool_acquire (s3->gateway->backend_pool, s3->access.identity);
    return NULL;
}

const failure_t *auth_request (s3_t *s3, bool by_host)
{
    const head_t *sent = request_head (s3->request);
    signature_claim_t claim;
    const failure_t *failure = signature_parse (sent, clock_wall () / SEC, &claim);

    s3->anonymous = failure == &FAILURE_ACCESS_DENIED;
    if (s3->anonymous)
        return NULL;
    if (failure || (failure = find_key (s3, claim.id)))
        return failure;
    if (claim.version_2)
        return signature_v2_check (s3->head, by_host ? s3->bucket : NULL, &claim,
                                   s3->access.secret)
                   ? use_key (s3)
                   : &FAILURE_SIGNATURE;
    s3->signs_no_body = !claim.in_url && !head_field (sent, "x-amz-content-sha256");
    if (signature_check (sent, &claim, s3->access.secret, &s3->chain))
        return use_key (s3);
    /* The client may have signed the hash of a body without sending that header. */
    return s3->signs_no_body && head_length (sent) > 0 ? &FAILURE_NO_CONTENT_HASH
                                                       : &FAILURE_SIGNATURE;
}

const failure_t *auth_form (s3_t *s3)
{
    const char *policy = form_field (s3->form, "policy");
    const char *credential = form_field (s3->form, "x-amz-credential");
    const char *id = form_field (s3->form, "awsaccesskeyid");
    const char *signature =
        form_field (s3->form, credential ? "x-amz-signature" : "signature");
    signature_claim_t claim = {.version_2 = !credential};

    s3->anonymous = !policy && !credential && !id && !signature;
    if (s3->anonymous)
        return NULL;
    if (!policy || !signature || (!credential && !id) ||
        (credential &&
         !signature_parse_form (form_field (s3->form, "x-amz-algorithm"), credential,
                                form_field (s3->form, "x-amz-date"), &claim)))
        return &FAILURE_FORM_AUTH;
    const failure_t *failure = find_key (s3, credential ? claim.id : id);
    if (failure)
        return failure;
    return (credential
                ? signature_check_text (&claim, s3->access.secret, policy, signature)
                : signature_v2_check_text (s3->access.secret, policy, signature))
               ? use_key (s3)
               : &FAILURE_SIGNATURE;
}

/* Adopts the access key of the grant that the file PATH has for the bucket or object
 * SUBJECT, if that grant has the permission NEEDED. *GRANT is owned, or NULL. */
static const failure_t *use_grant (s3_t *s3, const char *path, const char *subject,
                                   enum acl_level needed, char **grant)
{
    const failure_t *failure = object_get_setting (s3, path, ACL_XATTR, grant);

    if (*grant &&
        acl_verify (s3, *grant, subject, s3->key_id, &s3->access) >= (int)needed)
        return use_key (s3);
    free (*grant);
    free (s3->access.dir);
    *grant = s3->access.dir = NULL;
    return failure ? failure : &FAILURE_ACCESS_DENIED;
}

static const failure_t *use_object_grant (s3_t *s3)
{
    object_t object;

    object_init (s3, s3->bucket, s3->key, &object);
    char *inside = key_path_concat (object.data_path, "/", OBJECT_PLAIN);
    const failure_t *failure =
        use_grant (s3, object.data_path, object.path, ACL_READ, &s3->grant);
    if (failure == &FAILURE_ACCESS_DENIED)
        failure = use_grant (s3, inside, object.path, ACL_READ, &s3->grant);
    free (inside);
    object_clear (&object);
    return failure;
}

const failure_t *auth_anonymous (s3_t *s3)
{
    const enum route_public kind = s3->route->public;
    const failure_t *failure = &FAILURE_ACCESS_DENIED;
    char *grant;

    if (kind == PUBLIC_NEVER || !s3->gateway->node->gateway.s3_public)
        return failure;
    if (kind == PUBLIC_READ &&
        (failure = use_object_grant (s3)) != &FAILURE_ACCESS_DENIED)
        return failure;
    /* A public listing also reveals that a key is missing. s3_get refuses objects that
     * exist but are private. */
    char *path = s3_path_join (s3, s3->bucket, NULL);
    failure =
        use_grant (s3, path, path, kind == PUBLIC_WRITE ? ACL_WRITE : ACL_READ, &grant);
    free (grant);
    free (path);
    return failure;
}
