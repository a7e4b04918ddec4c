/* SPDX-License-Identifier: MPL-2.0 */
/* Bugs that a simulation plants to see that it finds them. Only in a core that was
 * compiled for that: in the broker PLANTED is false. */
#ifndef BROKER_CORE_PLANTED_H
#define BROKER_CORE_PLANTED_H

enum planted_bug {
    BUG_NONE,
    BUG_TRIM_UNHASHED,     /* copies count as whole that nobody looked at */
    BUG_TRIM_ONE_TOO_MANY, /* one copy fewer than asked for is thought enough */
    BUG_NO_GRACE,          /* condemned chunks are dropped at once */
    BUG_STUCK,             /* a copy order that failed is never tried again */
    BUG_NO_CONFIRMATION,   /* what was ordered counts as done */
    BUG_NO_MAJORITY,       /* replicas are deleted on the leader's word alone */
    BUG_BALANCE_EVER,      /* workers are evened out without end */
    BUG_LIMIT_TOO_HIGH,    /* an order to drop takes younger copies too */
    BUG_CLOCK,             /* a clock in doubt does not stop reclaim */
    BUG_DISK_KEPT,         /* copies of a disk that is gone still count */
    BUG_STALE,             /* what an old location table says counts as it is */
    BUG_LEAK,              /* chunks stay in memory */
    BUG_GRANT_EVER,        /* a grant that nothing comes of has no end */
    BUG_PASSED_OVER,       /* what waited for a worker waits on when it is back */
    BUG_PAGE_MISSING,      /* a listing counts as whole without one of its pages */
    BUG_SHORT_LIMIT,       /* the limit of an order to drop has 32 bits */
    BUG_FORGET_EARLY,      /* records go while a dead worker's replicas are unknown */
    BUG_MARK_ALONE,        /* equal sequence numbers count as equal histories */
    BUG_TABLE_TRUSTED,     /* an emptied location table counts as complete */
    BUG_PINS_IGNORED,      /* reclaim marks chunks that an upload has pinned */
    BUGS_OF_REPLICAS,      /* stripe_sim finds the following bugs */
    BUG_DROP_UNCHECKED = BUGS_OF_REPLICAS, /* replicas are dropped before the check */
    BUG_STRIPES_MIXED,  /* shards of different stripes are combined */
    BUG_SHARD_TWICE,    /* a shard with two holders counts twice */
    BUG_DOMAIN_CROWDED, /* a failure domain may hold more than m shards */
    BUG_OFFLOAD_EARLY,  /* a carried chunk leaves the brokers before its last replica */
    BUGS,
};

#ifdef CORE_PLANT
extern int core_planted; /* enum planted_bug */
#define PLANTED(bug) (core_planted == (bug))
#else
#define PLANTED(bug) false
#endif

#endif
