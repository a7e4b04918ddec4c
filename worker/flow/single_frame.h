/* SPDX-License-Identifier: MPL-2.0 */
/* Stores a chunk that arrives in a single frame and therefore needs no assembly. The
 * function runs on the ingest thread, and verifies the chunk before storing or
 * forwarding it. */
#ifndef WORKER_FLOW_SINGLE_FRAME_H
#define WORKER_FLOW_SINGLE_FRAME_H

#include "common/hash/digest.h"
#include "worker/flow/assemble.h"

/* Verifies BODY, which is borrowed, and then stores and forwards it. DIGEST is used if
 * the SHA-256 must be checked. */
int single_frame_store (const assemble_config_t *config, digest_t *digest,
                        const frame_t *frame, const grant_t *grant, zmq_msg_t *body,
                        dfs_error_t *err);

#endif
