/* SPDX-License-Identifier: MPL-2.0 */
#include "t/unit/broker/state/groups_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/memory.h"
#include "common/rng.h"

const uint8_t fixture_store[16] = "store";

void fixture_open (groups_fixture_t *self)
{
    self->tables = (tables_t){.ns = self->ns->ns,
                              .locations = locations_open (self->ns->dir, NULL)};
    assert_non_null (self->tables.locations);
    groups_attach (&self->tables);
}

int groups_setup (void **state)
{
    groups_fixture_t *self = memory_zalloc (sizeof *self);

    ns_setup (state);
    self->ns = *state;
    self->facts = lookup_facts (&self->tables);
    snprintf (self->file, sizeof self->file, "%s/locations/data.mdb", self->ns->dir);
    fixture_open (self);
    fixture_recount (self, 1);
    *state = self;
    return 0;
}

int groups_teardown (void **state)
{
    groups_fixture_t *self = *state;

    locations_close (&self->tables.locations);
    *state = self->ns;
    free (self);
    return ns_teardown (state);
}

copykey_t fixture_key (uint64_t n)
{
    copykey_t key = {0};
    rng_t rng;

    rng_seed (&rng, n);
    for (size_t at = 0; at < sizeof key.digest; at += 8)
        put_be64 (key.digest + at, rng_next (&rng));
    return key;
}

int fixture_report (groups_fixture_t *self, uint32_t worker, int kind, copykey_t key,
                    uint64_t birth)
{
    const core_change_t change = {
        .kind = kind,
        .key = key,
        .birth = birth,
        .length = FIXTURE_LENGTH,
        .stripe = {.id = key.part ? 1 + birth % 2 : 0,
                   .length = key.part ? STRIPE_BYTES_MIN : 0}};
    event_changes_t report = {
        .worker = worker, .incarnation = 1, .items = &change, .n = 1};
    uint64_t mark;

    memcpy (report.store, fixture_store, sizeof report.store);
    locations_mark (self->tables.locations, worker, fixture_store, 1, &mark);
    report.first_seq = mark + 1;
    return self->facts.apply (self->facts.arg, &report, &mark);
}

void fixture_fill (groups_fixture_t *self, uint64_t from, uint64_t to,
                   uint32_t replicas)
{
    /* Clients place chunks in batches, whose replicas have the same birth. */
    for (uint64_t i = from; i < to; i++)
        for (uint32_t worker = 1; worker <= replicas; worker++)
            assert_ok (fixture_report (self, worker, CHANGE_STORED, fixture_key (i),
                                       1000000 + i / 256));
}

void fixture_recount (groups_fixture_t *self, uint64_t now)
{
    while (groups_recount_due (&self->tables, now))
        groups_recount (&self->tables, now);
}

static void print_fault (const char *text, void *arg)
{
    (void)arg;
    print_message ("# %s\n", text);
}

int fixture_faults (groups_fixture_t *self)
{
    dfs_error_t err;

    return groups_check (&self->tables, print_fault, NULL, &err);
}

uint64_t fixture_chunks (groups_fixture_t *self)
{
    core_group_t group = {0};
    uint64_t chunks = 0;

    while (self->facts.group (self->facts.arg, group.id + 1, &group) > 0)
        chunks += group.chunks;
    return chunks;
}
