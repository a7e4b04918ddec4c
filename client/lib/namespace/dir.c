/* SPDX-License-Identifier: MPL-2.0 */
/* Implements dfs_dir_t, which reads a directory entry by entry. A dfs_dir_t has no
 * lock, so only one thread may use it at a time. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_fs.h"
#include "client/lib/keys/plain_xattrs.h"
#include "client/lib/namespace/listing.h"
#include "client/lib/session/at.h"
#include "client/lib/util/attr.h"
#include "client/lib/util/version_info.h"
#include "common/memory.h"
#include "msgs/key_path.h"
#include "msgs/version_id.h"

#define PAGE_ENTRIES 4096

struct dfs_dir {
    dfs_t *dfs;
    dfs_at_t at;
    dfs_dir_options_t options;
    Dfs__ObjectQuery objects; /* zeroed unless objects are listed; owns its texts */
    listing_t *listing;
    bool has_self; /* SELF is valid */
    dfs_attr_t self;
    dfs_entry_t entry;
    plain_xattrs_t xattrs; /* of ENTRY, if that is encrypted */
    uint64_t missing_key;  /* the last key that was not available */
};

static char *copy_of (const char *text)
{
    return text ? memory_strdup (text) : NULL;
}

static void build_query (dfs_dir_t *self)
{
    Dfs__List *body = &self->listing->query;

    AT_PUT (*body, path, self->at);
    body->has_recursive = body->has_xattrs = body->has_limit = true;
    body->recursive = self->options.recursive;
    /* older brokers do not support keys */
    body->has_keys = body->keys = self->options.keys;
    body->xattrs = self->options.xattrs;
    body->has_xattr = self->options.xattr != NULL;
    if (body->has_xattr)
        body->xattr = at_path ((dfs_at_t){0, self->options.xattr});
    body->has_basic = body->basic = self->options.basic;
    body->objects = self->objects.prefix.data ? &self->objects : NULL;
    body->has_self = body->self = !body->objects;
    body->limit = self->options.page > 0 && self->options.page < PAGE_ENTRIES
                      ? (uint32_t)self->options.page
                      : PAGE_ENTRIES;
    body->has_prefix = self->options.prefix != NULL;
    if (body->has_prefix)
        body->prefix = at_path ((dfs_at_t){0, self->options.prefix});
    if (self->options.after)
        body->cursor = at_path ((dfs_at_t){0, self->options.after});
}

dfs_dir_t *dfs_dir_open (dfs_t *dfs, dfs_at_t at, const dfs_dir_options_t *options,
                         dfs_error_t *err)
{
    if (at_check (dfs, err) < 0)
        return NULL;
    dfs_dir_t *self = memory_zalloc (sizeof *self);
    self->dfs = dfs;
    self->at = (dfs_at_t){at.inode, copy_of (at.path)};
    if (options)
        self->options = *options;
    self->options.prefix = copy_of (self->options.prefix);
    self->options.xattr = copy_of (self->options.xattr);
    self->options.after = copy_of (self->options.after);
    self->listing = listing_open (dfs);
    if (self->options
            .ahead) { /* after a failure, the first read retries and reports it */
        build_query (self);
        listing_request (self->listing, NULL);
    }
    return self;
}

static ProtobufCBinaryData bytes_of (const char *text)
{
    return at_path ((dfs_at_t){0, copy_of (text ? text : "")});
}

dfs_dir_t *dfs_objects_open (dfs_t *dfs, const char *bucket,
                             const dfs_objects_options_t *options, dfs_error_t *err)
{
    const dfs_dir_options_t how = {.recursive = true,
                                   .basic = true,
                                   .page = options->page,
                                   .xattr = options->xattrs};
    char *base = copy_of (options->prefix ? options->prefix : ""),
         *slash = strrchr (base, '/');
    bool folder;

    *(slash ? slash + 1 : base) = 0;
    char *name = key_path_encode (base, &folder),
         *path = key_path_concat (bucket, "/", name);
    dfs_dir_t *self = dfs_dir_open (dfs, (dfs_at_t){0, path}, &how, err);
    free (path);
    free (name);
    free (base);
    if (!self)
        return NULL;
    dfs__object_query__init (&self->objects);
    self->objects.prefix = bytes_of (options->prefix);
    self->objects.delimiter = bytes_of (options->delimiter);
    self->objects.after = bytes_of (options->after);
    /* The same keys follow a longer text and its beginning. */
    if (self->objects.after.len > OBJECT_KEY_MAX)
        self->objects.after.len = OBJECT_KEY_MAX;
    return self;
}

dfs_dir_t *dfs_versions_open (dfs_t *dfs, const char *bucket,
                              const dfs_objects_options_t *options,
                              const char *after_id, dfs_error_t *err)
{
    dfs_dir_t *self = dfs_objects_open (dfs, bucket, options, err);

    if (!self)
        return NULL;
    /* The directories of a deleted key need not exist, so the path is the bucket. */
    free ((char *)(uintptr_t)self->at.path);
    self->at.path = copy_of (bucket);
    self->options.basic = false;
    self->objects.has_versions = self->objects.versions = true;
    self->objects.has_after_version = after_id != NULL;
    self->objects.after_version = bytes_of (after_id);
    return self;
}

