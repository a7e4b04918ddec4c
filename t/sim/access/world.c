/* SPDX-License-Identifier: MPL-2.0 */
/* Applies the entries of one seed, and records the trace. */
#include "t/sim/access/world.h"

#include <inttypes.h>
#include <stdlib.h>

#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/undo.h"
#include "msgs/check.h"
#include "msgs/features.h"
#include "msgs/level.h"
#include "t/unit/broker/any_message.h"

#define START (20000 * (24 * HOUR))

const char *const action_names[ACTIONS + 1] = {
    "read", "add to", "change", "remove", "manage", "delete the contents of"};

static Dfs__Op *wrap_body (arena_t *arena, void *body)
{
    Dfs__Op *op = message_new (arena, op);
    const unsigned id = envelope_case (&dfs__op__descriptor, body);

    any_put (arena, &op->base,
             protobuf_c_message_descriptor_get_field (&dfs__op__descriptor, id),
             (any_value_t){.message = body});
    return op;
}

static void count (world_t *w, const Dfs__Op *op, int code)
{
    (code ? w->tally->refused : w->tally->succeeded)[operation_of (op) - operations]++;
}

world_t *world_new (uint64_t seed, tally_t *tally)
{
    world_t *w = calloc (1, sizeof *w);

    assert_non_null (w);
    ns_make (&w->fx);
    w->fx.level = LEVEL_MAX - 1;
    w->fx.time = START;
    ns_seed (&w->fx);
    assert_int_equal (mdb_env_set_flags (kv_env (w->fx.ns->view.kv), MDB_NOSYNC, 1), 0);
    w->reader = namespace_reader_new (w->fx.ns, NULL);
    w->arena = arena_new (1 << 30);
    rng_seed (&w->rng, seed);
    rng_seed (&w->sampler, ~seed);
    w->seed = seed;
    w->tally = tally;
    w->index = 1;
    count (w, wrap_body (w->arena, message_new (w->arena, op_seed)), 0);
    return w;
}

void world_destroy (world_t **self_p)
{
    world_t *w = *self_p;

    namespace_reader_destroy (&w->reader);
    namespace_abandon (&w->fx.ns);
    ns_unmake (&w->fx);
    arena_destroy (&w->arena);
    free (w);
    *self_p = NULL;
}

char *world_text (world_t *w, const char *format, ...)
{
    char text[1024];
    va_list arguments;

    va_start (arguments, format);
    vsnprintf (text, sizeof text, format, arguments);
    va_end (arguments);
    return arena_dup (w->arena, text, strlen (text));
}

uint32_t world_uid (unsigned caller)
{
    return caller == GUEST ? GUEST_UID : FIRST_UID + caller - CALLER_ANNA;
}

const char *world_name (world_t *w, unsigned subject)
{
    if (BIT (subject) & CALLERS)
        return world_text (w, "mount:%u", world_uid (subject));
    if (subject <= ADMIN)
        return subject == ADMIN ? "admin" : subject == PUBLIC ? "public" : "leader";
    return world_text (w, "%s", principal_name (&w->fx.ns->catalog, subject));
}

/* --- entries --- */

static Dfs__Entry entry_of (const world_t *w, unsigned actor, Dfs__Op *op)
{
    Dfs__Entry entry = DFS__ENTRY__INIT;

    entry.version = 1;
    entry.time_ns = w->fx.time;
    entry.op = op;
    entry.token = w->token;
    message_tell (&entry, user, BIT (actor) & CALLERS ? MOUNT : actor);
    message_tell (&entry, caller_uid, BIT (actor) & CALLERS ? world_uid (actor) : 0);
    return entry;
}

