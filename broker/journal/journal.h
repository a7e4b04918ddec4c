/* SPDX-License-Identifier: MPL-2.0 */
/* The replicated log: propose entries, hear which are committed. With one broker it is
 * a cluster of one voter on the same write-ahead log. The journal runs threads of its
 * own; journal_… may be called from any one thread at a time, callbacks run on the
 * journal's threads and must only hand over (no blocking, no call back into the
 * journal), but for `address` and the three about states.
 *
 * A broker is known by its name (configuration, key) and by the id of its disk: one
 * that has lost its data comes back with another id, is no voter until
 * journal_replace, and can break no promise of the one before. The first
 * configuration is written by the first broker of the list, once all of them have been
 * heard and none has ever had a log. */
#ifndef BROKER_JOURNAL_JOURNAL_H
#define BROKER_JOURNAL_JOURNAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

typedef struct journal journal_t;

#define JOURNAL_NAME    64 /* of a broker, with the NUL */
#define JOURNAL_MEMBERS 16
#define JOURNAL_VERSION 24 /* of a program, with the NUL */

enum journal_role { JOURNAL_FOLLOWER, JOURNAL_CANDIDATE, JOURNAL_LEADER };

/* When the leader may deliver an entry (doc/design/early-replies.md). An entry that is
 * delivered before its commit is tentative until it is settled, which means committed
 * and durable on this broker. */
enum journal_delivery {
    JOURNAL_COMMITTED, /* only after its commit */
    JOURNAL_PASSABLE,  /* also tentatively, if an early entry follows it */
    JOURNAL_EARLY,     /* as soon as a quorum plus one of the voters holds it */
};
#define JOURNAL_TENTATIVE_MAX 4096

typedef struct journal_entry {
    uint64_t index;
    uint64_t term;
    const void *data; /* borrowed during the callback */
    size_t len;
    uint64_t cookie; /* of the proposal when made here in this run, else 0 */
    enum journal_delivery delivery; /* JOURNAL_COMMITTED unless it is tentative */
} journal_entry_t;

typedef struct journal_events {
    /* Committed entries in order, each exactly once in a run, starting behind `applied`
     * of the config. A batch is what one fsync covered. It is tentative as a whole or
     * not at all. The journal fails with DFS_ESTALE if a tentative entry is replaced.
     */
    void (*committed) (const journal_entry_t *entries, size_t n, void *arg);
    /* The tentative entries up to INDEX are settled. */
    void (*settled) (uint64_t index, void *arg);
    /* Proposals that will never commit (lost leadership). */
    void (*dropped) (const uint64_t *cookies, size_t n, int code, void *arg);
    /* At each change of role, term or leader, whose name it is ("": not known). LEADER
     * only when an entry of TERM is committed and all up to it has been delivered. */
    void (*role) (enum journal_role role, uint64_t term, const char *leader, void *arg);
    /* Answer to journal_read_point: reads at INDEX or later are linearizable; code < 0
     * when that could not be confirmed. */
    void (*read_point) (uint64_t cookie, int code, uint64_t index, void *arg);
    /* A write or fsync failed: nothing more will be committed by this process. */
    void (*failed) (const dfs_error_t *err, void *arg);
    /* Answer to journal_transfer and journal_replace; TEXT says why CODE < 0. May be
     * NULL. */
    void (*answered) (uint64_t cookie, int code, const char *text, void *arg);
    /* Another set of voters is committed, or this broker's part in it; or another
     * broker has reported a new state hash, or a clock that was unknown. May be
     * NULL. */
    void (*members) (void *arg);
    void *arg;
} journal_events_t;

typedef struct journal_broker {
    const char *name;
    uint8_t key[32]; /* CURVE public key, with security */
} journal_broker_t;

/* A copy of the state machine that is to be verified. */
typedef struct journal_copy {
    const char *path;
    uint64_t index;
    bool own; /* this broker has made it */
    /* Gets the bytes of each read, and returns false to cancel. May be NULL. */
    bool (*progress) (size_t bytes, void *arg);
    void *arg;
} journal_copy_t;

/* How brokers reach each other; zeroed for a broker alone. */
typedef struct journal_peers {
    void *zmq;                          /* context (borrowed) */
    const struct sock_identity *secret; /* borrowed */
    struct zap *zap;                    /* borrowed; NULL without security */
    const char *bind;                   /* "*" or a numeric address */
    uint16_t port;                      /* 0: the kernel picks */
    const journal_broker_t *brokers;    /* all of them, this one too; copied */
    size_t n;
    /* Numeric address and port of broker NAME; asked when there is no connection, now
     * and then, on a thread that may wait. */
    int (*address) (const char *name, char *host, size_t cap, uint16_t *port, void *arg,
                    dfs_error_t *err);
    /* On a thread that may wait: writes the state machine as it is on disk, of *INDEX,
     * to the file PATH, durably. */
    int (*copy_state) (const char *path, uint64_t *index, void *arg, dfs_error_t *err);
    /* Likewise: refuses what take_state could not take, touching nothing. May be NULL.
     */
    int (*check_state) (const journal_copy_t *copy, void *arg, dfs_error_t *err);
    /* Likewise: replaces the state machine by the file PATH, of INDEX, durably; it is
     * the one before or this one whenever the process ends. `committed` goes on behind
     * INDEX. */
    int (*take_state) (const char *path, uint64_t index, void *arg, dfs_error_t *err);
    void *arg;
} journal_peers_t;

