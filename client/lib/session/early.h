/* SPDX-License-Identifier: MPL-2.0 */
/* Follows the changes that were answered before their commit, until the leader confirms
 * or denies that commit (doc/design/early-replies.md). A log keeps a prefix of its
 * entries, so only the last such change needs a check. A check also reveals whether the
 * brokers have forgotten the session. The I/O thread calls these functions, except
 * where noted. */
#ifndef CLIENT_LIB_SESSION_EARLY_H
#define CLIENT_LIB_SESSION_EARLY_H

#include <stdatomic.h>

#include "client/lib/internal.h"
#include "client/lib/session/op.h"
#include "msgs/control.pb-c.h"

/* A tentative result. */
typedef struct early_mark {
    uint64_t request; /* 0: none */
    uint64_t changes; /* the value of early_t.changes after it */
    uint32_t epoch_tag; /* with INDEX, its LogPosition; 0 below format level 6 */
    uint64_t index;
} early_mark_t;

/* A path that an unsettled change has named. */
typedef struct early_name {
    struct early_name *next;
    uint64_t changes, base;
    char path[];
} early_name_t;

typedef struct early {
    atomic_bool locks, files; /* the kinds of requests that accept an early reply */
    atomic_bool lost;         /* a change of a file was lost; this is final */
    /* The numbers of tentative and of settled changes, without locks. */
    atomic_uint_fast64_t changes, settled;
    early_mark_t latest;  /* has not been checked yet */
    early_mark_t checked; /* is being checked */
    uint64_t due;         /* when LATEST is checked */
    uint64_t retry_at;    /* after a failed check */
    bool reconnected;     /* all other requests wait for the checks */
    op_t op; /* of the checks; it is not in the loop, and never times out */
    early_name_t *names, *last_name; /* the window of requests limits their number */
    void (*report) (dfs_at_t at, void *arg);
    void *report_arg;
    session_state_t *state, own_state; /* see client_open_session */
} early_t;

/* Takes over the session and the unsettled changes of STATE, before the loop starts. */
int early_resume (dfs_t *dfs, dfs_error_t *err);
/* Returns true if the request for OP may get an early reply. */
bool early_accepts (const early_t *self, const Dfs__Op *op);
/* Holds back all other requests of a new connection if a check must come first. */
void early_connected (dfs_t *dfs);
/* Records the successful, tentative RESULT of OP, which is empty if it is unknown. */
void early_note (early_t *self, const Dfs__ChangeResult *result, const Dfs__Op *op,
                 uint64_t now);
/* Frees the names of the settled changes. With ALL, it reports and frees the others. */
void early_drop_names (early_t *self, bool all);
/* Returns the lowest request whose result the brokers must keep, or UINT64_MAX. */
uint64_t early_oldest (const early_t *self);
static inline bool early_pending (const early_t *self)
{
    return self->latest.request || self->checked.request;
}
/* Starts a check if one is due. Returns the time of the next one. */
uint64_t early_tick (dfs_t *dfs, uint64_t now);
/* Returns DFS_EIO if changes were lost. Any thread may call it. */
int early_check (const early_t *self, dfs_error_t *err);

#endif
