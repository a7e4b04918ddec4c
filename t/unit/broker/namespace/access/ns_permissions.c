/* SPDX-License-Identifier: MPL-2.0 */
/* Tests permissions. Random trees, access lists, groups and moves are compared with a
 * simple model, and NS_STEPS sets the length of that run. Further cases cover program
 * keys, gateways, access to content by digest, mirrors and remote links. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "broker/namespace/db/state.h"
#include "common/rng.h"
#include "msgs/control.pb-c.h"
#include "msgs/public_grant.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_users.h"

enum { USERS = 3, GROUPS = 2, PEOPLE = USERS + GROUPS + 1, DIRS = 24, ROUNDS = 400 };

/* Everyone, then the users, then the groups. */
static const char *const names[PEOPLE] = {"everyone", "anna",   "ben",
                                          "carl",     "family", "team"};

/* --- helpers --- */

static int group (ns_fixture_t *fx, const char *name, const char *member, bool remove)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpGroupEdit body = DFS__OP_GROUP_EDIT__INIT;
    char *members[] = {(char *)(uintptr_t)member};

    op.op_case = DFS__OP__OP_GROUP_EDIT;
    op.group_edit = &body;
    body.name = (char *)(uintptr_t)name;
    body.members = members;
    body.n_members = 1;
    set (&body, remove, remove);
    return apply_as (fx, 0, &op);
}

static int right_of (ns_fixture_t *fx, const char *path, const char *who)
{
    Dfs__Rights ask = DFS__RIGHTS__INIT;
    Dfs__RightsReply reply;

    ns_text (&ask.path, path);
    ask.who = (char *)(uintptr_t)who;
    assert_ok (namespace_rights (fx->ns, &ask, 0, fx->arena, &reply, NULL));
    return reply.has_right ? (int)reply.right : 0;
}

/* --- the model --- */

typedef struct dir {
    int parent; /* -1 for the root */
    char name[16];
    int said[PEOPLE];
    bool closed;
} dir_t;

typedef struct model {
    dir_t dirs[DIRS];
    int n;
    bool in[GROUPS][USERS];
} model_t;

static int model_right (const model_t *m, int user, int at)
{
    int most = 0;

    for (; at >= 0; at = m->dirs[at].closed ? -1 : m->dirs[at].parent)
        for (int who = 0; who < PEOPLE; who++) {
            bool counts = who == 0 || who == 1 + user ||
                          (who > USERS && m->in[who - USERS - 1][user]);
            if (counts && m->dirs[at].said[who] > most)
                most = m->dirs[at].said[who];
        }
    return most;
}

static const char *path_of (const model_t *m, int at, char out[512])
{
    char text[512];

    strcpy (out, at == 0 ? "/" : "");
    for (; at > 0; at = m->dirs[at].parent) {
        snprintf (text, sizeof text, "/%s%.400s", m->dirs[at].name, out);
        strcpy (out, text);
    }
    return out;
}

static bool is_below (const model_t *m, int at, int above)
{
    while (at >= 0 && at != above)
        at = m->dirs[at].parent;
    return at == above;
}

static void change (ns_fixture_t *fx, model_t *m, rng_t *rng)
{
    char path[512], other[512];
    int at = (int)rng_below (rng, (uint64_t)m->n), who, right;

    path_of (m, at, path);
    switch (rng_below (rng, 6)) {
    case 0:
        if (m->n == DIRS)
            break;
        m->dirs[m->n] = (dir_t){.parent = at};
        snprintf (m->dirs[m->n].name, sizeof m->dirs[m->n].name, "d%d", m->n);
        assert_ok (ns_mkdir (fx, path_of (m, m->n, other)));
        m->n++;
        break;
    case 1: {
        int to = (int)rng_below (rng, (uint64_t)m->n);
        if (at == 0 || is_below (m, to, at))
            break;
        m->dirs[at].parent = to;
        assert_ok (ns_mv (fx, path, path_of (m, at, other)));
        break;
    }
    case 2:
        if (at == 0)
            break;
        m->dirs[at].closed = !m->dirs[at].closed;
        assert_ok (make_private (fx, path, m->dirs[at].closed));
        break;
    case 3: {
        int g = (int)rng_below (rng, GROUPS), u = (int)rng_below (rng, USERS), n = 0;
        for (int i = 0; i < USERS; i++)
            n += m->in[g][i];
        if (m->in[g][u] && n == 1) /* removing the last member would delete the group */
            break;
        assert_ok (group (fx, names[1 + USERS + g], names[1 + u], m->in[g][u]));
        m->in[g][u] = !m->in[g][u];
        break;
    }
    default:
        who = (int)rng_below (rng, PEOPLE);
        right = (int)rng_below (rng, MANAGE + 1);
        assert_ok (share (fx, 0, path, names[who], right));
        m->dirs[at].said[who] = right;
    }
}

