/* SPDX-License-Identifier: MPL-2.0 */
/* Provides helpers that create users, grant permissions and act as a user in a test's
 * namespace. */
#ifndef T_UNIT_BROKER_NAMESPACE_NS_USERS_H
#define T_UNIT_BROKER_NAMESPACE_NS_USERS_H

#include "t/unit/broker/namespace/ns_fixture.h"

#define set(msg, field, val) ((msg)->has_##field = 1, (msg)->field = (val))

enum { READ = 1, ADD, WRITE, MANAGE };

/* Applies OP as USER, and returns the code, as do all functions here that return an
 * int. USER 0 has every permission. */
int apply_as (ns_fixture_t *fx, uint32_t user, Dfs__Op *op);
/* Applies OP in USER's session on behalf of PROGRAM, or of USER if PROGRAM is 0. */
int apply_for (ns_fixture_t *fx, uint32_t user, uint32_t program, Dfs__Op *op);
/* Adds a user who can act for other users, and returns its ID. */
uint32_t add_gateway (ns_fixture_t *fx, const char *name);
/* Grants RIGHT on PATH to WHO, as USER. RIGHT 0 revokes the permission. */
int share (ns_fixture_t *fx, uint32_t user, const char *path, const char *who,
           int right);
int make_private (ns_fixture_t *fx, const char *path, bool closed);
int stat_as (ns_fixture_t *fx, uint32_t user, const char *path);
/* Both add a user and return its ID. */
uint32_t add_user (ns_fixture_t *fx, const char *name);
uint32_t add_somebody (ns_fixture_t *fx, const char *name, bool admin);

#endif
