/* SPDX-License-Identifier: MPL-2.0 */
#include <string.h>

#include "msgs/check.h"
#include "msgs/chunk_cipher.h"
#include "msgs/key_path.h"
#include "msgs/lifecycle.h"
#include "msgs/notification.h"
#include "msgs/operation.h"
#include "msgs/path.h"
#include "msgs/public_grant.h"
#include "msgs/retention.h"
#include "msgs/version_id.h"

#define CHUNK_MAX    (64ULL * 1024 * 1024)
#define STAGE_MAX    512 /* extents of one page */
#define COMMIT_MAX   512 /* extents in a commit; longer lists are staged */
#define INLINE_COUNT 64
#define WRITE_MAX    512 /* ranges and inline contents of a write */
#define XATTRS_COUNT 1024
#define RELEASE_MAX  1024 /* inodes */
#define INLINE_BYTES (64 * 1024)

/* The checks that several rows of the table of operations share. */
#define check_nothing(body, err)  DFS_OK
#define check_one_path(body, err) check_path (&(body)->path, (body)->path_base, err)
#define check_from_to(body, err)                                                       \
    check_two_paths (&(body)->from, (body)->from_base, &(body)->to, (body)->to_base,   \
                     err)

int check_bytes (const ProtobufCBinaryData *data, size_t want, const char *field,
                 dfs_error_t *err)
{
    if (data->len != want)
        return fail (err, DFS_EPROTO, "%s has %zu bytes instead of %zu", field,
                     data->len, want);
    return DFS_OK;
}

int check_file_range (uint64_t offset, uint64_t length, dfs_error_t *err)
{
    return offset > FILE_SIZE_MAX || length > FILE_SIZE_MAX - offset
               ? fail (err, DFS_ETOOBIG,
                       "the offset or length exceeds the maximum file size")
               : 0;
}

int check_copykey (const Dfs__CopyKey *key, copykey_t *out, dfs_error_t *err)
{
    if (!key)
        return fail (err, DFS_EPROTO, "replica key is missing");
    int rc = check_bytes (&key->digest, 32, "digest of the replica key", err);
    if (rc < 0)
        return rc;
    if (key->has_part && key->part > UINT16_MAX)
        return fail (err, DFS_EPROTO, "replica key has invalid part number %u",
                     key->part);
    out->domain = key->has_domain ? key->domain : 0;
    out->part = key->has_part ? (uint16_t)key->part : 0;
    memcpy (out->digest, key->digest.data, 32);
    return DFS_OK;
}

void check_put_copykey (const copykey_t *key, Dfs__CopyKey *out)
{
    dfs__copy_key__init (out);
    union {
        const uint8_t *in;
        uint8_t *out;
    } p = {.in = key->digest};
    out->digest.data = p.out;
    out->digest.len = 32;
    out->has_domain = key->domain != 0;
    out->domain = key->domain;
    out->has_part = key->part != 0;
    out->part = key->part;
}

int check_text (const char *text, size_t max, const char *field, dfs_error_t *err)
{
    if (!text || !text[0])
        return fail (err, DFS_EPROTO, "%s is empty", field);
    size_t len = strlen (text);
    if (len > max)
        return fail (err, DFS_EPROTO, "%s is longer than %zu bytes", field, max);
    /* path_escape leaves exactly what is printable UTF-8 without backslash alone. */
    char out[1025];
    if (len < sizeof out / 4) {
        path_escape (text, len, out, sizeof out);
        if (strcmp (out, text) != 0)
            return fail (err, DFS_EPROTO, "%s is not printable text", field);
        return DFS_OK;
    }
    for (size_t i = 0; i < len; i++)
        if ((unsigned char)text[i] < ' ' || text[i] == 0x7f)
            return fail (err, DFS_EPROTO, "%s is not printable text", field);
    return DFS_OK;
}

