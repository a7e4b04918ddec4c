/* SPDX-License-Identifier: MPL-2.0 */
/* Tests whether a TCP port accepts connections. The module has no state, and any thread
 * may call it. */
#ifndef COMMON_NET_TCP_PROBE_H
#define COMMON_NET_TCP_PROBE_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#define TCP_PROBE_MAX 16

/* Ordered from the worst result to the best. */
enum tcp_port { TCP_PORT_UNREACHABLE, TCP_PORT_REFUSED, TCP_PORT_OPEN };

typedef struct tcp_target {
    const char *address; /* numeric */
    uint16_t port;
    enum tcp_port result;
} tcp_target_t;

/* Probes N TARGETS in parallel. The call ends early if *CANCEL becomes true. CANCEL may
 * be NULL. */
void tcp_probe_all (tcp_target_t *targets, size_t n, int timeout_ms,
                    const atomic_bool *cancel);
/* Probes PORT at the numeric ADDRESS, which may be in brackets. */
enum tcp_port tcp_probe (const char *address, uint16_t port, int timeout_ms);
/* Probes N ADDRESSES in parallel, at most TCP_PROBE_MAX. Returns the best result, and
 * stores the index of the first address with that result in *BEST. */
enum tcp_port tcp_probe_best (const char *const *addresses, size_t n, uint16_t port,
                              int timeout_ms, size_t *best);
/* Returns the cause of a connection attempt that has failed after ELAPSED_NS, which
 * ZeroMQ does not report. The text continues a sentence whose subject is the peer. The
 * call takes at most 0.3 s. */
const char *tcp_probe_explain (const char *address, uint16_t port, uint64_t elapsed_ns);

#endif
