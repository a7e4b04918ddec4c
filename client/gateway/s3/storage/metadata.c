/* SPDX-License-Identifier: MPL-2.0 */
/* Converts between HTTP headers and the extended attributes that store them. */
#include "client/gateway/s3/storage/metadata.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/url.h"
#include "client/gateway/s3/protocol/mime.h"
#include "client/gateway/s3/protocol/tags.h"
#include "client/gateway/s3/storage/acl.h"
#include "client/lib/dfs_fs.h"
#include "common/memory.h"

#define COUNT(a)    (sizeof (a) / sizeof (a)[0])
#define USER_PREFIX "x-amz-meta-"
#define MTIME       USER_PREFIX "mtime" /* also stored as the file's mtime */
#define FIELDS_MAX  40
#define BYTES_MAX   (8 * 1024)           /* Amazon's limit for names plus values */
#define READ_MAX    (METADATA_KINDS + 1) /* attributes read in one request */

static const char *const xattrs[READ_MAX] = {"user.s3", TAGS_XATTR, ACL_XATTR,
                                             CLASS_XATTR, CONTENT_XATTR};

/* The standard headers that are stored. Each row has the name in a request, the name in
 * a reply, and the query parameter that overrides the stored value. */
static const char *const stored_headers[][3] = {
    {"content-type", "Content-Type", "response-content-type"},
    {"content-disposition", "Content-Disposition", "response-content-disposition"},
    {"content-encoding", "Content-Encoding", "response-content-encoding"},
    {"content-language", "Content-Language", "response-content-language"},
    {"cache-control", "Cache-Control", "response-cache-control"},
    {"expires", "Expires", "response-expires"},
};

static const char *type_of (const char *key)
{
    static const char *const types[][2] = {
        {".css", "text/css"},          {".csv", "text/csv"},
        {".gif", "image/gif"},         {".gz", "application/gzip"},
        {".html", "text/html"},        {".jpeg", "image/jpeg"},
        {".jpg", "image/jpeg"},        {".js", "text/javascript"},
        {".json", "application/json"}, {".md", "text/markdown"},
        {".mp3", "audio/mpeg"},        {".mp4", "video/mp4"},
        {".pdf", "application/pdf"},   {".png", "image/png"},
        {".svg", "image/svg+xml"},     {".tar", "application/x-tar"},
        {".txt", "text/plain"},        {".webp", "image/webp"},
        {".xml", "application/xml"},   {".zip", "application/zip"},
    };
    const char *dot = strrchr (key, '.');
    for (size_t i = 0; dot && i < COUNT (types); i++)
        if (strcasecmp (dot, types[i][0]) == 0)
            return types[i][1];
    return "binary/octet-stream";
}

static bool is_user_metadata (const char *name)
{
    return strncmp (name, USER_PREFIX, strlen (USER_PREFIX)) == 0;
}

/* Returns the encodings in LIST without `aws-chunked`, which describes only the
 * request. The caller frees the result. */
static char *stored_encodings (const char *list)
{
    char *out = calloc (1, strlen (list) + 1);
    assert (out);
    for (const char *p = list; *p;) {
        p += strspn (p, ", ");
        size_t n = strcspn (p, ",");
        if (n > 0 && strncasecmp (p, "aws-chunked", 11) != 0) {
            strcat (out, *out ? ", " : "");
            strncat (out, p, n);
        }
        p += n;
    }
    return out;
}

/* Returns true if FIELD must be stored. A content type is omitted if the key's
 * extension implies it. */
static bool is_stored (const field_t *field, const char *key)
{
    if (strcmp (field->name, "content-type") == 0)
        return strcmp (field->value, type_of (key)) != 0;
    for (size_t i = 0; i < COUNT (stored_headers); i++)
        if (strcmp (field->name, stored_headers[i][0]) == 0)
            return true;
    return is_user_metadata (field->name);
}

