/* SPDX-License-Identifier: MPL-2.0 */
/* Changes the bucket /b at random, and rebuilds its versions from the events of a queue
 * and of a watch. Both must equal the bucket after each step. A second target never
 * acknowledges, and overflows. Every third seed has no rules. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/versions/version_event.h"
#include "common/rng.h"
#include "msgs/transport/envelope.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_rollback.h"
#include "t/unit/broker/namespace/ns_users.h"
#include "t/unit/broker/namespace/ns_versioning.h"

enum { KEYS = 5, PATHS = 7, STEPS = 400, DEAD_LIMIT = 5 };
enum bug { NO_BUG, LOSES_DELETIONS, REPEATS_EVENTS, LOSES_DRAFTS };

/* The last two paths are private, and outside of the bucket. */
static const char *const paths[PATHS] = {"/b//a", "/b//a/x", "/b//d/y", "/b//d/e/x",
                                         "/b//c", "/b//p/s", "/o//f"};
static char live[] = "live", dead[] = "dead";
static enum bug planted;

/* It has no padding, so memcmp can compare it. */
typedef struct object {
    struct known {
        char id[24];
        uint64_t size, version, marker;
    } all[KEY_VERSIONS_MAX];
    size_t n;
    uint64_t inode, draft; /* of the current file; a draft is not among ALL */
    uint64_t hides_null;   /* the draft has replaced the version "null" */
} object_t;

typedef struct consumer {
    Dfs__Events request;
    object_t keys[KEYS];
} consumer_t;

typedef struct world {
    ns_fixture_t fx;
    rng_t rng;
    bool rules, versioned, resync, moved_tree;
    uint64_t bucket, start, sessions[2], for_dead;
    consumer_t queue, watch;
    object_t before[KEYS], now[KEYS];
    const char *failure;
} world_t;

__typeof__ (version_event) real_version_event __asm__("__real_version_event");
__typeof__ (version_event) wrap_version_event __asm__("__wrap_version_event");
__typeof__ (version_event_draft)
    real_version_event_draft __asm__("__real_version_event_draft");
__typeof__ (version_event_draft)
    wrap_version_event_draft __asm__("__wrap_version_event_draft");

int wrap_version_event (op_t *op, const version_change_t *change,
                        enum object_event_kind kind, uint64_t id,
                        const Dfs__RecInode *rec, dfs_error_t *err)
{
    if (planted == LOSES_DELETIONS && kind == OBJECT_DELETED && change->restores)
        return 0;
    if (planted == REPEATS_EVENTS && kind == OBJECT_PUT)
        assert_ok (real_version_event (op, change, kind, id, rec, err));
    return real_version_event (op, change, kind, id, rec, err);
}

int wrap_version_event_draft (op_t *op, uint64_t id, const Dfs__RecInode *rec,
                              dfs_error_t *err)
{
    return planted == LOSES_DRAFTS && !op->session
               ? 0
               : real_version_event_draft (op, id, rec, err);
}

static size_t pick (world_t *w, uint64_t n)
{
    return rng_below (&w->rng, n);
}

static void expect (world_t *w, bool holds, const char *otherwise)
{
    if (!holds && !w->failure)
        w->failure = otherwise;
}

/* --- the bucket and the consumers --- */

static void observe (world_t *w, const char *path, object_t *out)
{
    const version_key_t key = {{.dir = w->bucket}, path + 4, strlen (path + 4)};
    version_t found[KEY_VERSIONS_MAX];
    char id[VERSION_ID_MAX + 1];

    assert_ok (state_begin (w->fx.ns, NULL));
    const size_t n = w->rules ? read_versions (&w->fx, path, found)
                              : version_current (&w->fx.ns->view, w->fx.arena, &key,
                                                 found, NULL) > 0;
    memset (out, 0, sizeof *out);
    for (size_t i = 0; i < n; i++) {
        const Dfs__RecInode *rec = found[i].rec;
        struct known *known = &out->all[out->n];

        version_id_format (version_describe (w->fx.arena, rec), id);
        out->inode = rec->hidden ? out->inode : found[i].inode;
        out->draft |= rec->draft;
        out->hides_null |= rec->draft && strcmp (id, "null") == 0;
        if (rec->draft)
            continue;
        snprintf (known->id, sizeof known->id, "%.23s", id);
        known->size = rec->size;
        known->version = rec->version;
        known->marker = rec->marker;
        out->n++;
    }
}

