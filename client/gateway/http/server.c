/* SPDX-License-Identifier: MPL-2.0 */
/* The callbacks of libmicrohttpd, which hand each request to a thread pool and exchange
 * data with its handler (exchange.h). */
#include "client/gateway/http/server.h"

#include <assert.h>
#include <ctype.h>
#include <netinet/in.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/gateway/http/exchange.h"
#include "client/gateway/http/ports.h"
#include "client/gateway/http/tls.h"
#include "client/lib/internal.h"
#include "common/clock.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/thread/thread_pool.h"
#include "common/units.h"

#define CONNECTIONS_MAX 8192
#define PER_ADDRESS     (CONNECTIONS_MAX / 2)
#define IDLE_SECONDS    60
#define THREADS         2
#define FIELDS_MAX      128
#define FILL_MS         20
#define QUEUE_TIMEOUT                                                                  \
    (10 * SEC) /* a request that has waited longer gets status 503                     \
                */
#define STOP_TIMEOUT (5 * SEC)
/* The memory of each connection, for the headers and for pieces of the body. An idle
 * connection keeps all of it after its first request. */
#define CONNECTION_MEMORY (64 * 1024)
#define REPLY_PIECE       (128 * 1024)

struct server {
    server_options_t options;
    struct MHD_Daemon *daemon;
    uint16_t port;
    thread_pool_t *threads; /* run the handlers */
    slots_t slots;
    int listener;
    atomic_uint active; /* unfinished requests, and connections before their first */
    atomic_bool draining;
    bool backlog_full;
    pthread_mutex_t lock; /* guards the following members */
    unsigned queued;      /* requests that wait for a thread */
    bool stopping;
};

/* --- the handler's thread --- */

static void run_request (void *task, void *arg)
{
    server_t *self = arg;
    request_t *request = task;
    const server_options_t *options = &self->options;
    requester_t requester = {.socket = request->socket,
                             .log_offset =
                                 options->log_offset ? *options->log_offset : 0};
    client_requester = &requester;
    if (request->queued_ns) {
        pthread_mutex_lock (&self->lock);
        self->queued--;
        pthread_mutex_unlock (&self->lock);
    }
    if (request->queued_ns && clock_mono () - request->queued_ns > QUEUE_TIMEOUT)
        reply_busy (request);
    else
        options->serve (options->arg, request);
    client_requester = NULL;
    exchange_finish (request);
    if (options->count)
        options->count (options->arg, request->operation, request->status,
                        clock_mono () - request->start_ns, request->latency_ns);
    exchange_unref (request);
}

/* The user is not known yet, so refusing the request could punish it for the burst of
 * another user. */
static bool queue_request (server_t *self, request_t *request)
{
    request->queued_ns = clock_mono ();
    request->wants_body = false;
    pthread_mutex_lock (&self->lock);
    const bool queued = !self->stopping && self->queued < CONNECTIONS_MAX &&
                        thread_pool_submit (self->threads, request);
    self->queued += queued;
    pthread_mutex_unlock (&self->lock);
    return queued;
}

/* Returns false if the queue is full or the server is stopping. */
static bool start_request (server_t *self, request_t *request)
{
    request->slots = &self->slots;
    request->refs++;
    bool started = thread_pool_try_submit (self->threads, request) ||
                   queue_request (self, request);
    request->refs -= !started;
    return started;
}

/* --- the library's threads --- */

static enum MHD_Result add_field (void *arg, enum MHD_ValueKind kind, const char *name,
                                  const char *value)
{
    head_t *head = arg;
    (void)kind;
    if (head->n_fields == FIELDS_MAX)
        return MHD_NO;
    field_t *field = &head->fields[head->n_fields++];
    field->name = memory_strdup (name);
    field->value = memory_strdup (value ? value : "");
    for (char *p = field->name; *p; p++)
        *p = (char)tolower ((unsigned char)*p);
    return MHD_YES;
}

