/* SPDX-License-Identifier: MPL-2.0 */
/* Sends the requests of s3_client.h, on any thread. Idle libcurl handles are kept, so
 * that requests reuse connections. The credentials file is read for each attempt, so a
 * new access key needs no restart. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/io.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/s3/s3_credentials.h"
#include "msgs/s3/s3_private.h"
#include "msgs/s3/s3_xml.h"

enum {
    MIN_SPEED = 1024,        /* bytes/s; a slower transfer makes no progress */
    IGNORED_MAX = 64 * 1024, /* of a body that no sink takes */
    CONNECT_SECONDS = 10,    /* for a caller that repeats its requests */
};

s3_client_t *s3_client_new_reader (const cluster_bucket_t *config,
                                   const s3_credentials_t *key)
{
    s3_client_t *self = memory_zalloc (sizeof *self);

    pthread_mutex_init (&self->lock, NULL);
    self->config = config;
    self->key = key;
    return self;
}

s3_client_t *s3_client_new (const cluster_bucket_t *config, const char *folder)
{
    s3_client_t *self = s3_client_new_reader (config, NULL);

    self->folder = memory_printf ("%s/%s/", config->url, folder);
    self->path = strchr (strstr (self->folder, "://") + 3, '/') + 1;
    bool has_path = self->path < self->folder + strlen (config->url);
    self->prefix = has_path ? strchr (self->path, '/') + 1 : self->path;
    return self;
}

void s3_client_destroy (s3_client_t **self_p)
{
    s3_client_t *self = *self_p;

    if (!self)
        return;
    while (self->n_idle)
        libcurl.easy_cleanup (self->idle[--self->n_idle]);
    pthread_mutex_destroy (&self->lock);
    free (self->folder);
    free (self);
    *self_p = NULL;
}

void s3_client_cancel (s3_client_t *self)
{
    self->canceled = true;
}

const char *s3_client_prefix (const s3_client_t *self)
{
    return self->prefix;
}

int s3_client_check (const cluster_bucket_t *config, dfs_error_t *err)
{
    s3_credentials_t credentials;
    int rc = libcurl_load (err);

    if (rc == DFS_OK && config->credentials)
        rc = s3_credentials_read (config->credentials, &credentials, err);
    explicit_bzero (&credentials, sizeof credentials);
    if (rc == DFS_OK && config->ca && access (config->ca, R_OK) < 0)
        rc = fail (err, DFS_ECONFIG, "cannot read the CA file %s: %m", config->ca);
    return rc;
}

/* --- callbacks of libcurl --- */

static long status_of (const request_t *request)
{
    long status = 0;

    libcurl.easy_getinfo (request->curl, CURLINFO_RESPONSE_CODE, &status);
    return status;
}

static bool is_head (const request_t *request)
{
    return strcmp (request->method, "HEAD") == 0;
}

static bool succeeded (const request_t *request)
{
    long status = status_of (request);

    if (request->any_range)
        return status == 200 || status == 206;
    if (*request->range)
        return status == 206;
    return status == 200 || (status == 204 && !request->sink);
}

static const char *reply_header (const request_t *request, const char *name)
{
    struct curl_header *header;

    return libcurl.easy_header (request->curl, name, 0, CURLH_HEADER, -1, &header) ==
                   CURLHE_OK
               ? header->value
               : "";
}

/* Recognizes a proxy's page with status 200. An object of that type has an ETag. Some
 * servers give their documents that type too, so their content is checked instead. */
static bool is_web_page (const request_t *request)
{
    return strcmp (request->method, "LIST") != 0 &&
           !(request->sink && request->sink->is_valid) &&
           strncasecmp (reply_header (request, "content-type"), "text/html", 9) == 0 &&
           !*reply_header (request, "etag");
}

static bool is_canceled (const request_t *request)
{
    return request->client->canceled ||
           (request->sink && request->sink->cancel && *request->sink->cancel);
}

