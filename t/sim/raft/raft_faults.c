/* SPDX-License-Identifier: MPL-2.0 */
/* What goes wrong, and how brokers that have lost their data are replaced. */
#include <stdio.h>
#include <string.h>

#include "t/sim/raft/raft_world_private.h"

static void cut_links (void)
{
    unsigned n = world.config->brokers;
    memset (world.cut, 0, sizeof world.cut);
    unsigned side = between (1, (1u << n) - 2);
    bool one_way = chance (200);
    world.count->cuts++;
    world.count->one_way += one_way;
    for (unsigned i = 1; i <= n; i++)
        for (unsigned k = 1; k <= n; k++) {
            bool a = side >> (i - 1) & 1, c = side >> (k - 1) & 1;
            world.cut[i][k] = a != c && (!one_way || a);
        }
}

/* --- lost data --- */

/* No more than one at a time, and only while there is one to take its place. */
static bool may_lose (const broker_t *b)
{
    if (!world.config->replace || world.lost || !b->member || b->lost ||
        world.fresh > world.config->brokers)
        return false;
    for (unsigned i = 1; i <= world.config->brokers; i++)
        if (has_flipped (&world.brokers[i]))
            return false;
    return true;
}

void lose (broker_t *b)
{
    world.count->lost_brokers++;
    b->lost = true;
    world.lost = (unsigned)b->id;
}

/* A record that was durable cannot be read any more; nobody knows yet. */
static void flip (broker_t *b)
{
    if (b->n < 30)
        return;
    b->log[rng_below (&world.rng, b->n - 20)].flipped = true;
    world.count->flips++;
}

static const raft_server_info_t *server_of (const raft_server_info_t *s, size_t n,
                                            uint64_t id)
{
    for (size_t i = 0; i < n; i++)
        if (s[i].id == id)
            return &s[i];
    return NULL;
}

/* One step: the fresh one joins, becomes a voter, the lost one leaves. */
void exchange (broker_t *b)
{
    raft_server_info_t s[BROKERS];
    size_t n = raft_driver_servers (b->driver, s, BROKERS);
    const raft_server_info_t *fresh = server_of (s, n, world.fresh);
    uint64_t id = world.fresh, last = raft_driver_last (b->driver);
    enum raft_member role = MEMBER_STANDBY;
    char address[32];
    if (raft_driver_changing (b->driver) || !raft_driver_leads (b->driver))
        return;
    if (fresh && fresh->role != MEMBER_VOTER) {
        role = MEMBER_VOTER;
        if (fresh->match + 100 >= last && world.now > world.held_at + 1500) {
            world.held_at = world.now;
            world.hold_until = world.now + 300;
        }
    } else if (fresh && server_of (s, n, world.lost)) {
        id = world.lost;
        role = MEMBER_GONE;
    } else if (fresh) {
        world.brokers[world.lost].member = false;
        world.brokers[world.fresh++].member = true;
        world.lost = 0;
        world.hold_until = 0;
        world.count->replaced_brokers++;
        return;
    }
    snprintf (address, sizeof address, "broker-%" PRIu64, id);
    raft_driver_change (b->driver, time_of (b), id, address, role, NULL);
}

/* --- logs that are repaired --- */

void keep_witness (broker_t *b)
{
    raft_driver_members (b->driver, b->members.conf_index, &b->members);
    if (!raft_driver_floor (b->driver).term)
        b->floor = (entry_id_t){0};
    for (unsigned i = 1; i <= world.config->brokers; i++) {
        const raft_driver_t *peer = world.brokers[i].driver;
        if (peer && !world.cut[i][b->id])
            raft_driver_peer_ends (b->driver, i, raft_driver_term (peer),
                                   raft_driver_last (peer));
    }
}

/* Every broker may lose applied entries, but only a minority at a time loses others. */
void damage_log (broker_t *b)
{
    const stored_t *base = entry_of (b, b->saved_applied);
    unsigned others = 0;

    if (!world.config->damage || !base || !b->members.conf_len || !chance (700))
        return;
    for (unsigned i = 1; i <= world.config->brokers; i++)
        others += i != b->id && world.brokers[i].floor.term;
    const entry_id_t end = {entry_of (b, last_of (b))->term, last_of (b)};
    b->point = b->members;
    b->point.index = b->saved_applied;
    b->point.term = base->term;
    trim_log (b, b->saved_applied);
    world.count->repairs++;
    if (!b->n || others >= world.config->voters / 2)
        return;
    cut_log (b, b->first + rng_below (&world.rng, b->n));
    if (entry_id_before (b->had, end))
        b->had = end;
    if (entry_id_before (b->floor, end))
        b->floor = chance (200) ? (entry_id_t){b->term, UINT64_MAX} : end;
    world.count->floors++;
}

/* --- disks that return to an earlier state --- */

void copy_disk (broker_t *to, const broker_t *from)
{
    cut_log (to, 0);
    to->first = from->first;
    store (to, from->first, from->log, from->n);
    to->boot = from->boot;
    to->term = from->term;
    to->vote = from->vote;
    to->point = from->point;
    to->saved_applied = from->saved_applied;
    to->saved_hash = from->saved_hash;
}

void roll_back (void)
{
    broker_t *b;
    do
        b = &world.brokers[between (1, world.config->brokers)];
    while (raft_driver_role (b->driver) == JOURNAL_LEADER);
    crash (b);
    b->rolls_back = true;
    b->applied = 0;
    later (between (200, 600), RESTART, b);
}

/* --- all the rest --- */

/* A disk, a clock or a whole process; false: this world has no such faults. */
static bool more_faults (broker_t *b)
{
    const world_config_t *c = world.config;
    switch (between (0, 5)) {
    case 0:
        if (!c->disks)
            return false;
        b->full_until = world.now + between (100, 5000);
        world.count->fulls++;
        return true;
    case 1:
        if (!c->clocks)
            return false;
        b->skew += between (10, 8000);
        world.count->jumps++;
        return true;
    case 2:
        if (!c->clocks || !b->up)
            return false;
        b->paused_until = world.now + between (50, 4000);
        world.count->pauses++;
        return true;
    case 3:
        if (!may_lose (b))
            return false;
        flip (b);
        return true;
    case 4:
        if (!may_lose (b) || !b->up)
            return false;
        crash (b); /* its disk is another one */
        lose (b);
        return true;
    default:
        if (!c->disks)
            return false;
        b->hangs_until = world.now + between (100, 5000);
        world.count->stands++;
        return true;
    }
}

static void usual_fault (broker_t *b)
{
    unsigned kind = between (0, 9);
    if (kind <= 3 && b->up) {
        crash (b);
        later (between (5, 2500), RESTART, b);
    } else if (kind <= 6 && world.config->brokers > 1) {
        cut_links ();
    } else if (kind <= 8) {
        memset (world.cut, 0, sizeof world.cut);
    } else if (b->up && raft_driver_role (b->driver) == JOURNAL_LEADER) {
        world.count->transfers++;
        raft_driver_transfer (b->driver, time_of (b), 0, NULL);
    }
}

void fault (void)
{
    if (!world.faulty)
        return;
    broker_t *b = &world.brokers[between (1, world.config->brokers)];
    if (world.config->rollback)
        copy_disk (&world.copies[b->id], b);
    if (!chance (400) || !more_faults (b))
        usual_fault (b);
    later (between (50, 1200), FAULT, NULL);
}
