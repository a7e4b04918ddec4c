/* SPDX-License-Identifier: MPL-2.0 */
/* Measures the traffic of this host, including that of other programs. */
#ifndef COMMON_NET_TRAFFIC_H
#define COMMON_NET_TRAFFIC_H

#include <stdint.h>

#define TRAFFIC_INTERFACES 32

/* A zeroed traffic_t is ready for use. It belongs to one thread. */
typedef struct traffic {
    uint64_t read_at;
    uint32_t mbit;
    struct traffic_interface {
        char name[16];
        uint64_t bytes[2]; /* received and sent */
    } interfaces[TRAFFIC_INTERFACES];
} traffic_t;

/* Returns the Mbit/s in the busier direction of the busiest interface other than
 * loopback. The result changes at most every two seconds. NOW is the monotonic time. */
uint32_t traffic_mbit (traffic_t *self, uint64_t now);

#endif
