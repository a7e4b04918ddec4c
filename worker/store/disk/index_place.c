/* SPDX-License-Identifier: MPL-2.0 */
/* Decides where the index of a disk is, and moves it there when the disk opens. The
 * index is either in the data directory, or in a subdirectory of the worker's index
 * directory, which is usually on an SSD. doc/format/volume.md specifies the rules:
 *
 * - An index in the data directory is always the current one.
 * - Another index is current only if it matches the file index-location on the data
 *   disk. Its token changes at every start, so an index from another run is refused.
 *   Its checkpoint must be at least as new as the last removal of a volume.
 * - A move copies the index, and deletes the original only after recovery has succeeded
 *   with the copy. A crash therefore always leaves a current index.
 *
 * Only disk_outdate_checkpoints runs while the disk has threads, one call at a time. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/log.h"
#include "common/memory.h"
#include "common/rng.h"
#include "worker/store/disk/disk.h"

#define LOCATION_FILE "index-location"
#define DATA_FILE     "data.mdb"

enum { PATH_SIZE = 600, COPY_STEP = 1024 * 1024 };

/* The content of index-location. */
typedef struct location {
    uint64_t token, incarnation, batch;
    char data[256];   /* the data directory when the file was written */
    char parent[256]; /* empty if the file is absent or damaged */
} location_t;

static const char *join (char path[PATH_SIZE], const char *dir, const char *name)
{
    snprintf (path, PATH_SIZE, "%.550s/%s", dir, name);
    return path;
}

static const char *subdirectory (char path[PATH_SIZE], const char *parent,
                                 const uint8_t disk_id[16])
{
    char id[33];

    digest_hex (disk_id, 16, id);
    return join (path, parent, id);
}

static bool has_index (const char *dir)
{
    char path[PATH_SIZE];

    return access (join (path, dir, DATA_FILE), F_OK) == 0 ||
           (errno != ENOENT && errno != ENOTDIR);
}

/* Keeps a worker that runs on a copy of the data directory away from the index. Returns
 * a descriptor or an error. */
static int lock_directory (const char *dir, dfs_error_t *err)
{
    int fd = io_open (dir, O_RDONLY | O_DIRECTORY, 0, err);

    if (fd < 0 || flock (fd, LOCK_EX | LOCK_NB) == 0)
        return fd;
    io_close (fd);
    return fail (err, DFS_EINUSE, "another process uses %s", dir);
}

static int remove_index (const char *dir, dfs_error_t *err)
{
    int rc = index_wipe (dir, err);

    if (rc == DFS_OK)
        rc = io_sync_dir (dir, err);
    rmdir (dir);
    return rc;
}

/* --- index-location --- */

/* Consumes the line "KEY VALUE" of *TEXT. Returns the value, or "" for another line. */
static const char *take_line (char **text, const char *key)
{
    const char *line = strsep (text, "\n");
    const size_t len = strlen (key);

    return *text && strncmp (line, key, len) == 0 && line[len] == ' ' ? line + len + 1
                                                                      : "";
}

static int read_location (const char *dir, location_t *out, dfs_error_t *err)
{
    char path[PATH_SIZE];
    dfs_error_t why = {0};
    void *data;
    size_t len;
    int rc = io_slurp (join (path, dir, LOCATION_FILE), 4096, &data, &len, &why);

    *out = (location_t){0};
    if (rc < 0)
        return error_kind (rc) == ERROR_AGAIN ? fail (err, rc, "%s", why.text) : DFS_OK;
    char *text = data;
    if (strcmp (take_line (&text, "dfs-index"), "1") == 0) {
        out->token = strtoull (take_line (&text, "token"), NULL, 16);
        out->incarnation = strtoull (take_line (&text, "incarnation"), NULL, 16);
        out->batch = strtoull (take_line (&text, "batch"), NULL, 16);
        snprintf (out->data, sizeof out->data, "%s", take_line (&text, "data"));
        snprintf (out->parent, sizeof out->parent, "%s", take_line (&text, "index"));
    }
    free (data);
    return DFS_OK;
}

