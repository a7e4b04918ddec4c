/* SPDX-License-Identifier: MPL-2.0 */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zmq.h>

#include "common/bytes.h"
#include "common/clock.h"
#include "common/hash/digest.h"
#include "common/io.h"
#include "common/units.h"
#include "common/rng.h"
#include "msgs/auth/keys.h"
#include "msgs/auth/user_name.h"
#include "msgs/config/cluster.h"
#include "msgs/reason.h"

#define FILE_MAX 4096
#define SECRET   "_secret"

int keys_generate (keypair_t *pair)
{
    if (zmq_curve_keypair (pair->public_text, pair->secret_text) < 0)
        return DFS_ESYS;
    zmq_z85_decode (pair->public_key, pair->public_text);
    zmq_z85_decode (pair->secret_key, pair->secret_text);
    return DFS_OK;
}

int keys_text_to_raw (const char *text, uint8_t raw[32])
{
    if (strlen (text) != KEY_TEXT - 1)
        return DFS_EINVAL;
    return zmq_z85_decode (raw, text) ? DFS_OK : DFS_EINVAL;
}

void keys_raw_to_text (const uint8_t raw[32], char text[KEY_TEXT])
{
    zmq_z85_encode (text, raw, 32);
}

static int path_of (char *out, size_t cap, const char *dir, const char *role,
                    const char *name, const char *suffix, dfs_error_t *err)
{
    if (snprintf (out, cap, "%s/%s-%s%s", dir, role, name, suffix) >= (int)cap)
        return fail (err, DFS_ENAMETOOLONG, "%s: path too long", dir);
    return DFS_OK;
}

/* The text that zcert_save writes: readable by CZMQ as well. */
int keys_save_public (const char *dir, const char *role, const char *name,
                      const uint8_t public_key[32], dfs_error_t *err)
{
    char path[512], text[512], key[KEY_TEXT];
    keys_raw_to_text (public_key, key);
    int n = snprintf (text, sizeof text,
                      "#   CURVE public certificate of dfs %s %s\n"
                      "metadata\ncurve\n    public-key = \"%s\"\n",
                      role, name, key);
    int rc = path_of (path, sizeof path, dir, role, name, "", err);
    return rc < 0 ? rc : io_replace (path, text, (size_t)n, 0644, err);
}

void keys_forget (const char *dir, const char *role, const char *name)
{
    char path[512];
    if (path_of (path, sizeof path, dir, role, name, "", NULL) == 0)
        unlink (path);
    if (path_of (path, sizeof path, dir, role, name, SECRET, NULL) == 0)
        unlink (path);
}

int keys_save (const char *dir, const char *role, const char *name,
               const keypair_t *pair, dfs_error_t *err)
{
    char path[512];
    char text[512];
    int rc = keys_save_public (dir, role, name, pair->public_key, err);
    if (rc < 0)
        return rc;
    int n =
        snprintf (text, sizeof text,
                  "#   CURVE **secret** certificate of dfs %s %s: keep it to yourself\n"
                  "metadata\ncurve\n    public-key = \"%s\"\n    secret-key = \"%s\"\n",
                  role, name, pair->public_text, pair->secret_text);
    rc = path_of (path, sizeof path, dir, role, name, "_secret", err);
    if (rc == 0)
        rc = io_replace (path, text, (size_t)n, 0600, err);
    memset (text, 0, sizeof text);
    return rc;
}

/* Finds `NAME = "value"` in the certificate; VALUE gets KEY_TEXT bytes. */
static int find_key (const char *text, const char *name, char value[KEY_TEXT])
{
    size_t len = strlen (name);
    for (const char *p = text; p; p = strchr (p, '\n')) {
        while (*p == '\n' || *p == ' ' || *p == '\t')
            p++;
        if (strncmp (p, name, len) != 0)
            continue;
        const char *q = strchr (p, '"');
        const char *end = strchr (p, '\n');
        if (!q || (end && q > end))
            return -1;
        const char *close = strchr (q + 1, '"');
        if (!close || close - q - 1 != KEY_TEXT - 1)
            return -1;
        memcpy (value, q + 1, KEY_TEXT - 1);
        value[KEY_TEXT - 1] = 0;
        return 0;
    }
    return -1;
}

