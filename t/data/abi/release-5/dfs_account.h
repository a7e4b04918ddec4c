/* SPDX-License-Identifier: MPL-2.0 */
/* libdfs: the passwords and sessions of the web interface. The rules of dfs.h for
 * threads, errors and ownership also apply here. */
#ifndef DFS_ACCOUNT_H
#define DFS_ACCOUNT_H

#include "dfs.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- invitations: dfs_account(3) --- */

/* The size of a buffer for the secret of an invitation link, or for a user name. */
#define DFS_ACCOUNT_TEXT 64

/* Creates a user without a key or a password. Requires an administrator. */
int dfs_account_add (dfs_t *dfs, const char *name, bool admin, dfs_error_t *err);
/* Fills SECRET, with which the user NAME can set a password once within FOR_NS (0: 3
 * days). The previous secret, the password and the sessions that it started stop
 * working, except for the session of DFS. Requires an administrator. */
int dfs_account_invite (dfs_t *dfs, const char *name, uint64_t for_ns, char *secret,
                        dfs_error_t *err);
/* Lets a gateway find the NAME of the user whom SECRET invites. Returns DFS_EPERM if
 * the secret is unknown, used or expired. */
int dfs_account_invited (dfs_t *dfs, const char *secret, char *name, dfs_error_t *err);

/* --- logging in at a gateway: dfs_account(3) --- */

/* Sets *TIME_NS to the time of the cluster, by which sessions and keys expire. */
int dfs_cluster_time (dfs_t *dfs, uint64_t *time_ns, dfs_error_t *err);
/* Describes a new session. Each text has at most 63 printable bytes. */
typedef struct dfs_session_options {
    const char *gateway;           /* the name of the gateway */
    const char *address, *browser; /* of the client; both may be NULL */
    uint64_t seconds; /* at most 30 days with a password, and 12 hours with a link */
    uint64_t reserved[4];
} dfs_session_options_t;
/* Starts a session for the user NAME, and puts its token for dfs_open_as in *LOGIN. An
 * unknown or disabled user and a wrong PASSWORD cause the same work and the same
 * DFS_EPERM. The caller must limit the rate of attempts. */
int dfs_account_login (dfs_t *dfs, const char *name, const char *password,
                       const dfs_session_options_t *options, dfs_login_t *login,
                       dfs_error_t *err);
/* Uses up the invitation SECRET, sets PASSWORD, and starts a session. A password has at
 * least 10 characters and at most 256 bytes. */
int dfs_account_accept (dfs_t *dfs, const char *secret, const char *password,
                        const dfs_session_options_t *options, dfs_login_t *login,
                        dfs_error_t *err);
/* Works like dfs_login_take, but the brokers record and audit the session. */
int dfs_account_login_link (dfs_t *dfs, const char *token,
                            const dfs_session_options_t *options, dfs_login_t *login,
                            dfs_error_t *err);
/* An external user, whom a gateway authenticates itself. */
typedef struct dfs_external_account {
    uint32_t user; /* the ID in dfs */
    uint32_t uid;  /* 0: none */
    char name[DFS_ACCOUNT_TEXT];
    uint64_t reserved[4];
} dfs_external_account_t;
/* Finds the external user NAME, or the one with the external ID if NAME is NULL.
 * Returns DFS_ENOENT if there is none, or if the user is disabled. */
int dfs_account_find_external (dfs_t *dfs, const char *name, const char *id,
                               dfs_external_account_t *account, dfs_error_t *err);
/* Starts a session for ACCOUNT, whom the caller has authenticated through PAM, or with
 * SSO through single sign-on. Returns DFS_ECONFIG unless the brokers' cluster.cfg
 * enables that method for the gateway. */
int dfs_account_login_external (dfs_t *dfs, const dfs_external_account_t *account,
                                bool sso, const dfs_session_options_t *options,
                                dfs_login_t *login, dfs_error_t *err);

/* --- the account of the calling user: dfs_account(3) --- */

/* Replaces the password CURRENT by PASSWORD, and ends all other sessions. */
int dfs_account_change_password (dfs_t *dfs, const char *current, const char *password,
                                 dfs_error_t *err);
/* The library allocates this struct, and may add members at its end. */
typedef struct dfs_web_session {
    uint64_t id, made_ns, expires_ns;
    const char *address, *browser; /* "": unknown */
    bool link;                     /* it was started with a login link */
} dfs_web_session_t;
/* Calls EACH for every session, oldest first. */
int dfs_account_sessions (dfs_t *dfs,
                          int (*each) (const dfs_web_session_t *session, void *arg),
                          void *arg, dfs_error_t *err);
/* Ends the session ID on all gateways, or returns DFS_ENOENT. */
int dfs_account_end_session (dfs_t *dfs, uint64_t id, dfs_error_t *err);
/* Calls EACH for up to 200 directories that are shared with the user, with one of the
 * user's groups, or with everyone. */
int dfs_account_shared (dfs_t *dfs,
                        int (*each) (const char *path, enum dfs_right right, void *arg),
                        void *arg, dfs_error_t *err);

#ifdef __cplusplus
}
#endif
#endif
