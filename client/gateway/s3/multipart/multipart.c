/* SPDX-License-Identifier: MPL-2.0 */
/* Implements CreateMultipartUpload, UploadPart, UploadPartCopy and
 * AbortMultipartUpload, and the removal of abandoned uploads. */
#include "client/gateway/s3/multipart/multipart.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "client/gateway/s3/multipart/operations.h"
#include "client/gateway/s3/objects/copy.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/body.h"
#include "client/gateway/s3/storage/assemble.h"
#include "client/gateway/s3/storage/encryption.h"
#include "client/gateway/s3/storage/headers.h"
#include "client/gateway/s3/storage/ingest.h"
#include "client/gateway/s3/storage/metadata.h"
#include "client/gateway/s3/storage/settings.h"
#include "client/gateway/s3/storage/versions.h"
#include "client/lib/dfs_admin.h"
#include "client/lib/dfs_encryption.h"
#include "client/lib/dfs_past.h"
#include "common/clock.h"
#include "common/hash/digest.h"
#include "common/log.h"
#include "common/memory.h"
#include "common/rng.h"
#include "common/units.h"
#include "msgs/key_path.h"

#define BODY_MAX    (64 * 1024)
#define WEEK        (7 * 24 * 3600 * SEC)
#define SWEEP_EVERY (3600 * SEC)
#define SLICE       (16 * MIB) /* copied between two keepalives, if the data moves */

/* --- finding an upload --- */

void multipart_id_prefix (const char *bucket, char prefix[UPLOAD_ID_SIZE])
{
    uint8_t hash[DIGEST_LEN];
    digest_sha256 (bucket, strlen (bucket), hash);
    digest_hex (hash, 3, stpcpy (prefix, MULTIPART_GROUPED));
}

static char *path_of (const char *id, const char *name)
{
    return memory_printf (MULTIPART_DIR "/%s%s%s", id, name ? "/" : "",
                          name ? name : "");
}

char *multipart_find (const s3_t *s3, dfs_t *dfs, multipart_target_t *out,
                      const failure_t **failure)
{
    const char *id = s3_query (s3, "uploadId");
    multipart_target_t target = {0};
    dfs_stat_t st = {0};
    dfs_error_t err = {0};
    *failure = &FAILURE_NO_UPLOAD;
    if (!id || strlen (id) != UPLOAD_ID_SIZE - 1 ||
        strspn (id, "0123456789abcdef") != UPLOAD_ID_SIZE - 1)
        return NULL;
    char *to = path_of (id, MULTIPART_LINK);
    int rc = dfs_stat (dfs, to, false, &st, &err);
    free (to);
    if (rc < 0)
        *failure = failure_from_error (&err, &FAILURE_NO_UPLOAD);
    else if (st.target && multipart_parse_target (st.target, &target) &&
             strcmp (target.bucket, s3->bucket) == 0 &&
             strcmp (target.key, s3->key) == 0)
        *failure = NULL;
    if (out)
        *out = (multipart_target_t){.mtime_ns = target.mtime_ns,
                                    .kind = target.kind,
                                    .reduced = target.reduced,
                                    .composite = target.composite,
                                    .lock = target.lock};
    multipart_clear_target (&target);
    dfs_stat_clear (&st);
    return *failure ? NULL : path_of (id, NULL);
}

int multipart_each_part (dfs_t *dfs, const char *dir, unsigned after,
                         multipart_part_f *each, void *arg, dfs_error_t *err)
{
    char marker[8];
    const dfs_entry_t *entry;
    const dfs_dir_options_t options = {.after = marker, .xattrs = true};
    snprintf (marker, sizeof marker, "%05u", after < PARTS_MAX ? after : PARTS_MAX);
    dfs_dir_t *list = dfs_dir_open (dfs, (dfs_at_t){0, dir}, &options, err);
    int rc = list ? 1 : err->code;
    while (rc > 0 && (rc = dfs_dir_read (list, &entry, err)) > 0) {
        size_t len = 0;
        unsigned number = (unsigned)strtoul (entry->path, NULL, 10);
        const char *text = dfs_dir_xattr (list, CONTENT_XATTR, &len);
        if (strlen (entry->path) != 5 || strspn (entry->path, "0123456789") != 5 ||
            number < 1 || number > PARTS_MAX || !S_ISREG (entry->attr.mode))
            continue;
        char *copy = memory_strndup (text ? text : "", len);
        content_t content;
        content_parse (copy, entry->attr.size, entry->attr.version, 0, &content);
        rc = each (number, &entry->attr, &content, arg) == 0;
        content_clear (&content);
        free (copy);
    }
    dfs_dir_close (&list);
    return rc;
}

