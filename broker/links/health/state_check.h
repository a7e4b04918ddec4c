/* SPDX-License-Identifier: MPL-2.0 */
/* Checks that the brokers agree on the namespace and on the time. The leader regularly
 * writes its namespace hash into the log, and every broker compares it with its own. If
 * there are several voters, a broker whose namespace is corrupt or is outvoted is
 * *unfit*: it neither leads nor serves requests. The same votes confirm the deletions
 * of the core. Only the reactor thread uses this module. */
#ifndef BROKER_LINKS_HEALTH_STATE_CHECK_H
#define BROKER_LINKS_HEALTH_STATE_CHECK_H

#include "broker/links/context.h"
#include "broker/links/health/hash_votes.h"
#include "common/net/traffic.h"

typedef struct state_check {
    hash_votes_t votes;
    traffic_t traffic;
    uint8_t hash[16];        /* hash of the namespace after `index` */
    uint64_t index;          /* last applied entry */
    uint64_t proposed_at;    /* monotonic time of the last proposal of a hash */
    bool cannot_restart;     /* as last published */
    bool damage_repeats;     /* likewise */
    bool recheck_stalled;    /* likewise */
    bool disk_low;           /* likewise */
    bool lacks_cache;        /* likewise */
    bool locations_complete; /* likewise; see location_check.h */
    bool locations_fail;     /* likewise */
    uint64_t handover_at;    /* earliest time of that module's next handover */
    bool diverged;           /* a majority has a different namespace */
    uint64_t wanted;         /* the core awaits the confirmation of this entry */
    uint64_t reported;       /* the confirmation that it has received since */
    uint64_t reads; /* pieces that this broker has ordered, as last published */
    /* The state of connectivity.c. The times are monotonic. */
    uint16_t connectivity;      /* this broker's rating */
    bool relays_fail;           /* as last published */
    uint64_t best_connected_at; /* when there was last no reason for a handover */
    uint64_t network_handover_at, network_pause;
} state_check_t;

/* Passes this broker's latest hash, format level and health to the journal, which sends
 * them to the other brokers. */
void state_check_publish (links_t *links);
/* Records the hash after a batch of applied entries, and compares any hash that the
 * batch carried. */
void state_check_applied (links_t *links, const mail_applied_t *mail);
void state_check_disk_result (links_t *links, const mail_checked_t *mail);
/* Judges this broker's namespace by the latest hashes of the other voters. */
void state_check_count_votes (links_t *links);
/* Sends EVENT_CONFIRMED to the core whenever a majority confirms this broker's state,
 * until that covers the entry INDEX. A single voter is its own majority. */
void state_check_confirm (links_t *links, uint64_t index);
/* Makes a leader write an entry, so that the journal notices if its disk hangs. */
void state_check_probe_log (links_t *links);
/* Compares this broker's clock with the clocks of the other voters. */
void state_check_compare_clocks (links_t *links);
/* Compares clocks and hashes with the other voters. On the leader, it also proposes the
 * current hash when that is due. The reactor calls this function once a second. */
void state_check_tick (links_t *links);
/* Returns a status note if the namespace of broker M is corrupt or differs, or NULL. */
char *state_check_broker_note (const links_t *links, const journal_member_t *m);

#endif
