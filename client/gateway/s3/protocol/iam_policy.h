/* SPDX-License-Identifier: MPL-2.0 */
/* Compiles IAM policies into the grants of an access key. The member `s3` of a grant
 * states the exact requests, and its other members allow the file operations that those
 * requests need. The module has no state. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_IAM_POLICY_H
#define CLIENT_GATEWAY_S3_PROTOCOL_IAM_POLICY_H

#include "client/lib/dfs_people.h"
#include "msgs/auth/key_grant.h"

typedef struct iam_rule {
    uint64_t actions;
    uint64_t stated;    /* those that the policy names, and not only implies */
    char *bucket, *key; /* each is exact, or ends in a star */
} iam_rule_t;

/* The caller sets the first members, and zeroes the others. */
typedef struct iam_policy {
    const char *root; /* the directory of the buckets */
    const char *user; /* the value of ${aws:username}; NULL: refuse it */
    /* Read the policy as MinIO does, and report unknown actions instead of failing. */
    bool minio;
    void (*unsupported) (const char *action, void *arg);
    void *arg;
    size_t n_grants;
    dfs_key_grant_t grants[KEY_GRANTS_MAX]; /* their directory is "/" */
    iam_rule_t rules[KEY_GRANTS_MAX];       /* the source of each grant */
} iam_policy_t;

/* Adds the policy in the LEN bytes of TEXT. An error names the refused element. After a
 * success without `minio`, SELF has at least one grant. */
int iam_policy_add (iam_policy_t *self, const char *text, size_t len, dfs_error_t *err);
/* Adds the requests that both FROM and LIMIT allow. */
int iam_policy_add_common (iam_policy_t *self, const iam_policy_t *from,
                           const iam_rule_t *limit, dfs_error_t *err);
/* Frees the grants. Call it after an error too. */
void iam_policy_clear (iam_policy_t *self);

#endif
