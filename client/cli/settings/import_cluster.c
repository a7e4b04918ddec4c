/* SPDX-License-Identifier: MPL-2.0 */
/* Imports the settings that belong to no path: policies, users, groups and limits. */
#include <stdio.h>
#include <string.h>

#include "client/cli/history/retention.h"
#include "client/cli/settings/job.h"
#include "client/cli/util/status_query.h"
#include "msgs/auth/user_name.h"
#include "msgs/check.h"
#include "msgs/frames/stripe.h"
#include "msgs/rate_limit.h"

/* --- policies --- */

static void check_policy (settings_job_t *self, const Dfs__Doc__Policy *policy,
                          const Dfs__Doc__Policy *now)
{
    const Dfs__PolicyStorage *storage = policy->storage;
    const Dfs__Doc__Retention *retention = policy->retention;
    const char *base = policy->variant_of ? policy->variant_of : "";
    const Dfs__Doc__Policy *listed = SETTINGS_FIND (self->wanted, policies, base);

    SETTINGS_TRY (self, check_text (policy->name, 63, "the name", &why));
    SETTINGS_NEED (self, policies, policy->variant_of);
    if (policy->min_replicas < 1 || policy->min_replicas > policy->replicas ||
        policy->replicas > REPLICAS_MAX)
        settings_fail (self, DFS_EINVAL, "expected 1 <= min_replicas <= replicas <= %d",
                       REPLICAS_MAX);
    if (policy->chunk_size < 4 * KIB || policy->chunk_size > 64 * MIB)
        settings_fail (self, DFS_EINVAL, "chunk_size must be from 4 KiB to 64 MiB");
    if (*base ? storage || retention || (listed && listed->variant_of) : !retention)
        settings_fail (self, DFS_EINVAL,
                       "a policy needs either its own retention and storage, or the "
                       "name of such a policy in variant_of");
    if (storage && (storage->data_shards || storage->parity_shards))
        SETTINGS_TRY (self, stripe_check_code (storage->data_shards,
                                               storage->parity_shards, &why));
    if (retention && retention->lock_ns > retention->history_ns)
        settings_fail (self, DFS_EINVAL, "lock_ns exceeds history_ns");
    if (now && strcmp (base, now->variant_of ? now->variant_of : "") != 0)
        settings_fail (self, DFS_ECONFLICT, "it exists with a different variant_of");
    else if (now && now->retention && retention &&
             now->retention->lock_ns > retention->lock_ns)
        settings_fail (self, DFS_ECONFLICT, "it exists with a longer history lock");
}

static bool is_assigned (const settings_job_t *self, const char *policy)
{
    for (size_t i = 0; i < self->wanted->n_directories; i++) {
        const char *name = self->wanted->directories[i]->policy;
        if (name && strcmp (name, policy) == 0)
            return true;
    }
    return false;
}

static void import_policy (settings_job_t *self, Dfs__Doc__Policy policy,
                           size_t workers)
{
    const Dfs__Doc__Policy *now = SETTINGS_FIND (self->now, policies, policy.name);

    settings_enter (self, "policy ", policy.name);
    /* The administrator can replace a policy that is too large, but creates no variant.
     */
    const bool replaced = now && policy.min_replicas > workers;
    check_policy (self, &policy, replaced && policy.variant_of ? NULL : now);
    if (policy.min_replicas > workers && !now && is_assigned (self, policy.name))
        settings_fail (self, DFS_ENOREPLICAS,
                       "it needs %u workers, but the cluster has %zu: add workers, or "
                       "create a policy of this name with fewer replicas",
                       policy.min_replicas, workers);
    if (policy.replicas > workers && self->pass != PASS_CHECK)
        tool_error (NULL,
                    "%s: warning: the cluster has too few workers for %u replicas%s",
                    self->place, policy.replicas,
                    replaced ? ", so the current number stays" : "");
    if (replaced && policy.variant_of)
        return;
    if (replaced) {
        policy.replicas = now->replicas;
        policy.min_replicas = now->min_replicas;
    }
    if (now)
        policy.retention = now->retention; /* it follows after the files */
    if (!codec_differs (&policy, now))
        return;
    Dfs__Policy *request =
        MESSAGE (Policy, policy, .id = settings_policy_id (self, policy.name),
                 .name = policy.name, .replicas = policy.replicas,
                 .min_replicas = policy.min_replicas, .chunk_size = policy.chunk_size,
                 .storage = policy.storage,
                 .history_ns = policy.retention ? policy.retention->history_ns : 0);
    message_tell (request, variant_of, settings_policy_id (self, policy.variant_of));
    settings_change (self, now ? "change it" : "create it",
                     MESSAGE (Admin, admin,
                              .action = DFS__ADMIN_ACTION__ADMIN_POLICY_SET,
                              .policy = request));
}

