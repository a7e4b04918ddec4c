/* SPDX-License-Identifier: MPL-2.0 */
/* Implements "whoami", which shows the identity that the configuration selects. The
 * command runs on the main thread. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/access/gateways.h"
#include "client/cli/verbs.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/tool/output.h"

typedef struct identity {
    const char *name, *role;
    uint32_t user; /* for a program key: its owner */
    char owner[64], current_name[64];
    json_t *groups;
} identity_t;

static int find_self (const dfs_user_t *user, void *arg)
{
    identity_t *self = arg;

    if (!dfs_user_is_self (user))
        return 0;
    self->user = user->owner ? user->owner : user->id;
    if (!user->owner) { /* the configuration may have the name before a rename */
        snprintf (self->current_name, sizeof self->current_name, "%s", user->name);
        self->name = self->current_name;
    }
    if (user->owner || user->gateway)
        self->role = user->owner ? "key" : "gateway";
    else if (user->admin)
        self->role = "administrator";
    return 0;
}

static int find_relations (const dfs_user_t *user, void *arg)
{
    identity_t *self = arg;

    if (user->id == self->user && !dfs_user_is_self (user))
        snprintf (self->owner, sizeof self->owner, "%s", user->name);
    for (size_t i = 0; !user->removed && i < user->n_members; i++)
        if (user->members[i] == self->user)
            json_array_append_new (self->groups, out_text (user->name));
    return 0;
}

static void print (const identity_t *self, const cluster_t *cluster)
{
    if (tool_common.json) {
        out_json (json_pack ("{s:o, s:s, s:s?, s:O, s:o, s:o}", "name",
                             out_text (self->name), "role", self->role, "owner",
                             *self->owner ? self->owner : NULL, "groups", self->groups,
                             "cluster", out_text (cluster->name), "config",
                             out_text (cluster->path)));
        return;
    }
    printf ("%s\n  role     %s%s%s\n  groups  ", self->name, self->role,
            *self->owner ? " of " : "", self->owner);
    for (size_t i = 0; i < json_array_size (self->groups); i++) {
        char *quoted =
            tool_quoted (json_string_value (json_array_get (self->groups, i)));

        printf (" %s", quoted);
        free (quoted);
    }
    printf ("%s\n  cluster  %s (%s)\n", json_array_size (self->groups) ? "" : " -",
            cluster->name, cluster->path);
}

int verb_whoami (tool_call_t *call)
{
    dfs_error_t err = {0};

    dfs_t *dfs = tool_cluster (call);
    identity_t self = {
        .name = client_user (dfs), .role = "user", .groups = json_array ()};
    cluster_t *cluster = gateways_load_config (&err);
    bool known = cluster && dfs_users (dfs, find_self, &self, &err) == 0 &&
                 dfs_users (dfs, find_relations, &self, &err) == 0;
    if (known)
        print (&self, cluster);
    json_decref (self.groups);
    cluster_destroy (&cluster);
    return known ? 0 : tool_fail (NULL, &err);
}