typedef struct journal_config {
    const char *dir;  /* marked data directory; the log is in DIR/journal */
    uint64_t applied; /* durable applied index of the namespace: replay starts behind */
    bool discarded;   /* the namespace is empty after damage, so a copy is fetched */
    uint64_t segment_size;  /* the largest; 0: 16 MiB */
    uint64_t applied_term;  /* of the entry APPLIED; 0: not known */
    uint64_t trailing;      /* entries kept before the oldest needed one; 0: 16384 */
    uint64_t log_bytes;     /* size limit, unless the state is larger; 0: 2 GiB */
    bool memory_durability; /* no fsync: only when asked for */
    uint64_t id;            /* of this broker's disk; 0: 1 */
    const char *name;       /* of this broker; NULL: "" */
    const char *version;    /* of its program; NULL: "" */
    uint8_t level;          /* highest that it knows (msgs/level.h); 0: 1 */
    unsigned election_ms;   /* 0: 300 */
    unsigned heartbeat_ms;  /* 0: 50 */
    unsigned hang_ms;       /* without an end of a write: stuck; 0: 5000 */
    size_t window_bytes;    /* delivered and not yet applied; 0: 64 MiB */
    journal_peers_t peers;
    journal_events_t events;
} journal_config_t;

/* Opens the log (recovers a torn tail, repairs damage, and fails with DFS_EDAMAGED if
 * that is impossible) and starts. Committed entries behind `applied` are
 * delivered before the role becomes leader. */
journal_t *journal_open (const journal_config_t *config, dfs_error_t *err);
/* Writes what was proposed, then stops. */
void journal_close (journal_t **self_p);

/* Makes a log in DIR, which has none, that begins behind INDEX: the state machine is
 * there already. Its one voter is the broker NAME, whose disk is ID. */
int journal_renew (const char *dir, const char *name, uint64_t id, uint64_t index,
                   dfs_error_t *err);

typedef struct journal_proposal {
    const void *data; /* copied */
    size_t len;       /* at most 1 MiB */
    uint64_t cookie;
    enum journal_delivery delivery;
} journal_proposal_t;

/* Proposes N entries as one batch, in order. DFS_EAGAIN when too much is in flight (64
 * MiB), DFS_ENOTLEADER. */
int journal_propose (journal_t *self, const journal_proposal_t *proposals, size_t n,
                     dfs_error_t *err);
void journal_read_point (journal_t *self, uint64_t cookie);
/* The namespace has INDEX on its own disk: the log may be trimmed up to it. No more is
 * delivered while 64 MiB are not known to be there. */
void journal_applied (journal_t *self, uint64_t index);
/* Keeps the entries after INDEX for the next minute at least, as far as the log's size
 * limits allow. UINT64_MAX stands for the index of a copy that is about to be made. */
void journal_retain (journal_t *self, uint64_t index);
/* Keeps the entries after INDEX until the next call, within the same limits. UINT64_MAX
 * keeps none. Nothing is trimmed before the first call of this or journal_applied. The
 * journal itself keeps the entries that other brokers need. The entries up to CLEARED
 * leave the disk as soon as no reader needs them. */
void journal_pin (journal_t *self, uint64_t index, uint64_t cleared);
/* Updates the size limits from the size of the state machine and from the free space.
 * Call it every few seconds, on any thread that may wait. */
void journal_measure (journal_t *self, uint64_t state_bytes);
/* Makes durable what was delivered, which it is already unless MEMORY_DURABILITY: to be
 * called, by any thread that may wait, before the namespace makes it so, for a log that
 * ends before its namespace is refused. */
int journal_sync (journal_t *self, dfs_error_t *err);

/* Calls EACH for the entries FROM to TO, which are applied, but for no more than MAX
 * bytes (one at least). Any thread that may wait. DFS_ENOENT: they are not kept. */
int journal_read (journal_t *self, uint64_t from, uint64_t to, size_t max,
                  void (*each) (const journal_entry_t *entry, void *arg), void *arg,
                  dfs_error_t *err);

/* The list of brokers was read again: names and keys. */
void journal_brokers (journal_t *self, const journal_broker_t *brokers, size_t n);
/* Port on which this broker hears the others, 0 when it is alone. */
uint16_t journal_port (const journal_t *self);
/* Returns true if another broker has rejected this broker's key in the last minute. */
bool journal_key_refused (const journal_t *self);

