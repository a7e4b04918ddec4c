/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the rules in modes.h. */
#include "client/cli/transfer/modes.h"

#include <errno.h>
#include <sys/xattr.h>

#include "client/lib/internal.h"
#include "client/tool/tool.h"

uint32_t modes_for_directory (uint32_t source, uint32_t current)
{
    return (source & 01777) | (current & MODE_SET_ID);
}

uint32_t modes_keep_acl (const char *path, uint32_t wanted, uint32_t current)
{
    if ((wanted & 0077) == (current & 0077) ||
        (getxattr (path, "system.posix_acl_access", NULL, 0) < 0 &&
         (errno == ENODATA || errno == ENOTSUP)))
        return wanted;
    return (wanted & 07700) | (current & 0070) | (wanted & current & 0007);
}

void modes_warn_owners (int letter)
{
    if (!tool_common.quiet)
        tool_error (NULL,
                    "warning: -%c preserves modes and times, but not owners, ACLs or "
                    "hard links",
                    letter);
}
