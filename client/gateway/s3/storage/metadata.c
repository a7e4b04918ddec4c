/* SPDX-License-Identifier: MPL-2.0 */
/* Converts between HTTP headers and the extended attributes that store them. */
#include "client/gateway/s3/storage/metadata.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/http/url.h"
#include "client/gateway/s3/protocol/mime.h"
#include "client/gateway/s3/protocol/tags.h"
#include "client/gateway/s3/storage/acl.h"
#include "client/lib/dfs_fs.h"
#include "common/memory.h"

#define READ_MAX (METADATA_KINDS + 1) /* attributes read in one request */

static const char *const xattrs[READ_MAX] = {HEADERS_XATTR, TAGS_XATTR, ACL_XATTR,
                                             CLASS_XATTR, CONTENT_XATTR};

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
    self->text[METADATA_HEADERS] =
        stored_headers_encode (s3->head->fields, s3->head->n_fields, s3->key, true);
    return self->text[METADATA_HEADERS] ? failure : &FAILURE_METADATA_TOO_LARGE;
}

static char *take_text (const dfs_xattr_t *xattr)
{
    char *text = xattr->value ? xattr->value : memory_strdup ("");

    return text;
}

static void name_xattrs (dfs_xattr_t found[READ_MAX])
{
    for (size_t i = 0; i < READ_MAX; i++)
        found[i] = (dfs_xattr_t){.name = xattrs[i]};
}

static void take_texts (const dfs_xattr_t found[READ_MAX], metadata_t *self,
                        char **content)
{
    for (int kind = 0; kind < METADATA_KINDS; kind++)
        self->text[kind] = take_text (&found[kind]);
    if (content)
        *content = take_text (&found[METADATA_KINDS]);
}

int metadata_read (dfs_t *dfs, dfs_at_t at, metadata_t *self, dfs_attr_t *attr,
                   dfs_error_t *err)
{
    dfs_xattr_t found[READ_MAX];

    name_xattrs (found);
    const int rc = dfs_xattr_many (dfs, at, found, METADATA_KINDS, attr, err);
    take_texts (found, self, NULL);
    return rc;
}

int metadata_read_file (dfs_t *dfs, dfs_at_t at, metadata_t *self, char **content,
                        dfs_attr_t *attr, dfs_version_info_t *version, dfs_error_t *err)
{
    dfs_xattr_t found[READ_MAX];

    name_xattrs (found);
    const int rc = dfs_at_version (dfs, at, found, READ_MAX, attr, version, err);
    take_texts (found, self, content);
    return rc;
}

dfs_file_t *metadata_open (dfs_t *dfs, dfs_at_t at, bool prefetch, metadata_t *self,
                           char **content, dfs_error_t *err)
{
    dfs_xattr_t found[READ_MAX];

    name_xattrs (found);
    dfs_file_t *file = dfs_file_open_read (dfs, at, prefetch, found, READ_MAX, err);
    take_texts (found, self, content);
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
    int n = url_parse_query (text, STORED_FIELDS_MAX, false, &fields);
    const char *value = n > 0 ? field_find (fields, (size_t)n, STORED_MTIME) : NULL;
    char *copy = value ? memory_strdup (value) : NULL;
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

#define ELEMENT_BYTES "abcdefghijklmnopqrstuvwxyz0123456789-_."
#define HEADER_BYTES  ELEMENT_BYTES "!#$%&'*+^`|~"

/* Other interfaces can write the attribute too, so a name may be invalid in a reply. */
static bool is_valid_name (const char *name, const char *allowed)
{
    return islower ((unsigned char)*name) && !name[strspn (name, allowed)];
}

void metadata_add_elements (xml_t *xml, const char *key, const metadata_t *self)
{
    field_t *fields = NULL;
    const int n = url_parse_query (self->text[METADATA_HEADERS], STORED_FIELDS_MAX,
                                   false, &fields);

    xml_open (xml, "UserMetadata", NULL);
    if (n <= 0 || !field_find (fields, (size_t)n, "content-type"))
        xml_text (xml, "content-type", stored_headers_type (key));
    for (int i = 0; i < n; i++) {
        char *name = fields[i].name;
        const bool capitalize = stored_headers_is_user (name);
        if (!is_valid_name (name, ELEMENT_BYTES))
            continue;
        for (char *p = name; capitalize && *p; p++)
            if (p == name || p[-1] == '-')
                *p = (char)toupper (*p);
        xml_text (xml, name, fields[i].value);
    }
    xml_close (xml, "UserMetadata");
    if (*self->text[METADATA_TAGS])
        xml_text (xml, "UserTags", self->text[METADATA_TAGS]);
    if (n >= 0)
        fields_free (fields, (size_t)n);
}

void metadata_add_headers (s3_t *s3, const metadata_t *self)
{
    const char *key = s3->key, *text = self->text[METADATA_HEADERS];
    const size_t tags = tags_count (self->text[METADATA_TAGS]);
    field_t *fields = NULL;
    int n = url_parse_query (text, STORED_FIELDS_MAX, false, &fields);
    size_t count = n > 0 ? (size_t)n : 0;
    for (size_t i = 0; i < STORED_HEADERS; i++) {
        const char *value = s3_query (s3, stored_headers[i][2]);
        if (!value)
            value = field_find (fields, count, stored_headers[i][0]);
        if (!value && i == 0)
            value = stored_headers_type (key);
        if (i == 0)
            add_sandbox_headers (s3, value);
        if (value)
            reply_field (s3->request, stored_headers[i][1], "%s", value);
    }
    size_t missing = 0;
    for (size_t i = 0; i < count; i++) {
        if (!stored_headers_is_user (fields[i].name) ||
            strcmp (fields[i].name, STORED_MTIME) == 0)
            continue;
        char *value = mime_encode (fields[i].value);
        if (is_valid_name (fields[i].name, HEADER_BYTES))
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