int check_extents (Dfs__Extent *const *extents, size_t n, uint64_t first_offset,
                   uint64_t *end, dfs_error_t *err)
{
    uint64_t at = first_offset;
    for (size_t i = 0; i < n; i++) {
        const Dfs__Extent *e = extents[i];
        if (e->offset != at)
            return fail (err, DFS_EPROTO,
                         "extent %zu starts at offset %llu instead of %llu", i,
                         (unsigned long long)e->offset, (unsigned long long)at);
        if (e->length == 0 || e->length > FILE_SIZE_MAX ||
            at > FILE_SIZE_MAX - e->length)
            return fail (err, DFS_EPROTO, "extent %zu has an invalid length", i);
        if (e->kind == DFS__EXTENT_KIND__EXTENT_HOLE) {
            if (e->has_digest)
                return fail (err, DFS_EPROTO, "extent %zu is a hole but has a digest",
                             i);
        } else if (e->kind == DFS__EXTENT_KIND__EXTENT_CHUNK ||
                   e->kind == DFS__EXTENT_KIND__EXTENT_INLINE) {
            if (!e->has_digest || e->digest.len != 32)
                return fail (err, DFS_EPROTO,
                             "extent %zu has a missing or invalid digest", i);
            uint64_t from = e->has_chunk_offset ? e->chunk_offset : 0;
            uint64_t whole =
                e->encryption ? e->encryption->plain_length : e->chunk_length;
            chunk_cipher_t cipher;
            if (e->encryption &&
                chunk_cipher_parse (e->encryption, e->chunk_length, &cipher, err) < 0)
                return DFS_EPROTO;
            if (!e->has_chunk_length || e->chunk_length == 0 ||
                e->chunk_length > CHUNK_MAX || from > whole || e->length > whole - from)
                return fail (err, DFS_EPROTO,
                             "extent %zu refers to an invalid range of its chunk", i);
            if (e->has_domain && e->domain != 0)
                return fail (err, DFS_EPROTO, "extent %zu has unknown domain %u", i,
                             e->domain);
        } else
            return fail (err, DFS_EPROTO, "extent %zu has unknown kind %d", i,
                         (int)e->kind);
        at += e->length;
    }
    *end = at;
    return DFS_OK;
}

int check_path (const ProtobufCBinaryData *path, uint64_t base, dfs_error_t *err)
{
    char out[PATH_MAX_LEN + 1];
    int rc = base ? path_below (path->data, path->len, out, err)
                  : path_normalise (path->data, path->len, out, err);
    return rc < 0 ? rc : DFS_OK;
}

static int check_set (const Dfs__OpSetattr *set, dfs_error_t *err)
{
    if (set && set->has_mode && set->mode > 07777)
        return fail (err, DFS_EPROTO, "file mode is greater than 07777");
    if (set && set->n_xattrs > XATTRS_COUNT)
        return fail (err, DFS_EPROTO,
                     "too many extended attributes in one request (%zu)",
                     set->n_xattrs);
    return DFS_OK;
}

static int check_inline (Dfs__InlineData *const *list, size_t n, size_t max,
                         dfs_error_t *err)
{
    if (n > max)
        return fail (err, DFS_EPROTO, "too many inline data items in one request (%zu)",
                     n);
    for (size_t i = 0; i < n; i++) {
        int rc = check_bytes (&list[i]->digest, 32, "inline digest", err);
        if (rc < 0)
            return rc;
        if (list[i]->data.len == 0 || list[i]->data.len > INLINE_BYTES)
            return fail (err, DFS_EPROTO,
                         "inline data has an invalid length (%zu bytes)",
                         list[i]->data.len);
    }
    return DFS_OK;
}

static int check_import (const Dfs__VersionImport *imported, dfs_error_t *err)
{
    if (!imported)
        return DFS_OK;
    if (imported->has_alias
            ? !version_id_is_valid (imported->alias.data, imported->alias.len)
            : !imported->has_number)
        return fail (
            err, DFS_EINVAL,
            "a version ID must have 1 to %d printable ASCII characters and no space",
            VERSION_ID_MAX);
    if (imported->number > VERSION_NUMBER_MAX ||
        imported->written_ns > VERSION_NUMBER_MAX)
        return fail (err, DFS_EINVAL,
                     "the number or the time of the imported version is too large");
    return DFS_OK;
}

