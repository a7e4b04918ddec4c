/* SPDX-License-Identifier: MPL-2.0 */
/* Issues and verifies the session cookie. Two fixed-size tables under one mutex record
 * the used links and the ended sessions. */
#include "client/gateway/web/login.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/access_log.h"
#include "client/gateway/http/scheme.h"
#include "client/gateway/web/api.h"
#include "client/lib/dfs_people.h"
#include "common/clock.h"
#include "common/units.h"

#define SPENT_MAX 1024
#define COOKIE    320

#define IDLE_SECONDS 3600 /* the default of session-idle */

#define CONFIRMATION_PURPOSE "confirmation of %s"
#define CONFIRMATION_SECONDS (15ULL * 60)

#define BROWSER_SUFFIX  "_browser"
#define BROWSER_PURPOSE "browser of %.100s"
#define BROWSER_SECONDS (365ULL * 24 * 3600)

/* Tokens that must not be accepted again before they expire. */
typedef struct spent {
    struct {
        uint64_t id, expires;
    } all[SPENT_MAX];
} spent_t;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static spent_t used_links, ended_sessions;
/* The start time of the process, by the boot clock. Older links are refused, because
 * they may have been used before the restart. */
static uint64_t started;

static void __attribute__ ((constructor)) record_start (void)
{
    started = clock_boot ();
}

/* Returns true if the token ID is not in SELF. With an EXPIRES that is not 0 it adds
 * the token, and then also returns false if SELF is full. */
static bool spend (spent_t *self, uint64_t id, uint64_t expires)
{
    const uint64_t now = status_cache_now () / SEC;
    size_t vacant = SPENT_MAX;
    bool fresh = true;

    pthread_mutex_lock (&lock);
    for (size_t i = 0; i < SPENT_MAX; i++)
        if (self->all[i].expires < now)
            vacant = i;
        else if (self->all[i].id == id)
            fresh = false;
    if (fresh && expires && vacant < SPENT_MAX) {
        self->all[vacant].id = id;
        self->all[vacant].expires = expires;
    }
    pthread_mutex_unlock (&lock);
    return fresh && (!expires || vacant < SPENT_MAX);
}

/* Browsers share cookies between the ports of a host, so each cluster uses its own
 * cookie name. */
static void cookie_name (const gateway_t *gateway, const char *suffix, char out[24])
{
    const uint8_t *id = gateway->cluster->id;
    snprintf (out, 24, "dfs_%02x%02x%02x%02x%s", id[0], id[1], id[2], id[3], suffix);
}

/* A cookie has the form "SESSION.AS". SESSION is this gateway's token, and is valid
 * only with that AS. The gateway can therefore reject a forged cookie without asking a
 * broker. The expiry of SESSION is the idle limit. */
static void session_purpose (const char *as, char out[COOKIE])
{
    snprintf (out, COOKIE, TOKEN_SESSION " %s", as);
}

static bool read_cookie (const gateway_t *gateway, char *text, uint64_t now,
                         char as[TOKEN_USER])
{
    char purpose[COOKIE], *dot = strchr (text, '.');
    uint64_t id;
    if (!dot || strlen (dot + 1) >= TOKEN_USER)
        return false;
    *dot = 0;
    session_purpose (dot + 1, purpose);
    if (!token_check (gateway->key, purpose, text, now, &id))
        return false;
    strcpy (as, dot + 1);
    return true;
}

/* Another service on this host can set a second cookie of our name, to make the user
 * work in its own session. So a request with two of them is not logged in. */
static bool find_cookie (const gateway_t *gateway, const head_t *head,
                         const char *suffix, char *text, size_t cap)
{
    char name[24];
    const char *p = head_field (head, "cookie");
    unsigned found = 0;
    cookie_name (gateway, suffix, name);
    size_t len = strlen (name);
    while (p && *p) {
        p += strspn (p, "; ");
        size_t n = strcspn (p, ";");
        if (n > len && strncmp (p, name, len) == 0 && p[len] == '=') {
            snprintf (text, cap, "%.*s", (int)(n - len - 1), p + len + 1);
            found++;
        }
        p += n;
    }
    return found == 1;
}

static bool has_cookie (const gateway_t *gateway, const head_t *head,
                        char as[TOKEN_USER])
{
    char text[COOKIE];
    uint64_t id, expires;

    return find_cookie (gateway, head, "", text, sizeof text) &&
           read_cookie (gateway, text, status_cache_now () / SEC, as) &&
           token_parse (as, &id, &expires) && spend (&ended_sessions, id, 0);
}

bool login_check (const gateway_t *gateway, const head_t *head, char as[TOKEN_USER])
{
    bool reads =
        strcmp (head->method, "GET") == 0 || strcmp (head->method, "HEAD") == 0;
    return (reads || head_field (head, "x-dfs")) && has_cookie (gateway, head, as);
}

bool login_check_metrics (const gateway_t *gateway, const head_t *head,
                          char as[TOKEN_USER])
{
    const char *given = head_field (head, "authorization");
    uint64_t id;
    if (gateway->node->gateway.metrics_open || has_cookie (gateway, head, as))
        return true;
    *as = 0;
    return given && strncasecmp (given, "Bearer ", 7) == 0 &&
           token_check (gateway->key, TOKEN_METRICS, given + 7,
                        status_cache_now () / SEC, &id);
}

