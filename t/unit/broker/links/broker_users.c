/* SPDX-License-Identifier: MPL-2.0 */
/* Tests a running broker's authentication of users and gateways, and that log entries
 * record the requesting user. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "broker/journal/log/wal.h"
#include "common/clock.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/units.h"
#include "msgs/auth/account.h"
#include "msgs/auth/token.h"
#include "msgs/message.h"
#include "t/unit/broker/broker_rig.h"

#include <cmocka.h> /* last, because its fail () macro conflicts with ours */

#define OTHER 2 /* the ID of the user "other", who is second by name */

static int hello_of (peer_t *peer, const char *name)
{
    return peer_hello_code (peer, peer->rig->cluster->id, ENVELOPE_VERSION,
                            DFS__ROLE__ROLE_CLIENT, name, 0);
}

static peer_t *other_user (rig_t *rig)
{
    peer_t *peer = peer_new (rig, "user", "other");

    assert_int_equal (hello_of (peer, "other"), 0);
    return peer;
}

static void ask_admin (peer_t *peer, Dfs__Admin *ask)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;

    env.body_case = DFS__ENVELOPE__BODY_ADMIN;
    env.admin = ask;
    const Dfs__Envelope *answer = peer_ask (peer, &env);
    if (answer->status)
        fail_msg ("%s", answer->status->text);
    assert_int_equal (answer->body_case, DFS__ENVELOPE__BODY_ADMIN_REPLY);
}

/* Returns the number of log entries of KIND, and asserts that USER requested each. USER
 * 0 is the broker itself. */
static size_t asked_by (const rig_t *rig, Dfs__Op__OpCase kind, uint32_t user)
{
    wal_entries_t read;
    dfs_error_t err;
    char dir[300];
    size_t n = 0;

    snprintf (dir, sizeof dir, "%s/data/b1/journal", rig->dir);
    wal_t *wal = wal_open (
        &(wal_config_t){.dir = dir, .segment_size = 1 << 20, .exists = true}, &err);
    if (!wal)
        fail_msg ("%s", err.text);
    assert_int_equal (
        wal_read (wal, wal_first (wal), wal_last (wal), SIZE_MAX, &read, &err), 0);
    for (size_t i = 0; i < read.n; i++) {
        const wal_entry_t *e = &read.entries[i];
        if (e->type != RECORD_COMMAND || e->len == 0)
            continue;
        Dfs__Entry *entry = dfs__entry__unpack (NULL, e->len, e->data);
        assert_non_null (entry);
        if (entry->op->op_case == kind) {
            assert_int_equal (entry->has_user ? entry->user : 0, user);
            n++;
        }
        dfs__entry__free_unpacked (entry, NULL);
    }
    wal_entries_free (&read);
    wal_close (&wal);
    return n;
}

static void log_says_who_asked (void **state)
{
    rig_t *rig = rig_new (true, 1, 1);
    Dfs__Admin ask = DFS__ADMIN__INIT;
    Dfs__Policy policy = DFS__POLICY__INIT;
    char name[] = "cold", worker[] = "w1";

    (void)state;
    rig_start (rig);
    peer_t *peer = other_user (rig);
    policy.name = name;
    policy.replicas = policy.min_replicas = 1;
    policy.chunk_size = 64 << 20;
    ask.policy = &policy;
    ask.action = DFS__ADMIN_ACTION__ADMIN_POLICY_SET;
    ask_admin (peer, &ask);
    ask.policy = NULL;
    ask.worker = worker;
    ask.action = DFS__ADMIN_ACTION__ADMIN_DRAIN;
    ask_admin (peer, &ask);
    ask.worker = NULL;
    ask.action = DFS__ADMIN_ACTION__ADMIN_RECLAIM_UNDO;
    ask_admin (peer, &ask);
    ask.action = DFS__ADMIN_ACTION__ADMIN_RECLAIM_RESUME;
    ask_admin (peer, &ask);
    peer_destroy (&peer);
    rig_stop (rig, SIGTERM);
    assert_int_equal (asked_by (rig, DFS__OP__OP_POLICY_SET, OTHER), 1);
    assert_int_equal (asked_by (rig, DFS__OP__OP_MEMBER_SET, OTHER), 1);
    assert_int_equal (asked_by (rig, DFS__OP__OP_UNCONDEMN, OTHER), 1);
    assert_int_equal (asked_by (rig, DFS__OP__OP_RECLAIM_HOLD, OTHER), 2);
    assert_int_equal (asked_by (rig, DFS__OP__OP_SEED, 0), 1);
    rig_destroy (&rig);
}

