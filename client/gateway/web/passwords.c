/* SPDX-License-Identifier: MPL-2.0 */
/* Each check of a password passes the limits of attempts.h, and then waits for one of
 * the HASHERS turns, because Argon2id needs 64 MiB. */
#include "client/gateway/web/passwords.h"

#include <semaphore.h>
#include <stdlib.h>
#include <string.h>
#include <zxcvbn.h>

#include "client/gateway/pam.h"
#include "client/gateway/web/api.h"
#include "client/gateway/web/attempts.h"
#include "client/gateway/web/login.h"
#include "client/gateway/web/manage.h"
#include "client/tool/output.h"
#include "common/clock.h"
#include "common/log.h"
#include "msgs/auth/account.h"
#include "msgs/auth/user_name.h"

#define HASHERS           2
#define STRENGTH_BITS_MIN 26.6 /* 100 million guesses */
#define STRENGTH_BYTES    32

typedef struct form {
    json_t *body; /* owns the texts */
    const char *name, *password, *current, *secret;
    account_t account;       /* of the session or the invitation */
    dfs_t *own, *dfs;        /* of the gateway, and of the session's user */
    const char *pam_service; /* also checks the password; or NULL */
    dfs_session_options_t options;
    dfs_login_t login;
    bool changed; /* the new password is in force */
    struct {
        gateway_t gateway;
        request_t *request;
        passwords_use_f *use;
    } link;
    dfs_error_t err;
} form_t;

static sem_t turns;

static void __attribute__ ((constructor)) init_turns (void)
{
    sem_init (&turns, 0, HASHERS);
}

static int parse_form (request_t *request, form_t *form)
{
    size_t len;
    int remember = 0;
    char *text = request_read_all (request, PASSWORDS_BODY_MAX, &len);

    if (text) {
        form->body = json_loadb (text, len, JSON_REJECT_DUPLICATES, NULL);
        explicit_bzero (text, len);
        free (text);
    }
    if (json_unpack (form->body, "{s?s, s?s, s?s, s?s, s?b}", "name", &form->name,
                     "password", &form->password, "current", &form->current, "secret",
                     &form->secret, "remember", &remember) < 0)
        return fail (&form->err, DFS_EINVAL, "the form is malformed or too long");
    if (remember)
        form->options.seconds = ACCOUNT_SESSION_DAYS * 24ULL * 3600;
    return 0;
}

/* Returns false if the request is refused. close_form must follow in either case. */
static bool open_form (const gateway_t *gateway, request_t *request, form_t *form)
{
    const head_t *head = request_head (request);

    *form = (form_t){.name = "",
                     .password = "",
                     .current = "",
                     .secret = "",
                     .options = login_session_options (gateway, request)};
    if (!head_field (head, "x-dfs"))
        fail (&form->err, DFS_EPERM, "the header X-Dfs is missing");
    else if (!login_is_confidential (request))
        fail (
            &form->err, DFS_EPERM,
            "passwords are accepted only over HTTPS: ask an administrator to set up a "
            "certificate");
    else if (!gateway->as && !request_take_slot (request, 0))
        reply_busy (request);
    else if (parse_form (request, form) == 0)
        form->own = backend_dfs (gateway->own_backend, &form->err);
    if (!form->own || !gateway->as)
        return form->own;
    form->name = form->account.name;
    form->dfs = backend_dfs (gateway->backend, &form->err);
    return form->dfs && account_find (gateway, &form->account, &form->err) == 0;
}

/* Replies with the error of FORM or with success, unless the request has a reply. */
static void close_form (const gateway_t *gateway, request_t *request, form_t *form)
{
    const char *secrets[] = {form->password, form->current, form->secret};

    if (form->err.code == DFS_EAUTH && !gateway->as) /* the gateway's key is at fault */
        form->err.code = DFS_EUNAVAIL;
    if (!reply_status (request))
        api_reply_result (request, form->err.code, &form->err);
    for (size_t i = 0; i < sizeof secrets / sizeof *secrets; i++)
        explicit_bzero ((char *)(uintptr_t)secrets[i], strlen (secrets[i]));
    explicit_bzero (&form->login, sizeof form->login);
    json_decref (form->body);
}

