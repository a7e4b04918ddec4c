/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the cache of host names and the port probes. A replacement for getaddrinfo
 * gives the names that end in ".test" loopback addresses. */
#include <dlfcn.h>
#include <netdb.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/log.h"
#include "common/net/listen.h"
#include "common/net/resolve.h"
#include "common/net/tcp_probe.h"

static const char *_Atomic first, *_Atomic second;
static atomic_bool blocked;
static atomic_uint lookups, warnings;
static char address[64];

int getaddrinfo (const char *name, const char *service, const struct addrinfo *req,
                 struct addrinfo **pai)
{
    __typeof__ (getaddrinfo) *next;

    *(void **)&next = dlsym (RTLD_NEXT, "getaddrinfo");
    if (!name || !strstr (name, ".test"))
        return next (name, service, req, pai);
    lookups++;
    while (blocked)
        poll (NULL, 0, 1);
    const char *one = first, *two = second;
    int rc = one ? next (one, service, req, pai) : EAI_AGAIN;
    return rc == 0 && two ? next (two, service, req, &(*pai)->ai_next) : rc;
}

static int resolve (const char *host, uint16_t port, int timeout_ms)
{
    return resolve_peer (host, port, address, sizeof address, timeout_ms, NULL);
}

static void wait_for_address (const char *host, uint16_t port, const char *expected)
{
    for (int i = 0; resolve (host, port, 0) < 0 || strcmp (address, expected) != 0;
         i++) {
        assert_true (i < 6000);
        poll (NULL, 0, 10);
    }
}

static void count_warning (enum log_level level, const char *line, void *arg)
{
    (void)level;
    (void)arg;
    warnings += strstr (line, "name_unresolved host=kept.test") != NULL;
}

static void a_late_result_is_kept (void **state)
{
    (void)state;
    first = "127.0.0.2";
    blocked = true;
    for (int i = 0; i < 3; i++)
        assert_int_equal (resolve ("late.test", 0, 10), DFS_ETIMEOUT);
    assert_true (lookups <= 1);
    blocked = false;
    wait_for_address ("late.test", 0, "127.0.0.2");
}

static void the_last_address_outlives_the_name_server (void **state)
{
    (void)state;
    log_set_sink (count_warning, NULL);
    resolve_enable_log ();
    wait_for_address ("kept.test", 0, "127.0.0.2");
    first = NULL;
    for (unsigned end = lookups + 3; lookups < end; poll (NULL, 0, 10)) {
        assert_int_equal (resolve ("kept.test", 0, 0), DFS_OK);
        assert_string_equal (address, "127.0.0.2");
    }
    assert_int_equal (warnings, 1);
    assert_int_equal (resolve ("unknown.test", 0, RESOLVE_FULL_MS), DFS_EUNAVAIL);
    first = "127.0.0.3";
    wait_for_address ("kept.test", 0, "127.0.0.3");
    wait_for_address ("unknown.test", 0, "127.0.0.3");
}

static void the_address_with_the_open_port_is_chosen (void **state)
{
    uint16_t port;
    int fd = listen_on ("127.0.0.5", 0, &port, NULL);

    (void)state;
    first = "127.0.0.4";
    second = "127.0.0.5";
    wait_for_address ("two.test", 0, "127.0.0.4");
    assert_int_equal (resolve ("two.test", port, RESOLVE_FULL_MS), DFS_OK);
    assert_string_equal (address, "127.0.0.5");
    int other = listen_on ("127.0.0.4", port, &port, NULL);
    close (fd);
    wait_for_address ("two.test", port, "127.0.0.4");
    assert_string_equal (tcp_probe_explain ("127.0.0.5", port, 0),
                         "refuses connections");
    close (other);
}

static void any_address_makes_a_name_local (void **state)
{
    (void)state;
    first = "203.0.113.77";
    second = "127.0.0.1";
    assert_int_equal (
        resolve_local ("own.test", address, sizeof address, RESOLVE_FULL_MS, NULL), 0);
    assert_string_equal (address, "127.0.0.1");
    assert_int_equal (resolve_local (first, address, sizeof address, 0, NULL),
                      DFS_ENOENT);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (a_late_result_is_kept),
        cmocka_unit_test (the_last_address_outlives_the_name_server),
        cmocka_unit_test (the_address_with_the_open_port_is_chosen),
        cmocka_unit_test (any_address_makes_a_name_local),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests (tests, NULL, NULL);
}
