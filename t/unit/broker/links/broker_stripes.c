/* SPDX-License-Identifier: MPL-2.0 */
/* Tests a conversion to 2+1 shards on a real broker, with scripted workers on loopback.
 * It covers what the simulation replaces: the messages, the location table and the log
 * entries. The test runs on one thread. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/io.h"
#include "common/units.h"
#include "msgs/auth/grant.h"
#include "msgs/auth/keys.h"
#include "msgs/check.h"
#include "msgs/frames/stripe.h"
#include "msgs/level.h"
#include "t/unit/broker/broker_rig.h"

#include <cmocka.h> /* last, because it defines a macro named fail */

#define WORKERS 3
#define LENGTH  (4 * MIB)

static uint8_t store_id[16] = {1};
static const copykey_t chunk = {.digest = {7}};

typedef struct scripted {
    peer_t *peer;
    uint32_t id;
    uint64_t seq;
} scripted_t;

typedef struct scene {
    rig_t *rig;
    peer_t *client;
    scripted_t workers[WORKERS];
    Dfs__Stripe stripe;
    unsigned checks, feeds, dropped, ranges;
} scene_t;

static void join (scene_t *scene, size_t i)
{
    scripted_t *worker = &scene->workers[i];
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Hello hello = DFS__HELLO__INIT;
    Dfs__Store store = DFS__STORE__INIT, *stores = &store;
    char name[8];

    snprintf (name, sizeof name, "w%zu", i + 1);
    worker->peer = peer_new (scene->rig, "worker", name);
    store.id = (ProtobufCBinaryData){sizeof store_id, store_id};
    store.incarnation = store.first_seq = 1;
    message_set (&store, capacity, 100 * GIB);
    hello.version_min = hello.version_max = ENVELOPE_VERSION;
    hello.cluster_id = (ProtobufCBinaryData){16, scene->rig->cluster->id};
    hello.role = DFS__ROLE__ROLE_WORKER;
    hello.name = hello.location = name;
    hello.stores = &stores;
    hello.n_stores = 1;
    message_set (&hello, level, LEVEL_MAX);
    message_set (&hello, port, 9);
    message_set (&hello, incarnation, 1);
    envelope_put (&env, &hello.base);
    const Dfs__Welcome *welcome = peer_ask (worker->peer, &env)->welcome;

    worker->peer->session = welcome->session;
    worker->id = welcome->worker;
}

static void report (scene_t *scene, scripted_t *worker, Dfs__LocationKind kind,
                    uint16_t part, uint64_t birth)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Changes changes = DFS__CHANGES__INIT;
    Dfs__LocationChange change = DFS__LOCATION_CHANGE__INIT, *list = &change;
    Dfs__CopyKey wire;
    copykey_t key = chunk;

    key.part = part;
    check_put_copykey (&key, &wire);
    change.kind = kind;
    change.key = &wire;
    change.stripe = part > 0 ? &scene->stripe : NULL;
    message_set (&change, birth, birth);
    message_set (&change, length, LENGTH);
    message_tell (&change, stored_length, part > 0 ? LENGTH / 2 : 0);
    changes.store = (ProtobufCBinaryData){sizeof store_id, store_id};
    changes.incarnation = 1;
    changes.first_seq = ++worker->seq;
    changes.changes = &list;
    changes.n_changes = 1;
    envelope_put (&env, &changes.base);
    peer_send (worker->peer, &env);
}

static void split (scene_t *scene, const Dfs__Recode *order)
{
    uint8_t master[32], key[32];

    assert_int_equal (
        keys_hmac_read (scene->rig->cluster->keys_dir, master, &(uint64_t){0}, NULL),
        0);
    keys_derive (master, KEYS_GRANT, key);
    assert_int_equal (order->n_grants, 3);
    assert_int_equal (order->n_targets, 3);
    assert_true (order->new_stripe != 0 && order->data_shards == 2);
    dfs__stripe__init (&scene->stripe);
    scene->stripe.id = order->new_stripe;
    scene->stripe.length = LENGTH;
    for (unsigned i = 0; i < 3; i++) {
        grant_t grant;

        assert_int_equal (grant_unpack (order->grants[i].data, order->grants[i].len,
                                        key, &grant, NULL),
                          0);
        assert_int_equal (grant.key.part, stripe_part (2, i));
        assert_int_equal (grant.targets[0], order->targets[i]->id);
        for (scripted_t *w = scene->workers; w < scene->workers + WORKERS; w++)
            if (w->id == grant.targets[0])
                report (scene, w, DFS__LOCATION_KIND__LOCATION_STORED, grant.key.part,
                        grant.birth);
    }
}

