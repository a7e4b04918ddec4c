/* SPDX-License-Identifier: MPL-2.0 */
/* The proxy sends "Authorization: Basic" with the subject and a shared secret. Because
 * one header has both, a client cannot combine the proxy's secret with another
 * identity. The gateway stores only the SHA-256 of the secret. */
#include "client/gateway/web/sso.h"

#include <openssl/crypto.h>
#include <sodium.h>
#include <string.h>

#include "client/gateway/http/errors.h"
#include "client/gateway/web/api.h"
#include "client/gateway/web/login.h"
#include "common/hash/digest.h"
#include "common/log.h"

enum { CREDENTIALS_SIZE = 512, SECRET_MIN = 32 };

void sso_describe (const gateway_t *gateway, request_t *request)
{
    const cluster_gateway_t *settings = &gateway->node->gateway;

    api_reply_json (request, 200,
                    json_pack ("{s:b, s:b, s:s*}", "directory", !!settings->pam_service,
                               "sso", !!settings->sso_secret_sha256, "web_url",
                               gateway->cluster->web_url));
}

/* Puts the subject into TEXT, and returns true, if the request has the right secret. */
static bool read_subject (const head_t *head, const char *secret_sha256,
                          char text[CREDENTIALS_SIZE])
{
    const char *field = head_field (head, "authorization");
    uint8_t digest[DIGEST_LEN], wanted[DIGEST_LEN];
    size_t len = 0;

    if (!field || strncasecmp (field, "Basic ", 6) != 0 ||
        sodium_base642bin ((uint8_t *)text, CREDENTIALS_SIZE - 1, field + 6,
                           strlen (field + 6), NULL, &len, NULL,
                           sodium_base64_VARIANT_ORIGINAL) != 0)
        return false;
    text[len] = 0;
    char *colon = strrchr (text, ':'); /* a subject may contain one too */
    if (!colon || strlen (text) != len || strlen (colon + 1) < SECRET_MIN ||
        sodium_hex2bin (wanted, sizeof wanted, secret_sha256, strlen (secret_sha256),
                        NULL, NULL, NULL) != 0)
        return false;
    digest_sha256 (colon + 1, strlen (colon + 1), digest);
    explicit_bzero (colon, strlen (colon));
    return CRYPTO_memcmp (digest, wanted, DIGEST_LEN) == 0;
}

static int start_session (const gateway_t *gateway, request_t *request,
                          const char *subject, dfs_error_t *err)
{
    const dfs_session_options_t options = login_session_options (gateway, request);
    dfs_t *dfs = backend_dfs (gateway->backend, err);
    dfs_external_account_t account;
    dfs_login_t login;
    int rc =
        dfs ? dfs_account_find_external (dfs, NULL, subject, &account, err) : err->code;

    if (rc == 0)
        rc = dfs_account_login_external (dfs, &account, true, &options, &login, err);
    if (rc == 0)
        rc = login_set_session (gateway, request, login.token, SESSION_SECONDS, err);
    explicit_bzero (&login, sizeof login);
    return rc;
}

static void log_failure (const gateway_t *gateway, request_t *request,
                         const char *subject)
{
    char quoted[300];

    log_warn ("sso_failed", "address=%s subject=%s",
              login_session_options (gateway, request).address,
              log_quote (quoted, sizeof quoted, subject));
}

void sso_login (const gateway_t *gateway, request_t *request)
{
    const char *secret_sha256 = gateway->node->gateway.sso_secret_sha256;
    char subject[CREDENTIALS_SIZE];
    dfs_error_t err = {0};
    int rc = 0;

    if (!secret_sha256)
        reply_text (request, 404, "Single sign-on is not set up on this gateway.\n");
    else if (!login_is_confidential (request))
        reply_text (request, 403, "Single sign-on needs an HTTPS connection.\n");
    else if (!read_subject (request_head (request), secret_sha256, subject)) {
        log_failure (gateway, request, "");
        reply_text (
            request, 403,
            "This request did not come through the single sign-on proxy, or the "
            "proxy has a wrong secret. The secret needs at least %d characters, "
            "and no colon.\n",
            SECRET_MIN);
    } else if (!request_take_slot (request, 0))
        reply_busy (request);
    else if ((rc = start_session (gateway, request, subject, &err)) == DFS_ENOENT) {
        log_failure (gateway, request, subject);
        reply_text (request, 403,
                    "You have no account in dfs, or it is disabled. Give an "
                    "administrator your ID: %s\n",
                    subject);
    } else if (rc < 0)
        reply_text (request, errors_http_status (rc), "The login has failed: %s\n",
                    err.text);
    else { /* a page cannot read the headers of a redirect */
        reply_field (request, "Location", "./#confirmation=%s",
                     reply_find (request, "X-Dfs-Confirmation"));
        reply_send (request, 303, NULL, "", 0);
    }
}
