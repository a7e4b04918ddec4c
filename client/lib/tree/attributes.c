/* SPDX-License-Identifier: MPL-2.0 */
/* Decides which mode, owner and extended attributes the copy of an entry gets. The
 * planner and the sinks use this one decision, so a second run finds nothing to
 * change. */
#include <sys/xattr.h>
#include <unistd.h>

#include "client/lib/tree/job.h"
#include "msgs/features.h"

/* The limits of a cluster for the attributes of one file, and for one request. The
 * second leaves space for as many removals. */
#define CLUSTER_XATTR_BYTES 65536
#define CLUSTER_XATTRS      500

/* --- the abilities of the destination --- */

static bool is_unsupported (const char *path, const char *name)
{
    if (getxattr (path, name, NULL, 0) >= 0)
        return false;
    if (errno != ENOENT || strcmp (path, ".") == 0)
        return errno == ENOTSUP;
    char *parent = strchr (path, '/') ? tree_parent (path) : memory_strdup (".");
    const bool unsupported = is_unsupported (parent, name);
    free (parent);
    return unsupported;
}

bool job_examine (tree_job_t *self)
{
    const tree_options_t *options = &self->options;
    const tree_root_t *tree = options->to.dfs ? &options->to : &options->from;
    const bool upload = options->to.dfs != NULL;
    archive_support_t cluster = {.owners = true}; /* any user may compare a mirror */
    dfs_error_t err = {0};

    if (self->examined)
        return self->privileged;
    self->examined = true;
    if (!options->mirror &&
        archive_support (tree->dfs,
                         options->sources && !upload ? *options->sources : tree->path,
                         &cluster, &err) < 0)
        self->fatal = err;
    self->privileged = upload ? cluster.owners : self->uid == 0;
    /* Below this level, new content changes all names of a file. */
    if (upload && self->kept & KEEP_LINKS &&
        (options->mirror ? !client_has_level (tree->dfs, FEATURE_MODE_RULES)
                         : cluster.level < FEATURE_MODE_RULES))
        self->kept &= ~(unsigned)KEEP_LINKS;
    if (self->between) /* remote_xattrs_adapt checks the attributes */
        return self->privileged;
    self->lists_trusted = upload ? self->uid == 0 : cluster.owners;
    /* Below this level, any writer can store such attributes. */
    self->stores_security = self->privileged && cluster.level >= FEATURE_POSIX_ACLS;
    if (upload ? cluster.level < FEATURE_POSIX_ACLS
               : is_unsupported (options->to.path, XATTR_ACL_ACCESS))
        self->kept &= ~(unsigned)KEEP_ACLS;
    if (!upload && is_unsupported (options->to.path, "user.dfs") &&
        is_unsupported (options->to.path, XATTR_CAPABILITY))
        self->kept &= ~(unsigned)KEEP_XATTRS;
    if (upload && cluster.level < FEATURE_BY_INODE)
        self->kept &= KEEP_HOLES;
    return self->privileged;
}

/* --- owners --- */

/* Returns the ID of FROM if the copy gets it, and otherwise ID_NONE. WHICH is
 * KEEP_OWNER or KEEP_GROUP. A copy of the user's own file loses nothing, because it is
 * theirs too. */
static uint32_t copied_id (const tree_job_t *self, unsigned which,
                           const tree_entry_t *from, unsigned *lost)
{
    const uint32_t id = which == KEEP_OWNER ? from->uid : from->gid;
    const bool own = id == (which == KEEP_OWNER ? self->uid : self->gid);
    const bool requested = self->options.requested & which;

    if (id == ID_NONE ||
        (requested &&
         (self->privileged || (!self->options.to.dfs &&
                               (own || (which == KEEP_GROUP && group_member (id)))))))
        return id;
    if (!own && !(from->mapped && (self->between || !requested) &&
                  strcmp (from->owner, client_user (self->options.from.dfs)) == 0))
        *lost |= which;
    return ID_NONE;
}

