/* SPDX-License-Identifier: MPL-2.0 */
/* Builds and sends the Hello message, and reads its reply. */
#include "client/lib/session/hello.h"

#include "config.h"

#include "common/clock.h"
#include "msgs/level.h"
#include "msgs/transport/envelope.h"

int hello_send (void *sock, const hello_t *hello, uint64_t resume)
{
    Dfs__Hello body = DFS__HELLO__INIT;
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    body.version_min = body.version_max = ENVELOPE_VERSION;
    body.cluster_id.data = (uint8_t *)(uintptr_t)hello->cluster->id;
    body.cluster_id.len = sizeof hello->cluster->id;
    body.role = DFS__ROLE__ROLE_CLIENT;
    body.name = (char *)(uintptr_t)hello->user;
    body.software = (char[]){"libdfs " PACKAGE_VERSION};
    body.has_level = true;
    body.level = LEVEL_MAX;
    if (hello->id->secure) {
        body.has_key = true;
        body.key.data = (uint8_t *)(uintptr_t)hello->id->keys.public_key;
        body.key.len = 32;
    }
    body.has_stale = body.stale = hello->stale;
    body.has_follower_reads = body.follower_reads = hello->follower;
    char *unreachable[LEADER_SCOUTED_MAX];
    body.unreachable = unreachable;
    if (hello->brokers)
        body.n_unreachable = leader_unreachable (hello->brokers, unreachable);
    body.as = (char *)(uintptr_t)hello->as;
    body.has_resume = resume != 0;
    body.resume = resume;
    env.body_case = DFS__ENVELOPE__BODY_HELLO;
    env.hello = &body;
    return envelope_send (sock, NULL, 0, &env);
}

void hello_read_welcome (const Dfs__Welcome *body, conn_facts_t *facts)
{
    facts->session = body->session;
    facts->incarnation = body->epoch->incarnation;
    facts->log_offset = body->log_time_ns - clock_mono ();
    facts->level_max = body->has_level_max ? body->level_max : LEVEL_FIRST;
    facts->level = body->has_level ? body->level : LEVEL_FIRST;
    if (body->policy) {
        facts->policy = body->policy->id;
        facts->chunk_size = body->policy->chunk_size;
        facts->replicas = body->policy->replicas;
    }
    facts->inline_max = body->has_inline_max ? body->inline_max : 0;
    facts->carry_replicas = body->carry_replicas;
    facts->compliance_max_ns =
        body->has_compliance_max_ns ? body->compliance_max_ns : UINT64_MAX;
    facts->policies = body->has_policies && body->policies;
    facts->encrypted = body->encrypted;
    facts->quotas = body->has_quotas && body->quotas;
    facts->leads = body->has_leads && body->leads;
    facts->max_place =
        body->max_place > 0 && body->max_place < 256 ? (uint32_t)body->max_place : 256;
}
