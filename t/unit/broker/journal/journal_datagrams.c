/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the UDP datagrams between brokers: delivery, the point at which TCP is no
 * longer needed, and the rejection of altered and replayed datagrams. */
#include <arpa/inet.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#include "broker/journal/transport/datagrams.h"
#include "common/bytes.h"
#include "common/units.h"
#include "msgs/frames/aead.h"

#define PORT_AT AEAD_KEY_MESSAGE

static datagrams_t *a, *b;

static int setup (void **state)
{
    (void)state;
    a = datagrams_new ("127.0.0.1", 0);
    b = datagrams_new ("127.0.0.1", 0);
    assert_non_null (a);
    assert_non_null (b);
    return 0;
}

static int teardown (void **state)
{
    (void)state;
    datagrams_destroy (&a);
    datagrams_destroy (&b);
    return 0;
}

/* Passes the key of FROM, named NAME, to TO, named TO_NAME. */
static void tell (datagrams_t *from, const char *name, datagrams_t *to,
                  const char *to_name)
{
    uint8_t key[DATAGRAM_KEY];
    datagrams_export_key (from, to_name, key);
    datagrams_import_key (to, name, "127.0.0.1", key, sizeof key);
}

/* Exchanges keys twice, as hellos do, because the first key is created before the
 * peer's process is known. */
static void meet (void)
{
    for (int i = 0; i < 2; i++) {
        tell (a, "a", b, "b");
        tell (b, "b", a, "a");
    }
}

static bool hears (datagrams_t *self, datagram_t *out)
{
    for (int i = 0; i < 60000; i++) {
        if (datagrams_read (self, out))
            return true;
        usleep (1000);
    }
    return false;
}

static void test_both_ways (void **state)
{
    datagram_t got;
    (void)state;
    assert_false (datagrams_send (a, "b", PEERS_HELLO, "x", 1, SEC)); /* no key yet */
    meet ();
    /* The peer has not yet confirmed that it receives datagrams. */
    assert_false (datagrams_send (a, "b", PEERS_HELLO, "one", 3, 60 * SEC));
    assert_false (datagrams_accepts_pings (b, "a"));
    assert_true (hears (b, &got));
    assert_true (datagrams_accepts_pings (b, "a"));
    assert_string_equal (got.name, "a");
    assert_int_equal (got.kind, PEERS_HELLO);
    assert_int_equal (got.len, 3);
    assert_memory_equal (got.bytes, "one", 3);
    assert_false (datagrams_send (b, "a", PEERS_PACKET, "two", 3, 60 * SEC));
    assert_true (hears (a, &got));
    assert_int_equal (got.kind, PEERS_PACKET);
    assert_true (datagrams_send (a, "b", PEERS_HELLO, "three", 5, 60 * SEC));
    assert_false (datagrams_send (a, "b", PEERS_HELLO, "four", 4, 1)); /* ns */
    assert_true (hears (b, &got));
    assert_true (hears (b, &got));
    assert_memory_equal (got.bytes, "four", 4);
    uint8_t much[DATAGRAM_MAX + 1] = {0};
    assert_false (datagrams_send (a, "b", PEERS_HELLO, much, sizeof much, 60 * SEC));
    assert_false (datagrams_read (b, &got));
}

/* A datagram's age counts from its arrival, not from the read. The test retries because
 * the kernel starts to timestamp packets only some time after the first socket on the
 * machine requests that. */
static void test_age (void **state)
{
    datagram_t got = {0};
    (void)state;
    meet ();
    for (int i = 0; i < 100 && got.age < 40 * MS; i++) {
        datagrams_send (a, "b", PEERS_PACKET, "x", 1, 0);
        usleep (50000);
        assert_true (hears (b, &got));
    }
    assert_in_range (got.age, 40 * MS, 60 * SEC);
}

/* Returns a socket that intercepts the datagrams from A to B, and B's address in
 * TO_B. */
