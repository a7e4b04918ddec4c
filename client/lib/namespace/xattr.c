/* SPDX-License-Identifier: MPL-2.0 */
/* Reads, lists, sets and removes extended attributes. A read fetches all attributes of
 * the file in one lookup, and the I/O thread copies out the requested ones. Any thread
 * may call these functions. */
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>

#include "client/lib/dfs_fs.h"
#include "client/lib/keys/content_xattrs.h"
#include "client/lib/keys/key_lookup.h"
#include "client/lib/keys/plain_xattrs.h"
#include "client/lib/namespace/xattr.h"
#include "client/lib/namespace/names.h"
#include "client/lib/session/at.h"
#include "client/lib/util/attr.h"
#include "client/lib/util/version_info.h"
#include "client/lib/util/xattr_cache.h"
#include "common/memory.h"
#include "msgs/features.h"
#include "msgs/path.h"
#include "msgs/posix_acl.h"

#define KEY_LOADS_MAX 3 /* while the file keeps being replaced */

typedef struct decryption {
    dfs_t *dfs;
    at_lookup_f *use;
    void *arg;
    bool may_load_key; /* and then USE is not called while the key is unknown */
    bool needs_key;
    dfs_attr_t file;
} decryption_t;

static int use_decrypted (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    decryption_t *self = arg;
    plain_xattrs_t xattrs = {0};
    Dfs__Attr plain = *attr;

    if (!attr->key_id)
        return self->use (self->arg, attr, err);
    for (size_t i = 0; i < attr->n_xattrs; i++)
        plain_xattrs_add (&xattrs, self->dfs->keys, attr->key_id, attr->xattrs[i]);
    plain.xattrs = xattrs.list;
    plain.n_xattrs = xattrs.n;
    attr_take (attr, &self->file);
    self->needs_key = xattrs.lacks_key && self->may_load_key;
    int rc = self->needs_key ? 0 : self->use (self->arg, &plain, err);
    plain_xattrs_clear (&xattrs);
    return rc;
}

/* Passes the attributes of AT to USE, without those that cannot be decrypted. */
static int lookup_xattrs (dfs_t *dfs, dfs_at_t at, const char *version_id,
                          at_lookup_f *use, void *arg, dfs_error_t *err)
{
    const stat_options_t options = {.xattrs = true, .version_id = version_id};
    decryption_t self = {.dfs = dfs, .use = use, .arg = arg, .may_load_key = true};

    for (int loads = 1;; loads++) {
        dfs_error_t why = {0};
        self.needs_key = false;
        int rc = at_lookup_with (dfs, at, options, use_decrypted, &self, err);
        if (rc < 0 || !self.needs_key)
            return rc;
        rc = plain_xattrs_load_key (dfs, &self.file, &why);
        if (rc < 0 && rc != DFS_ENOKEY && rc != DFS_ESTALE)
            return fail_from (err, rc, &why);
        self.may_load_key = rc == DFS_ESTALE && loads < KEY_LOADS_MAX;
    }
}

typedef struct output {
    const char *name; /* NULL: list all names */
    char *buf;
    size_t size;
    ssize_t len;
    dfs_t *cached; /* the handle of dfs_xattr_cached, or NULL */
} output_t;

/* Returns true if dfs_xattr_cached leaves XATTR out. The lower format levels do not
 * check who stores an ACL or a capability, or its value. */
static bool is_omitted (const Dfs__Xattr *xattr)
{
    const ProtobufCBinaryData *name = &xattr->name;

    if (posix_acl_is_name (name->data, name->len))
        return !posix_acl_is_valid ((posix_acl_t){xattr->value.data, xattr->value.len});
    if (posix_acl_is_capability (name->data, name->len))
        return !xattr->privileged;
    return path_xattr_of_content (name->data, name->len);
}

/* Appends as many of the LEN bytes as fit, and counts all of them. */
static void append (output_t *output, const void *data, size_t len)
{
    size_t at = (size_t)output->len, space = output->size > at ? output->size - at : 0;

    if (space > 0 && len > 0)
        memcpy (output->buf + at, data, len < space ? len : space);
    output->len += (ssize_t)len;
}

static int use_xattrs (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    output_t *output = arg;

    for (size_t i = 0; i < attr->n_xattrs; i++) {
        const ProtobufCBinaryData *name = &attr->xattrs[i]->name;
        if (output->cached && is_omitted (attr->xattrs[i]))
            continue;
        if (!output->name) {
            append (output, name->data, name->len);
            append (output, "", 1);
        } else if (strlen (output->name) == name->len &&
                   memcmp (output->name, name->data, name->len) == 0) {
            append (output, attr->xattrs[i]->value.data, attr->xattrs[i]->value.len);
            return 0;
        }
    }
    return output->name
               ? fail (err, DFS_ENOATTR, "no extended attribute named %s", output->name)
               : 0;
}