static struct known *find (object_t *object, const char *id)
{
    for (size_t i = 0; i < object->n; i++)
        if (strcmp (object->all[i].id, id) == 0)
            return &object->all[i];
    return NULL;
}

static void replay (world_t *w, consumer_t *self, const Dfs__ObjectEvent *event)
{
    const char *id = event->version_id ? event->version_id : "null";
    size_t k = 0;

    while (strcmp (event->key, paths[k] + 4) != 0)
        assert_true (++k < KEYS);
    object_t *object = &self->keys[k];
    struct known *known = find (object, id);
    assert_string_equal (event->bucket_path, "/b");
    if (seeds_setting ("DFS_SEEDS", 0) == 1)
        print_message ("# entry %" PRIu64 ": event %u of %s, version %s\n",
                       namespace_applied (w->fx.ns), event->kind, event->key, id);
    expect (w, memcmp (&w->before[k], &w->now[k], sizeof *w->now) != 0,
            "an unchanged key or a continued draft has an event");
    expect (w, !known || event->kind == OBJECT_DELETED || strcmp (id, "null") == 0,
            "a version has two events");
    if (event->kind == OBJECT_DELETED) {
        expect (w, known, "an unknown version was deleted");
        if (known)
            *known = object->all[--object->n];
        return;
    }
    known = known ? known : &object->all[object->n++];
    *known =
        (struct known){"", event->size, event->version, event->kind == OBJECT_MARKED};
    snprintf (known->id, sizeof known->id, "%s", id);
    w->for_dead += self == &w->queue && !known->marker && k == 3;
}

static void compare (world_t *w, object_t *rebuilt, const object_t *real)
{
    expect (w, rebuilt->n == real->n + (real->hides_null && find (rebuilt, "null")),
            "the number of versions differs");
    for (const struct known *is = real->all; is < real->all + real->n; is++) {
        const struct known *known = find (rebuilt, is->id);

        expect (w,
                known && known->size == is->size && known->marker == is->marker &&
                    (w->versioned || known->version == is->version),
                "a version differs");
    }
}

static Dfs__EventsReply ask (world_t *w, const Dfs__Events *request)
{
    Dfs__EventsReply reply;

    assert_ok (
        namespace_events (w->fx.ns, request, w->fx.time, w->fx.arena, &reply, NULL));
    return reply;
}

static void consume (world_t *w, consumer_t *self, bool may_lose)
{
    const Dfs__EventsReply reply = ask (w, &self->request);

    expect (w, !reply.lost || may_lose, "events were lost");
    for (size_t i = 0; i < reply.n_events; i++) {
        assert_true (reply.events[i]->sequence > self->request.after);
        self->request.after = reply.events[i]->sequence;
        replay (w, self, reply.events[i]);
    }
    self->request.after = reply.next;
    if (reply.lost || w->resync)
        memcpy (self->keys, w->now, sizeof w->now);
    for (size_t k = 0; k < KEYS; k++)
        compare (w, &self->keys[k], &w->now[k]);
}

/* --- steps --- */

static int change_queue (world_t *w, char *target, uint32_t limit,
                         uint64_t acknowledged)
{
    Dfs__OpEventQueue body = DFS__OP_EVENT_QUEUE__INIT;

    body.target = target;
    message_tell (&body, limit, limit);
    message_tell (&body, acknowledged, acknowledged);
    return ns_code (APPLY (&w->fx, EVENT_QUEUE, event_queue, &body));
}

/* Sets the first N rules. The two for the live target overlap. */
static int set_rules (world_t *w, size_t n)
{
    static char prefix[] = "d/", suffix[] = "x";
    Dfs__OpBucket body = DFS__OP_BUCKET__INIT;

    ns_text (&body.path, "/b");
    body.notifications = message_new (w->fx.arena, notifications);
    for (size_t i = 0; i < n; i++) {
        Dfs__NotificationRule *rule = message_new (w->fx.arena, notification_rule);

        rule->target = i == 0 ? dead : live;
        rule->kinds = i == 0 ? OBJECT_PUT : UINT32_MAX;
        rule->prefix = i < 2 ? prefix : NULL;
        rule->suffix = i == 0 ? suffix : NULL;
        message_add (w->fx.arena, body.notifications, rules, rule);
    }
    return ns_code (APPLY (&w->fx, BUCKET, bucket, &body));
}

