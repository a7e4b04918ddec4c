/* SPDX-License-Identifier: MPL-2.0 */
/* The fixed sequences for keys and links, which sequences_keys.c defines. */
#ifndef T_SIM_ACCESS_KEYS_H
#define T_SIM_ACCESS_KEYS_H

#include "t/sim/access/world.h"

enum { KEY_SEQUENCES = 10 };
extern const sequence_t key_sequences[KEY_SEQUENCES];

#endif
