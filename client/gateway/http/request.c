/* SPDX-License-Identifier: MPL-2.0 */
/* Implements request.h and exchange.h. The request body and the reply body each pass
 * between the two threads through a ring buffer. */
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/exchange.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/rng.h"

#define BODY_BUFFER  (1024 * 1024)
#define READ_MAX     (256 * 1024) /* the most body bytes that one read waits for */
#define REPLY_BUFFER (512 * 1024)
/* the handler does not wait for a reply up to this size */
#define DETACHED_MAX (64 * 1024)
/* writes of this size or more bypass the ring buffer */
#define BORROW_MIN (64 * 1024)
/* the tail of such a write is buffered nevertheless */
#define TAIL_MAX (128 * 1024)

/* IDs need to be unique, but not secret. */
static uint64_t new_request_id (void)
{
    static _Thread_local rng_t ids;

    if (ids.state == 0)
        rng_seed (&ids, rng_secret_u64 ());
    return rng_next (&ids);
}

request_t *exchange_new (const char *target)
{
    request_t *self = memory_zalloc (sizeof *self);
    size_t path = strcspn (target, "?");
    self->head.path = memory_strndup (target, path);
    self->head.query = memory_strdup (target[path] ? target + path + 1 : "");
    self->start_ns = clock_mono ();
    snprintf (self->id, sizeof self->id, "%016" PRIX64, new_request_id ());
    self->in.cap = BODY_BUFFER;
    self->out.cap = REPLY_BUFFER;
    self->operation = "other";
    self->refs = 1;
    pthread_mutex_init (&self->lock, NULL);
    pthread_cond_init (&self->changed, NULL);
    return self;
}

static void free_request (request_t *self)
{
    access_log_write (self);
    free (self->head.method);
    free (self->head.path);
    free (self->head.query);
    fields_free (self->head.fields, self->head.n_fields);
    for (size_t i = 0; i < self->n_fields; i++) {
        free (self->fields[i].name);
        free (self->fields[i].value);
    }
    free (self->in.bytes);
    free (self->out.bytes);
    free (self->buffer);
    pthread_mutex_destroy (&self->lock);
    pthread_cond_destroy (&self->changed);
    free (self);
}

void exchange_unref (request_t *self)
{
    pthread_mutex_lock (&self->lock);
    bool last = --self->refs == 0;
    pthread_mutex_unlock (&self->lock);
    if (last)
        free_request (self);
}

size_t exchange_read_reply (request_t *self, void *buf, size_t cap)
{
    size_t n = ring_take (&self->out, buf, cap);
    if (n > 0 || self->n_borrowed == 0)
        return n;
    n = cap < self->n_borrowed ? cap : self->n_borrowed;
    memcpy (buf, self->borrowed, n);
    self->borrowed += n;
    self->n_borrowed -= n;
    if (self->n_borrowed > TAIL_MAX)
        return n;
    /* Buffering the tail releases the handler, which can then prepare its next write
     * while the tail is sent. */
    if (self->n_borrowed > 0)
        ring_put (&self->out, self->borrowed, self->n_borrowed);
    self->n_borrowed = 0;
    pthread_cond_signal (&self->changed);
    return n;
}

void exchange_suspend (request_t *self)
{
    self->suspended = true;
    MHD_suspend_connection (self->connection);
}

void exchange_resume (request_t *self)
{
    if (self->suspended)
        MHD_resume_connection (self->connection);
    self->suspended = false;
}

/* --- the handler's side --- */

const head_t *request_head (const request_t *self)
{
    return &self->head;
}

const char *request_id (const request_t *self)
{
    return self->id;
}

const http_peer_t *request_peer (request_t *self)
{
    http_peer_describe (&self->peer, (const struct sockaddr *)&self->address);
    return &self->peer;
}

