/* SPDX-License-Identifier: MPL-2.0 */
/* The state of one change in flight, and the functions that the files of this folder
 * share. Only the reactor thread uses them. */
#ifndef BROKER_LINKS_PROPOSALS_PENDING_PRIVATE_H
#define BROKER_LINKS_PROPOSALS_PENDING_PRIVATE_H

#include "broker/links/proposals/pending.h"

enum preview { PREVIEW_NONE, PREVIEW_NEEDED, PREVIEW_RUNNING };

typedef struct pending_change {
    uint64_t cookie;
    uint64_t session; /* 0 unless a client sent the change */
    uint64_t request;
    uint64_t seq; /* seq of the request's envelope */
    uint64_t done_below;
    uint32_t user;
    uint32_t program;      /* program key or user for whom `user` acts, or 0 */
    uint32_t caller_uid;   /* as in Request; 0: none */
    bool author_only, copies; /* as in Request */
    uint32_t *caller_gids; /* as in Request; `job` owns them */
    size_t n_caller_gids;
    Dfs__Fence *fence; /* likewise */
    bool old_gateway;  /* `user` acts through a program that predates versions */
    job_t *job;        /* owns `op`; released when the change is proposed */
    const Dfs__Op *op; /* NULL once the change is proposed */
    copykey_t *keys;   /* chunks that the entry refers to */
    size_t n_keys;
    uint64_t *lengths;         /* lengths that the entry claims for these chunks */
    bool *carried;             /* the entry has their bytes; NULL: it has none */
    uint64_t upload;           /* staged upload that this change ends, or 0 */
    uint32_t replicas;         /* replicas that the policy requires */
    uint32_t durable_replicas; /* minimum over all chunks, at the core's check */
    uint64_t token;            /* nonzero if the core requested the change */
    bool internal;             /* requested by neither a client nor the core */
    bool seed;                 /* initializes the cluster */
    bool directory;            /* the registry must be refreshed afterward */
    bool member;               /* changes members, users or policies */
    bool early;                /* the client accepts a reply before the commit */
    uint64_t tentative;        /* the index of its entry if it gets such a reply */
    uint32_t epoch_tag;        /* of that entry, or 0 */
    bool mount;                /* as in Entry */
    bool attr;                 /* the client wants the resulting attributes */
    enum preview preview;      /* see pending_flush */
    bool submitted;            /* counts in pending_t.submitted */
    job_t *requester;          /* admin request that awaits this internal change */
    size_t held_bytes;         /* memory held during the core's check */
    uint64_t growth;           /* maximum namespace growth; set when proposed */
    uint64_t hash_index;       /* entry after which `hash` was taken, or 0 */
    uint8_t hash[16];
} pending_change_t;

/* Records in CHANGE the chunks and the upload that OP refers to. Sets *POLICY to the
 * policy under which the chunks were placed. */
void change_collect_chunks (pending_change_t *change, const Dfs__Op *op,
                            uint32_t *policy);
void change_free (pending_change_t *change);
/* Removes a finished change from the tables of cookies and requests. */
void change_unregister (pending_t *self, const pending_change_t *change);
/* Checks that the metadata disk has space for a client's OP. If not, returns DFS_EAGAIN
 * when a healthy broker is about to take over, and DFS_ENOSPC otherwise. */
int change_check_space (const links_t *links, const Dfs__Op *op);
/* Releases the message in which CHANGE arrived. */
void change_release_request (links_t *links, pending_change_t *change);
/* Asks the storage thread whether CHANGE may be proposed. Its chunks were placed under
 * POLICY. If CODE is an error, the change is refused with CODE unless an earlier
 * attempt already has a result. */
void change_request_check (links_t *links, const pending_change_t *change,
                           uint32_t policy, int code);
/* Asks the reader thread whether the shred in CHANGE may be proposed. */
void change_check_shred (links_t *links, const pending_change_t *change);
/* Does the same for an erasure. */
void change_check_erase (links_t *links, const pending_change_t *change);
/* Packs CHANGE into the current batch. Its chunks must have passed the core's check.
 * The change may still be refused for its size, for its format level, or for lack of
 * space. */
void change_propose (links_t *links, pending_change_t *change);
/* Reports the error CODE to the originator of CHANGE, and frees the change. */
void change_refuse (links_t *links, pending_change_t *change, int code,
                    const char *text);
/* Works like change_refuse, and lists N missing chunks. MISSING holds their indexes in
 * CHANGE->keys. */
void change_refuse_missing (links_t *links, pending_change_t *change, int code,
                            const char *text, const uint32_t *missing, size_t n);

/* Queues RESULT for the session of CHANGE. RESULT must stay valid until
 * results_send. */
void results_add (links_t *links, const pending_change_t *change,
                  Dfs__OpResult *result);
/* Sends all queued results. */
void results_send (links_t *links);
/* Returns true if the format level and the hosts of the brokers allow early replies. */
bool results_may_be_early (const links_t *links);

#endif
