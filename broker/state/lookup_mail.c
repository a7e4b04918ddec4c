/* SPDX-License-Identifier: MPL-2.0 */
/* What the reactor asks the storage thread about the namespace as a whole. */
#include <string.h>

#include "broker/state/storage_private.h"
#include "common/log.h"

#define DIRECTORY_ARENA (64 * 1024 * 1024)

static void fill_rights (namespace_t *ns, mail_directory_t *mail)
{
    mail->rights_lost = namespace_rights_lost (ns);
    mail->reads_all = arena_need (mail->arena, mail->n_users);
    namespace_read_all (ns, mail->users, mail->n_users, mail->reads_all);
    mail->link_ended = arena_need (mail->arena, mail->n_users);
    for (size_t i = 0; i < mail->n_users; i++)
        mail->link_ended[i] = namespace_download_link_ended (ns, mail->users[i]);
}

static int fill_directory (namespace_t *ns, mail_directory_t *mail, dfs_error_t *err)
{
    namespace_identity (ns, mail->cluster_id, &mail->incarnation);
    int rc = namespace_seed (ns, mail->arena, &mail->seed, err);
    if (rc >= 0)
        rc = namespace_members (ns, mail->arena, &mail->members, &mail->n_members, err);
    if (rc >= 0)
        rc = namespace_users (ns, mail->arena, &mail->users, &mail->n_users, err);
    if (rc >= 0)
        fill_rights (ns, mail);
    if (rc >= 0)
        rc = namespace_policy (ns, 1, mail->arena, &mail->policy, err);
    if (rc >= 0)
        rc = namespace_policies (ns, mail->arena, &mail->policies, &mail->n_policies,
                                 err);
    return rc;
}

/* What removed workers had is known no longer: not to be counted among the copies that
 * are looked at. The rows themselves go bit by bit. */
static void forget_removed (tables_t *tables, const mail_directory_t *mail)
{
    for (size_t i = 0; i < mail->n_members; i++) {
        const Dfs__Member *member = mail->members[i];
        int rc = member->removed
                     ? locations_keep (tables->locations, member->id, NULL, 0, NULL)
                     : 0;

        if (rc < 0)
            return; /* the table is replaced */
    }
}

bounds_t lookup_bounds (const tables_t *tables)
{
    return (bounds_t){.inline_max = namespace_inline_max (tables->ns),
                      .quotas = namespace_has_quotas (tables->ns),
                      .leads = namespace_leads (tables->ns),
                      .encryption = namespace_encryption (tables->ns),
                      .keys = lookup_keys_in_force (tables)};
}

mail_directory_t *lookup_directory (tables_t *tables, uint64_t asked, dfs_error_t *err)
{
    mail_directory_t *mail = mail_new (MAIL_DIRECTORY, sizeof *mail);
    namespace_t *ns = tables->ns;

    mail->arena = arena_new (DIRECTORY_ARENA);
    mail->asked = asked;
    mail->seeded = namespace_seeded (ns);
    mail->level = namespace_level (ns);
    mail->index = namespace_applied (ns);
    mail->clock = namespace_clock (ns);
    mail->running_ns = namespace_running (ns, 0);
    mail->bounds = lookup_bounds (tables);
    if (mail->seeded && fill_directory (ns, mail, err) < 0) {
        wrap (err, "cannot read the list of cluster members");
        mail_free (&mail->head);
        return NULL;
    }
    forget_removed (tables, mail);
    return mail;
}

void lookup_totals (tables_t *tables, mail_totals_t *mail)
{
    namespace_totals (tables->ns, &mail->totals);
    mail->totals.free = namespace_free_chunks (tables->ns);
    mail->totals.reader_holds = namespace_reader_holds (tables->ns);
    namespace_reclaim_hold (tables->ns, &mail->hold);
    mail->applied = namespace_applied (tables->ns);
    mail->locations_fail = tables->locations_fail;
    mail->disks = locations_held (tables->locations, &mail->n_disks);
    core_status (tables->core, &mail->core);
    mail->workers = core_all_workers (tables->core, &mail->n_workers);
    if (mail->job)
        mail->n_quotas = namespace_quotas_used (tables->ns, mail->job->user,
                                                mail->quotas, TOTALS_QUOTAS);
    if (mail->worker)
        mail->code = core_may_remove (tables->core, mail->worker);
}

void lookup_chores (tables_t *tables, mail_chores_t *mail)
{
    mail->job = namespace_next_job (tables->ns, mail->now);
    mail->expiry = namespace_expiry_due (tables->ns, mail->now);
    mail->erased = mail->job ? 0 : namespace_erased (tables->ns);
    mail->running = namespace_running (tables->ns, mail->now);
    history_space_update (&mail->room, tables->ns, tables->locations, tables->core,
                          mail->now);
    mail->prune = namespace_prune_due (tables->ns, mail->prune_now, mail->room.down_to,
                                       &mail->at);
    if (mail->snapshots) {
        namespace_snapshot_ended (tables->ns, mail->now, mail->snapshot);
        namespace_boundary (tables->ns, mail->now, &mail->boundary);
    }
    mail->n_sessions =
        namespace_idle_sessions (tables->ns, mail->idle_before, &mail->idle_from,
                                 mail->sessions, CHORES_SESSIONS);
    mail->n_lockers = namespace_lockers (tables->ns, &mail->lock_at, mail->lockers,
                                         mail->serves, CHORES_SESSIONS);
}

void lookup_change (tables_t *tables, mail_change_t *mail)
{
    core_commit_t *commit = &mail->commit;
    dfs_error_t err;

    if (mail->entry.len) {
        commit->code =
            namespace_preview (tables->ns, mail->entry.data, mail->entry.len, &err);
        if (commit->code == DFS_OK)
            return;
        mail->refusal = arena_dup (mail->arena, err.text, strlen (err.text) + 1);
    }
    const bool refused = commit->code != DFS_OK;
    if (!refused)
        core_commit (tables->core, commit);
    if (!refused && commit->code != DFS_EMISSING)
        return;
    if (namespace_remembered (tables->ns, commit->session, mail->request, mail->arena,
                              &mail->result, &err) >= 0)
        return;
    log_error ("lookup_failed", "err=\"%s\"", err.text);
    commit->code = DFS_EAGAIN;
    commit->n_missing = 0;
}
