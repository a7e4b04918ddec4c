/* SPDX-License-Identifier: MPL-2.0 */
/* Builds the reply headers for an object, and evaluates the If-* conditions. */
#include "client/gateway/s3/storage/headers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/gateway/s3/storage/encryption.h"
#include "client/gateway/s3/storage/metadata.h"
#include "client/gateway/s3/storage/versions.h"
#include "common/filetime.h"

void headers_format_time (uint64_t ns, char out[40])
{
    time_t seconds = filetime_unpack (ns).tv_sec;
    struct tm tm;
    if (!gmtime_r (&seconds, &tm) ||
        !strftime (out, 40, "%a, %d %b %Y %H:%M:%S GMT", &tm))
        strcpy (out, "Thu, 01 Jan 1970 00:00:00 GMT");
}

bool headers_parse_time (const char *text, uint64_t *ns)
{
    struct tm tm = {0};
    const char *end = strptime (text, "%a, %d %b %Y %H:%M:%S GMT", &tm);

    *ns = filetime_pack ((struct timespec){.tv_sec = timegm (&tm)});
    return end != NULL;
}

void headers_read_mtime (const head_t *head, backend_put_options_t *options)
{
    const char *mtime = head_field (head, "x-amz-meta-mtime");
    options->mtime_ns = mtime ? stored_headers_mtime (mtime) : UINT64_MAX;
}

/* Adds x-amz-meta-mtime. The client's own text is returned unless the file's mtime has
 * changed since. An object that was uploaded through S3 without this header does not
 * get one. */
static void add_mtime (s3_t *s3, const object_t *object)
{
    uint64_t mtime_ns = object->st.mtime_ns;
    struct timespec mtime = filetime_unpack (mtime_ns);
    char *stored = metadata_mtime (&object->metadata);
    uint64_t stored_ns = stored ? stored_headers_mtime (stored) : UINT64_MAX;
    if (stored && (stored_ns == mtime_ns || stored_ns == UINT64_MAX))
        reply_field (s3->request, "x-amz-meta-mtime", "%s", stored);
    else if (stored || !object->content.known)
        reply_field (s3->request, "x-amz-meta-mtime", "%lld.%09ld",
                     (long long)mtime.tv_sec, mtime.tv_nsec);
    free (stored);
}

void headers_describe_object (s3_t *s3, const object_t *object)
{
    char when[40];
    headers_format_time (object->written_ns, when);
    reply_field (s3->request, "ETag", "%s", object->content.etag);
    reply_field (s3->request, "Last-Modified", "%s", when);
    encryption_add_header (s3, object->encrypted);
    add_mtime (s3, object);
    metadata_add_headers (s3, &object->metadata);
    versions_describe (s3, &object->version);
}

void headers_describe_missing (s3_t *s3, const object_t *object,
                               const failure_t *failure)
{
    char when[40];

    if (object->version.marker) {
        versions_add_id (s3, &object->version);
        headers_format_time (object->written_ns, when);
        reply_field (s3->request, "Last-Modified", "%s", when);
    } else if (failure == &FAILURE_NO_KEY)
        reply_field (s3->request, "x-amz-delete-marker", "false");
}

void headers_describe_content (s3_t *s3, const object_t *object, unsigned part)
{
    const content_t *content = &object->content;
    const char *mode = head_field (s3->head, "x-amz-checksum-mode");
    const char *checksum = part == 0 || part > content->n_parts
                               ? content->checksum
                               : content->parts[part - 1].checksum;
    if (part > 0 && content->n_parts > 0)
        reply_field (s3->request, "x-amz-mp-parts-count", "%zu", content->n_parts);
    if (content->kind == CHECKSUM_NONE || !*checksum || !mode ||
        strcasecmp (mode, "ENABLED") != 0 || head_field (s3->head, "range"))
        return;
    reply_field (s3->request, checksum_header (content->kind), "%s", checksum);
    reply_field (s3->request, "x-amz-checksum-type", "%s",
                 content->composite ? "COMPOSITE" : "FULL_OBJECT");
}

