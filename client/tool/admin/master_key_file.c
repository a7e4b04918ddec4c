/* SPDX-License-Identifier: MPL-2.0 */
/* Keeps the text of the file in memory, and replaces the file after each edit. */
#include "client/tool/admin/master_key_file.h"

#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/hash/digest.h"
#include "common/io.h"
#include "common/memory.h"
#include "common/rng.h"

#define OWNER "# master key of the dfs cluster "

enum { RESERVE = 256 }; /* space in the text for the owner and a new key */

static void prepend_line (master_key_file_t *self, const char *line)
{
    const size_t len = strlen (line);

    memmove (self->text + len + 1, self->text, strlen (self->text) + 1);
    memcpy (self->text, line, len + 1);
    self->text[len] = '\n';
}

static int parse (master_key_file_t *self, dfs_error_t *err)
{
    key_list_clear (&self->keys);
    const int rc =
        key_list_parse (&self->keys, self->text, strlen (self->text), self->path, err);
    return self->keys.n ? rc : 0;
}

/* Drops a byte order mark and the NUL bytes of UTF-16. */
static int read_text (master_key_file_t *self, dfs_error_t *err)
{
    void *data;
    size_t len;
    const int rc = io_slurp (self->path, sizeof self->text - RESERVE, &data, &len, err);

    if (rc < 0)
        return rc == DFS_ENOENT ? 0 : rc;
    const char *raw = data;
    for (size_t i = strspn (raw, "\xef\xbb\xbf\xfe\xff"), n = 0; i < len; i++)
        if (raw[i])
            self->text[n++] = raw[i];
    explicit_bzero (data, len);
    free (data);
    self->has_text = len > 0;
    return parse (self, err);
}

static bool is_below (const char *path, const char *dir)
{
    return dir && strncmp (path, dir, strlen (dir)) == 0 && path[strlen (dir)] == '/' &&
           !strstr (path + strlen (dir), "/../");
}

static bool is_in_cluster (const cluster_t *cluster, const char *path)
{
    char *keys = realpath (cluster->keys_dir, NULL);
    const bool inside = is_below (path, cluster->dir) ||
                        is_below (path, cluster->keys_dir) || is_below (path, keys);

    free (keys);
    return inside;
}

/* The keys directory of another cluster is recognized by its signing key. */
static void find_owner (master_key_file_t *self, const cluster_t *cluster,
                        const char *named)
{
    char owner[sizeof OWNER + 2 * sizeof cluster->id] = OWNER;
    const bool outside = !is_in_cluster (cluster, self->path);

    digest_hex (cluster->id, sizeof cluster->id, owner + strlen (OWNER));
    self->owned = strstr (self->text, owner) != NULL;
    if (self->owned)
        return;
    self->foreign =
        outside &&
        (strstr (self->text, OWNER) ||
         (self->keys.n && faccessat (self->lock_fd, "cluster-hmac", F_OK, 0) == 0));
    self->owned = !self->foreign && (!self->keys.n || is_in_cluster (cluster, named));
    if (self->owned && outside)
        prepend_line (self, owner);
}

int master_key_file_open (master_key_file_t *self, const cluster_t *cluster,
                          const char *path, dfs_error_t *err)
{
    struct stat st;

    memory_disable_core_dumps ();
    *self = (master_key_file_t){.path = realpath (path, NULL), .lock_fd = -1};
    if (!self->path)
        self->path = memory_strdup (path);
    const bool exists = lstat (self->path, &st) == 0;
    if (exists && !S_ISREG (st.st_mode))
        return fail (err, DFS_ENOKEY, "key file %s %s", path,
                     S_ISLNK (st.st_mode)
                         ? "is a link to a missing file: mount its device, or "
                           "create an empty file there if the key is lost"
                         : "is not a regular file");
    char *dir = memory_strdup (self->path);
    self->lock_fd = open (dirname (dir), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    free (dir);
    if (self->lock_fd >= 0 && flock (self->lock_fd, LOCK_EX | LOCK_NB) < 0)
        return fail (err, DFS_EINUSE, "another command is changing %s", path);
    int rc = read_text (self, err);
    if (rc == 0 && exists && self->keys.n)
        rc = key_source_check_mode (path, st.st_mode, err);
    if (rc == 0)
        find_owner (self, cluster, path);
    return rc;
}

void master_key_file_close (master_key_file_t *self)
{
    if (self->path && self->lock_fd >= 0)
        close (self->lock_fd);
    free (self->path);
    explicit_bzero (self, sizeof *self);
}

int master_key_file_check_owner (const master_key_file_t *self, dfs_error_t *err)
{
    return self->foreign ? fail (err, DFS_ECLUSTER,
                                 "%s is the master key file of another cluster: set "
                                 "master-key-file to a new file, or to a copy in the "
                                 "keys directory if this cluster already uses the key",
                                 self->path)
                         : 0;
}

static int save (master_key_file_t *self, dfs_error_t *err)
{
    const int rc = parse (self, err);

    return rc < 0 ? rc
                  : io_replace (self->path, self->text, strlen (self->text), 0600, err);
}

int master_key_file_add (master_key_file_t *self, uint64_t *id, dfs_error_t *err)
{
    uint8_t key[SECRET_LEN];
    char hex[KEY_LIST_LINE];

    if (self->keys.n == KEY_LIST_MAX)
        return fail (err, DFS_ETOOBIG, "%s has too many keys: remove the unused ones",
                     self->path);
    rng_secret (key, sizeof key);
    *id = keywrap_id (key);
    digest_hex (key, sizeof key, hex);
    prepend_line (self, hex);
    explicit_bzero (key, sizeof key);
    explicit_bzero (hex, sizeof hex);
    return save (self, err);
}

int master_key_file_remove (master_key_file_t *self, const uint64_t *ids, size_t n,
                            dfs_error_t *err)
{
    char hex[KEY_LIST_LINE];

    /* The file may have been edited while the caller waited for the cluster. */
    explicit_bzero (self->text, sizeof self->text);
    int rc = read_text (self, err);
    for (size_t i = 0; rc == 0 && i < n; i++) {
        const uint8_t *key = key_list_master (&self->keys, ids[i]);
        if (key)
            digest_hex (key, SECRET_LEN, hex);
        for (char *at; key && (at = strcasestr (self->text, hex));) {
            const char *rest = at + strlen (hex);
            if (at == self->text || at[-1] == '\n')
                rest += strspn (rest, "\r\n");
            memmove (at, rest, strlen (rest) + 1);
        }
    }
    explicit_bzero (hex, sizeof hex);
    if (rc == 0 && !*self->text)
        rc = fail (err, DFS_ENOKEY, "%s has lost the new master key", self->path);
    return rc < 0 ? rc : save (self, err);
}
