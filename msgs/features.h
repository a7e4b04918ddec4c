/* SPDX-License-Identifier: MPL-2.0 */
/* The format level that introduced each feature. Code compares the level in force with
 * these names instead of with numbers, as in `level >= FEATURE_ENCRYPTION`. */
#ifndef MSGS_FEATURES_H
#define MSGS_FEATURES_H

enum {
    FEATURE_HISTORY_QUEUES = 2, /* running time, snapshots, and queues by policy */
    FEATURE_USERS_IN_LOG = 2,   /* the log defines the users, not the keys directory */
    FEATURE_TOTALS = 2,         /* sizes of directories, usage of users, and quotas */
    FEATURE_BY_INODE = 2,       /* operations address a file by its inode number */
    FEATURE_POSIX_ATTRIBUTES = 2, /* owners apart from UIDs; a rename sets ctime */
    FEATURE_HISTORY_DETAILS = 2,  /* records note who ended a name, and former links */

    FEATURE_ENCRYPTION = 3,        /* directory keys and master keys */
    FEATURE_IMPLICIT_SETTINGS = 3, /* an implicit directory with settings is kept */
    FEATURE_LISTED_SETTINGS = 3,   /* a listing shows the settings of directories */
    FEATURE_STORAGE_SETTINGS = 3,  /* compression and erasure coding */
    FEATURE_BUCKETS = 3,           /* workers that store chunks in an S3 bucket */
    FEATURE_BROKER_CHANGES = 3,    /* brokers are added and removed while they run */
    FEATURE_RESTORE_IN_PLACE = 3,  /* a restore keeps inodes and their settings */
    FEATURE_MODE_RULES = 3,        /* what a replacement inherits from the old file */
    FEATURE_GENERATIONS = 3,       /* an open file notices that it was replaced */
    FEATURE_RECOUNT = 3,           /* a large file changes its policy in steps */
    FEATURE_SNAPSHOT_NAMES = 3,    /* a scheduled snapshot is named after its policy */
    FEATURE_CHANGE_OWNER = 3,      /* files and program keys can get another owner */
    FEATURE_INLINE_SLOTS = 3,      /* inline contents are stored in order of arrival */
    FEATURE_HELD_REQUESTS = 3,     /* of a program: it knows Status.held */

    FEATURE_SETID_RULES = 4,      /* a change by another user clears set-ID bits */
    FEATURE_ORPHAN_PARENT = 4,    /* an unlinked open file keeps its permissions */
    FEATURE_FOLDER_SETTINGS = 4,  /* deleting the S3 key `a/` keeps its settings */
    FEATURE_PRIVATE_PARTS = 4,    /* multipart uploads do not inherit permissions */
    FEATURE_KEY_ROOTS = 4,        /* a key lists its directories, for shred */
    FEATURE_RESTORE_REWRITES = 4, /* a restore undoes a merge or re-encryption */
    FEATURE_UNINVITE = 4,         /* unused invitations can be revoked */
    FEATURE_TOLERANCE = 4,        /* a lower fault tolerance can be accepted */
    FEATURE_POLICY_CHANGES = 4,   /* a log entry changes single settings of a policy */
    FEATURE_HOLD_RELEASE = 4,     /* a reader ends its hold on the history */
    FEATURE_ERASE_MOVED = 4,      /* an erasure spares files that were moved away */
    FEATURE_PATH_RETENTION = 4,   /* old names stay as long as the history below them */
    FEATURE_LOCK_DELAY = 4,       /* a shorter lock takes effect one old period later */
    FEATURE_LOCKED_REPLICAS = 4,  /* locked data keeps its redundancy */
    FEATURE_ERASE_REPORT = 4,     /* an erasure stores its position and its outcome */
    FEATURE_RESTORE_PARENTS = 4,  /* any user restores a path without its parents */
    FEATURE_NODE_REPORTS = 4,     /* of a program: it sends or accepts NodeReport */
    FEATURE_BIRTH_TIME = 4,       /* of a program: it reports Attr.born_ns */
    FEATURE_REASONS = 4,          /* results and audit records store no text */
    FEATURE_RESULT_LIMIT = 4,     /* every entry drops outdated results of requests */
    FEATURE_ASSIGN_AUDIT = 4,     /* the audit log records policy assignments */
    FEATURE_MAINTENANCE = 4,      /* repair waits for a worker in maintenance */
    FEATURE_WRITTEN_TIME = 4,     /* a change of attributes keeps the write time */
    FEATURE_SHARED_UPLOADS = 4,   /* another key of the same user continues an upload */
    FEATURE_CHOSEN_KEYS = 4,      /* an access key can have a chosen ID and secret */
    FEATURE_MANAGE_KEYS = 4,      /* a program key can have the manage permission */
    FEATURE_POSIX_ACLS = 4,       /* ACLs, file capabilities and mapped UIDs */
    FEATURE_VERSIONS = 4,       /* object versions, their locks, and lifecycle rules */
    FEATURE_FOLLOWER_READS = 4, /* of a program: it serves reads as a follower */
    FEATURE_RELAY = 4,          /* of a program: it accepts relayed clients */
    FEATURE_FLUSH = 4,          /* of a program: it flushes mounts before a shutdown */
    FEATURE_TEST_CHUNKS = 4,    /* of a program: it handles test chunks */
    FEATURE_FOLLOWER_BACKUPS = 4, /* followers send metadata backups to workers */