static char *encode_headers (const s3_t *s3, const failure_t **failure)
{
    const char *key = s3->key;
    size_t len, bytes = 0, n = 0;
    char *text = NULL;
    FILE *file = open_memstream (&text, &len);
    assert (file);
    for (size_t i = 0; i < s3->head->n_fields; i++) {
        const field_t *field = &s3->head->fields[i];
        if (!is_stored (field, key))
            continue;
        bool coding = strcmp (field->name, "content-encoding") == 0;
        char *decoded = coding ? stored_encodings (field->value)
                        : is_user_metadata (field->name) ? mime_decode (field->value)
                                                         : strdup (field->value);
        assert (decoded);
        char *name = url_encode (field->name, true),
             *value = url_encode (decoded, true);
        if (*decoded || !coding)
            fprintf (file, "%s%s=%s", n++ > 0 ? "&" : "", name, value);
        bytes += strlen (field->name) + strlen (field->value);
        free (decoded);
        free (name);
        free (value);
    }
    fclose (file);
    if (bytes <= BYTES_MAX && n <= FIELDS_MAX)
        return text;
    free (text);
    *failure = &FAILURE_METADATA_TOO_LARGE;
    return NULL;
}

void metadata_clear (metadata_t *self)
{
    for (int kind = 0; kind < METADATA_KINDS; kind++)
        free (self->text[kind]);
    *self = (metadata_t){0};
}

const char *metadata_class (bool reduced)
{
    return reduced ? CLASS_REDUCED : CLASS_STANDARD;
}

const failure_t *metadata_from_request (const s3_t *s3, metadata_t *self)
{
    const char *tags = head_field (s3->head, "x-amz-tagging");
    const char *label = head_field (s3->head, CLASS_HEADER);
    const failure_t *failure;

    self->text[METADATA_GRANT] = acl_from_request (s3);
    self->text[METADATA_CLASS] =
        memory_strdup (label && strcmp (label, CLASS_REDUCED) == 0 ? label : "");
    self->text[METADATA_TAGS] = tags_from_header (tags ? tags : "", &failure);
    self->text[METADATA_HEADERS] = encode_headers (s3, &failure);
    return failure;
}

static char *take_text (const dfs_xattr_t *xattr)
{
    char *text = xattr->value ? xattr->value : strdup ("");

    assert (text);
    return text;
}

int metadata_read_texts (dfs_t *dfs, dfs_at_t at, const char *const *names,
                         char **texts, size_t n, dfs_attr_t *attr, dfs_error_t *err)
{
    dfs_xattr_t found[READ_MAX];
    assert (n <= READ_MAX);
    for (size_t i = 0; i < n; i++)
        found[i] = (dfs_xattr_t){.name = names[i]};
    int rc = dfs_xattr_many (dfs, at, found, n, attr, err);
    for (size_t i = 0; rc == 0 && i < n; i++)
        texts[i] = take_text (&found[i]);
    return rc;
}

int metadata_read (dfs_t *dfs, dfs_at_t at, metadata_t *self, char **content,
                   dfs_attr_t *attr, dfs_error_t *err)
{
    char *texts[READ_MAX] = {0};
    int rc = metadata_read_texts (dfs, at, xattrs, texts,
                                  METADATA_KINDS + (content != NULL), attr, err);

    memcpy (self->text, texts, sizeof self->text);
    if (content)
        *content = texts[METADATA_KINDS];
    return rc;
}

dfs_file_t *metadata_open (dfs_t *dfs, dfs_at_t at, bool prefetch, metadata_t *self,
                           char **content, dfs_error_t *err)
{
    dfs_xattr_t found[READ_MAX];

    for (size_t i = 0; i < READ_MAX; i++)
        found[i] = (dfs_xattr_t){.name = xattrs[i]};
    dfs_file_t *file = dfs_file_open_read (dfs, at, prefetch, found, READ_MAX, err);
    for (int kind = 0; kind < METADATA_KINDS; kind++)
        self->text[kind] = take_text (&found[kind]);
    *content = take_text (&found[METADATA_KINDS]);
    return file;
}

int metadata_write_text (dfs_t *dfs, dfs_at_t at, const char *name, const char *text,
                         dfs_error_t *err)
{
    dfs_error_t set_err = {0};
    int rc =
        dfs_xattr_set (dfs, at, name, *text ? text : NULL, strlen (text), 0, &set_err);

    return rc == 0 || rc == DFS_ENOATTR ? 0 : fail_from (err, rc, &set_err);
}

