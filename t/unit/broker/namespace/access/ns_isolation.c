/* SPDX-License-Identifier: MPL-2.0 */
/* Tests that a user cannot read, change or delete other users' private data by an
 * indirect route, such as a restore, an object key, an inode number or the history. */
#include <stdio.h>
#include <string.h>

#include "broker/namespace/db/state.h"
#include "msgs/control.pb-c.h"
#include "msgs/message.h"
#include "t/unit/broker/namespace/ns_users.h"

#define DAY (24 * 3600 * SECOND)

static int restore_as (ns_fixture_t *fx, uint32_t user, const char *path,
                       const char *to)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpRestore body = DFS__OP_RESTORE__INIT;

    op.op_case = DFS__OP__OP_RESTORE;
    op.restore = &body;
    ns_text (&body.path, path);
    ns_text (&body.to, to);
    body.max_records = 4096;
    return apply_for (fx, user, 0, &op);
}

/* A restore cannot replace a directory that has private content below it. */
static void no_restore_takes_what_is_private (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t anna = add_user (fx, "anna");

    add_user (fx, "ben");
    assert_ok (share (fx, 0, "/", "anna", WRITE));
    assert_ok (ns_put (fx, "cp", "/old/f", "A"));
    assert_ok (ns_put (fx, "cp", "/t/ben/letters", "A"));
    assert_ok (ns_mkdir (fx, "/free"));
    assert_ok (make_private (fx, "/t/ben", true));
    assert_ok (share (fx, 0, "/t/ben", "ben", WRITE));
    assert_ok (ns_code (ns_rm_tree (fx, "/old")));
    assert_code (restore_as (fx, anna, "/old", "/t"), DFS_EPERM);
    assert_code (restore_as (fx, anna, "/old/f", "/t"), DFS_EPERM);
    assert_ok (ns_stat_code (fx, "/t/ben/letters"));
    assert_ok (restore_as (fx, anna, "/old", "/free"));
    assert_ok (ns_stat_code (fx, "/free/f"));
}

static int store_object (ns_fixture_t *fx, uint32_t user, const char *how,
                         const char *path)
{
    Dfs__Op op = DFS__OP__INIT;

    op.op_case = DFS__OP__OP_COMMIT;
    op.commit = ns_commit_op (fx, how, path, "A");
    set (op.commit, object, 1);
    return apply_as (fx, user, &op);
}

static int make_folder (ns_fixture_t *fx, uint32_t user, const char *path)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpMkdir body = DFS__OP_MKDIR__INIT;

    op.op_case = DFS__OP__OP_MKDIR;
    op.mkdir = &body;
    ns_text (&body.path, path);
    set (&body, object, 1);
    return apply_as (fx, user, &op);
}

/* An object's key may pass through another object's key, or equal the name of a
 * directory. Such objects need the same permissions as others. */
static void objects_are_added_by_who_may_add (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t reader = add_user (fx, "reader"), adder = add_user (fx, "adder");
    uint32_t writer = add_user (fx, "writer");

    assert_ok (ns_put (fx, "cp", "/b/a", "A"));
    assert_ok (ns_put (fx, "cp", "/b/dir/x", "A"));
    assert_ok (ns_put (fx, "cp", "/b/own/x", "A"));
    assert_ok (make_private (fx, "/b/own", true));
    assert_ok (share (fx, 0, "/b", "reader", READ));
    assert_ok (share (fx, 0, "/b", "adder", ADD));
    assert_ok (share (fx, 0, "/b", "writer", WRITE));
    fx->time += 2 * DAY;
    assert_code (store_object (fx, reader, "c", "/b//a/under"), DFS_EPERM);
    assert_code (store_object (fx, reader, "c", "/b//dir"), DFS_EPERM);
    assert_code (make_folder (fx, reader, "/b//a/"), DFS_EPERM);
    assert_code (make_folder (fx, reader, "/b//dir/"), DFS_EPERM);
    assert_ok (store_object (fx, adder, "cr", "/b//a/under"));
    assert_ok (store_object (fx, adder, "cr", "/b//dir"));
    assert_ok (make_folder (fx, adder, "/b//a/"));
    fx->time += 2 * DAY;
    assert_code (store_object (fx, adder, "cr", "/b//a"), DFS_EPERM); /* exists */
    assert_ok (store_object (fx, writer, "cr", "/b//a"));
    assert_code (store_object (fx, writer, "cr", "/b//own"), DFS_EPERM);
}

static int stat_number (ns_fixture_t *fx, uint32_t user, uint64_t inode)
{
    where_t where = {inode, "", 0};
    Dfs__Attr *attr;

    namespace_ask_as (fx->ns, user);
    int code = namespace_stat (fx->ns, &where, 0, fx->arena, &attr, NULL);
    namespace_ask_as (fx->ns, 0);
    return code;
}

