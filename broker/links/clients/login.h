/* SPDX-License-Identifier: MPL-2.0 */
/* Who comes through a gateway. Somebody who logs in asks a broker for a link, opens it
 * at the gateway, and the gateway trades it for a token with which it speaks for them.
 * It can make neither itself. Reactor thread. */
#ifndef BROKER_LINKS_CLIENTS_LOGIN_H
#define BROKER_LINKS_CLIENTS_LOGIN_H

#include "broker/links/context.h"

/* Users.login: gives the link, or takes one and gives the token. */
link_handler_f login_request;
/* Whom GATEWAY speaks for in a session that began with Hello.as AS. Borrowed until the
 * next directory; NULL: for nobody. */
const Dfs__User *login_resolve_user (links_t *self, const Dfs__User *gateway, const char *as,
                            dfs_error_t *err);

#endif
