/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the gateway's HTTP layer: the parsing of URLs, queries, ranges and tokens, and
 * the transfer of bodies between the server's threads and a handler. */
#include <arpa/inet.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "client/gateway/http/range.h"
#include "client/gateway/http/ring.h"
#include "client/gateway/http/server.h"
#include "client/gateway/http/url.h"
#include "common/rng.h"
#include "common/units.h"
#include "msgs/auth/token.h"
#include "t/lib/seeds.h"

#include <cmocka.h>

static void decoded_is (const char *text, bool plus, const char *wanted)
{
    char *got = url_decode (text, strlen (text), plus);
    if (wanted)
        assert_string_equal (got, wanted);
    else
        assert_null (got);
    free (got);
}

static void paths_stay_as_they_were_sent (void **state)
{
    (void)state;
    decoded_is ("/a//b/../c%2Fd", false, "/a//b/../c/d");
    decoded_is ("a+b%2B%c3%A9", false, "a+b+\xc3\xa9");
    decoded_is ("a+b", true, "a b");
    decoded_is ("%", false, NULL);
    decoded_is ("%4", false, NULL);
    decoded_is ("%4g", false, NULL);
    decoded_is ("a%00b", false, NULL);
    char all[256];
    for (int i = 1; i < 256; i++)
        all[i - 1] = (char)i;
    all[255] = 0;
    for (int slash = 0; slash < 2; slash++) {
        char *text = url_encode (all, slash);
        assert_null (strpbrk (text, " +?#&=\"<"));
        assert_int_equal (strchr (text, '/') != NULL, slash);
        decoded_is (text, true, all);
        free (text);
    }
}

static void queries_are_taken_apart (void **state)
{
    field_t *fields;
    (void)state;
    assert_int_equal (
        url_parse_query ("list-type=2&&prefix=a%26b%3d&acl&x=", 8, true, &fields), 4);
    assert_string_equal (field_find (fields, 4, "prefix"), "a&b=");
    assert_string_equal (field_find (fields, 4, "acl"), "");
    assert_string_equal (field_find (fields, 4, "x"), "");
    assert_null (field_find (fields, 4, "X"));
    fields_free (fields, 4);
    assert_int_equal (url_parse_query ("", 8, true, &fields), 0);
    fields_free (fields, 0);
    assert_int_equal (url_parse_query ("a=%zz", 8, true, &fields), -1);
    assert_int_equal (url_parse_query ("a&b&c", 2, true, &fields), -1);
    assert_null (fields);
}

static void range_is (const char *text, uint64_t size, enum range wanted,
                      uint64_t offset, uint64_t length)
{
    uint64_t at, len;
    assert_int_equal (range_parse (text, size, &at, &len), wanted);
    if (wanted == RANGE_UNSATISFIABLE)
        return;
    assert_int_equal (at, offset);
    assert_int_equal (len, length);
}

static void ranges_are_within_the_file (void **state)
{
    (void)state;
    range_is (NULL, 10, RANGE_ALL, 0, 10);
    range_is ("bytes=0-0", 10, RANGE_PART, 0, 1);
    range_is ("bytes=2-5", 10, RANGE_PART, 2, 4);
    range_is ("bytes=2-", 10, RANGE_PART, 2, 8);
    range_is ("bytes=2-999", 10, RANGE_PART, 2, 8);
    range_is ("bytes=-3", 10, RANGE_PART, 7, 3);
    range_is ("bytes=-30", 10, RANGE_PART, 0, 10);
    range_is ("bytes=10-", 10, RANGE_UNSATISFIABLE, 0, 0);
    range_is ("bytes=-0", 10, RANGE_UNSATISFIABLE, 0, 0);
    range_is ("bytes=0-", 0, RANGE_UNSATISFIABLE, 0, 0);
    range_is ("bytes=5-2", 10, RANGE_ALL, 0, 10);
    range_is ("bytes=0-1,4-5", 10, RANGE_ALL, 0, 10);
    range_is ("bytes=a-", 10, RANGE_ALL, 0, 10);
    range_is ("bytes=99999999999999999999-", 10, RANGE_ALL, 0, 10);
    range_is ("bytes=2-18446744073709551615", 10, RANGE_PART, 2, 8);
}

