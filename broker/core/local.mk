# SPDX-License-Identifier: MPL-2.0
noinst_LIBRARIES += broker/libcore.a
core_sources = \
	broker/core/actions.c broker/core/actions.h broker/core/types.h broker/core/core.c broker/core/core.h \
	broker/core/proposals.c broker/core/proposals.h broker/core/event.h \
	broker/core/facts.h broker/core/internal_event.h broker/core/planted.h \
	broker/core/shape.c broker/core/shape.h broker/core/state.h broker/core/status.c \
	broker/core/conditions.c broker/core/conditions.h \
	broker/core/cluster/absence.c broker/core/cluster/space.c \
	broker/core/cluster/changes.c broker/core/cluster/changes.h broker/core/cluster/credit.c \
	broker/core/cluster/inflow.c broker/core/cluster/inflow.h \
	broker/core/cluster/credit.h broker/core/cluster/directory.c broker/core/cluster/domains.c \
	broker/core/cluster/domains.h broker/core/cluster/hello.c broker/core/cluster/liveness.c \
	broker/core/cluster/members.c broker/core/cluster/members.h \
	broker/core/cluster/members_location.c \
	broker/core/cluster/paths.c broker/core/cluster/paths.h \
	broker/core/cluster/members_private.h broker/core/cluster/placement.c \
	broker/core/cluster/placement.h broker/core/cluster/policies.c \
	broker/core/cluster/policies.h broker/core/cluster/sessions.c \
	broker/core/cluster/sessions.h broker/core/cluster/eligible.c \
	broker/core/chunks/balance.c broker/core/chunks/balance.h \
	broker/core/chunks/balance_choose.c broker/core/chunks/balance_private.h \
	broker/core/chunks/repair.c broker/core/chunks/repair.h broker/core/chunks/repair_orders.c \
	broker/core/chunks/repair_source.c broker/core/chunks/repair_private.h \
	broker/core/chunks/repair_status.c broker/core/chunks/repair_trim.c broker/core/chunks/chunks.c \
	broker/core/chunks/chunks.h broker/core/chunks/drops.c broker/core/chunks/drops.h \
	broker/core/chunks/health.c broker/core/chunks/health.h broker/core/chunks/reclaim.c \
	broker/core/chunks/reclaim.h broker/core/chunks/repair_hold.c \
	broker/core/chunks/reclaim_unknown.c broker/core/chunks/verify.c \
	broker/core/chunks/verify.h broker/core/chunks/walk.c broker/core/chunks/walk.h \
	broker/core/chunks/offload.c broker/core/chunks/offload.h \
	broker/core/chunks/convert.c broker/core/chunks/convert.h broker/core/chunks/health_stripe.c \
	broker/core/scan/backlog.c broker/core/scan/backlog.h broker/core/scan/damage.c \
	broker/core/scan/damage.h broker/core/scan/stripe_audit.c broker/core/scan/stripe_audit.h \
	broker/core/chunks/cold.c broker/core/chunks/cold.h \
	broker/core/chunks/gather_load.c broker/core/chunks/gather_load.h \
	broker/core/chunks/recode.c broker/core/chunks/recode.h broker/core/chunks/repair_check.c \
	broker/core/chunks/repair_stripe.c broker/core/cluster/placement_shards.c \
	broker/core/reads/route_stripe.c \
	broker/core/reads/route.c broker/core/reads/route.h broker/core/reads/route_steal.c \
	broker/core/uploads/commits.c broker/core/uploads/proofs.c broker/core/uploads/proofs.h broker/core/uploads/grants.c \
	broker/core/uploads/grants_late.c broker/core/uploads/grants_private.h \
	broker/core/uploads/place.c broker/core/uploads/uploads.c \
	broker/core/uploads/uploads.h broker/core/uploads/wait_queue.c
broker_libcore_a_SOURCES = $(core_sources)
core_libs = broker/libcore.a $(msgs_libs)