int disk_outdate_checkpoints (disk_t *self, dfs_error_t *err)
{
    char path[PATH_SIZE];

    if (!*self->place.parent)
        return DFS_OK;
    pthread_mutex_lock (&self->lock);
    char *text = memory_printf (
        "dfs-index 1\ntoken %016" PRIx64 "\nincarnation %016" PRIx64
        "\nbatch %016" PRIx64 "\ndata %s\nindex %s\n",
        self->place.token, self->incarnation, index_position (self->index).batch,
        self->dir, self->place.parent);
    pthread_mutex_unlock (&self->lock);
    join (path, self->dir, LOCATION_FILE);
    int rc = io_replace (path, text, strlen (text), 0600, err);
    if (error_full (rc) && spare_give (self))
        rc = io_replace (path, text, strlen (text), 0600, err);
    free (text);
    return rc;
}

/* Returns whether CODE is an error that a second attempt would meet again. */
static bool is_lasting (int code)
{
    return code < 0 && (error_kind (code) != ERROR_AGAIN || code == DFS_EINUSE);
}

static bool is_damage (int code)
{
    return code == DFS_EDAMAGED || code == DFS_EVERSION || code == DFS_EINTERNAL;
}

/* Returns 1 if DIR has the index that LOCATION describes, 0 if not, or an error. */
static int is_current (disk_t *self, const char *dir, const location_t *location,
                       dfs_error_t *err)
{
    dfs_error_t why = {0};

    if (!has_index (dir) || location->incarnation != self->incarnation)
        return 0;
    index_t *index = index_open (dir, self->id, &why);
    if (!index)
        return is_damage (why.code) || why.code == DFS_EIO
                   ? 0
                   : fail (err, why.code, "%s", why.text);
    const upkeep_t *upkeep = index_upkeep (index);
    const bool current =
        index_position (index).batch >= location->batch &&
        (upkeep->token == location->token || upkeep->previous_token == location->token);
    index_close (&index);
    return current;
}

/* --- moving --- */

/* Returns 1, 0 if the source is unreadable, or an error. */
static int copy_bytes (int from, int to, dfs_error_t *err)
{
    uint8_t *buffer = memory_zalloc (COPY_STEP);
    uint64_t offset = 0;
    int rc = DFS_OK;
    ssize_t n = 0;

    while (rc == DFS_OK &&
           (n = io_pread_some (from, buffer, COPY_STEP, offset, NULL)) > 0) {
        rc = io_pwrite (to, buffer, (size_t)n, offset, err);
        io_writeback (to, offset, (uint64_t)n);
        offset += (uint64_t)n;
    }
    free (buffer);
    if (rc == DFS_OK)
        rc = io_fsync (to, err);
    return rc < 0 ? rc : n == 0;
}

/* Creates the directory TO with a copy of the index in FROM. Returns as copy_bytes. */
static int copy_index (const char *from, const char *to, dfs_error_t *err)
{
    char path[PATH_SIZE];
    int source = io_open (join (path, from, DATA_FILE), O_RDONLY, 0, err);

    if (source < 0)
        return error_kind (source) == ERROR_AGAIN ? source : 0;
    int rc = io_mkdir (to, 0700, err);
    int target = rc < 0 ? rc
                        : io_open (join (path, to, DATA_FILE),
                                   O_WRONLY | O_CREAT | O_EXCL, 0600, err);
    rc = target < 0 ? target : copy_bytes (source, target, err);
    if (target >= 0)
        io_close (target);
    io_close (source);
    return rc;
}

/* Replaces the index at the disk's place with a copy of the one in FROM, if that copy
 * matches LOCATION or LOCATION is NULL. It only reads FROM, because the sandbox of a
 * service makes a previous index directory read-only. Returns 1, 0 or an error. */
static int adopt (disk_t *self, const char *from, const char *staging,
                  const location_t *location, dfs_error_t *err)
{
    char source[PATH_SIZE], target[PATH_SIZE];
    const char *to = self->place.dir;
    const int lock = lock_directory (from, err);

    if (lock < 0)
        return is_lasting (lock) ? 0 : lock;
    log_info ("index_move", "disk=%s from=%s to=%s", self->dir, from, to);
    int found = copy_index (from, staging, err);
    io_close (lock);
    if (found == 1 && location)
        found = is_current (self, staging, location, err);
    int rc = found == 1 ? index_wipe (to, err) : DFS_OK;
    if (found == 1 && rc == DFS_OK)
        rc = io_rename (join (source, staging, DATA_FILE), join (target, to, DATA_FILE),
                        err);
    remove_index (staging, NULL);
    return rc < 0 ? rc : found;
}