void settings_import_policies (settings_job_t *self)
{
    size_t workers = 0;

    SETTINGS_TRY (self, status_count_workers (self->dfs, &workers, &why));
    for (int variants = 0; variants < 2; variants++) {
        for (size_t i = 0; i < self->wanted->n_policies; i++)
            if ((self->wanted->policies[i]->variant_of != NULL) == variants)
                import_policy (self, *self->wanted->policies[i], workers);
        if (self->pass == PASS_APPLY && self->changes > 0)
            settings_read_cluster (self); /* for the IDs of the new policies */
    }
}

/* Returns the schedule that the cluster has for the policy ID, or NULL. */
static const Dfs__PolicyKeep *current_schedule (const settings_job_t *self, uint32_t id)
{
    for (size_t i = 0; i < self->policies->n_policies; i++) {
        const Dfs__Policy *policy = self->policies->policies[i];
        if (policy->id == id)
            return policy->variant_of ? current_schedule (self, policy->variant_of)
                                      : policy->keep;
    }
    return NULL;
}

/* Compares the current schedule of FROM with the one that TO has after the import. */
static bool warn_of_fewer (settings_job_t *self, const char *subject, uint32_t from,
                           const char *to)
{
    const Dfs__Doc__Policy *wanted = SETTINGS_FIND (self->wanted, policies, to);
    const Dfs__PolicyKeep *keep[2] = {current_schedule (self, from)};
    uint32_t counts[2][5] = {0};

    if (wanted && wanted->variant_of)
        wanted = SETTINGS_FIND (self->wanted, policies, to = wanted->variant_of);
    keep[1] = wanted && wanted->retention && wanted->retention->keep
                  ? wanted->retention->keep
                  : current_schedule (self, settings_policy_id (self, to));
    for (int i = 0; i < 2; i++)
        if (keep[i])
            memcpy (counts[i],
                    (uint32_t[]){keep[i]->hourly, keep[i]->daily, keep[i]->weekly,
                                 keep[i]->monthly, keep[i]->yearly},
                    sizeof counts[i]);
    return self->pass != PASS_CHECK && !self->err.code &&
           retention_warn_of_fewer (self->place, subject, counts[0], counts[1]);
}

void settings_warn_of_schedule (settings_job_t *self, uint32_t from, const char *to)
{
    char subject[256];

    if (!self->warned)
        self->warned = map_new (0);
    snprintf (subject, sizeof subject,
              "this and other paths of policy %u get the policy %s, which keeps", from,
              to);
    if (!map_get (self->warned, from) && warn_of_fewer (self, subject, from, to))
        map_put (self->warned, from, self);
}

void settings_import_retention (settings_job_t *self)
{
    for (size_t i = 0; i < self->wanted->n_policies; i++) {
        const char *name = self->wanted->policies[i]->name;
        const Dfs__Doc__Retention *wanted = self->wanted->policies[i]->retention;
        const Dfs__Doc__Policy *now = SETTINGS_FIND (self->now, policies, name);
        settings_enter (self, "policy ", name);
        if (wanted)
            warn_of_fewer (self, "the imported schedule keeps",
                           settings_policy_id (self, name), name);
        if (wanted && !wanted->keep && now && now->retention)
            now->retention->keep = NULL; /* the cluster keeps its schedule */
        if (codec_differs (wanted, now ? now->retention : NULL))
            settings_change (self, "set the retention",
                             MESSAGE (OpPolicyPast, op_policy_past,
                                      .id = settings_policy_id (self, name),
                                      WITH (history_ns, wanted->history_ns),
                                      .keep = wanted->keep,
                                      WITH (history_max_ns, wanted->history_max_ns),
                                      WITH (lock_ns, wanted->lock_ns)));
    }
}