/* --- conditions --- */

bool headers_etag_matches (const char *list, const char *etag)
{
    size_t len = strlen (etag) - 2;
    if (strcmp (list, "*") == 0)
        return true;
    for (const char *p = list; *p;) {
        p += strspn (p, " ,\"");
        size_t n = strcspn (p, " ,\"");
        if (n == len && memcmp (p, etag + 1, n) == 0)
            return true;
        p += n;
    }
    return false;
}

static const char *condition (const head_t *head, const char *prefix, const char *name)
{
    char full_name[64];
    snprintf (full_name, sizeof full_name, "%s%s", prefix, name);
    return head_field (head, full_name);
}

/* Returns true if OBJECT changed after the HTTP date TEXT, or FALLBACK if TEXT is
 * invalid. */
static bool changed_since (const object_t *object, const char *text, bool fallback)
{
    uint64_t ns;
    return headers_parse_time (text, &ns)
               ? filetime_unpack (object->written_ns).tv_sec >
                     filetime_unpack (ns).tv_sec
               : fallback;
}

const failure_t *headers_check_conditions (const head_t *head, const char *prefix,
                                           const object_t *object, bool *unchanged)
{
    const char *match = condition (head, prefix, "if-match");
    const char *none = condition (head, prefix, "if-none-match");
    const char *since = condition (head, prefix, "if-modified-since");
    const char *before = condition (head, prefix, "if-unmodified-since");
    *unchanged = false;
    if (!object)
        return match ? &FAILURE_PRECONDITION : NULL;
    const char *etag = object->content.etag;
    if (match && !headers_etag_matches (match, etag))
        return &FAILURE_PRECONDITION;
    if (!match && before && changed_since (object, before, false))
        return &FAILURE_PRECONDITION;
    if (none ? headers_etag_matches (none, etag)
             : since && !changed_since (object, since, true))
        *unchanged = true;
    return NULL;
}

const failure_t *headers_check_write (const s3_t *s3, dfs_t *dfs, object_t *object,
                                      backend_put_options_t *options)
{
    const head_t *head = s3->head;
    bool unchanged;
    options->flags = DFS_PUT_CREATE | DFS_PUT_REPLACE | DFS_PUT_OBJECT;
    if (!head_field (head, "if-match") && !head_field (head, "if-none-match"))
        return NULL;
    const failure_t *failure = object ? object_load (dfs, object, NULL) : NULL;
    if (!failure)
        failure = headers_check_conditions (head, "", object, &unchanged);
    if (failure)
        return object ? failure : &FAILURE_NO_KEY;
    if (unchanged)
        return &FAILURE_PRECONDITION;
    if (object && object->st.type == DFS_FILE)
        options->if_version = object->st.version;
    else
        options->flags &= ~DFS_PUT_REPLACE;
    return NULL;
}

const failure_t *headers_find_target (const s3_t *s3, dfs_t *dfs, object_t *object,
                                      backend_put_options_t *options)
{
    dfs_error_t err = {0};

    object_clear (object);
    const int rc = object_find (s3, dfs, s3->bucket, s3->key, object, &err);
    /* A grant can allow a key to replace an object that it cannot see. */
    const bool unseen = rc == DFS_EPERM && s3->access.actions & DFS_MAY_CHANGE &&
                        !s3->access.right && !head_field (s3->head, "if-match");
    const failure_t *failure =
        rc == DFS_ENOENT || unseen || (rc == 0 && object->st.type == DFS_DIRECTORY)
            ? object_find_bucket (s3, dfs, &object->tracked)
        : rc < 0 ? failure_from_error (&err, &FAILURE_NO_BUCKET)
                 : NULL;
    return failure ? failure
                   : headers_check_write (s3, dfs, rc == 0 ? object : NULL, options);
}