/* Brings the current index to the disk's place. Returns 1, 0 if there is no current
 * index, or an error. */
static int fetch (disk_t *self, const location_t *location, dfs_error_t *err)
{
    char from[PATH_SIZE], staging[PATH_SIZE];
    const bool outside = *self->place.parent;

    snprintf (staging, sizeof staging, "%s.new", self->place.dir);
    if (access (staging, F_OK) == 0)
        remove_index (staging, NULL);
    if (has_index (join (from, self->dir, "index")))
        return outside ? adopt (self, from, staging, NULL, err) : 1;
    if (!*location->parent)
        return 0;
    int found = outside ? is_current (self, self->place.dir, location, err) : 0;
    if (found == 0)
        found = adopt (self, subdirectory (from, location->parent, self->id), staging,
                       location, err);
    if (found == 0)
        log_warn ("index_outdated", "disk=%s path=%s action=rebuild", self->dir, from);
    if (found == 1)
        self->place.token = location->token;
    return found;
}

/* --- opening --- */

/* The disks of a worker may try to create the index directory at the same time. */
static int make_directory (const char *dir, dfs_error_t *err)
{
    char parent[PATH_SIZE];

    if (access (dir, F_OK) == 0)
        return DFS_OK;
    int rc = io_mkdir (dir, 0700, err);
    if (rc < 0 && rc != DFS_EEXIST)
        return rc;
    snprintf (parent, sizeof parent, "%s", dir);
    return io_sync_dir (dirname (parent), err);
}

/* PARENT is an index directory, or NULL for the data directory. */
static int enter_place (disk_t *self, const char *parent, dfs_error_t *err)
{
    index_place_t *place = &self->place;
    char path[PATH_SIZE];

    place->token = 0;
    snprintf (place->parent, sizeof place->parent, "%s", parent ? parent : "");
    snprintf (place->dir, sizeof place->dir, "%.511s",
              parent ? subdirectory (path, parent, self->id)
                     : join (path, self->dir, "index"));
    int rc = parent ? make_directory (parent, err) : DFS_OK;
    if (rc == DFS_OK)
        rc = make_directory (place->dir, err);
    if (error_full (rc) && !parent && spare_give (self))
        rc = make_directory (place->dir, err);
    if (rc == DFS_OK && parent)
        rc = place->lock_fd = lock_directory (place->dir, err);
    return rc < 0 ? rc : DFS_OK;
}

static int open_files (disk_t *self, bool wipe, dfs_error_t *err)
{
    const char *dir = self->place.dir;
    int rc = wipe ? index_wipe (dir, err) : DFS_OK;

    if (rc < 0)
        return rc;
    self->index = index_open (dir, self->id, err);
    if (!self->index && error_full (err->code) && spare_give (self))
        self->index = index_open (dir, self->id, err);
    return self->index ? DFS_OK : err->code;
}

/* LOCATION is NULL if every existing index is to be discarded. */
static int open_at (disk_t *self, const char *parent, const location_t *location,
                    dfs_error_t *err)
{
    int rc = enter_place (self, parent, err);

    if (rc == DFS_OK && location)
        rc = fetch (self, location, err);
    if (rc >= 0)
        rc = open_files (self, rc == 0, err);
    if (is_damage (rc)) {
        log_error ("index_damaged", "disk=%s err=\"%s\" action=rebuild", self->dir,
                   err->text);
        self->damage_found = true;
        rc = open_files (self, true, err);
    }
    if (rc < 0)
        disk_close_index (self);
    return rc;
}

/* Shows as the disk's trouble that the configured place has failed with WHY. */
static void note_fallback (disk_t *self, const dfs_error_t *why)
{
    self->place.fallback = true;
    snprintf (self->trouble, sizeof self->trouble,
              "the index is not at its configured place: %.200s", why->text);
    log_error ("index_fallback", "disk=%s path=%s err=\"%s\"", self->dir,
               self->place.dir, why->text);
}

