/* SPDX-License-Identifier: MPL-2.0 */
/* Posts to a webhook with libcurl, which keeps the connection open. The token file is
 * read for each request, so a new token needs no restart. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/gateway/s3/events/events.h"
#include "client/tool/token_input.h"
#include "common/config/text.h"
#include "common/memory.h"
#include "msgs/s3/libcurl.h"

enum { TOKEN_MAX = 16384, CONNECT_SECONDS = 5, REQUEST_SECONDS = 60, HOPS = 4 };

/* Returns the header with the token in PATH. The caller frees it. */
static char *authorization (const char *path, dfs_error_t *err)
{
    char *token = text_load (path, TOKEN_MAX, err), *header = NULL;
    struct stat st;

    if (!token)
        return NULL;
    for (size_t len = strlen (token); len > 0 && strchr (" \t\n", token[len - 1]);)
        token[--len] = 0;
    if (stat (path, &st) == 0 && st.st_mode & S_IRWXO)
        fail (err, DFS_ECONFIG, "%s is accessible to all users: run 'chmod 600' on it",
              path);
    else if (!*token || strpbrk (token, "\r\n"))
        fail (err, DFS_ECONFIG, "%s must have one line with the token", path);
    else
        header = memory_printf ("Authorization: %s%s",
                                strchr (token, ' ') ? "" : "Bearer ", token);
    token_input_free (token);
    return header;
}

int webhook_check (const cluster_webhook_t *config, dfs_error_t *err)
{
    char *header = NULL;

    if (config->token_file && !(header = authorization (config->token_file, err)))
        return err->code;
    free (header);
    return config->ca && access (config->ca, R_OK) < 0
               ? fail_errno (err, "%s", config->ca)
               : libcurl_load (err);
}

static size_t discard (char *data, size_t size, size_t n, void *arg)
{
    (void)data, (void)arg;
    return size * n;
}

static int on_progress (void *arg, curl_off_t a, curl_off_t b, curl_off_t c,
                        curl_off_t d)
{
    const webhook_t *self = arg;

    (void)a, (void)b, (void)c, (void)d;
    return !self->proceed (self->arg);
}

static CURLcode perform (webhook_t *self, const char *url, struct curl_slist *headers,
                         const char *body)
{
    bool ok = true;

#define SET(option, value)                                                             \
    (ok &= libcurl.easy_setopt (self->curl, CURLOPT_##option, value) == CURLE_OK)
    SET (URL, url);
    SET (HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    SET (PROXY, ""); /* overrides the environment */
    SET (NOSIGNAL, 1L);
    SET (CONNECTTIMEOUT, (long)CONNECT_SECONDS);
    SET (TIMEOUT, (long)REQUEST_SECONDS);
    SET (USERAGENT, "dfs-gateway");
    SET (HTTPHEADER, headers);
    SET (POSTFIELDS, body);
    SET (WRITEFUNCTION, discard);
    SET (XFERINFOFUNCTION, on_progress);
    SET (XFERINFODATA, self);
    SET (NOPROGRESS, 0L);
    if (self->config->ca) {
        SET (CAINFO, self->config->ca);
        SET (CAPATH, NULL);
    }
    return ok ? libcurl.easy_perform (self->curl) : CURLE_FAILED_INIT;
}

int webhook_post (webhook_t *self, const char *body, dfs_error_t *err)
{
    const char *path = self->config->token_file, *home = self->config->url, *url = home;
    const char *host = strchr (home, '/') + strlen ("//");
    const size_t origin = (size_t)(host - home) + strcspn (host, "/?#");
    struct curl_slist token = {0};
    struct curl_slist headers = {(char[]){"Content-Type: application/json"},
                                 path ? &token : NULL};
    CURLcode code;
    long status = 0, hops = 0, sent = 0;

    if (libcurl_load (err) < 0 || (path && !(token.data = authorization (path, err))))
        return err->code;
    if (!self->curl)
        self->curl = libcurl.easy_init ();
    do { /* a redirect must keep the scheme, the host and the port */
        code = perform (self, url, &headers, body);
        libcurl.easy_getinfo (self->curl, CURLINFO_RESPONSE_CODE, &status);
        libcurl.easy_getinfo (self->curl, CURLINFO_REDIRECT_URL, &url);
    } while (code == CURLE_OK && (status == 307 || status == 308) && ++hops < HOPS &&
             url && strncmp (url, home, origin) == 0 && url[origin] == '/');
    free (token.data);
    libcurl.easy_getinfo (self->curl, CURLINFO_REQUEST_SIZE, &sent);
    if (code != CURLE_OK)
        return fail (err, sent > 0 ? DFS_EUNAVAIL : DFS_EIO,
                     "cannot post to the receiver: %s", libcurl.easy_strerror (code));
    const int rc = status / 100 == 2                ? 0
                   : status == 413 || status == 422 ? DFS_EINVAL
                   : status == 502                  ? DFS_EUNAVAIL
                                                    : DFS_EAGAIN;
    return rc < 0 ? fail (err, rc, "the receiver replied with status %ld", status) : 0;
}

void webhook_close (webhook_t *self)
{
    if (self->curl)
        libcurl.easy_cleanup (self->curl);
    self->curl = NULL;
}