/* Returns whether directory AT, or a directory below it, is shared with USER. */
static bool model_leads (const model_t *m, int user, int at)
{
    for (int d = 0; d < m->n; d++) {
        model_t one = *m;

        one.dirs[d].closed = true; /* ignore inherited permissions */
        if (is_below (m, d, at) && model_right (&one, user, d) > 0)
            return true;
    }
    return false;
}

/* Compares the reported permissions, and the results of real attempts, with the
 * model. */
static void compare (ns_fixture_t *fx, const model_t *m, const uint32_t *ids,
                     rng_t *rng)
{
    char path[512], missing[520];

    for (int u = 0; u < USERS; u++)
        for (int at = 0; at < m->n; at++)
            assert_int_equal (right_of (fx, path_of (m, at, path), names[1 + u]),
                              model_right (m, u, at));
    for (int user = 0; user < USERS; user++)
        for (int dir = 1; dir < m->n; dir++) {
            bool sees = model_right (m, user, m->dirs[dir].parent) > 0 ||
                        model_leads (m, user, dir);
            assert_code (stat_as (fx, ids[user], path_of (m, dir, path)),
                         sees ? DFS_OK : DFS_EPERM);
        }
    int u = (int)rng_below (rng, USERS), at = (int)rng_below (rng, (uint64_t)m->n);
    int right = model_right (m, u, at);
    snprintf (missing, sizeof missing, "%s/nothing", path_of (m, at, path));
    assert_code (stat_as (fx, ids[u], missing), right ? DFS_ENOENT : DFS_EPERM);
    assert_code (share (fx, ids[u], path, "everyone", m->dirs[at].said[0]),
                 right == MANAGE ? DFS_OK : DFS_EPERM);
}

static void as_a_plain_model (void **state)
{
    ns_fixture_t *fx = *state;
    model_t m = {.n = 1, .dirs = {{.parent = -1}}};
    uint32_t ids[USERS];
    rng_t rng;

    rng_seed (&rng, seeds_single (7));
    for (int u = 0; u < USERS; u++)
        ids[u] = add_user (fx, names[1 + u]);
    for (int g = 0; g < GROUPS; g++) {
        m.in[g][g] = true;
        assert_ok (group (fx, names[1 + USERS + g], names[1 + g], false));
    }
    for (uint64_t i = seeds_setting ("NS_STEPS", ROUNDS); i > 0; i--) {
        change (fx, &m, &rng);
        if (i % 4 == 0)
            compare (fx, &m, ids, &rng);
        arena_reset (fx->arena);
    }
}

/* The add permission lets users change their own files for one day, but no older
 * files. */
static void add_destroys_nothing_old (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t nas = add_user (fx, "nas");

    assert_ok (ns_mkdir (fx, "/b"));
    assert_ok (share (fx, 0, "/b", "nas", ADD));
    Dfs__Op op = DFS__OP__INIT;
    op.op_case = DFS__OP__OP_COMMIT;
    op.commit = ns_commit_op (fx, "ci", "/b/lock", "1");
    assert_ok (apply_as (fx, nas, &op));
    op.commit = ns_commit_op (fx, "ri", "/b/lock", "2");
    assert_ok (apply_as (fx, nas, &op));
    fx->time += 25 * 3600 * SECOND;
    assert_code (apply_as (fx, nas, &op), DFS_EPERM);
    op.commit = ns_commit_op (fx, "ci", "/b/more", "1");
    assert_ok (apply_as (fx, nas, &op));
}

/* Creates a program key and returns its user ID. ACCESS is the ID of its access key, or
 * NULL for a public key. WANT is the expected code. */
