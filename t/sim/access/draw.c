/* SPDX-License-Identifier: MPL-2.0 */
/* Chooses the actors, the operations and their paths. Each row of the table of
 * operations needs a macro ROW_field here, or the build fails. */
#include "t/sim/access/draw.h"

#include "broker/namespace/db/catalog.h"
#include "t/unit/broker/any_message.h"

/* --- values --- */

unsigned pick_member (world_t *w, set_t set)
{
    for (unsigned skip = below (w, (uint64_t)__builtin_popcountll (set)); skip > 0;
         skip--)
        set &= set - 1;
    return (unsigned)__builtin_ctzll (set);
}

ProtobufCBinaryData pick_bytes (world_t *w, size_t len)
{
    uint8_t *data = arena_need (w->arena, len);

    for (size_t i = 0; i < len; i++)
        data[i] = (uint8_t)rng_next (&w->rng);
    return (ProtobufCBinaryData){len, data};
}

const state_t *pick_past (world_t *w)
{
    return w->states[below (w, w->n_states)];
}

static bool is_related (const char *a, const char *b)
{
    return strncmp (a, b, strlen (a)) == 0 || strncmp (a, b, strlen (b)) == 0;
}

static bool has_changed (const world_t *w, const name_t *old)
{
    const name_t *name = model_find (w->now, old->dir, old->text);

    return !name || name->hash != old->hash;
}

const name_t *pick_name (world_t *w, const state_t *s, unsigned kinds,
                         enum action action)
{
    const name_t *chosen = s->names;
    unsigned sum = 0;

    for (const name_t *name = s->names + 1; name < s->names + s->n_names; name++) {
        unsigned weight = kinds & BIT (s->nodes[name->inode].kind) ? 40 : 1;

        weight *= name->shared[action] & BIT (w->actor) ? 6 : 1;
        weight *= w->focus && is_related (w->focus, name->path) ? 6 : 1;
        weight *= s != w->now && has_changed (w, name) ? 8 : 1;
        weight *= name->path[1] == "-oop"[w->seed % 4] ? 12 : 1; /* its favorite tree */
        weight *= name->dir == ROOT && action == REMOVE ? 1 : 6;
        if (w->forgets && name->path[1] == 't') /* the tree of forgetting.c */
            continue;
        if (below (w, sum += weight) < weight)
            chosen = name;
    }
    if (chance (w, 15))
        w->focus = chosen->path;
    return chosen;
}

static const char *pick_text (world_t *w, unsigned kinds)
{
    static const char *const files[] = {"f", "f", "g", "h", "f~"}, *const dirs[] = {
                                                                       "a", "b", "c"};

    return chance (w, kinds == DIRS    ? 97
                      : kinds == FILES ? 3
                                       : 50)
               ? PICK (w, dirs)
               : PICK (w, files);
}

const char *pick_path (world_t *w, const state_t *s, unsigned kinds, enum action action)
{
    const name_t *name = exotic (w, 12) ? pick_name (w, s, BIT (SYMLINK), READ) : NULL;

    if (name && s->nodes[name->inode].kind == SYMLINK)
        return chance (w, 30)
                   ? name->path
                   : world_text (w, "%s/%s", name->path, pick_text (w, kinds));
    return pick_name (w, s, kinds, action)->path;
}

const char *pick_target (world_t *w, unsigned kinds)
{
    if (chance (w, 30))
        return pick_path (w, chance (w, 50) ? w->now : pick_past (w), kinds, CHANGE);
    const char *dir = pick_path (w, w->now, DIRS, ADD),
               *missing = exotic (w, 5) ? "c/" : "";
    return world_text (w, "%s/%s%s", dir, missing, pick_text (w, kinds));
}

uint64_t pick_base (world_t *w, const char *path, ProtobufCBinaryData *out)
{
    const state_t *s =
        exotic (w, 10) ? (chance (w, 70) ? w->now : pick_past (w)) : NULL;

    ns_text (out, path);
    for (unsigned i = s ? s->n_names : 0; i-- > 1;) {
        const size_t len = strlen (s->names[i].path);

        if (strncmp (path, s->names[i].path, len) == 0 && strchr ("/", path[len]) &&
            chance (w, 60)) {
            ns_text (out, path + len + (path[len] == '/'));
            return s->names[i].inode;
        }
    }
    return 0;
}

/* --- operations that should not affect access --- */

static void *draw_snapshot (world_t *w)
{
    Dfs__OpSnapshot *body = NEW (op_snapshot);

    body->name = world_text (w, "x");
    return body;
}

/* This erasure ends before the first file. forgetting.c draws the others. */
static void *draw_erase (world_t *w)
{
    Dfs__OpErase *body = NEW (op_erase);

    SET_PATH (body, path, pick_path (w, w->now, ANY, READ));
    message_set (body, up_to, 1);
    return body;
}

