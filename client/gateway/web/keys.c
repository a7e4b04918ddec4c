/* SPDX-License-Identifier: MPL-2.0 */
/* The handlers convert between JSON and the access key functions of libdfs and
 * client/tool. */
#include "client/gateway/web/keys.h"

#include <stdlib.h>
#include <string.h>

#include "client/gateway/web/api.h"
#include "client/tool/access_keys.h"
#include "client/tool/output.h"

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
    for (size_t i = 0; i < keys.n; i++)
        if (*keys.all[i].id)
            json_array_append_new (array, key_json (keys.all[i].name, keys.all[i].id,
                                                    keys.all[i].dir, keys.all[i].most,
                                                    keys.all[i].expires_ns));
    access_keys_clear (&keys);
    api_reply_json (request, 200,
                    json_pack ("{s:o, s:i}", "keys", array, "port", gateway->s3_port));
}

/* Returns DFS_RIGHT_NONE and sets ERR if TEXT is not a permission of a key. */
static enum dfs_right parse_permission (const char *text, dfs_error_t *err)
{
    for (enum dfs_right right = DFS_RIGHT_READ; right <= DFS_RIGHT_WRITE; right++)
        if (strcmp (*text ? text : "write", permission_names[right]) == 0)
            return right;
    fail (err, DFS_EINVAL, "'may' must be read, add or write");
    return DFS_RIGHT_NONE;
}

void keys_add (const gateway_t *gateway, request_t *request)
{
    dfs_error_t err = {0};
    char *dir = api_path (request, "dir");
    if (!dir)
        return;
    char *name = api_query (request, "name"), *may = api_query (request, "may");
    const dfs_program_options_t options = {
        .dir = dir, .most = parse_permission (may, &err), .access = true};
    dfs_access_t access = {0};
    dfs_t *dfs = options.most ? backend_dfs (gateway->backend, &err) : NULL;
    if (!dfs || dfs_program_add (dfs, name, &options, &access, &err) < 0)
        api_reply_error (request, &err);
    else {
        json_t *o = key_json (name, access.id, dir, options.most, 0);
        json_object_set_new (o, "secret", json_string (access.secret));
        explicit_bzero (access.secret, sizeof access.secret);
        free (access.dir);
        api_reply_json (request, 200, o);
    }
    free (dir);
    free (name);
    free (may);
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
