/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the access check of each message to a broker, for each kind of user.
 * ns_permissions_ops.c covers the operations inside a Change. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include "broker/links/clients/frontend.h"
#include "t/unit/broker/any_message.h"
#include "t/unit/broker/broker_rig.h"

#include <cmocka.h> /* last, because its fail () macro conflicts with ours */

enum who {
    NOBODY,  /* no client */
    ANYBODY, /* also before a hello */
    USERS,
    CHANGERS, /* each operation requires its own permission */
    READERS,  /* users who can read the path */
    OPENERS,  /* the user who opened the file */
    ADMINS,
    SERVICES, /* the user of the named gateway or mirroring daemon */
};

/* A message type that is missing from this switch is a compile error. */
#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wswitch"
static enum who may_send (Dfs__Envelope__BodyCase body)
{
    switch (body) {
    case DFS__ENVELOPE__BODY_HELLO:
    case DFS__ENVELOPE__BODY_PING:
        return ANYBODY;
    case DFS__ENVELOPE__BODY_CHANGE:
        return CHANGERS;
    case DFS__ENVELOPE__BODY_MOMENT:
    case DFS__ENVELOPE__BODY_SNAPSHOTS:
    case DFS__ENVELOPE__BODY_USERS:
    case DFS__ENVELOPE__BODY_ACCOUNT:
    case DFS__ENVELOPE__BODY_SETTLE:
    case DFS__ENVELOPE__BODY_WATCH:
    case DFS__ENVELOPE__BODY_MOUNT_STATE:
    case DFS__ENVELOPE__BODY_CANCEL:
    case DFS__ENVELOPE__BODY_PLACE:
    case DFS__ENVELOPE__BODY_CLUSTER_STATUS:
    case DFS__ENVELOPE__BODY_CENSUS:
        return USERS;
    case DFS__ENVELOPE__BODY_STAT:
    case DFS__ENVELOPE__BODY_LIST:
    case DFS__ENVELOPE__BODY_OPEN:
    case DFS__ENVELOPE__BODY_KEY_LOOKUP:
    case DFS__ENVELOPE__BODY_HISTORY:
    case DFS__ENVELOPE__BODY_RIGHTS:
    case DFS__ENVELOPE__BODY_EVENTS:
        return READERS;
    case DFS__ENVELOPE__BODY_EXTENTS:
    case DFS__ENVELOPE__BODY_LOCATE:
    case DFS__ENVELOPE__BODY_VERIFY:
    case DFS__ENVELOPE__BODY_FETCH:
        return OPENERS;
    case DFS__ENVELOPE__BODY_AUDIT:
    case DFS__ENVELOPE__BODY_MASTER_KEY:
    case DFS__ENVELOPE__BODY_BACKUP:
    case DFS__ENVELOPE__BODY_ADMIN:
    case DFS__ENVELOPE__BODY_SCRUB:
    case DFS__ENVELOPE__BODY_JOB_STATE:
    case DFS__ENVELOPE__BODY_FLUSH:
        return ADMINS;
    case DFS__ENVELOPE__BODY_NODE_REPORT:
        return SERVICES;
    case DFS__ENVELOPE__BODY__NOT_SET: /* replies, and messages between nodes */
    case DFS__ENVELOPE__BODY_WELCOME:
    case DFS__ENVELOPE__BODY_DIRECTORY:
    case DFS__ENVELOPE__BODY_CHANGED:
    case DFS__ENVELOPE__BODY_STAT_REPLY:
    case DFS__ENVELOPE__BODY_ACCOUNT_REPLY:
    case DFS__ENVELOPE__BODY_KEY_LOOKUP_REPLY:
    case DFS__ENVELOPE__BODY_LISTING:
    case DFS__ENVELOPE__BODY_OPENED:
    case DFS__ENVELOPE__BODY_EXTENTS_REPLY:
    case DFS__ENVELOPE__BODY_FETCHING:
    case DFS__ENVELOPE__BODY_SEND_ORDER:
    case DFS__ENVELOPE__BODY_CANCEL_ORDER:
    case DFS__ENVELOPE__BODY_STREAM_READY:
    case DFS__ENVELOPE__BODY_SEND_REFUSED:
    case DFS__ENVELOPE__BODY_PLACED:
    case DFS__ENVELOPE__BODY_DURABLE:
    case DFS__ENVELOPE__BODY_CREDIT:
    case DFS__ENVELOPE__BODY_REFUSED:
    case DFS__ENVELOPE__BODY_CHANGES:
    case DFS__ENVELOPE__BODY_CHANGES_ACK:
    case DFS__ENVELOPE__BODY_REPLICATE:
    case DFS__ENVELOPE__BODY_RECODE:
    case DFS__ENVELOPE__BODY_STORE_ORDER:
    case DFS__ENVELOPE__BODY_VERIFY_ORDER:
    case DFS__ENVELOPE__BODY_ORDER_RESULT:
    case DFS__ENVELOPE__BODY_HEARTBEAT:
    case DFS__ENVELOPE__BODY_ANNOUNCEMENT:
    case DFS__ENVELOPE__BODY_CLUSTER_STATUS_REPLY:
    case DFS__ENVELOPE__BODY_LOCATED:
    case DFS__ENVELOPE__BODY_VERIFY_REPLY:
    case DFS__ENVELOPE__BODY_ADMIN_REPLY:
    case DFS__ENVELOPE__BODY_SCRUB_REPLY:
    case DFS__ENVELOPE__BODY_SCRUB_ORDER:
    case DFS__ENVELOPE__BODY_DROP_ORDER:
    case DFS__ENVELOPE__BODY_YIELD_ORDER:
    case DFS__ENVELOPE__BODY_YIELDED:
    case DFS__ENVELOPE__BODY_TRACED_STEPS:
    case DFS__ENVELOPE__BODY_TOUCHED:
    case DFS__ENVELOPE__BODY_FLUSH_ORDER:
    case DFS__ENVELOPE__BODY_FLUSH_REPLY:
    case DFS__ENVELOPE__BODY_MOMENT_REPLY:
    case DFS__ENVELOPE__BODY_HISTORY_REPLY:
    case DFS__ENVELOPE__BODY_SNAPSHOTS_REPLY:
    case DFS__ENVELOPE__BODY_JOB_STATE_REPLY:
    case DFS__ENVELOPE__BODY_BACKUP_REPLY:
    case DFS__ENVELOPE__BODY_USERS_REPLY:
    case DFS__ENVELOPE__BODY_ACCESS:
    case DFS__ENVELOPE__BODY_RIGHTS_REPLY:
    case DFS__ENVELOPE__BODY_AUDIT_REPLY:
    case DFS__ENVELOPE__BODY_EVENTS_REPLY:
    case DFS__ENVELOPE__BODY_MASTER_KEY_REPLY:
    case DFS__ENVELOPE__BODY_CENSUS_REPLY:
    case _DFS__ENVELOPE__BODY__CASE_IS_INT_SIZE:
        return NOBODY;
    }
    return NOBODY;
}
#pragma GCC diagnostic pop

