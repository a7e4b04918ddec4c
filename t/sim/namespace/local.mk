# SPDX-License-Identifier: MPL-2.0
UNIT_TESTS += t/sim/namespace/level_sim
t_sim_namespace_level_sim_SOURCES = t/sim/namespace/level_sim.c \
	t/unit/broker/namespace/ns_level_rows.c t/unit/broker/namespace/ns_random_ops.c \
	t/unit/broker/namespace/ns_random_ops.h $(ns_fixture)
t_sim_namespace_level_sim_LDADD = $(ns_libs)

EXTENDED_SIMULATIONS += t/sim/namespace/restore_sim
t_sim_namespace_restore_sim_SOURCES = t/sim/namespace/restore_sim.c \
	t/unit/broker/namespace/ns_rollback.c t/unit/broker/namespace/ns_rollback.h \
	t/unit/broker/namespace/ns_random_ops.c t/unit/broker/namespace/ns_random_ops.h \
	$(ns_fixture)
t_sim_namespace_restore_sim_LDADD = $(ns_libs)

# The history code is compiled again, so that bugs can be planted in it.
UNIT_TESTS += t/sim/namespace/history_sim
t_sim_namespace_history_sim_SOURCES = t/sim/namespace/history_sim.c \
	t/sim/namespace/history_model.c t/sim/namespace/history_model.h t/sim/core/reclaim_sim.h \
	t/sim/core/reclaim_cases.c t/sim/core/reclaim_storm.c $(sim_world) $(ns_fixture) \
	$(ns_plantable)
t_sim_namespace_history_sim_CPPFLAGS = $(AM_CPPFLAGS) -DNS_PLANT
t_sim_namespace_history_sim_LDADD = broker/libcore.a $(ns_libs)

EXTENDED_SIMULATIONS += t/sim/namespace/lock_sim
t_sim_namespace_lock_sim_SOURCES = t/sim/namespace/lock_sim.c $(lock_world) $(ns_plantable)
t_sim_namespace_lock_sim_CPPFLAGS = $(AM_CPPFLAGS) -DNS_PLANT
t_sim_namespace_lock_sim_LDADD = $(ns_libs)

UNIT_TESTS += t/sim/namespace/clock_sim
t_sim_namespace_clock_sim_SOURCES = t/sim/namespace/clock_sim.c $(ns_buckets)
t_sim_namespace_clock_sim_LDADD = $(broker_libs) $(ns_libs)
t_sim_namespace_clock_sim_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=namespace_confirmed \
	-Wl,--wrap=time_index_rewind

UNIT_TESTS += t/sim/namespace/expiry_sim
t_sim_namespace_expiry_sim_SOURCES = t/sim/namespace/expiry_sim.c \
	t/unit/broker/namespace/ns_versioning.c $(ns_fixture)
t_sim_namespace_expiry_sim_LDADD = $(ns_libs)

UNIT_TESTS += t/sim/namespace/version_sim
t_sim_namespace_version_sim_SOURCES = t/sim/namespace/version_sim.c \
	t/unit/broker/namespace/ns_versioning.c t/unit/broker/namespace/ns_versioning.h \
	$(ns_fixture)
t_sim_namespace_version_sim_LDADD = $(ns_libs)

UNIT_TESTS += t/sim/namespace/event_sim
t_sim_namespace_event_sim_SOURCES = t/sim/namespace/event_sim.c \
	t/unit/broker/namespace/ns_versioning.c t/unit/broker/namespace/ns_rollback.c \
	t/unit/broker/namespace/ns_users.c $(ns_fixture)
t_sim_namespace_event_sim_LDADD = $(ns_libs)
t_sim_namespace_event_sim_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=version_event \
	-Wl,--wrap=version_event_draft
