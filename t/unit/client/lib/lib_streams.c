/* SPDX-License-Identifier: MPL-2.0 */
/* Tests that a client keeps its frame counter when it reconnects to an encrypted
 * stream, so that it rejects a replayed frame. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client/lib/session/streams.h"
#include "msgs/transport/zap.h"

typedef struct sender {
    void *ctx, *socket;
    zap_t *zap;
    sock_identity_t id;
    aead_key_t key;
} sender_t;

/* Offers a stream under the sender's key, as a worker does, and connects STREAMS to it.
 */
static void offer (sender_t *self, streams_t *streams)
{
    Dfs__Worker worker = DFS__WORKER__INIT;
    Dfs__StreamReady ready = DFS__STREAM_READY__INIT;
    char host[] = "127.0.0.1";
    uint8_t token[32];
    uint16_t port;

    aead_token (&self->key, token);
    zap_allow_once (self->zap, "stream", token);
    self->socket = sock_new (self->ctx, SOCK_SEALED_STREAM, &self->id, "stream", NULL);
    assert_int_equal (sock_bind (self->socket, host, 0, &port, NULL), 0);
    worker.id = 7;
    worker.host = host;
    worker.port = port;
    worker.has_key = ready.has_cipher = ready.has_secret = true;
    worker.key = ready.secret = (ProtobufCBinaryData){32, self->key.secret};
    ready.worker = &worker;
    ready.cipher = self->key.cipher;
    assert_int_equal (streams_open (streams, &ready, NULL), 0);
}

static void wait_for (streams_t *streams)
{
    zmq_pollitem_t items[8];
    int n = streams_poll_frames (streams, items);

    n += streams_poll_monitors (streams, items + n);
    assert_true (zmq_poll (items, n, 60000) > 0);
}

/* Sends a frame, and returns the result of receiving it. */
static int deliver (sender_t *self, streams_t *streams, const uint8_t *header,
                    size_t len)
{
    zmq_pollitem_t writable = {.socket = self->socket, .events = ZMQ_POLLOUT};
    frame_t frame;
    aead_body_t body;
    zmq_msg_t bytes;
    int rc;

    assert_int_equal (zmq_poll (&writable, 1, 60000), 1);
    assert_int_equal (zmq_send (self->socket, header, len, 0), len);
    zmq_msg_init (&bytes);
    while ((rc = streams_recv (streams, &frame, &bytes, &body, NULL)) == 0)
        wait_for (streams);
    zmq_msg_close (&bytes);
    return rc;
}

static void a_frame_is_not_accepted_twice (void **state)
{
    sender_t sender = {.ctx = zmq_ctx_new (), .id.secure = true};
    const frame_t frame = {.kind = FRAME_REFUSE, .code = DFS_ENOENT};
    uint8_t first[FRAME_HEADER_MAX + AEAD_TRAILER], second[sizeof first];

    (void)state;
    sender.zap = zap_new (sender.ctx, NULL);
    aead_new_key (aead_best (), &sender.key);
    aead_t *aead = aead_new (&sender.key);
    streams_t *streams = streams_new (sender.ctx, &sender.id);
    const size_t len = frame_pack (&frame, first);
    frame_pack (&frame, second);
    aead_seal (aead, first, len, NULL, NULL, 0);
    aead_seal (aead, second, len, NULL, NULL, 0);

    offer (&sender, streams);
    assert_int_equal (deliver (&sender, streams, first, len + AEAD_TRAILER), 1);
    sock_close (&sender.socket);
    while (streams_ended (streams) == 0)
        wait_for (streams);
    offer (&sender, streams);
    assert_int_equal (deliver (&sender, streams, first, len + AEAD_TRAILER),
                      DFS_EPROTO);
    assert_int_equal (deliver (&sender, streams, second, len + AEAD_TRAILER), 1);

    sock_close (&sender.socket);
    streams_destroy (&streams);
    aead_destroy (&aead);
    zap_destroy (&sender.zap);
    zmq_ctx_term (sender.ctx);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (a_frame_is_not_accepted_twice)};

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("lib_streams", tests, NULL, NULL);
}
