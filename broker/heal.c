/* SPDX-License-Identifier: MPL-2.0 */
/* One rename sets the namespace aside. If the broker is killed before it, the next run
 * finds the damage again. */
#include "broker/heal.h"

#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "broker/journal/engine/offline.h"
#include "broker/namespace/db/record_scan.h"
#include "broker/remove_tree.h"
#include "common/bytes.h"
#include "common/daemon/daemon.h"
#include "common/daemon/incidents.h"
#include "common/daemon/restart.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/log.h"
#include "common/units.h"
#include "msgs/mark.h"

#define ASIDE        "namespace.damaged"
#define LABEL        "dfs-mark"
#define LABEL_COPY   "label.copy"
#define LABEL_MAX    512
#define SPACE_MARGIN (128 * MIB) /* for the log, which grows during the transfer */
#define NOTIFY_STEPS 64

static const char *path_of (const heal_t *self, const char *name, char path[PATH_MAX])
{
    snprintf (path, PATH_MAX, "%s/%s", self->dir, name);
    return path;
}

static uint64_t size_of (const heal_t *self, const char *name)
{
    char path[PATH_MAX];
    struct stat st;

    return stat (path_of (self, name, path), &st) == 0 ? (uint64_t)st.st_size : 0;
}

static void remove_namespace (const heal_t *self, const char *name)
{
    char path[PATH_MAX];
    dfs_error_t err;

    if (access (path_of (self, name, path), F_OK) < 0)
        return;
    if (remove_tree (path, &err) < 0)
        log_warn ("namespace_not_removed", "err=\"%s\"", err.text);
    else
        log_info ("namespace_removed", "path=%s", path);
}

/* cluster.cfg can list brokers that have not joined yet, or that were removed. */
bool heal_has_peers (const heal_t *self)
{
    return self->lists_peers && !journal_is_sole_member (self->dir);
}

void heal_finish (const heal_t *self)
{
    remove_namespace (self, ASIDE);
}

/* The directory stays, because it tells the next start to fetch a copy. */
void heal_make_space (const heal_t *self)
{
    const uint64_t size = size_of (self, ASIDE "/data.mdb");
    char path[PATH_MAX];
    struct statvfs st;

    if (size == 0 || statvfs (self->dir, &st) < 0 ||
        (uint64_t)st.f_bavail * st.f_frsize + size_of (self, "state.part") >=
            size + SPACE_MARGIN)
        return;
    if (io_unlink (path_of (self, ASIDE "/data.mdb", path), NULL) == DFS_OK)
        log_warn ("namespace_removed", "path=%s why=\"no space for a copy\"", path);
}

bool heal_resume (const heal_t *self, uint64_t applied)
{
    char path[PATH_MAX];

    if (applied > 0)
        heal_finish (self);
    return applied == 0 && access (path_of (self, ASIDE, path), F_OK) == 0;
}

/* A namespace that only stands in for a damaged one must not displace it. */
static void set_aside (const heal_t *self)
{
    const char *name = size_of (self, ASIDE "/data.mdb") ? ASIDE "/later" : ASIDE;
    char from[PATH_MAX], to[PATH_MAX];
    dfs_error_t err;

    remove_namespace (self, name);
    if (io_rename (path_of (self, "namespace", from), path_of (self, name, to), &err) <
            0 ||
        io_sync_dir (self->dir, &err) < 0) {
        log_error ("namespace_not_set_aside", "err=\"%s\"", err.text);
        return;
    }
    log_warn ("namespace_set_aside", "path=%s", to);
    incidents_add (self->dir);
}

static bool stop_requested (void)
{
    sigset_t set;

    return sigpending (&set) == 0 &&
           (sigismember (&set, SIGTERM) || sigismember (&set, SIGINT));
}

/* Reads all records, and compares them with the state hash. */
static bool proves_damaged (const heal_t *self)
{
    dfs_error_t err;
    namespace_t *ns = namespace_open (self->dir, &err);
    int rc = ns ? SCAN_CONTINUES : err.code;

    log_info ("check_started", "why=\"a log entry has failed\"");
    for (unsigned step = 0; rc == SCAN_CONTINUES && !stop_requested (); step++) {
        if (step % NOTIFY_STEPS == 0)
            daemon_notify ("WATCHDOG=1\nEXTEND_TIMEOUT_USEC=30000000");
        rc = record_scan_step (ns, &err);
    }
    namespace_abandon (&ns);
    if (rc == SCAN_INTACT)
        log_info ("check_finished", "result=intact");
    return rc == SCAN_ALTERED || rc == DFS_EDAMAGED;
}

