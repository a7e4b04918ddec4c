/* SPDX-License-Identifier: MPL-2.0 */
/* Tests polling of sockets and their monitors. It uses real loopback sockets on ports
 * that the kernel chooses. */
#include <dlfcn.h>
#include <poll.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>
#include <cmocka.h>

#include "common/clock.h"
#include "common/units.h"
#include "msgs/transport/sock.h"
#include "t/lib/skip.h"

#define PATIENCE_MS 60000 /* the timeout for expected events */

void rig_throw (uint16_t port, const void *data, size_t len); /* broker_tcp.c */

static int setup (void **state)
{
    *state = zmq_ctx_new ();
    return *state ? 0 : -1;
}

static int teardown (void **state)
{
    return zmq_ctx_term (*state);
}

/* A monitor's descriptor signals every new event, including the first, but no event
 * that has been read. */
static void test_monitor_item (void **state)
{
    void *ctx = *state;
    sock_event_t e;
    uint16_t port = 0;
    void *s = sock_new (ctx, SOCK_PULSE, NULL, NULL, NULL);
    void *m = sock_monitor (ctx, s, ZMQ_EVENT_ACCEPTED, NULL);
    assert_non_null (m);
    assert_int_equal (sock_bind (s, "127.0.0.1", 0, &port, NULL), 0);
    zmq_pollitem_t items[] = {sock_monitor_item (m), sock_monitor_item (NULL)};
    assert_null (items[0].socket);
    for (int i = 0; i < 3; i++) {
        rig_throw (port, "GET / HTTP/1.0\r\n\r\n", 18);
        int n = 0;
        while (n == 0) { /* wakeups may be spurious */
            assert_int_equal (zmq_poll (items, 2, PATIENCE_MS), 1);
            assert_true (items[0].revents && !items[1].revents);
            while (sock_monitor_read (m, &e))
                n++;
        }
        assert_int_equal (n, 1);
        assert_int_equal (zmq_poll (items, 2, 0), 0);
    }
    sock_monitor_close (s, &m);
    sock_close (&s);
}

static int polls; /* system calls by the thread `counted` */
static pthread_t counted;

/* These wrap the C library's functions to count the calls. */
int poll (struct pollfd *fds, nfds_t n, int timeout)
{
    static int (*real) (struct pollfd *, nfds_t, int);
    if (!real)
        *(void **)&real = dlsym (RTLD_NEXT, "poll");
    polls += pthread_equal (pthread_self (), counted) != 0;
    return real (fds, n, timeout);
}

int ppoll (struct pollfd *fds, nfds_t n, const struct timespec *timeout,
           const sigset_t *mask)
{
    static int (*real) (struct pollfd *, nfds_t, const struct timespec *,
                        const sigset_t *);
    if (!real)
        *(void **)&real = dlsym (RTLD_NEXT, "ppoll");
    polls += pthread_equal (pthread_self (), counted) != 0;
    return real (fds, n, timeout, mask);
}

static int polls_of (int (*f) (zmq_pollitem_t *, int, long), zmq_pollitem_t *items,
                     int n, long timeout, int ready)
{
    polls = 0;
    assert_int_equal (f (items, n, timeout), ready);
    return polls;
}

/* sock_poll reports the same events as zmq_poll, with fewer system calls. */
static void test_poll (void **state)
{
    enum { N = 4 };
    void *ctx = *state;
    zmq_pollitem_t items[N + 1];
    void *there[N], *here[N];
    int pipe_fds[2];
    char endpoint[32];

    counted = pthread_self ();
    assert_int_equal (pipe (pipe_fds), 0);
    for (int i = 0; i < N; i++) {
        snprintf (endpoint, sizeof endpoint, "inproc://poll-%d", i);
        here[i] = zmq_socket (ctx, ZMQ_PAIR);
        there[i] = zmq_socket (ctx, ZMQ_PAIR);
        assert_int_equal (zmq_bind (here[i], endpoint), 0);
        assert_int_equal (zmq_connect (there[i], endpoint), 0);
        items[i] = (zmq_pollitem_t){.socket = here[i], .events = ZMQ_POLLIN};
    }
    items[N] = (zmq_pollitem_t){.fd = pipe_fds[0], .events = ZMQ_POLLIN};
    assert_int_equal (sock_poll (items, N + 1, 0), 0);
    uint64_t start = clock_mono ();
    int few = polls_of (sock_poll, items, N + 1, 20, 0);
    assert_true (clock_mono () - start >= 20 * MS);
    assert_true (few < polls_of (zmq_poll, items, N + 1, 20, 0));
    for (int i = 0; i < N; i++) {
        char byte;
        assert_int_equal (zmq_send (there[i], "1", 1, 0), 1);
        assert_int_equal (zmq_send (there[i], "2", 1, 0), 1);
        for (int k = 0; k < 2; k++) { /* the second message is already queued */
            assert_int_equal (sock_poll (items, N + 1, PATIENCE_MS), 1);
            assert_int_equal (items[i].revents, ZMQ_POLLIN);
            assert_int_equal (zmq_recv (here[i], &byte, 1, ZMQ_DONTWAIT), 1);
        }
        assert_int_equal (sock_poll (items, N + 1, 0), 0);
    }
    assert_int_equal (write (pipe_fds[1], "1", 1), 1);
    assert_int_equal (sock_poll (items, N + 1, -1), 1);
    assert_int_equal (items[N].revents, ZMQ_POLLIN);
    items[0].events = ZMQ_POLLOUT;
    assert_int_equal (sock_poll (items, N + 1, -1), 2);
    assert_int_equal (items[0].revents, ZMQ_POLLOUT);
    for (int i = 0; i < N; i++) {
        zmq_close (here[i]);
        zmq_close (there[i]);
    }
    close (pipe_fds[0]);
    close (pipe_fds[1]);
}

/* sock_poll handles more items than fit in its fixed array. */
static void test_poll_many (void **state)
{
    enum { N = 1500 };
    static zmq_pollitem_t items[N];
    struct rlimit files;
    int fds[2];

    (void)state;
    assert_int_equal (getrlimit (RLIMIT_NOFILE, &files), 0);
    if (files.rlim_max < N) /* the limit also applies to poll */
        skip_because ("the limit on open files is too low");
    files.rlim_cur = files.rlim_max;
    assert_int_equal (setrlimit (RLIMIT_NOFILE, &files), 0);
    assert_int_equal (pipe (fds), 0);
    for (int i = 0; i < N; i++)
        items[i] = (zmq_pollitem_t){.fd = fds[0], .events = ZMQ_POLLIN};
    assert_int_equal (sock_poll (items, N, 0), 0);
    assert_int_equal (write (fds[1], "1", 1), 1);
    assert_int_equal (sock_poll (items, N, PATIENCE_MS), N);
    assert_int_equal (items[N - 1].revents, ZMQ_POLLIN);
    close (fds[0]);
    close (fds[1]);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown (test_monitor_item, setup, teardown),
        cmocka_unit_test_setup_teardown (test_poll, setup, teardown),
        cmocka_unit_test (test_poll_many),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("sock_poll", tests, NULL, NULL);
}