static void key_path (const rig_t *rig, const char *suffix, char path[400])
{
    snprintf (path, 400, "%s/keys/user-other%s", rig->dir, suffix);
}

/* Makes the broker reload its keys, and waits until it has done so N times in total. */
static void reread (rig_t *rig, unsigned n)
{
    uint64_t end = clock_mono () + RIG_WAIT_MS * MS;

    assert_int_equal (kill (rig->pid, SIGHUP), 0);
    while (rig_count (rig, " reloaded ") < n && clock_mono () < end)
        usleep (5000);
    assert_int_equal (rig_count (rig, " reloaded "), n);
}

/* Connects with the key file of user NAME, and returns the result of the hello. */
static int hello_anew (rig_t *rig, const char *name)
{
    peer_t *peer = peer_new (rig, "user", name);
    int code = hello_of (peer, name);

    peer_destroy (&peer);
    return code;
}

/* From format level 2 on, the log defines the users. Adding or removing a key file has
 * no effect. */
static void files_count_no_more (void **state)
{
    rig_t *rig = rig_new (true, 1, 1);
    char path[400];
    keypair_t pair;
    dfs_error_t err;

    (void)state;
    rig_start (rig);
    peer_t *other = other_user (rig);
    key_path (rig, "", path);
    assert_int_equal (unlink (path), 0);
    assert_int_equal (keys_generate (&pair), 0);
    assert_int_equal (keys_save (rig->cluster->keys_dir, "user", "late", &pair, &err),
                      0);
    reread (rig, 1);
    assert_int_equal (peer_stat (other, "/"), 0);
    assert_int_equal (hello_anew (rig, "other"), 0);
    peer_t *late = peer_new (rig, "user", "late");
    assert_null (peer_recv (late, 1000));
    rig_await_log (rig, "handshake_refused");
    peer_destroy (&late);
    peer_destroy (&other);
    rig_destroy (&rig);
}

static int edit (peer_t *admin, uint64_t request, char *name, Dfs__UserStep step)
{
    Dfs__OpUserEdit body = DFS__OP_USER_EDIT__INIT;
    Dfs__Op op = DFS__OP__INIT;

    body.name = name;
    body.step = step;
    op.op_case = DFS__OP__OP_USER_EDIT;
    op.user_edit = &body;
    return peer_change (admin, request, &op, NULL);
}

/* A disabled user is locked out by the time the change is acknowledged, even with an
 * open connection. Other users are unaffected. */
static void disabled_users_are_out (void **state)
{
    rig_t *rig = rig_new (true, 1, 1);
    char name[] = "other";

    (void)state;
    rig_start (rig);
    peer_t *admin = peer_new (rig, "user", "admin");
    peer_hello (admin, 0);
    peer_t *other = other_user (rig);
    assert_int_equal (peer_mkdir (other, 1, "/a", NULL), 0);
    assert_int_equal (edit (admin, 1, name, DFS__USER_STEP__USER_DISABLE), 0);
    assert_int_equal (hello_anew (rig, "other"), DFS_EAUTH);
    rig_await_log (rig, "user_shut_out");
    assert_int_equal (peer_stat (admin, "/a"), 0);
    assert_int_equal (edit (admin, 2, name, DFS__USER_STEP__USER_ENABLE), 0);
    assert_int_equal (hello_anew (rig, "other"), 0);
    peer_destroy (&other);
    peer_destroy (&admin);
    rig_destroy (&rig);
}

