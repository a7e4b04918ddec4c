/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the steps of a decision. This header is private to its folder. Unless stated
 * otherwise, a function returns 1 for yes, 0 for no, or a negative code. */
#ifndef BROKER_NAMESPACE_ACCESS_DECISION_H
#define BROKER_NAMESPACE_ACCESS_DECISION_H

#include "broker/namespace/access/access.h"

enum { READ = DFS__RIGHT__RIGHT_READ, ADD, WRITE, MANAGE };
enum { MODE_X = 1, MODE_W = 2, MODE_R = 4, MODE_OWNER = 8 /* only the owner has it */ };
enum { MODE_TREE_MAX = 20000 }; /* entries that one check of a tree visits */
enum {
    MODE_LINKS_MAX = 100
};                            /* directories whose modes count for a hard-linked file */
#define EVERYWHERE UINT64_MAX /* stands for all directories */

enum access_rule_flags {
    ON_ITSELF = 1,    /* for a directory, its own permissions count, not its parent's */
    ON_WAY = 2,       /* a directory passes if it is or leads to a readable one */
    ON_TREE = 4,      /* the private directories below the object count too */
    ON_PARENT = 8,    /* only the parent's permissions and mode count */
    ON_NAME = 16,     /* the parent must be writable if the name exists */
    ON_NEW_NAME = 32, /* the parent must be writable if the name is missing */
    WRITES = 64,      /* a mirror refuses the action */
};

typedef struct access_rule {
    int existing, missing; /* the permission needed if the name exists, and if not */
    unsigned mode;         /* the mode bits needed */
    unsigned flags;
} access_rule_t;
extern const access_rule_t access_rules[];

typedef struct decision {
    view_t *view;
    arena_t *arena;
    dfs_error_t *err;
    subject_t subject;
    const Dfs__User *key; /* the credential that narrows PERSON, or NULL */
    uint32_t person;      /* whose role and shares count */
    bool admin;           /* the role of PERSON */
    bool exempt;          /* modes do not apply */
    const Dfs__User *ids; /* whose UID and groups count; NULL: one of the others */
    uint64_t top;         /* the modes of this directory and above do not count */
    const place_t *at;    /* NULL if the decision is about no single object */
    enum access_action action;
    access_verdict_t verdict;
} decision_t;

typedef struct dir_list {
    uint64_t *dirs;
    size_t n, cap;
} dir_list_t;

static inline bool place_is_directory (const place_t *at)
{
    return at->inode && at->type == DFS__FILE_TYPE__FILE_DIRECTORY;
}

/* --- decide.c --- */

decision_t decision_begin (view_t *view, arena_t *arena, subject_t subject,
                           const place_t *at, unsigned action, dfs_error_t *err);
/* Evaluates the credential, the role, the shares and the one-day rule. */
int decision_is_permitted (decision_t *d);
/* Returns the refusal for a denied action. */
int decision_refuse (const access_verdict_t *verdict, dfs_error_t *err);

/* --- caller.c --- */

/* Raises OUT, the permission that the shares give a guest, unless a private directory
 * excludes guests. Returns 0 or a negative code. */
int caller_admit_guest (const decision_t *d, access_verdict_t *out);
/* Does any mount key let an unmapped local user into DIR? */
int caller_any_guest_enters (view_t *view, arena_t *arena, uint64_t dir,
                             dfs_error_t *err);
/* Returns 1 if the unmapped UIDs of a mount may enter TO, but not FROM. */
int caller_any_guest_gains (view_t *view, arena_t *arena, uint64_t from, uint64_t to,
                            dfs_error_t *err);

/* --- credential.c --- */

/* Returns the highest permission that the credential of D leaves to its person in DIR,
 * which may be EVERYWHERE, or a negative code. */
int credential_limit (const decision_t *d, uint64_t dir);
/* Returns the actions (enum key_action) that d->key has in DIR, or a negative code. */
int credential_actions (const decision_t *d, uint64_t dir);
/* Did a grant of d->key that can read cover DIR at the point in time of the view? */
int credential_covered (const decision_t *d, uint64_t dir);
/* Decides ACCESS_S3. */
bool credential_allows_s3 (const decision_t *d);
/* Moves the copy GRANT to the deepest existing directory of its prefix. The prefix
 * becomes the missing rest, or NULL. Returns 0 or a negative code. */
int credential_resolve (const decision_t *d, Dfs__KeyGrant *grant);

/* --- links.c --- */

/* Returns true if KEY is a link that serves files which its owner has not named. */
bool link_opens_folder (const Dfs__User *key);
/* Works like credential_limit if d->key is a link. */
int link_limit (const decision_t *d, uint64_t dir);

/* --- permissions.c --- */

/* Returns the permission in DIR (0: none) or a negative code, and explains it in *OUT.
 */
int permissions_in (const decision_t *d, uint64_t dir, access_verdict_t *out);
/* Works likewise for the lowest permission in DIR and below it. */
int permissions_in_tree (const decision_t *d, uint64_t dir, access_verdict_t *out);
bool permissions_everywhere (const decision_t *d, int right);
/* Appends the directories that lead to the grants of d->key to OUT. Only a negative
 * result has a meaning. */
int permissions_grant_ways (const decision_t *d, dir_list_t *out);
void dir_list_sort (dir_list_t *list);
/* Sets the flags in OUT of the user or the group members to whom SHARE applies. Returns
 * true if SHARE applies to everyone. */
bool permissions_mark_holders (const Dfs__Share *share, Dfs__User *const *users,
                               size_t n, bool *out);

/* --- token.c --- */

/* Returns true if d->key asks through a session token, which the other functions need.
 */
bool token_narrows (const decision_t *d);
/* Returns a copy of D in which only the token's grants count. It borrows the buffer
 * KEY. */
decision_t token_decision (const decision_t *d, Dfs__User *key);
/* Do those grants allow the action that D has allowed to the parent key? */
int token_permits (decision_t *d);
/* Replaces the visible directories of that key. Returns 0 or a negative code. */
int token_narrow_ways (const decision_t *d, dir_list_t *ways);
/* Returns 0 if the token is valid for an operation of the kind WHAT, or a refusal. */
int token_check_op (const op_t *op, const Dfs__Op *what, dfs_error_t *err);

/* --- modes.c --- */

/* Returns true if any tree enforces modes, and the subject is not exempt. */
bool modes_restrict (const decision_t *d);
/* Returns true if the mode and ACL of REC alone give the subject all of NEEDED. */
bool modes_grant (const decision_t *d, const Dfs__RecInode *rec, unsigned needed);
/* Do the modes allow the action? The subject must be restricted. */
int modes_decide (decision_t *d);
/* Do they allow reading each entry below the directory d->at? */
int modes_read_tree (const decision_t *d);
/* Does AT lie in a tree with enforced modes? */
int modes_cover (view_t *view, arena_t *arena, const place_t *at, dfs_error_t *err);

/* --- heirs.c and heirs_decide.c --- */

enum { HEIRS_UNKNOWN = INT32_MAX };
/* Works like access_heirs, but returns HEIRS_UNKNOWN if an heir is unknown. */
int heirs_search (view_t *view, arena_t *arena, const place_t *file,
                  access_heir_f *visit, void *arg, dfs_error_t *err);
/* May the subject read all heirs of the old file? Without SHARES, only modes count. */
int heirs_decide (decision_t *d, bool shares);

/* --- check.c --- */

/* Works like access_check for a path of OP in VIEW, and adds it to op->checked. */
int access_check_operand (op_t *op, view_t *view, const where_t *where, unsigned flags,
                          enum access_action action, dfs_error_t *err);

#endif
