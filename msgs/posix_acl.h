/* SPDX-License-Identifier: MPL-2.0 */
/* Validates and evaluates POSIX ACLs, which dfs stores as extended attributes in the
 * encoding of Linux. Brokers and mounts share this code, so that they agree. The
 * functions keep no state. */
#ifndef MSGS_POSIX_ACL_H
#define MSGS_POSIX_ACL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define XATTR_ACL_ACCESS  "system.posix_acl_access"
#define XATTR_ACL_DEFAULT "system.posix_acl_default"
#define XATTR_CAPABILITY  "security.capability"

enum { POSIX_ACL_SIZE_MAX = 4 + 8 * 1024 };

/* The encoded value of an ACL. Its length is 0 if a file has none. */
typedef struct posix_acl {
    const uint8_t *data;
    size_t len;
} posix_acl_t;

/* Returns true if the LEN bytes of NAME are the name of an access or default ACL. */
bool posix_acl_is_name (const void *name, size_t len);
/* Returns true if they are XATTR_CAPABILITY. */
bool posix_acl_is_capability (const void *name, size_t len);
/* Returns true if Linux would accept ACL. The other functions need such an ACL. */
bool posix_acl_is_valid (posix_acl_t acl);
/* Returns true if a mode can express all of ACL. */
bool posix_acl_is_minimal (posix_acl_t acl);
bool posix_acl_equal (posix_acl_t a, posix_acl_t b);
/* Returns the nine permission bits that correspond to ACL. */
uint32_t posix_acl_mode (posix_acl_t acl);
/* Returns MODE without the permissions that ACL denies to any user of their class. ACL
 * may be malformed. */
uint32_t posix_acl_narrow_mode (posix_acl_t acl, uint32_t mode);
/* Changes the LEN bytes of an ACL as chmod(2) does. */
void posix_acl_set_mode (uint8_t *data, size_t len, uint32_t mode);

typedef struct posix_file {
    uint32_t uid, gid, mode;
    posix_acl_t acl;
} posix_file_t;

/* Narrows FILE so that, apart from its owner, it has no reader that LIMIT lacks,
 * whatever the members of the groups are. An entry that both have keeps their common
 * permissions. Writes to DATA, which is the ACL of FILE, and returns the new mode. */
uint32_t posix_acl_intersect (posix_file_t file, uint8_t *data, posix_file_t limit);

/* A user who does not own the file in question. */
typedef struct posix_user {
    uint32_t uid; /* UINT32_MAX: none */
    /* Returns 1 if the user is in the group GID, 0 if not, and -1 if that is unknown.
     */
    int (*in_group) (const void *arg, uint32_t gid);
    const void *arg;
} posix_user_t;

/* Returns true if a file with MODE, GID and ACL grants USER all of NEEDED, which
 * consists of S_IROTH, S_IWOTH and S_IXOTH. An unknown membership can only deny access.
 */
bool posix_acl_allows (posix_acl_t acl, uint32_t mode, uint32_t gid,
                       const posix_user_t *user, unsigned needed);

#endif
