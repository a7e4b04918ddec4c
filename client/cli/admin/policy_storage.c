/* SPDX-License-Identifier: MPL-2.0 */
/* A change reads the current settings, applies the options, and writes all of them. */
#include <assert.h>
#include <stdlib.h>
#include <strings.h>

#include "client/cli/admin/policy_storage.h"
#include "client/tool/tool.h"

#define DEFAULT_POLICY 1

void storage_parse_option (storage_options_t *options, int key, const char *value)
{
    assert (key == STORAGE_COMPRESS);
    options->has_compress = true;
    options->compress = strcasecmp (value, "on") == 0;
    if (!options->compress && strcasecmp (value, "off") != 0)
        tool_usage ("--compress must be on or off");
}

int storage_set_policy (dfs_t *dfs, const dfs_policy_t *policy,
                        const storage_options_t *options, dfs_error_t *err)
{
    dfs_policy_storage_t storage;

    if (!options->has_compress)
        return dfs_policy_set (dfs, policy, err);
    int rc = dfs_policy_storage (dfs, policy->id ? policy->id : DEFAULT_POLICY,
                                 &storage, err);
    storage.compress = options->compress;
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

void storage_add_column (dfs_t *dfs, const dfs_policy_t *policy, table_t *table)
{
    table_add (table, "%s",
               settings_of (dfs, policy).compress ? "compressed" : "plain");
}

void storage_add_json (dfs_t *dfs, const dfs_policy_t *policy, json_t *object)
{
    json_object_set_new (object, "compress",
                         json_boolean (settings_of (dfs, policy).compress));
}
