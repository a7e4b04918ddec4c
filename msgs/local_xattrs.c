/* SPDX-License-Identifier: MPL-2.0 */
/* Most files have no attributes, so a buffer is allocated only after a query of the
 * size.
 */
#include "msgs/local_xattrs.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>

#include "common/memory.h"

#define TRIES 8 /* for a value that grows between the two calls */

static ssize_t query (int fd, const char *path, const char *name, char *buf,
                      size_t size)
{
    if (!*name)
        return path ? llistxattr (path, buf, size) : flistxattr (fd, buf, size);
    return path ? lgetxattr (path, name, buf, size) : fgetxattr (fd, name, buf, size);
}

/* Reads the value of NAME, or the list of names, into *DATA, which the caller frees.
 * Returns the size, or a negative errno value. */
static ssize_t fetch (int fd, const char *path, const char *name, char **data)
{
    for (int i = 0; i < TRIES; i++) {
        ssize_t size = query (fd, path, name, NULL, 0);
        if (size > 0) {
            free (*data);
            *data = memory_zalloc ((size_t)size + 1);
            size = query (fd, path, name, *data, (size_t)size);
        }
        if (size >= 0 || errno != ERANGE)
            return size >= 0 ? size : -errno;
    }
    return -ERANGE;
}

int local_xattrs_read (int fd, const char *path, const char *name, xattr_set_t *set)
{
    char *data = NULL;
    const ssize_t size = fetch (fd, path, name, &data);
    int error = size >= 0 || size == -ENODATA || size == -ENOTSUP ? 0 : (int)-size;

    if (*name && size >= 0)
        xattr_set_ensure (set, name, data ? data : "", (size_t)size);
    for (ssize_t at = 0; !*name && data && at < size && data[at];
         at += (ssize_t)strlen (data + at) + 1) {
        const int result = local_xattrs_read (fd, path, data + at, set);
        if (result && (!error || error == EACCES))
            error = result;
    }
    free (data);
    return error;
}

int local_xattrs_list (int fd, const char *path, xattr_set_t *set)
{
    char names[4096] = "";
    const ssize_t size = query (fd, path, "", names, sizeof names - 1);
    bool acls = size < 0 && errno != ENOTSUP;

    for (const char *name = names; name - names < size && *name;
         name += strlen (name) + 1)
        if (strcmp (name, XATTR_ACL_ACCESS) == 0 ||
            strcmp (name, XATTR_ACL_DEFAULT) == 0)
            acls = true;
        else
            xattr_set_ensure (set, name, "", 0);
    if (size < 0 && errno == ERANGE)
        local_xattrs_read (fd, path, "", set);
    const int error = acls ? local_xattrs_read (fd, path, XATTR_ACL_ACCESS, set) : 0;
    return acls && !error ? local_xattrs_read (fd, path, XATTR_ACL_DEFAULT, set)
                          : error;
}

int local_mode_without_acl (int fd, uint32_t mode, uint32_t *result)
{
    xattr_set_t set = {0};
    const int error = local_xattrs_read (fd, NULL, XATTR_ACL_ACCESS, &set);

    *result = xattr_set_mode_without_acl (&set, error ? mode & ~0077u : mode);
    xattr_set_clear (&set);
    return error;
}