/* Hands leadership to broker NAME (NULL: whoever has most). Answered by `answered`. */
void journal_transfer (journal_t *self, const char *name, uint64_t cookie);
/* Exchanges the voter OLD for broker FRESH, which may have the same name (a broker that
 * has lost its data) and must have asked to join: it gets everything, becomes a voter,
 * then OLD leaves. Answered by `answered` when all that is committed; asked again, at
 * whoever leads then, it goes on where it was. OLD NULL: FRESH joins. FRESH NULL: OLD
 * leaves. */
void journal_replace (journal_t *self, const char *old, const char *fresh,
                      uint64_t cookie);

/* Why a broker does not come along, as it says itself. */
enum journal_trouble {
    JOURNAL_WELL,
    JOURNAL_STUCK,   /* the disk of its log is full or hangs */
    JOURNAL_REFUSES, /* a state that it needs; or it waits for entries that it lost */
    JOURNAL_HANGS,   /* its state machine does not go on */
    JOURNAL_FULL     /* its state machine has no room to grow */
};

/* What a broker says to the others of its state machine, twice a second. A new
 * hash is sent at once. */
typedef struct journal_word {
    uint64_t index;          /* of HASH; 0: none */
    uint8_t hash[16];        /* of the state machine after that entry */
    uint8_t level;           /* that it is at; 0: not known */
    bool unfit;              /* it is not to be believed: this broker does not lead */
    bool hangs;              /* nor while it does not go on */
    bool full;               /* no room: it leads only where nobody else has some */
    uint8_t master_key;      /* 7 bits, which only the reactor interprets */
    bool cannot_restart;     /* a file for the next start is missing or invalid */
    bool damage_repeats;     /* see incidents_repeated */
    bool recheck_stalled;    /* the check of those files hangs */
    bool lacks_cache;        /* its metadata on a rotating disk exceeds the cache */
    bool disk_low;           /* its journal or metadata disk is nearly full */
    bool locations_complete; /* all live workers have reported their replicas to it */
    bool locations_fail;     /* it cannot store its location table */
    bool relays_fail;        /* it cannot open new connections to the leader */
    uint32_t traffic_mbit;   /* on the busiest network interface of its host */
    uint16_t connectivity;   /* higher is better; 0: not known */
    uint32_t reads;          /* pieces that it has ordered from workers; wraps */
} journal_word_t;
/* Copied. An unfit broker, or one that hangs, hands the lead on as soon as there is
 * somebody to take it. */
void journal_say (journal_t *self, const journal_word_t *word);
/* Shows that the thread which serves clients is running. After the first call, several
 * seconds without another one have the same effect as journal_word_t.hangs. */
void journal_beat (journal_t *self);

enum journal_part { JOURNAL_JOINER, JOURNAL_STANDBY, JOURNAL_VOTER };

typedef struct journal_member {
    uint64_t id;
    char name[JOURNAL_NAME];
    enum journal_part part;
    bool self;
    bool connected;    /* something was heard within an election timeout */
    uint64_t match;    /* at the leader: what is known to be durable there */
    bool stalled;      /* at the leader: it lacks entries, and makes no progress */
    uint64_t heard_ns; /* since the last packet; UINT64_MAX: never */
    enum journal_trouble trouble;
    uint64_t copied;  /* grows while a state for it is made, sent or checked */
    uint64_t sent;    /* bytes of a state on its way there... */
    uint64_t to_send; /* ...of these; 0: none */
    journal_word_t word;
    uint32_t unconnected;          /* bit I: it has no TCP connection to members[I] */
    uint8_t level;                 /* highest that its program knows; 0: not heard */
    char version[JOURNAL_VERSION]; /* of its program; "": release 1, or not heard */
    bool clock_known;              /* it said so lately */
    int64_t clock_off_ns; /* its wall clock less this one's, when it was heard */
} journal_member_t;

typedef struct journal_stats {
    uint64_t term;
    uint64_t point; /* up to here the namespace replaces the log */
    uint64_t first_index;
    uint64_t last_index;
    uint64_t committed;
    uint64_t follower_reads; /* growth of the others' `reads` since the last election */
    enum journal_role role;
    char leader[JOURNAL_NAME]; /* name; "": not known */
    enum journal_part part;    /* of this broker */
    enum journal_trouble trouble;
    char why[256]; /* nothing begins, or this broker does not come along; "": it does */
    /* Voters and standbys of the present configuration, then those who ask to join. */
    size_t n_members;
    journal_member_t members[JOURNAL_MEMBERS];
} journal_stats_t;
void journal_stats (journal_t *self, journal_stats_t *out);
/* Returns true if M is another voter that is reachable and reports no fault. */
bool journal_can_succeed (const journal_member_t *m);
/* Another voter that is there and has no trouble: its id; 0: there is none. */
uint64_t journal_other_well (const journal_stats_t *stats);

/* Checks the small files and the next part of the log, as a recheck_f. Returns
 * RECHECK_RESTART if journal_open must repair them. One thread at a time may call it. */
int journal_recheck (journal_t *self, dfs_error_t *err);

#endif
