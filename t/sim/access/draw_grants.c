/* SPDX-License-Identifier: MPL-2.0 */
/* Draws the operations that grant and revoke access. */
#include "msgs/posix_acl.h"
#include "msgs/public_grant.h"
#include "t/sim/access/draw.h"

static char *name_of (world_t *w, unsigned who)
{
    return world_text (w, "%s", who ? world_name (w, who) : "everyone");
}

static char *pick_user (world_t *w)
{
    return name_of (w, ANNA + below (w, 4));
}

/* --- attributes --- */

static void add_xattr (world_t *w, Dfs__OpSetattr *body, const char *name, void *value,
                       size_t len)
{
    Dfs__Xattr *xattr = message_add (w->arena, body, xattrs, NEW (xattr));

    ns_text (&xattr->name, name);
    xattr->has_value = len > 0;
    xattr->value = (ProtobufCBinaryData){len, value};
}

static void add_acl (world_t *w, Dfs__OpSetattr *body, bool directory)
{
    static const uint16_t bits[] = {0, 0, 5, 7, 7};
    struct {
        uint32_t version;
        acl_entry_t entries[6];
    } acl = {.version = 2};

    for (unsigned i = 0; i < 6; i++) {
        acl_entry_t *entry = &acl.entries[i];

        entry->tag = (uint16_t)BIT (i);
        entry->bits = (entry->tag & (TAG_OWNER | TAG_MASK) ? 7 : PICK (w, bits)) &
                      (directory ? 7 : 6);
        entry->id = entry->tag == TAG_USER    ? FIRST_UID + below (w, 3)
                    : entry->tag == TAG_GROUP ? 2000 + below (w, 2)
                                              : NO_ID;
    }
    add_xattr (w, body,
               directory && chance (w, 40) ? XATTR_ACL_DEFAULT : XATTR_ACL_ACCESS,
               arena_dup (w->arena, &acl, sizeof acl), sizeof acl);
}

Dfs__OpSetattr *new_mode (world_t *w, const char *path, bool directory)
{
    static const uint32_t files[] = {0600, 0600, 0640, 0660, 0644,
                                     0666, 0666, 0606, 0622};
    static const uint32_t dirs[] = {0700, 0750,  0770,  0755, 0777, 0777,
                                    0777, 01777, 02777, 0733, 0711, 0707};
    Dfs__OpSetattr *body = NEW (op_setattr);

    SET_PATH (body, path, path);
    if (chance (w, 25))
        add_acl (w, body, directory);
    else
        message_set (body, mode, directory ? PICK (w, dirs) : PICK (w, files));
    return body;
}

static void add_public_acl (world_t *w, Dfs__OpSetattr *body, const char *path,
                            bool directory)
{
    const char *slash = directory        ? NULL
                        : exotic (w, 50) ? strrchr (path, '/')
                                         : strchr (path + 1, '/');
    const char *object =
        slash ? world_text (w, "%.*s/%s", (int)(slash - path), path, slash) : path;
    char *value = world_text (w, "%d ID %s %s", directory ? 1 + (int)below (w, 2) : 1,
                              path, object);

    add_xattr (w, body, PUBLIC_ACL_XATTR, value, exotic (w, 10) ? 0 : strlen (value));
}

void *draw_setattr (world_t *w)
{
    const name_t *name = pick_name (w, w->now, FILES | DIRS, CHANGE);
    const bool directory = w->now->nodes[name->inode].kind == DIRECTORY;
    Dfs__OpSetattr *body = NEW (op_setattr);

    ns_text (&body->path, name->path);
    if (chance (w, w->actor > MOUNT ? 60 : 2))
        add_public_acl (w, body, name->path, directory);
    else if (exotic (w, w->actor == ADMIN ? 50 : 3))
        body->owner = pick_user (w);
    else if (exotic (w, 3))
        message_set (body, uid, FIRST_UID + below (w, 3));
    else if (exotic (w, 3))
        message_set (body, gid, 2000 + below (w, 2));
    else
        return new_mode (w, name->path, directory);
    return body;
}

/* --- the settings of directories --- */

Dfs__OpShare *new_share (world_t *w, const char *path, unsigned who,
                         unsigned permission)
{
    Dfs__OpShare *body = NEW (op_share);

    SET_PATH (body, path, path);
    body->who = name_of (w, who);
    message_tell (body, right, (Dfs__Right)permission);
    return body;
}