/* With 0 SECONDS, the browser keeps the cookie until it closes. An empty VALUE deletes
 * the cookie. */
static void set_cookie (const gateway_t *gateway, request_t *request,
                        const char *suffix, const char *value, unsigned seconds)
{
    const head_t *head = request_head (request);
    const bool secure = head->tls || scheme_of_client (head) == SCHEME_HTTPS;
    char name[24], age[24] = "";

    cookie_name (gateway, suffix, name);
    if (seconds || !*value)
        snprintf (age, sizeof age, "; Max-Age=%u", seconds);
    reply_field (request, "Set-Cookie", "%s=%s; Path=/; HttpOnly; SameSite=Strict%s%s",
                 name, value, age, secure ? "; Secure" : "");
}

void login_set_proof (const gateway_t *gateway, request_t *request, const char *suffix,
                      const uint8_t key[32], const char *purpose)
{
    char text[TOKEN_TEXT];

    token_make (key, purpose, status_cache_now () / SEC + SESSION_SECONDS, text);
    set_cookie (gateway, request, suffix, text, 0);
}

bool login_has_proof (const gateway_t *gateway, const head_t *head, const char *suffix,
                      const uint8_t key[32], const char *purpose)
{
    char text[TOKEN_TEXT];

    return find_cookie (gateway, head, suffix, text, sizeof text) &&
           token_check (key, purpose, text, status_cache_now () / SEC, &(uint64_t){0});
}

uint64_t login_seconds_left (const char *token)
{
    const uint64_t now = status_cache_now () / SEC;
    uint64_t id, expires;

    return token_parse (token, &id, &expires) && expires > now ? expires - now : 0;
}

/* Returns the lifetime of a new cookie for TOKEN under the idle limit. */
static uint64_t idle_seconds (const gateway_t *gateway, const char *token)
{
    const uint64_t setting = gateway->node->gateway.session_idle_ns / SEC;
    const uint64_t idle = setting ? setting : IDLE_SECONDS;
    const uint64_t left = login_seconds_left (token);

    return left < idle ? left : idle;
}

static void set_session_cookie (const gateway_t *gateway, request_t *request,
                                const char *token, uint64_t seconds, bool persistent)
{
    char purpose[COOKIE], session[TOKEN_TEXT], cookie[COOKIE];

    session_purpose (token, purpose);
    token_make (gateway->key, purpose, status_cache_now () / SEC + seconds, session);
    snprintf (cookie, sizeof cookie, "%s.%s", session, token);
    set_cookie (gateway, request, "", cookie, persistent ? (unsigned)seconds : 0);
}

/* Only a cookie that has used a sixtieth of the idle limit is renewed. A persistent
 * cookie lasts as long as its session, so it is never renewed. */
void login_note_activity (const gateway_t *gateway, request_t *request)
{
    const uint64_t seconds = idle_seconds (gateway, gateway->as);
    const uint64_t due = status_cache_now () / SEC + seconds - seconds / 60 - 1;
    char text[COOKIE], as[TOKEN_USER];

    if (find_cookie (gateway, request_head (request), "", text, sizeof text) &&
        !read_cookie (gateway, text, due, as))
        set_session_cookie (gateway, request, gateway->as, seconds, false);
}

void login_confirm (const gateway_t *gateway, request_t *request, const char *token)
{
    char purpose[COOKIE], text[TOKEN_TEXT];

    snprintf (purpose, sizeof purpose, CONFIRMATION_PURPOSE, token);
    token_make (gateway->key, purpose, status_cache_now () / SEC + CONFIRMATION_SECONDS,
                text);
    reply_field (request, "X-Dfs-Confirmation", "%s", text);
}

bool login_is_confirmed (const gateway_t *gateway, const head_t *head)
{
    const char *text = head_field (head, "x-dfs-confirmation");
    char purpose[COOKIE];

    snprintf (purpose, sizeof purpose, CONFIRMATION_PURPOSE, gateway->as);
    return text && token_check (gateway->key, purpose, text, status_cache_now () / SEC,
                                &(uint64_t){0});
}

/* Ends the session of the request's cookie, if any. An expired cookie also counts,
 * because a thief may have kept a copy of it active. */
static int end_session (const gateway_t *gateway, const head_t *head, dfs_error_t *err)
{
    char text[COOKIE], as[TOKEN_USER];
    uint64_t id, expires;

    if (!find_cookie (gateway, head, "", text, sizeof text) ||
        !read_cookie (gateway, text, 0, as) || !token_parse (as, &id, &expires))
        return 0;
    spend (&ended_sessions, id, status_cache_now () / SEC + SESSION_SECONDS);
    backend_t *backend = backend_pool_acquire (gateway->backend_pool, as);
    dfs_t *dfs = backend_dfs (backend, err);
    const int rc = dfs ? dfs_logout (dfs, as, err) : err->code;
    backend_pool_release (gateway->backend_pool, &backend);
    /* The brokers may close the session before they reply. Below format level 3 they
     * keep no record, and the session ends only here. */
    return rc == DFS_EAUTH || rc == DFS_EVERSION ? 0 : rc;
}