/* --- abandoned uploads --- */

typedef struct stale_list {
    char **paths;
    size_t n;
    uint64_t now;
} stale_list_t;

static int collect_stale (const char *name, const dfs_stat_t *st, void *arg)
{
    stale_list_t *stale = arg;
    if (st->type != DFS_DIRECTORY || st->ctime_ns + WEEK > stale->now)
        return 0;
    stale->paths = memory_realloc (stale->paths, (stale->n + 1) * sizeof *stale->paths);
    stale->paths[stale->n++] = path_of (name, NULL);
    return 0;
}

/* Removes abandoned uploads. CreateMultipartUpload calls this function, which runs at
 * most once an hour. */
static void sweep (dfs_t *dfs)
{
    static atomic_uint_fast64_t last;
    uint64_t now = clock_mono (), before = atomic_load (&last);
    stale_list_t stale = {0};
    if ((before && now - before < SWEEP_EVERY) ||
        !atomic_compare_exchange_strong (&last, &before, now))
        return;
    if (dfs_confirmed_time (dfs, &stale.now, NULL) < 0)
        return;
    dfs_list (dfs, MULTIPART_DIR, NULL, collect_stale, &stale, NULL);
    for (size_t i = 0; i < stale.n; i++) {
        if (dfs_unlink (dfs, stale.paths[i], true, NULL) == 0)
            log_info ("upload",
                      "removed=%s why=\"the multipart upload was idle for a week\"",
                      stale.paths[i]);
        free (stale.paths[i]);
    }
    free (stale.paths);
}

/* --- operations --- */

/* Reads the algorithm and type of the object's checksum. Only a CRC can have the type
 * FULL_OBJECT. */
static const failure_t *read_checksum (const head_t *head, multipart_target_t *target)
{
    const char *algorithm = head_field (head, "x-amz-checksum-algorithm");
    const char *type = head_field (head, "x-amz-checksum-type");
    if (!algorithm)
        return type ? &FAILURE_INVALID_REQUEST : NULL;
    target->kind = checksum_from_algorithm (algorithm);
    target->composite =
        type ? strcasecmp (type, "COMPOSITE") == 0 : target->kind != CHECKSUM_CRC64NVME;
    bool possible = target->composite ? target->kind != CHECKSUM_CRC64NVME
                                      : checksum_can_combine (target->kind);
    return target->kind == CHECKSUM_NONE ? &FAILURE_CHECKSUM_KIND
           : !possible                   ? &FAILURE_INVALID_REQUEST
                                         : NULL;
}

/* Creates the directory of an upload with the key of its object, and MULTIPART_DIR if
 * necessary. An access key cannot read that parent, but may create it. The mode keeps
 * out the other users of a mount whose key may read everything. */
static int make_dir (const s3_t *s3, const char *dir, dfs_error_t *err)
{
    object_t object;

    object_init (s3, s3->bucket, s3->key, &object);
    int rc = dfs_mkdir_with_key_of (s3->dfs, dir, 0700, object.data_path, true, err);
    if ((rc == DFS_ENOENT || rc == DFS_EPERM) &&
        (rc = dfs_mkdir (s3->dfs, MULTIPART_DIR, 0755, true, err)) == 0)
        rc = dfs_mkdir_with_key_of (s3->dfs, dir, 0700, object.data_path, true, err);
    object_clear (&object);
    return rc;
}

/* Gives the directory DIR of an upload the policy that its object will have. The parts
 * then get the object's chunk size, replicas and compression, and their history does
 * not keep its chunks under another policy. If the assignment is refused, the
 * completion stores the data again if it has too few replicas. */