/* Supplies the next piece of the reply body to the library. */
static ssize_t read_reply (void *arg, uint64_t position, char *buf, size_t cap)
{
    request_t *request = arg;
    (void)position;
    pthread_mutex_lock (&request->lock);
    ssize_t n = (ssize_t)exchange_read_reply (request, buf, cap);
    request->n_sent += (uint64_t)n;
    if (n == 0 && request->aborted)
        n = MHD_CONTENT_READER_END_WITH_ERROR;
    else if (n == 0 && !request->finished)
        exchange_suspend (request);
    else if (n == 0) /* the library never reads past a known length */
        n = request->length == REPLY_UNKNOWN ? MHD_CONTENT_READER_END_OF_STREAM
                                             : MHD_CONTENT_READER_END_WITH_ERROR;
    pthread_mutex_unlock (&request->lock);
    return n;
}

static enum MHD_Result queue_reply (const server_t *self, request_t *request)
{
    struct MHD_Response *response;
    if (request->buffer || request->length == 0) {
        response = MHD_create_response_from_buffer (request->length, request->buffer,
                                                    MHD_RESPMEM_MUST_FREE);
        request->buffer = NULL;
        request->from_buffer = true;
    } else
        response = MHD_create_response_from_callback (
            request->length == REPLY_UNKNOWN ? MHD_SIZE_UNKNOWN : request->length,
            REPLY_PIECE, read_reply, request, NULL);
    assert (response);
    for (size_t i = 0; i < request->n_fields; i++) {
        const char *value = request->fields[i].value;
        /* The library rejects an empty value, but clients read a space as one. */
        MHD_add_response_header (response, request->fields[i].name,
                                 *value ? value : " ");
    }
    if (self->draining)
        MHD_add_response_header (response, "Connection", "close");
    enum MHD_Result rc =
        MHD_queue_response (request->connection, request->status, response);
    MHD_destroy_response (response);
    return rc;
}

static enum MHD_Result refuse (request_t *request, unsigned status, const char *text)
{
    request->status = status;
    request->length = strlen (text);
    request->from_buffer = true;
    struct MHD_Response *response = MHD_create_response_from_buffer (
        strlen (text), (void *)(uintptr_t)text, MHD_RESPMEM_PERSISTENT);
    assert (response);
    MHD_add_response_header (response, "Content-Type", "text/plain");
    MHD_add_response_header (response, "Retry-After", "1");
    enum MHD_Result rc = MHD_queue_response (request->connection, status, response);
    MHD_destroy_response (response);
    return rc;
}

/* Reads the headers and starts the handler, unless the request needs a prefetch.
 * Returns false if the request was refused; *RC is then the result of queuing the
 * refusal. */
static bool admit (server_t *self, request_t *request,
                   struct MHD_Connection *connection, const char *method,
                   enum MHD_Result *rc)
{
    head_t *head = &request->head;
    request->connection = connection;
    request->socket =
        MHD_get_connection_info (connection, MHD_CONNECTION_INFO_CONNECTION_FD)
            ->connect_fd;
    request->phase = EXCHANGE_HEAD;
    head->tls = self->options.tls;
    head->method = memory_strdup (method);
    head->fields = memory_calloc (FIELDS_MAX, sizeof *head->fields);
    int n = MHD_get_connection_values (connection, MHD_HEADER_KIND, add_field, head);
    if (n > FIELDS_MAX || head->n_fields < (size_t)n) {
        *rc = refuse (request, 431, "too many request headers\n");
        return false;
    }
    request->prefetch = self->options.prefetch ? self->options.prefetch (head) : 0;
    request->wants_body = request->prefetch > 0;
    if (request->prefetch > 0 || start_request (self, request))
        return true;
    *rc = refuse (request, 503, EXCHANGE_BUSY);
    return false;
}

/* Starts the handler once enough of the body has been prefetched. The caller holds the
 * request's lock. */
static void end_prefetch (server_t *self, request_t *request)
{
    if (request->prefetch == 0 ||
        (request->in.len < request->prefetch && !request->body_received))
        return;
    request->prefetch = 0;
    if (start_request (self, request))
        return;
    request->status = 503; /* the rest of the body is discarded */
    request->length = strlen (EXCHANGE_BUSY);
    request->buffer = memory_strdup (EXCHANGE_BUSY);
}

/* Handles a callback without body data, which comes before the body or after its
 * end. */
