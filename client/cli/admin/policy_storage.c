/* SPDX-License-Identifier: MPL-2.0 */
/* A change reads the current settings, applies the options, and names those that it
 * sets. */
#include <stdio.h>
#include <stdlib.h>

#include "client/cli/admin/policy_space.h"
#include "client/cli/admin/policy_storage.h"
#include "client/cli/admin/preview.h"
#include "client/cli/history/retention.h"
#include "client/cli/util/code_tolerance.h"
#include "client/tool/output.h"
#include "client/tool/tool.h"
#include "common/units.h"
#include "msgs/frames/stripe.h"

#define DEFAULT_POLICY 1

/* Returns the flags of the settings that OPTIONS name. */
static unsigned apply_options (dfs_policy_storage_t *storage,
                               const storage_options_t *options)
{
    if (options->has_compress)
        storage->compress = options->compress;
    if (options->has_code) {
        storage->data_shards = options->data_shards;
        storage->parity_shards = options->parity_shards;
    }
    if (options->has_code_after)
        storage->code_after_ns = options->code_after_ns;
    if (options->has_bucket) {
        storage->bucket = options->bucket;
        storage->bucket_after_ns = options->bucket_after_ns;
    }
    return (options->has_compress ? DFS_POLICY_COMPRESS : 0) |
           (options->has_code ? DFS_POLICY_CODE : 0) |
           (options->has_code_after ? DFS_POLICY_CODE_AFTER : 0) |
           (options->has_bucket ? DFS_POLICY_BUCKET : 0) | options->tolerance;
}

static void warn_of_chunk_size (const dfs_policy_t *policy,
                                const dfs_policy_storage_t *storage)
{
    const bool small = policy->chunk_size < STRIPE_BYTES_MIN;

    if (storage->data_shards && (small || policy->chunk_size > STRIPE_BYTES_MAX))
        tool_error (policy->name,
                    "warning: only chunks of 1 to 16 MiB are erasure-coded: "
                    "choose a --chunk-size in that range");
    else if (storage->bucket && small)
        tool_error (policy->name, "warning: only chunks of at least 1 MiB move to a "
                                  "bucket: choose a larger --chunk-size");
}

int storage_set_policy (dfs_t *dfs, const dfs_policy_t *policy, unsigned changes,
                        const storage_options_t *options, bool dry_run,
                        dfs_error_t *err)
{
    bool accept = options->tolerance == DFS_POLICY_ACCEPT_LOWER_TOLERANCE;
    uint32_t accepted = accept ? policy->replicas : 0;
    dfs_policy_storage_t before;
    code_verdict_t verdict;

    if (dfs_policy_storage (dfs, policy->id ? policy->id : DEFAULT_POLICY, &before,
                            err) < 0)
        return err->code;
    dfs_policy_storage_t storage = before;
    unsigned named = apply_options (&storage, options);
    bool same_code = policy->id && storage.data_shards == before.data_shards &&
                     storage.parity_shards == before.parity_shards;

    if (accept && storage.data_shards == 0)
        tool_usage ("--lower-tolerance accept needs a policy with a --code");
    if (code_tolerance_check (dfs, policy->replicas, &storage, &verdict, err) < 0 ||
        (verdict.lower && same_code && !options->tolerance &&
         dfs_policy_accepted (dfs, policy->id, &accepted, err) < 0))
        return err->code;
    if (verdict.unenforced && !accept && (!same_code || options->has_code_after))
        return fail (err, DFS_EVERSION,
                     "%s, and brokers before dfs 0.4.0 would not keep the replicas: "
                     "upgrade them, or add --lower-tolerance accept",
                     verdict.text);
    if (verdict.unenforced) /* these brokers cannot store an acceptance */
        named &= ~(unsigned)DFS_POLICY_ACCEPT_LOWER_TOLERANCE;
    policy_space_check_set (dfs, policy, &storage);
    if (dry_run)
        preview_storage (&before, &storage);
    else if (dfs_policy_update (dfs, policy, named ? &storage : NULL, changes | named,
                                err) < 0)
        return err->code;
    code_tolerance_print (policy->name, &verdict, policy->replicas <= accepted);
    warn_of_chunk_size (policy, &storage);
    return 0;
}

