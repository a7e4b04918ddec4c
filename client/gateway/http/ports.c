/* SPDX-License-Identifier: MPL-2.0 */
/* sd_notify(3) and sd_listen_fds(3) describe the protocol. */
#include "client/gateway/http/ports.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/daemon/daemon.h"
#include "common/net/listen.h"

enum { FIRST_PASSED_FD = 3 };

int ports_store (const char *host, uint16_t port, dfs_error_t *err)
{
    const char *path = getenv ("NOTIFY_SOCKET");
    char text[] = "FDSTORE=1\nFDNAME=port";
    _Alignas(struct cmsghdr) char control[CMSG_SPACE (sizeof (int))] = {0};
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    const struct msghdr message = {.msg_name = &to,
                                   .msg_namelen = sizeof to,
                                   .msg_iov = &(struct iovec){text, strlen (text)},
                                   .msg_iovlen = 1,
                                   .msg_control = control,
                                   .msg_controllen = sizeof control};
    struct cmsghdr *rights = (void *)control;

    if (!path || port >= IPPORT_RESERVED)
        return DFS_OK;
    const int fd = listen_on (host, port, &port, err);
    if (fd < 0)
        return fd;
    snprintf (to.sun_path, sizeof to.sun_path, "%s", path);
    *rights = (struct cmsghdr){.cmsg_len = CMSG_LEN (sizeof fd),
                               .cmsg_level = SOL_SOCKET,
                               .cmsg_type = SCM_RIGHTS};
    memcpy (CMSG_DATA (rights), &fd, sizeof fd);
    const int sender = socket (AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    const int rc = sendmsg (sender, &message, 0) < 0
                       ? fail_errno (err, "send port %u to systemd", port)
                       : DFS_OK;
    close (sender);
    close (fd);
    return rc;
}

int ports_open (const char *host, uint16_t port, uint16_t *actual, dfs_error_t *err)
{
    const char *pid = getenv ("LISTEN_PID"), *count = getenv ("LISTEN_FDS");
    const long n = pid && count && strtol (pid, NULL, 10) == getpid ()
                       ? strtol (count, NULL, 10)
                       : 0;

    if (n > 0) /* the ports must close when this process dies */
        daemon_notify ("FDSTOREREMOVE=1\nFDNAME=port");
    for (int fd = FIRST_PASSED_FD; port && fd < FIRST_PASSED_FD + n; fd++)
        if ((*actual = listen_port (fd)) == port &&
            fcntl (fd, F_SETFL, O_NONBLOCK) == 0)
            return fd;
    return listen_on (host, port, actual, err);
}