void *draw_share (world_t *w)
{
    const char *path = pick_path (w, w->now, DIRS, MANAGE);
    const unsigned who = chance (w, 10) ? 0 : ANNA + below (w, MOUNT - ANNA);
    Dfs__OpShare *body = NEW (op_share);

    SET_PATH (body, path, path);
    /* forgetting.c relies on the share of a deleted directory with everyone. */
    for (unsigned dir = ROOT; who && !w->script && dir < w->now->n_nodes; dir++) {
        const node_t *node = &w->now->nodes[dir];

        if (!node->exists && node->settings && node->settings->shares[who]) {
            body->who = name_of (w, who);
            message_set (body, deleted, dir);
            return body;
        }
    }
    if (chance (w, w->actor == ADMIN ? 20 : 2))
        message_set (body, enforce_modes, !exotic (w, 20));
    else if (chance (w, 35))
        message_set (body, closed, chance (w, 75));
    else
        return new_share (w, path, who, below (w, PERMISSIONS));
    return body;
}

void *draw_publish (world_t *w)
{
    Dfs__OpPublish *body = NEW (op_publish);
    Dfs__PublicGrant *grant = NEW (public_grant);

    const char *path = pick_path (w, w->now, DIRS, MANAGE);
    if (w->script && *path) /* the buckets of a gateway are the top directories */
        path = world_text (w, "/%.*s", (int)strcspn (path + 1, "/"), path + 1);
    SET_PATH (body, path, path);
    grant->actions = below (w, 2 * ANYONE_LISTS);
    ns_text (&grant->key, chance (w, 70) ? "" : "a/");
    message_set (grant, prefix, true);
    if (grant->actions) {
        body->policy = NEW (public_policy);
        ns_text (&body->policy->document, "{}");
        message_add (w->arena, body->policy, grants, grant);
        if (!w->script && chance (w, 20))
            body->author = pick_user (w);
    }
    return body;
}

void *draw_quota_set (world_t *w)
{
    Dfs__OpQuotaSet *body = NEW (op_quota_set);

    SET_PATH (body, path, pick_path (w, w->now, DIRS, MANAGE));
    message_set (body, files, 10000);
    return body;
}

/* --- keys and links --- */

static Dfs__OpKeyEdit *new_access_key (world_t *w, bool link)
{
    Dfs__OpKeyEdit *body = NEW (op_key_edit);

    body->name =
        world_text (w, link ? "download-link-%08u" : "k%u", (unsigned)w->index + 1);
    body->access = world_text (w, "%020u", (unsigned)w->index + 1);
    if (link || exotic (w, 20))
        message_set (body, expires_ns, w->fx.time + 36 * HOUR);
    return body;
}

Dfs__OpKeyEdit *new_link (world_t *w, const char *path, enum link_kind kind)
{
    Dfs__OpKeyEdit *body = new_access_key (w, true);

    body->has_path = body->has_most = true;
    ns_text (&body->path, path);
    body->link = NEW (link_terms);
    body->link->kind = kind;
    message_tell (body->link, max_bytes, kind == LINK_UPLOAD ? UINT32_MAX : 0);
    message_tell (body->link, max_files, kind == LINK_UPLOAD ? 3 : 0);
    return body;
}

/* Gives the grants of BODY the rules that check_policies expects. */
static Dfs__OpKeyEdit *with_policy (world_t *w, Dfs__OpKeyEdit *body)
{
    for (size_t i = 0; i < body->n_grants; i++)
        body->grants[i]->s3 = world_text (w, "%s", PICK (w, policy_texts));
    return body;
}

Dfs__OpKeyEdit *new_key (world_t *w, const char *const dirs[GRANTS_MAX])
{
    static const unsigned usual[] = {BIT (CREATES),     BIT (CREATES) - 1,
                                     BIT (CHANGES) - 1, BIT (MANAGES) - 1,
                                     BIT (MANAGES) - 1, BIT (VERBS) - 1};
    Dfs__OpKeyEdit *body = new_access_key (w, false);

    for (unsigned i = 0, n = below (w, GRANTS_MAX + 1); i < n; i++) {
        Dfs__KeyGrant *grant = message_add (w->arena, body, grants, NEW (key_grant));

        grant->actions =
            chance (w, 75) ? PICK (w, usual) : 1 + below (w, BIT (MANAGES) - 1);
        grant->actions |= grant->actions & BIT (LISTS) ? BIT (GETS) : 0;
        grant->path = world_text (w, "%s", dirs[i]);
        grant->prefix =
            chance (w, 15) ? world_text (w, "%c/", 'a' + below (w, 3)) : NULL;
    }
    if (body->n_grants == 0) {
        body->has_path = true;
        ns_text (&body->path, chance (w, 30) ? "/" : dirs[0]);
        message_set (body, most, (Dfs__Right)(CAN_READ + below (w, 4)));
    }
    return exotic (w, 25) ? with_policy (w, body) : body;
}

/* Gives a link to a file, or a link or a key to its folder. Then any user moves a new
 * file of any user to that name. */
