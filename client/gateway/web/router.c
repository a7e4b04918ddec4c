/* SPDX-License-Identifier: MPL-2.0 */
/* The routes of the web interface. The router checks the authentication that a route
 * requires before it calls the handler. */
#include "client/gateway/web/router.h"

#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/access_log.h"
#include "client/gateway/web/api.h"
#include "client/gateway/web/assets.h"
#include "client/gateway/web/dashboard.h"
#include "client/gateway/web/files.h"
#include "client/gateway/web/keys.h"
#include "client/gateway/web/links/download_links.h"
#include "client/gateway/web/links/visits.h"
#include "client/gateway/web/login.h"
#include "client/gateway/web/manage.h"
#include "client/gateway/web/passwords.h"
#include "client/gateway/web/resumable.h"
#include "client/gateway/web/sso.h"

enum auth {
    OPEN,    /* needs no authentication */
    METRICS, /* needs permission to read the metrics */
    /* Works like LOGIN, but does not renew the cookie. The page polls the route, or the
     * handler replaces the cookie. */
    PASSIVE,
    LOGIN, /* needs a login session */
    /* Also needs a confirmation (login.h). Use it for each route that can create a
     * credential or change a user, because those outlast a password reset. */
    CONFIRMED
};

typedef struct route {
    const char *method, *path;
    const char *operation; /* its label in the metrics */
    enum auth auth;
    void (*handler) (const gateway_t *gateway, request_t *request);
    /* The handler of a route that names a file with ?path=. A route has only one of the
     * three handlers. */
    void (*with_path) (const gateway_t *gateway, request_t *request, const char *path);
    api_action_f *action;
} route_t;

