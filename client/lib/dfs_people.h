/* SPDX-License-Identifier: MPL-2.0 */
/* libdfs: users, groups, program keys and permissions. The rules of dfs.h for threads,
 * errors and ownership also apply here. */
#ifndef DFS_PEOPLE_H
#define DFS_PEOPLE_H

#include "dfs.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- users and groups: dfs_people(3) --- */

/* Each permission includes the preceding ones. */
enum dfs_right {
    DFS_RIGHT_NONE,
    DFS_RIGHT_READ,
    DFS_RIGHT_ADD, /* create entries, and change one's own for a day */
    DFS_RIGHT_WRITE,
    DFS_RIGHT_MANAGE /* share the directory with others */
};

/* A key with which one machine authenticates. The library allocates this struct, and
 * may add members at its end. */
typedef struct dfs_key {
    const char *label; /* the machine that has the key or used the invitation, or "" */
    uint64_t made_ns;  /* 0: from a file in the brokers' key directory */
    bool invitation;   /* valid for a single join */
    uint64_t ends_ns;  /* when an invitation expires */
    uint64_t used_ns;  /* when an invitation was used; 0: unused */
} dfs_key_t;

/* The actions of a program key. The read permission is GET and LIST, add also has
 * CREATE, and write has all but MANAGE. */
enum dfs_key_action {
    DFS_MAY_GET = 1,    /* read files */
    DFS_MAY_LIST = 2,   /* list directories; needs GET */
    DFS_MAY_CREATE = 4, /* create entries */
    DFS_MAY_CHANGE = 8, /* change and replace files */
    DFS_MAY_DELETE = 16,
    DFS_MAY_MANAGE = 32 /* needs all other actions */
};

/* Allows a program key some actions in one tree, within its owner's permissions. */
typedef struct dfs_key_grant {
    const char *dir;
    /* only this path in DIR, such as "a/b/", which need not exist; NULL: all of DIR */
    const char *prefix;
    uint32_t actions; /* a set of enum dfs_key_action */
    /* only these S3 requests, such as "GetObject,PutObject:bucket/a*"; NULL: any. An
     * access key has this member in all of its grants, or in none. */
    const char *s3;
} dfs_key_grant_t;

/* A user, a group or a program key. The library allocates this struct, and may add
 * members at its end. */
typedef struct dfs_user {
    const char *name;
    uint32_t id;
    bool admin, disabled, removed;
    bool group;              /* a group of the users in MEMBERS */
    const uint32_t *members; /* user IDs */
    size_t n_members;
    const dfs_key_t *keys; /* only administrators receive the keys */
    size_t n_keys;
    /* the owner of a program key, or 0; only the owner and administrators receive the
     * next four members */
    uint32_t owner;
    const char *dir;     /* the directory of a program key; NULL: withheld */
    enum dfs_right most; /* its highest permission there */
    const char *access;  /* the ID of an access key; NULL: it has a key file */
    bool mount;          /* it acts for all users of a machine */
    /* the user's files and quota; only that user and administrators receive them */
    dfs_usage_t usage;
    bool gateway; /* acts for other users, and has no permissions of its own */
    /* Only that user and administrators receive the next two members. */
    bool password; /* the user has a password for the web interface */
    bool invited;  /* the user has an open invitation link */
} dfs_user_t;
/* Returns true if the handle acts as this user or key. USER must be the pointer that
 * the callback of dfs_users has received. */
bool dfs_user_is_self (const dfs_user_t *user);
/* Likewise, returns true if USER belongs to another cluster. */
bool dfs_user_is_remote (const dfs_user_t *user);
/* Likewise, returns the ID of an external user or group, or NULL. Only that user and
 * administrators receive it. */
const char *dfs_user_external (const dfs_user_t *user);
/* Calls EACH for every user, group and program key. Removed users are included, so that
 * their names in the history can be resolved. */
int dfs_users (dfs_t *dfs, int (*each) (const dfs_user_t *user, void *arg), void *arg,
               dfs_error_t *err);

