/* SPDX-License-Identifier: MPL-2.0 */
/* Writes and reads the values of a handover, in the byte order of the machine. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/handover.h"
#include "common/memory.h"

void handover_fields (handover_t *self, const handover_field_t *fields)
{
    for (; fields->size; fields++)
        if (!self->loading)
            fwrite (fields->at, fields->size, 1, self->stream);
        else if (fread (fields->at, fields->size, 1, self->stream) != 1)
            abort (); /* the format has changed without a new version */
}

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
