/* SPDX-License-Identifier: MPL-2.0 */
/* Encodes vault tokens, and loads and stores the key files that hold them. */
#include "client/lib/keys/vaults.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "client/lib/internal.h"
#include "client/lib/keys/secret_memory.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/memory.h"
#include "msgs/auth/text_token.h"
#include "msgs/control.pb-c.h"
#include "msgs/path.h"

#define PENDING      ".pending"

enum { HASH_BYTES = 8, HASH_DIGITS = 2 * HASH_BYTES, FILE_MAX = 16384 };

void vault_clear (vault_t *self)
{
    free (self->path);
    free (self->file);
    explicit_bzero (self, sizeof *self);
}

const uint8_t *vault_secret (const vault_t *self, uint32_t generation)
{
    const uint32_t age = self->generation - generation;

    if (generation > self->generation || age > self->n_older)
        return NULL;
    return age ? self->older[age - 1] : self->secret;
}

char *vault_encode (const vault_t *self)
{
    Dfs__VaultToken token = DFS__VAULT_TOKEN__INIT;

    token.id = self->id;
    token.generation = self->generation;
    token.secret =
        (ProtobufCBinaryData){SECRET_LEN, (uint8_t *)(uintptr_t)self->secret};
    token.path = (ProtobufCBinaryData){strlen (self->path), (uint8_t *)self->path};
    token.has_compress = token.compress = self->compress;
    token.has_older = self->n_older > 0;
    token.older = (ProtobufCBinaryData){(size_t)self->n_older * SECRET_LEN,
                                        (uint8_t *)(uintptr_t)self->older};
    return text_token_encode (VAULT_TOKEN_PREFIX, &token.base);
}

int vault_decode (const char *text, vault_t *out, dfs_error_t *err)
{
    Dfs__VaultToken *token =
        text_token_decode (VAULT_TOKEN_PREFIX, &dfs__vault_token__descriptor, text);
    char path[PATH_MAX_LEN + 1];
    bool valid =
        token && token->id && token->generation > 0 &&
        token->generation <= KEY_GENERATIONS_MAX && token->secret.len == SECRET_LEN &&
        token->older.len % SECRET_LEN == 0 && token->older.len <= sizeof out->older &&
        token->older.len / SECRET_LEN < token->generation &&
        path_normalise (token->path.data, token->path.len, path, NULL) > 0;

    if (valid) {
        *out = (vault_t){.id = token->id,
                         .generation = token->generation,
                         .compress = token->compress,
                         .path = memory_strdup (path)};
        memcpy (out->secret, token->secret.data, SECRET_LEN);
        out->n_older = (uint32_t)(token->older.len / SECRET_LEN);
        if (out->n_older > 0)
            memcpy (out->older, token->older.data, token->older.len);
    }
    if (token && token->older.data)
        explicit_bzero (token->older.data, token->older.len);
    if (token && token->secret.data)
        explicit_bzero (token->secret.data, token->secret.len);
    if (token)
        dfs__vault_token__free_unpacked (token, NULL);
    return valid
               ? 0
               : fail (
                     err, DFS_EINVAL,
                     "the vault token is incomplete or mistyped: copy the entire line "
                     "that starts with '" VAULT_TOKEN_PREFIX
                     "', or pass a file as '- <FILE'");
}

void vaults_clear (vaults_t *self)
{
    while (self->n > 0)
        vault_clear (&self->all[--self->n]);
    secret_memory_free (self->all, self->cap * sizeof *self->all);
    self->all = NULL;
    self->cap = 0;
    self->loaded = (struct timespec){0};
}

/* Returns what follows the hash in NAME, or NULL if NAME is not a key file of USER. */
static const char *file_suffix (const char *name, const char *user)
{
    char prefix[128];
    size_t len = (size_t)snprintf (prefix, sizeof prefix, "vault-%s-", user);

    if (strncmp (name, prefix, len) != 0 ||
        strspn (name + len, "0123456789abcdef") != HASH_DIGITS)
        return NULL;
    const char *suffix = name + len + HASH_DIGITS;
    return !*suffix || strcmp (suffix, PENDING) == 0 ? suffix : NULL;
}

/* Returns the unused element after the last key. */
static vault_t *reserve (vaults_t *self)
{
    if (self->n == self->cap) {
        const size_t cap = 2 * self->cap + 3;
        vault_t *all = secret_memory_alloc (cap * sizeof *all);
        for (size_t i = 0; i < self->n; i++)
            all[i] = self->all[i];
        secret_memory_free (self->all, self->cap * sizeof *all);
        self->all = all;
        self->cap = cap;
    }
    return &self->all[self->n];
}

