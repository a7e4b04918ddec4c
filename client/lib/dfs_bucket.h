/* SPDX-License-Identifier: MPL-2.0 */
/* libdfs: the settings of buckets, and the versions and locks of their objects
 * (dfs_bucket(3)). The rules of dfs.h for threads, errors and ownership also apply
 * here. Changes of settings and locks need format level 4.
 *
 * A bucket is a directory. The PATH of an object is the path of its file, or an object
 * path as for DFS_PUT_OBJECT. An ID names one version of it, and NULL names the newest
 * one. A file that was stored without versioning has the ID "null". */
#ifndef DFS_BUCKET_H
#define DFS_BUCKET_H

#include "dfs.h"

#ifdef __cplusplus
extern "C" {
#endif

#define DFS_VERSION_ID_MAX 128 /* bytes, without the terminating zero */
#define DFS_RULES_MAX      100 /* in one bucket */

/* --- settings: dfs_bucket(3) --- */

enum dfs_versioning {
    DFS_VERSIONING_OFF, /* it was never enabled */
    DFS_VERSIONING_ENABLED,
    DFS_VERSIONING_SUSPENDED,
};

enum dfs_retention_mode {
    DFS_RETENTION_NONE,
    DFS_RETENTION_GOVERNANCE, /* a manager can bypass it */
    DFS_RETENTION_COMPLIANCE, /* nobody can shorten it */
};

typedef struct dfs_tag {
    char *key, *value;
} dfs_tag_t;

/* A lifecycle rule. It applies to the objects that match all of its filters. A filter
 * or an action that is zero is not set. */
typedef struct dfs_rule {
    char *id;
    char *prefix; /* of the key */
    dfs_tag_t *tags;
    size_t n_tags;
    uint64_t size_above, size_below; /* exclusive limits */
    uint64_t expire_date_ns;         /* deletes current versions from this time on */
    uint32_t expire_days;            /* deletes current versions of this age */
    uint32_t noncurrent_days;   /* deletes versions this long after their successor */
    uint32_t keep_noncurrent;   /* but keeps this many of the newest ones */
    uint32_t abort_upload_days; /* aborts multipart uploads of this age */
    bool expire_markers;        /* deletes markers that hide no version */
    bool has_size_above;        /* SIZE_ABOVE is set, even if it is zero */
    bool disabled;
    bool plain_prefix; /* S3 shows the prefix outside of a Filter element */
    uint64_t reserved[4];
} dfs_rule_t;

enum dfs_object_event_kind {
    DFS_OBJECT_PUT = 1, /* also any new content that does not come through S3 */
    DFS_OBJECT_POSTED = 2,
    DFS_OBJECT_COPIED = 4,
    DFS_OBJECT_COMPLETED = 8, /* by a multipart upload */
    DFS_OBJECT_DELETED = 16,
    DFS_OBJECT_MARKED = 32, /* it got a delete marker */
};

/* A notification rule. It sends the events of matching keys to a target (dfs_events.h).
 * NULL is the same as an empty string. */
typedef struct dfs_notification {
    char *id;
    char *target;
    char *prefix, *suffix;
    uint32_t kinds; /* enum dfs_object_event_kind; other bits are only stored */
    char *region;   /* of the target's ARN; it is only stored, from format level 6 */
    uint64_t reserved[3];
} dfs_notification_t;

typedef struct dfs_bucket {
    enum dfs_versioning versioning;
    bool object_lock;
    /* The default retention of new versions. A mode needs either days or years. */
    enum dfs_retention_mode default_mode;
    uint32_t default_days, default_years;
    dfs_rule_t *rules;
    size_t n_rules;
    /* dfs_bucket_get sets the next four members. */
    uint64_t inode;  /* of the bucket; 0: no bucket with settings contains the path */
    bool labeling;   /* the brokers are still applying the settings to existing files */
    uint64_t day_ns; /* the length of a day in RULES */
    uint64_t version; /* changes with the settings */
    /* The notification rules, which dfs_bucket_set reads too. */
    dfs_notification_t *notifications;
    size_t n_notifications;
    uint64_t reserved[5];
} dfs_bucket_t;

/* Reads the settings of the bucket that is or contains AT. *BUCKET is zeroed if no such
 * directory has settings. */
int dfs_bucket_get (dfs_t *dfs, dfs_at_t at, dfs_bucket_t *bucket, dfs_error_t *err);
/* Frees the rules that dfs_bucket_get has returned, and zeroes BUCKET. */
void dfs_bucket_clear (dfs_bucket_t *bucket);

enum dfs_bucket_fields {
    DFS_BUCKET_VERSIONING = 1,
    DFS_BUCKET_OBJECT_LOCK = 2, /* includes the default retention */
    DFS_BUCKET_RULES = 4,
    /* Lets the brokers turn each hard link in the bucket into a separate file. */
    DFS_BUCKET_SPLIT_LINKS = 8,
    /* Fails with DFS_ECONFLICT unless the settings still have the given VERSION. */
    DFS_BUCKET_IF_VERSION = 16,
    /* Needs format level 5. A new target without a queue is DFS_EINVAL. */
    DFS_BUCKET_NOTIFICATIONS = 32,
};

/* Changes the FIELDS of the settings of the directory PATH atomically. Requires the
 * manage permission. Without DFS_BUCKET_SPLIT_LINKS, a directory that contains hard
 * links cannot get its first settings: the call returns DFS_EXDEV, and ERR names some
 * of the links. A change that the present settings forbid is DFS_ECONFLICT. */
int dfs_bucket_set (dfs_t *dfs, const char *path, const dfs_bucket_t *bucket,
                    int fields, dfs_error_t *err);
/* Calls EACH for every file below the directory PATH that has several names, with its
 * path relative to PATH. A nonzero result of EACH ends the search, and is returned. */
int dfs_bucket_links (dfs_t *dfs, const char *path,
                      int (*each) (const char *path, void *arg), void *arg,
                      dfs_error_t *err);

/* --- reading versions: dfs_bucket(3) --- */

typedef struct dfs_object_lock {
    enum dfs_retention_mode mode;
    bool legal_hold;
    uint64_t until_ns; /* the end of the retention, since 1970 */
    uint64_t reserved[2];
} dfs_object_lock_t;

typedef struct dfs_version_info {
    char id[DFS_VERSION_ID_MAX + 1]; /* empty if the bucket never had versioning */
    bool marker;                     /* it is a delete marker */
    bool latest;                     /* the key has no newer version or marker */
    bool tracked;                    /* it is, or lies in, a bucket with settings */
    dfs_object_lock_t lock;
    uint64_t expires_ns; /* when a lifecycle rule deletes a current version; 0: never */
    char expiry_rule[256]; /* the ID of that rule */
    char position[24];     /* from dfs_dir_version, for dfs_versions_open */
    uint64_t serial; /* distinguishes restored files with one dfs_attr_t.version */
    uint64_t reserved[4];
} dfs_version_info_t;

/* Looks up the version ID of the object PATH, which may be a delete marker. Returns the
 * N XATTRS as dfs_xattr_many does. ATTR and INFO may be NULL. Returns DFS_ENOENT if
 * there is no such version. After dfs_read_at, PATH must lie in a bucket with
 * versioning, and the cost grows with the number of versions of the key.
 *
 * Every call that reads a file by inode, such as dfs_file_open_read or dfs_compose,
 * accepts the inode in ATTR. The inode of the current version may get new content at
 * any time, so compare the member `version` of its attributes afterwards. */
int dfs_version_stat (dfs_t *dfs, const char *path, const char *id, dfs_xattr_t *xattrs,
                      size_t n, dfs_attr_t *attr, dfs_version_info_t *info,
                      dfs_error_t *err);
/* Works like dfs_xattr_many, and also describes the version that the file AT is. */
int dfs_at_version (dfs_t *dfs, dfs_at_t at, dfs_xattr_t *xattrs, size_t n,
                    dfs_attr_t *attr, dfs_version_info_t *info, dfs_error_t *err);
/* Opens the version ID of PATH for reading. A delete marker is DFS_ENOENT. */
dfs_file_t *dfs_version_open (dfs_t *dfs, const char *path, const char *id,
                              dfs_error_t *err);
/* Describes the version that FILE was opened at, without a request. */
void dfs_file_version (dfs_file_t *file, dfs_version_info_t *info);

/* Works like dfs_objects_open, but lists all versions and delete markers of each key,
 * newest first. If AFTER_ID is not NULL, the listing starts behind that version of the
 * key OPTIONS->after. Pass the member `position` of the version, which stays valid if
 * the version is deleted. Its ID works too, but after the deletion of a version with an
 * imported ID or the ID "null", reading may fail with DFS_EINVAL. */
dfs_dir_t *dfs_versions_open (dfs_t *dfs, const char *bucket,
                              const dfs_objects_options_t *options,
                              const char *after_id, dfs_error_t *err);
/* Describes the version that dfs_dir_read has returned last. */
void dfs_dir_version (const dfs_dir_t *dir, dfs_version_info_t *info);

/* One version or delete marker. The library allocates this struct, and may add members
 * at its end. */
typedef struct dfs_listed_version {
    const char *key;
    const char *path, *object; /* the ordinary path of KEY, and its object path */
    const dfs_attr_t *attr;
    dfs_version_info_t info;
} dfs_listed_version_t;
/* Calls EACH for the versions of PATH, newest first, and then for those of the keys
 * below it. PATH need not exist. A nonzero result of EACH ends the listing, and is
 * returned. Returns DFS_EINVAL outside of a bucket with versioning. */
int dfs_versions_list (dfs_t *dfs, const char *path,
                       int (*each) (const dfs_listed_version_t *version, void *arg),
                       void *arg, dfs_error_t *err);
/* Counts the versions at and below PATH that were noncurrent at the point in time AT,
 * and have been deleted since. dfs_restore does not bring them back. The count omits
 * delete markers, removed buckets, and the directories that the user may not read. DFS
 * must read the current state. */
int dfs_versions_missing (dfs_t *dfs, const char *path, uint64_t at, uint64_t *count,
                          dfs_error_t *err);

/* --- changing versions: dfs_bucket(3) --- */

/* Copies the version ID of PATH, without its lock, to a new current version, and
 * describes that in INFO, which may be NULL. No data is transferred, and the current
 * version is not copied. After dfs_read_at, the source is the version at that point in
 * time, which is always copied. A delete marker is DFS_EINVAL. */
int dfs_version_restore (dfs_t *dfs, const char *path, const char *id,
                         dfs_version_info_t *info, dfs_error_t *err);

/* All commits of a file from dfs_file_open_at form one version, which becomes final and
 * gets its default retention when FILE is closed. This function ends that version
 * earlier. It does not commit buffered writes. Under a default retention, a commit that
 * destroys committed data ends the version too. */
int dfs_file_end_version (dfs_file_t *file, dfs_error_t *err);

/* Gives the new version a lock. Without a mode, the default retention applies. Call it
 * before the commit. The commit fails if the bucket has no object lock. */
void dfs_upload_lock (dfs_upload_t *upload, const dfs_object_lock_t *lock);
/* Selects the kind of the event that the commit produces, instead of DFS_OBJECT_PUT. */
void dfs_upload_event (dfs_upload_t *upload, enum dfs_object_event_kind kind);
/* Works like dfs_upload_commit_key, and describes the new version in INFO. KEY_ID and
 * INFO may be NULL. */
int dfs_upload_commit_version (dfs_upload_t **upload_p, dfs_put_item_t *result,
                               uint64_t *key_id, dfs_version_info_t *info,
                               dfs_error_t *err);

typedef struct dfs_removal {
    const char *path;
    /* The version to delete permanently. NULL removes the object as dfs_object_remove
     * does, which adds a delete marker if the bucket has versioning. */
    const char *id;
    uint64_t if_version; /* as in dfs_change_t */
    bool bypass; /* overrides governance retention; needs the manage permission */
    /* The results. ERR has DFS_EPERM if a lock protects the version. INFO has the ID
     * and the marker flag of the deleted version, or of the new delete marker. */
    dfs_error_t err;
    dfs_version_info_t info;
    uint64_t reserved[4];
} dfs_removal_t;

/* Performs N removals concurrently. Returns the code of the first one that failed. */
int dfs_versions_remove (dfs_t *dfs, dfs_removal_t *removals, size_t n,
                         dfs_error_t *err);

/* Works like dfs_xattr_set without flags for the version ID of PATH, even if it is
 * locked. Removing a missing attribute succeeds. INFO may be NULL. */
int dfs_version_set_xattr (dfs_t *dfs, const char *path, const char *id,
                           const char *name, const void *value, size_t size,
                           dfs_version_info_t *info, dfs_error_t *err);

enum dfs_object_lock_fields {
    DFS_OBJECT_RETENTION = 1, /* the mode and the date */
    DFS_OBJECT_LEGAL_HOLD = 2,
    DFS_OBJECT_BYPASS = 4, /* allows a weaker governance retention */
};

/* Changes the FIELDS of the lock of the version ID of PATH. A bypass and the release of
 * a legal hold need the manage permission. Returns DFS_EPERM if the lock forbids the
 * change, and DFS_EINVAL if the bucket has no object lock. */
int dfs_version_set_lock (dfs_t *dfs, const char *path, const char *id,
                          const dfs_object_lock_t *lock, int fields, dfs_error_t *err);

#ifdef __cplusplus
}
#endif
#endif