/* Tries the directory after dfs has refused the password. A wrong password keeps that
 * error, so that it does not reveal the kind of the user. */
static int check_external (form_t *form)
{
    dfs_external_account_t account;
    dfs_error_t err = {0};
    int rc = dfs_account_find_external (form->own, form->name, NULL, &account, &err);

    if (rc == 0)
        rc = pam_check (form->pam_service, &account, form->password,
                        form->options.address, &err);
    if (rc == 0)
        rc = dfs_account_login_external (form->own, &account, false, &form->options,
                                         &form->login, &err);
    if (rc == DFS_ENOENT || rc == DFS_EPERM)
        return DFS_EPERM;
    form->err = err;
    return rc;
}

/* Runs CHECK within the limits, and returns true if it succeeds. */
static bool run_attempt (request_t *request, form_t *form, const attempt_t *attempt,
                         int (*check) (form_t *form))
{
    const unsigned wait = attempts_begin (attempt, clock_mono ());
    char name[100];

    if (wait) {
        reply_field (request, "Retry-After", "%u", wait);
        reply_text (request, 429, "Too many attempts. Try again in %u second%s.\n",
                    wait, wait == 1 ? "" : "s");
        return false;
    }
    while (sem_wait (&turns) < 0)
        continue;
    int rc = check (form);
    sem_post (&turns);
    if (rc == DFS_EPERM && form->pam_service)
        rc = check_external (form);
    form->err.code = rc;
    attempts_end (attempt,
                  rc == 0           ? ATTEMPT_RIGHT
                  : rc == DFS_EPERM ? ATTEMPT_WRONG
                                    : ATTEMPT_UNCHECKED,
                  clock_mono ());
    if (rc == DFS_EPERM)
        log_warn ("login_failed", "address=%s name=%s", form->options.address,
                  log_quote (name, sizeof name, attempt->name));
    return rc == 0;
}

static int check_login (form_t *form)
{
    return dfs_account_login (form->own, form->name, form->password, &form->options,
                              &form->login, &form->err);
}

static void start_session (const gateway_t *gateway, request_t *request, form_t *form,
                           const char *name)
{
    char folded[USER_NAME_SIZE];

    user_name_fold (name, folded);
    form->err.code = login_set_session (gateway, request, form->login.token,
                                        form->options.seconds, &form->err);
    login_remember_browser (gateway, request, folded);
}

void passwords_login (const gateway_t *gateway, request_t *request)
{
    const head_t *head = request_head (request);
    form_t form;

    if (open_form (gateway, request, &form)) {
        const http_peer_t *client =
            request_client (request, gateway->node->gateway.trusted_proxies);
        char name[USER_NAME_SIZE]; /* another case must not give further attempts */

        user_name_fold (form.name, name);
        const attempt_t attempt = {name, client->network,
                                   login_knows_browser (gateway, head, name)};
        form.pam_service = gateway->node->gateway.pam_service;
        if (run_attempt (request, &form, &attempt, check_login))
            start_session (gateway, request, &form, form.name);
    }
    close_form (gateway, request, &form);
}

static int check_link (form_t *form)
{
    form->link.gateway.password = form->password;
    return form->link.use (&form->link.gateway, form->link.request, &form->err);
}

void passwords_run (const gateway_t *gateway, request_t *request, const char *name,
                    passwords_use_f *use)
{
    form_t form;

    if (open_form (gateway, request, &form)) {
        const http_peer_t *client =
            request_client (request, gateway->node->gateway.trusted_proxies);

        form.link = (__typeof__ (form.link)){*gateway, request, use};
        run_attempt (request, &form,
                     &(attempt_t){name, gateway->as ? gateway->as : client->network,
                                  gateway->as != NULL},
                     check_link);
    }
    close_form (gateway, request, &form);
}