static void inherit_policy (const s3_t *s3, const char *dir)
{
    const dfs_put_options_t options = {.flags = DFS_PUT_OBJECT};
    object_t object;
    uint32_t policy;

    object_init (s3, s3->bucket, s3->key, &object);
    if (dfs_put_policy (s3->dfs, object.data_path, &options, &policy, NULL) == 0)
        dfs_policy_assign (s3->dfs, dir, policy, NULL);
    object_clear (&object);
}

const failure_t *s3_create_multipart (s3_t *s3)
{
    uint8_t raw[(UPLOAD_ID_SIZE - 1) / 2];
    char id[UPLOAD_ID_SIZE];
    size_t len;
    bool encrypted;
    dfs_error_t err = {0};
    backend_put_options_t options = {0};
    multipart_target_t target = {0};
    metadata_t metadata = {0};
    dfs_t *dfs = s3->dfs;
    const failure_t *failure = read_checksum (s3->head, &target);
    if (!failure && !(failure = versions_read_lock (s3, &target.lock)) &&
        versions_is_locked (&target.lock))
        failure = settings_require_lock (s3);
    if (!failure && !(failure = metadata_from_request (s3, &metadata)))
        free (body_read_all (s3, BODY_MAX, &len, &failure));
    if (failure || (failure = object_check_bucket (s3, dfs)) ||
        (failure = encryption_of_target (s3, &encrypted))) {
        metadata_clear (&metadata);
        return failure;
    }
    sweep (dfs);
    rng_secret (raw, sizeof raw);
    multipart_id_prefix (s3->bucket, id);
    digest_hex (raw, sizeof raw - strlen (id) / 2, id + strlen (id));
    target.reduced = *metadata.text[METADATA_CLASS];
    headers_read_mtime (s3->head, &options);
    char *dir = path_of (id, NULL);
    target.mtime_ns = options.mtime_ns;
    char *to = path_of (id, MULTIPART_LINK),
         *link_text = multipart_format_target (s3, id, &target);
    int rc = make_dir (s3, dir, &err);
    if (rc == 0) {
        inherit_policy (s3, dir);
        /* The link comes last, because it makes the upload visible. */
        if ((rc = metadata_write (dfs, (dfs_at_t){0, dir}, &metadata, NULL, &err)) <
                0 ||
            (rc = dfs_symlink (dfs, link_text, to, false, &err)) < 0)
            dfs_unlink (dfs, dir, true, NULL);
    }
    metadata_clear (&metadata);
    free (dir);
    free (to);
    free (link_text);
    if (rc < 0)
        return failure_from_error (&err, &FAILURE_NO_BUCKET);
    encryption_add_header (s3, encrypted);
    if (target.kind != CHECKSUM_NONE) {
        reply_field (s3->request, "x-amz-checksum-algorithm", "%s",
                     checksum_element (target.kind) + strlen ("Checksum"));
        reply_field (s3->request, "x-amz-checksum-type", "%s",
                     target.composite ? "COMPOSITE" : "FULL_OBJECT");
    }
    xml_t *xml = xml_new ();
    xml_open (xml, "InitiateMultipartUploadResult", XML_S3_NAMESPACE);
    xml_text (xml, "Bucket", s3->bucket);
    xml_key (xml, "Key", s3->key);
    xml_text (xml, "UploadId", id);
    xml_reply (s3->request, 200, &xml);
    return NULL;
}

/* Returns the path of the part that the query names, in the form of an object path, or
 * NULL with *FAILURE. */
static char *find_part (s3_t *s3, multipart_target_t *target, const failure_t **failure)
{
    char *path = NULL;
    long number = s3_query_number (s3, "partNumber", -1, PARTS_MAX);
    *failure = number < 1 ? &FAILURE_PART_NUMBER : NULL;
    char *dir = *failure ? NULL : multipart_find (s3, s3->dfs, target, failure);
    if (dir)
        path = memory_printf ("%s//%05ld", dir, number);
    free (dir);
    return path;
}

