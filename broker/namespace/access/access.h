/* SPDX-License-Identifier: MPL-2.0 */
/* Decides who may do what, in the same way for every interface. No other folder
 * evaluates a share, the limits of a key or a mode. A user who lacks a permission gets
 * DFS_EPERM, whether or not the name exists. The functions run on the thread that owns
 * the view. */
#ifndef BROKER_NAMESPACE_ACCESS_ACCESS_H
#define BROKER_NAMESPACE_ACCESS_ACCESS_H

#include "broker/namespace/records/dentry.h"
#include "msgs/access.h"
#include "msgs/features.h"
#include "msgs/operation.h"
#include "msgs/public_grant.h"

typedef struct subject {
    uint32_t user;   /* a user or a key; 0: the broker itself */
    uint32_t caller; /* the result of access_caller, or 0 */
    uint64_t now;    /* the log time */
    bool live;       /* a disabled user or an expired key has no access */
    bool granted;    /* USER is anonymous, and a public grant covers the action */
    uint32_t host;   /* USER is a guest: an unmapped caller of this key */
    const Dfs__Caller *local; /* the numbers of a mount's caller, or NULL */
} subject_t;

/* A principal regardless of time and account state. This suits queries, because the
 * reactor ends the sessions of disabled users. */
#define SUBJECT(id) ((subject_t){.user = (id), .now = UINT64_MAX})
/* The author of an operation. */
#define SUBJECT_OF(op)                                                                 \
    ((subject_t){.user = (op)->user,                                                   \
                 .caller = access_caller ((op)->view, (op)->user, (op)->caller_uid),   \
                 .now = (op)->time,                                                    \
                 .live = (op)->view->level >= FEATURE_ACCOUNT_STATE})
/* The object that stands for any name in the directory DIR. */
#define INSIDE(dir) (&(const place_t){.parent = (dir)})

/* The table in decide.c states what each action needs. */
enum access_action {
    ACCESS_NOTHING,
    ACCESS_ADMIN,
    ACCESS_DELIVER, /* uses the event queues, as administrators and gateways may */
    /* Actions on a name, or on an inode that is addressed by its number. */
    ACCESS_STAT,
    ACCESS_READ,    /* reads a file, or lists at least part of a directory */
    ACCESS_KEY,     /* obtains a directory key, which writers need too */
    ACCESS_HISTORY, /* reads the history of a name whose parent exists */
    ACCESS_ENSURE,  /* creates the name unless it exists */
    ACCESS_ADD,     /* creates the name, whether or not it exists */
    ACCESS_PUT,     /* creates the name, or replaces the content of its file */
    ACCESS_REPLACE, /* creates or replaces the name */
    ACCESS_RESTORE_FROM,
    ACCESS_RESTORE_TO,
    ACCESS_CHANGE,
    ACCESS_REMOVE,
    ACCESS_REMOVE_TREE,
    ACCESS_MANAGE,
    ACCESS_SET_QUOTA,
    /* Actions in the parent directory of the object, which is often INSIDE (dir). */
    ACCESS_READ_IN,
    ACCESS_ADD_IN,
    ACCESS_WRITE_IN,
    ACCESS_MANAGE_IN,
    ACCESS_WRITE_TREE,    /* also in all private directories below it */
    ACCESS_READ_VERSIONS, /* of the key that version_key_place has resolved */
    ACCESS_FOLLOW,        /* a symbolic link, which reveals that it exists */
    /* Actions that only enforced modes can deny. The parent of the object may be 0. */
    ACCESS_MODE_READ, /* in the history, the shares of its heirs count too */
    ACCESS_MODE_LIST,
    ACCESS_MODE_WRITE,
    ACCESS_OWN,
    /* The name of the object is "ACTION:BUCKET/KEY". Only a key's policy can deny it.
     */
    ACCESS_S3,
    /* Add one of these flags to an action if its other half is decided elsewhere. */
    ACCESS_NO_MODES = 64,
    ACCESS_ONLY_MODES = 128,
};

typedef struct access_reason {
    enum access_cause cause;
    uint64_t inode; /* that has the share, the private flag or the mode; else 0 */
    uint32_t who;   /* the holder of the share */
    int right;      /* of the share, or the limit of the key */
} access_reason_t;

