/* SPDX-License-Identifier: MPL-2.0 */
/* Finds the faults of disks in the overall state that each worker reports. */
#include <string.h>

#include "broker/links/conditions/conditions.h"

void conditions_disks (links_t *links, const mail_totals_t *mail,
                       Dfs__ClusterStatusReply *out, condition_list_t *list)
{
    (void)links;
    (void)out;
    for (size_t i = 0; i < mail->n_workers; i++) {
        const core_worker_status_t *w = &mail->workers[i];
        const char *name = w->member.name;
        const enum condition_code code = w->condition == CONDITION_FULL ? COND_DISK_FULL
                                         : w->condition == CONDITION_READ_ONLY
                                             ? COND_DISK_READ_ONLY
                                             : COND_DISK_FAILING;

        if (w->state == WORKER_DEAD)
            continue;
        if (w->beat.trouble[0])
            condition_add (list, code, name, "%s: %s", name, w->beat.trouble);
        else if (w->condition != CONDITION_OK)
            condition_add (list, code, name, "the disk of worker %s is %s", name,
                           worker_condition_name (w->condition));
    }
}