typedef struct dfs_user_options {
    bool admin;
    bool here;       /* save a new key in the key directory of DFS; no invitation */
    bool gateway;    /* as in dfs_user_t; it excludes ADMIN */
    const char *key; /* the user's own public key (40 characters); no invitation */
    uint64_t for_ns; /* lifetime of the invitation; 0: 3 days */
    uint64_t reserved[8];
} dfs_user_options_t;
/* Creates a user. *INVITATION receives a token with which one machine can join once,
 * and the caller frees it. Keep the token secret until then. It is NULL if OPTIONS has
 * HERE or KEY. INVITATION itself must not be NULL. */
int dfs_user_add (dfs_t *dfs, const char *name, const dfs_user_options_t *options,
                  char **invitation, dfs_error_t *err);
/* Works like dfs_user_add, but adds a machine to an existing user. */
int dfs_user_invite (dfs_t *dfs, const char *name, const dfs_user_options_t *options,
                     char **invitation, dfs_error_t *err);
/* Blocks a user on all nodes at once, or restores the access if DISABLE is false. */
int dfs_user_disable (dfs_t *dfs, const char *name, bool disable, dfs_error_t *err);
/* Removes a user, and revokes the user's keys permanently. Files and the history
 * continue to show the name. */
int dfs_user_remove (dfs_t *dfs, const char *name, dfs_error_t *err);
/* Revokes the user's keys for one MACHINE, which is the label in dfs_key_t. From format
 * level 5, this also revokes the program keys that were created on that machine. */
int dfs_user_forget (dfs_t *dfs, const char *name, const char *machine,
                     dfs_error_t *err);
/* Works like dfs_user_forget, but keeps the program keys. */
int dfs_user_retire (dfs_t *dfs, const char *name, const char *machine,
                     dfs_error_t *err);

/* Renames a user or group. Its files, permissions, keys and sessions stay. Requires an
 * administrator and format level 5. */
int dfs_user_rename (dfs_t *dfs, const char *name, const char *new_name,
                     dfs_error_t *err);

/* A user or group that a directory or an identity provider manages. */
typedef struct dfs_external {
    const char *id; /* its permanent ID there; NULL: NAME becomes local again */
    const char *name;
    bool group;
    bool disabled; /* false does not undo dfs_user_disable */
    bool adopt; /* a local user or group with NAME becomes external, and keeps its data
                 */
    uint64_t reserved[8];
} dfs_external_t;
/* Creates the external user or group with this ID, or updates its name and state.
 * Another external principal that has the name is renamed to NAME~NUMBER. Returns
 * DFS_EEXIST if a local one has it. Requires an administrator and format level 5. */
int dfs_external_set (dfs_t *dfs, const dfs_external_t *external, dfs_error_t *err);

/* Limits the total size and the number of the files that a user owns. A value of 0
 * removes a limit, and UINT64_MAX leaves it unchanged. Existing files remain. */
int dfs_user_quota (dfs_t *dfs, const char *name, uint64_t bytes, uint64_t files,
                    dfs_error_t *err);

#define DFS_ID_NONE UINT32_MAX
/* Sets the numbers that the user or group NAME has on file servers. GID is the primary
 * group of a user. For a group, UID must be DFS_ID_NONE. Requires an administrator. */
int dfs_map_ids (dfs_t *dfs, const char *name, uint32_t uid, uint32_t gid,
                 dfs_error_t *err);
/* The numbers of a user or group. The library allocates this struct. */
typedef struct dfs_ids {
    const char *name;
    bool group;
    uint32_t uid, gid; /* DFS_ID_NONE: none */
    uint64_t reserved[4];
} dfs_ids_t;
/* Calls EACH for every user and group, whether or not it has numbers. */
int dfs_ids (dfs_t *dfs, int (*each) (const dfs_ids_t *ids, void *arg), void *arg,
             dfs_error_t *err);

/* Makes the user OWNER the owner of AT, without following a final symlink. */
int dfs_at_chown (dfs_t *dfs, dfs_at_t at, const char *owner, dfs_error_t *err);