static int check_commit (const Dfs__OpCommit *c, dfs_error_t *err)
{
    int rc = check_path (&c->path, c->path_base, err);
    if (rc == 0)
        rc = retention_check_lock (c->lock, err);
    if (rc == 0)
        rc = check_import (c->imported, err);
    if (rc == 0 && c->imported &&
        (c->append || (c->imported->marker && (c->size || c->has_upload || c->lock))))
        rc = fail (
            err, DFS_EINVAL,
            "an import cannot append, and a delete marker has no content or lock");
    if (rc == 0 && c->n_extents > COMMIT_MAX)
        rc = fail (err, DFS_EPROTO,
                   "commit: too many extents (%zu); a long list must be staged first",
                   c->n_extents);
    uint64_t end = 0;
    /* With staged pages before them, the extents go on where those end. */
    uint64_t first = c->has_upload && c->n_extents ? c->extents[0]->offset : 0;
    if (rc == 0)
        rc = check_extents (c->extents, c->n_extents, first, &end, err);
    if (rc == 0 && (c->n_extents || !c->has_upload) && end != c->size)
        rc = fail (err, DFS_EPROTO,
                   "commit: the extents end at offset %llu, but the file size is %llu",
                   (unsigned long long)end, (unsigned long long)c->size);
    if (rc == 0 && c->size > FILE_SIZE_MAX)
        rc = fail (err, DFS_ETOOBIG, "commit: the file exceeds the maximum file size");
    if (rc == 0)
        rc = check_inline (c->inline_, c->n_inline_, INLINE_COUNT, err);
    if (rc == 0 && c->has_mode && c->mode > 07777)
        rc = fail (err, DFS_EPROTO, "commit: file mode is greater than 07777");
    return rc < 0 ? rc : check_set (c->set, err);
}

static int check_write (const Dfs__OpWrite *w, dfs_error_t *err)
{
    size_t n = 0;
    int rc = check_path (&w->path, w->path_base, err);
    if (rc == 0 && w->n_ranges > WRITE_MAX)
        rc = fail (err, DFS_EPROTO, "write: too many ranges (%zu)", w->n_ranges);
    for (size_t i = 0; rc == 0 && i < w->n_ranges; i++) {
        const Dfs__WriteRange *r = w->ranges[i];
        uint64_t end = r->offset + r->length;
        n += r->n_extents;
        if (r->length == 0 || r->length > FILE_SIZE_MAX || r->offset > FILE_SIZE_MAX)
            rc = fail (err, DFS_EPROTO,
                       "write: range %zu has an invalid offset or length", i);
        else if (r->n_extents)
            rc = check_extents (r->extents, r->n_extents, r->offset, &end, err);
        if (rc == 0 && end != r->offset + r->length)
            rc = fail (err, DFS_EPROTO, "write: extents do not cover range %zu", i);
    }
    if (rc == 0 && n > COMMIT_MAX)
        rc = fail (err, DFS_EPROTO, "write: too many extents (%zu)", n);
    if (rc == 0 && w->has_size && w->size > FILE_SIZE_MAX)
        rc = fail (err, DFS_ETOOBIG,
                   "write: the file would exceed the maximum file size");
    if (rc == 0)
        rc = check_inline (w->inline_, w->n_inline_, WRITE_MAX, err);
    return rc < 0 ? rc : check_set (w->set, err);
}

static int check_stage (const Dfs__OpStage *s, dfs_error_t *err)
{
    if (s->n_extents == 0 || s->n_extents > STAGE_MAX)
        return fail (err, DFS_EPROTO, "stage: invalid number of extents (%zu)",
                     s->n_extents);
    uint64_t end;
    int rc = check_extents (s->extents, s->n_extents, s->extents[0]->offset, &end, err);
    return rc < 0 ? rc : check_inline (s->inline_, s->n_inline_, INLINE_COUNT, err);
}

static int check_symlink (const Dfs__OpSymlink *s, dfs_error_t *err)
{
    if (s->target.len == 0 || s->target.len > PATH_MAX_LEN ||
        memchr (s->target.data, 0, s->target.len))
        return fail (err, DFS_EINVAL,
                     "the symlink target is empty, too long or contains a NUL byte");
    return check_path (&s->path, s->path_base, err);
}