sim_groups = t/sim/core/groups.c t/sim/core/groups.h t/sim/core/planted_case.h
sim_world = $(sim_groups) \
	t/sim/core/world.c t/sim/core/world.h t/sim/core/world_private.h \
	t/sim/core/world_clients.c t/sim/core/world_reclaim.c t/sim/core/world_storage.c \
	t/sim/core/world_workers.c t/sim/core/world_workers.h t/sim/core/world_faults.c \
	t/sim/core/world_chunks.c t/sim/core/world_files.c t/sim/core/world_orders.c \
	t/sim/core/cases.c t/sim/core/cases.h
UNIT_TESTS += t/sim/core/put_sim
EXTENDED_SIMULATIONS += t/sim/core/repair_sim
t_sim_core_put_sim_SOURCES = t/sim/core/put_sim.c $(sim_world)
t_sim_core_put_sim_LDADD = $(core_libs) $(CMOCKA_LIBS)
t_sim_core_repair_sim_SOURCES = t/sim/core/repair_sim.c $(sim_world)
t_sim_core_repair_sim_LDADD = $(core_libs) $(CMOCKA_LIBS)

# A core of its own, in which bugs can be planted.
EXTRA_LIBRARIES = t/sim/core/libplanted.a
CLEANFILES += $(EXTRA_LIBRARIES)
t_sim_core_libplanted_a_SOURCES = $(core_sources) $(sim_world)
t_sim_core_libplanted_a_CPPFLAGS = $(AM_CPPFLAGS) -DCORE_PLANT
EXTENDED_SIMULATIONS += t/sim/core/reclaim_sim
t_sim_core_reclaim_sim_SOURCES = t/sim/core/reclaim_sim.c t/sim/core/reclaim_sim.h \
	t/sim/core/reclaim_cases.c t/sim/core/reclaim_storm.c
t_sim_core_reclaim_sim_CPPFLAGS = $(AM_CPPFLAGS) -DCORE_PLANT
t_sim_core_reclaim_sim_LDADD = t/sim/core/libplanted.a $(msgs_libs) $(CMOCKA_LIBS)

EXTENDED_SIMULATIONS += t/sim/core/stripe_sim
t_sim_core_stripe_sim_SOURCES = t/sim/core/stripe_sim.c t/sim/core/stripe_world.h \
	t/sim/core/stripe_world.c t/sim/core/stripe_tables.c t/sim/core/stripe_workers.c \
	t/sim/core/stripe_clients.c t/sim/core/stripe_cases.c t/sim/core/stripe_sim.h \
	t/sim/core/stripe_bucket.c t/sim/core/stripe_bucket_cases.c \
	t/sim/core/carried/cases.c
t_sim_core_stripe_sim_CPPFLAGS = $(AM_CPPFLAGS) -DCORE_PLANT
t_sim_core_stripe_sim_LDADD = t/sim/core/libplanted.a $(msgs_libs) $(CMOCKA_LIBS)

core_tests = t/unit/broker/core/core_parts t/unit/broker/core/core_members \
	t/unit/broker/core/core_place t/unit/broker/core/core_repair t/unit/broker/core/core_route \
	t/unit/broker/core/core_reclaim t/unit/broker/core/core_retry \
	t/unit/broker/core/core_absence t/unit/broker/core/core_space \
	t/unit/broker/core/core_counts t/unit/broker/core/core_listing \
	t/unit/broker/core/core_damage t/unit/broker/core/core_paths \
	t/unit/broker/core/core_window \
	t/unit/broker/core/core_sorting t/unit/broker/core/core_balance
UNIT_TESTS += $(core_tests)
core_help = t/unit/broker/core/core_cluster.c t/unit/broker/core/core_cluster.h \
	$(sim_groups)
