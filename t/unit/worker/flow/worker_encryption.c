/* SPDX-License-Identifier: MPL-2.0 */
/* Tests encrypted frames on a worker's ingest and stream ports. Only a peer that has
 * the key can send or receive them, and the worker logs the frames that it drops. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/units.h"
#include "msgs/frames/bundle.h"
#include "msgs/transport/frame_link.h"
#include "t/unit/worker/worker_rig_private.h"
#include "worker/context.h"

#define LEN 100000

static char garbage[512]; /* the last ingest_garbage log line */

static void keep_garbage (enum log_level level, const char *line, void *arg)
{
    (void)level, (void)arg;
    if (strstr (line, "ingest_garbage"))
        snprintf (garbage, sizeof garbage, "%s", line);
}

/* The sending end of an encrypted connection, which the test controls directly. */
typedef struct wire {
    void *curve;
    void *sealed;
    void *monitor;
    aead_key_t key;
    aead_t *aead;
} wire_t;

typedef struct packed {
    uint8_t header[FRAME_HEADER_MAX + AEAD_TRAILER];
    size_t header_len;
    uint8_t bytes[LEN];
    copykey_t key;
} packed_t;

static void dial (rig_t *rig, wire_t *wire)
{
    uint8_t token[32];
    dfs_error_t err = {0};
    aead_token (&wire->key, token);
    wire->sealed = sock_new (rig->ctx, SOCK_SEALED_PUSH, &rig->client, NULL, &err);
    wire->monitor = sock_monitor (
        rig->ctx, wire->sealed,
        ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH, &err);
    rig_must (sock_connect_sealed (wire->sealed, "127.0.0.1", rig->sealed_ports[0],
                                   token, &err),
              &err);
}

static int handshake (const wire_t *wire)
{
    sock_event_t event = {0};
    zmq_pollitem_t item = {.socket = wire->monitor, .events = ZMQ_POLLIN};
    assert_int_equal (zmq_poll (&item, 1, 600000), 1);
    assert_int_equal (sock_monitor_read (wire->monitor, &event), 1);
    return event.event;
}

static void hang_up (wire_t *wire)
{
    sock_monitor_close (wire->sealed, &wire->monitor);
    sock_close (&wire->sealed);
}

/* Sends a new key over wire->curve, and opens an encrypted connection with it. */
static void use_new_key (rig_t *rig, wire_t *wire)
{
    uint8_t message[AEAD_KEY_MESSAGE];
    aead_new_key (AEAD_AES_256_GCM, &wire->key);
    aead_key_pack (&wire->key, message);
    assert_int_equal (zmq_send (wire->curve, message, sizeof message, 0),
                      sizeof message);
    wire->aead = aead_new (&wire->key);
    dial (rig, wire);
    while (handshake (wire) != ZMQ_EVENT_HANDSHAKE_SUCCEEDED) {
        assert_null (strstr (garbage, "stream key"));
        hang_up (wire); /* the worker has not read the key yet */
        usleep (5000);
        dial (rig, wire);
    }
}

static void open_wire (rig_t *rig, wire_t *wire)
{
    wire->curve = rig_push (rig, &rig->client, 0);
    use_new_key (rig, wire);
}

static void close_wire (rig_t *rig, wire_t *wire)
{
    hang_up (wire);
    rig_close (rig, &wire->curve);
    aead_destroy (&wire->aead);
}

/* Returns the header of a complete chunk of LEN bytes from SEED, with a grant for the
 * first N workers. The caller frees *DATA. */
static frame_t whole (rig_t *rig, uint32_t len, unsigned seed, uint32_t n,
                      uint8_t **data)
{
    static const uint32_t targets[] = {1, 2};
    frame_t f = {.kind = FRAME_DATA,
                 .flags = FRAME_LAST | FRAME_SMALL,
                 .session = CLIENT,
                 .length = len,
                 .true_len = len,
                 .stored_len = len};
    *data = rig_chunk (len, seed, &f.key);
    grant_t grant = rig_grant (rig, &f.key, len, n, targets);
    f.n_crcs = (uint32_t)digest_blocks (*data, len, f.crcs);
    f.grant_len = (uint32_t)grant_pack (&grant, rig->hmac, f.grant);
    return f;
}