/* Returns the ID that turns CURRENT into WANTED, or ID_NONE if it stays. A cluster
 * cannot remove an ID, so a copy from another cluster treats 0 like a missing one. */
static uint32_t changed_id (const tree_job_t *self, unsigned which, uint32_t wanted,
                            uint32_t current)
{
    if (self->between && self->privileged && self->kept & which) {
        wanted = wanted == ID_NONE ? 0 : wanted;
        current = current == ID_NONE ? 0 : current;
    }
    return wanted == current ? ID_NONE : wanted;
}

/* --- extended attributes --- */

/* Returns the property that XATTR belongs to. The result is 0 for the internal
 * attributes of dfs, and for a label that the system gives to every file of an ordinary
 * user. */
static unsigned property_of (const tree_job_t *self, const Dfs__Xattr *xattr)
{
    if (xattr_is_acl (xattr))
        return xattr_has_name (xattr, XATTR_ACL_ACCESS) ? KEEP_ACL : KEEP_DEFAULT_ACL;
    if (!self->privileged && xattr_has_name (xattr, "security.selinux"))
        return 0;
    return xattr_has_prefix (xattr, "user.") || xattr_has_prefix (xattr, "system.") ||
                   xattr_is_privileged (xattr)
               ? KEEP_XATTRS
               : 0;
}

static bool may_set (const tree_job_t *self, const Dfs__Xattr *xattr)
{
    return self->kept & property_of (self, xattr) &&
           (xattr_is_acl (xattr) || xattr_has_prefix (xattr, "user.") ||
            (xattr_is_privileged (xattr) && self->stores_security));
}

/* A local file need not have the headers and tags that its copy has received through
 * S3. */
static bool may_remove (const tree_job_t *self, const Dfs__Xattr *xattr)
{
    if (self->options.to.dfs ? xattr_has_name (xattr, HEADERS_XATTR) ||
                                   xattr_has_name (xattr, TAGS_XATTR)
                             : xattr_has_name (xattr, "security.selinux"))
        return false;
    return may_set (self, xattr) &&
           (self->lists_trusted || !xattr_has_prefix (xattr, "trusted."));
}

/* Returns the attributes of FROM that the copy gets. If they do not all fit into a
 * cluster, the privileged ones come first. ACLs have a limit of their own. */
static xattr_set_t copied_xattrs (const tree_job_t *self, const tree_entry_t *from,
                                  unsigned *lost)
{
    xattr_set_t set = {0};
    size_t bytes = 0;

    for (int privileged = 1; privileged >= 0; privileged--)
        for (size_t i = 0; i < from->xattrs.n; i++) {
            const Dfs__Xattr *xattr = from->xattrs.list[i];
            const size_t size =
                xattr_is_acl (xattr) ? 0 : xattr->name.len + xattr->value.len;
            const bool fits =
                size ? bytes + size <= CLUSTER_XATTR_BYTES && set.n < CLUSTER_XATTRS
                     : xattr->value.len <= POSIX_ACL_SIZE_MAX;
            if (xattr_is_privileged (xattr) != privileged)
                continue;
            if (may_set (self, xattr) && (fits || !self->options.to.dfs)) {
                xattr_set_add (&set, xattr);
                bytes += size;
            } else
                *lost |= property_of (self, xattr);
        }
    return set;
}

/* Returns the changes that give TO the attributes WANTED. A FRESH entry gets all of
 * them, and loses the ACLs that it has inherited. */
static xattr_set_t changed_xattrs (const tree_job_t *self, const tree_entry_t *from,
                                   const xattr_set_t *wanted, const tree_entry_t *to,
                                   bool fresh)
{
    xattr_set_t changes = xattr_set_diff (wanted, &to->xattrs, NULL);

    for (size_t i = changes.n; i-- > 0;)
        if (changes.list[i]->has_value
                ? fresh
                : from->error || from->denied || !may_remove (self, changes.list[i]))
            xattr_set_remove (&changes, i);
    for (size_t i = 0; fresh && i < wanted->n; i++)
        xattr_set_add (&changes, wanted->list[i]);
    if (fresh && self->kept & KEEP_ACLS && from->type != DFS_SYMLINK)
        xattr_set_ensure (&changes, XATTR_ACL_ACCESS, NULL, 0);
    if (fresh && self->kept & KEEP_ACLS && from->type == DFS_DIRECTORY)
        xattr_set_ensure (&changes, XATTR_ACL_DEFAULT, NULL, 0);
    return changes;
}

