/* SPDX-License-Identifier: MPL-2.0 */
/* The latest chunks that workers have received from uploads. The functions run on the
 * storage thread. */
#ifndef BROKER_CORE_UPLOADS_PROOFS_H
#define BROKER_CORE_UPLOADS_PROOFS_H

#include "broker/core/state.h"

extern const core_part_t proofs_part;

void proofs_add (core_t *core, uint64_t upload, const copykey_t *key);
bool proofs_contain (const core_t *core, uint64_t upload, const copykey_t *key);

#endif
