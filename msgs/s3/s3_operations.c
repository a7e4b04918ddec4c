/* SPDX-License-Identifier: MPL-2.0 */
/* Builds the requests that get, put, delete and list objects, on any thread. */
#include <inttypes.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

#include "common/io.h"
#include "common/log.h"
#include "common/memory.h"
#include "msgs/s3/s3_private.h"

enum { VERSIONS_MAX = 2 * ATTEMPTS }; /* each attempt of an upload may create one */

static char *object_url (const s3_client_t *self, const char *name)
{
    return memory_printf ("%s%s", self->folder, name);
}

/* Only for a read does a missing object mean something other than a failure. */
static int without_enoent (int rc, dfs_error_t *err)
{
    if (rc == DFS_ENOENT && err)
        err->code = DFS_EUNAVAIL;
    return rc == DFS_ENOENT ? DFS_EUNAVAIL : rc;
}

int s3_client_get (s3_client_t *self, const char *name, uint64_t offset, uint64_t len,
                   const s3_sink_t *sink, dfs_error_t *err)
{
    request_t request = {.method = "GET", .url = object_url (self, name), .sink = sink};

    if (len > 0)
        snprintf (request.range, sizeof request.range, "%" PRIu64 "-%" PRIu64, offset,
                  offset + len - 1);
    return s3_perform (self, &request, err);
}

/* A bucket with Object Lock requires this checksum. OpenSSL lacks MD5 in FIPS mode, and
 * the request then has none. */
static void compute_md5 (request_t *request)
{
    EVP_MD_CTX *context = EVP_MD_CTX_new ();
    uint8_t block[16384], sum[16];
    bool ok = context && EVP_DigestInit_ex (context, EVP_md5 (), NULL);

    for (uint64_t at = 0; ok && at < request->len; at += sizeof block) {
        size_t len =
            request->len - at < sizeof block ? request->len - at : sizeof block;

        ok = io_pread (request->fd, block, len, at, NULL) == DFS_OK &&
             EVP_DigestUpdate (context, block, len);
    }
    if (ok && EVP_DigestFinal_ex (context, sum, NULL))
        EVP_EncodeBlock ((uint8_t *)request->md5, sum, sizeof sum);
    EVP_MD_CTX_free (context);
}

int s3_client_put (s3_client_t *self, const char *name, int fd, uint64_t len,
                   const uint8_t sum[DIGEST_LEN], dfs_error_t *err)
{
    request_t request = {.method = "PUT",
                         .url = object_url (self, name),
                         .sum = sum,
                         .fd = fd,
                         .len = len};

    compute_md5 (&request);
    return without_enoent (s3_perform (self, &request, err), err);
}

/* --- deleting --- */

static request_t version_deletion (const s3_client_t *self, const char *name,
                                   const char *version)
{
    request_t request = {.method = "DELETE"};
    char *id = s3_escape (version, false);

    request.url = memory_printf ("%s%s?versionId=%s", self->folder, name, id);
    free (id);
    return request;
}

int s3_client_delete_version (s3_client_t *self, const char *name, const char *version,
                              dfs_error_t *err)
{
    request_t request = version_deletion (self, name, version);

    return s3_perform (self, &request, err);
}

/* Returns DFS_ENOENT if no version is left, and DFS_OK if the bucket keeps one. */
static int delete_versions (s3_client_t *self, const char *name, dfs_error_t *err)
{
    char version[S3_VERSION_MAX], text[600];
    s3_sink_t sink = {.version = version};
    dfs_error_t why = {.text = "the object has too many versions"};
    int rc = DFS_OK;

    for (int i = 0; rc == DFS_OK && i <= VERSIONS_MAX; i++) {
        request_t request = {.method = "GET",
                             .url = object_url (self, name),
                             .range = "0-0",
                             .sink = &sink};

        if ((rc = s3_perform (self, &request, &why)) == DFS_OK) {
            /* An object from before versioning was enabled has the version "null". */
            request = version_deletion (self, name, *version ? version : "null");
            if ((rc = s3_perform (self, &request, &why)) < 0 &&
                (request.outcome == S3_NO_OBJECT ||
                 (request.outcome == S3_NOT_SET && request.status == 404)))
                rc = DFS_OK; /* the next GET shows whether the version is gone */
        }
        bool refused = request.status >= 400 &&
                       (request.outcome == S3_REFUSED || request.outcome == S3_NOT_SET);
        if (rc == DFS_ENOENT || (rc < 0 && !refused))
            return fail (err, rc, "%s", why.text);
    }
    if (!atomic_exchange (&self->warned, true))
        log_warn (
            "bucket_keeps_versions",
            "url=%s text=%s action=\"add a lifecycle rule for noncurrent versions\"",
            self->config->url, log_quote (text, sizeof text, why.text));
    return DFS_OK;
}

int s3_client_delete (s3_client_t *self, const char *name, dfs_error_t *err)
{
    int rc = self->versioned ? delete_versions (self, name, err) : DFS_OK;

    if (rc == DFS_OK)
        rc = s3_perform (
            self, &(request_t){.method = "DELETE", .url = object_url (self, name)},
            err);
    return rc == DFS_ENOENT ? DFS_OK : rc;
}

/* --- listing --- */

/* PREFIX points into the folder's URL, after the part that names the bucket. The
 * signature covers the query as it is, so the parameters are sorted and escaped here.
 */
static request_t listing (const s3_client_t *self, const char *prefix,
                          const s3_cursor_t *from, unsigned max, const s3_sink_t *sink)
{
    request_t request = {.method = "LIST", .sink = sink};
    char *folder = s3_escape (prefix, false);
    char *token = s3_escape (*from->after ? "" : from->token, false);

    request.url = memory_printf (
        "%.*s?%s%s%slist-type=2&max-keys=%u&prefix=%s%s%s%s",
        (int)(prefix - self->folder) - (prefix != self->path), self->folder,
        *token ? "continuation-token=" : "", token, *token ? "&" : "", max, folder,
        *from->after ? "&start-after=" : "", *from->after ? folder : "", from->after);
    free (folder);
    free (token);
    return request;
}

/* Only a listing depends on the style of the URL. If the host names the bucket, the
 * server takes a path-style listing for the request of an object. */
int s3_client_list (s3_client_t *self, const s3_cursor_t *from, unsigned max,
                    const s3_sink_t *sink, const char **prefix, dfs_error_t *err)
{
    request_t request = listing (self, *prefix = self->prefix, from, max, sink);
    int rc = s3_perform (self, &request, err);

    if ((rc == DFS_ENOENT || request.status == 501) && self->prefix != self->path) {
        request = listing (self, *prefix = self->path, from, max, sink);
        rc = s3_perform (self, &request, err);
    }
    return without_enoent (rc, err);
}