static void confirm (scene_t *scene, scripted_t *worker, const Dfs__Recode *order)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__OrderResult result = DFS__ORDER_RESULT__INIT;
    Dfs__VerifyResult rows[3], *list[3];
    Dfs__CopyKey wires[3];
    copykey_t keys[3] = {chunk, chunk, chunk};

    assert_true (order->check && order->from->id == scene->stripe.id);
    assert_int_equal (order->n_shards, 3);
    for (size_t i = 0; i < 3; i++) {
        keys[i].part = stripe_part (2, order->shards[i]);
        check_put_copykey (&keys[i], &wires[i]);
        dfs__verify_result__init (list[i] = &rows[i]);
        rows[i].key = &wires[i];
    }
    result.order = order->order;
    result.verified = list;
    result.n_verified = 3;
    envelope_put (&env, &result.base);
    peer_send (worker->peer, &env);
    scene->checks++;
}

/* Carries out the workers' orders until *COUNTER has reached GOAL. */
static void serve (scene_t *scene, const unsigned *counter, unsigned goal)
{
    uint64_t deadline = clock_mono () + RIG_WAIT_MS * MS;

    for (size_t turn = 0; *counter < goal; turn++) {
        scripted_t *worker = &scene->workers[turn % WORKERS];
        const Dfs__Envelope *env = peer_recv (worker->peer, 5);

        assert_true (clock_mono () < deadline);
        if (!env)
            continue;
        scene->feeds += env->body_case == DFS__ENVELOPE__BODY_REPLICATE;
        if (env->body_case == DFS__ENVELOPE__BODY_SEND_ORDER)
            scene->ranges += env->send_order->pieces[0]->key->part > 0;
        if (env->body_case == DFS__ENVELOPE__BODY_RECODE && env->recode->from)
            confirm (scene, worker, env->recode);
        else if (env->body_case == DFS__ENVELOPE__BODY_RECODE)
            split (scene, env->recode);
        if (env->body_case != DFS__ENVELOPE__BODY_DROP_ORDER)
            continue;
        assert_true (scene->checks > 0 && env->drop_order->items[0]->key->part == 0);
        report (scene, worker, DFS__LOCATION_KIND__LOCATION_GONE, 0, 1);
        scene->dropped++;
    }
}

static void commit_file (scene_t *scene)
{
    static uint8_t path[] = "/f";
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpCommit commit = DFS__OP_COMMIT__INIT;
    Dfs__Extent extent = DFS__EXTENT__INIT, *extents = &extent;
    copykey_t key = chunk;

    for (size_t i = 0; i < 2; i++) {
        const Dfs__Envelope *env;

        report (scene, &scene->workers[i], DFS__LOCATION_KIND__LOCATION_STORED, 0, 1);
        do
            assert_non_null (env = peer_recv (scene->workers[i].peer, RIG_WAIT_MS));
        while (env->body_case != DFS__ENVELOPE__BODY_CHANGES_ACK);
    }
    extent.length = commit.size = LENGTH;
    message_set (&extent, chunk_length, LENGTH);
    extent.kind = DFS__EXTENT_KIND__EXTENT_CHUNK;
    message_set (&extent, digest, ((ProtobufCBinaryData){32, key.digest}));
    commit.path = (ProtobufCBinaryData){2, path};
    commit.extents = &extents;
    commit.n_extents = 1;
    message_set (&commit, create, true);
    op.op_case = DFS__OP__OP_COMMIT;
    op.commit = &commit;
    assert_int_equal (peer_change (scene->client, 1, &op, NULL), 0);
}