static bool is_accepted (dfs_t *dfs, const dfs_policy_t *policy,
                         const dfs_policy_storage_t *storage)
{
    dfs_error_t err = {0};
    uint32_t replicas = 0;

    if (storage->data_shards > 0 &&
        dfs_policy_accepted (dfs, policy->id, &replicas, &err) < 0)
        exit (tool_fail (policy->name, &err));
    return policy->replicas <= replicas;
}

static dfs_policy_storage_t settings_of (dfs_t *dfs, const dfs_policy_t *policy)
{
    dfs_policy_storage_t storage;
    dfs_error_t err = {0};

    if (dfs_policy_storage (dfs, policy->id, &storage, &err) < 0)
        exit (tool_fail (policy->name, &err));
    return storage;
}

/* Writes ", FORM after DELAY" or ", FORM at once" to OUT. */
static void describe_step (char out[64], const char *form, uint64_t delay_ns)
{
    char delay[32];

    if (delay_ns == 0)
        snprintf (out, 64, ", %s at once", form);
    else
        snprintf (out, 64, ", %s after %s", form,
                  units_format_duration (delay, sizeof delay, delay_ns));
}

static void storage_add_column (dfs_t *dfs, const dfs_policy_t *policy, table_t *table)
{
    dfs_policy_storage_t storage = settings_of (dfs, policy);
    char code[24], coding[64] = "", bucket[64] = "";

    snprintf (code, sizeof code, "%u+%u", storage.data_shards, storage.parity_shards);
    if (storage.data_shards > 0)
        describe_step (coding, code, storage.code_after_ns);
    if (storage.bucket)
        describe_step (bucket, "bucket", storage.bucket_after_ns);
    table_add (table, "%s%s%s%s", storage.compress ? "compressed" : "plain", coding,
               is_accepted (dfs, policy, &storage) ? " (lower tolerance accepted)" : "",
               bucket);
}

static void storage_add_json (dfs_t *dfs, const dfs_policy_t *policy, json_t *object)
{
    dfs_policy_storage_t storage = settings_of (dfs, policy);

    json_object_set_new (object, "compress", json_boolean (storage.compress));
    json_object_set_new (object, "data_shards", json_integer (storage.data_shards));
    json_object_set_new (object, "parity_shards", json_integer (storage.parity_shards));
    json_object_set_new (object, "lower_tolerance_accepted",
                         json_boolean (is_accepted (dfs, policy, &storage)));
    json_object_set_new (object, "code_after_seconds",
                         json_integer ((json_int_t)(storage.code_after_ns / SEC)));
    json_object_set_new (
        object, "bucket_after_seconds",
        storage.bucket ? json_integer ((json_int_t)(storage.bucket_after_ns / SEC))
                       : json_null ());
}

void policies_print (dfs_t *dfs, const dfs_policy_t *policies, size_t n)
{
    if (tool_common.json) {
        json_t *array = json_array ();
        for (size_t i = 0; i < n; i++) {
            json_t *o = json_object ();
            json_object_set_new (o, "id", out_number (policies[i].id));
            json_object_set_new (o, "name", out_text (policies[i].name));
            json_object_set_new (o, "replicas", out_number (policies[i].replicas));
            json_object_set_new (o, "min_replicas",
                                 out_number (policies[i].min_replicas));
            json_object_set_new (o, "chunk_size", out_number (policies[i].chunk_size));
            json_object_set_new (o, "removing", json_boolean (policies[i].removing));
            retention_add_json (dfs, &policies[i], o);
            storage_add_json (dfs, &policies[i], o);
            json_array_append_new (array, o);
        }
        out_json (array);
    } else {
        table_t *table = table_new ("rlrrrlrrrl", stdout);
        table_row (table, "ID", "NAME", "REPLICAS", "MIN REPLICAS", "CHUNK SIZE",
                   "STORAGE", "HISTORY", "MAX HISTORY", "LOCK", "SNAPSHOTS", NULL);
        for (size_t i = 0; i < n; i++) {
            char size[32];
            table_add (table, "%u", policies[i].id);
            table_add (table, "%s%s", policies[i].name,
                       policies[i].removing ? " (being removed)" : "");
            table_add (table, "%u", policies[i].replicas);
            table_add (table, "%u", policies[i].min_replicas);
            table_add (table, "%s",
                       units_format_size (size, sizeof size, policies[i].chunk_size));
            storage_add_column (dfs, &policies[i], table);
            retention_add_columns (dfs, &policies[i], table);
        }
        table_destroy (&table);
    }
}
