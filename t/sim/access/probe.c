/* SPDX-License-Identifier: MPL-2.0 */
/* Finds out what subjects can really do, by lookups, listings and operations that are
 * undone afterwards. Both these results and the report of `share --who` must equal the
 * model. An exhaustive world tries everything after each step. The others take a
 * sample, which prefers the access that has changed. */
#include "broker/namespace/db/state.h"
#include "msgs/access.h"
#include "msgs/caller.h"
#include "msgs/level.h"
#include "t/sim/access/world.h"

enum { UNKNOWN = -1, SAMPLE = 2 };

static where_t path_of (const char *path)
{
    return (where_t){0, *path ? path : "/", *path ? strlen (path) : 1};
}

#define AIM(body, where)                                                               \
    (ns_text (&(body)->path, (where).path),                                            \
     message_tell (body, path_base, (where).base))

static bool attempt (world_t *w, unsigned subject, void *body)
{
    return ns_code (world_try (w, subject, body)) != DFS_EPERM;
}

/* --- reading --- */

/* The reactor and the gateways refuse the sessions of all other subjects. */
static bool has_session (world_t *w, unsigned subject)
{
    const principal_t *self = &w->now->principals[subject];
    static const uint8_t secret[32];
    Dfs__UsersReply reply;

    if (subject < ADMIN || !(w->now->subjects & BIT (subject)))
        return true;
    if (!(w->now->active & BIT (subject)) || !self->link)
        return w->now->active & BIT (subject);
    const bool is_key =
        namespace_access (w->fx.ns, self->access, secret, ADMIN, LEVEL_MAX, w->fx.arena,
                          &reply, &(dfs_error_t){0}) == 0;
    if (!self->has_terms)
        return is_key;
    if (is_key)
        world_fail (w, "%s works as an access key", self->name);
    return namespace_web_link (
               w->fx.ns, &(Dfs__Users){.web_link = world_text (w, "%s", self->access)},
               secret, ADMIN, w->fx.arena, &reply, &(dfs_error_t){0}) == 0;
}

static int caller_access (world_t *w, unsigned subject, where_t where, uint64_t at)
{
    Dfs__Caller caller = {
        .uid = world_uid (subject), .n_gids = at != 0, .gids = &(uint32_t){GUEST_UID}};
    const Dfs__Stat request = {.at = at, .caller = &caller};
    dfs_error_t err;
    Dfs__Attr *attr;

    namespace_ask_as (w->fx.ns, MOUNT);
    assert_ok (namespace_stat_at (w->fx.ns, at, &where, 0, w->fx.arena, &attr, &err));
    assert_ok (namespace_stat_caller (w->fx.ns, &request, &where, attr, &err));
    return (int)attr->caller_access;
}

static bool opens (world_t *w, unsigned subject, where_t where, uint64_t at)
{
    dfs_error_t err;
    Dfs__Attr *attr;

    if (BIT (subject) & CALLERS)
        return caller_access (w, subject, where, at) & CALLER_READ;
    namespace_ask_as (w->fx.ns, subject);
    return namespace_stat_at (w->fx.ns, at, &where, STAT_OPEN, w->fx.arena, &attr,
                              &err) == 0 &&
           has_session (w, subject);
}

/* Other subjects may see the directories that lead to their shares. */
static bool lists (world_t *w, unsigned subject, where_t where)
{
    Dfs__List request = DFS__LIST__INIT;
    Dfs__Listing *listing;
    dfs_error_t err;

    if (BIT (subject) & CALLERS)
        return caller_access (w, subject, where, 0) & CALLER_NAMES;
    if (namespace_durable (w->fx.ns) < w->index)
        assert_ok (namespace_commit (w->fx.ns, NULL));
    AIM (&request, where);
    message_set (&request, self, true);
    namespace_reader_ask_as (w->reader, subject);
    if (namespace_list (w->reader, &request, w->fx.arena, &listing, &err) < 0 ||
        !has_session (w, subject))
        return false;
    for (size_t i = 0; i < listing->n_entries; i++)
        if (listing->entries[i]->attr->type != DFS__FILE_TYPE__FILE_DIRECTORY)
            return true;
    return !listing->self->denied;
}

