/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/session/leader.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/clock.h"
#include "common/memory.h"
#include "common/net/resolve.h"
#include "common/net/tcp_probe.h"
#include "common/units.h"
#include "msgs/auth/broker_list.h"

#define RELOAD_INTERVAL (2 * SEC)

#define SILENCE    (1 * SEC) /* so long one that gave no answer is not asked again */
#define WHY_MAX    124
#define DOUBTS     3 /* failed handshakes in a row that mean a wrong key */
#define PROBE_MS   50
#define LOOKUP_MS  5 /* for the name of a broker that is probed */

typedef struct attempt {
    char why[WHY_MAX];
    uint64_t silent_at; /* 0: it answered last */
    unsigned doubts;    /* failed handshakes in a row */
    bool right;         /* a handshake has succeeded */
    uint64_t missed_at; /* see leader_missed; 0: not in this search */
    bool scouted;       /* in this search */
} attempt_t;

struct leader {
    const cluster_t *cluster;
    broker_list_t brokers;
    bool fixed;          /* the list never changes */
    attempt_t *attempts; /* one for each broker */
    size_t current;
    char picked[64]; /* the name of the broker that was picked last */
    size_t failures; /* since the last announcement or reload */
    uint64_t loaded_at;
    size_t hints;         /* followed since the last Welcome or the last full round */
    size_t untried;       /* attempts that remain of a round which ignores hints */
    size_t refusals;      /* of our key, by any, in a row */
};

/* Starts over after a change of the list, at the broker that was picked last. */
static void reset_attempts (leader_t *self)
{
    free (self->attempts);
    self->attempts = memory_zalloc ((self->brokers.n + 1) * sizeof *self->attempts);
    self->current = 0;
    leader_hint (self, self->picked);
}

leader_t *leader_new (const cluster_t *cluster, const char *only)
{
    leader_t *self = memory_zalloc (sizeof *self);

    self->cluster = cluster;
    self->loaded_at = clock_mono ();
    broker_list_load (&self->brokers, cluster);
    for (size_t i = 0; only && i < self->brokers.n; i++)
        if (strcmp (self->brokers.all[i].name, only) == 0) {
            self->brokers.all[0] = self->brokers.all[i];
            self->brokers.n = 1;
            self->fixed = true;
        }
    reset_attempts (self);
    return self;
}

void leader_destroy (leader_t **self_p)
{
    if (*self_p) {
        broker_list_clear (&(*self_p)->brokers);
        free ((*self_p)->attempts);
    }
    free (*self_p);
    *self_p = NULL;
}

void leader_learn (leader_t *self, const Dfs__BrokerList *announced)
{
    self->failures = 0;
    if (!self->fixed && broker_list_learn (&self->brokers, self->cluster, announced))
        reset_attempts (self);
}

/* A handle that was idle has missed the announcements, and all of its brokers may be
 * gone. Meanwhile, a deployment or another process may have updated the files. */
static void reload (leader_t *self)
{
    cluster_t *cluster = cluster_load_client (self->cluster->path, NULL);

    self->failures = 0;
    self->loaded_at = clock_mono ();
    if (cluster && memcmp (cluster->id, self->cluster->id, sizeof cluster->id) == 0 &&
        broker_list_load (&self->brokers, cluster))
        reset_attempts (self);
    cluster_destroy (&cluster);
}

int leader_pick (leader_t *self, leader_address_t *address, dfs_error_t *err)
{
    address->cause[0] = 0;
    if (self->brokers.n == 0)
        return fail (err, DFS_ECONFIG, "%s lists no brokers", self->cluster->path);
    if (!self->fixed && self->failures >= self->brokers.n &&
        clock_mono () - self->loaded_at > RELOAD_INTERVAL)
        reload (self);
    listed_broker_t *listed = &self->brokers.all[self->current];
    const cluster_node_t node = broker_list_node (listed), *broker = &node;
    memcpy (self->picked, listed->name, sizeof self->picked);
    address->name = self->picked;
    int rc = cluster_broker_port (self->cluster, broker, 0, &address->port, err);
    if (rc < 0) {
        dfs_error_t why = *err; /* names it */
        if (rc == DFS_EUNAVAIL)
            strcpy (address->cause, "is not running");
        return fail (err, rc, "broker %.400s", why.text);
    }
    rc = resolve_peer (broker->host, address->port, address->host, sizeof address->host,
                       RESOLVE_BRIEF_MS, err);
    if (rc < 0) {
        snprintf (address->cause, sizeof address->cause, "%.99s", err->text);
        return wrap (err, "broker %s", broker->name);
    }
    return broker_list_key (listed, self->cluster, address->key, err);
}

static bool is_silent (const leader_t *self, size_t i)
{
    return self->attempts[i].silent_at &&
           clock_mono () - self->attempts[i].silent_at < SILENCE;
}

