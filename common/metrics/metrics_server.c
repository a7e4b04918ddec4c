/* SPDX-License-Identifier: MPL-2.0 */
/* The server uses the internal polling thread of libmicrohttpd. */
#include "common/metrics/metrics_server.h"

#include <assert.h>
#include <microhttpd.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/log.h"
#include "common/memory.h"
#include "common/metrics/metrics.h"
#include "common/net/listen.h"
#include "config.h"

#define CONNECTIONS 16
#define TIMEOUT     10 /* seconds until an idle connection is closed */

struct metrics_server {
    const metrics_server_family_t *families;
    struct MHD_Daemon *http;
};

static char *format_metrics (const metrics_server_t *self, size_t *len)
{
    static const char *const none[] = {NULL};
    char *text = NULL;
    FILE *file = open_memstream (&text, len);
    assert (file);
    metrics_family (file, &metric_dfs_build_info);
    metrics_value (file, &metric_dfs_build_info, 1, PACKAGE_VERSION, NULL);
    for (const metrics_server_family_t *f = self->families; f->metric; f++) {
        metrics_family (file, f->metric);
        histogram_write (f->histogram, file, f->metric, none);
    }
    metrics_process (file);
    fclose (file);
    return text;
}

static enum MHD_Result handle_request (void *arg, struct MHD_Connection *connection,
                                       const char *url, const char *method,
                                       const char *version, const char *body,
                                       size_t *body_len, void **request)
{
    (void)version;
    (void)body;
    (void)request;
    bool is_read = strcmp (method, "GET") == 0 || strcmp (method, "HEAD") == 0;
    bool known = strcmp (url, "/metrics") == 0;
    size_t len = 0;
    if (*body_len > 0) { /* discard the request body */
        *body_len = 0;
        return MHD_YES;
    }
    char *text = is_read && known ? format_metrics (arg, &len)
                                  : memory_strdup ("See /metrics.\n");
    struct MHD_Response *response = MHD_create_response_from_buffer (
        is_read && known ? len : strlen (text), text, MHD_RESPMEM_MUST_FREE);
    assert (response);
    MHD_add_response_header (response, "Content-Type",
                             known ? "text/plain; version=0.0.4; charset=utf-8"
                                   : "text/plain; charset=utf-8");
    enum MHD_Result rc = MHD_queue_response (connection,
                                             !known    ? 404u
                                             : is_read ? 200u
                                                       : 405u,
                                             response);
    MHD_destroy_response (response);
    return rc;
}

int metrics_server_start (metrics_server_t **self_p, const char *address,
                          const metrics_server_family_t *families, dfs_error_t *err)
{
    uint16_t port;
    *self_p = NULL;
    if (!address)
        return 0;
    const char *colon = strrchr (address, ':');
    char *host = memory_strndup (address, colon ? (size_t)(colon - address) : 0);
    int fd = listen_on (host, (uint16_t)atoi (colon ? colon + 1 : "0"), &port, err);
    free (host);
    if (fd < 0)
        return wrap (err, "metrics");
    metrics_server_t *self = memory_zalloc (sizeof *self);
    self->families = families;
    self->http = MHD_start_daemon (
        MHD_USE_AUTO | MHD_USE_INTERNAL_POLLING_THREAD, 0, NULL, NULL, handle_request,
        self, MHD_OPTION_LISTEN_SOCKET, fd, MHD_OPTION_CONNECTION_LIMIT, CONNECTIONS,
        MHD_OPTION_CONNECTION_TIMEOUT, TIMEOUT, MHD_OPTION_END);
    if (!self->http) {
        close (fd);
        free (self);
        return fail (err, DFS_ESYS, "metrics: cannot start the HTTP server");
    }
    log_info ("metrics", "address=%s port=%u", address, port);
    *self_p = self;
    return 0;
}

void metrics_server_stop (metrics_server_t **self_p)
{
    if (!*self_p)
        return;
    MHD_stop_daemon ((*self_p)->http);
    free (*self_p);
    *self_p = NULL;
}
