/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the rules for the owner of a UID or GID. */
#include "msgs/auth/user_numbers.h"

#include <string.h>

bool user_holds_number (const Dfs__User *user, bool group, uint32_t number)
{
    bool holds = user_has_number (user) && user_number (user) == number;

    for (size_t i = 0; i < user->n_former_numbers; i++)
        holds |= user->former_numbers[i] == number;
    return holds && !user->group == !group;
}

bool user_succeeds (const Dfs__User *user, const Dfs__User *holder)
{
    if (!holder->removed)
        return user->id == holder->id;
    return (user->group && strcmp (user->name, holder->name) == 0) ||
           (user->external && holder->external &&
            strcmp (user->external, holder->external) == 0);
}
