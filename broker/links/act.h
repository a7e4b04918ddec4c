/* SPDX-License-Identifier: MPL-2.0 */
/* Carries out what the core wants. Reactor thread. */
#ifndef BROKER_LINKS_ACT_H
#define BROKER_LINKS_ACT_H

#include "broker/links/context.h"

void act_run (links_t *self, const mail_actions_t *mail);

/* One kind of action each. */
typedef void (act_f) (links_t *self, const action_t *action);
act_f act_placed, act_durable, act_fetching, act_propose;

#endif