/* Encrypts F and DATA as the next frame of WIRE. */
static packed_t *seal (const wire_t *wire, const frame_t *f, const uint8_t *data)
{
    packed_t *p = malloc (sizeof *p);
    p->key = f->key;
    p->header_len = frame_pack (f, p->header);
    aead_seal (wire->aead, p->header, p->header_len, data, p->bytes, f->length);
    p->header_len += AEAD_TRAILER;
    return p;
}

static packed_t *pack (rig_t *rig, const wire_t *wire, unsigned seed)
{
    uint8_t *data;
    const frame_t f = whole (rig, LEN, seed, 1, &data);
    packed_t *p = seal (wire, &f, data);
    free (data);
    return p;
}

static void send_packed (const wire_t *wire, const packed_t *p, size_t len)
{
    zmq_send (wire->sealed, p->header, p->header_len, ZMQ_SNDMORE);
    assert_int_equal (zmq_send (wire->sealed, p->bytes, len, 0), len);
}

static void is_stored (rig_t *rig, packed_t *p)
{
    assert_int_equal (rig_wait (rig, CHANGES, 0, &p->key)->kind, STORED);
    free (p);
}

/* Asserts that the worker neither stores nor refuses P, and logs WHY. Frees P. */
static void is_dropped (rig_t *rig, packed_t *p, const char *why)
{
    for (int i = 0; i < 60000 && !strstr (garbage, why); i++)
        rig_pump (rig, 10);
    assert_non_null (strstr (garbage, why));
    assert_null (rig_look (rig, CHANGES, 0, &p->key, 50));
    assert_null (rig_look (rig, REFUSED, 0, &p->key, 0));
    garbage[0] = 0;
    free (p);
}

/* Returns a writable frame link to worker 1, using SEALED as its port for encrypted
 * frames. */
static frame_link_t *link_to (rig_t *rig, uint16_t sealed)
{
    dfs_error_t err = {0};
    keypair_t pair;
    sock_event_t event;
    rig_must (keys_load_public (rig->cluster->keys_dir, "worker", "w1", &pair, &err),
              &err);
    frame_peer_t peer = {.host = "127.0.0.1",
                         .port = rig_port (rig, 0),
                         .key = pair.public_key,
                         .sealed_port = sealed,
                         .cipher = AEAD_AES_256_GCM};
    frame_link_t *link =
        frame_link_new (rig->ctx, SOCK_UPLINK, &rig->client, &peer, &err);
    assert_non_null (link);
    uint64_t begun = clock_mono ();
    while (!frame_link_writable (link, clock_mono ())) {
        frame_link_event (link, &event, clock_mono ());
        rig_pump (rig, 5);
        assert_true (clock_mono () < begun + 600 * SEC);
    }
    return link;
}

/* Sends more short chunks than fit in one bundle, with a long chunk among them. */
static void by_the_link (void **state)
{
    enum { N = 80, LONG = 50 };
    rig_t *rig = *state;
    copykey_t keys[N];
    frame_link_t *link = link_to (rig, rig->sealed_ports[0]);
    /* On a busy machine, a slow connection attempt falls back to CURVE. */
    for (int i = 0; i < 100 && !frame_link_sealed (link); i++) {
        frame_link_destroy (&link);
        link = link_to (rig, rig->sealed_ports[0]);
    }
    assert_true (frame_link_sealed (link));
    for (unsigned i = 0; i < N; i++) {
        uint8_t *data;
        const frame_t f = whole (rig, i == LONG ? LEN : 4000 + i, i, 2, &data);
        zmq_msg_t body;
        zmq_msg_init_size (&body, f.length);
        memcpy (zmq_msg_data (&body), data, f.length);
        while (!frame_link_writable (link, clock_mono ()) ||
               frame_link_send (link, &f, &body, false) < 0)
            rig_pump (rig, 5);
        keys[i] = f.key;
        free (data);
    }
    assert_null (
        rig_look (rig, CHANGES, 0, &keys[N - 1], 50)); /* still in the unsent bundle */
    frame_link_flush (link);
    for (int i = 0; i < 2 * N; i++) /* on both workers */
        assert_int_equal (rig_wait (rig, CHANGES, i / N, &keys[i % N])->kind, STORED);
    frame_link_destroy (&link);
}

/* Each frame of a bundle is checked separately, up to the point where the bundle is
 * truncated. */
