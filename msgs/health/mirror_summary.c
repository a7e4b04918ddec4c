/* SPDX-License-Identifier: MPL-2.0 */
/* The stored form is a sequence of NUL-terminated strings: the time in decimal, and the
 * members in their order. Readers ignore any further strings. */
#include "msgs/health/mirror_summary.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

char *mirror_summary_pack (const mirror_summary_t *self, uint64_t mtime_ns, size_t *len)
{
    char *value = NULL;
    const int n = asprintf (&value, "%" PRIu64 "%c%s%c%s%c%s%c%s", mtime_ns, 0,
                            self->role, 0, self->path, 0, self->remote, 0, self->error);

    if (n < 0)
        abort ();
    *len = (size_t)n + 1;
    return value;
}

bool mirror_summary_unpack (mirror_summary_t *self, uint64_t mtime_ns,
                            const void *value, size_t len)
{
    const char *at = value, *mtime = "";
    const char **const fields[] = {&mtime, &self->role, &self->path, &self->remote,
                                   &self->error};

    for (size_t i = 0; i < sizeof fields / sizeof *fields; i++) {
        const size_t n = len ? strnlen (at, len) : 0;

        if (n == len)
            return false;
        *fields[i] = at;
        at += n + 1;
        len -= n + 1;
    }
    return strtoull (mtime, NULL, 10) == mtime_ns;
}
