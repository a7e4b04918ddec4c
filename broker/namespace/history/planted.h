/* SPDX-License-Identifier: MPL-2.0 */
/* Bugs of the past that tests plant, to see that the model finds them. In
 * the broker PLANTED_PAST is false. */
#ifndef BROKER_NAMESPACE_HISTORY_PLANTED_H
#define BROKER_NAMESPACE_HISTORY_PLANTED_H

enum planted_past {
    PAST_SOUND,
    PAST_TOO_FEW,  /* a snapshot does not keep a record that only it sees */
    PAST_TOO_MANY, /* what a removed snapshot kept stays */
    PAST_SILENT,   /* nobody is told that something was pruned */
    PAST_SHORT,    /* the moment of a snapshot is kept in 32 bits */
    PAST_BUGS,
};

#ifdef NS_PLANT
extern int namespace_planted; /* enum planted_past */
#define PLANTED_PAST(bug) (namespace_planted == (bug))
#else
#define PLANTED_PAST(bug) false
#endif

#endif
