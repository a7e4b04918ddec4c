/* SPDX-License-Identifier: MPL-2.0 */
#include <stdio.h>
#include <string.h>

#include "msgs/path.h"

#include "common/utf8.h"
#include "msgs/reason.h"

int path_check_name (const void *name, size_t len, dfs_error_t *err)
{
    const char *p = name;
    if (len == 0)
        return fail_reason (err, DFS_EINVAL, REASON_NAME_EMPTY);
    if (len > NAME_MAX_LEN)
        return fail_reason (err, DFS_ENAMETOOLONG, REASON_NAME_LENGTH, len);
    if (memchr (p, '/', len) || memchr (p, 0, len))
        return fail_reason (err, DFS_EINVAL, REASON_NAME_CHARACTERS);
    if ((len == 1 && p[0] == '.') || (len == 2 && p[0] == '.' && p[1] == '.'))
        return fail_reason (err, DFS_EINVAL, REASON_NAME_RESERVED,
                            len == 1 ? "." : "..");
    return DFS_OK;
}

int path_normalise (const void *path, size_t len, char *out, dfs_error_t *err)
{
    const char *p = path;
    if (len == 0 || p[0] != '/')
        return fail_reason (err, DFS_EINVAL, REASON_PATH_RELATIVE);
    if (len > PATH_MAX_LEN)
        return fail_reason (err, DFS_ENAMETOOLONG, REASON_PATH_LENGTH, len,
                            PATH_MAX_LEN);
    size_t n = 0;
    for (size_t i = 0; i < len;) {
        if (p[i] == '/') {
            i++;
            continue;
        }
        const char *slash = memchr (p + i, '/', len - i);
        size_t part = slash ? (size_t)(slash - (p + i)) : len - i;
        int rc = path_check_name (p + i, part, err);
        if (rc < 0)
            return rc;
        out[n++] = '/';
        memcpy (out + n, p + i, part);
        n += part;
        i += part;
    }
    if (n == 0)
        out[n++] = '/';
    out[n] = 0;
    return (int)n;
}

int path_below (const void *path, size_t len, char *out, dfs_error_t *err)
{
    char full[PATH_MAX_LEN + 1] = "/";
    if (len > 0 && *(const char *)path == '/')
        return fail_reason (err, DFS_EINVAL, REASON_PATH_ABSOLUTE);
    if (len >= PATH_MAX_LEN)
        return fail_reason (err, DFS_ENAMETOOLONG, REASON_PATH_LENGTH, len,
                            PATH_MAX_LEN - 1);
    if (len > 0)
        memcpy (full + 1, path, len);
    return path_normalise (full, len + 1, out, err);
}

size_t path_next (const char *path, size_t len, size_t *pos, const char **name)
{
    size_t i = *pos;
    while (i < len && path[i] == '/')
        i++;
    const char *slash = i < len ? memchr (path + i, '/', len - i) : NULL;
    size_t part = slash ? (size_t)(slash - (path + i)) : len - i;
    *name = path + i;
    *pos = i + part;
    return part;
}

void path_split (const char *path, size_t len, size_t *parent_len, const char **name,
                 size_t *name_len)
{
    size_t i = len;
    while (i > 0 && path[i - 1] != '/')
        i--;
    *name = path + i;
    *name_len = len - i;
    *parent_len = i > 1 ? i - 1 : i;
}

bool path_is_within (const char *path, const char *dir)
{
    size_t len = strlen (dir);

    return len == 0 || strcmp (dir, "/") == 0 ||
           (strncmp (path, dir, len) == 0 && (path[len] == '/' || path[len] == 0));
}

int path_order (const char *a, const char *b)
{
    while (*a && *a == *b)
        a++, b++;
    int x = *a == '/' ? 1 : *a ? (unsigned char)*a + 1 : 0;
    int y = *b == '/' ? 1 : *b ? (unsigned char)*b + 1 : 0;
    return x - y;
}

char *path_escape (const void *path, size_t len, char *out, size_t cap)
{
    const unsigned char *p = path;
    size_t n = 0;
    for (size_t i = 0; i < len;) {
        size_t part = utf8_printable (p + i, len - i);
        size_t need = part == 0 ? 4 : p[i] == '\\' ? 2 : part;
        if (n + need + 1 > cap)
            break;
        if (part == 0) {
            snprintf (out + n, 5, "\\x%02x", p[i]);
            part = 1;
        } else if (p[i] == '\\')
            memcpy (out + n, "\\\\", 2);
        else
            memcpy (out + n, p + i, part);
        n += need;
        i += part;
    }
    if (cap)
        out[n] = 0;
    return out;
}

bool path_xattr_of_content (const void *name, size_t len)
{
    static const char prefix[] = "content.";

    return len >= sizeof prefix - 1 && memcmp (name, prefix, sizeof prefix - 1) == 0;
}

bool path_xattr_is_setting (const void *name, size_t len)
{
    static const char prefix[] = "setting.";

    return len >= sizeof prefix - 1 && memcmp (name, prefix, sizeof prefix - 1) == 0;
}
