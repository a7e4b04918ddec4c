/* SPDX-License-Identifier: MPL-2.0 */
/* The driver's own state, for the files of which it is made: raft_start.c,
 * raft_driver.c (steps and what they order), raft_send.c (messages out), raft_reads.c
 * (read points), raft_members.c (changes of the brokers), raft_apply.c (what is
 * committed), raft_points.c (snapshots), raft_disk.c (a disk that does not go on). */
#ifndef BROKER_JOURNAL_RAFT_RAFT_PRIVATE_H
#define BROKER_JOURNAL_RAFT_RAFT_PRIVATE_H

#include "broker/journal/raft/raft_driver.h"
#include "broker/journal/raft/raft_guards.h"
#include "broker/journal/raft/raft_tail.h"
#include "broker/journal/raft/raft_wire.h"

#define PEERS_MAX  32
#define DEFERRED_MAX 64
#define READ_BYTES (1024u * 1024) /* from the log at once */

/* Entries sent and not yet confirmed. */
typedef struct raft_flight {
    uint64_t last; /* index of the last one */
    size_t bytes;
} raft_flight_t;

typedef struct raft_peer {
    uint64_t id;
    uint64_t sent;          /* number of the last packet */
    guard_peer_t in;        /* G1 */
    uint64_t pong;          /* last round of pings it answered in this term */
    bool fast;              /* it was part of the last majority of pongs */
    uint64_t received;      /* the index of its last receipt in this term */
    uint64_t arrived;       /* the index of its last successful result in this term */
    uint64_t offered;       /* the highest entry that was sent in this term */
    uint64_t ordered;       /* the last entry that no datagram may overtake */
    raft_flight_t *flights; /* in order */
    size_t n_flights;
    size_t flights_cap;
    size_t flying;      /* bytes of them */
    uint64_t flight_at; /* when the last one was sent */
    bool gap;           /* entries behind... */
    uint64_t gap_after; /* ...this one were not sent; the core counts them as sent */
    uint64_t accepted_at; /* when G1 last accepted a packet */
    struct {
        bool active;        /* it lacks entries that it had confirmed */
        uint64_t has;       /* the index that it has confirmed since */
        uint64_t prev, end; /* of the packet in flight */
        uint64_t due;       /* when that packet counts as lost */
    } resend;
} raft_peer_t;

/* A proposal made here. */
typedef struct raft_cookie {
    uint64_t index;
    uint64_t term;
    uint64_t cookie;
    size_t weight;
    uint64_t proposed; /* when */
    uint64_t at;       /* the same on the driver's clock */
    enum journal_delivery delivery;
} raft_cookie_t;

/* Entries that were delivered and are not known to be applied. */
typedef struct raft_handed {
    uint64_t last; /* index of the last one */
    size_t bytes;
} raft_handed_t;

/* What a proposal, or an entry that is delivered, costs beside its data. */
#define PROPOSAL_OVERHEAD 64

typedef struct raft_read {
    uint64_t cookie;
    uint64_t index;
    uint64_t round; /* of pings that was sent after it came */
    uint64_t from;  /* the follower that asked, with COOKIE as its round; or 0 */
    uint64_t since; /* when it came */
} raft_read_t;

struct raft_driver {
    raft_driver_config_t config;
    char address[WIRE_ADDRESS_MAX + 1];
    struct raft r;
    bool running; /* r is initialised */
    dfs_error_t failed;
    raft_tail_t tail;
    guard_writes_t writes;
    raft_point_t point;   /* last snapshot */
    raft_point_t pending; /* being installed */
    uint64_t installed;   /* the index of the last snapshot that was installed */
    uint64_t late_until;  /* see driver_ignores_snapshot; 0: no packet has followed */
    uint64_t conf_index;  /* of the last committed configuration, which is... */
    size_t conf_len;
    uint8_t conf[POINT_CONF_MAX];
    uint64_t applied;   /* delivered up to */
    uint64_t seen;      /* committed and durable entries looked at up to */
    uint64_t tentative; /* the last delivered entry if it is not settled, or 0 */
    uint64_t early;     /* the last JOURNAL_EARLY proposal of this term */
    uint64_t lead_term; /* this term began with our barrier at... */
    uint64_t lead_index;
    uint64_t founding; /* of the log, or of the leader that a newcomer follows */
    uint64_t heard;    /* when the leader was last heard, ms */
    bool vote_wanted;  /* a candidate has asked since then */
    entry_id_t floor;
    uint64_t delivered_at; /* when committed entries were last delivered */
    bool fits_datagram;    /* see raft_driver_fits_datagram */
    bool advancing;
    bool abstains;          /* never asks for votes */
    bool mute;              /* the step's messages are not sent */
    enum journal_role role; /* as reported */
    uint64_t role_term;
    uint64_t role_leader;
    raft_peer_t peers[PEERS_MAX];
    size_t n_peers;
    raft_cookie_t *cookies; /* in order of index, those from first_cookie on */
    size_t first_cookie;
    size_t n_cookies; /* end */
    size_t in_flight; /* their weight */
    size_t cookies_cap;
    raft_read_t *reads;
    size_t n_reads;
    size_t reads_cap;
    raft_read_t deferred[DEFERRED_MAX]; /* of followers, until their index commits */
    size_t n_deferred;
    uint64_t round;
    uint64_t round_due;      /* when the last round must be repeated */
    bool round_repeated;     /* the last round repeats a late one */
    uint64_t full_round_due; /* when all voters are next pinged */
    uint64_t asked;          /* as a follower: the round of the last WIRE_READ */
    wire_ping_t read_index;  /* the last reply to one */
    raft_handed_t *handed; /* in order, those from first_handed on */
    size_t first_handed;
    size_t n_handed; /* end */
    size_t handed_cap;
    size_t handed_bytes;
    size_t step_left;    /* of what may be delivered at... */
    uint64_t step_at;    /* ...this time */
    bool more;           /* there is something left */
    raft_point_t saving; /* own snapshot on its way to the disk; index 0: none */
    uint64_t disk_at;    /* when a write last ended, or began with none before it */
    uint64_t no_room_at; /* since when there is no room for any; 0: there is */
    uint64_t handed_on;  /* when the lead was last handed on for that */
    bool stuck;
};

