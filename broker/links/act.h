/* SPDX-License-Identifier: MPL-2.0 */
/* Executes the actions that the core has decided, such as sending orders and proposing
 * log entries. The actions arrive by mail from the storage thread, and the reactor
 * thread executes them in order. */
#ifndef BROKER_LINKS_ACT_H
#define BROKER_LINKS_ACT_H

#include "broker/links/context.h"

void act_run (links_t *self, const mail_actions_t *mail);

/* Each of these functions executes one type of action. */
typedef void (act_f) (links_t *self, const action_t *action);
act_f act_placed, act_durable, act_fetching, act_propose;

#endif
