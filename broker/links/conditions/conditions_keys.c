/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the brokers that lack a key, now or after their next start. */
#include "broker/links/conditions/conditions.h"
#include "broker/links/health/key_check.h"
#include "broker/links/health/state_check.h"

void conditions_keys (links_t *links, const mail_totals_t *mail,
                      Dfs__ClusterStatusReply *out, condition_list_t *list)
{
    journal_stats_t journal;

    (void)mail;
    (void)out;
    journal_stats (links->journal, &journal);
    for (size_t i = 0; i < journal.n_members; i++) {
        const journal_member_t *m = &journal.members[i];
        const char *text;

        if ((text = key_check_broker_note (links, m)))
            condition_add (list, COND_MASTER_KEY_MISSING, m->name, "%s", text);
        if ((text = state_check_restart_note (links, m)))
            condition_add (list, COND_RESTART_WOULD_FAIL, m->name, "%s", text);
    }
    if (links->bounds.keys.rewrapping)
        condition_add (list, COND_KEY_ROTATION_UNFINISHED, NULL,
                       "a rotation of the master key is not finished: keep the old "
                       "keys, and run 'dfs-client admin encryption %s' again",
                       links->bounds.keys.previous ? "rotate" : "recover");
}
