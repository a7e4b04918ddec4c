/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the kernel's counters of the network interfaces. */
#include "common/net/traffic.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/units.h"

#define INTERVAL_NS (2 * SEC) /* some drivers update their counters no more often */
#define COLUMNS     8         /* for each direction; the first one counts bytes */

static bool parse (char *line, struct traffic_interface *out)
{
    char *next = strchr (line, ':');

    if (!next || sscanf (line, " %15[^:]", out->name) != 1)
        return false;
    out->bytes[0] = strtoull (next + 1, &next, 10);
    for (int i = 0; i < COLUMNS; i++)
        out->bytes[1] = strtoull (next, &next, 10);
    return strcmp (out->name, "lo") != 0;
}

uint32_t traffic_mbit (traffic_t *self, uint64_t now)
{
    FILE *file =
        now < self->read_at + INTERVAL_NS ? NULL : fopen ("/proc/self/net/dev", "re");
    struct traffic_interface current;
    uint64_t most = 0;
    char line[512];

    if (!file)
        return self->mbit;
    for (size_t n = 0; n < TRAFFIC_INTERFACES && fgets (line, sizeof line, file);) {
        if (!parse (line, &current))
            continue;
        struct traffic_interface *before = &self->interfaces[n++];
        for (int i = 0; i < 2 && strcmp (before->name, current.name) == 0; i++)
            if (current.bytes[i] > before->bytes[i] + most)
                most = current.bytes[i] - before->bytes[i];
        *before = current;
    }
    fclose (file);
    self->mbit = (uint32_t)(most * 8000 / (now - self->read_at));
    self->read_at = now;
    return self->mbit;
}