static size_t on_data (char *data, size_t size, size_t n, void *arg)
{
    request_t *request = arg;
    const s3_sink_t *sink = request->sink;
    size_t len = size * n, at = request->reply_len;

    if (sink && succeeded (request) && !is_web_page (request))
        return sink->write && sink->write (sink->arg, (uint8_t *)data, len,
                                           &request->failure) < 0
                   ? CURL_WRITEFUNC_ERROR
                   : len;
    if (at < sizeof request->reply)
        memcpy (request->reply + at, data,
                len < sizeof request->reply - at ? len : sizeof request->reply - at);
    request->reply_len += len;
    return request->reply_len > IGNORED_MAX ? CURL_WRITEFUNC_ERROR : len;
}

static size_t on_header (char *line, size_t size, size_t n, void *arg)
{
    request_t *request = arg;

    if (s3_reply_add (request->details, line, size * n))
        return size * n;
    fail (&request->failure, DFS_EUNAVAIL, "the headers of the reply are too large");
    return CURL_WRITEFUNC_ERROR;
}

static size_t on_send (char *data, size_t size, size_t n, void *arg)
{
    request_t *request = arg;
    uint64_t left = request->len - request->sent;
    size_t len = size * n < left ? size * n : (size_t)left;

    if (io_pread (request->fd, data, len, request->sent, &request->failure) < 0) {
        request->failure.code = DFS_EUNAVAIL;
        return CURL_READFUNC_ABORT;
    }
    request->sent += len;
    return len;
}

/* libcurl rewinds the body if the server has closed a reused connection. */
static int on_seek (void *arg, curl_off_t offset, int origin)
{
    request_t *request = arg;

    if (origin != SEEK_SET || (uint64_t)offset > request->len)
        return CURL_SEEKFUNC_FAIL;
    request->sent = (uint64_t)offset;
    return CURL_SEEKFUNC_OK;
}

static int on_progress (void *arg, curl_off_t down_total, curl_off_t down,
                        curl_off_t up_total, curl_off_t up)
{
    (void)down_total;
    (void)down;
    (void)up_total;
    (void)up;
    return is_canceled (arg);
}

/* --- requests --- */