void heal_storage_closed (heal_t *self)
{
    char path[PATH_MAX];

    if (!heal_has_peers (self))
        return;
    if (self->fault == STORAGE_ENTRY_FAILED && proves_damaged (self))
        self->fault = STORAGE_DAMAGED;
    if (self->fault == STORAGE_DAMAGED)
        set_aside (self);
    if (self->fault == STORAGE_READ_FAILED) /* the next start begins the daily check */
        io_unlink (path_of (self, "namespace/check", path), NULL);
}

void heal_restart (const heal_t *self, dfs_error_t *err)
{
    if (self->fault == STORAGE_DAMAGED)
        err->code = DFS_EDAMAGED;
    if (heal_has_peers (self) && self->fault != STORAGE_ENTRY_FAILED)
        restart_after (err);
}

/* --- the disk label --- */

typedef struct label {
    uint8_t bytes[LABEL_MAX + sizeof (uint32_t)];
    size_t len;
} label_t;

/* Returns false after an error that says nothing about the content. */
static bool read_label (const char *path, label_t *out)
{
    void *data;
    size_t len;
    const int rc = io_slurp (path, LABEL_MAX, &data, &len, NULL);

    *out = (label_t){0};
    if (rc < 0)
        return rc == DFS_ENOENT || rc == DFS_ETOOBIG;
    memcpy (out->bytes, data, len);
    out->len = len;
    free (data);
    return true;
}

/* Removes the checksum from COPY, and returns true if it is right. */
static bool strip_checksum (label_t *copy, uint32_t seed)
{
    if (copy->len <= sizeof (uint32_t))
        return false;
    copy->len -= sizeof (uint32_t);
    const uint32_t stored = get_le32 (copy->bytes + copy->len);
    put_le32 (copy->bytes + copy->len, 0);
    return stored == digest_crc32c (seed, copy->bytes, copy->len);
}

/* An upgrade changes the first line and the release in the last line, and nothing else.
 * Other releases do that without updating the copy. */
static bool is_upgrade (const label_t *label, const label_t *copy)
{
    const char *now = strchrnul ((const char *)label->bytes, '\n');
    const char *before = strchrnul ((const char *)copy->bytes, '\n');
    const char *needs = strstr (before, "\nneeds ");
    const size_t identity = needs ? (size_t)(needs - before) : strlen (before);

    return strncmp (now, before, identity) == 0 && strcmp (now, before) != 0 &&
           strtoul ((const char *)label->bytes + strlen ("dfs "), NULL, 10) >
               strtoul ((const char *)copy->bytes + strlen ("dfs "), NULL, 10);
}

void heal_label (const heal_t *self, const uint8_t cluster_id[16], const char *node)
{
    const uint32_t seed =
        digest_crc32c (digest_crc32c (0, cluster_id, 16), node, strlen (node));
    char path[PATH_MAX], copy_path[PATH_MAX];
    label_t label, copy;
    mark_t mark;

    if (!read_label (path_of (self, LABEL, path), &label) ||
        !read_label (path_of (self, LABEL_COPY, copy_path), &copy))
        return;
    if (strip_checksum (&copy, seed) && !is_upgrade (&label, &copy)) {
        if ((label.len == copy.len &&
             memcmp (label.bytes, copy.bytes, copy.len) == 0) ||
            io_replace (path, copy.bytes, copy.len, 0600, NULL) < 0)
            return;
        log_warn ("label_repaired", "path=%s", path);
        incidents_add (self->dir);
    } else if (label.len > 0 &&
               mark_expect (self->dir, cluster_id, "broker", node, &mark, NULL) == 0) {
        put_le32 (label.bytes + label.len,
                  digest_crc32c (seed, label.bytes, label.len));
        io_replace (copy_path, label.bytes, label.len + sizeof (uint32_t), 0600, NULL);
    }
}
