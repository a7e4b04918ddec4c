/* SPDX-License-Identifier: MPL-2.0 */
/* What the ways of sha256_lanes.h share. */
#ifndef COMMON_HASH_SHA256_PRIVATE_H
#define COMMON_HASH_SHA256_PRIVATE_H

#include "common/hash/sha256_lanes.h"

/* FIPS 180-4, 4.2.2; aligned to 16 bytes. */
extern const uint32_t sha256_constants[64];

sha256_step_f sha256_two_sha_ni, sha256_eight_avx512, sha256_eight_avx2;

#endif
