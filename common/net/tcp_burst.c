/* SPDX-License-Identifier: MPL-2.0 */
/* A burst consists of equal slices. A slow link puts the same interval between all of
 * their acknowledgments. A long queue, a lost packet or a receiver without CPU time
 * causes a few long intervals instead, so the median interval gives the capacity. */
#include "common/net/tcp_burst.h"

#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <time.h>

#include <linux/errqueue.h>
#include <linux/net_tstamp.h>
#include <linux/sockios.h>
#include <linux/tcp.h>

#include "common/clock.h"
#include "common/units.h"

/* All slices fit into the largest send buffer that Linux allows by default. */
#define SLICE      ((size_t)16 * 1024)
#define SLICES     TCP_BURST_SLICES
#define SLICES_MIN 6 /* for a measurement */
#define STEADY_MIN 5 /* intervals near the mean that show the pace of a link */
#define TIMEOUT_NS (1800 * MS)

/* A burst below this speed was held up by the network, and not by the receiver, if it
 * has lost this many packets or has waited in a queue. */
#define CONGESTED_KBIT   10000
#define CONGESTED_LOSSES 3
#define CONGESTED_US     5000

typedef struct burst {
    int fd;
    size_t sent, total;
    uint64_t written_at[SLICES], acked_at[SLICES]; /* wall clock */
    uint8_t data[SLICE];
} burst_t;

static struct tcp_info read_info (int fd)
{
    struct tcp_info info = {0};
    socklen_t len = sizeof info;

    getsockopt (fd, IPPROTO_TCP, TCP_INFO, &info, &len);
    return info;
}