const http_peer_t *request_client (request_t *self, const char *proxies)
{
    const head_t *head = request_head (self);

    self->client = *request_peer (self);
    for (size_t i = head->n_fields; i-- > 0;)
        if (strcmp (head->fields[i].name, "x-forwarded-for") == 0 &&
            !http_peer_follow (&self->client, head->fields[i].value, proxies))
            break;
    return &self->client;
}

const char *head_field (const head_t *head, const char *name)
{
    return field_find (head->fields, head->n_fields, name);
}

uint64_t head_length (const head_t *head)
{
    const char *text = head_field (head, "content-length");
    char *end;
    if (!text || *text < '0' || *text > '9')
        return text || head_field (head, "transfer-encoding") ? UINT64_MAX : 0;
    errno = 0;
    unsigned long long length = strtoull (text, &end, 10);
    return errno || *end ? UINT64_MAX : length;
}

static bool take_slot (request_t *self, uint32_t user, bool visitor)
{
    assert (!self->has_slot);
    self->user = user;
    self->has_slot = slots_take (self->slots, user, visitor);
    return self->has_slot;
}

bool request_take_slot (request_t *self, uint32_t user)
{
    return take_slot (self, user, false);
}

bool request_take_visitor_slot (request_t *self, uint32_t owner)
{
    return take_slot (self, owner, true);
}

ssize_t request_read (request_t *self, uint8_t **data, size_t limit)
{
    pthread_mutex_lock (&self->lock);
    ring_drop (&self->in, self->peeked);
    self->wants_body = true;
    /* The body arrives in small pieces, and this thread should not wake for each of
     * them. */
    self->wanted = limit < READ_MAX ? limit : READ_MAX;
    while (self->in.len < self->wanted && !self->body_received && !self->closed) {
        exchange_resume (self);
        pthread_cond_wait (&self->changed, &self->lock);
    }
    size_t n = self->peeked = ring_peek (&self->in, data, limit);
    bool lost = n == 0 && !self->body_received;
    if (self->in.len - n < self->in.cap / 2)
        exchange_resume (self);
    pthread_mutex_unlock (&self->lock);
    return lost ? -1 : (ssize_t)n;
}

char *request_read_all (request_t *self, size_t max, size_t *len)
{
    uint64_t declared = head_length (&self->head);
    size_t capacity = declared < max ? (size_t)declared + 2 : max + 2;
    char *text = memory_alloc (capacity);
    ssize_t n = 1;
    for (*len = 0; n > 0 && *len < capacity - 1;) {
        uint8_t *piece;
        n = request_read (self, &piece, capacity - 1 - *len);
        if (n > 0)
            memcpy (text + *len, piece, (size_t)n);
        *len += n > 0 ? (size_t)n : 0;
    }
    if (n == 0 && *len <= max) {
        text[*len] = 0;
        return text;
    }
    free (text);
    return NULL;
}

void request_set_operation (request_t *self, const char *name)
{
    self->operation = name;
}

void reply_field (request_t *self, const char *name, const char *fmt, ...)
{
    va_list args;
    char *value = NULL;
    assert (!self->status && self->n_fields < EXCHANGE_FIELDS);
    va_start (args, fmt);
    if (vasprintf (&value, fmt, args) < 0)
        abort ();
    va_end (args);
    /* A line break in a value would inject another header field. */
    for (char *p = value; *p; p++)
        if ((unsigned char)*p < 0x20 || *p == 0x7f)
            *p = ' ';
    field_t *field = &self->fields[self->n_fields++];
    field->name = memory_strdup (name);
    field->value = value;
}

void reply_replace_field (request_t *self, const char *name, const char *value)
{
    for (size_t i = 0; i < self->n_fields; i++)
        if (strcmp (self->fields[i].name, name) == 0) {
            free (self->fields[i].value);
            self->fields[i].value = memory_strdup (value);
        }
}

const char *reply_find (const request_t *self, const char *name)
{
    return field_find (self->fields, self->n_fields, name);
}