static int stand_between (struct sockaddr_in *to_b)
{
    struct sockaddr_in own = {.sin_family = AF_INET};
    socklen_t len = sizeof own;
    uint8_t key[DATAGRAM_KEY];
    int fd = socket (AF_INET, SOCK_DGRAM, 0);
    own.sin_addr.s_addr = htonl (INADDR_LOOPBACK);
    assert_int_equal (bind (fd, (struct sockaddr *)&own, sizeof own), 0);
    assert_int_equal (getsockname (fd, (struct sockaddr *)&own, &len), 0);
    datagrams_export_key (b, "a", key);
    *to_b = own;
    to_b->sin_port = htons (get_le16 (key + PORT_AT));
    put_le16 (key + PORT_AT, ntohs (own.sin_port));
    datagrams_import_key (a, "b", "127.0.0.1", key, sizeof key);
    return fd;
}

static void pass_on (int fd, const struct sockaddr_in *to, const void *bytes,
                     size_t len)
{
    assert_int_equal (
        sendto (fd, bytes, len, 0, (const struct sockaddr *)to, sizeof *to), len);
}

static void test_not_believed (void **state)
{
    datagram_t got;
    struct sockaddr_in to_b;
    uint8_t packet[1500], other[1500] = {0};
    (void)state;
    meet ();
    int fd = stand_between (&to_b);
    datagrams_send (a, "b", PEERS_PACKET, "beat", 4, 0);
    struct pollfd p = {.fd = fd, .events = POLLIN};
    assert_int_equal (poll (&p, 1, 60000), 1);
    ssize_t n = recv (fd, packet, sizeof packet, 0);
    assert_true (n > 4);
    for (ssize_t i = 0; i < n; i++) { /* alter or truncate at each byte */
        memcpy (other, packet, (size_t)n);
        other[i] ^= 1;
        pass_on (fd, &to_b, other, (size_t)n);
        pass_on (fd, &to_b, packet, (size_t)i);
        assert_false (datagrams_read (b, &got));
    }
    pass_on (fd, &to_b, other, sizeof other);
    pass_on (fd, &to_b, packet, (size_t)n);
    assert_true (hears (b, &got));
    assert_memory_equal (got.bytes, "beat", 4);
    pass_on (fd, &to_b, packet, (size_t)n); /* a replay */
    usleep (20000);
    assert_false (datagrams_read (b, &got));
    /* A restarted receiver, which has never seen the datagram, rejects it too. */
    datagrams_destroy (&b);
    b = datagrams_new ("127.0.0.1", ntohs (to_b.sin_port));
    assert_non_null (b);
    tell (b, "b", a, "a");
    tell (a, "a", b, "b");
    pass_on (fd, &to_b, packet, (size_t)n);
    usleep (20000);
    assert_false (datagrams_read (b, &got));
    datagrams_send (a, "b", PEERS_PACKET, "new", 3, 0);
    assert_true (hears (b, &got));
    close (fd);
}

static void test_entries_are_encrypted (void **state)
{
    static const char entry[DATAGRAM_MAX] = "/secret/name";
    datagram_t got;
    struct sockaddr_in to_b;
    uint8_t packet[1500];
    (void)state;
    meet ();
    int fd = stand_between (&to_b);
    /* B has not yet announced that it decrypts. */
    assert_false (datagrams_send_encrypted (a, "b", entry, sizeof entry, 60 * SEC));
    assert_int_equal (recv (fd, packet, sizeof packet, MSG_DONTWAIT), -1);
    datagrams_send (b, "a", PEERS_HELLO, "x", 1, 0);
    assert_true (hears (a, &got));
    for (size_t i = 0;; i++) {
        datagrams_send_encrypted (a, "b", entry, sizeof entry, 0);
        const size_t n = (size_t)recv (fd, packet, sizeof packet, 0);
        assert_in_range (n, sizeof entry,
                         1232); /* the limit of UDP at an MTU of 1280 */
        assert_null (memmem (packet, n, entry, strlen (entry)));
        if (i < n)
            packet[i] ^= 8;
        pass_on (fd, &to_b, packet, n);
        if (i == n)
            break;
        assert_false (datagrams_read (b, &got));
    }
    assert_true (hears (b, &got));
    assert_int_equal (got.len, sizeof entry);
    assert_memory_equal (got.bytes, entry, sizeof entry);
    close (fd);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown (test_both_ways, setup, teardown),
        cmocka_unit_test_setup_teardown (test_age, setup, teardown),
        cmocka_unit_test_setup_teardown (test_not_believed, setup, teardown),
        cmocka_unit_test_setup_teardown (test_entries_are_encrypted, setup, teardown),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("journal_datagrams", tests, NULL, NULL);
}
