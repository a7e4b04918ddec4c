/* SPDX-License-Identifier: MPL-2.0 */
/* Renames users and groups, and maintains the external ones, on the storage thread. An
 * external principal has the permanent ID that a directory or an identity provider has
 * given it. It is never an administrator, and has no password in dfs. No other user or
 * group has its name, even in another case. */
#include <string.h>

#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/history/planted.h"
#include "broker/namespace/users/key_records.h"
#include "broker/namespace/users/users.h"
#include "msgs/auth/keys.h"
#include "msgs/auth/user_name.h"
#include "msgs/check.h"
#include "msgs/config/cluster.h"
#include "msgs/features.h"

int users_check_name (const op_t *op, const char *name, dfs_error_t *err)
{
    return namespace_level (op->ns) >= FEATURE_REAL_NAMES
               ? user_name_check (name, USER_NAME_LOCAL, err)
               : keys_check_user (name, err);
}

/* Returns a user or group other than SELF whose name equals NAME in any case. */
static const Dfs__User *find_twin (const catalog_t *catalog, const char *name,
                                   const Dfs__User *self)
{
    for (size_t i = 0; i < catalog->n_users; i++) {
        const Dfs__User *other = catalog->users[i];

        if (!other->removed && !other->owner && (!self || other->id != self->id) &&
            user_name_equal (other->name, name))
            return other;
    }
    return NULL;
}

/* Configuration files or another cluster determine the names of these principals. */
static bool has_fixed_name (const Dfs__User *user)
{
    return user->owner || user->gateway || user->has_origin || user->has_key ||
           strcmp (user->name, CLUSTER_LINK_USER) == 0;
}

/* An export identifies a local user only by name. An import needs the earlier names to
 * recognize a user who has since left. USER is a copy that is about to lose its name.
 */
static void keep_name (op_t *op, Dfs__User *user)
{
    const size_t n = user->n_former_names;

    if (user->group || user->external || user->has_origin ||
        namespace_level (op->ns) < FEATURE_RESERVED_IDS)
        return;
    char **names = arena_need (op->scratch, (n + 1) * sizeof *names);
    for (size_t i = 0; i < n; i++)
        if (strcmp (names[i] = user->former_names[i], user->name) == 0)
            return;
    names[user->n_former_names++] = user->name;
    user->former_names = names;
}

/* Writes USER, which is a copy, under NAME. */
static int write_as (op_t *op, Dfs__User *user, const char *name, dfs_error_t *err)
{
    const bool renames = user->name && strcmp (user->name, name) != 0;

    user->name = (char *)(uintptr_t)name;
    if (renames)
        set_field (user, renamed, true);
    const int rc = users_write (op, user, err);
    return rc < 0 || !renames ? rc : key_names_follow_owner (op, user->id, err);
}

/* Returns true if USER is a remote user, and NAME belongs to the same cluster. */
static bool stays_remote (const Dfs__User *user, const char *name)
{
    const char *before = strrchr (user->name, '@'), *after = strrchr (name, '@');

    return user->has_origin && !user->owner && !user->group && before && after &&
           strcmp (before, after) == 0;
}

int users_rename (op_t *op, const Dfs__OpUserEdit *request, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    const Dfs__User *old = principal_find (catalog, request->name);
    const char *name = request->new_name ? request->new_name : "";

    if (!old)
        return fail_reason (err, DFS_ENOENT, REASON_NO_PRINCIPAL, request->name);
    const bool remote = stays_remote (old, name);
    if (has_fixed_name (old) && !remote)
        return fail_reason (err, DFS_EINVAL, REASON_NAME_FIXED, old->name);
    const int rc = remote ? user_name_check (name, USER_NAME_REMOTE, err)
                          : users_check_name (op, name, err);
    const Dfs__User *twin = find_twin (catalog, name, old);
    if (rc < 0)
        return rc;
    if (twin || strcmp (name, CLUSTER_LINK_USER) == 0)
        return fail_reason (err, DFS_EEXIST, REASON_USER_NAME_TAKEN);
    Dfs__User user = *old;
    keep_name (op, &user);
    return write_as (op, &user, name, err);
}

static int make_local (op_t *op, const char *name, dfs_error_t *err)
{
    const Dfs__User *old = principal_find (&op->ns->catalog, name);

    if (!old || !old->external)
        return fail_reason (err, DFS_ENOENT, REASON_NO_EXTERNAL, name);
    Dfs__User user = *old;
    user.external = NULL;
    user.has_expired = false;
    return users_write (op, &user, err);
}

/* Frees the name of the external principal HOLDER, who was renamed or has left. */
static int displace (op_t *op, const Dfs__User *holder, dfs_error_t *err)
{
    char *former = arena_need (op->scratch, USER_NAME_SIZE);
    Dfs__User user = *holder;

    user_name_former (holder->name, holder->id, former);
    if (find_twin (&op->ns->catalog, former, holder))
        return fail_reason (err, DFS_EEXIST, REASON_USER_NAME_TAKEN);
    return write_as (op, &user, former, err);
}

