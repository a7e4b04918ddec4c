/* SPDX-License-Identifier: MPL-2.0 */
/* Creates and finds sessions. core.c removes a session when its client disconnects. */
#include "broker/core/cluster/sessions.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "broker/core/cluster/credit.h"

#define SESSIONS_MAX 65536U
#define WINDOW_TIME  (500 * MS) /* the window adds the bytes stored in this time */
#define WINDOW_CHUNK (4 * MIB)  /* a larger chunk counts as this size */
/* A session that has stored more than FAST_BYTES in that time soon gets FAST_EXTRA more,
 * which covers the chunks that the workers collect for hashing and for flushes. */
#define FAST_BYTES (10 * MIB)
#define FAST_EXTRA (32 * MIB)

/* Before its first chunk is durable, a session is assumed to be as slow as this. */
static const latency_sample_t first_sample = {.latency = 150 * MS, .load = 256 * KIB};

static void free_session (void *entry)
{
    core_session_t *session = entry;

    free (session->readers);
    free (session->durables);
    free (session);
}

const core_part_t sessions_part = {.drop = free_session};

core_session_t *sessions_find (const core_t *core, uint64_t id)
{
    return map_get (core->sessions, id);
}

void sessions_open (core_t *core, const event_t *event)
{
    const event_session_t *opened = &event->u.session;
    core_session_t *session = sessions_find (core, opened->id);

    if (!session) {
        if (map_count (core->sessions) >= SESSIONS_MAX) {
            core_log (core, LOG_WARN, "sessions_full", "max=%u", SESSIONS_MAX);
            return;
        }
        session = memory_zalloc (sizeof *session);
        session->id = opened->id;
        session->timeout_factor = 1;
        map_put (core->sessions, opened->id, session);
    }
    session->host =
        map_hash_bytes (opened->address, sizeof opened->address) | UINT64_C (1) << 32;
    memcpy (session->client_key, opened->client_key, sizeof session->client_key);
    if (opened->location[0])
        session->path = domains_path (opened->location);
}

static void fade (const core_t *core, core_session_t *session)
{
    const double passed = (double)(core->now - session->recent_at) / WINDOW_TIME;

    /* This approximates exp (-passed). Rounding waits until enough time has passed. */
    if (passed < 1.0 / 64)
        return;
    session->recent =
        (uint64_t)((double)session->recent / (1 + passed + passed * passed / 2));
    session->recent_at = core->now;
}

bool sessions_window_is_open (const core_t *core, core_session_t *session,
                              uint64_t length)
{
    fade (core, session);
    const uint64_t excess = MAX (session->recent, FAST_BYTES) - FAST_BYTES;

    return session->in_flight[credit_class_of (length)] <
           core->config.session_window + session->recent + MIN (4 * excess, FAST_EXTRA);
}

void sessions_granted (core_session_t *session, uint64_t length)
{
    session->in_flight[credit_class_of (length)] += MIN (length, WINDOW_CHUNK);
}

void sessions_grant_ended (core_session_t *session, uint64_t length)
{
    session->in_flight[credit_class_of (length)] -= MIN (length, WINDOW_CHUNK);
}

void sessions_delivered (const core_t *core, core_session_t *session, uint64_t length)
{
    fade (core, session);
    session->recent += MIN (length, WINDOW_CHUNK);
}

void sessions_add_sample (core_session_t *session, latency_sample_t sample)
{
    session->samples[session->n_samples++ % SESSION_SAMPLES] = sample;
}

/* A higher load may take proportionally longer, but a lower one need not be faster. The
 * latency of a tiny load says nothing about the bandwidth. */
static uint64_t scale (const latency_sample_t *sample, uint64_t load)
{
    const uint64_t base = MAX (sample->load, first_sample.load);
    const double factor = load > base ? (double)load / (double)base : 1;

    return (uint64_t)MIN ((double)sample->latency * factor, 3600.0 * SEC);
}

uint64_t sessions_usual_latency (const core_session_t *session, uint64_t load)
{
    const size_t n = MIN (session->n_samples, SESSION_SAMPLES);
    uint64_t sorted[SESSION_SAMPLES];

    if (n == 0)
        return scale (&first_sample, load);
    for (size_t i = 0; i < n; i++) {
        const uint64_t latency = scale (&session->samples[i], load);
        size_t at = i;

        for (; at > 0 && sorted[at - 1] > latency; at--)
            sorted[at] = sorted[at - 1];
        sorted[at] = latency;
    }
    return sorted[n / 2];
}
