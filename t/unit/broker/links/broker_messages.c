/* SPDX-License-Identifier: MPL-2.0 */
/* Sends each row of msgs/request_table.h to a broker with each kind of credential. The
 * expected results are written from doc/protocol/, not from the table.
 * ns_permissions_ops.c covers the operations inside a Change. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include "common/clock.h"
#include "common/units.h"
#include "msgs/auth/session_token.h"
#include "msgs/message.h"
#include "msgs/test_chunk.h"
#include "msgs/transport/request.h"
#include "t/unit/broker/broker_rig.h"

#include <cmocka.h> /* last, because its fail () macro conflicts with ours */

#define ANNA_ACCESS  "AAAAAAAAAAAAAAAAAAAA"
#define ADMIN_ACCESS "BBBBBBBBBBBBBBBBBBBB"
#define LINK_ACCESS  "CCCCCCCCCCCCCCCCCCCC"

/* Anna manages /d, and every program key reads it. Ben has no permission. */
#define CREDENTIALS(X)                                                                 \
    X (STRANGER) /* it has sent no Hello */                                            \
    X (INVITED)                                                                        \
    X (NODE) X (BEN) X (GATEWAY) X (ANNA) X (ANNA_PROGRAM) X (ANNA_S3)                 \
        X (ANNA_TEMPORARY) X (ANNA_WEB) X (ADMIN) X (ADMIN_PROGRAM) X (ADMIN_S3)       \
            X (ADMIN_WEB)
#define NUMBER(NAME) NAME,
enum credential { CREDENTIALS (NUMBER) N_CREDENTIALS };
#define BIT(NAME) IS_##NAME = 1 << (NAME),
enum {
    CREDENTIALS (BIT) ADMINS = IS_ADMIN | IS_ADMIN_WEB,
    MANAGERS = ADMINS | IS_ANNA | IS_ANNA_WEB,
    READERS = MANAGERS | IS_ANNA_PROGRAM | IS_ANNA_S3 | IS_ANNA_TEMPORARY |
              IS_ADMIN_PROGRAM | IS_ADMIN_S3,
    USERS = READERS | IS_BEN | IS_GATEWAY,
    GATEWAYS = ADMINS | IS_GATEWAY,
    ANYONE = (1 << N_CREDENTIALS) - 1,
    HIDDEN = 1 << N_CREDENTIALS, /* other users get DFS_ENOENT */
};

/* Which brokers serve a request, according to doc/protocol/sessions.md. */
enum { LEADER = 0, STALE = READ_STALE, FOLLOWER = READ_STALE | READ_FOLLOWER };

typedef struct office {
    rig_t *rig;
    peer_t *peers[N_CREDENTIALS];
    uint64_t inode;   /* of /d/f */
    uint64_t request; /* the number of the last change */
    bool sent[N_REQUESTS];
    unsigned surprises;
} office_t;

/* Returns the code of REPLY, or of its first result. */
static int code_of (const Dfs__Envelope *reply)
{
    if (reply->status)
        return reply->status->code;
    switch (reply->body_case) {
    case DFS__ENVELOPE__BODY_STAT_REPLY:
        return reply->stat_reply->n_results ? reply->stat_reply->results[0]->code : 0;
    case DFS__ENVELOPE__BODY_KEY_LOOKUP_REPLY:
        return reply->key_lookup_reply->results[0]->code;
    case DFS__ENVELOPE__BODY_OPENED:
        return reply->opened->results[0]->code;
    case DFS__ENVELOPE__BODY_CHANGED:
        return reply->changed->results[0]->result->code;
    default:
        return 0;
    }
}

static Dfs__Envelope *ask (peer_t *peer, const void *message)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;

    envelope_put (&env, message);
    return peer_ask (peer, &env);
}

static void change (office_t *self, enum credential who, const void *message)
{
    Dfs__Op op = DFS__OP__INIT;

    op.op_case = envelope_case (op.base.descriptor, message);
    op.make = (void *)(uintptr_t)message; /* all members of the union are pointers */
    assert_int_equal (peer_change (self->peers[who], ++self->request, &op, NULL), 0);
}

