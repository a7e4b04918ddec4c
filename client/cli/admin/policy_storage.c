/* SPDX-License-Identifier: MPL-2.0 */
/* A change reads the current settings, applies the options, and writes all of them. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client/cli/admin/policy_storage.h"
#include "client/tool/tool.h"
#include "common/units.h"
#include "msgs/frames/stripe.h"

#define DEFAULT_POLICY 1

static void parse_compress (storage_options_t *options, const char *value)
{
    options->has_compress = true;
    options->compress = strcasecmp (value, "on") == 0;
    if (!options->compress && strcasecmp (value, "off") != 0)
        tool_usage ("--compress must be on or off");
}

static void parse_code (storage_options_t *options, const char *value)
{
    dfs_error_t err = {0};

    options->has_code = true;
    options->data_shards = options->parity_shards = 0;
    if (strcasecmp (value, "off") != 0 &&
        stripe_parse_code (value, &options->data_shards, &options->parity_shards,
                           &err) < 0)
        tool_usage ("--code: %s, or off", err.text);
}

static uint64_t parse_delay (const char *option, const char *value)
{
    dfs_error_t err = {0};
    uint64_t ns = 0;

    if (strcmp (value, "0") != 0 && units_parse_duration (value, &ns, &err) < 0)
        tool_usage ("%s: %s", option, err.text);
    return ns;
}

void storage_parse_option (storage_options_t *options, int key, const char *value)
{
    assert (key >= STORAGE_COMPRESS && key <= STORAGE_BUCKET_AFTER);
    if (key == STORAGE_COMPRESS) {
        parse_compress (options, value);
    } else if (key == STORAGE_CODE) {
        parse_code (options, value);
    } else if (key == STORAGE_CODE_AFTER) {
        options->has_code_after = true;
        options->code_after_ns = parse_delay ("--code-after", value);
    } else {
        options->has_bucket = true;
        options->bucket = strcasecmp (value, "off") != 0;
        if (options->bucket)
            options->bucket_after_ns = parse_delay ("--bucket-after", value);
    }
}

int storage_set_policy (dfs_t *dfs, const dfs_policy_t *policy,
                        const storage_options_t *options, dfs_error_t *err)
{
    dfs_policy_storage_t storage;

    if (!options->has_compress && !options->has_code && !options->has_code_after &&
        !options->has_bucket)
        return dfs_policy_set (dfs, policy, err);
    int rc = dfs_policy_storage (dfs, policy->id ? policy->id : DEFAULT_POLICY,
                                 &storage, err);
    if (options->has_compress)
        storage.compress = options->compress;
    if (options->has_code) {
        storage.data_shards = options->data_shards;
        storage.parity_shards = options->parity_shards;
    }
    if (options->has_code_after)
        storage.code_after_ns = options->code_after_ns;
    if (options->has_bucket) {
        storage.bucket = options->bucket;
        storage.bucket_after_ns = options->bucket_after_ns;
    }
    return rc < 0 ? rc : dfs_policy_set_storage (dfs, policy, &storage, err);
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

void storage_add_column (dfs_t *dfs, const dfs_policy_t *policy, table_t *table)
{
    dfs_policy_storage_t storage = settings_of (dfs, policy);
    char code[24], coding[64] = "", bucket[64] = "";

    snprintf (code, sizeof code, "%u+%u", storage.data_shards, storage.parity_shards);
    if (storage.data_shards > 0)
        describe_step (coding, code, storage.code_after_ns);
    if (storage.bucket)
        describe_step (bucket, "bucket", storage.bucket_after_ns);
    table_add (table, "%s%s%s", storage.compress ? "compressed" : "plain", coding,
               bucket);
}

void storage_add_json (dfs_t *dfs, const dfs_policy_t *policy, json_t *object)
{
    dfs_policy_storage_t storage = settings_of (dfs, policy);

    json_object_set_new (object, "compress", json_boolean (storage.compress));
    json_object_set_new (object, "data_shards", json_integer (storage.data_shards));
    json_object_set_new (object, "parity_shards", json_integer (storage.parity_shards));
    json_object_set_new (object, "code_after_seconds",
                         json_integer ((json_int_t)(storage.code_after_ns / SEC)));
    json_object_set_new (
        object, "bucket_after_seconds",
        storage.bucket ? json_integer ((json_int_t)(storage.bucket_after_ns / SEC))
                       : json_null ());
}