static uint32_t add_program (ns_fixture_t *fx, uint32_t owner, const char *name,
                             const char *access, const char *dir, int most, int want)
{
    static uint8_t key[32];
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpKeyEdit body = DFS__OP_KEY_EDIT__INIT;
    Dfs__User **users;
    size_t n;

    key[0]++;
    op.op_case = DFS__OP__OP_KEY_EDIT;
    op.key_edit = &body;
    body.name = (char *)(uintptr_t)name;
    body.has_path = true;
    ns_text (&body.path, dir);
    set (&body, most, (Dfs__Right)most);
    body.access = (char *)(uintptr_t)access;
    body.has_key = !access;
    body.key = (ProtobufCBinaryData){sizeof key, key};
    assert_code (apply_as (fx, owner, &op), want);
    assert_ok (namespace_users (fx->ns, fx->arena, &users, &n, NULL));
    return users[n - 1]->id;
}

/* Checks which users can read everything, both one by one and in a batch. WANT has an
 * 'x' for each such user. */
static void compare_readers (ns_fixture_t *fx, const char *want)
{
    Dfs__User **users;
    bool all[16];
    size_t n;

    assert_ok (namespace_users (fx->ns, fx->arena, &users, &n, NULL));
    assert_int_equal (n, strlen (want));
    namespace_read_all (fx->ns, users, n, all);
    for (size_t i = 0; i < n; i++) {
        assert_int_equal (all[i], want[i] == 'x');
        assert_int_equal (namespace_reads_all (fx->ns, users[i]->id), all[i]);
    }
}

static void all_readers_are_found_at_once (void **state)
{
    ns_fixture_t *fx = *state; /* has an administrator */

    uint32_t anna = add_user (fx, "anna");
    add_user (fx, "ben");
    add_gateway (fx, "gate");
    assert_ok (group (fx, "team", "anna", false));
    assert_ok (ns_mkdir (fx, "/d"));
    compare_readers (fx, "x----");
    assert_ok (share (fx, 0, "/", "team", READ));
    add_program (fx, anna, "whole", NULL, "/", READ, DFS_OK);
    add_program (fx, anna, "part", NULL, "/d", READ, DFS_OK);
    compare_readers (fx, "xx--xx-");
    assert_ok (share (fx, 0, "/", "everyone", READ));
    compare_readers (fx, "xxx-xx-");
    assert_ok (make_private (fx, "/d", true));
    compare_readers (fx, "x------");
}

/* Queries the permission of an access key, as a gateway does once a second. */
static int access_right (ns_fixture_t *fx, uint32_t gate)
{
    static const uint8_t key[32];
    Dfs__UsersReply reply;

    assert_ok (namespace_access (fx->ns, "DFS00000000000000000", key, gate, 4,
                                 fx->arena, &reply, NULL));
    return reply.has_right ? (int)reply.right : 0;
}

/* The permission that holds throughout a key's directory is cached until it may have
 * changed. */
static void rights_of_keys_are_kept (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t gate = add_gateway (fx, "gate"), anna = add_user (fx, "anna");

    assert_ok (ns_mkdir (fx, "/a"));
    assert_ok (ns_mkdir (fx, "/own"));
    assert_ok (share (fx, 0, "/a", "anna", WRITE));
    uint32_t s3 =
        add_program (fx, anna, "s3", "DFS00000000000000000", "/a", WRITE, DFS_OK);
    assert_int_equal (access_right (fx, gate), WRITE);
    least_t *kept = &fx->ns->ways[s3 % WAYS_KEPT].least;
    assert_int_equal (kept->user, s3);
    kept->right = ADD; /* a wrong value reveals whether the cache is used */
    assert_ok (ns_put (fx, "ci", "/a/f", "1"));
    assert_int_equal (access_right (fx, gate), ADD);
    assert_ok (make_private (fx, "/own", true));
    assert_int_equal (access_right (fx, gate), WRITE);
    assert_ok (ns_mv (fx, "/own", "/a/own"));
    assert_int_equal (access_right (fx, gate), 0);
    assert_ok (ns_mv (fx, "/a/own", "/own"));
    assert_int_equal (access_right (fx, gate), WRITE);
    assert_ok (share (fx, 0, "/a", "anna", READ));
    assert_int_equal (access_right (fx, gate), READ);
}

/* Returns the CPU time in microseconds of a listing by USER. */
static uint64_t list_as (ns_fixture_t *fx, namespace_reader_t *reader, uint32_t user)
{
    struct timespec from, to;
    Dfs__List ask = DFS__LIST__INIT;
    Dfs__Listing *listing;

    ns_text (&ask.path, "/");
    ask.limit = 1;
    namespace_reader_ask_as (reader, user);
    clock_gettime (CLOCK_PROCESS_CPUTIME_ID, &from);
    assert_ok (namespace_list (reader, &ask, fx->arena, &listing, NULL));
    clock_gettime (CLOCK_PROCESS_CPUTIME_ID, &to);
    assert_int_equal (listing->n_entries, 1);
    return (uint64_t)(to.tv_sec - from.tv_sec) * 1000000 +
           (uint64_t)(to.tv_nsec / 1000) - (uint64_t)(from.tv_nsec / 1000);
}

