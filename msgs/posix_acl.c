/* SPDX-License-Identifier: MPL-2.0 */
/* An ACL consists of a version and of entries that are sorted by their tags. The first
 * entry is therefore that of the owner, and the last that of the others. The last but
 * one is the mask, or the owning group if there is no mask. */
#include "msgs/posix_acl.h"

#include <endian.h>
#include <linux/posix_acl.h>
#include <string.h>

enum { HEADER_SIZE = 4, ENTRY_SIZE = 8, PERM_OFFSET = 2 };

typedef struct entry {
    uint16_t tag, perm;
    uint32_t id;
} entry_t;

static size_t count (posix_acl_t acl)
{
    return acl.len < HEADER_SIZE ? 0 : (acl.len - HEADER_SIZE) / ENTRY_SIZE;
}

static entry_t entry_at (posix_acl_t acl, size_t i)
{
    entry_t raw;

    memcpy (&raw, acl.data + HEADER_SIZE + i * ENTRY_SIZE, sizeof raw);
    return (entry_t){le16toh (raw.tag), le16toh (raw.perm), le32toh (raw.id)};
}

bool posix_acl_is_name (const void *name, size_t len)
{
    return (len == strlen (XATTR_ACL_ACCESS) &&
            memcmp (name, XATTR_ACL_ACCESS, len) == 0) ||
           (len == strlen (XATTR_ACL_DEFAULT) &&
            memcmp (name, XATTR_ACL_DEFAULT, len) == 0);
}

bool posix_acl_is_capability (const void *name, size_t len)
{
    return len == strlen (XATTR_CAPABILITY) &&
           memcmp (name, XATTR_CAPABILITY, len) == 0;
}

bool posix_acl_is_valid (posix_acl_t acl)
{
    const unsigned named = ACL_USER | ACL_GROUP,
                   required = ACL_USER_OBJ | ACL_GROUP_OBJ | ACL_OTHER;
    unsigned seen = 0, previous = 0;

    if (acl.len > POSIX_ACL_SIZE_MAX || acl.len % ENTRY_SIZE != HEADER_SIZE ||
        memcmp (acl.data, (const uint8_t[]){2, 0, 0, 0}, HEADER_SIZE) != 0)
        return false;
    for (size_t i = 0; i < count (acl); i++) {
        const entry_t entry = entry_at (acl, i);
        const bool known =
            entry.tag <= ACL_OTHER && __builtin_popcount (entry.tag) == 1;

        if (!known || entry.tag < previous || entry.perm > 7 ||
            (entry.tag & named ? entry.id == UINT32_MAX : entry.tag == previous))
            return false;
        previous = entry.tag;
        seen |= entry.tag;
    }
    return (seen & required) == required && (!(seen & named) || seen & ACL_MASK);
}

bool posix_acl_is_minimal (posix_acl_t acl)
{
    return count (acl) == 3;
}

bool posix_acl_equal (posix_acl_t a, posix_acl_t b)
{
    return a.len == b.len && (a.len == 0 || memcmp (a.data, b.data, a.len) == 0);
}

uint32_t posix_acl_mode (posix_acl_t acl)
{
    return (uint32_t)(entry_at (acl, 0).perm << 6 |
                      entry_at (acl, count (acl) - 2).perm << 3 |
                      entry_at (acl, count (acl) - 1).perm);
}

/* The group's bits of MODE are the mask. Without the ACL, a named user falls into the
 * owning group or among the others, and a member of a named group among the others. */
uint32_t posix_acl_narrow_mode (posix_acl_t acl, uint32_t mode)
{
    const uint32_t mask = mode >> 3 & 7;
    uint32_t group = mask, other = mode & 7;

    for (size_t i = 0; i < count (acl); i++) {
        const entry_t entry = entry_at (acl, i);
        if (entry.tag & (ACL_USER | ACL_GROUP_OBJ))
            group &= entry.perm;
        if (entry.tag & (ACL_USER | ACL_GROUP))
            other &= entry.perm & mask;
    }
    return (mode & ~077u) | group << 3 | other;
}

void posix_acl_set_mode (uint8_t *data, size_t len, uint32_t mode)
{
    uint8_t *other = data + len - ENTRY_SIZE, *group = other - ENTRY_SIZE;

    data[HEADER_SIZE + PERM_OFFSET] = mode >> 6 & 7;
    group[PERM_OFFSET] = mode >> 3 & 7;
    other[PERM_OFFSET] = mode & 7;
}

