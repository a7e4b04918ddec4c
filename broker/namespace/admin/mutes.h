/* SPDX-License-Identifier: MPL-2.0 */
/* Stores which health conditions are muted, as a list in the seed record. The functions
 * run on the storage thread. */
#ifndef BROKER_NAMESPACE_ADMIN_MUTES_H
#define BROKER_NAMESPACE_ADMIN_MUTES_H

#include "broker/namespace/db/state.h"

int op_mute (op_t *op, const Dfs__OpMute *request, dfs_error_t *err);

#endif
