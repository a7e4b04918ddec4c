/* SPDX-License-Identifier: MPL-2.0 */
/* Bugs of the past that tests plant, to see that the model finds them. In
 * the broker PLANTED_HISTORY is false. */
#ifndef BROKER_NAMESPACE_HISTORY_PLANTED_H
#define BROKER_NAMESPACE_HISTORY_PLANTED_H

enum planted_history {
    HISTORY_BUG_NONE,
    HISTORY_BUG_RETAINS_TOO_FEW,  /* a snapshot does not keep a record that only it sees
                                   */
    HISTORY_BUG_RETAINS_TOO_MANY, /* what a removed snapshot kept stays */
    HISTORY_BUG_SILENT_PRUNE,     /* nobody is told that something was pruned */
    HISTORY_BUG_SHORT_INDEX,      /* the moment of a snapshot is kept in 32 bits */
    HISTORY_BUGS,
};

#ifdef NS_PLANT
extern int namespace_planted; /* enum planted_history */
#define PLANTED_HISTORY(bug) (namespace_planted == (bug))
#else
#define PLANTED_HISTORY(bug) false
#endif

#endif