static void *draw_policy_set (world_t *w)
{
    Dfs__OpPolicySet *body = NEW (op_policy_set);

    assert_int_equal (namespace_policy (w->fx.ns, 1, w->arena, &body->policy, NULL), 1);
    return body;
}

static void *draw_policy_remove (world_t *w)
{
    Dfs__OpPolicyRemove *body = NEW (op_policy_remove);

    body->id = 2;
    return body;
}

static void *draw_user_set (world_t *w)
{
    Dfs__OpUserSet *body = NEW (op_user_set);

    body->user = NEW (user);
    body->user->id = w->actor == LEADER ? ADMIN : w->actor;
    body->user->name = world_text (w, "admin");
    message_set (body->user, admin, true);
    return body;
}

/* Sets only the required fields. */
static void *draw_plain (world_t *w, const operation_t *row)
{
    const ProtobufCMessageDescriptor *type =
        protobuf_c_message_descriptor_get_field (&dfs__op__descriptor, row->kind)
            ->descriptor;
    ProtobufCMessage *body = any_message (w->arena, type, &(any_fields_t){0});

    for (const ProtobufCFieldDescriptor *field = type->fields;
         field < type->fields + type->n_fields; field++)
        if (field->label == PROTOBUF_C_LABEL_REPEATED)
            memset ((char *)body + field->quantifier_offset, 0, sizeof (size_t));
        else if (strcmp (field->name, "max_records") == 0)
            any_put (w->arena, body, field, (any_value_t){.number = 4096});
    return body;
}

static void *draw_member_set (world_t *w)
{
    Dfs__OpMemberSet *body = NEW (op_member_set);
    Dfs__Member **members;
    size_t n;

    assert_ok (namespace_members (w->fx.ns, w->arena, &members, &n, NULL));
    body->member = members[0];
    return body;
}

static void *draw_cluster_keys (world_t *w)
{
    Dfs__OpClusterKeys *body = NEW (op_cluster_keys);

    body->keys = NEW (cluster_keys);
    message_set (body->keys, serial, 1);
    return body;
}

static void *draw_file_server (world_t *w)
{
    Dfs__OpFileServer *body = NEW (op_file_server);

    body->name = arena_dup (w->arena, "files:/srv", sizeof "files:/srv");
    body->user = 1;
    return body;
}

static void *draw_event_queue (world_t *w)
{
    Dfs__OpEventQueue *body = NEW (op_event_queue);

    body->target = world_text (w, "hook");
    body->has_limit = chance (w, 70);
    message_tell (body, remove, !body->has_limit && chance (w, 50));
    return body;
}

/* Only the session that has staged an upload can drop it. */
static void *draw_upload_drop (world_t *w)
{
    world_apply (w, w->actor, draw_stage (w));
    Dfs__OpUploadDrop *body = NEW (op_upload_drop);

    body->upload = 1;
    return body;
}

static void *draw_offloaded (world_t *w)
{
    return fast_offload (&w->fx, w->arena);
}

/* --- the rows --- */

typedef struct row {
    enum { MOUNTS_TOO, USERS, ADMINS } senders;
    unsigned weight;
    draw_f *draw; /* NULL: draw_plain */
} row_t;

