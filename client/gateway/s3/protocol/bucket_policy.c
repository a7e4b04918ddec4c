/* SPDX-License-Identifier: MPL-2.0 */
/* Each resource of a statement, or each prefix of its condition, becomes one grant. */
#include "client/gateway/s3/protocol/bucket_policy.h"

#include <fnmatch.h>
#include <jansson.h>
#include <string.h>

#include "client/gateway/s3/protocol/key_escape.h"
#include "common/error.h"
#include "common/memory.h"
#include "msgs/key_path.h"
#include "msgs/public_grant.h"

#define ARN         "arn:aws:s3:::"
#define BOM         "\xef\xbb\xbf"
#define REFUSE(...) (fail (self->err, DFS_EINVAL, __VA_ARGS__), DFS_EINVAL)

enum {
    BUCKET_ACTIONS = DFS_PUBLIC_LIST | DFS_PUBLIC_LIST_UPLOADS | DFS_PUBLIC_LOCATE,
    NESTING_MAX = 16,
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

/* --- JSON --- */

/* A single value counts as a list of one. Returns NULL after the last item. */
static json_t *item (json_t *list, size_t i)
{
    return json_is_array (list) ? json_array_get (list, i) : i == 0 ? list : NULL;
}

static bool is_text (const json_t *value, const char *text)
{
    return json_is_string (value) && strcmp (json_string_value (value), text) == 0;
}

static int check_strings (compiler_t *self, const char *element, json_t *list)
{
    for (size_t i = 0; i == 0 || item (list, i); i++)
        if (!json_is_string (item (list, i)))
            return REFUSE ("%s must be a string or a list of strings", element);
    return 0;
}

/* Requires an OBJECT whose members are among KNOWN, which ends with NULL. */
static int check_members (compiler_t *self, const char *element, json_t *object,
                          const char *const *known)
{
    if (!json_is_object (object))
        return REFUSE ("%s must be a JSON object", element);
    for (void *at = json_object_iter (object); at;
         at = json_object_iter_next (object, at)) {
        const char *const *name = known;
        while (*name && strcmp (*name, json_object_iter_key (at)) != 0)
            name++;
        if (!*name)
            return REFUSE ("'%.100s' is not supported in %s", json_object_iter_key (at),
                           element);
    }
    return 0;
}

/* The JSON parser uses the stack for each level. */
static bool is_too_deep (const char *text, size_t len)
{
    bool quoted = false;
    int depth = 0;

    for (size_t i = 0; i < len && depth <= NESTING_MAX; i++)
        if (text[i] == '"')
            quoted = !quoted;
        else if (quoted)
            i += text[i] == '\\';
        else
            depth +=
                (text[i] == '[' || text[i] == '{') - (text[i] == ']' || text[i] == '}');
    return depth > NESTING_MAX;
}

/* --- statements --- */

static int add_grant (compiler_t *self, const char *element, uint32_t actions,
                      const char *pattern, bool wildcards)
{
    const size_t len = strcspn (pattern, wildcards ? "*?" : "");
    const bool prefix = strcmp (pattern + len, "*") == 0;

    if ((pattern[len] && !prefix) || strstr (pattern, "${") || len > OBJECT_KEY_MAX)
        return REFUSE ("%s must name a key of at most %d bytes, with no variable and "
                       "no wildcard except a final *, but has '%.100s'",
                       element, OBJECT_KEY_MAX, pattern);
    if (self->out->n_grants == PUBLIC_GRANTS_MAX)
        return REFUSE ("%s exceeds the limit of %d resources and prefixes in a policy",
                       element, PUBLIC_GRANTS_MAX);
    char *key = memory_printf ("%.*s", (int)len, pattern);
    key_escape_decode (key);
    self->out->grants[self->out->n_grants++] =
        (dfs_public_grant_t){key, actions, prefix};
    return 0;
}

static int add_prefixes (compiler_t *self, json_t *condition, uint32_t actions)
{
    static const char *const operators[] = {"StringEquals", "StringLike", NULL};
    int rc = check_members (self, "Condition", condition, operators);

    if (rc < 0)
        return rc;
    const bool like = json_object_get (condition, operators[1]) != NULL;
    json_t *test = json_object_get (condition, operators[like]);
    json_t *prefixes = json_object_get (test, "s3:prefix");
    rc = check_members (self, "Condition", test,
                        (const char *const[]){"s3:prefix", NULL});
    if (rc == 0 && (actions != DFS_PUBLIC_LIST || json_object_size (condition) != 1))
        rc = REFUSE (
            "Condition must have one operator, and can apply only to s3:ListBucket");
    if (rc == 0)
        rc = check_strings (self, "s3:prefix", prefixes);
    for (size_t i = 0; rc == 0 && item (prefixes, i); i++)
        rc = add_grant (self, "s3:prefix", actions,
                        json_string_value (item (prefixes, i)), like);
    return rc;
}

static int add_resource (compiler_t *self, const char *arn, uint32_t actions,
                         json_t *condition)
{
    const size_t start = strlen (ARN), end = start + strlen (self->bucket);

    if (strncmp (arn, ARN, start) != 0 ||
        strncmp (arn + start, self->bucket, end - start) != 0 ||
        (arn[end] && arn[end] != '/'))
        return REFUSE ("Resource '%.100s' must be " ARN "%s, or objects in that bucket",
                       arn, self->bucket);
    actions &= arn[end] ? ~(uint32_t)BUCKET_ACTIONS : BUCKET_ACTIONS;
    if (!actions)
        return 0;
    if (condition && (!json_is_object (condition) || json_object_size (condition) > 0))
        return add_prefixes (self, condition, actions);
    return add_grant (self, "Resource", actions, arn[end] ? arn + end + 1 : "*", true);
}

static int read_actions (compiler_t *self, json_t *list, uint32_t *actions)
{
    int rc = check_strings (self, "Action", list);

    for (size_t i = 0; rc == 0 && item (list, i); i++) {
        const char *pattern = json_string_value (item (list, i));
        uint32_t found = 0;
        for (size_t k = 0; k < sizeof known_actions / sizeof *known_actions; k++)
            if (!strpbrk (pattern, "[\\") &&
                fnmatch (pattern, known_actions[k].name, FNM_CASEFOLD) == 0)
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

    return is_text (item (list, 0), "*") && !item (list, 1);
}

static int add_statement (compiler_t *self, json_t *statement)
{
    static const char *const members[] = {
        "Sid", "Effect", "Principal", "Action", "Resource", "Condition", NULL};
    json_t *resources = json_object_get (statement, "Resource");
    const size_t before = self->out->n_grants;
    uint32_t actions = 0;
    int rc = check_members (self, "a statement", statement, members);

    if (rc == 0 && !is_text (json_object_get (statement, "Effect"), "Allow"))
        rc = REFUSE ("Effect must be Allow; to exclude a directory, use 'dfs-client "
                     "share --private'");
    if (rc == 0 && !is_everyone (json_object_get (statement, "Principal")))
        rc = REFUSE (
            "Principal must be *; to give a user access, use 'dfs-client share'");
    if (rc == 0)
        rc = read_actions (self, json_object_get (statement, "Action"), &actions);
    if (rc == 0)
        rc = check_strings (self, "Resource", resources);
    for (size_t i = 0; rc == 0 && item (resources, i); i++)
        rc = add_resource (self, json_string_value (item (resources, i)), actions,
                           json_object_get (statement, "Condition"));
    return rc == 0 && self->out->n_grants == before
               ? REFUSE ("Action does not apply to any Resource")
               : rc;
}

static int add_policy (compiler_t *self, json_t *policy)
{
    static const char *const members[] = {"Version", "Id", "ID", "Statement", NULL};
    const json_t *version = json_object_get (policy, "Version");
    json_t *statements = json_object_get (policy, "Statement");

    if (check_members (self, "the policy", policy, members) < 0)
        return DFS_EINVAL;
    if (version && !is_text (version, "2012-10-17") && !is_text (version, "2008-10-17"))
        return REFUSE ("Version must be 2012-10-17 or 2008-10-17");
    for (size_t i = 0; item (statements, i); i++)
        if (add_statement (self, item (statements, i)) < 0)
            return wrap (self->err, "Statement %zu", i + 1);
    return self->out->n_grants > 0 ? 0 : REFUSE ("Statement is missing or empty");
}

int bucket_policy_compile (const char *text, size_t len, const char *bucket,
                           dfs_public_t *out, dfs_error_t *err)
{
    compiler_t *self = &(compiler_t){bucket, out, err};
    json_error_t error;

    *out = (dfs_public_t){.grants =
                              memory_zalloc (PUBLIC_GRANTS_MAX * sizeof *out->grants)};
    if (len >= strlen (BOM) && memcmp (text, BOM, strlen (BOM)) == 0) {
        text += strlen (BOM);
        len -= strlen (BOM);
    }
    if (len > PUBLIC_DOCUMENT_MAX || is_too_deep (text, len))
        return REFUSE ("the policy has more than %d bytes or %d levels of nesting",
                       PUBLIC_DOCUMENT_MAX, NESTING_MAX);
    if (memchr (text, 0, len))
        return REFUSE ("the policy contains NUL bytes: save it as UTF-8");
    json_t *policy = json_loadb (text, len, JSON_REJECT_DUPLICATES, &error);
    if (!policy)
        return REFUSE ("invalid JSON in line %d: %s", error.line, error.text);
    out->document = memory_printf ("%.*s", (int)len, text);
    const int rc = add_policy (self, policy);
    json_decref (policy);
    return rc;
}