/* All shares are scanned once after a change, not by every listing. */
static void listings_do_not_look_through_all_shares (void **state)
{
    enum { SHARES = 4000, ROUNDS_LISTED = 30 };
    uint64_t first = 0, second = 0;
    ns_fixture_t *fx = *state;
    uint32_t anna = add_user (fx, "anna");
    char path[16];

    add_user (fx, "ben");
    for (int i = 0; i < SHARES; i++) {
        snprintf (path, sizeof path, "/d%04d", i);
        assert_ok (ns_mkdir (fx, path));
        assert_ok (share (fx, 0, path, i ? "ben" : "anna", READ));
        arena_reset (fx->arena);
    }
    namespace_reader_t *reader = namespace_reader_new (fx->ns, NULL);
    for (int i = 0; i < ROUNDS_LISTED; i++) {
        snprintf (path, sizeof path, "/x%d", i);
        assert_ok (ns_mkdir (fx, path));
        assert_ok (namespace_commit (fx->ns, NULL));
        first += list_as (fx, reader, anna);
        second += list_as (fx, reader, anna);
        arena_reset (fx->arena);
    }
    namespace_reader_destroy (&reader);
    assert_true (3 * second < first);
}

/* A program key has its owner's permissions, limited to the key's maximum and
 * directory. */
static void programs_do_less_than_their_owners (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t anna = add_user (fx, "anna");
    char name[32];

    assert_ok (ns_mkdir (fx, "/a"));
    assert_ok (ns_mkdir (fx, "/a/b"));
    assert_ok (ns_mkdir (fx, "/a/b/c"));
    for (int has = 0; has <= MANAGE; has++)
        for (int most = READ; most <= WRITE; most++) {
            snprintf (name, sizeof name, "p%d%d", has, most);
            assert_ok (share (fx, 0, "/a", "anna", has));
            uint32_t id = add_program (fx, anna, name, NULL, "/a/b", most,
                                       has < most ? DFS_EPERM : DFS_OK);
            if (has < most)
                continue;
            assert_int_equal (right_of (fx, "/a/b/c", name), most);
            assert_int_equal (right_of (fx, "/a", name), 0);
            assert_code (stat_as (fx, id, "/a/b/no"), DFS_ENOENT);
            assert_code (stat_as (fx, id, "/a/no"), DFS_EPERM);
            assert_ok (stat_as (fx, id, "/a")); /* on the way to its directory */
            assert_ok (share (fx, 0, "/a", "anna", READ));
            assert_int_equal (right_of (fx, "/a/b", name), READ);
            assert_ok (share (fx, 0, "/a", "anna", 0));
            assert_code (stat_as (fx, id, "/a/b"), DFS_EPERM);
            assert_code (share (fx, 0, "/a", name, READ), DFS_EINVAL);
            add_program (fx, id, "more", NULL, "/a/b", READ, DFS_EPERM);
        }
    arena_reset (fx->arena);
}

/* A user who could obtain the secret of an access key can act for its program. The
 * program's permissions then apply, and new files belong to its owner. A gateway can
 * also act for users whose login the brokers have verified. */