/* A mount looks files up by inode. Permission for any one hard link is enough. */
static void one_name_of_a_file_is_enough (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t anna = add_user (fx, "anna");

    assert_ok (ns_put (fx, "cp", "/own/f", "A"));
    assert_ok (ns_mkdir (fx, "/shared"));
    assert_ok (share (fx, 0, "/shared", "anna", READ));
    uint64_t inode = ns_stat (fx, "/own/f")->inode;
    assert_code (stat_number (fx, anna, inode), DFS_EPERM);
    assert_ok (ns_link (fx, "/own/f", "/shared/f"));
    assert_ok (stat_number (fx, anna, inode));
    assert_ok (ns_rm (fx, "/shared/f"));
    assert_code (stat_number (fx, anna, inode), DFS_EPERM);
}

static int lock_as (ns_fixture_t *fx, uint32_t user, uint64_t inode, Dfs__LockType type)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpLock body = DFS__OP_LOCK__INIT;
    Dfs__Lock lock = DFS__LOCK__INIT;

    op.op_case = DFS__OP__OP_LOCK;
    op.lock = &body;
    body.inode = inode;
    body.lock = &lock;
    lock.type = type;
    lock.owner = 1;
    return apply_for (fx, user, 0, &op);
}

/* A user who loses a permission can still unlock, and mounts are told to drop their
 * caches. */
static void a_lost_right_leaves_nothing (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t anna = add_user (fx, "anna"), ben = add_user (fx, "ben");

    assert_ok (ns_put (fx, "cp", "/d/f", "A"));
    assert_ok (share (fx, 0, "/d", "ben", WRITE));
    assert_ok (share (fx, 0, "/d", "anna", WRITE));
    assert_false (namespace_touched (fx->ns)->all);
    uint64_t inode = ns_stat (fx, "/d/f")->inode;
    assert_ok (lock_as (fx, anna, inode, DFS__LOCK_TYPE__LOCK_WRITE));
    assert_ok (share (fx, 0, "/d", "anna", 0));
    assert_true (namespace_touched (fx->ns)->all);
    assert_code (lock_as (fx, anna, inode, DFS__LOCK_TYPE__LOCK_WRITE), DFS_EPERM);
    assert_ok (lock_as (fx, anna, inode, DFS__LOCK_TYPE__LOCK_NONE));
    assert_ok (lock_as (fx, ben, inode, DFS__LOCK_TYPE__LOCK_WRITE));
}

/* Clients must reopen their files if, and only if, a directory moves to a place where
 * some user loses access. */
static void moves_to_private_places_are_noticed (void **state)
{
    static const struct {
        const char *from, *to;
        bool loses;
    } moves[] = {{"/d/x", "/d/y", false},
                 {"/d/y", "/d/more/y", false},
                 {"/d/more/y", "/d/own/y", true},
                 {"/d/own/y", "/d/y", true},
                 {"/d/y", "/z", true},
                 {"/z", "/d/z", false}};
    ns_fixture_t *fx = *state;

    add_user (fx, "anna");
    add_user (fx, "ben");
    assert_ok (ns_put (fx, "cp", "/d/x/f", "A"));
    assert_ok (ns_mkdir (fx, "/d/own"));
    assert_ok (ns_mkdir (fx, "/d/more"));
    assert_ok (share (fx, 0, "/d", "anna", READ));
    assert_ok (share (fx, 0, "/d/more", "ben", READ));
    assert_ok (make_private (fx, "/d/own", true));
    assert_ok (share (fx, 0, "/d/own", "ben", READ));
    for (size_t i = 0; i < sizeof moves / sizeof moves[0]; i++) {
        uint64_t before = namespace_rights_lost (fx->ns);
        assert_ok (ns_mv (fx, moves[i].from, moves[i].to));
        assert_int_equal (namespace_touched (fx->ns)->all, moves[i].loses);
        assert_int_equal (namespace_rights_lost (fx->ns) > before, moves[i].loses);
    }
}

/* A removed user does not count toward the limit of users that a directory is shared
 * with. */
static void the_removed_are_not_shared_with (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpUserEdit body = DFS__OP_USER_EDIT__INIT;
    Dfs__Rights ask = DFS__RIGHTS__INIT;
    Dfs__RightsReply reply;
    char name[16];

    assert_ok (ns_mkdir (fx, "/d"));
    for (int i = 0; i < 256; i++) {
        snprintf (name, sizeof name, "u%d", i);
        add_user (fx, name);
        assert_ok (share (fx, 0, "/d", name, READ));
    }
    add_user (fx, "new");
    assert_code (share (fx, 0, "/d", "new", READ), DFS_ETOOBIG);
    op.op_case = DFS__OP__OP_USER_EDIT;
    op.user_edit = &body;
    body.name = (char[]){"u7"};
    body.step = DFS__USER_STEP__USER_REMOVE;
    assert_ok (apply_as (fx, 0, &op));
    ns_text (&ask.path, "/d");
    assert_ok (namespace_rights (fx->ns, &ask, 0, fx->arena, &reply, NULL));
    assert_int_equal (reply.n_rows, 255);
    assert_ok (share (fx, 0, "/d", "new", READ));
}