/* Adds users to a group, and creates the group if necessary. If REMOVE is true, removes
 * them instead. A local group is deleted with its last member, and any group if REMOVE
 * is true and N is 0. */
int dfs_group_edit (dfs_t *dfs, const char *group, const char *const *members, size_t n,
                    bool remove, dfs_error_t *err);

/* Exchanges an invitation token for a key of this machine, and writes the cluster.cfg
 * that uses the key. The file is CONFIG, or ~/.config/dfs/cluster.cfg if CONFIG is
 * NULL, and the keys are saved in the directory "keys" next to it. An existing file for
 * the same cluster is kept, and its key directory is used. *PATH and *USER, if not
 * NULL, receive the path of the file and the user name. The caller frees both. The
 * function returns DFS_EEXIST if the token was used before or CONFIG belongs to another
 * cluster, and DFS_EAUTH if the broker rejects the token. If that other cluster had the
 * same name and addresses, a file from an earlier call is replaced instead, and kept
 * with the suffix ".previous". */
int dfs_join (const char *invitation, const char *config, char **path, char **user,
              dfs_error_t *err);

/* --- rate limits and priorities: dfs_rate_limit(3) --- */

/* Under contention, users are served in the proportion 1 : 4 : 16. */
enum dfs_priority {
    DFS_PRIORITY_KEEP = -1, /* only for dfs_rate_limit_set: leave it unchanged */
    DFS_PRIORITY_UNSET,     /* that of the owner or the groups applies, else normal */
    DFS_PRIORITY_LOW,
    DFS_PRIORITY_NORMAL,
    DFS_PRIORITY_HIGH
};
#define DFS_RATE_KEEP UINT64_MAX /* only for dfs_rate_limit_set: leave it unchanged */

/* The rates are per second and apply to the whole cluster. 0 means no limit. */
typedef struct dfs_rate_limit {
    uint64_t read_bytes, write_bytes; /* at least 1024 */
    uint64_t ops;
    enum dfs_priority priority;
    uint64_t reserved[8];
} dfs_rate_limit_t;
/* Sets the rate limit and the priority of the user, group or program key NAME. A NULL
 * LIMIT removes both. Requires an administrator. */
int dfs_rate_limit_set (dfs_t *dfs, const char *name, const dfs_rate_limit_t *limit,
                        dfs_error_t *err);
/* A principal that has a rate limit or a priority. The library allocates this struct,
 * and may add members at its end. */
typedef struct dfs_limited {
    const char *name;
    bool group, program; /* a group, a program key, or else a user */
    dfs_rate_limit_t limit;
} dfs_limited_t;
/* Calls EACH for every principal with a rate limit or a priority. A user who is not an
 * administrator receives only those that apply to that user or to that user's keys. */
int dfs_rate_limits (dfs_t *dfs, int (*each) (const dfs_limited_t *limited, void *arg),
                     void *arg, dfs_error_t *err);

/* --- program keys and access keys: dfs_people(3) --- */

typedef struct dfs_program_options {
    const char *dir;     /* restrict the key to this directory; NULL: / */
    enum dfs_right most; /* its highest permission, capped by its owner's; 0: write */
    const char *owner;   /* NULL: the user of DFS; others only for administrators */
    bool access;         /* create an access key for S3 */
    /* for a mount that serves all users of a machine and sets the owners of files; only
     * for administrators */
    bool mount;
    uint64_t expires_ns; /* since 1970; 0: never */
    /* up to 100 grants, which replace DIR and MOST; they need format level 5 */
    const dfs_key_grant_t *grants;
    size_t n_grants;
    uint64_t reserved[5];
} dfs_program_options_t;
/* An access key, with which an S3 client authenticates. */
typedef struct dfs_access {
    char id[32], secret[64];
    char *dir;            /* the caller frees it */
    enum dfs_right right; /* the current permission throughout DIR */
    uint64_t dir_right;   /* that on DIR itself, regardless of private subdirectories */
    uint64_t owner;       /* the owner's user ID; 0 from older brokers */
    uint64_t actions;     /* those of all its grants; 0 from older brokers */
    uint64_t has_policy;  /* 1: each request must pass dfs_s3_may */
    uint64_t reserved[4];
} dfs_access_t;
/* Creates a key for a program. Any user may do so, but a program key may not. By
 * default, the key file is saved in the key directory of DFS, and NAME can be the user
 * of dfs_open. With options->access, *ACCESS receives the ID and the secret instead. */
