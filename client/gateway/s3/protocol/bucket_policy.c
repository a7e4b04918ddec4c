/* SPDX-License-Identifier: MPL-2.0 */
/* Each resource of a statement, or each prefix of its condition, becomes one grant. */
#include "client/gateway/s3/protocol/bucket_policy.h"

#include <string.h>

#include "client/gateway/s3/protocol/policy_reader.h"
#include "common/error.h"
#include "common/memory.h"
#include "msgs/public_grant.h"

#define REFUSE(...) (fail (self->err, DFS_EINVAL, __VA_ARGS__), DFS_EINVAL)

enum {
    BUCKET_ACTIONS = DFS_PUBLIC_LIST | DFS_PUBLIC_LIST_UPLOADS | DFS_PUBLIC_LOCATE,
};

static const struct {
    const char *name;
    uint32_t bit;
} known_actions[] = {
    {"s3:GetObject", DFS_PUBLIC_GET},
    {"s3:PutObject", DFS_PUBLIC_PUT},
    {"s3:DeleteObject", DFS_PUBLIC_DELETE},
    {"s3:ListBucket", DFS_PUBLIC_LIST},
    {"s3:ListBucketMultipartUploads", DFS_PUBLIC_LIST_UPLOADS},
    {"s3:ListMultipartUploadParts", DFS_PUBLIC_LIST_PARTS},
    {"s3:AbortMultipartUpload", DFS_PUBLIC_ABORT},
    {"s3:GetBucketLocation", DFS_PUBLIC_LOCATE},
};

typedef struct compiler {
    const char *bucket;
    dfs_public_t *out;
    dfs_error_t *err;
} compiler_t;

static int add_grant (compiler_t *self, const char *element, uint32_t actions,
                      const char *pattern, bool wildcards)
{
    bool prefix;

    if (self->out->n_grants == PUBLIC_GRANTS_MAX)
        return REFUSE ("%s exceeds the limit of %d resources and prefixes in a policy",
                       element, PUBLIC_GRANTS_MAX);
    char *key = policy_read_key (element, pattern, wildcards, &prefix, self->err);
    if (!key)
        return DFS_EINVAL;
    self->out->grants[self->out->n_grants++] =
        (dfs_public_grant_t){key, actions, prefix};
    return 0;
}

static int add_resource (compiler_t *self, const char *arn, uint32_t actions,
                         json_t *statement)
{
    const size_t start = strlen (POLICY_ARN), end = start + strlen (self->bucket);

    if (strncmp (arn, POLICY_ARN, start) != 0 ||
        strncmp (arn + start, self->bucket, end - start) != 0 ||
        (arn[end] && arn[end] != '/'))
        return REFUSE ("Resource '%.100s' must be " POLICY_ARN
                       "%s, or objects in that bucket",
                       arn, self->bucket);
    actions &= arn[end] ? ~(uint32_t)BUCKET_ACTIONS : BUCKET_ACTIONS;
    if (!actions)
        return 0;
    json_t *prefixes;
    const int like = policy_read_condition (statement, &prefixes, self->err);
    if (like < 0)
        return like;
    if (!prefixes)
        return add_grant (self, "Resource", actions, arn[end] ? arn + end + 1 : "*",
                          true);
    int rc = actions == DFS_PUBLIC_LIST
                 ? 0
                 : REFUSE ("Condition can apply only to s3:ListBucket");
    for (size_t i = 0; rc == 0 && policy_item (prefixes, i); i++)
        rc = add_grant (self, "s3:prefix", actions,
                        json_string_value (policy_item (prefixes, i)), like);
    return rc;
}

static int read_actions (compiler_t *self, json_t *list, uint32_t *actions)
{
    int rc = 0;

    for (size_t i = 0; rc == 0 && policy_item (list, i); i++) {
        const char *pattern = json_string_value (policy_item (list, i));
        uint32_t found = 0;
        for (size_t k = 0; k < sizeof known_actions / sizeof *known_actions; k++)
            if (policy_names_action (pattern, known_actions[k].name))
                found |= known_actions[k].bit;
        if (!found)
            rc = REFUSE ("Action '%.100s' cannot be made public", pattern);
        *actions |= found;
    }
    return rc;
}

static bool is_everyone (json_t *principal)
{
    json_t *list = json_object_size (principal) == 1
                       ? json_object_get (principal, "AWS")
                       : principal;

    return policy_is_text (policy_item (list, 0), "*") && !policy_item (list, 1);
}

static int add_statement (void *arg, json_t *statement)
{
    compiler_t *self = arg;
    json_t *resources = json_object_get (statement, "Resource");
    const size_t before = self->out->n_grants;
    uint32_t actions = 0;
    int rc = 0;

    if (policy_is_text (json_object_get (statement, "Effect"), "Deny"))
        return REFUSE ("Effect must be Allow, because Deny is not supported; to "
                       "exclude a directory, use 'dfs-client share --private'");
    if (!is_everyone (json_object_get (statement, "Principal")))
        rc = REFUSE (
            "Principal must be *; to give a user access, use 'dfs-client share'");
    if (rc == 0)
        rc = read_actions (self, json_object_get (statement, "Action"), &actions);
    if (rc == 0)
        rc = policy_check_strings ("Resource", resources, self->err);
    for (size_t i = 0; rc == 0 && policy_item (resources, i); i++)
        rc = add_resource (self, json_string_value (policy_item (resources, i)),
                           actions, statement);
    return rc == 0 && self->out->n_grants == before
               ? REFUSE ("Action does not apply to any Resource")
               : rc;
}

int bucket_policy_compile (const char *text, size_t len, const char *bucket,
                           dfs_public_t *out, dfs_error_t *err)
{
    compiler_t *self = &(compiler_t){bucket, out, err};
    const size_t bom = policy_bom (text, len);

    *out = (dfs_public_t){.grants =
                              memory_zalloc (PUBLIC_GRANTS_MAX * sizeof *out->grants)};
    const int rc = policy_read (text, len, add_statement, self, err);
    if (rc == 0)
        out->document = memory_strndup (text + bom, len - bom);
    return rc;
}