const failure_t *s3_put_part (s3_t *s3)
{
    const failure_t *failure;
    multipart_target_t target;
    ingest_options_t options = {
        .upload = {.flags = DFS_PUT_CREATE | DFS_PUT_REPLACE, .mtime_ns = UINT64_MAX},
        .metadata = &(metadata_t){{0}}};
    content_t content;
    char *path = find_part (s3, &target, &failure);
    if (path) {
        options.kind = target.kind;
        failure = ingest_body (s3, path, &options, &content);
    }
    if (!failure) {
        ingest_add_headers (s3, &content);
        reply_send (s3->request, 200, NULL, "", 0);
    }
    free (path);
    return failure == &FAILURE_NO_BUCKET ? &FAILURE_NO_UPLOAD : failure;
}

/* Parses a range such as "bytes=0-99". Both ends are required, and must lie within the
 * source. */
static const failure_t *read_range (const char *text, uint64_t size, uint64_t *offset,
                                    uint64_t *length)
{
    uint64_t last;
    int end = 0;
    if (sscanf (text, "bytes=%" SCNu64 "-%" SCNu64 "%n", offset, &last, &end) != 2 ||
        text[end])
        return &FAILURE_INVALID_ARGUMENT;
    if (last < *offset || last >= size)
        return &FAILURE_INVALID_RANGE;
    *length = last - *offset + 1;
    return NULL;
}

/* Creates the file TO from LENGTH bytes at OFFSET of FROM. */
static int copy_range (s3_t *s3, dfs_at_t from, uint64_t offset, uint64_t length,
                       const char *to, dfs_error_t *err)
{
    dfs_file_t *source = dfs_file_open_at (s3->dfs, from, O_RDONLY, NULL, err);
    dfs_file_t *file = source
                           ? dfs_file_open_at (s3->dfs, (dfs_at_t){0, to},
                                               O_WRONLY | O_CREAT | O_TRUNC, NULL, err)
                           : NULL;
    dfs_attr_t in = {0}, out = {0};
    int64_t n = file && dfs_file_stat (source, &in, err) == 0 &&
                        dfs_file_stat (file, &out, err) == 0
                    ? 1
                    : err->code;
    const uint64_t slice = in.key_id == out.key_id ? length : SLICE;
    for (uint64_t done = 0; n > 0 && done < length; done += (uint64_t)n) {
        n = dfs_file_copy (source, offset + done, file, done,
                           MIN (slice, length - done), err);
        s3_keep_alive (s3);
    }
    if (file && n == 0)
        n = fail (err, DFS_EIO,
                  "unexpected end of the source object while copying to %s", to);
    if (n > 0)
        n = dfs_file_finish (&file, err);
    dfs_file_close (&file);
    dfs_file_close (&source);
    return n < 0 ? (int)n : 0;
}

/* Copies RANGE of FROM to the file PATH. Sets *RC to DFS_ESTALE if FROM has changed
 * since it was loaded. */
static const failure_t *copy_source_range (s3_t *s3, const object_t *from,
                                           const char *range, const char *path, int *rc,
                                           dfs_error_t *err)
{
    const dfs_at_t source = {from->st.inode, ""};
    dfs_attr_t attr;
    uint64_t offset, length;
    const failure_t *failure = read_range (range, from->st.size, &offset, &length);
    if (failure)
        return failure;
    *rc = copy_range (s3, source, offset, length, path, err);
    dfs_error_t stat_err = {0};
    if (dfs_at_stat (s3->dfs, source, false, &attr, &stat_err) < 0)
        *rc = fail_from (err, stat_err.code, &stat_err);
    else if (attr.version != from->st.version)
        *rc = fail (err, DFS_ESTALE, "the source object was replaced during the copy");
    return NULL;
}

/* Creates the file PATH from the request's copy source. If the source is replaced
 * meanwhile, the function looks it up and checks the conditions again. */
static const failure_t *copy_part (s3_t *s3, dfs_t *dfs, const char *path)
{
    const char *range = head_field (s3->head, "x-amz-copy-source-range");
    const failure_t *failure;
    dfs_error_t err;
    int rc, tries = 0;
    do {
        object_t from = {0};
        rc = 0;
        if (!(failure = copy_find_source (s3, dfs, &from))) {
            uint64_t version = copy_required_version (s3, &from);
            if (range)
                failure = copy_source_range (s3, &from, range, path, &rc, &err);
            else
                rc = dfs_object_clone (dfs, (dfs_at_t){from.st.inode, ""}, version,
                                       path, NULL, &err);
            if (rc == DFS_EXDEV && !range)
                rc = copy_rewrite_part (s3, &from, path, &err);
            if (rc == 0 && !failure)
                copy_add_source_id (s3, &from);
            if (rc == DFS_ESTALE && ++tries == COPY_TRIES)
                failure = version ? &FAILURE_PRECONDITION : &FAILURE_SLOW_DOWN;
        }
        object_clear (&from);
    } while (!failure && rc == DFS_ESTALE);
    return !failure && rc < 0 ? failure_from_error (&err, &FAILURE_NO_UPLOAD) : failure;
}

