/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the user names that a person has typed. The brokers accept more, because
 * imports and dfs-link need that. Any thread may call these functions. */
#include <stdio.h>
#include <string.h>

#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "common/error.h"
#include "msgs/auth/user_name.h"

typedef struct search {
    const char *name;
    bool found, remote;
    char twin[USER_NAME_SIZE];
} search_t;

static int compare (const dfs_user_t *user, void *arg)
{
    search_t *self = arg;

    if (user->removed || user->owner || !user_name_equal (user->name, self->name))
        return 0;
    if (strcmp (user->name, self->name) == 0) {
        self->found = true;
        self->remote = dfs_user_is_remote (user);
    } else
        snprintf (self->twin, sizeof self->twin, "%s", user->name);
    return 0;
}

int user_names_check_local (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    const char *at = strrchr (name, '@');
    /* A local name has an '@' only if it is an email address. */
    search_t search = {.name = name, .remote = at && !strchr (at, '.')};
    const int rc = at && !search.remote ? dfs_users (dfs, compare, &search, err) : 0;

    if (rc < 0 || !search.remote)
        return rc;
    return fail (err, DFS_EINVAL,
                 "another cluster manages this user and its keys; to block the user "
                 "here, disable it");
}

int user_names_check_new (dfs_t *dfs, const char *name, dfs_error_t *err)
{
    search_t search = {.name = name};
    const int rc = dfs_users (dfs, compare, &search, err);

    if (rc < 0 || search.found || !*search.twin)
        return rc;
    return fail (err, DFS_EEXIST,
                 "'%s' already exists, and names must differ in more than letter case",
                 search.twin);
}

typedef struct spelling {
    const char *typed;
    int match;
    bool exact;
    char stored[USER_NAME_SIZE];
} spelling_t;

static int note_spelling (const dfs_user_t *user, void *arg)
{
    spelling_t *self = arg;

    self->exact |= strcmp (user->name, self->typed) == 0 &&
                   (!user->removed || (self->match & MATCH_REMOVED_FIRST));
    if (!user->removed && !user->owner && user_name_equal (user->name, self->typed) &&
        ((self->match & MATCH_ANY) || dfs_user_external (user)))
        snprintf (self->stored, sizeof self->stored, "%s", user->name);
    return 0;
}

int user_names_respell (dfs_t *dfs, char *name, int match, dfs_error_t *err)
{
    spelling_t self = {.typed = name, .match = match};
    const int rc = dfs_users (dfs, note_spelling, &self, err);

    /* The case of a letter does not change its length. */
    if (rc == 0 && !self.exact && strlen (self.stored) == strlen (name))
        memcpy (name, self.stored, strlen (name) + 1);
    return rc;
}