int dfs_program_add (dfs_t *dfs, const char *name, const dfs_program_options_t *options,
                     dfs_access_t *access, dfs_error_t *err);
/* Creates a key like dfs_program_add, but saves no file. *INVITATION receives a token
 * with which one machine can join as NAME within 3 days, and the caller frees it. */
int dfs_program_invite (dfs_t *dfs, const char *name,
                        const dfs_program_options_t *options, char **invitation,
                        dfs_error_t *err);
/* Changes the OWNER (NULL: unchanged; only for administrators) and the expiry time (0:
 * never, UINT64_MAX: unchanged) of a key. A later time makes an expired key work again.
 * With a new owner, a key loses its secret unless it belonged to an active
 * administrator: call dfs_access_renew or dfs_user_invite then. A link cannot change
 * its owner. */
int dfs_program_set (dfs_t *dfs, const char *name, const char *owner,
                     uint64_t expires_ns, dfs_error_t *err);
/* Replaces the grants of the key NAME with N others. All old and new grants need `s3`.
 */
int dfs_program_set_grants (dfs_t *dfs, const char *name, const dfs_key_grant_t *grants,
                            size_t n, dfs_error_t *err);
/* Replaces the ID and secret of the access key NAME, and keeps everything else. ID and
 * SECRET are as in dfs_access_import. If both are NULL, they are generated and returned
 * in ACCESS, whose `dir` the caller frees. This needs format level 5. */
int dfs_access_renew (dfs_t *dfs, const char *name, const char *id, const char *secret,
                      dfs_access_t *access, dfs_error_t *err);
/* A program key. The library allocates this struct. */
typedef struct dfs_program_key {
    const char *name;   /* OWNER/NAME for another user's key that shares its name */
    const char *access; /* the ID of an access key, or NULL */
    uint32_t id, owner;
    const dfs_key_grant_t *grants; /* dfs_user_t has only an upper bound of these */
    size_t n_grants;
    uint64_t expires_ns;    /* 0: never */
    const char *created_on; /* the label of the machine that created it, or NULL */
    uint32_t created_by;    /* the user who created it; 0: unknown */
    bool created_in_web;
    uint64_t reserved[4];
} dfs_program_key_t;
/* Calls EACH for the keys of the user of DFS or, for an administrator, for all keys. */
int dfs_program_keys (dfs_t *dfs, int (*each) (const dfs_program_key_t *key, void *arg),
                      void *arg, dfs_error_t *err);
/* Calls EACH for every key that has an expiry time, with its ID as in dfs_users. */
int dfs_program_expiries (dfs_t *dfs,
                          int (*each) (uint32_t id, uint64_t expires_ns, void *arg),
                          void *arg, dfs_error_t *err);
/* Revokes the key on all nodes at once, and deletes its file from the key directory of
 * DFS. Requires the owner of the key or an administrator. */
int dfs_program_remove (dfs_t *dfs, const char *name, dfs_error_t *err);
/* Looks up the access key ID, for its owner, a gateway or an administrator. Returns
 * DFS_ENOENT if the key does not exist or is disabled, and DFS_ETOOBIG if a chosen ID
 * or secret does not fit. */
int dfs_access_find (dfs_t *dfs, const char *id, dfs_access_t *access,
                     dfs_error_t *err);

/* Creates an access key with a chosen ID of 3 to 128 letters, digits and the characters
 * "-_.@", and a SECRET of 8 to 128 printable ASCII characters. Needs format level 4. */