const Dfs__OpResult *world_try (world_t *w, unsigned actor, void *body)
{
    namespace_t *ns = w->fx.ns;
    const unsigned __int128 sum = ns->sum;
    const Dfs__Entry entry = entry_of (w, actor, wrap_body (w->fx.arena, body));
    Dfs__OpResult *result, unused;
    op_t undo = {
        .ns = ns, .view = &ns->view, .scratch = ns->scratch, .result = &unused};
    uint8_t *packed = arena_need (w->fx.arena, dfs__entry__get_packed_size (&entry));

    assert_ok (namespace_apply (ns, w->index + 1, 1, packed,
                                dfs__entry__pack (&entry, packed), w->fx.arena, &result,
                                NULL));
    if (ns->undo.len > 0)
        assert_ok (undo_apply (&undo, NULL));
    ns->applied = w->index;
    assert_true (ns->sum == sum);
    return result;
}

int world_query_lock (world_t *w, unsigned actor, unsigned inode, Dfs__LockType type)
{
    const unsigned __int128 sum = w->fx.ns->sum;
    Dfs__Lock wanted = DFS__LOCK__INIT, conflict = DFS__LOCK__INIT;
    Dfs__OpLock body = DFS__OP_LOCK__INIT;
    Dfs__Entry entry = entry_of (w, actor, wrap_body (w->fx.arena, &body));

    wanted.type = type;
    conflict.type = DFS__LOCK_TYPE__LOCK_NONE;
    body.inode = inode;
    body.lock = &wanted;
    message_set (&body, test, true);
    message_set (&entry, session, actor);
    const int rc = namespace_test_lock (w->fx.ns, &entry, &conflict, &(dfs_error_t){0});
    assert_true (w->fx.ns->sum == sum);
    w->tally->lock_queries[rc == 0]++;
    return rc < 0 ? rc : (int)conflict.type;
}

static const Dfs__OpResult *append (world_t *w, unsigned actor, Dfs__Op *op)
{
    w->fx.time += SECOND;
    Dfs__Entry entry = entry_of (w, actor, op);
    if (actor != LEADER) {
        message_set (&entry, session, actor);
        message_set (&entry, request, w->index);
        message_set (&entry, done_below, w->index);
    }
    assert_true (++w->index < STEPS_MAX);
    step_t *step = &w->steps[w->index];
    *step = (step_t){.op = op, .actor = actor, .time = w->fx.time};
    const uint64_t stored = namespace_carried_bytes (w->fx.ns);
    const bool carries = w->index % 2 &&
                         namespace_level (w->fx.ns) >= FEATURE_CARRIED_CHUNKS &&
                         fast_carry (w->arena, op, false);
    const Dfs__OpResult *result = fast_apply (&w->fx, &w->tentative, &entry);
    step->code = ns_code (result);
    w->tally->carried[step->code == 0] += carries;
    if (step->code < 0 && namespace_carried_bytes (w->fx.ns) != stored)
        world_fail (w, "a refused operation has changed the carried chunks");
    step->inode = (unsigned)result->inode;
    step->at = result->restore ? result->restore->at : 0;
    count (w, op, step->code);
    return result;
}

/* The leader disables expired keys, and completes jobs. */
static void run_leader (world_t *w)
{
    const catalog_t *catalog = &w->fx.ns->catalog;

    for (size_t i = 0; i < catalog->n_users; i++) {
        const Dfs__User *key = catalog->users[i];

        if (!key->expires_ns || key->expires_ns > w->fx.time || key->disabled ||
            key->removed)
            continue;
        Dfs__OpKeyEdit *body = message_new (w->arena, op_key_edit);
        body->name = world_text (w, "%s", key->name);
        message_set (body, update, true);
        append (w, LEADER, wrap_body (w->arena, body));
    }
    for (uint64_t job; (job = namespace_next_job (w->fx.ns, 0));) {
        Dfs__OpJobStep *body = message_new (w->arena, op_job_step);

        body->job = job;
        body->max_records = 4096;
        append (w, LEADER, wrap_body (w->arena, body));
    }
}

/* The earlier name of a file protects it only if the file is deleted by itself. */
static void forget_renames (world_t *w, const state_t *before, const step_t *step)
{
    const bool all = step->op->op_case == DFS__OP__OP_RESTORE ||
                     (step->op->op_case == DFS__OP__OP_UNLINK && before &&
                      before->nodes[step->inode].kind == DIRECTORY);

    for (tenancy_t *t = w->tenancies; all && t; t = t->next)
        if (t->until == w->index)
            t->renamed_from = NULL;
}

