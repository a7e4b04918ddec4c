/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zmq.h>

#include "common/log.h"
#include "common/map.h"
#include "msgs/transport/zap.h"

#define ENDPOINT "inproc://zeromq.zap.01"
#define PARTS    16

typedef struct rule {
    char domain[48];
    uint8_t key[32];
    int role;
    bool once; /* KEY is a token: for PLAIN, and used up by it */
    char name[64];
} rule_t;

struct zap {
    pthread_mutex_t lock;
    map_t *rules; /* by domain and key */
    uint64_t refused;
    void *ctx;
    void *rep;
    void *stop; /* PAIR, our end */
    void *stopped;
    pthread_t thread;
};

/* What a rule is found by. */
typedef struct who {
    const char *domain;
    const uint8_t *key;
} who_t;

static bool matches (const void *entry, const void *key)
{
    const rule_t *rule = entry;
    const who_t *who = key;

    return memcmp (rule->key, who->key, 32) == 0 &&
           strcmp (rule->domain, who->domain) == 0;
}

static uint64_t hash (const char *domain, const uint8_t key[32])
{
    uint64_t parts[4], h = strlen (domain) + (uint8_t)domain[0];

    memcpy (parts, key, sizeof parts);
    for (int i = 0; i < 4; i++)
        h = map_hash (h ^ parts[i]);
    return h;
}

static rule_t *find (const zap_t *self, const char *domain, const uint8_t key[32])
{
    return map_find (self->rules, hash (domain, key), &(who_t){domain, key});
}

static void drop (zap_t *self, const char *domain, const uint8_t key[32])
{
    free (map_take (self->rules, hash (domain, key), &(who_t){domain, key}));
}

/* One request is 7 or 8 parts (RFC 27): version, request id, domain, address, identity,
 * mechanism, credentials …. */
typedef struct request {
    size_t n;
    size_t len[PARTS];
    uint8_t data[PARTS][256];
} request_t;

static int receive (void *rep, request_t *r)
{
    r->n = 0;
    int more = 1;
    while (more) {
        zmq_msg_t msg;
        zmq_msg_init (&msg);
        if (zmq_msg_recv (&msg, rep, 0) < 0) {
            zmq_msg_close (&msg);
            return -1;
        }
        more = zmq_msg_more (&msg);
        if (r->n < PARTS) {
            size_t len = zmq_msg_size (&msg);
            if (len > sizeof r->data[0] - 1)
                len = sizeof r->data[0] - 1;
            memcpy (r->data[r->n], zmq_msg_data (&msg), len);
            r->data[r->n][len] = 0;
            r->len[r->n++] = len;
        }
        zmq_msg_close (&msg);
    }
    return 0;
}

static void reply (void *rep, const request_t *r, const char *code, const char *text,
                   const char *user)
{
    zmq_send (rep, "1.0", 3, ZMQ_SNDMORE);
    zmq_send (rep, r->n > 1 ? r->data[1] : (const uint8_t *)"",
              r->n > 1 ? r->len[1] : 0, ZMQ_SNDMORE);
    zmq_send (rep, code, 3, ZMQ_SNDMORE);
    zmq_send (rep, text, strlen (text), ZMQ_SNDMORE);
    zmq_send (rep, user, strlen (user), ZMQ_SNDMORE);
    zmq_send (rep, "", 0, 0);
}

/* The name is the token, the password says nothing. Only counted: whoever comes before
 * his key does comes again. */
static void decide_token (zap_t *self, const request_t *r)
{
    uint8_t token[32];
    bool is_token = r->len[6] == KEY_TEXT - 1 &&
                    keys_text_to_raw ((const char *)r->data[6], token) == DFS_OK;
    pthread_mutex_lock (&self->lock);
    rule_t *rule = is_token ? find (self, (const char *)r->data[2], token) : NULL;
    bool allowed = rule && rule->once;
    if (allowed)
        drop (self, (const char *)r->data[2], token);
    else
        self->refused++;
    pthread_mutex_unlock (&self->lock);
    reply (self->rep, r, allowed ? "200" : "400", allowed ? "OK" : "not a token", "");
}

static void decide (zap_t *self, const request_t *r)
{
    if (r->n >= 7 && strcmp ((const char *)r->data[5], "PLAIN") == 0) {
        decide_token (self, r);
        return;
    }
    if (r->n < 7 || strcmp ((const char *)r->data[0], "1.0") != 0 ||
        strcmp ((const char *)r->data[5], "CURVE") != 0 || r->len[6] != 32) {
        reply (self->rep, r, "400", "CURVE is required", "");
        return;
    }
    char text[KEY_TEXT];
    keys_raw_to_text (r->data[6], text);
    pthread_mutex_lock (&self->lock);
    const rule_t *rule = find (self, (const char *)r->data[2], r->data[6]);
    bool allowed = rule && !rule->once;
    if (!allowed)
        self->refused++;
    pthread_mutex_unlock (&self->lock);
    if (!allowed) {
        char peer[280], domain[280];
        log_warn_limited ("handshake_refused", "domain=%s peer=%s key=%s",
                          log_quote (domain, sizeof domain, (const char *)r->data[2]),
                          log_quote (peer, sizeof peer, (const char *)r->data[3]),
                          text);
        reply (self->rep, r, "400", "key is not allowed here", "");
        return;
    }
    reply (self->rep, r, "200", "OK", text);
}