/* Sets a lifecycle rule, lets it delete what it can, and removes it. */
static void expire_keys (world_t *w)
{
    Dfs__LifecycleRule *rule = message_new (w->fx.arena, lifecycle_rule);
    Dfs__OpExpire expire = DFS__OP_EXPIRE__INIT;
    Dfs__OpBucket body = DFS__OP_BUCKET__INIT;

    ns_text (&body.path, "/b");
    body.lifecycle = message_new (w->fx.arena, lifecycle);
    message_set (body.lifecycle, day_ns, SECOND);
    message_set (rule, days, 20);
    message_set (rule, noncurrent_days, 20);
    message_add (w->fx.arena, body.lifecycle, rules, rule);
    w->fx.session = 0;
    assert_ok (ns_code (APPLY (&w->fx, BUCKET, bucket, &body)));
    run_jobs (&w->fx);
    expire.max_records = 4096;
    assert_ok (ns_code (APPLY (&w->fx, EXPIRE, expire, &expire)));
    body.lifecycle->n_rules = 0;
    assert_ok (ns_code (APPLY (&w->fx, BUCKET, bucket, &body)));
}

static void administer (world_t *w)
{
    const size_t what = pick (w, 8);
    bool drafts = false;

    for (size_t k = 0; k < KEYS; k++)
        drafts |= w->now[k].draft != 0;
    if (what == 0 && !drafts)
        w->versioned = set_versioning (&w->fx, "/b", ENABLED + (int)pick (w, 2)) == 0;
    else if (what == 1) {
        assert_ok (set_rules (w, 0));
        assert_int_equal (ns_faults (&w->fx), 0);
        assert_ok (set_rules (w, 3));
        w->resync = true;
    } else if (what == 2)
        expire_keys (w);
    else if (what < 5) {
        assert_ok (expire_session (&w->fx, w->sessions[0]));
        w->sessions[0] += 2;
    } else {
        assert_code (change_queue (w, live, 0, w->queue.request.after + 1), DFS_EINVAL);
        assert_ok (change_queue (w, live, 0, w->queue.request.after));
        w->queue.request.after = 0; /* as another gateway would begin */
    }
}

static void change_tree (world_t *w, const char *path)
{
    const size_t what = pick (w, 6);
    const uint64_t age = namespace_applied (w->fx.ns) - w->start;

    w->moved_tree = what < 3 && !w->rules;
    if (what == 0)
        ns_rm_tree (&w->fx, "/b/d");
    else if (what < 3)
        ns_mv (&w->fx, what == 1 ? "/b/d" : "/o/d", what == 1 ? "/o/d" : "/b/d");
    else
        rollback_run (&w->fx, &(rollback_t){.path = what == 3 ? path : "/b",
                                            .at = w->start + pick (w, age + 1)});
}

static void change_names (world_t *w, const char *path, const char *other)
{
    const Dfs__Attr *from = ns_stat (&w->fx, path), *to = ns_stat (&w->fx, other);
    static int (*const changes[]) (ns_fixture_t *, const char *,
                                   const char *) = {ns_mv, ns_mv, ns_exchange, ns_cp};

    if (from && from->type != DFS__FILE_TYPE__FILE_DIRECTORY &&
        (!to || to->type != DFS__FILE_TYPE__FILE_DIRECTORY))
        changes[pick (w, 4)](&w->fx, path, other);
    else if (!from && path == paths[PATHS - 1])
        ns_symlink (&w->fx, "/missing/target", path);
}

/* Many steps are refused, and must then produce no event. */
static void step (world_t *w)
{
    const size_t k = pick (w, KEYS), what = pick (w, 20);
    const char *path = paths[pick (w, PATHS)], *tags = &"abcdefgh"[pick (w, 9)];
    const object_t *object = &w->now[k];
    ns_fixture_t *fx = &w->fx;

    fx->session = w->sessions[pick (w, 4) == 0];
    if (what < 4) {
        Dfs__OpCommit *commit = object_commit (fx, path, tags);
        message_tell (commit, draft, what == 0);
        ns_commit (fx, commit);
    } else if (what < 6)
        delete_object (fx, path);
    else if (what < 8)
        delete_version (fx, paths[k],
                        object->n ? object->all[pick (w, object->n)].id : "null");
    else if (what < 11)
        extend_file (fx, object->inode, what > 8);
    else if (what < 13)
        release_file (fx, object->inode, what == 11);
    else if (what < 16)
        change_names (w, path, paths[pick (w, PATHS)]);
    else if (what == 16)
        import_version (fx, path, *tags ? tags : NULL, NULL, fx->time - 9 * SECOND + 7,
                        fx->time);
    else if (what == 17)
        change_tree (w, path);
    else if (w->rules)
        administer (w);
    fx->session = 0;
    if (pick (w, 4) == 0)
        run_jobs (fx);
}

