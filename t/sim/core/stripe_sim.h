/* SPDX-License-Identifier: MPL-2.0 */
/* The helpers that the cases of stripe_sim share, and the cases in its other files. All
 * run on one thread. */
#ifndef T_SIM_CORE_STRIPE_SIM_H
#define T_SIM_CORE_STRIPE_SIM_H

#include "t/lib/seeds.h"
#include "t/sim/core/stripe_world.h"

#define EACH_SEED(usual)                                                               \
    (void)state;                                                                       \
    FOR_SEEDS (usual)

#define CODE(data, parity)                                                             \
    ((chunk_code_t){.k = (data), .m = (parity), .after_ns = 5 * SEC})
#define NO_CODE ((chunk_code_t){0})

/* Returns six workers in six domains, with two replicas and the code 4+2. */
site_config_t six_workers (uint64_t seed);
/* Returns a cluster whose chunks are stored as its policy asks. */
site_t *new_settled (site_config_t config);
/* Returns a worker that has shard INDEX of CHUNK on its disk. */
uint32_t holder_of (const site_t *site, uint32_t chunk, uint32_t index);
void start_all (site_t *site);
/* Returns six workers and a bucket worker, with two replicas and no other form. */
site_config_t with_bucket (uint64_t seed);
/* Returns CODE with the permission to move chunks to a bucket. */
chunk_code_t archiving (chunk_code_t code, uint64_t after_ns);

void test_codes (void **state);
void test_each_step (void **state);
void test_wrong_shards (void **state);
void test_policies (void **state);
void test_old_stripes (void **state);
void test_uploads (void **state);
void test_blocked (void **state);
void test_tolerance (void **state);
void test_new_racks (void **state);
void test_weak_without_space (void **state);
void test_safe_drain (void **state);
void test_reads_decide (void **state);
void test_at_commit (void **state);
void test_periodic_check (void **state);
void test_bucket_policies (void **state);
void test_bucket_each_step (void **state);
void test_bucket_wrong_objects (void **state);
void test_bucket_faults (void **state);
void test_bucket_recovery (void **state);
void test_bucket_host_fails (void **state);
void test_bucket_reads_decide (void **state);
void test_carried_admission (void **state);
void test_carried_batches (void **state);
void test_carried_stuck (void **state);
void test_carried_storm (void **state);

#endif
