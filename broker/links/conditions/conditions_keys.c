/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the brokers that lack a key or a file, now or after their next start. */
#include "broker/links/conditions/conditions.h"
#include "broker/links/health/key_check.h"
#include "msgs/auth/node_files.h"

static void check_restart (const journal_member_t *m, condition_list_t *list)
{
    if (m->self)
        node_files_conditions (list, m->name);
    else if (m->connected && m->word.cannot_restart)
        condition_add (list, COND_RESTART_WOULD_FAIL, m->name,
                       "%s: a restart would fail (see recheck_failed in its log)",
                       m->name);
    else if (m->connected && m->word.recheck_stalled)
        condition_add (list, COND_RESTART_UNCHECKED, m->name, NODE_FILES_STALLED,
                       m->name);
}

static void check_master_keys (const links_t *links, const journal_stats_t *journal,
                               condition_list_t *list)
{
    bool served = links->bounds.encryption == ENCRYPTED_NOWHERE || !links->leads;
    dfs_error_t why;

    for (size_t i = 0; i < journal->n_members; i++) {
        const enum key_state state =
            key_check_state (links, &journal->members[i], &why);

        served |= state == KEY_STATE_STORED || state == KEY_STATE_IN_MEMORY;
    }
    for (size_t i = 0; i < journal->n_members; i++) {
        const journal_member_t *m = &journal->members[i];
        const enum key_state state = key_check_state (links, m, &why);

        if (state == KEY_STATE_IN_MEMORY)
            condition_add (list, COND_MASTER_KEY_IN_MEMORY, m->name, "%s: %s", m->name,
                           why.text);
        else if (state == KEY_STATE_MISSING && m->self)
            condition_add (
                list, served ? COND_MASTER_KEY_MISSING : COND_MASTER_KEY_UNAVAILABLE,
                served ? m->name : NULL,
                "broker %s cannot serve encrypted directories: %s", m->name, why.text);
        else if (state == KEY_STATE_MISSING && served)
            condition_add (
                list, COND_MASTER_KEY_MISSING, m->name,
                "broker %s lacks the master key (see master_key_missing in its log)",
                m->name);
    }
}

void conditions_keys (links_t *links, const mail_totals_t *mail,
                      Dfs__ClusterStatusReply *out, condition_list_t *list)
{
    const keys_in_force_t *keys = &links->bounds.keys;
    journal_stats_t journal;

    (void)mail;
    (void)out;
    journal_stats (links->journal, &journal);
    for (size_t i = 0; i < journal.n_members; i++)
        check_restart (&journal.members[i], list);
    check_master_keys (links, &journal, list);
    if (keys->rewrapping || keys->next)
        condition_add (list, COND_KEY_ROTATION_UNFINISHED, NULL,
                       "a rotation of the master key is not finished: keep the old "
                       "keys, and run 'dfs-client admin encryption %s' again",
                       !keys->master                         ? "init"
                       : keys->rewrapping && !keys->previous ? "recover"
                                                             : "rotate");
}
