/* SPDX-License-Identifier: MPL-2.0 */
/* Implements s3_server.h with libmicrohttpd. Requests share only the files, and an
 * object appears atomically by a rename. */
#include <arpa/inet.h>
#include <assert.h>
#include <dirent.h>
#include <fcntl.h>
#include <microhttpd.h>
#include <openssl/evp.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/hash/digest.h"
#include "common/io.h"
#include "common/memory.h"
#include "t/lib/s3_server.h"

#define ACCESS_KEY "TESTKEY"
#define VERSION_ID "v/1="

enum { PAGE_MAX = 7, PATH_LEN = 1200 }; /* small pages exercise the continuation */

struct s3_server {
    char dir[512];
    struct MHD_Daemon *daemon;
    atomic_bool stopping;
    atomic_uint puts, delayed;
};

typedef struct request {
    s3_server_t *server;
    struct MHD_Connection *connection;
    char mode[16];
    char name[512]; /* of the file in objects/ */
    char path[PATH_LEN];
    FILE *stream; /* collects the body */
    char *body;
    size_t len;
} request_t;

static FILE *open_in (const s3_server_t *self, const char *name, const char *how)
{
    char path[PATH_LEN];

    snprintf (path, sizeof path, "%s/%s", self->dir, name);
    return fopen (path, how);
}

static void read_mode (request_t *request)
{
    FILE *file = open_in (request->server, "mode", "re");

    if (!file || fscanf (file, "%15s", request->mode) != 1)
        *request->mode = 0;
    if (file)
        fclose (file);
}

static bool in_mode (const request_t *request, const char *mode)
{
    return strcmp (request->mode, mode) == 0;
}

static const char *lookup (const request_t *request, enum MHD_ValueKind kind,
                           const char *name)
{
    const char *value = MHD_lookup_connection_value (request->connection, kind, name);

    return value ? value : "";
}

static void replace_all (char *text, char from, char to)
{
    while ((text = strchr (text, from)))
        *text = to;
}

static bool has_versions (const request_t *request)
{
    return in_mode (request, "versions") || in_mode (request, "locked");
}

static bool sends_page (const request_t *request)
{
    return (in_mode (request, "page") || in_mode (request, "page404")) &&
           strstr (request->name, ".v1");
}

static enum MHD_Result queue (request_t *request, unsigned status,
                              struct MHD_Response *response)
{
    if (has_versions (request))
        MHD_add_response_header (response, "x-amz-version-id", VERSION_ID);
    if (in_mode (request, "region"))
        MHD_add_response_header (response, "x-amz-bucket-region", "eu-west-1");
    if (sends_page (request))
        MHD_add_response_header (response, "Content-Type", "text/html");
    if (status == 307)
        MHD_add_response_header (response, "Location", "/redirected");
    enum MHD_Result result = MHD_queue_response (request->connection, status, response);
    MHD_destroy_response (response);
    return result;
}

static enum MHD_Result reply (request_t *request, unsigned status, void *body,
                              size_t len)
{
    return queue (request, status,
                  MHD_create_response_from_buffer (len, body, MHD_RESPMEM_MUST_COPY));
}

static enum MHD_Result refuse (request_t *request, unsigned status, const char *code)
{
    char body[128];

    snprintf (body, sizeof body, "<Error><Code>%s</Code><Message>No.</Message></Error>",
              code);
    return reply (request, status, body, strlen (body));
}

static ssize_t send_one_byte (void *arg, uint64_t offset, char *buf, size_t max)
{
    (void)arg;
    (void)max;
    *buf = 0;
    return offset == 0 ? 1 : MHD_CONTENT_READER_END_WITH_ERROR;
}

static void delay (s3_server_t *self)
{
    FILE *log = self->delayed++ > 0 ? open_in (self, "requests", "ae") : NULL;

    if (log) {
        fputs ("OVERLAP\n", log);
        fclose (log);
    }
    usleep (150000);
    self->delayed--;
}

static enum MHD_Result get_object (request_t *request)
{
    bool is_chunk = strstr (request->name, ".v1");
    size_t size, from = 0, last = SIZE_MAX;
    void *data;

    if (is_chunk && in_mode (request, "throttle"))
        return refuse (request, 503, "SlowDown");
    if (is_chunk && in_mode (request, "archived"))
        return refuse (request, 403, "InvalidObjectState");
    if (io_slurp (request->path, 128 << 20, &data, &size, NULL) < 0)
        return refuse (request, 404, "NoSuchKey");
    if (is_chunk && in_mode (request, "slow"))
        sleep (3);
    if (is_chunk && in_mode (request, "distant"))
        delay (request->server);
    bool ranged = !in_mode (request, "norange") &&
                  sscanf (lookup (request, MHD_HEADER_KIND, "Range"), "bytes=%zu-%zu",
                          &from, &last) == 2;
    size_t end = last < size ? last + 1 : size;
    unsigned status = ranged ? 206 : 200;
    enum MHD_Result result;