static void everyone_is_nobody_in_particular (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__Rights ask = DFS__RIGHTS__INIT;
    Dfs__RightsReply reply;

    add_user (fx, "anna");
    assert_ok (ns_mkdir (fx, "/d"));
    assert_ok (share (fx, 0, "/d", "everyone", READ));
    assert_ok (share (fx, 0, "/d", "anna", WRITE));
    ns_text (&ask.path, "/d");
    ask.who = (char[]){"everyone"};
    assert_ok (namespace_rights (fx->ns, &ask, 0, fx->arena, &reply, NULL));
    assert_int_equal (reply.right, READ);
    assert_false (reply.admin);
}

/* Returns the history of PATH as USER sees it, such as "to:/a written". */
static const char *became (ns_fixture_t *fx, uint32_t user, const char *path)
{
    static const char *const names[] = {"",   "written",  "changed", "from",
                                        "to", "replaced", "removed", "restored"};
    Dfs__History asked = DFS__HISTORY__INIT;
    Dfs__HistoryReply *reply;
    char *text = arena_zalloc (fx->arena, 4096);

    assert_ok (namespace_commit (fx->ns, NULL));
    namespace_reader_t *reader = namespace_reader_new (fx->ns, NULL);
    namespace_reader_ask_as (reader, user);
    ns_text (&asked.path, path);
    assert_ok (namespace_history (reader, &asked, fx->arena, &reply, NULL));
    for (size_t i = 0; i < reply->n_rows; i++) {
        const Dfs__HistoryRow *row = reply->rows[i];
        sprintf (text + strlen (text), "%s%s%s%.*s", i ? " " : "", names[row->what],
                 row->has_path ? ":" : "", (int)row->path.len,
                 row->has_path ? (const char *)row->path.data : "");
    }
    namespace_reader_destroy (&reader);
    return text;
}

static void history_tells_no_names_of_others (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t anna = add_user (fx, "anna");

    assert_ok (ns_mkdir (fx, "/own"));
    assert_ok (ns_put (fx, "cp", "/d/out", "A"));
    assert_ok (ns_put (fx, "c", "/d/here", "A"));
    assert_ok (ns_put (fx, "c", "/own/secret plan", "A"));
    assert_ok (share (fx, 0, "/d", "anna", READ));
    assert_ok (ns_mv (fx, "/d/out", "/own/secret fund"));
    assert_ok (ns_mv (fx, "/own/secret plan", "/d/in"));
    assert_ok (ns_mv (fx, "/d/here", "/d/there"));
    assert_string_equal (became (fx, 0, "/d/out"), "to:/own/secret fund written");
    assert_string_equal (became (fx, anna, "/d/out"), "removed written");
    assert_string_equal (became (fx, anna, "/d/in"), "");
    assert_string_equal (became (fx, anna, "/d/here"), "to:/d/there written");
}

static int edit_user (ns_fixture_t *fx, uint32_t user, const char *name,
                      Dfs__UserStep step, uint8_t key, const char *label)
{
    uint8_t bytes[32] = {key};
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpUserEdit body = DFS__OP_USER_EDIT__INIT;

    op.op_case = DFS__OP__OP_USER_EDIT;
    op.user_edit = &body;
    body.name = (char *)(uintptr_t)name;
    body.step = step;
    body.has_key = key != 0;
    body.key = (ProtobufCBinaryData){sizeof bytes, bytes};
    body.label = (char *)(uintptr_t)label;
    return apply_as (fx, user, &op);
}

/* Revoking the key of one machine frees its slot and leaves the user's other keys
 * valid. The last key of the last administrator cannot be revoked. */
static void one_machine_is_shut_out (void **state)
{
    const Dfs__UserStep invite = DFS__USER_STEP__USER_INVITE;
    const Dfs__UserStep forget = DFS__USER_STEP__USER_FORGET;
    ns_fixture_t *fx = *state;
    uint32_t boss = add_somebody (fx, "boss", true);
    Dfs__User **users;
    char label[16];
    size_t n;

    for (uint8_t i = 1; i <= 64; i++) {
        snprintf (label, sizeof label, "laptop-%d", i);
        assert_ok (edit_user (fx, 0, "boss", invite, i, label));
    }
    assert_code (edit_user (fx, 0, "boss", invite, 65, "new"), DFS_ETOOBIG);
    assert_ok (edit_user (fx, boss, "boss", forget, 0, "laptop-7"));
    assert_code (edit_user (fx, boss, "boss", forget, 0, "laptop-7"), DFS_ENOENT);
    assert_ok (edit_user (fx, 0, "boss", invite, 65, NULL));
    assert_ok (namespace_users (fx->ns, fx->arena, &users, &n, NULL));
    assert_int_equal (users[n - 1]->n_keys, 64);
    for (size_t i = 0; i < 64; i++)
        assert_int_not_equal (users[n - 1]->keys[i]->key.data[0], 7);
    for (int i = 1; i <= 64; i++) {
        snprintf (label, sizeof label, "laptop-%d", i);
        if (i != 7)
            assert_ok (edit_user (fx, 0, "boss", forget, 0, label));
    }
    assert_code (edit_user (fx, 0, "boss", forget, 0, NULL), DFS_EINUSE);
}