static const route_t routes[] = {
    {"GET", "/health", "health", OPEN, .handler = dashboard_health},
    {"GET", "/metrics", "metrics", METRICS, .handler = dashboard_metrics},
    {"POST", "/api/1/login", "login", OPEN, .handler = login_begin},
    {"POST", "/api/1/logout", "logout", PASSIVE, .handler = login_end},
    {"POST", "/api/1/login/password", "login", OPEN, .handler = passwords_login},
    {"POST", "/api/1/login/invited", "invited", OPEN, .handler = passwords_invited},
    {"POST", "/api/1/login/accept", "login", OPEN, .handler = passwords_accept},
    {"GET", "/api/1/login-methods", "login-methods", OPEN, .handler = sso_describe},
    {"GET", "/sso", "login", OPEN, .handler = sso_login},
    {"POST", "/api/1/password", "password", PASSIVE, .handler = passwords_change},
    {"POST", "/api/1/confirm", "confirm", LOGIN, .handler = passwords_confirm},
    {"GET", "/api/1/me", "me", LOGIN, .action = account_describe},
    {"GET", "/api/1/sessions", "sessions", LOGIN, .action = account_sessions},
    {"DELETE", "/api/1/sessions", "session-end", LOGIN, .action = account_end_session},
    {"GET", "/api/1/overview", "overview", PASSIVE, .action = overview_get},
    {"GET", "/api/1/status", "status", PASSIVE, .handler = dashboard_status},
    {"GET", "/api/1/speeds", "speeds", PASSIVE, .handler = dashboard_throughput},
    {"GET", "/api/1/what-if", "what-if", LOGIN, .handler = dashboard_what_if},
    {"POST", "/api/1/drain", "drain", LOGIN, .handler = dashboard_drain},
    {"GET", "/api/1/keys", "keys", LOGIN, .handler = keys_list},
    {"POST", "/api/1/keys", "key-add", CONFIRMED, .handler = keys_add},
    {"DELETE", "/api/1/keys", "key-remove", LOGIN, .handler = keys_remove},
    {"GET", "/api/1/list", "list", LOGIN, .with_path = files_list},
    {"GET", "/api/1/file", "download", LOGIN, .with_path = files_download},
    {"PUT", "/api/1/file", "upload", LOGIN, .with_path = files_upload},
    {"GET", "/api/1/digest", "digest", LOGIN, .action = files_digest},
    {"GET", "/api/1/stamp", "stamp", PASSIVE, .action = files_stamp},
    {"GET", "/api/1/archive", "archive", LOGIN, .with_path = files_archive},
    {"GET", "/api/1/preview", "preview", LOGIN, .with_path = files_preview},
    {"GET", "/api/1/search", "search", LOGIN, .action = files_search},
    {"POST", "/api/1/copy", "copy", LOGIN, .action = files_copy},
    {"POST", "/api/1/upload", "upload-start", LOGIN, .action = resumable_create},
    {"PUT", "/api/1/upload", "upload", LOGIN, .action = resumable_write},
    {"DELETE", "/api/1/upload", "upload-end", LOGIN, .action = resumable_cancel},
    {"POST", "/api/1/directory", "mkdir", LOGIN, .with_path = files_make_directory},
    {"POST", "/api/1/rename", "rename", LOGIN, .with_path = files_rename},
    {"POST", "/api/1/remove", "remove", LOGIN, .with_path = files_remove},
    {"POST", "/api/1/restore", "restore", LOGIN, .with_path = files_restore},
    {"GET", "/api/1/history", "history", LOGIN, .with_path = files_history},
    {"GET", "/api/1/current", "current", LOGIN, .action = files_current},
    {"GET", "/api/1/removed", "removed", LOGIN, .with_path = files_removed},
    {"GET", "/api/1/deleted", "removed", LOGIN, .action = files_deleted},
    {"GET", "/api/1/deleted/file", "download", LOGIN,
     .with_path = files_download_deleted},
    {"POST", "/api/1/deleted/restore", "restore", LOGIN,
     .with_path = files_restore_deleted},
    {"GET", "/api/1/kept", "kept", LOGIN, .with_path = files_retention},
    {"GET", "/api/1/versions", "versions", LOGIN, .with_path = versions_list},
    {"GET", "/api/1/version", "version", LOGIN, .with_path = versions_download},
    {"DELETE", "/api/1/version", "version-remove", LOGIN, .with_path = versions_remove},
    {"GET", "/api/1/snapshots", "snapshots", LOGIN, .action = snapshots_list},
    {"POST", "/api/1/snapshots", "snapshot-create", LOGIN, .action = snapshots_create},
    {"DELETE", "/api/1/snapshots", "snapshot-remove", LOGIN,
     .action = snapshots_remove},
    {"POST", "/api/1/rollback", "rollback", LOGIN, .action = snapshots_restore},
    {"GET", "/api/1/users", "users", LOGIN, .action = users_list},
    {"POST", "/api/1/users", "user-change", CONFIRMED, .action = users_change},
    {"GET", "/api/1/names", "names", LOGIN, .action = users_names},
    {"GET", "/api/1/groups", "groups", LOGIN, .action = users_groups},
    {"POST", "/api/1/groups", "group-change", CONFIRMED, .action = users_change_group},
    {"GET", "/api/1/audit", "audit", LOGIN, .action = users_audit},
    {"GET", "/api/1/who", "who", LOGIN, .action = folder_settings_who},
    {"GET", "/api/1/folder", "folder", LOGIN, .action = folder_settings_get},
    {"POST", "/api/1/share", "share", LOGIN, .action = folder_settings_share},
    {"POST", "/api/1/quota", "quota", LOGIN, .action = folder_settings_quota},
    {"POST", "/api/1/link", "link", LOGIN, .handler = download_links_create},
    {"GET", "/api/1/link", "link-copy", LOGIN, .action = download_links_copy},
    {"GET", "/api/1/links", "links", LOGIN, .action = folder_settings_links},
    {"DELETE", "/api/1/public", "unpublish", LOGIN,
     .action = folder_settings_unpublish},
    {"GET", "/api/1/shared", "shared", OPEN, .with_path = download_links_serve},
    {"POST", "/api/1/login/link", "login", OPEN, .handler = visits_unlock},
    {"GET", "/api/1/shared/about", "shared", OPEN, .handler = visits_describe},
    {"GET", "/api/1/shared/list", "shared", OPEN, .with_path = visits_list},
    {"GET", "/api/1/shared/file", "shared", OPEN, .with_path = visits_download},
    {"GET", "/api/1/shared/archive", "shared", OPEN, .with_path = visits_archive},
    {"PUT", "/api/1/shared/file", "shared", OPEN, .handler = visits_upload},
};

static const char *type_of (const char *name)
{
    const char *dot = strrchr (name, '.');
    if (strcmp (dot, ".html") == 0)
        return "text/html; charset=utf-8";
    if (strcmp (dot, ".css") == 0)
        return "text/css; charset=utf-8";
    if (strcmp (dot, ".svg") == 0)
        return "image/svg+xml";
    return "text/javascript; charset=utf-8";
}

/* Replies with a static file. Returns false if PATH does not name one. */
static bool send_asset (request_t *request, const char *path)
{
    const char *name = strcmp (path, "/") == 0 ? "index.html" : path + 1;
    for (const asset_t *asset = assets; asset->name; asset++)
        if (strcmp (asset->name, name) == 0) {
            request_set_operation (request, "page");
            /* The file changes when the gateway is upgraded. */
            reply_field (request, "Cache-Control", "no-cache");
            reply_send (request, 200, type_of (name), asset->text, asset->len);
            return true;
        }
    return false;
}

/* Sets AS to the session's identity, if a session authorizes the request. */
static bool is_authorized (const gateway_t *gateway, const head_t *head, enum auth auth,
                           char as[TOKEN_USER])
{
    return auth == OPEN || (auth == METRICS ? login_check_metrics (gateway, head, as)
                                            : login_check (gateway, head, as));
}

