/* SPDX-License-Identifier: MPL-2.0 */
/* A rule has the actions on one pattern. The key of a pattern stands for the prefix in
 * a listing, and is a star for the other actions on a bucket. */
#include "client/gateway/s3/protocol/iam_policy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/policy_reader.h"
#include "common/memory.h"
#include "msgs/key_path.h"
#include "msgs/path.h"

#define USERNAME    "${aws:username}"
#define REFUSE(...) fail (err, DFS_EINVAL, __VA_ARGS__)

enum kind { OBJECT = 1, LISTING = 2, LOOKUP = 4, SETTING = 8, SERVICE = 16 };
enum { WRITE = KEY_ALL & ~KEY_MANAGE };

/* Grants store these names, and request/permit.c assigns them to the operations. */
static const struct {
    const char *name;
    enum kind kind;
    uint32_t needs;       /* of enum key_action, in addition to KEY_LIST */
    const char *in_minio; /* MinIO also allows this action */
} known[] = {
    {"s3:GetObject", OBJECT, KEY_GET, "s3:GetObjectVersion"},
    {"s3:GetObjectVersion", OBJECT, KEY_GET, "s3:GetObject"},
    {"s3:PutObject", OBJECT, KEY_CREATE | KEY_CHANGE, NULL},
    {"s3:DeleteObject", OBJECT, KEY_GET | KEY_DELETE, "s3:DeleteObjectVersion"},
    {"s3:DeleteObjectVersion", OBJECT, WRITE, NULL},
    {"s3:AbortMultipartUpload", OBJECT, KEY_CREATE, NULL},
    {"s3:ListMultipartUploadParts", OBJECT, KEY_CREATE, NULL},
    {"s3:GetObjectAttributes", OBJECT, KEY_GET, NULL},
    {"s3:GetObjectVersionAttributes", OBJECT, KEY_GET, NULL},
    {"s3:GetObjectTagging", OBJECT, KEY_GET, "s3:GetObjectVersionTagging"},
    {"s3:PutObjectTagging", OBJECT, WRITE, "s3:PutObjectVersionTagging"},
    {"s3:DeleteObjectTagging", OBJECT, WRITE, "s3:DeleteObjectVersionTagging"},
    {"s3:GetObjectVersionTagging", OBJECT, KEY_GET, NULL},
    {"s3:PutObjectVersionTagging", OBJECT, WRITE, NULL},
    {"s3:DeleteObjectVersionTagging", OBJECT, WRITE, NULL},
    {"s3:GetObjectRetention", OBJECT, KEY_GET, NULL},
    {"s3:PutObjectRetention", OBJECT, WRITE, NULL},
    {"s3:GetObjectLegalHold", OBJECT, KEY_GET, NULL},
    {"s3:PutObjectLegalHold", OBJECT, KEY_ALL, NULL},
    {"s3:BypassGovernanceRetention", OBJECT, KEY_ALL, NULL},
    {"s3:ListBucket", LISTING, KEY_GET, "s3:ListBucketVersions"},
    {"s3:ListBucketVersions", LISTING, KEY_GET, NULL},
    {"s3:ListBucketMultipartUploads", LOOKUP, KEY_GET, NULL},
    {"s3:HeadBucket", LOOKUP, 0, NULL},
    {"s3:GetBucketLocation", LOOKUP, 0, NULL},
    {"s3:ListAllMyBuckets", SERVICE, 0, NULL},
    {"s3:CreateBucket", SETTING, WRITE, NULL},
    {"s3:DeleteBucket", SETTING, KEY_ALL, NULL},
    {"s3:GetBucketPolicy", SETTING, KEY_ALL, NULL},
    {"s3:GetBucketPolicyStatus", SETTING, KEY_GET, NULL},
    {"s3:PutBucketPolicy", SETTING, KEY_ALL, NULL},
    {"s3:DeleteBucketPolicy", SETTING, KEY_ALL, NULL},
    {"s3:GetBucketCors", SETTING, KEY_GET, NULL},
    {"s3:PutBucketCors", SETTING, KEY_ALL, NULL},
    {"s3:DeleteBucketCors", SETTING, KEY_ALL, NULL},
    {"s3:GetBucketTagging", SETTING, KEY_GET, NULL},
    {"s3:PutBucketTagging", SETTING, KEY_ALL, NULL},
    {"s3:GetBucketVersioning", SETTING, KEY_GET, NULL},
    {"s3:PutBucketVersioning", SETTING, KEY_ALL, NULL},
    {"s3:GetBucketObjectLockConfiguration", SETTING, KEY_GET, NULL},
    {"s3:PutBucketObjectLockConfiguration", SETTING, KEY_ALL, NULL},
    {"s3:GetLifecycleConfiguration", SETTING, KEY_GET, NULL},
    {"s3:PutLifecycleConfiguration", SETTING, KEY_ALL, NULL},
    {"s3:GetEncryptionConfiguration", SETTING, KEY_GET, NULL},
    {"s3:PutEncryptionConfiguration", SETTING, KEY_ALL, NULL},
    {"s3:GetReplicationConfiguration", SETTING, 0, NULL},
    {"s3:GetBucketNotification", SETTING, KEY_ALL, NULL},
    {"s3:PutBucketNotification", SETTING, KEY_ALL, NULL},
    {"s3:ListenBucketNotification", SETTING, KEY_GET, NULL},
};
enum { KNOWN = sizeof known / sizeof *known };
_Static_assert(KNOWN < 64, "a rule has one bit for each action");