/* --- users and groups --- */

typedef const Dfs__Doc__Account account_t;

/* Calls EACH for all users, and then for all groups. NOW has no name if the cluster
 * lacks the account. */
static void each_account (settings_job_t *self,
                          void (*each) (settings_job_t *self, account_t *wanted,
                                        account_t *now, bool group))
{
    static account_t missing = DFS__DOC__ACCOUNT__INIT;
    const Dfs__Doc__Settings *all = self->wanted;

    for (size_t i = 0; !self->err.code && i < all->n_users + all->n_groups; i++) {
        const bool group = i >= all->n_users;
        account_t *wanted = group ? all->groups[i - all->n_users] : all->users[i];
        account_t *now = group ? SETTINGS_FIND (self->now, groups, wanted->name)
                               : SETTINGS_FIND (self->now, users, wanted->name);
        settings_enter (self, group ? "group " : "user ", wanted->name);
        each (self, wanted, now ? now : &missing, group);
    }
}

/* Returns the record of a local account, or an empty one if it is missing. */
static const Dfs__User *find_principal (settings_job_t *self, char *name, bool group)
{
    Dfs__User *user;

    for (size_t cursor = 0; (user = map_next (self->principals, &cursor));)
        if (!user->removed && !user->owner && strcmp (user->name, name) == 0)
            return user;
    return arena_dup (self->arena, MESSAGE (User, user, .name = name, .group = group),
                      sizeof *user);
}

static void check_unique_id (settings_job_t *self, account_t *wanted, bool group)
{
    const Dfs__Doc__Settings *all = self->wanted;

    for (size_t i = 0; i < (group ? all->n_groups : all->n_users); i++) {
        account_t *other = group ? all->groups[i] : all->users[i];
        if ((group ? wanted->has_gid && other->has_gid && wanted->gid == other->gid
                   : wanted->uid && wanted->uid == other->uid) &&
            strcmp (wanted->name, other->name) != 0)
            settings_fail (self, DFS_ECONFLICT, "%s has the same %s", other->name,
                           group ? "GID" : "UID");
    }
}

static void check_account (settings_job_t *self, account_t *wanted, account_t *now,
                           bool group)
{
    bool taken = group && SETTINGS_FIND (self->wanted, users, wanted->name);
    const Dfs__User *other;

    for (size_t i = 0; i < wanted->n_members; i++)
        SETTINGS_NEED (self, users, wanted->members[i]);
    if (wanted->blocked && !(wanted->external && wanted->disabled))
        settings_fail (self, DFS_EINVAL,
                       "only a disabled external user can be blocked");
    if (wanted->external) {
        if (wanted->admin || wanted->origin ||
            (group ? wanted->disabled || wanted->has_uid || wanted->quota
                   : wanted->n_members > 0))
            settings_fail (self, DFS_EINVAL,
                           "it has a setting that an external %s cannot have",
                           group ? "group" : "user");
        return;
    }
    const enum user_name_kind kind =
        wanted->origin ? USER_NAME_REMOTE : USER_NAME_LOCAL;
    if (!now->name)
        SETTINGS_TRY (self, user_name_check (wanted->name, kind, &why));
    for (size_t cursor = 0;
         !now->name && (other = map_next (self->principals, &cursor));)
        taken |= !other->removed && !other->owner &&
                 (other->external ? user_name_equal (other->name, wanted->name)
                                  : !(group && other->group) &&
                                        strcmp (other->name, wanted->name) == 0);
    if (taken)
        settings_fail (self, DFS_ECONFLICT, "another kind of account has this name");
    if (group != (wanted->n_members > 0))
        settings_fail (self, DFS_EINVAL, "a group needs members, and a user has none");
    if (group ? wanted->admin || wanted->disabled || wanted->has_uid || wanted->quota
              : wanted->admin && wanted->origin)
        settings_fail (self, DFS_EINVAL,
                       "it has a setting that only local users can have");
    if (now->name &&
        (now->admin != wanted->admin || now->origin != wanted->origin || now->external))
        settings_fail (self, DFS_ECONFLICT, "it exists with another role or origin");
    if ((wanted->has_uid && now->has_uid && wanted->uid != now->uid) ||
        (wanted->has_gid && now->has_gid && wanted->gid != now->gid))
        settings_fail (self, DFS_ECONFLICT, "it exists with another UID or GID");
    check_unique_id (self, wanted, group);
    if ((group ? wanted->has_gid && !now->has_gid : wanted->uid && !now->has_uid) &&
        (other =
             settings_number_holder (self, find_principal (self, wanted->name, group),
                                     group ? wanted->gid : wanted->uid)))
        settings_fail (self, DFS_ECONFLICT, "%s has or had the same %s", other->name,
                       group ? "GID" : "UID");
}