static Dfs__Envelope *hello (peer_t *peer, const char *name, const char *as)
{
    return ask (
        peer,
        MESSAGE (Hello, hello, .version_min = ENVELOPE_VERSION,
                 .version_max = ENVELOPE_VERSION, WITH (level, 6),
                 .cluster_id = {16, peer->rig->cluster->id},
                 .role = DFS__ROLE__ROLE_CLIENT, .name = message_text (name),
                 WITH (key, ((ProtobufCBinaryData){32, peer->id.keys.public_key})),
                 .as = message_text (as)));
}

static void connect_as (office_t *self, enum credential who, const char *name,
                        const char *as)
{
    self->peers[who] = peer_new (self->rig, "user", name);
    const Dfs__Status *status = hello (self->peers[who], name, as)->status;
    assert_string_equal (status ? status->text : name, name);
}

static ProtobufCBinaryData new_key (office_t *self, const char *name)
{
    static keypair_t pair;

    assert_int_equal (keys_generate (&pair), 0);
    assert_int_equal (
        keys_save (self->rig->cluster->keys_dir, "user", name, &pair, NULL), 0);
    return (ProtobufCBinaryData){32, pair.public_key};
}

static void add_user (office_t *self, enum credential who, const char *name)
{
    change (self, ADMIN,
            MESSAGE (OpUserEdit, op_user_edit, .name = message_text (name),
                     .step = DFS__USER_STEP__USER_ADD, WITH (key, new_key (self, name)),
                     NONZERO (gateway, who == GATEWAY),
                     NONZERO (for_ns, who == INVITED ? 3600 * SEC : 0)));
    connect_as (self, who, name, NULL);
}

/* Adds a program key of OWNER, which has the ID ACCESS or else a public key. */
static void add_key (office_t *self, enum credential owner, const char *name,
                     const char *access)
{
    change (self, owner,
            MESSAGE (OpKeyEdit, op_key_edit, .name = message_text (name),
                     WITH (path, BYTES ("/d")), WITH (most, DFS__RIGHT__RIGHT_READ),
                     .access = message_text (access), .has_key = !access,
                     .key = new_key (self, name)));
}

static void log_in (office_t *self, enum credential who, enum credential user)
{
    Dfs__Users *login = MESSAGE (Users, users, .login = message_text ("g1"));

    login->link = ask (self->peers[user], login)->users_reply->secret;
    connect_as (self, who, "gateway",
                ask (self->peers[GATEWAY], login)->users_reply->secret);
}

static void add_temporary_credential (office_t *self)
{
    const Dfs__UsersReply *key =
        ask (self->peers[GATEWAY],
             MESSAGE (Users, users, .access = message_text (ANNA_ACCESS)))
            ->users_reply;
    Dfs__KeyGrant *grant =
        MESSAGE (KeyGrant, key_grant, .actions = 3, WITH (dir, SESSION_TOKEN_DIR),
                 .path = message_text ("/"));
    char *token = session_token_encode (
        MESSAGE (SessionToken, session_token, .access = message_text (ANNA_ACCESS),
                 .key = key->users[0]->id, .expires = UINT32_MAX, .grants = &grant,
                 .n_grants = 1));

    connect_as (self, ANNA_TEMPORARY, "gateway", token);
    free (token);
}

/* A cluster without keys answers KeyLookup without reading the path, so /vault has one.
 */
static void add_files (office_t *self)
{
    Dfs__KeyGeneration *first = MESSAGE (KeyGeneration, key_generation,
                                         .fingerprint = BYTES ("0123456789abcdef"));

    change (self, ADMIN, MESSAGE (OpMkdir, op_mkdir, .path = BYTES ("/d")));
    change (self, ADMIN,
            MESSAGE (OpMake, op_make, .path = BYTES ("/d/f"),
                     .type = DFS__FILE_TYPE__FILE_REGULAR));
    change (self, ADMIN,
            MESSAGE (OpDirKey, op_dir_key, .step = DFS__DIR_KEY_STEP__DIR_KEY_CREATE,
                     .path = BYTES ("/vault"),
                     .key = MESSAGE (DirKey, dir_key, .id = 1,
                                     .kind = DFS__DIR_KEY_KIND__DIR_KEY_END_TO_END,
                                     .generations = &first, .n_generations = 1)));
    self->inode = ask (self->peers[ADMIN],
                       MESSAGE (Stat, stat, .n_paths = 1,
                                .paths = (ProtobufCBinaryData[]){BYTES ("/d/f")}))
                      ->stat_reply->results[0]
                      ->attr->inode;
}