int login_set_session (const gateway_t *gateway, request_t *request, const char *token,
                       uint64_t seconds, dfs_error_t *err)
{
    const head_t *head = request_head (request);
    /* Browsers send Origin with every POST. A script may never update its cookie. */
    const bool persistent =
        seconds > SESSION_SECONDS ||
        (!head_field (head, "origin") && !gateway->node->gateway.session_idle_ns);
    const int rc = end_session (gateway, head, err);

    if (rc < 0)
        return rc;
    set_session_cookie (gateway, request, token,
                        persistent ? seconds : idle_seconds (gateway, token),
                        persistent);
    login_confirm (gateway, request, token);
    access_log_name (request, ACCESS_USER, token_user (token));
    return 0;
}

void login_remember_browser (const gateway_t *gateway, request_t *request,
                             const char *name)
{
    char purpose[COOKIE], token[TOKEN_TEXT];

    snprintf (purpose, sizeof purpose, BROWSER_PURPOSE, name);
    token_make (gateway->key, purpose, status_cache_now () / SEC + BROWSER_SECONDS,
                token);
    set_cookie (gateway, request, BROWSER_SUFFIX, token, BROWSER_SECONDS);
}

bool login_knows_browser (const gateway_t *gateway, const head_t *head,
                          const char *name)
{
    char purpose[COOKIE], id[TOKEN_TEXT];

    snprintf (purpose, sizeof purpose, BROWSER_PURPOSE, name);
    return find_cookie (gateway, head, BROWSER_SUFFIX, id, TOKEN_TEXT) &&
           token_check (gateway->key, purpose, id, status_cache_now () / SEC,
                        &(uint64_t){0});
}

bool login_is_confidential (request_t *request)
{
    const head_t *head = request_head (request);

    return scheme_of_client (head) != SCHEME_HTTP &&
           (head->tls || request_peer (request)->loopback);
}

dfs_session_options_t login_session_options (const gateway_t *gateway,
                                             request_t *request)
{
    /* Most browsers also claim to be those that follow them here. */
    static const char *const browsers[][2] = {
        {"Edg", "Edge"},      {"Firefox/", "Firefox"}, {"Android", "Android browser"},
        {"iPhone", "iPhone"}, {"Chrome/", "Chrome"},   {"Safari/", "Safari"}};
    const char *agent = head_field (request_head (request), "user-agent");
    const http_peer_t *client =
        request_client (request, gateway->node->gateway.trusted_proxies);
    dfs_session_options_t options = {.gateway = gateway->node->name,
                                     .address = client->address,
                                     .seconds = SESSION_SECONDS};

    for (size_t i = 0;
         agent && !options.browser && i < sizeof browsers / sizeof *browsers; i++)
        if (strstr (agent, browsers[i][0]))
            options.browser = browsers[i][1];
    return options;
}

void login_begin (const gateway_t *gateway, request_t *request)
{
    uint64_t id = 0, expires = 0;
    dfs_login_t login = {0};
    dfs_error_t err = {0};
    size_t len;
    char *text = request_read_all (request, TOKEN_USER, &len);
    bool good = text && head_field (request_head (request), "x-dfs") &&
                token_parse (text, &id, &expires);
    dfs_t *dfs = good ? backend_dfs (gateway->backend, &err) : NULL;
    if (dfs)
        dfs_login_take (dfs, gateway->node->name, text, &login, &err);
    const uint64_t start = (status_cache_now () - (clock_boot () - started)) / SEC;
    good = good && (err.code < 0 || (expires - LOGIN_SECONDS >= start &&
                                     spend (&used_links, id, expires)));
    const dfs_session_options_t options = login_session_options (gateway, request);
    /* Below format level 4 the brokers record no session, and the first token stays. */
    if (good && err.code == 0 &&
        dfs_account_login_link (dfs, text, &options, &login, &err) == DFS_EVERSION)
        err.code = 0;
    free (text);
    if (good && err.code < 0 && err.code != DFS_EPERM) {
        if (err.code == DFS_EAUTH) /* the gateway's key is at fault, not a session */
            err.code = DFS_EPERM;
        api_reply_error (request, &err);
        return;
    }
    if (!good || err.code < 0) {
        reply_text (request, 403,
                    "This login link is invalid, has expired or was already used. A "
                    "link can be used once and expires after 5 minutes. Run "
                    "'dfs-client login' to get a new link.\n");
        return;
    }
    const int rc =
        login_set_session (gateway, request, login.token, SESSION_SECONDS, &err);
    api_reply_result (request, rc, &err);
}

bool login_is_refused (const gateway_t *gateway)
{
    return status_cache_can_serve () && backend_is_refused (gateway->backend);
}

void login_end (const gateway_t *gateway, request_t *request)
{
    dfs_error_t err = {0};

    set_cookie (gateway, request, "", "", 0);
    api_reply_result (request, end_session (gateway, request_head (request), &err),
                      &err);
}