    FEATURE_ACCOUNT_STATE = 5,   /* the entry of a disabled user or key is refused */
    FEATURE_MAPPED_CALLERS = 5,  /* a mount's caller narrows the mount's key */
    FEATURE_CHECKED_PLACE = 5,   /* an operation acts only where it was checked */
    FEATURE_SEPARATE_READ = 5,   /* r and x may come from different ACL entries */
    FEATURE_IMPORT_RECORD = 5,   /* only a manager changes the record of an import */
    FEATURE_RESTORE_READERS = 5, /* a restore gives no user access to more content */
    FEATURE_HISTORY_HEIRS = 5,   /* a file's later places protect its old versions */
    FEATURE_ERASE_NAMELESS = 5,  /* an erasure reaches records without a name */
    FEATURE_PUBLIC_RECORDS = 5,  /* the brokers record public ACLs and linked files */
    FEATURE_ENABLE_LOGOUT = 5,   /* enabling a user revives no web session */
    FEATURE_UNDO = 5,            /* a refusal also undoes writes that are not counted */
    FEATURE_TRANSFER_RULES = 5,  /* a move or a removal checks the settings of a tree */
    FEATURE_STORED_GROUP = 5,    /* the group of a file does not follow its owner */
    FEATURE_FRESH_HEADERS = 5,   /* S3 headers, tags and ETags follow the content */
    FEATURE_KEY_GRANTS = 5,      /* a key has several grants, or follows its owner */
    FEATURE_KEY_NAMES = 5,       /* the name of a key is unique only for its owner */
    FEATURE_REAL_NAMES = 5,      /* names may have spaces, accents and an '@' */
    FEATURE_KEY_ORIGINS = 5,     /* a key is revoked with the machine that created it */
    FEATURE_SESSION_TOKENS = 5,  /* temporary credentials narrow an access key */
    FEATURE_HMAC_ROTATION = 5,   /* the metadata names the valid cluster-hmac */
    FEATURE_CREDENTIALS = 5,     /* imported credentials, and remote groups */
    FEATURE_CLOCK_LEAPS = 5,     /* log time follows a corrected clock back */
    FEATURE_CARRIED_CHUNKS = 5,  /* log entries carry the bytes of small chunks */
    FEATURE_LOCKED_DRAFTS = 5,   /* object lock protects the synced data of a draft */
    FEATURE_EVENTS = 5,          /* notification rules, event queues and watches */
    FEATURE_LOCK_READS = 5,      /* of a program: it answers Stat.lock */
    FEATURE_EARLY_REPLIES = 5,   /* followers send receipts for unsynced entries */
    FEATURE_OWNER_QUOTA = 5,     /* of a program: Stat has the quota of an owner */
    FEATURE_MOUNT_PINGS = 5,     /* of a program: an idle mount pings the leader */
    FEATURE_SPENT_LOGINS = 5,    /* the brokers record the use of a login link */

    FEATURE_RESTORE_EXPOSURE = 6, /* a restore checks keys, guests and new owners */
    FEATURE_RECENT_OWNER = 6,    /* the one-day rule of a key needs its owner's entry */
    FEATURE_REISSUED_KEYS = 6,   /* a key loses its secret when its owner changes */
    FEATURE_OUTSIDERS = 6,       /* links have the modes of others; moves check keys */
    FEATURE_KEY_HISTORY = 6,     /* a move brings no old version to a key */
    FEATURE_RESERVED_IDS = 6,    /* numbers and external IDs keep their person */
    FEATURE_STRANGERS = 6,       /* a directory's cluster limits unmapped UIDs */
    FEATURE_TERM_TABLE = 6,      /* a log position settles an early reply */
    FEATURE_MOUNT_RESULTS = 6,   /* the expired session of a mount keeps its results */
    FEATURE_KEPT_HEIRS = 6,      /* deleting history gives nobody access */
    FEATURE_LOCK_FENCING = 6,    /* a commit under a lock that was freed is refused */
    FEATURE_EXACT_EVENTS = 6,    /* copies queue no events; rules keep their region */
    FEATURE_UNSEEN_REQUESTS = 6, /* an expired session knows which requests are new */
    FEATURE_ERASE_PARTS = 6,     /* an erasure covers the parts of multipart uploads */
    FEATURE_VERSION_MODES = 6,   /* no deletion lifts a mode that protects a version */
    FEATURE_STATEMENTS = 6,      /* a key stores the statements of its policy */
    FEATURE_SAFE_SAVES = 6,      /* saving a file keeps its enforced mode and group */
    FEATURE_PART_MODES = 6,      /* enforced modes protect the parts of uploads */
    FEATURE_STRICT_MIRRORS = 6,  /* only dfs-link changes a mirror; /.dfs is in none */
    FEATURE_COPIED_KEYS = 6,     /* a shred covers the copies that a mirror has made */
    FEATURE_DELETED_SHARES = 6,  /* a share of a deleted directory can be revoked */
    FEATURE_DISABLED_KEYS = 6,   /* a later expiry does not enable a disabled key */
    FEATURE_HUMAN_ADMIN = 6,     /* the user link is not the last administrator */
    FEATURE_NEW_INODE = 6,       /* a commit can replace the inode of a file */
};

#endif