static void publish (office_t *self)
{
    Dfs__PublicGrant *grant =
        MESSAGE (PublicGrant, public_grant, .actions = 1, .key = BYTES ("f"));

    change (self, ADMIN,
            MESSAGE (OpPublish, op_publish, .path = BYTES ("/d"),
                     .policy = MESSAGE (PublicPolicy, public_policy, .grants = &grant,
                                        .n_grants = 1, .document = BYTES ("{}"))));
    change (self, ANNA,
            MESSAGE (OpKeyEdit, op_key_edit,
                     .name = message_text ("download-link-01234567"),
                     WITH (path, BYTES ("/d")), WITH (most, DFS__RIGHT__RIGHT_READ),
                     .access = message_text (LINK_ACCESS),
                     WITH (expires_ns, clock_wall () + 3600 * SEC),
                     .link = MESSAGE (LinkTerms, link_terms, .kind = 1)));
}

static void open_office (office_t *self)
{
    *self = (office_t){.rig = rig_new (true, 1, 1)};
    rig_start (self->rig);
    connect_as (self, ADMIN, "admin", NULL);
    add_files (self);
    add_user (self, ANNA, "anna");
    add_user (self, BEN, "ben");
    add_user (self, INVITED, "guest");
    add_user (self, GATEWAY, "gateway");
    change (self, ADMIN,
            MESSAGE (OpShare, op_share, .path = BYTES ("/d"),
                     .who = message_text ("anna"),
                     WITH (right, DFS__RIGHT__RIGHT_MANAGE)));
    add_key (self, ANNA, "anna-program", NULL);
    add_key (self, ANNA, "anna-s3", ANNA_ACCESS);
    add_key (self, ADMIN, "admin-program", NULL);
    add_key (self, ADMIN, "admin-s3", ADMIN_ACCESS);
    connect_as (self, ANNA_PROGRAM, "anna-program", NULL);
    connect_as (self, ADMIN_PROGRAM, "admin-program", NULL);
    connect_as (self, ANNA_S3, "gateway", ANNA_ACCESS);
    connect_as (self, ADMIN_S3, "gateway", ADMIN_ACCESS);
    add_temporary_credential (self);
    publish (self);
    log_in (self, ANNA_WEB, ANNA);
    log_in (self, ADMIN_WEB, ADMIN);
    self->peers[STRANGER] = peer_new (self->rig, "user", "admin");
    self->peers[NODE] = peer_new (self->rig, "broker", "b1");
    assert_int_equal (code_of (hello (self->peers[NODE], "admin", NULL)), DFS_EAUTH);
    assert_int_equal (code_of (hello (self->peers[BEN], "/node", NULL)), DFS_EAUTH);
    assert_int_equal (code_of (hello (self->peers[NODE], "/node", NULL)), 0);
}

/* Sends MESSAGE with the credential WHO. If ALLOWED includes it, the result must be
 * CODE. Otherwise the broker must refuse the request. */
static void expect (office_t *self, enum credential who, unsigned brokers,
                    unsigned allowed, int code, const void *message)
{
#define NAME(NAME) #NAME,
    static const char *const names[] = {CREDENTIALS (NAME)};
    Dfs__Envelope env = DFS__ENVELOPE__INIT, ping = DFS__ENVELOPE__INIT, *reply;

    envelope_put (&env, message);
    const request_row_t *row = request_row (&env);
    self->sent[row->id] = true;
    assert_int_equal (row->properties & FOLLOWER, brokers);
    if (row->reply == DFS__ENVELOPE__BODY__NOT_SET) {
        /* Only a refusal can arrive before the reply to the next request. */
        const uint64_t seq = peer_send (self->peers[who], &env);
        envelope_put (&ping, &MESSAGE (Ping, ping, )->base);
        peer_send (self->peers[who], &ping);
        do
            assert_non_null (reply = peer_recv (self->peers[who], RIG_WAIT_MS));
        while (reply->seq < seq);
    } else {
        reply = peer_ask (self->peers[who], &env);
        assert_true (reply->status || reply->body_case == row->reply);
    }
    const int wanted = allowed & 1U << who                     ? code
                       : who == STRANGER                       ? DFS_ESTALE
                       : allowed & HIDDEN && USERS & 1U << who ? DFS_ENOENT
                                                               : DFS_EPERM;
    if (code_of (reply) == wanted)
        return;
    self->surprises++;
    print_message ("# %s (row %d) from %s: %s instead of %s %s\n", envelope_kind (&env),
                   row->id, names[who], dfs_error_name (code_of (reply)),
                   dfs_error_name (wanted),
                   reply->status && reply->status->text ? reply->status->text : "");
}

