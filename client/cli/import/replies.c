/* SPDX-License-Identifier: MPL-2.0 */
/* Implements replies.h on the XML parser of the gateway. Unknown elements are ignored,
 * because servers add their own. */
#include "client/cli/import/replies.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/iso_time.h"
#include "client/gateway/s3/protocol/xml.h"
#include "common/error.h"
#include "common/memory.h"
#include "msgs/key_path.h"

typedef struct page_reader {
    listing_t *page;
    const char *root;
    listing_row_t row; /* the one that is being read */
    bool has_id, has_size, has_time;
    bool has_truncated, encoded;
} page_reader_t;

bool reply_number (const char *text, uint64_t *out)
{
    size_t n = strspn (text, "0123456789");

    *out = strtoull (text, NULL, 10);
    return n > 0 && !text[n] && *out <= INT64_MAX;
}

void reply_etag (const char *text, char out[ETAG_SIZE])
{
    text += *text == '"';
    size_t n = strspn (text, "0123456789abcdef-");

    *out = 0;
    if (strspn (text, "0123456789abcdef") >= 32 && n < ETAG_SIZE - 2 &&
        (!text[n] || strcmp (text + n, "\"") == 0))
        strcpy (mempcpy (stpcpy (out, "\""), text, n), "\"");
}

static void replace_text (char **field, const char *text)
{
    free (*field);
    *field = *text ? memory_strdup (text) : NULL;
}

static bool is_usable_id (const char *id)
{
    for (const char *p = id; *p; p++)
        if (*p <= ' ' || *p > '~')
            return false;
    return strlen (id) <= DFS_VERSION_ID_MAX;
}

/* The cluster takes the time 0 for an absent one, and stores no earlier time. */
static bool read_time (const char *text, uint64_t *ns)
{
    static const char first[] = "1970-01-01T00:00:01Z";
    const bool is_earlier =
        strspn (text, "0123456789") == 4 && strcmp (text, first) < 0;

    return iso_time_parse (is_earlier ? first : text, ns);
}

static void read_member (page_reader_t *self, const char *name, const char *text)
{
    listed_t *version = &self->row.version;

    if (strcmp (name, "Key") == 0)
        replace_text (&self->row.key, text);
    else if (strcmp (name, "VersionId") == 0) {
        self->has_id = *text;
        strcpy (version->id, is_usable_id (text) ? text : "");
    } else if (strcmp (name, "ETag") == 0)
        reply_etag (text, version->etag);
    else if (strcmp (name, "IsLatest") == 0)
        version->latest = strcmp (text, "true") == 0;
    else if (strcmp (name, "Size") == 0)
        self->has_size = reply_number (text, &version->size);
    else if (strcmp (name, "LastModified") == 0)
        self->has_time = read_time (text, &version->time_ns);
}

static int add_row (listing_t *page, listing_row_t *row)
{
    if (!row->key || page->n == LISTING_MAX)
        return -1;
    ARRAY_GROW (page->rows, page->cap, page->n);
    page->rows[page->n++] = *row;
    *row = (listing_row_t){0};
    return 0;
}

static int end_row (page_reader_t *self, bool marker)
{
    listed_t *version = &self->row.version;

    if (!self->has_time || (!marker && !self->has_size))
        return -1;
    if (!self->has_id)
        strcpy (version->id, NULL_ID);
    version->marker = marker;
    if (marker)
        version->size = 0;
    self->has_id = self->has_size = self->has_time = false;
    return add_row (self->page, &self->row);
}

static int read_page_element (const char *path, const char *text, void *arg)
{
    static const char *const kinds[] = {"DeleteMarker", "Version", "Contents"};
    page_reader_t *self = arg;
    size_t len = strlen (self->root);

    if (strncmp (path, self->root, len) != 0 || path[len] != '/')
        return strcmp (path, self->root) != 0;
    path += len + 1;
    len = strcspn (path, "/");
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
        if (strlen (kinds[i]) == len && strncmp (path, kinds[i], len) == 0) {
            if (!path[len])
                return end_row (self, i == 0);
            if (text)
                read_member (self, path + len + 1, text);
        }
    if (!text)
        return 0;
    if (strcmp (path, "IsTruncated") == 0) {
        self->page->truncated = strcmp (text, "true") == 0;
        self->has_truncated = self->page->truncated || strcmp (text, "false") == 0;
    } else if (strcmp (path, "EncodingType") == 0)
        self->encoded = strcmp (text, "url") == 0;
    else if (strcmp (path, "NextKeyMarker") == 0 ||
             strcmp (path, "NextContinuationToken") == 0)
        replace_text (&self->page->next, text);
    else if (strcmp (path, "NextVersionIdMarker") == 0)
        replace_text (&self->page->next_id, text);
    return 0;
}

