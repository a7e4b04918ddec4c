/* SPDX-License-Identifier: MPL-2.0 */
/* The limits are those of MinIO, which has no roles either. An unknown or repeated
 * parameter is refused, because the client may expect it to restrict the token. */
#include "client/gateway/s3/protocol/assume_role.h"

#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/url.h"
#include "client/gateway/s3/protocol/iam_policy.h"
#include "common/rng.h"
#include "msgs/auth/session_token.h"

enum {
    PARAMETERS_MAX = 32,
    SECONDS_MIN = 900,
    SECONDS_DEFAULT = 3600,
    SECONDS_MAX = 365 * 24 * 3600,
};

static bool is_known (const char *name)
{
    static const char *const names[] = {
        "Action",  "Version",         "DurationSeconds", "Policy",
        "RoleArn", "RoleSessionName", "ExternalId",      "SourceIdentity"};

    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp (name, names[i]) == 0)
            return true;
    return false;
}

static int read_parameters (assume_role_t *self, const field_t *fields, size_t n,
                            dfs_error_t *err)
{
    const char *action = field_find (fields, n, "Action");
    const char *text = field_find (fields, n, "DurationSeconds");
    const uint64_t seconds = text ? strtoull (text, NULL, 10) : SECONDS_DEFAULT;

    if (!action || strcmp (action, "AssumeRole") != 0)
        return fail (err, DFS_EINVAL, "dfs implements only AssumeRole, not '%.100s'.",
                     action ? action : "");
    for (size_t i = 0; i < n; i++) {
        const char *name = fields[i].name;

        if (field_find (fields, i, name))
            return fail (err, DFS_EINVAL, "The parameter '%.100s' is repeated.", name);
        if (!is_known (name) && *fields[i].value) /* SDKs send empty lists */
            return fail (err, DFS_EINVAL,
                         "dfs does not implement the parameter '%.100s'.", name);
    }
    if ((text && text[strspn (text, "0123456789")]) || seconds < SECONDS_MIN ||
        seconds > SECONDS_MAX)
        return fail (err, DFS_EINVAL, "DurationSeconds must be a number from %d to %d.",
                     SECONDS_MIN, SECONDS_MAX);
    self->expires = self->now + seconds;
    return 0;
}

static char *encode (const assume_role_t *self, const dfs_key_grant_t *from, size_t n)
{
    Dfs__SessionToken token = DFS__SESSION_TOKEN__INIT;
    Dfs__KeyGrant grants[KEY_GRANTS_MAX], *list[KEY_GRANTS_MAX];

    for (size_t i = 0; i < n; i++) {
        dfs__key_grant__init (list[i] = &grants[i]);
        grants[i].has_dir = true;
        grants[i].dir = SESSION_TOKEN_DIR;
        grants[i].actions = from[i].actions;
        grants[i].path = (char *)(uintptr_t)from[i].dir;
        grants[i].prefix = (char *)(uintptr_t)from[i].prefix;
        grants[i].s3 = (char *)(uintptr_t)from[i].s3;
    }
    token.access = self->access;
    token.key = self->key;
    token.expires = self->expires;
    token.nonce = rng_secret_u64 ();
    token.grants = list;
    token.n_grants = n;
    return session_token_encode (&token);
}

static const char *make_token (assume_role_t *self, const char *text, dfs_error_t *err)
{
    iam_policy_t policy = {.root = self->root, .rules = self->rules};

    if (!text || !*text)
        self->token =
            encode (self, &(dfs_key_grant_t){.dir = "/", .actions = KEY_ALL}, 1);
    else if (iam_policy_add (&policy, text, strlen (text), err) == 0 &&
             iam_policy_finish (&policy, err) == 0)
        self->token = encode (self, policy.grants, policy.n_grants);
    iam_policy_clear (&policy);
    if (!self->token)
        return "MalformedPolicyDocument";
    if (strlen (self->token) <= SESSION_TOKEN_MAX)
        return NULL;
    fail (err, DFS_ETOOBIG,
          "The policy needs a token of %zu characters, but the limit is %d.",
          strlen (self->token), SESSION_TOKEN_MAX);
    return "PackedPolicyTooLarge";
}

const char *assume_role_read (assume_role_t *self, const char *form, dfs_error_t *err)
{
    const char *code = "InvalidParameterValue";
    field_t *fields;
    const int n = url_parse_query (form, PARAMETERS_MAX, true, &fields);

    if (n < 0) {
        fail (err, DFS_EINVAL, "The form has a bad escape, or more than %d parameters.",
              PARAMETERS_MAX);
        return code;
    }
    if (read_parameters (self, fields, (size_t)n, err) == 0)
        code = make_token (self, field_find (fields, (size_t)n, "Policy"), err);
    fields_free (fields, (size_t)n);
    return code;
}
