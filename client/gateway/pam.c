/* SPDX-License-Identifier: MPL-2.0 */
/* A check can block for as long as the directory does not respond. Only CHECKS_MAX
 * requests wait for it, which is fewer than attempts.h allows for one address, so that
 * local users can still log in. */
#include "client/gateway/pam.h"

#include <errno.h>
#include <pwd.h>
#include <security/pam_appl.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/error.h"
#include "common/log.h"
#include "common/memory.h"

enum { CHECKS_MAX = 2, WAIT_SECONDS = 2, PASSWD_BYTES = 16384 };

static sem_t turns;
static atomic_bool stalled; /* no check has ended since a request waited in vain */

static void __attribute__ ((constructor)) init_turns (void)
{
    sem_init (&turns, 0, CHECKS_MAX);
}

/* Answers each hidden prompt with the password. libpam frees the responses. */
static int converse (int n, const struct pam_message **messages,
                     struct pam_response **responses, void *password)
{
    for (int i = 0; i < n; i++)
        if (messages[i]->msg_style == PAM_PROMPT_ECHO_ON)
            return PAM_CONV_ERR;
    *responses = memory_calloc ((size_t)n + 1, sizeof **responses);
    for (int i = 0; i < n; i++)
        if (messages[i]->msg_style == PAM_PROMPT_ECHO_OFF)
            (*responses)[i].resp = memory_strdup (password);
    return PAM_SUCCESS;
}

/* The gateway has its own delay after a failure, which occupies no thread. */
static void skip_delay (int status, unsigned microseconds, void *arg)
{
    (void)status;
    (void)microseconds;
    (void)arg;
}

static int authenticate (const char *file, const char *name, const char *password,
                         const char *address)
{
    const struct pam_conv conversation = {converse, (void *)(uintptr_t)password};
    const char *service = strrchr (file, '/') + 1;
    char *dir = memory_strndup (file, (size_t)(service - file));
    pam_handle_t *pam = NULL;
    int status = pam_start_confdir (service, name, &conversation, dir, &pam);

    if (status == PAM_SUCCESS) {
        pam_set_item (pam, PAM_RHOST, address);
        pam_set_item (pam, PAM_FAIL_DELAY, (void *)(uintptr_t)skip_delay);
        status = pam_authenticate (pam, PAM_SILENT | PAM_DISALLOW_NULL_AUTHTOK);
        if (status == PAM_SUCCESS)
            status = pam_acct_mgmt (pam, PAM_SILENT | PAM_DISALLOW_NULL_AUTHTOK);
        pam_end (pam, status);
    }
    free (dir);
    return status;
}

/* Only the log has the CAUSE, because the client has not authenticated. */
static int fail_unchecked (const char *name, const char *cause, dfs_error_t *err)
{
    char quoted_name[160], quoted_cause[200];

    log_warn ("directory_login_unavailable", "name=%s error=%s",
              log_quote (quoted_name, sizeof quoted_name, name),
              log_quote (quoted_cause, sizeof quoted_cause, cause));
    return fail (err, DFS_EUNAVAIL,
                 "the directory cannot check passwords at the moment: try again later, "
                 "or contact an administrator");
}

static int check (const char *file, const dfs_external_account_t *account,
                  const char *password, const char *address, dfs_error_t *err)
{
    char buffer[PASSWD_BYTES];
    struct passwd entry, *found = NULL;

    /* libpam would fall back to the service "other", which checks local accounts. */
    if (access (file, R_OK) < 0)
        return fail_unchecked (account->name, "cannot read the file of pam-service",
                               err);
    /* The directory may have given the name to another person since the last
     * synchronization, and a local account of this host may have the name too. */
    getpwnam_r (account->name, &entry, buffer, sizeof buffer, &found);
    if (!found || found->pw_uid != account->uid)
        return fail_unchecked (
            account->name,
            found ? "this host and dfs have different UIDs for the user"
                  : "this host does not know the user",
            err);
    const int status = authenticate (file, account->name, password, address);
    switch (status) {
    case PAM_SUCCESS:
        return 0;
    case PAM_NEW_AUTHTOK_REQD:
    case PAM_AUTHTOK_EXPIRED:
        return fail (err, DFS_EINVAL,
                     "your password has expired: change it in your organization's "
                     "directory, and log in again");
    case PAM_AUTH_ERR:
    case PAM_USER_UNKNOWN:
    case PAM_PERM_DENIED:
    case PAM_ACCT_EXPIRED:
    case PAM_MAXTRIES:
        return DFS_EPERM;
    default:
        return fail_unchecked (account->name, pam_strerror (NULL, status), err);
    }
}

int pam_check (const char *service, const dfs_external_account_t *account,
               const char *password, const char *address, dfs_error_t *err)
{
    struct timespec deadline;
    int rc;

    /* An LDAP server treats an empty password as an anonymous login, which succeeds. */
    if (!*password)
        return DFS_EPERM;
    if (!account->uid) { /* it may be meant only for single sign-on */
        fail_unchecked (account->name, "dfs has no UID for the user",
                        &(dfs_error_t){0});
        return DFS_EPERM;
    }
    clock_gettime (CLOCK_MONOTONIC, &deadline);
    deadline.tv_sec += stalled ? 0 : WAIT_SECONDS;
    while (sem_clockwait (&turns, CLOCK_MONOTONIC, &deadline) < 0)
        if (errno != EINTR) {
            stalled = true;
            return fail_unchecked (account->name, "earlier checks have not ended", err);
        }
    char *file = memory_printf ("%s%s", *service == '/' ? "" : "/etc/pam.d/", service);
    rc = check (file, account, password, address, err);
    stalled = false;
    sem_post (&turns);
    free (file);
    return rc;
}