/* --- when the last key is lost --- */

/* The rescue administrator does not replace a group of the same name. */
static void rescue_replaces_no_group (void **state)
{
    rig_t *rig = rig_new (true, 1, 1);
    char name[] = "admin", other[] = "other", *members[] = {other};
    Dfs__OpGroupEdit body = DFS__OP_GROUP_EDIT__INIT;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Users ask = DFS__USERS__INIT;
    keypair_t pair;
    dfs_error_t err;
    size_t groups = 0;

    (void)state;
    rig_start (rig);
    peer_t *peer = other_user (rig);
    assert_int_equal (edit (peer, 1, name, DFS__USER_STEP__USER_REMOVE), 0);
    body.name = name;
    body.members = members;
    body.n_members = 1;
    op.op_case = DFS__OP__OP_GROUP_EDIT;
    op.group_edit = &body;
    assert_int_equal (peer_change (peer, 2, &op, NULL), 0);
    const char *keys = rig->cluster->keys_dir;
    assert_int_equal (keys_generate (&pair), 0);
    assert_int_equal (keys_save (keys, "user", name, &pair, &err), 0);
    assert_int_equal (keys_save_public (keys, "rescue", name, pair.public_key, &err),
                      0);
    reread (rig, 1);
    uint64_t end = clock_mono () + RIG_WAIT_MS * MS;
    while (keys_load_public (keys, "rescue", name, &pair, NULL) == 0 &&
           clock_mono () < end)
        usleep (5000);
    assert_int_equal (hello_anew (rig, name), 0);
    env.body_case = DFS__ENVELOPE__BODY_USERS;
    env.users = &ask;
    const Dfs__Envelope *answer = peer_ask (peer, &env);
    assert_int_equal (answer->body_case, DFS__ENVELOPE__BODY_USERS_REPLY);
    for (size_t i = 0; i < answer->users_reply->n_users; i++) {
        const Dfs__User *user = answer->users_reply->users[i];
        groups += user->group && !user->removed && user->n_members == 1;
    }
    assert_int_equal (groups, 1);
    peer_destroy (&peer);
    rig_destroy (&rig);
}

/* --- gateways --- */

/* Adds a user and saves the key in the key directory. A GATEWAY user can act for other
 * users. */
static void add_user (peer_t *admin, uint64_t request, char *name, bool gateway)
{
    Dfs__OpUserEdit body = DFS__OP_USER_EDIT__INIT;
    Dfs__Op op = DFS__OP__INIT;
    keypair_t pair;
    dfs_error_t err;

    assert_int_equal (keys_generate (&pair), 0);
    assert_int_equal (
        keys_save (admin->rig->cluster->keys_dir, "user", name, &pair, &err), 0);
    body.name = name;
    body.step = DFS__USER_STEP__USER_ADD;
    body.has_key = true;
    body.key = (ProtobufCBinaryData){32, pair.public_key};
    body.has_gateway = body.gateway = gateway;
    op.op_case = DFS__OP__OP_USER_EDIT;
    op.user_edit = &body;
    assert_int_equal (peer_change (admin, request, &op, NULL), 0);
}

/* Requests a login link for GATEWAY or, if LINK is given, exchanges it for a token. */
static int log_in (peer_t *peer, char *gateway, char *link, char token[160])
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Users ask = DFS__USERS__INIT;

    ask.login = gateway;
    ask.link = link;
    env.body_case = DFS__ENVELOPE__BODY_USERS;
    env.users = &ask;
    const Dfs__Envelope *answer = peer_ask (peer, &env);
    if (answer->status)
        return answer->status->code;
    assert_int_equal (answer->body_case, DFS__ENVELOPE__BODY_USERS_REPLY);
    snprintf (token, 160, "%s", answer->users_reply->secret);
    return 0;
}

