/* SPDX-License-Identifier: MPL-2.0 */
/* Combines the keyring, the signature checks and the public grants. */
#include "client/gateway/s3/auth.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/access_log.h"
#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/storage/acl.h"
#include "common/clock.h"
#include "common/hash/digest.h"
#include "common/units.h"
#include "msgs/auth/session_token.h"

/* All anonymous requests share the request slots of one user. */
#define ANONYMOUS_USER UINT32_MAX
#define TOKEN_FIELD    "x-amz-security-token"

static const failure_t *find_key (s3_t *s3, const char *id)
{
    dfs_error_t err = {0};

    snprintf (s3->key_id, sizeof s3->key_id, "%s", id);
    return keyring_find (s3->gateway->keyring, id, &s3->access, &err) < 0
               ? failure_from_error (&err, &FAILURE_INVALID_KEY_ID)
               : NULL;
}

uint32_t auth_key_number (const s3_t *s3)
{
    const char *colon = strchr (s3->access.identity, ':');

    return colon ? (uint32_t)strtoul (colon + 1, NULL, 10) : 0;
}

/* Replaces the parent key in s3->access by the temporary credential ID. */
static const failure_t *narrow_key (s3_t *s3, const char *id,
                                    const Dfs__SessionToken *token)
{
    keyring_key_t *key = &s3->access;
    session_credential_t credential;

    session_token_derive (s3->token, key->secret, key->acl_secret, &credential);
    strcpy (key->secret, credential.secret);
    explicit_bzero (credential.secret, sizeof credential.secret);
    key->right = DFS_RIGHT_NONE; /* only the brokers evaluate the grants */
    for (size_t i = 0; i < token->n_grants; i++)
        key->has_policy |= token->grants[i]->s3 != NULL;
    if (!key->actions || token->key != auth_key_number (s3) ||
        strcmp (id, credential.id) != 0)
        return &FAILURE_INVALID_KEY_ID;
    return token->expires <= status_cache_now () / SEC ? &FAILURE_TOKEN_EXPIRED : NULL;
}

/* TEXT is the request's token, or NULL. A permanent key works despite a token of
 * another service, which SDKs take from the environment. */
static const failure_t *find_credential (s3_t *s3, const char *id, const char *text)
{
    if (!session_token_has_prefix (text))
        return find_key (s3, id);
    Dfs__SessionToken *token = session_token_decode (text);
    const failure_t *failure =
        token ? find_key (s3, token->access) : &FAILURE_TOKEN_INVALID;

    s3->token = text;
    if (token && !failure)
        failure = narrow_key (s3, id, token);
    dfs__session_token__free_unpacked (token, NULL);
    return failure;
}

bool auth_is_current (s3_t *s3)
{
    keyring_key_t key;
    session_credential_t credential;
    dfs_error_t err = {0};

    if (keyring_find (s3->gateway->keyring, s3->key_id, &key, &err) < 0)
        return false;
    if (s3->token)
        session_token_derive (s3->token, key.secret, key.acl_secret, &credential);
    const bool same =
        strcmp (s3->token ? credential.secret : key.secret, s3->access.secret) == 0;

    s3->access.has_policy |= key.has_policy;
    free (key.dir);
    explicit_bzero (&key, sizeof key);
    explicit_bzero (&credential, sizeof credential);
    return same;
}

/* The brokers know no name for a legacy key, so its ID stands for it. */
static const failure_t *log_key (const s3_t *s3)
{
    access_log_set (s3->request, ACCESS_KEY, s3->key_id);
    access_log_name (s3->request, ACCESS_KEY, auth_key_number (s3));
    access_log_name (s3->request, ACCESS_USER, s3->access.owner);
    return NULL;
}

static const failure_t *use_key (s3_t *s3)
{
    if (!s3->anonymous)
        log_key (s3);
    if (*s3->access.identity)
        s3->gateway->backend = backend_pool_acquire (
            s3->gateway->backend_pool, s3->token ? s3->token : s3->access.identity);
    return NULL;
}

static const failure_t *read_claim (s3_t *s3, bool sts, signature_claim_t *claim)
{
    const head_t *sent = request_head (s3->request);
    const failure_t *failure = signature_parse (sent, status_cache_now () / SEC, claim);

    if (failure == &FAILURE_SKEWED) /* the wrong clock may be that of a single broker */
        failure = signature_parse (sent, clock_wall () / SEC, claim);
    if (!failure && claim->sts != sts)
        return s3_refuse (
            s3, claim->in_url ? &FAILURE_BAD_AUTH_QUERY : &FAILURE_BAD_AUTH,
            "The request must be signed for the service '%s'.", sts ? "sts" : "s3");
    return failure;
}