/* --- modes --- */

/* Returns the mode for a copy of FROM that does not get its ACL. */
static uint32_t mode_without_acl (const tree_job_t *self, const tree_entry_t *from,
                                  const tree_entry_t *to)
{
    const Dfs__Xattr *ours = xattr_set_find (&from->xattrs, XATTR_ACL_ACCESS);
    const Dfs__Xattr *theirs = xattr_set_find (&to->xattrs, XATTR_ACL_ACCESS);
    const uint32_t mode = xattr_set_mode_without_acl (&from->xattrs, from->mode);

    if (!theirs || self->kept & KEEP_ACLS)
        return mode;
    if (ours && ours->value.len == theirs->value.len &&
        memcmp (ours->value.data, theirs->value.data, ours->value.len) == 0)
        return from->mode;
    /* TO keeps its mask, and other users get no further permission. A file that its
     * owner has made private must not stay readable in the cluster, nor such a
     * directory anywhere. */
    const uint32_t current = self->options.to.dfs ? to->mode & from->mode : to->mode;
    const bool closed = from->type == DFS_DIRECTORY && !(mode & S_IXGRP);
    return (mode & 07700) | (closed ? 0 : current & 0070) | (mode & current & 0007);
}

/* Returns the bits of the mode that are copied with the IDs in SET. */
static uint32_t copied_bits (const tree_job_t *self, const tree_entry_t *from,
                             const archive_attributes_t *set)
{
    const bool sticky = self->options.to.dfs || from->type == DFS_DIRECTORY ||
                        self->kept & KEEP_ATTRIBUTES;

    if (from->type == DFS_SYMLINK)
        return 0;
    if (self->between && self->kept & KEEP_SET_ID && from->uid == set->uid &&
        from->gid == set->gid)
        return 07777;
    return 0777 | (sticky ? S_ISVTX : 0) | (set->uid != ID_NONE ? S_ISUID : 0) |
           (set->gid != ID_NONE ? S_ISGID : 0);
}

uint32_t tree_initial_mode (const tree_job_t *self, const tree_step_t *step)
{
    const tree_entry_t *from = &step->from;
    uint32_t mode = xattr_set_mode_without_acl (&from->xattrs, from->mode);

    if (self->between)
        return (from->mode & 01777) | S_IRWXU | (from->implicit ? MODE_IMPLICIT : 0);
    /* A directory stays closed until it has its group and its ACL. */
    if (self->kept & (KEEP_GROUP | KEEP_ACLS) || from->is_private)
        mode = 0;
    /* Nobody else may put a symlink into the path of a running download. */
    if (!self->options.to.dfs && !self->options.compare)
        mode &= ~0022u;
    return (mode & 01777) | step->to.mode | S_IRWXU;
}

/* --- the decision --- */

/* Only the owner may set an ACL in a tree that enforces modes, even an unchanged
 * one. */
bool tree_relies_on_replaced (const tree_job_t *self, const tree_entry_t *to)
{
    return self->options.to.dfs && !self->privileged && to->type == DFS_FILE;
}

bool tree_same_time (const tree_job_t *self, const tree_entry_t *a,
                     const tree_entry_t *b)
{
    return a->mtime_ns - b->mtime_ns <= self->options.modify_window_ns ||
           b->mtime_ns - a->mtime_ns <= self->options.modify_window_ns;
}

/* Sets the extended attributes of an upload or a download, and returns its mode. Only
 * the mode can protect the local copy of a private directory. */
