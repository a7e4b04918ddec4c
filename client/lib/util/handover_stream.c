/* SPDX-License-Identifier: MPL-2.0 */
/* Writes and reads the values of a handover, in the byte order of the machine. */
#include <string.h>

#include "client/lib/handover.h"
#include "common/memory.h"

uint64_t handover_number (handover_t *self, uint64_t number)
{
    HANDOVER (self, FIELD (number));
    return number;
}

char *handover_text (handover_t *self, const char *text)
{
    const size_t size = handover_number (self, text ? strlen (text) + 1 : 0);
    char *copy = !size           ? NULL
                 : self->loading ? memory_alloc (size)
                                 : memory_strdup (text);

    HANDOVER (self, {copy, size});
    return copy;
}