const failure_t *auth_sts (s3_t *s3, const char *body)
{
    signature_claim_t claim;
    uint8_t digest[DIGEST_LEN];
    const failure_t *failure = read_claim (s3, true, &claim);

    if (failure == &FAILURE_ACCESS_DENIED)
        return s3_refuse (s3, failure,
                          "dfs implements only AssumeRole, which needs a signature.");
    if (failure ||
        (failure = find_credential (s3, claim.id, head_field (s3->head, TOKEN_FIELD))))
        return failure;
    digest_sha256 (body, strlen (body), digest);
    digest_hex (digest, sizeof digest, claim.payload);
    return signature_check (request_head (s3->request), &claim, s3->access.secret,
                            &s3->chain)
               ? log_key (s3)
               : &FAILURE_SIGNATURE;
}

const failure_t *auth_request (s3_t *s3, bool by_host)
{
    const head_t *sent = request_head (s3->request);
    signature_claim_t claim;
    const failure_t *failure = read_claim (s3, false, &claim);

    s3->anonymous = failure == &FAILURE_ACCESS_DENIED;
    if (s3->anonymous)
        return NULL;
    if (failure ||
        (failure = find_credential (s3, claim.id, head_field (s3->head, TOKEN_FIELD))))
        return failure;
    s3->is_v2_url = claim.version_2 && claim.in_url;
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
    const failure_t *failure = find_credential (s3, credential ? claim.id : id,
                                                form_field (s3->form, TOKEN_FIELD));
    if (failure)
        return failure;
    return (credential
                ? signature_check_text (&claim, s3->access.secret, policy, signature)
                : signature_v2_check_text (s3->access.secret, policy, signature))
               ? use_key (s3)
               : &FAILURE_SIGNATURE;
}

const failure_t *auth_by_policy (s3_t *s3, const char *key)
{
    dfs_error_t err = {0};
    dfs_credential_t credential;
    char *bucket = s3_path_join (s3, s3->bucket, NULL);
    char **acl = s3->route->by_acl && s3->gateway->node->gateway.s3_public_acls
                     ? &s3->grant
                     : NULL;
    dfs_t *dfs = backend_dfs (s3->own_backend, &err);
    const bool approved =
        dfs && dfs_public_approve_acl (dfs, bucket, s3->route->action, key, 0,
                                       &credential, acl, &err) == 0;

    free (bucket);
    if (!approved)
        return failure_from_error (&err, &FAILURE_ACCESS_DENIED);
    strcpy (s3->access.identity, credential.identity);
    return NULL;
}

static void drop_key (s3_t *s3)
{
    if (s3->gateway->backend != s3->own_backend)
        backend_pool_release (s3->gateway->backend_pool, &s3->gateway->backend);
    s3->gateway->backend = s3->own_backend;
    free (s3->access.dir);
    explicit_bzero (&s3->access, sizeof s3->access);
    s3->token = NULL;
    s3->anonymous = true;
}

const failure_t *auth_anonymous (s3_t *s3)
{
    const char *prefix = s3_query (s3, "prefix");
    const char *key = s3->route->action != DFS_PUBLIC_LIST ? s3->key
                      : prefix                             ? prefix
                                                           : "";
    char id[DFS_CREDENTIAL_SIZE];

    if (!s3->route->action || !s3->gateway->node->gateway.s3_public)
        return &FAILURE_ACCESS_DENIED;
    drop_key (s3);
    const failure_t *failure = auth_by_policy (s3, key);
    s3->by_policy = !s3->grant;
    /* A policy does not allow public ACLs, which would outlast it. */
    if (failure || (s3->by_policy && acl_canned_level (s3) > ACL_PRIVATE))
        return failure ? failure : &FAILURE_ACCESS_DENIED;
    /* Below FEATURE_PUBLIC_RECORDS, the brokers name an access key for an ACL. */
    if (!strchr (strcpy (id, s3->access.identity), '/'))
        return (failure = find_key (s3, id)) ? failure : use_key (s3);
    s3->access.dir = s3_path_join (s3, s3->bucket, NULL);
    s3->access.owner = ANONYMOUS_USER;
    return use_key (s3);
}