static void check (world_t *w, const step_t *step, uint64_t watched)
{
    const state_t *before = w->now;

    observe (w);
    forget_renames (w, before, step);
    if (w->forgets)
        return;
    watch_check (w, watched);
    principles_check (w, before, step);
    probe (w, before);
    tokens_probe (w);
}

int world_apply (world_t *w, unsigned actor, void *body)
{
    Dfs__Op *op = wrap_body (w->arena, body);
    const char *members = w->script ? script_describe (w, actor, op) : NULL;

    if (w->failure[0] || (w->script && w->now && !members) ||
        check_op (op, true, NULL) < 0)
        return DFS_EINVAL;
    arena_reset (w->fx.arena);
    const bool by_token = !w->forgets && tokens_try (w, actor, op, body);
    const uint64_t watched = w->now && !w->forgets ? watch_begin (w) : 0;
    append (w, actor, op);
    const step_t *step = &w->steps[w->index];
    if (by_token && step->code == DFS_EPERM)
        world_fail (w, "a token has exceeded its parent");
    run_leader (w);
    if (w->now && step->code == 0) {
        check (w, step, watched);
        directory_check (w, step);
    }
    if (members)
        script_print (w, step, members);
    return step->code;
}

void world_begin (world_t *w)
{
    check (w, &w->steps[w->index], 0);
    if (w->script)
        script_print (w, &w->steps[w->index], "\"op\": \"ready\"");
}

/* --- failures --- */

void world_fail (world_t *w, const char *format, ...)
{
    va_list arguments;

    if (w->failure[0])
        return;
    va_start (arguments, format);
    vsnprintf (w->failure, sizeof w->failure, format, arguments);
    va_end (arguments);
}

static void print_name (world_t *w, const state_t *s, const name_t *name)
{
    const node_t *node = &s->nodes[name->inode];
    const settings_t *own = node->settings;

    printf ("#   %s%s (%u) %o %s %d", name->path,
            node->kind == DIRECTORY ? "/"
            : node->kind == SYMLINK ? "@"
                                    : "",
            name->inode, node->mode, world_name (w, node->owner), (int)node->gid);
    for (size_t i = 0; i < node->n_acl; i++)
        if (node->acl[i].tag & (TAG_USER | TAG_OWN_GROUP | TAG_GROUP))
            printf (" acl:%d:%o", (int)node->acl[i].id, node->acl[i].bits);
    EACH (content, node->content)
        printf (" #%u", content);
    for (unsigned who = 0; own && who < MOUNT; who++)
        if (own->shares[who])
            printf (" %s=%c", who ? world_name (w, who) : "everyone",
                    "-rawm"[own->shares[who]]);
    printf ("%s%s\n", own && own->private ? " private" : "",
            own && own->enforces ? " enforced" : "");
}

void world_print_trace (world_t *w)
{
    printf ("# log index, hour, actor and operation of the successful steps:\n");
    for (uint64_t i = 2; i <= w->index; i++) {
        const step_t *step = &w->steps[i];
        const char *members = script_describe (w, ADMIN, step->op);

        if (step->code < 0)
            continue;
        printf ("# %" PRIu64 " %lluh %s: ", i, (step->time - START) / HOUR,
                world_name (w, step->actor));
        for (const char *c = members; c && *c; c++)
            if (*c != '"')
                putchar (*c);
        if (!members)
            any_print (stdout, &step->op->base);
        putchar ('\n');
    }
    for (unsigned i = w->n_states > 2 ? w->n_states - 2 : 0; i < w->n_states; i++) {
        printf ("# path, inode, mode, owner, GID, content and shares after %" PRIu64
                ":\n",
                w->states[i]->index);
        for (unsigned k = 0; k < w->states[i]->n_names; k++)
            print_name (w, w->states[i], &w->states[i]->names[k]);
    }
    printf ("# %s\n# replay with DFS_SEED=%" PRIu64 " DFS_SEEDS=1\n", w->failure,
            w->seed);
    fflush (stdout);
}
