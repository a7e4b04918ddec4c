/* SPDX-License-Identifier: MPL-2.0 */
/* The lines go through the queue of common/log.h, which never blocks, and which reports
 * any line that it drops. */
#include "client/gateway/http/access_log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/exchange.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/path.h"

/* These sizes hold any valid path or name, even if each byte needs an escape. A line
 * has at most two paths. */
#define QUOTED_PATH (4 * PATH_MAX_LEN + 16)
#define QUOTED_NAME (4 * NAME_MAX_LEN + 16)

bool access_log_is_on (const request_t *request)
{
    return request->log->interface != NULL;
}

void access_log_set (request_t *request, enum access_field field, const char *text)
{
    free (request->logged[field]);
    request->logged[field] =
        access_log_is_on (request) && *text ? memory_strdup (text) : NULL;
}

void access_log_name (request_t *request, enum access_field field, uint32_t id)
{
    if (!access_log_is_on (request) || !id)
        return;
    free (request->logged[field]);
    request->logged[field] = name_cache_find (request->log->names, id);
}

void access_log_write (request_t *request)
{
    static const char *const keys[ACCESS_FIELDS] = {"operation", "user", "key", "link",
                                                    "path",      "from", "to"};

    if (!access_log_is_on (request))
        return;
    char *line = memory_alloc (LOG_RECORD_MAX), *quoted = memory_alloc (QUOTED_PATH);
    const char *method = request->head.method ? request->head.method : "";

    if (!request->logged[ACCESS_OPERATION])
        access_log_set (request, ACCESS_OPERATION, request->operation);
    int n = snprintf (line, LOG_RECORD_MAX,
                      "interface=%s address=%s status=%u complete=%s received=%" PRIu64
                      " sent=%" PRIu64 " ms=%" PRIu64 " method=%s",
                      request->log->interface,
                      request_client (request, request->log->proxies)->address,
                      request->status, request->complete ? "yes" : "no",
                      request->n_received, request->n_sent,
                      (uint64_t)((clock_mono () - request->start_ns) / MS),
                      log_quote (quoted, 24, method));
    for (size_t i = 0; i < ACCESS_FIELDS; i++) {
        const size_t cap = i >= ACCESS_PATH ? QUOTED_PATH : QUOTED_NAME;

        if (request->logged[i] && n < LOG_RECORD_MAX)
            n += snprintf (line + n, (size_t)(LOG_RECORD_MAX - n), " %s=%s", keys[i],
                           log_quote (quoted, cap, request->logged[i]));
        free (request->logged[i]);
    }
    log_record ("access", line);
    free (quoted);
    free (line);
}
