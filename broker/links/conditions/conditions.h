/* SPDX-License-Identifier: MPL-2.0 */
/* Builds this broker's list of health conditions, on the reactor thread. Each subject
 * has a function that adds the faults that it finds now. This module remembers when
 * each fault began, and lists those that have lasted for their delay. */
#ifndef BROKER_LINKS_CONDITIONS_CONDITIONS_H
#define BROKER_LINKS_CONDITIONS_CONDITIONS_H

#include "broker/links/context.h"
#include "msgs/health/condition.h"

/* Adds the conditions and the overall state to OUT, which is otherwise complete. Paths
 * appear only with SHOW_PATHS. Call this function at least once a second. */
void conditions_fill_status (links_t *links, const mail_totals_t *mail, bool show_paths,
                             Dfs__ClusterStatusReply *out);
/* Returns true if a fault is present, but has not lasted for its delay yet. */
bool conditions_pending (const links_t *links);

typedef void (conditions_subject_f) (links_t *links, const mail_totals_t *mail,
                                     Dfs__ClusterStatusReply *out,
                                     condition_list_t *list);
conditions_subject_f conditions_brokers;
conditions_subject_f conditions_disks;
conditions_subject_f conditions_hosts;
conditions_subject_f conditions_keys;
conditions_subject_f conditions_maintenance;
conditions_subject_f conditions_network;

/* Records whether a file or directory has the policy that MAIL has asked about. */
void conditions_policy_use_done (links_t *links, const mail_totals_t *mail);
void conditions_events (links_t *links, condition_list_t *list);
/* Takes over JOB, which is links->queue_scan, from the storage thread. */
void conditions_events_done (links_t *links, job_t *job);

/* Marks the muted conditions in LIST, and adds the current mutes to OUT. */
void conditions_apply_mutes (links_t *links, const condition_list_t *list,
                             bool show_paths, Dfs__ClusterStatusReply *out);

#endif
