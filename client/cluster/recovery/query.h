/* SPDX-License-Identifier: MPL-2.0 */
/* Runs the steps of "recover" that only examine a node. They use the exchange, or the
 * hidden options of "recover" on a host that lacks the handler. Both ways give the same
 * fields. The functions run on the main thread. */
#ifndef CLIENT_CLUSTER_RECOVERY_QUERY_H
#define CLIENT_CLUSTER_RECOVERY_QUERY_H

#include "client/cluster/exchange/exchange.h"
#include "client/cluster/recovery/recover.h"

#define RECOVER_VERB                                                                   \
    "resurrect" /* hosts with an earlier release know only this name                   \
                 */

typedef struct answer {
    const char *name; /* of the node */
    bool reached;
    bool is_old; /* the host lacks the handler, and does not report "entry_fails" for a
                    backup */
    int status;  /* the exit status of the step */
    const char *errors; /* the messages of the step, which were not printed */
    json_t *report;     /* the fields of its output, for json_unpack */
} answer_t;

/* Runs STEP for the chosen nodes, whose choice it changes. Returns the owned answers.
 */
json_t *query_run (nodes_t *nodes, step_t step, unsigned timeout_ms);
/* The result borrows from ANSWERS. */
answer_t query_answer (json_t *answers, const node_t *node);
exchange_handler_f query_handler;

#endif