static void the_mirroring_daemon_is_not_the_last_administrator (void **state)
{
    ns_fixture_t *fx = *state;

    add_somebody (fx, "boss", true);
    add_somebody (fx, "link", true);
    assert_ok (edit_user (fx, 0, "boss", DFS__USER_STEP__USER_INVITE, 1, "laptop"));
    assert_ok (edit_user (fx, 0, "link", DFS__USER_STEP__USER_INVITE, 2, "host"));
    assert_code (edit_user (fx, 0, "boss", DFS__USER_STEP__USER_DISABLE, 0, NULL),
                 DFS_EINUSE);
    assert_code (edit_user (fx, 0, "boss", DFS__USER_STEP__USER_REMOVE, 0, NULL),
                 DFS_EINUSE);
    assert_code (edit_user (fx, 0, "boss", DFS__USER_STEP__USER_FORGET, 0, "laptop"),
                 DFS_EINUSE);
    assert_ok (edit_user (fx, 0, "link", DFS__USER_STEP__USER_DISABLE, 0, NULL));
}

static int edit_key (ns_fixture_t *fx, uint32_t user, Dfs__OpKeyEdit *body)
{
    Dfs__Op op = DFS__OP__INIT;

    op.op_case = DFS__OP__OP_KEY_EDIT;
    op.key_edit = body;
    body->name = message_text ("job");
    return apply_as (fx, user, &op);
}

/* An administrator disables the key never, before its expiry, or after it. */
static void a_later_expiry_enables_no_disabled_key (void **state)
{
    const Dfs__UserStep disable = DFS__USER_STEP__USER_DISABLE;
    ns_fixture_t *fx = *state;
    const uint32_t owner = add_somebody (fx, "owner", false);
    Dfs__User **users;
    size_t n;

    assert_ok (edit_key (fx, owner,
                         MESSAGE (OpKeyEdit, op_key_edit, WITH (path, BYTES ("/")),
                                  WITH (most, DFS__RIGHT__RIGHT_READ),
                                  .access = (char[]){"AAAAAAAAAAAAAAAAAAAA"})));
    for (int when = 0; when < 3; when++) {
        assert_ok (edit_user (fx, 0, "job", DFS__USER_STEP__USER_ENABLE, 0, NULL));
        assert_ok (edit_key (fx, owner,
                             MESSAGE (OpKeyEdit, op_key_edit, WITH (update, true),
                                      WITH (expires_ns, fx->time + 10 * SECOND))));
        if (when == 1)
            assert_ok (edit_user (fx, 0, "job", disable, 0, NULL));
        fx->time += 10 * SECOND;
        assert_ok (
            edit_key (fx, 0, MESSAGE (OpKeyEdit, op_key_edit, WITH (update, true))));
        if (when == 2)
            assert_ok (edit_user (fx, 0, "job", disable, 0, NULL));
        assert_ok (edit_key (fx, owner,
                             MESSAGE (OpKeyEdit, op_key_edit, WITH (update, true),
                                      WITH (expires_ns, 0))));
        assert_ok (namespace_users (fx->ns, fx->arena, &users, &n, NULL));
        assert_int_equal (users[n - 1]->disabled, when > 0);
    }
}

int main (void)
{
#define TEST(f) cmocka_unit_test_setup_teardown (f, ns_setup, ns_teardown)
    const struct CMUnitTest tests[] = {
        TEST (the_mirroring_daemon_is_not_the_last_administrator),
        TEST (a_later_expiry_enables_no_disabled_key),
        TEST (no_restore_takes_what_is_private),
        TEST (objects_are_added_by_who_may_add),
        TEST (one_name_of_a_file_is_enough),
        TEST (a_lost_right_leaves_nothing),
        TEST (moves_to_private_places_are_noticed),
        TEST (the_removed_are_not_shared_with),
        TEST (everyone_is_nobody_in_particular),
        TEST (history_tells_no_names_of_others),
        TEST (one_machine_is_shut_out),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("what is others'", tests, NULL, NULL);
}