static void set_code (scene_t *scene)
{
    static char name[] = "default";
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Admin admin = DFS__ADMIN__INIT;
    Dfs__Policy policy = DFS__POLICY__INIT;
    Dfs__PolicyStorage storage = DFS__POLICY_STORAGE__INIT;

    message_set (&storage, data_shards, 2);
    message_set (&storage, parity_shards, 1);
    message_set (&storage, code_after_ns, 0);
    policy.id = 1;
    policy.name = name;
    policy.replicas = policy.min_replicas = 2;
    policy.chunk_size = LENGTH;
    policy.storage = &storage;
    admin.action = DFS__ADMIN_ACTION__ADMIN_POLICY_SET;
    admin.policy = &policy;
    envelope_put (&env, &admin.base);
    assert_null (peer_ask (scene->client, &env)->status);
}

static void locate_and_fetch (scene_t *scene)
{
    static uint8_t path[] = "/f";
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Open open = DFS__OPEN__INIT;
    Dfs__Locate locate = DFS__LOCATE__INIT;
    Dfs__Fetch fetch = DFS__FETCH__INIT;
    Dfs__Piece piece = DFS__PIECE__INIT, *pieces = &piece;
    uint8_t handle[256];

    open.paths = &(ProtobufCBinaryData){2, path};
    open.n_paths = 1;
    envelope_put (&env, &open.base);
    locate.handle = peer_ask (scene->client, &env)->opened->results[0]->handle;
    assert_in_range (locate.handle.len, 1, sizeof handle);
    locate.handle.data = memcpy (handle, locate.handle.data, locate.handle.len);
    envelope_put (&env, &locate.base);
    const Dfs__LocatedChunk *located =
        peer_ask (scene->client, &env)->located->chunks[0];

    assert_int_equal (located->n_replicas, 3);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal (located->replicas[i]->part, stripe_part (2, i));
        assert_int_equal (located->replicas[i]->stripe->id, scene->stripe.id);
        assert_int_equal (located->replicas[i]->stored_length, LENGTH / 2);
    }
    piece.length = LENGTH;
    fetch.handles = &locate.handle;
    fetch.pieces = &pieces;
    fetch.n_handles = fetch.n_pieces = 1;
    message_set (&fetch, stored, true);
    envelope_put (&env, &fetch.base);
    assert_int_equal (peer_ask (scene->client, &env)->fetching->pieces[0]->code, 0);
    serve (scene, &scene->ranges, 2);
}

/* The scripted workers send no heartbeats, and a suspect worker gets no shards. */
static void lengthen_heartbeat (const rig_t *rig)
{
    static const char brief[] = "interval = 100ms", longer[] = "interval =   10s";
    void *text;
    size_t len;

    assert_int_equal (io_slurp (rig->config, MIB, &text, &len, NULL), 0);
    char *line = strstr (text, brief);
    assert_non_null (line);
    memcpy (line, longer, sizeof longer - 1);
    assert_int_equal (io_replace (rig->config, text, len, 0644, NULL), 0);
    free (text);
}

static void a_chunk_is_converted_and_read (void **state)
{
    scene_t scene = {.rig = rig_new (false, WORKERS, 2)};
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__ClusterStatus status = DFS__CLUSTER_STATUS__INIT;

    (void)state;
    lengthen_heartbeat (scene.rig);
    rig_start (scene.rig);
    for (size_t i = 0; i < WORKERS; i++)
        join (&scene, i);
    scene.client = peer_new (scene.rig, "user", "admin");
    peer_hello (scene.client, 0);
    commit_file (&scene);
    set_code (&scene);
    serve (&scene, &scene.dropped, 2);
    serve (&scene, &scene.feeds, 2);
    locate_and_fetch (&scene);
    envelope_put (&env, &status.base);
    const Dfs__ClusterStatusReply *reply =
        peer_ask (scene.client, &env)->cluster_status_reply;

    assert_int_equal (reply->coding_done, 1);
    assert_int_equal (reply->coding_bytes, LENGTH);
    assert_int_equal (reply->chunks_under_replicated + reply->chunks_lost, 0);
    peer_destroy (&scene.client);
    for (size_t i = 0; i < WORKERS; i++)
        peer_destroy (&scene.workers[i].peer);
    rig_destroy (&scene.rig);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown (a_chunk_is_converted_and_read, rig_cleanup),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("broker_stripes", tests, NULL, NULL);
}
