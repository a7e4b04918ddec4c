/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the listings that call a function for each entry. */
#include "client/lib/namespace/listing.h"
#include "client/lib/util/attr.h"
#include "msgs/version_id.h"

/* Calls either EACH or PLAIN, whose caller would mistake a noncurrent version for the
 * file at its path. */
static int list_entries (dfs_t *dfs, const char *path,
                         const dfs_list_options_t *options, const char *xattr,
                         list_with_extra_f *each,
                         int (*plain) (const char *, const dfs_stat_t *, void *),
                         void *arg, dfs_error_t *err)
{
    listing_t *listing = listing_open_path (
        dfs, path, options ? options : &(dfs_list_options_t){0}, xattr, NULL);
    char id[VERSION_ID_MAX + 1];
    tree_entry_t entry;
    dfs_stat_t st;
    int rc;

    listing->content_arg = arg;
    while ((rc = listing_read_entry (listing, &entry, err)) > 0) {
        const Dfs__Attr *attr = entry.listed = listing->attr;
        attr_to_stat (attr, &st);
        st.inode = entry.inode;
        st.lost = listing->lost;
        st.target = entry.target ? listing->target : NULL;
        if (attr->object && attr->object->noncurrent)
            entry.noncurrent_id = version_id_format (attr->object, id);
        rc = each                            ? each (entry.path, &st, &entry, arg)
             : plain && !entry.noncurrent_id ? plain (entry.path, &st, arg)
                                             : 0;
        if (rc != 0) {
            fail (err, rc, "the listing was stopped by the caller");
            break;
        }
    }
    listing_close (&listing);
    return rc;
}

int list_with_extra (dfs_t *dfs, const char *path, const dfs_list_options_t *options,
                     list_with_extra_f *each, void *arg, dfs_error_t *err)
{
    return list_entries (dfs, path, options, NULL, each, NULL, arg, err);
}

int list_with_xattrs (dfs_t *dfs, const char *path, const dfs_list_options_t *options,
                      const char *name, list_with_extra_f *each, void *arg,
                      dfs_error_t *err)
{
    return list_entries (dfs, path, options, name, each, NULL, arg, err);
}

int dfs_list (dfs_t *dfs, const char *path, const dfs_list_options_t *options,
              int (*each) (const char *path, const dfs_stat_t *st, void *arg),
              void *arg, dfs_error_t *err)
{
    return list_entries (dfs, path, options, NULL, NULL, each, arg, err);
}
