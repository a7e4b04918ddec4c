/* SPDX-License-Identifier: MPL-2.0 */
/* Imports the output of "mc admin cluster iam export", on the main thread. No message
 * contains a secret. */
#ifndef CLIENT_CLI_IMPORT_IAM_H
#define CLIENT_CLI_IMPORT_IAM_H

#include <jansson.h>

#include "client/cli/import/command.h"
#include "client/gateway/s3/protocol/iam_policy.h"

/* Limits a policy to the buckets that follow. "/" is the resource of ListAllMyBuckets.
 */
#define IAM_LIMIT " Deny: Resource!=/"

/* A user or a service account. The texts belong to the export. */
typedef struct iam_account {
    const char *id, *secret, *user;
    const char *inactive; /* the reason why MinIO refuses its requests, or NULL */
    uint64_t expires_ns;
    char unsupported[256]; /* the actions that POLICY omits */
    iam_policy_t policy;
} iam_account_t;

/* Adds each file of DIR to the object EXPORT, under its name without ".json". */
int iam_export_load (const char *dir, json_t *export, dfs_error_t *err);
/* Reads the account ID. The caller clears out->policy, also after an error. */
int iam_export_account (json_t *export, const import_args_t *args, const char *id,
                        bool rules, iam_account_t *out, dfs_error_t *err);
/* Returns true if the GRANTS of an imported key were made for one of the BUCKETS in
 * ROOT. If BUCKETS is NULL, any bucket in ROOT counts. */
bool iam_key_reaches (const json_t *grants, const char *root, json_t *buckets);
/* Imports the export in DIR, and returns the exit status. */
int iam_import (const import_args_t *args, const char *dir);

#endif
