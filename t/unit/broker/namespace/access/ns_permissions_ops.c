/* SPDX-License-Identifier: MPL-2.0 */
/* Tests every operation under every permission, and the effect of permissions on
 * symlinks, directory sizes and quotas. */
#include <stdio.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "msgs/check.h"
#include "t/unit/broker/any_message.h"
#include "t/unit/broker/namespace/ns_users.h"

enum { EVERYBODY, ADMINS = MANAGE + 1, INVITED, LEADER };

/* Returns the lowest permission that KIND requires, and sets its arguments in AT. An
 * operation that is missing from this switch is a compile error. */
#pragma GCC diagnostic push
#pragma GCC diagnostic error "-Wswitch"
static int needed (Dfs__Op__OpCase kind, any_fields_t *at)
{
    *at = (any_fields_t){.path = "/d/f", .to = "/own/x"};
    switch (kind) {
    case DFS__OP__OP_STAGE: /* these affect only the caller's own state */
    case DFS__OP__OP_UPLOAD_DROP:
    case DFS__OP__OP_RELEASE:
    case DFS__OP__OP_KEY_EDIT:
    case DFS__OP__OP_LOGOUT:
    case DFS__OP__OP_ACCOUNT:
        return EVERYBODY;
    case DFS__OP__OP_CLONE:
    case DFS__OP__OP_LOCK:
        return READ;
    case DFS__OP__OP_COMMIT:
    case DFS__OP__OP_MKDIR:
    case DFS__OP__OP_MAKE:
    case DFS__OP__OP_SYMLINK:
    case DFS__OP__OP_DIR_KEY:
        at->path = "/d/new";
        return ADD;
    case DFS__OP__OP_RMDIR:
        at->path = "/d/sub";
        return WRITE;
    case DFS__OP__OP_UNLINK:
    case DFS__OP__OP_RENAME:
    case DFS__OP__OP_LINK:
    case DFS__OP__OP_SETATTR:
    case DFS__OP__OP_WRITE:
    case DFS__OP__OP_RESTORE:
    case DFS__OP__OP_VERSION_DELETE:
    case DFS__OP__OP_OBJECT_LOCK:
        return WRITE;
    case DFS__OP__OP_SHARE:
    case DFS__OP__OP_PUBLISH:
    case DFS__OP__OP_BUCKET:
        at->path = "/d";
        return MANAGE;
    case DFS__OP__OP_QUOTA_SET:
        at->path = "/d/sub";
        return MANAGE;
    case DFS__OP__OP_SNAPSHOT:
    case DFS__OP__OP_SNAPSHOT_REMOVE:
    case DFS__OP__OP_POLICY_PAST:
    case DFS__OP__OP_ERASE:
    case DFS__OP__OP_USER_EDIT:
    case DFS__OP__OP_GROUP_EDIT:
    case DFS__OP__OP_LIMIT_SET:
    case DFS__OP__OP_CREDENTIALS:
    case DFS__OP__OP_MUTE:
    case DFS__OP__OP_BACKUP_REPORT:
    case DFS__OP__OP_FILE_SERVER:
    case DFS__OP__OP_EVENT_QUEUE:
        return ADMINS;
    case DFS__OP__OP_JOIN:
        return INVITED;
    case DFS__OP__OP_SEED:
    case DFS__OP__OP_POLICY_SET:
    case DFS__OP__OP_MEMBER_SET:
    case DFS__OP__OP_USER_SET:
    case DFS__OP__OP_SESSION_EXPIRE:
    case DFS__OP__OP_JOB_STEP:
    case DFS__OP__OP_PRUNE:
    case DFS__OP__OP_CONDEMN:
    case DFS__OP__OP_DROP:
    case DFS__OP__OP_DROPPED:
    case DFS__OP__OP_FORGET:
    case DFS__OP__OP_OFFLOADED:
    case DFS__OP__OP_RECLAIM_HOLD:
    case DFS__OP__OP_UNCONDEMN:
    case DFS__OP__OP_POLICY_REMOVE:
    case DFS__OP__OP_LEVEL:
    case DFS__OP__OP_CLUSTER_KEYS:
    case DFS__OP__OP_EXPIRE:
    case DFS__OP__OP__NOT_SET:
    case _DFS__OP__OP__CASE_IS_INT_SIZE:
        return LEADER;
    }
    return LEADER;
}
#pragma GCC diagnostic pop

