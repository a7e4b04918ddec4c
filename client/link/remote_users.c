/* SPDX-License-Identifier: MPL-2.0 */
#include "client/link/remote_users.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/link/remote_clusters.h"
#include "common/error.h"
#include "msgs/config/cluster.h"

#define KEYS_MAX 64 /* that somebody has */

/* --- whose a key is --- */

typedef struct row {
    const uint8_t *key;
    const person_t *of;
} row_t;

typedef struct rows {
    row_t *all; /* by keys */
    size_t n;
} rows_t;

static int by_key (const void *a, const void *b)
{
    return memcmp (((const row_t *)a)->key, ((const row_t *)b)->key, 32);
}

static rows_t sort_keys (const persons_t *persons)
{
    rows_t out = {0};
    size_t n = 0;

    for (size_t i = 0; i < persons->n; i++)
        n += persons->all[i].n_keys;
    out.all = calloc (n + 1, sizeof *out.all);
    assert (out.all);
    for (size_t i = 0; i < persons->n; i++)
        for (size_t k = 0; k < persons->all[i].n_keys; k++)
            out.all[out.n++] = (row_t){persons->all[i].keys[k], &persons->all[i]};
    if (out.n > 1)
        qsort (out.all, out.n, sizeof *out.all, by_key);
    return out;
}

/* Who has KEY here; NULL: nobody. */
static const person_t *owner_of (const rows_t *rows, const uint8_t key[32])
{
    const row_t like = {.key = key};
    const row_t *row =
        rows->n ? bsearch (&like, rows->all, rows->n, sizeof like, by_key) : NULL;

    return row ? row->of : NULL;
}

/* --- one of them --- */

/* GUEST gets the keys that THEIR one has. Who has a key as another user here comes in as that
 * one. */
static void take_keys (const rows_t *rows, const person_t *their, person_t *guest)
{
    for (size_t i = 0; i < their->n_keys && guest->n_keys < KEYS_MAX; i++) {
        const person_t *owner = owner_of (rows, their->keys[i]);
        if (!owner || strcmp (owner->name, guest->name) == 0)
            memcpy (guest->keys[guest->n_keys++], their->keys[i], 32);
    }
}

/* OLD, whose keys are in ROWS, has those of GUEST and no others. */
static bool has_same_keys (const rows_t *rows, const person_t *old, const person_t *guest)
{
    for (size_t i = 0; i < guest->n_keys; i++)
        if (owner_of (rows, guest->keys[i]) != old)
            return false;
    return old->n_keys == guest->n_keys;
}

static int renew_one (dfs_t *here, const persons_t *ours, const rows_t *rows,
                      const person_t *their, const char *cluster, size_t *n,
                      dfs_error_t *err)
{
    uint8_t keys[KEYS_MAX][32];
    person_t guest = {.origin = their->id, .keys = keys};
    int len = snprintf (guest.name, sizeof guest.name, "%s@%s", their->name, cluster);
    int rc = 0;

    if (len >= (int)sizeof guest.name) /* there is no room for such a name */
        return 0;
    const person_t *old = persons_find (ours, guest.name);
    take_keys (rows, their, &guest);
    *n += guest.n_keys > 0;
    if (old && old->origin != guest.origin) { /* somebody else, whose rights are not theirs */
        rc = dfs_user_remove (here, guest.name, err);
        old = NULL;
    }
    if (rc < 0 || (old ? has_same_keys (rows, old, &guest) : guest.n_keys == 0))
        return rc;
    return guest_set (here, &guest, err);
}

/* --- all of them --- */

/* NAME is of CLUSTER: "anna@b". */
static bool is_from (const char *name, const char *cluster)
{
    const char *at = strchr (name, '@');

    return at && strcmp (at + 1, cluster) == 0;
}

/* Who is gone there, or (THEIRS NULL) everybody. */
static int remove_gone (dfs_t *here, const persons_t *ours, const persons_t *theirs,
                        const char *cluster, dfs_error_t *err)
{
    int rc = 0;

    for (size_t i = 0; rc == 0 && i < ours->n; i++) {
        char name[sizeof ours->all[i].name];
        snprintf (name, sizeof name, "%s", ours->all[i].name);
        if (!is_from (name, cluster))
            continue;
        *strchr (name, '@') = 0;
        if (!theirs || !persons_find (theirs, name))
            rc = dfs_user_remove (here, ours->all[i].name, err);
        if (rc == DFS_ENOENT) /* another dfs-link was faster */
            rc = 0;
    }
    return rc;
}

/* The people of CLUSTER, and as whom we are there: that one has a key, or none are told. */
static int ask_there (const char *config, const char *cluster, char **as,
                      persons_t *theirs, dfs_error_t *err)
{
    const dfs_options_t options = {0};
    char *path = cluster_known (config, cluster);
    cluster_t *its = NULL;
    dfs_t *there = remote_clusters_open (config, cluster, &options, err);
    int rc = there ? 0 : err->code;

    if (rc == 0 && !(its = cluster_load_client (path, err)))
        rc = err->code;
    if (rc == 0 && !its->secure)
        rc = fail (
            err, DFS_EINVAL,
            "cluster %s has 'security = none', so it does not authenticate its users",
            cluster);
    if (rc == 0)
        rc = persons_ask (there, theirs, err);
    if (rc == 0) {
        const person_t *own = persons_find (theirs, its->user);
        *as = strdup (its->user);
        assert (*as);
        if (!own || own->n_keys == 0)
            rc = fail (err, DFS_EVERSION,
                       "cluster %s does not report the public keys of its users: its "
                       "brokers run an older version of dfs",
                       cluster);
    }
    cluster_destroy (&its);
    dfs_close (&there);
    free (path);
    return rc;
}

/* NAME is neither one of us there, nor their dfs-link, nor a guest there. */
static bool is_person (const char *name, const char *as)
{
    return !strchr (name, '@') && strcmp (name, as) != 0 &&
           strcmp (name, CLUSTER_LINK_USER) != 0;
}

int remote_users_sync (dfs_t *here, const char *config, const char *cluster, size_t *n,
                  dfs_error_t *err)
{
    persons_t ours = {0}, theirs = {0};
    char *as = NULL;
    int rc = ask_there (config, cluster, &as, &theirs, err);

    *n = 0;
    if (rc == 0)
        rc = persons_ask (here, &ours, err);
    rows_t rows = sort_keys (&ours);
    for (size_t i = 0; rc == 0 && i < theirs.n; i++)
        if (is_person (theirs.all[i].name, as))
            rc = renew_one (here, &ours, &rows, &theirs.all[i], cluster, n, err);
    if (rc == 0)
        rc = remove_gone (here, &ours, &theirs, cluster, err);
    free (rows.all);
    free (as);
    persons_clear (&ours);
    persons_clear (&theirs);
    return rc;
}

int remote_users_remove_all (dfs_t *here, const char *cluster, dfs_error_t *err)
{
    persons_t ours = {0};
    int rc = persons_ask (here, &ours, err);

    if (rc == 0)
        rc = remove_gone (here, &ours, NULL, cluster, err);
    persons_clear (&ours);
    return rc;
}
