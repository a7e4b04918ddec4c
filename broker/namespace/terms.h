/* SPDX-License-Identifier: MPL-2.0 */
/* The table `term` has the last log index of each past epoch, which is a Raft term in
 * one incarnation of the cluster. It shows for all time whether an entry with an early
 * reply was committed (doc/design/early-replies.md). The storage thread uses it. */
#ifndef BROKER_NAMESPACE_TERMS_H
#define BROKER_NAMESPACE_TERMS_H

#include "broker/namespace/db/state.h"

/* Records that the current epoch ends with the last applied entry. */
int terms_end_epoch (op_t *op, dfs_error_t *err);

#endif