typedef struct access_verdict {
    int right;             /* the subject's permission in DIR; 0 if a mode denies */
    uint64_t dir;          /* the directory whose permissions have counted */
    access_reason_t grant; /* explains an allowed action */
    access_reason_t limit; /* explains a denied action */
} access_verdict_t;

/* Returns 1 if SUBJECT may perform ACTION on OBJECT, 0 if not, or a negative code.
 * VERDICT may be NULL. */
int access_decide (view_t *view, arena_t *arena, subject_t subject,
                   const place_t *object, unsigned action, access_verdict_t *verdict,
                   dfs_error_t *err);
/* Works like access_decide, but returns 0 or a refusal that names its cause. */
int access_require (view_t *view, arena_t *arena, subject_t subject,
                    const place_t *object, unsigned action, dfs_error_t *err);
/* Works like access_require for the path WHERE. FLAGS are enum walk_flags, in which
 * WALK_LIFT means that the path names an S3 object. Unless OUT is NULL, the path must
 * exist, and *OUT is the place that was checked. */
int access_check (view_t *view, arena_t *arena, subject_t subject, const where_t *where,
                  unsigned flags, enum access_action action, place_t *out,
                  dfs_error_t *err);
/* Returns 0 if the author of OP may perform WHAT. Sets op->proves, op->not_owner and
 * op->checked, and clears op->copies unless the author manages the only path.
 * OLD_GATEWAY is that field of the log entry. */
int access_check_op (op_t *op, const Dfs__Op *what, bool old_gateway, dfs_error_t *err);
/* Returns true if SUBJECT may perform ACTION on every object, and needs no checks. */
bool access_everywhere (view_t *view, arena_t *arena, subject_t subject,
                        unsigned action);
/* Returns true if the mode and ACL of REC alone let SUBJECT read that file, or enter
 * that directory. */
bool access_mode_admits (view_t *view, arena_t *arena, subject_t subject,
                         const Dfs__RecInode *rec);
/* Returns true if the administrators allow OWNER to have links. */
bool access_allows_links (const namespace_t *ns, uint32_t owner);
/* Removes from ATTR all that SUBJECT may not see. With SETTINGS, adds the visible
 * settings of a directory. LISTED is the record of ATTR if the subject may list its
 * parent, which saves the check of the ancestors, or NULL. */
int access_redact (view_t *view, arena_t *arena, subject_t subject, Dfs__Attr *attr,
                   const Dfs__RecInode *listed, bool settings, dfs_error_t *err);

/* Receives the latest place and record of a file. Returns 1 to continue, 0 to stop, or
 * a negative code. Its allocations in the arena do not last. For an heir that has
 * only its place and permissions left, at->inode is 0. */
typedef int (access_heir_f) (void *arg, const place_t *at, const Dfs__RecInode *rec);
/* Visits the files whose permissions protect FILE as of view->at (see heirs.c). Returns
 * the result of the visit that has stopped, 0 if an heir is unknown, or 1. */
int access_heirs (view_t *view, arena_t *arena, const place_t *file,
                  access_heir_f *visit, void *arg, dfs_error_t *err);
/* Returns the user who narrows the key USER when it acts for the local user UID. That
 * is PRINCIPAL_ANYONE or PRINCIPAL_STRANGER for an unmapped UID, and 0 if only the key
 * counts. */
uint32_t access_caller (const view_t *view, uint32_t user, uint32_t uid);
/* Adds the access of subject.local to ATTR, which describes AT with its settings. */
int access_describe_caller (view_t *view, arena_t *arena, subject_t subject,
                            const place_t *at, Dfs__Attr *attr, dfs_error_t *err);

/* Decides ACCESS_READ_IN for DIR, which may be deleted. This is a last_name_filter_f.
 */
int access_history_filter (const view_t *view, arena_t *arena, uint32_t user,
                           uint64_t dir, dfs_error_t *err);
/* Returns in *OUT the sorted inode numbers of the directories that are shared with
 * USER, and of their ancestors. The array belongs to ARENA or to the cache of VIEW. */
