/* SPDX-License-Identifier: MPL-2.0 */
/* Decides whether this worker owns its folder in the bucket, on any thread.
 *
 * The object dfs-owner holds a random token, and the file bucket-claim holds the same
 * token. A claim is valid only in the directory and the cluster incarnation for which
 * it was made. The owner replaces the token from time to time, so two exact clones
 * cannot both remain owners. It saves a new token before it sends it, so a crash does
 * not end its ownership. doc/design/reclaim.md gives the reasons. */
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/clock.h"
#include "common/io.h"
#include "common/log.h"
#include "common/rng.h"
#include "common/units.h"
#include "worker/bucket/bucket_private.h"

#define TOKEN_LIFETIME (600 * SEC)
#define OWNER_PREFIX   "dfs owner 1\ntoken "

enum { FIRST_INCARNATION = 1, CLAIM_LEN = 44, OWNER_MAX = 512 };

/* The object dfs-owner. */
typedef struct owner {
    uint64_t token; /* 0 if the object does not exist */
    char host[65];  /* only for messages */
    char version[S3_VERSION_MAX];
} owner_t;

static uint64_t hash_text (const char *text)
{
    uint8_t sum[DIGEST_LEN];

    digest_sha256 (text, strlen (text), sum);
    return get_le64 (sum);
}

static const char *path_of (const bucket_t *self, const char *name, char path[PATH_MAX])
{
    snprintf (path, PATH_MAX, "%s/%s", self->config.dirs[0], name);
    return path;
}

static uint64_t nanoseconds (struct statx_timestamp time)
{
    return (uint64_t)time.tv_sec * SEC + time.tv_nsec;
}

static uint64_t birth_time (const struct statx *st)
{
    return st->stx_mask & STATX_BTIME ? nanoseconds (st->stx_btime) : 0;
}

/* --- the claim --- */

/* Hashes the properties of the data directory that a copy does not share. */
static int find_place (bucket_t *self, const uint8_t disk_id[16], dfs_error_t *err)
{
    char path[PATH_MAX], text[PATH_MAX + 128];
    void *machine;
    struct statx st;
    size_t len;

    if (!realpath (self->config.dirs[0], path) ||
        statx (AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &st) < 0)
        return fail_errno (err, "cannot examine %s", self->config.dirs[0]);
    if (io_slurp ("/etc/machine-id", 64, &machine, &len, NULL) < 0)
        machine = NULL;
    snprintf (text, sizeof text, "%.32s %" PRIx64 " %" PRIx64 " %" PRIx64 " %s",
              machine ? (char *)machine : "", get_le64 (disk_id), (uint64_t)st.stx_ino,
              birth_time (&st), path);
    free (machine);
    self->place = hash_text (text);
    return DFS_OK;
}

static int save_claim (bucket_t *self, bucket_claim_t claim, dfs_error_t *err)
{
    uint8_t data[CLAIM_LEN];
    char path[PATH_MAX];
    dfs_error_t why;

    put_le64 (data, claim.place);
    put_le64 (data + 8, claim.token);
    put_le64 (data + 16, claim.next_token);
    put_le64 (data + 24, claim.url);
    put_le32 (data + 32, claim.incarnation);
    put_le32 (data + 36, claim.inherited);
    put_le32 (data + 40, digest_crc32c (0, data, 40));
    if (io_replace (path_of (self, "bucket-claim", path), data, sizeof data, 0600,
                    &why) < 0)
        return fail (err, DFS_EUNAVAIL, "%s", why.text);
    self->claim = claim;
    return DFS_OK;
}

/* An index without a claim comes from release 0.3.0. Its disk label is a copy if the
 * file was created after its last modification. */
static int create_claim (bucket_t *self, dfs_error_t *err)
{
    bucket_claim_t claim = {.place = self->place,
                            .url = hash_text (self->config.bucket->url)};
    char path[PATH_MAX];
    struct statx st;

    claim.inherited = access (path_of (self, "bucket-index", path), F_OK) == 0 &&
                      statx (AT_FDCWD, path_of (self, "dfs-mark", path), 0,
                             STATX_BTIME | STATX_MTIME, &st) == 0 &&
                      birth_time (&st) <= nanoseconds (st.stx_mtime);
    claim.incarnation = claim.inherited ? FIRST_INCARNATION : 0;
    return save_claim (self, claim, err);
}

