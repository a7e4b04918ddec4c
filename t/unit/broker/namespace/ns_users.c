/* SPDX-License-Identifier: MPL-2.0 */
/* Builds the log entries that manage users and permissions, and applies them to the
 * fixture. */
#include "t/unit/broker/namespace/ns_users.h"

#include <string.h>

int apply_as (ns_fixture_t *fx, uint32_t user, Dfs__Op *op)
{
    Dfs__Entry entry = DFS__ENTRY__INIT;

    entry.version = 1;
    entry.time_ns = fx->time += SECOND;
    entry.op = op;
    entry.has_user = user != 0;
    entry.user = user;
    return ns_code (ns_apply_entry (fx, &entry));
}

int apply_for (ns_fixture_t *fx, uint32_t user, uint32_t program, Dfs__Op *op)
{
    Dfs__Entry entry = DFS__ENTRY__INIT;

    entry.version = 1;
    entry.time_ns = fx->time += SECOND;
    entry.op = op;
    set (&entry, user, user);
    set (&entry, session, user);
    set (&entry, request, fx->time);
    entry.has_program = program != 0;
    entry.program = program;
    return ns_code (ns_apply_entry (fx, &entry));
}

int share (ns_fixture_t *fx, uint32_t user, const char *path, const char *who,
           int right)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpShare body = DFS__OP_SHARE__INIT;

    op.op_case = DFS__OP__OP_SHARE;
    op.share = &body;
    ns_text (&body.path, path);
    body.who = (char *)(uintptr_t)who;
    body.has_right = right > 0;
    body.right = (Dfs__Right)right;
    return apply_as (fx, user, &op);
}

int make_private (ns_fixture_t *fx, const char *path, bool closed)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpShare body = DFS__OP_SHARE__INIT;

    op.op_case = DFS__OP__OP_SHARE;
    op.share = &body;
    ns_text (&body.path, path);
    set (&body, closed, closed);
    return apply_as (fx, 0, &op);
}

static uint32_t add (ns_fixture_t *fx, const char *name, bool admin, bool gateway)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpUserEdit body = DFS__OP_USER_EDIT__INIT;
    Dfs__User **users;
    size_t n;

    op.op_case = DFS__OP__OP_USER_EDIT;
    op.user_edit = &body;
    body.name = (char *)(uintptr_t)name;
    body.step = DFS__USER_STEP__USER_ADD;
    set (&body, admin, admin);
    set (&body, gateway, gateway);
    assert_ok (apply_as (fx, 0, &op));
    assert_ok (namespace_users (fx->ns, fx->arena, &users, &n, NULL));
    return users[n - 1]->id;
}

uint32_t add_somebody (ns_fixture_t *fx, const char *name, bool admin)
{
    return add (fx, name, admin, false);
}

uint32_t add_gateway (ns_fixture_t *fx, const char *name)
{
    return add (fx, name, false, true);
}

uint32_t add_user (ns_fixture_t *fx, const char *name)
{
    return add_somebody (fx, name, false);
}

int stat_as (ns_fixture_t *fx, uint32_t user, const char *path)
{
    where_t where = {0, path, strlen (path)};
    Dfs__Attr *attr;

    namespace_ask_as (fx->ns, user);
    int code = namespace_stat (fx->ns, &where, 0, fx->arena, &attr, NULL);
    namespace_ask_as (fx->ns, 0);
    return code;
}