static void gateways_speak_for_programs (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t gate = add_gateway (fx, "gate"), anna = add_user (fx, "anna");
    uint32_t ben = add_user (fx, "ben"), old = add_somebody (fx, "old", true);
    Dfs__Op op = DFS__OP__INIT;

    assert_ok (ns_mkdir (fx, "/a"));
    assert_ok (ns_mkdir (fx, "/b"));
    assert_ok (ns_put (fx, "ci", "/b/part", "1"));
    assert_ok (share (fx, 0, "/", "anna", WRITE));
    assert_ok (share (fx, 0, "/", "ben", WRITE));
    uint32_t s3 =
        add_program (fx, anna, "s3", "DFS00000000000000000", "/a", ADD, DFS_OK);
    uint32_t nas = add_program (fx, anna, "nas", NULL, "/a", ADD, DFS_OK);

    op.op_case = DFS__OP__OP_COMMIT;
    /* the gateway can read this content */
    op.commit = ns_commit_op (fx, "cr", "/a/f", "1");
    assert_ok (apply_for (fx, gate, s3, &op));
    assert_string_equal (ns_stat (fx, "/a/f")->owner, "anna");
    assert_code (apply_for (fx, ben, s3, &op), DFS_EPERM);
    assert_code (apply_for (fx, gate, nas, &op), DFS_EPERM);
    assert_code (apply_for (fx, gate, gate, &op), DFS_EPERM);
    assert_code (apply_for (fx, ben, anna, &op), DFS_EPERM);
    assert_code (apply_for (fx, gate, 999, &op), DFS_EPERM);
    op.commit = ns_commit_op (fx, "c", "/a/web", "1");
    assert_ok (apply_for (fx, gate, ben, &op));
    assert_string_equal (ns_stat (fx, "/a/web")->owner, "ben");
    op.commit = ns_commit_op (fx, "cr", "/a/f", "1");
    fx->time += 25 * 3600 * SECOND;
    assert_code (apply_for (fx, gate, s3, &op), DFS_EPERM);
    op.commit = ns_commit_op (fx, "cri", "/b/f", "1");
    assert_code (apply_for (fx, gate, s3, &op), DFS_EPERM);
    assert_code (apply_for (fx, gate, 0, &op), DFS_EPERM);
    assert_ok (apply_for (fx, old, 0, &op)); /* gateways used to be administrators */
    assert_string_equal (ns_stat (fx, "/b/f")->owner, "old");
    op.commit = ns_commit_op (fx, "cri", "/a/g", "1");
    assert_ok (apply_for (fx, anna, s3, &op));
}

/* A gateway lacks even the permissions of "everyone", so a compromised gateway has no
 * access of its own. */
static void gateways_may_nothing_by_themselves (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t gate = add_gateway (fx, "gate"), anna = add_user (fx, "anna");
    Dfs__Op op = DFS__OP__INIT;

    assert_ok (ns_mkdir (fx, "/a"));
    assert_ok (share (fx, 0, "/", "everyone", WRITE));
    assert_ok (stat_as (fx, anna, "/a"));
    assert_code (stat_as (fx, gate, "/a"), DFS_EPERM);
    assert_code (share (fx, 0, "/", "gate", MANAGE), DFS_EINVAL);
    op.op_case = DFS__OP__OP_COMMIT;
    op.commit = ns_commit_op (fx, "ci", "/a/f", "1");
    assert_code (apply_as (fx, gate, &op), DFS_EPERM);
    assert_ok (apply_as (fx, anna, &op));
    add_program (fx, gate, "more", NULL, "/a", READ, DFS_EPERM);
}

static int make_dir (ns_fixture_t *fx, uint32_t gate, uint32_t who, const char *path)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpMkdir body = DFS__OP_MKDIR__INIT;

    op.op_case = DFS__OP__OP_MKDIR;
    op.mkdir = &body;
    ns_text (&body.path, path);
    set (&body, parents, true);
    return apply_for (fx, gate, who, &op);
}

static int remove_tree (ns_fixture_t *fx, uint32_t gate, uint32_t who, const char *path)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpUnlink body = DFS__OP_UNLINK__INIT;

    op.op_case = DFS__OP__OP_UNLINK;
    op.unlink = &body;
    ns_text (&body.path, path);
    set (&body, recursive, true);
    return apply_for (fx, gate, who, &op);
}

static int put_object (ns_fixture_t *fx, uint32_t gate, uint32_t who, const char *path)
{
    Dfs__Op op = DFS__OP__INIT;

    op.op_case = DFS__OP__OP_COMMIT;
    op.commit = ns_commit_op (fx, "ci", path, "1");
    set (op.commit, object, true);
    return apply_for (fx, gate, who, &op);
}

