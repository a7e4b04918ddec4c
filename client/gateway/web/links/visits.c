/* SPDX-License-Identifier: MPL-2.0 */
/* The gateway checks the token and the password of a link. It then acts as the link, so
 * that the brokers decide its reach and count its uploads. A visitor must learn nothing
 * about the cluster, so no reply has a text of libdfs. */
#include "client/gateway/web/links/visits.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistr.h>

#include "client/gateway/http/access_log.h"
#include "client/gateway/http/errors.h"
#include "client/gateway/web/files.h"
#include "client/gateway/web/links/unfinished.h"
#include "client/gateway/web/login.h"
#include "client/gateway/web/passwords.h"
#include "client/tool/admin/anonymous.h"
#include "client/tool/output.h"
#include "common/clock.h"
#include "common/hash/digest.h"
#include "common/memory.h"
#include "msgs/auth/names.h"

#define PAGE_ENTRIES     1000
#define PIECE            (256 * 1024)
#define URL_PURPOSE      "page of a link"
#define PASSWORD_PURPOSE "password of a link"

#define TEXT_INVALID "This link has expired or is not valid."
#define TEXT_LATER   "This link is not available at the moment. Try again later."

typedef struct visit {
    gateway_t gateway; /* its backend acts as the link */
    request_t *request;
    dfs_t *dfs;
    dfs_web_link_t link;
    uint8_t key[DIGEST_LEN]; /* signs the token and the cookie */
    char cookie[12];         /* the suffix of its name */
    char *path;              /* the absolute one that the request names */
    bool exhausted;          /* the link has had too many unfinished uploads */
    dfs_error_t err;
} visit_t;

static void derive_key (const dfs_web_link_t *link, uint8_t key[DIGEST_LEN])
{
    digest_sha256 (link->credential.secret, strlen (link->credential.secret), key);
}

/* A browser sends the fragment to no server, so that opening the page logs no token. */
json_t *visits_url (const dfs_web_link_t *link)
{
    uint8_t key[DIGEST_LEN];
    char token[TOKEN_TEXT];

    derive_key (link, key);
    token_make (key, URL_PURPOSE, link->expires_ns / SEC, token);
    explicit_bzero (key, sizeof key);
    return json_sprintf ("link.html#key=%s&token=%s", link->id, token);
}

/* Returns DFS_ENOENT unless the request names a valid link. close_visit must follow. */
static int open_visit (visit_t *self, const gateway_t *gateway, request_t *request)
{
    char *id = api_query (request, "key"), *token = api_query (request, "token");

    *self = (visit_t){.gateway = *gateway, .request = request};
    dfs_t *own = backend_dfs (gateway->own_backend, &self->err);
    int rc =
        !own ? DFS_EUNAVAIL
        : strlen (id) >= sizeof self->link.id
            ? DFS_ENOENT
            : dfs_web_link_find (own, id, gateway->password, &self->link, &self->err);
    derive_key (&self->link, self->key);
    if (rc == DFS_EVERSION ||
        (rc == 0 && !(names_is_download_link (self->link.name) &&
                      token_check (self->key, URL_PURPOSE, token,
                                   status_cache_now () / SEC, &(uint64_t){0}))))
        rc = DFS_ENOENT;
    if (rc == 0)
        access_log_set (request, ACCESS_LINK, self->link.name);
    snprintf (self->cookie, sizeof self->cookie, "_%.8s",
              self->link.name + strlen (NAMES_DOWNLOAD_LINK));
    free (id);
    free (token);
    return rc;
}

static void close_visit (visit_t *self)
{
    free (self->link.path);
    free (self->path);
    explicit_bzero (self, sizeof *self);
}

void visits_refuse (request_t *request, unsigned status, const char *text)
{
    const head_t *head = request_head (request);
    const char *accept = head_field (head, "accept");

    if (!accept || !strstr (accept, "text/html")) {
        reply_text (request, status, "%s\n", text);
        return;
    }
    char *page = memory_printf (
        "<!doctype html><html lang=en><meta name=viewport content='width=device-width'>"
        "<title>Shared link</title><link rel=stylesheet href=%s../../style.css>"
        "<main><div class=login><h1>This link cannot be opened</h1><p>%s</div></main>",
        strstr (head->path, "shared/") ? "../" : "", text);
    reply_send (request, status, "text/html; charset=utf-8", page, strlen (page));
    free (page);
}

static void reply_unopened (request_t *request, int code)
{
    visits_refuse (request, code == DFS_ENOENT ? 403 : 503,
                   code == DFS_ENOENT ? TEXT_INVALID : TEXT_LATER);
}