/* --- runs --- */

static void begin (world_t *w)
{
    ns_make (&w->fx);
    ns_seed (&w->fx);
    assert_ok (ns_put (&w->fx, "cp", "/b/p/keep", "a"));
    assert_ok (ns_put (&w->fx, "cp", "/b/d/e/x", "a"));
    assert_ok (ns_mkdir (&w->fx, "/o"));
    assert_ok (make_private (&w->fx, "/b/p", true));
    assert_code (set_rules (w, 3), DFS_EINVAL);
    assert_ok (change_queue (w, live, 10000, 0));
    assert_ok (change_queue (w, dead, DEAD_LIMIT, 0));
    assert_ok (set_rules (w, w->rules ? 3 : 0));
    w->bucket = ns_stat (&w->fx, "/b")->inode;
    w->start = namespace_applied (w->fx.ns);
    w->sessions[0] = 1;
    w->sessions[1] = 2;
    w->queue.request.target = live;
    w->resync = true;
    w->watch.request.has_path = true;
    ns_text (&w->watch.request.path, "/b");
}

/* Returns the first failure, or NULL. *SUM is the hash of the records. */
static const char *run (uint64_t seed, bool watches, unsigned __int128 *sum)
{
    world_t *w = calloc (1, sizeof *w);

    assert_non_null (w);
    rng_seed (&w->rng, seed);
    w->rules = seed % 3 != 0;
    begin (w);
    for (int i = 0; i < STEPS && !w->failure; i++) {
        const uint64_t time = w->fx.time;

        arena_reset (w->fx.arena);
        if (i > 0)
            step (w);
        memcpy (w->before, w->now, sizeof w->now);
        for (size_t k = 0; k < KEYS; k++)
            observe (w, paths[k], &w->now[k]);
        if (w->rules)
            consume (w, &w->queue, false);
        if (watches)
            consume (w, &w->watch,
                     w->resync || w->moved_tree || w->fx.time > time + 30 * SECOND);
        w->resync = w->moved_tree = false;
    }
    const Dfs__EventsReply full = ask (w, &(Dfs__Events){.target = dead});
    expect (w,
            full.n_events == (w->for_dead < DEAD_LIMIT ? w->for_dead : DEAD_LIMIT) &&
                full.n_events + full.queues[0]->dropped == w->for_dead,
            "the full queue has the wrong length");
    expect (w, w->rules || table_size (&w->fx.ns->view, T_EVENT) == 0,
            "a bucket without rules has stored events");
    const char *failure = w->failure;
    if (failure)
        print_message ("# seed %" PRIu64 ", entry %" PRIu64 ": %s\n", seed,
                       namespace_applied (w->fx.ns), failure);
    *sum = w->fx.ns->sum;
    assert_int_equal (ns_faults (&w->fx), 0);
    ns_unmake (&w->fx);
    free (w);
    return failure;
}

static void events_rebuild_the_bucket (void **state)
{
    unsigned __int128 leader, follower;

    (void)state;
    FOR_SEEDS_LONG (12, 400)
    {
        assert_null (run (seed, true, &leader));
        assert_null (run (seed, false, &follower));
        assert_true (leader == follower); /* a watch changes no record */
    }
}

static void planted_bugs_are_found (void **state)
{
    unsigned __int128 sum;

    (void)state;
    planted = LOSES_DELETIONS;
    assert_revealed ("LOSES_DELETIONS", 1, 12, run (seed, true, &sum));
    planted = REPEATS_EVENTS;
    assert_revealed ("REPEATS_EVENTS", 1, 12, run (seed, true, &sum));
    planted = LOSES_DRAFTS;
    assert_revealed ("LOSES_DRAFTS", 1, 12, run (seed, true, &sum));
}

int main (void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test (events_rebuild_the_bucket),
                                       cmocka_unit_test (planted_bugs_are_found)};

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("event_sim", tests, NULL, NULL);
}