void dfs_dir_version (const dfs_dir_t *self, dfs_version_info_t *info)
{
    *info = (dfs_version_info_t){
        .serial = self->listing->attr ? self->listing->attr->serial : 0};
    if (!self->listing->attr || self->listing->page->has_rows)
        return;
    const Dfs__Attr *attr = self->listing->attr;
    version_info_of_attr (attr, info);
    if (attr->object || attr->type == DFS__FILE_TYPE__FILE_DIRECTORY)
        snprintf (info->position, sizeof info->position, "%016" PRIx64,
                  attr->object ? attr->object->number : VERSION_FOLDER_NUMBER);
    else
        strcpy (info->position, VERSION_NULL);
}

const Dfs__Attr *dir_wire_attr (const dfs_dir_t *self)
{
    return self->listing->attr;
}

void dfs_dir_close (dfs_dir_t **self_p)
{
    dfs_dir_t *self = self_p ? *self_p : NULL;

    if (!self)
        return;
    listing_close (&self->listing);
    plain_xattrs_clear (&self->xattrs);
    free ((char *)(uintptr_t)self->at.path);
    free ((char *)(uintptr_t)self->options.prefix);
    free ((char *)(uintptr_t)self->options.xattr);
    free (self->objects.prefix.data);
    free (self->objects.delimiter.data);
    free (self->objects.after.data);
    free (self->objects.after_version.data);
    free ((char *)(uintptr_t)self->options.after);
    free (self);
    *self_p = NULL;
}

/* Fetches the first page, which has the attributes of the directory itself. */
static int first_page (dfs_dir_t *self, dfs_error_t *err)
{
    if (self->listing->page)
        return 0;
    build_query (self);
    const int rc = listing_next_page (self->listing, err);
    self->has_self = rc == 0 && self->listing->page->self;
    if (self->has_self)
        attr_take (self->listing->page->self, &self->self);
    return rc;
}

static void decrypt_xattrs (dfs_dir_t *self, const Dfs__Attr *attr)
{
    dirkeys_t *keys = self->dfs->keys;
    Dfs__Xattr packed;

    plain_xattrs_clear (&self->xattrs);
    for (size_t i = 0; i < attr->n_xattrs; i++)
        plain_xattrs_add (&self->xattrs, keys, attr->key_id, attr->xattrs[i]);
    for (size_t at = 0; self->listing->page->has_rows &&
                        listing_entry_next_xattr (&self->listing->row, &at, &packed);)
        plain_xattrs_add (&self->xattrs, keys, attr->key_id, &packed);
}

/* Decrypts the extended attributes of the current entry ATTR, as far as its key is
 * available. The file may have been deleted since the page was read. */
static int load_xattrs (dfs_dir_t *self, const Dfs__Attr *attr, dfs_error_t *err)
{
    dfs_error_t why = {0};

    decrypt_xattrs (self, attr);
    if (!self->xattrs.lacks_key || attr->key_id == self->missing_key)
        return 0;
    int rc = plain_xattrs_load_key (self->dfs, &self->entry.attr, &why);
    if (rc == 0)
        decrypt_xattrs (self, attr);
    if (self->xattrs.lacks_key && rc != DFS_ESTALE)
        self->missing_key = attr->key_id;
    return rc < 0 && rc != DFS_ENOKEY && rc != DFS_ESTALE ? fail_from (err, rc, &why)
                                                          : 0;
}

int dfs_dir_read (dfs_dir_t *self, const dfs_entry_t **entry, dfs_error_t *err)
{
    int rc = first_page (self, err);

    if (rc < 0 || (rc = listing_read (self->listing, err)) <= 0)
        return rc;
    const Dfs__Attr *attr = self->listing->attr;
    self->entry.path = self->listing->path;
    self->entry.target = attr->has_target ? self->listing->target : NULL;
    attr_take (attr, &self->entry.attr);
    if (attr->key_id && (rc = load_xattrs (self, attr, err)) < 0)
        return rc;
    *entry = &self->entry;
    return 1;
}

int dfs_dir_stat (dfs_dir_t *self, dfs_attr_t *attr, dfs_error_t *err)
{
    int rc = first_page (self, err);

    if (rc == 0 && !self->has_self) { /* older brokers do not send these attributes */
        rc = dfs_at_stat (self->dfs, self->at, true, &self->self, err);
        self->has_self = rc == 0;
    }
    if (rc == 0)
        *attr = self->self;
    return rc;
}

static const void *find_xattr (Dfs__Xattr *const *list, size_t n, const char *name,
                               size_t *size)
{
    for (size_t i = 0; i < n; i++)
        if (list[i]->name.len == strlen (name) &&
            memcmp (list[i]->name.data, name, list[i]->name.len) == 0) {
            *size = list[i]->value.len;
            return list[i]->value.data ? list[i]->value.data : (const uint8_t *)"";
        }
    return NULL;
}

const void *dfs_dir_xattr (const dfs_dir_t *self, const char *name, size_t *size)
{
    if (!self->listing->attr)
        return NULL;
    if (self->entry.attr.key_id)
        return find_xattr (self->xattrs.list, self->xattrs.n, name, size);
    if (self->listing->page->has_rows)
        return listing_entry_xattr (&self->listing->row, name, size);
    const Dfs__Attr *attr = self->listing->attr;
    return find_xattr (attr->xattrs, attr->n_xattrs, name, size);
}
