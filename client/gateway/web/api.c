/* SPDX-License-Identifier: MPL-2.0 */
/* An error reply has the keys "error", with the name of the code, and "text". */
#include "client/gateway/web/api.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/errors.h"
#include "client/lib/dfs_people.h"
#include "client/tool/output.h"
#include "common/filetime.h"
#include "common/memory.h"
#include "msgs/path.h"

#define QUERY_MAX 16

void api_reply_json (request_t *request, unsigned status, json_t *value)
{
    char *text = json_dumps (value, JSON_COMPACT);
    assert (text);
    reply_send (request, status, "application/json", text, strlen (text));
    free (text);
    json_decref (value);
}

void api_reply_error (request_t *request, const dfs_error_t *err)
{
    const char *text = *err->text ? err->text : dfs_error_text (err->code);
    json_t *o = json_object ();
    json_object_set_new (o, "error", json_string (dfs_error_name (err->code)));
    json_object_set_new (o, "text", out_text (text));
    if (err->code == DFS_EAUTH) { /* the session was revoked */
        reply_field (request, "WWW-Authenticate", "Bearer");
        api_reply_json (request, 401, o);
    } else
        api_reply_json (request, errors_http_status_of (err), o);
}

char *api_query (request_t *request, const char *name)
{
    field_t *fields;
    int n = url_parse_query (request_head (request)->query, QUERY_MAX, true, &fields);
    const char *value = n > 0 ? field_find (fields, (size_t)n, name) : NULL;
    char *copy = memory_strdup (value ? value : "");
    if (n >= 0)
        fields_free (fields, (size_t)n);
    return copy;
}

char *api_path (request_t *request, const char *name)
{
    dfs_error_t err = {0};
    char *path = memory_alloc (PATH_MAX_LEN + 1), *value = api_query (request, name);
    if (!*value)
        fail (&err, DFS_EINVAL, "the query parameter '%s' is missing", name);
    else
        path_normalise (value, strlen (value), path, &err);
    free (value);
    if (err.code == 0)
        return path;
    free (path);
    api_reply_error (request, &err);
    return NULL;
}

void api_reply_result (request_t *request, int rc, const dfs_error_t *err)
{
    if (rc < 0)
        api_reply_error (request, err);
    else
        reply_send (request, 204, NULL, "", 0);
}

const char *api_param (const api_call_t *call, const char *name)
{
    const char *value = field_find (call->query, call->n_query, name);

    return value ? value : "";
}

int api_param_path (api_call_t *call, const char *name, char *path)
{
    const char *value = api_param (call, name);

    return path_normalise (value, strlen (value), path, &call->err) < 0 ? call->err.code
                                                                        : 0;
}

int api_number (const char *text, const char *name, uint64_t *value, dfs_error_t *err)
{
    const size_t digits = strspn (text, "0123456789");

    *value = strtoull (text, NULL, 10);
    return digits > 0 && digits <= 18 && !text[digits]
               ? 0
               : fail (err, DFS_EINVAL, "the query parameter '%s' must be a number",
                       name);
}

int api_version (request_t *request, uint64_t *version, dfs_error_t *err)
{
    char *text = api_query (request, "version");
    const bool valid =
        (api_number (text, "version", version, NULL) == 0 && *version > 0) || !*text;

    free (text);
    return valid ? 0
                 : fail (err, DFS_EINVAL,
                         "the query parameter 'version' must be a positive integer");
}

int api_time (request_t *request, const char *name, uint64_t *ns, dfs_error_t *err)
{
    char *text = api_query (request, name);
    const int64_t sign = *text == '-' ? -1 : 1;
    uint64_t ms;
    const int rc = *text ? api_number (text + (sign < 0), name, &ms, err) : 0;

    if (*text && rc == 0)
        *ns = filetime_pack (
            (struct timespec){.tv_sec = sign * (int64_t)(ms / 1000),
                              .tv_nsec = sign * (int64_t)(ms % 1000) * 1000000});
    free (text);
    return rc;
}

json_t *api_ref (const char *path)
{
    char *text = url_encode (path, true);
    json_t *ref = json_string (text);

    free (text);
    return ref;
}

void api_pass_warnings (request_t *request)
{
    for (const char *text; (text = dfs_warning ());)
        if (request)
            reply_field (request, "X-Dfs-Warning", "\"%s\"", text);
}

void api_run (const gateway_t *gateway, request_t *request, api_action_f *action)
{
    api_call_t call = {.gateway = gateway, .request = request, .reply = json_object ()};
    int n =
        url_parse_query (request_head (request)->query, QUERY_MAX, true, &call.query);
    int rc = n < 0 ? fail (&call.err, DFS_EINVAL, "the query is malformed") : 0;

    if (n >= 0) {
        call.n_query = (size_t)n;
        call.dfs = backend_dfs (gateway->backend, &call.err);
        api_pass_warnings (NULL);
        rc = call.dfs ? action (&call) : call.err.code;
        api_pass_warnings (request);
        fields_free (call.query, call.n_query);
    }
    if (rc < 0) {
        json_decref (call.reply);
        api_reply_error (request, &call.err);
    } else
        api_reply_json (request, 200, call.reply);
}