static uint64_t of_kinds (unsigned kinds)
{
    uint64_t actions = 0;

    for (size_t i = 0; i < KNOWN; i++)
        actions |= known[i].kind & kinds ? 1ULL << i : 0;
    return actions;
}

static uint64_t named (const char *pattern, bool minio)
{
    uint64_t actions = 0;

    for (size_t i = 0; i < KNOWN; i++)
        if (policy_names_action (pattern, known[i].name))
            actions |=
                1ULL << i |
                (minio && known[i].in_minio ? named (known[i].in_minio, false) : 0);
    return actions;
}

/* --- rules --- */

/* Returns the deepest directory that contains all keys of the pattern, or NULL for the
 * root. */
static char *find_prefix (const char *root, const char *bucket, const char *key)
{
    char *path = memory_printf ("%s%s%s/%s", root + 1, root[1] ? "/" : "", bucket, key);
    size_t end = 0, len;

    while (path[end + (len = strcspn (path + end, "/*"))] == '/' &&
           end + len < NAME_MAX_LEN && !key_path_is_special (path + end, len))
        end += len + 1;
    char *prefix = end ? memory_strndup (path, end) : NULL;
    free (path);
    return prefix;
}

static int add_rule (iam_policy_t *self, uint64_t actions, uint64_t stated,
                     const char *bucket, const char *key, dfs_error_t *err)
{
    char names[KNOWN * 40] = "", *end = names;
    size_t at = 0;

    if (!actions)
        return 0;
    while (at < self->n_grants && (strcmp (self->rules[at].bucket, bucket) != 0 ||
                                   strcmp (self->rules[at].key, key) != 0))
        at++;
    if (at == KEY_GRANTS_MAX)
        return REFUSE ("a key has at most %d resources and prefixes", KEY_GRANTS_MAX);
    iam_rule_t *rule = &self->rules[at];
    dfs_key_grant_t *grant = &self->grants[at];
    if (at == self->n_grants) {
        *rule =
            (iam_rule_t){.bucket = memory_strdup (bucket), .key = memory_strdup (key)};
        *grant = (dfs_key_grant_t){.dir = "/", .actions = KEY_LIST};
        self->n_grants++;
    }
    rule->actions |= actions;
    rule->stated |= stated & actions;
    for (size_t i = 0; i < KNOWN; i++)
        if (rule->actions >> i & 1) {
            end = stpcpy (stpcpy (end, *names ? "," : ""),
                          known[i].name + strlen ("s3:"));
            grant->actions |= known[i].needs;
        }
    /* Only a manager of the bucket can release a lock. */
    free ((char *)(uintptr_t)grant->prefix);
    grant->prefix =
        find_prefix (self->root, bucket, grant->actions & KEY_MANAGE ? "" : key);
    const bool all = !(of_kinds (~(unsigned)SERVICE) & ~rule->actions);
    free ((char *)(uintptr_t)grant->s3);
    grant->s3 = memory_printf ("%s:%s/%s", all ? "*" : names, bucket, key);
    return 0;
}

