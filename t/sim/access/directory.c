/* SPDX-License-Identifier: MPL-2.0 */
/* Lets a directory adopt, rename, disable and log in the people. The external ID of a
 * person is "id-" and the subject, whatever happens to the names. */
#include "broker/namespace/db/catalog.h"
#include "t/sim/access/draw.h"

static char *external_id (world_t *w, unsigned person)
{
    return world_text (w, "id-%u", person);
}

static char *pick_new_name (world_t *w)
{
    static const char *const names[] = {"jürgen",       "JÜRGEN", "anna@example.com",
                                        "Domain Users", "Ben",    "STAFF",
                                        "Admin"};

    return world_text (w, "%s",
                       chance (w, 50) ? world_name (w, pick_member (w, PEOPLE))
                                      : PICK (w, names));
}

void directory_setup (world_t *w)
{
    EACH (person,
          w->script || w->fixed ? 0 : rng_next (&w->rng) & PEOPLE & ~BIT (ADMIN)) {
        Dfs__OpUserEdit *body = NEW (op_user_edit);

        body->step = DFS__USER_STEP__USER_EXTERNAL;
        body->name = world_text (w, "%s", world_name (w, person));
        body->external = external_id (w, person);
        message_set (body, adopt, true);
        assert_ok (world_apply (w, ADMIN, body));
        w->external |= BIT (person);
    }
}

void *draw_directory_edit (world_t *w)
{
    const set_t waiting = PEOPLE & ~w->now->active;
    const unsigned person =
        pick_member (w, waiting && chance (w, 70) ? waiting : PEOPLE);
    const bool external = w->external & BIT (person);
    Dfs__OpUserEdit *body = NEW (op_user_edit);

    body->name = world_text (w, "%s", world_name (w, person));
    body->step = DFS__USER_STEP__USER_EXTERNAL;
    if (chance (w, 15) || catalog_user (&w->fx.ns->catalog, person)->removed) {
        body->step = external ? body->step : DFS__USER_STEP__USER_RENAME;
        body->new_name = external || person == ADMIN ? NULL : pick_new_name (w);
        return body;
    }
    body->external = external_id (w, person);
    message_set (body, adopt, !external || chance (w, 50));
    message_set (body, disabled, chance (w, 25));
    if (external && chance (w, 60))
        body->name = pick_new_name (w);
    return body;
}

void *draw_directory_login (world_t *w)
{
    Dfs__OpAccount *body = NEW (op_account);

    body->step = chance (w, 50) ? DFS__ACCOUNT_STEP__ACCOUNT_PAM_LOGIN
                                : DFS__ACCOUNT_STEP__ACCOUNT_SSO_LOGIN;
    message_set (body, user, ADMIN + below (w, MOUNT + 2 - ADMIN));
    body->session = NEW (web_session);
    body->session->id = w->index;
    message_set (body->session, digest, pick_bytes (w, 32));
    return body;
}

static void follow_edit (world_t *w, const Dfs__OpUserEdit *edit)
{
    set_t person = 0;

    EACH (subject, PEOPLE)
        if (edit->external ? strcmp (edit->external, external_id (w, subject)) == 0
                           : strcmp (edit->name, world_name (w, subject)) == 0 &&
                                 !(w->removed & BIT (subject)))
            person = BIT (subject);
    if (edit->step == DFS__USER_STEP__USER_REMOVE)
        w->removed |= person;
    if (edit->step == DFS__USER_STEP__USER_DISABLE)
        w->blocked |= person;
    if (edit->step == DFS__USER_STEP__USER_ENABLE) {
        w->blocked &= ~person;
        w->departed &= ~person;
    }
    if (edit->step != DFS__USER_STEP__USER_EXTERNAL)
        return;
    if (!edit->external)
        w->blocked |= w->departed & person;
    w->external = edit->external ? w->external | person : w->external & ~person;
    w->departed = edit->disabled ? w->departed | person : w->departed & ~person;
}

void directory_check (world_t *w, const step_t *step)
{
    const Dfs__OpAccount *login =
        step->op->op_case == DFS__OP__OP_ACCOUNT ? step->op->account : NULL;

    if (step->op->op_case == DFS__OP__OP_USER_EDIT)
        follow_edit (w, step->op->user_edit);
    if (login && login->session &&
        !(BIT (login->user) & w->external & w->now->active & ~BIT (ADMIN)))
        world_fail (w, "the directory has logged in principal %u", login->user);
    EACH (person, PEOPLE & ~w->removed) {
        const Dfs__User *user = catalog_user (&w->fx.ns->catalog, person);
        const char *id = w->external & BIT (person) ? external_id (w, person) : "";

        if (strcmp (user->external ? user->external : "", id) != 0)
            world_fail (w, "%s has the identity of another person", user->name);
        if (user->external && (user->admin || (user->web && user->web->has_invitation)))
            world_fail (w, "%s is external, but has other means", user->name);
        if (!user->disabled != !((w->blocked | w->departed) & BIT (person)))
            world_fail (w, "%s is wrongly enabled or disabled", user->name);
    }
}