    if (end > 0 &&
        (in_mode (request, "garbage") || (in_mode (request, "corrupt") && is_chunk)))
        ((uint8_t *)data)[end - 1] ^= 1;
    if (ranged && from >= size)
        result = refuse (request, 416, "InvalidRange");
    else if (in_mode (request, "cut") && is_chunk)
        result = queue (request, status,
                        MHD_create_response_from_callback (end - from, 16,
                                                           send_one_byte, NULL, NULL));
    else
        result = reply (request, status, (char *)data + from, end - from);
    free (data);
    return result;
}

static enum MHD_Result put_object (request_t *request)
{
    char hex[2 * DIGEST_LEN + 1], path[PATH_LEN];
    uint8_t sum[DIGEST_LEN];

    if (in_mode (request, "idle") && request->server->puts++ % 2 == 0)
        return refuse (request, 400, "RequestTimeout");
    if (in_mode (request, "locked")) {
        EVP_Digest (request->body, request->len, sum, NULL, EVP_md5 (), NULL);
        EVP_EncodeBlock ((uint8_t *)hex, sum, 16);
        if (strcmp (hex, lookup (request, MHD_HEADER_KIND, "Content-MD5")) != 0)
            return refuse (request, 400, "InvalidRequest");
    }
    digest_sha256 (request->body, request->len, sum);
    digest_hex (sum, sizeof sum, hex);
    if (strcmp (hex, lookup (request, MHD_HEADER_KIND, "x-amz-content-sha256")) != 0)
        return refuse (request, 400, "XAmzContentSHA256Mismatch");
    snprintf (path, sizeof path, "%s/upload-XXXXXX", request->server->dir);
    int fd = mkostemp (path, O_CLOEXEC);
    bool stored = fd >= 0 &&
                  write (fd, request->body, request->len) == (ssize_t)request->len &&
                  rename (path, request->path) == 0;
    if (fd >= 0)
        close (fd);
    return stored && !in_mode (request, "mute")
               ? reply (request, 200, NULL, 0)
               : refuse (request, 500, "InternalError");
}

/* The token of a page is the name of the last file on the page before it. */
static enum MHD_Result list_objects (request_t *request)
{
    const char *token = lookup (request, MHD_GET_ARGUMENT_KIND, "continuation-token");
    char path[PATH_LEN], prefix[PATH_LEN], after[PATH_LEN], last[256] = "";
    struct dirent **names;
    size_t listed = 0;
    bool truncated = false;
    struct stat st;

    if (in_mode (request, "noplus") && strchr (token, '+'))
        return refuse (request, 403, "SignatureDoesNotMatch");
    snprintf (after, sizeof after, "%s+%s", request->name,
              lookup (request, MHD_GET_ARGUMENT_KIND, "start-after"));
    replace_all (after, '/', '+');
    token = *token ? token : after;
    snprintf (prefix, sizeof prefix, "%s+%s", request->name,
              lookup (request, MHD_GET_ARGUMENT_KIND, "prefix"));
    replace_all (prefix, '/', '+');
    snprintf (path, sizeof path, "%s/objects", request->server->dir);
    int n = scandir (path, &names, NULL, alphasort);
    assert (n >= 0);
    fprintf (request->stream, "<ListBucketResult>");
    for (int i = 0; i < n; free (names[i++])) {
        char *name = names[i]->d_name;

        snprintf (path, sizeof path, "%s/objects/%s", request->server->dir, name);
        if (in_mode (request, "unlisted") ||
            strncmp (name, prefix, strlen (prefix)) != 0 || strcmp (name, token) <= 0 ||
            stat (path, &st) < 0 || (truncated = listed == PAGE_MAX))
            continue;
        listed++;
        strcpy (last, name);
        replace_all (name, '+', '/');
        fprintf (request->stream, "<Contents><Key>%s</Key><Size>%lld</Size></Contents>",
                 strchr (name, '/') + 1, (long long)st.st_size);
    }
    free (names);
    fprintf (request->stream,
             "<IsTruncated>%s</IsTruncated><NextContinuationToken>%s"
             "</NextContinuationToken></ListBucketResult>",
             truncated ? "true" : "false", last);
    fflush (request->stream);
    return reply (request, 200, request->body, request->len);
}

static enum MHD_Result delete_object (request_t *request)
{
    const char *version = lookup (request, MHD_GET_ARGUMENT_KIND, "versionId");
    char kept[PATH_LEN];
    struct stat st;

    if (in_mode (request, "hollow"))
        return refuse (request, 200, "InternalError");
    if ((stat (request->path, &st) == 0 && !(st.st_mode & S_IWUSR)) ||
        (*version && in_mode (request, "locked")))
        return refuse (request, 403, "AccessDenied");
    snprintf (kept, sizeof kept, "%s/noncurrent", request->server->dir);
    if (has_versions (request) && strcmp (version, VERSION_ID) != 0)
        rename (request->path, kept);
    else
        unlink (request->path);
    return in_mode (request, "mute") ? refuse (request, 500, "InternalError")
                                     : reply (request, 204, NULL, 0);
}