/* Returns false if this libcurl rejects an option. */
static bool configure (request_t *request, struct curl_slist *headers, char *message)
{
    const cluster_bucket_t *config = request->client->config;
    long seconds = (long)((config->timeout_ns + SEC - 1) / SEC);
    bool ok = true;

#define SET(option, value)                                                             \
    (ok &= libcurl.easy_setopt (request->curl, CURLOPT_##option, value) == CURLE_OK)
    SET (URL, request->url);
    SET (PROTOCOLS_STR, "http,https");
    SET (HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    SET (PROXY, ""); /* overrides the environment */
    SET (FOLLOWLOCATION, 0L);
    SET (NETRC, (long)CURL_NETRC_IGNORED);
    SET (NOSIGNAL, 1L);
    SET (PATH_AS_IS, 1L); /* a key may contain "/../" */
    SET (HTTPHEADER, headers);
    SET (CONNECTTIMEOUT,
         request->once && seconds > CONNECT_SECONDS ? CONNECT_SECONDS : seconds);
    SET (LOW_SPEED_TIME, seconds);
    SET (LOW_SPEED_LIMIT, (long)MIN_SPEED);
    SET (BUFFERSIZE, (long)DIGEST_BLOCK);
    SET (ERRORBUFFER, message);
    SET (WRITEFUNCTION, on_data);
    SET (WRITEDATA, request);
    SET (XFERINFOFUNCTION, on_progress);
    SET (XFERINFODATA, request);
    SET (NOPROGRESS, 0L);
    if (config->ca) {
        SET (CAINFO, config->ca);
        SET (CAPATH, NULL);
    }
    if (*request->range)
        SET (RANGE, request->range);
    if (request->details) {
        SET (HEADERFUNCTION, on_header);
        SET (HEADERDATA, request);
    }
    if (request->sum) {
        SET (UPLOAD, 1L);
        SET (INFILESIZE_LARGE, (curl_off_t)request->len);
        SET (READFUNCTION, on_send);
        SET (READDATA, request);
        SET (SEEKFUNCTION, on_seek);
        SET (SEEKDATA, request);
    } else if (is_head (request))
        SET (NOBODY, 1L);
    else if (!request->sink)
        SET (CUSTOMREQUEST, request->method);
#undef SET
    return ok;
}

static const char *hint_for (const request_t *request, const char *code)
{
    const long status = request->status;

    if (request->outcome == S3_OUTAGE && !*code && status != 429)
        return ": the reply is not a complete S3 document, so check the port and any "
               "proxy";
    if (strcmp (code, "ExpiredToken") == 0)
        return ": renew the session token in the credentials file";
    if (strcmp (code, "InvalidObjectState") == 0)
        return ": the object is archived, so restore it and remove the lifecycle rule";
    if (status / 100 == 3)
        return ": redirects are not followed, so check the host and the region";
    if (strcmp (code, "AccessDenied") == 0)
        return ": check the permissions of the access key, and the bucket policy";
    if (status == 403 || strcmp (code, "AuthorizationHeaderMalformed") == 0)
        return ": check the credentials, the region and the clock";
    return status == 200 && !*code ? ": the server does not support ranges" : "";
}

static int explain (const request_t *request, s3_error_t *error, dfs_error_t *err)
{
    long status = request->status;

    sscanf (reply_header (request, "x-amz-bucket-region"), S3_REGION_FORMAT,
            error->region);
    bool elsewhere = *error->region &&
                     strcmp (error->region, request->client->config->region) != 0 &&
                     (status == 400 || status / 100 == 3);
    if (request->details) {
        curl_off_t seconds = 0;

        libcurl.easy_getinfo (request->curl, CURLINFO_RETRY_AFTER, &seconds);
        request->details->retry_seconds = seconds > 0 ? (uint64_t)seconds : 0;
        strcpy (request->details->code, error->code);
    }
    return fail (err,
                 request->outcome == S3_NO_OBJECT   ? DFS_ENOENT
                 : status == 416 && *request->range ? DFS_EDAMAGED
                                                    : DFS_EUNAVAIL,
                 "%s failed with HTTP status %ld%s%s%s%s%s%s", request->method, status,
                 *error->code ? " " : "", error->code,
                 !elsewhere         ? hint_for (request, error->code)
                 : request->details ? ": set the host and --region for "
                                    : ": set the host and 'bucket-region' for ",
                 elsewhere ? error->region : "",
                 *error->message ? "; the server says: " : "", error->message);
}

static enum s3_outcome classify_error (long status, const char *code)
{
    if (status / 100 == 2 || strcmp (code, "RequestTimeout") == 0)
        return S3_OUTAGE;
    if (status == 404 &&
        (strcmp (code, "NoSuchKey") == 0 || strcmp (code, "NoSuchVersion") == 0))
        return S3_NO_OBJECT;
    /* Servers have many codes for a setting that does not exist. */
    if ((status == 404 && strcmp (code, "NoSuchBucket") != 0) || status == 501 ||
        strcmp (code, "NoSuchObjectLockConfiguration") == 0)
        return S3_NOT_SET;
    return S3_REFUSED;
}

/* Decides the meaning of every reply. CODE is that of its error document, or empty. */
static enum s3_outcome classify (const request_t *request, const char *code)
{
    const s3_sink_t *sink = request->sink;
    const long status = request->status;

    if ((status >= 500 && status != 501) || status == 429 || status == 408)
        return S3_OUTAGE;
    if (*code)
        return classify_error (status, code);
    if (status == 200 && (request->reply_len > 0 || is_head (request)) &&
        is_web_page (request))
        return S3_OUTAGE;
    if (succeeded (request) && sink && sink->is_complete &&
        !sink->is_complete (sink->arg))
        return S3_OUTAGE;
    if (succeeded (request))
        return !sink || !sink->is_valid || sink->is_valid (sink->arg) ? S3_DONE
                                                                      : S3_OUTAGE;
    if (request->empty_is_unset && (status == 204 || status == 404) &&
        request->reply_len == 0)
        return S3_NOT_SET;
    /* These refusals need no document, and the reply to HEAD never has one. */
    if (status < 400 || status == 412 || status == 416 ||
        (is_head (request) && status != 404))
        return S3_REFUSED;
    return S3_OUTAGE;
}

/* Turns the end of an attempt into an outcome and a code. */
static int conclude (request_t *request, CURLcode result, const char *message,
                     dfs_error_t *err)
{
    request->status = status_of (request);
    if (is_canceled (request))
        return fail (err, DFS_ECANCELED, "the request was canceled");
    if (request->failure.code < 0)
        return fail (err, request->failure.code, "%s", request->failure.text);
    if (result == CURLE_OPERATION_TIMEDOUT) {
        request->outcome = S3_TIMEOUT;
        return fail (err, DFS_EUNAVAIL, "%s timed out: the server does not respond",
                     request->method);
    }
    if (result != CURLE_OK && request->reply_len <= IGNORED_MAX) {
        request->outcome = S3_OUTAGE;
        return fail (err, DFS_EUNAVAIL, "%s failed: %s", request->method,
                     *message ? message : libcurl.easy_strerror (result));
    }
    /* A server may report an error in the body of a reply with status 200. */
    s3_error_t error =
        s3_xml_error (request->reply, request->reply_len < sizeof request->reply
                                          ? request->reply_len
                                          : sizeof request->reply);
    if ((request->outcome = classify (request, error.code)) != S3_DONE)
        return explain (request, &error, err);
    const char *version = reply_header (request, "x-amz-version-id");
    if (*version)
        request->client->versioned = true;
    if (request->sink && request->sink->version)
        snprintf (request->sink->version, S3_VERSION_MAX, "%s", version);
    return DFS_OK;
}

static int attempt (request_t *request, dfs_error_t *err)
{
    char message[CURL_ERROR_SIZE] = "";
    s3_credentials_t credentials;
    dfs_error_t why;

    request->outcome = S3_FAILED;
    if (is_canceled (request))
        return fail (err, DFS_ECANCELED, "the request was canceled");
    if (request->client->key)
        credentials = *request->client->key;
    else if (s3_credentials_read (request->client->config->credentials, &credentials,
                                  &why) < 0)
        return fail (err, DFS_EUNAVAIL, "%s", why.text);
    request->sent = request->reply_len = 0;
    if (request->details)
        request->details->n_headers = request->details->used = 0;
    request->failure.code = DFS_OK;
    if (request->sink && request->sink->start)
        request->sink->start (request->sink->arg);
    struct curl_slist *headers = s3_sign (request, &credentials);
    int rc =
        configure (request, headers, message)
            ? conclude (request, libcurl.easy_perform (request->curl), message, err)
            : fail (err, DFS_EUNAVAIL, "libcurl lacks a required feature");
    libcurl.easy_reset (request->curl);
    libcurl.slist_free_all (headers);
    explicit_bzero (&credentials, sizeof credentials);
    return rc;
}

int s3_perform (s3_client_t *self, request_t *request, dfs_error_t *err)
{
    bool again = true;
    int rc = DFS_OK;

    if (libcurl_load (err) < 0) {
        free (request->url);
        return DFS_ECONFIG;
    }
    request->client = self;
    pthread_mutex_lock (&self->lock);
    request->curl = self->n_idle ? self->idle[--self->n_idle] : libcurl.easy_init ();
    pthread_mutex_unlock (&self->lock);
    assert (request->curl);
    for (long i = 0; again && i < ATTEMPTS; i++) {
        if (i > 0)
            nanosleep (&(struct timespec){.tv_nsec = i * i * 100 * (long)MS}, NULL);
        rc = attempt (request, err);
        again = request->outcome == S3_OUTAGE && !request->once;
    }
    pthread_mutex_lock (&self->lock);
    bool kept = self->n_idle < IDLE_MAX;
    if (kept)
        self->idle[self->n_idle++] = request->curl;
    pthread_mutex_unlock (&self->lock);
    if (!kept)
        libcurl.easy_cleanup (request->curl);
    free (request->url);
    return rc;
}
