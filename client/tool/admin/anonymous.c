/* SPDX-License-Identifier: MPL-2.0 */
/* A removal revokes each grant as the listing reports it, so its memory is bounded. */
#include "client/tool/admin/anonymous.h"

#include <string.h>

#include "client/tool/output.h"
#include "common/error.h"

const char *const link_kind_names[] = {"file", "folder", "upload", NULL};

static json_t *terms_json (const dfs_link_terms_t *terms)
{
    return json_pack (
        "{s:s, s:b, s:o, s:o, s:o, s:o}", "kind",
        terms->kind <= DFS_LINK_UPLOAD ? link_kind_names[terms->kind] : "unknown",
        "password", terms->has_password, "max_bytes", out_number (terms->max_bytes),
        "max_files", out_number (terms->max_files), "bytes", out_number (terms->bytes),
        "files", out_number (terms->files));
}

int anonymous_to_json (const dfs_anonymous_t *grant, void *arg, dfs_error_t *err)
{
    (void)err;
    json_array_append_new (
        arg, json_pack ("{s:s, s:s?, s:o, s:b, s:o, s:s, s:o, s:b, s:o*}", "kind",
                        grant->link ? "link" : "acl", "name", grant->link, "path",
                        out_text (grant->path), "directory", grant->directory, "by",
                        out_text (grant->by), "right", permission_names[grant->right],
                        "expires", out_optional_time (grant->expires_ns), "suspended",
                        grant->suspended, "terms",
                        grant->terms ? terms_json (grant->terms) : NULL));
    return 0;
}

int anonymous_remove_policy (dfs_t *dfs, const char *path, void *arg, dfs_error_t *err)
{
    anonymous_removal_t *self = arg;
    dfs_rights_t rights = {0};
    dfs_stat_t st = {0};
    int rc = dfs_stat (dfs, path, true, &st, err);

    if (rc == 0 && st.type == DFS_DIRECTORY)
        rc = dfs_rights (dfs, path, NULL, &rights, NULL, NULL, err);
    dfs_stat_clear (&st);
    if (rc < 0 || !rights.is_public)
        return rc;
    self->n++;
    if (self->preview)
        self->preview (path, "bucket policy");
    return self->preview ? 0 : dfs_public_set (dfs, path, NULL, err);
}

static int remove_grant (const dfs_anonymous_t *grant, void *arg, dfs_error_t *err)
{
    anonymous_removal_t *self = arg;

    if (self->link && (!grant->link || strcmp (self->link, grant->link) != 0))
        return 0;
    self->n++;
    if (self->preview)
        self->preview (grant->path, grant->link ? grant->link : "public ACL");
    return self->preview ? 0 : dfs_anonymous_revoke (self->dfs, grant, err);
}

int anonymous_remove (anonymous_removal_t *self, const char *path, enum dfs_scope scope,
                      dfs_error_t *err)
{
    /* The file of a link may be deleted, so only its name counts. */
    const int rc = dfs_anonymous_list (self->dfs, self->link ? "/" : path,
                                       self->link ? DFS_SCOPE_LINKS : scope,
                                       remove_grant, self, err);

    if (rc > 0)
        return fail (err, DFS_EPERM,
                     "you may not read some directories in this tree: their managers "
                     "must revoke the access there");
    if (rc == 0 && self->n == 0)
        return fail (err, DFS_ENOENT, "%s",
                     self->link ? "no such download link"
                                : "this path has no bucket policy, public ACL or "
                                  "download link of its own");
    return rc == DFS_EVERSION && self->n > 0 && scope == DFS_SCOPE_PATH ? 0 : rc;
}