typedef struct digests {
    checksum_t *md5, *extra; /* EXTRA may be NULL */
} digests_t;

static int add_to_digests (const void *data, size_t len, void *arg, dfs_error_t *err)
{
    const digests_t *self = arg;

    (void)err;
    checksum_update (self->md5, data, len);
    if (self->extra)
        checksum_update (self->extra, data, len);
    return 0;
}

/* Gives a copied PART the MD5 and the checksum of KIND that an uploaded part has. The
 * data is read only if the part has not inherited both from its source. */
static int describe_part (s3_t *s3, object_t *part, enum checksum_kind kind,
                          dfs_error_t *err)
{
    const dfs_at_t at = {part->st.inode, ""};
    content_t *content = &part->content;
    uint8_t raw[CHECKSUM_MAX];

    if (!strchr (content->etag, '-') &&
        (kind == CHECKSUM_NONE || (content->kind == kind && !content->composite)))
        return 0;
    digests_t digests = {checksum_new (CHECKSUM_MD5),
                         kind == CHECKSUM_NONE ? NULL : checksum_new (kind)};
    int rc = assemble_read (s3, at, add_to_digests, &digests, err);

    content_clear (content);
    content->kind = kind;
    digest_hex (raw, checksum_finish (digests.md5, raw), stpcpy (content->etag, "\""));
    strcat (content->etag, "\"");
    if (digests.extra)
        checksum_to_base64 (raw, checksum_finish (digests.extra, raw),
                            content->checksum);
    checksum_destroy (&digests.md5);
    checksum_destroy (&digests.extra);
    char *text = content_format (content);
    if (rc == 0)
        rc = dfs_xattr_set (s3->dfs, at, CONTENT_XATTR, text, strlen (text), 0, err);
    free (text);
    return rc;
}

/* The copy has a temporary name until it is complete, so that a failure keeps an
 * earlier part. */
const failure_t *s3_copy_part (s3_t *s3)
{
    object_t part = {0};
    multipart_target_t target;
    dfs_error_t err;
    const failure_t *failure;
    char *path = find_part (s3, &target, &failure);
    dfs_t *dfs = s3->dfs;
    if (!path)
        return failure;
    part.data_path = memory_printf ("%s.%016" PRIx64, path, rng_secret_u64 ());
    failure = copy_part (s3, dfs, part.data_path);
    if (!failure && dfs_stat (dfs, part.data_path, true, &part.st, &err) < 0)
        failure = failure_from_error (&err, &FAILURE_NO_UPLOAD);
    if (!failure)
        failure = object_load (dfs, &part, NULL);
    if (!failure && (describe_part (s3, &part, target.kind, &err) < 0 ||
                     dfs_rename (dfs, part.data_path, path, false, &err) < 0))
        failure = failure_from_error (&err, &FAILURE_NO_UPLOAD);
    if (failure)
        dfs_unlink (dfs, part.data_path, false, NULL);
    else
        copy_reply (s3, "CopyPartResult", &part);
    object_clear (&part);
    free (path);
    return failure;
}

const failure_t *s3_abort_multipart (s3_t *s3)
{
    const failure_t *failure;
    dfs_error_t err = {0};
    dfs_t *dfs = s3->dfs;
    char *dir = multipart_find (s3, dfs, NULL, &failure);
    int rc = dir ? dfs_unlink (dfs, dir, true, &err) : 0;
    free (dir);
    if (failure || rc < 0)
        return failure ? failure : failure_from_error (&err, &FAILURE_NO_UPLOAD);
    reply_send (s3->request, 204, NULL, "", 0);
    return NULL;
}
