/* SPDX-License-Identifier: MPL-2.0 */
/* The checks and the fixed sequences for keys and links. */
#ifndef T_SIM_ACCESS_KEYS_H
#define T_SIM_ACCESS_KEYS_H

#include "t/sim/access/world.h"

/* principles_keys.c: Checks which files STEP has moved to keys and links. */
void principles_check_keys (world_t *w, const state_t *before, const step_t *step);

/* sequences_keys.c */
enum { KEY_SEQUENCES = 5 };
extern const sequence_t key_sequences[KEY_SEQUENCES];

#endif
