/* SPDX-License-Identifier: MPL-2.0 */
/* Describes the logged-in user, and lists and ends that user's sessions. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/web/manage.h"
#include "client/lib/dfs_account.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "common/units.h"
#include "msgs/auth/token.h"

static int copy_account (const dfs_user_t *user, void *arg)
{
    account_t *account = arg;

    if (user->id == account->id) {
        snprintf (account->name, sizeof account->name, "%s", user->name);
        account->admin = user->admin;
        account->password = user->password;
        account->external = dfs_user_external (user);
    }
    return 0;
}

int account_find (const gateway_t *gateway, account_t *account, dfs_error_t *err)
{
    dfs_t *dfs = backend_dfs (gateway->backend, err);

    *account = (account_t){.id = token_user (gateway->as)};
    return dfs ? dfs_users (dfs, copy_account, account, err) : err->code;
}

void account_ask_to_confirm (const gateway_t *gateway, request_t *request)
{
    dfs_error_t err = {0};
    account_t account;

    if (account_find (gateway, &account, &err) < 0) {
        api_reply_error (request, &err);
        return;
    }
    const cluster_gateway_t *settings = &gateway->node->gateway;
    reply_field (request, "X-Dfs-Confirm-With", "%s",
                 account.external && settings->sso_secret_sha256 ? "sso"
                 : account.password || (account.external && settings->pam_service)
                     ? "password"
                     : "link");
    fail (&err, DFS_EPERM,
          "this action needs a recent login: log in again, and send the "
          "header X-Dfs-Confirmation of that reply");
    api_reply_error (request, &err);
}

static int add_shared (const char *path, enum dfs_right right, void *arg)
{
    json_array_append_new (arg, json_pack ("{s:o, s:s}", "ref", api_ref (path), "right",
                                           permission_names[right]));
    return 0;
}

/* Brokers of earlier releases cannot list the shared folders or the limits of links, so
 * the reply omits them. */
int account_describe (api_call_t *call)
{
    json_t *shared = json_array ();
    account_t account;
    dfs_link_limits_t limits;
    int rc = account_find (call->gateway, &account, &call->err);

    if (rc == 0)
        json_object_update_new (
            call->reply,
            json_pack ("{s:o, s:o, s:b, s:b, s:b}", "id", out_number (account.id),
                       "name", out_text (account.name), "admin", account.admin,
                       "password", account.password, "external", account.external));
    json_object_update_new (call->reply,
                            json_pack ("{s:s*, s:s*}", "web_url",
                                       call->gateway->cluster->web_url, "s3_url",
                                       call->gateway->cluster->s3_url));
    if (rc == 0 && dfs_link_limits (call->dfs, NULL, &limits, &(dfs_error_t){0}) == 0)
        json_object_set_new (call->reply, "link_lifetime_seconds",
                             out_number ((limits.lifetime_ns + SEC - 1) / SEC));
    if (rc == 0)
        rc = dfs_account_shared (call->dfs, add_shared, shared, &call->err);
    if (rc == 0)
        json_object_set (call->reply, "shared", shared);
    json_decref (shared);
    return rc == DFS_EVERSION ? 0 : rc;
}

static int add_session (const dfs_web_session_t *session, void *arg)
{
    const api_call_t *call = arg;
    uint64_t own = 0, expires;

    token_parse (call->gateway->as, &own, &expires);
    json_array_append_new (
        json_object_get (call->reply, "sessions"),
        json_pack (
            "{s:o, s:b, s:b, s:o, s:o, s:o, s:o}", "id",
            json_sprintf ("%016" PRIx64, session->id), "current", session->id == own,
            "link", session->link, "started", out_optional_time (session->made_ns),
            "expires", out_optional_time (session->expires_ns), "address",
            out_text (session->address), "browser", out_text (session->browser)));
    return 0;
}

int account_sessions (api_call_t *call)
{
    json_object_set_new (call->reply, "sessions", json_array ());
    return dfs_account_sessions (call->dfs, add_session, call, &call->err);
}

int account_end_session (api_call_t *call)
{
    const char *id = api_param (call, "id");

    if (strlen (id) != 16 || strspn (id, "0123456789abcdef") != 16)
        return fail (&call->err, DFS_EINVAL, "'id' must have 16 hexadecimal digits");
    return dfs_account_end_session (call->dfs, strtoull (id, NULL, 16), &call->err);
}
