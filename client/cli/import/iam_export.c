/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the effective policy of each account in MinIO's export. A missing or malformed
 * part is an error, because it could have denied a request. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/import/iam.h"
#include "client/gateway/s3/protocol/iso_time.h"
#include "client/gateway/s3/protocol/policy_reader.h"
#include "client/tool/admin/credentials.h"
#include "common/clock.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/auth/access_secret.h"

#define REFUSE(...) fail (err, DFS_EINVAL, __VA_ARGS__)
#define ALLOW_ALL                                                                      \
    "{\"Statement\":{\"Effect\":\"Allow\",\"Action\":\"*\",\"Resource\":\"*\"}}"

enum { EXPORT_MAX = 8 * 1024 * 1024 }; /* parsed JSON can be 80 times as large */

int iam_export_load (const char *dir, json_t *export, dfs_error_t *err)
{
    static const char *const names[] = {
        "users",         "svcaccts",       "policies",        "groups",
        "user_mappings", "group_mappings", "stsuser_mappings"};
    char *assets = memory_printf ("%s/iam-assets", dir);
    size_t left = EXPORT_MAX;
    int rc = 0;

    dir = access (assets, F_OK) == 0 ? assets : dir;
    for (size_t i = 0; rc == 0 && i < sizeof names / sizeof *names; i++) {
        char *path = memory_printf ("%s/%s.json", dir, names[i]);
        json_error_t error;
        void *text;
        size_t len;

        if (io_slurp (path, left, &text, &len, err) < 0)
            rc = wrap (
                err,
                "cannot read the unzipped output of 'mc admin cluster iam export'");
        else {
            const size_t bom = policy_bom (text, len);
            json_t *file = json_loadb ((char *)text + bom, len - bom,
                                       JSON_REJECT_DUPLICATES, &error);

            if (!json_is_object (file))
                rc = REFUSE ("%s:%d: not a JSON object in UTF-8", path,
                             file ? 1 : error.line);
            json_object_set_new (export, names[i], file);
            left -= len;
            free (text);
        }
        free (path);
    }
    free (assets);
    return rc;
}

static json_t *find (const json_t *export, const char *file, const char *name)
{
    return json_object_get (json_object_get (export, file), name);
}

static bool is_enabled (const json_t *entry)
{
    const json_t *status = json_object_get (entry, "status");

    return policy_is_text (status, "enabled") || policy_is_text (status, "on");
}

static int add_document (iam_policy_t *policy, const json_t *document, dfs_error_t *err)
{
    char *text = json_dumps (document, JSON_COMPACT);
    const int rc = text ? iam_policy_add (policy, text, strlen (text), err)
                        : REFUSE ("it is not in the export");

    free (text);
    return rc;
}

static int add_mapping (const json_t *export, const json_t *mapping,
                        iam_policy_t *policy, dfs_error_t *err)
{
    char *names = memory_strdup (credentials_text (mapping, "policy"));
    int rc = !mapping || json_is_string (json_object_get (mapping, "policy"))
                 ? 0
                 : REFUSE ("its list of policies is malformed");

    for (char *rest = names, *name; rc == 0 && (name = strsep (&rest, ","));)
        if (*name && add_document (policy, find (export, "policies", name), err) < 0)
            rc = wrap (err, "policy %.100s", name);
    free (names);
    return rc;
}

static int add_user (json_t *export, const char *user, iam_policy_t *policy,
                     dfs_error_t *err)
{
    int rc = add_mapping (export, find (export, "user_mappings", user), policy, err);
    const char *name;
    json_t *group;

    json_object_foreach (json_object_get (export, "groups"), name, group)
    {
        json_t *members =
            is_enabled (group) ? json_object_get (group, "members") : NULL;

        for (size_t i = 0; rc == 0 && policy_item (members, i); i++)
            if (policy_is_text (policy_item (members, i), user))
                rc = add_mapping (export, find (export, "group_mappings", name), policy,
                                  err);
    }
    return rc;
}

/* MinIO also takes a blank document for the lack of a policy. */
static bool inherits (const json_t *service)
{
    const json_t *statements = find (service, "sessionPolicy", "Statement");

    return (!statements || json_is_null (statements)) &&
           (policy_is_text (find (service, "claims", "sa-policy"),
                            "inherited-policy") ||
            (policy_is_text (find (service, "sessionPolicy", "Version"), "") &&
             !find (service, "sessionPolicy", "ID")));
}

static bool read_expiry (const json_t *value, uint64_t *ns)
{
    return !value || json_is_null (value) ||
           policy_is_text (value, "1970-01-01T00:00:00Z") ||
           policy_is_text (value, "0001-01-01T00:00:00Z") ||
           (json_is_string (value) && iso_time_parse (json_string_value (value), ns));
}

int iam_export_account (json_t *export, const import_args_t *args, const char *id,
                        bool rules, iam_account_t *out, dfs_error_t *err)
{
    const json_t *service = find (export, "svcaccts", id);
    const char *name = service ? credentials_text (service, "parent") : id;
    const json_t *user = find (export, "users", name),
                 *entry = service ? service : user;
    const json_t *own = json_object_get (service, "sessionPolicy");

    *out = (iam_account_t){
        .id = id,
        .secret = credentials_text (entry, "secretKey"),
        .user = name,
        .policy = {.root = args->root, .user = name, .omitted = out->unsupported}};
    out->policy.rules = rules;
    if (!*credentials_text (entry, "status") ||
        !read_expiry (json_object_get (service, "expiration"), &out->expires_ns))
        return REFUSE ("its status or its expiration is malformed");
    out->inactive = !is_enabled (entry)          ? "it is disabled"
                    : user && !is_enabled (user) ? "its user is disabled"
                    : out->expires_ns && out->expires_ns <= clock_wall ()
                        ? "it has expired"
                        : NULL;
    if (out->inactive)
        return 0;
    if (!user && (!args->root_user || strcmp (name, args->root_user) != 0))
        return REFUSE ("its user '%.100s' is not in the export; if that is MinIO's "
                       "root user, name it with --root-user",
                       name);
    if (json_array_size (json_object_get (service, "groups")) > 0)
        return REFUSE ("it has groups from an identity provider");
    int rc = access_secret_check (id, out->secret, strlen (out->secret), err);
    const bool narrowed = service && !inherits (service);
    if (rc == 0 && (user || !narrowed))
        rc = user ? add_user (export, name, &out->policy, err)
                  : iam_policy_add (&out->policy, ALLOW_ALL, strlen (ALLOW_ALL), err);
    if (rc == 0 && narrowed && (!user || out->policy.n_grants > 0)) {
        *out->unsupported = 0;
        out->policy.inexact |= out->policy.narrows = user && !rules;
        if (user)
            fputs (" &", out->policy.out);
        if (add_document (&out->policy, own, err) < 0)
            rc = wrap (err, "its own policy");
    }
    if (rc == 0 && out->policy.n_grants == 0)
        out->inactive = "its policies allow no S3 request";
    return rc;
}
