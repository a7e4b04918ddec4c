/* SPDX-License-Identifier: MPL-2.0 */
/* The rules for the owner of a UID or GID, on which the brokers and the importers
 * agree. Files, ACLs and the history store numbers, so a number stays reserved after
 * its user or group is removed or gets another one. The module has no state. */
#ifndef MSGS_AUTH_USER_NUMBERS_H
#define MSGS_AUTH_USER_NUMBERS_H

#include <stdbool.h>

#include "msgs/entry.pb-c.h"

/* The external ID of the group that lists the users of a synchronized directory. */
#define USER_ROSTER_ID "dfs-directory"

/* Returns true if USER has a UID other than 0, or is a group with a GID. */
static inline bool user_has_number (const Dfs__User *user)
{
    return user->group ? user->has_gid : user->has_uid && user->uid != 0;
}

static inline uint32_t user_number (const Dfs__User *user)
{
    return user->group ? user->gid : user->uid;
}

/* Returns true if USER has or had NUMBER as its UID or, with GROUP, as a group's GID.
 */
bool user_holds_number (const Dfs__User *user, bool group, uint32_t number);
/* Returns true if USER may have the numbers of HOLDER. That holds for HOLDER itself. It
 * also holds after a removal, for the same external ID or for a group of the same name.
 */
bool user_succeeds (const Dfs__User *user, const Dfs__User *holder);

#endif