/* Adds or removes the members of GROUP that EXCEPT lacks. Both lists are sorted. */
static void edit_members (settings_job_t *self, account_t *group, account_t *except,
                          bool remove)
{
    Dfs__OpGroupEdit *edit = MESSAGE (OpGroupEdit, op_group_edit, .name = group->name,
                                      WITH (remove, remove));

    for (size_t i = 0, k = 0; i < group->n_members; i++) {
        while (k < except->n_members &&
               strcmp (except->members[k], group->members[i]) < 0)
            k++;
        if (k == except->n_members ||
            strcmp (except->members[k], group->members[i]) != 0)
            message_add (self->arena, edit, members, group->members[i]);
    }
    if (edit->n_members > 0)
        settings_change (self, remove ? "remove members" : "add members", edit);
}

static void import_account (settings_job_t *self, account_t *wanted, account_t *now,
                            bool group)
{
    /* The name of a skipped account could stand for another person. */
    if (wanted->external || (group && self->skipped))
        return;
    if (group && wanted->origin && !now->name)
        settings_change (
            self, "create it",
            MESSAGE (OpCredentials, op_credentials, .members = wanted->members,
                     .n_members = wanted->n_members,
                     .principal =
                         MESSAGE (User, user, .name = wanted->name, WITH (group, true),
                                  WITH (origin, wanted->origin))));
    else if (group)
        edit_members (self, wanted, now, false);
    else if (!now->name)
        settings_change (self, wanted->admin ? "create an administrator" : "create it",
                         wanted->origin
                             ? EDIT_USER (wanted, GUEST, WITH (origin, wanted->origin))
                             : EDIT_USER (wanted, ADD, WITH (admin, wanted->admin)));
    if (wanted->disabled && !now->disabled)
        settings_change (self, "disable it", EDIT_USER (wanted, DISABLE, ));
    account_t *uid = wanted->has_uid ? wanted : now,
              *gid = wanted->has_gid ? wanted : now;
    if (uid->has_uid != now->has_uid || gid->has_gid != now->has_gid)
        settings_change (self, "map its IDs",
                         EDIT_USER (wanted, MAP, .has_uid = uid->has_uid,
                                    .uid = uid->uid, .has_gid = gid->has_gid,
                                    .gid = gid->gid));
}

static void remove_members (settings_job_t *self, account_t *wanted, account_t *now,
                            bool group)
{
    if (group && !wanted->external)
        edit_members (self, now, wanted, true);
}

static settings_external_t *wrap_account (settings_job_t *self, account_t *account,
                                          bool group)
{
    const settings_external_t external = {.wanted = (void *)(uintptr_t)account,
                                          .group = group};

    return arena_dup (self->arena, &external, sizeof external);
}

static void list_external (settings_job_t *self, account_t *wanted, account_t *now,
                           bool group)
{
    (void)now;
    if (!wanted->external)
        return;
    settings_external_t *external =
        message_add (self->arena, self, externals, wrap_account (self, wanted, group));
    for (size_t i = 0; i < wanted->n_members; i++) {
        account_t *member = SETTINGS_FIND (self->wanted, users, wanted->members[i]);
        if (!member)
            member = SETTINGS_FIND (self->now, users, wanted->members[i]);
        message_add (self->arena, external, members,
                     wrap_account (self, member, false));
    }
}

/* Local and external groups can both have members of either kind. A member who moves
 * between two groups must not lose access meanwhile, because that revokes links. */
void settings_import_accounts (settings_job_t *self)
{
    if (self->pass == PASS_CHECK) {
        each_account (self, check_account);
        each_account (self, list_external);
        return;
    }
    settings_name_externals (self);
    const bool edits_groups = !self->skipped;
    each_account (self, import_account);
    settings_admit_externals (self);
    if (edits_groups)
        each_account (self, remove_members);
    settings_report_skipped (self);
}