int bucket_load_claim (bucket_t *self, const uint8_t disk_id[16], dfs_error_t *err)
{
    char path[PATH_MAX];
    void *content;
    size_t len;
    int rc = find_place (self, disk_id, err);

    if (rc < 0)
        return rc;
    rc = io_slurp (path_of (self, "bucket-claim", path), MIB, &content, &len, err);
    if (rc < 0)
        return rc == DFS_ENOENT ? create_claim (self, err) : rc;
    const uint8_t *data = content;
    if (len == CLAIM_LEN && get_le32 (data + 40) == digest_crc32c (0, data, 40))
        self->claim = (bucket_claim_t){.place = get_le64 (data),
                                       .token = get_le64 (data + 8),
                                       .next_token = get_le64 (data + 16),
                                       .url = get_le64 (data + 24),
                                       .incarnation = get_le32 (data + 32),
                                       .inherited = get_le32 (data + 36)};
    else
        log_error ("bucket_claim_damaged", "path=%s", path);
    free (content);
    return DFS_OK;
}

int bucket_record_url (bucket_t *self, dfs_error_t *err)
{
    bucket_claim_t claim = self->claim;

    claim.url = hash_text (self->config.bucket->url);
    if (claim.url == self->claim.url)
        return DFS_OK;
    ledger_begin (self->ledger)->listed_day = LEDGER_OUTDATED;
    int rc = ledger_commit (self->ledger, err);
    return rc < 0 ? rc : save_claim (self, claim, err);
}

uint32_t bucket_incarnation (const bucket_t *self)
{
    return self->config.incarnation ? self->config.incarnation (self->config.arg) : 0;
}

/* --- the object --- */

static void format_owner (const owner_t *owner, char text[OWNER_MAX])
{
    snprintf (text, OWNER_MAX, OWNER_PREFIX "%016" PRIx64 "\nhost %s\n", owner->token,
              owner->host);
}

#define HOST_FORMAT "%64[A-Za-z0-9._-]"

static int read_owner (bucket_t *self, owner_t *owner, dfs_error_t *err)
{
    char text[OWNER_MAX], again[OWNER_MAX];

    *owner = (owner_t){0};
    int rc =
        bucket_get_text (self, BUCKET_OWNER, text, sizeof text, owner->version, err);
    if (rc < 0)
        return rc == DFS_ENOENT ? DFS_OK : rc;
    int fields = sscanf (text, OWNER_PREFIX "%" SCNx64 " host " HOST_FORMAT,
                         &owner->token, owner->host);
    format_owner (owner, again);
    if (fields != 2 || owner->token == 0 || strcmp (text, again) != 0)
        return fail (err, DFS_EUNAVAIL,
                     "the server returns wrong bytes for the object " BUCKET_OWNER);
    return DFS_OK;
}

static int refuse (dfs_error_t *err, const char *reason, const char *host)
{
    return fail (err, DFS_EROFS, "not the owner: %s%s; see 'dfs-worker --take-over'",
                 reason, host);
}

static bool holds_token (const bucket_claim_t *claim, uint64_t token)
{
    return token != 0 && (token == claim->token || token == claim->next_token);
}

/* Returns DFS_OK if the worker owns the folder or may claim it. The caller holds the
 * lock `owning`. */
static int judge (bucket_t *self, owner_t *owner, dfs_error_t *err)
{
    const bucket_claim_t *claim = &self->claim;
    uint32_t incarnation = bucket_incarnation (self);
    char label[sizeof self->label];
    int rc = read_owner (self, owner, err);

    if (rc < 0)
        return rc;
    if (owner->token == 0 && ledger_summary (self->ledger).bytes == 0 &&
        (rc = bucket_get_text (self, BUCKET_LABEL, label, sizeof label, NULL, err)) < 0)
        return rc == DFS_ENOENT ? DFS_OK : rc; /* the folder has never been used */
    if (owner->token == 0 && !claim->inherited)
        return refuse (err, "the folder is in use, and names no owner", "");
    if (owner->token != 0 && !holds_token (claim, owner->token)) {
        /* The directory may have been rolled back to a time before that token. */
        if (claim->token != 0 && !atomic_exchange (&self->displaced, true))
            self->outdated = true;
        return refuse (err, "it belongs to another data directory, on ", owner->host);
    }
    if (claim->place != self->place)
        return refuse (err, "the data directory was copied or moved", "");
    if (claim->incarnation != 0 && incarnation != 0 &&
        claim->incarnation != incarnation)
        return refuse (err, "the metadata was restored from a backup", "");
    /* A mistyped URL must not use up the inherited claim. */
    return owner->token == 0 ? bucket_read_label (self, err) : DFS_OK;
}