static int hello_as (peer_t *peer, char *name, char *as)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Hello hello = DFS__HELLO__INIT;

    hello.version_min = hello.version_max = ENVELOPE_VERSION;
    hello.cluster_id = (ProtobufCBinaryData){16, peer->rig->cluster->id};
    hello.role = DFS__ROLE__ROLE_CLIENT;
    hello.name = name;
    hello.has_key = true;
    hello.key = (ProtobufCBinaryData){32, peer->id.keys.public_key};
    hello.as = as;
    env.body_case = DFS__ENVELOPE__BODY_HELLO;
    env.hello = &hello;
    const Dfs__Envelope *answer = peer_ask (peer, &env);
    if (answer->status)
        return answer->status->code;
    assert_true (answer->welcome->speaks);
    return 0;
}

/* A gateway can act only for users who logged in through it, and cannot extend their
 * access. */
static void gateways_speak_for_who_came (void **state)
{
    rig_t *rig = rig_new (true, 1, 1);
    char gate[] = "gate", anna[] = "anna", g1[] = "g1", g2[] = "g2", none[] = "none";
    char link[160], admins[160], token[160], more[160];

    (void)state;
    rig_start (rig);
    peer_t *admin = peer_new (rig, "user", "admin");
    peer_hello (admin, 0);
    add_user (admin, 1, gate, true);
    add_user (admin, 2, anna, false);
    peer_t *person = peer_new (rig, "user", anna), *door = peer_new (rig, "user", gate);
    assert_int_equal (hello_of (person, anna), 0);
    assert_int_equal (hello_of (door, gate), 0);
    assert_int_equal (log_in (person, g1, NULL, link), 0);
    assert_int_equal (log_in (admin, g1, NULL, admins), 0);
    assert_int_equal (log_in (person, g1, admins, token), DFS_EPERM);
    assert_int_equal (log_in (door, g2, link, token), DFS_EPERM);
    assert_int_equal (log_in (door, g1, none, token), DFS_EPERM);
    assert_int_equal (log_in (door, g1, link, token), 0);

    peer_t *spoken = peer_new (rig, "user", gate);
    assert_int_equal (hello_as (spoken, gate, none), DFS_EAUTH);
    assert_int_equal (hello_as (spoken, gate, link), DFS_EAUTH);
    assert_int_equal (hello_as (spoken, gate, token), 0);
    assert_int_equal (log_in (spoken, g1, NULL, more), DFS_EPERM);
    assert_int_equal (peer_mkdir (spoken, 1, "/a", NULL), DFS_EPERM);
    assert_int_equal (peer_mkdir (door, 1, "/a", NULL), DFS_EPERM);
    assert_int_equal (edit (admin, 3, anna, DFS__USER_STEP__USER_DISABLE), 0);
    peer_t *again = peer_new (rig, "user", gate);
    assert_int_equal (hello_as (again, gate, token), DFS_EAUTH);
    peer_destroy (&again);
    peer_destroy (&spoken);
    peer_destroy (&door);
    peer_destroy (&person);
    peer_destroy (&admin);
    rig_destroy (&rig);
}

static uint8_t invitation[DIGEST_LEN] = "invitation", hash[DIGEST_LEN] = "hash";

/* Sends STEP for the user "other". A new password has HASH. If TOKEN is not NULL, it
 * receives the token of a new session that asks never to expire. */
