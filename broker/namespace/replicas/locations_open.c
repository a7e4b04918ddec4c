/* SPDX-License-Identifier: MPL-2.0 */
/* Opens the location table. It is not synced, so it may be torn: it is used only if it
 * was closed or has been checked. */
#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "broker/namespace/replicas/locations_disks.h"
#include "common/io.h"
#include "common/log.h"

#define MAP_SIZE  (1ULL << 38)
#define FORMAT    3
#define STAMP_LEN (4 + 36) /* format, boot id */

const char *const locations_tables[L_COUNT] = {"meta", "disk", "copy", "on_disk",
                                               "dead"};

/* The boot ID is zero in the tables of all releases, so a table survives a reboot. */
static void stamp (uint8_t out[STAMP_LEN])
{
    memset (out, 0, STAMP_LEN);
    put_be32 (out, FORMAT);
}

static void release (locations_t **self_p)
{
    locations_t *self = *self_p;
    kv_abort (&self->txn);
    kv_close (&self->kv);
    disks_free (self);
    free (self);
    *self_p = NULL;
}

/* From now on the table on the disk is one that was not closed. */
static int open_up (locations_t *self, dfs_error_t *err)
{
    int rc = kv_del (self->kv, self->txn, L_META, "closed", 6, err);
    if (rc <= 0)
        return rc;
    rc = kv_commit (self->kv, &self->txn, err);
    if (rc == 0)
        rc = kv_sync (self->kv, err);
    self->txn = rc == 0 ? kv_begin (self->kv, true, err) : NULL;
    return rc == 0 && !self->txn ? DFS_EDAMAGED : rc;
}

enum { STAMP_NONE, STAMP_OURS, STAMP_OTHER };

static int found_stamp (locations_t *self, const uint8_t want[STAMP_LEN],
                        dfs_error_t *err)
{
    const void *value;
    size_t len;
    int rc = kv_get (self->kv, self->txn, L_META, "stamp", 5, &value, &len, err);
    if (rc <= 0)
        return rc;
    return len == STAMP_LEN && memcmp (value, want, STAMP_LEN) == 0 ? STAMP_OURS
                                                                    : STAMP_OTHER;
}

static bool was_closed (locations_t *self)
{
    const void *value;
    size_t len;
    return kv_get (self->kv, self->txn, L_META, "closed", 6, &value, &len, NULL) == 1;
}

/* 0 opened; 1 it must be thrown away; negative. */
static int try_open (const char *dir, const uint8_t want[STAMP_LEN], locations_t **out,
                     dfs_error_t *err)
{
    locations_t *self = *out = calloc (1, sizeof *self);
    assert (self);
    self->kv = kv_open (dir, locations_tables, L_COUNT, MAP_SIZE, KV_NOSYNC, err);
    if (!self->kv || !(self->txn = kv_begin (self->kv, true, err))) {
        int code = err->code;
        release (out);
        return code == DFS_EDAMAGED || code == DFS_EVERSION ? 1 : code;
    }
    int rc = found_stamp (self, want, err);
    if (rc == STAMP_OTHER || (rc == STAMP_OURS && !was_closed (self))) {
        release (out);
        return 1;
    }
    if (rc > 0)
        rc = open_up (self, err);
    if (rc >= 0)
        rc = kv_put (self->kv, self->txn, L_META, "stamp", 5, want, STAMP_LEN, err);
    if (rc == 0)
        rc = disks_load (self, err);
    if (rc < 0) {
        release (out);
        return rc == DFS_EDAMAGED || error_full (rc) ? 1 : rc;
    }
    return 0;
}

static int throw_away (const char *dir, dfs_error_t *err)
{
    static const char *const files[] = {"data.mdb", "lock.mdb"};
    for (int i = 0; i < 2; i++) {
        char path[4096];
        snprintf (path, sizeof path, "%s/%s", dir, files[i]);
        int rc = io_unlink (path, err);
        if (rc < 0 && rc != DFS_ENOENT)
            return rc;
    }
    return 0;
}