static bool decode (char **text)
{
    char *decoded = url_decode (*text, strlen (*text), true);

    if (decoded) {
        free (*text);
        *text = decoded;
    }
    return decoded;
}

static bool precedes (const listing_row_t *a, const listing_row_t *b)
{
    int order = strcmp (a->key, b->key);

    return order != 0 ? order < 0
                      : !b->version.latest && (a->version.latest ||
                                               a->version.time_ns > b->version.time_ns);
}

/* Some servers list the versions and the delete markers of a page separately. Merging
 * the two lists does not change a page that is in order already. */
static void merge_kinds (listing_t *page)
{
    const listing_row_t *rows = page->rows;
    size_t split = 0, changes = 0;

    for (size_t i = 1; i < page->n; i++)
        if (rows[i].version.marker != rows[i - 1].version.marker) {
            split = i;
            changes++;
        }
    if (changes != 1)
        return;
    listing_row_t *merged = memory_zalloc (page->cap * sizeof *merged);
    for (size_t n = 0, a = 0, b = split; n < page->n; n++)
        merged[n] = a == split || (b < page->n && precedes (&rows[b], &rows[a]))
                        ? rows[b++]
                        : rows[a++];
    free (page->rows);
    page->rows = merged;
}

int listing_parse (const char *text, size_t len, bool versions, listing_t *out,
                   dfs_error_t *err)
{
    page_reader_t reader = {out, .root = versions ? "ListVersionsResult"
                                                  : "ListBucketResult"};

    *out = (listing_t){0};
    int rc = xml_read (text, len, read_page_element, &reader);
    free (reader.row.key);
    if (rc < 0 || !reader.has_truncated ||
        (out->truncated &&
         (!out->next || (versions && reader.encoded && !decode (&out->next)))))
        return fail (err, DFS_EPROTO, "the source sent an invalid listing");
    for (size_t i = 0; i < out->n; i++) {
        listing_row_t *row = &out->rows[i];

        row->invalid_key = (reader.encoded && !decode (&row->key)) ||
                           strlen (row->key) > OBJECT_KEY_MAX;
    }
    merge_kinds (out);
    return 0;
}

static int read_bucket_element (const char *path, const char *text, void *arg)
{
    page_reader_t *self = arg;

    if (strcmp (path, "ListAllMyBucketsResult/Buckets/Bucket") == 0)
        return add_row (self->page, &self->row);
    if (text && strcmp (path, "ListAllMyBucketsResult/Buckets/Bucket/Name") == 0)
        replace_text (&self->row.key, text);
    if (text && strcmp (path, "ListAllMyBucketsResult/ContinuationToken") == 0)
        replace_text (&self->page->next, text);
    return !strchr (path, '/') && strcmp (path, "ListAllMyBucketsResult") != 0;
}

int listing_parse_buckets (const char *text, size_t len, listing_t *out,
                           dfs_error_t *err)
{
    page_reader_t reader = {.page = out};

    *out = (listing_t){0};
    int rc = xml_read (text, len, read_bucket_element, &reader);
    free (reader.row.key);
    out->truncated = out->next;
    return rc < 0 ? fail (err, DFS_EPROTO,
                          "the source sent an invalid list of buckets: check that the "
                          "URL has the host and the port of its S3 API")
                  : 0;
}

void listing_clear (listing_t *self)
{
    for (size_t i = 0; i < self->n; i++)
        free (self->rows[i].key);
    free (self->rows);
    free (self->next);
    free (self->next_id);
    *self = (listing_t){0};
}

typedef struct element_count {
    const char *path;
    int n;
} element_count_t;

static int count_element (const char *path, const char *text, void *arg)
{
    element_count_t *self = arg;
    size_t len = strlen (self->path);

    self->n += (!text || *text) && strncmp (path, self->path, len) == 0 &&
               (!path[len] || self->path[len - 1] == '/');
    return 0;
}

int reply_count (const char *text, size_t len, const char *path)
{
    element_count_t count = {path, 0};

    return xml_read (text, len, count_element, &count) < 0 ? -1 : count.n;
}
