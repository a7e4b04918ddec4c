/* SPDX-License-Identifier: MPL-2.0 */
/* The state that the thread of a mirror (mirror_sync.c) shares with its rounds of copying
 * (mirror_sync_round.c). */
#ifndef CLIENT_LINK_MIRROR_SYNC_PRIVATE_H
#define CLIENT_LINK_MIRROR_SYNC_PRIVATE_H

#include <pthread.h>
#include <stdatomic.h>

#include "client/link/apply.h"
#include "client/link/change_tracker.h"
#include "client/link/mirror_record.h"
#include "client/link/mirror_sync.h"
#include "client/link/settings.h"
#include "client/link/throttle.h"
#include "common/units.h"

#define TELL (10 * SEC) /* the interval between reports of progress */

struct follower {
    const char *config, *user;
    char *path;
    char shown[300]; /* that, in the log */
    pthread_t thread;
    atomic_bool stop, ended;
    throttle_t pace;
    /* the thread's */
    dfs_t *here, *there;
    char *cluster;      /* that THERE is */
    change_tracker_t *touched; /* changes at the primary */
    link_settings_t *settings;
    uint64_t top;              /* the inode that the source path led to */
    uint64_t whole_at;         /* all of it was compared; 0: not yet */
    uint64_t checked;          /* wall clock: when the last one of these began */
    bool more;                 /* the last comparison has found more than was done */
    bool begun;                /* this dfs-link follows, and no other */
    uint64_t inode;            /* of the directory, whose lock says so */
    uint64_t held_at;          /* it did */
    mirror_record_t tree;               /* as it was loaded last */
    uint64_t told_at, fetched; /* bytes, by then */
    uint64_t as_of;            /* wall clock: the copy was as its home */
    uint64_t whole;            /* version here that is one moment of it */
    uint64_t compared;         /* how long that took */
    bool gone;                 /* the record is, or says that this is the home */
    char trouble[400];         /* the last that was logged */
};

typedef struct news {
    mirror_sync_t *self;
    const link_progress_t *done; /* of a round under way, or NULL */
    uint64_t rate, version;  /* VERSION 0: as it was */
    const char *trouble;
} sync_report_t;

/* These two write the mirror's state to its record. */
void mirror_sync_report (mirror_sync_t *self, const sync_report_t *news);
void mirror_sync_report_error (mirror_sync_t *self, const dfs_error_t *err);
/* Takes or renews the lock of the mirror. Returns DFS_EINUSE if another dfs-link has
 * it. */
int mirror_sync_lock (mirror_sync_t *self, dfs_error_t *err);
/* Copies one version of the primary. Returns 1 if the primary had changed. */
int mirror_sync_round (mirror_sync_t *self, dfs_error_t *err);

#endif