static int load (const char *path, bool secret, keypair_t *pair, dfs_error_t *err)
{
    memset (pair, 0, sizeof *pair);
    struct stat st;
    if (stat (path, &st) < 0)
        return fail_errno (err, "key file %s", path);
    if (secret && (st.st_mode & 077))
        return fail (
            err, DFS_EAUTH,
            "key file %s is accessible to other users: restrict it with 'chmod 600'",
            path);
    void *data;
    size_t len;
    int rc = io_slurp (path, FILE_MAX, &data, &len, err);
    if (rc < 0)
        return rc;
    if (find_key (data, "public-key", pair->public_text) < 0 ||
        keys_text_to_raw (pair->public_text, pair->public_key) < 0)
        rc = fail (err, DFS_ECONFIG, "key file %s has no valid public-key entry", path);
    if (rc == 0 && secret &&
        (find_key (data, "secret-key", pair->secret_text) < 0 ||
         keys_text_to_raw (pair->secret_text, pair->secret_key) < 0))
        rc = fail (err, DFS_ECONFIG, "key file %s has no valid secret-key entry", path);
    char derived[KEY_TEXT];
    if (rc == 0 && secret &&
        (zmq_curve_public (derived, pair->secret_text) < 0 ||
         strcmp (derived, pair->public_text) != 0))
        rc = fail (err, DFS_ECONFIG,
                   "key file %s: the public key does not match the secret key", path);
    memset (data, 0, len);
    free (data);
    return rc;
}

int keys_load_secret (const char *dir, const char *role, const char *name,
                      keypair_t *pair, dfs_error_t *err)
{
    char path[512];
    int rc = path_of (path, sizeof path, dir, role, name, "_secret", err);
    return rc < 0 ? rc : load (path, true, pair, err);
}

int keys_load_public (const char *dir, const char *role, const char *name,
                      keypair_t *pair, dfs_error_t *err)
{
    char path[512];
    int rc = path_of (path, sizeof path, dir, role, name, "", err);
    return rc < 0 ? rc : load (path, false, pair, err);
}

int keys_check_user (const char *name, dfs_error_t *err)
{
    size_t len = strlen (name), tail = strlen (SECRET);
    bool good = len > 0 && len < KEY_USER && isalnum ((unsigned char)name[0]) &&
                (len < tail || strcmp (name + len - tail, SECRET) != 0) &&
                strcmp (name, KEYS_EVERYONE) != 0;

    for (const char *p = name; good && *p; p++)
        good = isalnum ((unsigned char)*p) || strchr ("._-", *p);
    return good ? DFS_OK
                : fail_reason (err, DFS_EINVAL, REASON_USER_NAME_INVALID, name,
                               KEY_USER - 1);
}

int keys_check_guest (const char *name, dfs_error_t *err)
{
    const char *at = strchr (name, '@');
    char user[KEY_USER];

    if (!at || strlen (name) >= KEY_USER || cluster_check_name (at + 1, NULL) < 0)
        return fail_reason (err, DFS_EINVAL, REASON_REMOTE_NAME_INVALID, name,
                            KEY_USER - 1);
    snprintf (user, sizeof user, "%.*s", (int)(at - name), name);
    return keys_check_user (user, err);
}

int keys_validate_user (const char *name, dfs_error_t *err)
{
    if (keys_check_user (name, NULL) == DFS_OK)
        return DFS_OK;
    return fail (err, DFS_EINVAL,
                 "invalid name '%.80s': use at most %d letters, digits, '.', '_' and "
                 "'-', and begin with a letter or digit",
                 name, KEY_USER - 1);
}

int keys_validate_guest (const char *name, dfs_error_t *err)
{
    if (user_name_check (name, USER_NAME_REMOTE, NULL) == DFS_OK)
        return DFS_OK;
    return fail (err, DFS_EINVAL,
                 "invalid name '%.80s': a remote user must be named NAME@CLUSTER, with "
                 "a valid user name and at most %d characters",
                 name, KEY_USER - 1);
}

/* What the program that made a key called its user; MADE has KEY_USER bytes, "" when it
 * was another program. */
static void made_for (const char *text, char made[KEY_USER])
{
    static const char before[] = " of dfs user ";
    const char *of = strstr (text, before);
    size_t len = of ? strcspn (of + strlen (before), "\r\n") : 0;

    snprintf (made, KEY_USER, "%.*s", (int)len, of ? of + strlen (before) : "");
}