t_unit_broker_core_core_parts_SOURCES = t/unit/broker/core/core_parts.c
t_unit_broker_core_core_parts_LDADD = $(core_libs) $(CMOCKA_LIBS)
t_unit_broker_core_core_members_SOURCES = t/unit/broker/core/core_members.c $(core_help)
t_unit_broker_core_core_members_LDADD = $(core_libs) $(CMOCKA_LIBS)
t_unit_broker_core_core_place_SOURCES = t/unit/broker/core/core_place.c $(core_help)
t_unit_broker_core_core_place_LDADD = $(core_libs) $(CMOCKA_LIBS)
t_unit_broker_core_core_repair_SOURCES = t/unit/broker/core/core_repair.c $(core_help)
t_unit_broker_core_core_repair_LDADD = $(core_libs) $(CMOCKA_LIBS)
t_unit_broker_core_core_reclaim_SOURCES = t/unit/broker/core/core_reclaim.c $(core_help)
t_unit_broker_core_core_reclaim_LDADD = $(core_libs) $(CMOCKA_LIBS)
t_unit_broker_core_core_retry_SOURCES = t/unit/broker/core/core_retry.c $(core_help)
t_unit_broker_core_core_retry_LDADD = $(core_libs) $(CMOCKA_LIBS)
t_unit_broker_core_core_absence_SOURCES = t/unit/broker/core/core_absence.c $(core_help)
t_unit_broker_core_core_absence_LDADD = $(core_libs) $(CMOCKA_LIBS)
t_unit_broker_core_core_space_SOURCES = t/unit/broker/core/core_space.c $(core_help)
t_unit_broker_core_core_space_LDADD = $(core_libs) $(CMOCKA_LIBS)
t_unit_broker_core_core_counts_SOURCES = t/unit/broker/core/core_counts.c $(core_help)
t_unit_broker_core_core_counts_LDADD = $(core_libs) $(CMOCKA_LIBS)
t_unit_broker_core_core_damage_SOURCES = t/unit/broker/core/core_damage.c $(core_help)
t_unit_broker_core_core_damage_LDADD = $(core_libs) $(CMOCKA_LIBS)
t_unit_broker_core_core_window_SOURCES = t/unit/broker/core/core_window.c $(core_help)
t_unit_broker_core_core_window_LDADD = $(core_libs) $(CMOCKA_LIBS)
UNIT_TESTS += t/unit/broker/core/links_sim
t_unit_broker_core_links_sim_SOURCES = t/unit/broker/core/links_sim.c $(core_help)
t_unit_broker_core_links_sim_LDADD = $(core_libs) $(CMOCKA_LIBS)
t_unit_broker_core_core_paths_SOURCES = t/unit/broker/core/core_paths.c $(core_help)
t_unit_broker_core_core_paths_LDADD = $(core_libs) $(CMOCKA_LIBS)
t_unit_broker_core_core_listing_SOURCES = t/unit/broker/core/core_listing.c $(core_help)
t_unit_broker_core_core_listing_LDADD = $(core_libs) $(CMOCKA_LIBS)
t_unit_broker_core_core_sorting_SOURCES = t/unit/broker/core/core_sorting.c $(core_help)
t_unit_broker_core_core_sorting_LDADD = $(core_libs) $(CMOCKA_LIBS)
t_unit_broker_core_core_balance_SOURCES = t/unit/broker/core/core_balance.c $(core_help)
t_unit_broker_core_core_balance_LDADD = $(core_libs) $(CMOCKA_LIBS)
t_unit_broker_core_core_route_SOURCES = t/unit/broker/core/core_route.c $(core_help)
t_unit_broker_core_core_route_LDADD = $(core_libs) $(CMOCKA_LIBS)

# Figures, not a test: make t/bench/core_scale && ./t/bench/core_scale
check_PROGRAMS += t/bench/core_scale
t_bench_core_scale_SOURCES = t/bench/core_scale.c $(sim_groups)
t_bench_core_scale_LDADD = $(core_libs)
