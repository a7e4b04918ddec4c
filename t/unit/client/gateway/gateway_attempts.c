/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the limits on password attempts on virtual time, and the client addresses on
 * which they depend. */
#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include "client/gateway/http/peer.h"
#include "client/gateway/web/attempts.h"
#include "common/net/addresses.h"
#include "common/units.h"

#include <cmocka.h>

static uint64_t now = SEC;

/* Returns the seconds to wait, or 0 after an attempt with RESULT. */
static unsigned try (const char *name, const char *client, bool known,
                     enum attempt_result result)
{
    const attempt_t attempt = {name, client, known};
    const unsigned wait = attempts_begin (&attempt, now);

    if (!wait)
        attempts_end (&attempt, result, now);
    return wait;
}

static void delays_double_up_to_a_minute (void **state)
{
    static const unsigned delays[] = {2, 4, 8, 16, 32, 60, 60};

    (void)state;
    for (int i = 0; i < 5; i++)
        assert_int_equal (try ("anna", "a", false, ATTEMPT_WRONG), 0);
    for (size_t i = 0; i < sizeof delays / sizeof *delays; i++) {
        assert_int_equal (try ("anna", "a", false, ATTEMPT_RIGHT), delays[i]);
        assert_int_equal (try ("anna", "b", false, ATTEMPT_RIGHT), 0);
        assert_int_equal (try ("anna", "a", true, ATTEMPT_RIGHT), 0);
        assert_int_equal (try ("ben", "a", false, ATTEMPT_RIGHT), 0);
        now += delays[i] * SEC;
        assert_int_equal (try ("anna", "a", false, ATTEMPT_WRONG), 0);
    }
    now += 1000 * SEC;
    for (int i = 0; i < 5; i++)
        assert_int_equal (try ("anna", "a", false, ATTEMPT_WRONG), 0);
}

static void a_wide_attack_is_slowed_but_locks_nobody_out (void **state)
{
    char text[16];

    (void)state;
    for (int i = 0; i < 2500; i++, now += MS) { /* more than the table holds */
        snprintf (text, sizeof text, "%d", i);
        assert_int_equal (try ("carl", text, false, ATTEMPT_WRONG), 0);
        assert_int_equal (try (text, "proxy", false, ATTEMPT_WRONG), 0);
    }
    assert_int_equal (try ("carl", text, false, ATTEMPT_WRONG), 60);
    assert_int_equal (try (text, "proxy", false, ATTEMPT_WRONG), 60);
    assert_int_equal (try ("carl", "proxy", false, ATTEMPT_RIGHT), 0);
    assert_int_equal (try ("carl", "laptop", true, ATTEMPT_WRONG), 0);
    assert_int_equal (try ("carl", "laptop", true, ATTEMPT_RIGHT), 0);
}

static void parallel_attempts_leave_space_for_known_browsers (void **state)
{
    static const char *const texts[] = {"p", "q", "r", "s", "t"};

    (void)state;
    for (int client = 0; client < 3; client++)
        for (int name = 0; name < 5; name++) {
            const attempt_t attempt = {texts[name], texts[client], false};

            assert_int_equal (attempts_begin (&attempt, now), client == 2 || name == 4);
            assert_int_equal (attempts_begin (&attempt, now), 1);
        }
    assert_int_equal (try ("p", "laptop", true, ATTEMPT_RIGHT), 0);
}

static void addresses_are_classified (void **state)
{
    static const struct {
        const char *address, *network;
        bool loopback;
    } cases[] = {{"::1", "::", true},
                 {"::ffff:127.0.0.2", "127.0.0.2", true},
                 {"::ffff:192.0.2.127", "192.0.2.127", false},
                 {"2001:db8:1:2:3::1", "2001:db8:1:2::", false}};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct sockaddr_in6 address = {.sin6_family = AF_INET6};
        http_peer_t peer;

        inet_pton (AF_INET6, cases[i].address, &address.sin6_addr);
        http_peer_describe (&peer, (struct sockaddr *)&address);
        assert_string_equal (peer.network, cases[i].network);
        assert_int_equal (peer.loopback, cases[i].loopback);
    }
}

static void only_trusted_hops_are_followed (void **state)
{
    static const char *const cases[][2] = {
        {"192.0.2.1, 192.0.2.2", "192.0.2.2"},
        {"192.0.2.1,10.0.7.255 , fd00::1", "192.0.2.1"},
        {"192.0.2.1, 10.0.8.0", "10.0.8.0"},
        {"192.0.2.1, unknown", "::1"},
        {"192.0.2.1,", "::1"},
        {"", "::1"},
        {"2001:db8::1", "2001:db8::1"}};
    static const char *const malformed[] = {"proxy",  "10.0.0.0/", "10.0.0.0/33",
                                            "::/129", "::/1::",    "::,10.0.0"};

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        http_peer_t peer = {.address = "::1"};

        http_peer_follow (&peer, cases[i][0], "::1, 10.0.4.0/22,fd00::/8");
        assert_string_equal (peer.address, cases[i][1]);
    }
    for (size_t i = 0; i < sizeof malformed / sizeof *malformed; i++)
        assert_int_equal (addresses_match (malformed[i], "::"), -1);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (delays_double_up_to_a_minute),
        cmocka_unit_test (a_wide_attack_is_slowed_but_locks_nobody_out),
        cmocka_unit_test (parallel_attempts_leave_space_for_known_browsers),
        cmocka_unit_test (addresses_are_classified),
        cmocka_unit_test (only_trusted_hops_are_followed),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("gateway_attempts", tests, NULL, NULL);
}