static void load_file (vaults_t *self, const char *name, bool pending)
{
    char *file = memory_printf ("%s/%s", self->dir, name);
    vault_t *vault = reserve (self);
    dfs_error_t why = {0};
    struct stat st;
    void *text = NULL;
    size_t len = 0;
    int rc = io_slurp (file, FILE_MAX, &text, &len, &why);

    if (rc == 0 && vault_decode (text, vault, NULL) < 0)
        rc = fail (&why, DFS_ENOKEY, "key file %s is damaged", file);
    if (text)
        explicit_bzero (text, len);
    free (text);
    if (rc == 0) {
        vault->exposed = stat (file, &st) == 0 && st.st_mode & 077;
        vault->pending = pending;
        vault->file = file;
        self->n++;
        return;
    }
    if (rc != DFS_ENOENT) /* otherwise another process has just removed it */
        fail (&self->damage, DFS_ENOKEY,
              "%.350s: repair this vault key, or move it out of the keys directory and "
              "import its token with 'dfs-client vault import -'",
              why.text);
    free (file);
}

/* A repair of a key file does not change the time of its directory. */
static bool awaits_repair (const vaults_t *self)
{
    for (size_t i = 0; i < self->n; i++)
        if (self->all[i].exposed)
            return true;
    return self->damage.code < 0;
}

/* Forgets the keys that came from files, and keeps the borrowed ones. */
static void drop_loaded (vaults_t *self)
{
    size_t kept = 0;

    for (size_t i = 0; i < self->n; i++)
        if (self->all[i].file)
            vault_clear (&self->all[i]);
        else
            self->all[kept++] = self->all[i];
    self->n = kept;
    self->damage.code = 0;
    self->loaded = (struct timespec){0};
}

void vaults_borrow (vaults_t *self, const vault_t *vault, const char *path)
{
    vault_t *copy = reserve (self);

    self->n++;
    *copy = *vault;
    copy->path = memory_strdup (path);
    copy->file = NULL;
}

int vaults_refresh (vaults_t *self, dfs_error_t *err)
{
    struct stat st;
    const char *name, *suffix;
    int rc;

    if (!self->dir || stat (self->dir, &st) != 0)
        return 0;
    if (self->loaded.tv_sec == st.st_mtim.tv_sec &&
        self->loaded.tv_nsec == st.st_mtim.tv_nsec)
        return 0;
    drop_loaded (self);
    DIR *dir = opendir (self->dir);
    if (!dir) /* a user who may not list the directory cannot have stored a key there */
        return errno == EACCES ? 0 : fail_errno (err, "keys directory %s", self->dir);
    while ((rc = io_next_name (dir, &name, err)) > 0)
        if ((suffix = file_suffix (name, self->user)))
            load_file (self, name, *suffix);
    closedir (dir);
    /* Time stamps are coarse, so a recent one may hide a second change. */
    if (rc == 0 && !awaits_repair (self) && labs (time (NULL) - st.st_mtim.tv_sec) > 1)
        self->loaded = st.st_mtim;
    return rc;
}

/* Returns the owned path of the file for VAULT. */
static char *file_of (const vaults_t *self, const char *token, bool pending)
{
    uint8_t hash[DIGEST_LEN];
    char hex[HASH_DIGITS + 1];

    digest_sha256 (token, strlen (token), hash);
    digest_hex (hash, HASH_BYTES, hex);
    return memory_printf ("%s/vault-%s-%s%s", self->dir, self->user, hex,
                          pending ? PENDING : "");
}

static void free_secret (char *text)
{
    explicit_bzero (text, strlen (text));
    free (text);
}

int vaults_save (vaults_t *self, const vault_t *vault, dfs_error_t *err)
{
    if (!self->dir)
        return fail (err, DFS_EPERM, "a gateway cannot hold the key of a vault");
    char *token = vault_encode (vault), *line = memory_printf ("%s\n", token);
    char *file = file_of (self, token, vault->pending);
    char *pending = file_of (self, token, true);

    io_mkdir (self->dir, 0700, NULL); /* with 'security = none', it may not exist yet */
    int rc = io_replace (file, line, strlen (line), 0600, err);
    if (rc == 0 && !vault->pending)
        io_unlink (pending, NULL);
    self->loaded = (struct timespec){0};
    free (pending);
    free (file);
    free_secret (line);
    free_secret (token);
    return rc < 0 ? wrap (err, "cannot store the key of the vault") : 0;
}

int vaults_set_pending (vaults_t *self, const vault_t *vault, bool pending,
                        dfs_error_t *err)
{
    char *token = vault_encode (vault), *file = file_of (self, token, pending);
    int rc = io_rename (vault->file, file, err);

    self->loaded = (struct timespec){0};
    free (file);
    free_secret (token);
    return rc < 0 ? rc : io_sync_dir (self->dir, err);
}

int vaults_remove (vaults_t *self, const vault_t *vault, dfs_error_t *err)
{
    char *token = vault_encode (vault), *file = file_of (self, token, vault->pending);
    int rc = io_unlink (vault->file ? vault->file : file, err);

    self->loaded = (struct timespec){0};
    free (file);
    free_secret (token);
    return rc < 0 ? rc : io_sync_dir (self->dir, err);
}