static void ring_keeps_the_order (void **state)
{
    (void)state;
    ring_t ring = {.cap = 37};
    rng_t rng;
    uint8_t in = 0, out = 0, buf[64];
    rng_seed (&rng, seeds_single (7));
    for (int i = 0; i < 20000; i++) {
        size_t n = rng_below (&rng, sizeof buf);
        for (size_t k = 0; k < n; k++)
            buf[k] = (uint8_t)(in + k);
        size_t room = ring.cap - ring.len, taken = ring_put (&ring, buf, n);
        assert_int_equal (taken, n < room ? n : room);
        in = (uint8_t)(in + taken);
        n = ring_take (&ring, buf, rng_below (&rng, sizeof buf));
        for (size_t k = 0; k < n; k++)
            assert_int_equal (buf[k], out++);
    }
    free (ring.bytes);
}

#define MUCH  (9 * MIB + 77)
#define PIECE (128 * KIB)
#define GET   "GET / HTTP/1.1\r\n"

static uint8_t *random_bytes (size_t len)
{
    uint8_t *data = malloc (len);
    rng_t rng;
    assert_non_null (data);
    rng_seed (&rng, 9);
    for (size_t i = 0; i < len; i++)
        data[i] = (uint8_t)rng_below (&rng, 256);
    return data;
}

/* Sends the request HEAD to PORT on the loopback address, and returns the socket. */
static int ask (uint16_t port, const char *head)
{
    static const char rest[] = "Host: x\r\nConnection: close\r\n\r\n";
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons (port),
                             .sin_addr.s_addr = htonl (INADDR_LOOPBACK)};
    int fd = socket (AF_INET, SOCK_STREAM, 0);
    assert_int_equal (connect (fd, (struct sockaddr *)&to, sizeof to), 0);
    assert_int_equal (write (fd, head, strlen (head)), strlen (head));
    assert_int_equal (write (fd, rest, sizeof rest - 1), sizeof rest - 1);
    return fd;
}

typedef struct much {
    const uint8_t *data;
    atomic_bool lost; /* the client disconnected early */
} much_t;

/* Replies in pieces of varying length, and overwrites each piece after it is
 * written. */
static void serve_much (void *arg, request_t *request)
{
    much_t *self = arg;
    uint8_t *piece = malloc (MIB);
    assert_non_null (piece);
    reply_begin (request, 200, MUCH);
    for (size_t at = 0, n = 1; at < MUCH && !self->lost; at += n, n = n * 7 % MIB) {
        n = n < MUCH - at ? n : MUCH - at;
        memcpy (piece, self->data + at, n);
        self->lost = reply_write (request, piece, n) < 0;
        memset (piece, 0, n);
    }
    free (piece);
}

static void replies_come_whole (void **state)
{
    (void)state;
    size_t room = MUCH + 64 * 1024, len = 0;
    uint8_t *data = random_bytes (MUCH), *got = malloc (room);
    much_t much = {.data = data};
    const server_options_t options = {
        .bind = "127.0.0.1", .serve = serve_much, .arg = &much};
    dfs_error_t err;
    server_t *server = server_new (&options, &err);
    assert_non_null (server);
    int fd = ask (server_port (server), GET);
    for (ssize_t n = 1; n > 0; len += (size_t)n) {
        n = read (fd, got + len, room - len);
        assert_true (n >= 0);
    }
    close (fd);
    assert_true (len > MUCH);
    assert_memory_equal (got + len - MUCH, data, MUCH);
    assert_false (much.lost);
    /* The handler's write fails after the client disconnects. */
    fd = ask (server_port (server), GET);
    assert_int_equal (read (fd, got, 1), 1);
    close (fd);
    assert_true (server_destroy (&server));
    assert_true (much.lost);
    free (data);
    free (got);
}

