/* SPDX-License-Identifier: MPL-2.0 */
#include "t/unit/client/lib/lib_lookups.h"

#include <dlfcn.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <string.h>

atomic_uint lookups_done;
atomic_bool lookups_masked;
atomic_uint lookups_ended;

static pthread_key_t ending;

static void end_slowly (void *arg)
{
    (void)arg;
    poll (NULL, 0, 50);
    lookups_ended++;
}

static void make_key (void)
{
    pthread_key_create (&ending, end_slowly);
}

int getaddrinfo (const char *node, const char *service, const struct addrinfo *hints,
                 struct addrinfo **list)
{
    int (*next) (const char *, const char *, const struct addrinfo *,
                 struct addrinfo **);
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    sigset_t set;

    *(void **)&next = dlsym (RTLD_NEXT, "getaddrinfo");
    if (strcmp (node, "a.worker") != 0)
        return next (node, service, hints, list);
    pthread_sigmask (SIG_BLOCK, NULL, &set);
    lookups_masked = sigismember (&set, SIGUSR1) == 1;
    lookups_done++;
    pthread_once (&once, make_key);
    pthread_setspecific (ending, &ending);
    return next ("127.0.0.1", service, hints, list);
}