#define ROW_commit          MOUNTS_TOO, 40, draw_commit
#define ROW_stage           MOUNTS_TOO, 2, draw_stage
#define ROW_upload_drop     MOUNTS_TOO, 1, draw_upload_drop
#define ROW_write           MOUNTS_TOO, 8, draw_write
#define ROW_make            MOUNTS_TOO, 6, draw_make
#define ROW_mkdir           MOUNTS_TOO, 20, draw_mkdir
#define ROW_symlink         MOUNTS_TOO, 14, draw_symlink
#define ROW_link            MOUNTS_TOO, 16, draw_link
#define ROW_clone           USERS, 24, draw_clone
#define ROW_rename          MOUNTS_TOO, 70, draw_rename
#define ROW_rmdir           MOUNTS_TOO, 8, draw_rmdir
#define ROW_unlink          MOUNTS_TOO, 30, draw_unlink
#define ROW_setattr         MOUNTS_TOO, 50, draw_setattr
#define ROW_release         MOUNTS_TOO, 1, draw_release
#define ROW_lock            MOUNTS_TOO, 1, draw_lock
#define ROW_quota_set       USERS, 2, draw_quota_set
#define ROW_dir_key         USERS, 3, draw_dir_key
#define ROW_bucket          USERS, 5, draw_bucket
#define ROW_version_delete  USERS, 8, draw_version_delete
#define ROW_object_lock     USERS, 4, draw_object_lock
#define ROW_expire          ADMINS, 1, NULL
#define ROW_restore         USERS, 80, draw_restore
#define ROW_snapshot        ADMINS, 3, draw_snapshot
#define ROW_snapshot_remove ADMINS, 3, NULL
#define ROW_policy_past     ADMINS, 1, NULL
#define ROW_erase           ADMINS, 1, draw_erase
#define ROW_prune           ADMINS, 1, NULL
#define ROW_job_step        ADMINS, 1, NULL
#define ROW_user_edit       ADMINS, 8, draw_user_edit
#define ROW_group_edit      ADMINS, 4, draw_group_edit
#define ROW_join            USERS, 1, draw_join
#define ROW_key_edit        USERS, 20, draw_key_edit
#define ROW_credentials     ADMINS, 3, draw_credentials
#define ROW_logout          USERS, 1, NULL
#define ROW_account         ADMINS, 1, draw_account
#define ROW_share           USERS, 36, draw_share
#define ROW_publish         USERS, 10, draw_publish
#define ROW_limit_set       ADMINS, 2, draw_limit_set
#define ROW_user_set        ADMINS, 1, draw_user_set
#define ROW_session_expire  ADMINS, 1, NULL
#define ROW_seed            ADMINS, 1, NULL
#define ROW_level           ADMINS, 1, NULL
#define ROW_member_set      ADMINS, 1, draw_member_set
#define ROW_policy_set      ADMINS, 1, draw_policy_set
#define ROW_policy_remove   ADMINS, 1, draw_policy_remove
#define ROW_cluster_keys    ADMINS, 1, draw_cluster_keys
#define ROW_mute            ADMINS, 1, NULL
#define ROW_event_queue     ADMINS, 1, draw_event_queue
#define ROW_file_server     ADMINS, 1, draw_file_server
#define ROW_backup_report   ADMINS, 1, NULL
#define ROW_condemn         ADMINS, 1, NULL
#define ROW_uncondemn       ADMINS, 1, NULL
#define ROW_offloaded       ADMINS, 1, draw_offloaded
#define ROW_drop            ADMINS, 1, NULL
#define ROW_dropped         ADMINS, 1, NULL
#define ROW_forget          ADMINS, 1, NULL
#define ROW_reclaim_hold    ADMINS, 1, NULL

#define ROW(NAME, field, ...) {ROW_##field},
static const row_t rows[] = {OPERATION_TABLE (ROW)};

static unsigned pick_ordinary (world_t *w, const row_t *row)
{
    const set_t keys = w->now->subjects & ~(BIT (MOUNT + 1) - 1);

    if (row->senders != USERS && exotic (w, 8))
        return pick_member (w, CALLERS);
    return pick_member (w, keys && chance (w, 30) ? keys : PEOPLE & ~BIT (ADMIN));
}

static int send_as (world_t *w, unsigned actor, size_t i)
{
    w->actor = actor;
    void *body = rows[i].draw ? rows[i].draw (w) : draw_plain (w, &operations[i]);
    return world_apply (w, w->actor, body);
}

/* Draws operations of row I until one succeeds, but at most a few. */
static void run_row (world_t *w, size_t i)
{
    if (rows[i].senders != ADMINS) {
        for (int attempt = 0; attempt < 4; attempt++)
            if (send_as (w, chance (w, 4) ? ADMIN : pick_ordinary (w, &rows[i]), i) ==
                0)
                break;
        return;
    }
    const uint64_t index = w->index;
    if (send_as (w, pick_ordinary (w, &rows[i]), i) != DFS_EPERM && w->index > index)
        world_fail (w, "%s was not denied the operation %s", world_name (w, w->actor),
                    operations[i].name);
    send_as (w, operations[i].sender == BY_LEADER ? LEADER : ADMIN, i);
}

/* Different seeds favor different operations. */
void draw_steps (world_t *w, int n)
{
    unsigned weights[ROWS_MAX], sum = 0;

    for (size_t i = 0; i < n_operations; i++) {
        /* A replay has few seeds, which must include links and public grants. */
        const bool favored = w->script && (rows[i].draw == draw_publish ||
                                           rows[i].draw == draw_key_edit);

        sum += weights[i] = rows[i].weight << (favored ? 3 : below (w, 3));
    }
    for (; n > 0 && !w->failure[0] && w->now->n_nodes < NODES_MAX / 4; n--) {
        size_t i = 0;

        if (exotic (w, 3)) {
            w->fx.time += 25 * HOUR;
            world_apply (w, LEADER, NEW (op_session_expire));
        }
        for (unsigned dice = below (w, sum); dice >= weights[i]; i++)
            dice -= weights[i];
        run_row (w, i);
    }
}