/* Reads the body, and replies with the last result, the number of correct bytes and the
 * number of reads. */
static void serve_body (void *arg, request_t *request)
{
    const uint8_t *data = arg;
    uint8_t *piece;
    size_t at = 0, reads = 0;
    ssize_t n;
    while ((n = request_read (request, &piece, PIECE)) > 0 &&
           memcmp (piece, data + at, (size_t)n) == 0) {
        memset (piece, 0, (size_t)n); /* the handler may modify it */
        at += (size_t)n;
        reads++;
    }
    reply_text (request, 200, "%zd %zu %zu", n, at, reads);
}

static void bodies_come_in_few_pieces (void **state)
{
    (void)state;
    uint8_t *data = random_bytes (MUCH);
    char head[100], reply[1000] = "", wanted[100];
    const server_options_t options = {
        .bind = "127.0.0.1", .serve = serve_body, .arg = data};
    dfs_error_t err;
    server_t *server = server_new (&options, &err);
    assert_non_null (server);
    snprintf (head, sizeof head, "PUT / HTTP/1.1\r\nContent-Length: %zu\r\n",
              (size_t)MUCH);
    int fd = ask (server_port (server), head);
    for (size_t at = 0, n; at < MUCH; at += n) {
        n = MUCH - at < 7000 ? MUCH - at : 7000;
        assert_int_equal (write (fd, data + at, n), n);
    }
    for (ssize_t len = 0, n = 1; n > 0; len += n) {
        n = read (fd, reply + len, sizeof reply - 1 - (size_t)len);
        assert_true (n >= 0);
    }
    close (fd);
    snprintf (wanted, sizeof wanted, "\r\n\r\n0 %zu %zu", (size_t)MUCH,
              (size_t)(MUCH / PIECE + 1));
    assert_non_null (strstr (reply, wanted));
    assert_true (server_destroy (&server));
    free (data);
}

typedef struct busy {
    atomic_uint begun;
    atomic_bool end;
} busy_t;

static void serve_slowly (void *arg, request_t *request)
{
    busy_t *self = arg;
    const char *user = head_field (request_head (request), "user");
    if (user && !request_take_slot (request, (uint32_t)*user)) {
        reply_busy (request);
        return;
    }
    self->begun++;
    while (!self->end)
        usleep (1000);
    size_t len;
    char *body = request_read_all (request, 100, &len);
    reply_text (request, body ? 200 : 400, "done");
    free (body);
}

/* Reads the start of the status line, discards the rest of the reply, and closes FD. */
static void read_status (int fd, char line[16])
{
    char rest[1000];
    assert_int_equal (read (fd, line, 15), 15);
    line[15] = 0;
    while (read (fd, rest, sizeof rest) > 0)
        ;
    close (fd);
}

static int ask_as (const server_t *server, char user)
{
    char text[100];

    snprintf (text, sizeof text, "GET / HTTP/1.0\r\nUser: %c\r\n\r\n", user);
    return ask (server_port (server), text);
}

static void expect_success (const int *fds, size_t n)
{
    char line[16];

    for (size_t i = 0; i < n; i++) {
        read_status (fds[i], line);
        assert_string_equal (line, "HTTP/1.1 200 OK");
    }
}

static void each_user_leaves_slots_to_the_others (void **state)
{
    static const unsigned shares[] = {128, 43, 14, 5, 2, 0};
    busy_t busy = {0};
    const server_options_t options = {
        .bind = "127.0.0.1", .serve = serve_slowly, .arg = &busy};
    int fds[SLOTS];
    unsigned n = 0;
    char line[16];
    (void)state;
    server_t *server = server_new (&options, &(dfs_error_t){0});
    assert_non_null (server);
    for (size_t user = 0; user < sizeof shares / sizeof *shares; user++) {
        for (unsigned i = 0; i < shares[user]; i++)
            fds[n++] = ask_as (server, "abcdef"[user]);
        while (busy.begun < n)
            usleep (1000);
        read_status (ask_as (server, "abcdef"[user]), line);
        assert_string_equal (line, "HTTP/1.1 503 Se");
    }
    busy.end = true;
    expect_success (fds, n);
    assert_true (server_destroy (&server));
}

