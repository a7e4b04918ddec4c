/* SPDX-License-Identifier: MPL-2.0 */
/* Sends messages that a program has built itself. Any thread may call the functions. */
#include "client/lib/internal.h"
#include "client/lib/session/at.h"
#include "msgs/transport/envelope.h"

void *client_raw_copy (arena_t *arena, const ProtobufCMessage *message)
{
    uint8_t *packed =
        arena_need (arena, protobuf_c_message_get_packed_size (message) + 1);

    return protobuf_c_message_unpack (message->descriptor, arena_allocator (arena),
                                      protobuf_c_message_pack (message, packed),
                                      packed);
}

int client_raw_query (dfs_t *dfs, const ProtobufCMessage *request,
                      const ProtobufCMessageDescriptor *type, arena_t *arena,
                      void **out, dfs_error_t *err)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT, *reply = NULL;

    envelope_put (&env, request);
    int rc = client_query (dfs, &env, &reply, err);
    const ProtobufCMessage *body = rc == 0 ? (void *)reply->hello : NULL; /* any body */
    if (body && body->descriptor == type)
        *out = client_raw_copy (arena, body);
    else if (rc == 0)
        rc = fail (err, DFS_EPROTO, "unexpected reply type from broker");
    dfs__envelope__free_unpacked (reply, NULL);
    return rc;
}

int client_raw_change (dfs_t *dfs, const Dfs__Op *op, dfs_error_t *err)
{
    return at_change (dfs, op, (dfs_at_t){0}, NULL, err);
}
