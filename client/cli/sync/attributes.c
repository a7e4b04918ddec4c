/* SPDX-License-Identifier: MPL-2.0 */
/* Decides which mode, owner and extended attributes the copy of an entry gets. The
 * planner and both transfers use this one decision, so a second run finds nothing to
 * change. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "client/cli/sync/sync.h"
#include "client/cli/transfer/modes.h"
#include "client/tool/paths.h"
#include "common/memory.h"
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
    char *parent = strchr (path, '/') ? path_above (path) : memory_strdup (".");
    const bool unsupported = is_unsupported (parent, name);
    free (parent);
    return unsupported;
}

int sync_examine_dest (sync_t *self, dfs_error_t *err)
{
    const bool upload = self->dest.in_cluster;
    const sync_tree_t *source = self->n_operands ? self->operands : &self->source;
    archive_support_t cluster = {0};

    self->uid = geteuid ();
    self->gid = getegid ();
    self->kept = self->requested;
    if (!self->requested)
        return 0;
    if (archive_support (self->dfs, upload ? self->dest.top : source->top, &cluster,
                         err) < 0)
        return err->code;
    self->privileged = upload ? cluster.owners : self->uid == 0;
    self->lists_trusted = upload ? self->uid == 0 : cluster.owners;
    /* Below this level, any writer can store such attributes. */
    self->stores_security = self->privileged && cluster.level >= FEATURE_POSIX_ACLS;
    if (upload ? cluster.level < FEATURE_POSIX_ACLS
               : is_unsupported (self->dest.top, XATTR_ACL_ACCESS))
        self->kept &= ~(unsigned)KEEP_ACLS;
    if (!upload && is_unsupported (self->dest.top, "user.dfs") &&
        is_unsupported (self->dest.top, XATTR_CAPABILITY))
        self->kept &= ~(unsigned)KEEP_XATTRS;
    if (upload && cluster.level < FEATURE_MODE_RULES) /* an upload changes all names */
        self->kept &= ~(unsigned)KEEP_LINKS;
    if (upload && cluster.level < FEATURE_BY_INODE)
        self->kept &= KEEP_HOLES;
    return 0;
}

const char *sync_listed_xattr (const sync_t *self)
{
    return self->requested & (KEEP_ACLS | KEEP_XATTRS) ? "" : XATTR_ACL_ACCESS;
}

/* --- owners --- */

/* Returns ID if the copy gets it, and otherwise ID_NONE. WHICH is KEEP_OWNER or
 * KEEP_GROUP. An upload of the user's own file loses nothing, because it is theirs in
 * the cluster too. */
static uint32_t copied_id (const sync_t *self, unsigned which, uint32_t id,
                           unsigned *lost)
{
    const bool own = id == (which == KEEP_OWNER ? self->uid : self->gid);

    if (!(self->requested & which) || id == ID_NONE)
        return ID_NONE;
    if (self->privileged ||
        (!self->dest.in_cluster && (own || (which == KEEP_GROUP && group_member (id)))))
        return id;
    *lost |= own ? 0 : which;
    return ID_NONE;
}

/* --- extended attributes --- */

/* Returns the property that XATTR belongs to. The result is 0 for the internal
 * attributes of dfs, and for a label that the system gives to every file of an ordinary
 * user. */
static unsigned property_of (const sync_t *self, const Dfs__Xattr *xattr)
{
    if (xattr_is_acl (xattr))
        return KEEP_ACLS;
    if (!self->privileged && xattr_has_name (xattr, "security.selinux"))
        return 0;
    return xattr_has_prefix (xattr, "user.") || xattr_has_prefix (xattr, "system.") ||
                   xattr_is_privileged (xattr)
               ? KEEP_XATTRS
               : 0;
}

static bool may_set (const sync_t *self, const Dfs__Xattr *xattr)
{
    return self->kept & property_of (self, xattr) &&
           (xattr_is_acl (xattr) || xattr_has_prefix (xattr, "user.") ||
            (xattr_is_privileged (xattr) && self->stores_security));
}

/* A local file need not have the headers and tags that its copy has received through
 * S3. */
static bool may_remove (const sync_t *self, const Dfs__Xattr *xattr)
{
    if (self->dest.in_cluster ? xattr_has_name (xattr, HEADERS_XATTR) ||
                                    xattr_has_name (xattr, TAGS_XATTR)
                              : xattr_has_name (xattr, "security.selinux"))
        return false;
    return may_set (self, xattr) &&
           (self->lists_trusted || !xattr_has_prefix (xattr, "trusted."));
}

/* Returns the attributes of FROM that the copy gets. If they do not all fit into a
 * cluster, the privileged ones come first. ACLs have a limit of their own. */
