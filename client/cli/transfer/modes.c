/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the rules in modes.h. */
#include "client/cli/transfer/modes.h"

#include <errno.h>
#include <sys/xattr.h>

#include "client/lib/internal.h"
#include "client/tool/tool.h"
#include "msgs/local_xattrs.h"

uint32_t modes_for_directory (uint32_t source, uint32_t current)
{
    return (source & 01777) | (current & MODE_SET_ID);
}

uint32_t modes_under_acl (uint32_t wanted, uint32_t current)
{
    return (wanted & 07700) | (current & 0070) | (wanted & current & 0007);
}

uint32_t modes_keep_acl (const char *path, uint32_t wanted, uint32_t current)
{
    if ((wanted & 0077) == (current & 0077) ||
        (getxattr (path, XATTR_ACL_ACCESS, NULL, 0) < 0 &&
         (errno == ENODATA || errno == ENOTSUP)))
        return wanted;
    return modes_under_acl (wanted, current);
}

uint32_t modes_drop_acl (const char *path, const xattr_set_t *xattrs, uint32_t mode)
{
    static bool warned;

    if (!warned && !tool_common.quiet && xattr_set_find (xattrs, XATTR_ACL_ACCESS)) {
        tool_error (path,
                    "warning: this ACL and any others are not copied, so some users "
                    "may lose access; 'sync -a' copies ACLs");
        warned = true;
    }
    return xattr_set_mode_without_acl (xattrs, mode);
}

uint32_t modes_drop_local_acl (const char *path, uint32_t mode)
{
    xattr_set_t xattrs = {0};

    if (local_xattrs_read (-1, path, XATTR_ACL_ACCESS, &xattrs) != 0)
        mode &= ~0077u;
    mode = modes_drop_acl (path, &xattrs, mode);
    xattr_set_clear (&xattrs);
    return mode;
}

void modes_warn_owners (int letter)
{
    if (!tool_common.quiet)
        tool_error (NULL,
                    "warning: -%c preserves modes and times, but not owners or "
                    "hard links",
                    letter);
}