static int check_two_paths (const ProtobufCBinaryData *a, uint64_t a_base,
                            const ProtobufCBinaryData *b, uint64_t b_base,
                            dfs_error_t *err)
{
    int rc = check_path (a, a_base, err);
    return rc < 0 ? rc : check_path (b, b_base, err);
}

static int check_clone (const Dfs__OpClone *clone, dfs_error_t *err)
{
    if (clone->imported && clone->imported->marker)
        return fail (err, DFS_EINVAL, "a clone cannot be a delete marker");
    int rc = check_import (clone->imported, err);
    if (rc == 0)
        rc = retention_check_lock (clone->lock, err);
    return rc < 0 ? rc : check_from_to (clone, err);
}

static int check_keep (size_t n, dfs_error_t *err)
{
    return n > CHECK_KEEP_MAX
               ? fail (err, DFS_EPROTO,
                       "too many open files listed in one request (%zu)", n)
               : DFS_OK;
}

static int check_rename (const Dfs__OpRename *r, dfs_error_t *err)
{
    int rc = check_keep (r->n_keep, err);
    return rc < 0 ? rc
                  : check_two_paths (&r->from, r->from_base, &r->to, r->to_base, err);
}

static int check_unlink (const Dfs__OpUnlink *u, dfs_error_t *err)
{
    int rc = check_keep (u->n_keep, err);
    return rc < 0 ? rc : check_path (&u->path, u->path_base, err);
}

static int check_setattr (const Dfs__OpSetattr *set, dfs_error_t *err)
{
    int rc = check_set (set, err);
    return rc < 0 ? rc : check_one_path (set, err);
}

static int check_make (const Dfs__OpMake *make, dfs_error_t *err)
{
    int rc = check_set (make->set, err);
    return rc < 0 ? rc : check_one_path (make, err);
}

static int check_mkdir (const Dfs__OpMkdir *mkdir, dfs_error_t *err)
{
    if (mkdir->has_mode && mkdir->mode > 07777)
        return fail (err, DFS_EPROTO, "mkdir: directory mode is greater than 07777");
    return check_one_path (mkdir, err);
}

static int check_release (const Dfs__OpRelease *release, dfs_error_t *err)
{
    return release->n_inodes <= RELEASE_MAX
               ? DFS_OK
               : fail (err, DFS_EPROTO, "release: too many inodes (%zu)",
                       release->n_inodes);
}

static int check_restore (const Dfs__OpRestore *r, dfs_error_t *err)
{
    return check_two_paths (&r->path, r->path_base, &r->to, r->to_base, err);
}

static int check_key_edit (const Dfs__OpKeyEdit *edit, dfs_error_t *err)
{
    if (edit->n_grants > 0 && !edit->has_path) /* key_grant_check validates them */
        return DFS_OK;
    return edit->remove || edit->update ? DFS_OK : check_one_path (edit, err);
}

static int check_publish (const Dfs__OpPublish *request, dfs_error_t *err)
{
    const Dfs__PublicPolicy *policy = request->policy;
    if (policy && (policy->n_grants == 0 || policy->n_grants > PUBLIC_GRANTS_MAX ||
                   policy->document.len > PUBLIC_DOCUMENT_MAX))
        return fail (
            err, DFS_EINVAL,
            "a bucket policy needs 1 to %d grants, and at most %d bytes of text",
            PUBLIC_GRANTS_MAX, PUBLIC_DOCUMENT_MAX);
    for (size_t i = 0; policy && i < policy->n_grants; i++)
        if (policy->grants[i]->actions > PUBLIC_ALL ||
            policy->grants[i]->key.len > OBJECT_KEY_MAX)
            return fail (
                err, DFS_EINVAL,
                "public grant %zu has an unknown action, or its key is too long",
                i + 1);
    return check_one_path (request, err);
}

enum { RULES_MAX = 100, RULE_ID_MAX = 255, QUEUE_LIMIT_MAX = 1000000 };

static int check_target (const char *name, dfs_error_t *err)
{
    const size_t len = strspn (name, "abcdefghijklmnopqrstuvwxyz"
                                     "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-");

    return len > 0 && len <= TARGET_NAME_MAX && !name[len]
               ? 0
               : fail (err, DFS_EINVAL,
                       "the name of a target needs 1 to %d letters, digits, dots, "
                       "hyphens or underscores",
                       TARGET_NAME_MAX);
}