static int change_account (peer_t *peer, Dfs__AccountStep step, uint8_t *secret,
                           char *token)
{
    static uint64_t request = 100;
    uint8_t salt[ACCOUNT_SALT_LEN] = {0}, verifier[DIGEST_LEN], digest[DIGEST_LEN];
    char name[] = "other";
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpAccount body = DFS__OP_ACCOUNT__INIT;
    Dfs__Password password = DFS__PASSWORD__INIT;
    Dfs__WebSession session = DFS__WEB_SESSION__INIT;

    digest_sha256 (hash, sizeof hash, verifier);
    password.salt = (ProtobufCBinaryData){sizeof salt, salt};
    password.passes = ACCOUNT_PASSES;
    password.memory_kib = ACCOUNT_MEMORY_KIB;
    message_set (&password, verifier, ((ProtobufCBinaryData){DIGEST_LEN, verifier}));
    if (token) {
        token_make_for_user (hash, "test", OTHER, UINT64_MAX, token);
        token_parse (token, &session.id, &session.expires);
        digest_sha256 (token, strlen (token), digest);
        message_set (&session, digest, ((ProtobufCBinaryData){DIGEST_LEN, digest}));
        body.session = &session;
    }
    body.step = step;
    body.name = body.gateway = name;
    body.password = &password;
    message_set (&body, user, OTHER);
    message_set (&body, for_ns, 3600 * SEC);
    message_set (&body, secret, ((ProtobufCBinaryData){DIGEST_LEN, secret}));
    op.op_case = DFS__OP__OP_ACCOUNT;
    op.account = &body;
    return peer_change (peer, request++, &op, NULL);
}

static void assert_replies_lack_secrets (peer_t *person, peer_t *admin)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Account query = DFS__ACCOUNT__INIT;
    Dfs__Users users = DFS__USERS__INIT;

    envelope_put (&env, &query.base);
    const Dfs__AccountReply *own = peer_ask (person, &env)->account_reply;
    assert_int_equal (own->n_sessions, ACCOUNT_SESSIONS_MAX);
    assert_false (own->password->has_verifier || own->sessions[0]->has_digest);
    assert_true (own->sessions[0]->expires < clock_wall () / SEC + 31 * 24 * 3600);
    envelope_put (&env, &users.base);
    const Dfs__WebAccount *listed =
        peer_ask (admin, &env)->users_reply->users[OTHER - 1]->web;
    assert_false (listed->password->has_verifier || listed->n_sessions);
}

static void only_the_credential_starts_a_session (void **state)
{
#define STEP(name) DFS__ACCOUNT_STEP__ACCOUNT_##name
    rig_t *rig = rig_new (true, 1, 1);
    char gate[] = "gate", anna[] = "other", first[TOKEN_USER], token[TOKEN_USER];
    uint8_t stored[DIGEST_LEN];

    (void)state;
    rig_start (rig);
    peer_t *admin = peer_new (rig, "user", "admin"), *person = other_user (rig);
    peer_hello (admin, 0);
    add_user (admin, 1, gate, true);
    peer_t *gateway = peer_new (rig, "user", gate),
           *browser = peer_new (rig, "user", gate);
    assert_int_equal (hello_of (gateway, gate), 0);
    assert_int_equal (change_account (gateway, STEP (INVITE), invitation, NULL),
                      DFS_EPERM);
    assert_int_equal (change_account (admin, STEP (INVITE), invitation, NULL), 0);
    assert_int_equal (change_account (gateway, STEP (ACCEPT), hash, token), DFS_EPERM);
    assert_int_equal (change_account (gateway, STEP (ACCEPT), invitation, first), 0);
    assert_int_equal (change_account (gateway, STEP (ACCEPT), invitation, token),
                      DFS_EPERM);
    assert_int_equal (change_account (gateway, STEP (LINK_LOGIN), hash, token),
                      DFS_EPERM);
    digest_sha256 (hash, sizeof hash, stored); /* as a backup would reveal it */
    assert_int_equal (change_account (gateway, STEP (LOGIN), stored, token), DFS_EPERM);
    assert_int_equal (hello_as (browser, gate, token), DFS_EAUTH);
    for (int i = 0; i < ACCOUNT_SESSIONS_MAX; i++)
        assert_int_equal (change_account (gateway, STEP (LOGIN), hash, token), 0);
    assert_replies_lack_secrets (person, admin);
    assert_int_equal (hello_as (browser, gate, first), DFS_EAUTH);
    token[strlen (token) - 1] ^= 1;
    assert_int_equal (hello_as (browser, gate, token), DFS_EAUTH);
    token[strlen (token) - 1] ^= 1;
    assert_int_equal (hello_as (browser, gate, token), 0);
    assert_int_equal (change_account (browser, STEP (LOGIN), hash, token), DFS_EPERM);
    assert_int_equal (edit (admin, 1000, anna, DFS__USER_STEP__USER_DISABLE), 0);
    assert_int_equal (change_account (gateway, STEP (LOGIN), hash, token), DFS_EPERM);
    peer_destroy (&browser);
    peer_destroy (&gateway);
    peer_destroy (&person);
    peer_destroy (&admin);
    rig_destroy (&rig);
}

