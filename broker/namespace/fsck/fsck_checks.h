/* SPDX-License-Identifier: MPL-2.0 */
/* The parts of fsck. */
#ifndef BROKER_NAMESPACE_FSCK_FSCK_CHECKS_H
#define BROKER_NAMESPACE_FSCK_FSCK_CHECKS_H

#include "broker/namespace/db/state.h"
#include "broker/namespace/fsck/tally.h"

enum tally_kind {
    TALLY_LINK,     /* names of an inode */
    TALLY_SUBDIR,   /* directories in one */
    TALLY_PAGE,     /* references of a page */
    TALLY_CHUNK,    /* copy key, policy */
    TALLY_INLINE,   /* digest */
    TALLY_DIR,      /* directories reached */
    TALLY_PAST,     /* past records the log names */
    TALLY_DETACHED, /* directories a job removes, and roots of version trees */
    TALLY_NAMES,    /* inode of a file with several names, directory: those in it */
    TALLY_COUNTED,  /* such files, where they count */
    TALLY_DIRSTAT,  /* directories with a row */
    TALLY_USAGE,    /* bytes of a user */
    TALLY_OWNED,    /* files of a user */
};

typedef struct fsck {
    view_t view;
    arena_t *arena;   /* the record at hand */
    arena_t *scratch; /* what is looked up beside it */
    digest_t *digest;
    tally_map_t *map;
    uint64_t applied;
    uint32_t level;
    uint64_t counters[C_COUNT]; /* as kept */
    uint64_t counted[C_COUNT];  /* as found */
    uint64_t last_moment;
    uint64_t counted_refs;
    uint64_t counted_slots; /* of inline contents */
    uint64_t counted_aliases, counted_events;
    uint64_t found_free;   /* chunks without references */
    uint64_t counted_free; /* rows of free and condemned */
    struct dirs *stack;
    int faults;
    void (*report) (const char *text, void *arg);
    void *arg;
    dfs_error_t *err;
} fsck_t;

typedef void fsck_check_f (fsck_t *f, const uint8_t *key, size_t len, void *rec);

void fsck_fault (fsck_t *f, const char *fmt, ...)
    __attribute__ ((format (printf, 2, 3)));
/* CHECK for each record of TABLE, unpacked (TYPE NULL: not). */
int fsck_each (fsck_t *f, enum table table, const ProtobufCMessageDescriptor *type,
               fsck_check_f *check);
int fsck_tally_all (fsck_t *f);
int fsck_compare_all (fsck_t *f);
/* Every directory hangs below the root, or below one that a job removes. */
int fsck_reach (fsck_t *f);
/* What lies below each directory is what its row says, and what belongs to each user. */
int fsck_dirstat (fsck_t *f);
/* Checks the table `bucket`, and tallies the roots of the version trees. */
int fsck_buckets (fsck_t *f);
/* Checks the labels in tracked buckets, the version trees and the table `alias`. */
int fsck_versions (fsck_t *f);
/* The tables `locked` and `expiry` agree with the inodes. */
int fsck_expiry (fsck_t *f);
/* Checks that each event queue has exactly its events. */
int fsck_events (fsck_t *f);

#endif
