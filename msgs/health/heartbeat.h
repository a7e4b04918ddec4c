/* SPDX-License-Identifier: MPL-2.0 */
/* The timing of heartbeats on which workers and brokers must agree. */
#ifndef MSGS_HEALTH_HEARTBEAT_H
#define MSGS_HEALTH_HEARTBEAT_H

/* The leader receives this many heartbeats and pings for each that a follower does. */
#define FOLLOWER_BEATS 4

#endif