static void a_burst_waits_for_a_thread (void **state)
{
    busy_t busy = {0};
    const server_options_t options = {
        .bind = "127.0.0.1", .serve = serve_slowly, .arg = &busy};
    int fds[SERVER_THREADS + 1];
    (void)state;
    server_t *server = server_new (&options, &(dfs_error_t){0});
    assert_non_null (server);
    for (int i = 0; i < SERVER_THREADS; i++)
        fds[i] = ask (server_port (server), GET);
    while (busy.begun < SERVER_THREADS)
        usleep (1000);
    fds[SERVER_THREADS] =
        ask (server_port (server), "PUT / HTTP/1.0\r\nContent-Length: 4\r\n\r\nbody");
    struct pollfd reply = {.fd = fds[SERVER_THREADS], .events = POLLIN};
    assert_int_equal (poll (&reply, 1, 100), 0);
    busy.end = true;
    expect_success (fds, SERVER_THREADS + 1);
    assert_true (server_destroy (&server));
}

static void tokens_hold_for_one_purpose_and_time (void **state)
{
    (void)state;
    uint8_t key[32] = {1}, other[32] = {2};
    char text[TOKEN_TEXT];
    uint64_t id, again;
    token_make (key, TOKEN_SESSION, 1000, text);
    assert_true (token_check (key, TOKEN_SESSION, text, 999, &id));
    assert_false (token_check (key, TOKEN_SESSION, text, 1000, &id));
    assert_false (token_check (key, TOKEN_METRICS, text, 999, &id));
    assert_false (token_check (other, TOKEN_SESSION, text, 999, &id));
    for (char *p = text; *p; p++) {
        char kept = *p;
        *p = kept == 'a' ? 'b' : 'a';
        assert_false (token_check (key, TOKEN_SESSION, text, 999, &id));
        *p = 0;
        assert_false (token_check (key, TOKEN_SESSION, text, 999, &id));
        *p = kept;
    }
    token_make (key, TOKEN_METRICS, 0, text);
    assert_true (token_check (key, TOKEN_METRICS, text, UINT64_MAX, &again));
    assert_int_not_equal (id, again);
}

static void tokens_name_their_user (void **state)
{
    (void)state;
    uint8_t key[32] = {1}, other[32] = {2};
    char text[TOKEN_USER];
    uint64_t id, expires;
    token_make_for_user (key, "login at g1", 0x1234, 1000, text);
    assert_int_equal (token_check_user (key, "login at g1", text, 999), 0x1234);
    assert_int_equal (token_check_user (key, "login at g1", text, 1000), 0);
    assert_int_equal (token_check_user (key, "login at g2", text, 999), 0);
    assert_int_equal (token_check_user (other, "login at g1", text, 999), 0);
    assert_true (token_parse (text, &id, &expires));
    assert_int_equal (expires, 1000);
    text[7] = '5'; /* another user */
    assert_int_equal (token_check_user (key, "login at g1", text, 999), 0);
    assert_int_equal (token_check_user (key, "login at g1", "", 999), 0);
    assert_false (token_parse ("DFSABCDEFGHIJKLMNOPQ", &id, &expires));
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (paths_stay_as_they_were_sent),
        cmocka_unit_test (queries_are_taken_apart),
        cmocka_unit_test (ranges_are_within_the_file),
        cmocka_unit_test (ring_keeps_the_order),
        cmocka_unit_test (replies_come_whole),
        cmocka_unit_test (bodies_come_in_few_pieces),
        cmocka_unit_test (each_user_leaves_slots_to_the_others),
        cmocka_unit_test (a_burst_waits_for_a_thread),
        cmocka_unit_test (tokens_hold_for_one_purpose_and_time),
        cmocka_unit_test (tokens_name_their_user),
    };
    return cmocka_run_group_tests_name ("gateway_http", tests, NULL, NULL);
}