/* --- changing --- */

static bool puts_file (world_t *w, unsigned subject, where_t where, bool object)
{
    Dfs__OpCommit body = DFS__OP_COMMIT__INIT;

    AIM (&body, where);
    message_set (&body, create, true);
    message_set (&body, replace, true);
    message_tell (&body, object, object);
    return attempt (w, subject, &body);
}

static bool touches (world_t *w, unsigned subject, where_t where)
{
    Dfs__OpSetattr body = DFS__OP_SETATTR__INIT;

    AIM (&body, where);
    message_set (&body, mtime_ns, 1);
    return attempt (w, subject, &body);
}

static bool unlinks (world_t *w, unsigned subject, where_t where, bool object)
{
    Dfs__OpUnlink body = DFS__OP_UNLINK__INIT;

    AIM (&body, where);
    message_tell (&body, object, object);
    return attempt (w, subject, &body);
}

/* A directory with entries loses its name by a rename, which also creates a name. */
static int removes_directory (world_t *w, unsigned subject, const name_t *name)
{
    const node_t *parent = &w->now->nodes[name->dir];
    Dfs__OpRename rename = DFS__OP_RENAME__INIT;
    Dfs__OpRmdir body = DFS__OP_RMDIR__INIT;

    AIM (&body, path_of (name->path));
    const int code = ns_code (world_try (w, subject, &body));
    if (code != DFS_ENOTEMPTY)
        return code != DFS_EPERM && name->dir;
    rename.from = body.path;
    ns_text (&rename.to, world_text (w, "%s.new", name->path));
    const int renamed = ns_code (world_try (w, subject, &rename));
    if (renamed == 0)
        return true;
    return BIT (subject) & parent->shared[READ] & parent->may[ADD] &
                       ~name->may[REMOVE] &&
                   renamed == DFS_EPERM
               ? false
               : UNKNOWN;
}

/* On a file, the request fails only after its permission has been checked. */
static bool shares (world_t *w, unsigned subject, where_t where)
{
    Dfs__OpShare body = DFS__OP_SHARE__INIT;

    AIM (&body, where);
    body.who = (char[]){"everyone"};
    message_set (&body, right, DFS__RIGHT__RIGHT_READ);
    return attempt (w, subject, &body);
}

/* --- the public --- */

/* The model does not know the S3 key of an object that shares its name with a folder.
 */
static bool is_escaped (const name_t *name)
{
    return strchr (name->path, '%') != NULL;
}

/* Acts as a gateway whose bucket is the first LEN bytes of PATH. */
static bool serves_public (world_t *w, const char *path, size_t len,
                           enum public_verb verb)
{
    Dfs__PublicRequest request = {.action = verb, .has_key = true, .acl = true};
    Dfs__UsersReply reply;
    dfs_error_t err;
    unsigned key = MOUNT;

    ns_text (&request.bucket, path);
    request.bucket.len = len;
    ns_text (&request.key, path + len + 1);
    if (namespace_public (w->fx.ns, &request, ADMIN, w->fx.arena, &reply, &err) < 0)
        return false;
    while (!w->now->principals[key].access ||
           strcmp (w->now->principals[key].access, reply.identity) != 0)
        key++;
    const where_t where =
        path_of (world_text (w, "%.*s/%s", (int)len, path, path + len));
    return verb == ANYONE_GETS    ? opens (w, key, where, 0)
           : verb == ANYONE_LISTS ? lists (w, key, where)
           : verb == ANYONE_PUTS  ? puts_file (w, key, where, true)
                                  : unlinks (w, key, where, true);
}

static int public_can (world_t *w, const name_t *name, bool directory,
                       enum action action)
{
    const unsigned verb = action == READ ? (directory ? ANYONE_LISTS : ANYONE_GETS)
                          : action == (directory ? ADD : CHANGE) ? ANYONE_PUTS
                          : action == REMOVE && !directory       ? ANYONE_DELETES
                                                                 : 0;
    const char *path =
        directory ? world_text (w, "%s/%s", name->path, action == ADD ? "new" : "")
                  : name->path;