/* These requests skip the approval, as if the namespace had changed after it. */
static void public_grants_bind_each_change (void **state)
{
    ns_fixture_t *fx = *state;
    const uint32_t gate = add_gateway (fx, "gate"), anna = add_user (fx, "anna"),
                   anonymous = anna + 1;
    Dfs__PublicGrant grant = DFS__PUBLIC_GRANT__INIT, *grants = &grant;
    Dfs__PublicPolicy policy = DFS__PUBLIC_POLICY__INIT;
    Dfs__OpPublish body = DFS__OP_PUBLISH__INIT;
    Dfs__Op op = DFS__OP__INIT;

    assert_ok (ns_mkdir (fx, "/a"));
    assert_ok (ns_mkdir (fx, "/b"));
    assert_ok (share (fx, 0, "/", "anna", MANAGE));
    grant.actions = PUBLIC_PUT;
    ns_text (&grant.key, "in/");
    set (&grant, prefix, true);
    policy.grants = &grants;
    policy.n_grants = 1;
    ns_text (&policy.document, "{}");
    ns_text (&body.path, "/a");
    body.policy = &policy;
    op.op_case = DFS__OP__OP_PUBLISH;
    op.publish = &body;
    body.author = (char[]){"anna"}; /* only an administrator names the author */
    assert_code (apply_as (fx, anna, &op), DFS_EPERM);
    body.author = (char[]){"gate"};
    assert_code (apply_as (fx, 0, &op), DFS_ENOENT);
    body.author = NULL;
    assert_ok (apply_as (fx, anna, &op));
    assert_code (apply_for (fx, gate, anonymous, &op), DFS_EPERM);

    assert_ok (put_object (fx, gate, anonymous, "/a//in/1"));
    assert_code (put_object (fx, gate, anonymous, "/a//out"), DFS_EPERM);
    assert_code (put_object (fx, gate, anonymous, "/a//in/%="), DFS_EPERM);
    assert_code (put_object (fx, gate, anonymous, "/b//in/1"), DFS_EPERM);
    assert_code (remove_tree (fx, gate, anonymous, "/a//in/1"), DFS_EPERM);
    assert_code (stat_as (fx, anonymous, "/b"), DFS_EPERM);
    assert_ok (ns_symlink (fx, "..", "/a/in/up"));
    assert_code (put_object (fx, gate, anonymous, "/a//in/up/out"), DFS_EPERM);
    assert_code (stat_as (fx, anonymous, "/a//in/up/in"), DFS_EPERM);

    assert_ok (share (fx, 0, "/", "anna", READ));
    assert_code (put_object (fx, gate, anonymous, "/a//in/2"), DFS_EPERM);
    assert_ok (stat_as (fx, anonymous, "/a//in/1"));
    body.policy = NULL;
    assert_ok (apply_as (fx, 0, &op));
    assert_code (stat_as (fx, anonymous, "/a//in/1"), DFS_EPERM);
}

/* Multipart uploads are stored outside a key's directory. A key for another directory
 * cannot access them, but any key may remove an upload that has been idle for a week.
 */
static void uploads_in_parts_are_their_programs (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t gate = add_gateway (fx, "gate"), anna = add_user (fx, "anna");
    Dfs__Op op = DFS__OP__INIT;

    assert_ok (ns_mkdir (fx, "/a"));
    assert_ok (share (fx, 0, "/a", "anna", WRITE));
    uint32_t s3 =
        add_program (fx, anna, "s3", "DFS00000000000000000", "/a", ADD, DFS_OK);
    assert_ok (ns_mkdir (fx, "/a/b"));
    uint32_t other =
        add_program (fx, anna, "other", "DFS00000000000000001", "/a/b", WRITE, DFS_OK);
    uint32_t second =
        add_program (fx, anna, "second", "DFS00000000000000002", "/a", WRITE, DFS_OK);
    uint32_t adder =
        add_program (fx, anna, "adder", "DFS00000000000000003", "/a", ADD, DFS_OK);
    uint32_t nas = add_program (fx, anna, "nas", NULL, "/a", WRITE, DFS_OK);

    assert_code (make_dir (fx, gate, s3, "/.dfs/uploads/1"), DFS_EPERM);
    assert_ok (make_dir (fx, gate, s3, "/.dfs/uploads"));
    assert_ok (make_dir (fx, gate, s3, "/.dfs/uploads/1"));
    assert_code (make_dir (fx, gate, s3, "/.dfs/more"), DFS_EPERM);
    assert_code (make_dir (fx, gate, anna, "/.dfs/uploads/2"), DFS_EPERM);
    assert_code (stat_as (fx, nas, "/.dfs/uploads/1"), DFS_EPERM);
    op.op_case = DFS__OP__OP_COMMIT;
    op.commit = ns_commit_op (fx, "ci", "/.dfs/uploads/1/00001", "1");
    assert_code (apply_for (fx, gate, other, &op), DFS_EPERM);
    assert_ok (apply_for (fx, gate, s3, &op));
    assert_string_equal (ns_stat (fx, "/.dfs/uploads/1/00001")->owner, "anna");
    assert_ok (stat_as (fx, s3, "/.dfs/uploads/1/00001"));
    assert_ok (stat_as (fx, second, "/.dfs/uploads/1/00001"));
    assert_code (stat_as (fx, adder, "/.dfs/uploads/1/00001"), DFS_EPERM);
    assert_code (stat_as (fx, other, "/.dfs/uploads/1/00001"), DFS_EPERM);
    assert_code (remove_tree (fx, gate, other, "/.dfs/uploads/1"), DFS_EPERM);
    fx->time += 8 * 24 * 3600 * SECOND;
    assert_code (remove_tree (fx, gate, other, "/.dfs/uploads"), DFS_EPERM);
    assert_ok (remove_tree (fx, gate, other, "/.dfs/uploads/1"));
    assert_code (stat_as (fx, anna, "/.dfs/uploads/1"), DFS_EPERM);
    assert_ok (make_dir (fx, gate, s3, "/.dfs/uploads/3"));
    fx->time += 25 * 3600 * SECOND;
    assert_ok (remove_tree (fx, gate, s3, "/.dfs/uploads/3"));
}