/* Applies the operation FIELD as USER, who has RIGHT on /d, and returns the code. */
static int attempt (ns_fixture_t *fx, uint32_t user, int right,
                    const ProtobufCFieldDescriptor *field, any_fields_t *at)
{
    Dfs__Op op = DFS__OP__INIT;

    assert_ok (ns_mkdir (fx, "/d"));
    assert_ok (ns_mkdir (fx, "/d/sub"));
    assert_ok (ns_put (fx, "ci", "/d/f", "1"));
    assert_ok (share (fx, 0, "/d", "anna", right > MANAGE ? MANAGE : right));
    at->inode = ns_stat (fx, "/d/f")->inode;
    any_choose (fx->arena, &op.base, field, at);
    dfs_error_t err;
    if (check_op (&op, false, &err) < 0) /* a bug in the test */
        fail_msg ("%s: %s", field->name, err.text);
    int code = apply_as (fx, user, &op);
    ns_rm_tree (fx, "/d");
    ns_rm (fx, "/own/x");
    arena_reset (fx->arena);
    return code;
}

static void each_operation_needs_its_right (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t anna = add_user (fx, "anna");

    assert_ok (ns_mkdir (fx, "/own"));
    assert_ok (share (fx, 0, "/own", "anna", WRITE));
    for (unsigned i = 0; i < dfs__op__descriptor.n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &dfs__op__descriptor.fields[i];
        any_fields_t at;
        int least = needed ((Dfs__Op__OpCase)field->id, &at);

        if (least == LEADER) { /* refused from any client */
            Dfs__Op op = DFS__OP__INIT;
            any_choose (fx->arena, &op.base, field, &at);
            assert_true (check_op (&op, false, NULL) < 0);
            continue;
        }
        for (int right = 0; right <= ADMINS; right++) {
            int code = attempt (fx, right == ADMINS ? 0 : anna, right, field, &at);
            if ((code == DFS_EPERM) != (right < least))
                print_message ("# %s under right %d: %s\n", field->name, right,
                               dfs_error_name (code));
            assert_int_equal (code == DFS_EPERM, right < least);
        }
    }
}

/* A symlink in a user's own directory grants no permission on its target. */
static void symlinks_lead_to_no_rights (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t anna = add_user (fx, "anna");
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpQuotaSet quota = DFS__OP_QUOTA_SET__INIT;
    Dfs__OpMkdir dir = DFS__OP_MKDIR__INIT;

    assert_ok (ns_mkdir (fx, "/own"));
    assert_ok (ns_mkdir (fx, "/pay"));
    assert_ok (share (fx, 0, "/own", "anna", MANAGE));
    assert_ok (ns_symlink (fx, "/pay", "/own/pay"));
    assert_ok (ns_symlink (fx, "/pay/new", "/own/new"));
    assert_code (share (fx, anna, "/own/pay", "anna", MANAGE), DFS_EPERM);
    op.op_case = DFS__OP__OP_QUOTA_SET;
    op.quota_set = &quota;
    ns_text (&quota.path, "/own/pay");
    set (&quota, files, 1);
    assert_code (apply_as (fx, anna, &op), DFS_EPERM);
    ns_text (&quota.path, "/own"); /* users cannot change their own quota */
    assert_code (apply_as (fx, anna, &op), DFS_EPERM);
    op.op_case = DFS__OP__OP_MKDIR;
    op.mkdir = &dir;
    ns_text (&dir.path, "/own/new");
    set (&dir, parents, true);
    assert_code (apply_as (fx, anna, &op), DFS_EPERM);
    assert_code (stat_as (fx, 0, "/pay/new"), DFS_ENOENT);
}

