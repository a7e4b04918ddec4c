/* SPDX-License-Identifier: MPL-2.0 */
/* Provides the fake libdfs with stubs for mirrors, remote links and remote users. The
 * fake has only one cluster, so every call that needs a second one fails. */
#include "client/cli/import/command.h"
#include "client/lib/access/invitation.h"
#include "client/lib/internal.h"
#include "client/lib/route/routes.h"
#include "client/link/apply.h"
#include "client/link/check.h"
#include "client/link/content_compare.h"
#include "client/link/merge.h"
#include "client/link/remote_users.h"
#include "common/error.h"

int link_compare (const link_tree_t *from, const link_tree_t *to, link_plan_t *plan,
                  dfs_error_t *err)
{
    (void)from;
    (void)to;
    *plan = (link_plan_t){0};
    return fail (err, DFS_EUNAVAIL, "there is one cluster");
}

int link_compare_in (const link_tree_t *from, const link_tree_t *to,
                     const link_scope_t *scope, link_plan_t *plan, dfs_error_t *err)
{
    (void)scope;
    return link_compare (from, to, plan, err);
}

int link_apply (const link_tree_t *from, const link_tree_t *to, const link_plan_t *plan,
                const link_apply_options_t *options, link_progress_t *done,
                dfs_error_t *err)
{
    (void)from;
    (void)to;
    (void)plan;
    (void)options;
    *done = (link_progress_t){0};
    return fail (err, DFS_EUNAVAIL, "there is one cluster");
}

int link_check (const link_tree_t *from, const link_tree_t *to, link_differs_f *differs,
                void *arg, link_check_result_t *checked, dfs_error_t *err)
{
    (void)from;
    (void)to;
    (void)differs;
    (void)arg;
    *checked = (link_check_result_t){0};
    return fail (err, DFS_EUNAVAIL, "there is one cluster");
}

int link_count_extra_versions (const link_tree_t *from, const link_tree_t *to,
                               uint64_t *count, dfs_error_t *err)
{
    (void)from;
    (void)to;
    *count = 0;
    return fail (err, DFS_EUNAVAIL, "there is one cluster");
}

int link_buckets_narrow_merge (link_buckets_t *self, link_plan_t *plan,
                               dfs_error_t *err)
{
    (void)self;
    (void)plan;
    return fail (err, DFS_EUNAVAIL, "there is one cluster");
}

bool remote_buckets_supported (dfs_t *dfs)
{
    (void)dfs;
    return false;
}

int link_compare_content (const link_tree_t *from, const link_tree_t *to,
                          link_plan_t *plan, dfs_error_t *err)
{
    (void)from;
    (void)to;
    (void)plan;
    return fail (err, DFS_EUNAVAIL, "there is one cluster");
}

void link_merge_narrow (const link_plan_t *mine, link_plan_t *theirs)
{
    (void)mine;
    (void)theirs;
}

int remote_path_set_primary (dfs_t *dfs, const char *path, const char *home,
                             dfs_error_t *err)
{
    (void)dfs;
    (void)path;
    (void)home;
    (void)err;
    return 0;
}

int dfs_lock (dfs_t *dfs, uint64_t inode, dfs_lock_t *lock, bool wait, bool test,
              dfs_error_t *err)
{
    (void)dfs;
    (void)inode;
    (void)lock;
    (void)wait;
    (void)test;
    (void)err;
    return 0;
}

void link_merge (const link_names_t *base, const link_plan_t *mine,
                 const link_plan_t *theirs, const char *from, link_plan_t *out)
{
    (void)base;
    (void)mine;
    (void)theirs;
    (void)from;
    *out = (link_plan_t){0};
}

int link_names_load (const link_tree_t *tree, link_names_t *names, dfs_error_t *err)
{
    (void)tree;
    *names = (link_names_t){0};
    return fail (err, DFS_EUNAVAIL, "there is one cluster");
}

void link_names_clear (link_names_t *names)
{
    (void)names;
}

int remote_path_link (dfs_t *dfs, const char *path, const char *there, dfs_error_t *err)
{
    (void)dfs;
    (void)path;
    (void)there;
    return fail (err, DFS_EUNAVAIL, "there is one cluster");
}

int remote_users_sync (dfs_t *here, const char *config, const char *cluster, size_t *n,
                       dfs_error_t *err)
{
    (void)here;
    (void)config;
    (void)cluster;
    *n = 0;
    return fail (err, DFS_EUNAVAIL, "there is one cluster");
}

int remote_users_remove_all (dfs_t *here, const char *cluster, dfs_error_t *err)
{
    (void)here;
    (void)cluster;
    (void)err;
    return 0;
}

char *remote_user_invitation (const dfs_t *dfs, const char *cluster, dfs_error_t *err)
{
    (void)dfs;
    (void)cluster;
    fail (err, DFS_EUNAVAIL, "there is one cluster");
    return NULL;
}

int join_as_remote_user (const Dfs__Invitation *card, const char *config,
                         const char *user, const keypair_t *pair, char **name,
                         dfs_error_t *err)
{
    (void)card;
    (void)config;
    (void)user;
    (void)pair;
    *name = NULL;
    return fail (err, DFS_EUNAVAIL, "there is one cluster");
}

void route_set_mirror_hooks (dfs_t *dfs, const route_mirror_hooks_t *trees)
{
    (void)dfs;
    (void)trees;
}

int dfs_where (dfs_t *dfs, const char *path, char **cluster, char **there,
               dfs_error_t *err)
{
    (void)dfs;
    (void)path;
    (void)err;
    *cluster = *there = NULL;
    return 0;
}

const char *client_user (const dfs_t *dfs)
{
    (void)dfs;
    return "admin";
}

int dfs_at_chown (dfs_t *dfs, dfs_at_t at, const char *owner, dfs_error_t *err)
{
    (void)dfs;
    (void)at;
    (void)owner;
    return fail (err, DFS_EVERSION, "the fake has one user");
}

int dfs_at_setattr (dfs_t *dfs, dfs_at_t at, const dfs_attr_t *attr, int fields,
                    dfs_attr_t *after, dfs_error_t *err)
{
    (void)dfs;
    (void)at;
    (void)attr;
    (void)fields;
    (void)after;
    return fail (err, DFS_EVERSION, "the fake has one user");
}

int dfs_program_set (dfs_t *dfs, const char *name, const char *owner,
                     uint64_t expires_ns, dfs_error_t *err)
{
    (void)dfs;
    (void)name;
    (void)owner;
    (void)expires_ns;
    return fail (err, DFS_EVERSION, "the fake has one user");
}

int dfs_program_invite (dfs_t *dfs, const char *name,
                        const dfs_program_options_t *options, char **invitation,
                        dfs_error_t *err)
{
    (void)dfs;
    (void)name;
    (void)options;
    (void)invitation;
    return fail (err, DFS_EVERSION, "the fake has one user");
}

bool client_lists_settings (dfs_t *dfs)
{
    (void)dfs;
    return false;
}

void dfs_confine (dfs_t *dfs)
{
    (void)dfs;
}

int dfs_program_expiries (dfs_t *dfs,
                          int (*each) (uint32_t id, uint64_t expires_ns, void *arg),
                          void *arg, dfs_error_t *err)
{
    (void)dfs;
    (void)each;
    (void)arg;
    (void)err;
    return 0;
}

/* An import needs an S3 server, so t/5290-import.t tests it. */
int import_run (const import_args_t *args)
{
    (void)args;
    return 1;
}
