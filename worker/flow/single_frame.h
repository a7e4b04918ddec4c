/* SPDX-License-Identifier: MPL-2.0 */
/* A chunk that comes whole in one frame: nothing has to be put together. */
#ifndef WORKER_FLOW_SINGLE_FRAME_H
#define WORKER_FLOW_SINGLE_FRAME_H

#include "common/hash/digest.h"
#include "worker/flow/assemble.h"

/* Checks BODY (borrowed), by DIGEST if it must be hashed, stores it and sends it on. */
int small_store (const assemble_config_t *config, digest_t *digest,
                 const frame_t *frame, const grant_t *grant, zmq_msg_t *body,
                 dfs_error_t *err);

#endif
