/* SPDX-License-Identifier: MPL-2.0 */
/* The properties that a copy keeps or reports. A row has these columns:
 *
 * - The name, from which KEEP_NAME is derived, the JSON key, and the text for messages.
 * - Whether its loss widens access. Such a property is set before any content.
 * - An expression that is true if the tree_entry_t *E has the property.
 * - The function of properties.c that sets it in a cluster. NULL stands for a property
 *   that is part of the entry itself (attributes.c and plan_leaf.c).
 *
 * The properties are set in the order of the rows. */
#ifndef CLIENT_LIB_TREE_PROPERTY_TABLE_H
#define CLIENT_LIB_TREE_PROPERTY_TABLE_H

/* clang-format off */
#define TREE_PROPERTIES(X) \
    X (MODE, "modes", "the mode", true, e->type != DFS_SYMLINK, NULL) \
    X (TIME, "times", "the time", false, true, NULL) \
    X (OWNER, "owners", "the owner", false, e->uid != ID_NONE, NULL) \
    X (GROUP, "groups", "the group", false, e->gid != ID_NONE, NULL) \
    X (SET_ID, "set_id", "the set-ID bits", false, e->mode & MODE_SET_ID, NULL) \
    X (ACL, "acls", "the ACL", true, \
       xattr_set_find (&e->xattrs, XATTR_ACL_ACCESS), NULL) \
    X (DEFAULT_ACL, "default_acls", "the default ACL", true, \
       xattr_set_find (&e->xattrs, XATTR_ACL_DEFAULT), NULL) \
    X (XATTRS, "xattrs", "some extended attributes", false, \
       e->xattrs_hash || e->xattrs.n, NULL) \
    X (LINKS, "hard_links", "the hard link", false, \
       e->type != DFS_DIRECTORY && e->nlink > 1, NULL) \
    X (SPECIALS, "specials", "the special file", false, e->special, NULL) \
    X (HOLES, "holes", "small holes", false, e->type == DFS_FILE, NULL) \
    X (KEY, "keys", "the encryption", true, \
       e->own_key && !e->is_vault, tree_set_key) \
    X (VAULT, "vaults", "the end-to-end encryption", true, \
       e->own_key && e->is_vault, tree_set_key) \
    X (PRIVATE, "private", "the private setting", true, e->is_private, set_private) \
    X (ENFORCED_MODES, "enforced_modes", "the enforcement of modes", true, \
       e->enforces_modes, set_enforced_modes) \
    X (POLICY, "policies", "the policy", false, e->own_policy, set_policy) \
    X (BUCKET, "bucket_settings", "the bucket settings", false, \
       e->is_bucket, set_bucket) \
    X (PERMISSIONS, "permissions", "the permissions", false, \
       e->shares, set_permissions) \
    X (PUBLIC, "public_grants", "the public grants", false, e->is_public, set_public) \
    X (QUOTA, "quotas", "the quota", false, \
       e->quota_bytes || e->quota_files, set_quota) \
    X (USER, "users", "the owning user", false, *e->owner, set_user) \
    X (REMOTE, "remote_links", "the remote link", false, e->remote_link, set_remote)

/* Each field of the brokers' records names its row, or NOTHING if no row covers
 * it. properties.c does not compile while a field is missing here. */
#define TREE_FIELDS_RecAcl(SCALAR, POINTER, LIST) \
    LIST (shares, PERMISSIONS) SCALAR (closed, PRIVATE) SCALAR (privates, NOTHING) \
    SCALAR (lost, NOTHING) POINTER (home, REMOTE) SCALAR (keeper, REMOTE) \
    SCALAR (followers, NOTHING) SCALAR (quota_bytes, QUOTA) SCALAR (quota_files, QUOTA) \
    SCALAR (anonymous, PUBLIC) SCALAR (enforce_modes, ENFORCED_MODES) \
    SCALAR (enforcing, NOTHING)
#define TREE_FIELDS_RecBucket(SCALAR, POINTER, LIST) \
    POINTER (settings, BUCKET) SCALAR (version_tree, NOTHING) \
    SCALAR (label_job, NOTHING) SCALAR (expiry_job, NOTHING) SCALAR (version, NOTHING) \
    POINTER (path, NOTHING)
#define TREE_FIELDS_BucketSettings(SCALAR, POINTER, LIST) \
    SCALAR (versioning, BUCKET) SCALAR (object_lock, BUCKET) \
    POINTER (retention, BUCKET) POINTER (lifecycle, BUCKET) \
    POINTER (notifications, BUCKET)
/* An inode's field also names its source in the restore of a backup: the MANIFEST, the
 * SETTINGS, or the NEW cluster. OWN marks the bookkeeping of each cluster. */
#define TREE_FIELDS_RecInode(S, P, L) \
    P (type, SPECIALS, MANIFEST) P (mode, MODE, MANIFEST) S (uid, OWNER, MANIFEST) \
    S (gid, GROUP, MANIFEST) P (nlink, LINKS, MANIFEST) S (size, NOTHING, MANIFEST) \
    P (mtime_ns, TIME, MANIFEST) P (ctime_ns, NOTHING, NEW) P (version, NOTHING, NEW) \
    P (since, NOTHING, NEW) S (policy, POLICY, SETTINGS) OWN (root) OWN (extents) \
    OWN (chunks) OWN (chain) OWN (tree) S (target, NOTHING, MANIFEST) OWN (parent) \
    S (rdev, SPECIALS, MANIFEST) OWN (generation) OWN (orphan) OWN (orphan_owner) \
    OWN (moved) OWN (moved_from) OWN (moved_before) OWN (saved_ns) \
    L (xattrs, XATTRS, MANIFEST) S (user, USER, SETTINGS) \
    S (atime_ns, NOTHING, MANIFEST) S (special, SPECIALS, MANIFEST) OWN (subdirs) \
    OWN (by) OWN (via) S (owner_gid, GROUP, MANIFEST) OWN (origin) OWN (origin_at) \
    S (born_ns, NOTHING, NEW) OWN (linked) S (elsewhere, REMOTE, NEW) OWN (layout) \
    S (hole_bytes, HOLES, NEW) OWN (restored) OWN (serial) \
    S (setuid, SET_ID, MANIFEST) OWN (recount_from) S (key_id, KEY, SETTINGS) \
    OWN (pruned) OWN (last_parent) OWN (last_scope) OWN (last_name) OWN (merged_by) \
    OWN (merged_generation) OWN (policy_since) S (written_ns, NOTHING, NEW) \
    OWN (bucket) OWN (name) OWN (hidden) OWN (number) OWN (alias) OWN (marker) \
    OWN (noncurrent_ns) OWN (draft) P (lock, NOTHING, SETTINGS) OWN (version_tree) \
    OWN (twin_of) OWN (twin_mtime_ns)
/* clang-format on */

#endif
