/* SPDX-License-Identifier: MPL-2.0 */
/* Creates and finds sessions. core.c removes a session when its client disconnects. */
#include "broker/core/cluster/sessions.h"

#include <stdlib.h>
#include <string.h>

#include "broker/core/cluster/credit.h"

#define SESSIONS_MAX 65536U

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
    memcpy (session->client_key, opened->client_key, sizeof session->client_key);
    if (opened->location[0])
        session->path = domains_path (opened->location);
}
