/* SPDX-License-Identifier: MPL-2.0 */
/* Authenticates AssumeRole, and writes its replies. */
#include "client/gateway/s3/sts.h"

#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/auth.h"
#include "client/gateway/s3/protocol/assume_role.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/lib/internal.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/auth/session_token.h"
#include "msgs/features.h"

#define STS_NAMESPACE "https://sts.amazonaws.com/doc/2011-06-15/"

bool sts_is_request (const head_t *head)
{
    if (strcmp (head->method, "POST") != 0 || strcmp (head->path, "/") != 0)
        return false;
    const char *type = head_field (head, "content-type");
    return *head->query ? strstr (head->query, "Action=") != NULL
                        : type && strcasestr (type, "/x-www-form-urlencoded");
}

static void reply_credential (const s3_t *s3, const assume_role_t *role)
{
    session_credential_t credential;
    xml_t *xml = xml_new ();

    session_token_derive (role->token, s3->access.secret, s3->access.acl_secret,
                          &credential);
    xml_open (xml, "AssumeRoleResponse", STS_NAMESPACE);
    xml_open (xml, "AssumeRoleResult", NULL);
    xml_open (xml, "Credentials", NULL);
    xml_text (xml, "AccessKeyId", credential.id);
    xml_text (xml, "SecretAccessKey", credential.secret);
    xml_text (xml, "SessionToken", role->token);
    xml_time (xml, "Expiration", role->expires * SEC);
    xml_close (xml, "Credentials");
    xml_open (xml, "AssumedRoleUser", NULL);
    xml_text (xml, "Arn", "");
    xml_text (xml, "AssumedRoleId", s3->key_id);
    xml_close (xml, "AssumedRoleUser");
    xml_close (xml, "AssumeRoleResult");
    xml_open (xml, "ResponseMetadata", NULL);
    xml_text (xml, "RequestId", request_id (s3->request));
    xml_reply (s3->request, 200, &xml);
    explicit_bzero (&credential, sizeof credential);
}

static void reply_failure (request_t *request, const failure_t *failure)
{
    xml_t *xml = xml_new ();

    xml_open (xml, "ErrorResponse", STS_NAMESPACE);
    xml_open (xml, "Error", NULL);
    xml_text (xml, "Type", failure->status < 500 ? "Sender" : "Receiver");
    xml_text (xml, "Code", failure->code);
    xml_text (xml, "Message", failure->text);
    xml_close (xml, "Error");
    xml_text (xml, "RequestId", request_id (request));
    xml_reply (request, failure->status, &xml);
}

/* Opens the first session of TOKEN, so that no client gets a token that the brokers
 * would refuse. */
static const failure_t *open_session (s3_t *s3, const char *token)
{
    dfs_error_t err = {0};

    s3->gateway->backend = backend_pool_acquire (s3->gateway->backend_pool, token);
    return backend_dfs (s3->gateway->backend, &err)
               ? NULL
               : failure_from_error (&err, &FAILURE_ACCESS_DENIED);
}

static const failure_t *assume_role (s3_t *s3, const char *body)
{
    assume_role_t role = {.access = s3->key_id,
                          .key = auth_key_number (s3),
                          .root = s3->gateway->node->gateway.s3_root,
                          .now = status_cache_now () / SEC};
    dfs_error_t err = {0};

    if (s3->token)
        return s3_refuse (s3, &FAILURE_ACCESS_DENIED,
                          "A temporary credential cannot create another one.");
    if (!*s3->access.identity)
        return s3_refuse (s3, &FAILURE_ACCESS_DENIED,
                          "AssumeRole needs a key from 'dfs-client key add --s3'.");
    if (!role.key || !s3->access.actions)
        return &FAILURE_OLD_FORMAT;
    if (!request_take_slot (s3->request, s3->access.owner))
        return &FAILURE_SLOW_DOWN;
    dfs_t *dfs = backend_dfs (s3->gateway->backend, &err);
    if (!dfs)
        return failure_from_error (&err, &FAILURE_INTERNAL);
    role.rules = !client_has_level (dfs, FEATURE_STATEMENTS);
    char *form = memory_printf ("%s&%s", s3->head->query, body);
    const char *code = assume_role_read (&role, form, &err);
    const failure_t *failure =
        code ? s3_refuse (s3, &(failure_t){code, 400, NULL}, "%s", err.text)
             : open_session (s3, role.token);

    if (!failure)
        reply_credential (s3, &role);
    free (role.token);
    free (form);
    return failure;
}

const failure_t *sts_serve (s3_t *s3)
{
    static const failure_t bad_body = {"InvalidParameterValue", 400,
                                       "The body must be a form of at most 32 KiB."};
    size_t len;
    char *body = request_read_all (s3->request, STS_BODY_MAX, &len);
    const failure_t *failure =
        body && strlen (body) == len ? auth_sts (s3, body) : &bad_body;

    request_set_operation (s3->request, "AssumeRole");
    if (failure || (failure = assume_role (s3, body)))
        reply_failure (s3->request, failure);
    free (body);
    return NULL;
}