bool keys_is_user (const char *dir, const char *file, char name[KEY_USER])
{
    static const char prefix[] = "user-";
    char path[512], made[KEY_USER];
    keypair_t own, other;
    void *data;
    size_t len;

    if (strncmp (file, prefix, strlen (prefix)) != 0 ||
        keys_check_user (file + strlen (prefix), NULL) < 0 ||
        snprintf (path, sizeof path, "%s/%s", dir, file) >= (int)sizeof path)
        return false;
    snprintf (name, KEY_USER, "%s", file + strlen (prefix));
    if (io_slurp (path, FILE_MAX, &data, &len, NULL) < 0)
        return true;
    made_for (data, made);
    free (data);
    if (strcmp (made, name) == 0)
        return true;
    /* NAME.old is a copy. Else it may come from a cluster that was made for its key:
     * release 1 makes them in no other way. */
    return !strchr (name, '.') &&
           (keys_check_user (made, NULL) < 0 ||
            keys_load_public (dir, "user", made, &other, NULL) < 0 ||
            keys_load_public (dir, "user", name, &own, NULL) < 0 ||
            memcmp (own.public_key, other.public_key, sizeof own.public_key) != 0);
}

/* A rotated key has its generation in a second line. */
static int save_hmac (const char *dir, const uint8_t key[32], uint32_t generation,
                      dfs_error_t *err)
{
    char path[512];
    char hex[96];
    if (snprintf (path, sizeof path, "%s/cluster-hmac", dir) >= (int)sizeof path)
        return fail (err, DFS_ENAMETOOLONG, "%s: path too long", dir);
    digest_hex (key, 32, hex);
    snprintf (hex + 64, sizeof hex - 64, "\ngeneration %u\n", generation);
    int rc = io_replace (path, hex, generation ? strlen (hex) : 65, 0600, err);
    memset (hex, 0, sizeof hex);
    return rc;
}

int keys_hmac_save (const char *dir, const uint8_t key[32], dfs_error_t *err)
{
    return save_hmac (dir, key, 0, err);
}

static uint64_t hmac_id (const uint8_t key[32], uint32_t generation)
{
    uint8_t fingerprint[32];

    keys_derive (key, "fingerprint", fingerprint);
    return (uint64_t)generation << 32 | get_le32 (fingerprint);
}

/* The time makes the generation rise even if the file comes from an old archive. */
int keys_hmac_rotate (const char *dir, uint64_t *id, dfs_error_t *err)
{
    const uint32_t now = (uint32_t)(clock_wall () / SEC);
    uint8_t key[32];
    int rc = keys_hmac_read (dir, key, id, err);

    if (rc < 0)
        return rc;
    const uint32_t old = KEYS_HMAC_GENERATION (*id);
    rng_secret (key, sizeof key);
    *id = hmac_id (key, now > old ? now : old + 1);
    rc = save_hmac (dir, key, KEYS_HMAC_GENERATION (*id), err);
    explicit_bzero (key, sizeof key);
    return rc;
}

int keys_hmac_read (const char *dir, uint8_t key[32], uint64_t *id, dfs_error_t *err)
{
    char path[512];
    struct stat st;
    if (snprintf (path, sizeof path, "%s/cluster-hmac", dir) >= (int)sizeof path)
        return fail (err, DFS_ENAMETOOLONG, "%s: path too long", dir);
    if (stat (path, &st) < 0)
        return fail_errno (err, "key file %s", path);
    if (st.st_mode & 077)
        return fail (
            err, DFS_EAUTH,
            "key file %s is accessible to other users: restrict it with 'chmod 600'",
            path);
    void *data;
    size_t len;
    int rc = io_slurp (path, 128, &data, &len, err);
    if (rc < 0)
        return rc;
    char *text = data;
    uint32_t generation = 0;
    sscanf (text, "%*s generation %u", &generation);
    text[strcspn (text, "\r\n")] = 0;
    if (strlen (text) != 64 || digest_unhex (text, key, 32) < 0)
        rc = fail (err, DFS_ECONFIG,
                   "key file %s must contain exactly 64 hexadecimal digits", path);
    else
        *id = hmac_id (key, generation);
    memset (data, 0, len);
    free (data);
    return rc;
}

void keys_derive (const uint8_t master[32], const char *purpose, uint8_t key[32])
{
    digest_hmac (master, 32, purpose, strlen (purpose), key);
}
