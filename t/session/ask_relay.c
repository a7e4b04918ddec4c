/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the guards and limits of a relay with messages that libdfs never sends. USER
 * connects to BROKER, and calls LEADER unreachable.
 *
 *   ask_relay CONFIG USER BROKER LEADER claim OTHER   claims to relay for user OTHER,
 *                                 in its first Hello and again after an ordinary one
 *   ask_relay CONFIG USER BROKER LEADER many COUNT    opens that many connections
 *   ask_relay CONFIG USER BROKER LEADER fill COMMAND  runs the shell command, and then
 *                                 sends large requests until a reply arrives
 *
 * It prints the result of each Hello, and the MiB that `fill` has sent. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/session/client.h"
#include "client/lib/session/leader.h"
#include "msgs/transport/envelope.h"

#define WAIT_MS     60000
#define SOCKETS_MAX 512
#define FILL_MAX    1024 /* requests */

static dfs_t *dfs;
static void *ctx, *sockets[SOCKETS_MAX];
static size_t n_sockets;
static arena_t *arena;
static leader_address_t at;
static char *leader;

static bool wait_for (void *sock, short events, long ms)
{
    zmq_pollitem_t item = {.socket = sock, .events = events};

    return zmq_poll (&item, 1, ms) == 1;
}

static void *open_connection (void)
{
    void *sock = sock_new (ctx, SOCK_CLIENT, &dfs->id, NULL, NULL);

    if (!sock || n_sockets == SOCKETS_MAX ||
        sock_connect (sock, &dfs->id, at.host, at.port, at.key, NULL) < 0 ||
        !wait_for (sock, ZMQ_POLLOUT, WAIT_MS))
        exit (1);
    return sockets[n_sockets++] = sock;
}

static void print_reply (void *sock)
{
    envelope_from_t from;
    Dfs__Envelope *env;

    arena_reset (arena);
    if (!wait_for (sock, ZMQ_POLLIN, WAIT_MS) ||
        envelope_recv (sock, false, false, arena, &from, &env, NULL) != 1)
        puts ("unanswered");
    else if (env->status)
        puts (dfs_error_name (env->status->code));
    else if (env->body_case == DFS__ENVELOPE__BODY_WELCOME)
        printf ("welcome from %s\n", env->welcome->broker);
}

/* CLAIM may be NULL. */
static void say_hello (void *sock, char *user, Dfs__RelayedClient *claim)
{
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Hello hello = DFS__HELLO__INIT;

    hello.version_min = hello.version_max = ENVELOPE_VERSION;
    hello.cluster_id = (ProtobufCBinaryData){16, dfs->cluster->id};
    hello.role = DFS__ROLE__ROLE_CLIENT;
    hello.name = user;
    hello.unreachable = &leader;
    hello.n_unreachable = 1;
    hello.relayed = claim;
    envelope_put (&env, &hello.base);
    envelope_send (sock, NULL, 0, &env);
    print_reply (sock);
}

static void claim (char *other)
{
    Dfs__RelayedClient client = DFS__RELAYED_CLIENT__INIT;
    uint8_t address[16] = {0};
    void *sock = open_connection ();
    keypair_t pair;

    if (keys_load_public (dfs->cluster->keys_dir, "user", other, &pair, NULL) < 0)
        exit (1);
    client.key = (ProtobufCBinaryData){32, pair.public_key};
    client.address = (ProtobufCBinaryData){16, address};
    say_hello (sock, other, &client);
    say_hello (sock, dfs->user, NULL);
    say_hello (sock, other, &client);
}

static void fill (const char *command)
{
    static char text[MIB - KIB];
    Dfs__Envelope env = DFS__ENVELOPE__INIT;
    Dfs__Ping ping = DFS__PING__INIT;
    void *sock = open_connection ();
    int sent = 0;

    say_hello (sock, dfs->user, NULL);
    if (system (command) != 0) /* NOLINT(cert-env33-c) */
        exit (1);
    env.node = memset (text, 'x', sizeof text - 1);
    envelope_put (&env, &ping.base);
    while (sent < FILL_MAX && !wait_for (sock, ZMQ_POLLIN, 10))
        sent += envelope_send (sock, NULL, 0, &env) == DFS_OK;
    print_reply (sock);
    printf ("sent %d\n", sent);
}

int main (int argc, char **argv)
{
    dfs_error_t err = {0};

    if (argc != 7) {
        fprintf (stderr, "usage: ask_relay CONFIG USER BROKER LEADER MODE ARGUMENT\n");
        return 2;
    }
    dfs = dfs_open (&(dfs_options_t){.config = argv[1], .user = argv[2]}, &err);
    leader_t *brokers = dfs ? leader_new (dfs->cluster, argv[3]) : NULL;
    if (!dfs || leader_pick (brokers, &at, &err) < 0) {
        fprintf (stderr, "ask_relay: %s\n", err.text);
        return 1;
    }
    leader = argv[4];
    ctx = zmq_ctx_new ();
    arena = arena_new (MESSAGE_ARENA);
    if (strcmp (argv[5], "claim") == 0)
        claim (argv[6]);
    else if (strcmp (argv[5], "fill") == 0)
        fill (argv[6]);
    else
        for (unsigned long n = strtoul (argv[6], NULL, 10); n > 0; n--)
            say_hello (open_connection (), dfs->user, NULL);
    while (n_sockets > 0)
        sock_close (&sockets[--n_sockets]);
    zmq_ctx_term (ctx);
    arena_destroy (&arena);
    leader_destroy (&brokers);
    dfs_close (&dfs);
    return 0;
}
