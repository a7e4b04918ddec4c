/* SPDX-License-Identifier: MPL-2.0 */
/* Short words for users and their rights, on a namespace of a test. */
#ifndef T_UNIT_BROKER_NAMESPACE_NS_USERS_H
#define T_UNIT_BROKER_NAMESPACE_NS_USERS_H

#include "t/unit/broker/namespace/ns_fixture.h"

#define set(msg, field, val) ((msg)->has_##field = 1, (msg)->field = (val))

enum { READ = 1, ADD, WRITE, MANAGE };

/* Each returns the code. USER 0 may do everything. */
int apply_as (ns_fixture_t *fx, uint32_t user, Dfs__Op *op);
/* In the one session of USER, who asks for PROGRAM (0: for themselves). */
int apply_for (ns_fixture_t *fx, uint32_t user, uint32_t program, Dfs__Op *op);
/* RIGHT 0: none. */
/* One that speaks for others. */
uint32_t add_gateway (ns_fixture_t *fx, const char *name);
int share (ns_fixture_t *fx, uint32_t user, const char *path, const char *who, int right);
int make_private (ns_fixture_t *fx, const char *path, bool closed);
int stat_as (ns_fixture_t *fx, uint32_t user, const char *path);
/* Returns the number of a new user. */
uint32_t add_user (ns_fixture_t *fx, const char *name);
uint32_t add_somebody (ns_fixture_t *fx, const char *name, bool admin);

#endif