/* Sends one message and returns the code of the reply, or 0 if none arrives. Some
 * accepted messages have no reply, so the wait is short unless REFUSED is set. */
static int send_one (peer_t *peer, const ProtobufCFieldDescriptor *field,
                     const any_fields_t *fields, bool refused)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT, *answer;
    arena_t *arena = arena_new (1 << 20);

    any_choose (arena, &env.base, field, fields);
    uint64_t seq = peer_send (peer, &env);
    while ((answer = peer_recv (peer, refused ? RIG_WAIT_MS : 500)) &&
           answer->seq != seq)
        ;
    arena_destroy (&arena);
    if (!answer)
        return 0;
    if (answer->status)
        return answer->status->code;
    if (answer->body_case == DFS__ENVELOPE__BODY_STAT_REPLY)
        return answer->stat_reply->results[0]->code;
    if (answer->body_case == DFS__ENVELOPE__BODY_KEY_LOOKUP_REPLY)
        return answer->key_lookup_reply->results[0]->code;
    return answer->body_case == DFS__ENVELOPE__BODY_OPENED
               ? answer->opened->results[0]->code
               : 0;
}

static void change (peer_t *admin, Dfs__Op__OpCase kind, void *body)
{
    static uint64_t request;
    Dfs__Op op = DFS__OP__INIT;

    op.op_case = kind;
    op.make = body; /* all members of the union are pointers */
    assert_int_equal (peer_change (admin, ++request, &op, NULL), 0);
}

/* Adds a user and connects as that user. With INVITED, the key only permits joining. */
static peer_t *add_user (rig_t *rig, peer_t *admin, char *name, bool invited)
{
    Dfs__OpUserEdit edit = DFS__OP_USER_EDIT__INIT;
    keypair_t pair;

    assert_int_equal (keys_generate (&pair), 0);
    assert_int_equal (keys_save (rig->cluster->keys_dir, "user", name, &pair, NULL), 0);
    edit.name = name;
    edit.step = DFS__USER_STEP__USER_ADD;
    edit.has_key = true;
    edit.key = (ProtobufCBinaryData){32, pair.public_key};
    edit.has_for_ns = invited;
    edit.for_ns = 60000000000ULL;
    change (admin, DFS__OP__OP_USER_EDIT, &edit);
    peer_t *peer = peer_new (rig, "user", name);
    assert_int_equal (peer_hello_code (peer, rig->cluster->id, ENVELOPE_VERSION,
                                       DFS__ROLE__ROLE_CLIENT, name, 0),
                      0);
    return peer;
}

static ProtobufCBinaryData text (char *path)
{
    return (ProtobufCBinaryData){strlen (path), (uint8_t *)path};
}