#define EXPECT(brokers, allowed, code, ...)                                            \
    expect (self, who, brokers, allowed, code, MESSAGE (__VA_ARGS__))
#define FILE_PATHS                                                                     \
    .n_paths = 1, .paths = (ProtobufCBinaryData[])                                     \
    {                                                                                  \
        BYTES ("/d/f")                                                                 \
    }

static void send_names (office_t *self, enum credential who)
{
    const char name[] = {'/', 'd', '/', (char)('A' + who), 0};
    Dfs__Op mkdir = DFS__OP__INIT;
    Dfs__Request *request =
        MESSAGE (Request, request, .request = ++self->request, .op = &mkdir);

    EXPECT (FOLLOWER, READERS, 0, Stat, stat, FILE_PATHS);
    EXPECT (FOLLOWER, READERS, 0, Stat, stat, FILE_PATHS, WITH (changed_after, 1));
    EXPECT (FOLLOWER, READERS, 0, Stat, stat, FILE_PATHS,
            .caller = MESSAGE (Caller, caller, .uid = 0));
    EXPECT (FOLLOWER, ADMINS, 0, Stat, stat, FILE_PATHS, WITH (lock_holders, true),
            .path_bases = &self->inode, .n_path_bases = 1);
    EXPECT (FOLLOWER, READERS, 0, Open, open, FILE_PATHS);
    EXPECT (FOLLOWER, READERS, 0, Open, open, FILE_PATHS, WITH (prefetch, 1));
    EXPECT (STALE, READERS, 0, KeyLookup, key_lookup, FILE_PATHS);
    EXPECT (STALE, READERS, 0, List, list, .path = BYTES ("/d"));
    EXPECT (STALE, READERS, 0, List, list, .path = BYTES ("/d"), WITH (removed, true));
    EXPECT (LEADER, READERS, 0, History, history, .path = BYTES ("/d/f"));
    EXPECT (LEADER, READERS, 0, Rights, rights, .path = BYTES ("/d"));
    EXPECT (LEADER, READERS, 0, Events, events, WITH (path, BYTES ("/d")));
    EXPECT (LEADER, USERS, 0, Watch, watch, );
    EXPECT (LEADER, USERS, 0, Moment, moment, );
    EXPECT (LEADER, USERS, 0, Snapshots, snapshots, );
    EXPECT (LEADER, USERS, 0, Settle, settle, );
    mkdir.op_case = DFS__OP__OP_MKDIR;
    mkdir.mkdir = MESSAGE (OpMkdir, op_mkdir, .path = BYTES (name));
    EXPECT (LEADER, MANAGERS, 0, Change, change, .requests = &request, .n_requests = 1);
}

/* Uses the handle that OPENER gets for /d/f. */
static void send_handles (office_t *self, enum credential who, enum credential opener,
                          unsigned allowed)
{
    const Dfs__OpenResult *file =
        ask (self->peers[opener], MESSAGE (Open, open, FILE_PATHS))->opened->results[0];
    uint8_t bytes[256];
    ProtobufCBinaryData handle = {file->handle.len,
                                  memcpy (bytes, file->handle.data, file->handle.len)};
    Dfs__Piece *piece = MESSAGE (Piece, piece, .piece = 1, .length = 1);

    EXPECT (FOLLOWER, allowed, 0, Extents, extents, .handle = handle);
    EXPECT (FOLLOWER, allowed, 0, Fetch, fetch, .handles = &handle, .n_handles = 1,
            .pieces = &piece, .n_pieces = 1);
    EXPECT (STALE, allowed, 0, Locate, locate, .handle = handle);
    EXPECT (LEADER, allowed, 0, Verify, verify, .handle = handle);
}