static uint32_t convert_xattrs (const tree_job_t *self, const tree_entry_t *from,
                                const tree_entry_t *to, bool fresh,
                                tree_change_t *change)
{
    xattr_set_t wanted = copied_xattrs (self, from, &change->lost);
    const Dfs__Xattr *acl = xattr_set_find (&wanted, XATTR_ACL_ACCESS);
    const uint32_t mode = (acl ? from->mode : mode_without_acl (self, from, to)) &
                          (from->is_private ? 07700 : 07777);

    if (acl && from->is_private &&
        posix_acl_is_valid ((posix_acl_t){acl->value.data, acl->value.len}))
        posix_acl_set_mode (acl->value.data, acl->value.len, mode);
    change->set.xattrs = changed_xattrs (self, from, &wanted, to,
                                         fresh && !tree_relies_on_replaced (self, to));
    change->differs |= change->set.xattrs.n ? KEEP_XATTRS : 0;
    xattr_set_clear (&wanted);
    return mode;
}

/* Returns true if both have an ACL, and TO has no reader that FROM lacks. */
static bool has_narrower_acl (const tree_entry_t *to, const tree_entry_t *from)
{
    const Dfs__Xattr *a = xattr_set_find (&to->xattrs, XATTR_ACL_ACCESS);
    const Dfs__Xattr *b = xattr_set_find (&from->xattrs, XATTR_ACL_ACCESS);
    uint8_t data[POSIX_ACL_SIZE_MAX];

    if (!a || !b || a->value.len > sizeof data)
        return false;
    memcpy (data, a->value.data, a->value.len);
    const posix_file_t file = {ID_NONE, ID_NONE, to->mode, {data, a->value.len}};
    const posix_file_t limit = {
        ID_NONE, ID_NONE, from->mode, {b->value.data, b->value.len}};
    return posix_acl_is_valid (file.acl) && posix_acl_is_valid (limit.acl) &&
           posix_acl_intersect (file, data, limit) == to->mode &&
           memcmp (data, a->value.data, a->value.len) == 0;
}

bool tree_same_extents (const tree_job_t *self, const tree_entry_t *a,
                        const tree_entry_t *b)
{
    return a->key_id == b->key_id &&
           ((self->options.same_cluster && a->inode == b->inode &&
             a->version == b->version) ||
            (a->has_digest && b->has_digest &&
             memcmp (a->digest, b->digest, sizeof a->digest) == 0));
}

/* Completes CHANGE between clusters, where the sink reads the extended attributes. */
static void adapt_to_clusters (const tree_job_t *self, const tree_entry_t *from,
                               const tree_entry_t *to, tree_change_t *change)
{
    const bool exists = to->type != DFS_NONE, directory = from->type == DFS_DIRECTORY;
    uint32_t *mode = &change->set.mode;

    /* With other extents, the key or "content.origin" may change the hash. */
    if (from->xattrs_hash != to->xattrs_hash && !from->denied &&
        (!exists || from->type != DFS_FILE || tree_same_extents (self, from, to)))
        change->differs |= KEEP_XATTRS;
    for (size_t i = 0; i < from->xattrs.n; i++) {
        const Dfs__Xattr *xattr = from->xattrs.list[i];
        if (xattr_is_privileged (xattr) && !self->privileged)
            change->lost |= KEEP_XATTRS;
        else if (self->inherits && directory &&
                 path_xattr_is_setting (xattr->name.data, xattr->name.len))
            change->lost |= KEEP_BUCKET;
    }
    /* A device without an owner must not become usable as one of root. */
    if ((S_ISCHR (from->special) || S_ISBLK (from->special)) && from->uid == ID_NONE &&
        exists && to->uid != ID_NONE)
        *mode &= S_IRWXU;
    if (exists && from->implicit != to->implicit)
        change->differs |= KEEP_MODE;
    *mode |= from->implicit ? MODE_IMPLICIT : 0;
    if (!job_inherits (self, from))
        return;
    if (exists && !self->options.compare) {
        /* The directory receives the entries, and closes to those whom the source
         * denies. */
        const uint32_t open =
            has_narrower_acl (to, from)
                ? from->mode
                : xattr_set_mode_without_acl (&from->xattrs, from->mode);
        const uint32_t closed = (open & S_IXGRP ? 0u : S_IRWXG) |
                                (open & S_IXOTH ? 0u : S_IRWXO) | (~open & 0044);
        for (size_t i = 0; change->differs & KEEP_XATTRS && i < from->xattrs.n; i++)
            change->lost |= property_of (self, from->xattrs.list[i]);
        change->differs = 0;
        *mode = to->mode & closed && !from->denied ? to->mode & ~closed : UINT32_MAX;
    } else if (exists) {
        *mode &= to->mode | ~0077u;
        change->differs &= from->xattrs_hash ? ~0u : ~(unsigned)KEEP_XATTRS;
    } else if (directory && (*mode & 06700) == ((to->mode & S_ISGID) | S_IRWXU))
        *mode = UINT32_MAX; /* it was created with its final mode */
}