/* A user who can only traverse a directory does not see its size. */
static void sizes_are_for_readers (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t anna = add_user (fx, "anna");
    Dfs__Attr *attr;

    assert_ok (ns_mkdir (fx, "/h"));
    assert_ok (ns_mkdir (fx, "/h/photos"));
    assert_ok (ns_put (fx, "ci", "/h/pay", "1"));
    assert_ok (share (fx, 0, "/h/photos", "anna", READ));
    namespace_ask_as (fx->ns, anna);
    assert_ok (
        namespace_stat (fx->ns, &(where_t){0, "/h", 2}, 0, fx->arena, &attr, NULL));
    assert_null (attr->below);
    assert_ok (namespace_stat (fx->ns, &(where_t){0, "/h/photos", 9}, 0, fx->arena,
                               &attr, NULL));
    assert_non_null (attr->below);
    namespace_ask_as (fx->ns, 0);
}

/* A user's quota counts the user's files in all directories. */
static void users_have_quotas (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t anna = add_user (fx, "anna");
    Dfs__Op op = DFS__OP__INIT, put = DFS__OP__INIT;
    Dfs__OpQuotaSet quota = DFS__OP_QUOTA_SET__INIT;
    char name[] = "anna", text[4][NAMESPACE_QUOTA_TEXT];

    assert_ok (ns_mkdir (fx, "/a"));
    assert_ok (ns_mkdir (fx, "/b"));
    assert_ok (share (fx, 0, "/", "anna", WRITE));
    op.op_case = DFS__OP__OP_QUOTA_SET;
    op.quota_set = &quota;
    quota.who = name;
    ns_text (&quota.path, "/");
    set (&quota, files, 2);
    assert_code (apply_as (fx, anna, &op), DFS_EPERM);
    assert_ok (apply_as (fx, 0, &op));
    put.op_case = DFS__OP__OP_COMMIT;
    put.commit = ns_commit_op (fx, "ci", "/a/1", "1");
    assert_ok (apply_as (fx, anna, &put));
    assert_int_equal (namespace_quotas_used (fx->ns, 0, text, 4), 0);
    put.commit = ns_commit_op (fx, "ci", "/b/2", "2");
    assert_ok (apply_as (fx, anna, &put));
    assert_int_equal (namespace_quotas_used (fx->ns, anna, text, 4), 1);
    assert_string_equal (text[0], "anna has used 100 % of its quota of 2 files");
    put.commit = ns_commit_op (fx, "ci", "/b/3", "3");
    assert_code (apply_as (fx, anna, &put), DFS_EQUOTA);
    assert_ok (apply_as (fx, 0, &put)); /* this file is not anna's */
    assert_ok (ns_rm (fx, "/a/1"));
    put.commit = ns_commit_op (fx, "ci", "/b/4", "4");
    assert_ok (apply_as (fx, anna, &put));
}

/* A directory's access list is deleted when the directory's history is pruned. */
static void rights_go_with_their_directory (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t anna = add_user (fx, "anna");

    assert_ok (share (fx, 0, "/", "anna", READ));
    assert_ok (ns_mkdir (fx, "/d"));
    assert_ok (make_private (fx, "/d", true));
    assert_ok (share (fx, 0, "/d", "anna", READ));
    assert_false (namespace_reads_all (fx->ns, anna));
    assert_ok (ns_rmdir (fx, "/d"));
    /* for 0, the root and /d */
    assert_int_equal (table_size (&fx->ns->view, T_ACL), 3);
    fx->time += 400 * 24 * 3600 * SECOND;
    assert_ok (ns_code (ns_prune (fx, fx->time, 1000)));
    assert_int_equal (table_size (&fx->ns->view, T_ACL), 2);
    assert_true (namespace_reads_all (fx->ns, anna));
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown (each_operation_needs_its_right, ns_setup,
                                         ns_teardown),
        cmocka_unit_test_setup_teardown (symlinks_lead_to_no_rights, ns_setup,
                                         ns_teardown),
        cmocka_unit_test_setup_teardown (sizes_are_for_readers, ns_setup, ns_teardown),
        cmocka_unit_test_setup_teardown (users_have_quotas, ns_setup, ns_teardown),
        cmocka_unit_test_setup_teardown (rights_go_with_their_directory, ns_setup,
                                         ns_teardown),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("ns_operations", tests, NULL, NULL);
}
