/* SPDX-License-Identifier: MPL-2.0 */
/* Without numbers on the command line, the name service of this machine supplies them.
 */
#include <grp.h>
#include <pwd.h>
#include <string.h>

#include "client/cli/verbs.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/tool/output.h"
#include "client/tool/table.h"
#include "client/tool/tool.h"
#include "msgs/features.h"

typedef struct lister {
    table_t *table;
    out_array_t json;
} lister_t;

static const char *format_id (uint32_t id, char text[16])
{
    snprintf (text, 16, "%u", id);
    return id == DFS_ID_NONE ? "-" : text;
}

static json_t *id_json (uint32_t id)
{
    return id == DFS_ID_NONE ? json_null () : json_integer (id);
}

static int show (const dfs_ids_t *user, void *arg)
{
    lister_t *self = arg;
    const char *kind = user->group ? "group" : "user";
    char uid[16], gid[16];

    if (self->table)
        table_row (self->table, user->name, kind, format_id (user->uid, uid),
                   format_id (user->gid, gid), NULL);
    else
        out_array_add (&self->json,
                       json_pack ("{s:o, s:s, s:o, s:o}", "name", out_text (user->name),
                                  "kind", kind, "uid", id_json (user->uid), "gid",
                                  id_json (user->gid)));
    return 0;
}

int admin_id_list (tool_call_t *call)
{
    dfs_t *dfs = tool_cluster (call);
    dfs_error_t err = {0};
    lister_t self = {.table = tool_common.json ? NULL : table_new ("llrr", stdout)};

    if (self.table)
        table_row (self.table, "NAME", "KIND", "UID", "GID", NULL);
    const int rc = dfs_ids (dfs, show, &self, &err);
    table_destroy (&self.table);
    if (tool_common.json)
        out_array_end (&self.json);
    return rc < 0 ? tool_fail (NULL, &err) : 0;
}

typedef struct mapping {
    const char *name;
    bool force, found, group;
    uint32_t uid, gid;
} mapping_t;

static int find_name (const dfs_ids_t *user, void *arg)
{
    mapping_t *self = arg;

    if (strcmp (user->name, self->name) == 0) {
        self->found = true;
        self->group = user->group;
    }
    return 0;
}

static int take_local_ids (mapping_t *self, dfs_error_t *err)
{
    const struct passwd *user = self->group ? NULL : getpwnam (self->name);
    const struct group *group = self->group ? getgrnam (self->name) : NULL;

    if (!user && !group)
        return fail (
            err, DFS_ENOENT, "this machine has no %s with this name: pass the %s",
            self->group ? "group" : "user", self->group ? "GID" : "numbers as UID:GID");
    self->uid = user ? user->pw_uid : DFS_ID_NONE;
    self->gid = user ? user->pw_gid : group->gr_gid;
    return 0;
}

static void parse_ids (mapping_t *self, char *text)
{
    char *colon = strchr (text, ':');

    self->group = !colon;
    if (colon)
        *colon = 0;
    self->uid =
        colon ? (uint32_t)tool_number ("UID", text, DFS_ID_NONE - 1) : DFS_ID_NONE;
    self->gid =
        (uint32_t)tool_number ("GID", colon ? colon + 1 : text, DFS_ID_NONE - 1);
}

static int reuse_ids (dfs_t *dfs, const mapping_t *self, dfs_error_t *err)
{
    return client_change (dfs,
                          OP (user_edit, .name = message_text (self->name),
                              .step = DFS__USER_STEP__USER_MAP, .has_uid = !self->group,
                              .uid = self->uid, WITH (gid, self->gid),
                              WITH (reuse, true)),
                          err);
}

static int set (dfs_t *dfs, mapping_t *self, bool given, dfs_error_t *err)
{
    const bool only_gid = self->group;
    int rc = dfs_ids (dfs, find_name, self, err);

    if (rc == 0 && !self->found)
        rc = fail (err, DFS_ENOENT, "no such user or group");
    if (rc == 0 && given && only_gid != self->group)
        rc = fail (err, DFS_EINVAL, "%s",
                   self->group ? "a group has only a GID"
                               : "a user needs two numbers, in the form UID:GID");
    if (rc == 0 && !given)
        rc = take_local_ids (self, err);
    if (rc == 0 && self->force && client_has_level (dfs, FEATURE_RESERVED_IDS))
        return reuse_ids (dfs, self, err);
    return rc < 0 ? rc : dfs_map_ids (dfs, self->name, self->uid, self->gid, err);
}

const tool_option_t admin_id_set_options[] = {
    {0, "force", NULL, "accept a number that another user or group has had",
     TOOL_FLAG (mapping_t, force)},
    {0},
};

int admin_id_set (tool_call_t *call)
{
    mapping_t mapping = {.name = call->operands[0],
                         .force = TOOL_ARGS (call, mapping_t)->force};
    dfs_error_t err = {0};

    if (call->n > 1)
        parse_ids (&mapping, call->operands[1]);
    dfs_t *dfs = tool_cluster (call);
    int rc = user_names_respell (dfs, call->operands[0], MATCH_EXTERNAL, &err);
    if (rc == 0)
        rc = set (dfs, &mapping, call->n > 1, &err);
    return rc < 0 ? tool_fail (mapping.name, &err) : 0;
}

int admin_id_remove (tool_call_t *call)
{
    dfs_error_t err = {0};
    const int rc = dfs_map_ids (tool_cluster (call), call->operands[0], DFS_ID_NONE,
                                DFS_ID_NONE, &err);

    return rc < 0 ? tool_fail (call->operands[0], &err) : 0;
}
