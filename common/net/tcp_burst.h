/* SPDX-License-Identifier: MPL-2.0 */
/* Measures a network path by sending filler on a TCP connection. The kernel records
 * when the peer's kernel acknowledges it, so the peer needs to send no reply. The
 * module has no state, and any thread may call it. */
#ifndef COMMON_NET_TCP_BURST_H
#define COMMON_NET_TCP_BURST_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TCP_BURST_SLICES 24 /* of 16 KiB each */

/* A speed is 0 if it is unknown. */
typedef struct net_path {
    uint32_t rtt_us;          /* the shortest round trip */
    uint32_t mtu;             /* as the sender's kernel assumes it */
    uint32_t throughput_kbit; /* of the burst: the path is at least this fast */
    uint32_t capacity_kbit;   /* an estimate for the slowest link of the path */
    uint32_t retransmits;
} net_path_t;

enum tcp_burst {
    TCP_BURST_DELIVERED,
    TCP_BURST_DROPPED, /* the first full-size packet was lost repeatedly */
    TCP_BURST_INCONCLUSIVE,
};

/* Sends the short PREFIX and then filler on FD: 384 KiB if MEASURE is set, and
 * otherwise 16 KiB. Closing FD afterward resets the connection. The call takes at most
 * 2 s, and ends early if *CANCEL becomes true. CANCEL may be NULL. */
enum tcp_burst tcp_burst (int fd, const void *prefix, size_t prefix_len, bool measure,
                          const atomic_bool *cancel, net_path_t *path);

/* Estimates the capacity in kbit/s from the times at which the first ACKED slices were
 * written and acknowledged. LOSSY says that packets were retransmitted. Returns 0 if
 * the times do not show the capacity. */
uint32_t tcp_burst_capacity (const uint64_t *written_at, const uint64_t *acked_at,
                             size_t acked, bool lossy);

#endif