static void in_a_bundle (void **state)
{
    rig_t *rig = *state;
    uint8_t body[LEN], *data;
    bundle_t bundle = {.data = body, .cap = sizeof body};
    copykey_t keys[3];
    wire_t wire;
    open_wire (rig, &wire);
    for (unsigned i = 0; i < 3; i++) {
        const frame_t f = whole (rig, 3000, 70 + i, 1, &data);
        data[5] ^= i == 0;
        bundle_add (&bundle, &f, data);
        keys[i] = f.key;
        free (data);
    }
    bundle.len--;
    const frame_t header = bundle_header (&bundle);
    packed_t *p = seal (&wire, &header, body);
    send_packed (&wire, p, bundle.len);
    assert_int_equal (rig_wait (rig, REFUSED, 0, &keys[0])->code, DFS_EDAMAGED);
    assert_int_equal (rig_wait (rig, CHANGES, 0, &keys[1])->kind, STORED);
    p->key = keys[2];
    is_dropped (rig, p, "a truncated frame");
    close_wire (rig, &wire);
}

/* The link falls back to CURVE if a firewall admits only the worker's main port. */
static void by_curve_when_the_port_is_shut (void **state)
{
    rig_t *rig = *state;
    uint16_t shut;
    int taken = rig_shut_port (&shut);
    assert_true (taken >= 0);
    frame_link_t *link = link_to (rig, shut);
    assert_false (frame_link_sealed (link));
    frame_link_destroy (&link);
    close (taken);
}

static void repeated (void **state)
{
    rig_t *rig = *state;
    wire_t wire;
    open_wire (rig, &wire);
    packed_t *one = pack (rig, &wire, 10), *two = pack (rig, &wire, 11);
    send_packed (&wire, two, LEN);
    send_packed (&wire, one, LEN); /* late */
    is_stored (rig, two);
    is_dropped (rig, one, "frame 1 is out of order: it arrived after frame 2");
    packed_t *three = pack (rig, &wire, 12);
    send_packed (&wire, three, LEN);
    send_packed (&wire, three, LEN);
    for (int i = 0;
         i < 60000 &&
         !strstr (garbage, "frame 3 is out of order: it arrived after frame 3");
         i++)
        rig_pump (rig, 10);
    assert_non_null (
        strstr (garbage, "frame 3 is out of order: it arrived after frame 3"));
    is_stored (rig, three);
    close_wire (rig, &wire);
}

static void cut (void **state)
{
    rig_t *rig = *state;
    wire_t wire;
    open_wire (rig, &wire);
    packed_t *p = pack (rig, &wire, 20);
    send_packed (&wire, p, LEN - 1);
    is_dropped (rig, p, "frame payload failed authentication");
    p = pack (rig, &wire, 21);
    p->header_len--;
    send_packed (&wire, p, LEN);
    is_dropped (rig, p, "ingest_garbage");
    p = pack (rig, &wire, 22); /* the connection still works */
    send_packed (&wire, p, LEN);
    is_stored (rig, p);
    close_wire (rig, &wire);
}

static void of_another_stream (void **state)
{
    rig_t *rig = *state;
    wire_t wire, other;
    open_wire (rig, &wire);
    open_wire (rig, &other);
    aead_key_t unknown;
    aead_new_key (AEAD_AES_256_GCM, &unknown);
    wire_t stranger = {.aead = aead_new (&unknown)};
    packed_t *p = pack (rig, &stranger, 30);
    send_packed (&wire, p, LEN);
    is_dropped (rig, p, "encrypted frame for an unknown stream");
    /* A captured frame cannot be relabeled as a frame of another connection. */
    p = pack (rig, &other, 31);
    uint64_t name = aead_stream (wire.aead);
    memcpy (p->header + p->header_len - AEAD_TRAILER, &name, sizeof name);
    send_packed (&wire, p, LEN);
    is_dropped (rig, p, "frame header failed authentication");
    aead_destroy (&stranger.aead);
    close_wire (rig, &other);
    close_wire (rig, &wire);
}

