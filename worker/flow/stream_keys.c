/* SPDX-License-Identifier: MPL-2.0 */
/* The keys are indexed by stream ID and by descriptor. Both maps have secret seeds. */
#include "worker/flow/stream_keys.h"

#include <stdlib.h>
#include <string.h>

#include "common/map.h"
#include "common/memory.h"
#include "common/rng.h"
#include "common/units.h"
#include "msgs/transport/sock.h"

#define KEYS_MAX    16384
#define KEYS_PER_FD 8
#define GRACE_NS    (10 * SEC)

typedef struct sender_key {
    aead_t *aead;
    sender_t sender; /* the CURVE connection that delivered the key */
    uint8_t token[32];
    uint64_t closed_at;       /* when that connection closed; 0 while it is open */
    struct sender_key *older; /* previous key from the same descriptor */
} sender_key_t;

struct stream_keys {
    zap_t *zap;
    map_t *by_stream;
    /* The newest key of each descriptor. A key can be read after the event that its
     * connection has closed, and the kernel reuses the descriptor: so a descriptor can
     * have several keys, in any order. All of them end with its next disconnect. */
    map_t *by_fd;
};

stream_keys_t *stream_keys_new (zap_t *zap)
{
    stream_keys_t *self = memory_zalloc (sizeof *self);

    self->zap = zap;
    self->by_stream = map_new (rng_secret_u64 ());
    self->by_fd = map_new (rng_secret_u64 ());
    return self;
}

static void drop (stream_keys_t *self, sender_key_t *key)
{
    map_remove (self->by_stream, aead_stream (key->aead));
    zap_forbid (self->zap, sock_domain (SOCK_SEALED_INGEST), key->token);
    aead_destroy (&key->aead);
    free (key);
}

void stream_keys_destroy (stream_keys_t **self_p)
{
    stream_keys_t *self = *self_p;
    size_t pos = 0;
    sender_key_t *key;

    if (!self)
        return;
    while ((key = map_next (self->by_stream, &pos))) {
        drop (self, key);
        pos = 0;
    }
    map_destroy (&self->by_stream, NULL);
    map_destroy (&self->by_fd, NULL);
    free (self);
    *self_p = NULL;
}

/* KEY is the newest of its descriptor. Drops the oldest one beyond the limit. */
static void limit_keys (stream_keys_t *self, sender_key_t *key)
{
    for (int n = 1; n < KEYS_PER_FD && key->older; n++)
        key = key->older;
    if (key->older)
        drop (self, key->older);
    key->older = NULL;
}

int stream_keys_add (stream_keys_t *self, const void *message, size_t len,
                     const sender_t *sender, dfs_error_t *err)
{
    aead_key_t received;
    int rc = aead_key_unpack (message, len, &received, err);

    if (rc < 0)
        return rc;
    if (!sender->has_key)
        return fail (err, DFS_EPROTO,
                     "received a stream key from an unauthenticated sender");
    if (map_count (self->by_stream) >= KEYS_MAX)
        return fail (err, DFS_EAGAIN, "too many stream keys are registered");
    sender_key_t *key = memory_zalloc (sizeof *key);
    key->aead = aead_new (&received);
    key->sender = *sender;
    aead_token (&received, key->token);
    if (map_get (self->by_stream, aead_stream (key->aead))) {
        aead_destroy (&key->aead);
        free (key);
        return fail (err, DFS_EPROTO, "the stream key is already registered");
    }
    map_put (self->by_stream, aead_stream (key->aead), key);
    key->older = map_remove (self->by_fd, (uint64_t)sender->fd);
    map_put (self->by_fd, (uint64_t)sender->fd, key);
    limit_keys (self, key);
    zap_allow_once (self->zap, sock_domain (SOCK_SEALED_INGEST), key->token);
    return DFS_OK;
}

int stream_keys_open_header (stream_keys_t *self, const void *header, size_t len,
                             sender_t *sender, aead_body_t *body, dfs_error_t *err)
{
    sender_key_t *key = map_get (self->by_stream, aead_stream_of (header, len));

    if (!key)
        return fail (err, DFS_EAUTH,
                     "received an encrypted frame for an unknown stream");
    sender->has_key = true;
    memcpy (sender->key, key->sender.key, sizeof sender->key);
    return aead_open (key->aead, header, len, body, err);
}

void stream_keys_disconnected (stream_keys_t *self, int fd, uint64_t now)
{
    for (sender_key_t *key = map_remove (self->by_fd, (uint64_t)fd); key;
         key = key->older)
        key->closed_at = now;
}

bool stream_keys_any (const stream_keys_t *self)
{
    return map_count (self->by_stream) > 0;
}

void stream_keys_expire (stream_keys_t *self, uint64_t now)
{
    size_t pos = 0;
    sender_key_t *key;

    while ((key = map_next (self->by_stream, &pos)))
        if (key->closed_at && now > key->closed_at + GRACE_NS) {
            drop (self, key);
            pos = 0;
        }
}
