/* SPDX-License-Identifier: MPL-2.0 */
/* Shows the replies of one follower, which libdfs would hide by asking the leader.
 *
 *   ask_follower CONFIG USER BROKER PATH COMMAND
 *
 * Opens PATH at BROKER, and runs the shell command. Directly afterward, it fetches a
 * byte with the old handle, and requests the size of PATH. It prints one line for each
 * reply, and stops with an error if the Hello or the Open fails. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/session/client.h"
#include "client/lib/session/hello.h"
#include "client/lib/session/leader.h"
#include "msgs/transport/envelope.h"

#define WAIT_MS 5000

static void *sock;
static arena_t *arena;

static bool wait_for (short events)
{
    zmq_pollitem_t item = {.socket = sock, .events = events};

    return zmq_poll (&item, 1, WAIT_MS) == 1;
}

/* Returns the successful reply with SEQ. Otherwise prints the reason. */
static const Dfs__Envelope *receive (const char *what, uint64_t seq)
{
    envelope_from_t from;
    Dfs__Envelope *env;

    while (wait_for (ZMQ_POLLIN))
        if (envelope_recv (sock, false, false, arena, &from, &env, NULL) == 1 &&
            env->seq == seq) {
            if (!env->status)
                return env;
            printf ("%s %s\n", what, dfs_error_name (env->status->code));
            return NULL;
        }
    printf ("%s unanswered\n", what);
    return NULL;
}

static const Dfs__Envelope *ask (const char *what, const ProtobufCMessage *body)
{
    static uint64_t seq;
    Dfs__Envelope env = DFS__ENVELOPE__INIT;

    message_set (&env, seq, ++seq);
    envelope_put (&env, body);
    envelope_send (sock, NULL, 0, &env);
    return receive (what, seq);
}

static void fetch_byte (ProtobufCBinaryData *handle)
{
    Dfs__Fetch fetch = DFS__FETCH__INIT;
    Dfs__Piece piece = DFS__PIECE__INIT, *pieces = &piece;

    piece.piece = piece.length = 1;
    fetch.handles = handle;
    fetch.pieces = &pieces;
    fetch.n_handles = fetch.n_pieces = 1;
    const Dfs__Envelope *reply = ask ("fetch", &fetch.base);
    if (reply)
        printf ("fetch worker %u\n", reply->fetching->pieces[0]->worker);
}

static void print_size (ProtobufCBinaryData *path)
{
    Dfs__Stat stat = DFS__STAT__INIT;

    stat.paths = path;
    stat.n_paths = 1;
    const Dfs__Envelope *reply = ask ("stat", &stat.base);
    const Dfs__StatResult *result = reply ? reply->stat_reply->results[0] : NULL;
    if (result && result->attr)
        printf ("stat size %llu\n", (unsigned long long)result->attr->size);
    else if (result)
        printf ("stat %s\n", dfs_error_name (result->code));
}

static int converse (const dfs_t *dfs, char *name, const char *command)
{
    const hello_t who = {
        .cluster = dfs->cluster, .id = &dfs->id, .user = dfs->user, .follower = true};
    ProtobufCBinaryData path = {strlen (name), (uint8_t *)name};
    Dfs__Open open = DFS__OPEN__INIT;

    if (!wait_for (ZMQ_POLLOUT) || hello_send (sock, &who, 0) < 0 ||
        !receive ("hello", 0))
        return 1;
    open.paths = &path;
    open.n_paths = 1;
    const Dfs__Envelope *reply = ask ("open", &open.base);
    if (!reply || reply->opened->results[0]->code < 0 ||
        system (command) != 0) /* NOLINT(cert-env33-c) */
        return 1;
    fetch_byte (&reply->opened->results[0]->handle);
    print_size (&path);
    return 0;
}

int main (int argc, char **argv)
{
    dfs_error_t err = {0};
    leader_address_t at;
    int rc = 1;

    if (argc != 6) {
        fprintf (stderr, "usage: ask_follower CONFIG USER BROKER PATH COMMAND\n");
        return 2;
    }
    dfs_t *dfs = dfs_open (&(dfs_options_t){.config = argv[1], .user = argv[2]}, &err);
    leader_t *brokers = dfs ? leader_new (dfs->cluster, argv[3]) : NULL;
    void *ctx = zmq_ctx_new ();

    arena = arena_new (MESSAGE_ARENA);
    if (dfs && leader_pick (brokers, &at, &err) == 0 &&
        (sock = sock_new (ctx, SOCK_CLIENT, &dfs->id, NULL, &err)) &&
        sock_connect (sock, &dfs->id, at.host, at.port, at.key, &err) == 0)
        rc = converse (dfs, argv[4], argv[5]);
    else
        fprintf (stderr, "ask_follower: %s\n", err.text);
    sock_close (&sock);
    zmq_ctx_term (ctx);
    arena_destroy (&arena);
    leader_destroy (&brokers);
    dfs_close (&dfs);
    return rc;
}