static void a_token_lets_in_once (void **state)
{
    rig_t *rig = *state;
    wire_t wire, thief;
    open_wire (rig, &wire);
    thief = wire; /* has seen the handshake */
    dial (rig, &thief);
    assert_int_equal (handshake (&thief), ZMQ_EVENT_HANDSHAKE_FAILED_AUTH);
    hang_up (&thief);
    aead_new_key (AEAD_AES_256_GCM, &thief.key);
    dial (rig, &thief);
    assert_int_equal (handshake (&thief), ZMQ_EVENT_HANDSHAKE_FAILED_AUTH);
    hang_up (&thief);
    packed_t *p = pack (rig, &wire, 40);
    send_packed (&wire, p, LEN);
    is_stored (rig, p);
    close_wire (rig, &wire);
}

/* The worker may read the key of a killed client after its disconnect. The next client
 * gets the same descriptor, which to the worker looks like this second key. */
static void a_descriptor_with_a_stale_key (void **state)
{
    rig_t *rig = *state;
    wire_t wire;
    open_wire (rig, &wire);
    for (unsigned i = 0; i < 12; i++) {
        hang_up (&wire);
        aead_destroy (&wire.aead);
        use_new_key (rig, &wire);
    }
    packed_t *p = pack (rig, &wire, 45);
    send_packed (&wire, p, LEN);
    is_stored (rig, p);
    close_wire (rig, &wire);
}

/* The port for encrypted frames accepts neither a plaintext frame nor a key. */
static void in_the_clear (void **state)
{
    rig_t *rig = *state;
    wire_t wire;
    uint8_t message[AEAD_KEY_MESSAGE];
    open_wire (rig, &wire);
    packed_t *p = pack (rig, &wire, 50);
    p->header_len -= AEAD_TRAILER;
    send_packed (&wire, p, LEN);
    is_dropped (rig, p, "encrypted frame for an unknown stream");
    aead_key_pack (&wire.key, message);
    zmq_send (wire.sealed, message, sizeof message, 0);
    for (int i = 0; i < 60000 && !strstr (garbage, "single-part message"); i++)
        rig_pump (rig, 10);
    assert_non_null (strstr (garbage, "single-part message"));
    close_wire (rig, &wire);
}

static void *stream (rig_t *rig, const aead_key_t *key, uint16_t port, void **monitor)
{
    uint8_t token[32];
    dfs_error_t err = {0};
    void *pull =
        sock_new (rig->ctx, SOCK_SEALED_STREAM_CLIENT, &rig->client, NULL, &err);
    *monitor = sock_monitor (
        rig->ctx, pull, ZMQ_EVENT_HANDSHAKE_SUCCEEDED | ZMQ_EVENT_HANDSHAKE_FAILED_AUTH,
        &err);
    aead_token (key, token);
    rig_must (sock_connect_sealed (pull, "127.0.0.1", port, token, &err), &err);
    return pull;
}

/* Receives and decrypts the next frame from PULL. BODY must be initialized. */
static frame_t receive (void *pull, aead_t *aead, zmq_msg_t *body)
{
    uint8_t head[FRAME_HEADER_MAX + AEAD_TRAILER];
    aead_body_t tag;
    frame_t f;
    size_t len = (size_t)zmq_recv (pull, head, sizeof head, 0);
    assert_int_equal (aead_open (aead, head, len, &tag, NULL), 0);
    assert_int_equal (frame_unpack (head, len - AEAD_TRAILER, &f, NULL), 0);
    assert_int_equal (zmq_msg_recv (body, pull, 0), f.length);
    assert_int_equal (aead_open_body (&tag, zmq_msg_data (body), f.length, NULL), 0);
    return f;
}

/* A client's stream is encrypted, and a peer with another key cannot connect to it. */
static void streams_are_sealed (void **state)
{
    rig_t *rig = *state;
    copykey_t key = rig_store (rig, LEN, 60, 1), same;
    uint8_t *want = rig_chunk (LEN, 60, &same);
    void *monitor, *other_monitor;
    rig->cipher = AEAD_CHACHA20_POLY1305;
    rig_send_order (rig, 0, CLIENT, 5, &key, 0, LEN);
    const seen_t *s = rig_wait (rig, STREAM_READY, 0, NULL);
    assert_int_equal (rig->stream.cipher, AEAD_CHACHA20_POLY1305);
    aead_key_t wrong;
    aead_new_key (AEAD_AES_256_GCM, &wrong);
    void *thief = stream (rig, &wrong, s->port, &other_monitor);
    assert_int_equal (handshake (&(wire_t){.monitor = other_monitor}),
                      ZMQ_EVENT_HANDSHAKE_FAILED_AUTH);
    void *pull = stream (rig, &rig->stream, s->port, &monitor);
    aead_t *aead = aead_new (&rig->stream);
    zmq_msg_t body;
    zmq_msg_init (&body);
    assert_int_equal (receive (pull, aead, &body).length, LEN);
    assert_memory_equal (zmq_msg_data (&body), want, LEN);
    aead_destroy (&aead);
    zmq_msg_close (&body);
    sock_monitor_close (thief, &other_monitor);
    sock_close (&thief);
    sock_monitor_close (pull, &monitor);
    sock_close (&pull);
    free (want);
}