/* Creates /d/f, and returns an administrator's read handle for it. */
static ProtobufCBinaryData make_file (peer_t *admin, uint8_t handle[256])
{
    Dfs__OpMkdir dir = DFS__OP_MKDIR__INIT;
    Dfs__OpMake file = DFS__OP_MAKE__INIT;
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Open open = DFS__OPEN__INIT;
    char at[] = "/d", name[] = "/d/f";
    ProtobufCBinaryData path = text (name);

    dir.path = text (at);
    change (admin, DFS__OP__OP_MKDIR, &dir);
    file.path = path;
    file.type = DFS__FILE_TYPE__FILE_REGULAR;
    change (admin, DFS__OP__OP_MAKE, &file);
    open.paths = &path;
    open.n_paths = 1;
    env.body_case = DFS__ENVELOPE__BODY_OPEN;
    env.open = &open;
    const Dfs__OpenResult *opened = peer_ask (admin, &env)->opened->results[0];
    assert_int_equal (opened->code, 0);
    memcpy (handle, opened->handle.data, opened->handle.len);
    return (ProtobufCBinaryData){opened->handle.len, handle};
}

/* Creates /vault. A cluster without keys answers KeyLookup without reading the path. */
static void make_vault (peer_t *admin)
{
    Dfs__OpDirKey create = DFS__OP_DIR_KEY__INIT;
    Dfs__DirKey key = DFS__DIR_KEY__INIT;
    Dfs__KeyGeneration first = DFS__KEY_GENERATION__INIT, *generations = &first;
    char path[] = "/vault", fingerprint[] = "0123456789abcdef";

    first.fingerprint = text (fingerprint);
    key.id = 1;
    key.kind = DFS__DIR_KEY_KIND__DIR_KEY_END_TO_END;
    key.generations = &generations;
    key.n_generations = 1;
    create.step = DFS__DIR_KEY_STEP__DIR_KEY_CREATE;
    create.path = text (path);
    create.key = &key;
    change (admin, DFS__OP__OP_DIR_KEY, &create);
}

static void each_message_has_its_senders (void **state)
{
    rig_t *rig = rig_new (true, 1, 1);
    char name[] = "anna", guest[] = "guest", at[] = "/d";
    uint8_t handle[256];
    any_fields_t fields = {.path = "/d/f"};

    (void)state;
    rig_start (rig);
    peer_t *admin = peer_new (rig, "user", "admin");
    peer_hello (admin, 0);
    peer_t *anna = add_user (rig, admin, name, false);
    peer_t *invited = add_user (rig, admin, guest, true);
    assert_int_equal (peer_hello_code (anna, rig->cluster->id, ENVELOPE_VERSION,
                                       DFS__ROLE__ROLE_CLIENT, "/node", 0),
                      DFS_EAUTH);
    peer_t *node = peer_new (rig, "broker", "b1");
    assert_int_equal (peer_hello_code (node, rig->cluster->id, ENVELOPE_VERSION,
                                       DFS__ROLE__ROLE_CLIENT, "admin", 0),
                      DFS_EAUTH);
    assert_int_equal (peer_hello_code (node, rig->cluster->id, ENVELOPE_VERSION,
                                       DFS__ROLE__ROLE_CLIENT, "/node", 0),
                      0);
    fields.handle = make_file (admin, handle);
    make_vault (admin);
    for (int shared = 0; shared < 2; shared++) {
        for (unsigned i = 0; i < dfs__envelope__descriptor.n_fields; i++) {
            const ProtobufCFieldDescriptor *field =
                &dfs__envelope__descriptor.fields[i];
            Dfs__Envelope__BodyCase body = (Dfs__Envelope__BodyCase)field->id;
            if (!(field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF))
                continue;
            enum who who = may_send (body);
            assert_int_equal (frontend_find_handler (body) != NULL, who != NOBODY);
            if (who > ANYBODY)
                assert_int_equal (send_one (node, field, &fields, true),
                                  body == DFS__ENVELOPE__BODY_FLUSH ||
                                          body == DFS__ENVELOPE__BODY_CLUSTER_STATUS
                                      ? 0
                                      : DFS_EPERM);
            if (who <= ANYBODY || who == CHANGERS)
                continue;
            fields.path =
                body == DFS__ENVELOPE__BODY_LIST || body == DFS__ENVELOPE__BODY_RIGHTS
                    ? "/d"
                    : "/d/f";
            bool may = who == USERS || (who == READERS && shared);
            int code = send_one (anna, field, &fields, !may);
            if ((code == DFS_EPERM) == may)
                print_message ("# %s: %s\n", field->name, dfs_error_name (code));
            assert_int_equal (code == DFS_EPERM, !may);
            assert_int_equal (send_one (invited, field, &fields, true), DFS_EPERM);
            if (who == SERVICES)
                assert_int_equal (send_one (admin, field, &fields, true), DFS_EPERM);
            else if (!shared)
                assert_int_not_equal (send_one (admin, field, &fields, false),
                                      DFS_EPERM);
        }
        Dfs__OpShare share = DFS__OP_SHARE__INIT;
        share.path = text (at);
        share.who = name;
        share.has_right = true;
        share.right = DFS__RIGHT__RIGHT_MANAGE;
        change (admin, DFS__OP__OP_SHARE, &share);
    }
    peer_destroy (&node);
    peer_destroy (&invited);
    peer_destroy (&anna);
    peer_destroy (&admin);
    rig_destroy (&rig);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown (each_message_has_its_senders, rig_cleanup),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("broker_messages", tests, NULL, NULL);
}