int dfs_access_import (dfs_t *dfs, const char *name,
                       const dfs_program_options_t *options, const char *id,
                       const char *secret, dfs_error_t *err);

#define DFS_CREDENTIAL_SIZE 160 /* holds any ID, secret or identity */
typedef struct dfs_credential {
    char secret[DFS_CREDENTIAL_SIZE];
    char identity[DFS_CREDENTIAL_SIZE];   /* for dfs_open_as; no later key has it */
    char acl_secret[DFS_CREDENTIAL_SIZE]; /* signs public ACLs; it is never weak */
    uint64_t reserved[8];
} dfs_credential_t;

/* Works like dfs_access_find for an ID and a secret of any length. It leaves these two
 * members of *ACCESS empty, and fills *CREDENTIAL instead. */
int dfs_access_lookup (dfs_t *dfs, const char *id, dfs_access_t *access,
                       dfs_credential_t *credential, dfs_error_t *err);

/* --- gateways, which act for other users: dfs_people(3) --- */

/* Works like dfs_open, but the handle acts as another identity. AS is the ID of an
 * access key, whose request signature the caller must have verified, or a session token
 * from dfs_login_take. The permissions of that identity apply, and new files belong to
 * it, or to the owner of the access key. The user in OPTIONS must be a gateway (see
 * dfs_user_options_t), an administrator, or the owner of the access key. The function
 * fails with DFS_EAUTH if the broker rejects the identity. */
dfs_t *dfs_open_as (const dfs_options_t *options, const char *as, dfs_error_t *err);

typedef struct dfs_login {
    char token[160];
    char gateway[64]; /* "": unknown to the brokers, and the rest is not set */
    char host[256];
    uint16_t port;   /* its first port; 0: known only on its host */
    bool tls, plain; /* it uses TLS; it accepts other hosts without TLS */
    uint64_t reserved[8];
} dfs_login_t;
/* Creates a token with which the user of DFS can log in at GATEWAY within 5 minutes. If
 * GATEWAY is NULL or "", the token is for the first gateway that is known to be
 * running. The token is meant for one use, which the gateway must enforce.
 * Program keys and handles from dfs_open_as cannot create tokens. */
int dfs_login (dfs_t *dfs, const char *gateway, dfs_login_t *login, dfs_error_t *err);
/* Exchanges the login TOKEN for a session token in *LOGIN, with which GATEWAY can act
 * for that user for 12 hours. Returns DFS_EPERM if TOKEN is invalid or has expired. */
int dfs_login_take (dfs_t *dfs, const char *gateway, const char *token,
                    dfs_login_t *login, dfs_error_t *err);
/* Revokes TOKEN, with which DFS was opened (dfs_open_as), for all gateways. */
int dfs_logout (dfs_t *dfs, const char *token, dfs_error_t *err);
/* Returns 0 if DFS may create or delete the object PATH or, with LIST, may list all of
 * the directory PATH. Otherwise it returns DFS_EPERM. PATH need not exist. */
int dfs_object_may (dfs_t *dfs, const char *path, bool list, dfs_error_t *err);
/* Returns 0 if the grants of DFS allow the IAM ACTION, such as "GetObject", and else
 * DFS_EPERM. KEY is that of the object, the prefix of a listing, or "". */
int dfs_s3_may (dfs_t *dfs, const char *action, const char *bucket, const char *key,
                dfs_error_t *err);
/* Lets a gateway or an administrator read the extended attribute NAME of PATH without
 * any user's permission. NAME must begin with "setting.". The caller frees *VALUE,
 * which is NULL if the path or the attribute is missing, or the value is empty. */
int dfs_setting_get (dfs_t *dfs, const char *path, const char *name, char **value,
                     dfs_error_t *err);

/* --- permissions: dfs_people(3) --- */

/* Grants RIGHT on the directory PATH, and on the tree below it, to WHO: a user, a group
 * or "everyone". DFS_RIGHT_NONE removes the entry for WHO from this directory, but does
 * not override inherited permissions. Requires the manage permission on PATH. */