/* Knowing the digest of inline content does not give access to that content. */
static void digests_are_no_keys (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t anna = add_user (fx, "anna");
    Dfs__Op op = DFS__OP__INIT;

    assert_ok (ns_mkdir (fx, "/own"));
    assert_ok (ns_put (fx, "ci", "/secret", "1"));
    assert_ok (share (fx, 0, "/own", "anna", WRITE));
    op.op_case = DFS__OP__OP_COMMIT;
    op.commit = ns_commit_op (fx, "c", "/own/mine", "1");
    assert_code (apply_as (fx, anna, &op), DFS_EMISSING);
    /* content that is not stored */
    op.commit = ns_commit_op (fx, "c", "/own/mine", "2");
    assert_code (apply_as (fx, anna, &op), DFS_EMISSING);
    op.commit = ns_commit_op (fx, "ci", "/own/mine", "1");
    assert_ok (apply_as (fx, anna, &op));
}

static int say_home (ns_fixture_t *fx, uint32_t user, const char *path,
                     const char *home)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpShare body = DFS__OP_SHARE__INIT;

    op.op_case = DFS__OP__OP_SHARE;
    op.share = &body;
    ns_text (&body.path, path);
    body.home = (char *)(uintptr_t)home;
    return apply_as (fx, user, &op);
}

static int put_as (ns_fixture_t *fx, uint32_t user, const char *path)
{
    Dfs__Op op = DFS__OP__INIT;

    op.op_case = DFS__OP__OP_COMMIT;
    op.commit = ns_commit_op (fx, "cri", path, "1");
    return apply_as (fx, user, &op);
}

static int remove_as (ns_fixture_t *fx, uint32_t user, const char *path)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpUnlink body = DFS__OP_UNLINK__INIT;

    op.op_case = DFS__OP__OP_UNLINK;
    op.unlink = &body;
    ns_text (&body.path, path);
    set (&body, recursive, true);
    return apply_as (fx, user, &op);
}

/* A mirror is read-only for everyone but its link user, even for administrators. */
static void what_has_its_home_elsewhere_is_changed_there (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t link = add_somebody (fx, "link", true),
             eve = add_somebody (fx, "eve", true);
    uint32_t ben = add_user (fx, "ben");

    assert_ok (ns_mkdir (fx, "/d"));
    assert_ok (ns_mkdir (fx, "/d/deep"));
    assert_ok (share (fx, 0, "/", "ben", MANAGE));
    assert_code (say_home (fx, ben, "/d", "a:/d"), DFS_EPERM);
    assert_ok (say_home (fx, link, "/d", "a:/d"));
    assert_ok (say_home (fx, link, "/d", "a:/d"));
    assert_ok (put_as (fx, link, "/d/deep/f"));
    for (int i = 0; i < 2; i++) {
        uint32_t user = i ? eve : ben;
        assert_code (put_as (fx, user, "/d/deep/f"), DFS_EROFS);
        assert_code (put_as (fx, user, "/d/new"), DFS_EROFS);
        assert_code (remove_as (fx, user, "/d/deep/f"), DFS_EROFS);
        assert_code (remove_as (fx, user, "/d"), DFS_EROFS);
        assert_ok (put_as (fx, user, "/elsewhere"));
    }
    assert_ok (say_home (fx, eve, "/d", ""));
    assert_ok (put_as (fx, ben, "/d/new"));
}