static void *draw_move_to_key (world_t *w)
{
    static const uint32_t modes[] = {0600, 0600, 0604, 0640};
    const unsigned owner = w->actor = chance (w, 30) ? ADMIN : pick_member (w, PEOPLE);
    const name_t *file = pick_name (w, w->now, FILES, READ);
    const char *dir =
        world_text (w, "%.*s", (int)(file->text - file->path), file->path);
    const bool folder = chance (w, 60);
    const char *source = !folder ? world_text (w, "%sh", dir)
                         : file->path[0] && chance (w, 70)
                             ? world_text (w, "%.2s/h", file->path)
                             : pick_target (w, FILES);
    Dfs__OpRename *body = NEW (op_rename);

    world_apply (w, owner,
                 !folder          ? new_link (w, file->path, LINK_FILE)
                 : chance (w, 40) ? new_link (w, dir, LINK_FOLDER)
                                  : new_key (w, (const char *[]){dir, dir, dir}));
    const unsigned author = chance (w, 60) ? owner : pick_member (w, PEOPLE);
    Dfs__OpCommit *secret = new_file (w, source);
    message_set (secret, mode, PICK (w, modes));
    world_apply (w, author, secret);
    ns_text (&body->from, source);
    ns_text (&body->to, file->path);
    w->actor = chance (w, 30) ? author : pick_member (w, PEOPLE);
    return body;
}

static Dfs__OpKeyEdit *new_transfer (world_t *w, unsigned key, unsigned owner)
{
    Dfs__OpKeyEdit *body = NEW (op_key_edit);

    body->name = name_of (w, key);
    body->owner = name_of (w, owner);
    message_set (body, update, true);
    return body;
}

void *draw_key_edit (world_t *w)
{
    const set_t keys = w->now->subjects & ~(BIT (MOUNT + 1) - 1);
    Dfs__OpKeyEdit *body = NEW (op_key_edit);
    const char *dirs[GRANTS_MAX];

    if (exotic (w, 15))
        return draw_move_to_key (w);
    if (keys && exotic (w, 5))
        w->actor = ADMIN;
    if (keys && chance (w, w->actor == ADMIN ? 50 : 25)) {
        body->name = name_of (w, pick_member (w, keys));
        message_tell (body, update, exotic (w, 50));
        message_tell (body, remove, !body->update);
        body->owner = body->update && chance (w, 50)
                          ? name_of (w, pick_member (w, PEOPLE))
                          : NULL;
        body->has_expires_ns = body->update && !body->owner;
        return body;
    }
    if (exotic (w, 30)) {
        const enum link_kind kinds[] = {LINK_FILE, LINK_FOLDER, LINK_FOLDER,
                                        LINK_UPLOAD, LINK_UPLOAD},
                             kind = PICK (w, kinds);

        return new_link (w,
                         pick_path (w, w->now, kind == LINK_FILE ? FILES : DIRS,
                                    kind == LINK_UPLOAD ? ADD : READ),
                         kind);
    }
    const name_t *file = pick_name (w, w->now, FILES, READ);
    if (w->now->nodes[file->inode].kind == REGULAR && chance (w, 50)) {
        body = new_access_key (w, true);
        body->has_path = body->has_most = true;
        ns_text (&body->path, file->path);
        return body;
    }
    for (int i = 0; i < GRANTS_MAX; i++)
        dirs[i] = pick_path (w, w->now, DIRS, ADD);
    body = new_key (w, dirs);
    if (keys && body->n_grants && exotic (w, 30)) { /* it replaces a policy */
        body->name = name_of (w, pick_member (w, keys));
        body->has_expires_ns = false;
        message_set (body, update, true);
        return with_policy (w, body);
    }
    body->owner = exotic (w, 5) ? pick_user (w) : NULL;
    message_tell (body, mount, w->actor != ADMIN && exotic (w, 3));
    return body;
}

/* An imported key may have grants that its owner lacks. A script has no command for it.
 */
void *draw_credentials (world_t *w)
{
    Dfs__OpCredentials *body = NEW (op_credentials);
    const char *dirs[GRANTS_MAX];

    for (int i = 0; i < GRANTS_MAX; i++)
        dirs[i] = pick_path (w, w->now, DIRS, ADD);
    const Dfs__OpKeyEdit *key = new_key (w, dirs);
    if (key->n_grants == 0 || w->script)
        return body;
    body->owner = pick_user (w);
    body->principal = NEW (user);
    body->principal->name = key->name;
    body->principal->access = key->access;
    body->principal->grants = key->grants;
    body->principal->n_grants = key->n_grants;
    message_set (body->principal, secret, pick_bytes (w, 32));
    return body;
}

void *draw_limit_set (world_t *w)
{
    Dfs__OpLimitSet *body = NEW (op_limit_set);

    body->name = name_of (w, chance (w, 50) ? STAFF : 0);
    body->limit = NEW (rate_limit);
    body->links = NEW (link_limits);
    message_tell (body->links, forbidden, chance (w, 30));
    return body;
}