int dfs_share (dfs_t *dfs, const char *path, const char *who, enum dfs_right right,
               dfs_error_t *err);
/* Stops PATH from inheriting the permissions of its ancestors, or lets it inherit them
 * again if IS_PRIVATE is false. Requires the manage permission on PATH, which a caller
 * who is not an administrator keeps. */
int dfs_share_private (dfs_t *dfs, const char *path, bool is_private, dfs_error_t *err);
/* Sets whether modes and POSIX ACLs also restrict the users of dfs in the tree PATH.
 * Requires an administrator. */
int dfs_enforce_modes (dfs_t *dfs, const char *path, bool enforce, dfs_error_t *err);
/* Returns and forgets one warning about protection that was lost in a successful move,
 * link, copy or dfs_share_private of the calling thread, or NULL if none is left. Equal
 * warnings are merged, and the text is static. Clusters warn from format level 5 on. */
const char *dfs_warning (void);

enum dfs_can {
    DFS_CAN_READ = 1,   /* read the file, or list the whole directory */
    DFS_CAN_ADD = 2,    /* create a name in the directory */
    DFS_CAN_CHANGE = 4, /* change the content or the attributes */
    DFS_CAN_DELETE = 8, /* delete this name */
    DFS_CAN_MANAGE = 16,
    DFS_CAN_DELETE_CONTENTS = 32 /* delete a name in the directory */
};

/* Explains why actions are allowed or denied. The library allocates this struct and the
 * next one, and may add members at their ends. */
typedef struct dfs_reason {
    const struct dfs_reason *next; /* or NULL */
    const char *cause;             /* a stable word, as in dfs-client share --json */
    const char *text;              /* for people */
    const char *path;              /* that has the share, flag or mode; may be NULL */
    const char *who;               /* the holder of the share, or NULL */
    uint32_t actions;              /* a set of enum dfs_can */
    bool allows;
} dfs_reason_t;
typedef struct dfs_holder {
    const char *name;
    const char *kind;  /* user, group, key, access-key, mount, link or public */
    const char *owner; /* NULL for a user or a group */
    const char *label; /* describes the three members above for people */
    const dfs_reason_t *reasons;
    uint32_t actions; /* a set of enum dfs_can */
} dfs_holder_t;
typedef struct dfs_who_info {
    const char *notes[4]; /* static remarks for people, up to a NULL */
    bool partial;         /* there may be holders that were not reported */
    bool modes_apply;
    uint64_t reserved[4];
} dfs_who_info_t;
/* Calls EACH for every user, key, mount, link and public grant that can access PATH, as
 * far as the user of DFS may see them. If WHO is not NULL, reports only that holder,
 * even if it has no access. Fills *INFO. A result of EACH other than 0 ends the call,
 * and is returned. Fails with DFS_EVERSION if the brokers are too old. */
int dfs_who (dfs_t *dfs, const char *path, const char *who, dfs_who_info_t *info,
             int (*each) (const dfs_holder_t *holder, void *arg), void *arg,
             dfs_error_t *err);

/* A permission that is set on a directory. The library allocates this struct, and may
 * add members at its end. */
typedef struct dfs_grant {
    const char *who;
    enum dfs_right right;
    const char *by; /* the user who granted it; "": unknown */
    uint64_t time_ns;
    bool counts; /* it applies to the user in the query */
} dfs_grant_t;
typedef struct dfs_rights {
    enum dfs_right right; /* the effective permission, including inherited ones */
    bool admin;           /* the user is an administrator, with all permissions */
    bool is_private;
    uint64_t is_public;      /* 1: the directory itself has public grants */
    uint64_t enforces_modes; /* 1: the directory has the setting of dfs_enforce_modes */
    uint64_t
        modes_apply;    /* 1: it or an ancestor has it, and RIGHT reflects the modes */
    uint64_t in_mirror; /* 1: the path is in a mirror, which is read-only */
    uint64_t open_to_mounts; /* 1: it is private, but a mount key admits any UID */
    uint64_t reserved[3];
} dfs_rights_t;
/* Fills *RIGHTS for WHO at PATH. A NULL WHO means the user of DFS. Calls EACH (may be
 * NULL) for every permission that is set on the directory itself. */
