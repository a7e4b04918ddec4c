/* SPDX-License-Identifier: MPL-2.0 */
/* Uses the code of libdfs that copies files between clusters. */
#include "client/cli/transfer/copy_across.h"

#include <stdlib.h>

#include "client/cli/access/encryption.h"
#include "client/cli/util/error_path.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/error.h"
#include "common/memory.h"

void copy_across_add (copy_across_t *self, const char *from, const char *to)
{
    if (!self->items)
        self->items = memory_zalloc (REMOTE_COPY_MAX_FILES * sizeof *self->items);
    self->items[self->n++] = (remote_copy_item_t){.source = memory_strdup (from),
                                                  .dest = memory_strdup (to),
                                                  .exists = true,
                                                  .no_replace = self->no_replace};
    if (self->n == REMOTE_COPY_MAX_FILES)
        copy_across_flush (self);
}

void copy_across_flush (copy_across_t *self)
{
    read_window_t window;
    const remote_copy_options_t options = {
        .inherit_acls = true, .allow_plaintext = true, .window = &window};
    dfs_error_t err = {0};

    if (self->n == 0)
        return;
    read_window_init (&window);
    remote_copy_files (self->source, self->dfs, self->items, self->n, &options, &err);
    read_window_destroy (&window);
    for (const remote_copy_item_t *item = self->items; item < self->items + self->n;
         item++) {
        if (item->code < 0)
            tool_worst (self->status, error_path_report (self->dfs, item->source,
                                                         item->dest, &item->error));
        free ((char *)(uintptr_t)item->source);
        free ((char *)(uintptr_t)item->dest);
    }
    free (self->items);
    self->items = NULL;
    self->n = 0;
}

static int stop_listing (const char *path, const dfs_stat_t *st, void *arg)
{
    (void)path;
    (void)st;
    *(bool *)arg = true;
    return 1;
}

int copy_across_extra (dfs_t *dfs, const char *path, list_extra_t *extra,
                       dfs_error_t *err)
{
    dfs_stat_t st = {0};
    int code, rc = stat_with_extra (dfs, &path, 1, true, &st, extra, &code, err);

    dfs_stat_clear (&st);
    return rc;
}

int copy_across_is_key_root (dfs_t *dfs, const char *path, uint64_t id,
                             dfs_error_t *err)
{
    list_extra_t outer = {0};

    if (!id || !path[1])
        return id != 0;
    char *parent = path_above (path);
    const int rc = copy_across_extra (dfs, parent, &outer, err);
    free (parent);
    return rc < 0 ? rc : id != outer.key_id;
}

/* Returns 1 if the directory PATH, under the key ID, can no longer get another, else 0
 * or a negative code. */
static int is_key_fixed (dfs_t *dfs, const char *path, uint64_t id, dfs_error_t *err)
{
    const dfs_list_options_t options = {.brief = true};
    bool has_entries = false;
    int rc = dfs_list (dfs, path, &options, stop_listing, &has_entries, err);

    if (has_entries || rc == DFS_ENOENT)
        return has_entries;
    return rc < 0 ? rc : copy_across_is_key_root (dfs, path, id, err);
}

/* Sets the ID at ARG to 0 if this machine has a key with that ID. */
static int clear_if_held (const char *path, uint64_t id, uint32_t generation, void *arg)
{
    uint64_t *wanted = arg;

    (void)path;
    (void)generation;
    if (id == *wanted)
        *wanted = 0;
    return *wanted == 0;
}

/* Refuses a vault that this machine cannot read, before its copy gets a key. */
static int check_readable (dfs_t *dfs, const char *path, const dfs_key_info_t *key,
                           dfs_error_t *err)
{
    dfs_key_info_t now;

    if (key->kind != DFS_KEY_END_TO_END ||
        dfs_key_info (dfs, (dfs_at_t){0, path}, &now, NULL) < 0 || now.id != key->id ||
        now.available ||
        (dfs_vaults (dfs, clear_if_held, &now.id, NULL) == 0 && now.id == 0))
        return 0;
    return fail (err, DFS_ENOKEY,
                 "cannot copy the vault, because this machine does not have its "
                 "key: run 'dfs-client vault import -'");
}

bool copy_across_key_root (const copy_across_t *self, const char *from, const char *to,
                           uint32_t mode)
{
    dfs_key_info_t wanted, have;
    dfs_error_t err = {0};
    int status = 0, fixed = 0;

    if (remote_key_describe (self->source, from, &wanted, &err) < 0 ||
        check_readable (self->dfs, from, &wanted, &err) < 0)
        status = tool_fail (from, &err);
    else if (dfs_key_info (self->dfs, (dfs_at_t){0, to}, &have, &err) < 0 ||
             (fixed = is_key_fixed (self->dfs, to, have.id, &err)) < 0)
        status = tool_fail (to, &err);
    else if (have.kind == DFS_KEY_END_TO_END) /* a vault cannot contain another key */
        return true;
    else if (!fixed)
        status =
            encryption_mkdir (self->dfs, to,
                              &(dfs_encrypt_options_t){.kind = wanted.kind,
                                                       .mode = mode,
                                                       .parents = true,
                                                       .compress = wanted.compress});
    else if (have.kind != wanted.kind) {
        fail (&err, DFS_ENOKEY,
              "the source has its own %s key, but this directory cannot get one: copy "
              "to a new directory",
              encryption_kind_name (wanted.kind));
        status = tool_fail (to, &err);
    }
    tool_worst (self->status, status);
    return status == 0;
}

bool copy_across_protect (const copy_across_t *self, const char *to, bool is_private,
                          bool modes)
{
    dfs_rights_t rights = {0};
    dfs_error_t err = {0};

    if (!is_private && !modes)
        return true;
    int rc = dfs_rights (self->dfs, to, NULL, &rights, NULL, NULL, &err);
    if (rc == DFS_EELSEWHERE) /* no setting can be changed through a remote link */
        rc = 0;
    if (rc == 0 && is_private && !rights.is_private)
        rc = dfs_share_private (self->dfs, to, true, &err);
    if (rc == 0 && modes && !rights.modes_apply) {
        if (rights.admin)
            rc = dfs_enforce_modes (self->dfs, to, true, &err);
        else /* this user copies only the files that the modes let this user read */
            tool_error (to, "warning: modes are enforced only at the source, and only "
                            "an administrator can enforce them here");
    }
    if (rc < 0) {
        wrap (&err, "cannot make the directory %s, so its files are not copied",
              is_private ? "private" : "enforce modes");
        tool_worst (self->status, tool_fail (to, &err));
    }
    return rc == 0;
}