int metadata_write (dfs_t *dfs, dfs_at_t at, const metadata_t *self,
                    const metadata_t *old, dfs_error_t *err)
{
    int rc = 0;

    for (int kind = 0; rc == 0 && kind < METADATA_KINDS; kind++)
        if (strcmp (self->text[kind], old ? old->text[kind] : "") != 0)
            rc = metadata_write_text (dfs, at, xattrs[kind], self->text[kind], err);
    return rc;
}

int metadata_store (dfs_upload_t *upload, const metadata_t *self,
                    const content_t *content, dfs_error_t *err)
{
    char *described = content ? content_format (content) : NULL;
    int rc = described ? dfs_upload_xattr (upload, CONTENT_XATTR, described,
                                           strlen (described), err)
                       : 0;

    for (int kind = 0; rc == 0 && kind < METADATA_KINDS; kind++) {
        const char *text = self->text[kind] ? self->text[kind] : "";
        if (kind == METADATA_CLASS && !*text) /* new content removes the old class */
            continue;
        rc = dfs_upload_xattr (upload, xattrs[kind], *text ? text : NULL, strlen (text),
                               err);
    }
    free (described);
    return rc;
}

char *metadata_mtime (const metadata_t *self)
{
    const char *text = self->text[METADATA_HEADERS];
    field_t *fields = NULL;
    int n = url_parse_query (text, FIELDS_MAX, false, &fields);
    const char *value = n > 0 ? field_find (fields, (size_t)n, MTIME) : NULL;
    char *copy = value ? strdup (value) : NULL;
    assert (copy || !value);
    if (n >= 0)
        fields_free (fields, (size_t)n);
    return copy;
}

/* Browsers share cookies between the ports of a host, so a stored page must not run
 * with this origin. They refuse to show a PDF in a sandbox. */
static void add_sandbox_headers (s3_t *s3, const char *type)
{
    reply_field (s3->request, "X-Content-Type-Options", "nosniff");
    if (strcasecmp (type, "application/pdf") != 0)
        reply_field (s3->request, "Content-Security-Policy", "sandbox");
}

void metadata_add_headers (s3_t *s3, const metadata_t *self)
{
    const char *key = s3->key, *text = self->text[METADATA_HEADERS];
    const size_t tags = tags_count (self->text[METADATA_TAGS]);
    field_t *fields = NULL;
    int n = url_parse_query (text, FIELDS_MAX, false, &fields);
    size_t count = n > 0 ? (size_t)n : 0;
    for (size_t i = 0; i < COUNT (stored_headers); i++) {
        const char *value = s3_query (s3, stored_headers[i][2]);
        if (!value)
            value = field_find (fields, count, stored_headers[i][0]);
        if (!value && i == 0)
            value = type_of (key);
        if (i == 0)
            add_sandbox_headers (s3, value);
        if (value)
            reply_field (s3->request, stored_headers[i][1], "%s", value);
    }
    size_t missing = 0;
    for (size_t i = 0; i < count; i++) {
        if (!is_user_metadata (fields[i].name) || strcmp (fields[i].name, MTIME) == 0)
            continue;
        char *value = mime_encode (fields[i].value);
        /* Other interfaces can write the attribute too, so the name may be invalid in a
         * header. */
        if (strspn (fields[i].name, "abcdefghijklmnopqrstuvwxyz0123456789-_.") ==
            strlen (fields[i].name))
            reply_field (s3->request, fields[i].name, "%s", value);
        else
            missing++;
        free (value);
    }
    if (*self->text[METADATA_CLASS])
        reply_field (s3->request, CLASS_HEADER, CLASS_REDUCED);
    if (tags > 0)
        reply_field (s3->request, "x-amz-tagging-count", "%zu", tags);
    if (missing > 0)
        reply_field (s3->request, "x-amz-missing-meta", "%zu", missing);
    if (n >= 0)
        fields_free (fields, count);
}
