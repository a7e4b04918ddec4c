/* SPDX-License-Identifier: MPL-2.0 */
/* Inside of pending, shared by pending.c (changes on their way) and results.c (what
 * their sessions are told). */
#ifndef BROKER_LINKS_PROPOSALS_PENDING_PRIVATE_H
#define BROKER_LINKS_PROPOSALS_PENDING_PRIVATE_H

#include "broker/links/proposals/pending.h"

typedef struct pending_change {
    uint64_t cookie;
    uint64_t session; /* 0: the broker's own */
    uint64_t request;
    uint64_t seq; /* of the envelope that asked */
    uint64_t done_below;
    uint32_t user;
    uint32_t program;  /* or person for whom USER asks; 0: for itself */
    job_t *job;        /* until it is proposed: holds OP */
    const Dfs__Op *op; /* likewise; NULL afterwards */
    copykey_t *keys;   /* chunks that the entry names */
    size_t n_keys;
    uint64_t *lengths; /* that it says they have */
    uint64_t upload;   /* staged upload that ends with it, 0: none */
    uint32_t replicas; /* that it should have */
    uint32_t copies;   /* fewest durable copies of any chunk, as the core knew */
    uint64_t token;    /* of the core, which wanted it; 0: nobody's */
    bool own;          /* of the broker, and nobody above */
    bool seed;         /* is the cluster's first */
    bool directory;    /* its asker is answered by the next directory */
    bool member;       /* changes members, users or policies */
    bool policy;       /* gives files another policy */
    bool attr;         /* its client wants the attributes afterwards */
    job_t *asker;      /* of an admin's request that became an op of the broker's own */
    size_t held;       /* bytes that it keeps while the core is asked */
    uint64_t growth;   /* that its entry may be, once proposed */
    uint64_t hash_index; /* it tells this state hash; 0: none */
    uint8_t hash[16];
} pending_change_t;

/* Notes which chunks and upload OP names; *POLICY: what they were placed under. */
void change_collect_chunks (pending_change_t *change, const Dfs__Op *op, uint32_t *policy);
void change_free (pending_change_t *change);
/* CHANGE is decided: neither its cookie nor its request is in flight any more. */
void change_unregister (pending_t *self, const pending_change_t *change);
/* May a client's OP be done, as far as the disk has room? DFS_ENOSPC; DFS_EAGAIN when
 * another broker is about to lead. */
int change_check_space (const links_t *links, const Dfs__Op *op);
/* CHANGE needs the message no more that it came in. */
void change_release_request (links_t *links, pending_change_t *change);
/* Asks storage whether CHANGE may be proposed. Its chunks were placed under POLICY.
 * With a CODE it may not, and is refused unless it was decided before. */
void change_request_check (links_t *links, const pending_change_t *change, uint32_t policy,
                 int code);
/* It may, as far as its chunks and the log go. */
void change_propose (links_t *links, pending_change_t *change);
/* CHANGE will not be proposed, or was dropped: tells the client and forgets it. */
void change_refuse (links_t *links, pending_change_t *change, int code,
                    const char *text);
/* The same for want of the N chunks that are at the places MISSING in its keys. */
void change_refuse_missing (links_t *links, pending_change_t *change, int code,
                            const char *text, const uint32_t *missing, size_t n);

/* Adds a result for the session of CHANGE; RESULT must live until results_send. */
void results_add (links_t *links, const pending_change_t *change,
                  Dfs__OpResult *result);
/* Sends what was added. */
void results_send (links_t *links);

#endif
