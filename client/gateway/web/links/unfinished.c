/* SPDX-License-Identifier: MPL-2.0 */
/* The table has a fixed size. A new link replaces the one with the fewest bytes. */
#include "client/gateway/web/links/unfinished.h"

#include <pthread.h>
#include <string.h>
#include <sys/param.h>

#include "common/units.h"

enum {
    COUNTERS = 1024,
    ALLOWANCE = 4 /* times the size of the link */
};
#define PERIOD (24ULL * 3600 * SEC)

typedef struct counter {
    char id[sizeof ((dfs_web_link_t *)0)->id];
    uint64_t bytes, ends_at;
} counter_t;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static counter_t counters[COUNTERS];

static counter_t *find (const dfs_web_link_t *link, uint64_t now)
{
    counter_t *smallest = counters;

    for (counter_t *c = counters; c < counters + COUNTERS; c++) {
        if (c->ends_at <= now)
            c->bytes = 0;
        else if (strcmp (c->id, link->id) == 0)
            return c;
        if (c->bytes < smallest->bytes)
            smallest = c;
    }
    *smallest = (counter_t){.ends_at = now + PERIOD};
    memcpy (smallest->id, link->id, sizeof smallest->id);
    return smallest;
}

bool unfinished_add (const dfs_web_link_t *link, uint64_t bytes, uint64_t now)
{
    const uint64_t limit =
        MIN (link->terms.max_bytes, UINT64_MAX / ALLOWANCE) * ALLOWANCE;

    pthread_mutex_lock (&lock);
    counter_t *c = find (link, now);
    const bool allowed = c->bytes <= limit && bytes <= limit - c->bytes;
    c->bytes += allowed ? bytes : 0;
    pthread_mutex_unlock (&lock);
    return allowed;
}

void unfinished_remove (const dfs_web_link_t *link, uint64_t bytes, uint64_t now)
{
    pthread_mutex_lock (&lock);
    counter_t *c = find (link, now);
    c->bytes -= MIN (bytes, c->bytes);
    pthread_mutex_unlock (&lock);
}