static bool has_token (const request_t *request)
{
    return strstr (lookup (request, MHD_HEADER_KIND, "x-amz-security-token"),
                   "/end+=") &&
           strstr (lookup (request, MHD_HEADER_KIND, "Authorization"),
                   "x-amz-security-token");
}

static enum MHD_Result serve (request_t *request, const char *method)
{
    bool is_get = strcmp (method, "GET") == 0;

    for (read_mode (request);
         in_mode (request, "hang") ||
         (in_mode (request, "stall") && !is_get && strstr (request->name, ".v1"));
         read_mode (request)) {
        if (request->server->stopping)
            return MHD_NO;
        usleep (20000);
    }
    if (sends_page (request))
        return reply (request, in_mode (request, "page") ? 200 : 404,
                      (char[]){"<html/>"}, 7);
    if (in_mode (request, "fail"))
        return refuse (request, 503, "SlowDown");
    if (in_mode (request, "region"))
        return refuse (request, 400, "AuthorizationHeaderMalformed");
    if (in_mode (request, "token") && !has_token (request))
        return refuse (request, 400, "ExpiredToken");
    if (in_mode (request, "redirect"))
        return refuse (request, 307, "TemporaryRedirect");
    if (in_mode (request, "deny") || (in_mode (request, "readonly") && !is_get) ||
        !strstr (lookup (request, MHD_HEADER_KIND, "Authorization"),
                 "AWS4-HMAC-SHA256 Credential=" ACCESS_KEY "/"))
        return refuse (request, 403, "AccessDenied");
    if (is_get)
        return strchr (request->name, '+') ? get_object (request)
                                           : list_objects (request);
    if (strcmp (method, "PUT") == 0)
        return put_object (request);
    if (strcmp (method, "DELETE") != 0)
        return refuse (request, 405, "MethodNotAllowed");
    return delete_object (request);
}

static enum MHD_Result on_request (void *arg, struct MHD_Connection *connection,
                                   const char *url, const char *method,
                                   const char *version, const char *data, size_t *len,
                                   void **state)
{
    request_t *request = *state;

    (void)version;
    if (!request) {
        *state = request = memory_zalloc (sizeof *request);
        request->server = arg;
        request->connection = connection;
        request->stream = open_memstream (&request->body, &request->len);
        read_mode (request);
        snprintf (request->name, sizeof request->name, "%s%s",
                  !in_mode (request, "hosted") ? ""
                  : url[1]                     ? "cold/"
                                               : "cold",
                  url + 1);
        replace_all (request->name, '/', '+');
        snprintf (request->path, sizeof request->path, "%s/objects/%s",
                  ((s3_server_t *)arg)->dir, request->name);
        FILE *log = open_in (arg, "requests", "ae");
        assert (log && request->stream);
        fprintf (log, "%s %s %s\n", method, url,
                 lookup (request, MHD_HEADER_KIND, "Range"));
        fclose (log);
        return MHD_YES;
    }
    if (*len > 0) {
        fwrite (data, 1, *len, request->stream);
        *len = 0;
        return MHD_YES;
    }
    fflush (request->stream);
    return serve (request, method);
}

static void on_completed (void *arg, struct MHD_Connection *connection, void **state,
                          enum MHD_RequestTerminationCode why)
{
    request_t *request = *state;

    (void)arg;
    (void)connection;
    (void)why;
    if (!request)
        return;
    fclose (request->stream);
    free (request->body);
    free (request);
}

s3_server_t *s3_server_start (const char *dir, uint16_t port)
{
    s3_server_t *self = memory_zalloc (sizeof *self);
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons (port),
                                  .sin_addr.s_addr = htonl (INADDR_LOOPBACK)};
    char path[PATH_LEN];

    snprintf (self->dir, sizeof self->dir, "%s", dir);
    snprintf (path, sizeof path, "%s/objects", self->dir);
    mkdir (dir, 0755);
    mkdir (path, 0755);
    FILE *file = open_in (self, "credentials", "we");
    if (file) {
        fchmod (fileno (file), 0600);
        fputs ("access-key = " ACCESS_KEY "\nsecret-key = test-secret\n", file);
        fclose (file);
        self->daemon = MHD_start_daemon (
            MHD_USE_THREAD_PER_CONNECTION | MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_ITC,
            port, NULL, NULL, on_request, self, MHD_OPTION_SOCK_ADDR, &address,
            MHD_OPTION_NOTIFY_COMPLETED, on_completed, NULL, MHD_OPTION_END);
    }
    if (self->daemon)
        return self;
    free (self);
    return NULL;
}

uint16_t s3_server_port (const s3_server_t *self)
{
    return MHD_get_daemon_info (self->daemon, MHD_DAEMON_INFO_BIND_PORT)->port;
}

void s3_server_stop (s3_server_t **self_p)
{
    if (!*self_p)
        return;
    (*self_p)->stopping = true;
    MHD_stop_daemon ((*self_p)->daemon);
    free (*self_p);
    *self_p = NULL;
}