static enum MHD_Result on_body_boundary (server_t *self, request_t *request)
{
    if (request->phase == EXCHANGE_HEAD) {
        /* A client that expects "100 Continue" gets it only when the handler asks for
         * the body. If the handler replies first, the client gets that reply and the
         * connection closes. Other clients send the body at once. */
        bool waits = head_field (&request->head, "expect");
        if (waits && request->status)
            return queue_reply (self, request);
        if (waits && !request->wants_body)
            exchange_suspend (request);
        else
            request->phase = EXCHANGE_BODY;
        return MHD_YES;
    }
    if (!request->body_received) {
        request->body_received = true;
        request->received_ns = clock_mono ();
        request->phase = EXCHANGE_RECEIVED;
        pthread_cond_signal (&request->changed);
        end_prefetch (self, request);
    }
    if (request->status)
        return queue_reply (self, request);
    exchange_suspend (request);
    return MHD_YES;
}

static enum MHD_Result on_request (void *arg, struct MHD_Connection *connection,
                                   const char *url, const char *method,
                                   const char *version, const char *data, size_t *len,
                                   void **context)
{
    request_t *request = *context;
    (void)url;
    (void)version;
    enum MHD_Result rc = MHD_YES;
    if (request->phase == EXCHANGE_NEW &&
        !admit (arg, request, connection, method, &rc))
        return rc;
    const size_t offered = *len;
    pthread_mutex_lock (&request->lock);
    if (*len == 0)
        rc = on_body_boundary (arg, request);
    else if (request->status)
        *len = 0; /* the handler has replied, so discard the data */
    else if (request->queued_ns && !request->wants_body)
        exchange_suspend (request); /* a queued request must not fill a buffer */
    else {
        size_t n = ring_put (&request->in, data, *len);
        *len -= n;
        end_prefetch (arg, request);
        if (request->in.len >= request->wanted)
            pthread_cond_signal (&request->changed);
        if (*len)
            exchange_suspend (request);
    }
    request->n_received += offered - *len;
    pthread_mutex_unlock (&request->lock);
    return rc;
}

/* *AWAITED is true until the first request of the connection takes over its count. */
static void on_connection (void *arg, struct MHD_Connection *connection, void **context,
                           enum MHD_ConnectionNotificationCode event)
{
    server_t *self = arg;
    bool *awaited = *context;

    (void)connection;
    if (event == MHD_CONNECTION_NOTIFY_STARTED) {
        *context = awaited = memory_zalloc (sizeof *awaited);
        *awaited = true;
        self->active++;
    } else if (awaited) {
        self->active -= *awaited;
        free (awaited);
    }
}

static void *on_target (void *arg, const char *target,
                        struct MHD_Connection *connection)
{
    server_t *self = arg;
    request_t *request = exchange_new (target);
    bool *awaited =
        MHD_get_connection_info (connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)
            ->socket_context;

    self->active += !*awaited;
    *awaited = false;
    request->log = &self->options.log;
    const struct sockaddr *client =
        MHD_get_connection_info (connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS)
            ->client_addr;
    memcpy (&request->address, client,
            client->sa_family == AF_INET6 ? sizeof (struct sockaddr_in6)
                                          : sizeof (struct sockaddr_in));
    return request;
}

static void on_completed (void *arg, struct MHD_Connection *connection, void **context,
                          enum MHD_RequestTerminationCode why)
{
    request_t *request = *context;
    (void)connection;
    if (!request)
        return;
    *context = NULL;
    ((server_t *)arg)->active--;
    pthread_mutex_lock (&request->lock);
    request->complete = why == MHD_REQUEST_TERMINATED_COMPLETED_OK && !request->aborted;
    /* A reply from one buffer does not pass through read_reply. */
    if (request->complete && request->from_buffer &&
        strcmp (request->head.method, "HEAD") != 0)
        request->n_sent = request->length;
    request->closed = true;
    request->suspended = false;
    pthread_cond_signal (&request->changed);
    pthread_mutex_unlock (&request->lock);
    exchange_unref (request);
}

static void on_log (void *arg, const char *fmt, va_list args)
{
    char line[512], quoted[600];
    (void)arg;
    vsnprintf (line, sizeof line, fmt, args);
    line[strcspn (line, "\n")] = 0;
    log_debug ("http", "text=%s", log_quote (quoted, sizeof quoted, line));
}

/* --- start and stop --- */

