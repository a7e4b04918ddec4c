/* SPDX-License-Identifier: MPL-2.0 */
/* libdfs: users of a cluster, their programs, and what they may do. */
#ifndef DFS_PEOPLE_H
#define DFS_PEOPLE_H

#include "dfs.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Each includes those before it. */
enum dfs_right {
    DFS_RIGHT_NONE,
    DFS_RIGHT_READ,
    DFS_RIGHT_ADD,   /* make new things, and change one's own for a day */
    DFS_RIGHT_WRITE,
    DFS_RIGHT_MANAGE /* share it with others */
};

/* A key lets one machine in. Made by the library, which may add to its end. */
typedef struct dfs_key {
    const char *label;  /* the machine; of an invitation: that which used it; or "" */
    uint64_t made_ns;   /* 0: by a file of the brokers' keys directory */
    bool invitation;    /* good once, to join */
    uint64_t ends_ns;   /* of an invitation */
    uint64_t used_ns;   /* of an invitation; 0: it was not */
} dfs_key_t;

/* Made by the library, which may add to its end. */
typedef struct dfs_user {
    const char *name;
    uint32_t id;
    bool admin, disabled, removed;
    bool group;               /* not a user, but these: */
    const uint32_t *members;  /* their ids */
    size_t n_members;
    const dfs_key_t *keys; /* told to administrators */
    size_t n_keys;
    uint32_t owner;      /* a program of that user; 0: it is none. What follows is told to
                            its owner and to administrators: */
    const char *dir;     /* it reaches that directory; NULL: not told */
    enum dfs_right most; /* and may at most that there */
    const char *access;  /* id of its key of access; NULL: it has a key file */
    bool mount;          /* it speaks for all users of a machine */
    dfs_usage_t usage;   /* files that belong to the user, and how much may; told to them
                            and to administrators */
    bool gateway;        /* it speaks for others, and may nothing by itself */
} dfs_user_t;
/* Calls EACH for every user, those that were removed as well, which tells their names
 * in the past; it returns 0 to go on. */
int dfs_users (dfs_t *dfs, int (*each) (const dfs_user_t *user, void *arg), void *arg,
               dfs_error_t *err);

typedef struct dfs_user_options {
    bool admin;
    bool here;         /* the key is made here, beside that of DFS: no invitation */
    bool gateway;      /* it speaks for who comes to it, and may nothing by itself */
    const char *key;   /* public key that the user has made (40 characters): likewise */
    uint64_t for_ns;   /* life of the invitation; 0: 3 days */
    uint64_t reserved[8];
} dfs_user_options_t;
/* --- who comes in; for administrators --- */

/* Makes a user. *INVITATION becomes a line with which one machine can join, once; free
 * it. OPTIONS may be NULL. */
int dfs_user_add (dfs_t *dfs, const char *name, const dfs_user_options_t *options,
                  char **invitation, dfs_error_t *err);
/* The same for another machine of a user that is there. */
int dfs_user_invite (dfs_t *dfs, const char *name, const dfs_user_options_t *options,
                     char **invitation, dfs_error_t *err);
/* Shuts a user out at once, everywhere, or lets them in again. */
int dfs_user_disable (dfs_t *dfs, const char *name, bool disable, dfs_error_t *err);
/* The keys go for good; files and the past go on naming the user. */
int dfs_user_remove (dfs_t *dfs, const char *name, dfs_error_t *err);
/* The keys of one MACHINE, as dfs_key_t has its label, let the user in no more; others
 * do. */
int dfs_user_forget (dfs_t *dfs, const char *name, const char *machine,
                     dfs_error_t *err);

/* No more than that may belong to a user from now on; 0: no limit, UINT64_MAX: as it
 * was. What is there already stays. */
int dfs_user_quota (dfs_t *dfs, const char *name, uint64_t bytes, uint64_t files,
                    dfs_error_t *err);

/* --- keys for programs --- */

typedef struct dfs_program_options {
    const char *dir;     /* it reaches that directory alone; NULL: / */
    enum dfs_right most; /* it may at most that, and never more than its owner. 0: write */
    const char *owner;   /* administrators: whose it is; NULL: the user of DFS */
    bool access;         /* for S3: it has an id and a secret */
    bool mount;          /* administrators: it mounts for all users of a machine, and says
                            whose files are there */
    uint64_t reserved[8];
} dfs_program_options_t;
/* An id and a secret, as programs that speak S3 want them. */
typedef struct dfs_access {
    char id[32], secret[64];
    char *dir;            /* owned by who called */
    enum dfs_right right; /* that holds now in all of DIR */
    uint64_t reserved[8];
} dfs_access_t;
/* Makes a key for a program. Without options->access it lies beside that of DFS, and
 * NAME can be the user of dfs_open; with it, *ACCESS has what to type. */