static void *run (void *arg)
{
    zap_t *self = arg;
    zmq_pollitem_t items[2] = {{.socket = self->rep, .events = ZMQ_POLLIN},
                               {.socket = self->stopped, .events = ZMQ_POLLIN}};
    for (;;) {
        int rc = zmq_poll (items, 2, -1);
        if (rc < 0 && errno != EINTR)
            break;
        if (rc < 0)
            continue;
        if (items[1].revents)
            break;
        request_t r;
        if (items[0].revents && receive (self->rep, &r) == 0)
            decide (self, &r);
    }
    zmq_close (self->rep);
    zmq_close (self->stopped);
    return NULL;
}

zap_t *zap_new (void *ctx, dfs_error_t *err)
{
    zap_t *self = calloc (1, sizeof *self);
    assert (self);
    pthread_mutex_init (&self->lock, NULL);
    self->rules = map_new_keyed (matches);
    self->ctx = ctx;
    self->rep = zmq_socket (ctx, ZMQ_REP);
    self->stop = zmq_socket (ctx, ZMQ_PAIR);
    self->stopped = zmq_socket (ctx, ZMQ_PAIR);
    int zero = 0;
    char name[64];
    snprintf (name, sizeof name, "inproc://dfs-zap-%p", (void *)self);
    if (!self->rep || !self->stop || !self->stopped ||
        zmq_setsockopt (self->rep, ZMQ_LINGER, &zero, sizeof zero) < 0 ||
        zmq_setsockopt (self->stop, ZMQ_LINGER, &zero, sizeof zero) < 0 ||
        zmq_bind (self->rep, ENDPOINT) < 0 || zmq_bind (self->stop, name) < 0 ||
        zmq_connect (self->stopped, name) < 0 ||
        pthread_create (&self->thread, NULL, run, self) != 0) {
        fail (err, DFS_ESYS, "cannot start the ZeroMQ authentication (ZAP) handler: %s",
              zmq_strerror (errno));
        if (self->rep)
            zmq_close (self->rep);
        if (self->stop)
            zmq_close (self->stop);
        if (self->stopped)
            zmq_close (self->stopped);
        pthread_mutex_destroy (&self->lock);
        map_destroy (&self->rules, NULL);
        free (self);
        return NULL;
    }
    return self;
}

void zap_destroy (zap_t **self_p)
{
    zap_t *self = *self_p;
    if (!self)
        return;
    zmq_send (self->stop, "", 0, 0);
    pthread_join (self->thread, NULL);
    zmq_close (self->stop);
    pthread_mutex_destroy (&self->lock);
    map_destroy (&self->rules, free);
    free (self);
    *self_p = NULL;
}

static void put (zap_t *self, const char *domain, const uint8_t key[32], int role,
                 bool once, const char *name)
{
    rule_t *r = find (self, domain, key);
    if (!r) {
        r = calloc (1, sizeof *r);
        assert (r);
        snprintf (r->domain, sizeof r->domain, "%s", domain);
        memcpy (r->key, key, 32);
        map_add (self->rules, hash (r->domain, key), r);
    }
    r->role = role;
    r->once = once;
    snprintf (r->name, sizeof r->name, "%s", name);
}

static void forget (zap_t *self, const char *domain)
{
    size_t n = 0, cursor = 0;
    const rule_t *r;
    rule_t **gone = calloc (map_count (self->rules) + 1, sizeof *gone);
    assert (gone);
    while ((r = map_next (self->rules, &cursor)))
        if (strcmp (r->domain, domain) == 0)
            gone[n++] = find (self, domain, r->key);
    for (size_t i = 0; i < n; i++)
        drop (self, domain, gone[i]->key);
    free (gone);
}

void zap_allow (zap_t *self, const char *domain, const uint8_t key[32], int role,
                const char *name)
{
    pthread_mutex_lock (&self->lock);
    put (self, domain, key, role, false, name);
    pthread_mutex_unlock (&self->lock);
}

void zap_allow_once (zap_t *self, const char *domain, const uint8_t token[32])
{
    pthread_mutex_lock (&self->lock);
    put (self, domain, token, 0, true, "");
    pthread_mutex_unlock (&self->lock);
}

void zap_replace (zap_t *self, const char *domain, const zap_key_t *keys, size_t n)
{
    pthread_mutex_lock (&self->lock);
    forget (self, domain);
    for (size_t i = 0; i < n; i++)
        put (self, domain, keys[i].key, keys[i].role, false, keys[i].name);
    pthread_mutex_unlock (&self->lock);
}

void zap_forbid (zap_t *self, const char *domain, const uint8_t key[32])
{
    pthread_mutex_lock (&self->lock);
    drop (self, domain, key);
    pthread_mutex_unlock (&self->lock);
}

void zap_forget (zap_t *self, const char *domain)
{
    pthread_mutex_lock (&self->lock);
    forget (self, domain);
    pthread_mutex_unlock (&self->lock);
}

int zap_lookup (zap_t *self, const char *domain, const uint8_t key[32], char *name,
                unsigned long cap)
{
    pthread_mutex_lock (&self->lock);
    const rule_t *r = find (self, domain, key);
    int role = r ? r->role : 0;
    if (name && cap)
        snprintf (name, cap, "%s", r ? r->name : "");
    pthread_mutex_unlock (&self->lock);
    return role;
}

uint64_t zap_refused (zap_t *self)
{
    pthread_mutex_lock (&self->lock);
    uint64_t n = self->refused;
    pthread_mutex_unlock (&self->lock);
    return n;
}

int zap_message_key (void *msg, uint8_t key[32])
{
    const char *user = zmq_msg_gets (msg, "User-Id");
    return user && keys_text_to_raw (user, key) == DFS_OK ? 0 : -1;
}
