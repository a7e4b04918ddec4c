/* SPDX-License-Identifier: MPL-2.0 */
/* The constants and the arithmetic of rate limits and priorities, which brokers,
 * workers and clients share. Any thread may call these functions. */
#ifndef MSGS_RATE_LIMIT_H
#define MSGS_RATE_LIMIT_H

#include <stddef.h>
#include <stdint.h>

enum { RATE_BYTES_MIN = 1024 }; /* the lowest read or write limit, per second */

/* Under contention, users get a resource in proportion to these weights. */
enum { WEIGHT_LOW = 1, WEIGHT_NORMAL = 4, WEIGHT_HIGH = 16 };

/* Returns the weight of PRIORITY, a value of the enum Priority in entry.proto. */
static inline uint32_t priority_weight (uint32_t priority)
{
    return priority == 1 ? WEIGHT_LOW : priority == 3 ? WEIGHT_HIGH : WEIGHT_NORMAL;
}

/* Returns the name of PRIORITY, or "none" if it is not set. */
static inline const char *priority_name (uint32_t priority)
{
    static const char *const names[] = {"none", "low", "normal", "high"};

    return names[priority < 4 ? priority : 0];
}

/* Returns WEIGHT if it is valid. An absent or invalid weight counts as normal. */
static inline uint32_t weight_or_normal (uint32_t weight)
{
    return weight >= WEIGHT_LOW && weight <= WEIGHT_HIGH ? weight : WEIGHT_NORMAL;
}

/* Returns N such that one of the SESSIONS active sessions of a user with WEIGHT gets
 * 1/N of a resource. TOTAL is the sum of the weights of all active users. */
static inline size_t weight_divisor (size_t sessions, uint32_t weight, uint64_t total)
{
    return (size_t)((sessions * total + weight - 1) / weight);
}

#endif
