/* SPDX-License-Identifier: MPL-2.0 */
/* Tests that a socket which is detached before it is closed releases a partly received
 * message. The leak sanitizer checks this when the program exits. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "msgs/transport/sock.h"

#define ROUNDS 200

typedef struct route_id {
    char bytes[16];
    size_t len;
} route_id_t;

/* Returns a socket that sends and receives plain TCP data. */
static void *raw_socket (void *ctx)
{
    void *raw = zmq_socket (ctx, ZMQ_STREAM);
    assert_non_null (raw);
    assert_int_equal (zmq_setsockopt (raw, ZMQ_LINGER, &(int){0}, sizeof (int)), 0);
    assert_int_equal (zmq_setsockopt (raw, ZMQ_RECONNECT_IVL, &(int){-1}, sizeof (int)),
                      0);
    return raw;
}

static void send_to (void *sock, const route_id_t *to, const void *data, size_t len)
{
    assert_int_equal (zmq_send (sock, to->bytes, to->len, ZMQ_SNDMORE), to->len);
    assert_int_equal (zmq_send (sock, data, len, 0), len);
}

/* Receives a message, discards its content, and returns its length. */
static size_t receive_from (void *sock, route_id_t *from)
{
    char data[256];
    from->len = (size_t)zmq_recv (sock, from->bytes, sizeof from->bytes, 0);
    assert_in_range (from->len, 1, sizeof from->bytes);
    int len = zmq_recv (sock, data, sizeof data, 0);
    assert_true (len >= 0);
    return (size_t)len;
}

/* Waits for a connection, and sends the handshake of a DEALER, one whole message, and
 * the first part of another message. */
static void send_message_and_a_half (void *raw)
{
    static const uint8_t greeting[64] = "\xff\0\0\0\0\0\0\0\1\x7f\3\0NULL";
    static const char frames[] = "\4\x1c\5READY\13Socket-Type\0\0\0\6DEALER"
                                 "\0\5whole"
                                 "\1\4half";
    route_id_t peer;
    size_t received = receive_from (raw, &peer);
    send_to (raw, &peer, greeting, sizeof greeting);
    /* The peer starts its handshake directly after its greeting. */
    while (received <= sizeof greeting)
        received += receive_from (raw, &peer);
    send_to (raw, &peer, frames, sizeof frames - 1);
}

static void close_server (void *ctx, void *raw)
{
    uint16_t port;
    void *router = sock_new (ctx, SOCK_PEERS, NULL, NULL, NULL);
    assert_non_null (router);
    void *monitor =
        sock_monitor (ctx, router, ZMQ_EVENT_LISTENING | ZMQ_EVENT_CLOSED, NULL);
    assert_non_null (monitor);
    assert_int_equal (sock_bind (router, "127.0.0.1", 0, &port, NULL), DFS_OK);
    sock_event_t listening;
    assert_int_equal (sock_monitor_read (monitor, &listening), 1);
    assert_int_not_equal (fcntl (listening.value, F_GETFD), -1);
    assert_int_equal (sock_connect (raw, NULL, "127.0.0.1", port, NULL, NULL), DFS_OK);
    send_message_and_a_half (raw);

    route_id_t peer;
    assert_int_equal (receive_from (router, &peer), 5);
    send_to (router, &peer, "reply", 5);

    sock_detach (router, monitor);
    assert_int_equal (fcntl (listening.value, F_GETFD), -1);
    sock_monitor_close (router, &monitor);
    sock_close (&router);
}

static void close_client (void *ctx, void *raw)
{
    uint16_t port;
    char body[16];
    assert_int_equal (sock_bind (raw, "127.0.0.1", 0, &port, NULL), DFS_OK);
    void *dealer = sock_new (ctx, SOCK_PEER, NULL, NULL, NULL);
    assert_non_null (dealer);
    assert_int_equal (sock_connect (dealer, NULL, "127.0.0.1", port, NULL, NULL),
                      DFS_OK);
    send_message_and_a_half (raw);
    assert_int_equal (zmq_recv (dealer, body, sizeof body, 0), 5);
    assert_int_equal (zmq_send (dealer, "request", 7, 0), 7);

    sock_detach (dealer, NULL);
    sock_close (&dealer);
}

/* The leak depends on timing, so the scenario is repeated. */
static void repeat (void (*scenario) (void *ctx, void *raw))
{
    for (int i = 0; i < ROUNDS; i++) {
        void *ctx = zmq_ctx_new (), *raw_ctx = zmq_ctx_new ();
        void *raw = raw_socket (raw_ctx);
        scenario (ctx, raw);
        assert_int_equal (zmq_ctx_term (ctx), 0);
        sock_close (&raw);
        assert_int_equal (zmq_ctx_term (raw_ctx), 0);
    }
}

static void test_server (void **state)
{
    (void)state;
    repeat (close_server);
}

static void test_client (void **state)
{
    (void)state;
    repeat (close_client);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (test_server),
        cmocka_unit_test (test_client),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("sock_detach", tests, NULL, NULL);
}
