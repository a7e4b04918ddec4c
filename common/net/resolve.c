/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the cache of host names. One lock guards all entries. A name has at most
 * one lookup thread, which stores its result even if no caller waits any longer. */
#include "common/net/resolve.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/clock.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/net/addresses.h"
#include "common/thread/thread.h"
#include "common/units.h"

#define NAMES_MAX  4096
#define FRESH_NS   SEC
#define SLOW_NS    (2 * SEC)
#define REFRESH_MS 50 /* the longest wait for a new result if there is an old one */

typedef struct name {
    struct name *next;
    char host[256];
    addresses_t addresses; /* the last good result, with the best address first */
    const char *failure;   /* of the last lookup, or NULL */
    uint16_t port;         /* that the last lookup probes, or 0 */
    uint64_t started_at, ended_at;
    unsigned waiters;
    bool in_flight, slow;
} name_t;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t ended;
static name_t *names;
static atomic_bool logging;

static void lock_names (void)
{
    pthread_mutex_lock (&lock);
}

static void unlock_names (void)
{
    pthread_mutex_unlock (&lock);
}

/* The child of a fork has none of the threads. */
static void forget_threads (void)
{
    for (name_t *name = names; name; name = name->next) {
        name->in_flight = false;
        name->waiters = 0;
    }
    thread_cond_init (&ended);
    unlock_names ();
}

static void initialize (void)
{
    thread_cond_init (&ended);
    pthread_atfork (lock_names, unlock_names, forget_threads);
}

/* Logs how the result of a lookup differs from the previous one. */
static void log_changes (const name_t *name, const char *failure, const char *address,
                         bool slow)
{
    const char *last = name->addresses.n ? name->addresses.all[0] : NULL;
    char buffer[300];
    const char *host = log_quote (buffer, sizeof buffer, name->host);

    if (failure && !name->failure)
        log_warn ("name_unresolved", "host=%s last_address=%s err=\"%s\"", host,
                  last ? last : "-", failure);
    if (!failure && (name->failure || (last && strcmp (last, address) != 0)))
        log_info ("name_resolved", "host=%s address=%s", host, address);
    if (!failure && slow && !name->slow)
        log_warn ("name_slow",
                  "host=%s err=\"the lookup took several seconds: check the name "
                  "servers in /etc/resolv.conf\"",
                  host);
}

/* Only this thread changes the result of NAME, so it reads without the lock. */
static void *look_up (void *arg)
{
    name_t *name = arg;
    addresses_t found;
    const char *failure = addresses_look_up (name->host, &found);
    bool slow = clock_mono () - name->started_at > SLOW_NS;

    if (failure)
        found = name->addresses;
    /* A name server may rotate its records, which must not move any connection. */
    addresses_prefer (&found, name->addresses.all[0]);
    if (name->port)
        addresses_prefer_reachable (&found, name->port);
    if (logging)
        log_changes (name, failure, found.all[0], slow);
    lock_names ();
    name->addresses = found;
    name->failure = failure;
    name->slow = slow;
    name->ended_at = clock_mono ();
    name->in_flight = false;
    pthread_cond_broadcast (&ended);
    unlock_names ();
    return NULL;
}

/* Returns the entry of HOST. A full cache reuses its oldest idle entry, or returns
 * NULL. */
static name_t *find_or_add (const char *host)
{
    name_t *name, *oldest = NULL;
    size_t n = 0;

    for (name = names; name; name = name->next, n++) {
        if (strcmp (name->host, host) == 0)
            return name;
        if (!name->in_flight && !name->waiters &&
            (!oldest || name->ended_at < oldest->ended_at))
            oldest = name;
    }
    if (n < NAMES_MAX) {
        name = memory_zalloc (sizeof *name);
        name->next = names;
        names = name;
    } else if (oldest) {
        name = oldest;
        *name = (name_t){.next = name->next};
    } else
        return NULL;
    snprintf (name->host, sizeof name->host, "%s", host);
    return name;
}

/* Starts a lookup if one is due, and waits for it. The caller holds the lock. */
static void refresh (name_t *name, uint16_t port, int timeout_ms)
{
    const uint64_t previous = name->ended_at;
    uint64_t now = clock_mono ();
    bool unprobed = port && !name->port && name->addresses.n > 1, started = false;
    pthread_t thread;

    if (!name->in_flight && (!previous || unprobed || now - previous > FRESH_NS)) {
        name->port = port;
        name->started_at = now;
        name->in_flight = started = thread_start (&thread, 0, look_up, name) == 0;
    }
    if (previous && !unprobed && timeout_ms > REFRESH_MS)
        timeout_ms = REFRESH_MS;
    const uint64_t end = name->started_at + (uint64_t)timeout_ms * MS;
    name->waiters++;
    while (name->in_flight && name->ended_at == previous && (now = clock_mono ()) < end)
        thread_cond_wait (&ended, &lock, end - now);
    name->waiters--;
    /* The thread frees the resolver's state as it ends, which should precede exit. */
    if (started && name->ended_at != previous)
        pthread_join (thread, NULL);
    else if (started)
        pthread_detach (thread);
}

static int explain (const name_t *name, dfs_error_t *err)
{
    bool pending = name->in_flight && !name->failure &&
                   clock_mono () - name->started_at < RESOLVE_FULL_MS * MS;

    return fail (err, pending ? DFS_ETIMEOUT : DFS_EUNAVAIL, "cannot resolve %s: %s",
                 name->host,
                 name->failure     ? name->failure
                 : name->in_flight ? "the name server does not respond"
                                   : "cannot start a thread");
}

static int resolve_all (const char *host, uint16_t port, int timeout_ms,
                        addresses_t *out, dfs_error_t *err)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    int rc;

    if (addresses_parse (host, out))
        return DFS_OK;
    if (strlen (host) >= sizeof names->host)
        return fail (err, DFS_EINVAL, "host name is too long");
    pthread_once (&once, initialize);
    lock_names ();
    name_t *name = find_or_add (host);
    if (name) {
        refresh (name, port, timeout_ms);
        *out = name->addresses;
        rc = out->n ? DFS_OK : explain (name, err);
    } else
        rc = fail (err, DFS_EUNAVAIL, "cannot resolve %s: too many lookups", host);
    unlock_names ();
    return rc;
}

static int copy_address (const char *address, char *out, size_t cap, dfs_error_t *err)
{
    return snprintf (out, cap, "%s", address) < (int)cap
               ? DFS_OK
               : fail (err, DFS_EINTERNAL, "the address %s is too long", address);
}

int resolve_peer (const char *host, uint16_t port, char *out, size_t cap,
                  int timeout_ms, dfs_error_t *err)
{
    addresses_t found;
    int rc = resolve_all (host, port, timeout_ms, &found, err);

    return rc < 0 ? rc : copy_address (found.all[0], out, cap, err);
}

int resolve_host (const char *host, char *out, size_t cap, int timeout_ms,
                  dfs_error_t *err)
{
    return resolve_peer (host, 0, out, cap, timeout_ms, err);
}

int resolve_local (const char *host, char *out, size_t cap, int timeout_ms,
                   dfs_error_t *err)
{
    addresses_t found;
    int rc = resolve_all (host, 0, timeout_ms, &found, err);

    if (rc < 0)
        return rc;
    const char *local = addresses_find_local (&found);
    return local ? copy_address (local, out, cap, err)
                 : fail (err, DFS_ENOENT, "%s is not an address of this machine", host);
}

void resolve_enable_log (void)
{
    logging = true;
}