tree_change_t tree_attributes (const tree_job_t *self, const tree_entry_t *from,
                               const tree_entry_t *to, bool replaced)
{
    const bool fresh = replaced || to->type == DFS_NONE,
               directory = from->type == DFS_DIRECTORY;
    tree_change_t change = {.set.mtime_ns = from->mtime_ns};
    archive_attributes_t *set = &change.set;

    set->uid = copied_id (self, KEEP_OWNER, from, &change.lost);
    set->gid = copied_id (self, KEEP_GROUP, from, &change.lost);
    const uint32_t bits = copied_bits (self, from, set);
    const uint32_t mode =
        self->between ? from->mode : convert_xattrs (self, from, to, fresh, &change);
    set->mode = (mode & bits) | (directory ? to->mode & ~bits : 0);
    if (from->mode & ~set->mode & MODE_SET_ID)
        change.lost |= KEEP_SET_ID;
    if (!self->options.from.dfs && /* filetime_pack has clamped these times */
        (from->mtime_ns == INT64_MAX || from->mtime_ns == (uint64_t)INT64_MIN))
        change.lost |= KEEP_TIME;
    if (self->between)
        adapt_to_clusters (self, from, to, &change);
    else if (self->enforces && !(self->kept & KEEP_ACLS)) {
        /* Enforced modes are the permissions of the destination. */
        if (to->type == from->type && to->mode & ~set->mode & 0044)
            change.lost |= KEEP_MODE;
        if (to->type == from->type)
            set->mode = directory ? to->mode : to->mode & bits;
        else if (directory)
            set->mode = UINT32_MAX;
    }
    const uint32_t uid =
        fresh ? set->uid : changed_id (self, KEEP_OWNER, set->uid, to->uid);
    const uint32_t gid =
        fresh ? set->gid : changed_id (self, KEEP_GROUP, set->gid, to->gid);
    change.differs |=
        (fresh || (set->mode != UINT32_MAX && (set->mode ^ to->mode) & bits) ? KEEP_MODE
                                                                             : 0u) |
        (fresh || !tree_same_time (self, from, to) ? KEEP_TIME : 0u) |
        (uid != ID_NONE ? KEEP_OWNER : 0u) | (gid != ID_NONE ? KEEP_GROUP : 0u);
    /* A file gets set-ID bits only in the request that also sets its owner. */
    if (from->type != DFS_FILE || !(set->mode & S_ISUID))
        set->uid = uid;
    if (from->type != DFS_FILE || !(set->mode & S_ISGID))
        set->gid = gid;
    if (from->type == DFS_SYMLINK)
        set->mode = UINT32_MAX;
    if (!fresh && self->options.compare) /* only a new copy gets the other warnings */
        change.lost &= KEEP_MODE | (change.differs & KEEP_TIME) |
                       self->options.requested |
                       (self->options.requested & KEEP_IDS ? KEEP_SET_ID : 0);
    return change;
}