/* Presents LINK to start a session of the user "other". */
static int use_link (peer_t *gateway, uint64_t request, const char *link)
{
    uint8_t digest[DIGEST_LEN] = {1};
    Dfs__Op op = DFS__OP__INIT;

    op.op_case = DFS__OP__OP_ACCOUNT;
    op.account =
        MESSAGE (OpAccount, op_account, .step = STEP (LINK_LOGIN), WITH (user, OTHER),
                 .gateway = message_text ("g1"), WITH (secret, BYTES (link)),
                 .session = MESSAGE (
                     WebSession, web_session, .id = request, .expires = UINT64_MAX,
                     WITH (digest, ((ProtobufCBinaryData){DIGEST_LEN, digest}))));
    return peer_change (gateway, request, &op, NULL);
}

static void a_link_logs_in_only_its_user (void **)
{
    rig_t *rig = rig_new (true, 1, 1);
    char gate[] = "gate", g1[] = "g1", link[160];

    rig_start (rig);
    peer_t *admin = peer_new (rig, "user", "admin"), *person = other_user (rig);
    peer_hello (admin, 0);
    add_user (admin, 1, gate, true);
    peer_t *gateway = peer_new (rig, "user", gate);
    assert_int_equal (hello_of (gateway, gate), 0);
    assert_int_equal (log_in (admin, g1, NULL, link), 0);
    assert_int_equal (use_link (gateway, 1, link), DFS_EPERM);
    assert_int_equal (log_in (person, g1, NULL, link), 0);
    assert_int_equal (use_link (gateway, 2, link), 0);
    peer_destroy (&gateway);
    peer_destroy (&person);
    peer_destroy (&admin);
    rig_destroy (&rig);
}

/* The brokers have no record of such a token until its logout. */
static void a_logout_ends_a_signed_token (void **)
{
    rig_t *rig = rig_new (true, 1, 1);
    char gate[] = "gate", g1[] = "g1", link[160], token[160];
    Dfs__OpLogout logout = DFS__OP_LOGOUT__INIT;
    Dfs__Op op = DFS__OP__INIT;

    rig_start (rig);
    peer_t *admin = peer_new (rig, "user", "admin"), *person = other_user (rig);
    peer_hello (admin, 0);
    add_user (admin, 1, gate, true);
    peer_t *gateway = peer_new (rig, "user", gate),
           *browser = peer_new (rig, "user", gate);
    assert_int_equal (hello_of (gateway, gate), 0);
    assert_int_equal (log_in (person, g1, NULL, link), 0);
    assert_int_equal (log_in (gateway, g1, link, token), 0);
    assert_true (token_parse (token, &logout.id, &logout.expires));
    op.op_case = DFS__OP__OP_LOGOUT;
    op.logout = &logout;
    assert_int_equal (peer_change (person, 1, &op, NULL), 0);
    assert_int_equal (hello_as (browser, gate, token), DFS_EAUTH);
    assert_int_equal (log_in (person, g1, NULL, link), 0);
    assert_int_equal (log_in (gateway, g1, link, token), 0);
    assert_int_equal (hello_as (browser, gate, token), 0);
    peer_destroy (&browser);
    peer_destroy (&gateway);
    peer_destroy (&person);
    peer_destroy (&admin);
    rig_destroy (&rig);
}

