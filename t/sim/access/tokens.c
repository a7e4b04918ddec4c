/* SPDX-License-Identifier: MPL-2.0 */
/* Probes the access keys through random session tokens. A token has the access that
 * both the model of its parent and its own grants allow. It draws from its own
 * generator, and undoes its changes, so it affects no sequence. */
#include "t/sim/access/world.h"

/* Returns a token whose grants often lie on the path of NEAR. */
static Dfs__SessionToken *draw_token (world_t *w, rng_t *rng, unsigned key,
                                      const name_t *near)
{
    const state_t *s = w->now;
    Dfs__SessionToken *token = message_new (w->arena, session_token);

    token->access = world_text (w, "%s", s->principals[key].access);
    token->key = key;
    token->expires = w->fx.time / SECOND + 900;
    for (uint64_t n = 1 + rng_below (rng, 2); n > 0; n--) {
        const name_t *name =
            rng_below (rng, 2) ? near : &s->names[rng_below (rng, s->n_names)];
        Dfs__KeyGrant *grant =
            message_add (w->arena, token, grants, message_new (w->arena, key_grant));
        char *path = world_text (w, "%s/", name->dir ? name->path : "");

        strchr (path + rng_below (rng, strlen (path)), '/')[1] = 0;
        message_set (grant, dir, ROOT);
        grant->prefix = path[1] ? path + 1 : NULL;
        grant->actions = 1 + (uint32_t)rng_below (rng, BIT (MANAGES) - 1);
        grant->actions |= grant->actions & BIT (LISTS) ? BIT (GETS) : 0;
        if (rng_below (rng, 4) == 0)
            grant->actions = verbs_of (CAN_MANAGE);
    }
    return token;
}

static bool begins (const char *text, const char *prefix)
{
    return !prefix || strncmp (text, prefix, strlen (prefix)) == 0;
}

static unsigned verbs_at (const Dfs__SessionToken *token, const char *path)
{
    unsigned verbs = 0;

    for (size_t i = 0; i < token->n_grants; i++)
        verbs |=
            begins (path + 1, token->grants[i]->prefix) ? token->grants[i]->actions : 0;
    return verbs;
}

static void use (world_t *w, Dfs__SessionToken *token)
{
    w->token = token;
    namespace_use_token (w->fx.ns, token);
    namespace_reader_use_token (w->reader, token);
}

static void check_actions (world_t *w, Dfs__SessionToken *token, const name_t *name)
{
    static const unsigned needs[2][ACTIONS] = {
        {BIT (GETS), 0, BIT (CHANGES), BIT (DELETES)},
        {BIT (LISTS), BIT (CREATES), BIT (CREATES) | BIT (CHANGES), BIT (DELETES)}};
    const bool directory = w->now->nodes[name->inode].kind == DIRECTORY;

    for (int action = 0; action < ACTIONS; action++) {
        const char *path = world_text (w, "%s%s", name->path,
                                       directory && action != REMOVE ? "/" : "");
        const unsigned verbs = verbs_at (token, path);
        const bool model =
            name->may[action] & BIT (token->key) && verbs & needs[directory][action];
        /* A change of a directory can need further verbs. */
        const bool exact = !directory || action < CHANGE || verbs & BIT (MANAGES);

        use (w, token);
        const int real = probe_can (w, token->key, name, action);
        w->tally->tokens[real == true]++;
        if (real == !model && (real || exact))
            world_fail (w, "a token of %s with the verbs %#x %s %s %s",
                        world_name (w, token->key), verbs, real ? "can" : "cannot",
                        action_names[action], name->path);
    }
}

static bool sees (world_t *w, unsigned key, Dfs__SessionToken *token, const char *path)
{
    Dfs__Attr *attr;

    use (w, token);
    namespace_ask_as (w->fx.ns, key);
    return namespace_stat (w->fx.ns, &(where_t){0, path, strlen (path)}, 0, w->fx.arena,
                           &attr, NULL) == 0;
}

/* A token sees only those directories of its parent that lie in or above a grant. */
static void check_way (world_t *w, Dfs__SessionToken *token, const char *path)
{
    const char *inside = world_text (w, "%s/", path);
    bool related = verbs_at (token, inside);

    for (size_t i = 0; !related && i < token->n_grants; i++)
        related = begins (token->grants[i]->prefix, inside + 1);
    if (sees (w, token->key, token, path) &&
        !(related && sees (w, token->key, NULL, path)))
        world_fail (w, "a token of %s sees %s", world_name (w, token->key), path);
}

static void check_policy (world_t *w, rng_t *rng, Dfs__SessionToken *token)
{
    token->n_grants = 1;
    token->grants[0]->s3 =
        world_text (w, "%s", policy_texts[rng_below (rng, POLICY_TEXTS)]);
    use (w, token);
    check_policies (w, BIT (token->key));
}

static bool is_parent (const world_t *w, unsigned id)
{
    return id > MOUNT && w->now->subjects & BIT (id) && w->now->principals[id].access &&
           !w->now->principals[id].link;
}

void tokens_probe (world_t *w)
{
    const state_t *s = w->now;
    rng_t rng;

    rng_seed (&rng, w->seed * STEPS_MAX + w->index);
    EACH (key, s->subjects) {
        const name_t *name = &s->names[rng_below (&rng, s->n_names)];

        if (!is_parent (w, key) || (!w->exhaustive && rng_below (&rng, 2)))
            continue;
        for (uint64_t n = rng_below (&rng, 16);
             n > 0 && !((name->may[READ] | name->may[REMOVE]) & BIT (key)); n--)
            name = &s->names[rng_below (&rng, s->n_names)];
        if (!name->dir || s->nodes[name->inode].kind == SYMLINK)
            continue;
        Dfs__SessionToken *token = draw_token (w, &rng, key, name);
        arena_reset (w->fx.arena);
        check_actions (w, token, name);
        if (s->nodes[name->inode].kind == DIRECTORY)
            check_way (w, token, name->path);
        check_policy (w, &rng, token);
    }
    use (w, NULL);
}

bool tokens_try (world_t *w, unsigned actor, const Dfs__Op *op, void *body)
{
    rng_t rng;

    if (!w->now || !is_parent (w, actor))
        return false;
    rng_seed (&rng, w->seed * STEPS_MAX + w->index);
    w->token =
        draw_token (w, &rng, actor, &w->now->names[rng_below (&rng, w->now->n_names)]);
    const bool succeeded = ns_code (world_try (w, actor, body)) == 0;
    if (succeeded &&
        (op->op_case == DFS__OP__OP_KEY_EDIT || op->op_case == DFS__OP__OP_SHARE ||
         op->op_case == DFS__OP__OP_PUBLISH || op->op_case == DFS__OP__OP_RESTORE))
        world_fail (w, "a token was allowed the operation %s", operation_of (op)->name);
    w->token->expires = w->fx.time / SECOND;
    if (succeeded && ns_code (world_try (w, actor, body)) != DFS_EPERM)
        world_fail (w, "an expired token was not refused");
    w->token = NULL;
    return succeeded;
}
