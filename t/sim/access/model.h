/* SPDX-License-Identifier: MPL-2.0 */
/* The model of doc/reference/access.md. It derives everyone's access from stored facts,
 * such as names, shares and modes, and uses no header or function of the product. */
#ifndef T_SIM_ACCESS_MODEL_H
#define T_SIM_ACCESS_MODEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define HOUR    (3600 * 1000000000ULL)
#define NO_ID   UINT32_MAX
#define BIT(n)  (1ULL << (n))
#define ALL     UINT64_MAX
#define CALLERS (BIT (CALLER_ANNA) | BIT (CALLER_BEN) | BIT (CALLER_CLEO) | BIT (GUEST))
#define PEOPLE  (BIT (DAN + 1) - BIT (ADMIN))
/* Runs a statement for each bit I of SET. The statement must not use `break`. */
#define EACH(i, set)                                                                   \
    for (uint64_t rest_##i = (set); rest_##i;)                                         \
        for (const unsigned i = (unsigned)__builtin_ctzll (rest_##i);                  \
             rest_##i & BIT (i); rest_##i &= ~BIT (i))

typedef uint64_t set_t; /* of subjects */

/* From ADMIN on, a subject is the ID of its principal. Keys and links follow MOUNT. */
enum subject {
    LEADER,
    PUBLIC,
    CALLER_ANNA,
    CALLER_BEN,
    CALLER_CLEO,
    GUEST,
    ADMIN = 7,
    ANNA,
    BEN,
    CLEO,
    DAN,
    STAFF,
    TEAM,
    MOUNT,
    SUBJECTS = 64
};
enum action { READ, ADD, CHANGE, REMOVE, MANAGE, ACTIONS };
enum permission { CAN_READ = 1, CAN_ADD, CAN_WRITE, CAN_MANAGE, PERMISSIONS };
enum key_verb { GETS, LISTS, CREATES, CHANGES, DELETES, MANAGES, VERBS };
enum public_verb {
    ANYONE_GETS = 1,
    ANYONE_PUTS = 2,
    ANYONE_DELETES = 4,
    ANYONE_LISTS = 8
};
enum acl_tag {
    TAG_OWNER = 1,
    TAG_USER = 2,
    TAG_OWN_GROUP = 4,
    TAG_GROUP = 8,
    TAG_MASK = 16,
    TAG_OTHERS = 32
};
enum kind { ABSENT, REGULAR, DIRECTORY, SYMLINK, VERSION /* a noncurrent one */ };
enum { ROOT = 1, NODES_MAX = 512, GRANTS_MAX = 3, CONTENTS_MAX = 64 };

static inline unsigned verbs_of (int permission)
{
    static const unsigned ends[PERMISSIONS] = {0, CREATES, CHANGES, MANAGES, VERBS};

    return (1U << ends[permission]) - 1;
}

typedef struct acl_entry {
    uint16_t tag, bits;
    uint32_t id;
} acl_entry_t;

typedef struct principal {
    const char *name, *access; /* ACCESS is the ID of an access key */
    bool active, link;
    bool blocked;   /* an administrator has disabled it */
    unsigned owner; /* of a key */
    uint32_t uid, gid;
    uint32_t first_gid; /* the group of the files that store none */
    set_t members;
    struct grant {
        unsigned dir, verbs;
        const char *prefix; /* one name, or NULL */
        const char *s3;     /* the requests of a policy, or NULL */
    } grants[GRANTS_MAX];
    unsigned file;   /* of a link; it lies in the directory of the first grant */
    unsigned folder; /* of a folder link or an upload link, which has no grant */
    bool uploads, has_terms;
    bool foreign; /* another user has put FILE in the place of the linked one */
} principal_t;

typedef struct settings {
    uint8_t shares[MOUNT]; /* enum permission, by user or group; 0 is everyone */
    bool private, enforces;
    unsigned publisher, public_verbs; /* the bucket policy */
    const char *public_prefix;
} settings_t;

/* An inode. A deleted one keeps its last attributes and its last place. */
typedef struct node {
    enum kind kind;
    bool exists;
    unsigned parent, successor;
    const char *name; /* a version has its key here, and its bucket as the parent */
    unsigned mode, owner, writer;
    uint32_t uid, gid; /* UID is NO_ID unless the record stores one */
    bool awaits_gid;   /* it gets the first GID of its owner */
    const acl_entry_t *acl;
    size_t n_acl;
    uint64_t born, key, number;
    uint64_t moved;   /* the log index at which a directory got its parent */
    uint64_t content; /* one bit for each write that it contains */
    uint64_t hash;    /* of the record */
    const settings_t *settings;
    struct public_acl {
        unsigned key, bucket;
        bool writes;
        const char *path; /* at which it was set */
    } public;

    /* The model derives the remaining members. The first ones describe a directory. */
    bool derived, enforced, enclosed; /* ENCLOSED: in a private directory */
    set_t holds[PERMISSIONS];         /* by the shares of the subject's person */
    set_t verbs[VERBS];               /* by the subject's credential */
    set_t enters;                     /* by the modes of the whole path */
    set_t browsers, senders;          /* the folder links and the upload links */
    set_t may[ACTIONS];               /* through any name */
    set_t shared[ACTIONS];            /* the same without modes */
    set_t sets_mode;
    set_t empties;  /* may delete files in this directory, apart from the sticky bit */
    set_t keeps;    /* these subjects keep access to its history */
    set_t removers; /* the keys whose policy may delete this directory itself */
} node_t;

typedef struct name {
    unsigned dir, inode;
    const char *text, *path;
    uint64_t hash; /* of the records on its path */
    set_t may[ACTIONS], shared[ACTIONS];
} name_t;

typedef struct state {
    uint64_t index, time;
    const principal_t *principals;
    set_t subjects;
    set_t family[DAN + 1]; /* a person, with all credentials */
    set_t active, linkers;
    unsigned mapped[GUEST + 1]; /* the person who has the UID of each caller, or 0 */
    node_t *nodes;              /* by inode number */
    name_t *names;              /* parents come first */
    unsigned n_nodes, n_names;
} state_t;

/* The time during which a file has had a name. */
typedef struct tenancy {
    const name_t *name;
    uint64_t from, until;
    const struct tenancy *renamed_from;
    struct tenancy *next; /* an earlier one */
} tenancy_t;

/* --- model.c --- */

void model_derive (state_t *s);
/* Returns the directory DIR, or its successor. */
const node_t *model_dir (const state_t *s, unsigned dir);
bool model_is_below (const state_t *s, unsigned inode, unsigned top);
const name_t *model_find (const state_t *s, unsigned dir, const char *text);
/* Returns the deepest existing directory of PATH, which begins in DIR. */
unsigned model_deepest (const state_t *s, unsigned dir, const char *path);
/* Returns the callers whose UIDs belong to PEOPLE. Bit 0 selects the unmapped ones. */
set_t model_callers (const state_t *s, set_t people);
/* Returns the subjects whose person has PERMISSION in DIR. */
set_t model_holders (const state_t *s, const node_t *dir, enum permission permission);
bool model_in_group (const state_t *s, unsigned person, uint32_t gid);
/* Returns the subjects that an enforced mode would treat as the owner of NODE. */
set_t model_owners (const state_t *s, const node_t *node);
/* Returns the subjects to whom it would give all BITS, which are those of "others". */
set_t model_mode (const state_t *s, const node_t *node, unsigned bits);

/* --- model_history.c --- */

typedef struct heirs {
    unsigned n, inodes[NODES_MAX];
    /* A directory above the file has moved. The old modes above it may still deny. */
    bool moved;
    set_t but_for_old_path; /* the readers, if old modes of directories did not count */
} heirs_t;

/* Returns the subjects that can, in the state NOW, read the file NAME of the state
 * THEN. HEIRS gets the files that protect it. */
set_t model_old_readers (const state_t *now, const tenancy_t *tenancies,
                         const state_t *then, const name_t *name, heirs_t *heirs);

#endif
