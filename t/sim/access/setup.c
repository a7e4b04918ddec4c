/* SPDX-License-Identifier: MPL-2.0 */
/* Creates the first state of a seed. /p has only shares, /o enforces modes, and /v is a
 * versioned bucket. Everyone manages the root until the files and keys exist. */
#include "msgs/level.h"
#include "t/sim/access/draw.h"

static const char *const dirs[] = {"/p",     "/o",   "/v",   "/p/a",   "/p/b",
                                   "/p/a/b", "/o/a", "/o/b", "/o/a/b", "/v/a"};
enum { TOPS = 3, N_DIRS = sizeof dirs / sizeof *dirs };

static void prepare_cluster (world_t *w)
{
    Dfs__OpPolicyPast *past = NEW (op_policy_past);
    Dfs__OpUserSet *admin = NEW (op_user_set);
    Dfs__OpLevel *upgrade = NEW (op_level);

    upgrade->level = LEVEL_MAX;
    must (w, LEADER, upgrade);
    past->id = 1;
    message_set (past, history_ns, 10000 * HOUR);
    must (w, LEADER, past);
    admin->user = NEW (user);
    admin->user->id = ADMIN;
    admin->user->name = world_text (w, "admin");
    message_set (admin->user, admin, true);
    must (w, LEADER, admin);
}

static void map_ids (world_t *w, char *name, uint32_t uid, uint32_t gid)
{
    Dfs__OpUserEdit *body = NEW (op_user_edit);

    body->name = name;
    body->step = DFS__USER_STEP__USER_MAP;
    message_tell (body, uid, uid);
    message_set (body, gid, gid);
    must (w, ADMIN, body);
}

static void add_user (world_t *w, unsigned id, const char *name)
{
    Dfs__OpUserEdit *body = NEW (op_user_edit);

    body->name = world_text (w, "%s", name);
    message_set (body, key, pick_bytes (w, 32));
    memset (body->key.data, (int)id, 32);
    message_set (body, for_ns, 72 * HOUR);
    must (w, ADMIN, body);
    if (id != DAN)
        map_ids (w, body->name, FIRST_UID + id - ANNA,
                 2000 + below (w, w->fixed ? 1 : 3));
}

static void add_group (world_t *w, const char *name, uint32_t gid)
{
    EACH (member, BIT (ADMIN) | (rng_next (&w->rng) & PEOPLE)) {
        Dfs__OpGroupEdit *body = NEW (op_group_edit);

        body->name = world_text (w, "%s", name);
        message_add (w->arena, body, members,
                     world_text (w, "%s", world_name (w, member)));
        must (w, ADMIN, body);
    }
    map_ids (w, world_text (w, "%s", name), 0, gid);
}

static void add_keys (world_t *w)
{
    Dfs__OpKeyEdit *mount = NEW (op_key_edit);

    mount->name = world_text (w, "mount");
    mount->has_path = true;
    ns_text (&mount->path, "/");
    message_set (mount, most, DFS__RIGHT__RIGHT_WRITE);
    message_set (mount, mount, true);
    message_set (mount, key, pick_bytes (w, 32));
    must (w, ADMIN, mount);
    for (int i = 0; i < 2 && !w->fixed; i++) {
        const char *some[GRANTS_MAX];

        for (int k = 0; k < GRANTS_MAX; k++)
            some[k] = dirs[below (w, k ? N_DIRS : TOPS)];
        Dfs__OpKeyEdit *key = new_key (w, some);
        world_apply (w, pick_member (w, PEOPLE), key);
    }
}

static void add_directory (world_t *w, const char *path, bool top)
{
    const char *file = world_text (w, "%s/f", path);
    Dfs__OpBucket *bucket = NEW (op_bucket);
    Dfs__OpSetattr *open = NEW (op_setattr);
    Dfs__OpMkdir *body = NEW (op_mkdir);
    const unsigned author = ANNA + below (w, 4);

    ns_text (&body->path, path);
    must (w, top ? ADMIN : ANNA + below (w, 4), body);
    open->path = bucket->path = body->path;
    message_set (open, mode, 0777);
    message_set (bucket, versioning, DFS__VERSIONING__VERSIONING_ENABLED);
    message_tell (bucket, object_lock, !w->script && chance (w, 20));
    if (strcmp (path, "/v") == 0)
        must (w, ADMIN, bucket);
    if (top || path[1] == 'o')
        must (w, ADMIN, top ? open : new_mode (w, path, true));
    if (w->fixed || chance (w, 20))
        return;
    must (w, author, new_file (w, file));
    if (path[1] == 'o')
        must (w, ADMIN, new_mode (w, file, false));
}

static void protect (world_t *w, const char *path, bool top)
{
    static const unsigned permissions[] = {CAN_READ,  CAN_ADD,    CAN_WRITE, CAN_WRITE,
                                           CAN_WRITE, CAN_MANAGE, CAN_MANAGE};
    Dfs__OpShare *flag = NEW (op_share);

    ns_text (&flag->path, path);
    message_tell (flag, closed, !top && chance (w, 30));
    message_tell (flag, enforce_modes,
                  top && chance (w, path[1] == 'o'   ? 100
                                    : path[1] == 'v' ? 20
                                                     : 0));
    if (flag->closed || flag->enforce_modes)
        must (w, ADMIN, flag);
    for (unsigned who = ANNA; w->fixed && who <= CLEO; who++)
        must (w, ADMIN, new_share (w, path, who, who == CLEO ? CAN_ADD : CAN_WRITE));
    for (unsigned n = w->fixed ? 0
                      : top    ? 3
                               : flag->closed + chance (w, 35);
         n > 0; n--) {
        const unsigned who = chance (w, 8) ? 0 : ANNA + below (w, MOUNT - ANNA);
        must (w, ADMIN, new_share (w, path, who, PICK (w, permissions)));
    }
}

void setup (world_t *w)
{
    const int n_dirs = w->fixed ? 2 : N_DIRS;

    prepare_cluster (w);
    add_user (w, ANNA, "anna");
    add_user (w, BEN, "ben");
    add_user (w, CLEO, "cleo");
    add_user (w, DAN, "dan");
    directory_setup (w);
    add_group (w, "staff", 2000);
    add_group (w, "team", 2001);
    must (w, ADMIN, new_share (w, "/", 0, CAN_MANAGE));
    for (int i = 0; i < n_dirs; i++)
        add_directory (w, dirs[i], i < TOPS);
    add_keys (w);
    for (int i = 0; i < n_dirs; i++)
        protect (w, dirs[i], i < TOPS);
    must (w, ADMIN,
          new_share (w, "/", 0, !w->fixed && chance (w, 10) ? 1 + below (w, 3) : 0));
    world_begin (w);
}
