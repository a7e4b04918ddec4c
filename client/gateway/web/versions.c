/* SPDX-License-Identifier: MPL-2.0 */
/* Lists, sends and deletes the versions in a bucket with versioning. */
#include <stdlib.h>

#include "client/gateway/web/api.h"
#include "client/gateway/web/files.h"
#include "client/tool/admin/buckets.h"

enum { VERSIONS_MAX = 1000 }; /* in one reply */

/* Returns the handle and fills AT, or replies with an error and returns NULL. */
static dfs_t *find (const gateway_t *gateway, request_t *request, const char *path,
                    bucket_path_t *at)
{
    dfs_error_t err = {0};
    dfs_t *dfs = backend_dfs (gateway->backend, &err);

    if (dfs && bucket_find_versioned (dfs, path, at, &err) == 0)
        return dfs;
    api_reply_error (request, &err);
    return NULL;
}

/* "ref" and "id_ref" are percent-encoded, because JSON cannot hold arbitrary bytes. */
static int add_version (const bucket_version_t *version, void *list)
{
    if (json_array_size (list) == VERSIONS_MAX)
        return 1;
    json_t *o = bucket_version_json (version);
    char *ref = url_encode (version->path, true);
    char *id = url_encode (version->info.id, false);
    json_object_set_new (o, "ref", json_string (ref));
    json_object_set_new (o, "id_ref", json_string (id));
    json_array_append_new (list, o);
    free (id);
    free (ref);
    return 0;
}

void versions_list (const gateway_t *gateway, request_t *request, const char *path)
{
    bucket_path_t at;
    dfs_error_t err = {0};
    dfs_t *dfs = find (gateway, request, path, &at);

    if (!dfs)
        return;
    json_t *list = json_array ();
    const int rc = bucket_versions (dfs, &at, true, add_version, list, &err);
    if (rc < 0)
        api_reply_error (request, &err);
    else
        api_reply_json (request, 200,
                        json_pack ("{s:O, s:b}", "versions", list, "more", rc > 0));
    json_decref (list);
    bucket_path_clear (&at);
}

/* Runs ACT for the version that the query parameter "id" names. */
static void with_version (const gateway_t *gateway, request_t *request,
                          const char *path,
                          void (*act) (dfs_t *dfs, request_t *request, const char *path,
                                       const char *object, const char *id))
{
    char *id = api_query (request, "id");
    bucket_path_t at = {0};
    dfs_error_t err;
    dfs_t *dfs = *id ? find (gateway, request, path, &at) : NULL;

    if (!*id)
        api_reply_result (
            request, fail (&err, DFS_EINVAL, "the query parameter 'id' is missing"),
            &err);
    if (dfs)
        act (dfs, request, path, at.object, id);
    bucket_path_clear (&at);
    free (id);
}

static void send_version (dfs_t *dfs, request_t *request, const char *path,
                          const char *object, const char *id)
{
    dfs_error_t err = {0};

    files_send (request, path, dfs_version_open (dfs, object, id, &err), &err);
}

void versions_download (const gateway_t *gateway, request_t *request, const char *path)
{
    with_version (gateway, request, path, send_version);
}

static void remove_version (dfs_t *dfs, request_t *request, const char *path,
                            const char *object, const char *id)
{
    dfs_removal_t removal = {.path = object, .id = id};
    dfs_error_t err = {0};

    (void)path;
    api_reply_result (request, dfs_versions_remove (dfs, &removal, 1, &err), &err);
}

void versions_remove (const gateway_t *gateway, request_t *request, const char *path)
{
    with_version (gateway, request, path, remove_version);
}