/* Marks what the library must not free. */
extern char raft_borrowed[16];

raft_peer_t *driver_peer (raft_driver_t *self, uint64_t id);
int driver_fail (raft_driver_t *self, int code, const char *fmt, ...)
    __attribute__ ((format (printf, 3, 4)));
/* Steps the core and carries out what it orders. Returns what raft_step did. */
int driver_step (raft_driver_t *self, struct raft_event *event,
                 const struct raft_message *m);
/* Starts the core on what is durable, the log being FIRST to LAST. */
int driver_start (raft_driver_t *self, uint64_t first, uint64_t last, uint64_t term,
                  uint64_t voted_for, uint64_t now);
/* Adds the stored entries from FIRST on to the log of a core that has just started. */
void driver_extend_trail (raft_driver_t *self, uint64_t first);
/* Term of the entry at INDEX, 0 when it is not known. */
uint64_t driver_term_of (raft_driver_t *self, uint64_t index);

/* Drops the floor if the durable log has reached it. */
void driver_floor_update (raft_driver_t *self);
/* Changes a vote request M from below the floor so that the library refuses it. */
void driver_floor_vote (raft_driver_t *self, struct raft_message *m);

/* Delivers what is committed and durable here; begins a leader's term. */
void driver_advance (raft_driver_t *self);
/* raft_receipts.c. Sends a receipt to LEADER, whose entries have just been processed.
 */
void driver_receipt_send (raft_driver_t *self, uint64_t leader);
void driver_receipt_take (raft_driver_t *self, uint64_t now, raft_peer_t *peer,
                          const wire_ping_t *receipt);
/* Returns the last entry that a quorum plus one of the voters holds, or 0. */
uint64_t driver_held (raft_driver_t *self);
/* Returns the proposal of the entry INDEX in the current term, or NULL. */
const raft_cookie_t *driver_proposal (const raft_driver_t *self, uint64_t index);
/* Returns the index up to which the entries up to HELD may be delivered tentatively. */
uint64_t driver_early_end (const raft_driver_t *self, uint64_t held);
/* Fails the driver if the log is replaced from INDEX on, and tentative entries with it.
 */
int driver_keep_tentative (raft_driver_t *self, uint64_t index);

/* Proposals from INDEX on will not commit. */
void driver_drop_cookies (raft_driver_t *self, uint64_t index, int code);
/* Nothing that was delivered waits to be applied any more, up to INDEX. */
void driver_forget_handed (raft_driver_t *self, uint64_t index);

/* Returns true if the InstallSnapshot M may have been sent before the leader knew that
 * this broker has installed an earlier snapshot. */
bool driver_ignores_snapshot (raft_driver_t *self, uint64_t now,
                              const struct raft_install_snapshot *m);

void driver_send_message (raft_driver_t *self, const struct raft_message *m);
/* What RESULT says of the entries on their way to its sender. */
void driver_landed (raft_driver_t *self, uint64_t from,
                    const struct raft_append_entries_result *result);
/* Resends entries that the sender of RESULT had confirmed and has lost. */
void driver_resend (raft_driver_t *self, uint64_t now, uint64_t from,
                    const struct raft_append_entries_result *result);
/* Nothing is on its way any more. */
void driver_ground (raft_driver_t *self);
void driver_send_ping (raft_driver_t *self, uint64_t to, unsigned kind, uint64_t term,
                       uint64_t round);

void driver_reads_pong (raft_driver_t *self, uint64_t now, raft_peer_t *peer,
                        const wire_ping_t *pong);
void driver_reads_tick (raft_driver_t *self, uint64_t now);
void driver_reads_drop (raft_driver_t *self);
void driver_reads_add (raft_driver_t *self, raft_read_t read);
/* Records that a round was sent at NOW, and plans its repetition. */
void driver_reads_sent (raft_driver_t *self, uint64_t now, bool repeated);
/* Handles a follower's WIRE_READ. */
void driver_reads_request (raft_driver_t *self, uint64_t now, uint64_t from,
                           const wire_ping_t *request);
/* Sends the deferred read indexes that are committed by now. */
void driver_reads_committed (raft_driver_t *self);
/* Sends a WIRE_READ_INDEX or a WIRE_RECEIPT. */
void driver_send_index (raft_driver_t *self, uint64_t to, unsigned kind, uint64_t round,
                        uint64_t index);

/* The reads of a follower (raft_follower_reads.c). driver_follower_read returns false
 * if there is no leader to ask. */
bool driver_follower_read (raft_driver_t *self, uint64_t now, uint64_t cookie);
void driver_follower_reply (raft_driver_t *self, uint64_t now, const wire_ping_t *reply);
void driver_follower_tick (raft_driver_t *self, uint64_t now);
/* Commits up to the last read index, if the log is durable that far. */
void driver_follower_commit (raft_driver_t *self, uint64_t now);

#endif