/* Returns the pattern that the other one includes, or NULL if they share no name. */
static const char *narrower (const char *a, const char *b)
{
    const size_t n = strcspn (a, "*"), m = strcspn (b, "*");

    return strncmp (a, b, n + !a[n]) == 0   ? b
           : strncmp (a, b, m + !b[m]) == 0 ? a
                                            : NULL;
}

/* MinIO asks both policies for the action of a request, and then both for ListBucket.
 * It denies a request if one policy has only the former, and the other only the latter.
 */
static uint64_t common_actions (const iam_rule_t *a, const iam_rule_t *b)
{
    const uint64_t common = a->actions & b->actions;
    const uint64_t implied =
        named ("s3:ListBucketVersions", false) | named ("s3:HeadBucket", false);

    return common & named ("s3:ListBucket", false)
               ? common
               : common & (~implied | (a->stated & b->stated));
}

int iam_policy_add_common (iam_policy_t *self, const iam_policy_t *from,
                           const iam_rule_t *limit, dfs_error_t *err)
{
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < from->n_grants; i++) {
        const char *bucket = narrower (from->rules[i].bucket, limit->bucket);
        const char *key = narrower (from->rules[i].key, limit->key);

        if (bucket && key)
            rc = add_rule (self, common_actions (&from->rules[i], limit),
                           from->rules[i].stated & limit->stated, bucket, key, err);
    }
    return rc;
}

void iam_policy_clear (iam_policy_t *self)
{
    for (size_t i = 0; i < self->n_grants; i++) {
        free (self->rules[i].bucket);
        free (self->rules[i].key);
        free ((char *)(uintptr_t)self->grants[i].prefix);
        free ((char *)(uintptr_t)self->grants[i].s3);
    }
    self->n_grants = 0;
}

/* --- statements --- */

typedef struct compiler {
    iam_policy_t *out;
    dfs_error_t *err;
    /* These describe the current statement. */
    uint64_t actions, stated, applied;
    json_t *prefixes;
    bool wildcards;
} compiler_t;

/* Returns the LEN bytes of TEXT in the form of a rule, or NULL. The caller frees it. */
static char *read_pattern (const compiler_t *self, const char *element,
                           const char *text, size_t len, bool wildcards)
{
    const char *user = self->out->user;
    char *given = memory_strndup (text, len), *at, *pattern = NULL;
    bool prefix;

    while (user && !strpbrk (user, "$*?/") && (at = strstr (given, USERNAME))) {
        *at = 0;
        at = key_path_concat (given, user, at + strlen (USERNAME));
        free (given);
        given = at;
    }
    char *key = policy_read_key (element, given, wildcards, &prefix, self->err);
    if (key && strchr (key, '*'))
        fail (self->err, DFS_EINVAL, "StringEquals has a * in '%.100s': use StringLike",
              given);
    else if (key)
        pattern = key_path_concat (key, prefix ? "*" : "", "");
    free (key);
    free (given);
    return pattern;
}

/* KEY is NULL if the resource is a bucket. MinIO takes all objects of a bucket for the
 * bucket too, which other policies do only for listings and lookups. */
