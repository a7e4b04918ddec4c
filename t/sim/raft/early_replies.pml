/* SPDX-License-Identifier: MPL-2.0 */
/* A spin model of Raft with early replies (doc/design/early-replies.md).
 *
 * The model watches one arbitrary entry. If that entry got an early reply, and at most
 * TOLERATED brokers have forgotten it, every leader of a later term must have it.
 *
 * A sent message can arrive at any later time, several times or never, which covers all
 * partitions. Any broker can reboot at any step, and keeps its term, its vote and the
 * synced part of its log. The model has no snapshots or membership changes, which
 * raft_sim covers with the real code. */

#ifndef BROKERS
#define BROKERS 3
#endif
#ifndef TERMS
#define TERMS 3 /* at most 7 */
#endif
#ifndef ENTRIES
#define ENTRIES 2 /* at most 3 */
#endif
#define QUORUM (BROKERS / 2 + 1)

/* The planted faults change one of these three definitions. */
#ifndef HOLDERS
#define HOLDERS (QUORUM + 1)
#endif
#ifndef TOLERATED
#define TOLERATED 1
#endif
#ifndef VOTING_LOG
#define VOTING_LOG memory
#endif

/* A log is a number whose octal digits are the terms of its entries. */
#define PREFIX(log, n)  ((log) & ((1 << 3 * (n)) - 1))
#define TERM_AT(log, i) (((log) << 3 >> 3 * (i)) & 7)
#define LENGTH(log)     (((log) > 0) + ((log) > 7) + ((log) > 63))
#define RANK(log)       (4 * TERM_AT(log, LENGTH(log)) + LENGTH(log))
#define HAS_ENTRY(log)  (TERM_AT(log, entry_index) == entry_term)
#define COUNT(set)      ((set & 1) + (set >> 1 & 1) + (set >> 2 & 1) + (set >> 3 & 1) + (set >> 4 & 1))
#define LEADS(id)       (votes[id] == QUORUM)

byte term[BROKERS];
bool voted[BROKERS];
byte votes[BROKERS]; /* 0 for a follower */
short memory[BROKERS], disk[BROKERS];
short sent[TERMS + 1]; /* the log that the leader of each term has sent */

byte entry_term, entry_index;
byte receipts, forgotten; /* sets of brokers */
bool missing;             /* a later leader lacks the entry */

inline enter_term(new_term) {
    if
    :: new_term > term[id] -> term[id] = new_term; voted[id] = false; votes[id] = 0
    :: else
    fi
}

/* Receipts count only in the entry's own term. The leader sends one to itself. */
inline send_receipt() {
    receipts = receipts | (term[id] == entry_term && HAS_ENTRY(memory[id])) << id
}

inline vote() {
    select(peer : 0 .. BROKERS - 1);
    if
    :: votes[peer] > 0 && !LEADS(peer) && RANK(memory[peer]) >= RANK(VOTING_LOG[id]) &&
       (term[peer] > term[id] || term[peer] == term[id] && !voted[id]) ->
        enter_term(term[peer]);
        voted[id] = true;
        votes[peer]++;
        missing = missing || LEADS(peer) && term[peer] > entry_term && !HAS_ENTRY(memory[peer])
    :: else
    fi
}

/* The sender may have crashed or been deposed since. */
inline receive_entries() {
    select(peer : 1 .. TERMS - 1);
    select(count : 1 .. ENTRIES);
    if
    :: peer >= term[id] && count <= LENGTH(sent[peer]) && !(peer == term[id] && LEADS(id)) ->
        enter_term(peer);
        votes[id] = 0;
        if
        :: PREFIX(memory[id], count) != PREFIX(sent[peer], count) -> memory[id] = PREFIX(sent[peer], count)
        :: else
        fi;
        send_receipt()
    :: else
    fi
}

/* The disk first drops the replaced entries, and then gains one entry at a time. */
inline write_disk() {
    if
    :: PREFIX(memory[id], LENGTH(disk[id])) == disk[id] -> disk[id] = PREFIX(memory[id], LENGTH(disk[id]) + 1)
    :: else -> disk[id] = PREFIX(disk[id], LENGTH(disk[id]) - 1)
    fi
}

inline reboot() {
    forgotten = forgotten | (HAS_ENTRY(memory[id]) && !HAS_ENTRY(disk[id])) << id;
    memory[id] = disk[id];
    votes[id] = 0
}

active proctype cluster() {
    byte id, peer, count;

    select(entry_term : 1 .. TERMS - 1);
    select(entry_index : 1 .. ENTRIES);
    do
    :: COUNT(forgotten) > TOLERATED -> break
    :: atomic {
        COUNT(forgotten) <= TOLERATED;
        select(id : 0 .. BROKERS - 1);
        if
        /* The brokers are alike at first, so only broker 0 needs to win term 1. */
        :: term[id] < TERMS -> enter_term(term[id] + 1); voted[id] = true; votes[id] = (id == 0 || term[id] > 1)
        :: vote()
        /* No election follows the last term, so its entries do not matter. */
        :: LEADS(id) && term[id] < TERMS && LENGTH(memory[id]) < ENTRIES ->
            memory[id] = memory[id] | term[id] << 3 * LENGTH(memory[id]);
            sent[term[id]] = memory[id];
            send_receipt()
        :: receive_entries()
        :: disk[id] != memory[id] -> write_disk()
        :: reboot()
        fi;
        /* The leader may reply as soon as the receipts have been sent. */
        assert(!(missing && COUNT(receipts) >= HOLDERS && COUNT(forgotten) <= TOLERATED));
        id = 0; peer = 0; count = 0
    }
    od
}