static int make_leading (ns_fixture_t *fx, uint32_t user, const char *path,
                         const char *target)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpMake body = DFS__OP_MAKE__INIT;

    op.op_case = DFS__OP__OP_MAKE;
    op.make = &body;
    ns_text (&body.path, path);
    body.type = DFS__FILE_TYPE__FILE_SYMLINK;
    body.has_target = true;
    ns_text (&body.target, target);
    set (&body, elsewhere, true);
    return apply_as (fx, user, &op);
}

/* The other cluster checks permissions beyond a remote link. A user who can read the
 * link's directory is redirected there for every operation. */
static void what_is_elsewhere_is_asked_there (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t ben = add_user (fx, "ben"), eve = add_user (fx, "eve");

    assert_ok (ns_mkdir (fx, "/d"));
    assert_ok (share (fx, 0, "/d", "ben", READ));
    assert_false (namespace_leads (fx->ns));
    assert_code (make_leading (fx, ben, "/d/plant", "b:/plant"), DFS_EPERM);
    assert_code (make_leading (fx, 0, "/d/plant", "b:plant"), DFS_EINVAL);
    assert_code (make_leading (fx, 0, "/d/plant", "/a:/plant"), DFS_EINVAL);
    assert_code (make_leading (fx, 0, "/d/plant", ":/plant"), DFS_EINVAL);
    assert_false (namespace_leads (fx->ns));
    assert_ok (make_leading (fx, 0, "/d/plant", "b:/plant"));
    assert_true (namespace_leads (fx->ns));
    assert_true (ns_stat (fx, "/d/plant")->elsewhere);
    assert_ok (ns_mv (fx, "/d/plant", "/d/works"));
    for (int i = 0; i < 2; i++) {
        uint32_t user = i ? ben : 0;
        assert_code (stat_as (fx, user, "/d/works/x"), DFS_EELSEWHERE);
        assert_code (put_as (fx, user, "/d/works/x"), DFS_EELSEWHERE);
        assert_code (put_as (fx, user, "/d/works/a/b"), DFS_EELSEWHERE);
        assert_code (remove_as (fx, user, "/d/works/x"), DFS_EELSEWHERE);
    }
    assert_code (stat_as (fx, eve, "/d/works/x"), DFS_EPERM);
    assert_code (remove_as (fx, ben, "/d/works"), DFS_EPERM);
    ns_reopen (fx, false);
    assert_true (namespace_leads (fx->ns));
    assert_ok (ns_symlink (fx, "b:/plant", "/plain"));
    assert_code (ns_stat_code (fx, "/plain/x"), DFS_ENOENT);
    assert_ok (ns_rm (fx, "/d/works"));
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown (as_a_plain_model, ns_setup, ns_teardown),
        cmocka_unit_test_setup_teardown (add_destroys_nothing_old, ns_setup,
                                         ns_teardown),
        cmocka_unit_test_setup_teardown (programs_do_less_than_their_owners, ns_setup,
                                         ns_teardown),
        cmocka_unit_test_setup_teardown (gateways_speak_for_programs, ns_setup,
                                         ns_teardown),
        cmocka_unit_test_setup_teardown (gateways_may_nothing_by_themselves, ns_setup,
                                         ns_teardown),
        cmocka_unit_test_setup_teardown (uploads_in_parts_are_their_programs, ns_setup,
                                         ns_teardown),
        cmocka_unit_test_setup_teardown (public_grants_bind_each_change, ns_setup,
                                         ns_teardown),
        cmocka_unit_test_setup_teardown (all_readers_are_found_at_once, ns_setup,
                                         ns_teardown),
        cmocka_unit_test_setup_teardown (rights_of_keys_are_kept, ns_setup,
                                         ns_teardown),
        cmocka_unit_test_setup_teardown (listings_do_not_look_through_all_shares,
                                         ns_setup, ns_teardown),
        cmocka_unit_test_setup_teardown (digests_are_no_keys, ns_setup, ns_teardown),
        cmocka_unit_test_setup_teardown (what_has_its_home_elsewhere_is_changed_there,
                                         ns_setup, ns_teardown),
        cmocka_unit_test_setup_teardown (what_is_elsewhere_is_asked_there, ns_setup,
                                         ns_teardown),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("ns_rights", tests, NULL, NULL);
}
