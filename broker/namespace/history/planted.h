/* SPDX-License-Identifier: MPL-2.0 */
/* Defines the bugs that tests can inject into the history code, to verify that the
 * model test detects them. In the broker, PLANTED_HISTORY is always false. */
#ifndef BROKER_NAMESPACE_HISTORY_PLANTED_H
#define BROKER_NAMESPACE_HISTORY_PLANTED_H

enum planted_history {
    HISTORY_BUG_NONE,
    HISTORY_BUG_RETAINS_TOO_FEW,     /* snapshots retain no expired records */
    HISTORY_BUG_RETAINS_TOO_MANY,    /* a removed snapshot's records stay */
    HISTORY_BUG_SILENT_PRUNE,        /* pruning is not recorded in `whole` */
    HISTORY_BUG_SHORT_INDEX,         /* a snapshot's index is cut to 32 bits */
    HISTORY_BUGS,                    /* the end of the bugs in snapshots and pruning */
    LOCK_BUG_ERASES_PATH,            /* an erasure deletes the names of ancestors */
    LOCK_BUG_EXPIRES_PATH,           /* these names expire with their own policy */
    LOCK_BUG_SHORTENS_AT_ONCE,       /* a shorter lock takes effect immediately */
    LOCK_BUG_LOSES_REPLICAS,         /* locked history follows a new policy */
    LOCK_BUG_KEEPS_NAMELESS,         /* an erasure of the root only follows names */
    LOCK_BUG_TRUSTS_CLOCK,           /* the lock of a version ends at its date */
    LOCK_BUG_BYPASSES_COMPLIANCE,    /* a manager overrides compliance mode */
    LOCK_BUG_SHREDS_VERSIONS,        /* shredding ignores locked versions */
    LOCK_BUG_VERSIONS_LOSE_REPLICAS, /* so does a change of their policy */
    ACCESS_BUG_RESTORES_UNREADABLE,  /* a restore copies a private directory */
    ACCESS_BUG_RESTORES_MODES,       /* a restore rolls back enforced modes */
    ACCESS_BUG_FORGETS_NAMES,        /* a deleted name no longer leads to its heir */
    ACCESS_BUG_FORGETS_LAST_RECORD,  /* the last place and mode of an inode expire */
    ACCESS_BUG_TRUSTS_GAPS,          /* missing records allow a read */
    ACCESS_BUG_MATCHES_NAME,         /* a reused external name takes over its account */
    ACCESS_BUG_DIRECTORY_ENABLES,    /* the directory overrides an administrator */
    ACCESS_BUG_CHECKS_ONLY_NAME,     /* a move ignores the settings of its tree */
    ACCESS_BUG_TOKEN_OWNS_FILES,     /* the one-day rule widens a session policy */
    ACCESS_BUG_TOKEN_SHOWS_WAYS,     /* a token sees the directories of its parent */
    ACCESS_BUG_KEY_KEEPS_SECRET,     /* a transferred key follows its new owner */
    ACCESS_BUG_LINK_HAS_OWN_MODES,   /* a folder link has the modes of its creator */
    ACCESS_BUG_LINK_TAKES_ANY_FILE,  /* a link passes to a file that others moved in */
    ACCESS_BUG_MOVE_IGNORES_KEYS,    /* an unreadable file moves to a key */
    ACCESS_BUG_LINK_ENTERS_PRIVATE,  /* a folder link opens private subdirectories */
    ACCESS_BUG_LINK_UPLOADS_BELOW,   /* an upload link also adds to subdirectories */
};

#ifdef NS_PLANT
extern int namespace_planted; /* enum planted_history */
#define PLANTED_HISTORY(bug) (namespace_planted == (bug))
#else
#define PLANTED_HISTORY(bug) false
#endif

#endif
