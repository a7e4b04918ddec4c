/* SPDX-License-Identifier: MPL-2.0 */
/* Declares the implementations behind sha256_lanes.h and their shared constants. The
 * implementations have no state. */
#ifndef COMMON_HASH_SHA256_PRIVATE_H
#define COMMON_HASH_SHA256_PRIVATE_H

#include "common/hash/sha256_lanes.h"

/* The round constants of FIPS 180-4, section 4.2.2, aligned to 16 bytes. */
extern const uint32_t sha256_constants[64];

sha256_step_f sha256_two_sha_ni, sha256_eight_avx512, sha256_eight_avx2;

#endif