/* --- accounts --- */

static Dfs__OpUserEdit *new_step (world_t *w, unsigned who, Dfs__UserStep step)
{
    Dfs__OpUserEdit *body = NEW (op_user_edit);

    body->name = name_of (w, who);
    body->step = step;
    return body;
}

/* Follows the steps for a person who leaves, and skips some of them. */
static void *draw_departure (world_t *w)
{
    const unsigned leaver = ANNA + below (w, 4), successor = pick_member (w, PEOPLE);

    if (chance (w, 60))
        world_apply (w, ADMIN, new_step (w, leaver, DFS__USER_STEP__USER_DISABLE));
    EACH (key, w->now->family[leaver] & ~PEOPLE)
        world_apply (w, ADMIN, new_transfer (w, key, successor));
    for (unsigned i = 1, n = 0; i < w->now->n_names && n < 2; i++)
        if (w->now->nodes[w->now->names[i].inode].owner == leaver && chance (w, 50)) {
            Dfs__OpSetattr *chown = NEW (op_setattr);

            ns_text (&chown->path, w->now->names[i].path);
            chown->owner = name_of (w, successor);
            world_apply (w, ADMIN, chown);
            n++;
        }
    if (chance (w, 30))
        return draw_directory_edit (w);
    return new_step (w, leaver,
                     chance (w, 40) ? DFS__USER_STEP__USER_REMOVE
                                    : DFS__USER_STEP__USER_ENABLE);
}

/* Gives a person any UID, or takes the numbers of an active one. */
static void *draw_numbers (world_t *w)
{
    const unsigned user = ANNA + below (w, 4);
    Dfs__OpUserEdit *body = new_step (w, user, DFS__USER_STEP__USER_MAP);

    if (w->now->active & BIT (user)) {
        message_tell (body, uid, chance (w, 70) ? FIRST_UID + below (w, 4) : 0);
        message_tell (body, gid, body->uid ? 2000 + below (w, 3) : 0);
    } else
        body->step = DFS__USER_STEP__USER_ENABLE;
    return body;
}

void *draw_user_edit (world_t *w)
{
    const set_t keys = w->now->subjects & ~(BIT (MOUNT + 1) - 1);

    if (!w->script && chance (w, 50))
        return draw_directory_edit (w);
    if (w->actor == ADMIN && exotic (w, 30))
        return draw_departure (w);
    if (exotic (w, 30))
        return draw_numbers (w);
    if (keys && exotic (w, 10)) {
        const unsigned key = pick_member (w, keys);

        return new_step (w, key,
                         w->now->principals[key].active ? DFS__USER_STEP__USER_DISABLE
                                                        : DFS__USER_STEP__USER_ENABLE);
    }
    const set_t disabled = PEOPLE & ~w->now->active;
    const unsigned user = pick_member (w, disabled ? disabled : PEOPLE & ~BIT (ADMIN));
    Dfs__OpUserEdit *body = NEW (op_user_edit);

    body->name = name_of (w, user);
    body->step = disabled         ? DFS__USER_STEP__USER_ENABLE
                 : exotic (w, 10) ? DFS__USER_STEP__USER_REMOVE
                                  : DFS__USER_STEP__USER_DISABLE;
    if (user != DAN && chance (w, 40) &&
        (!disabled || w->now->principals[user].uid == FIRST_UID + user - ANNA)) {
        body->step = DFS__USER_STEP__USER_MAP;
        message_set (body, uid, FIRST_UID + user - ANNA);
        message_set (body, gid, 2000 + below (w, 3));
    }
    return body;
}

/* The administrator stays in each group, because an empty group would be removed. */
void *draw_group_edit (world_t *w)
{
    Dfs__OpGroupEdit *body = NEW (op_group_edit);

    body->name = name_of (w, STAFF + below (w, 2));
    message_add (w->arena, body, members, pick_user (w));
    message_tell (body, remove, chance (w, 50));
    return body;
}

/* The set-up has invited each user with a key that consists of the user's ID. */
void *draw_join (world_t *w)
{
    Dfs__OpJoin *body = NEW (op_join);

    body->invitation = pick_bytes (w, 32);
    memset (body->invitation.data, ANNA + (int)below (w, 4), 32);
    body->key = pick_bytes (w, 32);
    body->label = world_text (w, "laptop");
    return body;
}

void *draw_account (world_t *w)
{
    Dfs__OpAccount *body = NEW (op_account);

    if (!w->script && chance (w, 50))
        return draw_directory_login (w);
    body->step = DFS__ACCOUNT_STEP__ACCOUNT_INVITE;
    body->name = pick_user (w);
    message_set (body, secret, pick_bytes (w, 32));
    message_set (body, for_ns, HOUR);
    return body;
}
