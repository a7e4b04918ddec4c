/* SPDX-License-Identifier: MPL-2.0 */
/* Converts IAM policies to the grants of an access key. The first grant holds the
 * statements, which the brokers evaluate. The others are an upper bound of the file
 * operations that the allowed requests need. The module has no state. */
#ifndef CLIENT_GATEWAY_S3_PROTOCOL_IAM_POLICY_H
#define CLIENT_GATEWAY_S3_PROTOCOL_IAM_POLICY_H

#include <jansson.h>
#include <stdio.h>

#include "client/lib/dfs_people.h"
#include "msgs/auth/key_grant.h"

/* The caller sets the first members, zeroes the others, and never copies the struct. */
typedef struct iam_policy {
    const char *root; /* the directory of the buckets */
    const char *user; /* the value of ${aws:username}; NULL: refuse it */
    bool rules;       /* write the rules of format level 5 instead of statements */
    char *omitted; /* 256 bytes for allowed actions that dfs lacks; NULL: refuse them */
    bool narrows;  /* further statements add no grant */
    bool inexact;  /* the grants cover more than the statements allow */
    FILE *out;     /* appends to TEXT */
    char *text, buckets[KEY_GRANTS_MAX][65]; /* of the other grants, or patterns */
    dfs_error_t *err;
    bool deny;        /* the effect of the current statement */
    uint64_t actions; /* one bit for each action that it allows */
    size_t len, n_grants;
    dfs_key_grant_t grants[KEY_GRANTS_MAX]; /* their directory is "/" */
} iam_policy_t;

/* Adds the policy in the LEN bytes of TEXT. An error names the refused element. */
int iam_policy_add (iam_policy_t *self, const char *text, size_t len, dfs_error_t *err);
/* Rewrites exact rules for the keys of BUCKETS. Returns false if some did not fit. */
bool iam_policy_confine (iam_policy_t *self, json_t *buckets);
/* Completes the grants. Fails if the statements can allow no request. */
int iam_policy_finish (iam_policy_t *self, dfs_error_t *err);
/* Returns true if a stored grant with PREFIX and the rule RULE was made for BUCKET in
 * ROOT. If BUCKET is NULL, any bucket in ROOT counts. */
bool iam_policy_grant_names (const char *prefix, const char *rule, const char *root,
                             const char *bucket);
/* Frees the grants. Call it after an error too. */
void iam_policy_clear (iam_policy_t *self);

#endif