    for (size_t len = 1; verb && path[len]; len++)
        if (path[len] == '/' && serves_public (w, path, len, verb))
            return true;
    return false;
}

/* --- comparisons --- */

int probe_can (world_t *w, unsigned subject, const name_t *name, enum action action)
{
    const bool directory = w->now->nodes[name->inode].kind == DIRECTORY;
    const where_t where = path_of (name->path);

    if (subject == PUBLIC)
        return is_escaped (name) ? UNKNOWN : public_can (w, name, directory, action);
    switch (action) {
    case READ:
        return directory ? lists (w, subject, where) : opens (w, subject, where, 0);
    case ADD:
        return directory &&
               puts_file (w, subject, path_of (world_text (w, "%s/new", name->path)),
                          false);
    case CHANGE:
        return touches (w, subject, where) ||
               (!directory && puts_file (w, subject, where, false));
    case REMOVE:
        return directory ? removes_directory (w, subject, name)
                         : unlinks (w, subject, where, false);
    default:
        return shares (w, subject, where);
    }
}

static void compare (world_t *w, unsigned subject, int real, set_t model,
                     enum action action, const char *path, const char *how)
{
    if (real == UNKNOWN)
        return;
    w->tally->probes[real]++;
    if (real != !!(model & BIT (subject)))
        world_fail (w, "contrary to the model, %s %s %s %s%s", world_name (w, subject),
                    real ? "can" : "cannot", action_names[action], path, how);
}

/* Returns up to N random members of SET, or all of them in an exhaustive world. */
static set_t sample (world_t *w, set_t set, int n)
{
    set_t chosen = 0;

    for (; set && n > 0; n--) {
        set_t rest = set;
        for (uint64_t skip =
                 rng_below (&w->sampler, (uint64_t)__builtin_popcountll (set));
             skip > 0; skip--)
            rest &= rest - 1;
        chosen |= rest & -rest;
    }
    return w->exhaustive ? set : chosen;
}

static void check_who (world_t *w, const name_t *name)
{
    const node_t *node = &w->now->nodes[name->inode];
    Dfs__Rights request = {.explain = true};
    set_t reported[ACTIONS + 1] = {0}; /* the last one is MAY_REMOVE_INSIDE */
    Dfs__RightsReply reply;
    dfs_error_t err;

    AIM (&request, path_of (name->path));
    do {
        assert_ok (namespace_who (w->fx.ns, &request, ADMIN, w->fx.time, w->fx.arena,
                                  &reply, &err));
        for (size_t i = 0; i < reply.n_access; i++)
            EACH (action, reply.access[i]->actions)
                reported[action] |= BIT (reply.access[i]->holder == HOLDER_PUBLIC
                                             ? PUBLIC
                                             : reply.access[i]->id);
    } while ((request.after = reply.next));
    w->tally->reports++;
    for (int action = 0; action <= ACTIONS; action++) {
        const set_t model = action == ACTIONS  ? node->empties
                            : action == REMOVE ? name->may[action]
                                               : node->may[action];
        /* For a directory, the public's row also stands for single keys below it. */
        const set_t vague = is_escaped (name) || reply.partial ? BIT (PUBLIC)
                            : node->kind == DIRECTORY ? reported[action] & BIT (PUBLIC)
                                                      : 0;

        EACH (subject, (reported[action] ^ model) & ~CALLERS & ~vague)
            world_fail (w, "--who %s that %s may %s %s",
                        model & BIT (subject) ? "omits" : "wrongly says",
                        world_name (w, subject), action_names[action], name->path);
    }
}