int access_visible_dirs (view_t *view, arena_t *arena, uint32_t user, uint64_t **out,
                         size_t *n, dfs_error_t *err);
bool access_dirs_contain (const uint64_t *dirs, size_t n, uint64_t dir);

/* --- links --- */

/* Returns the key of USER if it is a link of KIND with LinkTerms, else NULL. */
const Dfs__User *access_link_of_kind (const catalog_t *catalog, uint32_t user,
                                      enum link_kind kind);
/* These two do nothing unless the author of OP is an upload link. The first checks its
 * limits, and writes no record. If the name is taken, *COMMIT becomes a copy with a
 * free name. The second adds a file of SIZE bytes to the totals. */
int access_admit_upload (op_t *op, const Dfs__OpCommit **commit, dfs_error_t *err);
int access_count_upload (op_t *op, uint64_t size, dfs_error_t *err);

/* --- changes of access --- */

typedef struct transfer {
    enum transfer_effect kind;
    const place_t *from; /* its inode and its parent may be deleted */
    uint64_t to;         /* the new parent, if there is one */
    bool inner;          /* as in OpRename */
} transfer_t;

/* Returns 0 if SUBJECT, who may use the names, may also change the protection of their
 * content. Writes no record, and reports lost protection in the result of OP. */
int access_transfer (op_t *op, arena_t *arena, subject_t subject,
                     const transfer_t *transfer, dfs_error_t *err);
/* Calls access_transfer for the author of OP. */
static inline int access_transfer_op (op_t *op, enum transfer_effect kind,
                                      const place_t *from, uint64_t to,
                                      dfs_error_t *err)
{
    return access_transfer (op, op->scratch, SUBJECT_OF (op),
                            &(transfer_t){kind, from, to, false}, err);
}
/* Returns 0 unless the name TO would bring a file at or below FROM, which the author of
 * OP may not read by its mode, within the reach of a key, a link or a public grant. */
int access_check_keys (op_t *op, const place_t *from, const place_t *to,
                       dfs_error_t *err);
/* Returns 1 if the shares or public grants of the directory TO admit a reader whom
 * those of FROM do not, else 0 or a negative code. Both may be deleted. */
int access_exposes (view_t *view, arena_t *arena, uint64_t from, uint64_t to,
                    dfs_error_t *err);
/* Works likewise, but also for the unmapped UIDs whom a private directory excludes.
 * They count from FEATURE_RESTORE_EXPOSURE on. */
int access_exposes_with_guests (view_t *view, arena_t *arena, uint64_t from,
                                uint64_t to, dfs_error_t *err);
/* Works like access_exposes for the keys and folder links that reach TO, but not FROM.
 * Without ANY_ACTION, only reading counts. */
int access_exposes_to_keys (op_t *op, arena_t *arena, uint64_t from, uint64_t to,
                            bool any_action, dfs_error_t *err);
int op_share (op_t *op, const Dfs__OpShare *request, dfs_error_t *err);
int op_publish (op_t *op, const Dfs__OpPublish *request, dfs_error_t *err);

/* --- public ACLs --- */

/* The facts for the audit record of a public ACL, or the path of a download link. */
typedef struct acl_change {
    uint32_t level; /* 0: removed; 1: public-read; 2: public-read-write */
    bool of_bucket;
    uint64_t bucket;
    where_t path; /* empty: that of the operation */
} acl_change_t;

/* Records who has replaced the public ACL OLD of REC, if that has happened. */
int access_record_acl (op_t *op, const Dfs__RecXattr *old, Dfs__RecInode *rec,
                       dfs_error_t *err);
/* Creates the anonymous keys that public ACLs need after the operation WHAT. */
int access_ensure_anonymous (op_t *op, const Dfs__Op *what, dfs_error_t *err);
/* Returns 1 and fills *OUT if AT, whose path is out->path, has a public ACL. AS_AUTHOR
 * means that an older gateway would run the requests. Resets ns->scratch. */
int access_describe_acl (namespace_t *ns, const place_t *at, bool as_author,
                         Dfs__OutsideGrant *out, dfs_error_t *err);

#endif