void leader_failed (leader_t *self, const char *why, bool silent)
{
    size_t n = self->brokers.n;

    if (n == 0)
        return;
    self->failures++;
    self->untried -= self->untried > 0;
    size_t len = strcspn (why, "(");
    while (len > 0 && why[len - 1] == ' ')
        len--;
    snprintf (self->attempts[self->current].why, WHY_MAX, "%.*s", (int)len, why);
    self->attempts[self->current].silent_at = silent ? clock_mono () : 0;
    for (size_t i = 0; i < n; i++) {
        self->current = (self->current + 1) % n;
        if (!is_silent (self, self->current))
            return;
    }
}

bool leader_key (leader_t *self, enum leader_key key)
{
    size_t n = self->brokers.n, wrong = 0;

    if (key == LEADER_KEY_REFUSED)
        return ++self->refusals >= DOUBTS * n;
    if (key == LEADER_KEY_DOUBTFUL)
        self->attempts[self->current].doubts++;
    else
        self->attempts[self->current].doubts = 0;
    if (key == LEADER_KEY_RIGHT) {
        self->attempts[self->current].right = true;
        self->refusals = 0;
    }
    for (size_t i = 0; i < n; i++)
        wrong += self->attempts[i].doubts >= DOUBTS && !self->attempts[i].right;
    return n > 0 && wrong == n;
}

int leader_hint (leader_t *self, const char *name)
{
    for (size_t i = 0; i < self->brokers.n; i++)
        if (strcmp (self->brokers.all[i].name, name) == 0 && i != self->current &&
            !is_silent (self, i)) {
            self->current = i;
            return 1;
        }
    return 0;
}

void leader_redirect (leader_t *self, const char *name)
{
    if (self->untried > 0 || !leader_hint (self, name) ||
        ++self->hints < self->brokers.n)
        return;
    self->hints = 0;
    self->untried = self->brokers.n;
}

void leader_missed (leader_t *self)
{
    self->attempts[self->current].missed_at = clock_mono ();
}

size_t leader_unreachable (leader_t *self, char *names[LEADER_SCOUTED_MAX])
{
    const uint64_t now = clock_mono ();
    size_t n = 0;

    for (size_t i = 0; i < self->brokers.n && n < LEADER_SCOUTED_MAX; i++)
        if (self->attempts[i].missed_at && now - self->attempts[i].missed_at < SILENCE)
            names[n++] = self->brokers.all[i].name;
    return n;
}

/* Leaves ADDRESS empty, which makes the probe fail, if the broker has none. */
static tcp_target_t probe_target (leader_t *self, size_t i, char address[64])
{
    const cluster_node_t node = broker_list_node (&self->brokers.all[i]);
    tcp_target_t target = {.address = address};
    dfs_error_t err;

    if (cluster_broker_port (self->cluster, &node, 0, &target.port, &err) < 0 ||
        resolve_peer (node.host, target.port, address, 64, LOOKUP_MS, &err) < 0)
        address[0] = 0;
    return target;
}

const char *leader_scout (leader_t *self)
{
    const size_t n = MIN (self->brokers.n, LEADER_SCOUTED_MAX);
    char addresses[LEADER_SCOUTED_MAX][64];
    tcp_target_t targets[LEADER_SCOUTED_MAX] = {0};

    if (self->attempts[self->current].scouted)
        return NULL;
    self->attempts[self->current].scouted = true;
    for (size_t i = 0; i < n; i++)
        targets[i] =
            probe_target (self, (self->current + i) % self->brokers.n, addresses[i]);
    tcp_probe_all (targets, n, PROBE_MS, NULL);
    for (size_t i = 1; i < n && targets[0].result == TCP_PORT_UNREACHABLE; i++)
        if (targets[i].result == TCP_PORT_OPEN)
            return self->brokers.all[(self->current + i) % self->brokers.n].name;
    return NULL;
}

bool leader_reaches (leader_t *self, const char *name)
{
    char address[64];

    for (size_t i = 0; i < self->brokers.n; i++)
        if (strcmp (self->brokers.all[i].name, name) == 0) {
            const tcp_target_t target = probe_target (self, i, address);

            return tcp_probe (address, target.port, PROBE_MS) == TCP_PORT_OPEN;
        }
    return false;
}

void leader_answered (leader_t *self)
{
    self->hints = self->untried = 0;
    for (size_t i = 0; i < self->brokers.n; i++) {
        self->attempts[i].scouted = false;
        self->attempts[i].missed_at = 0;
    }
}

size_t leader_brokers (const leader_t *self)
{
    return self->brokers.n;
}

void leader_why (const leader_t *self, char *text, size_t cap)
{
    size_t len = 0;

    text[0] = 0;
    for (size_t i = 0; i < self->brokers.n && len < cap; i++) {
        const char *why = self->attempts[i].why;
        int n = snprintf (text + len, cap - len, "%s%s: %s", i ? "; " : "",
                          self->brokers.all[i].name, why[0] ? why : "not tried yet");
        len += n > 0 ? (size_t)n : 0;
    }
}
