/* SPDX-License-Identifier: MPL-2.0 */
/* Binds to the first address of the host that accepts a listening socket. */
#include "common/net/listen.h"

#include <netdb.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define BACKLOG 1024

/* Returns the listening socket, or -1 with errno set. */
static int open_one (const struct addrinfo *at)
{
    int on = 1, off = 0;
    int fd = socket (at->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return -1;
    setsockopt (fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (at->ai_family == AF_INET6)
        setsockopt (fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    if (bind (fd, at->ai_addr, at->ai_addrlen) == 0 && listen (fd, BACKLOG) == 0)
        return fd;
    close (fd);
    return -1;
}

uint16_t listen_port (int fd)
{
    struct sockaddr_in6 own = {0}; /* IPv4 has the port at the same offset */
    socklen_t len = sizeof own;

    return getsockname (fd, (struct sockaddr *)&own, &len) == 0 ? ntohs (own.sin6_port)
                                                                : 0;
}

int listen_on (const char *host, uint16_t port, uint16_t *actual, dfs_error_t *err)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
    struct addrinfo *list = NULL;
    char service[8], bare[256];
    size_t len = strlen (host);
    bool any = strcmp (host, "*") == 0, brackets = *host == '[' && len > 2;
    snprintf (service, sizeof service, "%u", port);
    snprintf (bare, sizeof bare, "%.*s", (int)(brackets ? len - 2 : len),
              brackets ? host + 1 : host);
    hints.ai_family = any ? AF_INET6 : AF_UNSPEC;
    int rc = getaddrinfo (any ? NULL : bare, service, &hints, &list);
    if (rc)
        return fail (err, DFS_ECONFIG, "cannot resolve the bind address %s: %s", host,
                     gai_strerror (rc));
    int fd = -1;
    for (const struct addrinfo *at = list; at && fd < 0; at = at->ai_next)
        fd = open_one (at);
    freeaddrinfo (list);
    if (fd < 0 && any) /* the machine may lack IPv6 */
        return listen_on ("0.0.0.0", port, actual, err);
    if (fd < 0)
        return fail_errno (err, "listen on %s, port %u", host, port);
    *actual = listen_port (fd);
    return fd;
}
