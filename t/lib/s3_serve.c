/* SPDX-License-Identifier: MPL-2.0 */
/* Usage: s3_serve DIR [PORT]
 *
 * Runs the server of s3_server.h for a shell test until SIGTERM. The main thread writes
 * the port to DIR/port once the server listens. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/io.h"
#include "t/lib/s3_server.h"

int main (int argc, char **argv)
{
    char path[1024], port[16];
    sigset_t signals;
    int signal;

    sigemptyset (&signals);
    sigaddset (&signals, SIGTERM);
    sigprocmask (SIG_BLOCK, &signals, NULL);
    s3_server_t *server =
        argc > 1 ? s3_server_start (
                       argv[1], argc > 2 ? (uint16_t)strtoul (argv[2], NULL, 10) : 0)
                 : NULL;
    if (!server) {
        fputs ("s3_serve: cannot start; usage: s3_serve DIR [PORT]\n", stderr);
        return 1;
    }
    snprintf (path, sizeof path, "%s/port", argv[1]);
    snprintf (port, sizeof port, "%u\n", s3_server_port (server));
    int rc = io_replace (path, port, strlen (port), 0644, NULL);
    if (rc == 0)
        sigwait (&signals, &signal);
    s3_server_stop (&server);
    return rc < 0;
}