/* The directory cannot enable a user whom an administrator has disabled. */
static void set_state (op_t *op, Dfs__User *user, bool disabled)
{
    if (disabled && !user->disabled) {
        set_field (user, disabled, true);
        set_field (user, expired, true);
    } else if (!disabled &&
               (user->expired || PLANTED_HISTORY (ACCESS_BUG_DIRECTORY_ENABLES))) {
        accounts_end_sessions (op, user);
        user->has_disabled = user->has_expired = false;
    }
}

/* Sets *OLD to the principal that REQUEST changes, or to NULL for a new one. */
static int find_target (const catalog_t *catalog, const Dfs__OpUserEdit *request,
                        const Dfs__User **old, dfs_error_t *err)
{
    *old = principal_find_external (catalog, request->external);
    const Dfs__User *twin = find_twin (catalog, request->name, *old);

    if (twin && twin->external && PLANTED_HISTORY (ACCESS_BUG_MATCHES_NAME))
        *old = twin;
    if (!*old && twin && !twin->external && request->adopt) {
        if (twin->admin || has_fixed_name (twin))
            return fail_reason (err, DFS_EEXIST, REASON_NOT_ADOPTABLE, twin->name);
        *old = twin;
        twin = find_twin (catalog, request->name, *old);
    }
    if ((twin && !twin->external) || strcmp (request->name, CLUSTER_LINK_USER) == 0)
        return fail_reason (err, DFS_EEXIST, REASON_LOCAL_NAME_TAKEN,
                            twin ? twin->name : request->name);
    if (*old && !(*old)->group != !request->group)
        return fail_reason (err, DFS_EEXIST, REASON_OTHER_KIND, (*old)->name,
                            (*old)->group);
    return !*old && catalog->n_users >= USERS_MAX
               ? fail_reason (err, DFS_ETOOBIG, REASON_USER_LIMIT)
               : 0;
}

static bool was_removed (const Dfs__User *user, const char *external)
{
    return user && user->removed && !user->group && user->external &&
           strcmp (user->external, external) == 0;
}

/* Only an explicit request gives the ID of a removed user to an account again. */
static int check_removed (const op_t *op, const Dfs__OpUserEdit *request,
                          dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;

    if (request->reuse || request->group ||
        namespace_level (op->ns) < FEATURE_RESERVED_IDS)
        return 0;
    for (size_t i = 0; i < catalog->n_users; i++)
        if (was_removed (catalog->users[i], request->external))
            return fail_reason (err, DFS_EEXIST, REASON_EXTERNAL_REMOVED,
                                catalog->users[i]->name);
    return 0;
}

/* The directory disables only the users of its roster, so the new account ID takes the
 * place of the removed one there. */
static int rejoin_roster (op_t *op, uint32_t id, const char *external, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    const Dfs__User *old = catalog_roster (catalog);

    for (size_t i = 0; old && i < old->n_members; i++) {
        if (!was_removed (catalog_user (catalog, old->members[i]), external))
            continue;
        Dfs__User roster = *old;
        roster.members = arena_dup (op->scratch, old->members,
                                    old->n_members * sizeof *old->members);
        roster.members[i] = id;
        return users_write (op, &roster, err);
    }
    return 0;
}

int users_set_external (op_t *op, const Dfs__OpUserEdit *request, dfs_error_t *err)
{
    const catalog_t *catalog = &op->ns->catalog;
    const Dfs__User *old;

    if (!request->external)
        return make_local (op, request->name, err);
    int rc = user_name_check (request->name, USER_NAME_EXTERNAL, err);
    if (rc == 0 && check_text (request->external, USER_EXTERNAL_MAX, "", NULL) < 0)
        rc = fail_reason (err, DFS_EINVAL, REASON_EXTERNAL_ID_INVALID,
                          USER_EXTERNAL_MAX);
    if (rc == 0 && user_name_equal (request->name, KEYS_EVERYONE))
        rc = fail_reason (err, DFS_EEXIST, REASON_USER_NAME_TAKEN);
    if (rc < 0 || (rc = find_target (catalog, request, &old, err)) < 0)
        return rc;
    if ((!old || !old->external) && (rc = check_removed (op, request, err)) < 0)
        return rc;
    const uint32_t id = old ? old->id : catalog->users[catalog->n_users - 1]->id + 1;
    const Dfs__User *holder = find_twin (catalog, request->name, old);
    if (holder && (rc = displace (op, holder, err)) < 0)
        return rc;

    old = catalog_user (catalog, id); /* the catalog may have been reloaded */
    Dfs__User user = old ? *old : (Dfs__User)DFS__USER__INIT;
    user.id = id;
    const bool was_local = !user.external;
    if (old)
        keep_name (op, &user);
    if (was_local) /* the password, invitation and sessions of a local user end */
        user.web = NULL;
    user.external = request->external;
    if (request->group)
        set_field (&user, group, true);
    else
        set_state (op, &user, request->disabled);
    rc = write_as (op, &user, request->name, err);
    if (rc == 0 && request->reuse && was_local && !request->group)
        rc = rejoin_roster (op, id, request->external, err);
    /* The name now matches in any case, so further keys can share it. */
    return rc < 0 || !was_local || !old ? rc : key_names_separate (op, id, err);
}