int notification_check (const Dfs__Notifications *rules, dfs_error_t *err)
{
    if (rules->n_rules > RULES_MAX)
        return fail (err, DFS_EINVAL, "a bucket can have at most %d notification rules",
                     RULES_MAX);
    for (size_t i = 0; i < rules->n_rules; i++) {
        const Dfs__NotificationRule *rule = rules->rules[i];

        if (check_target (rule->target, err) < 0)
            return DFS_EINVAL;
        if (!rule->kinds)
            return fail (err, DFS_EINVAL, "notification rule %zu names no event",
                         i + 1);
        if (strlen (rule->id) > RULE_ID_MAX || strlen (rule->prefix) > OBJECT_KEY_MAX ||
            strlen (rule->suffix) > OBJECT_KEY_MAX ||
            (rule->region && strlen (rule->region) > RULE_ID_MAX))
            return fail (err, DFS_EINVAL,
                         "notification rule %zu has an ID or a region of more than %d "
                         "bytes, or a filter of more than %d bytes",
                         i + 1, RULE_ID_MAX, OBJECT_KEY_MAX);
    }
    return 0;
}

int notification_check_queue (const Dfs__OpEventQueue *request, dfs_error_t *err)
{
    return request->limit > QUEUE_LIMIT_MAX
               ? fail (err, DFS_EINVAL, "a queue holds at most %d events",
                       QUEUE_LIMIT_MAX)
               : check_target (request->target, err);
}

static int check_bucket (const Dfs__OpBucket *request, dfs_error_t *err)
{
    int rc = request->lifecycle ? lifecycle_check (request->lifecycle, err) : DFS_OK;

    if (rc == 0 && request->notifications)
        rc = notification_check (request->notifications, err);
    if (rc == 0 &&
        (unsigned)request->versioning > DFS__VERSIONING__VERSIONING_SUSPENDED)
        rc = fail (err, DFS_EINVAL, "unknown state of versioning");
    if (rc == 0 && request->retention)
        rc = request->object_lock
                 ? retention_check_default (request->retention, err)
                 : fail (err, DFS_EINVAL, "a default retention needs object lock");
    return rc < 0 ? rc : check_one_path (request, err);
}

static int check_object_lock (const Dfs__OpObjectLock *request, dfs_error_t *err)
{
    const Dfs__ObjectLock lock = retention_requested (request);
    const int rc = retention_check_lock (&lock, err);

    return rc < 0 ? rc : check_one_path (request, err);
}

static int check_lock (const Dfs__OpLock *request, dfs_error_t *err)
{
    const Dfs__Lock *lock = request->lock;
    if (lock->type < DFS__LOCK_TYPE__LOCK_READ ||
        lock->type > DFS__LOCK_TYPE__LOCK_NONE)
        return fail (err, DFS_EPROTO, "lock: unknown type %d", (int)lock->type);
    if (lock->offset > INT64_MAX || lock->length > INT64_MAX)
        return fail (err, DFS_EPROTO, "lock: the offset or length is too large");
    return DFS_OK;
}

static int check_dir_key (const Dfs__OpDirKey *d, dfs_error_t *err)
{
    if (d->mode > 07777)
        return fail (err, DFS_EPROTO, "directory mode is greater than 07777");
    return d->has_like ? check_two_paths (&d->path, d->path_base, &d->like, 0, err)
                       : check_path (&d->path, d->path_base, err);
}

int check_op (const Dfs__Op *op, bool leader, dfs_error_t *err)
{
    if (!op)
        return fail (err, DFS_EPROTO, "the request contains no operation");
    const operation_t *row = operation_of (op);
    if (row && row->sender == BY_LEADER && !leader)
        return fail (err, DFS_EPERM, "only the leader may submit this operation");
#define CHECK(NAME, field, level, sender, check, ...)                                  \
    case DFS__OP__OP_##NAME:                                                           \
        return check (op->field, err);
    switch (op->op_case) {
        OPERATION_TABLE (CHECK)
    default:
        return fail (err, DFS_EPROTO, "unknown operation type %d", (int)op->op_case);
    }
}