/* A login in another tab replaces the cookie at any time. The query parameter
 * "only-user" restricts a request to the sessions of the user with that ID. */
static bool is_other_user (request_t *request, const char *as)
{
    char *text = api_query (request, "only-user");
    uint64_t id;
    const bool other = *text && (api_number (text, "only-user", &id, NULL) < 0 ||
                                 id != token_user (as));

    free (text);
    return other;
}

static void ask_for_login (request_t *request, enum auth auth)
{
    reply_field (request, "WWW-Authenticate", "Bearer");
    reply_text (request, 401,
                auth == METRICS ? "authentication required: run 'dfs-client login "
                                  "--metrics' and send its output as a bearer token\n"
                                : "authentication required: run 'dfs-client login' "
                                  "and open the link that it prints\n");
}

static void run_handler (const gateway_t *gateway, request_t *request,
                         const route_t *route)
{
    /* The page marks the requests that no action of its user has caused. */
    char *passive = api_query (request, "passive");
    if (route->auth >= LOGIN && strcmp (passive, "yes") != 0)
        login_note_activity (gateway, request);
    free (passive);
    char *path = route->with_path ? api_path (request, "path") : NULL;
    if (route->handler)
        route->handler (gateway, request);
    else if (route->action)
        api_run (gateway, request, route->action);
    else if (path)
        route->with_path (gateway, request, path);
    free (path);
}

static void log_parameter (request_t *request, enum access_field field,
                           const char *name)
{
    char *value = api_query (request, name);

    access_log_set (request, field, value);
    free (value);
}

static void run_route (const gateway_t *gateway, request_t *request,
                       const route_t *route)
{
    char as[TOKEN_USER] = "";
    request_set_operation (request, route->operation);
    reply_field (request, "Cache-Control", "no-store");
    if (route->auth >= PASSIVE) /* other ports of this host also get the cookie */
        reply_field (request, "Cross-Origin-Resource-Policy", "same-origin");
    /* The query of an open route can hold a secret, so its handler names the path. */
    if (route->auth != OPEN && access_log_is_on (request)) {
        log_parameter (request, ACCESS_PATH, "path");
        log_parameter (request, ACCESS_TO, "to");
    }
    if (!is_authorized (gateway, request_head (request), route->auth, as) ||
        (*as && is_other_user (request, as))) {
        ask_for_login (request, route->auth);
        return;
    }
    access_log_name (request, ACCESS_USER, token_user (as));
    if (route->auth != OPEN && !request_take_slot (request, token_user (as))) {
        reply_busy (request);
        return;
    }
    /* The handler acts with the permissions of the logged-in user. */
    gateway_t scoped = *gateway;
    scoped.own_backend = gateway->backend;
    scoped.as = *as ? as : NULL;
    if (*as)
        scoped.backend = backend_pool_acquire (scoped.backend_pool, as);
    if (*as && login_is_refused (&scoped))
        ask_for_login (request, route->auth);
    else if (route->auth == CONFIRMED &&
             !login_is_confirmed (&scoped, request_head (request)))
        account_ask_to_confirm (&scoped, request);
    else
        run_handler (&scoped, request, route);
    if (*as)
        backend_pool_release (scoped.backend_pool, &scoped.backend);
}

size_t web_prefetch (const head_t *head)
{
    if (strncmp (head->path, "/api/1/login/", strlen ("/api/1/login/")) == 0)
        return PASSWORDS_BODY_MAX + 1;
    return strcmp (head->path, "/api/1/login") == 0 ? TOKEN_USER + 1 : 0;
}

bool web_is_file_operation (const char *operation)
{
    for (size_t i = 0; i < sizeof routes / sizeof routes[0]; i++)
        if (routes[i].with_path && strcmp (routes[i].operation, operation) == 0)
            return true;
    return false;
}

void web_serve (void *arg, request_t *request)
{
    const head_t *head = request_head (request);
    const char *method = strcmp (head->method, "HEAD") == 0 ? "GET" : head->method;
    bool known = false;
    reply_field (request, "X-Content-Type-Options", "nosniff");
    reply_field (request, "X-Frame-Options", "DENY");
    reply_field (request, "Referrer-Policy", "no-referrer");
    reply_field (request, "Content-Security-Policy",
                 "default-src 'self'; base-uri 'none'; form-action 'none'; "
                 "frame-ancestors 'none'");
    for (size_t i = 0; i < sizeof routes / sizeof routes[0]; i++) {
        if (strcmp (routes[i].path, head->path) != 0)
            continue;
        known = true;
        if (strcmp (routes[i].method, method) == 0) {
            run_route (arg, request, &routes[i]);
            return;
        }
    }
    if (strcmp (method, "GET") == 0 && send_asset (request, head->path))
        return;
    reply_text (request, known ? 405 : 404,
                known ? "method not allowed\n" : "not found\n");
}