static int path_of (const char *dir, char path[PATH_MAX], dfs_error_t *err)
{
    if (snprintf (path, PATH_MAX, "%s/locations", dir) >= PATH_MAX - 16)
        return fail (err, DFS_ENAMETOOLONG, "%s: path too long", dir);
    return 0;
}

static int make_anew (const char *path, const uint8_t want[STAMP_LEN],
                      locations_t **self_p, dfs_error_t *err)
{
    log_info ("locations_renewed", "dir=%s", path);
    int rc = throw_away (path, err);
    if (rc == 0)
        rc = try_open (path, want, self_p, err);
    return rc > 0 ? fail (err, DFS_EDAMAGED,
                          "%s: cannot recreate the table of chunk locations", path)
                  : rc;
}

static bool left_open (const char *path, const uint8_t want[STAMP_LEN])
{
    locations_t self = {0};
    self.kv = kv_open (path, locations_tables, L_COUNT, MAP_SIZE, KV_READONLY, NULL);
    self.txn = self.kv ? kv_begin (self.kv, false, NULL) : NULL;
    bool left = self.txn && found_stamp (&self, want, NULL) == STAMP_OURS &&
                !was_closed (&self);
    kv_abort (&self.txn);
    kv_close (&self.kv);
    return left;
}

static void mark_closed (const char *path)
{
    kv_t *kv = kv_open (path, locations_tables, L_COUNT, MAP_SIZE, 0, NULL);
    MDB_txn *txn = kv ? kv_begin (kv, true, NULL) : NULL;
    if (txn && kv_put (kv, txn, L_META, "closed", 6, "", 0, NULL) == 0)
        kv_commit (kv, &txn, NULL);
    kv_abort (&txn);
    kv_close (&kv);
}

void locations_look_through (const char *dir)
{
    char path[PATH_MAX];
    uint8_t want[STAMP_LEN];
    pid_t parent = getpid ();
    stamp (want);
    if (path_of (dir, path, NULL) < 0)
        return;
    /* A process of its own: what is torn may make LMDB end it. */
    pid_t pid = fork ();
    if (pid == 0) {
        prctl (PR_SET_PDEATHSIG, SIGKILL);
        setrlimit (RLIMIT_CORE, &(struct rlimit){0});
        if (getppid () == parent && left_open (path, want) && disks_whole (path))
            mark_closed (path);
        _exit (0);
    }
    while (pid > 0 && waitpid (pid, NULL, 0) < 0 && errno == EINTR)
        ;
}

locations_t *locations_open (const char *dir, dfs_error_t *err)
{
    dfs_error_t own;
    err = err ? err : &own;
    char path[PATH_MAX];
    uint8_t want[STAMP_LEN];
    stamp (want);
    if (path_of (dir, path, err) < 0)
        return NULL;
    locations_t *self = NULL;
    int rc = try_open (path, want, &self, err);
    if (rc > 0)
        rc = make_anew (path, want, &self, err);
    return rc == 0 ? self : NULL;
}

int locations_renew (locations_t **self_p, const char *dir, dfs_error_t *err)
{
    char path[PATH_MAX];
    uint8_t want[STAMP_LEN];
    if (*self_p)
        release (self_p);
    int rc = path_of (dir, path, err);
    stamp (want);
    return rc == 0 ? make_anew (path, want, self_p, err) : rc;
}

/* What is on the disk then is whole, whatever happens to the disk. */
static int close_whole (locations_t *self)
{
    int rc = kv_put (self->kv, self->txn, L_META, "closed", 6, "", 0, NULL);
    if (rc == 0)
        rc = locations_commit (self, NULL);
    return rc == 0 ? kv_sync (self->kv, NULL) : rc;
}

void locations_close (locations_t **self_p)
{
    if (!*self_p)
        return;
    if (!(*self_p)->bad)
        close_whole (*self_p);
    release (self_p);
}
