/* SPDX-License-Identifier: MPL-2.0 */
#include <assert.h>
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "common/log.h"
#include "msgs/auth/keys.h"
#include "msgs/control.pb-c.h"
#include "msgs/transport/sock.h"
#include "worker/links/access.h"

enum { KEYS_MAX = 65536 };

struct access {
    char *dir;
    zap_t *zap;
    directory_t *directory;
    struct timespec changed; /* of the directory, as last read for good */
    struct timespec warned;  /* of the directory: what cannot be read was told */
    zap_key_t *files;
    size_t n_files;
    bool told; /* by a broker: */
    uint8_t (*users)[32];
    size_t n_users;
};

access_t *access_new (const char *keys_dir, zap_t *zap, directory_t *directory)
{
    access_t *self = calloc (1, sizeof *self);
    assert (self);
    self->dir = strdup (keys_dir ? keys_dir : "");
    self->zap = zap;
    self->directory = directory;
    return self;
}

void access_destroy (access_t **self_p)
{
    access_t *self = *self_p;
    if (!self)
        return;
    free (self->dir);
    free (self->files);
    free (self->users);
    free (self);
    *self_p = NULL;
}

/* "user-NAME" and "worker-NAME" are public keys; "…_secret" are not ours to read. */
static bool parse (const char *dir, const char *file, const char **role, int *number,
                   char name[KEY_USER])
{
    static const char worker[] = "worker-";
    size_t len = strlen (file);
    if (keys_is_user (dir, file, name)) {
        *role = "user";
        *number = DFS__ROLE__ROLE_CLIENT;
        return true;
    }
    if ((len > 7 && strcmp (file + len - 7, "_secret") == 0) ||
        strncmp (file, worker, strlen (worker)) != 0 || len == strlen (worker))
        return false;
    *role = "worker";
    *number = DFS__ROLE__ROLE_WORKER;
    snprintf (name, KEY_USER, "%s", file + strlen (worker));
    return true;
}

static bool same_time (const struct timespec *a, const struct timespec *b)
{
    return a->tv_sec == b->tv_sec && a->tv_nsec == b->tv_nsec;
}

/* What comes into the directory within the same tick of its clock does not change its
 * time. */
static bool is_settled (const struct timespec *changed)
{
    struct timespec now;
    clock_gettime (CLOCK_REALTIME, &now);
    return now.tv_sec > changed->tv_sec + 1;
}

static void read_files (access_t *self)
{
    struct stat st;
    if (stat (self->dir, &st) != 0 || same_time (&st.st_mtim, &self->changed))
        return;
    bool whole = is_settled (&st.st_mtim);
    bool warn = !same_time (&st.st_mtim, &self->warned);
    DIR *dir = opendir (self->dir);
    if (!dir)
        return;
    self->n_files = 0;
    const struct dirent *d;
    while ((d = readdir (dir)) && self->n_files < KEYS_MAX) {
        const char *role;
        char name[KEY_USER];
        int number;
        keypair_t pair;
        dfs_error_t err = {0};
        if (!parse (self->dir, d->d_name, &role, &number, name))
            continue;
        if (keys_load_public (self->dir, role, name, &pair, &err) < 0) {
            if (warn)
                log_warn ("key_unreadable", "err=%d text=\"%s\"", err.code, err.text);
            self->warned = st.st_mtim;
            whole = false; /* it may be on its way: looked at again */
            continue;
        }
        self->files = realloc (self->files, (self->n_files + 1) * sizeof *self->files);
        assert (self->files);
        zap_key_t *entry = &self->files[self->n_files++];
        memcpy (entry->key, pair.public_key, 32);
        entry->role = number;
        snprintf (entry->name, sizeof entry->name, "%s", name);
    }
    closedir (dir);
    if (whole)
        self->changed = st.st_mtim;
}

void access_refresh (access_t *self)
{
    read_files (self);
    size_t n_members;
    member_t *members = directory_members (self->directory, &n_members);
    zap_key_t *next =
        calloc (self->n_files + self->n_users + n_members + 1, sizeof *next);
    assert (next);
    size_t n = 0;
    for (size_t i = 0; i < self->n_files; i++)
        if (!self->told || self->files[i].role == DFS__ROLE__ROLE_WORKER)
            next[n++] = self->files[i];
    for (size_t i = 0; i < self->n_users; i++) {
        zap_key_t *entry = &next[n++];
        entry->role = DFS__ROLE__ROLE_CLIENT;
        memcpy (entry->key, self->users[i], 32);
    }
    for (size_t i = 0; i < n_members; i++) {
        if (!members[i].has_key)
            continue;
        zap_key_t *entry = &next[n++];
        entry->role = DFS__ROLE__ROLE_WORKER;
        memcpy (entry->key, members[i].key, 32);
        memcpy (entry->name, members[i].name, sizeof entry->name);
    }
    zap_replace (self->zap, sock_domain (SOCK_INGEST), next, n);
    free (members);
    free (next);
}

void access_users (access_t *self, const uint8_t *keys, size_t n)
{
    free (self->users);
    self->users = calloc (n + 1, sizeof *self->users);
    assert (self->users);
    if (n > 0)
        memcpy (self->users, keys, n * sizeof *self->users);
    self->n_users = n;
    self->told = true;
    access_refresh (self);
}
