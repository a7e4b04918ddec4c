/* SPDX-License-Identifier: MPL-2.0 */
/* Implements each bucket as the time at which it will be full again, as in the generic
 * cell rate algorithm. A bucket thus needs no timer. */
#include "broker/links/limits/rates.h"

#include <stdlib.h>

#include "common/map.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/rate_limit.h"

#define BURST SEC /* a full bucket holds the tokens of this period */

typedef struct rate_buckets {
    uint64_t rate[RATE_KINDS]; /* per second; 0: no limit */
    uint64_t full_at[RATE_KINDS];
} rate_buckets_t;

struct rates {
    Dfs__User *const *users;
    size_t n_users;
    const Dfs__User **groups; /* those with a limit or a priority */
    size_t n_groups, cap_groups;
    map_t *buckets;  /* by ID, for the principals that have a rate */
    map_t *accounts; /* by ID; filled on demand */
};

rates_t *rates_new (void)
{
    rates_t *self = memory_zalloc (sizeof *self);

    self->buckets = map_new (0);
    self->accounts = map_new (0);
    return self;
}

void rates_destroy (rates_t **self_p)
{
    rates_t *self = *self_p;

    if (!self)
        return;
    map_destroy (&self->buckets, free);
    map_destroy (&self->accounts, free);
    free ((void *)self->groups);
    free (self);
    *self_p = NULL;
}

/* --- accounts --- */

/* Creates the buckets of USER, or moves them over from the map OLD. */
static void add_buckets (rates_t *self, map_t *old, const Dfs__User *user)
{
    const uint64_t rate[RATE_KINDS] = {[RATE_READ] = user->limit->read_bytes,
                                       [RATE_WRITE] = user->limit->write_bytes,
                                       [RATE_OPS] = user->limit->ops};

    if (!rate[RATE_READ] && !rate[RATE_WRITE] && !rate[RATE_OPS])
        return;
    rate_buckets_t *buckets = map_remove (old, user->id);
    if (!buckets)
        buckets = memory_zalloc (sizeof *buckets);
    for (int k = 0; k < RATE_KINDS; k++) {
        if (buckets->rate[k] != rate[k])
            buckets->full_at[k] = 0;
        buckets->rate[k] = rate[k];
    }
    map_put (self->buckets, user->id, buckets);
}

void rates_update (rates_t *self, Dfs__User *const *users, size_t n)
{
    map_t *old = self->buckets;

    map_destroy (&self->accounts, free);
    self->accounts = map_new (0);
    self->buckets = map_new (0);
    self->users = users;
    self->n_users = n;
    self->n_groups = 0;
    for (size_t i = 0; i < n; i++) {
        if (!users[i]->limit || users[i]->removed)
            continue;
        add_buckets (self, old, users[i]);
        if (users[i]->group) {
            ARRAY_GROW (self->groups, self->cap_groups, self->n_groups);
            self->groups[self->n_groups++] = users[i];
        }
    }
    map_destroy (&old, free);
}

static int compare_id (const void *id, const void *entry)
{
    uint32_t a = *(const uint32_t *)id, b = (*(Dfs__User *const *)entry)->id;

    return a < b ? -1 : a > b;
}

static const Dfs__User *find_user (const rates_t *self, uint32_t id)
{
    Dfs__User *const *at = self->n_users ? bsearch (&id, self->users, self->n_users,
                                                    sizeof *self->users, compare_id)
                                         : NULL;

    return at ? *at : NULL;
}

static uint32_t priority_of (const Dfs__User *user)
{
    return user && user->limit ? (uint32_t)user->limit->priority : 0;
}

static bool has_member (const Dfs__User *group, uint32_t user)
{
    for (size_t i = 0; i < group->n_members; i++)
        if (group->members[i] == user)
            return true;
    return false;
}

static void attach (const rates_t *self, rate_account_t *account, uint32_t id)
{
    rate_buckets_t *buckets = map_get (self->buckets, id);

    if (buckets)
        account->buckets[account->n++] = buckets;
}

/* The priority is that of the key, else that of the user, else the lowest one of the
 * user's groups. */
static rate_account_t *new_account (const rates_t *self, uint32_t id)
{
    const Dfs__User *principal = find_user (self, id);
    uint32_t user = principal && principal->owner ? principal->owner : id;
    uint32_t priority = priority_of (principal), of_groups = 0;
    rate_account_t *account = memory_zalloc (
        sizeof *account + (self->n_groups + 2) * sizeof (rate_buckets_t *));

    account->share = priority ? id : user;
    attach (self, account, id);
    if (user != id)
        attach (self, account, user);
    for (size_t i = 0; i < self->n_groups; i++) {
        uint32_t of_group = priority_of (self->groups[i]);

        if (!has_member (self->groups[i], user))
            continue;
        attach (self, account, self->groups[i]->id);
        if (of_group && (!of_groups || of_group < of_groups))
            of_groups = of_group;
    }
    if (!priority)
        priority = priority_of (find_user (self, user));
    account->weight = priority_weight (priority ? priority : of_groups);
    return account;
}

const rate_account_t *rates_account (rates_t *self, uint32_t user)
{
    rate_account_t *account = map_get (self->accounts, user);

    if (!account) {
        account = new_account (self, user);
        map_put (self->accounts, user, account);
    }
    return account;
}

/* --- tokens --- */

/* Returns the time in which BUCKETS earns the tokens of kind K for COST. */
static uint64_t price (const rate_buckets_t *buckets, const rate_cost_t *cost, int k)
{
    return buckets->rate[k] ? cost->of[k] * SEC / buckets->rate[k] : 0;
}

static uint64_t later (uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

bool rates_take (const rate_account_t *account, const rate_cost_t *cost, uint64_t now)
{
    for (size_t i = 0; i < account->n; i++)
        for (int k = 0; k < RATE_KINDS; k++) {
            const rate_buckets_t *buckets = account->buckets[i];
            uint64_t ns = price (buckets, cost, k);

            if (ns > 0 && later (buckets->full_at[k], now) + ns > now + BURST)
                return false;
        }
    rates_reserve (account, cost, now);
    return true;
}

uint64_t rates_reserve (const rate_account_t *account, const rate_cost_t *cost,
                        uint64_t now)
{
    uint64_t due = now;

    for (size_t i = 0; i < account->n; i++)
        for (int k = 0; k < RATE_KINDS; k++) {
            rate_buckets_t *buckets = account->buckets[i];
            uint64_t ns = price (buckets, cost, k);

            if (ns == 0)
                continue;
            if (buckets->full_at[k] > due + BURST)
                due = buckets->full_at[k] - BURST;
            buckets->full_at[k] = later (buckets->full_at[k], now) + ns;
        }
    return due;
}

void rates_refund (const rate_account_t *account, const rate_cost_t *cost)
{
    for (size_t i = 0; i < account->n; i++)
        for (int k = 0; k < RATE_KINDS; k++) {
            rate_buckets_t *buckets = account->buckets[i];
            uint64_t ns = price (buckets, cost, k);

            buckets->full_at[k] -= ns < buckets->full_at[k] ? ns : buckets->full_at[k];
        }
}