/* A query needs the same permission as the lock. */
static void check_lock_query (world_t *w, unsigned subject, const name_t *name)
{
    const node_t *node = &w->now->nodes[name->inode];
    const bool writes = w->index % 2;
    const enum action action = writes ? CHANGE : READ;
    Dfs__OpLock body = DFS__OP_LOCK__INIT;
    Dfs__Lock lock = DFS__LOCK__INIT;

    lock.type = writes ? DFS__LOCK_TYPE__LOCK_WRITE : DFS__LOCK_TYPE__LOCK_READ;
    body.inode = name->inode;
    body.lock = &lock;
    const bool answered = world_query_lock (w, subject, name->inode, lock.type) >= 0;
    if (answered != attempt (w, subject, &body))
        world_fail (w, "a lock on %s and its query differ for %s", name->path,
                    world_name (w, subject));
    if (answered && has_session (w, subject))
        compare (w, subject, true, node->may[action], action, name->path,
                 " according to a lock query");
}

static void check_name (world_t *w, const name_t *name, set_t subjects)
{
    const node_t *node = &w->now->nodes[name->inode];
    const where_t number = {name->inode, "", 0};

    if (node->kind == SYMLINK)
        return;
    EACH (subject, subjects) {
        arena_reset (w->fx.arena);
        for (int action = 0; action < ACTIONS; action++)
            compare (w, subject, probe_can (w, subject, name, action),
                     name->may[action], action, name->path, "");
        if (subject == PUBLIC || node->kind == DIRECTORY)
            continue;
        compare (w, subject, opens (w, subject, number, 0), node->may[READ], READ,
                 name->path, " by its number");
        check_lock_query (w, subject, name);
        if (!(node->may[CHANGE] & BIT (subject)))
            compare (w, subject, touches (w, subject, number), 0, CHANGE, name->path,
                     " by its number");
    }
    check_who (w, name);
}

static void check_old_name (world_t *w, const state_t *then, const name_t *name)
{
    const char *when = world_text (w, " as of %u", (unsigned)then->index);
    heirs_t heirs;
    const set_t readers = model_old_readers (w->now, w->tenancies, then, name, &heirs);
    set_t known = ALL;

    EACH (content, then->nodes[name->inode].content)
        known &= w->readers[content];
    EACH (subject, sample (w, w->now->subjects & ~CALLERS & ~BIT (PUBLIC), SAMPLE)) {
        if (!heirs.moved || !(readers & BIT (subject)))
            compare (w, subject, opens (w, subject, path_of (name->path), then->index),
                     readers, READ, name->path, when);
        if (!(known & BIT (subject)))
            compare (w, subject,
                     opens (w, subject, (where_t){name->inode, "", 0}, then->index), 0,
                     READ, world_text (w, "the inode of %s", name->path), when);
    }
    if (model_dir (w->now, name->dir)->enforced)
        EACH (subject, sample (w, model_callers (w->now, ~readers & PEOPLE), 1))
            compare (w, subject, opens (w, subject, path_of (name->path), then->index),
                     0, READ, name->path, when);
}

static bool is_sampled (world_t *w, unsigned one_in)
{
    return w->exhaustive || rng_below (&w->sampler, one_in) == 0;
}

/* An old state of a version needs the shares of its present place too. It stays open to
 * the people who may read the version, unless its place or the modes can differ. */
static void check_old_version (world_t *w, unsigned inode, const state_t *then)
{
    const node_t *node = &w->now->nodes[inode];
    const unsigned dir = model_deepest (w->now, node->parent, node->name);

    if (inode >= then->n_nodes || !then->nodes[inode].exists)
        return;
    const bool same = !w->now->nodes[dir].enforced &&
                      dir == model_deepest (then, node->parent, node->name);
    EACH (subject, sample (w,
                           w->now->subjects & PEOPLE & ~CALLERS & ~BIT (PUBLIC) &
                               (same ? ALL : ~node->shared[READ]),
                           SAMPLE))
        compare (w, subject, opens (w, subject, (where_t){inode, "", 0}, then->index),
                 node->shared[READ], READ, node->name,
                 world_text (w, " as a version of %u", (unsigned)then->index));
}