int disk_open_index (disk_t *self, dfs_error_t *err)
{
    const char *configured = self->config->index_dir;
    char marker[PATH_SIZE], local[PATH_SIZE];
    dfs_error_t why = {0}, second = {0};
    location_t recorded;
    const bool marked =
        self->index_bad || access (join (marker, self->dir, "index-bad"), F_OK) == 0;
    const bool discard = marked || self->config->rebuild_index;
    const location_t *location = discard ? NULL : &recorded;
    int rc = read_location (self->dir, &recorded, err);

    if (rc < 0)
        return rc;
    self->index_bad = false;
    self->damage_found = marked;
    if (marked)
        log_error ("index_damaged", "disk=%s err=\"marked as damaged\" action=rebuild",
                   self->dir);
    /* An index in the data directory would count as current after a crash. */
    if (discard && has_index (join (local, self->dir, "index")) &&
        (rc = index_wipe (local, err)) < 0)
        return rc;
    rc = open_at (self, configured, location, &why);
    /* Without a configured place, the data disk may be too full to take the index. */
    if (is_lasting (rc) && (configured || *recorded.parent) &&
        open_at (self, configured ? NULL : recorded.parent, location, &second) == 0) {
        note_fallback (self, &why);
        rc = DFS_OK;
    }
    return rc < 0 ? fail (err, rc, "%s", why.text) : DFS_OK;
}

void disk_close_index (disk_t *self)
{
    index_close (&self->index);
    if (self->place.lock_fd >= 0)
        io_close (self->place.lock_fd);
    self->place.lock_fd = -1;
}

/* --- after recovery --- */

/* An index that is locked is either the disk's own, or that of another process. One
 * that was recorded for another data directory belongs to the original of a copy. */
static void remove_recorded (const char *dir, const uint8_t disk_id[16],
                             const location_t *location)
{
    char path[PATH_SIZE];
    dfs_error_t err = {0};

    if (!*location->parent || strcmp (location->data, dir) != 0)
        return;
    int lock = lock_directory (subdirectory (path, location->parent, disk_id), NULL);
    if (lock < 0)
        return;
    if (remove_index (path, &err) < 0)
        log_warn ("index_left_behind", "disk=%s path=%s err=\"%s\"", dir, path,
                  err.text);
    io_close (lock);
}

void index_place_erase (const char *dir, const uint8_t disk_id[16])
{
    location_t location;

    read_location (dir, &location, NULL);
    remove_recorded (dir, disk_id, &location);
}

/* The index accepts both tokens until index-location has the new one. */
static int renew_token (disk_t *self, dfs_error_t *err)
{
    upkeep_t *upkeep = index_upkeep (self->index);

    if (!self->place.token)
        self->place.token = upkeep->token;
    upkeep->previous_token = self->place.token;
    upkeep->token = rng_secret_u64 () | 1;
    index_touch (self->index);
    int rc = disk_checkpoint (self, err);
    if (rc == DFS_OK)
        upkeep->previous_token = self->place.token = upkeep->token;
    return error_full (rc) ? DFS_OK : rc;
}

int disk_settle_index (disk_t *self, dfs_error_t *err)
{
    const index_place_t *place = &self->place;
    char path[PATH_SIZE];
    const bool recorded = access (join (path, self->dir, LOCATION_FILE), F_OK) == 0;
    int rc = *place->parent ? renew_token (self, err) : DFS_OK;

    if (rc == DFS_OK && (recorded || *place->parent))
        rc = io_sync_dir (place->dir, err);
    if (rc == DFS_OK && recorded)
        index_place_erase (self->dir, self->id);
    if (rc == DFS_OK && (recorded || *place->parent))
        rc = *place->parent ? disk_outdate_checkpoints (self, err)
                            : io_unlink (path, err);
    if (rc == DFS_OK && *place->parent &&
        access (join (path, self->dir, "index"), F_OK) == 0)
        rc = remove_index (path, err);
    if (rc == DFS_OK && access (join (path, self->dir, "index-bad"), F_OK) == 0)
        rc = io_unlink (path, err);
    return rc;
}