/* Assigns policy ID to /d without waiting for the reply. */
static void give_policy (peer_t *peer, uint64_t request, uint32_t id)
{
    uint8_t path[] = "/d";
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Change change = DFS__CHANGE__INIT;
    Dfs__Request row = DFS__REQUEST__INIT, *rows = &row;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpSetattr set = DFS__OP_SETATTR__INIT;

    set.path = (ProtobufCBinaryData){.len = 2, .data = path};
    set.has_policy = true;
    set.policy = id;
    op.op_case = DFS__OP__OP_SETATTR;
    op.setattr = &set;
    row.request = request;
    row.op = &op;
    change.requests = &rows;
    change.n_requests = 1;
    env.body_case = DFS__ENVELOPE__BODY_CHANGE;
    env.change = &change;
    peer_send (peer, &env);
}

/* A policy is unused at the first check of its removal, but in use when it is marked.
 * If this process is delayed, the removal wins the race, and the test creates another
 * policy. */
static void a_policy_is_used_while_it_goes (void **state)
{
    rig_t *rig = rig_new (false, 1, 1);
    Dfs__Admin ask = DFS__ADMIN__INIT;
    Dfs__Policy policy = DFS__POLICY__INIT;
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    char name[] = "cold";
    uint32_t number = 1;
    bool there = false;

    (void)state;
    rig_start (rig);
    peer_t *peer = peer_new (rig, "user", "admin");
    peer_hello (peer, 0);
    assert_int_equal (peer_mkdir (peer, 1, "/d", NULL), 0);
    policy.name = name;
    policy.replicas = policy.min_replicas = 1;
    policy.chunk_size = 64 << 20;
    ask.policy = &policy;
    env.body_case = DFS__ENVELOPE__BODY_ADMIN;
    env.admin = &ask;
    for (uint64_t request = 2; request < 22; request += 2) {
        if (!there) {
            policy.id = 0;
            ask.action = DFS__ADMIN_ACTION__ADMIN_POLICY_SET;
            ask_admin (peer, &ask);
            policy.id = ++number;
            ask.action = DFS__ADMIN_ACTION__ADMIN_POLICY_REMOVE;
        }
        uint64_t seq = peer_send (peer, &env);
        const Dfs__Envelope *answer;

        give_policy (peer, request, number);
        do
            assert_non_null (answer = peer_recv (peer, RIG_WAIT_MS));
        while (!answer->has_seq || answer->seq != seq);
        there = answer->status != NULL;
        if (there)
            assert_int_equal (answer->status->code, DFS_EINUSE);
        give_policy (peer, request + 1, 1);
    }
    assert_int_equal (peer_stat (peer, "/d"), 0);
    peer_destroy (&peer);
    rig_stop (rig, SIGTERM);
    assert_true (asked_by (rig, DFS__OP__OP_POLICY_REMOVE, 1) > 0);
    rig_destroy (&rig);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown (log_says_who_asked, rig_cleanup),
        cmocka_unit_test_teardown (files_count_no_more, rig_cleanup),
        cmocka_unit_test_teardown (disabled_users_are_out, rig_cleanup),
        cmocka_unit_test_teardown (rescue_replaces_no_group, rig_cleanup),
        cmocka_unit_test_teardown (gateways_speak_for_who_came, rig_cleanup),
        cmocka_unit_test_teardown (only_the_credential_starts_a_session, rig_cleanup),
        cmocka_unit_test_teardown (a_link_logs_in_only_its_user, rig_cleanup),
        cmocka_unit_test_teardown (a_logout_ends_a_signed_token, rig_cleanup),
        cmocka_unit_test_teardown (a_policy_is_used_while_it_goes, rig_cleanup),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("broker_people", tests, NULL, NULL);
}