/* A private folder must not differ from a missing one. */
static void reply_failure (const visit_t *self, int code)
{
    const bool uploads = self->link.terms.kind == DFS_LINK_UPLOAD;
    const unsigned status = self->exhausted ? 429
                            : code == self->err.code
                                ? errors_http_status_of (&self->err)
                                : errors_http_status (code);
    const char *text =
        status == 507     ? "The recipient has no free space for this file."
        : status >= 500   ? TEXT_LATER
        : self->exhausted ? "Too many uploads to this link were interrupted. Try again "
                            "tomorrow, or ask for a new link."
        : status == 413
            ? (uploads ? "This file exceeds the limit of the link."
                       : "This folder has too many files. Try its subfolders.")
        : uploads ? "The folder of this link does not accept files at the moment."
                  : "This item is not available. It may have been moved or deleted.";

    visits_refuse (self->request,
                   status >= 500 || status == 413 || self->exhausted ? status : 404,
                   text);
}

/* STEP replies, or returns a negative code. */
static void serve (const gateway_t *gateway, request_t *request, const char *path,
                   int (*step) (visit_t *self))
{
    visit_t self;
    int rc = open_visit (&self, gateway, request);

    if (rc < 0)
        reply_unopened (request, rc);
    else if (self.link.terms.has_password &&
             !login_has_proof (gateway, request_head (request), self.cookie, self.key,
                               PASSWORD_PURPOSE)) {
        reply_field (request, "WWW-Authenticate", "Bearer");
        visits_refuse (request, 401, "This link needs its password. Reload the page.");
    } else if (self.link.suspended)
        reply_failure (&self, DFS_ENOENT);
    else if (!request_take_visitor_slot (request, (uint32_t)self.link.owner))
        reply_busy (request);
    else {
        self.path = memory_printf ("%s%s", self.link.path, path[1] ? path : "");
        access_log_set (request, ACCESS_PATH, self.path);
        self.gateway.backend =
            backend_pool_acquire (gateway->backend_pool, self.link.credential.identity);
        self.dfs = backend_dfs (self.gateway.backend, &self.err);
        if ((rc = self.dfs ? step (&self) : self.err.code) < 0)
            reply_failure (&self, rc);
        backend_pool_release (gateway->backend_pool, &self.gateway.backend);
    }
    close_visit (&self);
}

/* --- the password --- */

static int check_password (const gateway_t *gateway, request_t *request,
                           dfs_error_t *err)
{
    visit_t self;
    const int rc = open_visit (&self, gateway, request);

    if (rc == 0)
        login_set_proof (gateway, request, self.cookie, self.key, PASSWORD_PURPOSE);
    else if (rc == DFS_EPERM)
        reply_text (request, 403, "The password is wrong.\n");
    else
        reply_unopened (request, rc);
    close_visit (&self);
    return rc < 0 ? fail (err, rc, "the link was not opened") : 0;
}

/* Only the holder of a token can make the gateway hash a password. */
void visits_unlock (const gateway_t *gateway, request_t *request)
{
    visit_t self;
    const int rc = open_visit (&self, gateway, request);

    if (rc < 0)
        reply_unopened (request, rc);
    else
        passwords_run (gateway, request, self.link.name, check_password);
    close_visit (&self);
}

/* --- reading --- */

static int describe (visit_t *self)
{
    const dfs_link_terms_t *terms = &self->link.terms;
    dfs_attr_t attr = {0};

    if (terms->kind > DFS_LINK_UPLOAD)
        return DFS_EVERSION;
    if (terms->kind == DFS_LINK_FILE &&
        dfs_at_stat (self->dfs, (dfs_at_t){0, self->path}, false, &attr, &self->err) <
            0)
        return self->err.code;
    api_reply_json (
        self->request, 200,
        json_pack (
            "{s:s, s:o, s:o, s:o, s:o, s:o}", "kind", link_kind_names[terms->kind],
            "name", out_text (strrchr (self->path, '/') + 1), "expires",
            out_optional_time (self->link.expires_ns), "size", out_number (attr.size),
            "bytes_left", out_number (terms->max_bytes - terms->bytes), "files_left",
            out_number (terms->max_files - terms->files)));
    return 0;
}

void visits_describe (const gateway_t *gateway, request_t *request)
{
    serve (gateway, request, "/", describe);
}

static json_t *entry_json (const dfs_entry_t *entry)
{
    const bool directory = S_ISDIR (entry->attr.mode);

    return json_pack ("{s:o, s:o, s:s, s:o, s:o}", "name", out_text (entry->path),
                      "ref", api_ref (entry->path), "type",
                      directory ? "directory" : "file", "size",
                      out_number (directory ? 0 : entry->attr.size), "mtime",
                      out_optional_time ((uint64_t)entry->attr.mtime_ns));
}

