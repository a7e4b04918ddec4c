/* SPDX-License-Identifier: MPL-2.0 */
/* Tests remote users, who have exactly the keys that their own cluster reports. */
#include <string.h>

#include "broker/namespace/db/state.h"
#include "msgs/control.pb-c.h"
#include "t/unit/broker/namespace/ns_users.h"

enum { KEYS = 3 };

/* Sets the keys of the remote user NAME. Each byte of KEYS is the first byte of one
 * key. */
static int let_in (ns_fixture_t *fx, uint32_t user, const char *name, uint32_t origin,
                   const char *keys)
{
    static uint8_t bytes[KEYS][32];
    ProtobufCBinaryData list[KEYS];
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpUserEdit body = DFS__OP_USER_EDIT__INIT;

    op.op_case = DFS__OP__OP_USER_EDIT;
    op.user_edit = &body;
    body.name = (char *)(uintptr_t)name;
    body.step = DFS__USER_STEP__USER_GUEST;
    set (&body, origin, origin);
    for (; keys[body.n_keys]; body.n_keys++) {
        bytes[body.n_keys][0] = (uint8_t)keys[body.n_keys];
        list[body.n_keys] = (ProtobufCBinaryData){32, bytes[body.n_keys]};
    }
    body.keys = list;
    return apply_as (fx, user, &op);
}

static int remove_user (ns_fixture_t *fx, const char *name)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpUserEdit body = DFS__OP_USER_EDIT__INIT;

    op.op_case = DFS__OP__OP_USER_EDIT;
    op.user_edit = &body;
    body.name = (char *)(uintptr_t)name;
    body.step = DFS__USER_STEP__USER_REMOVE;
    return apply_as (fx, 0, &op);
}

/* Returns the first byte of each key of NAME as ASKER sees them, or "-" if there is no
 * such user. */
static const char *keys_of (ns_fixture_t *fx, uint32_t asker, const char *name)
{
    static char text[KEYS + 1];
    Dfs__Users ask = DFS__USERS__INIT;
    Dfs__UsersReply reply;

    set (&ask, keys, true);
    memset (text, 0, sizeof text);
    assert_ok (namespace_people (fx->ns, &ask, asker, fx->arena, &reply, NULL));
    for (size_t i = 0; i < reply.n_users; i++) {
        const Dfs__User *user = reply.users[i];
        if (strcmp (user->name, name) != 0 || user->removed)
            continue;
        for (size_t k = 0; k < user->n_keys; k++) {
            text[k] = (char)user->keys[k]->key.data[0];
            assert_true (!asker || !user->keys[k]->label);
        }
        return text;
    }
    return "-";
}

static void they_have_the_keys_that_their_cluster_says (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (let_in (fx, 0, "anna@b", 7, "x"));
    assert_ok (let_in (fx, 0, "anna@b", 7, "yxy"));
    assert_string_equal (keys_of (fx, 0, "anna@b"), "yx");
    assert_ok (let_in (fx, 0, "anna@b", 7, "z"));
    assert_string_equal (keys_of (fx, 0, "anna@b"), "z");
    assert_ok (let_in (fx, 0, "anna@b", 7, "")); /* disabled in her own cluster */
    assert_string_equal (keys_of (fx, 0, "anna@b"), "");
}

static void a_name_or_key_lets_in_as_one_person (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (let_in (fx, 0, "anna@b", 7, "x"));
    assert_code (let_in (fx, 0, "ben@b", 8, "x"), DFS_EEXIST);
    assert_string_equal (keys_of (fx, 0, "ben@b"), "-");
    assert_code (let_in (fx, 0, "anna@b", 9, "z"), DFS_EEXIST);
    assert_ok (remove_user (fx, "anna@b"));
    assert_ok (let_in (fx, 0, "anna@b", 9, "x"));
}

static void only_administrators_let_them_in_and_by_whole_names (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t anna = add_user (fx, "anna");
    static const char *const bad[] = {"anna", "@b", "anna@", "an/na@b", "anna@b@c"};

    assert_code (let_in (fx, anna, "ben@b", 8, "x"), DFS_EPERM);
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_code (let_in (fx, 0, bad[i], 8, "x"), DFS_EINVAL);
}

/* Another cluster receives the public keys, but not their machine labels. */
static void who_asks_for_keys_is_told_of_no_machines (void **state)
{
    ns_fixture_t *fx = *state;
    uint32_t anna = add_user (fx, "anna");

    assert_ok (let_in (fx, 0, "ben@b", 8, "xy"));
    assert_string_equal (keys_of (fx, anna, "ben@b"), "xy");
}

int main (void)
{
#define TEST(f) cmocka_unit_test_setup_teardown (f, ns_setup, ns_teardown)
    const struct CMUnitTest tests[] = {
        TEST (they_have_the_keys_that_their_cluster_says),
        TEST (a_name_or_key_lets_in_as_one_person),
        TEST (only_administrators_let_them_in_and_by_whole_names),
        TEST (who_asks_for_keys_is_told_of_no_machines),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("people of other clusters", tests, NULL, NULL);
}