size_t reply_field_count (const request_t *self)
{
    return self->n_fields;
}

void reply_truncate_fields (request_t *self, size_t n)
{
    assert (!self->status);
    while (self->n_fields > n) {
        field_t *field = &self->fields[--self->n_fields];
        free (field->name);
        free (field->value);
    }
}

static void begin (request_t *self, unsigned status, uint64_t length, void *buffer)
{
    pthread_mutex_lock (&self->lock);
    assert (!self->status);
    self->status = status;
    self->latency_ns =
        clock_mono () - (self->body_received ? self->received_ns : self->start_ns);
    self->length = length;
    self->buffer = buffer;
    self->finished = length == 0 || buffer;
    bool suspended = self->suspended;
    self->suspended = false;
    pthread_mutex_unlock (&self->lock);
    /* The library's thread needs the lock when it wakes. It cannot close a suspended
     * connection meanwhile. */
    if (suspended)
        MHD_resume_connection (self->connection);
}

void reply_begin (request_t *self, unsigned status, uint64_t length)
{
    begin (self, status, length, NULL);
}

void reply_send_owned (request_t *self, unsigned status, const char *type, void *data,
                       size_t len)
{
    if (type)
        reply_field (self, "Content-Type", "%s", type);
    begin (self, status, len, data);
    if (len <= DETACHED_MAX)
        return;
    /* A large reply keeps its thread until it is sent, so the thread limit bounds the
     * memory that slow clients can hold. */
    pthread_mutex_lock (&self->lock);
    while (!self->closed)
        pthread_cond_wait (&self->changed, &self->lock);
    pthread_mutex_unlock (&self->lock);
}

void reply_send (request_t *self, unsigned status, const char *type, const void *data,
                 size_t len)
{
    void *copy = memory_alloc (len);
    memcpy (copy, data, len);
    reply_send_owned (self, status, type, copy, len);
}

void reply_text (request_t *self, unsigned status, const char *fmt, ...)
{
    va_list args;
    char *text = NULL;
    va_start (args, fmt);
    int len = vasprintf (&text, fmt, args);
    va_end (args);
    assert (len >= 0);
    reply_send (self, status, "text/plain; charset=utf-8", text, (size_t)len);
    free (text);
}

void reply_busy (request_t *self)
{
    reply_field (self, "Retry-After", "1");
    reply_text (self, 503, EXCHANGE_BUSY);
}

int reply_write (request_t *self, const void *data, size_t len)
{
    if (self->head.method && strcmp (self->head.method, "HEAD") == 0)
        return 0;
    pthread_mutex_lock (&self->lock);
    /* Small writes are collected in the ring buffer. The handler waits for the library
     * to consume the bytes that were not buffered. */
    size_t n = len < BORROW_MIN && !self->closed ? ring_put (&self->out, data, len) : 0;
    self->borrowed = (const uint8_t *)data + n;
    self->n_borrowed = len - n;
    exchange_resume (self);
    while (self->n_borrowed > 0 && !self->closed)
        pthread_cond_wait (&self->changed, &self->lock);
    bool lost = self->n_borrowed > 0;
    self->n_borrowed = 0;
    pthread_mutex_unlock (&self->lock);
    return lost ? -1 : 0;
}

void reply_abort (request_t *self)
{
    pthread_mutex_lock (&self->lock);
    self->aborted = true;
    exchange_resume (self);
    pthread_mutex_unlock (&self->lock);
}

unsigned reply_status (const request_t *self)
{
    return self->status;
}

void exchange_finish (request_t *self)
{
    if (self->has_slot)
        slots_release (self->slots, self->user);
    if (!self->status)
        reply_text (self, 500, "internal error: the gateway produced no response\n");
    pthread_mutex_lock (&self->lock);
    self->finished = true;
    exchange_resume (self);
    pthread_mutex_unlock (&self->lock);
}