static int list (visit_t *self)
{
    char *after = api_query (self->request, "after");
    const dfs_dir_options_t options = {.after = *after ? after : NULL,
                                       .page = PAGE_ENTRIES + 1};
    dfs_dir_t *dir =
        dfs_dir_open (self->dfs, (dfs_at_t){0, self->path}, &options, &self->err);
    json_t *entries = json_array ();
    const dfs_entry_t *entry;
    int rc = self->err.code;

    while (dir && (rc = dfs_dir_read (dir, &entry, &self->err)) > 0 &&
           json_array_size (entries) < PAGE_ENTRIES)
        json_array_append_new (entries, entry_json (entry));
    if (rc >= 0)
        api_reply_json (self->request, 200,
                        json_pack ("{s:O, s:b}", "entries", entries, "more", rc > 0));
    json_decref (entries);
    dfs_dir_close (&dir);
    free (after);
    return rc;
}

void visits_list (const gateway_t *gateway, request_t *request, const char *path)
{
    serve (gateway, request, path, list);
}

static int download (visit_t *self)
{
    dfs_file_t *file = dfs_file_open (self->dfs, self->path, &self->err);
    const int rc = file ? files_stream (self->request, self->path, file, &self->err)
                        : self->err.code;

    dfs_file_close (&file);
    return rc;
}

void visits_download (const gateway_t *gateway, request_t *request, const char *path)
{
    serve (gateway, request, path, download);
}

static int archive (visit_t *self)
{
    return files_stream_archive (&self->gateway, self->request, self->path, true,
                                 (char[]){""}, &self->err);
}

void visits_archive (const gateway_t *gateway, request_t *request, const char *path)
{
    serve (gateway, request, path, archive);
}

/* --- uploading --- */

/* A change of the text direction could disguise the extension of a file. */
static bool is_plain_character (ucs4_t c)
{
    return c >= ' ' && c != '/' && c != '\\' && !(c >= 0x7f && c <= 0x9f) &&
           !(c >= 0x202a && c <= 0x202e) && !(c >= 0x2066 && c <= 0x2069);
}

static bool is_plain_name (const char *name)
{
    const uint8_t *next = (const uint8_t *)name;
    ucs4_t c = 0;

    if (!*name || strlen (name) > NAME_MAX || u8_check (next, strlen (name)) ||
        strcmp (name, ".") == 0 || strcmp (name, "..") == 0)
        return false;
    while ((next = u8_next (&c, next)) && is_plain_character (c))
        continue;
    return !next;
}

/* Passes the request's body to UPLOAD, and adds its length to *RECEIVED. */
static int receive (visit_t *self, dfs_upload_t *upload, uint64_t *received)
{
    const uint64_t left = self->link.terms.max_bytes - self->link.terms.bytes;
    uint8_t *piece;

    for (ssize_t n; (n = request_read (self->request, &piece, PIECE)) != 0;) {
        if (n < 0 || (uint64_t)n > left - *received)
            return n < 0 ? DFS_ECANCELED : DFS_ETOOBIG;
        if ((self->exhausted =
                 !unfinished_add (&self->link, (uint64_t)n, clock_mono ())))
            return DFS_EAGAIN;
        *received += (uint64_t)n;
        if (dfs_upload_write (upload, piece, (size_t)n, &self->err) < 0)
            return self->err.code;
    }
    return 0;
}

/* The brokers enforce the limits at the commit. These checks only end a transfer early.
 */
static int store (visit_t *self, const char *path)
{
    const dfs_link_terms_t *terms = &self->link.terms;
    const backend_put_options_t options = {.flags = DFS_PUT_CREATE,
                                           .mtime_ns = UINT64_MAX};
    const uint64_t length = head_length (request_head (self->request));
    uint64_t received = 0;

    if (terms->files >= terms->max_files ||
        (length != UINT64_MAX && length > terms->max_bytes - terms->bytes))
        return DFS_ETOOBIG;
    dfs_upload_t *upload =
        backend_upload (self->gateway.backend, path, &options, &self->err);
    int rc = upload ? receive (self, upload, &received) : self->err.code;
    if (rc == 0 && (rc = dfs_upload_commit (&upload, NULL, &self->err)) == 0)
        unfinished_remove (&self->link, received, clock_mono ());
    dfs_upload_discard (&upload);
    return rc;
}

static int upload (visit_t *self)
{
    char *name = api_query (self->request, "name"),
         *path = files_path_in (self->path, name);
    int rc = 0;

    access_log_set (self->request, ACCESS_PATH, path);
    if (self->link.terms.kind != DFS_LINK_UPLOAD)
        reply_text (self->request, 403, "This link does not accept files.\n");
    else if (!is_plain_name (name))
        reply_text (self->request, 400,
                    "A file name needs 1 to %d bytes of UTF-8, without slashes, "
                    "backslashes or control characters.\n",
                    NAME_MAX);
    else if ((rc = store (self, path)) == 0)
        reply_send (self->request, 204, NULL, "", 0);
    free (path);
    free (name);
    return rc;
}

void visits_upload (const gateway_t *gateway, request_t *request)
{
    serve (gateway, request, "/", upload);
}