int dfs_program_add (dfs_t *dfs, const char *name, const dfs_program_options_t *options,
                     dfs_access_t *access, dfs_error_t *err);
/* The key is good no more, at once and everywhere. */
int dfs_program_remove (dfs_t *dfs, const char *name, dfs_error_t *err);
/* For its owner, and for gateways. DFS_ENOENT: there is no key ID, or it is disabled. */
int dfs_access_find (dfs_t *dfs, const char *id, dfs_access_t *access,
                     dfs_error_t *err);

/* --- gateways: they speak for others --- */

/* As dfs_open, and all that is done with the handle is done by somebody else: the
 * program whose key of access has the id AS, or who has logged in, by the token of
 * dfs_login_take. Their rights count, and what they make is theirs. The user of OPTIONS
 * is a gateway (dfs_user_options_t), an administrator, or the program's owner. */
dfs_t *dfs_open_as (const dfs_options_t *options, const char *as, dfs_error_t *err);

typedef struct dfs_login {
    char token[160];
    char gateway[64]; /* "": the brokers do not know it, and nothing of what follows */
    char host[256];
    uint16_t port;   /* the first of its ports; 0: only its own host knows */
    bool tls, plain; /* it speaks TLS; it may be reached from elsewhere without */
    uint64_t reserved[8];
} dfs_login_t;
/* A token with which GATEWAY ("": any) lets in the user of DFS, once, for 5 minutes. */
int dfs_login (dfs_t *dfs, const char *gateway, dfs_login_t *login, dfs_error_t *err);
/* GATEWAY trades it for one with which it speaks for that user, for 12 hours.
 * DFS_EPERM: it is not good any more. */
int dfs_login_take (dfs_t *dfs, const char *gateway, const char *token,
                    dfs_login_t *login, dfs_error_t *err);

/* --- rights --- */

/* WHO, a user, a group or "everyone", may do that at directory PATH and below it;
 * DFS_RIGHT_NONE takes back what is said here. */
int dfs_share (dfs_t *dfs, const char *path, const char *who, enum dfs_right right,
               dfs_error_t *err);
/* What is shared above PATH ends here, or holds again. */
int dfs_share_private (dfs_t *dfs, const char *path, bool is_private, dfs_error_t *err);

/* Something that is said at a directory. Made by the library, which may add to its end.
 */
typedef struct dfs_grant {
    const char *who;
    enum dfs_right right;
    const char *by;   /* "" when that is not known */
    uint64_t time_ns;
    bool counts;      /* for who was asked about */
} dfs_grant_t;
typedef struct dfs_rights {
    enum dfs_right right; /* of who was asked about, by all that is said here and above */
    bool admin;           /* who may do everything */
    bool is_private;
    uint64_t reserved[8];
} dfs_rights_t;
/* Fills *RIGHTS for WHO (NULL: the user of DFS) at PATH, and calls EACH (may be NULL)
 * for what is said at that directory itself; it returns 0 to go on. */
int dfs_rights (dfs_t *dfs, const char *path, const char *who, dfs_rights_t *rights,
                int (*each) (const dfs_grant_t *grant, void *arg), void *arg,
                dfs_error_t *err);
/* Adds users to a group, which is made if need be, or takes them out of it. Without any
 * left it is gone; so it is when REMOVE comes without members. For administrators. */
int dfs_group_edit (dfs_t *dfs, const char *group, const char *const *members, size_t n,
                    bool remove, dfs_error_t *err);

/* A change of users, rights, quotas, members, policies or holds. Made by the library,
 * which may add to its end. */
typedef struct dfs_audited {
    uint64_t version; /* of the change */
    uint64_t time_ns;
    const char *user; /* who asked; "": a broker did it by itself */
    const char *what; /* as it would be typed */
} dfs_audited_t;
/* Calls EACH for those since SINCE_NS (since 1970; 0: all of the last year), the oldest
 * first; it returns 0 to go on. For administrators. */
int dfs_audit (dfs_t *dfs, uint64_t since_ns,
               int (*each) (const dfs_audited_t *audited, void *arg), void *arg,
               dfs_error_t *err);

/* Trades an invitation for a key of this machine, and writes the cluster.cfg with which
 * it comes in: to CONFIG, or (NULL) to ~/.config/dfs/cluster.cfg. *PATH and *USER, if
 * not NULL, tell where and as whom; free them. */
int dfs_join (const char *invitation, const char *config, char **path, char **user,
              dfs_error_t *err);

#ifdef __cplusplus
}
#endif
#endif
