/* SPDX-License-Identifier: MPL-2.0 */
/* Shifts and combines read histories. Any thread may call these functions. */
#include "worker/store/index/read_history.h"

#define HOT_DAYS 3

/* Returns the bits of SELF relative to DAY. The clock may have been set back, so DAY
 * may precede the last read. Reads after DAY are left out. */
static uint8_t bits_on (read_history_t self, uint16_t day)
{
    int age = day - self.day;

    if (age >= READ_HISTORY_DAYS || age <= -READ_HISTORY_DAYS)
        return 0;
    return (uint8_t)(age >= 0 ? self.bits << age : self.bits >> -age);
}

bool read_history_add (read_history_t *self, uint16_t today)
{
    if (self->day == today && self->bits)
        return false;
    *self = (read_history_t){.day = today, .bits = bits_on (*self, today) | 1};
    return true;
}

read_history_t read_history_merge (read_history_t a, read_history_t b)
{
    if (!a.bits && !b.bits)
        return a.day < b.day ? a : b;
    if (!a.bits || !b.bits)
        return a.bits ? a : b;
    uint16_t day = a.day > b.day ? a.day : b.day;
    return (read_history_t){.day = day, .bits = bits_on (a, day) | bits_on (b, day)};
}

bool read_history_is_hot (read_history_t self, uint16_t today)
{
    return __builtin_popcount (bits_on (self, today)) >= HOT_DAYS;
}
