/* SPDX-License-Identifier: MPL-2.0 */
/* Counts failures for each pair of a client and a name. The counts for the client alone
 * and for the name alone refuse nothing. They only take the free failures away from the
 * pairs, when one client tries many names or many clients try one name. Known and
 * unknown clients have separate counts. */
#include "client/gateway/web/attempts.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/hash/digest.h"
#include "common/memory.h"
#include "common/units.h"

enum {
    COUNTERS = 8192,
    FREE_FAILURES = 5,    /* of a pair, before its first delay */
    ATTACK_FAILURES = 30, /* of a client or a name */
    DELAY_MAX = 60,       /* seconds */
    RUNNING_PER_CLIENT = 4,
    RUNNING_MAX = 8, /* of unknown clients, and again of known ones */
};
#define MEMORY_NS (900 * SEC) /* failures are forgotten after this time without one */

typedef struct counter {
    uint64_t key, failed_at;
    unsigned failures, running;
} counter_t;

enum { PAIR, CLIENT, NAME, KINDS };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static counter_t counters[COUNTERS];
static unsigned running[2]; /* by attempt_t.known */

static uint64_t key_of (const attempt_t *attempt, int kind)
{
    uint8_t digest[DIGEST_LEN];
    char *text = memory_printf ("%d %d %s\n%s", kind, attempt->known,
                                kind == NAME ? "" : attempt->client,
                                kind == CLIENT ? "" : attempt->name);

    digest_sha256 (text, strlen (text), digest);
    free (text);
    return get_be64 (digest);
}

/* A new counter replaces the idle one whose last failure is oldest. */
static counter_t *find (uint64_t key, uint64_t now)
{
    counter_t *oldest = counters;

    for (counter_t *c = counters; c < counters + COUNTERS; c++) {
        if (c->key == key) {
            if (c->failed_at + MEMORY_NS < now)
                c->failures = 0;
            return c;
        }
        if (oldest->running || (!c->running && c->failed_at < oldest->failed_at))
            oldest = c;
    }
    *oldest = (counter_t){.key = key};
    return oldest;
}

static uint64_t delay_after (unsigned failures, bool under_attack)
{
    if (failures < (under_attack ? 1 : FREE_FAILURES))
        return 0;
    return under_attack || failures >= FREE_FAILURES + 5
               ? DELAY_MAX * SEC
               : (2 * SEC) << (failures - FREE_FAILURES);
}

unsigned attempts_begin (const attempt_t *attempt, uint64_t now)
{
    counter_t *c[KINDS];

    pthread_mutex_lock (&lock);
    for (int kind = 0; kind < KINDS; kind++) {
        c[kind] = find (key_of (attempt, kind), now);
        c[kind]->running++;
    }
    const bool under_attack =
        c[CLIENT]->failures >= ATTACK_FAILURES || c[NAME]->failures >= ATTACK_FAILURES;
    const uint64_t delay = delay_after (c[PAIR]->failures, under_attack);
    const uint64_t due = c[PAIR]->failed_at + delay;
    const bool busy = c[PAIR]->running > 1 || c[CLIENT]->running > RUNNING_PER_CLIENT ||
                      running[attempt->known] == RUNNING_MAX;
    const unsigned wait =
        delay && due > now ? (unsigned)((due - now + SEC - 1) / SEC) : busy;
    for (int kind = 0; wait && kind < KINDS; kind++)
        c[kind]->running--;
    running[attempt->known] += !wait;
    pthread_mutex_unlock (&lock);
    return wait;
}

void attempts_end (const attempt_t *attempt, enum attempt_result result, uint64_t now)
{
    pthread_mutex_lock (&lock);
    running[attempt->known]--;
    for (int kind = 0; kind < KINDS; kind++) {
        counter_t *c = find (key_of (attempt, kind), now);

        c->running--;
        if (result == ATTEMPT_WRONG) {
            c->failures++;
            c->failed_at = now;
        } else if (result == ATTEMPT_RIGHT && kind == PAIR)
            c->failures = 0;
    }
    pthread_mutex_unlock (&lock);
}