ssize_t dfs_xattr_get (dfs_t *dfs, dfs_at_t at, const char *name, void *value,
                       size_t size, dfs_error_t *err)
{
    output_t output = {name, value, size, 0, NULL};
    int rc = lookup_xattrs (dfs, at, NULL, use_xattrs, &output, err);

    return rc < 0 ? rc : output.len;
}

ssize_t dfs_xattr_list (dfs_t *dfs, dfs_at_t at, char *names, size_t size,
                        dfs_error_t *err)
{
    output_t output = {NULL, names, size, 0, NULL};
    int rc = lookup_xattrs (dfs, at, NULL, use_xattrs, &output, err);

    return rc < 0 ? rc : output.len;
}

static int use_and_cache (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    dfs_t *dfs = ((output_t *)arg)->cached;

    if (dfs->caches_xattrs)
        xattr_cache_note (dfs->xattrs, dfs->at, attr, true);
    return use_xattrs (arg, attr, err);
}

ssize_t dfs_xattr_cached (dfs_t *dfs, uint64_t inode, bool refresh, const char *name,
                          void *value, size_t size, dfs_error_t *err)
{
    output_t output = {name, value, size, 0, dfs};
    int rc = client_check (dfs, err);

    if (rc < 0)
        return rc;
    Dfs__Attr *cached = refresh ? NULL : xattr_cache_find (dfs->xattrs, dfs->at, inode);
    rc = cached ? use_xattrs (&output, cached, err)
                : at_lookup (dfs, (dfs_at_t){inode, ""}, false, true, use_and_cache,
                             &output, err);
    dfs__attr__free_unpacked (cached, NULL);
    return rc < 0 ? rc : output.len;
}

static int use_birth_time (void *born_ns, const Dfs__Attr *attr, dfs_error_t *err)
{
    (void)err;
    *(int64_t *)born_ns = (int64_t)(attr->born_ns & INT64_MAX);
    return 0;
}

int64_t dfs_birth_time (dfs_t *dfs, uint64_t inode, dfs_error_t *err)
{
    int rc = client_check (dfs, err);

    if (rc < 0 || client_facts (dfs).level_max < FEATURE_BIRTH_TIME)
        return rc;
    if (!dfs->caches_xattrs)
        return fail (err, DFS_EINVAL, "call dfs_xattr_cache_enable first");
    int64_t born_ns = xattr_cache_birth_time (dfs->xattrs, dfs->at, inode);
    if (born_ns < 0)
        rc = at_lookup (dfs, (dfs_at_t){inode, ""}, false, false, use_birth_time,
                        &born_ns, err);
    return rc < 0 ? rc : born_ns;
}

typedef struct query {
    dfs_xattr_t *xattrs;
    size_t n;
    dfs_attr_t *attr;
    dfs_version_info_t *info;
} query_t;

static int copy_xattrs (void *arg, const Dfs__Attr *attr, dfs_error_t *err)
{
    const query_t *query = arg;

    (void)err;
    if (query->attr)
        attr_take (attr, query->attr);
    if (query->info)
        version_info_of_attr (attr, query->info);
    for (size_t i = 0; i < query->n; i++) {
        dfs_xattr_t *to = &query->xattrs[i];
        const Dfs__Xattr *from = NULL;
        for (size_t k = 0; k < attr->n_xattrs && !from; k++)
            if (attr->xattrs[k]->name.len == strlen (to->name) &&
                memcmp (attr->xattrs[k]->name.data, to->name, strlen (to->name)) == 0)
                from = attr->xattrs[k];
        if (!from)
            continue;
        to->size = from->value.len;
        to->value = memory_alloc (to->size + 1);
        if (to->size > 0)
            memcpy (to->value, from->value.data, to->size);
        to->value[to->size] = 0;
    }
    return 0;
}

void xattr_copy_values (dfs_t *dfs, const Dfs__Attr *attr, dfs_xattr_t *xattrs,
                        size_t n)
{
    query_t query = {xattrs, n, NULL, NULL};
    decryption_t decryption = {.dfs = dfs, .use = copy_xattrs, .arg = &query};

    use_decrypted (&decryption, attr, NULL);
}