static xattr_set_t copied_xattrs (const sync_t *self, const tree_entry_t *from,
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
            if (may_set (self, xattr) && (fits || !self->dest.in_cluster)) {
                xattr_set_add (&set, xattr);
                bytes += size;
            } else
                *lost |= property_of (self, xattr) & (self->requested | KEEP_ACLS);
        }
    return set;
}

/* Returns the changes that give TO the attributes WANTED. A FRESH entry gets all of
 * them, and loses the ACLs that it has inherited. */
static xattr_set_t changed_xattrs (const sync_t *self, const tree_entry_t *from,
                                   const xattr_set_t *wanted, const tree_entry_t *to,
                                   bool fresh)
{
    xattr_set_t changes = xattr_set_diff (wanted, &to->xattrs, NULL);

    for (size_t i = changes.n; i-- > 0;)
        if (changes.list[i]->has_value ? fresh
                                       : from->state == ENTRY_UNREADABLE ||
                                             !may_remove (self, changes.list[i]))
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

bool sync_dest_enforces (const sync_t *self)
{
    return self->parent_enforces || self->dest.top_entry.modes_apply;
}

/* Returns the mode for a copy of FROM that does not get its ACL. */
static uint32_t mode_without_acl (const sync_t *self, const tree_entry_t *from,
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
    /* A file that its owner has made private must not stay readable in the cluster. */
    return modes_under_acl (mode,
                            self->dest.in_cluster ? to->mode & from->mode : to->mode);
}

/* Returns the bits of the mode that are copied with the IDs of STEP. */
static uint32_t copied_bits (const sync_t *self, const tree_entry_t *step)
{
    const bool sticky = self->dest.in_cluster || step->type == DFS_DIRECTORY ||
                        self->kept & KEEP_ATTRIBUTES;

    return 0777 | (sticky ? S_ISVTX : 0) | (step->uid != ID_NONE ? S_ISUID : 0) |
           (step->gid != ID_NONE ? S_ISGID : 0);
}

/* Only the owner may set an ACL in a tree that enforces modes, even an unchanged one.
 */
bool sync_relies_on_replaced (const sync_t *self, const tree_entry_t *to)
{
    return self->dest.in_cluster && !self->privileged && to->type == DFS_FILE;
}

sync_change_t sync_attributes (const sync_t *self, const tree_entry_t *from,
                               const tree_entry_t *to, bool replaced)
{
    const bool fresh = replaced || to->type == DFS_NONE;
    sync_change_t change = {.step = *from};
    tree_entry_t *step = &change.step;
    xattr_set_t wanted = copied_xattrs (self, from, &change.lost);

    step->uid = copied_id (self, KEEP_OWNER, from->uid, &change.lost);
    step->gid = copied_id (self, KEEP_GROUP, from->gid, &change.lost);
    step->xattrs = changed_xattrs (self, from, &wanted, to,
                                   fresh && !sync_relies_on_replaced (self, to));
    if (!xattr_set_find (&wanted, XATTR_ACL_ACCESS))
        step->mode = mode_without_acl (self, from, to);
    xattr_set_clear (&wanted);

    const uint32_t bits = from->type == DFS_SYMLINK ? 0 : copied_bits (self, step);
    step->mode =
        (step->mode & bits) | (from->type == DFS_DIRECTORY ? to->mode & ~bits : 0);
    if (self->requested & (KEEP_OWNER | KEEP_GROUP) &&
        from->mode & ~step->mode & MODE_SET_ID)
        change.lost |= KEEP_SET_ID;
    /* Enforced modes are the permissions of the destination, which only -A replaces. */
    if (sync_dest_enforces (self) && !(self->kept & KEEP_ACLS)) {
        if (to->type == from->type)
            step->mode = from->type == DFS_DIRECTORY ? to->mode : to->mode & bits;
        else if (from->type == DFS_DIRECTORY)
            step->mode = UINT32_MAX;
    }
    if (!fresh && step->uid == to->uid)
        step->uid = ID_NONE;
    if (!fresh && step->gid == to->gid)
        step->gid = ID_NONE;
    change.differs =
        fresh || (step->mode ^ to->mode) & bits || step->uid != ID_NONE ||
        step->gid != ID_NONE || step->xattrs.n > 0 ||
        tree_entry_difference (from, to, self->modify_window_ns) & DFS_ATTR_MTIME;
    if (from->type == DFS_SYMLINK)
        step->mode = UINT32_MAX;
    if (!fresh) /* without -a, only a new copy gets the warning about its ACL */
        change.lost &= self->requested | KEEP_SET_ID;
    return change;
}