static void send_users (office_t *self, enum credential who)
{
    EXPECT (LEADER, USERS, 0, Users, users, );
    EXPECT (LEADER, USERS, 0, Users, users, WITH (gateways, true));
    EXPECT (LEADER, IS_ADMIN | IS_ANNA | IS_BEN | IS_GATEWAY, 0, Users, users,
            .login = message_text ("g1"));
    EXPECT (LEADER, MANAGERS, 0, Users, users, .may_write = message_text ("/d/f"));
    EXPECT (LEADER, READERS, 0, Users, users, .may_list = message_text ("/d/f"));
    EXPECT (LEADER, IS_ADMIN, 0, Users, users, .credentials = message_text ("/"));
    EXPECT (LEADER, GATEWAYS | MANAGERS | HIDDEN, 0, Users, users,
            .access = message_text (ANNA_ACCESS));
    EXPECT (LEADER, GATEWAYS | MANAGERS | HIDDEN, 0, Users, users,
            .web_link = message_text (LINK_ACCESS));
    EXPECT (LEADER, GATEWAYS, 0, Users, users, WITH (settings_of, BYTES ("/d")));
    EXPECT (LEADER, GATEWAYS, 0, Users, users,
            .anonymous = MESSAGE (PublicRequest, public_request, .bucket = BYTES ("/d"),
                                  .action = 1));
    EXPECT (LEADER, USERS, 0, Account, account, );
    EXPECT (LEADER, GATEWAYS, 0, Account, account, .name = message_text ("ben"));
    EXPECT (LEADER, ADMINS, 0, Audit, audit, );
}

static void send_cluster (office_t *self, enum credential who)
{
    Dfs__Policy policy = DFS__POLICY__INIT;
    const Dfs__AdminAction policies = DFS__ADMIN_ACTION__ADMIN_POLICIES;
    Dfs__CopyKey *key = MESSAGE (CopyKey, copy_key, .digest = {32, (uint8_t[32]){1}});
    Dfs__PlaceItem *item = MESSAGE (PlaceItem, place_item, .key = key, .length = 1);

    EXPECT (LEADER, ANYONE, 0, Ping, ping, );
    EXPECT (LEADER, ANYONE, DFS_EVERSION, Hello, hello, .role = DFS__ROLE__ROLE_CLIENT,
            .name = message_text ("admin"), .cluster_id = {16, self->rig->cluster->id});
    EXPECT (STALE, USERS | IS_NODE, 0, ClusterStatus, cluster_status, );
    EXPECT (STALE, USERS, 0, Census, census, );
    EXPECT (STALE, USERS, 0, Cancel, cancel, );
    EXPECT (LEADER, USERS, 0, Place, place, .upload = 1, WITH (look, true),
            WITH (keys_checked, true), .items = &item, .n_items = 1);
    EXPECT (LEADER, USERS, 0, MountState, mount_state, );
    EXPECT (LEADER, ADMINS | IS_NODE, 0, Flush, flush, );
    EXPECT (LEADER, 0, 0, NodeReport, node_report, .node = message_text ("link/x"));
    EXPECT (LEADER, ADMINS, 0, JobState, job_state, );
    EXPECT (LEADER, ADMINS | IS_ANNA_WEB, 0, Admin, admin, .action = policies);
    EXPECT (LEADER, USERS, 0, Admin, admin, .action = policies, .policy = &policy);
    EXPECT (LEADER, ADMINS, 0, Admin, admin, .keys = &key, .n_keys = 1,
            .action = DFS__ADMIN_ACTION__ADMIN_RECLAIM_EXPLAIN);
    EXPECT (LEADER, ADMINS, 0, Admin, admin, .policy = &policy,
            .action = DFS__ADMIN_ACTION__ADMIN_REPAIR_RESUME);
    EXPECT (LEADER, ADMINS, DFS_EUNAVAIL, Scrub, scrub, );
    EXPECT (STALE, ADMINS, 0, Backup, backup, );
    EXPECT (LEADER, ADMINS, 0, MasterKey, master_key,
            .step = DFS__MASTER_KEY_STEP__MASTER_KEY_STATUS);
}

static void close_office (office_t *self)
{
    for (size_t i = 0; i < N_CREDENTIALS; i++)
        peer_destroy (&self->peers[i]);
    rig_destroy (&self->rig);
}

static void each_request_has_its_senders (void **)
{
    office_t office, *self = &office;

    open_office (self);
    for (enum credential who = 0; who < N_CREDENTIALS; who++) {
        send_names (self, who);
        send_handles (self, who, ADMIN, ADMINS);
        if (READERS & 1U << who)
            send_handles (self, who, who, READERS);
        send_users (self, who);
        send_cluster (self, who);
    }
    assert_int_equal (self->surprises, 0);
    for (size_t i = 0; i < N_REQUESTS; i++)
        assert_int_equal (self->sent[i] ? i : N_REQUESTS, i);
    assert_int_equal (code_of (ask (self->peers[ADMIN], MESSAGE (Touched, touched, ))),
                      DFS_EPROTO);
    close_office (self);
}