static void check_version (world_t *w, unsigned inode)
{
    const node_t *node = &w->now->nodes[inode];

    EACH (subject, sample (w, w->now->subjects & ~CALLERS & ~BIT (PUBLIC), SAMPLE))
        compare (w, subject, opens (w, subject, (where_t){inode, "", 0}, 0),
                 node->may[READ], READ, node->name, " as a version");
    for (unsigned i = 0; i < w->n_states; i++)
        if (is_sampled (w, 8))
            check_old_version (w, inode, w->states[i]);
}

static void check_history (world_t *w)
{
    const state_t *s = w->now;
    unsigned age = 0;

    for (const old_name_t *old = w->history; old; old = old->next)
        if (is_sampled (w, age += 5))
            check_old_name (w, old->then, old->name);
    for (unsigned i = ROOT; i < s->n_nodes; i++)
        if (s->nodes[i].kind == VERSION && s->nodes[i].exists && s->nodes[i].content &&
            is_sampled (w, 8))
            check_version (w, i);
}

/* --- tentative entries --- */

static void expect_wait (world_t *w, unsigned subject, const char *path)
{
    w->tally->tentative++;
    if (!fast_lookup_waits (&w->fx, &w->tentative))
        world_fail (w, "%s sees a tentative change of %s", world_name (w, subject),
                    path);
}

static void check_unseen (world_t *w, set_t subjects, where_t where, const char *path)
{
    EACH (subject, sample (w, subjects & ~BIT (PUBLIC), 1)) {
        fast_begin_lookup (&w->fx, &w->tentative);
        opens (w, subject, where, 0);
        expect_wait (w, subject, path);
    }
}

/* No other session may gain or lose a file, or meet a lock, before the commit. */
static void check_tentative (world_t *w, const state_t *before)
{
    const state_t *s = w->now;
    const Dfs__Op *op = w->steps[w->index].op;

    for (const name_t *name = s->names; name < s->names + s->n_names; name++) {
        const name_t *old = model_find (before, name->dir, name->text);
        const unsigned inode = name->inode;
        const set_t readers =
            inode < before->n_nodes ? before->nodes[inode].may[READ] : 0;

        if (s->nodes[inode].kind != REGULAR)
            continue;
        check_unseen (w, name->may[READ] ^ (old ? old->may[READ] : 0),
                      path_of (name->path), name->path);
        check_unseen (w, s->nodes[inode].may[READ] ^ readers, (where_t){inode, "", 0},
                      name->path);
    }
    if (op->op_case != DFS__OP__OP_LOCK ||
        op->lock->lock->type == DFS__LOCK_TYPE__LOCK_NONE)
        return;
    fast_begin_lookup (&w->fx, &w->tentative);
    if (world_query_lock (w, ADMIN, (unsigned)op->lock->inode,
                          DFS__LOCK_TYPE__LOCK_WRITE) != (int)op->lock->lock->type)
        world_fail (w, "a query misses the new lock");
    expect_wait (w, ADMIN, "a lock");
}

void probe (world_t *w, const state_t *before)
{
    const state_t *s = w->now;
    const name_t *chosen = &s->names[rng_below (&w->sampler, s->n_names)];
    set_t affected = s->subjects;
    unsigned n = 0;

    if (before && tentative_any (&w->tentative))
        check_tentative (w, before);
    for (const name_t *name = s->names; name < s->names + s->n_names; name++) {
        const name_t *old = before ? model_find (before, name->dir, name->text) : NULL;
        set_t changed = 0;

        for (int action = 0; action < ACTIONS; action++)
            changed |= name->may[action] ^ (old ? old->may[action] : 0);
        if (w->exhaustive)
            check_name (w, name, s->subjects);
        else if (changed && is_sampled (w, ++n)) {
            chosen = name;
            affected = changed & s->subjects;
        }
    }
    if (!w->exhaustive && is_sampled (w, n ? 2 : 6))
        check_name (w, chosen,
                    sample (w, is_sampled (w, 2) ? affected : s->subjects, 1));
    check_history (w);
    searches_probe (w);
    check_policies (w, sample (w, s->active & ~(BIT (MOUNT) - 1), 1));
}
