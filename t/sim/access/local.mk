# SPDX-License-Identifier: MPL-2.0
# The files with the bugs of history/planted.h are compiled again.
UNIT_TESTS += t/sim/access/access_sim
t_sim_access_access_sim_SOURCES = \
	t/sim/access/access_sim.c t/sim/access/draw.c t/sim/access/draw.h \
	t/sim/access/draw_files.c t/sim/access/draw_grants.c t/sim/access/model.c \
	t/sim/access/model.h t/sim/access/model_history.c t/sim/access/observe.c \
	t/sim/access/principles.c t/sim/access/principles.h t/sim/access/principles_content.c \
	t/sim/access/principles_grants.c \
	t/sim/access/keys.h t/sim/access/sequences_keys.c \
	broker/namespace/access/exposure.c broker/namespace/users/program_keys.c \
	broker/namespace/records/file_link.c \
	t/sim/access/policies.c t/sim/access/probe.c t/sim/access/script.c \
	t/sim/access/forgetting.c broker/namespace/access/heirs.c \
	broker/namespace/retention/prune_heirs.c \
	t/sim/access/searches.c t/sim/access/watches.c \
	t/sim/access/directory.c broker/namespace/users/users_identity.c \
	t/sim/access/exceptions.c \
	t/sim/access/sequences.c t/sim/access/sequences.h t/sim/access/sequences_readers.c \
	t/sim/access/setup.c t/sim/access/world.c t/sim/access/world.h \
	t/sim/access/tokens.c broker/namespace/access/token.c broker/namespace/access/links.c \
	t/sim/namespace/fast_paths.c t/sim/namespace/fast_paths.h \
	t/unit/broker/any_message.c t/unit/broker/any_message.h $(ns_fixture) \
	broker/namespace/access/transfer.c broker/namespace/restore/restore_access.c \
	broker/namespace/restore/restore_permissions.c broker/namespace/restore/restore_transfer.c
t_sim_access_access_sim_CPPFLAGS = $(AM_CPPFLAGS) -DNS_PLANT
t_sim_access_access_sim_LDADD = $(ns_libs)
