/* SPDX-License-Identifier: MPL-2.0 */
/* The handlers convert between JSON and the access key functions of libdfs and
 * client/tool. */
#include "client/gateway/web/keys.h"

#include <stdlib.h>
#include <string.h>

#include "client/gateway/web/api.h"
#include "client/tool/admin/access_keys.h"
#include "client/tool/output.h"
#include "msgs/auth/key_grant.h"

static json_t *key_json (const char *name, const char *id, const char *dir,
                         enum dfs_right most, uint64_t expires_ns)
{
    return json_pack ("{s:o, s:s, s:o, s:b, s:b, s:b, s:o}", "name", out_text (name),
                      "id", id, "dir", out_text (dir), "read_only",
                      most < DFS_RIGHT_ADD, "adds", most == DFS_RIGHT_ADD, "manages",
                      most == DFS_RIGHT_MANAGE, "expires",
                      out_optional_time (expires_ns));
}

void keys_list (const gateway_t *gateway, request_t *request)
{
    access_keys_t keys = {0};
    dfs_error_t err = {0};
    dfs_t *dfs = backend_dfs (gateway->backend, &err);
    int rc = dfs ? access_keys_list (dfs, &keys, &err) : err.code;
    if (rc < 0) {
        api_reply_error (request, &err);
        return;
    }
    json_t *array = json_array ();
    for (size_t i = 0; i < keys.n; i++) {
        const access_key_t *key = &keys.all[i];
        if (!*key->id)
            continue;
        json_t *o = key_json (key->name, key->id, key->dir, key->most, key->expires_ns);
        json_object_set (o, "grants", key->grants);
        json_object_set_new (o, "owner", out_text (key->owner));
        json_array_append_new (array, o);
    }
    access_keys_clear (&keys);
    api_reply_json (request, 200,
                    json_pack ("{s:o, s:i}", "keys", array, "port", gateway->s3_port));
}

/* Reads the first grant from MAY and DIR, and one more from each line of MORE. Returns
 * their number, or a negative code. */
static int parse_grants (const char *may, const char *dir, char *more,
                         dfs_key_grant_t *grants, dfs_error_t *err)
{
    int n = 1;

    may = *may ? may : "write";
    *grants = (dfs_key_grant_t){dir, NULL, key_actions_parse (may, strlen (may)), NULL};
    for (; more && *more; n++)
        if (n == KEY_GRANTS_MAX)
            return fail (err, DFS_ETOOBIG, "a key has at most %d grants", n);
        else if (access_keys_parse_grant (strsep (&more, "\n"), &grants[n], err) < 0)
            return DFS_EINVAL;
    for (int i = 0; i < n; i++)
        if (!grants[i].actions || grants[i].actions & KEY_MANAGE)
            return fail (err, DFS_EINVAL, "'may' must be read, add, write or upload");
    return n;
}

void keys_add (const gateway_t *gateway, request_t *request)
{
    dfs_error_t err = {0};
    char *dir = api_path (request, "dir");
    if (!dir)
        return;
    char *name = api_query (request, "name"), *may = api_query (request, "may");
    char *more = api_query (request, "more");
    dfs_program_options_t options = {.access = true};
    dfs_key_grant_t grants[KEY_GRANTS_MAX];
    const int n = parse_grants (may, dir, more, grants, &err);
    if (n > 0)
        access_keys_set_grants (&options, grants, (size_t)n);
    dfs_access_t access = {0};
    dfs_t *dfs = options.most ? backend_dfs (gateway->backend, &err) : NULL;
    if (!dfs || dfs_program_add (dfs, name, &options, &access, &err) < 0)
        api_reply_error (request, &err);
    else {
        json_t *o = key_json (name, access.id, options.dir, options.most, 0);
        json_object_set_new (o, "grants", access_keys_grants_json (grants, (size_t)n));
        json_object_set_new (o, "secret", json_string (access.secret));
        explicit_bzero (access.secret, sizeof access.secret);
        free (access.dir);
        api_reply_json (request, 200, o);
    }
    free (dir);
    free (name);
    free (may);
    free (more);
}

void keys_remove (const gateway_t *gateway, request_t *request)
{
    dfs_error_t err = {0};
    char *name = api_query (request, "name");
    dfs_t *dfs = backend_dfs (gateway->backend, &err);
    if (!dfs || access_keys_remove (dfs, name, &err) < 0)
        api_reply_error (request, &err);
    else
        reply_send (request, 204, NULL, "", 0);
    free (name);
}