server_t *server_new (const server_options_t *options, dfs_error_t *err)
{
    server_t *self = memory_zalloc (sizeof *self);
    self->options = *options;
    pthread_mutex_init (&self->lock, NULL);
    pthread_mutex_init (&self->slots.lock, NULL);
    const thread_pool_config_t threads = {.run = run_request,
                                          .arg = self,
                                          .max_threads = SERVER_THREADS,
                                          .stack_size = MIB};
    self->threads = thread_pool_new (&threads, NULL);
    int fd = ports_open (options->bind, options->port, &self->port, err);
    if (fd < 0) {
        server_destroy (&self);
        return NULL;
    }
    self->listener = fd;
    unsigned flags = MHD_USE_EPOLL_INTERNAL_THREAD | MHD_ALLOW_SUSPEND_RESUME |
                     MHD_USE_ITC | MHD_USE_ERROR_LOG | (options->tls ? MHD_USE_TLS : 0);
    struct MHD_OptionItem tls[] = {
        {MHD_OPTION_HTTPS_CERT_CALLBACK2, 0, (void *)(uintptr_t)tls_retrieve},
        {MHD_OPTION_HTTPS_PRIORITIES, 0, (void *)(uintptr_t)TLS_PRIORITIES},
        {MHD_OPTION_END, 0, NULL},
    };
    self->daemon = MHD_start_daemon (
        flags, 0, NULL, NULL, on_request, self, MHD_OPTION_EXTERNAL_LOGGER, on_log,
        NULL, MHD_OPTION_LISTEN_SOCKET, fd, MHD_OPTION_THREAD_POOL_SIZE,
        (unsigned)THREADS, MHD_OPTION_CONNECTION_LIMIT, (unsigned)CONNECTIONS_MAX,
        MHD_OPTION_PER_IP_CONNECTION_LIMIT, (unsigned)PER_ADDRESS,
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)CONNECTION_MEMORY,
        MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)IDLE_SECONDS,
        MHD_OPTION_URI_LOG_CALLBACK, on_target, self, MHD_OPTION_NOTIFY_COMPLETED,
        on_completed, self, MHD_OPTION_NOTIFY_CONNECTION, on_connection, self,
        MHD_OPTION_ARRAY, options->tls ? tls : tls + 2, MHD_OPTION_END);
    if (!self->daemon) {
        close (fd);
        fail (err, DFS_ECONFIG, "cannot start the HTTP server on port %u", self->port);
        server_destroy (&self);
    }
    return self;
}

uint16_t server_port (const server_t *self)
{
    return self->port;
}

static bool connect_to_self (uint16_t port)
{
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port = htons (port),
                                   .sin_addr = {htonl (INADDR_LOOPBACK)}};
    const struct timeval timeout = {.tv_usec = FILL_MS * 1000L};
    const int fd = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

    setsockopt (fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
    const bool connected = connect (fd, (const struct sockaddr *)&to, sizeof to) == 0;
    close (fd);
    return connected;
}

/* The kernel ignores connection attempts while the backlog is full, so the server fills
 * it with a connection of its own. A client that comes first is still served. */
unsigned server_drain (server_t *self)
{
    if (!atomic_exchange (&self->draining, true)) {
        MHD_quiesce_daemon (self->daemon);
        listen (self->listener, 0);
    }
    while (!self->backlog_full) {
        struct sockaddr_storage peer;
        socklen_t len = sizeof peer;
        const int fd = accept4 (self->listener, (struct sockaddr *)&peer, &len,
                                SOCK_NONBLOCK | SOCK_CLOEXEC);

        if (fd < 0) {
            self->backlog_full = connect_to_self (self->port);
            break;
        }
        MHD_add_connection (self->daemon, fd, (struct sockaddr *)&peer, len);
    }
    return self->active;
}

bool server_destroy (server_t **self_p)
{
    server_t *self = *self_p;
    if (!self)
        return true;
    *self_p = NULL;
    pthread_mutex_lock (&self->lock);
    self->stopping = true;
    pthread_mutex_unlock (&self->lock);
    int fd = self->draining ? self->listener
             : self->daemon ? MHD_quiesce_daemon (self->daemon)
                            : -1;
    if (!thread_pool_stop (self->threads, STOP_TIMEOUT))
        return false;
    if (self->daemon)
        MHD_stop_daemon (self->daemon);
    thread_pool_destroy (&self->threads);
    if (fd >= 0)
        close (fd);
    pthread_mutex_destroy (&self->lock);
    pthread_mutex_destroy (&self->slots.lock);
    free (self);
    return true;
}