void passwords_invited (const gateway_t *gateway, request_t *request)
{
    char name[DFS_ACCOUNT_TEXT];
    form_t form;

    if (open_form (gateway, request, &form) &&
        dfs_account_invited (form.own, form.secret, name, &form.err) == 0)
        api_reply_json (request, 200, json_pack ("{s:o}", "name", out_text (name)));
    close_form (gateway, request, &form);
}

/* Checks a new password. Only its start is estimated, because a long repetition of
 * adjacent keys would occupy a turn for seconds. */
static int check_strength (form_t *form)
{
    const char *words[] = {form->account.name, "dfs", NULL};
    const int rc = account_check_length (form->password, &form->err);
    char start[STRENGTH_BYTES + 1] = "";

    memcpy (start, form->password, strnlen (form->password, STRENGTH_BYTES));
    const double bits = rc < 0 ? 0 : ZxcvbnMatch (start, words, NULL);
    explicit_bzero (start, sizeof start);
    if (rc < 0 || bits >= STRENGTH_BITS_MIN)
        return rc;
    return fail (
        &form->err, DFS_EINVAL,
        "this password is too easy to guess: use four unrelated words, and avoid "
        "common passwords, your name, sequences and repetitions");
}

static int check_invitation (form_t *form)
{
    if (check_strength (form) < 0)
        return form->err.code;
    return dfs_account_accept (form->own, form->secret, form->password, &form->options,
                               &form->login, &form->err);
}

void passwords_accept (const gateway_t *gateway, request_t *request)
{
    form_t form;
    char *name = form.account.name;

    if (open_form (gateway, request, &form) &&
        dfs_account_invited (form.own, form.secret, name, &form.err) == 0 &&
        run_attempt (request, &form, &(attempt_t){name, form.secret, true},
                     check_invitation))
        start_session (gateway, request, &form, name);
    close_form (gateway, request, &form);
}

/* The brokers check a password only for a login, so this session expires at once. */
static int check_confirmation (form_t *form)
{
    form->options.seconds = 0;
    const int rc = check_login (form);

    return rc == DFS_EPERM ? fail (&form->err, rc, "the password is wrong") : rc;
}

void passwords_confirm (const gateway_t *gateway, request_t *request)
{
    form_t form;
    const bool opened = open_form (gateway, request, &form);

    form.pam_service = gateway->node->gateway.pam_service;
    if (opened &&
        run_attempt (request, &form, &(attempt_t){form.name, gateway->as, true},
                     check_confirmation))
        login_confirm (gateway, request, gateway->as);
    close_form (gateway, request, &form);
}

/* The browser gets a new session, because a thief may have a copy of its cookie. */
static int check_change (form_t *form)
{
    int rc = check_strength (form);

    if (rc == 0)
        rc = dfs_account_change_password (form->dfs, form->current, form->password,
                                          &form->err);
    if (rc == DFS_EPERM)
        return fail (&form->err, rc, "the current password is wrong");
    form->changed = rc == 0;
    return rc < 0 ? rc : check_login (form);
}

void passwords_change (const gateway_t *gateway, request_t *request)
{
    const uint64_t left = login_seconds_left (gateway->as);
    form_t form;

    if (open_form (gateway, request, &form)) {
        form.options.seconds = left > SESSION_SECONDS ? left : SESSION_SECONDS;
        if (run_attempt (request, &form, &(attempt_t){form.name, gateway->as, true},
                         check_change))
            start_session (gateway, request, &form, form.name);
    }
    if (form.changed && form.err.code < 0)
        fail (&form.err, DFS_EUNAVAIL,
              "the password was changed, but this session could not be replaced: log "
              "out, and log in again");
    close_form (gateway, request, &form);
}
