/* SPDX-License-Identifier: MPL-2.0 */
/* Checks the promise of an early reply: the entry is committed, unless at least two
 * brokers have crashed before they synced it. */
#include <string.h>

#include "t/sim/raft/raft_world_private.h"

enum { FATES_MAX = 1 << 14 };

/* An uncommitted entry that was delivered or forgotten. */
typedef struct fate {
    entry_id_t id;
    bool delivered;
    unsigned forgotten; /* a bit for each broker */
} fate_t;

static fate_t fates[FATES_MAX];
static size_t n_fates;

void early_reset (void)
{
    n_fates = 0;
}

static fate_t *fate_of (uint64_t index, uint64_t term)
{
    for (size_t i = n_fates; i-- > 0;)
        if (fates[i].id.index == index && fates[i].id.term == term)
            return &fates[i];
    if (n_fates == FATES_MAX) {
        violated ("too many uncommitted entries for the simulator");
        n_fates--;
    }
    fates[n_fates] = (fate_t){.id = {term, index}};
    return &fates[n_fates++];
}

static bool is_binding (const fate_t *fate)
{
    return fate->delivered && __builtin_popcount (fate->forgotten) <= 1;
}

/* A replaced entry stays in the list, because a deposed leader may still deliver it. */
void early_committed (uint64_t index, uint64_t term)
{
    for (size_t i = n_fates; i-- > 0;) {
        if (fates[i].id.index != index)
            continue;
        if (fates[i].id.term == term) {
            world.count->survived += is_binding (&fates[i]) && fates[i].forgotten;
            fates[i] = fates[--n_fates];
        } else if (is_binding (&fates[i]))
            violated ("entry %" PRIu64 " of term %" PRIu64
                      " is lost after an early reply",
                      index, fates[i].id.term);
    }
}

void early_delivered (broker_t *b, const journal_entry_t *entry)
{
    if (entry->index != (b->tentative > b->applied ? b->tentative : b->applied) + 1 ||
        memcmp (entry->data, &entry->cookie, sizeof entry->cookie) != 0)
        violated ("broker %" PRIu64 " delivers a wrong entry as %" PRIu64, b->id,
                  entry->index);
    b->tentative = entry->index;
    b->tentative_term = entry->term;
    world.count->tentative++;
    fate_of (entry->index, entry->term)->delivered = true;
    if (entry->index <= world.last)
        early_committed (entry->index, world.terms[entry->index - world.base]);
    if (!world.faulty || !chance (15))
        return;
    /* The worst moment for a crash and a partition is right after a reply. */
    for (unsigned n = chance (300) ? 3 : 1; n > 0; n--)
        later (0, CRASH, &world.brokers[between (1, world.config->brokers)]);
    const unsigned isolated = between (0, world.config->brokers);
    for (unsigned i = 1; i <= world.config->brokers; i++)
        for (unsigned k = 1; k <= world.config->brokers; k++)
            world.cut[i][k] = i == isolated || k == isolated;
}

void early_forgotten (const broker_t *b, const disk_op_t *op, size_t kept)
{
    for (size_t i = kept; world.config->early && i < op->n; i++) {
        const uint64_t index = op->from + i, term = op->entries[i].term;

        if (index > world.last || world.terms[index - world.base] != term)
            fate_of (index, term)->forgotten |= 1U << b->id;
    }
}

uint64_t early_promised (void)
{
    uint64_t last = 0;

    for (size_t i = 0; i < n_fates; i++)
        if (is_binding (&fates[i]) && fates[i].id.index > last)
            last = fates[i].id.index;
    return last;
}