int dfs_rights (dfs_t *dfs, const char *path, const char *who, dfs_rights_t *rights,
                int (*each) (const dfs_grant_t *grant, void *arg), void *arg,
                dfs_error_t *err);

/* --- public grants: dfs_people(3) --- */

enum dfs_public_action {
    DFS_PUBLIC_GET = 1,
    DFS_PUBLIC_PUT = 2, /* includes multipart uploads */
    DFS_PUBLIC_DELETE = 4,
    DFS_PUBLIC_LIST = 8,
    DFS_PUBLIC_LIST_UPLOADS = 16,
    DFS_PUBLIC_LIST_PARTS = 32,
    DFS_PUBLIC_ABORT = 64,
    DFS_PUBLIC_LOCATE = 128 /* GetBucketLocation */
};

/* Allows S3 requests without authentication. */
typedef struct dfs_public_grant {
    char *key;        /* of an object, or the prefix of a listing */
    uint32_t actions; /* a set of enum dfs_public_action */
    bool prefix;      /* it also covers everything that begins with KEY */
} dfs_public_grant_t;

typedef struct dfs_public {
    dfs_public_grant_t *grants;
    size_t n_grants; /* at most 100 */
    char *document;  /* the bucket policy from which they come; at most 20 KiB */
    char *by;        /* the author, which dfs_public_get sets */
    uint64_t reserved[4];
} dfs_public_t;

/* Replaces the public grants of the directory PATH, or removes them if POLICY is NULL.
 * They apply within the permissions and the quota of the calling user. Requires the
 * manage permission and format level 4. */
int dfs_public_set (dfs_t *dfs, const char *path, const dfs_public_t *policy,
                    dfs_error_t *err);
/* Reads the public grants of PATH. *POLICY is zeroed if there are none. */
int dfs_public_get (dfs_t *dfs, const char *path, dfs_public_t *policy,
                    dfs_error_t *err);
/* Frees the members of POLICY. */
void dfs_public_clear (dfs_public_t *policy);
/* Lets a gateway ask whether a grant of the directory BUCKET allows ACTION on KEY, or
 * on any key if KEY is NULL. Fills *CREDENTIAL with the identity for that one request
 * and with no secret, or returns DFS_EPERM. */
int dfs_public_approve (dfs_t *dfs, const char *bucket, enum dfs_public_action action,
                        const char *key, dfs_credential_t *credential,
                        dfs_error_t *err);
/* Works like dfs_public_approve, but also accepts a public ACL unless ACL is NULL. *ACL
 * is then its value, which the caller frees. If INODE is not 0, the call only asks for
 * the ACL that this inode has as the object KEY, or as BUCKET if KEY is NULL. */
int dfs_public_approve_acl (dfs_t *dfs, const char *bucket,
                            enum dfs_public_action action, const char *key,
                            uint64_t inode, dfs_credential_t *credential, char **acl,
                            dfs_error_t *err);
/* Returns the highest format level that the program of the connected broker knows. */
uint32_t dfs_broker_level (dfs_t *dfs);

enum dfs_link_kind { DFS_LINK_FILE, DFS_LINK_FOLDER, DFS_LINK_UPLOAD };

/* The terms of a link that its visitors open in a page of the gateway. */
typedef struct dfs_link_terms {
    enum dfs_link_kind kind;
    bool has_password;             /* ignored in a request */
    uint64_t max_bytes, max_files; /* the totals that an upload link may receive */
    uint64_t bytes, files;         /* it has received these; ignored in a request */
    uint64_t reserved[4];
} dfs_link_terms_t;

/* A public ACL or a download link. */
typedef struct dfs_anonymous {
    const char *path;
    const char *link;    /* the name of the link, or NULL for an ACL */
    const char *by;      /* the user whose access it lends */
    uint64_t expires_ns; /* 0: never */
    enum dfs_right right;
    bool directory; /* PATH is a bucket, or contains the file of an older link */
    bool suspended; /* it has no effect now, but can have one again */
    const dfs_link_terms_t *terms; /* NULL: an ACL, or a plain download link */
    uint64_t reserved[3];
} dfs_anonymous_t;