static int add_pattern (compiler_t *self, const char *bucket, const char *key)
{
    const bool several = strchr (bucket, '*'), all = !key || strcmp (key, "*") == 0;
    const unsigned kinds = (key || several ? OBJECT : 0) |
                           (all ? LISTING | LOOKUP : 0) |
                           (all && (!key || self->out->minio) ? SETTING : 0) |
                           (all && *bucket == '*' ? SERVICE : 0);
    /* Only listings have a prefix, so the condition is false for other requests. */
    const uint64_t actions =
        self->actions & of_kinds (self->prefixes ? kinds & LISTING : kinds);
    int rc = 0;

    self->applied |= actions;
    if (strlen (bucket) > NAME_MAX_LEN || (several && !all))
        return fail (
            self->err, DFS_EINVAL,
            "Resource '%.100s' must name one bucket, or all objects of several",
            bucket);
    if (!self->prefixes)
        return add_rule (self->out, actions, self->stated, bucket, key ? key : "*",
                         self->err);
    /* Repeated prefixes add no rule, but each resource would read them again. */
    if (json_array_size (self->prefixes) > KEY_GRANTS_MAX)
        return fail (self->err, DFS_EINVAL, "s3:prefix has at most %d values",
                     KEY_GRANTS_MAX);
    for (size_t i = 0; rc == 0 && policy_item (self->prefixes, i); i++) {
        const char *text = json_string_value (policy_item (self->prefixes, i));
        char *prefix =
            read_pattern (self, "s3:prefix", text, strlen (text), self->wildcards);

        rc = prefix ? add_rule (self->out, actions, self->stated, bucket, prefix,
                                self->err)
                    : DFS_EINVAL;
        free (prefix);
    }
    return rc;
}

static int add_resource (compiler_t *self, const char *arn, dfs_error_t *err)
{
    if (strncmp (arn, POLICY_ARN, strlen (POLICY_ARN)) == 0)
        arn += strlen (POLICY_ARN);
    else if (strcmp (arn, "*") != 0)
        return REFUSE ("Resource '%.100s' must begin with " POLICY_ARN, arn);
    const char *slash = strchr (arn, '/');
    char *bucket = read_pattern (self, "Resource", arn, strcspn (arn, "/"), true);
    char *key =
        slash ? read_pattern (self, "Resource", slash + 1, strlen (slash + 1), true)
              : NULL;
    const int rc = !bucket || (slash && !key) ? DFS_EINVAL
                   : *bucket                  ? add_pattern (self, bucket, key)
                             : REFUSE ("Resource '%.100s' names no bucket", arn);

    free (bucket);
    free (key);
    return rc;
}

static int add_statement (void *arg, json_t *statement)
{
    compiler_t *self = arg;
    iam_policy_t *out = self->out;
    dfs_error_t *err = self->err;
    json_t *list = json_object_get (statement, "Action");

    if (json_object_get (statement, "Principal"))
        return REFUSE ("Principal belongs in a bucket policy");
    self->actions = self->stated = self->applied = 0;
    for (size_t i = 0; policy_item (list, i); i++) {
        const char *pattern = json_string_value (policy_item (list, i));
        const uint64_t found = named (pattern, out->minio);

        if (!found && !out->minio)
            return REFUSE ("Action '%.100s' is not supported", pattern);
        if (!found)
            out->unsupported (pattern, out->arg);
        self->actions |= found;
        self->stated |= named (pattern, false);
    }
    if (!self->actions)
        return 0;
    if (self->actions & named ("s3:ListBucket", false))
        self->actions |= named ("s3:HeadBucket", false);
    int rc = policy_read_condition (statement, &self->prefixes, err);
    self->wildcards = rc > 0;
    list = json_object_get (statement, "Resource");
    if (rc >= 0)
        rc = policy_check_strings ("Resource", list, err);
    for (size_t i = 0; rc == 0 && policy_item (list, i); i++)
        rc = add_resource (self, json_string_value (policy_item (list, i)), err);
    return rc < 0 || self->applied || out->minio
               ? rc
               : REFUSE ("Action does not apply to any Resource%s",
                         self->prefixes ? " under this Condition" : "");
}

int iam_policy_add (iam_policy_t *self, const char *text, size_t len, dfs_error_t *err)
{
    return policy_read (text, len, add_statement,
                        &(compiler_t){.out = self, .err = err}, err);
}