/* Asserts that BODY is a bundle of the pieces FROM to TO. Each piece is a chunk of 4000
 * bytes, generated from its number. */
static void has_pieces (zmq_msg_t *body, unsigned from, unsigned to)
{
    size_t at = 0;
    zmq_msg_t bytes;
    frame_t f;
    zmq_msg_init (&bytes);
    while (bundle_next (zmq_msg_data (body), zmq_msg_size (body), &at, &f, &bytes,
                        NULL) == 1) {
        uint8_t *want = rig_chunk (4000, from, &f.key);
        assert_int_equal (f.seq, from++);
        assert_int_equal (frame_check (&f, want, 4000, NULL), 0);
        assert_memory_equal (zmq_msg_data (&bytes), want, 4000);
        free (want);
    }
    assert_int_equal (from, to + 1);
    zmq_msg_close (&bytes);
}

/* Short pieces that are queued together are bundled. A missing piece is refused at its
 * position in the sequence. */
static void streams_have_bundles (void **state)
{
    rig_t *rig = *state;
    void *monitor;
    copykey_t keys[7];
    rig->cipher = AEAD_AES_256_GCM;
    for (unsigned i = 1; i <= 6; i++)
        keys[i] = i == 4 ? (copykey_t){0} : rig_store (rig, 4000, i, 1);
    for (unsigned i = 1; i <= 6; i++)
        rig_send_order (rig, 0, CLIENT, i, &keys[i], 0, 4000);
    const uint16_t port = rig_wait (rig, STREAM_READY, 0, NULL)->port;
    const aead_key_t key = rig->stream;
    /* Orders are processed in sequence, so the reply to this order shows that all
     * others are queued. */
    rig_send_order (rig, 0, CLIENT + 1, 1, &(copykey_t){0}, 0, 1);
    while (rig_wait (rig, STREAM_READY, 0, NULL)->session == CLIENT)
        continue;
    void *pull = stream (rig, &key, port, &monitor);
    aead_t *aead = aead_new (&key);
    zmq_msg_t body;
    zmq_msg_init (&body);
    assert_int_equal (receive (pull, aead, &body).kind, FRAME_BUNDLE);
    has_pieces (&body, 1, 3);
    const frame_t refusal = receive (pull, aead, &body);
    assert_true (refusal.kind == FRAME_REFUSE && refusal.seq == 4);
    assert_int_equal (refusal.code, DFS_ENOENT);
    assert_int_equal (receive (pull, aead, &body).kind, FRAME_BUNDLE);
    has_pieces (&body, 5, 6);
    aead_destroy (&aead);
    zmq_msg_close (&body);
    sock_monitor_close (pull, &monitor);
    sock_close (&pull);
}

static int listen_to_log (void **state)
{
    int rc = rig_secure (state);
    log_set_level (LOG_WARN);
    garbage[0] = 0;
    return rc;
}

#define HEARD(test) cmocka_unit_test_setup_teardown (test, listen_to_log, rig_drop)

int main (void)
{
    const struct CMUnitTest tests[] = {
        HEARD (by_the_link),
        HEARD (by_curve_when_the_port_is_shut),
        HEARD (repeated),
        HEARD (cut),
        HEARD (of_another_stream),
        HEARD (a_token_lets_in_once),
        HEARD (in_the_clear),
        HEARD (streams_are_sealed),
        HEARD (in_a_bundle),
        HEARD (streams_have_bundles),
        HEARD (a_descriptor_with_a_stale_key),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    log_set_sink (keep_garbage, NULL);
    context_open ();
    int rc = cmocka_run_group_tests_name ("worker_sealed", tests, NULL, NULL);
    context_close ();
    return rc;
}