/* --- limits --- */

static void set_rate_limit (settings_job_t *self, char *name, Dfs__RateLimit limit)
{
    if ((limit.read_bytes && limit.read_bytes < RATE_BYTES_MIN) ||
        (limit.write_bytes && limit.write_bytes < RATE_BYTES_MIN))
        settings_fail (self, DFS_EINVAL, "a rate must be at least %d bytes",
                       RATE_BYTES_MIN);
    limit.has_read_bytes = limit.has_write_bytes = limit.has_ops = limit.has_priority =
        true;
    settings_change (self, "set the rate limit",
                     MESSAGE (OpLimitSet, op_limit_set, .name = name, .limit = &limit));
}

static void limit_account (settings_job_t *self, account_t *wanted, account_t *now,
                           bool group)
{
    if (!group && codec_differs (wanted->quota, now->quota))
        settings_change (self, "set the quota",
                         MESSAGE (OpQuotaSet, op_quota_set, .path = BYTES ("/"),
                                  .who = wanted->name,
                                  WITH (bytes, wanted->quota->bytes),
                                  WITH (files, wanted->quota->files)));
    if (codec_differs (wanted->rate_limit, now->rate_limit))
        set_rate_limit (self, wanted->name, *wanted->rate_limit);
}

void settings_import_limits (settings_job_t *self)
{
    const Dfs__Doc__Links *links = self->wanted->links;

    each_account (self, limit_account);
    if (!codec_differs (links, self->now->links))
        return;
    settings_enter (self, "links", "");
    if (links->who)
        settings_need_holder (self, links->who);
    if (links->lifetime_ns == 0 || links->lifetime_ns > 365 * SEC * 24 * 3600)
        settings_fail (self, DFS_EINVAL,
                       "lifetime_ns must be positive, and at most a year");
    settings_change (
        self, "set the limits",
        MESSAGE (
            OpLimitSet, op_limit_set, .name = links->who ? links->who : (char[]){""},
            .limit = message_new (self->arena, rate_limit),
            .links = MESSAGE (LinkLimits, link_limits, WITH (forbidden, !links->who),
                              WITH (lifetime_ns, links->lifetime_ns))));
}

/* The import of the credentials has already named the keys that are missing. */
void settings_import_key_limits (settings_job_t *self)
{
    const Dfs__User *key;

    for (size_t i = 0; self->pass == PASS_CHECK && i < self->wanted->n_key_limits;
         i++) {
        const Dfs__Doc__KeyLimit *wanted = self->wanted->key_limits[i];
        settings_enter (self, "key ", wanted->name);
        set_rate_limit (self, wanted->name, *wanted->rate_limit);
    }
    for (size_t cursor = 0; (key = map_next (self->principals, &cursor));) {
        const Dfs__Doc__KeyLimit *wanted =
            SETTINGS_FIND (self->wanted, key_limits, settings_key_name (self, key));
        settings_enter (self, "key ", key->name);
        if (wanted && !key->removed && codec_differs (wanted->rate_limit, key->limit))
            set_rate_limit (self, key->name, *wanted->rate_limit);
    }
}

/* --- file servers --- */

/* A server that the cluster already watches keeps its key, which may be newer. */
void settings_import_file_servers (settings_job_t *self)
{
    for (size_t i = 0; i < self->wanted->n_file_servers; i++) {
        const Dfs__Doc__FileServer *wanted = self->wanted->file_servers[i];
        Dfs__OpFileServer *request =
            MESSAGE (OpFileServer, op_file_server, .name = wanted->name);
        const Dfs__User *key;

        if (SETTINGS_FIND (self->now, file_servers, wanted->name))
            continue;
        settings_enter (self, "file server ", wanted->name);
        for (size_t cursor = 0; (key = map_next (self->principals, &cursor));)
            if (!key->removed && (key->mount || key->admin) &&
                strcmp (settings_key_name (self, key), wanted->key) == 0)
                request->user = key->id;
        if (request->user || self->pass != PASS_APPLY)
            settings_change (self, "watch it", request);
        else
            tool_error (NULL,
                        "%s: warning: its key is missing, so run 'dfs-client admin "
                        "file-server add' when it is mounted again",
                        self->place);
    }
}
