/* SPDX-License-Identifier: MPL-2.0 */
/* Several deleted directories can have the same path, so a revocation names the inode.
 */
#include "client/cli/access/share_deleted.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/access/losses.h"
#include "client/lib/internal.h"
#include "client/tool/output.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "msgs/features.h"
#include "msgs/message.h"

enum { SYMLINKS_MAX = 40 };

/* Sets *OUT to PATH without symbolic links. A missing name stays as it is. The caller
 * frees *OUT in any case. */
static int resolve (dfs_t *dfs, const char *path, char **out, dfs_error_t *err)
{
    char *text = memory_strdup (path), *rest = text;
    int rc = 0, links = 0;

    *out = memory_strdup ("/");
    for (const char *name; rc == 0 && (name = strsep (&rest, "/"));) {
        dfs_stat_t st = {0};

        if (!*name || strcmp (name, ".") == 0)
            continue;
        char *next = strcmp (name, "..") == 0
                         ? path_above (*out)
                         : memory_printf ("%s/%s", (*out)[1] ? *out : "", name);
        rc = dfs_stat (dfs, next, false, &st, err);
        if (rc == DFS_ENOENT || rc == DFS_ENOTDIR || rc == DFS_ELOOP)
            rc = 0;
        if (st.target && links++ < SYMLINKS_MAX) {
            free (next);
            next = memory_strdup (*st.target == '/' ? "/" : *out);
            rest = memory_printf ("%s/%s", st.target, rest ? rest : "");
            free (text);
            text = rest;
        }
        free (*out);
        *out = next;
        dfs_stat_clear (&st);
    }
    free (text);
    return rc;
}

/* TOP also counts literally, because a link may have replaced a deleted directory. */
static int visit (const Dfs__DeletedShares *dir, const char *top, const char *real,
                  deleted_share_f *each, void *arg)
{
    const bool unknown = dir->path.len && dir->path.data[0] != '/';
    char *path = memory_printf ("%s%.*s", unknown ? "/" : "", (int)dir->path.len,
                                dir->path.len ? (const char *)dir->path.data : "");
    const bool listed =
        unknown || path_is_within (path, top) || path_is_within (path, real);
    const bool at_top = strcmp (path, top) == 0 || strcmp (path, real) == 0;
    int rc = 0;

    for (size_t i = 0; rc == 0 && listed && i < dir->n_rows; i++) {
        const Dfs__RightsRow *row = dir->rows[i];
        const dfs_grant_t grant = {.who = row->who,
                                   .right = (enum dfs_right)row->right,
                                   .by = row->by ? row->by : "",
                                   .time_ns = row->time_ns};
        rc = each (&(deleted_share_t){dir->inode, path, at_top, grant}, arg);
    }
    free (path);
    return rc;
}

int share_deleted_list (dfs_t *dfs, const char *top, const char *who,
                        deleted_share_f *each, void *arg, dfs_error_t *err)
{
    Dfs__Rights *request = MESSAGE (Rights, rights, .path = BYTES ("/"),
                                    .who = message_text (who), WITH (deleted_after, 0));
    char *real = NULL;
    int rc = 0;

    do {
        SCOPED Dfs__RightsReply *page = NULL;

        rc = client_ask (dfs, request, &page, err);
        if (rc == 0 && page->n_deleted && !real)
            rc = resolve (dfs, top, &real, err);
        for (size_t i = 0; rc == 0 && i < page->n_deleted; i++)
            rc = visit (page->deleted[i], top, real, each, arg);
        request->deleted_after = rc == 0 ? page->deleted_next : 0;
    } while (request->deleted_after);
    free (real);
    return rc == DFS_EPERM ? 0 : rc; /* an older broker checks the permission on / */
}

typedef struct revocation {
    dfs_t *dfs;
    const char *path;
    char **names, *who;
    bool dry_run;
    int found;
    char *example; /* of the shares that remain for WHO */
    size_t remaining;
    dfs_error_t *err;
} revocation_t;

static int revoke_share (const deleted_share_t *share, void *arg)
{
    revocation_t *self = arg;
    const char *holder = share->grant.who,
               *right = permission_names[share->grant.right];
    const bool here = share->at_top;
    bool named = false;

    self->found += here;
    for (char **name = self->names; here && *name; name++)
        named |= strcmp (*name, holder) == 0;
    if (!named || !client_has_level (self->dfs, FEATURE_DELETED_SHARES)) {
        if (self->remaining++ == 0)
            self->example = memory_printf ("%s has %s permission on %s", holder, right,
                                           share->path);
        return 0;
    }
    if (strcmp (holder, self->who) != 0) /* it has its own turn */
        return 0;
    if (self->dry_run) {
        losses_of_deleted (holder, share->path, right);
        return 0;
    }
    return client_change (self->dfs,
                          OP (share, .path = BYTES (share->path), .who = self->who,
                              WITH (deleted, share->inode)),
                          self->err);
}

static void warn_of_remaining (const revocation_t *self)
{
    char *example = tool_shown (self->example);

    tool_error (self->path,
                "warning: shares of deleted directories still open their history to %s "
                "(%zu): %s; %s",
                self->who, self->remaining, example,
                client_has_level (self->dfs, FEATURE_DELETED_SHARES)
                    ? "'dfs-client share --all' lists them"
                    : "to revoke them, first run 'dfs-client admin upgrade'");
    free (example);
}

int share_deleted_revoke (dfs_t *dfs, const char *path, char **names, bool dry_run,
                          dfs_error_t *err)
{
    revocation_t self = {
        .dfs = dfs, .path = path, .names = names, .dry_run = dry_run, .err = err};
    int rc = 0;

    for (char **name = names; *name; name++) /* the listing reports an unknown name */
        user_names_respell (dfs, *name, MATCH_ANY, &(dfs_error_t){0});
    for (; rc == 0 && (self.who = *names); names++) {
        self.remaining = 0;
        rc = share_deleted_list (dfs, path, self.who, revoke_share, &self, err);
        if (self.remaining) {
            warn_of_remaining (&self);
            free (self.example);
        }
    }
    return rc < 0 ? rc : self.found;
}