static void set_options (int fd)
{
    const int buffer = SLICES * SLICE;
    const int stamps = SOF_TIMESTAMPING_TX_ACK | SOF_TIMESTAMPING_SOFTWARE |
                       SOF_TIMESTAMPING_OPT_ID | SOF_TIMESTAMPING_OPT_TSONLY;
    const struct linger reset = {.l_onoff = 1};

    setsockopt (fd, SOL_SOCKET, SO_SNDBUF, &buffer, sizeof buffer);
    setsockopt (fd, SOL_SOCKET, SO_TIMESTAMPING, &stamps, sizeof stamps);
    setsockopt (fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
    /* BBR would put its own intervals between the packets. */
    setsockopt (fd, IPPROTO_TCP, TCP_CONGESTION, "reno", 4);
}

/* Sends up to the offset END without blocking. Returns false if the connection has
 * failed. */
static bool send_until (burst_t *self, size_t end)
{
    while (self->sent < end) {
        size_t at = self->sent % SLICE, left = end - self->sent;
        ssize_t n =
            send (self->fd, self->data + at, left < SLICE - at ? left : SLICE - at,
                  MSG_EOR | MSG_DONTWAIT | MSG_NOSIGNAL);

        if (n < 0)
            return errno == EAGAIN;
        self->written_at[self->sent / SLICE] = clock_wall ();
        self->sent += (size_t)n;
    }
    return true;
}

static size_t count_acked (const burst_t *self)
{
    int queued;

    if (ioctl (self->fd, SIOCOUTQ, &queued) < 0 || (size_t)queued > self->sent)
        return 0;
    return self->sent - (size_t)queued;
}

/* Returns false if no timestamp is left. */
static bool read_timestamp (burst_t *self)
{
    _Alignas(struct cmsghdr) char control[256];
    struct msghdr message = {.msg_control = control, .msg_controllen = sizeof control};
    struct sock_extended_err about = {0};
    struct timespec at = {0};

    if (recvmsg (self->fd, &message, MSG_ERRQUEUE | MSG_DONTWAIT) < 0)
        return false;
    for (struct cmsghdr *c = CMSG_FIRSTHDR (&message); c; c = CMSG_NXTHDR (&message, c))
        if (c->cmsg_level == SOL_SOCKET && c->cmsg_type == SO_TIMESTAMPING)
            memcpy (&at, CMSG_DATA (c), sizeof at);
        else if (c->cmsg_len >= CMSG_LEN (sizeof about))
            memcpy (&about, CMSG_DATA (c), sizeof about);
    /* The offset includes any earlier bytes that were still unacknowledged. */
    size_t slices = ((size_t)about.ee_data + 1) / SLICE;
    if (slices >= 1 && slices <= SLICES && !self->acked_at[slices - 1])
        self->acked_at[slices - 1] = (uint64_t)at.tv_sec * SEC + (uint64_t)at.tv_nsec;
    return true;
}

static uint32_t kbit (uint64_t bytes, uint64_t ns)
{
    uint64_t rate = ns ? bytes * 8 * MS / ns : 0;

    return rate < UINT32_MAX ? (uint32_t)rate : UINT32_MAX;
}

static int compare (const void *a, const void *b)
{
    const uint64_t *x = a, *y = b;

    return (*x > *y) - (*x < *y);
}

static uint32_t median_speed (uint64_t *intervals, size_t n)
{
    qsort (intervals, n, sizeof *intervals, compare);
    return kbit (SLICE, intervals[(n - 1) / 2]);
}

uint32_t tcp_burst_capacity (const uint64_t *written_at, const uint64_t *acked_at,
                             size_t acked, bool lossy)
{
    uint64_t late[SLICES], steady[SLICES];
    size_t n_late = 0, n_steady = 0;

    if (acked < SLICES_MIN)
        return 0;
    const uint64_t mean = (acked_at[acked - 1] - acked_at[0]) / (acked - 1);
    for (size_t i = 1; i < acked; i++) {
        const uint64_t interval = acked_at[i] - acked_at[i - 1];

        if (written_at[i] >= acked_at[i - 1])
            continue; /* this thread has delayed the slice */
        /* The first half opens the congestion window and uses up the allowance of a
         * traffic shaper. */
        if (i >= acked / 2)
            late[n_late++] = interval;
        if (interval > mean - mean / 4 && interval < mean + mean / 2)
            steady[n_steady++] = interval;
    }
    /* A burst overflows the queue of a slow port. The slices behind a lost packet are
     * then acknowledged together, as if the link were fast. */
    if (lossy && n_steady >= STEADY_MIN)
        return median_speed (steady, n_steady);
    return n_late > acked / 4 ? median_speed (late, n_late) : 0;
}

static void compute_speeds (burst_t *self, uint64_t start, net_path_t *path)
{
    size_t acked = 0;

    while (read_timestamp (self))
        continue;
    while (acked < SLICES && self->acked_at[acked] > start)
        acked++;
    if (acked == SLICES)
        path->throughput_kbit = kbit (self->total, self->acked_at[acked - 1] - start);
    else if (count_acked (self) < self->sent && self->total > SLICE)
        path->throughput_kbit = kbit (count_acked (self), clock_wall () - start);
    /* The intervals are then few, and the recovery of lost packets distorts them. */
    if (path->throughput_kbit < CONGESTED_KBIT &&
        (path->retransmits >= CONGESTED_LOSSES || path->rtt_us >= CONGESTED_US))
        path->capacity_kbit = path->throughput_kbit;
    if (!path->capacity_kbit)
        path->capacity_kbit = tcp_burst_capacity (self->written_at, self->acked_at,
                                                  acked, path->retransmits > 0);
}

enum tcp_burst tcp_burst (int fd, const void *prefix, size_t prefix_len, bool measure,
                          const atomic_bool *cancel, net_path_t *path)
{
    burst_t self = {.fd = fd, .total = measure ? SLICES * SLICE : SLICE};
    const size_t mss = read_info (fd).tcpi_snd_mss;

    memcpy (self.data, prefix, prefix_len);
    set_options (fd);
    const uint64_t start = clock_wall (), end = clock_mono () + TIMEOUT_NS;
    /* Virtual links do not check the size of aggregated packets, so the first packet is
     * sent alone. */
    bool open = send_until (&self, mss < SLICE ? mss : SLICE);
    for (int ms = 4; open && !(cancel && *cancel); ms += ms < 32 ? ms : 0) {
        open = send_until (&self, self.total);
        if (count_acked (&self) == self.total || clock_mono () > end)
            break;
        poll (NULL, 0, ms);
    }
    const struct tcp_info info = read_info (fd);
    *path = (net_path_t){.rtt_us = info.tcpi_min_rtt,
                         .mtu = info.tcpi_pmtu,
                         .retransmits = info.tcpi_total_retrans};
    compute_speeds (&self, start, path);
    if (count_acked (&self) > 0)
        return TCP_BURST_DELIVERED;
    return info.tcpi_retransmits >= 2 ? TCP_BURST_DROPPED : TCP_BURST_INCONCLUSIVE;
}