/* A file without an ACL has the three entries of its mode. */
static size_t count_of (posix_file_t file)
{
    return file.acl.len ? count (file.acl) : 3;
}

/* Returns an entry with its effective permissions. The owner and the group are named.
 */
static entry_t effective (posix_file_t file, size_t i)
{
    const entry_t entry =
        file.acl.len ? entry_at (file.acl, i) : (entry_t){ACL_GROUP_OBJ, 7, 0};
    const uint16_t perm = entry.perm & file.mode >> 3 & 7;

    return i == 0                       ? (entry_t){ACL_USER, 7, file.uid}
           : i + 1 == count_of (file)   ? (entry_t){ACL_OTHER, file.mode & 7, 0}
           : entry.tag == ACL_GROUP_OBJ ? (entry_t){ACL_GROUP, perm, file.gid}
                                        : (entry_t){entry.tag, perm, entry.id};
}

/* Returns the permissions of FILE for the user or group of ENTRY, or -1. */
static int find_like (posix_file_t file, entry_t entry)
{
    int found = -1;

    for (size_t i = 0; i < count_of (file); i++) {
        const entry_t other = effective (file, i);
        if (other.tag == entry.tag && other.id == entry.id)
            found = found < 0 ? other.perm : found | other.perm;
    }
    return found;
}

uint32_t posix_acl_intersect (posix_file_t file, uint8_t *data, posix_file_t limit)
{
    /* LIMIT leaves these permissions to a user with unknown groups, and to the users
     * and groups that only LIMIT names. An entry that may read limits no other entry.
     */
    unsigned unknown = 7, users = 7, groups = 7;
    const size_t n = count_of (file);
    uint32_t mode = file.mode;

    if (file.gid == limit.gid && file.mode == limit.mode &&
        posix_acl_equal (file.acl, limit.acl))
        return mode;
    for (size_t i = 1; i < count_of (limit); i++) {
        const entry_t entry = effective (limit, i);
        if (entry.perm & ACL_READ || entry.tag == ACL_MASK)
            continue;
        if (entry.tag != ACL_USER)
            unknown &= entry.perm;
        /* Linux ignores an ACL with an empty mask. */
        if (find_like (file, entry) < 0 || (file.acl.len && !(file.mode & 070)))
            *(entry.tag == ACL_USER ? &users : &groups) &= entry.perm;
    }
    for (size_t i = 1; i < n; i++) {
        const entry_t entry = effective (file, i);
        const int like = find_like (limit, entry);
        const unsigned kept = (like < 0 ? unknown : (unsigned)like) &
                              (entry.tag == ACL_USER ? 7 : users) &
                              (entry.tag == ACL_OTHER ? groups : 7);
        const unsigned lost = entry.tag == ACL_MASK ? 0 : entry.perm & ~kept;

        if (file.acl.len)
            data[HEADER_SIZE + i * ENTRY_SIZE + PERM_OFFSET] &= (uint8_t)~lost;
        if (i + 2 >= n)
            mode &= ~(lost << 3 * (n - 1 - i));
    }
    return mode;
}

bool posix_acl_allows (posix_acl_t acl, uint32_t mode, uint32_t gid,
                       const posix_user_t *user, unsigned needed)
{
    const unsigned mask = mode >> 3 & 7;
    bool allowed = (mode & needed) == needed;

    if (acl.len == 0 || mask == 0) { /* Linux ignores an ACL with an empty mask */
        const bool group = (mask & needed) == needed;
        return group == allowed ? allowed : user->in_group (user->arg, gid) == group;
    }
    for (size_t i = 0; i < count (acl); i++) {
        const entry_t entry = entry_at (acl, i);
        const bool grants = (entry.perm & mask & needed) == needed;

        if (entry.tag == ACL_USER && entry.id == user->uid)
            return grants;
        if (!(entry.tag & (ACL_GROUP_OBJ | ACL_GROUP)))
            continue;
        const int member =
            user->in_group (user->arg, entry.tag == ACL_GROUP ? entry.id : gid);
        if (member > 0 && grants)
            return true;
        if (member != 0 && !grants)
            allowed = false;
    }
    return allowed;
}
