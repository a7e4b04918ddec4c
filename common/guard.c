/* SPDX-License-Identifier: MPL-2.0 */
#include "common/guard.h"

#include <pthread.h>
#include <signal.h>
#include <stddef.h>

static _Thread_local guard_t *innermost;
static struct sigaction before_bus, before_segv;

void guard_escape (void)
{
    if (innermost)
        siglongjmp (innermost->env, 1);
}

static void on_fault (int signal, siginfo_t *info, void *context)
{
    (void)context;
    if (info->si_code <= 0) { /* the signal was sent, and says nothing about a file */
        sigaction (signal, &(struct sigaction){.sa_handler = SIG_DFL}, NULL);
        raise (signal);
    }
    guard_escape ();
    /* The access is repeated, and then reaches the previous handler. */
    sigaction (signal, signal == SIGBUS ? &before_bus : &before_segv, NULL);
}

static void install (int signal, struct sigaction *before)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    struct sigaction current,
        action = {.sa_sigaction = on_fault, .sa_flags = SA_SIGINFO | SA_NODEFER};

    sigemptyset (&action.sa_mask);
    pthread_mutex_lock (&lock);
    sigaction (signal, NULL, &current);
    if (current.sa_sigaction != on_fault || !(current.sa_flags & SA_SIGINFO))
        sigaction (signal, &action, before);
    pthread_mutex_unlock (&lock);
}

void guard_install (void)
{
    install (SIGBUS, &before_bus);
}

void guard_install_segv (void)
{
    install (SIGSEGV, &before_segv);
}

sigjmp_buf *guard_begin (guard_t *guard)
{
    guard->outer = innermost;
    innermost = guard;
    return &guard->env;
}

void guard_end (const guard_t *guard)
{
    innermost = guard->outer;
}
