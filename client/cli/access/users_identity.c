/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "admin user rename" and "admin user set", on the main thread. */
#include <string.h>

#include "client/cli/access/users.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/tool/tool.h"
#include "msgs/auth/user_name.h"
#include "msgs/features.h"

typedef struct search {
    dfs_external_t wanted;
    bool found;
    dfs_error_t conflict;
} search_t;

/* dfs_external_set would rename the holder of the ID or of the name. */
static int find_conflict (const dfs_user_t *user, void *arg)
{
    search_t *self = arg;
    const bool named = user_name_equal (user->name, self->wanted.name);

    if (user->removed || user->owner)
        return 0;
    if (dfs_user_external (user) &&
        (named || strcmp (dfs_user_external (user), self->wanted.id) == 0))
        fail (&self->conflict, DFS_EEXIST, "%s already has the external ID %s",
              user->name, dfs_user_external (user));
    self->found |= named;
    return 0;
}

int users_make_external (dfs_t *dfs, const char *name, const char *id, bool adopt,
                         dfs_error_t *err)
{
    search_t search = {.wanted = {.id = id, .name = name, .adopt = adopt}};

    if (dfs_users (dfs, find_conflict, &search, err) < 0)
        return err->code;
    if (search.conflict.code < 0)
        return fail_from (err, search.conflict.code, &search.conflict);
    if (adopt && !search.found)
        return fail (err, DFS_ENOENT, "no such user");
    /* The administrator has typed the ID, so it may be that of a removed user. */
    const bool reuse = client_has_level (dfs, FEATURE_RESERVED_IDS);
    return client_change (dfs,
                          OP (user_edit, .step = DFS__USER_STEP__USER_EXTERNAL,
                              .name = message_text (name),
                              .external = message_text (id), NONZERO (adopt, adopt),
                              NONZERO (reuse, reuse)),
                          err);
}

int admin_user_set (tool_call_t *call)
{
    const users_options_t *args = TOOL_ARGS (call, users_options_t);
    const char *name = call->operands[0];
    dfs_error_t err = {0};

    if (!args->external == !args->local)
        tool_usage ("use either --external or --local");
    dfs_t *dfs = tool_cluster (call);
    const int rc = args->local
                       ? dfs_external_set (dfs, &(dfs_external_t){.name = name}, &err)
                       : users_make_external (dfs, name, args->external, true, &err);
    return rc < 0 ? tool_fail (name, &err) : 0;
}

int admin_user_rename (tool_call_t *call)
{
    dfs_error_t err = {0};
    const int rc = dfs_user_rename (tool_cluster (call), call->operands[0],
                                    call->operands[1], &err);

    return rc < 0 ? tool_fail (call->operands[0], &err) : 0;
}