static void a_revocation_ends_a_handle (void **)
{
    office_t office, *self = &office;
    uint8_t bytes[256];

    open_office (self);
    const Dfs__OpenResult *file =
        ask (self->peers[ANNA], MESSAGE (Open, open, FILE_PATHS))->opened->results[0];
    ProtobufCBinaryData handle = {file->handle.len,
                                  memcpy (bytes, file->handle.data, file->handle.len)};
    Dfs__Piece *piece = MESSAGE (Piece, piece, .piece = 1, .length = 1);
    const Dfs__Fetch *fetch = MESSAGE (Fetch, fetch, .handles = &handle, .n_handles = 1,
                                       .pieces = &piece, .n_pieces = 1);

    change (self, ADMIN,
            MESSAGE (OpShare, op_share, .path = BYTES ("/d"),
                     .who = message_text ("anna")));
    expect (self, ANNA, FOLLOWER, IS_ANNA, DFS_ESTALE, fetch);
    assert_int_equal (self->surprises, 0);
    close_office (self);
}

static void a_hello_names_the_key_of_its_connection (void **)
{
    rig_t *rig = rig_new (true, 1, 1);

    rig_start (rig);
    peer_t *peer = peer_new (rig, "user", "admin");
    peer->id.keys.public_key[0] ^= 1; /* the socket has its own copy */
    assert_int_equal (code_of (hello (peer, "admin", NULL)), DFS_EAUTH);
    peer->id.keys.public_key[0] ^= 1;
    assert_int_equal (code_of (hello (peer, "admin", NULL)), 0);
    peer_destroy (&peer);
    rig_destroy (&rig);
}

/* Each request differs from a valid one in a single field. */
static void fields_out_of_range_are_refused (void **)
{
    const enum credential who = ADMIN;
    office_t office = {.rig = rig_new (true, 1, 1)}, *self = &office;
    uint8_t bytes[256];

    rig_start (self->rig);
    connect_as (self, who, "admin", NULL);
    add_files (self);
    const Dfs__OpenResult *file =
        ask (self->peers[who], MESSAGE (Open, open, FILE_PATHS))->opened->results[0];
    ProtobufCBinaryData handle = {file->handle.len,
                                  memcpy (bytes, file->handle.data, file->handle.len)};
    Dfs__Piece *piece = MESSAGE (Piece, piece, .piece = 1, .length = 1, .handle = 1);
    EXPECT (FOLLOWER, ADMINS, DFS_EPROTO, Fetch, fetch, .handles = &handle,
            .n_handles = 1, .pieces = &piece, .n_pieces = 1);

    Dfs__CopyKey *key = MESSAGE (CopyKey, copy_key, .digest = {32, (uint8_t[32]){1}});
    Dfs__PlaceItem *item = MESSAGE (PlaceItem, place_item, .key = key, .length = 1);
    Dfs__Place *place = MESSAGE (Place, place, .upload = 1, WITH (look, true),
                                 WITH (keys_checked, true), .items = &item);
    expect (self, who, LEADER, ADMINS, DFS_EPROTO, place);
    place->n_items = 1;
    expect (self, who, LEADER, ADMINS, 0, place);
    item->length = 64 * MIB + 1;
    expect (self, who, LEADER, ADMINS, DFS_EPROTO, place);
    item->length = 1;
    message_set (key, domain, TEST_CHUNK_DOMAIN);
    expect (self, who, LEADER, ADMINS, DFS_EPROTO, place);
    assert_int_equal (self->surprises, 0);
    peer_destroy (&self->peers[who]);
    rig_destroy (&self->rig);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown (each_request_has_its_senders, rig_cleanup),
        cmocka_unit_test_teardown (a_revocation_ends_a_handle, rig_cleanup),
        cmocka_unit_test_teardown (a_hello_names_the_key_of_its_connection,
                                   rig_cleanup),
        cmocka_unit_test_teardown (fields_out_of_range_are_refused, rig_cleanup),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("broker_messages", tests, NULL, NULL);
}