enum dfs_scope {
    DFS_SCOPE_PATH,    /* only the path itself */
    DFS_SCOPE_ENTRIES, /* also the links of its entries, and the ACLs of the first 1000
                        */
    DFS_SCOPE_TREE,    /* everything below it, which takes a recursive listing */
    DFS_SCOPE_LINKS,   /* the path itself, and the links below it */
};

/* Receives one grant. A negative result, with ERR set, ends the listing. */
typedef int (dfs_anonymous_f) (const dfs_anonymous_t *grant, void *arg,
                               dfs_error_t *err);
/* Lists the public ACLs and download links within SCOPE of PATH. Returns 1 if the list
 * omits further entries, or directories that the user may not read. */
int dfs_anonymous_list (dfs_t *dfs, const char *path, enum dfs_scope scope,
                        dfs_anonymous_f *each, void *arg, dfs_error_t *err);
/* Revokes a listed GRANT, as its author or as a manager of its directory. */
int dfs_anonymous_revoke (dfs_t *dfs, const dfs_anonymous_t *grant, dfs_error_t *err);

/* A link with terms, as a gateway needs it. */
typedef struct dfs_web_link {
    char id[32], name[64];
    char *path; /* the current one; the caller frees it */
    uint64_t owner, expires_ns;
    bool suspended; /* it reaches nothing now, for example after a deletion */
    dfs_link_terms_t terms;
    dfs_credential_t credential; /* no access key has this secret */
    uint64_t reserved[4];
} dfs_web_link_t;

/* Creates the link NAME for PATH, and fills *LINK. NAME is "download-link-" and 8
 * hexadecimal digits. PASSWORD is NULL, or has at least 10 characters. Needs format
 * level 5. */
int dfs_web_link_add (dfs_t *dfs, const char *name, const char *path,
                      const dfs_link_terms_t *terms, const char *password,
                      uint64_t expires_ns, dfs_web_link_t *link, dfs_error_t *err);
/* Looks up the link ID, for its owner, a gateway or an administrator. Returns
 * DFS_ENOENT if it has ended, and DFS_EPERM if PASSWORD is neither NULL nor right. The
 * caller must demand the password, and limit the rate of attempts. */
int dfs_web_link_find (dfs_t *dfs, const char *id, const char *password,
                       dfs_web_link_t *link, dfs_error_t *err);

/* The limits of all download links, including the existing ones. */
typedef struct dfs_link_limits {
    uint64_t lifetime_ns;
    char who[160]; /* the user or group that may have links, or "everyone" */
    bool forbidden;
    uint64_t reserved[4];
} dfs_link_limits_t;

/* Reads *LIMITS. Unless WANTED is NULL, it first applies the members of WANTED that are
 * not zero or empty, which needs an administrator and format level 5. */
int dfs_link_limits (dfs_t *dfs, const dfs_link_limits_t *wanted,
                     dfs_link_limits_t *limits, dfs_error_t *err);

/* --- audit log: dfs_people(3) --- */

/* An entry of the audit log: a change of users, permissions, quotas, cluster members,
 * policies or holds. The library allocates this struct, and may add members at its
 * end. */
typedef struct dfs_audited {
    uint64_t version; /* of the change */
    uint64_t time_ns;
    const char *user; /* the user who requested it; "": a broker, automatically */
    const char *what; /* the equivalent command */
} dfs_audited_t;
/* Calls EACH for the entries since SINCE_NS, oldest first. The time counts from 1970,
 * and 0 selects the whole last year. */
int dfs_audit (dfs_t *dfs, uint64_t since_ns,
               int (*each) (const dfs_audited_t *audited, void *arg), void *arg,
               dfs_error_t *err);

#ifdef __cplusplus
}
#endif
#endif