static int run_query (dfs_t *dfs, dfs_at_t at, const char *version_id, query_t *query,
                      dfs_error_t *err)
{
    for (size_t i = 0; i < query->n; i++) {
        query->xattrs[i].value = NULL;
        query->xattrs[i].size = 0;
    }
    if (version_id && strlen (version_id) > DFS_VERSION_ID_MAX)
        return fail (err, DFS_ENOENT, "no such version");
    return query->n > 0
               ? lookup_xattrs (dfs, at, version_id, copy_xattrs, query, err)
               : at_lookup_with (dfs, at, (stat_options_t){.version_id = version_id},
                                 copy_xattrs, query, err);
}

int dfs_xattr_many (dfs_t *dfs, dfs_at_t at, dfs_xattr_t *xattrs, size_t n,
                    dfs_attr_t *attr, dfs_error_t *err)
{
    return dfs_at_version (dfs, at, xattrs, n, attr, NULL, err);
}

int dfs_at_version (dfs_t *dfs, dfs_at_t at, dfs_xattr_t *xattrs, size_t n,
                    dfs_attr_t *attr, dfs_version_info_t *info, dfs_error_t *err)
{
    return run_query (dfs, at, NULL, &(query_t){xattrs, n, attr, info}, err);
}

int xattr_query_version (dfs_t *dfs, const char *path, const char *id,
                         dfs_xattr_t *xattrs, size_t n, dfs_attr_t *attr,
                         dfs_version_info_t *info, dfs_error_t *err)
{
    if (id && !*id)
        return fail (err, DFS_EINVAL, "the version ID is empty");
    return run_query (dfs, (dfs_at_t){0, path}, id ? id : "",
                      &(query_t){xattrs, n, attr, info}, err);
}

/* Sets *OUT to the owned value to store for XATTR of the file AT. */
static int encrypt_value (dfs_t *dfs, dfs_at_t at, const Dfs__Xattr *xattr,
                          ProtobufCBinaryData *out, dfs_error_t *err)
{
    write_key_t key = {0};
    int rc =
        xattr->has_value && path_xattr_of_content (xattr->name.data, xattr->name.len)
            ? key_lookup_for_writing (dfs, at, 0, &key, err)
            : 0;

    if (rc == 0)
        *out = content_xattr_encrypt (&key, xattr);
    explicit_bzero (&key, sizeof key);
    return rc;
}

int dfs_xattr_set (dfs_t *dfs, dfs_at_t at, const char *name, const void *value,
                   size_t size, int flags, dfs_error_t *err)
{
    Dfs__Xattr *xattr =
        MESSAGE (Xattr, xattr, .name = BYTES (name), .has_value = value != NULL,
                 .value = DATA (value, value ? size : 0),
                 NONZERO (if_absent, (flags & XATTR_CREATE) != 0),
                 NONZERO (if_present, (flags & XATTR_REPLACE) != 0 || !value));
    const Dfs__Op *op = OP (setattr, AT (path, at), .xattrs = &xattr, .n_xattrs = 1);
    dfs_attr_t attr;
    int rc = client_check (dfs, err);

    if (rc == 0)
        rc = encrypt_value (dfs, at, xattr, &xattr->value, err);
    if (rc < 0)
        return rc;
    rc = at_change_version (dfs, op, at, dfs->caches_xattrs ? &attr : NULL, NULL, err);
    free (xattr->value.data);
    /* DFS_ENOENT can mean that the file or the attribute is missing. */
    if (rc == DFS_ENOENT && xattr->if_present &&
        dfs_at_stat (dfs, at, false, &attr, NULL) == 0)
        rc = fail (err, DFS_ENOATTR, "no extended attribute named %s", name);
    return rc;
}

int dfs_version_set_xattr (dfs_t *dfs, const char *path, const char *id,
                           const char *name, const void *value, size_t size,
                           dfs_version_info_t *info, dfs_error_t *err)
{
    dfs_version_info_t found;
    dfs_attr_t attr;
    int rc = xattr_query_version (dfs, path, id, NULL, 0, &attr, &found, err);

    if (rc < 0)
        return rc;
    if (info)
        *info = found;
    if (found.marker)
        return fail (err, DFS_ENOENT, "this version is a delete marker");
    const dfs_at_t file = {attr.inode, ""}, at = *found.id ? (dfs_at_t){0, path} : file;
    Dfs__Xattr *xattr =
        MESSAGE (Xattr, xattr, .name = BYTES (name), .has_value = value != NULL,
                 .value = DATA (value, value ? size : 0));
    const Dfs__Op *op =
        OP (setattr, AT (path, at), .has_version_id = *found.id != 0,
            .version_id = BYTES (found.id), .xattrs = &xattr, .n_xattrs = 1);
    rc = encrypt_value (dfs, file, xattr, &xattr->value, err);
    if (rc < 0)
        return rc;
    rc = at_change (dfs, op, err);
    free (xattr->value.data);
    return rc;
}