/* Replaces the object OLD. A token whose upload has failed is used again, because that
 * request may still arrive. The caller holds the lock `owning` for writing. */
static int write_owner (bucket_t *self, bucket_claim_t claim, const owner_t *old,
                        dfs_error_t *err)
{
    owner_t owner = {.host = "unknown"};
    char text[OWNER_MAX] = "";

    if (claim.next_token == 0 || claim.next_token == old->token) {
        if (claim.next_token != 0)
            claim.token = claim.next_token;
        claim.next_token = rng_secret_u64 () | 1;
    }
    claim.place = self->place;
    owner.token = claim.next_token;
    if (gethostname (text, sizeof text - 1) == 0)
        sscanf (text, HOST_FORMAT, owner.host);
    format_owner (&owner, text);
    int rc = save_claim (self, claim, err);
    if (rc < 0 || (rc = bucket_put_text (self, BUCKET_OWNER, text, err)) < 0 ||
        (rc = read_owner (self, &owner, err)) < 0)
        return rc;
    if (owner.token != claim.next_token)
        return fail (err, DFS_EUNAVAIL,
                     "the object " BUCKET_OWNER " changed while it was written");
    claim.token = claim.next_token;
    claim.next_token = 0;
    claim.inherited = false;
    if ((rc = save_claim (self, claim, err)) < 0)
        return rc;
    self->token_expires = clock_mono () + TOKEN_LIFETIME;
    if (*old->version && *owner.version && strcmp (old->version, owner.version) != 0)
        s3_client_delete_version (self->s3, BUCKET_OWNER, old->version, NULL);
    return DFS_OK;
}

/* --- checks --- */

static bool needs_token (const bucket_t *self, bool writing)
{
    return (writing && clock_mono () >= self->token_expires) ||
           (self->claim.inherited && ledger_summary (self->ledger).labeled);
}

static int update_claim (bucket_t *self, bool writing, dfs_error_t *err)
{
    bucket_claim_t claim = self->claim;
    uint32_t incarnation = bucket_incarnation (self);
    owner_t owner;
    int rc = judge (self, &owner, err);

    if (rc < 0)
        return rc;
    if (incarnation != 0)
        claim.incarnation = incarnation;
    return needs_token (self, writing) || (writing && owner.token == 0)
               ? write_owner (self, claim, &owner, err)
               : save_claim (self, claim, err);
}

int bucket_check_owner (bucket_t *self, bool writing, dfs_error_t *err)
{
    owner_t owner;

    pthread_rwlock_rdlock (&self->owning);
    int rc = judge (self, &owner, err);
    bool updates = needs_token (self, writing) || (writing && owner.token == 0) ||
                   (self->claim.incarnation == 0 && bucket_incarnation (self) != 0);
    pthread_rwlock_unlock (&self->owning);
    if (rc == DFS_OK && updates) {
        pthread_rwlock_wrlock (&self->owning);
        rc = update_claim (self, writing, err);
        pthread_rwlock_unlock (&self->owning);
    }
    return rc == DFS_OK || rc == DFS_EROFS ? bucket_note (self, ACCESS_OWN, rc, err)
                                           : rc;
}

int bucket_describe_owner (bucket_t *self, FILE *out, dfs_error_t *err)
{
    owner_t owner;
    int rc = read_owner (self, &owner, err);

    if (rc < 0)
        return rc;
    if (owner.token == 0)
        fputs ("current owner: none is recorded\n", out);
    else
        fprintf (out, "current owner: %s data directory, on %s\n",
                 holds_token (&self->claim, owner.token) &&
                         self->claim.place == self->place
                     ? "this"
                     : "another",
                 owner.host);
    return DFS_OK;
}

int bucket_become_owner (bucket_t *self, dfs_error_t *err)
{
    pthread_rwlock_wrlock (&self->owning);
    /* The tokens of a copied claim must not become valid here if the request fails. */
    int rc = write_owner (self, (bucket_claim_t){.url = self->claim.url}, &(owner_t){0},
                          err);
    pthread_rwlock_unlock (&self->owning);
    if (rc < 0)
        return rc;
    log_warn ("bucket_taken_over", "url=%s", self->config.bucket->url);
    return bucket_write_label (self, err);
}
